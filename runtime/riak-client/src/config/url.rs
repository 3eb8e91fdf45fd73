//! A configuration as a URL: `riak://user:password@host1,host2:8087/?name=value&…`, or without a scheme,
//! `host1,host2:8087`.
//!
//! Invariant: no part of a URL is ignored.

use std::borrow::Cow;
use std::str::FromStr;

use percent_encoding::percent_decode_str;
use riak_runtime::client::{InvalidNode, Node};

use super::error::InvalidConfig;
use super::options::{TLS_OPTIONS, find_option, turns_tls_off};
use super::{ClientConfig, Secret};

/// Parses `riak://user:password@host1,host2:8087?name=value&…`, where the names are listed in
/// [`PARAMETERS`](super::PARAMETERS). User, password and values are percent-encoded. Everything but one host may be
/// left out; the port defaults to 8087.
impl FromStr for ClientConfig {
    type Err = InvalidConfig;

    fn from_str(text: &str) -> Result<Self, InvalidConfig> {
        let mut config = Self::default();
        SeenOptions::default().add_url(&mut config, text)?;
        Ok(config)
    }
}

/// The options that were given so far, to detect duplicates and contradictions across a URL and a map.
#[derive(Default)]
pub(super) struct SeenOptions {
    names: Vec<&'static str>,
    /// Whether `tls=off` was given.
    is_tls_off: bool,
}

impl SeenOptions {
    /// Adds the nodes and options of a URL.
    pub(super) fn add_url(&mut self, config: &mut ClientConfig, text: &str) -> Result<(), InvalidConfig> {
        // The URL may come from a file, with a trailing line break and a byte order mark.
        let text = text.trim_start_matches('\u{feff}').trim_start().trim_end_matches(['\r', '\n']);
        // Text before `://` counts as a scheme only if it has the form of a scheme. Otherwise, it may be part of a
        // password, which no error may show.
        let scheme = text.split_once("://").filter(|(scheme, _)| is_scheme(scheme));
        let rest = match scheme {
            Some((scheme, rest)) if scheme.eq_ignore_ascii_case("riak") => rest,
            Some((scheme, _)) => return Err(InvalidConfig::Scheme(scheme.to_owned())),
            None => text,
        };
        let (rest, query) = rest.split_once('?').unwrap_or((rest, ""));
        // A trailing `?` is allowed.
        let pairs = query.split('&').filter(|_| !query.is_empty());
        if query.contains('@') {
            // The `@` may follow a password that contains a question mark, so no part of the URL may be shown.
            return Err(InvalidConfig::UnencodedAt);
        }
        let rest = rest.trim_end();
        let rest = rest.strip_suffix('/').unwrap_or(rest);
        // A password may contain an `@` that was not encoded.
        let (credentials, hosts) = match rest.rsplit_once('@') {
            Some((credentials, hosts)) => (Some(credentials), hosts),
            None => (None, rest),
        };
        if hosts.is_empty() {
            return Err(InvalidConfig::NoNodes);
        }
        for (index, host) in hosts.split(',').enumerate() {
            if host.trim().is_empty() {
                return Err(InvalidConfig::EmptyNode { position: index + 1 });
            }
            config.nodes.push(decode_zone(host.trim()).parse::<Node>().map_err(redact)?);
        }
        if let Some(credentials) = credentials {
            let (user, password) = match credentials.split_once(':') {
                Some((user, password)) => (user, Some(password)),
                None => (credentials, None),
            };
            // A password may contain `@` and `,`. If the user occurs again, each host has its own user.
            let has_user_again = |password: &str| {
                let hosts = password.split_once('@').map_or("", |(_, hosts)| hosts);
                hosts.contains(&format!(",{user}:")) || hosts.contains(",riak://")
            };
            if user.contains('@') && user.contains(',') || password.is_some_and(has_user_again) {
                return Err(InvalidConfig::TwoUsers);
            }
            self.record("user")?;
            config.set_option("user", &percent_decode(user, "user")?)?;
            if let Some(password) = password {
                self.record("password")?;
                config.password = Secret::from(percent_decode(password, "password")?);
            }
        }
        for (index, pair) in pairs.enumerate() {
            if pair.is_empty() {
                return Err(InvalidConfig::EmptyParameter { position: index + 1 });
            }
            let (name, value) = pair.split_once('=').ok_or(InvalidConfig::NoValue)?;
            if contains_option(value) {
                return Err(InvalidConfig::Unseparated);
            }
            let value = percent_decode(value, "value of an option")?;
            self.set(config, name, &value).map_err(|error| match error {
                // The name may be the end of a password that contains an `&`.
                InvalidConfig::UnknownParameter { suggestion, .. } if self.names.contains(&"password") => {
                    InvalidConfig::UnknownParameter { name: "…".to_owned(), suggestion }
                }
                error => error,
            })?;
        }
        Ok(())
    }

