//! The peak memory of large updates, as a multiple of the size of the stored value.

use super::*;

const LEN: u32 = 10_000;

/// Fails if an update, including its decoded value and its result, needs more than `limit` times the size of the value.
/// That size is the larger of the stored bytes and those that the type writes for them.
#[track_caller]
fn assert_memory<T: Serialize + DeserializeOwned>(limit: u64, stored: &Value, change: impl Fn(&mut T)) {
    fn in_format<F: Format<T> + Format<Value>, T>(stored: &Value, change: impl Fn(&mut T)) -> u64 {
        let siblings = [F::encode(stored).unwrap()];
        let size = siblings[0].len().max(read::<F, T>(&siblings[0]).1.reencoded.unwrap().len());
        let memory = allocation_counter::measure(|| _ = update_bytes::<F, T>(&siblings, &change).unwrap());
        memory.bytes_max.div_ceil(size as u64)
    }
    let multiples = [
        in_format::<Json, T>(stored, &change),
        in_format::<Cbor, T>(stored, &change),
        in_format::<MessagePack, T>(stored, &change),
    ];
    println!("{multiples:?} times the size in JSON, CBOR and MessagePack");
    assert!(multiples.iter().all(|&multiple| multiple <= limit), "{multiples:?}");
}

#[derive(Serialize, Deserialize)]
struct Member {
    id: u32,
    name: String,
}

fn member(id: u32) -> Value {
    json!({"id": id, "name": format!("user{id}"), "hash": format!("{id:08x}")})
}

#[test]
fn a_change_beside_a_large_undeclared_field() {
    let stored = json!({"age": 1, "history": (0..10 * LEN).map(|it| it % 10).collect::<Value>()});
    assert_memory(20, &stored, |user: &mut User| user.age += 1);
}

#[test]
fn a_changed_list_with_undeclared_data() {
    let stored = (0..LEN).map(member).collect();
    assert_memory(20, &stored, |members: &mut Vec<Member>| members.push(Member { id: LEN, name: "new".into() }));
    assert_memory(20, &stored, |members: &mut Vec<Member>| members.reverse());
    assert_memory(20, &stored, |members: &mut Vec<Member>| members.retain(|member| member.id % 2 == 0));
}

#[test]
fn a_changed_list_whose_elements_contain_lists() {
    #[derive(Serialize, Deserialize)]
    struct Route {
        id: u32,
        stops: Vec<String>,
    }

    let stored = (0..LEN).map(|id| json!({"id": id, "stops": ["Bonn", "Ulm", "Wien"], "line": id})).collect();
    assert_memory(20, &stored, |routes: &mut Vec<Route>| _ = routes.pop());
}

#[test]
fn a_changed_map_with_undeclared_data() {
    let stored = (0..LEN).map(|id| (format!("key{id}"), member(id))).collect();
    assert_memory(20, &stored, |members: &mut HashMap<String, Member>| _ = members.remove("key7"));
}

#[test]
fn edited_rows_in_another_spelling() {
    #[derive(Serialize, Deserialize)]
    struct Row {
        id: u32,
        at: everyday::Time,
    }

    let time = |at: u32| format!("2026-01-01T{:02}:{:02}:{:02}.000Z", at / 3600, at / 60 % 60, at % 60);
    let stored = (0..LEN).map(|id| json!({"id": id, "at": time(id)})).collect();
    assert_memory(20, &stored, |rows: &mut Vec<Row>| rows.iter_mut().for_each(|row| row.id += 1));
}

#[test]
fn a_changed_list_of_floats_that_are_stored_as_integers() {
    let stored = (0..LEN).map(|it| it % 10).collect();
    assert_memory(20, &stored, |floats: &mut Vec<f32>| floats.push(0.5));
}

#[test]
fn a_large_member_with_a_nonce() {
    let stored = (0..LEN).map(|it| json!(everyday::Encrypted(it.into()))).collect();
    assert_memory(20, &stored, |secrets: &mut Vec<everyday::Encrypted>| _ = secrets.pop());
}
