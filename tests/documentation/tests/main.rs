//! Tests that compare the documentation with the code. All tests are in one program, because each additional program
//! would take as long to link as this one.

mod certificates;
mod checked;
mod erasing;
mod extending;
#[path = "../../integration/in_memory.rs"]
mod in_memory;
mod links;
mod metrics;
mod other_languages;
mod programs;
mod proxy;
mod readme;
mod thermostat;
mod without_client;
