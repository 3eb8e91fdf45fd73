//! Reads features from descriptors.
//!
//! All later steps use these features, and not the syntax. Features are inherited from file to message to field or
//! enum, and each level can override them.

use riak_wire::Message as _;

use crate::descriptor::{Edition, FeatureSet, FileDescriptorProto, wire};
use crate::features::Features;

/// The number of `FileDescriptorProto.edition`. An edition that [`Edition`] lacks is decoded as an unknown field.
const EDITION_FIELD: u32 = 14;

impl Features {
    /// Returns the features of a file.
    ///
    /// # Errors
    ///
    /// Returns an error message if the syntax or edition is unknown. The caller then treats the file as proto2, so that
    /// other errors are found as well.
    pub(crate) fn of_file(file: &FileDescriptorProto) -> Result<Self, String> {
        let preset = match file.syntax() {
            "" | "proto2" => Self::PROTO2,
            "proto3" => Self::PROTO3,
            "editions"
                if matches!(file.edition, Some(Edition::Edition2023 | Edition::Edition2024 | Edition::Edition2026)) =>
            {
                Self::EDITION
            }
            "editions" => {
                let declared = file.edition.map(|edition| edition as u64);
                let number =
                    declared.or(wire::integer(&file.unknown_fields, EDITION_FIELD)).ok_or("the edition is missing")?;
                return Err(format!(
                    "edition number {number} is not known: use edition \"2023\", \"2024\" or \"2026\""
                ));
            }
            other => return Err(format!("syntax \"{other}\" is not known")),
        };
        Ok(preset.overridden_in(file.options().features()))
    }

    /// Returns these features, changed by the option `features` of a declaration.
    #[must_use]
    pub(crate) fn overridden_in(self, features: &FeatureSet) -> Self {
        // By number, as the parser has the features before their descriptors exist.
        let encoded = features.encode_to_vec();
        self.with(wire::entries(&encoded).filter_map(|entry| Some((entry.number, entry.integer()?))))
    }
}

#[cfg(test)]
mod tests {
    use riak_wire::Decode as _;
    use riak_wire::wire::raw::{Raw, put};

    use super::*;
    use crate::descriptor::feature_set;
    use crate::features::FieldPresence;

    fn file(syntax: &str, edition: Option<u64>) -> FileDescriptorProto {
        let mut encoded = Vec::new();
        if let Some(edition) = edition {
            put(EDITION_FIELD, Raw::Varint(edition), &mut encoded);
        }
        let syntax = (!syntax.is_empty()).then(|| syntax.to_owned());
        FileDescriptorProto { syntax, ..FileDescriptorProto::decode(&encoded).unwrap() }
    }

    #[test]
    fn each_syntax_has_its_preset() {
        let features_of = |syntax, edition| Features::of_file(&file(syntax, edition));
        assert_eq!(features_of("", None), Ok(Features::PROTO2));
        assert_eq!(features_of("proto3", None), Ok(Features::PROTO3));
        assert_eq!(features_of("editions", Some(1000)), Ok(Features::EDITION));
        assert_eq!(features_of("editions", Some(1002)), Ok(Features::EDITION));
        assert!(features_of("editions", Some(9999)).unwrap_err().contains("9999"));
        assert!(features_of("editions", Some(1003)).unwrap_err().contains("1003"));
        assert!(features_of("editions", None).is_err());
        assert!(features_of("proto4", None).is_err());
    }

    #[test]
    fn a_level_overrides_single_features() {
        let merged = Features::EDITION.overridden_in(&FeatureSet {
            field_presence: Some(feature_set::FieldPresence::Implicit),
            message_encoding: Some(feature_set::MessageEncoding::Delimited),
            ..FeatureSet::default()
        });
        assert_eq!(merged, Features { presence: FieldPresence::Implicit, delimited: true, ..Features::EDITION });
    }
}
