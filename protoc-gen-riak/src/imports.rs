//! Reads the imports of a file from its descriptor.

use std::collections::{BTreeMap, HashSet};

use protobuf::Message as _;
use protobuf::descriptor::FileDescriptorProto;

use crate::new_fields::FILE_OPTION_DEPENDENCY;
use crate::resolve::options::wire;

/// Returns the names in a file's `import public` statements. A descriptor has them as indexes into all its imports.
pub(crate) fn public_imports(file: &FileDescriptorProto) -> impl Iterator<Item = &String> {
    file.public_dependency.iter().filter_map(|&index| file.dependency.get(usize::try_from(index).ok()?))
}

/// Returns the names of the files whose options `file` can set: itself, its imports, and what they import publicly.
pub(crate) fn visible_files<'a>(
    file: &'a FileDescriptorProto,
    files: &BTreeMap<&str, &'a FileDescriptorProto>,
) -> HashSet<&'a str> {
    // The names in `import option` statements. Strings are length-delimited, like messages.
    let option_imports = wire::messages(file.unknown_fields(), FILE_OPTION_DEPENDENCY);
    let option_imports = option_imports.into_iter().filter_map(|name| str::from_utf8(name).ok());
    let mut pending: Vec<&str> = file.dependency.iter().map(String::as_str).chain(option_imports).collect();
    let mut visible = HashSet::from([file.name()]);
    while let Some(name) = pending.pop() {
        if let Some(import) = files.get(name)
            && visible.insert(name)
        {
            pending.extend(public_imports(import).map(String::as_str));
        }
    }
    visible
}
