//! Counts the reads that have found siblings, with the feature `metrics`.

/// What a read has done with the siblings of an object.
#[derive(Clone, Copy)]
pub(crate) enum SiblingOutcome {
    Merged,
    /// All but the newest were dropped.
    Dropped,
    /// The type has no merge, or a sibling is not of the type.
    #[cfg(feature = "derive")]
    Failed,
}

impl SiblingOutcome {
    /// `bucket` is the one that the program's type declares, because a program can have a bucket for each user. It is empty
    /// for objects without such a type.
    #[cfg_attr(not(feature = "metrics"), expect(unused_variables))]
    pub(crate) fn count(self, bucket: &'static str) {
        let outcome = match self {
            Self::Merged => "merged",
            Self::Dropped => "dropped",
            #[cfg(feature = "derive")]
            Self::Failed => "failed",
        };
        #[cfg(feature = "metrics")]
        metrics::counter!("riak_sibling_reads_total", "bucket" => bucket, "outcome" => outcome).increment(1);
    }
}
