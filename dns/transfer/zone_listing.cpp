#include "dns/transfer/zone_listing.hpp"

#include "dns/answers/ask.hpp"
#include "dns/signing/canonical.hpp"
#include "dns/wire/message.hpp"
#include "dns/wire/wire.hpp"

#include <algorithm>

namespace fairway::dns {

namespace {

std::string key(std::span<const std::uint8_t> wire) { return std::string(OrderKey(wire).view()); }
std::string key(const Node* node) { return key({node->name(), node->name_length}); }

Name name_of(const Node& node) { return Name::from_wire({node.name(), node.name_length}).value(); }

ListedName::Kind kind_of(const Node& node) {
    using enum ListedName::Kind;
    if (node.is(Node::occluded)) return hidden;
    if (node.is(Node::cut)) return delegated;
    if (node.is(Node::service)) return service;
    return node.rrsets ? records : empty;
}

/// A record set as the answer to the question for it, which is how its owner can point at offset 12.
std::vector<std::uint8_t> as_message(const Name& owner, const RrsetHeader& set) {
    auto m = question_message(owner.wire(), set.type, flag::qr | flag::aa);
    put16(m.data() + 6, set.count);
    m.insert(m.end(), set.wire(), set.wire() + set.size);
    return m;
}

} // namespace

std::vector<const RrsetHeader*> own_sets(const Node& node) {
    std::vector<const RrsetHeader*> sets;
    const RrsetHeader* set = node.first();
    for (unsigned n = node.rrsets; n; --n, set = set->next())
        if (set->type != rrtype::rrsig && set->type != rrtype::nsec &&
            (sets.empty() || sets.back()->type != set->type)) // one with address hints is there several times
            sets.push_back(set);
    return sets;
}

NameOrder::NameOrder(const StaticPart& of) : names_(names_in_order(of.names)) {
    for (const Node* node : names_)
        if (node->is(Node::apex)) zones_.push_back(name_of(*node));
}

std::span<const Node* const> NameOrder::behind(const Name& top, const std::optional<Name>& after) const {
    const std::string above = key(top.wire()), last = after ? key(after->wire()) : "";
    const auto too_early = [&](const Node* n) {
        const std::string k = key(n);
        return k < above || (after && k <= last);
    };
    const auto begin = std::ranges::partition_point(names_, too_early);
    const auto below = [&](const Node* n) { return key(n).starts_with(above); };
    return {begin, std::partition_point(begin, names_.end(), below)};
}

ZoneListing list_names(const Snapshot& snapshot, const NameOrder& order, const Name& top,
                       const std::optional<Name>& after, std::size_t limit, const IpAddress& client,
                       Random& random) {
    const auto found = order.behind(top, after);
    ZoneListing listing{.more = found.size() > limit};
    for (const Node* node : found.first(std::min(limit, found.size()))) {
        const Name name = name_of(*node);
        ListedName listed{name, kind_of(*node), {}};
        for (const RrsetHeader* set : own_sets(*node)) listed.messages.push_back(as_message(name, *set));
        if (listed.kind == ListedName::Kind::service)
            for (auto type : {rrtype::a, rrtype::aaaa})
                listed.messages.push_back(ask(snapshot, name, type, client, random));
        listing.names.push_back(std::move(listed));
    }
    return listing;
}

} // namespace fairway::dns
