//! The options of a configuration by name, as URLs and files give them.
//!
//! Invariant: parsing uses this table, so its documentation is complete.

use std::str::FromStr;
use std::time::Duration;

#[cfg(feature = "tls-no-provider")]
use riak_runtime::tls::{TlsConfig, Verify};

use super::error::InvalidConfig;
use super::url::SeenOptions;
use super::{ClientConfig, DiscoverySource, Secret};

/// An option of a [`ClientConfig`]: its name, unit, default and meaning.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Parameter {
    /// The name, as in a URL.
    pub name: &'static str,
    /// The kind of value: `count`, `bytes`, `bytes or auto`, `time`, `time or off`, `text`, `path`, `name`, or a list
    /// of the possible values.
    pub unit: &'static str,
    /// The default, as written in a URL, or in words.
    pub default: &'static str,
    /// The meaning.
    pub help: &'static str,
    set: fn(&mut ClientConfig, &str) -> Result<(), String>,
}

const COUNT: &str = "count";
const TIME: &str = "time";
const TIME_OR_OFF: &str = "time or off";
pub(super) const ON_OR_OFF: &str = "on or off";

/// Builds an entry of the table. Its value is parsed by a function, or set by a closure.
macro_rules! option {
    ($name:literal, $unit:expr, $default:literal, $parse:ident => $($field:ident).+, $help:literal) => {
        option!($name, $unit, $default, set: |config, value| {
            config.$($field).+ = $parse(value)?;
            Ok(())
        }, $help)
    };
    ($name:literal, $unit:expr, $default:literal, set: $set:expr, $help:literal) => {
        Parameter { name: $name, unit: $unit, default: $default, help: $help, set: $set }
    };
}

