use riak_runtime::RiakMessage;

#[derive(Clone, Default, RiakMessage)]
#[riak(code = 240, borrowed = WordRef)]
//~^ ERROR: this form has code = 240, and the other does not: declare the same in both
struct Word {
    #[riak(tag = 1)]
    text: Option<String>,
    //~^ ERROR: `text` is `1: optional string` here, and not in the other form: give it the same number, wire type, label and default in both, or `skip` it in both
    #[riak(tag = 2, sint64)]
    number: Option<i64>,
    //~^ ERROR: `number` is `2: optional sint64` here, and not in the other form: give it the same number, wire type, label and default in both, or `skip` it in both
    #[riak(tag = 3)]
    depth: Option<u32>,
    //~^ ERROR: `depth` is `3: optional uint32` here, and not in the other form: give it the same number, wire type, label and default in both, or `skip` it in both
    #[riak(tag = 5, default = 7)]
    default: Option<u32>,
    //~^ ERROR: `default` is `5: optional uint32 = 7` here, and not in the other form: give it the same number, wire type, label and default in both, or `skip` it in both
    #[riak(oneof, tags(6, 7))]
    choice: Option<Choice>,
}

#[derive(Default, RiakMessage)]
#[riak(code = 241, owned = Word)]
struct WordRef<'a> {
    #[riak(tag = 4)]
    text: Option<&'a str>,
    #[riak(tag = 2)]
    number: Option<i64>,
    #[riak(skip)]
    depth: Option<u32>,
    #[riak(tag = 5, default = 8)]
    default: Option<u32>,
    #[riak(oneof, tags(6, 7))]
    choice: Option<ChoiceRef<'a>>,
}

#[derive(Clone, RiakMessage)]
#[riak(oneof)]
enum Choice {
    #[riak(tag = 6)]
    One(String),
    #[riak(tag = 7)]
    Two(String),
}

#[derive(RiakMessage)]
#[riak(oneof, owned = Choice)]
enum ChoiceRef<'a> {
    #[riak(tag = 7)]
    One(&'a str),
    //~^ ERROR: `One` is `7: string` here, and not in the other form: give it the same number, wire type, label and default in both, or `skip` it in both
    #[riak(tag = 6)]
    Two(&'a str),
    //~^ ERROR: `Two` is `6: string` here, and not in the other form: give it the same number, wire type, label and default in both, or `skip` it in both
}

#[derive(Clone, Default, RiakMessage)]
#[riak(borrowed = LessRef)]
//~^ ERROR: the other form has fields that this one lacks: declare them in both, or `skip` them in both
struct Less {
    #[riak(skip)]
    text: String,
}

#[derive(Default, RiakMessage)]
#[riak(owned = Less)]
struct LessRef<'a> {
    #[riak(tag = 4)]
    text: &'a str,
}

fn main() {}
