//! Finds the parts of a printed Erlang term that an error may show: atoms and the name of an object, but no values.

/// Returns the atoms at the start of a term, such as `badmatch` for `{badmatch,<<"secret">>}`.
pub(super) fn leading_atoms(term: &str) -> String {
    let is_atom = |word: &&str| {
        word.starts_with(|letter: char| letter.is_ascii_lowercase())
            && word.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_')
    };
    let words = term.split(['{', '}', '[', ']', ',']).map(str::trim).filter(|word| !word.is_empty());
    let atoms: Vec<&str> = words.take_while(is_atom).collect();
    if atoms.is_empty() { "the function has raised a value".to_owned() } else { atoms.join(", ") }
}

/// Returns the bucket type, if any, the bucket and the key of the object in a phase's input, such as `users/ada`. Returns
/// `None` if the input is no object, or if Riak has cut it off before the end of the key.
pub(super) fn object_name(input: &str) -> Option<String> {
    let fields = input.strip_prefix('{')?.strip_prefix("ok,")?.trim_start().strip_prefix("{r_object,")?;
    // The list of the object's contents follows its key.
    let (names, _) = fields.split_once("[{r_content")?;
    let names: Vec<&str> =
        names.split("<<").skip(1).filter_map(|name| Some(name.split_once(">>")?.0.trim_matches('"'))).collect();
    Some(names.join("/"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reason_ends_before_its_first_value() {
        assert_eq!(leading_atoms("function_clause"), "function_clause");
        assert_eq!(leading_atoms(r#"{badmatch,{error,<<"secret">>}}"#), "badmatch, error");
        assert_eq!(
            leading_atoms(r#"{badarg,[{erlang,list_to_integer,["a,secret"]}]}"#),
            "badarg, erlang, list_to_integer"
        );
        assert_eq!(leading_atoms("{case_clause,4711}"), "case_clause");
        assert!(!leading_atoms(r#""secret""#).contains("secret"));
    }

    #[test]
    fn an_object_is_named_without_its_value() {
        let input =
            |bucket: &str| format!(r#"{{ok,{{r_object,{bucket},<<"ada">>,[{{r_content,{{dict}},<<"secret">>}}]}}}}"#);
        assert_eq!(object_name(&input(r#"<<"users">>"#)).unwrap(), "users/ada");
        assert_eq!(object_name(&input(r#"{<<"shop">>,<<"users">>}"#)).unwrap(), "shop/users/ada");
        assert_eq!(object_name(r#"<<"secret">>"#), None);
    }
}
