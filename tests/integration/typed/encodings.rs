//! Values with a content encoding or a charset.

use std::io::{Read, Write};

use flate2::Compression;
use flate2::read::MultiGzDecoder;
use flate2::write::GzEncoder;
use riak_client::riak_kv::RpbContent;
use riak_client::typed::{Cbor, Format, Json, ValueFault};
use riak_client::{Blob, Newest, Riak, RiakObject};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::connect;

fn gzip(bytes: &[u8]) -> Blob {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap().into()
}

/// JSON that is compressed if it is longer than 20 bytes.
struct GzipJson;

impl<T: Serialize + DeserializeOwned> Format<T> for GzipJson {
    const CONTENT_TYPE: &'static str = "application/json";

    fn encode(value: &T) -> Result<Blob, ValueFault> {
        Json::encode(value)
    }

    fn decode(bytes: &Blob) -> Result<T, ValueFault> {
        Json::decode(bytes)
    }

    fn apply_content_encoding(bytes: Blob) -> Result<(Blob, Option<&'static str>), ValueFault> {
        Ok(if bytes.len() > 20 { (gzip(&bytes), Some("gzip")) } else { (bytes, None) })
    }

    fn remove_content_encoding(bytes: &Blob, encoding: &str) -> Result<Blob, ValueFault> {
        if encoding != "gzip" {
            return Err(ValueFault::new(format!("unknown encoding {encoding}")));
        }
        let mut decompressed = Vec::new();
        MultiGzDecoder::new(bytes.as_slice()).read_to_end(&mut decompressed)?;
        Ok(decompressed.into())
    }
}

#[derive(Debug, RiakObject)]
#[riak(bucket = "pages", format = GzipJson, merge = newest)]
struct Page {
    #[riak(key)]
    path: String,
    #[riak(value)]
    text: String,
}

/// Stores a page as another client does.
async fn store(riak: &Riak, path: &str, value: Blob, encoding: Option<&'static str>) {
    let (content_type, content_encoding) = (Some("application/json".into()), encoding.map(Blob::from));
    let content = RpbContent { content_type, content_encoding, ..RpbContent::new(value) };
    riak.objects().store_blindly(&riak.typed::<Page>().location(path), content).await.unwrap();
}