/// All options of a [`ClientConfig`], as they are written in a URL after the `?`. The options that most programs
/// need come first.
///
/// A time is a whole number with its unit: `200ms`, `5s`, `2m` or `1h`. The options for TLS exist only with the
/// feature `tls`.
///
/// ```
/// for option in riak_client::PARAMETERS {
///     println!("{} ({}; {} by default): {}", option.name, option.unit, option.default, option.help);
/// }
/// ```
pub const PARAMETERS: &[Parameter] = &[
    option!("timeout", TIME_OR_OFF, "off", time_or_off => cluster.timeout,
        "how long a short call may take, retries included; without this, only the attempts have limits; with TLS, connecting can take this time plus wait_timeout; a map-reduce job gets no deadline, but map_reduce_over sends this time to Riak, which enforces it"),
    option!("query_timeout", TIME_OR_OFF, "off", time_or_off => cluster.query_timeout,
        "how long each page of an index query, or a query without pages, may take, retries included; a page normally has to arrive within half of this time, and within attempt_timeout; does not limit streamed responses, listings, scans or map-reduce"),
    option!("discover", "off, dns or membership", "off", discovery_source => discovery.source,
        "where the list of nodes comes from: the URL, DNS (all addresses of the URL's hosts), or the cluster (Riak 3.0.10 and later)"),
    option!("user", "text", "none", user => user, "the user to authenticate as; can also be written before the @"),
    option!("password", "text", "none", secret => password, "the user's password; can also be written before the @, after the user and a colon"),
    #[cfg(feature = "tls-no-provider")]
    option!("tls", "off, full or chain", "off", set: set_verification,
        "full verifies the server's certificate and its host name; chain does not verify the host name"),
    #[cfg(feature = "tls-no-provider")]
    option!("ca", "path", "the system's", set: |config, value| set_tls(config, |tls| tls.system_authorities().ca_file(value)),
        "a PEM file with the trusted certificate authorities"),
    #[cfg(feature = "tls-no-provider")]
    option!("cert", "path", "none", set: |config, value| set_tls(config, |tls| tls.client_certificate_files(value, value)),
        "a PEM file with the client's certificate and its private key"),
    #[cfg(feature = "tls-no-provider")]
    option!("key", "path", "that of cert", set: |config, value| set_tls(config, |tls| tls.client_key_file(value)),
        "a PEM file with the private key, if cert contains only the certificate"),
    #[cfg(feature = "tls-no-provider")]
    option!("server_name", "name", "the host", set: |config, value| set_tls(config, |tls| tls.server_name(value)),
        "the host name in the servers' certificates; ignored with tls=chain"),
    option!("pool_max", COUNT, "16", count => cluster.pool.max_connections,
        "connections to each node for short calls; a node processes one request of a connection at a time"),
    option!("attempts", COUNT, "3", count_u32 => cluster.retry.max_attempts,
        "attempts at a call, the first included; with a deadline and attempts above 1, failures to connect are not counted"),
    option!("call_timeout", TIME_OR_OFF, "70s", time_or_off => connection.call_timeout,
        "how long a short call or a page of an index (without a regular expression) may take once it is sent, or longer if the request sets a longer timeout; Riak gives up after 60s"),
    option!("long_timeout", TIME_OR_OFF, "1h", time_or_off => connection.long_call_timeout,
        "how long each attempt at a long call may take, such as an index query without pages, or a scan"),
    option!("stream_idle_timeout", TIME_OR_OFF, "2m", time_or_off => connection.stream_idle_timeout,
        "how long a stream may wait for its next response"),
    option!("attempt_timeout", TIME_OR_OFF, "10s", time_or_off => cluster.retry.attempt_timeout,
        "how long the client waits for a slow node before it sends a request again; long calls, and writes that are unsafe to repeat, keep waiting"),
    option!("connect_timeout", TIME, "5s", time_above_zero => connection.connect_timeout,
        "how long a TCP connect may take"),
    option!("wait_timeout", TIME, "10s", set: set_wait_timeout,
        "how long a short call may wait for a connection"),
    option!("pool_min", COUNT, "1", count => cluster.pool.min_connections,
        "connections to each node that stay open when idle"),
    option!("max_streams", COUNT, "8", count => cluster.pool.max_streams,
        "connections to each node for streams and long calls, which need one each; pages of an index get as many again, and so do pings and probes"),
    option!("idle_timeout", TIME_OR_OFF, "5m", time_or_off => cluster.pool.idle_timeout,
        "how long a connection may be idle and still be reused; firewalls drop idle connections"),
    option!("max_lifetime", TIME_OR_OFF, "1h", time_or_off => cluster.pool.max_lifetime,
        "the age at which a connection is replaced, so that load spreads again behind a load balancer"),
    option!("discover_every", TIME, "1m", time => discovery.every,
        "the interval of discovery"),
    option!("membership_check", ON_OR_OFF, "on", on_or_off => cluster.membership_check,
        "whether to leave out nodes outside the cluster of most nodes; off asks no node, and is safe only if every listed node is a member"),
    option!("max_frame", "bytes", "67108864", above_zero => connection.max_frame,
        "the longest accepted response; Riak refuses objects over 50 MB"),
    option!("decode_memory", "bytes or auto", "auto", bytes_or_auto => connection.decode_limits.memory,
        "memory that decoding a response may take; auto is 4 GiB, but on Linux at most half of what the process may use"),
    option!("pool_target", COUNT, "1", count => cluster.pool.target_in_flight,
        "short calls in flight on each connection; with more, the client opens another connection if that is faster than waiting"),
    option!("retry_percent", COUNT, "10", count_u32 => cluster.retry.budget_percent,
        "the retry budget: retries for every 100 calls"),
    option!("retry_reserve", COUNT, "100", count_u32 => cluster.retry.budget_reserve,
        "retries in addition to retry_percent, so that clients with few calls can retry; requests under query_timeout leave half of them to other calls"),
    option!("backoff_min", TIME, "10ms", time => cluster.retry.backoff_min,
        "the longest pause before the first retry, if the cluster is overloaded or all nodes have failed; doubled for each further retry"),
    option!("backoff_max", TIME, "1s", time => cluster.retry.backoff_max,
        "the longest pause before any retry"),
    option!("breaker_failures", COUNT, "5", count_u32 => cluster.breaker.failures,
        "consecutive failures that open a node's circuit breaker: other nodes then get its calls"),
    option!("breaker_open_min", TIME, "200ms", time => cluster.breaker.open_min,
        "how long a circuit breaker is open at first; doubled with each failed probe"),
    option!("breaker_open_max", TIME, "1s", time => cluster.breaker.open_max,
        "how long a circuit breaker is open at most; a node that has recovered waits up to this long for calls"),
    option!("probe_timeout", TIME, "1s", time_above_zero => cluster.breaker.probe_timeout,
        "how long a probe, a read that tests whether a node has recovered, may take"),
    option!("max_in_flight", COUNT, "256", count => connection.max_in_flight,
        "calls in flight on one connection; more calls are queued"),
    option!("max_queued", COUNT, "65536", count => connection.max_queued,
        "short calls that may be queued for a node; more calls fail at once"),
    option!("max_queued_bytes", "bytes", "67108864", count => connection.max_queued_bytes,
        "the total size of the requests of queued short calls; a single request may be larger"),
    option!("max_waiting", COUNT, "1024", count => cluster.pool.max_waiting,
        "calls that may be queued for a node, for each of the three groups of max_streams; more calls fail at once"),
    option!("max_owed", COUNT, "128", count => connection.max_owed,
        "outstanding responses to cancelled calls on a connection; with more, the connection takes no further calls"),
    option!("stream_buffer", "bytes", "262144", count => connection.stream_buffer,
        "how much of a stream is buffered for a slow consumer before the client stops reading"),
    option!("decode_depth", COUNT, "100", depth => connection.decode_limits.depth,
        "how deeply the messages in a response may be nested; protobuf's own limit"),
];

