// The fields of the shared records, described once: for JSON in etcd and in the state file, and for the
// messages between nodes.
//
// describe(a, record) calls a(field, key, slot) for each field, in the order of the JSON object. Keys and
// slots are released formats. A new field takes an optional key and the next position of the newest format.
#pragma once

#include "policies/records.hpp"

namespace fairway::policies::field {

/// A field in JSON.
struct Key {
    enum Presence {
        required, ///< a record without it is invalid
        optional, ///< earlier versions do not write it
        sparse,   ///< omitted when it is empty or false
        marked    ///< of a claim: required if its `marks_of` is current, and ignored otherwise
    };
    const char* name;
    Presence presence = required;
};
struct NotStored {};
constexpr NotStored not_stored;

/// A field in a node message.
struct Slot {
    unsigned format = 0;   ///< the format that added it; 0: the field is not sent
    unsigned position = 0; ///< among the record's fields of that format, from 1 and without gaps
    unsigned mask = 0;     ///< not 0: a flag, in one number with the other flags of this position
    bool future = false;   ///< a time that is sent as the time remaining, not as an age
};
constexpr Slot not_sent;

template<class A, Is<Override> R> void describe(A&& a, R& r) {
    a(r.id, Key{"id"}, Slot{1, 2});
    a(r.kind, Key{"kind"}, Slot{1, 1});
    a(r.scope.service, Key{"service"}, Slot{1, 3});
    a(r.scope.datacenter, Key{"datacenter"}, Slot{1, 4});
    a(r.scope.tag, Key{"tag", Key::optional}, Slot{1, 5});
    a(r.reason, Key{"reason"}, Slot{1, 6});
    a(r.operator_name, Key{"operator"}, Slot{1, 7});
    a(r.since, Key{"since"}, Slot{1, 9});
    a(r.expires, Key{"expires"}, Slot{.format = 1, .position = 10, .future = true});
    a(r.with_hooks, Key{"with_hooks", Key::optional}, Slot{1, 11, 0b0100});
    a(r.this_node, Key{"this_node", Key::optional}, not_sent);
    a(r.instance, Key{"instance", Key::sparse}, Slot{1, 8});
    a(r.ended_by, Key{"ended_by", Key::sparse}, Slot{2, 1});
    a(r.beside, Key{"beside", Key::sparse}, Slot{1, 12});
    a(r.forced, Key{"forced", Key::sparse}, Slot{1, 11, 0b0001});
    a(r.ended, Key{"ended", Key::sparse}, Slot{1, 11, 0b0010});
    a(r.unsure, Key{"unsure", Key::sparse}, Slot{1, 11, 0b1000});
    a(r.scope.address, Key{"address", Key::sparse}, Slot{3, 1});
    a(r.open_ended, Key{"open_ended", Key::sparse}, Slot{3, 2});
    a(r.permille, Key{"permille", Key::sparse}, Slot{3, 3});
    a(r.weights, Key{"weights", Key::sparse}, Slot{3, 4});
    a(r.earlier_weights, Key{"earlier_weights", Key::sparse}, Slot{3, 5});
    a(r.over, Key{"over_ms", Key::sparse}, Slot{3, 6});
    a(r.step, Key{"step", Key::sparse}, Slot{3, 7});
}

template<class A, Is<SharedLatch> R> void describe(A&& a, R& r) {
    a(r.service, Key{"service"}, Slot{1, 1});
    a(r.datacenter, Key{"datacenter"}, Slot{1, 2});
    a(r.moves, Key{"moves"}, Slot{1, 3});
    a(r.author, Key{"author", Key::optional}, not_sent);
    a(r.refutes, not_stored, Slot{2, 1});
    a(r.provisional, not_stored, Slot{2, 2});
}

template<class A, Is<SharedClaim> R> void describe(A&& a, R& r) {
    a(r.service, Key{"service"}, Slot{1, 1});
    a(r.datacenter, Key{"datacenter"}, Slot{1, 2});
    a(r.system, Key{"system"}, Slot{1, 3});
    a(r.counted_by, Key{"counted_by"}, Slot{1, 4});
    a(r.epoch, Key{"epoch"}, Slot{1, 5});
    a(r.term, Key{"term"}, Slot{1, 6});
    a(r.superseded, Key{"superseded", Key::marked}, Slot{2, 1});
    a(r.rejoined, Key{"rejoined", Key::marked}, Slot{2, 2});
    a(r.author, Key{"author", Key::marked}, not_sent);
}

/// A node message carries a document as JSON text.
template<class A, Is<SharedDocument> R> void describe(A&& a, R& r) {
    a(r.key, Key{"key", Key::optional}, not_sent);
    a(r.tag, Key{"tag", Key::optional}, not_sent);
    a(r.order, Key{"order"}, not_sent);
    a(r.body, Key{"body"}, not_sent);
}

template<class A, Is<RunbookRecord> R> void describe(A&& a, R& r) {
    a(r.node, Key{"node"}, not_sent);
    a(r.process, Key{"process"}, not_sent);
    a(r.switch_id, Key{"switch"}, not_sent);
    a(r.step, Key{"step"}, not_sent);
    a(r.token, Key{"token"}, not_sent);
    a(r.limit, Key{"limit_ms"}, not_sent);
    a(r.runs, Key{"runs"}, not_sent);
    a(r.service, Key{"service", Key::sparse}, not_sent);
}

} // namespace fairway::policies::field
