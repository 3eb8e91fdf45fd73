//! Extensions: fields of a message that are declared outside of it.
//!
//! Invariant: the values are stored in the message's unknown fields. Setting one extension does not change the bytes of
//! the other extensions.

use std::borrow::Cow;
use std::fmt;
use std::marker::PhantomData;

use crate::wire::{Context, PassOutcome, Reader, UnknownFields, VARINT, Writer};
use crate::{DecodeError, DecodeLimits, Message};

/// An extension of the message `M`. `T` is the type that a field would have: an `Option`, or a `Vec` if it is repeated.
///
/// The generator writes a constant for each `extend` of a schema:
///
/// ```ignore
/// // extend Order { optional uint32 priority = 100 [default = 7]; }
/// PRIORITY.set(&mut order, Some(3));
/// assert_eq!(PRIORITY.get(&order)?, Some(3));
/// PRIORITY.set(&mut order, None);
/// assert_eq!(PRIORITY.get(&order)?, None);
/// assert_eq!(PRIORITY.get_or_default(&order)?, 7);
/// ```
///
/// A value stays encoded until [`get`](Self::get):
///
/// - Decoding does not check it, so a message in an extension can lack a required field. The exception is a `string`
///   extension outside of proto2 that is generated together with its message: by default, it has to be UTF-8. `get` checks
///   all values, always with the default limits.
/// - `==` compares the bytes, in the order in which they were set or read. So two messages with the same values can be
///   unequal, for example if one was read from JSON. To compare the values, use `get`.
///
/// Custom options get no constant. Nor do the extensions of a message with the option `message_set_wire_format`,
/// which JSON and text leave out.
pub struct Extension<M, T> {
    tags: &'static [u32],
    read: Read<T>,
    write: Write<T>,
    default: fn() -> T,
    message: PhantomData<fn(M)>,
}

/// Reads a value, whose tag is the first argument, into the member that a generated message would have for the field.
type Read<T> = for<'a> fn(u32, &mut T, &mut Reader<'a>, &mut Context<'a>) -> Result<(), DecodeError>;

/// Writes the member that a generated message would have for the field.
type Write<T> = for<'w> fn(&T, Writer<'w>) -> Writer<'w>;

/// A message whose schema allows extensions. Generated for both of its forms.
#[diagnostic::on_unimplemented(
    message = "`{Self}` has no extensions",
    note = "the schema of a message that has some says `extensions 100 to 199;`, or other numbers",
    note = "the message also has to be generated with the setting `unknown_fields`, which is on by default"
)]
pub trait Extensible {
    /// The type `M` of the message's [`Extension`]s: the owned form or, if there is none, the borrowed form for
    /// `'static`.
    type Message;

    /// Returns the bytes of the unknown fields.
    fn unknown(&self) -> Cow<'_, [u8]>;

    /// Replaces the unknown fields.
    fn set_unknown(&mut self, fields: UnknownFields);
}

impl<M: Message, T: Default> Extension<M, T> {
    /// Creates an extension whose values follow one of these tags. Generated code calls this.
    #[must_use]
    pub const fn new(tags: &'static [u32], read: Read<T>, write: Write<T>) -> Self {
        Self { tags, read, write, default: T::default, message: PhantomData }
    }

    /// Sets the default that the schema declares. Generated code calls this.
    #[must_use]
    pub const fn default(self, default: fn() -> T) -> Self {
        Self { default, ..self }
    }

    /// Returns the value that a message has, in its owned or borrowed form.
    ///
    /// # Errors
    ///
    /// If the value is malformed, for example a nested message that lacks a required field.
    pub fn get(&self, message: &impl Extensible<Message = M>) -> Result<T, DecodeError> {
        let (fields, limits) = (message.unknown(), &DecodeLimits::DEFAULT);
        let (mut ctx, input) = Context::new(&fields, None, limits);
        loop {
            let mut value = T::default();
            let merged = self.merge(&mut value, input.clone(), &mut ctx);
            match ctx.end_pass(merged, limits).map_err(|error| error.in_message(M::NAME))? {
                PassOutcome::Complete => return Ok(value),
                PassOutcome::NeedsSecondPass => {}
            }
        }
    }

