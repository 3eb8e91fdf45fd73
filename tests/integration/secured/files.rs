//! Files with certificates and keys, as they come from tools and editors.
//!
//! A file that cannot be used is reported by name, before the client connects.

use std::assert_matches;
use std::path::Path;

use rcgen::DnType;
use riak_client::{ClientConfig, Riak};
use riak_runtime::tls::{TlsConfig, TlsError};

use super::authority::{Authority, for_localhost};
use super::handshakes::{VERSION_1, VERSION_1_KEY};
use super::{config, start_secured};

fn build_connector(tls: &TlsConfig) -> Result<(), TlsError> {
    tls.build().map(drop)
}

fn with_authority(pem: impl Into<Vec<u8>>) -> Result<(), TlsError> {
    build_connector(&TlsConfig::new().ca_pem(pem))
}

fn with_client(certificate: &str, key: &str) -> Result<(), TlsError> {
    build_connector(&TlsConfig::new().ca_pem(VERSION_1).client_certificate_pem(certificate, key))
}

#[track_caller]
fn assert_error_contains(result: Result<(), TlsError>, parts: &[&str]) {
    let text = result.unwrap_err().to_string();
    for part in parts {
        assert!(text.contains(part), "`{part}` is missing in: {text}");
    }
}

/// A client's certificate and its key.
fn client_certificate() -> (String, String) {
    Authority::new().sign(|params| params.distinguished_name.push(DnType::CommonName, "alice"))
}

#[test]
fn certificate_files_of_common_tools_are_read() {
    let (authority, other) = (Authority::new(), Authority::new());
    with_authority(authority.pem() + &other.pem()).unwrap();
    with_authority(authority.pem().replace('\n', "\r\n")).unwrap();
    with_authority(format!("\u{feff}{}", authority.pem())).unwrap();
    with_authority(format!("subject=CN = Riak\n\n{}", authority.pem())).unwrap();
    // PowerShell writes UTF-16, and its `>>` may append that to an ASCII file.
    let utf16 =
        |bytes: fn(u16) -> [u8; 2]| format!("\u{feff}{}", authority.pem()).encode_utf16().flat_map(bytes).collect();
    let wide: [Vec<u8>; 2] = [utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)];
    for text in wide {
        assert_error_contains(with_authority([other.pem().as_bytes(), &text].concat()), &["UTF-16"]);
        assert_error_contains(with_authority(text), &["UTF-16", "as ASCII or UTF-8"]);
    }
    // Variables of the environment have escaped line breaks.
    with_authority(authority.pem().replace('\n', "\\n")).unwrap();
    let (certificate, key) = client_certificate();
    with_client(&certificate, &key).unwrap();
    for both in [format!("{certificate}{key}"), format!("{key}{certificate}")] {
        with_client(&both, &both).unwrap();
        let both = both.replace('\n', "\r\n");
        with_client(&both, &both).unwrap();
    }
    let parameters = "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n";
    with_client(VERSION_1, &format!("{parameters}{VERSION_1_KEY}")).unwrap();
}

/// The file may have the changes that `cat`, editors and templates make.
#[tokio::test]
async fn every_authority_in_a_file_is_trusted() {
    let (first, second) = (Authority::new(), Authority::new());
    let (_node, secured) = start_secured(second.sign(for_localhost)).await;
    let joined = first.pem() + &second.pem();
    let (_, key) = client_certificate();
    for text in [
        first.pem().trim_end().to_owned() + &second.pem(),
        key.trim_end().to_owned() + &second.pem(),
        joined.replace('\n', "\n    "),
        joined.replace('\n', "\n\t"),
        joined.replace('\n', "\r"),
        joined.replace('\n', " "),
        joined.replace('\n', ""),
        joined.replace('\n', "\\n") + "\n",
        joined.replace("-----BEGIN", "\u{feff}-----BEGIN"),
        joined.replace("-----BEGIN", "ca: \"-----BEGIN"),
        joined.replace(" CERTIFICATE", " X509 CERTIFICATE"),
    ] {
        let config = config(&secured, TlsConfig::new().ca_pem(text.as_str()));
        Riak::connect(config).await.unwrap_or_else(|error| panic!("{error}: {text}"));
    }
}

