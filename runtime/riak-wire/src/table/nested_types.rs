//! Which types JSON and text find by name inside a nested message: the types in an `Any`, and extensions.
//!
//! A generated message has a list of the types that were generated with it. A derived message has an empty list. The
//! outermost message that has a list decides for all messages inside it. So a generated message in a field of a derived
//! struct has the same JSON and text as it has alone.

use std::mem::replace;

use super::{BinaryBuilder, Table, TypeRegistry, Types};

impl<'o> TypeRegistry<'o> {
    /// Reports whether a nested message with this table is the outermost message that has a list of types.
    #[inline]
    pub(crate) fn changes_inside(&self, table: &Table) -> bool {
        let is_empty = |types: &Types| types.messages.is_empty() && types.extensions.is_empty();
        is_empty(self.own) && !is_empty(table.types)
    }

    /// Returns the registry for the fields of a nested message with this table.
    #[inline]
    pub(crate) fn inside(self, table: &Table) -> TypeRegistry<'o> {
        if self.changes_inside(table) { Self { own: table.types, ..self } } else { self }
    }
}

impl BinaryBuilder<'_> {
    /// Writes a nested message as [`message`](Self::message) does, with the registry for the fields of that message.
    #[inline]
    pub(crate) fn message_with_types<T, E>(
        &mut self,
        table: &'static Table,
        write: impl FnOnce(&mut Self) -> Result<T, E>,
    ) -> Result<T, E> {
        let inner = self.registry.inside(table);
        let outer = replace(&mut self.registry, inner);
        let written = self.message(table, write)?;
        self.registry = outer;
        Ok(written)
    }
}
