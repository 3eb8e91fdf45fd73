//! [`Node`]: where a server listens.
//!
//! Invariant: a host name is never stored as an address. It is resolved at each connect, because the address of a node
//! may change.

use std::convert::Infallible;
use std::error::Error;
use std::fmt;
use std::net::{Ipv6Addr, SocketAddr};
use std::str::FromStr;
use std::sync::Arc;

use super::error::Excerpt;

/// The address of a server: a host name or IP address, and a port.
///
/// Cheap to clone. A host name is looked up at each connect, not when the node is created.
///
/// ```
/// use riak_runtime::client::Node;
///
/// let node: Node = "riak-1.example.com".parse()?;
/// assert_eq!((node.host(), node.port()), ("riak-1.example.com", 8087));
/// assert_eq!("[::1]:10017".parse::<Node>()?.to_string(), "[::1]:10017");
/// # Ok::<(), riak_runtime::client::InvalidNode>(())
/// ```
#[derive(Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Node(Arc<HostPort>);

#[derive(PartialEq, Eq, Hash, PartialOrd, Ord)]
struct HostPort {
    host: String,
    port: u16,
}

impl Node {
    /// The port that Riak listens on by default.
    pub const DEFAULT_PORT: u16 = 8087;

    /// Creates a node from a host name or an IP address without brackets, and a port. Neither is checked.
    pub fn new(host: impl Into<String>, port: u16) -> Self {
        Self(Arc::new(HostPort { host: host.into(), port }))
    }

    /// Returns the host, without brackets.
    #[must_use]
    pub fn host(&self) -> &str {
        &self.0.host
    }

    /// Returns the port.
    #[must_use]
    pub fn port(&self) -> u16 {
        self.0.port
    }
}

impl From<SocketAddr> for Node {
    fn from(address: SocketAddr) -> Self {
        // A link-local address includes its interface.
        let host = match address {
            SocketAddr::V6(v6) if v6.scope_id() != 0 => format!("{}%{}", v6.ip(), v6.scope_id()),
            _ => address.ip().to_string(),
        };
        Self::new(host, address.port())
    }
}

/// Parses `host`, `host:port`, `[v6]` or `[v6]:port`; a link-local address is written `[v6%interface]`. The port
/// defaults to [`Node::DEFAULT_PORT`].
impl FromStr for Node {
    type Err = InvalidNode;

    fn from_str(text: &str) -> Result<Self, InvalidNode> {
        // Lists are often written with a space after each comma.
        parse(text.trim()).map_err(|reason| InvalidNode { text: text.to_owned(), reason })
    }
}

/// Parses a node. Like the functions below, returns the reason if the text is invalid.
fn parse(text: &str) -> Result<Node, &'static str> {
    if let Some((before, _)) = text.split_once("://") {
        return Err(before.chars().find_map(invalid_character).unwrap_or("a scheme is not part of a node"));
    }
    let (host, after_host) = if let Some(after_bracket) = text.strip_prefix('[') {
        let (ip, after_host) = after_bracket.split_once(']').ok_or("the bracket is not closed")?;
        check_ipv6(ip)?;
        (ip, after_host)
    } else {
        if is_ipv6(text) {
            return Err("an IPv6 address is written in brackets");
        }
        let (name, after_host) = text.split_at(text.find(':').unwrap_or(text.len()));
        check_host_name(name)?;
        (name, after_host)
    };
    Ok(Node::new(host, parse_port(after_host)?))
}

/// Reports whether this is an IPv6 address. The name of an interface may follow after a `%`.
fn is_ipv6(text: &str) -> bool {
    text.split('%').next().is_some_and(|ip| ip.parse::<Ipv6Addr>().is_ok())
}

fn check_ipv6(text: &str) -> Result<(), &'static str> {
    let lacks_interface = text.split_once('%').is_some_and(|(_, interface)| interface.is_empty());
    if is_ipv6(text) && !lacks_interface { Ok(()) } else { Err("the text in brackets is not an IPv6 address") }
}

/// Checks a host name or an IPv4 address.
fn check_host_name(host: &str) -> Result<(), &'static str> {
    if host.contains('@') {
        return Err("a user is not part of a node");
    }
    if host.is_empty() {
        return Err("it has no host name");
    }
    if let Some(reason) = host.chars().find_map(invalid_character) {
        return Err(reason);
    }
    // The system would interpret the number as an IP address: 8087 as 0.0.31.151.
    if host.bytes().all(|byte| byte.is_ascii_digit()) {
        return Err("it is a port without a host");
    }
    Ok(())
}

/// Parses what follows the host: a colon and the port, or nothing.
fn parse_port(after_host: &str) -> Result<u16, &'static str> {
    if after_host.is_empty() {
        return Ok(Node::DEFAULT_PORT);
    }
    let port = after_host.strip_prefix(':').ok_or("after the bracket, a port follows after a colon")?;
    match port.parse() {
        // `u16::from_str` would accept a plus sign.
        Ok(number) if number != 0 && !port.starts_with('+') => Ok(number),
        _ => Err(invalid_port(port)),
    }
}

