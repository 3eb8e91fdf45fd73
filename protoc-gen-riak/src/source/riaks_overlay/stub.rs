//! [`Stub`]: a minimal `.proto` text that stands in for a file that `protoc` has read.
//!
//! The generator's parser removes from `riak_services.proto` whatever refers to a message or field that the user's
//! files lack. The parser needs these files as text, but `protoc` passes on only descriptors (parsed schemas). It only
//! matters whether a top-level message or one of its fields exists. So a stub keeps their names, and gives every field
//! the same type:
//!
//! ```proto
//! message RpbGetReq { required bytes bucket = 1; optional uint32 r = 3; } // the real file
//! message RpbGetReq { optional bytes bucket = 1; optional bytes r = 3; }  // its stub
//! ```

use std::fmt::Write as _;

use crate::descriptor::FileDescriptorProto;
use crate::imports::public_imports;

#[derive(PartialEq)]
pub(super) struct Stub<'d> {
    pub(super) file_name: &'d str,
    pub(super) text: String,
}

impl<'d> Stub<'d> {
    pub(super) fn of(file: &'d FileDescriptorProto) -> Self {
        // The results of `write!` are ignored, because writing to a `String` cannot fail.
        let mut text = String::new();
        if !file.package().is_empty() {
            let _ = write!(text, "package {};", file.package());
        }
        // Public imports are kept, because the services file sees their messages as if this file declared them.
        for import in public_imports(file) {
            let _ = write!(text, "import public \"{}\";", import.as_bytes().escape_ascii());
        }
        for message in &file.message_type {
            let _ = write!(text, "message {} {{", message.name());
            for field in &message.field {
                let _ = write!(text, "optional bytes {} = {};", field.name(), field.number());
            }
            text.push('}');
        }
        Self { file_name: file.name(), text }
    }
}
