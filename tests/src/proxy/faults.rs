//! [`Faults`]: how often a [`Proxy`](crate::Proxy) injects which fault.
//!
//! Invariant: the default is a network without faults.

use std::num::NonZeroU64;
use std::time::Duration;

/// The faults of a network. A chance is the number of affected frames in a million (for [`Faults::refuse`], of affected
/// connections in a million).
///
/// Each field has a method of the same name that sets it.
///
/// ```
/// use std::time::Duration;
///
/// use riak_testkit::Faults;
///
/// // One response in a thousand is lost, and a call takes at least 10 milliseconds.
/// let faults = Faults::new().stall(1000).latency(Duration::from_millis(5));
/// assert_eq!(faults.cut, 0);
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Faults {
    /// The latency of every frame, in each direction.
    pub latency: Duration,
    /// The number of bytes per second in each direction, which all connections of the proxy share. A long frame arrives
    /// in pieces. `None` means no limit.
    pub bytes_per_second: Option<NonZeroU64>,
    /// The chance that a connection is closed as soon as it is accepted.
    pub refuse: u32,
    /// The chance that the connection is closed before a frame.
    pub cut: u32,
    /// The chance that the connection is closed in the middle of a frame.
    pub truncate: u32,
    /// The chance that a response and all that follow it are lost, although the connection stays open.
    pub stall: u32,
    /// The chance that a response is 100 milliseconds late, and delays the responses after it.
    pub delay: u32,
    /// The chance that a response gets a message code that no message has.
    pub wrong_code: u32,
    /// The chance that a response gets a length that no frame has.
    pub wrong_length: u32,
    /// The idle time after which a connection is forgotten, as by a firewall: all later frames in both directions are
    /// lost, although the connection stays open. `None` means never.
    ///
    /// ```
    /// use std::time::Duration;
    ///
    /// use riak_client::{CallOptions, Riak};
    /// use riak_testkit::{Faults, Node, Proxy};
    ///
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
    /// let node = Node::start().await?;
    /// let proxy = Proxy::start(node.addr(), 7).await?;
    /// proxy.set_faults(Faults::new().forget_after(Duration::from_millis(100)));
    /// let riak = Riak::connect(proxy.addr()).await?;
    ///
    /// tokio::time::sleep(Duration::from_millis(150)).await;
    /// let limited = riak.with(CallOptions::new().timeout(Duration::from_millis(50)));
    /// assert!(limited.server().ping().await.is_err());
    /// assert!(Riak::connect(proxy.addr()).await.is_ok(), "new connections work");
    /// # Ok(())
    /// # }
    /// ```
    pub forget_after: Option<Duration>,
}

impl Faults {
    /// Creates a network without faults.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Sets [`bytes_per_second`](Self#structfield.bytes_per_second). 0 means no limit.
    #[must_use]
    pub fn bytes_per_second(mut self, bytes: u64) -> Self {
        self.bytes_per_second = NonZeroU64::new(bytes);
        self
    }

    /// Sets [`forget_after`](Self#structfield.forget_after).
    #[must_use]
    pub fn forget_after(mut self, idle_time: Duration) -> Self {
        self.forget_after = Some(idle_time);
        self
    }
}

macro_rules! setters {
    ($($field:ident: $ty:ty),*) => {
        impl Faults {$(
            #[doc = concat!("Sets [`", stringify!($field), "`](Self#structfield.", stringify!($field), ").")]
            #[must_use]
            pub fn $field(mut self, $field: $ty) -> Self {
                self.$field = $field;
                self
            }
        )*}
    };
}
setters! {
    latency: Duration, refuse: u32, cut: u32, truncate: u32, stall: u32, delay: u32, wrong_code: u32, wrong_length: u32
}