    /// Records an option, which may be given only once.
    pub(super) fn record(&mut self, name: &'static str) -> Result<(), InvalidConfig> {
        if self.names.contains(&name) {
            return Err(InvalidConfig::Twice(name));
        }
        self.names.push(name);
        Ok(())
    }

    /// Sets an option that has not been given before, and that is compatible with the options given so far.
    pub(super) fn set(&mut self, config: &mut ClientConfig, name: &str, value: &str) -> Result<(), InvalidConfig> {
        config.set_option(name, value)?;
        if let Some(option) = find_option(name) {
            self.record(option.name)?;
        }
        self.is_tls_off |= turns_tls_off(name, value);
        let tls_option = self.names.iter().find(|&&name| name != "tls" && TLS_OPTIONS.contains(&name));
        if self.is_tls_off
            && let Some(name) = tls_option
        {
            let reason = "configures TLS, and `tls` is off: leave one of the two out".to_owned();
            return Err(InvalidConfig::Value { name, reason });
        }
        Ok(())
    }
}

/// Reports whether a value contains another option after a wrong separator.
fn contains_option(value: &str) -> bool {
    let is_option = |text: &str| {
        let name = text.split_once('=').map(|(name, _)| name);
        name.and_then(find_option).is_some()
    };
    value.split(['?', ';', ',', '|', ' ']).skip(1).any(is_option)
}

/// Decodes the `%25` before the interface (zone) of a link-local address, as in `[fe80::1%25eth0]`. The number of an
/// interface is not decoded, since its `%` is rarely encoded: `[fe80::1%25]` names the interface with the number 25.
fn decode_zone(host: &str) -> Cow<'_, str> {
    match host.split_once("%25") {
        Some((ip, zone)) if host.starts_with('[') && zone.starts_with(|first: char| first.is_alphabetic()) => {
            format!("{ip}%{zone}").into()
        }
        _ => host.into(),
    }
}

/// Reports whether a text can be the scheme of a URL.
fn is_scheme(text: &str) -> bool {
    text.starts_with(|first: char| first.is_ascii_alphabetic())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+-.".contains(&byte))
}

/// Returns the error for an invalid node. Shows only the text before the first separator, because the rest may contain
/// a password.
fn redact(mut error: InvalidNode) -> InvalidConfig {
    if let Some(end) = error.text.find([':', '&', ';', '=']) {
        error.text.truncate(end + 1);
        error.text.push('…');
    }
    error.into()
}

