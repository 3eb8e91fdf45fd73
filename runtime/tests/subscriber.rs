//! A `tracing` subscriber for single tests, also for the unit tests in the crate.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::{Arc, LazyLock, Mutex};

use tracing::dispatcher::{DefaultGuard, Dispatch};
use tracing::field::{Field, Visit};
use tracing::span::{Attributes, Id, Record};
use tracing::subscriber::NoSubscriber;
use tracing::{Event, Level, Metadata, Subscriber};

/// Subscribers that record nothing. When a span is first reached, `tracing` caches whether any subscriber is interested
/// in it. If the process has a single subscriber, `tracing` asks only the subscriber of the current thread, and the
/// current thread may belong to a test without a subscriber. If the process has several subscribers, `tracing` asks all
/// of them.
static IDLE_SUBSCRIBERS: LazyLock<[Dispatch; 2]> =
    LazyLock::new(|| [NoSubscriber::new(), NoSubscriber::new()].map(Dispatch::new));

/// Records the spans and events of this thread until the guard is dropped.
pub(crate) fn record() -> (Recording, DefaultGuard) {
    LazyLock::force(&IDLE_SUBSCRIBERS);
    let spans = Recording::default();
    (spans.clone(), tracing::subscriber::set_default(spans))
}

pub(crate) type FieldTexts = BTreeMap<&'static str, String>;

/// Records the fields of all spans, and of all events.
#[derive(Clone, Default)]
pub(crate) struct Recording {
    pub(crate) spans: Arc<Mutex<Vec<FieldTexts>>>,
    pub(crate) events: Arc<Mutex<Vec<(Level, FieldTexts)>>>,
}

#[cfg(feature = "server")]
impl Recording {
    /// Checks the levels and the errors of all events.
    #[track_caller]
    pub(crate) fn assert_errors(&self, expected: &[(Level, &str)]) {
        let events = self.events.lock().unwrap();
        let errors = events.iter().map(|(level, fields)| (*level, fields["error"].as_str()));
        assert_eq!(errors.collect::<Vec<_>>(), expected);
    }
}

struct Fields<'a>(&'a mut FieldTexts);

impl Visit for Fields<'_> {
    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        self.0.insert(field.name(), format!("{value:?}"));
    }

    fn record_u64(&mut self, field: &Field, value: u64) {
        // `tracing-opentelemetry` exports these as strings.
        self.0.insert(field.name(), format!("{value} (unsigned)"));
    }

    fn record_str(&mut self, field: &Field, value: &str) {
        self.0.insert(field.name(), value.to_owned());
    }
}

impl Subscriber for Recording {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        metadata.target() == "riak"
    }

    fn new_span(&self, span: &Attributes<'_>) -> Id {
        let mut spans = self.spans.lock().unwrap();
        let mut fields = BTreeMap::from([("span", span.metadata().name().to_owned())]);
        span.record(&mut Fields(&mut fields));
        spans.push(fields);
        Id::from_u64(spans.len() as u64)
    }

    fn record(&self, span: &Id, values: &Record<'_>) {
        let mut spans = self.spans.lock().unwrap();
        let index = usize::try_from(span.into_u64()).unwrap() - 1;
        values.record(&mut Fields(&mut spans[index]));
    }

    fn record_follows_from(&self, _: &Id, _: &Id) {}
    fn event(&self, event: &Event<'_>) {
        let mut fields = FieldTexts::new();
        event.record(&mut Fields(&mut fields));
        self.events.lock().unwrap().push((*event.metadata().level(), fields));
    }

    fn enter(&self, _: &Id) {}
    fn exit(&self, _: &Id) {}
}
