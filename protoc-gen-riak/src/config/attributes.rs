//! The settings that add attributes to generated types, fields and values.
//!
//! The syntax of attributes is checked here. Paths are checked when the schema has been read.

use super::Config;
use crate::Error;

impl Config {
    /// Adds attributes, such as derives, to messages, enums and oneofs.
    ///
    /// `path` is a type (`.pkg.Message`, `.pkg.Enum`, `.pkg.Message.oneof`), a package with all of its types, or `.`
    /// for all types. The attributes of all matching rules are added, in the order of the calls. A trait that a type
    /// already derives is left out, so that `Eq` and `Hash` may be derived for messages and enums at once. A derive
    /// inside `cfg_attr` is never left out. To derive `Eq` or `Hash` that way, give the path of each message and oneof,
    /// because enums already derive both. Borrowed forms, `FooRef`, get no attributes.
    ///
    /// ```
    /// # fn main() -> Result<(), protoc_gen_riak::Error> {
    /// let config = protoc_gen_riak::Config::new()
    ///     .type_attribute(".", "#[derive(serde::Serialize, serde::Deserialize)]")?
    ///     .type_attribute(".shop", "#[derive(Eq, Hash)]")?
    ///     .field_attribute(".shop.Order.payment", "#[serde(rename = \"paid_by\")]")?;
    /// # let _ = config;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// For `serde`, enable the feature `serde` of `riak-runtime`, which implements serde's traits for the types of
    /// fields.
    ///
    /// An enum of proto3 is a struct, so derives for Rust enums, such as `clap::ValueEnum`, do not apply to it. The trait
    /// `riak_runtime::wire::Enumeration` lists the values of any enum, and finds a value by its name.
    ///
    /// # Errors
    ///
    /// Returns an error if `attributes` has invalid syntax. A path that matches nothing is an error when the generator
    /// runs.
    pub fn type_attribute(mut self, path: &str, attributes: &str) -> Result<Self, Error> {
        self.settings.set("type_attribute", format!("{path}={attributes}"))?;
        Ok(self)
    }

    /// Adds attributes to messages only, such as `#[serde(default)]`, which enums and oneofs cannot have.
    /// [`Config::type_attribute`] describes the syntax of `path`. Use that method for derives such as `Hash`, because a
    /// message with a oneof can derive them only if the oneof does, too.
    ///
    /// # Errors
    ///
    /// Returns the same errors as [`Config::type_attribute`].
    pub fn message_attribute(mut self, path: &str, attributes: &str) -> Result<Self, Error> {
        self.settings.set("message_attribute", format!("{path}={attributes}"))?;
        Ok(self)
    }

    /// Adds attributes to fields (`.pkg.Message.field`), to members that hold oneofs (`.pkg.Message.oneof`) and to the
    /// values of enums (`.pkg.Enum.VALUE`). The path of a type or package applies to all fields, oneofs and values in
    /// it. A field of a oneof is a variant.
    ///
    /// Do not put `#[serde(flatten)]` on a oneof, because `serde` then reads it as `None` after any error inside it.
    ///
    /// The values of an open enum, such as any enum of proto3, are constants, on which `#[serde(rename)]` does not
    /// compile. `serde` writes them as numbers: for their names, use [`Config::json`].
    ///
    /// The member `unknown_fields` gets attributes only from a path that ends in its name. `.unknown_fields`,
    /// `.pkg.unknown_fields` and `.pkg.Message.unknown_fields` select this member in all messages at or below the rest of
    /// the path. If the schema itself declares fields or values at or below the whole path, only these are selected.
    /// `.unknown_fields` may match nothing.
    ///
    /// ```
    /// # fn main() -> Result<(), protoc_gen_riak::Error> {
    /// // Leaves unknown fields and extensions out of the JSON.
    /// let config = protoc_gen_riak::Config::new().field_attribute(".unknown_fields", "#[serde(skip)]")?;
    /// # let _ = config;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Returns the same errors as [`Config::type_attribute`].
    pub fn field_attribute(mut self, path: &str, attributes: &str) -> Result<Self, Error> {
        self.settings.set("field_attribute", format!("{path}={attributes}"))?;
        Ok(self)
    }
}
