//! Merges of siblings, also of wrappers that keep a time for each entry of a map, and for each removal.

use super::*;

#[derive(Clone, Serialize, Deserialize)]
struct Stamped {
    value: Address,
    at: u64,
}

#[derive(Default, Serialize, Deserialize)]
struct StampedMap {
    #[serde(rename = "$entries")]
    entries: BTreeMap<String, Stamped>,
    #[serde(rename = "$removed", default, skip_serializing_if = "BTreeMap::is_empty")]
    removed: BTreeMap<String, u64>,
}

impl StampedMap {
    fn insert(&mut self, key: &str, city: &str) {
        self.entries.insert(key.into(), Stamped { value: address(city), at: 1 });
    }

    fn remove(&mut self, key: &str) {
        self.entries.remove(key);
        self.removed.insert(key.into(), 2);
    }
}

#[derive(Serialize, Deserialize)]
struct Document {
    homes: StampedMap,
}

fn document(entries: &[(&str, Value)], removed: &[&str]) -> Value {
    let entries: Value = entries.iter().map(|(key, value)| (*key, json!({"value": value, "at": 1}))).collect();
    let mut homes = json!({"$entries": entries});
    if !removed.is_empty() {
        homes["$removed"] = removed.iter().map(|&key| (key, 2)).collect();
    }
    json!({"homes": homes})
}

#[test]
fn an_entry_with_hidden_data_can_be_removed_and_get_neighbours_but_not_be_edited() {
    for removed in [&[][..], &["z"]] {
        let stored = document(&[("a", ulm()), ("b", bonn())], removed);
        let change = |change: fn(&mut StampedMap)| update(&stored, |it: &mut Document| change(&mut it.homes));
        assert_eq!(change(|homes| homes.remove("a")), Ok(document(&[("b", bonn())], &[removed, &["a"]].concat())));
        let remove_all = |homes: &mut StampedMap| ["a", "b"].into_iter().for_each(|key| homes.remove(key));
        assert_eq!(change(remove_all), Ok(document(&[], &[removed, &["a", "b"]].concat())));
        let with_rome = document(&[("a", ulm()), ("b", bonn()), ("c", json!({"city": "Rom"}))], removed);
        assert_eq!(change(|homes| homes.insert("c", "Rom")), Ok(with_rome));
        assert_refused(change(|homes| homes.insert("a", "Rom")), "`homes.$entries.a.value`", "`zip`");
        let rename = |homes: &mut StampedMap| {
            homes.remove("a");
            homes.insert("c", "Ulm");
        };
        assert_refused(change(rename), "`homes.$entries.a.value`", "`zip`");
    }
}

#[test]
fn a_merged_map_has_the_hidden_data_of_each_entry_that_stays() {
    let rome = || json!({"city": "Rom", "floor": 3});
    let newest = document(&[("a", ulm()), ("b", bonn())], &["d"]);
    let older = document(&[("b", bonn()), ("c", rome()), ("d", ulm())], &["a"]);
    let unite = |document: &mut Document| {
        document.homes.remove("a");
        document.homes.insert("c", "Rom");
    };
    assert_eq!(merge(&[newest, older], unite), Ok(document(&[("b", bonn()), ("c", rome())], &["a", "d"])));
}

#[test]
fn siblings_with_different_values_of_one_entry_merge_only_if_the_replaced_one_has_no_hidden_data() {
    let [with_zip, without] = [ulm(), json!({"city": "Bonn"})].map(|value| document(&[("a", value)], &[]));
    assert_eq!(
        merge(&[without.clone(), with_zip.clone()], |it: &mut Document| it.homes.insert("a", "Ulm")),
        Ok(with_zip.clone())
    );
    assert_refused(merge(&[without, with_zip], |_: &mut Document| ()), "`homes.$entries.a.value`", "`zip`");
}

#[test]
fn a_null_differs_from_a_value() {
    let [erased, number] = [json!({"age": 1, "phone": null}), json!({"age": 1, "phone": 5})];
    for siblings in [[erased.clone(), number.clone()], [number, erased]] {
        assert_refused(
            merge(&siblings, |user: &mut User| user.age = 2),
            "not stored",
            "(`phone`), and siblings differ",
        );
    }
}

#[test]
fn an_element_that_both_siblings_have_does_not_hide_the_move_of_an_equal_one() {
    let stored = json!({"work": ulm(), "former": [{"city": "Ulm"}]});
    let leave = |user: &mut User| user.former.extend(user.work.take());
    assert_refused(merge(&[stored.clone(), stored], leave), "`work`", "`zip`");
}