/// An invalid certificate is an error, even if others in the file are valid.
#[test]
fn no_certificate_is_skipped() {
    let good = Authority::new().pem();
    let (begin, end) = ("-----BEGIN CERTIFICATE-----", "-----END CERTIFICATE-----");
    for next in [
        good.replace(&format!("{end}\n"), ""),
        good.replace("CERTIFICATE-----\nM", "CERTIFICATE---\nM"),
        good.replace('\n', "\n> "),
        good.replace("\nMII", "\n"),
        good.replace(" CERT", " TRUSTED CERT"),
        good.replace(begin, ""),
    ] {
        for text in [good.clone() + &next + &good, good.clone() + &next, next.clone() + &good, next] {
            assert_matches!(with_authority(text.as_str()), Err(TlsError::Pem { .. }), "{text}");
        }
    }
}

#[test]
fn a_key_has_to_be_that_of_the_certificate() {
    let ((certificate, key), (other, other_key)) = (client_certificate(), client_certificate());
    let parts = ["the private key in the PEM text is not that of the first certificate"];
    assert_error_contains(with_client(&certificate, &other_key), &parts);
    assert_error_contains(with_client(&format!("{other}{certificate}"), &key), &parts);
    assert_error_contains(with_client(VERSION_1, &key), &parts);
}

#[test]
fn an_encrypted_key_is_reported_as_such() {
    let (certificate, _) = client_certificate();
    let newer = "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n";
    let older = "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC,0A25\n\n\
                 AAAA\n-----END RSA PRIVATE KEY-----\n";
    for key in [newer, older] {
        for certificates in [certificate.clone(), format!("{certificate}{key}")] {
            assert_error_contains(with_client(&certificates, key), &["is encrypted", "openssl pkey"]);
        }
    }
    assert_error_contains(with_client(newer, newer), &["holds no certificate"]);
}

#[test]
fn the_actual_content_of_a_file_is_reported() {
    let (certificate, key) = client_certificate();
    assert_error_contains(
        with_authority(""),
        &["the PEM text (given to `TlsConfig::ca_pem`) cannot be used: it holds no certificate"],
    );
    assert_error_contains(with_authority("hello"), &["it holds no certificate in PEM format"]);
    assert_error_contains(with_authority([0x30, 0x82, 1, 2]), &["it holds no certificate in PEM format"]);
    assert_error_contains(with_authority(key.as_str()), &["it holds no certificate in PEM format"]);
    assert_error_contains(with_client(&certificate, &certificate), &["it holds no private key in PEM format"]);
    let cut = certificate.replace("-----END CERTIFICATE-----\n", "");
    assert_error_contains(
        with_authority(cut),
        &["the first or the last line of a certificate or key in it is missing"],
    );
    assert_error_contains(with_authority(certificate.replace("MII", "M!!")), &["not valid base64"]);
    let no_certificate = "-----BEGIN CERTIFICATE-----\naGVsbG8=\n-----END CERTIFICATE-----\n";
    assert_error_contains(with_authority(no_certificate), &["cannot be used: invalid peer certificate: BadEncoding"]);
    assert_error_contains(
        with_client(no_certificate, &key),
        &["cannot be used: invalid peer certificate: BadEncoding"],
    );
    let no_key = "-----BEGIN PRIVATE KEY-----\naGVsbG8=\n-----END PRIVATE KEY-----\n";
    assert_error_contains(with_client(&certificate, no_key), &["private key is malformed or of a kind"]);
}

/// The text may be a single line, with the key after its `BEGIN` marker.
#[test]
fn no_error_shows_a_key() {
    let (certificate, key) = client_certificate();
    let line = key.lines().nth(1).unwrap();
    for text in [key.replace('\n', " "), key.replace('\n', ""), key.replace('\n', "\\n") + "\n"] {
        with_client(&certificate, &text).unwrap();
        for text in [text.replace("-----END", "----"), text.replace("KEY-----", "KEY---"), text.replace("MI", "!")] {
            for result in [with_client(&certificate, &text), with_client(&text, &text)] {
                let error = result.unwrap_err();
                assert!(!format!("{error} {error:?}").contains(line), "{error}");
            }
        }
    }
}

