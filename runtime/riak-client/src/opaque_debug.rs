//! [`opaque_debug!`]: `Debug` for types that hold a stream, a closure or a client, which need not implement it.

/// Implements `Debug` without bounds on the type's parameters. It shows only the listed fields, as in
/// `opaque_debug!(IndexPages<'c>: request.index, state)`, and none without a list.
macro_rules! opaque_debug {
    ($name:ident<$($parameter:tt),*> $(: $($($field:ident).+),*)?) => {
        impl<$($parameter),*> std::fmt::Debug for $name<$($parameter),*> {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.debug_struct(stringify!($name))$($(.field(stringify!($($field).+), &self.$($field).+))*)?.finish_non_exhaustive()
            }
        }
    };
}
