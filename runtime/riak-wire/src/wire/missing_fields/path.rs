//! [`Path`]: identifies a nested message by the tags that lead to it from the outermost message.

/// A sequence of tags, each as four big-endian bytes. The path of a map entry ends with its encoded key.
///
/// Paths sort by their bytes, so a path is directly followed by the paths that start with it:
/// `[10] < [10, 26] < [18]`.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Path(Vec<u8>);

impl Path {
    pub(super) fn push(&mut self, tag: u32) {
        self.0.extend(tag.to_be_bytes());
    }

    /// Removes the tag that was pushed last.
    pub(super) fn pop(&mut self) {
        self.0.truncate(self.0.len() - size_of::<u32>());
    }

    /// Returns this path followed by `tags`.
    pub(super) fn join(&self, tags: &[u32]) -> Self {
        let tags = tags.iter().flat_map(|tag| tag.to_be_bytes());
        Self(self.0.iter().copied().chain(tags).collect())
    }

    /// Returns this path followed by the bytes that `put_key` appends.
    pub(super) fn with_key(mut self, put_key: impl FnOnce(&mut Vec<u8>)) -> Self {
        put_key(&mut self.0);
        self
    }

    pub(super) fn starts_with(&self, other: &Self) -> bool {
        self.0.starts_with(&other.0)
    }

    /// Reports whether `tag` was pushed last.
    pub(super) fn ends_with(&self, tag: u32) -> bool {
        self.0.ends_with(&tag.to_be_bytes())
    }

    pub(super) fn byte_len(&self) -> usize {
        self.0.len()
    }
}
