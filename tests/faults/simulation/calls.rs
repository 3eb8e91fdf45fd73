//! Calls the method of the client that a job tests, and records what the method returns for each key as an [`Answer`].

use std::collections::BTreeSet;
use std::ops::Range;

use futures_util::StreamExt;
use riak_client::riak_kv::{RpbContent, RpbIndexReq};
use riak_client::typed::Matches;
use riak_client::{
    CallError, DataType, Fetched, Newest, ObjectError, Resolve, ServerErrorKind, SetUpdate, Update, VClock,
};

use crate::client::Handle;
use crate::data::{
    GROUP, Mark, ORIGINAL, Original, Record, Tally, amount, delete_request, index_request, key_name, location,
    merge_contents, put_request,
};
use crate::method::{Keys, Method};
use crate::scenario::Job;

const PAGE_SIZE: u32 = 25;

/// Small, so that faults often begin between two pages.
const INDEX_PAGE_SIZE: u32 = 4;

/// What a method has told its caller about a key.
#[derive(Clone, Debug)]
pub(crate) enum Answer {
    /// The key exists: a read has returned what was stored before the run, or a `create` was refused.
    Found,
    /// A read has returned something that was never stored under the key, or only a part of what was.
    Foreign,
    NotFound,
    /// A method for many keys has returned no result for the key, or more than one.
    Miscounted,
    /// The write or delete has succeeded.
    Done,
    Failed(CallError),
    Cancelled,
}

impl Answer {
    pub(crate) fn is_timeout(&self) -> bool {
        matches!(self, Self::Failed(error) if error.is_timeout())
    }

    fn of_read(is_original: Option<bool>) -> Self {
        match is_original {
            Some(true) => Self::Found,
            Some(false) => Self::Foreign,
            None => Self::NotFound,
        }
    }
}

impl From<ObjectError> for Answer {
    fn from(error: ObjectError) -> Self {
        match error {
            ObjectError::Call(error) => Self::Failed(error),
            ObjectError::NotFound(_) => Self::NotFound,
            ObjectError::Exists(_) => Self::Found,
            _ => Self::Foreign,
        }
    }
}

/// One caller of a job.
pub(crate) struct Caller<'a> {
    pub(crate) riak: &'a Handle,
    pub(crate) job: &'a Job,
    pub(crate) originals: &'a [Original],
    pub(crate) mark: Mark,
}