#[tokio::test]
async fn a_format_reads_the_encodings_that_it_knows() {
    let riak = connect().await;
    let pages = riak.typed::<Page>();
    let (plain, compressed) = (Blob::from(r#""hello""#), gzip(br#""hello""#));
    for (path, value, encoding) in [
        ("compressed", &compressed, Some("gzip")),
        ("capitals", &compressed, Some(" GZip")),
        ("plain", &plain, None),
        ("identity", &plain, Some("identity")),
    ] {
        store(&riak, path, value.clone(), encoding).await;
        assert_eq!(pages.get(path).await.unwrap().unwrap().text, "hello", "{path}");
    }
    for (path, encoding) in [("unknown", "br"), ("mislabelled", "gzip")] {
        store(&riak, path, plain.clone(), Some(encoding)).await;
        let error = pages.update(path, |_| ()).await.unwrap_err().to_string();
        assert!(error.starts_with(&format!("default/pages/{path} (application/json): ")), "{error}");
    }
}

#[tokio::test]
async fn each_write_labels_the_value_with_its_own_encoding() {
    let riak = connect().await;
    let pages = riak.typed::<Page>();
    let stored = async || {
        let content = riak.objects().fetch(&pages.location("/")).await.unwrap().resolve(&Newest).0.unwrap();
        (content.value, content.content_encoding)
    };
    let long_text = "welcome ".repeat(10);
    let compressed = (gzip(format!("{long_text:?}").as_bytes()), Some("gzip".into()));
    pages.save(&Page { path: "/".into(), text: long_text.clone() }).await.unwrap();
    assert_eq!(stored().await, compressed);
    pages.update("/", |page| page.text.truncate(7)).await.unwrap();
    assert_eq!(stored().await, (r#""welcome""#.into(), None));
    pages.update("/", |page| page.text.clone_from(&long_text)).await.unwrap();
    assert_eq!(stored().await, compressed);
}

#[tokio::test]
async fn a_compressed_value_keeps_its_undeclared_fields_and_is_checked() {
    #[derive(Debug, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "pages", merge = newest, format = GzipJson)]
    struct Rated {
        #[riak(key)]
        path: String,
        rating: Option<f64>,
    }

    let riak = connect().await;
    let pages = riak.typed::<Rated>();
    store(&riak, "a", gzip(br#"{"path":"a","rating":1,"note":1.10}"#), Some("gzip")).await;
    pages.update("a", |page| page.rating = Some(2.5)).await.unwrap();
    assert!(pages.update("a", |page| page.rating = Some(f64::NAN)).await.is_err());
    let content = riak.objects().fetch(&pages.location("a")).await.unwrap().resolve(&Newest).0.unwrap();
    assert_eq!(content.value, gzip(br#"{"path":"a","rating":2.5,"note":1.10}"#));
}

#[tokio::test]
async fn a_value_is_converted_to_another_format_only_without_undeclared_fields() {
    /// Writes CBOR, and also reads JSON.
    struct Converting;

    impl<T: Serialize + DeserializeOwned> Format<T> for Converting {
        const CONTENT_TYPE: &'static str = "application/cbor";

        fn reads(_: &str) -> bool {
            true
        }

        fn encode(value: &T) -> Result<Blob, ValueFault> {
            Cbor::encode(value)
        }

        fn decode(bytes: &Blob) -> Result<T, ValueFault> {
            Json::decode(bytes).or_else(|_| Cbor::decode(bytes))
        }
    }

    #[derive(Debug, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "pages", merge = newest, format = Converting)]
    struct Counted {
        #[riak(key)]
        path: String,
        views: u32,
    }

    let riak = connect().await;
    let pages = riak.typed::<Counted>();
    store(&riak, "a", r#"{"path":"a","views":1}"#.into(), None).await;
    store(&riak, "b", r#"{"path":"b","views":1,"note":1}"#.into(), None).await;
    pages.update("a", |_| ()).await.unwrap();
    let content = riak.objects().fetch(&pages.location("a")).await.unwrap().resolve(&Newest).0.unwrap();
    assert_eq!(content.value.as_slice(), b"\xa2\x64path\x61a\x65views\x01");
    let error = pages.update("b", |_| ()).await.unwrap_err().to_string();
    assert!(error.contains("`note`") && error.contains("cannot be copied into another format"), "{error}");
}

#[tokio::test]
async fn the_error_for_text_in_another_charset_names_the_charset() {
    let riak = connect().await;
    let pages = riak.typed::<Page>();
    let error = async |value: &[u8], content_type: &'static str, charset: Option<&'static str>| {
        let (content_type, charset) = (Some(content_type.into()), charset.map(Blob::from));
        let content = RpbContent { content_type, charset, ..RpbContent::new(value.to_vec()) };
        riak.objects().store_blindly(&pages.location("/"), content).await.unwrap();
        pages.get("/").await.unwrap_err().to_string()
    };
    // Without a byte order mark, these bytes are valid UTF-8 as well.
    for utf_16 in [&b"\xff\xfe\"\0a\0\"\0"[..], b"\"\0a\0\"\0", b"\0\"\0a\0\""] {
        for (content_type, charset) in
            [("application/json", Some("UTF-16")), ("application/json; Charset=\"UTF-16\"", None)]
        {
            let error = error(utf_16, content_type, charset).await;
            let advice = "but has the charset UTF-16: read it with a `Format` whose `decode` converts it";
            assert!(error.contains("not in UTF-8") && error.ends_with(advice), "{error}");
        }
    }
    // The charset does not explain these errors.
    for (value, charset) in [(&b"5"[..], "ISO-8859-1"), (b"\"\xe4\"", "utf-8")] {
        let error = error(value, "application/json", Some(charset)).await;
        assert!(!error.contains("charset"), "{error}");
    }
}
