//! The tables in `docs/options.md` and in the documentation of `config` list exactly the options that are parsed.

use riak_client::PARAMETERS;

#[test]
fn the_page_lists_all_options() {
    let row = |option: &riak_client::config::Parameter| {
        let riak_client::config::Parameter { name, unit, default, help, .. } = option;
        format!("| {name} | {unit} | {default} | {help} |")
    };
    let expected: Vec<String> = PARAMETERS.iter().map(row).collect();
    let pages = [
        include_str!("../../docs/options.md"),
        include_str!("../../runtime/riak-client/src/config/advanced-options.md"),
    ];
    let tables = pages.map(|page| page.split("\n\n").find(|block| block.starts_with("| option |")).unwrap());
    let rows = tables.iter().flat_map(|table| table.lines().skip(2));
    let listed: Vec<String> = rows.map(|row| row.replace('`', "")).collect();
    assert_eq!(listed, expected, "the tables should have these rows:\n{}", expected.join("\n"));
}
