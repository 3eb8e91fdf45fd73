//! [`InvalidConfig`]: the error for an invalid configuration.
//!
//! Invariant: a message names the option, and never shows a password.

use std::fmt;

use riak_runtime::client::{Excerpt, InvalidNode};
#[cfg(feature = "tls-no-provider")]
use riak_runtime::tls::TlsError;

/// The error for an invalid [`ClientConfig`](crate::ClientConfig). Never shows a password.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum InvalidConfig {
    /// The configuration names no nodes.
    NoNodes,
    /// The URL has no text for a node, as in `riak://a,,c`.
    EmptyNode {
        /// The place of the node in the list, from 1.
        position: usize,
    },
    /// The URL has no text for an option, as in `riak://a?timeout=1s&&attempts=2`.
    EmptyParameter {
        /// The place of the option after the `?`, from 1.
        position: usize,
    },
    /// A text does not name a node.
    Node(InvalidNode),
    /// The URL has a scheme other than `riak`.
    Scheme(String),
    /// A part of the URL is not percent-encoded correctly, or is not UTF-8.
    Encoding(&'static str),
    /// The URL has an `@` after its `?`: in a value, or in a password that contains a question mark.
    UnencodedAt,
    /// The URL has an `@` after more than one host, as if each host had its own user.
    TwoUsers,
    /// There is no such option.
    UnknownParameter {
        /// The name that was given.
        name: String,
        /// The option that may have been meant.
        suggestion: Option<&'static str>,
    },
    /// An option has no `=`. Its text is not shown, since it may be the end of a password that contains an `&`.
    NoValue,
    /// An option in the URL is not separated by `&`.
    Unseparated,
    /// The option is given twice.
    Twice(&'static str),
    /// The option cannot have this value.
    Value {
        /// The option's name.
        name: &'static str,
        /// The reason why the value is invalid, and the possible values.
        reason: String,
    },
    /// There are credentials but no TLS. Riak authenticates under TLS only.
    NoTls,
    /// There is TLS but no user. Riak's security requires both.
    NoUser,
    /// The option needs the feature `tls`, which is not enabled.
    WithoutTls(&'static str),
    /// A certificate or key cannot be used.
    #[cfg(feature = "tls-no-provider")]
    Tls(TlsError),
    /// This field of the configuration is set, but a [custom connector](crate::ClientConfig::custom_connector) replaces
    /// it.
    IgnoredByConnector(&'static str),
}

impl From<InvalidNode> for InvalidConfig {
    fn from(error: InvalidNode) -> Self {
        Self::Node(error)
    }
}

#[cfg(feature = "tls-no-provider")]
impl From<TlsError> for InvalidConfig {
    fn from(error: TlsError) -> Self {
        Self::Tls(error)
    }
}

impl fmt::Display for InvalidConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoNodes => f.write_str("no nodes are named: name at least one, as in riak://host:8087"),
            Self::EmptyNode { position } => {
                write!(
                    f,
                    "node {position} of the URL is empty: write a host between the commas, or leave one comma out"
                )
            }
            Self::EmptyParameter { position } => write!(
                f,
                "option {position} of the URL is empty: write name=value next to the `&`, or leave the `&` out"
            ),
            Self::Node(error) => write!(f, "{error}, as in riak://host1,host2:8087?timeout=2s&attempts=2"),
            Self::Scheme(scheme) => write!(
                f,
                "the scheme of the URL is `{}`: write riak://host:8087, with the port of protocol buffers",
                Excerpt(scheme)
            ),
            Self::Encoding(part) => {
                write!(
                    f,
                    "the {part} in the URL has a `%` without two hexadecimal digits, or is not UTF-8: write a `%` as %25"
                )
            }
            Self::UnencodedAt => f.write_str(
                "the URL has an `@` after its `?`: write a `?` in the password as %3F, and an `@` in a value as %40",
            ),
            Self::TwoUsers => f.write_str(
                "the URL has an `@` at more than one host: the user comes once, before the first host; write an `@` \
                 in a user's name as %40",
            ),
            Self::UnknownParameter { name, suggestion: Some(suggestion) } => {
                write!(f, "there is no option `{}`: did you mean `{suggestion}`?", Excerpt(name))
            }
            Self::UnknownParameter { name, suggestion: None } => {
                write!(f, "there is no option `{}`: riak_client::PARAMETERS lists them", Excerpt(name))
            }
            Self::NoValue => {
                f.write_str("an option in the URL has no value: write name=value, and an `&` in a value as %26")
            }
            Self::Unseparated => f.write_str(
                "options in the URL are separated by `&`: write ?name=value&name=value, and in a value, `?` as %3F, \
                 `;` as %3B and `,` as %2C",
            ),
            Self::Twice(name) => write!(f, "the option `{name}` is given twice: give it once"),
            Self::Value { name, reason } => write!(f, "the option `{name}` {}", Excerpt(reason)),
            Self::NoTls => f.write_str(if cfg!(feature = "tls-no-provider") {
                "a user or password is given, but TLS is off: Riak authenticates under TLS only; \
                 set tls=full, or leave the credentials out"
            } else {
                "a user or password is given, and Riak authenticates under TLS only: enable riak-client's feature \
                 `tls` and set tls=full, or leave the credentials out"
            }),
            Self::NoUser => {
                f.write_str("TLS is configured, and no user is given: Riak's security requires both; name the user")
            }
            Self::WithoutTls(name) => {
                write!(f, "the option `{name}` needs riak-client's feature `tls`: enable it, or leave the option out")
            }
            #[cfg(feature = "tls-no-provider")]
            Self::Tls(error) => error.fmt(f),
            Self::IgnoredByConnector(field) => write!(
                f,
                "`ClientConfig::{field}` is set, but has no effect with a custom connector: move it into the connector, \
                 for example with `std::mem::take(&mut config.{field})`"
            ),
        }
    }
}

impl std::error::Error for InvalidConfig {}
