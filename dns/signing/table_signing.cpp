// What a signed zone has in the table besides its records: signatures behind each set, and the NSEC records.
#include "dns/signing/canonical.hpp"
#include "dns/signing/denial.hpp"
#include "dns/tables/address_hints.hpp"
#include "dns/tables/table_builder.hpp"
#include "dns/wire/message.hpp"
#include "dns/wire/rdata.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace fairway::dns {
namespace {

/// RFC 4034 section 4.1.2. `types` in order.
std::vector<std::uint8_t> type_bitmap(const std::vector<std::uint16_t>& types) {
    std::map<unsigned, std::vector<std::uint8_t>> windows;
    for (const std::uint16_t t : types) {
        auto& bits = windows[t >> 8];
        const std::size_t octet = (t & 0xff) / 8;
        if (bits.size() <= octet) bits.resize(octet + 1);
        bits[octet] = static_cast<std::uint8_t>(bits[octet] | 0x80 >> t % 8);
    }
    std::vector<std::uint8_t> map;
    for (const auto& [window, bits] : windows) {
        map.push_back(static_cast<std::uint8_t>(window));
        map.push_back(static_cast<std::uint8_t>(bits.size()));
        map.insert(map.end(), bits.begin(), bits.end());
    }
    return map;
}

constexpr std::size_t widest_window = 34; // of a bitmap: 256 types and two octets before them

/// Sets with address hints of one service: for four datacenters with both families, and for none.
constexpr std::size_t most_bindings = 25;

std::size_t in_words(std::size_t octets) { return (octets + 3) / 4 * 4; }

/// The endpoint's addresses of a family as keep_address_hints() takes them.
std::vector<std::uint8_t> as_records(const Endpoint& e, Family family) {
    std::vector<std::uint8_t> records;
    for (const IpAddress& a : e.addresses)
        if (a.family == family) append_record(records, a, 0);
    return records;
}

/// Whether a Kubernetes cluster that has not been heard yet, or a team, may provide a name between the two. A
/// resolver that caches such an NSEC record denies the name without asking (RFC 8198).
bool covers_unheard(const Model& model, std::uint32_t zone, Bytes owner, Bytes next) {
    if (model.unheard.empty() && model.unknown_names.empty()) return false;
    const OrderKey from(owner), to(next), apex(model.zones[zone].name.wire());
    const auto in_gap = [&](const Name& name) {
        const OrderKey key(name.wire());
        return key.view().starts_with(apex.view()) && from.view() < key.view() &&
               (key.view() < to.view() || to.view() == apex.view());
    };
    const auto overlaps = [&](const Name& domain) {
        return in_gap(domain) || from.view().starts_with(OrderKey(domain.wire()).view());
    };
    const auto may_provide = [&](const UnheardSource& source) {
        return std::ranges::any_of(source.names, in_gap) || std::ranges::any_of(source.domains, overlaps);
    };
    return std::ranges::any_of(model.unheard, may_provide) ||
           std::ranges::any_of(model.unknown_names, may_provide);
}

} // namespace

const TableBuilder::Draft& TableBuilder::at_place(std::uint32_t place) const {
    return place < drafts_.size() ? drafts_[place] : parent_side_[place - drafts_.size()];
}

/// Whether the zone around has given away what lies above an inner zone of ours.
bool TableBuilder::is_beyond_cut(const Draft& parent_side) const {
    const Bytes name{parent_side.name, parent_side.length}, above = name.subspan(name[0] + 1u);
    FoldedName folded;
    folded.assign(above);
    const auto parent = find(above.data(), above.size(), folded.hash);
    return parent != none && drafts_[parent].flags & (Node::cut | Node::dname | Node::occluded);
}

/// Names without data of their own have no NSEC: they lie in the gap before what is below them.
void TableBuilder::order_chains() {
    chained_.resize(drafts_.size() + parent_side_.size());
    chains_.resize(model_.zones.size());
    std::vector<std::vector<std::pair<std::string, std::uint32_t>>> names(model_.zones.size());
    for (std::uint32_t place = 0; place < chained_.size(); ++place) {
        const Draft& d = at_place(place);
        const bool outside = place >= drafts_.size();
        const bool has_data = d.count || d.flags & (Node::service | Node::apex);
        if (d.length == 0 || !signer(d.zone) ||
            (outside ? is_beyond_cut(d) : d.flags & Node::occluded || !has_data))
            continue;
        names[d.zone].emplace_back(OrderKey({d.name, d.length}).view(), place);
    }
    for (std::uint32_t z = 0; z < names.size(); ++z) {
        std::ranges::sort(names[z]);
        for (const auto& [key, place] : names[z]) chains_[z].push_back(place);
        for (std::size_t i = 0; i < chains_[z].size(); ++i)
            chained_[chains_[z][i]].next = chains_[z][(i + 1) % chains_[z].size()];
    }
}

