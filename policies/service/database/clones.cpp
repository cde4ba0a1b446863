#include "policies/service/database/clones.hpp"

#include "policies/service/database/database.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Positions change without a turn, and a crash must not lose what they have shown for longer than this.
constexpr Duration clones_compared_every = 30s;

/// Compares the primaries that the two services have seen in the same datacenter.
PositionMatch compare_primaries(const ServiceContext& c, const ServiceContext& its,
                                const std::string& system) {
    const auto track_of = [&](const MemberState& m) {
        const auto found = c.tracks->find({system, track_name(m.spec)});
        return found == c.tracks->end() ? nullptr : &found->second;
    };
    PositionMatch match = PositionMatch::unknown;
    for (EndpointIndex e = 0; c.tracks && e < c.bound.size(); ++e) {
        const auto there = its.service.endpoint_in(c.service.endpoints[e].datacenter);
        if (!there) continue;
        c.each_stateful(e, [&](const MemberState& ours) {
            const PrimaryTrack* a = track_of(ours);
            if (!a) return;
            its.each_stateful(*there, [&](const MemberState& theirs) {
                if (const PrimaryTrack* b = track_of(theirs))
                    match = std::max(match, a->compare(ours.spec.check->timing.timeout, *b,
                                                       theirs.spec.check->timing.timeout));
            });
        });
    }
    return match;
}

bool remembers_as_clone(const ServiceState& s, const ServiceContext& other) {
    bool found = false;
    for (EndpointIndex e = 0; !found && !s.clones.empty() && e < other.bound.size(); ++e)
        other.each_stateful(e, [&](const MemberState& m) {
            found = found || std::ranges::binary_search(s.clones, track_name(m.spec));
        });
    return found;
}

/// One server is enough to recognize the database of a service.
void add_first_server(std::set<std::string>& servers, const ServiceContext& c) {
    for (EndpointIndex e = 0; e < c.bound.size(); ++e)
        if (const std::set<std::string> targets = stateful_targets(c, e); !targets.empty()) {
            servers.insert(*targets.begin());
            return;
        }
}

} // namespace

bool are_clones(const ServiceState& s, const ServiceContext& c, const ServiceState& other) {
    const ServiceContext its = context_of(c, other.index);
    const PositionMatch match = compare_primaries(c, its, s.followed->system);
    if (match != PositionMatch::unknown) return match == PositionMatch::contradictory;
    return remembers_as_clone(s, its) || remembers_as_clone(other, c);
}

void note_clones(Turn& t) {
    if (!t.c.databases || !t.s.followed) return;
    std::set<std::string> servers;
    // The service may have begun to follow this system in the present turn.
    const Database* all = t.c.databases->of_system(t.s.followed->system);
    for (const ServiceIndex index : (all ? *all : t.c.databases->of(t.s.index)).representatives) {
        const ServiceState& other = t.c.all[index];
        if (!may_be_clones(t.s, t.c, other)) continue;
        t.due(t.c.now.mono + clones_compared_every);
        if (are_clones(t.s, t.c, other)) add_first_server(servers, context_of(t.c, index));
    }
    if (std::ranges::equal(servers, t.s.clones)) return;
    t.s.clones.assign(servers.begin(), servers.end());
}

} // namespace fairway::policies
