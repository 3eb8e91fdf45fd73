//! Tests the generator through its public interface. All tests are in one program, because linking takes long.

// Helpers of the tests below.
mod generating;
mod resolving;
mod source;

mod attributes;
mod built_in_inputs;
mod check;
mod edited_options;
mod entry_points;
mod errors;
mod foreign_options;
mod fresh;
mod limits;
mod linear_work;
mod omissions;
mod only;
mod option_modules;
mod output_directory;
mod own_files;
mod protocol_page;
mod rebuilds;
mod refused_operations;
mod repeated_settings;
mod resolve_codes;
mod resolve_model;
mod resolve_riak;
mod riak_releases;
mod schema_errors;
mod secrets;
mod settings_page;
mod source_load;
mod source_overlay;
mod source_protoc;
mod text_stays_text;