namespace {

/// Of a record beyond what it takes unsigned. A SOA is there twice.
std::size_t room_for(const RecordView& r, std::size_t signatures) {
    if (!is_service_binding(r.type) || !has_address_hints(r.rdata)) return 2 * signatures;
    return (most_bindings + 2) * (signatures + sizeof(RrsetHeader) + in_words(12 + r.rdata.size()));
}

} // namespace

std::size_t TableBuilder::room_for_signing() const {
    std::size_t bytes = 0;
    const auto signatures = [&](const ZoneSigner& s, std::uint16_t type) {
        return sizeof(RrsetHeader) + in_words(s.signatures(type) * s.record_size());
    };
    for (std::uint32_t z = 0; z < signers_.size(); ++z) {
        if (!signer(z)) continue;
        const Records& records = model_.zones[z].records;
        for (std::size_t i = 0; i < records.size(); ++i)
            bytes += room_for(records[i], signatures(*signer(z), records[i].type));
        for (const std::uint32_t place : chains_[z]) {
            const Draft& d = at_place(place);
            const std::size_t cases = d.flags & Node::service ? denial_case::with_names : 1;
            const std::size_t map = widest_window * std::min<std::size_t>(d.count + 2u, 256);
            bytes += cases * (sizeof(RrsetHeader) + in_words(12 + max_name + map) +
                              signatures(*signer(z), rrtype::nsec));
        }
    }
    return bytes;
}

/// RFC 9077: no denial is kept for longer than any other negative answer.
std::uint32_t TableBuilder::negative_ttl(std::uint32_t zone) const {
    const Draft& apex = drafts_[zone];
    for (std::uint32_t i = 0; i < apex.count; ++i)
        if (const RecordView r = records_of(apex)[order_[apex.first + i]]; r.type == rrtype::soa)
            return std::min(r.ttl, get32(r.rdata.data() + r.rdata.size() - 4));
    return 0;
}

/// Where the name is not there, a wildcard may stand for it.
bool TableBuilder::may_be_service(Bytes host, const Draft& from) const {
    FoldedName name;
    name.assign(host);
    if (name.length == 1) return from.flags & Node::service; // the owner itself (RFC 9460 section 2.5)
    const Bytes apex = model_.zones[from.zone].name.wire();
    if (name.length < apex.size() ||
        !std::equal(apex.begin(), apex.end(), name.bytes + name.length - apex.size()))
        return false;
    const auto there = find(name.bytes, name.length, name.hash);
    return there == none || drafts_[there].flags & Node::service;
}

/// The one service that hints of these records are of; none if there are several, or nobody can tell.
std::optional<ServiceIndex> TableBuilder::hinted_service(const Draft& draft, RecordIndices indices) const {
    std::optional<ServiceIndex> one;
    for (const auto i : indices) {
        const RecordView r = records_of(draft)[i];
        const Bytes host = r.rdata.subspan(2, name_length(r.rdata.subspan(2)));
        if (!has_address_hints(r.rdata) || !may_be_service(host, draft)) continue;
        FoldedName name;
        name.assign(host);
        const DraftIndex there = find(name.bytes, name.length, name.hash);
        if (name.length > 1 && there == none) return std::nullopt; // a wildcard may be one, or not
        const ServiceIndex service = name.length == 1 ? draft.service : drafts_[there].service;
        if (one && *one != service) return std::nullopt;
        one = service;
    }
    return one;
}

/// Address hints of a service have to be what it answers, and a signature cannot follow each decision. So a
/// set with such hints lies here several times, each signed: first without them, then with all of them, and
/// then as each endpoint would have it. Resolution::use_signed_bindings() finds the one that fits.
unsigned TableBuilder::put_bindings(const Draft& draft, RecordIndices indices) {
    std::set<std::vector<std::vector<std::uint8_t>>> seen;
    unsigned put = 0;
    const auto add = [&](const std::vector<std::uint8_t>& v4, const std::vector<std::uint8_t>& v6) {
        auto kept = bindings_with(draft, indices, v4, v6);
        if (!kept.empty() && seen.insert(kept).second) put += put_binding_set(draft, indices, kept);
    };
    add({}, {});
    const auto service = hinted_service(draft, indices);
    if (!service || !put) return put;
    const Service& first = model_.services[*service];
    const Service& second = model_.services[*service + (first.family ? 1 : 0)];
    std::vector<std::vector<std::uint8_t>> v4(1), v6(1);
    std::vector<std::uint8_t> all_v4, all_v6;
    for (const Endpoint& e : first.endpoints) v4.push_back(as_records(e, Family::v4));
    for (const Endpoint& e : second.endpoints) v6.push_back(as_records(e, Family::v6));
    for (const auto& r : v4) all_v4.insert(all_v4.end(), r.begin(), r.end());
    for (const auto& r : v6) all_v6.insert(all_v6.end(), r.begin(), r.end());
    add(all_v4, all_v6);
    if (v4.size() * v6.size() > most_bindings) return put; // the others go without hints
    for (const auto& a : v4)
        for (const auto& b : v6) add(a, b);
    return put;
}

