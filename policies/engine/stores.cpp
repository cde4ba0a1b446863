// Takes in what a member reports about its store as a whole (L14a).
#include "policies/engine/stores.hpp"

#include "policies/engine/parts.hpp"

namespace fairway::policies {

namespace {

bool may_be_isolated(const RosterTrack& roster) {
    return roster.last && !roster.last->has_controller && !roster.isolated;
}

bool has_backlog(const StoreFacts& facts) {
    if (facts.hints) return facts.hints->delivers || !facts.hints->owed_to.empty();
    return facts.commits && facts.commits->is_stalled();
}

} // namespace

bool ends_backlog(const Observation& before, const Observation& after) {
    const Sparse<StoreFacts>& latest = after.facts->store;
    return latest.is_allocated() && has_backlog(*before.facts->store) && !has_backlog(*latest);
}

void Targets::note_store(MemberState& m, const Observation& seen, Effects& out, Now now) {
    if (!m.store.is_allocated() && !seen.facts->store.is_allocated()) return;
    StoreTrack& track = m.store.edit();
    const bool was_isolated = track.roster.isolated;
    const bool is_news = note_store_facts(track, seen);
    const auto is_witness = [&](const MemberState& other) { return proves_isolation(*other.store, track); };
    if (!m.spec.check->requirements.quorum) track.roster.isolated = false;
    else if (may_be_isolated(track.roster)) track.roster.isolated = std::ranges::any_of(members_, is_witness);
    const bool isolation_changed = track.roster.isolated != was_isolated;
    if (isolation_changed) out.members.push_back(record_of(m, now));
    if (is_news || isolation_changed) services().stir(m, now);
}

std::optional<Observation> isolation_failure(const MemberState& m, const Observation& seen) {
    if (!m.store->roster.isolated || seen.outcome != Outcome::degraded) return std::nullopt;
    Observation failure = seen;
    failure.outcome = Outcome::fail;
    failure.reason = Reason::no_quorum;
    failure.detail = "no controller, and its cluster has continued without it";
    failure.facts.edit().quorum = false;
    return failure;
}

} // namespace fairway::policies