/// Returns the option with this name.
pub(super) fn find_option(name: &str) -> Option<&'static Parameter> {
    PARAMETERS.iter().find(|option| option.name == name)
}

/// The options that exist only with the feature `tls`.
pub(super) const TLS_OPTIONS: &[&str] = &["tls", "ca", "cert", "key", "server_name"];

pub(super) fn turns_tls_off(name: &str, value: &str) -> bool {
    name == "tls" && value.eq_ignore_ascii_case("off")
}

/// Turns TLS on or off, and sets how certificates are verified.
#[cfg(feature = "tls-no-provider")]
fn set_verification(config: &mut ClientConfig, value: &str) -> Result<(), String> {
    let verify = match value.to_ascii_lowercase().as_str() {
        "off" => {
            config.tls = None;
            return Ok(());
        }
        "full" => Verify::Full,
        "chain" => Verify::Chain,
        _ => return Err(format!("is `{value}`: it must be off, full or chain")),
    };
    set_tls(config, |tls| tls.verify(verify))
}

/// Changes the TLS settings. Changing any of them turns TLS on.
#[cfg(feature = "tls-no-provider")]
#[expect(clippy::unnecessary_wraps, reason = "the table requires this signature")]
fn set_tls(config: &mut ClientConfig, change: impl FnOnce(TlsConfig) -> TlsConfig) -> Result<(), String> {
    config.tls = Some(change(config.tls.take().unwrap_or_default()));
    Ok(())
}

fn set_wait_timeout(config: &mut ClientConfig, value: &str) -> Result<(), String> {
    let timeout = time_above_zero(value)?;
    config.cluster.pool.wait_timeout = timeout;
    config.connection.wait_timeout = Some(timeout);
    Ok(())
}

impl ClientConfig {
    /// Sets an option by its name, to a value written as in a URL but not percent-encoded. The name `nodes` replaces
    /// the nodes, with hosts or a whole URL.
    ///
    /// ```
    /// let mut config: riak_client::ClientConfig = "riak://riak-1?timeout=2s".parse()?;
    /// config.set("nodes", "riak-2,riak-3")?;
    /// config.set("timeout", "5s")?;
    /// assert_eq!(config, "riak://riak-2,riak-3?timeout=5s".parse()?);
    /// # Ok::<(), riak_client::InvalidConfig>(())
    /// ```
    ///
    /// # Errors
    ///
    /// Fails if there is no such option, or if it cannot have this value.
    pub fn set(&mut self, name: &str, value: &str) -> Result<(), InvalidConfig> {
        if name != "nodes" {
            return self.set_option(name, value);
        }
        let mut changed = Self { nodes: Vec::new(), ..self.clone() };
        SeenOptions::default().add_url(&mut changed, value)?;
        *self = changed;
        Ok(())
    }

