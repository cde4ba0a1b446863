#include "dns/signing/signing.hpp"

#include "dns/tables/name_table.hpp"

#include <algorithm>

namespace fairway::dns {

namespace {

/// An estimate of the signatures that each zone with keys needs, and its index; the smallest first.
std::vector<std::pair<std::size_t, std::size_t>> signing_costs(const Model& model) {
    constexpr std::size_t per_record = 2; // its own and that of an NSEC record
    constexpr std::size_t per_service = 8;
    std::vector<std::pair<std::size_t, std::size_t>> costs;
    for (std::size_t z = 0; z < model.zones.size(); ++z) {
        const Zone& zone = model.zones[z];
        if (zone.keys.empty()) continue;
        const auto services = static_cast<std::size_t>(std::ranges::count_if(
            model.services, [&](const Service& s) { return s.name.is_under(zone.name); }));
        costs.emplace_back(per_record * zone.records.size() + per_service * services, z);
    }
    std::ranges::sort(costs);
    return costs;
}

} // namespace

PendingZones pending_at_start(const Model& model) {
    constexpr std::size_t budget = 2000; // about 0.2 s
    PendingZones pending;
    std::size_t spent = 0;
    for (const auto& [cost, z] : signing_costs(model)) {
        spent += cost;
        if (spent > budget) pending.insert(z);
    }
    // A start that could serve no zone at all has no reason to hurry.
    return pending.size() == model.zones.size() ? pending_after(model, pending) : pending;
}

/// Every stage compiles all zones again. So it may double what is signed, which keeps the stages few.
PendingZones pending_after(const Model& model, const PendingZones& pending) {
    PendingZones left;
    std::size_t spent = 0;
    std::size_t budget = 0;
    for (const auto& [cost, z] : signing_costs(model)) {
        spent += cost;
        if (!pending.contains(z)) continue;
        if (budget == 0) budget = 2 * spent;
        if (spent > budget) left.insert(z);
    }
    return left;
}

std::shared_ptr<Signing> Signing::make(const Model& model, SignerPtr signer, const PendingZones& pending) {
    if (std::ranges::all_of(model.zones, [](const Zone& z) { return z.keys.empty(); })) return nullptr;
    auto signing = std::make_shared<Signing>();
    signing->signer = signer ? std::move(signer) : std::make_shared<Signer>();
    signing->signer->forget_expired();
    signing->pending = pending;
    for (const Zone& z : model.zones) {
        const bool signs = !z.keys.empty() && !signing->is_pending(signing->zones.size());
        signing->zones.push_back(signs ? std::make_unique<ZoneSigner>(z, signing->signer) : nullptr);
    }
    return signing;
}

bool Signing::is_due() const {
    const TimeSpan now = signer->present();
    return !pending.empty() || std::ranges::any_of(zones, [&](const auto& z) {
        return z && (z->due() <= now.latest || z->validity().earliest > now.earliest);
    });
}

std::set<std::size_t> Signing::invalid_zones() const {
    const TimeSpan now = signer->present();
    std::set<std::size_t> invalid = pending;
    for (std::size_t z = 0; z < zones.size(); ++z) {
        if (!zones[z]) continue;
        const TimeSpan valid = zones[z]->validity();
        if (valid.earliest > now.earliest || valid.latest < now.latest) invalid.insert(z);
    }
    return invalid;
}

std::vector<SignatureExpiry> Signing::expiries() const {
    std::vector<SignatureExpiry> all;
    for (const auto& z : zones)
        if (z) all.push_back({z->zone().to_string(), z->validity().latest});
    return all;
}

void Signing::add_services(const Model& model, const NameTable& names) {
    services.resize(model.services.size());
    ClientTables unused;
    for (ServiceIndex s = 0; s < services.size(); ++s) {
        const Service& service = model.services[s];
        FoldedName name;
        name.assign(service.name.wire());
        const Node* const node = names.find(name);
        if (!node || !zones[node->zone]) continue;
        services[s] = {zones[node->zone].get(), service.name,
                       static_cast<std::uint32_t>(service.ttl.max / 1s)};
        for (const Endpoint& e : service.endpoints) {
            AnswerPlan plan{.kind = AnswerPlan::Kind::draw, .ttl = services[s].ttl};
            plan.choices.push_back({.addresses = e.addresses, .cname = e.cname});
            ServiceAnswers::make(plan, 1, unused, &services[s]);
        }
    }
}

} // namespace fairway::dns
