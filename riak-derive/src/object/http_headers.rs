//! Refuses names of metadata that would damage Riak's HTTP responses.
//!
//! Riak writes each name of metadata into such a response as a header of its own. So `content-length` replaces the length
//! of the value, and `link` the object's links.

/// The headers that HTTP defines for responses, in lower case. `age` is left out, because only caches read it.
const RESPONSE_HEADERS: &[&str] = &[
    "accept-ranges",
    "allow",
    "cache-control",
    "connection",
    "content-disposition",
    "content-encoding",
    "content-language",
    "content-length",
    "content-location",
    "content-range",
    "content-type",
    "date",
    "etag",
    "expires",
    "keep-alive",
    "last-modified",
    "link",
    "location",
    "retry-after",
    "server",
    "set-cookie",
    "trailer",
    "transfer-encoding",
    "upgrade",
    "vary",
    "www-authenticate",
];

/// The prefix of the headers that HTTP clients read as metadata, in lower case.
const META_PREFIX: &str = "x-riak-meta-";

/// Returns the error for a name of metadata, if it needs one.
pub(super) fn name_error(name: &str) -> Option<String> {
    let lower = name.to_ascii_lowercase();
    let is_of_riak = lower.starts_with("x-riak-") && !lower.starts_with(META_PREFIX);
    (is_of_riak || RESPONSE_HEADERS.contains(&lower.as_str())).then(|| {
        format!(
            "Riak would send this metadata as the HTTP header `{name}`, which has another meaning: write \
             `meta = \"X-Riak-Meta-{name}\"`, which also reads what is stored as `{name}`"
        )
    })
}
