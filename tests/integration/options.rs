//! The tables in `docs/options.md` list exactly the options that are parsed, except deprecated ones.

use riak_client::PARAMETERS;

#[test]
fn the_page_lists_all_options() {
    let row = |option: &riak_client::config::Parameter| {
        let riak_client::config::Parameter { name, unit, default, help, .. } = option;
        format!("| `{name}` | {unit} | {default} | {help} |")
    };
    let expected: Vec<String> =
        PARAMETERS.iter().filter(|option| !option.help.starts_with("deprecated")).map(row).collect();
    let page = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/options.md")).unwrap();
    let listed: Vec<&str> = page.lines().filter(|line| line.starts_with("| `")).collect();
    assert_eq!(listed, expected, "the tables should have these rows:\n{}", expected.join("\n"));
}
