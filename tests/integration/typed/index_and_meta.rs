//! A member outside the value that has both `index` and `meta`: it is read from the index, or else from the metadata.

use riak_client::{Newest, Riak, RiakObject};
use serde::{Deserialize, Serialize};

use super::sorted_terms;
use crate::connect;

/// Declares a version of the type whose members outside the value have these attributes.
macro_rules! version {
    ($name:ident, $years:ty: $($attributes:tt)*) => {
        #[derive(Debug, PartialEq, Serialize, Deserialize, RiakObject)]
        #[riak(bucket = "photos", merge = newest)]
        struct $name {
            #[riak(key)]
            id: u32,
            #[serde(skip)]
            #[riak($($attributes)*)]
            source: Option<String>,
            #[serde(skip)]
            #[riak($($attributes)*)]
            years: $years,
        }
    };
}

version!(InMeta, Vec<u32>: meta);
version!(InIndex, std::collections::BTreeSet<u32>: index);
version!(InBoth, Vec<u32>: index, meta);

/// Returns the indexes and the metadata of the photo 1 as sorted `name=term`.
async fn stored_terms(riak: &Riak) -> Vec<String> {
    let found = riak.objects().fetch(&riak.typed::<InBoth>().location(1)).await.unwrap();
    sorted_terms(&found.resolve(&Newest).0.unwrap())
}

#[tokio::test]
async fn an_added_index_is_filled_from_the_metadata() {
    let riak = connect().await;
    let photos = riak.typed::<InBoth>();
    riak.typed::<InMeta>().save(&InMeta { id: 1, source: Some("web".into()), years: vec![7, 8] }).await.unwrap();
    photos.update(1, |_| ()).await.unwrap();
    let terms = ["source=web", "source_bin=web", "years=7", "years=8", "years_int=7", "years_int=8"];
    assert_eq!(stored_terms(&riak).await, terms);
    let photo = [InBoth { id: 1, source: Some("web".into()), years: vec![7, 8] }];
    assert_eq!(photos.by_source("web").await.unwrap(), photo);
    assert_eq!(photos.by_years(8).await.unwrap(), photo);

    photos.update(1, |photo| (photo.source, photo.years) = (None, Vec::new())).await.unwrap();
    assert_eq!(photos.get(1).await.unwrap(), Some(InBoth { id: 1, source: None, years: Vec::new() }));
    assert_eq!(stored_terms(&riak).await, [""; 0]);
}

#[tokio::test]
async fn an_index_is_added_beside_a_member_that_is_the_value() {
    #[derive(RiakObject)]
    #[riak(bucket = "photos", merge = newest)]
    struct Old {
        #[riak(key)]
        id: u32,
        #[riak(meta = "from")]
        source: String,
        #[riak(value)]
        title: String,
    }
    #[derive(RiakObject)]
    #[riak(bucket = "photos", merge = newest)]
    struct New {
        #[riak(key)]
        id: u32,
        #[riak(index = "origin", meta = "from")]
        source: String,
        #[riak(value)]
        title: String,
    }
    let riak = connect().await;
    riak.typed::<Old>().save(&Old { id: 1, source: "web".into(), title: "cat".into() }).await.unwrap();
    riak.typed::<New>().update(1, |_| ()).await.unwrap();
    assert_eq!(stored_terms(&riak).await, ["from=web", "origin_bin=web"]);
    assert_eq!(riak.typed::<New>().by_origin("web").await.unwrap()[0].title, "cat");
}

#[tokio::test]
async fn an_entry_of_the_index_wins_over_the_metadata() {
    let riak = connect().await;
    let photos = riak.typed::<InBoth>();
    photos.save(&InBoth { id: 1, source: Some("web".into()), years: vec![7] }).await.unwrap();
    let change = |photo: &mut InMeta| (photo.source, photo.years) = (Some("mail".into()), vec![8]);
    riak.typed::<InMeta>().update(1, change).await.unwrap();
    assert_eq!(photos.get(1).await.unwrap(), Some(InBoth { id: 1, source: Some("web".into()), years: vec![7] }));
}

#[tokio::test]
async fn a_program_clears_the_member_only_if_it_declares_the_metadata() {
    let riak = connect().await;
    let photos = riak.typed::<InBoth>();
    photos.save(&InBoth { id: 1, source: Some("web".into()), years: Vec::new() }).await.unwrap();
    riak.typed::<InIndex>().update(1, |photo| photo.source = None).await.unwrap();
    assert_eq!(photos.get(1).await.unwrap().unwrap().source.as_deref(), Some("web"));
    photos.update(1, |photo| photo.source = None).await.unwrap();
    assert_eq!(stored_terms(&riak).await, [""; 0]);
}

#[tokio::test]
async fn metadata_of_another_type_is_an_error_and_stays_stored() {
    #[derive(Debug, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "photos", merge = newest)]
    struct WithNumber {
        #[riak(key)]
        id: u32,
        #[serde(skip)]
        #[riak(index, meta)]
        source: Option<u32>,
    }
    let riak = connect().await;
    riak.typed::<InMeta>().save(&InMeta { id: 1, source: Some("web".into()), years: Vec::new() }).await.unwrap();
    let error = riak.typed::<WithNumber>().update(1, |_| ()).await.unwrap_err();
    assert!(error.to_string().contains("source"), "{error}");
    assert_eq!(stored_terms(&riak).await, ["source=web"]);
}

#[tokio::test]
async fn a_list_keeps_its_order_and_duplicates() {
    let photos = connect().await.typed::<InBoth>();
    let photo = InBoth { id: 1, source: None, years: vec![9, 7, 9] };
    photos.save(&photo).await.unwrap();
    assert_eq!(photos.get(1).await.unwrap(), Some(photo));
}
