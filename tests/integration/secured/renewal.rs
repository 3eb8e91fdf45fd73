//! Certificates that are renewed while a program runs.

use std::assert_matches;
use std::fs;
use std::path::{Path, PathBuf};

use rcgen::DnType;
use riak_client::client::ConnectionError;
use riak_runtime::client::{Connector, Node as NodeAddress};
use riak_runtime::tls::{TlsConfig, TlsError};
use riak_testkit::{SecuredNode, Security};

use super::authority::{Authority, for_localhost};
use super::{config, start_secured, start_with_users, tls_error};

fn write_file(name: &str, text: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    fs::write(&path, text).unwrap();
    path
}

async fn connect(connector: &dyn Connector, node: &SecuredNode) -> Result<(), ConnectionError> {
    connector.connect(&NodeAddress::new("localhost", node.addr().port())).await.map(drop)
}

#[tokio::test]
async fn an_authority_may_be_replaced() {
    let (old, new) = (Authority::new(), Authority::new());
    let (_node, before) = start_secured(old.sign(for_localhost)).await;
    let (_other_node, after) = start_secured(new.sign(for_localhost)).await;
    let ca = write_file("renewed-authority.pem", &old.pem());
    let connector = config(&before, TlsConfig::new().ca_file(&ca)).connector().unwrap();
    connect(&*connector, &before).await.unwrap();
    let error = connect(&*connector, &after).await.unwrap_err();
    assert_eq!(*tls_error(&error), TlsError::UnknownIssuer);

    // While the file is incomplete or missing, the last authority stays trusted. Errors name the file.
    fs::write(&ca, &new.pem()[..100]).unwrap();
    connect(&*connector, &before).await.unwrap();
    let error = connect(&*connector, &after).await.unwrap_err().to_string();
    assert!(error.contains("renewed-authority.pem` (named by the option `ca`"), "{error}");
    fs::remove_file(&ca).unwrap();
    connect(&*connector, &before).await.unwrap();

    fs::write(&ca, new.pem()).unwrap();
    connect(&*connector, &after).await.unwrap();
    let error = connect(&*connector, &before).await.unwrap_err();
    assert_eq!(*tls_error(&error), TlsError::UnknownIssuer);
}

#[tokio::test]
async fn a_client_certificate_may_be_renewed() {
    let (authority, former) = (Authority::new(), Authority::new());
    let users = |security: Security| security.client_authority(authority.pem()).certificate("alice");
    let (_node, secured) = start_with_users(&authority, users).await;

    let alice =
        |authority: &Authority| authority.sign(|params| params.distinguished_name.push(DnType::CommonName, "alice"));
    let ((old_certificate, old_key), (certificate, key)) = (alice(&former), alice(&authority));
    let certificate_file = write_file("renewed-certificate.pem", &old_certificate);
    let key_file = write_file("renewed-key.pem", &old_key);
    let tls = TlsConfig::new().ca_pem(authority.pem()).client_certificate_files(&certificate_file, &key_file);
    let connector = config(&secured, tls).connector().unwrap();
    assert!(connect(&*connector, &secured).await.is_err());

    // The certificate is written first, so it does not match the key yet.
    fs::write(&certificate_file, certificate).unwrap();
    let error = connect(&*connector, &secured).await.unwrap_err();
    assert_matches!(tls_error(&error), TlsError::ClientCertificate(_), "{error}");
    fs::write(&key_file, key).unwrap();
    connect(&*connector, &secured).await.unwrap();
}
