//! [`Service`]: responds to requests as frames.
//!
//! Invariant: a service is only called with codes that it serves.

use std::future::Future;
use std::sync::Arc;

use super::failure::{ErrorReply, Failure};
use super::outbox::Outbox;
use crate::Frame;
use crate::operation::ErrorFrame;

/// Responds to requests with certain message codes.
///
/// Generated dispatchers implement this trait. So do tuples of up to twelve services: the first service that serves a
/// code gets the request, and its error frame is used. An unknown code gets the error frame of the tuple's first element, so
/// give all services the same error frame.
///
/// A service can also wrap another one, for example to inspect frames. The wrapper has to implement the methods below,
/// because the defaults of [`error_flags`](Self::error_flags) and [`on_refused`](Self::on_refused) would ignore the inner
/// service:
///
/// ```
/// use riak_runtime::operation::ErrorFrame;
/// use riak_runtime::server::{ErrorReply, Failure, Outbox, Service};
/// use riak_runtime::Frame;
///
/// /// Refuses requests with large bodies.
/// struct Small<S>(S);
///
/// impl<S: Service> Service for Small<S> {
///     fn serves(&self, code: u8) -> bool {
///         self.0.serves(code)
///     }
///
///     fn error_frame(&self, code: Option<u8>) -> Option<ErrorFrame> {
///         self.0.error_frame(code)
///     }
///
///     fn error_flags(&self, code: Option<u8>) -> Option<u32> {
///         self.0.error_flags(code)
///     }
///
///     async fn call(&self, request: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
///         if request.body.len() > 1000 {
///             return Err(ErrorReply::new("the request is too large").into());
///         }
///         self.0.call(request, outbox).await
///     }
///
///     fn on_refused(&self, code: Option<u8>, error: &ErrorReply) {
///         self.0.on_refused(code, error);
///     }
/// }
/// ```
#[diagnostic::on_unimplemented(
    message = "`{Self}` does not respond to frames",
    note = "an implementation of a generated trait `ShopServer` is served as `ShopService(value)`"
)]
pub trait Service: Send + Sync + 'static {
    /// Reports whether the service responds to requests with this message code.
    fn serves(&self, code: u8) -> bool;

    /// Returns the format of error responses, which the schema sets with the option `riak.error`. `code` is the message
    /// code of the failed request; `None` for errors that belong to no request, such as a frame that is too long. If
    /// there is no format, the server closes the connection without sending an error.
    fn error_frame(&self, code: Option<u8>) -> Option<ErrorFrame>;

    /// Returns the field number of the [flags](super::ErrorReply::flags) in error responses. By default, error
    /// responses have no flags.
    fn error_flags(&self, code: Option<u8>) -> Option<u32> {
        let _ = code;
        None
    }

    /// Responds to a request by putting frames into `outbox`. Called only for codes that [`Service::serves`] accepts.
    ///
    /// If the future succeeds without having appended a frame, the client gets an error.
    ///
    /// The future is dropped at the end of a shutdown's [`grace`](super::ServerConfig::grace). The future of a stream is
    /// also dropped if the socket fails, or if the client reads none of its responses within
    /// [`write_timeout`](super::ServerConfig::write_timeout). Any other future then runs to its end.
    ///
    /// During a stream, the server reads from the socket, and so notices at once that the client has disconnected. This
    /// reading can be turned off with [`refuse_behind_stream`](super::ServerConfig::refuse_behind_stream). In all other
    /// cases, the server notices a disconnect only when it writes. So an expensive handler that writes nothing for long
    /// should limit its time itself.
    fn call(&self, request: Frame, outbox: &mut Outbox) -> impl Future<Output = Result<(), Failure>> + Send;

    /// Receives the error of each request that the server refuses before it calls the service. The default
    /// implementation does nothing; another one can log the error. The client gets the error as well, unless the frame
    /// is empty.
    ///
    /// | refused | `code` |
    /// |--|--|
    /// | a frame that is empty or longer than [`max_frame`](super::ServerConfig::max_frame) | `None` |
    /// | a frame for which the server has no [memory](super::ServerConfig::decode_limits) left | `None` |
    /// | a message code that the service does not serve | the code |
    /// | a request during a stream | the code of the stream's request |
    ///
    /// Errors of [`Service::call`] are not among them, such as those of malformed messages, or of methods that a server
    /// trait does not implement. A service that wraps another one sees these errors in its own `call`:
    ///
    /// ```
    /// use riak_runtime::Frame;
    /// use riak_runtime::operation::ErrorFrame;
    /// use riak_runtime::server::{ErrorReply, Failure, Outbox, Service};
    ///
    /// /// Logs all errors of a service.
    /// struct Logged<S>(S);
    ///
    /// impl<S: Service> Service for Logged<S> {
    ///     fn serves(&self, code: u8) -> bool {
    ///         self.0.serves(code)
    ///     }
    ///
    ///     fn error_frame(&self, code: Option<u8>) -> Option<ErrorFrame> {
    ///         self.0.error_frame(code)
    ///     }
    ///
    ///     fn error_flags(&self, code: Option<u8>) -> Option<u32> {
    ///         self.0.error_flags(code)
    ///     }
    ///
    ///     async fn call(&self, request: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
    ///         let code = request.code;
    ///         self.0.call(request, outbox).await.inspect_err(|error| eprintln!("request {code}: {error}"))
    ///     }
    ///
    ///     fn on_refused(&self, code: Option<u8>, error: &ErrorReply) {
    ///         eprintln!("refused {code:?}: {error}");
    ///     }
    /// }
    /// ```
    #[expect(unused_variables, reason = "the names are for implementations")]
    fn on_refused(&self, code: Option<u8>, error: &ErrorReply) {}

    /// In a tuple, earlier services may serve all message codes of a later one, which then never gets a request.
    /// Returns one of these codes. [`Server::serve`](super::Server::serve) refuses such tuples.
    #[doc(hidden)]
    fn unreachable_code(&self) -> Option<u8> {
        None
    }
}

