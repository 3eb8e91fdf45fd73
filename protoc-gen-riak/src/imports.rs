//! Reads the imports of a file from its descriptor.

use std::collections::{BTreeMap, HashSet};

use crate::descriptor::FileDescriptorProto;

/// Returns the names in a file's `import public` statements. A descriptor has them as indexes into all its imports.
pub(crate) fn public_imports(file: &FileDescriptorProto) -> impl Iterator<Item = &String> {
    file.public_dependency.iter().filter_map(|&index| file.dependency.get(usize::try_from(index).ok()?))
}

/// Returns the names of the files whose options `file` can set: itself, its imports, and what they import publicly.
pub(crate) fn visible_files<'a>(
    file: &'a FileDescriptorProto,
    files: &BTreeMap<&str, &'a FileDescriptorProto>,
) -> HashSet<&'a str> {
    let mut pending: Vec<&str> = file.dependency.iter().chain(&file.option_dependency).map(String::as_str).collect();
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