    /// Like [`ClientConfig::set`], but without the name `nodes`, which a URL cannot have as an option.
    pub(super) fn set_option(&mut self, name: &str, value: &str) -> Result<(), InvalidConfig> {
        // Accepted, so that the same configuration works in builds with and without TLS.
        if cfg!(not(feature = "tls-no-provider")) && turns_tls_off(name, value) {
            return Ok(());
        }
        let Some(option) = find_option(name) else {
            return Err(unknown_option(name, &[]));
        };
        let invalid = |reason| InvalidConfig::Value { name: option.name, reason };
        let is_quoted = |quote| value.len() > 1 && value.starts_with(quote) && value.ends_with(quote);
        // A password may have quotation marks and white space at its ends.
        if name != "password" && ['"', '\''].into_iter().any(is_quoted) {
            let reason =
                "has quotation marks around it, which the file or shell that it is from has kept: leave them out";
            return Err(invalid(reason.to_owned()));
        }
        let value = if name == "password" || option.unit == "path" { value } else { value.trim() };
        (option.set)(self, value).map_err(invalid)
    }
}

/// Returns the name of the option; `None` if no configuration may have it.
#[cfg(feature = "serde")]
pub(super) fn known_option(name: &str) -> Option<&'static str> {
    // `tls=off` is accepted without the feature as well.
    find_option(name).map(|option| option.name).or((name == "tls").then_some("tls"))
}

