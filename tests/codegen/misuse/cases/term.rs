use riak_client::RiakTerm;

#[derive(RiakTerm)]
struct Point {
//~^ ERROR: a term is one value: write a struct with one member, or an enum without any, or `impl riak_client::RiakTerm` to say how the members become a term
    x: u32,
    y: u32,
}

#[derive(RiakTerm)]
enum Status {
    Open,
    #[riak(rename = "Open")]
    //~^ ERROR: another variant has the term `Open`: write another one
    Again,
    Paid(u32),
    //~^ ERROR: a variant with a value has no term: write `impl riak_client::RiakTerm`
}

#[derive(RiakTerm)]
struct Borrowed<'a>(&'a str);
//~^ ERROR: a term is read from Riak, so it must own its data: write `String` instead of `&str`

#[derive(RiakTerm)]
#[riak(text)]
//~^ ERROR: the terms of an enum are the names of its variants: remove `text`, or `impl riak_client::RiakTerm` instead of the derive
enum Color {
    Red,
}

#[derive(RiakTerm)]
#[riak(rename_all = "snake")]
//~^ ERROR: unknown rule `snake`: write one of `lowercase`, `UPPERCASE`, `PascalCase`, `camelCase`, `snake_case`,
enum Size {
    Small,
}

#[derive(RiakTerm)]
#[riak(rename_all = "lowercase")]
enum Unit {
    Mb,
    MB,
    //~^ ERROR: another variant has the term `mb`: write another one
}

#[derive(RiakTerm)]
#[riak(rename_all = "lowercase")]
//~^ ERROR: `rename_all` renames the variants of an enum: remove it
struct Name(String);

#[derive(RiakTerm)]
struct Port(#[riak(text)] u16);
//~^ ERROR: `text` has no effect on the member of a term: write it before the struct

struct Year(u16);

impl RiakTerm for Year {
//~^ E0046
    fn to_term(&self) -> riak_client::Blob {
        self.0.to_term()
    }

    fn from_term(term: &riak_client::Blob) -> Result<Self, riak_client::typed::ValueFault> {
        u16::from_term(term).map(Self)
    }
}

fn main() {}
