//! Tests which rows are read from tables as people save them, and the errors about other tables.

use super::*;

#[test]
fn rows_are_parsed_in_every_style() {
    let text = "\u{feff}Code,Name,File\r\n# riak\r\n\r\n0,RpbErrorResp,riak\r\n \
                9 , RpbGetReq , riak_kv.proto , x\r\n104,TsTtbMsg\n255,\"RpbStartTls\",\"riak\"";
    let table = CodeTable::parse("codes.csv", text).unwrap();
    let rows: Vec<_> = table
        .rows
        .iter()
        .map(|row| (row.code, row.name.as_str(), row.file.as_deref(), row.location.line, row.location.column))
        .collect();
    assert_eq!(
        rows,
        [
            (0, "RpbErrorResp", Some("riak"), 4, 3),
            (9, "RpbGetReq", Some("riak_kv"), 5, 6),
            (104, "TsTtbMsg", None, 6, 5),
            (255, "RpbStartTls", Some("riak"), 7, 6),
        ]
    );
}

#[test]
fn tables_saved_by_spreadsheets_are_parsed() {
    for (style, text) in [
        ("line ends of old Macs", "code,name,file\r1,A,a\r2,B,a\r"),
        ("quotes around everything", "\"code\",\"name\",\"file\"\n\"1\",\"A\",\"a\"\n\"2\",\"B\",\"a\"\n"),
        ("a title with spaces", " Code , Name , File \n1,A,a\n2,B,a\n"),
        ("a title alone", "Code\n1,A,a\n2,B,a\n"),
        ("rows without content", ",,\ncode,name,file\n1,A,a\n,,\n2,B,a\n\"\",,\n"),
        ("a comma as the decimal point", "code;name;file\r\n1;A;a\r\n2;B;a\r\n"),
        ("a separator for other spreadsheets", "sep=;\r\ncode;name;file\r\n1;A;a\r\n2;B;a\r\n"),
        ("text with tabs", "code\tname\tfile\n1\tA\ta\n2\tB\ta\n"),
        ("comments in cells", "\"# ours, so far\",,\n1,A,a\n# 3,C,a\n#3,C,a\n##,\n2,B,a\n"),
    ] {
        let table = CodeTable::parse("codes.csv", text).unwrap_or_else(|errors| panic!("{style}: {errors}"));
        let rows: Vec<_> = table.rows.iter().map(|row| (row.code, row.name.as_str())).collect();
        assert_eq!(rows, [(1, "A"), (2, "B")], "{style}");
    }
}

#[test]
fn a_header_decides_the_order_of_the_columns() {
    for (text, file) in [
        ("name,code,file\nA,1,a\nCode,2,a\n", Some("a")),
        ("sep=;\nFile;Note;Name;Code\na;ours;A;1\na;;Code;2\n", Some("a")),
        ("code,file,name\n1,a,A\n2,a,Code\n", Some("a")),
        ("code,message,proto\n1,A,a\n2,Code,a\n", Some("a")),
        ("message,code,note\nA,1,ours\nCode,2\n", None),
    ] {
        let table = CodeTable::parse("c.csv", text).unwrap_or_else(|errors| panic!("{text}: {errors}"));
        let rows: Vec<_> = table.rows.iter().map(|row| (row.code, &*row.name, row.file.as_deref())).collect();
        assert_eq!(rows, [(1, "A", file), (2, "Code", file)], "{text}");
    }
    assert_eq!(CodeTable::parse("c.csv", "2,Code,a\n").unwrap().rows.len(), 1);
    let errors = CodeTable::parse("c.csv", "name,code\nA,1\nB,256\n").unwrap_err().to_string();
    assert!(errors.starts_with("c.csv:3:3: \"256\" is not a message code"), "{errors}");
}

#[test]
fn errors_of_a_spreadsheet_are_not_comments() {
    for error in ["#DIV/0!", "#NAME?", "#N/A", "#REF!", "#WERT!", "#####", "\"#VALUE!\""] {
        let errors = CodeTable::parse("c.csv", &format!("1,A,a\n{error},B,a\n")).unwrap_err().to_string();
        let shown = error.trim_matches('"');
        assert!(errors.contains(&format!("\"{shown}\" is not a message code: a row is code,name,file")), "{errors}");
    }
}

#[test]
fn every_error_has_a_position() {
    let text = "1,A,a\n256,B,a\nx,C,a\n2\n3,no name,a\n1,D,a\n4,A,a\n";
    let errors = CodeTable::parse("c.csv", text).unwrap_err().to_string();
    let expected = [
        "c.csv:2:1: \"256\" is not a message code: a row is code,name,file, with a code from 0 to 255",
        "c.csv:3:1: \"x\" is not a message code: a row is code,name,file, with a code from 0 to 255",
        "c.csv:4:1: code 2 has no name: a row is code,name,file",
        "c.csv:5:3: \"no name\" is not the name of a message",
        "c.csv:6:3: code 1 is taken by A (c.csv:1)",
        "c.csv:7:3: A already has the code 1 (c.csv:1): remove one of the two, or, if these are messages of two \
         packages, write each name with its package, such as shop.A",
    ];
    assert_eq!(errors.lines().collect::<Vec<_>>(), expected);
}

