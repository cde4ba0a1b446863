#include "policies/service/start/answered_before.hpp"

#include <algorithm>
#include <string_view>
#include <unordered_map>

namespace fairway::policies {

namespace {

std::string_view text_of(std::span<const std::uint8_t> wire) {
    return {reinterpret_cast<const char*>(wire.data()), wire.size()};
}

std::optional<IpAddress> address_of(const RecordView& r) {
    if (r.type != rrtype::a && r.type != rrtype::aaaa) return std::nullopt;
    IpAddress a;
    a.family = r.type == rrtype::a ? Family::v4 : Family::v6;
    if (r.rdata.size() != a.size()) return std::nullopt;
    std::ranges::copy(r.rdata, a.bytes.begin());
    return a;
}

/// The same answers, of no endpoint.
AnswerPlan detached(AnswerPlan plan) {
    for (Choice& k : plan.choices) k.endpoint = no_endpoint;
    return plan;
}

} // namespace

AnsweredBefore::AnsweredBefore(const Model& model, std::span<const ServiceState> services,
                               const std::vector<Name>& names)
    : model_(model), services_(services) {
    for (const Name& name : names)
        for (Name n = name;; n = n.parent()) {
            found_.try_emplace(n);
            if (n.is_root()) break;
            if (const auto wildcard = n.parent().child("*")) found_.try_emplace(*wildcard);
        }
    std::unordered_map<std::string_view, Found*> wanted;
    for (auto& [name, found] : found_) wanted.emplace(text_of(name.wire()), &found);
    for (const Zone& zone : model.zones)
        for (std::size_t i = 0; i < zone.records.size(); ++i) {
            const RecordView r = zone.records[i];
            const auto at = wanted.find(text_of(r.owner));
            if (at == wanted.end()) continue;
            at->second->exists = true;
            if (const auto address = address_of(r)) at->second->addresses.push_back(*address);
            if (r.type == rrtype::cname) at->second->cname = Name::from_wire(r.rdata);
        }
}

// A wildcard covers what is below the closest name that exists (RFC 4592 section 3.3.1).
std::optional<AnswerPlan> AnsweredBefore::at(const Name& name) const {
    for (Name n = name, above = name; !above.is_root(); above = above.parent()) {
        const Found& found = found_.at(n);
        if (!found.addresses.empty() || found.cname)
            return AnswerPlan{.kind = AnswerPlan::Kind::draw,
                              .choices = {{no_endpoint, found.addresses, 1, found.cname}}};
        if (const auto s = model_.find_service(n);
            s && n != name && services_[*s].plan.kind != AnswerPlan::Kind::servfail)
            return detached(services_[*s].plan);
        if (found_.at(above).exists) return std::nullopt;
        const auto wildcard = above.parent().child("*");
        if (!wildcard) return std::nullopt;
        n = *wildcard;
    }
    return std::nullopt;
}

} // namespace fairway::policies
