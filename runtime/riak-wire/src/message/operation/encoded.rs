//! [`EncodedRequest`]: the owned form of a derived request that borrows, and names no owned form of its own.

use std::marker::PhantomData;

use super::{Operation, Request};
use crate::wire::{Context, Reader, UnknownFields, Writer};
use crate::{Coded, Decode, DecodeError, Message, Owned};

/// The encoded fields of a request of the type `R`.
#[doc(hidden)]
#[derive(Default)]
pub struct EncodedRequest<R>(UnknownFields, PhantomData<R>);

impl<R: Request> Message for EncodedRequest<R> {
    const NAME: &'static str = R::NAME;

    fn encode<'w>(&self, out: Writer<'w>) -> Writer<'w> {
        self.0.put(out)
    }
}

impl<'a, R: Request + Default> Decode<'a> for EncodedRequest<R> {
    fn merge(&mut self, input: Reader<'a>, ctx: &mut Context<'a>) -> Result<(), DecodeError> {
        self.0.merge(input, ctx)
    }
}

impl<R: Request + Default + 'static> Owned for EncodedRequest<R> {
    type Ref<'a> = Self;

    fn shorten<'short, 'long: 'short>(view: &'short Self) -> &'short Self {
        view
    }
}

impl<R: Request> Coded for EncodedRequest<R> {
    const CODE: u8 = R::CODE;
}

impl<R: Request + Default + 'static> Request for EncodedRequest<R> {
    type Owned = Self;
    type Response = R::Response;
    const OPERATION: &'static Operation = R::OPERATION;
}