/// In the order of the records, so that whoever filters them alike finds them alike.
std::vector<std::vector<std::uint8_t>> TableBuilder::bindings_with(const Draft& draft, RecordIndices indices,
                                                                   Bytes v4, Bytes v6) const {
    std::vector<std::vector<std::uint8_t>> kept;
    for (const auto i : indices) {
        const RecordView r = records_of(draft)[i];
        std::vector<std::uint8_t> data(r.rdata.begin(), r.rdata.end());
        const Bytes host = r.rdata.subspan(2, name_length(r.rdata.subspan(2)));
        if (has_address_hints(data) && may_be_service(host, draft))
            data.resize(keep_address_hints(data, v4, v6));
        if (!data.empty() && std::ranges::find(kept, data) == kept.end()) kept.push_back(std::move(data));
    }
    return kept;
}

unsigned TableBuilder::put_binding_set(const Draft& draft, RecordIndices indices,
                                       const std::vector<std::vector<std::uint8_t>>& kept) {
    const Records& records = records_of(draft);
    std::uint32_t ttl = records[indices[0]].ttl;
    for (const auto i : indices) ttl = std::min(ttl, records[i].ttl);
    return put_set(draft, records[indices[0]].type, ttl, ttl, {kept.begin(), kept.end()});
}

unsigned TableBuilder::put_signatures(const Draft& draft, std::uint16_t type, std::uint32_t ttl,
                                      std::uint32_t served, std::vector<Bytes> data) {
    const ZoneSigner& signer = *this->signer(draft.zone);
    if (!is_signed_at(Node{draft.length, draft.flags, 0, draft.zone, 0}, type)) return 0;
    const std::size_t count = signer.signatures(type);
    auto* const set = new (at_) RrsetHeader{rrtype::rrsig, static_cast<std::uint16_t>(count), 0};
    at_ += sizeof(RrsetHeader);
    std::uint8_t* const end = signer.sign({{draft.name, draft.length}, type, ttl, std::move(data)}, served,
                                          ZoneSigner::record_life, at_);
    set->size = static_cast<std::uint32_t>(end - at_);
    at_ = end;
    align();
    return 1;
}

/// At a cut only what the zone itself says of it counts (RFC 4035 section 2.3).
unsigned TableBuilder::put_denials(const Draft& draft, const Node& node, std::uint32_t place) {
    chained_[place].node = &node;
    if (chained_[place].next == none) return 0;
    const Draft& next = at_place(chained_[place].next);
    std::vector<std::uint16_t> types{rrtype::rrsig, rrtype::nsec};
    if (node.is(Node::cut)) types.push_back(rrtype::ns);
    const RrsetHeader* set = node.first();
    for (unsigned n = node.rrsets; n; --n, set = set->next())
        if (!node.is(Node::cut) || set->type == rrtype::ds) types.push_back(set->type);

    unsigned cases = 1, put = 0;
    if (draft.flags & Node::service) {
        const auto names = [&](ServiceIndex s) {
            return std::ranges::any_of(model_.services[s].endpoints,
                                       [](const Endpoint& e) { return e.cname.has_value(); });
        };
        const bool apart = draft.flags & Node::apart;
        cases = names(draft.service) || (apart && names(draft.service + 1)) ? denial_case::with_names
                                                                            : denial_case::of_addresses;
    }
    const bool cacheable =
        !covers_unheard(model_, draft.zone, {draft.name, draft.length}, {next.name, next.length});
    for (unsigned c = 0; c < cases; ++c) {
        auto now = types;
        if (cases > 1 && !(c & denial_case::no_a)) now.push_back(rrtype::a);
        if (cases > 1 && !(c & denial_case::no_aaaa)) now.push_back(rrtype::aaaa);
        if (c & denial_case::cname) now.push_back(rrtype::cname);
        std::vector<std::uint8_t> data(next.name, next.name + next.length);
        const auto map = type_bitmap(now);
        data.insert(data.end(), map.begin(), map.end());
        const std::uint32_t ttl = negative_ttl(draft.zone);
        put += put_set(draft, rrtype::nsec, ttl, cacheable ? ttl : 0, {Bytes(data)});
    }
    return put;
}

void TableBuilder::link_chains() {
    for (std::uint32_t z = 0; z < chains_.size(); ++z) {
        table_.zones_[z].pending = !signer(z) && !model_.zones[z].keys.empty();
        table_.any_pending_ |= table_.zones_[z].pending;
        if (!signer(z)) continue;
        auto chain = std::make_shared<DenialChain>();
        for (const std::uint32_t place : chains_[z]) chain->append(*chained_[place].node);
        table_.zones_[z].denial = std::move(chain);
        table_.any_signed_ = true;
    }
}

} // namespace fairway::dns
