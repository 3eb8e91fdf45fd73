//! Chooses the Rust names of methods, and of the items derived from services.
//!
//! Invariant: the methods of a client or a server trait have distinct names, even if an operation has several methods.
//! The items of a file's module have distinct names, too.

use riak_codegen::ident::{Scope, snake_case, upper_camel_case};
use riak_codegen::model::{Mode, Operation, Schema};

use crate::resolve::declarations::names::{Names, derived};

/// Names methods, dispatchers and the enums of alternative responses.
pub(crate) fn apply(schema: &mut Schema, names: &mut Names) {
    for (file, scope) in schema.files.iter_mut().zip(&mut names.scopes) {
        for service in &mut file.services {
            service.dispatcher_name = scope.take(&derived(&service.name, "Service"));
            name_methods(&mut service.operations);
            for operation in &mut service.operations {
                if !operation.alternatives.is_empty() {
                    // A method name that starts with a digit gets a leading underscore. Here, the underscore is not
                    // needed, because the service's name comes first.
                    let method = upper_camel_case(&operation.name);
                    let method = method.trim_start_matches('_');
                    let name = derived(&derived(&service.name, method), "Answer");
                    operation.answer_name = scope.take(&name);
                }
            }
        }
    }
}

/// Names the methods of a service. Operations with a single method get their names first, so that additional methods of
/// other operations cannot take these names.
fn name_methods(operations: &mut [Operation]) {
    // The client's constructor is called `new`, and a method `clone` would hide the one that copies the client.
    let mut scope = Scope::with_taken(["new", "clone"]);
    let (plain, rest): (Vec<_>, Vec<_>) = operations.iter_mut().partition(|operation| suffixes(operation).is_empty());
    let declared: Vec<String> = plain.iter().map(|operation| operation.name.clone()).collect();
    let declared: Vec<&str> = declared.iter().map(String::as_str).collect();
    let taken = scope.take_all(&declared, snake_case);
    for (operation, name) in plain.into_iter().zip(taken) {
        operation.rust_name = name;
    }
    for operation in rest {
        let mut name = scope.take(&snake_case(&operation.name));
        loop {
            let mut new_scope = scope.clone();
            let plain = name.trim_start_matches("r#");
            let all = suffixes(operation).iter().map(|suffix| format!("{plain}{suffix}"));
            if all.into_iter().all(|derived| new_scope.take(&derived) == derived) {
                scope = new_scope;
                break;
            }
            name = scope.take(&name);
        }
        operation.rust_name = name;
    }
}

/// Returns the suffixes of an operation's additional methods.
fn suffixes(operation: &Operation) -> &'static [&'static str] {
    let is_conditional = matches!(operation.mode, Mode::Conditional { .. });
    match (is_conditional, operation.alternatives.is_empty()) {
        (false, true) => &[],
        (true, true) => &["_stream"],
        (false, false) => &["_any"],
        (true, false) => &["_stream", "_any", "_any_stream"],
    }
}