/// Refuses a request with "Unknown message code". Generated server traits use this as the default of their methods.
///
/// # Errors
///
/// Always fails with [`Failure::unknown_code`].
pub fn unserved<T: Send>(code: u8) -> impl Future<Output = Result<T, Failure>> + Send {
    std::future::ready(Err(Failure::unknown_code(code)))
}

impl<S: Service> Service for Arc<S> {
    fn serves(&self, code: u8) -> bool {
        (**self).serves(code)
    }

    fn error_frame(&self, code: Option<u8>) -> Option<ErrorFrame> {
        (**self).error_frame(code)
    }

    fn error_flags(&self, code: Option<u8>) -> Option<u32> {
        (**self).error_flags(code)
    }

    fn call(&self, request: Frame, outbox: &mut Outbox) -> impl Future<Output = Result<(), Failure>> + Send {
        (**self).call(request, outbox)
    }

    fn on_refused(&self, code: Option<u8>, error: &ErrorReply) {
        (**self).on_refused(code, error);
    }

    fn unreachable_code(&self) -> Option<u8> {
        (**self).unreachable_code()
    }
}

/// How a service in a tuple sends an error.
struct ErrorFormat {
    /// Whether the error belongs to a request that this service serves.
    is_served: bool,
    frame: Option<ErrorFrame>,
    flags: Option<u32>,
}

impl ErrorFormat {
    fn of(service: &impl Service, code: Option<u8>) -> Self {
        let is_served = code.is_some_and(|code| service.serves(code));
        Self { is_served, frame: service.error_frame(code), flags: service.error_flags(code) }
    }

    /// Returns the format of the service that serves the request. If there is none, returns the first format with a
    /// frame.
    fn choose(formats: &[Self]) -> Option<&Self> {
        let served = formats.iter().find(|format| format.is_served);
        served.or_else(|| formats.iter().find(|format| format.frame.is_some()))
    }
}

macro_rules! impl_for_tuple {
    ($($service:ident $index:tt),*) => {
        impl<$($service: Service),*> Service for ($($service,)*) {
            fn serves(&self, code: u8) -> bool {
                $(self.$index.serves(code))||*
            }

            fn error_frame(&self, code: Option<u8>) -> Option<ErrorFrame> {
                ErrorFormat::choose(&[$(ErrorFormat::of(&self.$index, code)),*])?.frame
            }

            fn error_flags(&self, code: Option<u8>) -> Option<u32> {
                ErrorFormat::choose(&[$(ErrorFormat::of(&self.$index, code)),*])?.flags
            }

            async fn call(&self, request: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
                $(
                    if self.$index.serves(request.code) {
                        return self.$index.call(request, outbox).await;
                    }
                )*
                unserved(request.code).await
            }

            fn on_refused(&self, code: Option<u8>, error: &ErrorReply) {
                $(self.$index.on_refused(code, error);)*
            }

            fn unreachable_code(&self) -> Option<u8> {
                let mut served = [false; 256];
                $(
                    let codes: Vec<u8> = (0..=u8::MAX).filter(|code| self.$index.serves(*code)).collect();
                    if codes.iter().all(|code| served[usize::from(*code)]) && !codes.is_empty() {
                        return codes.first().copied();
                    }
                    for code in codes {
                        served[usize::from(code)] = true;
                    }
                )*
                None
            }
        }
    };
}

impl_for_tuple!(A 0);
impl_for_tuple!(A 0, B 1);
impl_for_tuple!(A 0, B 1, C 2);
impl_for_tuple!(A 0, B 1, C 2, D 3);
impl_for_tuple!(A 0, B 1, C 2, D 3, E 4);
impl_for_tuple!(A 0, B 1, C 2, D 3, E 4, F 5);
impl_for_tuple!(A 0, B 1, C 2, D 3, E 4, F 5, G 6);
impl_for_tuple!(A 0, B 1, C 2, D 3, E 4, F 5, G 6, H 7);
impl_for_tuple!(A 0, B 1, C 2, D 3, E 4, F 5, G 6, H 7, I 8);
impl_for_tuple!(A 0, B 1, C 2, D 3, E 4, F 5, G 6, H 7, I 8, J 9);
impl_for_tuple!(A 0, B 1, C 2, D 3, E 4, F 5, G 6, H 7, I 8, J 9, K 10);
impl_for_tuple!(A 0, B 1, C 2, D 3, E 4, F 5, G 6, H 7, I 8, J 9, K 10, L 11);
