//! Generates the shop's messages, client and server trait. Riak's schemas and options are built into the generator, and
//! Riak's types are those of `riak-client`.

fn main() -> Result<(), protoc_gen_riak::Error> {
    protoc_gen_riak::Config::new().riak_client("::riak_client")?.compile(&["proto/shop.proto"], &["proto"])?;
    Ok(())
}
