use riak_runtime::RiakMessage;

#[derive(Clone, Default, RiakMessage)]
#[riak(code = 201)]
struct First;

#[derive(Clone, Default, RiakMessage)]
#[riak(code = 201)]
struct Second;

#[derive(RiakMessage)]
#[riak(frames)]
enum Any {
    First(First),
    Second(Second),
    //~^ ERROR: `Second` has the code of an earlier message of the set: give one of the two another, `#[riak(code = …)]`
}

#[derive(Clone, RiakMessage)]
#[riak(oneof)]
enum Choice {
    #[riak(tag = 1)]
    Number(u32),
    #[riak(tag = 2)]
    Text(String),
}

#[derive(Default, RiakMessage)]
struct Message {
    #[riak(oneof, tags(1, 3))]
    //~^ ERROR: `tags(…)` has to have the numbers of all variants of the oneof, and no others
    choice: Option<Choice>,
}

#[derive(Clone, Default, RiakMessage)]
#[riak(code = 201)]
struct Response {
    #[riak(tag = 1)]
    done: Option<bool>,
}

#[derive(Clone, Default, RiakMessage)]
#[riak(code = 203)]
struct NoFlag;

#[derive(Clone, Default, RiakMessage)]
#[riak(code = 202, response = Response, stream, done = "finished")]
//~^ ERROR: the response has no bool field with the name in `done`: name one that is true in the last response
struct Misspelled;

#[derive(Clone, Default, RiakMessage)]
#[riak(code = 204, response = NoFlag, stream, done = "done")]
//~^ ERROR: `NoFlag` has no bool field that could end a stream
//~| NOTE: `done` names a bool field of a message with a code, generated or derived
//~| NOTE: declare it as an `Option<bool>`
struct Flagless;

#[derive(Clone, Default, RiakMessage)]
#[riak(code = 205, response = Response, stream, done = 2)]
//~^ ERROR: the response has no bool field with the number in `done`: name one that is true in the last response
struct Misnumbered;

fn main() {}
