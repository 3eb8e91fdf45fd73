//! Functions on full names, and the lookup of names as they are written in a schema.
//!
//! Names are looked up by the rules of `protoc`. The first part of a name is looked up in the innermost scope and then
//! outwards. If the first match can have members, the rest of the name must be one of its members.

use std::iter;

/// The maximum length of a name in bytes, including its dots. It limits the work for each name, and is far above the
/// length of real names.
pub(crate) const MAX_NAME_LEN: usize = 1024;

/// Looks up a name from a scope outwards, or from the root if it has a leading dot.
///
/// `symbol` returns the declaration with a full name. `has_members` reports whether a declaration can contain other
/// names. `is_match` reports whether a declaration is a match for a name with only one part.
///
/// # Errors
///
/// Returns the full names that were tried.
pub(crate) fn look_up<S: Copy>(
    scope: &str,
    name: &str,
    symbol: impl Fn(&str) -> Option<S>,
    has_members: impl Fn(&str, Option<S>) -> bool,
    is_match: impl Fn(S) -> bool,
) -> Result<S, Vec<String>> {
    let at = |full_name: String| symbol(&full_name).ok_or_else(|| vec![full_name]);
    if let Some(full_name) = name.strip_prefix('.') {
        return at(full_name.to_owned());
    }
    let first = name.split('.').next().unwrap_or(name);
    let is_compound = first.len() < name.len();
    for scope in scopes(scope) {
        let first_full_name = join(scope, first);
        match symbol(&first_full_name) {
            found if is_compound && has_members(&first_full_name, found) => return at(join(scope, name)),
            Some(found) if !is_compound && is_match(found) => return Ok(found),
            _ => {}
        }
    }
    Err(scopes(scope).map(|scope| join(scope, name)).collect())
}

/// Joins a scope and a name.
pub(crate) fn join(scope: &str, name: &str) -> String {
    if scope.is_empty() { name.to_owned() } else { format!("{scope}.{name}") }
}

/// Returns a name without the leading dot that marks a full name.
pub(crate) fn without_dot(name: &str) -> &str {
    name.strip_prefix('.').unwrap_or(name)
}

/// Returns the last part of a name.
pub(crate) fn last_part(name: &str) -> &str {
    name.rsplit('.').next().unwrap_or(name)
}

/// Returns a full name and the full names of all enclosing declarations, innermost first and without the root.
pub(crate) fn with_enclosing_names(name: &str) -> impl Iterator<Item = &str> {
    let first = (!name.is_empty()).then_some(name);
    iter::successors(first, |name| name.rfind('.').map(|dot| &name[..dot]))
}

/// Returns a scope and its enclosing scopes, innermost first. The last one is the root.
pub(crate) fn scopes(scope: &str) -> impl Iterator<Item = &str> {
    with_enclosing_names(scope).chain([""])
}

/// Returns the part of a full name after its `package`.
pub(crate) fn without_package<'n>(full_name: &'n str, package: &str) -> &'n str {
    without_dot(full_name.strip_prefix(package).unwrap_or(full_name))
}

/// Reports whether a value of the setting `only` names a declaration in `package`, or something that contains it.
pub(crate) fn is_selected_by(only: &str, package: &str, full_name: &str) -> bool {
    [full_name, without_package(full_name, package)].iter().any(|name| is_within(name, without_dot(only)))
}

/// Reports whether `name` is the full name of `scope`, or of a declaration in it.
pub(crate) fn is_within(name: &str, scope: &str) -> bool {
    scope.is_empty() || name.strip_prefix(scope).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scopes_are_listed_innermost_first() {
        assert_eq!(scopes("a.b.c").collect::<Vec<_>>(), ["a.b.c", "a.b", "a", ""]);
        assert_eq!(scopes("").collect::<Vec<_>>(), [""]);
    }

    #[test]
    fn a_scope_contains_whole_parts_of_names() {
        assert!(is_within("a.b", "a.b") && is_within("a.b", "a") && is_within("a.b", ""));
        assert!(!is_within("ab", "a") && !is_within("a", "a.b"));
    }

    #[test]
    fn the_first_part_of_a_name_decides_the_scope() {
        let known = ["p.A", "p.A.B", "p.q.A", "p.C", "C.D"];
        let symbol = |full_name: &str| known.iter().position(|known| *known == full_name);
        let find = |scope, name| look_up(scope, name, symbol, |_, found| found.is_some(), |_| true);
        assert_eq!(find("p", "A.B"), Ok(1));
        // `p.q.A` is found first, but has no `B`.
        assert_eq!(find("p.q", "A.B"), Err(vec!["p.q.A.B".to_owned()]));
        assert_eq!(find("p.q", ".p.A.B"), Ok(1));
        assert_eq!(find("p.q", "C"), Ok(3));
        assert_eq!(find("p", "X"), Err(vec!["p.X".to_owned(), "X".to_owned()]));
    }
}
