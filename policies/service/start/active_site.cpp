#include "policies/service/start/active_site.hpp"

#include "policies/service/start/unheard.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

using ActiveSite = Assembly::Peer::ActiveSite;

std::uint64_t agreed_moves(const ServiceState& s) {
    return s.latch.provisional ? s.latch.provisional->moves : s.latch.moves;
}

std::string own_active_site(const ServiceState& s, const ServiceContext& c) {
    if (!std::holds_alternative<ActivePassive>(c.service.policy)) return {};
    const auto e = s.latch.provisional ? std::optional(s.latch.provisional->agreed) : seat(s, c);
    if (!e || (s.first_place.unsure && s.latch.moves == 0)) return {};
    const Endpoint& endpoint = c.service.endpoints[*e];
    return endpoint.object && !endpoint.addresses.empty() ? c.datacenter(*e) : "";
}

/// The latest report of a reachable node. Null: there is none, or this node does not need one.
const ActiveSite* reported_active_site(const ServiceState& s, const ServiceContext& c) {
    if (!c.votes || (c.model.unheard.empty() && c.now.mono >= s.first_place.expects_until)) return nullptr;
    if (s.frozen || s.running || s.followed || !std::holds_alternative<ActivePassive>(c.service.policy))
        return nullptr;
    const ActiveSite* latest = nullptr;
    for (std::size_t n = 0; n < c.votes->peers.size(); ++n) {
        const auto& sites = c.votes->peers[n].active_sites;
        const auto site = sites.find(c.service.title());
        if (c.votes->hears(static_cast<NodeIndex>(n)) && site != sites.end() &&
            site->second.moves >= (latest ? latest->moves : agreed_moves(s)))
            latest = &site->second;
    }
    return latest;
}

/// The site that a switch of another node has yet to leave. A first place anywhere else would bypass that
/// switch.
std::optional<EndpointIndex> site_of_open_switch(const ServiceState& s, const ServiceContext& c) {
    if (!c.votes || c.operations->switches.empty() || s.latch.active || s.start.served() ||
        c.service.follows_primary() || !std::holds_alternative<ActivePassive>(c.service.policy))
        return std::nullopt;
    const auto other = c.operations->switches.find(c.service.title());
    const bool is_open = other != c.operations->switches.end() && other->second.is.has_to_move();
    return is_open ? c.endpoint_in(other->second.is.from) : std::nullopt;
}

bool is_unlisted(const ActiveSite& site, const Model& model) {
    return std::ranges::any_of(model.unheard,
                               [&](const UnheardSource& u) { return u.source.cluster == site.datacenter; });
}

} // namespace

SharedDocument active_site_document(const ServiceState& s, const ServiceContext& c) {
    return {std::string(active_site_key) + c.service.title(), own_active_site(s, c), agreed_moves(s), {}};
}

void share_active_site(Turn& t) {
    if (!t.c.votes) return;
    std::string site = own_active_site(t.s, t.c);
    if (!site.empty()) site += " " + std::to_string(agreed_moves(t.s));
    if (std::exchange(t.s.announced.site, site) != site)
        t.out.message.records.documents.push_back(active_site_document(t.s, t.c));
}

bool awaits_active_site(const ServiceState& s, const ServiceContext& c) {
    const ActiveSite* site = reported_active_site(s, c);
    if (!site || (!is_unlisted(*site, c.model) && c.now.mono >= s.first_place.expects_until)) return false;
    const auto e = c.endpoint_in(site->datacenter);
    if (!e) return true;
    // A primary that can be probed is followed without its object.
    if (c.service.follows_primary() && c.any_member(*e, [](const MemberState& m) { return m.spec.stateful; }))
        return false;
    const Endpoint& endpoint = c.service.endpoints[*e];
    return endpoint.borrows() && endpoint.addresses.empty() && !endpoint.deleted;
}

void follow_active_site(Turn& t) {
    ServiceState& s = t.s;
    if (const auto from = site_of_open_switch(s, t.c)) {
        s.latch.place(*from, t.c.now.mono);
        s.answer.last_good = {*from};
    }
    const ActiveSite* site = reported_active_site(s, t.c);
    if (!site) return;
    if (awaits_active_site(s, t.c)) {
        const bool unlisted = is_unlisted(*site, t.c.model);
        s.first_place.unsure = false;
        if (unlisted) s.first_place.expects_until = t.c.now.mono + objects_arrive_within;
        t.due(unlisted ? t.c.now.mono + objects_arrive_within / 3 : s.first_place.expects_until);
        s.start.reopen(false);
        s.latch.awaiting_failback = false;
        s.outage.all_down.reset();
        s.latch.active.reset();
        s.latch.moves = 0; // A site that it chooses alone must not compete with that of the others.
        s.latch.provisional.reset();
        s.answer.last_good.clear();
        s.answer.reason = t.why = "the other name servers serve it from " + site->datacenter +
                                  ", whose objects this one has not received yet";
        return;
    }
    const auto e = t.c.endpoint_in(site->datacenter);
    if (!e || s.start.served() || t.c.service.follows_primary() || s.latch.active.value_or(*e) != *e) return;
    s.answer.last_good = {*e};
    if (std::exchange(s.latch.active, e)) return;
    s.latch.since = t.c.now.mono;
    s.latch.moves = site->moves;
}

} // namespace fairway::policies
