//! Certificates for nodes and clients.
//!
//! Each authority has its own key, and all authorities have the same name.

use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair, SanType};

/// A certificate authority.
pub(crate) struct Authority(CertifiedIssuer<'static, KeyPair>);

impl Authority {
    pub(crate) fn new() -> Self {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.distinguished_name.push(DnType::CommonName, "test authority");
        Self(CertifiedIssuer::self_signed(params, new_key()).unwrap())
    }

    pub(crate) fn pem(&self) -> String {
        with_line_feeds(&self.0.pem())
    }

    /// Signs a certificate for a new key. Returns both as PEM.
    pub(crate) fn sign(&self, change: impl FnOnce(&mut CertificateParams)) -> (String, String) {
        self.sign_key(&new_key(), change)
    }

    /// Signs a certificate for this key. Returns both as PEM.
    pub(crate) fn sign_key(&self, key: &KeyPair, change: impl FnOnce(&mut CertificateParams)) -> (String, String) {
        let mut params = CertificateParams::default();
        change(&mut params);
        (with_line_feeds(&params.signed_by(key, &self.0).unwrap().pem()), with_line_feeds(&key.serialize_pem()))
    }
}

/// Uses P-256, for which ring has assembly code. Its C code for P-384, the default of `rcgen`, is slow unless optimized.
fn new_key() -> KeyPair {
    KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap()
}

/// Replaces the CRLF that `rcgen` writes on Windows, so that tests edit the same text on every system.
fn with_line_feeds(pem: &str) -> String {
    pem.replace("\r\n", "\n")
}

pub(crate) fn for_localhost(params: &mut CertificateParams) {
    params.subject_alt_names = vec![SanType::DnsName("localhost".try_into().unwrap())];
}
