//! [`canonical`]: rewrites the binary form of a message so that each field is in one place, and in order.
//!
//! Protobuf lets a field occur several times, and in any order. JSON and text are written in one pass, and need the
//! *canonical form*, which is the layout that this crate's encoders write:
//!
//! | field                    | occurrences in the input | canonical form         |
//! |--------------------------|--------------------------|------------------------|
//! | a number or a string     | `a: 1`, `a: 2`           | `a: 2`                 |
//! | a message                | `m {x: 1}`, `m {y: 2}`   | `m {x: 1, y: 2}`       |
//! | a oneof                  | `cash: 1`, `card: 2`     | `card: 2`              |
//! | a list                   | `l: 1`, `a: 2`, `l: 3`   | `a: 2`, `l: 1`, `l: 3` |
//! | a packed list            | `p: [1]`, `p: 2`         | `p: [1, 2]`            |
//! | a field without presence | `n: 0`                   | nothing                |
//! | an unknown field         | `99: 1`, `a: 2`          | `a: 2`, `99: 1`        |
//!
//! Only one level is rewritten. The bytes of nested messages and map entries are copied unchanged.

use std::borrow::Cow;

use super::{Count, Cursor, Field, Malformed, Raw, Table, Type, TypeRegistry, put, put_value};

/// Returns a message in canonical form. `registry` lists the extensions, which are treated like other fields.
pub(crate) fn canonical<'a>(
    table: &Table,
    registry: &TypeRegistry<'_>,
    bytes: &'a [u8],
) -> Result<Cow<'a, [u8]>, Malformed> {
    let mut occurrences = parse(table, registry, bytes)?;
    if occurrences.iter().all(Occurrence::is_canonical) && occurrences.is_sorted_by(Occurrence::may_precede) {
        return Ok(Cow::Borrowed(bytes));
    }
    // The sort is stable, so the occurrences of one field keep their order.
    occurrences.sort_by_key(|occurrence| occurrence.position);
    let mut merged = Vec::with_capacity(bytes.len());
    for same_position in occurrences.chunk_by(|left, right| left.position == right.position) {
        write_merged(same_position, &mut merged);
    }
    Ok(Cow::Owned(merged))
}

/// One tag and its value in the input.
struct Occurrence<'a> {
    tag: u32,
    raw: Raw<'a>,
    /// `None` for an unknown field.
    field: Option<&'static Field>,
    /// The sort key for the canonical form. The members of a oneof share a position. So do all unknown fields, which
    /// come last.
    position: u32,
}

/// Splits the bytes of a message into its occurrences.
fn parse<'a>(table: &Table, registry: &TypeRegistry<'_>, bytes: &'a [u8]) -> Result<Vec<Occurrence<'a>>, Malformed> {
    let (mut cursor, mut occurrences) = (Cursor { rest: bytes }, Vec::new());
    while let Some((tag, raw)) = cursor.field()? {
        let number = tag >> 3;
        if number == 0 {
            return Err(Malformed);
        }
        occurrences.push(match registry.by_number(table, number).filter(|(_, field)| field.accepts(raw)) {
            Some((_, field)) if field.is_truncated_run(raw) => return Err(Malformed),
            Some((slot, field)) => Occurrence { tag, raw, field: Some(field), position: table.position(slot) },
            None => Occurrence { tag, raw, field: None, position: u32::MAX },
        });
    }
    Ok(occurrences)
}

impl Occurrence<'_> {
    /// Reports whether this occurrence can stay as it is, regardless of the others.
    fn is_canonical(&self) -> bool {
        match self.field {
            None => true,
            // A packed list is always rewritten, because it may be empty, or hold numbers that its enum does not
            // accept.
            Some(Field { count: Count::Packed, .. }) => false,
            // The tags differ if a list that is not declared as packed has arrived packed.
            Some(field) => self.tag == field.tag && !is_omitted_zero(field, self.raw),
        }
    }

    /// Reports whether the canonical form can have `next` directly after this occurrence.
    fn may_precede(&self, next: &Self) -> bool {
        let may_repeat = self.field.is_none_or(Field::is_repeated);
        self.position < next.position || (self.position == next.position && may_repeat)
    }
}

/// Writes the canonical form of the occurrences at one position: of one field, of one oneof, or of all unknown fields.
fn write_merged(occurrences: &[Occurrence<'_>], out: &mut Vec<u8>) {
    let Some(&Occurrence { field: Some(field), raw: last_value, .. }) = occurrences.last() else {
        for unknown in occurrences {
            put(unknown.tag >> 3, unknown.raw, out);
        }
        return;
    };
    // Setting a member of a oneof clears the other members, so only the occurrences after the last other member count.
    let last_other_member = occurrences.iter().rposition(|occurrence| occurrence.tag >> 3 != field.number);
    let occurrences = &occurrences[last_other_member.map_or(0, |index| index + 1)..];

    let elements = occurrences.iter().flat_map(|occurrence| field.values(occurrence.raw));
    // Protobuf merges messages by concatenating their bytes.
    let concatenated = || occurrences.iter().map(|occurrence| occurrence.raw.bytes()).collect::<Vec<_>>().concat();
    match (field.count, field.ty) {
        _ if is_omitted_zero(field, last_value) => {}
        (Count::Repeated | Count::Map(_), _) => elements.for_each(|element| put(field.number, element, out)),
        (Count::Packed, _) => {
            let mut packed = Vec::new();
            elements.for_each(|element| put_value(element, &mut packed));
            if !packed.is_empty() {
                put(field.number, Raw::Delimited(&packed), out);
            }
        }
        (_, Type::Message(_)) => put(field.number, Raw::Delimited(&concatenated()), out),
        (_, Type::Group(_)) => put(field.number, Raw::Group(&concatenated()), out),
        _ => put(field.number, last_value, out),
    }
}

/// Reports whether an encoder writes nothing for this value, because it is the zero of a field without presence.
fn is_omitted_zero(field: &Field, raw: Raw<'_>) -> bool {
    // An enum with `#[derive(RiakMessage)]` need not declare 0. An absent field then stands for the enum's default,
    // which is another number, so the encoder has to write the 0. An empty `values` only means that the enum was
    // generated without its table.
    let is_enum_without_zero =
        || matches!(field.ty, Type::Enum(table) if !table.values.is_empty() && table.entry(0).is_none());
    matches!(field.count, Count::Implicit) && raw.is_zero() && !is_enum_without_zero()
}
