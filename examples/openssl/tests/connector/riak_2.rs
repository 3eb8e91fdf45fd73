//! [`Riak2`]: an in-memory node behind the TLS and the login of Riak 2.
//!
//! Like Riak 2.2.3 and 2.9.10, it has only TLS 1.2 with CBC, and closes the connection if the client offers a signature
//! scheme that TLS 1.2 does not define. Unlike them, it has secure renegotiation, which OpenSSL cannot switch off.

use std::error::Error;
use std::net::SocketAddr;
use std::pin::Pin;

use openssl::asn1::Asn1Time;
use openssl::hash::MessageDigest;
use openssl::pkey::PKey;
use openssl::rsa::Rsa;
use openssl::ssl::{Ssl, SslContext, SslMethod, SslVersion};
use openssl::x509::{X509, X509Name};
use riak_client::riak::{RpbAuthReq, RpbErrorResp};
use riak_client::riak_services::{RpbAuthResp, RpbStartTls};
use riak_client::{Coded, Decode, Message};
use riak_testkit::Node;
use tempfile::NamedTempFile;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio_openssl::SslStream;

type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

/// Accepts the user `alice` with the password `secret`. Its certificate is self-signed, for `localhost`.
pub(crate) struct Riak2 {
    port: u16,
    ca_file: NamedTempFile,
    _node: Node,
}

impl Riak2 {
    pub(crate) async fn start() -> Self {
        let (node, ca_file) = (Node::start().await.unwrap(), NamedTempFile::new().unwrap());
        let (context, node_addr) = (tls_context(&ca_file).unwrap(), node.addr());
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        tokio::spawn(async move {
            while let Ok((socket, _)) = listener.accept().await {
                tokio::spawn(serve(socket, context.clone(), node_addr));
            }
        });
        Self { port, ca_file, _node: node }
    }

    pub(crate) fn url(&self, host: &str) -> String {
        format!("riak://{host}:{}", self.port)
    }

    pub(crate) fn ca_file(&self) -> &str {
        self.ca_file.path().to_str().unwrap()
    }
}

/// Creates a certificate, writes it to `ca_file`, and returns the settings of a server that has it.
fn tls_context(ca_file: &NamedTempFile) -> Result<SslContext> {
    let key = PKey::from_rsa(Rsa::generate(2048)?)?;
    let mut name = X509Name::builder()?;
    name.append_entry_by_text("CN", "localhost")?;
    let name = name.build();
    let mut certificate = X509::builder()?;
    certificate.set_subject_name(&name)?;
    certificate.set_issuer_name(&name)?;
    certificate.set_not_before(&*Asn1Time::from_unix(0)?)?;
    certificate.set_not_after(&*Asn1Time::days_from_now(1)?)?;
    certificate.set_pubkey(&key)?;
    certificate.sign(&key, MessageDigest::sha256())?;
    let certificate = certificate.build();
    std::fs::write(ca_file, certificate.to_pem()?)?;

    let mut context = SslContext::builder(SslMethod::tls_server())?;
    context.set_certificate(&certificate)?;
    context.set_private_key(&key)?;
    context.set_max_proto_version(Some(SslVersion::TLS1_2))?;
    context.set_cipher_list("ECDHE-RSA-AES128-SHA256")?;
    Ok(context.build())
}

async fn serve(mut socket: TcpStream, context: SslContext, node: SocketAddr) -> Result<()> {
    receive::<RpbStartTls>(&mut socket).await?;
    send(&mut socket, &RpbStartTls::default()).await?;
    if offers_newer_signature_scheme(&peek_record(&socket).await?) {
        return Ok(());
    }
    let mut stream = SslStream::new(Ssl::new(&context)?, socket)?;
    Pin::new(&mut stream).accept().await?;
    if receive::<RpbAuthReq>(&mut stream).await? != RpbAuthReq::new("alice", "secret") {
        return send(&mut stream, &RpbErrorResp::new("Authentication failed", 0)).await;
    }
    send(&mut stream, &RpbAuthResp::default()).await?;
    copy_bidirectional(&mut stream, &mut TcpStream::connect(node).await?).await?;
    Ok(())
}

/// Returns the content of the next TLS record, and leaves the record in the socket.
async fn peek_record(socket: &TcpStream) -> Result<Vec<u8>> {
    let mut bytes = vec![0; 1 << 15];
    loop {
        let count = socket.peek(&mut bytes).await?;
        let end = 5 + usize::from(u16::from_be_bytes([bytes[3], bytes[4]]));
        match count {
            0 => return Err("the client has closed the connection".into()),
            count if count >= end => return Ok(bytes[5..end].to_vec()),
            _ => tokio::task::yield_now().await,
        }
    }
}

/// Reports whether a `ClientHello` offers a signature scheme, such as RSA-PSS, whose first byte is no hash algorithm of
/// RFC 5246.
fn offers_newer_signature_scheme(hello: &[u8]) -> bool {
    const SIGNATURE_ALGORITHMS: [u8; 2] = [0, 13];
    const SHA_512: u8 = 6;
    // Skips the header, the version and the random bytes, and then the session, the suites and the compression methods.
    let mut rest = &hello[38..];
    for length_bytes in [1, 2, 1] {
        take_vector(&mut rest, length_bytes);
    }
    let mut extensions = take_vector(&mut rest, 2);
    while let Some(kind) = extensions.split_off(..2) {
        let mut content = take_vector(&mut extensions, 2);
        if kind == SIGNATURE_ALGORITHMS {
            return take_vector(&mut content, 2).chunks(2).any(|scheme| scheme[0] > SHA_512);
        }
    }
    false
}

/// Reads a length-delimited vector of TLS, and advances `input`.
fn take_vector<'a>(input: &mut &'a [u8], length_bytes: usize) -> &'a [u8] {
    let length = input.split_off(..length_bytes).unwrap().iter().fold(0, |sum, byte| sum << 8 | usize::from(*byte));
    input.split_off(..length).unwrap()
}

async fn receive<M: Coded + for<'a> Decode<'a>>(stream: &mut (impl AsyncRead + Unpin)) -> Result<M> {
    let mut frame = vec![0; stream.read_u32().await?.try_into()?];
    stream.read_exact(&mut frame).await?;
    assert_eq!(frame[0], M::CODE);
    Ok(M::decode(&frame[1..])?)
}

async fn send<M: Coded + Message>(stream: &mut (impl AsyncWrite + Unpin), message: &M) -> Result<()> {
    let body = message.encode_to_vec();
    let length = u32::try_from(body.len() + 1)?.to_be_bytes();
    Ok(stream.write_all(&[&length[..], &[M::CODE], &body].concat()).await?)
}
