#include "config/rendezvous.hpp"
#include "policies/choose/selection.hpp"

#include <algorithm>
#include <cmath>

namespace fairway::policies {

namespace {

bool among(const auto& words, const auto& word) { return std::ranges::find(words, word) != words.end(); }

bool said(const auto& words, const auto& word) { return words.empty() || among(words, word); }

} // namespace

bool matches(const Whom& whom, const ClientClass& clients) {
    const bool in_region =
        said(whom.regions, clients.region) ||
        std::ranges::any_of(clients.subregions, [&](auto& r) { return among(whom.regions, r); });
    return in_region && said(whom.countries, clients.country) && said(whom.continents, clients.continent) &&
           said(whom.asns, clients.asn) && (!whom.networks || among(clients.lists, *whom.networks));
}

bool is_confined(const Policy& policy, const ClientClass& clients) {
    const auto* geo = std::get_if<Geo>(&policy);
    return geo && std::ranges::any_of(geo->branches, [&](const Branch& b) {
               return matches(b.whom, clients) && (b.strict || is_confined(b.policy, clients));
           });
}

namespace {

/// What branches give one class of clients.
struct Branched {
    Pool pool;
    bool confined = false; ///< a strict branch has decided, and no other may be tried
};

bool has_fit_member(const Pool& pool, const Selecting& g) {
    return std::ranges::any_of(
        pool.members, [&](auto& m) { return m.choice != no_endpoint && g.candidates[m.choice].fit; });
}

/// The first fit endpoint, else the first usable one.
Pool in_written_order(const Selecting& g, ClientClassIndex k) {
    ActivePassive written;
    for (const Candidate& c : g.candidates) written.order.push_back(c.endpoint);
    return pick(written, g, k);
}

/// Without a fit endpoint the branch answers those that only their group holds back, or else all of its own
/// as if they were fit, whatever `on_all_down` says.
Pool within_strict(const Branch& branch, const Selecting& g, ClientClassIndex k) {
    std::vector<Candidate> own(g.candidates.begin(), g.candidates.end());
    for (Candidate& c : own)
        if (!includes(branch.policy, c.endpoint)) set_aside(c);
    // With `families: independent` it may have no address of this family, and then its answer is empty.
    const auto first = std::ranges::find(own, false, &Candidate::set_aside);
    const auto has_address = [](const Candidate& c) { return !c.set_aside && c.answers(); };
    if (g.service.family && first != own.end() && std::ranges::none_of(own, has_address))
        return {.members = {{first->endpoint}}};
    if (std::ranges::none_of(own, &Candidate::fit))
        for (Candidate& c : own) c.fit = c.usable = !c.set_aside && c.held_by_group;
    if (std::ranges::none_of(own, &Candidate::fit))
        for (Candidate& c : own) c.fit = c.usable = !c.set_aside && !c.excluded && c.answers();
    const Pool pool = pick(branch.policy, {g.model, g.service, own, g.cache}, k);
    return pool.members.empty() ? Pool{.members = {{no_endpoint}}} : pool;
}

double total_weight(const Pool& pool) {
    double total = 0;
    for (const Pool::Member& m : pool.members) total += m.weight;
    return total;
}

/// The part of its clients that a pool keeps. It is below 1 only if none of its members can take over what a
/// partial drain takes from the others.
double kept_by(const Pool& pool, const Selecting& g) {
    double kept = 0;
    for (const Pool::Member& m : pool.members) {
        const Candidate& c = g.candidates[m.choice];
        const double part = g.service.reported_weights ? c.kept * c.share : c.kept;
        if (part == 1 || pool.how == Pool::How::all) return 1;
        kept += part * m.weight / total_weight(pool);
    }
    return kept;
}

Pool mixed(const Pool& own, double kept, const Pool& others, const Selecting& g) {
    Pool pool{.how = own.how};
    for (const auto& [from, part] : {std::pair(&own, kept), std::pair(&others, 1 - kept)})
        for (const Pool::Member& m : from->members) {
            const double weight = std::max(1.0, std::round(1e6 * part * m.weight / total_weight(*from)));
            const std::string& site = g.model.datacenter_of(g.service, m.choice).name;
            pool.members.push_back({m.choice, static_cast<std::uint32_t>(weight),
                                    own.how == Pool::How::stick ? rendezvous_key(site) : 0});
        }
    reduce(pool);
    return pool;
}

/// A branch without a fit endpoint is passed over; if none is left, the first fit endpoint answers (L7).
Branched follow_branches(std::span<const Branch> branches, const Selecting& g, ClientClassIndex k) {
    for (; !branches.empty(); branches = branches.subspan(1)) {
        const Branch& b = branches.front();
        if (!matches(b.whom, g.model.clients->classes.place(k))) continue;
        if (b.strict) return {within_strict(b, g, k), true};
        const auto* inner = std::get_if<Geo>(&b.policy);
        Branched got = inner && !inner->branches.empty() ? follow_branches(inner->branches, g, k)
                                                         : Branched{pick(b.policy, g, k)};
        if (got.confined) return got;
        if (!has_fit_member(got.pool, g)) continue;
        const double kept = inner && !inner->branches.empty() ? 1 : kept_by(got.pool, g);
        if (kept == 1) return got;
        // The rest goes where a whole drain would send it.
        std::vector<Candidate> left(g.candidates.begin(), g.candidates.end());
        for (const Pool::Member& m : got.pool.members) set_aside(left[m.choice]);
        const Selecting without{g.model, g.service, left, g.cache};
        const Pool others = follow_branches(branches.subspan(1), without, k).pool;
        return {has_fit_member(others, without) ? mixed(got.pool, kept, others, g) : got.pool};
    }
    return {in_written_order(g, k)};
}

} // namespace

Pool geo(const Geo& policy, const Selecting& g, ClientClassIndex k) {
    return follow_branches(policy.branches, g, k).pool;
}

} // namespace fairway::policies
