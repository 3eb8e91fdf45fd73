//! A configuration from a file: a URL, or a map with `nodes` and the options. Feature `serde`.
//!
//! There is no serialisation, since its output would contain the password. The implementation is by hand because
//! serde's derive takes longer to compile than this crate. Invariant: a map's keys are `nodes` and the names in
//! [`PARAMETERS`](super::PARAMETERS), and each value is checked as in a URL.
//!
//! An error is returned while the parser reads the invalid value, so that the parser adds the line of the value. Some
//! parsers also quote that line, so errors about values that may contain a password are returned for the whole map.

use std::fmt;

use serde::de::{
    Deserialize, DeserializeSeed, Deserializer, Error, IgnoredAny, MapAccess, SeqAccess, Unexpected, Visitor,
};

use super::options::{ON_OR_OFF, find_option, known_option, unknown_option};
use super::url::SeenOptions;
use super::{ClientConfig, InvalidConfig};

const NODES_KEY: &str = "nodes";

/// Names that other clients use for `nodes`.
const NODES_ALIASES: &[&str] =
    &["address", "addresses", "endpoint", "endpoints", "host", "hosts", "port", "server", "servers", "uri", "url"];

impl<'de> Deserialize<'de> for ClientConfig {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(ConfigVisitor)
    }
}

struct ConfigVisitor;

impl<'de> Visitor<'de> for ConfigVisitor {
    type Value = ClientConfig;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a URL like riak://host1,host2, or a map with `nodes` and options")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<ClientConfig, E> {
        text.parse().map_err(E::custom)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<ClientConfig, A::Error> {
        let mut config = ClientConfig::default();
        let mut seen = SeenOptions::default();
        while let Some(name) = map.next_key_seed(KeySeed)? {
            if name == NODES_KEY {
                seen.record(NODES_KEY).map_err(A::Error::custom)?;
            }
            let mut secret_error = None;
            let value = ValueSeed { name, config: &mut config, seen: &mut seen, secret_error: &mut secret_error };
            map.next_value_seed(value)?;
            if let Some(error) = secret_error {
                return Err(A::Error::custom(error));
            }
        }
        Ok(config)
    }
}

/// Reads a key of the map.
struct KeySeed;

impl<'de> DeserializeSeed<'de> for KeySeed {
    type Value = &'static str;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<&'static str, D::Error> {
        deserializer.deserialize_identifier(self)
    }
}

impl Visitor<'_> for KeySeed {
    type Value = &'static str;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("`nodes` or the name of an option")
    }

    fn visit_str<E: Error>(self, name: &str) -> Result<&'static str, E> {
        if name == NODES_KEY {
            return Ok(NODES_KEY);
        }
        known_option(name).ok_or_else(|| {
            E::custom(if NODES_ALIASES.contains(&name) {
                InvalidConfig::UnknownParameter { name: name.to_owned(), suggestion: Some(NODES_KEY) }
            } else {
                unknown_option(name, &[NODES_KEY])
            })
        })
    }
}

/// Reads the value of a key, as it would appear in a URL, into the configuration. Counts may be written as numbers, and
/// the nodes as a list.
struct ValueSeed<'c> {
    name: &'static str,
    config: &'c mut ClientConfig,
    seen: &'c mut SeenOptions,
    /// The first error about a value that may contain a password. The visitor of the map returns it.
    secret_error: &'c mut Option<InvalidConfig>,
}

impl ValueSeed<'_> {
    fn set<E: Error>(self, text: &str) -> Result<(), E> {
        let result = if self.name == NODES_KEY {
            self.seen.add_url(self.config, text)
        } else {
            self.seen.set(self.config, self.name, text)
        };
        match result {
            Err(error) if self.may_be_secret(text) => _ = self.secret_error.get_or_insert(error),
            result => result.map_err(E::custom)?,
        }
        Ok(())
    }

    /// Reports whether a text may contain a secret: the password of a URL, a password that was taken for a port because
    /// the host is missing, or a private key in place of its path.
    fn may_be_secret(&self, text: &str) -> bool {
        let is_port = |text: &str| text.len() <= 5 && text.bytes().all(|byte| byte.is_ascii_digit());
        match self.name {
            "password" | "cert" | "key" => true,
            NODES_KEY => {
                text.contains(['@', '?', '='])
                    || text.split(',').any(|node| node.rsplit_once(':').is_some_and(|(_, port)| !is_port(port)))
            }
            _ => false,
        }
    }

    /// Reports whether the option is a text, even if its value looks like a number.
    fn is_text(&self) -> bool {
        find_option(self.name).is_some_and(|option| matches!(option.unit, "text" | "path" | "name"))
    }

    /// Returns the error for a value of an invalid type.
    fn refuse<E: Error>(self, found: Unexpected<'_>) -> Result<(), E> {
        if self.name != "password" {
            return Err(E::invalid_type(found, &self));
        }
        let reason = "is neither a text nor a whole number: write it in quotes".to_owned();
        self.secret_error.get_or_insert(InvalidConfig::Value { name: self.name, reason });
        Ok(())
    }
}