#[test]
fn a_repeated_row_is_one_error() {
    let errors = CodeTable::parse("c.csv", "1,A,a\n2,B,a\n1,A,b\n").unwrap_err().to_string();
    assert_eq!(errors, "c.csv:3:3: A already has the same row (c.csv:1): remove one of the two");
}

#[test]
fn a_file_that_is_no_table_has_one_error() {
    let error = |text| CodeTable::parse("f", text).unwrap_err().to_string();
    let schema = "# a schema\n\nsyntax = \"proto2\";\nmessage A {\n  optional bytes a = 1;\n}\n";
    for (text, start) in [(schema, "f:3:1: "), ("9|RpbGetReq|riak_kv\n10|RpbGetResp|riak_kv\n", "f:1:1: \"9|RpbGetReq")]
    {
        let error = error(text);
        assert!(
            error.starts_with(start) && error.contains("no other line is a row") && !error.contains('\n'),
            "{error}"
        );
    }
    assert!(error("only a title").contains("is not a message code"));
}

#[test]
fn a_table_with_few_errors_reports_each_error() {
    let errors = CodeTable::parse("c.csv", "1,A,a\nB,2,a\nC,3,a\n4,D,a\n").unwrap_err();
    assert_eq!(errors.iter().map(|error| error.line).collect::<Vec<_>>(), [2, 3]);
    assert!(errors.to_string().contains("\"B\" is not a message code"), "{errors}");
}

/// Returns the rows of a table as `code name file`, or its errors.
fn read(text: &str) -> Result<Vec<String>, String> {
    let table = CodeTable::parse("c.csv", text).map_err(|errors| errors.to_string())?;
    let show = |row: &CodeRow| format!("{} {} {}", row.code, row.name, row.file.as_deref().unwrap_or("-"));
    Ok(table.rows.iter().map(show).collect())
}

#[track_caller]
fn assert_rows(texts: &[&str], expected: &[&str]) {
    for text in texts {
        assert_eq!(read(text).unwrap_or_else(|errors| panic!("{text}: {errors}")), expected, "{text}");
    }
}

#[track_caller]
fn assert_error(text: &str, expected: &str) {
    let errors = read(text).expect_err(text);
    assert!(errors.starts_with(expected) && errors.lines().count() == 1, "{text}: {errors}");
}

#[test]
fn without_the_title_name_only_one_column_may_have_names() {
    let texts = [
        "Message,Code,Message Type\nreads an object,1,GetReq\nthe object,2,GetResp\n",
        "request,code,message\nGetReq,1,reads an object\nGetResp,2,\n",
        "code,message\n1,GetReq\n2,GetResp\n",
        // With the names in the second column, the third has the file, unless its title says otherwise.
        "code,name,message type\n1,GetReq,request\n2,GetResp,response\n",
    ];
    assert_rows(&texts, &["1 GetReq -", "2 GetResp -"]);
    for text in [
        "code,request,message\n1,Ping,Hello\n",
        "code;Response;Message\n1;PingResp;Ping\n",
        "Message,Code,Message Type\nGetReq,1,request\n",
        "code,name,Message Name\n1,Ping,PingReq\n",
    ] {
        assert_error(text, "c.csv:1:1: it is unclear which column has the names");
    }
}

#[test]
fn a_missing_column_of_names_is_reported() {
    for text in ["code,file\n1,acme\n", "code;file;note\n1;acme;Ping\n", "code,purpose\n1,reads an object\n"] {
        assert_error(text, "c.csv:1:1: the column with the names of the messages is missing");
    }
}

#[test]
fn a_file_in_another_case_is_reported_at_its_cell() {
    let expected = "the file is \"ACME\" here, and \"acme\" in another row";
    assert_error("1,A,acme\n2,B,ACME\n3,C,acme.proto\n", &format!("c.csv:2:5: {expected}"));
    assert_error("file,name,code\nACME,A,1\nacme,B,2\nacme,C,3\n", &format!("c.csv:2:1: {expected}"));
    assert_error("1,A,acme\n2,B,acme.PROTO\n", "c.csv:2:5: the file is \"acme.PROTO\" here");
    assert_rows(&["1,A,ACME\n2,B,ACME\n3,C,shop\n4,D\n"], &["1 A ACME", "2 B ACME", "3 C shop", "4 D -"]);

    let first = CodeTable::parse("first.csv", "1,A,acme\n2,B,acme\n").unwrap();
    let errors = first.extended("second.csv", "3,C,ACME\n").unwrap_err().to_string();
    assert!(errors.starts_with(&format!("second.csv:1:5: {expected} (first.csv:1")), "{errors}");
}