    fn merge<'a>(&self, value: &mut T, mut input: Reader<'a>, ctx: &mut Context<'a>) -> Result<(), DecodeError> {
        while let Some(tag) = input.tag(ctx)? {
            if self.tags.contains(&tag) {
                (self.read)(tag, value, &mut input, ctx)?;
            } else {
                input.skip_value(tag, ctx)?;
            }
        }
        Ok(())
    }

    /// Sets the value. `None` or an empty `Vec` removes it.
    ///
    /// A list of a closed enum keeps the numbers that the enum does not declare, and that [`get`](Self::get) therefore leaves
    /// out. They follow the new values.
    #[expect(clippy::needless_pass_by_value, reason = "most values are made for the call")]
    pub fn set(&self, message: &mut impl Extensible<Message = M>, value: T) {
        let (fields, mut kept) = (message.unknown(), UnknownFields::new());
        let (mut ctx, mut input) = Context::new(&fields, None, &DecodeLimits::DEFAULT);
        let (mut rest, mut undeclared) = (input.clone(), Vec::new());
        // Malformed bytes are kept as well. Decoding never produces them, but a program can add them.
        while let Ok(Some(tag)) = input.tag(&ctx)
            && let Ok(field) = input.skip_field(tag, &mut ctx)
        {
            if self.tags.iter().any(|own| own >> 3 == tag >> 3) {
                self.append_undeclared_numbers(field, &mut undeclared);
            } else {
                kept.push(field);
            }
            rest = input.clone();
        }
        kept.push(&Writer::collect(M::NAME, 0, |out| (self.write)(&value, out)));
        kept.push(&undeclared);
        // Last, so that the new value is not read as a part of these bytes.
        kept.push(rest.rest());
        message.set_unknown(kept);
    }

    /// Appends those numbers in `field`, an occurrence of this extension, that a list leaves out. Each gets a tag of its own.
    fn append_undeclared_numbers(&self, field: &[u8], out: &mut Vec<u8>) {
        // Only a list of numbers has a second tag, for packed runs.
        let &[element_tag, packed_tag] = self.tags else { return };
        let (ctx, mut input) = Context::new(field, None, &DecodeLimits::DEFAULT);
        let mut numbers = match input.tag(&ctx) {
            _ if element_tag & 7 != VARINT => return,
            Ok(Some(tag)) if tag == element_tag => input,
            Ok(Some(tag)) if tag == packed_tag => match input.nested(&ctx) {
                Ok(run) => run,
                Err(_) => return,
            },
            _ => return,
        };
        while numbers.remaining() > 0
            && let Ok(number) = numbers.varint(&ctx)
        {
            let element = Writer::collect(M::NAME, 0, |out| out.tag(element_tag).varint(number));
            if self.is_left_out(&element) {
                out.extend(element);
            }
        }
    }

    /// Reports whether nothing remains of an encoded value if it is read and written again.
    fn is_left_out(&self, field: &[u8]) -> bool {
        let ((mut ctx, input), mut value) = (Context::new(field, None, &DecodeLimits::DEFAULT), T::default());
        self.merge(&mut value, input, &mut ctx).is_ok() && Writer::count(|out| (self.write)(&value, out)) == 0
    }
}

impl<M: Message, T: Default> Extension<M, Option<T>> {
    /// Returns the value that a message has, or else the default that the schema declares. If the schema declares no
    /// default, the result is zero or empty.
    ///
    /// # Errors
    ///
    /// The errors of [`Extension::get`].
    pub fn get_or_default(&self, message: &impl Extensible<Message = M>) -> Result<T, DecodeError> {
        Ok(self.get(message)?.or_else(self.default).unwrap_or_default())
    }
}

impl<M, T> fmt::Debug for Extension<M, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Extension").field("tags", &self.tags).finish_non_exhaustive()
    }
}
