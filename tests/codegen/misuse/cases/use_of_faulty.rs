//! A faulty declaration causes one error, however often the type is used.

use riak_client::{ObjectError, Riak, RiakMap, RiakObject, RiakTerm};
use riak_runtime::client::{CallError, CallExt, Connection};
use riak_runtime::{Decode, Message, RiakMessage};

#[derive(serde::Serialize, serde::Deserialize, RiakObject)]
#[riak(bucket = "users")]
struct User {
//~^ ERROR: no member is the key: write `#[riak(key)]` before one, and also `#[serde(skip)]` if the value should not contain the key
    name: String,
}

#[derive(RiakTerm)]
struct Point(u32, u32);
//~^ ERROR: a term is one value: write a struct with one member, or an enum without any, or `impl riak_client::RiakTerm` to say how the members become a term

#[derive(Default, RiakMap)]
struct Lines {
    lines: Vec<String>,
    //~^ ERROR: Riak's maps have no lists, because concurrent changes of positions could not be merged: write `BTreeSet<…>` if the order does not matter, or `BTreeMap<u32, …>` with the positions as keys
}

struct App {
    users: UserObjects,
}

async fn count(riak: &Riak, app: &App) -> Result<usize, ObjectError> {
    let users = riak.typed::<User>();
    users.update("ada", |user| user.name.clear()).await?;
    users.get("ada").await?;
    app.users.get("ada").await?;
    app.users.save(&User { name: "ada".into() }).await?;
    let lines = riak.typed_map::<Lines>("lines", Point(1, 2)).get().await?;
    // The type is named, because after any error in its operand, the compiler gives `?` the type `!`, which has no methods.
    let (all, named): (Vec<User>, Vec<User>) = (users.all().await?, users.by_name("ada").await?);
    Ok(all.len() + named.len() + lines.unwrap_or_default().lines.len())
}

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 232, response = PriceResp)]
struct PriceReq {
    #[riak(tag = 1)]
    size: usize,
    //~^ ERROR: protobuf has no type for `usize`: write `u64`
    #[riak(oneof, tags(2))]
    by: Option<By>,
}

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 300)]
//~^ ERROR: a code is from 1 to 255, of which Riak leaves 232 to 252 free; 0 is for errors
struct PriceResp(#[riak(tag = 1)] u64, #[riak(tag = 2, enum)] Kind);

#[derive(Clone, Copy, Debug, Default, RiakMessage)]
enum Kind {
//~^ ERROR: say what the enum is: `#[riak(enum)]` for a protobuf enum, `#[riak(oneof)]` for fields of which one is set, `#[riak(frames)]` for a set of messages with codes
    #[default]
    One,
}

#[derive(Default, RiakMessage)]
struct Kinds(#[riak(tag = 1, enum)] Vec<Kind>);

#[derive(Clone, Debug, RiakMessage)]
#[riak(oneof)]
enum By {
    #[riak(tag = 2)]
    //~^ ERROR: a variant of a oneof has one field: write `Nothing(bool)`, or the name of an empty message
    Nothing,
}

async fn price(connection: &Connection, bytes: &[u8]) -> Result<u64, CallError> {
    let request = PriceReq::decode(bytes).unwrap_or_default();
    println!("{} bytes", request.encode_to_vec().len());
    Ok(connection.call(&request).await?.0)
}

fn main() {}