#[test]
fn another_spelling_of_the_same_path_is_reported() {
    for (usual, other) in [
        ("acme", "./acme"),
        ("acme", ".\\acme"),
        ("acme", "/acme"),
        ("./acme", "acme"),
        ("v1/acme", "v1//acme"),
        ("v1/acme", "v1/./acme"),
        ("v1/acme", "v1\\acme"),
    ] {
        let expected = format!("c.csv:2:5: the file is \"{other}\" here, and \"{usual}\" in another row");
        assert_error(&format!("1,A,{usual}\n2,B,{other}.proto\n3,C,{usual}\n"), &expected);
    }
    assert_rows(&["1,A,v1/acme\n2,B,v2/acme\n3,C,acme\n"], &["1 A v1/acme", "2 B v2/acme", "3 C acme"]);
}

#[test]
fn a_note_may_contain_anything_that_csv_allows() {
    let texts = [
        "name;note;code\nA;replaces 17,18;232\n",
        "name;note (old, new);code\nA;1,2,3,4,5,6;232\n",
        "name,note,code\nA,replaces 17;18,232\n",
        "name\tnote\tcode\nA\t17,18;19\t232\n",
        "name,note,code\nA,\"replaces 17,18\",232\n",
        "name,note,code\nA,\"the \"\"old\"\",17,\",232\n",
        "name,note,code\r\nA,\"two\r\nlines,17\",232\r\n",
        "name,note,code\nA,a 5\" disk,232",
    ];
    assert_rows(&texts, &["232 A -"]);
}

#[test]
fn what_spreadsheets_add_is_ignored() {
    let texts = [
        "Codes of the shop\n\ncode,name,file\n232,A,a\n",
        "Message codes;;\nExported, by hand;2024;\n;;\nfile;name;code\na;A;232\n",
        "Codes of 2024,,\n,,\n232,A,a\n",
        "code,name,file\n232.0,A,a\n",
        "code;name;file\n232,00;A;a\n",
        "232,0;A;a\n",
        ",code,name,file\n0,232,A,a\n",
        "Unnamed: 0,code,request,file\n0,232,A,a\n",
        "#,code,name,file\n1,232,A,a\n",
        "Note,Message Name,Message Code,Proto File\nours,A,232,a\n",
        "note,message,msg_code,FileName\nours,A,232,a\n",
        "name,code,file\nA,232,a\nname,code,file\n",
    ];
    assert_rows(&texts, &["232 A a"]);
}

#[test]
fn a_table_has_one_separator() {
    for text in ["232,CountKeysReq\tmore,acme\n", "1,A,a\n2;B;a\n", "1;A,a\n", "name,code,file\nA,1,a\nB,2;a\n"] {
        let errors = read(text).expect_err(text);
        assert!(errors.contains("only commas, only semicolons or only tabs"), "{text}: {errors}");
    }
    assert_rows(&["1,A,a\t# first\n2,B,a;second\n"], &["1 A a", "2 B a"]);
    assert_error("name;note;code\nA;;1\nB;replaces 17,18\n", "c.csv:3:1: \"\" is not a message code");
}

#[test]
fn a_damaged_first_row_is_no_title() {
    for first in [",A", "A;1", "1 A", "1", "x,A"] {
        assert_error(&format!("{first}\n2,B,a\n3,C,a\n"), "c.csv:1:1: ");
    }
}

#[test]
fn a_number_that_is_not_whole_is_an_error() {
    for number in ["232,5", "232.5", "1,000", "1.000", "-1"] {
        assert_error(
            &format!("name;code\nA;2\nB;{number}\n"),
            &format!("c.csv:3:3: \"{number}\" is not a message code"),
        );
    }
}

#[test]
fn a_row_with_two_meanings_is_an_error() {
    let surplus = "c.csv:2:1: this row has more cells than the header: put quotes";
    assert_error("name,note,code\nA,replaces 17,18,232\n", surplus);
    assert_error("name,note,code\nA, \"17, 18, 19\", 232\n", surplus);
    assert_error("code,note,name\n232,one,two,A\n", surplus);
    assert_rows(&["name,code\nA,232,new\n", "name,note,code\nA,ours,232,,\n"], &["232 A -"]);

    assert_error("name,Code,Message Code\nA,1,1\nB,2,232\n", "c.csv:1:1: several columns may have the codes");
    assert_error("A,1\nname,code\nB,2\n", "c.csv:1:1: this row is above the header");
}

#[test]
fn a_stray_quote_hides_no_row() {
    for text in ["1,A,a,\"new\n2,B,a\n", "1,A,a,\"\n2,B,a,\"\n", "# ours,\"new\n2,B,a\n"] {
        assert_error(text, "c.csv:2:1: this row is inside a cell, because of a quote in line 1");
    }
    assert_error("name,note,code\nA,\",1\nB,\",2\n", "c.csv:3:1: this row is inside a cell");
}

#[test]
fn positions_count_the_lines_inside_cells() {
    assert_error("note,code,name\n\"é\n\",1,A\n\n\"x\né\", 256,B\n", "c.csv:6:5: \"256\" is not a message code");
}

#[test]
fn a_header_without_the_title_of_the_codes_is_explained() {
    let errors = read("Request,Number\nA,1\n").unwrap_err();
    assert!(errors.contains("add a header with the titles code and name"), "{errors}");
}

#[test]
fn a_header_alone_is_an_empty_table() {
    assert_rows(&["code,name,file\n", ""], &[]);
}
