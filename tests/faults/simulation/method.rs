//! [`Method`]: the methods of the client that a job can call, and the effect that each should have on the stored data.

/// What a method stores under its keys.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Stores {
    Objects,
    Counters,
    Sets,
    Maps,
}

/// What a method does to a key, which decides how its result is judged, and what a plain client sends in its place.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Effect {
    Read,
    /// Finds keys in an index or a listing.
    List,
    /// Finds keys in an index, and reads their objects.
    ListAndRead,
    /// Writes without a read.
    Write,
    /// Writes if the key does not exist.
    Create,
    ReadAndWrite,
    /// Deletes with the clock of an earlier read, or with none.
    Delete,
    ReadAndDelete,
    /// Crashes the process that serves its connection.
    Crash,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Keys {
    One,
    Many,
}

macro_rules! methods {
    ($($method:ident: $stores:ident, $effect:ident, $keys:ident;)*) => {
        #[derive(Clone, Copy, Debug, PartialEq)]
        pub(crate) enum Method {
            $($method),*
        }

        impl Method {
            pub(crate) const ALL: &[Self] = &[$(Self::$method),*];

            pub(crate) fn stores(self) -> Stores {
                [$(Stores::$stores),*][self as usize]
            }

            pub(crate) fn effect(self) -> Effect {
                [$(Effect::$effect),*][self as usize]
            }

            pub(crate) fn keys(self) -> Keys {
                [$(Keys::$keys),*][self as usize]
            }
        }
    };
}

methods! {
    TypedGet: Objects, Read, One;
    TypedFetch: Objects, Read, One;
    TypedSave: Objects, ReadAndWrite, One;
    TypedSaveBlindly: Objects, Write, One;
    TypedCreate: Objects, Create, One;
    TypedUpdate: Objects, ReadAndWrite, One;
    TypedUpdateOrCreate: Objects, ReadAndWrite, One;
    TypedDelete: Objects, ReadAndDelete, One;
    TypedGetMany: Objects, Read, Many;
    TypedListKeys: Objects, List, Many;
    QueryKeys: Objects, List, Many;
    IndexEntries: Objects, List, Many;
    QueryStream: Objects, ListAndRead, Many;
    QueryPages: Objects, ListAndRead, Many;
    ObjectsFetch: Objects, Read, One;
    ObjectsStore: Objects, Write, One;
    ObjectsStoreBlindly: Objects, Write, One;
    ObjectsCreate: Objects, Create, One;
    ObjectsUpdate: Objects, ReadAndWrite, One;
    ObjectsDelete: Objects, Delete, One;
    ObjectsDeleteBlindly: Objects, Delete, One;
    StoreWithInvalidClock: Objects, Crash, One;
    CounterFetch: Counters, Read, One;
    CounterUpdate: Counters, Write, One;
    CounterUpdateAndFetch: Counters, Write, One;
    SetFetch: Sets, Read, One;
    SetUpdate: Sets, Write, One;
    MapGet: Maps, Read, One;
    MapEdit: Maps, ReadAndWrite, One;
    MapDelete: Maps, ReadAndDelete, One;
    BulkGet: Objects, Read, Many;
    BulkPut: Objects, Write, Many;
    BulkDelete: Objects, Delete, Many;
}

impl Method {
    /// Reports whether the client refuses the method in a bucket without siblings.
    pub(crate) fn needs_siblings(self) -> bool {
        matches!(self, Self::TypedSave | Self::TypedCreate | Self::TypedUpdate | Self::TypedUpdateOrCreate)
            || matches!(self, Self::ObjectsStore | Self::ObjectsCreate | Self::StoreWithInvalidClock)
    }

    /// Reports whether calls of one client for the same key run one after the other.
    pub(crate) fn locks_key(self) -> bool {
        matches!(self.effect(), Effect::Create | Effect::ReadAndWrite | Effect::ReadAndDelete)
            || matches!(self, Self::ObjectsStore | Self::ObjectsDelete | Self::StoreWithInvalidClock)
    }
}

impl Effect {
    pub(crate) fn writes(self) -> bool {
        matches!(self, Self::Write | Self::Create | Self::ReadAndWrite)
    }

    pub(crate) fn deletes(self) -> bool {
        matches!(self, Self::Delete | Self::ReadAndDelete)
    }

    pub(crate) fn lists(self) -> bool {
        matches!(self, Self::List | Self::ListAndRead)
    }
}
