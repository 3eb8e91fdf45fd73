//! The model of Riak's own schemas, with which the schemas and code tables of users are compared.

use std::sync::LazyLock;

use riak_codegen::model::Schema;

use crate::resolve::{self, Options};
use crate::source::riaks_overlay;

/// Riak's built-in schemas, with their message codes and without documentation.
pub(crate) static RIAK_SCHEMA: LazyLock<Schema> = LazyLock::new(|| {
    let resolved = riaks_overlay::parse_built_in_schemas().and_then(|mut loaded| {
        // Converting the comments would take a third of the time.
        for file in &mut loaded.set.file {
            file.source_code_info = None;
        }
        resolve::resolve(&loaded.set, &loaded.to_generate, &Options::default())
    });
    resolved.expect("the built-in schemas are valid").0
});

/// Reports whether Riak's own table of message codes has this row.
pub(crate) fn is_in_riaks_table(code: u8, name: &str) -> bool {
    match RIAK_SCHEMA.frames.iter().find(|frame| frame.code == code) {
        Some(frame) => frame.name == name,
        // The table also has codes for two messages that only occur inside others.
        None => RIAK_SCHEMA.messages.iter().any(|message| message.full_name == name && message.code.is_none()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn riaks_table_has_only_its_own_rows() {
        assert!(is_in_riaks_table(9, "RpbGetReq") && is_in_riaks_table(0, "RpbErrorResp"));
        assert!(is_in_riaks_table(103, "TsRange"));
        for (code, name) in [(9, "RpbGetResp"), (9, "GetReq"), (250, "RpbGetReq"), (250, "AcmeReq")] {
            assert!(!is_in_riaks_table(code, name), "{code} {name}");
        }
    }
}
