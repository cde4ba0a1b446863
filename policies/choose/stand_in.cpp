#include "policies/choose/stand_in.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

constexpr std::array families{Family::v4, Family::v6};

} // namespace

StandIns::StandIns(const Selecting& g) : g_(g) {
    if (g.service.family) return; // decided apart: whoever lacks it is no candidate
    for (std::size_t f = 0; f < families.size(); ++f) {
        std::vector<Candidate> with(g.candidates.begin(), g.candidates.end());
        for (Candidate& c : with)
            if (!c.has(families[f])) c.fit = c.usable = false, c.excluded = true;
        const auto usable = [](auto& list) { return std::ranges::count_if(list, &Candidate::usable); };
        if (usable(with) > 0 && usable(with) < usable(g.candidates)) others_[f] = std::move(with);
    }
}

StandIn StandIns::of(const Pool& pool, const Pool::Member& member, ClientClassIndex k) {
    StandIn found;
    if (member.choice == no_endpoint) return found;
    for (std::size_t f = 0; f < families.size(); ++f)
        if (others_[f] && !g_.candidates[member.choice].has(families[f]))
            found[f] = next(families[f], pool, member, k);
    return found;
}

std::optional<EndpointIndex> StandIns::next(Family family, const Pool& pool, const Pool::Member& member,
                                            ClientClassIndex k) {
    // Clients prefer IPv6, so they would all leave the site that their network is assigned to.
    const Candidate& own = g_.candidates[member.choice];
    if (pool.how == Pool::How::stick && family == Family::v6 && own.fit && own.has(Family::v4))
        return std::nullopt;
    if (pool.how == Pool::How::all) { // one answer with the addresses of all
        const bool any =
            std::ranges::any_of(pool.members, [&](auto& m) { return g_.candidates[m.choice].has(family); });
        if (any || &member != &pool.members.front()) return std::nullopt;
    }
    const std::vector<Candidate>& others = *others_[family == Family::v6];
    const Pool left = pick(g_.service.policy, {g_.model, g_.service, others, g_.cache}, k);
    const auto most = std::ranges::max_element(left.members, {}, &Pool::Member::weight);
    if (most == left.members.end() || most->choice == no_endpoint) return std::nullopt;
    const Candidate& found = others[most->choice];
    if (g_.service.endpoints[found.endpoint].backup && !g_.service.endpoints[member.choice].backup)
        return std::nullopt;
    // One that is down is no help: without the family clients take the other.
    return found.usable && (found.fit || !own.fit) && !found.cname ? std::optional(found.endpoint)
                                                                   : std::nullopt;
}

std::vector<IpAddress> addresses_with(const Candidate& own, const StandIn& others, const Selecting& g) {
    std::vector<IpAddress> all = own.addresses;
    for (std::size_t f = 0; f < families.size(); ++f)
        if (others[f])
            std::ranges::copy_if(g.candidates[*others[f]].addresses, std::back_inserter(all),
                                 [&](const IpAddress& a) { return a.family == families[f]; });
    return all;
}

} // namespace fairway::policies
