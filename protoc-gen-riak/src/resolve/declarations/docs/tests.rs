//! Tests how comments look as documentation. `tests/text_stays_text.rs` tests random texts.

use super::*;

fn lines(comment: &str) -> Vec<String> {
    from_comment(comment).lines
}

#[test]
fn plain_text_is_unchanged() {
    assert_eq!(
        lines(" A name and a value: `a[0]`, n_val -> 3.  \n\n\n More.\n\n"),
        ["A name and a value: `a[0]`, n_val -> 3.", "", "More."]
    );
    assert_eq!(lines(""), [""; 0]);
    assert_eq!(lines(" \n \n"), [""; 0]);
}

#[test]
fn characters_that_rust_rejects_in_comments_are_removed() {
    assert_eq!(lines(" one\r two\r\n three"), ["one", "two", "three"]);
    assert_eq!(lines(" a\u{202e}b\u{2069}c"), ["abc"]);
}

#[test]
fn no_line_of_an_indented_block_closes_its_fence() {
    assert_eq!(
        lines(" Head\n\n     a\n     ```\n     ~~~~~~~\n     x [y]\n\n After [z]\n"),
        ["Head", "", "````text", "a", "```", "~~~~~~~", "x [y]", "````", "", "After \\[z\\]"]
    );
}

#[test]
fn asterisks_of_block_comments_are_removed() {
    assert_eq!(lines("* -------------\n*\n* riak.proto: buffers\n* ===\n* -------------\n"), ["riak.proto: buffers"]);
    assert_eq!(lines("* Doc.\n  And more. "), ["Doc.", " And more."]);
    // Asterisks of a list are kept.
    assert_eq!(lines(" * one\n * two\n"), ["* one", "* two"]);
}

#[test]
fn doxygen_markers_are_removed() {
    assert_eq!(lines("/ One.\n/\n/  - two\n"), ["One.", "", " - two"]);
    for comment in ["/One.", "/< One.", "!< One.", "*< One. ", "! One."] {
        assert_eq!(lines(comment), ["One."], "{comment}");
    }
    assert_eq!(lines("\n/a/path\n!x\n"), ["/a/path", "!x"]);
}

#[test]
fn horizontal_rule_does_not_make_a_heading() {
    assert_eq!(lines(" Title\n -----\n text\n"), ["Title", "", "text"]);
}

#[test]
fn indented_blocks_are_text_and_no_doctests() {
    assert_eq!(
        lines(" Layout:\n\n     let x = 1;\n       y\n\n     z\n\n After.\n"),
        ["Layout:", "", "```text", "let x = 1;", "  y", "", "z", "```", "", "After."]
    );
    // Indented text that continues a paragraph or a list item is not code.
    assert_eq!(lines(" - item\n      goes on\n"), ["- item", "     goes on"]);
    // Indented text after a heading or a rule is code.
    assert_eq!(lines(" # Head\n     code\n"), ["# Head", "```text", "code", "```"]);
    assert_eq!(lines(" text\n _ _ _\n     code\n"), ["text", "\\_ _ _", "```text", "code", "```"]);
}

#[test]
fn lists_keep_their_paragraphs_and_code() {
    assert_eq!(lines(" 1. one\n\n    more\n\n      - inner\n"), ["1. one", "", "   more", "", "     - inner"]);
    assert_eq!(
        lines(" - item\n\n       a[0]\n\n         b\n - next\n"),
        ["- item", "", "  ```text", "  a[0]", "", "    b", "  ```", "- next"]
    );
    assert_eq!(lines(" -      far in\n"), ["- ```text", "  far in", "  ```"]);
    assert_eq!(lines(" - item\n   ```\n   <b>\n   ```\n"), ["- item", "  ```text", "  <b>", "  ```"]);
}

#[test]
fn tables_keep_their_columns() {
    assert_eq!(lines(" |a|b|\n |-|-|\n |`[x]`|<y>|\n"), ["|a|b|", "|-|-|", "|`[x]`|\\<y>|"]);
    assert_eq!(
        lines(" Codes:\n\n Code  Meaning\n ----  -------\n     1  [first]\n\n More.\n"),
        ["Codes:", "", "```text", "Code  Meaning", "----  -------", "    1  [first]", "```", "", "More."]
    );
}

