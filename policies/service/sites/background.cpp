#include "policies/service/sites/background.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// The bar is at most so many times `fall`. Each failure in the background adds as much to the limit.
constexpr unsigned steepness = 4;

/// The clients of one address: those of its family and its networks.
struct Clients {
    Family family;
    std::optional<std::uint16_t> networks;
};

std::size_t needed_targets(const BoundCheck& b, const ServiceContext& c, std::size_t all) {
    if (b.per_address) return c.service.min_healthy.of(all);
    const Requirements::Of of = c.members[b.members.front()].spec.check->requirements.of;
    return of == Requirements::Of::all ? all : of == Requirements::Of::majority ? all / 2 + 1 : 1;
}

/// Of each check the lower median of its working targets, or the worst of those that the site needs. The
/// worst check counts. Unset: too few targets work. One lucky server among many does not speak for its site.
std::optional<unsigned> count_of_site(const ServiceState& s, const ServiceContext& c, EndpointIndex e,
                                      const std::optional<Clients>& clients, bool only_healthy) {
    const Endpoint& endpoint = c.service.endpoints[e];
    const auto serves_clients = [&](const IpAddress& a) {
        const auto networks = endpoint.networks_of(a);
        return std::ranges::count(s.endpoints[e].drained, a) == 0 &&
               (!clients || (a.family == clients->family && (!networks || networks == clients->networks)));
    };
    std::optional<unsigned> worst;
    for (const BoundCheck& b : c.bound[e].application) {
        std::vector<unsigned> counts;
        std::size_t all = 0;
        for (std::size_t i = 0; b.should_pass && i < b.members.size(); ++i) {
            if (b.per_address && !serves_clients(endpoint.addresses[i])) continue;
            const MemberHealth& h = c.members[b.members[i]].health;
            ++all;
            if (h.last_pass && h.count.is_working() && (!only_healthy || h.verdict() == Readiness::ready))
                counts.push_back(h.count.value());
        }
        if (all == 0) continue;
        const std::size_t needed = needed_targets(b, c, all);
        if (counts.size() < needed) return std::nullopt;
        std::ranges::sort(counts);
        worst = std::max(worst.value_or(0), counts[std::max(needed - 1, (counts.size() - 1) / 2)]);
    }
    return worst;
}

/// It has clients, or would get them at once if no other site were left (L10).
bool can_serve(const EndpointState& state) {
    return !state.excluded && state.share > 0 && state.group.verdict != Readiness::unready &&
           !state.catch_up.waits && state.work.verdict == Readiness::ready;
}

/// On a lossy uplink a reference has outages too, so it counts as long as it passes now and then.
unsigned count_of_references(const ServiceContext& c) {
    std::optional<unsigned> best;
    for (const MemberSlot slot : c.binding->references)
        if (const MemberHealth& h = c.members[slot].health; h.last_pass && c.now.mono - *h.last_pass < 1min)
            best = std::min(best.value_or(FailureCount::window), h.count.value());
    return best.value_or(0);
}

/// In a pair, a lossy path between the sites makes each node time out on the other's site. The node's own
/// site then stays the measure, although the peer has taken it out.
bool blames_path(const MemberState& m, const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    return m.health.timed_out && c.votes && c.votes->is_pair() && !s.endpoints[e].excluded &&
           c.service.endpoints[e].datacenter == c.model.node.datacenter &&
           c.any_needed_member(e, [&](const MemberState& own) {
               const Poll& poll = c.votes->polls[static_cast<std::size_t>(&own - c.members.data())];
               return own.health.works.verdict == Readiness::ready &&
                      own.health.count.value() < failure_limit(*own.spec.check) &&
                      poll.casts[c.votes->cluster.peer()].vote != Vote::refused;
           });
}

bool rests(const MemberHealth& h, Instant now) { return now < h.errors->rests_until; }

} // namespace

bool may_take_clients(const Service& service, EndpointIndex from, EndpointIndex to) {
    bool may = true;
    each_strict_branch(service.policy, [&](const Branch& branch) {
        may &= !includes(branch.policy, from) || includes(branch.policy, to);
    });
    return may;
}

void Background::join(const Background& other) {
    count = std::max(count, other.count);
    has_better &= other.has_better;
    others_struggle |= other.others_struggle;
}

Background background_of(MemberSlot slot, const ServiceState& s, const ServiceContext& c) {
    const MemberState& m = c.members[slot];
    const auto own = m.datacenter ? c.service.endpoint_in(*m.datacenter) : std::nullopt;
    if (!own) return {};
    std::optional<Clients> clients;
    if (const auto* address = std::get_if<IpAddress>(&m.spec.target);
        address && std::ranges::count(c.service.endpoints[*own].addresses, *address) > 0)
        clients = {address->family, c.service.endpoints[*own].networks_of(*address)};

    Background found{.has_better = false};
    std::optional<unsigned> lowest;
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
        const EndpointState& state = s.endpoints[e];
        if (!may_take_clients(c.service, *own, e)) continue;
        const bool is_other_side = e != *own && blames_path(m, s, c, e);
        if (e != *own && !can_serve(state) && !is_other_side) continue;
        found.has_better |= is_other_side;
        if (const auto count = count_of_site(s, c, e, clients, false))
            lowest = std::min(lowest.value_or(*count), *count);
        if (const auto count = usable_here(state) ? count_of_site(s, c, e, clients, true) : std::nullopt)
            (*count < failure_limit(*m.spec.check) ? found.has_better : found.others_struggle) = true;
    }
    found.count = lowest.value_or(m.health.count.value());
    if (m.datacenter != c.model.node.datacenter) found.count = std::max(found.count, count_of_references(c));
    return found;
}

unsigned failure_bar(const MemberState& m, const Background& background, Instant now) {
    const unsigned factor = rests(m.health, now) ? steepness : std::min(steepness, 1 + background.count);
    return m.spec.check->timing.fall * factor;
}

bool is_count_in_question(const MemberState& m) {
    const MemberHealth& h = m.health;
    if (m.spec.detection == Detection::fixed || m.services.empty() || h.held) return false;
    if (h.errors->relapsed && !h.errors->struggles && h.works.verdict == Readiness::unready) return true;
    if (!h.count.is_working()) return false;
    if (h.works.verdict == Readiness::unready) return h.errors->struggles || h.count.value() > 0;
    return limits_failures(*m.spec.check) &&
           (h.errors->relapsed || h.count.with_row() >= failure_limit(*m.spec.check));
}

CountVerdict judge_count(const MemberState& m, const Background& background, Instant now) {
    const MemberHealth& h = m.health;
    if (!is_count_in_question(m)) return CountVerdict::unchanged;
    const auto exceeds = [&](unsigned limit) {
        return h.count.with_row() >= limit + steepness * background.count;
    };
    const bool stands_out = exceeds(failure_limit(*m.spec.check));
    // Once the cluster has taken it out, the passes between its errors must not outvote the other nodes.
    const bool joins_others = h.errors->relapsed && exceeds(Errors::relapse);
    // Only a failure removes it. After a pass, its errors may have ended.
    const bool fails = stands_out && h.count.has_just_failed();
    if (h.works.verdict == Readiness::ready)
        return (fails || joins_others) && !rests(h, now) ? CountVerdict::struggles : CountVerdict::unchanged;
    if (stands_out || background.has_better || !h.count.is_working())
        return h.errors->relapsed && !h.errors->struggles ? CountVerdict::struggles : CountVerdict::unchanged;
    return h.errors->struggles && background.others_struggle ? CountVerdict::returns_and_rests
                                                             : CountVerdict::returns;
}

} // namespace fairway::policies