#[test]
fn a_missing_file_is_named() {
    let missing = TlsConfig::new().ca_file("no/such/ca.pem");
    let text = missing.build().unwrap_err().to_string();
    let expected = "`no/such/ca.pem` (named by the option `ca` or `TlsConfig::ca_file`) cannot be used: ";
    assert!(text.starts_with(expected), "{text}");
    assert!(!text.contains("PEM format"), "{text}");
}

#[test]
fn the_option_of_a_client_certificate_or_key_is_named() {
    let (certificate, key) = client_certificate();
    let good = Path::new(env!("CARGO_TARGET_TMPDIR")).join("certificate-of-alice.pem");
    std::fs::write(&good, &certificate).unwrap();
    let with_files = |certificate: &Path, key: &Path| {
        build_connector(&TlsConfig::new().ca_pem(VERSION_1).client_certificate_files(certificate, key))
    };
    let missing = Path::new("no/such.pem");
    let expected =
        "`no/such.pem` (named by the option `cert` or `TlsConfig::client_certificate_files`) cannot be used: ";
    assert_error_contains(with_files(missing, &good), &[expected]);
    let expected =
        "`no/such.pem` (named by the option `cert` or, as the key, `TlsConfig::client_certificate_files`) cannot";
    assert_error_contains(with_files(&good, missing), &[expected]);
    let expected = "as the key, `TlsConfig::client_certificate_files`) cannot be used: it holds no private key";
    assert_error_contains(with_files(&good, &good), &[expected]);
    let expected =
        "the PEM text (given to `TlsConfig::client_certificate_pem`) cannot be used: it holds no certificate";
    assert_error_contains(with_client("hello", &key), &[expected]);
    let expected =
        "the PEM text (given, as the key, to `TlsConfig::client_certificate_pem`) cannot be used: it holds no";
    assert_error_contains(with_client(&certificate, "hello"), &[expected]);
    let (_, other) = client_certificate();
    assert_error_contains(
        with_client(&certificate, &other),
        &["certificate and private key (`cert`) cannot be used: "],
    );
}

/// Tools that renew certificates write two files.
#[test]
fn the_key_may_be_in_a_file_of_its_own() {
    let (certificate, key) = client_certificate();
    let [certificate_file, key_file, authority_file] =
        [("own-certificate.pem", &*certificate), ("own-key.pem", &*key), ("own-authority.pem", VERSION_1)].map(
            |(name, text)| {
                let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
                std::fs::write(&path, text).unwrap();
                path.into_os_string().into_string().unwrap()
            },
        );
    let connector = |files: &[(&str, &str)]| {
        let mut config: ClientConfig = "riak://alice@riak-1".parse().unwrap();
        config.set("ca", &authority_file).unwrap();
        for (name, file) in files {
            config.set(name, file).unwrap();
        }
        config.connector().map(drop).map_err(|error| error.to_string())
    };
    let (certificate, key) = (("cert", &*certificate_file), ("key", &*key_file));
    connector(&[certificate, key]).unwrap();
    connector(&[key, certificate]).unwrap();
    let error = connector(&[certificate]).unwrap_err();
    assert!(error.ends_with("it holds no private key in PEM format: name the file that has it (`key`)"), "{error}");
    let error = connector(&[key]).unwrap_err();
    assert!(error.contains("(named by the option `key` or `TlsConfig::client_key_file`)"), "{error}");
    assert!(error.ends_with("a key needs its certificate: name that as well (`cert`)"), "{error}");
}

/// Environment variables often have the PEM text itself, or the text in base64.
#[test]
fn a_key_instead_of_its_path_is_not_shown() {
    let (certificate, key) = client_certificate();
    let both = certificate + &key;
    let secret = key.lines().nth(1).unwrap();
    let base64 = "LS0tLS1CRUdJTiBQUklWQVRFIEtFWS0tLS0tCnNlY3JldA==";
    for (text, secret) in [(&*both, secret), (&*key, secret), (base64, "nNlY3JldA")] {
        for name in ["ca", "cert", "key"] {
            let config: ClientConfig = "riak://alice@riak-1".parse().unwrap();
            let mut config = config.tls(TlsConfig::new().ca_pem(VERSION_1));
            config.set(name, text).unwrap();
            let error = config.connector().unwrap_err();
            let texts = format!("{error} {error:?} {config:?}");
            assert!(!texts.contains(secret), "{texts}");
            assert!(name == "key" || error.to_string().contains("a PEM text instead of a path"), "{error}");
        }
    }
}
