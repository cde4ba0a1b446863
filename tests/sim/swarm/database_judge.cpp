#include "tests/sim/swarm/database_judge.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

namespace {

const Promotion* latest_promotion(Stage& stage, const DrawnService& s) {
    const Promotion* latest = nullptr;
    for (const Promotion& p : stage.story.runbook().promotions())
        if (&p.promoted->cluster() == stage.database_of(s)) latest = &p;
    return latest;
}

} // namespace

void DatabaseJudge::begun(const Run& run) {
    if (run.step != Hook::Step::fence && run.step != Hook::Step::failback) return;
    const DrawnService& initiator = *stage_.setup.find(run.service);
    Server& server = stage_.servers.at(run.node);
    const Duration noticed = stage_.setup.detection() + stage_.setup.rise() + 3s;
    if (!initiator.follows || run.from.empty() || !stage_.sees_clearly(server, noticed)) return;
    const auto is_same_hook = [&](const Run& other) { return other.id == run.id && other.step == run.step; };
    if (std::ranges::count_if(stage_.story.runbook().runs(), is_same_hook) > 1)
        return; // The first one was judged.
    const std::size_t from = stage_.site_of(run.from), to = stage_.site_of(run.to);
    for (const Subject& s : subjects_of(stage_, server)) {
        if (!s.drawn.follows || s.drawn.database != initiator.database || &s.drawn == &initiator) continue;
        const bool works = s.served.only_site() == from && !s.excluded(from) &&
                           s.truth(from).healthy.held_for(stage_.now(), noticed) &&
                           s.truth(from).primary.held_for(stage_.now(), noticed);
        if (!works || stage_.drills.within(stage_.now(), noticed)) continue;
        ++stage_.counts["One database: a switch moves another working service"];
        const bool dead = !s.drawn.cold && s.truth(to).application_fails.held_for(stage_.now(), noticed);
        const bool accepted =
            stage_.history(s.drawn).accepts_unhealthy || s.under({policies::Override::Kind::force_up}, to);
        if (dead && !accepted)
            stage_.violated("One database",
                            run.id + " takes " + s.title() + " to " + run.to + ", where it fails");
        if (s.frozen() && stage_.thawed == long_ago)
            stage_.violated("One database", run.id + " fences the frozen answer of " + s.title());
    }
}

/// The judge *No needless outage* demands a page for each of these.
bool DatabaseJudge::may_stay_behind(const Subject& s, std::size_t primary, const Promotion& promotion) {
    if (const policies::Override* freeze = s.under({policies::Override::Kind::freeze})) {
        // A freeze holds after the loss of a site, and if it came after the command of a switchover.
        const Moment frozen = stage_.now() - (stage_.story.clock(s.server.name).wall - freeze->since);
        const Moment ordered = stage_.history(s.drawn).ordered;
        const bool was_passed = promotion.run.no_loss && ordered < promotion.run.begun &&
                                frozen + 2s < ordered && stage_.disturbed <= ordered && !freeze->this_node;
        if (!was_passed) return stage_.excused(Excuse::frozen);
    }
    if (s.excluded(primary)) return stage_.excused(Excuse::excluded);
    return !s.truth(primary).healthy.holds || !stage_.sees_clearly(s.server, 0s);
}

void DatabaseJudge::look(const std::vector<Subject>& subjects) {
    const Moment now = stage_.now();
    for (const Subject& s : subjects) {
        const Promotion* promotion = s.drawn.follows ? latest_promotion(stage_, s.drawn) : nullptr;
        if (!promotion || stage_.history(s.drawn).by_hand > promotion->run.begun) continue;
        const std::size_t primary = stage_.site_of(promotion->run.to);
        const auto has_moved = [&](const Subject& other) {
            return &other != &s && other.drawn.follows && other.drawn.database == s.drawn.database &&
                   other.served.only_site() == primary;
        };
        if (!s.truth(primary).primary.holds || std::ranges::none_of(subjects, has_moved)) continue;
        ++stage_.counts["One database: services are compared after a switch"];
        if (s.served.only_site().value_or(primary) == primary || may_stay_behind(s, primary, *promotion))
            continue;
        auto& [first, last] =
            behind_.try_emplace(s.server.name + s.title(), long_ago, long_ago).first->second;
        if (now - last > 1100ms) first = now;
        last = now;
        if (now - first > stage_.setup.detection() + stage_.setup.rise() + 10s)
            stage_.violated("One database",
                            s.answers() + ", and its database has moved to " + promotion->run.to);
    }
}

} // namespace fairway::sim::swarm