/// Returns why a host name cannot have this character; `None` if it can.
fn invalid_character(character: char) -> Option<&'static str> {
    Some(match character {
        '-' | '.' | '_' => return None,
        letter if letter.is_alphanumeric() => return None,
        '$' | '<' | '>' | '{' | '}' => "it has a placeholder or variable that nothing has replaced",
        '"' | '\'' | '`' | '“' | '”' | '‘' | '’' => "quotation marks are not part of it",
        '&' | ';' | '=' | '|' => "hosts are separated by commas, and options follow them after a `?`",
        '/' | '\\' => "no path follows a host",
        _ => "a host name has letters, digits, `-`, `.` and `_`, and neither white space nor other characters",
    })
}

/// Returns why this text is no port.
fn invalid_port(port: &str) -> &'static str {
    let after = port.trim_start_matches(|digit: char| digit.is_ascii_digit());
    match after.chars().next() {
        None if port.is_empty() => "no port follows the colon",
        None => "the port is not between 1 and 65535",
        Some(':') if after.len() < port.len() => "a host has one port",
        Some(next) if after.len() < port.len() => {
            invalid_character(next).unwrap_or("what follows the colon is not a port")
        }
        Some(_) => "what follows the colon is not a port",
    }
}

impl TryFrom<&str> for Node {
    type Error = InvalidNode;

    fn try_from(text: &str) -> Result<Self, InvalidNode> {
        text.parse()
    }
}

impl TryFrom<String> for Node {
    type Error = InvalidNode;

    fn try_from(text: String) -> Result<Self, InvalidNode> {
        text.parse()
    }
}

impl fmt::Display for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.host().contains(':') {
            write!(f, "[{}]:{}", self.host(), self.port())
        } else {
            write!(f, "{}:{}", self.host(), self.port())
        }
    }
}

impl fmt::Debug for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// The error for a text that does not name a [`Node`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct InvalidNode {
    /// The text.
    pub text: String,
    /// What is wrong with the text.
    pub reason: &'static str,
}

impl fmt::Display for InvalidNode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}` does not name a node: {}; write `host` or `host:port`", Excerpt(&self.text), self.reason)
    }
}

impl Error for InvalidNode {}

/// For functions that take either a text or an address, such as `Cluster::lazy`.
impl From<Infallible> for InvalidNode {
    fn from(never: Infallible) -> Self {
        match never {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_are_printed_as_they_are_written() {
        for text in ["a:1", "10.0.0.1:8087", "[fe80::1]:65535", "[fe80::1%eth0]:1"] {
            assert_eq!(text.parse::<Node>().unwrap().to_string(), text);
        }
        assert_eq!("[::1]".parse::<Node>().unwrap(), Node::new("::1", 8087));
        assert_eq!(" riak_1.lan. ".parse::<Node>().unwrap(), Node::new("riak_1.lan.", 8087));
        let address: SocketAddr = "[::1]:7".parse().unwrap();
        assert_eq!(Node::from(address).to_string(), "[::1]:7");
        let address: SocketAddr = "[fe80::1%7]:7".parse().unwrap();
        assert_eq!(Node::from(address).to_string(), "[fe80::1%7]:7");
    }

    #[test]
    fn errors_of_invalid_nodes_name_the_reason() {
        for (text, reason) in [
            ("", "no host"),
            (":8087", "no host"),
            ("riak://a", "scheme"),
            ("a b", "white space"),
            ("a#x", "a host name has"),
            ("a%20b:1", "a host name has"),
            ("a&timeout=1s", "options follow them after a `?`"),
            ("a:1;timeout=1s", "options follow them after a `?`"),
            ("a;b", "separated by commas"),
            ("$RIAK_2", "a placeholder"),
            ("${RIAK}:8087", "a placeholder"),
            ("a:$PORT", "what follows the colon is not a port"),
            ("a:1$X", "a placeholder"),
            ("<host>", "a placeholder"),
            ("'a'", "quotation marks"),
            ("“a”:1", "quotation marks"),
            ("\"riak://a\"", "quotation marks"),
            ("a/users", "no path"),
            ("a:1/users", "no path"),
            ("a:1:1", "a host has one port"),
            ("a:", "no port follows"),
            ("u@a", "a user"),
            ("a:0", "port"),
            ("a:65536", "port"),
            ("a:+1", "port"),
            ("8087", "a port without a host"),
            ("[::1%]", "not an IPv6"),
            ("::1", "in brackets"),
            ("[::1", "not closed"),
            ("[a]", "not an IPv6"),
            ("[::1]8087", "after a colon"),
        ] {
            let error = text.parse::<Node>().unwrap_err();
            assert!(error.reason.contains(reason), "{text}: {error}");
        }
    }
}