impl<'de> DeserializeSeed<'de> for ValueSeed<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        if self.is_text() && keeps_scalar_text::<D>() {
            // Reads an option, because `deserialize_str` would return a missing value as the text `~`.
            return deserializer.deserialize_option(self);
        }
        deserializer.deserialize_any(self)
    }
}

/// Reports whether `deserialize_str` returns scalars as they are written, such as `0042`, as YAML parsers do. Other
/// parsers return an error or a number. serde has no way to ask, so this compares the name of the parser's type.
fn keeps_scalar_text<D>() -> bool {
    let parser = std::any::type_name::<D>();
    ["&mut serde_yaml::", "&mut serde_yaml_ng::"].iter().any(|known| parser.starts_with(known))
}

impl<'de> Visitor<'de> for ValueSeed<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.name == NODES_KEY {
            return f.write_str("a text or a list of texts for `nodes`");
        }
        write!(f, "a text or a whole number for `{}`", self.name)?;
        find_option(self.name).map_or(Ok(()), |option| write!(f, " ({})", option.unit))
    }

    fn visit_some<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_str(self)
    }

    fn visit_none<E: Error>(self) -> Result<(), E> {
        self.refuse(Unexpected::Unit)
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<(), E> {
        self.set(text)
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<(), E> {
        self.set(&number.to_string())
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<(), E> {
        self.set(&number.to_string())
    }

    // Only a password can be such a large number.
    fn visit_u128<E: Error>(self, number: u128) -> Result<(), E> {
        self.set(&number.to_string())
    }

    fn visit_i128<E: Error>(self, number: i128) -> Result<(), E> {
        self.set(&number.to_string())
    }

    // Helm writes whole numbers as floats, such as `6.7108864e+07`.
    fn visit_f64<E: Error>(self, number: f64) -> Result<(), E> {
        if self.name == NODES_KEY || self.is_text() {
            return self.refuse(Unexpected::Other("a number that is not whole, or too large"));
        }
        self.set(&number.to_string())
    }

    // YAML 1.1 reads `off` as `false`.
    fn visit_bool<E: Error>(self, value: bool) -> Result<(), E> {
        match find_option(self.name).map(|option| option.unit) {
            Some(ON_OR_OFF) if value => self.set("on"),
            Some(unit) if !value && unit.contains("off") => self.set("off"),
            _ => self.refuse(Unexpected::Bool(value)),
        }
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<(), A::Error> {
        if self.name != NODES_KEY {
            while list.next_element::<IgnoredAny>()?.is_some() {}
            return self.refuse(Unexpected::Seq);
        }
        let Self { name, config, seen, secret_error } = self;
        while list.next_element_seed(ValueSeed { name, config, seen, secret_error })?.is_some() {}
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        while map.next_entry::<IgnoredAny, IgnoredAny>()?.is_some() {}
        self.refuse(Unexpected::Map)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    /// Reads the table `[riak]` of a TOML file.
    fn toml(table: &str) -> Result<ClientConfig, String> {
        let file = toml::from_str::<BTreeMap<String, ClientConfig>>(&format!("[riak]\n{table}\n"));
        file.map(|mut file| file.remove("riak").unwrap()).map_err(|error| error.to_string())
    }

    #[test]
    fn a_url_and_a_map_give_equal_configurations() {
        let url: ClientConfig = serde_json::from_str(r#""riak://u:7@a,b:1?pool_max=3&timeout=2s""#).unwrap();
        for map in [
            r#"{"nodes": ["a", "b:1"], "user": "u", "password": 7, "pool_max": 3, "timeout": "2s"}"#,
            r#"{"nodes": "a,b:1", "user": "u", "password": "7", "pool_max": "3", "timeout": "2s"}"#,
            r#"{"nodes": "riak://u:7@a,b:1?timeout=2s", "pool_max": 3}"#,
            r#"{"nodes": ["riak://u:7@a", "riak://b:1/"], "pool_max": 3, "timeout": "2s"}"#,
        ] {
            assert_eq!(serde_json::from_str::<ClientConfig>(map).unwrap(), url, "{map}");
            assert_eq!(serde_yaml_ng::from_str::<ClientConfig>(map).unwrap(), url, "{map}");
        }
        let written = "nodes = [\n  'a',\n  'b:1',\n]\nuser = 'u'\npassword = 7\npool_max = 3\ntimeout = '2s'";
        assert_eq!(toml(written).unwrap(), url);
        assert_eq!(toml(&written.replace('\n', "\r\n")).unwrap(), url);
        let yaml = "timeout: off\nidle_timeout: false\nnodes: a";
        let config = serde_yaml_ng::from_str::<ClientConfig>(yaml).unwrap();
        assert_eq!(config, "a?idle_timeout=off".parse().unwrap());
    }

    #[cfg(feature = "tls-no-provider")]
    #[test]
    fn yaml_credentials_keep_their_spelling() {
        for written in ["+4930123", "0x1F", "00420815", "1e3", "no", "4_2", "2026-12-22", "9999999999999999999999"] {
            let yaml = format!("nodes: a\nuser: {written}\npassword: {written}");
            let config = serde_yaml_ng::from_str::<ClientConfig>(&yaml).unwrap();
            assert_eq!((config.user.as_deref(), config.password.expose()), (Some(written), written));
        }
        assert!(serde_yaml_ng::from_str::<ClientConfig>("nodes: a\npassword:").is_err());
        // TOML and figment return the number, not its text.
        let config = toml("nodes = 'a'\nuser = 'u'\npassword = +4930123").unwrap();
        assert_eq!(config.password.expose(), "4930123");
    }

    /// Helm templates write whole numbers as floats.
    #[test]
    fn whole_numbers_may_be_floats() {
        let expected = "a?max_frame=67108864&pool_max=32".parse().unwrap();
        let yaml = "nodes: a\nmax_frame: 6.7108864e+07\npool_max: 32.0";
        assert_eq!(serde_yaml_ng::from_str::<ClientConfig>(yaml).unwrap(), expected);
        let json = r#"{"nodes": "a", "max_frame": 6.7108864e+07, "pool_max": 32.0}"#;
        assert_eq!(serde_json::from_str::<ClientConfig>(json).unwrap(), expected);
        assert_eq!(toml("nodes = 'a'\nmax_frame = 6.7108864e+07\npool_max = 32.0").unwrap(), expected);
        let error = toml("nodes = 'a'\npool_max = 32.5").unwrap_err();
        assert!(error.contains("`pool_max` is `32.5`: it must be a whole number"), "{error}");
    }

    #[test]
    fn a_switch_may_be_written_as_a_boolean() {
        for (value, is_on) in [("true", true), ("false", false), ("'on'", true), ("'off'", false), ("'false'", false)] {
            let config = toml(&format!("nodes = 'a'\nmembership_check = {value}")).unwrap();
            assert_eq!(config.cluster.membership_check, is_on, "{value}");
        }
    }

    /// Returns the line of the table that the parser's error quotes, and the last line of the error.
    fn parse_error(table: &str) -> (String, String) {
        let error = toml(table).unwrap_err();
        let quoted = error.lines().find_map(|line| line.split_once(" | ")).expect("it quotes a line").1;
        (quoted.to_owned(), error.lines().last().unwrap().to_owned())
    }

    #[test]
    fn errors_show_the_invalid_line_and_give_advice() {
        let table = "nodes = ['a']\npool_min = 1";
        for (line, advice) in [
            ("node = ['a']", "there is no option `node`: did you mean `nodes`?"),
            ("hosts = ['a']", "there is no option `hosts`: did you mean `nodes`?"),
            ("port = 8087", "there is no option `port`: did you mean `nodes`?"),
            ("pool_mx = 3", "there is no option `pool_mx`: did you mean `pool_max`?"),
            ("pool-max = 3", "there is no option `pool-max`: did you mean `pool_max`?"),
            ("poolMax = 3", "there is no option `poolMax`: did you mean `pool_max`?"),
            ("username = 'u'", "there is no option `username`: did you mean `user`?"),
            ("pass = 'u'", "there is no option `pass`: did you mean `password`?"),
            ("pool_max = 'many'", "the option `pool_max` is `many`: it must be a whole number"),
            ("timeout = 5", "the option `timeout` is `5`: a time is written like 200ms, 5s, 2m or 1h"),
            (
                "discover = true",
                "invalid type: boolean `true`, expected a text or a whole number for `discover` (off, dns or membership)",
            ),
            (
                "timeout = ['5s']",
                "invalid type: sequence, expected a text or a whole number for `timeout` (time or off)",
            ),
        ] {
            let found = parse_error(&format!("{table}\n{line}\nmax_owed = 5"));
            assert_eq!(found, (line.to_owned(), advice.to_owned()));
        }
        for (node, advice) in [
            ("riak-1:80877", "`riak-1:…` does not name a node: the port is not between 1 and 65535;"),
            ("riak-1:", "`riak-1:…` does not name a node: no port follows the colon;"),
            ("riak 1", "`riak 1` does not name a node: a host name has letters"),
        ] {
            let (line, text) = parse_error(&format!("nodes = [\n  'riak-0',\n  '{node}',\n]"));
            assert_eq!(line, format!("  '{node}',"));
            assert!(text.starts_with(advice), "{text}");
        }
        #[cfg(feature = "tls-no-provider")]
        for table in ["tls = 'off'\nca = 'x.pem'", "ca = 'x.pem'\ntls = 'off'"] {
            let (_, text) = parse_error(table);
            assert!(text.contains("`ca` configures TLS"), "{text}");
        }
        for (text, part) in [
            (r#"{"pool_max": 3, "pool_max": 4}"#, "`pool_max` is given twice"),
            (r#"{"nodes": ["a"], "nodes": ["b"]}"#, "`nodes` is given twice"),
            (r#"{"nodes": "u@a", "user": "u"}"#, "`user` is given twice"),
        ] {
            let error = serde_json::from_str::<ClientConfig>(text).unwrap_err().to_string();
            assert!(error.contains(part), "{error}");
        }
    }

    #[cfg(feature = "tls-no-provider")]
    #[test]
    fn no_error_shows_a_private_key() {
        for name in ["cert", "key"] {
            let error = toml(&format!("tls = 'off'\n{name} = '-----BEGIN PRIVATE KEY-----secret'")).unwrap_err();
            assert!(error.contains("configures TLS") && !error.contains("secret"), "{error}");
        }
    }

    /// The parser may quote the line of an invalid value.
    #[test]
    fn no_error_shows_a_password() {
        for table in [
            "nodes = 'riak://u:secret@a:x'",
            "nodes = 'riak://u:secret@a?pool_mx=3'",
            "nodes = ['riak://u:secret@a b']",
            "nodes = ['u:secret']",
            "nodes = 'u:secret'",
            "nodes = ['a', 'u:secret', 'b']",
            "nodes = ['secret@a b']",
            "nodes = 'a?password=secret&b'",
            "nodes = 'a?password=1&secret=2'",
            "nodes = 'a&password=secret'",
            "nodes = ['a', 'b;password=secret']",
            "nodes = 'riak://u:secret@a'\npassword = 'secret'",
            "password = 1415.9e3",
            "password = ['secret']",
            "password = { is = 'secret' }",
            "password = 1415-01-01",
        ] {
            let toml = toml(table).unwrap_err();
            let yaml = table.replace(" = ", ": ");
            let yaml = serde_yaml_ng::from_str::<ClientConfig>(&yaml).map_err(|error| error.to_string());
            for error in [Err(toml), yaml.map(|config| format!("{config:?}"))] {
                let (Ok(text) | Err(text)) = error;
                assert!(!text.contains("secret") && !text.contains("1415"), "{table}: {text}");
            }
        }
        let long = serde_json::from_str::<ClientConfig>(r#"{"password": 31415926535897932384626}"#);
        assert!(!long.unwrap_err().to_string().contains("1415"));
        assert_eq!(toml("password = 31415926535897932384626").unwrap().password.expose(), "31415926535897932384626");
    }
}