/// Decodes a percent-encoded text.
fn percent_decode(text: &str, part: &'static str) -> Result<String, InvalidConfig> {
    let decoded = percent_decode_str(text).decode_utf8().map_err(|_| InvalidConfig::Encoding(part))?;
    // The decoder keeps a `%` without two hexadecimal digits. Each other `%` shortens the text by two bytes.
    if decoded.len() + 2 * text.matches('%').count() != text.len() {
        return Err(InvalidConfig::Encoding(part));
    }
    Ok(decoded.into_owned())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    fn parse(text: &str) -> Result<ClientConfig, String> {
        text.parse().map_err(|error: InvalidConfig| format!("{error} {error:?}"))
    }

    #[test]
    fn all_parts_of_a_url_are_parsed() {
        let config =
            parse("riak://al%40ice:s%3Acret@a,b:10017,[::1]/?pool_max=3&timeout=250ms&idle_timeout=off").unwrap();
        let nodes: Vec<String> = config.nodes.iter().map(ToString::to_string).collect();
        assert_eq!(nodes, ["a:8087", "b:10017", "[::1]:8087"]);
        assert_eq!(config.user.as_deref(), Some("al@ice"));
        assert_eq!(config.password.expose(), "s:cret");
        assert_eq!(config.cluster.pool.max_connections, 3);
        assert_eq!(config.cluster.timeout, Some(Duration::from_millis(250)));
        assert_eq!(config.cluster.pool.idle_timeout, None);
        assert_eq!(parse("localhost").unwrap(), parse("riak://localhost:8087/").unwrap());
        assert!(!format!("{config:?}").contains("cret"));
        // In a URL, the `%` before an interface should be encoded as `%25`, but often is not.
        for zone in ["%25eth0", "%eth0"] {
            let local = parse(&format!("riak://u@a,[fe80::1{zone}]")).unwrap();
            assert_eq!(local.nodes[1].host(), "fe80::1%eth0");
        }
        assert_eq!(parse("[fe80::1%25]").unwrap().nodes[0].host(), "fe80::1%25");
        // Text before `://` is not always a scheme.
        assert_eq!(parse("u:se://cret@a").unwrap().password.expose(), "se://cret");
        assert_eq!(parse("a?password=se://cret").unwrap().password.expose(), "se://cret");
        assert_eq!(parse("RIAK://a").unwrap(), parse("a").unwrap());
        assert_eq!(parse("a/?").unwrap(), parse("a").unwrap());
        assert_eq!(parse("u@a?password=x").unwrap(), parse("u:x@a").unwrap());
        assert_eq!(parse("u:x@,y@a").unwrap().password.expose(), "x@,y");
        assert_eq!(parse(" riak://a, b:1 ").unwrap(), parse("a,b:1").unwrap());
        assert_eq!(parse("\u{feff}riak://a?password=x\r\n").unwrap().password.expose(), "x");
    }

    #[test]
    fn errors_name_the_mistake_and_show_no_password() {
        for (text, part) in [
            ("", "no nodes"),
            ("riak://", "no nodes"),
            ("riak://u:secret@?timeout=1s", "no nodes"),
            // An unset variable must not drop a node or an option without notice.
            ("riak://a,,c", "node 2 of the URL is empty"),
            ("riak://u:secret@,b", "node 1 of the URL is empty"),
            ("a,b,", "node 3 of the URL is empty"),
            ("riak://u:secret@a#x", "white space"),
            ("riak://a,localhost&password=secret", "`localhost&…` does not name a node: hosts are separated by"),
            ("riak://a:8087;password=secret", "as in riak://host1,host2:8087?timeout=2s"),
            ("riak://a,$RIAK_2", "a placeholder or variable"),
            ("a?timeout=1s?password=secret", "are separated by `&`"),
            ("a?password=secret;timeout=1s", "are separated by `&`"),
            ("a?timeout=1s&amp;password=secret", "did you mean `password`?"),
            ("riak://u@a,secret@b", "an `@` at more than one host"),
            ("riak://u:secret@a,u:secret@b", "an `@` at more than one host"),
            ("riak://u:secret@a,riak://u:secret@b", "an `@` at more than one host"),
            ("\"riak://a\"", "quotation marks are not part of it"),
            ("'riak-1'", "quotation marks are not part of it"),
            (",", "node 1 of the URL is empty"),
            ("a?password=secret&&timeout=1s", "option 2 of the URL is empty"),
            ("a?password=secret&", "option 2 of the URL is empty"),
            ("a?&timeout=1s", "option 1 of the URL is empty"),
            ("http://a:8098", "with the port of protocol buffers"),
            ("riak://a:x", "`a:…` does not name a node"),
            ("riak://u:secret@a:x", "`a:…` does not name a node"),
            ("riak://u:secret", "`u:…` does not name a node"),
            ("a?password=1&secret", "has no value"),
            ("riak://:secret@a?tls=off", "the option `user` is empty"),
            ("riak://@a", "the option `user` is empty"),
            ("a?user=&password=secret", "the option `user` is empty"),
            ("riak://u:secret@a?user=v", "given twice"),
            ("riak://u:secret@a?password=other", "given twice"),
            ("riak://u:@a?password=secret", "given twice"),
            ("riak://u:secret%zz@a", "the password in the URL"),
            ("riak://u:secret%25%4@a", "the password in the URL"),
            ("riak://u:secret%ff@a", "the password in the URL"),
            // These URLs are not encoded correctly, so errors show no part of them.
            ("riak://u:secret?x@a", "write a `?` in the password as %3F"),
            ("riak://u:1?secret@a", "write a `?` in the password as %3F"),
            ("riak://u:1?timeout=secret@a", "write a `?` in the password as %3F"),
            ("riak://u:1?x&secret@a?timeout=1s", "write a `?` in the password as %3F"),
            ("a?password=secret@", "and an `@` in a value as %40"),
            ("a?pool_mx=3", "did you mean `pool_max`?"),
            ("a?pool_max=3&pool_max=4", "given twice"),
            ("a?pool_max", "has no value"),
            ("a?pool_max=", "is ``: it must be a whole number"),
            ("a?timeout=5", "200ms, 5s, 2m or 1h"),
            ("a:80877", "`a:…` does not name a node: the port is not between 1 and 65535"),
            ("a:", "no port follows the colon"),
            ("a?password=1&secret=2", "there is no option `…`"),
        ] {
            let error = parse(text).unwrap_err();
            assert!(error.contains(part) && !error.contains("secret"), "{text}: {error}");
        }
    }

    #[test]
    fn credentials_without_tls_are_refused() {
        let config = parse("riak://user:password@a").unwrap();
        assert_eq!(config.build().unwrap_err(), InvalidConfig::NoTls);
    }

    #[test]
    fn credentials_with_the_line_break_of_their_file_are_refused() {
        for (user, password, name) in [("alice", "secret\n", "password"), ("alice\r\n", "secret", "user")] {
            let config = parse("a").unwrap().credentials(user, password);
            let error = config.build().unwrap_err().to_string();
            assert!(error.starts_with(&format!("the option `{name}` ends with a line break")), "{error}");
        }
    }

    #[cfg(feature = "tls-no-provider")]
    #[test]
    fn tls_requires_a_user_and_existing_files() {
        assert_eq!(parse("riak://a?tls=full").unwrap().build().unwrap_err(), InvalidConfig::NoUser);
        for text in ["u@a?ca=x.pem&tls=off", "u@a?tls=off&ca=x.pem", "u@a?ca=x.pem&tls=OFF"] {
            assert!(parse(text).unwrap_err().contains("`ca` configures TLS"), "{text}");
        }
        assert_eq!(parse("u@a?tls=full").unwrap().tls, Some(riak_runtime::tls::TlsConfig::new()));
        for weak in ["none", "insecure", "true", "0"] {
            let error = parse(&format!("u@a?tls={weak}")).unwrap_err();
            assert!(error.contains("it must be off, full or chain"), "{error}");
        }
        let config = parse("riak://u@a?ca=nowhere.pem&tls=chain").unwrap();
        let error = config.build().unwrap_err().to_string();
        let named = "`nowhere.pem` (named by the option `ca` or `TlsConfig::ca_file`) cannot be used: ";
        assert!(error.starts_with(named), "{error}");
    }

    #[cfg(not(feature = "tls-no-provider"))]
    #[test]
    fn tls_options_without_the_feature_are_refused_with_the_reason() {
        let error = parse("riak://u@a?tls=full").unwrap_err();
        assert!(error.contains("needs riak-client's feature `tls`"), "{error}");
        let error = parse("riak://u:p@a").unwrap().build().unwrap_err().to_string();
        assert!(error.contains("enable riak-client's feature `tls`"), "{error}");
        parse("riak://a?tls=off").unwrap().build().unwrap();
    }
}
