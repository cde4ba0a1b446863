// Warns of names whose answers would pass a limit of docs/limits.md.
#include "config/load/binding.hpp"

#include "config/text.hpp"

#include <algorithm>
#include <unordered_map>

namespace fairway::load {
namespace {

std::string too_many_addresses(const std::string& name, std::size_t count) {
    return name + " has " + std::to_string(count) +
           " addresses of one family, and the limit for an answer is " +
           std::to_string(most_answered_addresses);
}

void limit_service_addresses(const Service& s, const Place& place, Diagnostics& problems) {
    const bool joined = std::holds_alternative<All>(s.policy); // one answer has all endpoints
    for (const Family family : {Family::v4, Family::v6}) {
        std::size_t most = 0;
        for (const Endpoint& e : s.endpoints) {
            const auto own =
                static_cast<std::size_t>(std::ranges::count(e.addresses, family, &IpAddress::family));
            most = joined ? most + own : std::max(most, own);
        }
        const auto fixed = std::ranges::count(s.on_all_down.addresses, family, &IpAddress::family);
        most = std::max(most, static_cast<std::size_t>(fixed));
        if (most > most_answered_addresses)
            problems.warning(place,
                             too_many_addresses(s.name.to_string(), most) + ". The rest is not answered");
    }
}

/// Names are first counted by hash, so that a large zone needs no table of all of them.
void limit_zone_addresses(const Records& records, const Place& place, Diagnostics& problems) {
    if (records.size() <= most_answered_addresses) return;
    std::vector<std::size_t> by_hash(records.size() / 64);
    const auto bucket = [&](const RecordView& r) -> std::size_t& {
        return by_hash[std::hash<std::string_view>()(as_chars(r.owner)) % by_hash.size()];
    };
    for (std::size_t i = 0; i < records.size(); ++i) ++bucket(records[i]);
    if (std::ranges::max(by_hash) <= most_answered_addresses) return;
    std::map<std::pair<Name, std::uint16_t>, std::size_t> counts;
    for (std::size_t i = 0; i < records.size(); ++i) {
        const RecordView r = records[i];
        const bool crowded =
            (r.type == rrtype::a || r.type == rrtype::aaaa) && bucket(r) > most_answered_addresses;
        if (const auto owner = crowded ? Name::from_wire(r.owner) : std::nullopt) ++counts[{*owner, r.type}];
    }
    for (const auto& [set, count] : counts)
        if (count > most_answered_addresses)
            problems.warning(place, too_many_addresses(set.first.to_string(), count) +
                                        ". An answer that does not fit is SERVFAIL");
}

using CnameTargets = std::unordered_map<std::string_view, std::string>; ///< by owner; both in wire form

bool chain_is_too_long(std::string_view start, const CnameTargets& targets) {
    for (unsigned links = 0; links < longest_cname_chain; ++links) {
        const auto next = targets.find(start);
        if (next == targets.end()) return false;
        start = next->second;
    }
    return true;
}

/// Of a chain that is too long.
bool chain_loops(std::string_view start, const CnameTargets& targets) {
    std::set<std::string_view> seen;
    while (seen.size() <= longest_cname_chain) {
        if (!seen.insert(start).second) return true;
        const auto next = targets.find(start);
        if (next == targets.end()) break;
        start = next->second;
    }
    return false;
}

/// Reports services, and the first name of each zone. Of a service the first `cname` is followed.
void limit_cname_chains(Binding& b) {
    CnameTargets targets;
    for (const Zone& zone : b.model.zones)
        for (std::size_t i = 0; i < zone.records.size(); ++i)
            if (const RecordView r = zone.records[i]; r.type == rrtype::cname)
                targets.emplace(as_chars(r.owner), lower_case(as_chars(r.rdata)));
    for (const Service& s : b.model.services)
        for (const Endpoint& e : s.endpoints)
            if (e.cname) targets.emplace(as_chars(s.name.wire()), as_chars(e.cname->wire()));
    const auto warn = [&](const Place& place, const Name& start) {
        if (chain_loops(as_chars(start.wire()), targets))
            return b.problems.warning(place, "the CNAME chain from " + start.to_string() +
                                                 " is a loop, so clients get no address");
        b.problems.warning(place, "the CNAME chain from " + start.to_string() + " has more than " +
                                      std::to_string(longest_cname_chain) +
                                      " names. Its answer ends there, without an address");
    };
    for (std::size_t i = 0; i < b.model.services.size(); ++i)
        if (const Name& name = b.model.services[i].name; chain_is_too_long(as_chars(name.wire()), targets))
            warn(b.services[i].name, name);
    for (std::size_t z = 0; z < b.zones.size() && !targets.empty(); ++z)
        for (std::size_t i = 0; i < b.model.zones[z].records.size(); ++i) {
            const RecordView r = b.model.zones[z].records[i];
            if (r.type != rrtype::cname || !chain_is_too_long(as_chars(r.owner), targets)) continue;
            warn(b.zones[z].place, Name::from_wire(r.owner).value_or(Name()));
            break;
        }
}

} // namespace

void review_answer_limits(Binding& b) {
    for (std::size_t i = 0; i < b.model.services.size(); ++i)
        limit_service_addresses(b.model.services[i], b.services[i].name, b.problems);
    for (std::size_t z = 0; z < b.zones.size(); ++z)
        limit_zone_addresses(b.model.zones[z].records, b.zones[z].place, b.problems);
    limit_cname_chains(b);
}

} // namespace fairway::load
