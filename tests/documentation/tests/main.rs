//! Tests that compare the documentation with the code. All tests are in one program, because each additional program
//! would take as long to link as this one.

mod certificates;
mod extending;
mod links;
mod programs;
mod proxy;
mod readme;
mod thermostat;
mod without_client;
