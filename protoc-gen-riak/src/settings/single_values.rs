//! [`SingleValues`]: finds a setting that is given twice, although only one of its values can apply.
//!
//! `runtime=a,runtime=b` is an error, and so is `bytes=.A=vec,bytes=.A=blob`. `bytes=.A=vec,bytes=.B=blob` is not,
//! because the paths differ.

use super::split_rule;
use crate::Error;
use crate::lookup::without_dot;
use crate::resolve::options::is_file;

#[derive(Clone, Debug, Default)]
pub(crate) struct SingleValues(Vec<SingleValue>);

#[derive(Clone, Debug)]
struct SingleValue {
    setting: String,
    /// The file or the protobuf name that the value applies to. Empty for a setting without paths.
    target: String,
    value: String,
}

impl SingleValues {
    /// Records the text of a setting, unless all of its values apply.
    pub(crate) fn record(&mut self, setting: &str, text: &str) {
        let (path, value) = match setting {
            "only" | "codes" | "overlay" | "boxed" => return,
            _ if setting.ends_with("_attribute") => return,
            "bytes" | "unknown_fields" | "extern_path" => split_rule(text),
            _ => ("", text),
        };
        // The leading dot is optional, but distinguishes the package `.riak.proto` from the file `riak.proto`.
        let target = if path.is_empty() || is_file(path) { path.to_owned() } else { format!(".{}", without_dot(path)) };
        self.0.push(SingleValue { setting: setting.to_owned(), target, value: value.to_owned() });
    }

    /// Returns an error if a setting has two different values for one target.
    pub(super) fn check(&self) -> Result<(), Error> {
        let mut sorted: Vec<&SingleValue> = self.0.iter().collect();
        sorted.sort_by_key(|given| (&given.setting, &given.target));
        for (first, second) in sorted.iter().zip(sorted.iter().skip(1)) {
            let SingleValue { setting, target, value } = first;
            if (setting, target) == (&second.setting, &second.target) && *value != second.value {
                let scope = if target.is_empty() { String::new() } else { format!(" for {target}") };
                let message =
                    format!("is given twice{scope}, as {value} and as {}: remove one of the two", second.value);
                return Err(Error::parameter(setting, message));
            }
        }
        Ok(())
    }
}
