use riak_runtime::RiakMessage;

// The borrowed form does not name the owned one.
#[derive(Clone, Default, RiakMessage)]
#[riak(borrowed = EntryRef)]
//~^ ERROR: `EntryRef<'static>` does not name `Entry` as its owned form
//~| NOTE: write `#[riak(owned = Entry)]` at the declaration of `EntryRef<'static>`, a struct with `#[derive(RiakMessage)]`; if it names another message there, leave `borrowed` out here, or write the name of a type of its own
struct Entry {
    #[riak(tag = 1)]
    text: String,
}

#[derive(Default, RiakMessage)]
struct EntryRef<'a> {
    #[riak(tag = 1)]
    text: &'a str,
}

// The owned form does not name the borrowed one.
#[derive(Clone, Default, RiakMessage)]
struct Word {
    #[riak(tag = 1)]
    text: String,
}

#[derive(Default, RiakMessage)]
#[riak(owned = Word)]
//~^ ERROR: `Word` does not name `WordRef<'a>` as its borrowed form
//~| NOTE: write `#[riak(borrowed = …)]`, with the name of `WordRef<'a>` without its lifetime, at the declaration of `Word`, a struct with `#[derive(RiakMessage)]`; if it names another type there, leave `owned` out here
struct WordRef<'a> {
    #[riak(tag = 1)]
    text: &'a str,
}

// Two owned forms name the same borrowed one.
#[derive(Clone, Default, RiakMessage)]
#[riak(borrowed = PageRef)]
struct Page {
    #[riak(tag = 1)]
    text: String,
}

#[derive(Clone, Default, RiakMessage)]
#[riak(borrowed = PageRef)]
//~^ ERROR: `PageRef<'static>` does not name `OtherPage` as its owned form
//~| NOTE: write `#[riak(owned = OtherPage)]` at the declaration of `PageRef<'static>`, a struct with `#[derive(RiakMessage)]`; if it names another message there, leave `borrowed` out here, or write the name of a type of its own
struct OtherPage {
    #[riak(tag = 1)]
    text: String,
}

#[derive(Default, RiakMessage)]
#[riak(owned = Page)]
struct PageRef<'a> {
    #[riak(tag = 1)]
    text: &'a str,
}

// Two borrowed forms name the same owned one.
#[derive(Default, RiakMessage)]
#[riak(owned = Page)]
//~^ ERROR: `Page` does not name `OtherPageRef<'a>` as its borrowed form
//~| NOTE: write `#[riak(borrowed = …)]`, with the name of `OtherPageRef<'a>` without its lifetime, at the declaration of `Page`, a struct with `#[derive(RiakMessage)]`; if it names another type there, leave `owned` out here
struct OtherPageRef<'a> {
    #[riak(tag = 1)]
    text: &'a str,
}

fn main() {}
