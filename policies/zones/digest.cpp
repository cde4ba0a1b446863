#include "policies/zones/digest.hpp"

#include "config/fingerprint.hpp"
#include "config/text.hpp"
#include "config/witness.hpp"
#include "policies/zones/keys.hpp"

#include <algorithm>
#include <set>

namespace fairway::policies {
namespace {

/// The finalizer of SplitMix64. In a plain sum of FNV hashes, two records could swap their last octets
/// unnoticed.
std::uint64_t summand(std::uint64_t hash) {
    hash = (hash ^ (hash >> 30)) * 0xbf58476d1ce4e5b9U;
    hash = (hash ^ (hash >> 27)) * 0x94d049bb133111ebU;
    return hash ^ (hash >> 31);
}

std::uint64_t record_digest(const RecordView& r) {
    constexpr std::size_t soa_numbers = 20; // at the end of the data, the serial first
    Fnv64 hash;
    hash.add(r.owner).mix(r.type).mix(r.ttl);
    if (r.type != rrtype::soa || r.rdata.size() <= soa_numbers) return summand(hash.add(r.rdata).value);
    hash.add(r.rdata.first(r.rdata.size() - soa_numbers)).add(r.rdata.last(soa_numbers - 4));
    return summand(hash.value);
}

/// These records come and go with the services that objects add.
bool is_acme_alias(const RecordView& r, const Zone& zone) {
    if (!zone.acme_zone || r.type != rrtype::cname) return false;
    const auto target = Name::from_wire(r.rdata);
    return as_chars(r.owner.subspan(1, r.owner[0])) == "_acme-challenge" && target &&
           target->is_under(*zone.acme_zone);
}

ZoneDigest digest_of_records(const Zone& zone) {
    ZoneDigest digest;
    if (zone.acme_zone) digest.records = summand(Fnv64().add(zone.acme_zone->wire()).value);
    for (std::size_t i = 0; i < zone.records.size(); ++i) {
        const RecordView r = zone.records[i];
        const bool of_keys = !zone.keys.empty() && std::ranges::equal(r.owner, zone.name.wire()) &&
                             (r.type == rrtype::dnskey || r.type == rrtype::cds || r.type == rrtype::cdnskey);
        if (!is_acme_alias(r, zone)) (of_keys ? digest.keys : digest.records) += record_digest(r);
        if (of_keys && r.type == rrtype::dnskey) digest.published.push_back(Fnv64().add(r.rdata).value);
    }
    for (const ZoneKey& key : zone.keys)
        digest.keys += summand(Fnv64().add(key.record).mix(static_cast<std::uint64_t>(key.state)).value);
    std::ranges::sort(digest.published);
    if (is_removal_complete(zone.keys)) digest.published.clear();
    return digest;
}

/// The NS records and the glue that the transfer of an outer zone has of `inner`.
std::uint64_t delegation_digest(const Zone& inner) {
    std::uint64_t sum = 0;
    std::set<std::string_view> hosts;
    for (std::size_t i = 0; i < inner.records.size(); ++i)
        if (const RecordView r = inner.records[i];
            r.type == rrtype::ns && std::ranges::equal(r.owner, inner.name.wire())) {
            sum += record_digest(r);
            hosts.insert(as_chars(r.rdata));
        }
    for (std::size_t i = 0; i < inner.records.size(); ++i)
        if (const RecordView r = inner.records[i];
            (r.type == rrtype::a || r.type == rrtype::aaaa) && hosts.contains(as_chars(r.owner)))
            sum += record_digest(r);
    return sum;
}

/// The place of the endpoint in the order, among those that are configured. Only `active_passive` has one.
std::uint64_t configured_rank(const Service& service, EndpointIndex e) {
    const auto* passive = std::get_if<ActivePassive>(&service.policy);
    if (!passive) return 0;
    std::uint64_t rank = 0;
    for (const EndpointIndex other : passive->order) {
        const Endpoint& endpoint = service.endpoints[other];
        rank += endpoint.requested_weight || endpoint.vacant ? 0U : 1U;
        if (other == e) return rank;
    }
    return 0;
}

/// 0 for a service that has only joined endpoints. The names of datacenters play no part.
std::uint64_t service_digest(const Service& service) {
    std::uint64_t sum = 0;
    for (EndpointIndex e = 0; e < service.endpoints.size(); ++e) {
        const Endpoint& endpoint = service.endpoints[e];
        if (endpoint.requested_weight || endpoint.vacant) continue;
        TextHash hash;
        hash.add(service.name.to_string())
            .add(static_cast<std::uint64_t>(service.ttl.max / 1s))
            .add(service.policy.index())
            .add(configured_rank(service, e))
            .add(endpoint.weight == 0 ? "excluded" : "")
            .add(endpoint.backup ? "backup" : "")
            .add(endpoint.cname ? endpoint.cname->to_string() : "")
            .add(endpoint.alias ? endpoint.alias->to_string() : "")
            .add(endpoint.object ? endpoint.object->path() : "");
        // A joined endpoint may split the service in two halves, which both have this one.
        if (service.family != Family::v6) sum += summand(hash.value());
        if (endpoint.borrows()) continue;
        for (const IpAddress& a : endpoint.addresses)
            sum +=
                summand(TextHash(hash).add(a.to_string()).add(endpoint.networks_of(a) ? "some" : "").value());
    }
    return sum;
}

} // namespace

std::uint64_t ZoneDigest::value() const { return std::max<std::uint64_t>(summand(records) + keys, 1); }

ZoneDigests zone_digests(const Model& model) {
    ZoneDigests all;
    if (!model.cluster || is_witness(model.cluster)) return all;
    for (const Zone& zone : model.zones) all[zone.name] = digest_of_records(zone);
    const auto holder = [&](Name name) {
        while (!name.is_root() && !all.contains(name)) name = name.parent();
        return all.find(name);
    };
    for (const Zone& inner : model.zones)
        if (const auto outer = inner.name.is_root() ? all.end() : holder(inner.name.parent());
            outer != all.end())
            outer->second.records += delegation_digest(inner);
    for (const Service& service : model.services)
        if (const auto zone = holder(service.name); zone != all.end())
            zone->second.records += service_digest(service);
    return all;
}

} // namespace fairway::policies
