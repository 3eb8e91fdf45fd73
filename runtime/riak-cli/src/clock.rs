//! [`ClockArg`]: the option `--vclock`, with which a script changes an object only if it is as the script has read it.

use riak_client::object::ConcurrentWrites;
use riak_client::riak_kv::RpbGetReq;
use riak_client::{Fetched, Location, Riak, VClock};
use riak_dynamic::json;

use crate::failure::Failure;
use crate::location::object_name;
use crate::text;

#[derive(clap::Args)]
pub(crate) struct ClockArg {
    /// The member `vclock` of `get --json`; if the object has changed since, it stays as it is, and the exit code is 5
    #[arg(long, value_name = "CLOCK", value_parser = parse)]
    pub(crate) vclock: Option<VClock>,
}

/// Reads `{"base64":"…"}` with any white space, as `jq` prints it, or only the text in base64.
fn parse(argument: &str) -> Result<VClock, String> {
    let compact: String = argument.split_whitespace().collect();
    let bytes = match &*compact {
        // `jq` prints this for a missing member, and it is valid base64.
        "null" => None,
        object if object.starts_with('{') => text::from_line(object).ok().filter(|bytes| **bytes != *object.as_bytes()),
        encoded => json::from_base64(encoded.trim_matches('"')).ok().map(Into::into),
    };
    bytes.and_then(VClock::from_bytes).ok_or_else(|| "pass the member `vclock` of `get --json`".to_owned())
}

/// Checks that the object still has this clock. Returns how its bucket handles a write that arrives after the check.
///
/// # Errors
///
/// If the object has changed, if the bucket would lose such a write, or if its properties cannot be read.
pub(crate) async fn check_unchanged(
    riak: &Riak,
    location: &Location,
    clock: &VClock,
) -> Result<ConcurrentWrites, Failure> {
    let writes = riak.objects().concurrent_writes(location).await?;
    if writes == ConcurrentWrites::Overwritten {
        return Err(Failure::Failed(format!(
            "{}: the bucket keeps no siblings, so Riak can lose a concurrent write in spite of --vclock: use a bucket \
             type with allow_mult=true, or leave out --vclock if the last write may win",
            object_name(location)
        )));
    }
    // Riak compares the clocks, because equal clocks can have different bytes.
    let get = RpbGetReq { head: Some(true), if_modified: Some(clock.clone().into()), ..location.get() };
    match riak.objects().fetch_or_fail(get).await? {
        Fetched::Unchanged => Ok(writes),
        _ => Err(Failure::changed(location)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_is_read_in_each_form_that_jq_prints() {
        for argument in [r#"{"base64":"/wA="}"#, "{\n  \"base64\": \"/wA=\"\n}", "{base64:/wA=}", "/wA=", "\"/wA=\""] {
            assert_eq!(parse(argument).ok(), VClock::from_bytes(b"\xff\0"), "{argument}");
        }
        for wrong in ["", "null", "{}", r#"{"base64":""}"#, r#"{"key":"ada"}"#, "a-b"] {
            assert!(parse(wrong).is_err(), "{wrong}");
        }
    }
}
