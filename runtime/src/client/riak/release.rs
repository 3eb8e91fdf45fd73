//! [`Release`]: the release of Riak that a node runs.

use super::fields::Fields;
use super::schema::server_info;

/// The three numbers of a release, such as 3.0.16.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Release(pub(crate) [u32; 3]);

impl Release {
    /// Returns the release in an `RpbGetServerInfoResp`; `None` if its version does not begin with a number.
    pub(crate) fn of(info: Fields<'_>) -> Option<Self> {
        // Some releases have names such as `3.0.17-nhse`, and 3.0.0 and 3.0.1 report `3.0`.
        let number = |part: &str| part.split(|char: char| !char.is_ascii_digit()).next()?.parse().ok();
        let version = String::from_utf8_lossy(info.bytes(server_info::SERVER_VERSION)?);
        let mut numbers = version.split('.').map_while(number);
        Some(Self([numbers.next()?, numbers.next().unwrap_or(0), numbers.next().unwrap_or(0)]))
    }

    /// Reports whether the release crashes on all requests of multi-cluster replication, in any format.
    pub(crate) fn crashes_on_replication(self) -> bool {
        (Self([3, 0, 0])..Self([3, 0, 7])).contains(&self)
    }

    /// Reports whether nodes of the release return the preference list of a key.
    pub(crate) fn has_preflist(self) -> bool {
        self >= Self([2, 1, 0])
    }

    /// Reports whether nodes of the release return the id of their cluster.
    pub(crate) fn has_cluster_id(self) -> bool {
        self >= Self([2, 9, 0]) && !self.crashes_on_replication()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::riak::fields::{Raw, encode};

    fn has_cluster_id(version: &'static str) -> bool {
        let info = encode([(server_info::SERVER_VERSION, Raw::Delimited(version.as_bytes()))]);
        Release::of(Fields(&info)).is_some_and(Release::has_cluster_id)
    }

    #[test]
    fn a_release_is_recognised_whatever_its_name_ends_with() {
        for version in ["2.9.0p5", "2.9.10", "3.0.7", "3.0.17", "3.0.17-nhse", "3.2.3", "3.4", "4.0.0"] {
            assert!(has_cluster_id(version), "{version}");
        }
        for version in ["3.0.6", "3.0.6-nhse", "3.0.1rc9", "3.0", "2.2.3", "1.4.12", "", "unknown"] {
            assert!(!has_cluster_id(version), "{version}");
        }
    }
}