impl Caller<'_> {
    /// Calls the method for these keys. Returns the numbers of keys with their answers.
    pub(crate) async fn call(&self, keys: &Range<usize>) -> Vec<(usize, Answer)> {
        match self.job.method.keys() {
            Keys::One => {
                vec![(keys.start, Box::pin(self.call_for_one_key(keys.start)).await.unwrap_or_else(Answer::from))]
            }
            Keys::Many => Box::pin(self.call_for_many_keys()).await,
        }
    }

    fn records(&self) -> <Record as riak_client::RiakObject>::Objects<crate::client::Carrier> {
        let location = location(self.job, 0);
        let records = self.riak.typed::<Record>().in_bucket(location.bucket());
        location.bucket_type().map_or_else(|| records.clone(), |name| records.of_type(name))
    }

    async fn call_for_one_key(&self, number: usize) -> Result<Answer, ObjectError> {
        let Self { riak, job, mark, .. } = *self;
        let (location, key, record) = (location(job, number), key_name(number), Record::marked(job, number, mark));
        let (records, objects, convergent) = (self.records(), riak.objects(), riak.convergent());
        let map = riak.typed_map::<Tally>(location.bucket(), key.as_str());
        let clock = || self.originals[number].vclock.as_ref().expect("the object exists");
        let is_original = |record: &Record| record.is_original(job, number);
        let read = |is_original| Ok(Answer::of_read(is_original));
        match job.method {
            Method::TypedGet => return read(records.get(key).await?.as_ref().map(is_original)),
            Method::TypedFetch => return read(is_fetched(records.fetch(key).await?, is_original)),
            Method::TypedSave => records.save(&record).await?,
            Method::TypedSaveBlindly => records.save_blindly(&record).await?,
            Method::TypedCreate => records.create(&record).await?,
            Method::TypedUpdate => drop(records.update(key, |record| record.mark(mark)).await?),
            Method::TypedUpdateOrCreate => {
                records.update_or_create(&Record::new(job, number), |record| record.mark(mark)).await?;
            }
            Method::TypedDelete => records.delete(key).await?,
            Method::ObjectsFetch => {
                let fetched = objects.fetch(&location).await?;
                return read(is_fetched(fetched, |content| is_original(&Record::from_content(content))));
            }
            Method::ObjectsStore => objects.store(&location, record.to_content(), clock()).await?,
            Method::ObjectsStoreBlindly => objects.store_blindly(&location, record.to_content()).await?,
            Method::ObjectsCreate => match objects.create(&location, record.to_content()).await {
                Err(error) if error.is(ServerErrorKind::ConditionFailed) && !error.may_have_been_applied() => {
                    return Ok(Answer::Found);
                }
                result => result?,
            },
            Method::ObjectsUpdate => {
                let change = |found: Option<RpbContent>| {
                    let mut record = found.as_ref().map_or_else(|| Record::new(job, number), Record::from_content);
                    record.mark(mark);
                    Some(record.to_content())
                };
                let resolve: &(dyn Resolve + Sync) = if job.has_siblings { &merge_contents } else { &Newest };
                objects.update(&location, resolve, change).await?;
            }
            Method::ObjectsDelete => objects.delete(&location, clock()).await?,
            Method::ObjectsDeleteBlindly => objects.delete_blindly(&location).await?,
            Method::StoreWithInvalidClock => {
                objects.store(&location, record.to_content(), &VClock::from_bytes("invalid").unwrap()).await?;
            }
            Method::CounterFetch | Method::SetFetch => {
                return read(convergent.fetch(&location).await?.map(|found| match found {
                    DataType::Set(set) => set.elements == [ORIGINAL.to_string()],
                    other => other == DataType::Counter(amount(ORIGINAL)),
                }));
            }
            Method::CounterUpdate => convergent.update(&location, Update::increment(amount(mark))).await?,
            Method::CounterUpdateAndFetch => {
                convergent.update_and_fetch(&location, Update::increment(amount(mark))).await?;
            }
            Method::SetUpdate => convergent.update(&location, SetUpdate::new().insert(mark.to_string())).await?,
            Method::MapGet => return read(map.get().await?.map(|tally| tally.marks == amount(ORIGINAL))),
            Method::MapEdit => {
                map.edit(|tally| tally.marks += amount(mark)).await?;
            }
            Method::MapDelete => map.delete().await?,
            method => unreachable!("{method:?} takes many keys"),
        }
        Ok(Answer::Done)
    }

    async fn call_for_many_keys(&self) -> Vec<(usize, Answer)> {
        let Self { riak, job, mark, .. } = *self;
        let (records, keys) = (self.records(), 0..job.keys);
        let of_key = |key: String| key.parse().map_or((0, Answer::Foreign), |key| (key, Answer::Found));
        let of_record = |record: Record| {
            let (key, _) = of_key(record.key.clone());
            (key, Answer::of_read(Some(record.is_original(job, key))))
        };
        match job.method {
            Method::TypedGetMany => {
                self.with_missing_keys(drain(records.get_many(keys.map(key_name))).await, of_record)
            }
            Method::TypedListKeys => {
                self.with_missing_keys(drain(records.list_keys_by_scanning_the_cluster()).await, of_key)
            }
            Method::QueryKeys => self.with_missing_keys(drain(records.by_group(GROUP).keys()).await, of_key),
            Method::IndexEntries => self.with_missing_keys(self.read_index().await, of_key),
            Method::QueryStream => self.with_missing_keys(drain(records.by_group(GROUP).stream()).await, of_record),
            Method::QueryPages => self.with_missing_keys(self.read_pages().await, of_record),
            Method::BulkGet => {
                let results = riak.bulk().get_many(keys.map(|key| location(job, key).get())).all().await;
                self.answer_each(results, |key, found| {
                    Answer::of_read(
                        found.content.first().map(|content| Record::from_content(content).is_original(job, key)),
                    )
                })
            }
            Method::BulkPut => {
                let puts = keys.map(|key| put_request(job, key, mark));
                self.answer_each(riak.bulk().put_many(puts).all().await, |_, _| Answer::Done)
            }
            Method::BulkDelete => {
                let deletes = keys.map(|key| delete_request(job, key));
                self.answer_each(riak.bulk().delete_many(deletes).all().await, |_, _| Answer::Done)
            }
            method => unreachable!("{method:?} takes one key"),
        }
    }

    async fn read_index(&self) -> Vec<Result<String, ObjectError>> {
        let request = RpbIndexReq { max_results: Some(INDEX_PAGE_SIZE), ..index_request(self.job) };
        let entries = self.riak.index_pages(request).entries();
        entries.map(|entry| Ok(entry?.key.to_string_lossy().into_owned())).collect().await
    }

    async fn read_pages(&self) -> Vec<Result<Record, ObjectError>> {
        let (mut results, mut next) = (Vec::new(), None);
        loop {
            match self.records().by_group(GROUP).after(next.take()).page(PAGE_SIZE).await {
                Ok(page) => {
                    results.extend(page.objects.into_iter().map(Ok));
                    next = page.next;
                }
                Err(error) => results.push(Err(error)),
            }
            if next.is_none() {
                return results;
            }
        }
    }

    /// Returns the answers of a method that leaves out missing keys. After an error, it is unknown which keys these are.
    fn with_missing_keys<T>(
        &self,
        results: Vec<Result<T, ObjectError>>,
        answer: impl Fn(T) -> (usize, Answer),
    ) -> Vec<(usize, Answer)> {
        let is_complete = results.iter().all(Result::is_ok);
        let answers = results.into_iter().map(|result| result.map_or_else(|error| (0, error.into()), &answer));
        let mut answers: Vec<_> = answers.collect();
        let mut found = BTreeSet::new();
        for (key, answer) in &mut answers {
            if matches!(answer, Answer::Found) && !found.insert(*key) {
                *answer = Answer::Miscounted;
            }
        }
        if is_complete {
            answers.extend((0..self.job.keys).filter(|key| !found.contains(key)).map(|key| (key, Answer::NotFound)));
        }
        answers
    }

    /// Returns the answers of a method that has a result for each key.
    fn answer_each<T>(
        &self,
        results: Vec<Result<T, CallError>>,
        answer: impl Fn(usize, T) -> Answer,
    ) -> Vec<(usize, Answer)> {
        if results.len() != self.job.keys {
            return vec![(0, Answer::Miscounted)];
        }
        let of_key = |(key, result): (usize, Result<T, _>)| {
            (key, result.map_or_else(Answer::Failed, |value| answer(key, value)))
        };
        results.into_iter().enumerate().map(of_key).collect()
    }
}

/// Returns whether the only value is the original; `None` if there is no value.
fn is_fetched<V>(fetched: Fetched<V>, is_original: impl Fn(&V) -> bool) -> Option<bool> {
    match fetched {
        Fetched::NotFound | Fetched::Tombstone(_) => None,
        Fetched::Found(object) => Some(is_original(&object.content)),
        _ => Some(false),
    }
}

async fn drain<T>(mut matches: Matches<'_, T>) -> Vec<Result<T, ObjectError>> {
    let mut results = Vec::new();
    while let Some(result) = matches.next().await {
        results.push(result);
    }
    results
}