/// Returns the error for a name that is not the name of an option and not in `others`.
pub(super) fn unknown_option(name: &str, others: &[&'static str]) -> InvalidConfig {
    #[cfg(not(feature = "tls-no-provider"))]
    if let Some(name) = TLS_OPTIONS.iter().find(|known| **known == name) {
        return InvalidConfig::WithoutTls(name);
    }
    let lowercase = name.to_ascii_lowercase();
    let known_names = PARAMETERS.iter().map(|option| option.name).chain(others.iter().copied());
    let suggestion = known_names
        .map(|known| (strsim::jaro_winkler(&lowercase, known), known))
        .filter(|(similarity, _)| *similarity > 0.8)
        .max_by(|(left, _), (right, _)| left.total_cmp(right))
        .map(|(_, known)| known);
    InvalidConfig::UnknownParameter { name: name.to_owned(), suggestion }
}

fn count(value: &str) -> Result<usize, String> {
    parse_whole_number(value).ok_or_else(|| format!("is `{value}`: it must be a whole number"))
}

/// Parses a whole number, also in float notation such as `6.7108864e+07`, which Helm writes.
fn parse_whole_number<T: FromStr>(value: &str) -> Option<T> {
    let from_float = || {
        let number: f64 = value.parse().ok()?;
        // Below 2^53, floats represent whole numbers exactly.
        let is_exact = number.fract() == 0.0 && number.abs() < 9_007_199_254_740_992.0;
        is_exact.then(|| number.to_string()).and_then(|number| number.parse().ok())
    };
    value.parse().ok().or_else(from_float)
}

/// Parses a count that must not be zero, because every call would fail.
fn above_zero(value: &str) -> Result<usize, String> {
    match count(value)? {
        0 => Err(format!("is `{value}`: every call would fail; it must be above zero")),
        count => Ok(count),
    }
}

fn bytes_or_auto(value: &str) -> Result<Option<usize>, String> {
    if value.eq_ignore_ascii_case("auto") { Ok(None) } else { above_zero(value).map(Some) }
}

fn depth(value: &str) -> Result<u32, String> {
    above_zero(value).and_then(|_| count_u32(value))
}

fn count_u32(value: &str) -> Result<u32, String> {
    parse_whole_number(value).ok_or_else(|| format!("is `{value}`: it must be a whole number up to {}", u32::MAX))
}

fn on_or_off(value: &str) -> Result<bool, String> {
    match value.to_ascii_lowercase().as_str() {
        "on" | "true" => Ok(true),
        "off" | "false" => Ok(false),
        _ => Err(format!("is `{value}`: it must be on or off")),
    }
}

fn discovery_source(value: &str) -> Result<DiscoverySource, String> {
    match value.to_ascii_lowercase().as_str() {
        "off" => Ok(DiscoverySource::Off),
        "dns" => Ok(DiscoverySource::Dns),
        "membership" => Ok(DiscoverySource::Membership),
        _ => Err(format!("is `{value}`: it must be off, dns or membership")),
    }
}

fn time(value: &str) -> Result<Duration, String> {
    let digits = value.find(|letter: char| !letter.is_ascii_digit()).unwrap_or(value.len());
    let (number, unit) = value.split_at(digits);
    let invalid = || match value.to_ascii_lowercase().as_str() {
        "off" => "is `off`: it must have a limit, such as 5s or 2m".to_owned(),
        _ => format!("is `{value}`: a time is written like 200ms, 5s, 2m or 1h"),
    };
    let number: u64 = number.parse().map_err(|_| invalid())?;
    let millis = match unit {
        "ms" => Some(number),
        "s" => number.checked_mul(1000),
        "m" => number.checked_mul(60_000),
        "h" => number.checked_mul(3_600_000),
        _ => None,
    };
    millis.map(Duration::from_millis).ok_or_else(invalid)
}

/// Parses a time limit that must not be zero, because every operation would fail.
fn time_above_zero(value: &str) -> Result<Duration, String> {
    let time = time(value)?;
    if time.is_zero() {
        return Err(format!("is `{value}`: nothing is done in no time; it must be above zero, such as 5s"));
    }
    Ok(time)
}

fn time_or_off(value: &str) -> Result<Option<Duration>, String> {
    if value.eq_ignore_ascii_case("off") {
        return Ok(None);
    }
    let time = time(value)?;
    // Other clients often interpret zero as no limit. Here, every call would time out.
    if time.is_zero() {
        return Err(format!("is `{value}`: write `off` for no limit, or a time above zero"));
    }
    Ok(Some(time))
}

fn user(value: &str) -> Result<Option<String>, String> {
    // The user is empty if, for example, the variables in `riak://$USER:$PASSWORD@host` are not set.
    if value.is_empty() {
        return Err("is empty: name the user, or leave it out with the password and the `@`".to_owned());
    }
    Ok(Some(value.to_owned()))
}

#[expect(clippy::unnecessary_wraps, reason = "the table requires this signature")]
fn secret(value: &str) -> Result<Secret, String> {
    Ok(Secret::from(value))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_lists_the_actual_defaults() {
        for option in PARAMETERS {
            if matches!(option.name, "user" | "password" | "ca" | "cert" | "key" | "server_name") {
                continue;
            }
            let mut config = ClientConfig::default();
            (option.set)(&mut config, option.default).unwrap();
            assert_eq!(config, ClientConfig::default(), "{}", option.name);
        }
    }

    /// Values are replaced, for example, if environment variables override a file.
    #[test]
    fn a_value_replaces_the_previous_value() {
        for option in PARAMETERS {
            let value = if matches!(option.unit, "text" | "path" | "name") { "new" } else { option.default };
            let mut expected = ClientConfig::default();
            expected.set(option.name, value).unwrap();
            let mut replaced = ClientConfig::default();
            for value in ["old", "7", "7s", value] {
                // Some values are invalid for this option.
                let _ = replaced.set(option.name, value);
            }
            assert_eq!(replaced, expected, "{}", option.name);
        }
    }

    /// Tests values with the white space and quotation marks that `set` on Windows and `.env` files can leave.
    #[test]
    fn values_from_the_environment_are_read_or_refused_with_the_reason() {
        let mut config = ClientConfig::default();
        for (name, value) in
            [("nodes", " a, b:1 "), ("timeout", "2s "), ("user", "u "), ("password", " p "), ("discover", "dns\r")]
        {
            config.set(name, value).unwrap();
        }
        assert_eq!(config, "riak://u:%20p%20@a,b:1?timeout=2s&discover=dns".parse().unwrap());
        for (name, value, reason) in [
            ("timeout", "\"2s\"", "has quotation marks around it"),
            ("user", "'u'", "has quotation marks around it"),
            ("nodes", "\"a,b\"", "quotation marks are not part of it"),
            ("nodes", "${RIAK_NODES}", "a placeholder or variable"),
            ("nodes", "a;b", "hosts are separated by commas"),
            ("pool_max", "$POOL", "is `$POOL`: it must be a whole number"),
        ] {
            let error = config.set(name, value).unwrap_err().to_string();
            assert!(error.contains(reason), "{error}");
        }
        config.set("password", "'p'").unwrap();
        assert_eq!(config.password.expose(), "'p'");
    }

    /// Helm templates write whole numbers as floats.
    #[test]
    fn whole_numbers_may_be_written_as_floats() {
        let mut config = ClientConfig::default();
        for (name, value) in [("max_frame", "6.7108864e+07"), ("pool_max", "32.0"), ("attempts", "2e0")] {
            config.set(name, value).unwrap();
        }
        assert_eq!((config.connection.max_frame, config.cluster.pool.max_connections), (67_108_864, 32));
        assert_eq!(config.cluster.retry.max_attempts, 2);
        for wrong in ["32.5", "1e400", "nan", "inf", "-1.0", "1e17", "5e9", "e", "1,5"] {
            assert!(config.set("attempts", wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn nodes_are_replaced_by_name() {
        let mut config: ClientConfig = "riak://old-1,old-2?timeout=2s".parse().unwrap();
        config.set("nodes", "new-1,new-2:10017").unwrap();
        assert_eq!(config, "riak://new-1,new-2:10017?timeout=2s".parse().unwrap());
        config.set("nodes", "riak://new-3?pool_max=3").unwrap();
        assert_eq!(config, "riak://new-3?timeout=2s&pool_max=3".parse().unwrap());

        let before = config.clone();
        for wrong in ["", "a,,b", "a:port", "riak://a?pool_mx=3"] {
            assert!(config.set("nodes", wrong).is_err(), "{wrong}");
        }
        assert_eq!(config, before, "a mistake changes nothing");
        assert!("riak://a?nodes=b".parse::<ClientConfig>().is_err(), "a URL has its nodes already");
    }

    #[test]
    fn each_option_describes_its_values() {
        for option in PARAMETERS {
            if matches!(option.unit, "text" | "path" | "name") {
                continue;
            }
            let error = ClientConfig::default().set(option.name, "soon").unwrap_err().to_string();
            assert!(error.contains(option.name) && error.contains("`soon`: "), "{error}");
        }
        for value in ["5", "s", "5 s", "5d", "-1s", "99999999999999999999s", ""] {
            assert!(time(value).is_err(), "{value}");
        }
        assert_eq!(time("2m").unwrap(), Duration::from_secs(120));
        let error = ClientConfig::default().set("call_timeout", "0s").unwrap_err().to_string();
        assert!(error.contains("write `off` for no limit"), "{error}");
        let error = ClientConfig::default().set("connect_timeout", "off").unwrap_err().to_string();
        assert_eq!(error, "the option `connect_timeout` is `off`: it must have a limit, such as 5s or 2m");
        // With each of these values, every call would fail.
        for (name, zero) in [
            ("max_frame", "0"),
            ("decode_depth", "0"),
            ("decode_memory", "0"),
            ("connect_timeout", "0s"),
            ("probe_timeout", "0ms"),
            ("wait_timeout", "0ms"),
        ] {
            let error = ClientConfig::default().set(name, zero).unwrap_err().to_string();
            assert!(error.contains("must be above zero"), "{error}");
        }
    }

    #[test]
    fn choices_are_read_in_any_letter_case() {
        let parse = |name: &str, value: &str| format!("riak://a?{name}={value}").parse::<ClientConfig>().unwrap();
        for option in PARAMETERS.iter().filter(|option| option.unit.contains(" or ")) {
            for choice in option.unit.split([',', ' ']).filter(|word| !["", "or", "time", "bytes"].contains(word)) {
                assert_eq!(parse(option.name, &choice.to_uppercase()), parse(option.name, choice));
            }
        }
        assert_eq!(parse("membership_check", "False"), parse("membership_check", "off"));
        assert_eq!(parse("tls", "Off"), parse("tls", "off"));
        assert_ne!(parse("user", "OFF"), parse("user", "off"));
    }

    #[test]
    fn typos_get_a_suggestion() {
        let error = ClientConfig::default().set("pool-max", "3").unwrap_err();
        assert_eq!(error.to_string(), "there is no option `pool-max`: did you mean `pool_max`?");
        let error = ClientConfig::default().set("colour", "red").unwrap_err();
        assert!(error.to_string().ends_with("riak_client::PARAMETERS lists them"), "{error}");
    }
}
