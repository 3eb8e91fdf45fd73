//! Updates of data types that Riak would crash on, or apply only in part.

use riak_client::riak_dt::map_field::MapFieldType;
use riak_client::riak_dt::map_update::FlagOp;
use riak_client::riak_dt::{CounterOp, DtOp, DtUpdateReq, GSetOp, HllOp, MapField, MapOp, MapUpdate, SetOp};
use riak_runtime::client::{CallError, NotSent};
use riak_runtime::{Blob, Coded, FrameError};

use crate::server::{Server, empty_response};

/// Sends an update with each client. It has to be refused with a reason that contains `refusal`, or else to arrive unchanged.
async fn check(op: DtOp, context: Option<&'static str>, refusal: Option<&str>) {
    check_request(&DtUpdateReq { context: context.map(Blob::from), ..DtUpdateReq::new("b", "t", op) }, refusal).await;
}

async fn check_request(request: &DtUpdateReq, refusal: Option<&str>) {
    let server = Server::recording(&[DtUpdateReq::CODE], empty_response).await;
    for mut client in server.clients() {
        if let Some(refusal) = refusal {
            assert!(client.refusal(request).await.contains(refusal), "{client:?}: {request:?}");
            client = client.unchecked();
        }
        assert_eq!(server.arrival(&client, request).await, *request);
    }
}

fn set(removes: &[&'static str]) -> SetOp {
    SetOp::default().with_removes(removes.iter().copied())
}

fn change_of(field_type: MapFieldType) -> MapUpdate {
    MapUpdate::new(MapField::new("f", field_type))
}

fn map_with(change: MapUpdate) -> MapOp {
    MapOp::default().with_updates([change])
}

fn nested(map: MapOp) -> MapOp {
    map_with(change_of(MapFieldType::Map).with_map_op(map))
}

fn of_map(map: MapOp) -> DtOp {
    DtOp::default().with_map_op(map)
}

#[tokio::test(start_paused = true)]
async fn only_sets_and_maps_take_a_context() {
    let op = DtOp::default;
    for op in [
        op().with_counter_op(CounterOp::default()),
        op().with_hll_op(HllOp::default()),
        op().with_gset_op(GSetOp::default()),
    ] {
        check(op.clone(), None, None).await;
        check(op.clone(), Some("c"), Some("crashes on a context")).await;
        check(op, Some(""), Some("empty context")).await;
    }
}

#[tokio::test(start_paused = true)]
async fn removals_need_a_context() {
    let removed = || MapOp::default().with_removes([MapField::new("f", MapFieldType::Set)]);
    let removed_from = || map_with(change_of(MapFieldType::Set).with_set_op(set(&["x"])));
    let flag = |op| map_with(change_of(MapFieldType::Flag).with_flag_op(op));
    for op in [
        DtOp::default().with_set_op(set(&["x"])),
        of_map(removed()),
        of_map(removed_from()),
        of_map(flag(FlagOp::Disable)),
        of_map(nested(flag(FlagOp::Disable))),
        of_map(nested(removed())),
        of_map(nested(nested(removed_from()))),
    ] {
        check(op.clone(), None, Some("needs the context")).await;
        check(op.clone(), Some(""), Some("empty context")).await;
        check(op, Some("c"), None).await;
    }
    for op in
        [DtOp::default().with_set_op(set(&[])), of_map(nested(MapOp::default())), of_map(nested(flag(FlagOp::Enable)))]
    {
        check(op.clone(), None, None).await;
        check(op, Some(""), Some("empty context")).await;
    }
}

#[tokio::test(start_paused = true)]
async fn changes_of_fields_without_the_operation_of_their_type_are_refused() {
    let count = |field_type| map_with(change_of(field_type).with_counter_op(CounterOp::default()));
    check(of_map(count(MapFieldType::Counter)), None, None).await;
    for field_type in [MapFieldType::Set, MapFieldType::Register, MapFieldType::Flag, MapFieldType::Map] {
        for map in [map_with(change_of(field_type)), count(field_type), nested(map_with(change_of(field_type)))] {
            check(of_map(map), None, Some("the operation of the field's type")).await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn updates_without_exactly_one_operation_are_refused() {
    for op in [DtOp::default(), DtOp::default().with_counter_op(CounterOp::default()).with_set_op(set(&[]))] {
        check(op, None, Some("one operation")).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_grow_only_set_is_not_returned() {
    let grow = || DtUpdateReq::new("b", "t", DtOp::default().with_gset_op(GSetOp::default()));
    check_request(&grow().with_return_body(true), Some("before OpenRiak 3.4.2")).await;
    check_request(&grow().with_return_body(false), None).await;
}

#[tokio::test(start_paused = true)]
async fn an_update_that_is_too_long_for_a_frame_is_an_error() {
    let server = Server::plain().await;
    let many = SetOp::default().with_adds(vec![Blob::from(vec![0; 16 << 20]); 128]);
    let riak = riak_client::Riak::over(server.clients().remove(0).carrier);
    let error =
        riak.data_types().update(DtUpdateReq::new("b", "t", DtOp::default().with_set_op(many))).await.unwrap_err();
    std::assert_matches!(error, CallError::NotSent(NotSent::Frame(FrameError::TooLong { .. })));
}
