//! Tests required fields with defaults, and fields whose enum is derived.

use generated::leases::{Contract, Grant, Lease, LeaseRef, Unit};
use riak_runtime::{Decode, Message, RiakMessage, View};

#[deny(warnings)]
mod generated {
    include!(concat!(env!("OUT_DIR"), "/leases/mod.rs"));
}

#[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
#[riak(enum)]
pub(crate) enum Role {
    #[default]
    Member,
    Admin,
}

#[test]
fn a_required_field_starts_with_its_declared_default() {
    let lease = Lease::default();
    assert_eq!((lease.seconds, &*lease.holder, &*lease.token, lease.unit), (10, "nobody", &[1][..], Unit::Days));
    assert!(lease.price.is_sign_negative());
    assert_eq!((lease.renewals, lease.limit), (0, None));
    assert_eq!(LeaseRef::default().owned(), lease);
    assert_eq!(Contract::default().lease, lease);
}

#[test]
fn a_default_does_not_replace_a_required_field_in_the_input() {
    let zero = Lease { seconds: 0, holder: String::new(), ..Lease::default() };
    let bytes = zero.encode_to_vec();
    assert_eq!(Lease::decode(&bytes), Ok(zero));
    assert!(Lease::decode(&bytes[2..]).unwrap_err().to_string().contains("seconds"));
}

#[test]
fn a_number_that_a_derived_enum_lacks_is_kept_and_not_read_as_the_default() {
    let bytes = [0x08, 7, 0x10, 1, 0x10, 9];
    let grant = Grant::decode(&bytes).unwrap();
    assert_eq!((grant.role, &*grant.earlier), (None, &[Role::Admin][..]));
    assert_eq!(grant.unknown_fields.as_bytes(), [0x08, 7, 0x10, 9]);
}