#[test]
fn a_comment_that_escapes_cannot_make_inert_is_preformatted() {
    // The quote ends the code span before the tag.
    assert_eq!(lines(" `a\n > <b>`\n"), ["```text", "`a", "> <b>`", "```"]);
    for end in ["", "x"] {
        let line = format!("{}{end}", "- + ".repeat(10_000));
        assert!(lines(&line).contains(&line.trim_end().to_owned()));
    }
}

#[test]
fn fences_are_marked_and_closed() {
    assert_eq!(lines(" ```\n a[0]\n ```\n"), ["```text", "a[0]", "```"]);
    assert_eq!(lines(" ```rust,ignore\n x\n"), ["```text", "x", "```"]);
    assert_eq!(lines(" ~~~erlang\n x\n ~~~\n"), ["~~~erlang", "x", "~~~"]);
    assert_eq!(lines(" ```should_panic\n <b>\n ```\n")[0], "```text");
}

#[test]
fn brackets_and_angles_are_escaped() {
    assert_eq!(
        lines(" [Foo] of Vec<u8> and <tag>, a < b, {error, [x]}\n"),
        ["\\[Foo\\] of Vec\\<u8> and \\<tag>, a < b, {error, \\[x\\]}"]
    );
    assert_eq!(lines(" > quoted\n"), ["\\> quoted"]);
    assert_eq!(lines(" `[a]` and ``b`[c]``\n"), ["`[a]` and ``b`[c]``"]);
    assert_eq!(lines(" a ` [b]\n"), ["a \\` \\[b\\]"]);
    assert_eq!(lines(" `over\n lines [x]` [y]\n"), ["`over", "lines [x]` \\[y\\]"]);
    assert_eq!(lines(" \\[done\\]\n"), [r"\\\[done\\\]"]);
}

#[test]
fn urls_become_links() {
    assert_eq!(
        lines(" See http://a.example/x_(y), or (https://b.example/).\n"),
        ["See <http://a.example/x_(y)>, or (<https://b.example/>)."]
    );
    assert_eq!(
        lines(" <https://a.example> [b](https://b.example/c) http:// xhttp://d\n"),
        ["<https://a.example> [b](https://b.example/c) http:// xhttp://d"]
    );
}

#[test]
fn a_url_ends_where_its_sentence_goes_on() {
    assert_eq!(lines(" コメントhttps://a.example/日本。次の文"), ["コメント<https://a.example/日本>。次の文"]);
    assert_eq!(lines(" See (https://a.example/a_(b)) too."), ["See (<https://a.example/a_(b)>) too."]);
    assert_eq!(lines(" [https://a.example/*/b](https://a.example)"), [r"[https://a.example/\*/b](https://a.example)"]);
}

#[test]
fn emphasis_stays_only_around_whole_words() {
    for text in ["**Note:** *this*, (_and that_) or ***both***.", "*`code`* and **two\nlines**!"] {
        assert_eq!(lines(&format!(" {}", text.replace('\n', "\n "))).join("\n"), text);
    }
    assert_eq!(
        lines(" a*b*c *log*.txt __init__ _row_id_ **x* ~~y~~"),
        [r"a\*b\*c \*log\*.txt \_\_init\_\_ \_row_id\_ \*\*x\* \~\~y\~\~"]
    );
}

#[test]
fn only_characters_that_rustdoc_would_change_are_escaped() {
    let text = r"Riak's n_val is a * b - c.. if a <= b && C:\dir is #1";
    assert_eq!(lines(text), [text]);
    assert_eq!(lines(r#" --all... "a" b'c' \. &lt;"#), [r#"\--all... "a" b'c' \\. \&lt;"#]);
}

#[test]
fn asterisks_directly_after_the_slashes_may_be_markup() {
    assert_eq!(lines("* first\n* second\n"), ["* first", "* second"]);
    assert_eq!(lines("**Deprecated**: use *that*.\n"), ["**Deprecated**: use *that*."]);
    assert_eq!(lines("*.txt\n"), [r"\*.txt"]);
    // These are block comments.
    assert_eq!(lines("*Doc. "), ["Doc."]);
    assert_eq!(lines("\n* first\n* second\n"), ["first", "second"]);
}

#[test]
fn text_that_markdown_would_drop_stays() {
    assert_eq!(lines(" |a|\n |--|\n |b|c|\n"), ["```text", "|a|", "|--|", "|b|c|", "```"]);
    assert_eq!(lines(" ~~~ Take care\n"), [r"\~\~\~ Take care"]);
    assert_eq!(lines(" `the\n # of keys`\n"), [r"\`the", r"\# of keys\`"]);
}
