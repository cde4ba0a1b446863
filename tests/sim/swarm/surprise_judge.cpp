#include "tests/sim/swarm/surprise_judge.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

void SurpriseJudge::commanded(const DrawnService& s, const std::optional<policies::CommandResult>& preview) {
    if (!s.database) return;
    denied_loss_.erase(*s.database);
    const auto denies_loss = [](const std::string& line) {
        return line.find("o data loss is expected") != line.npos;
    };
    if (preview && std::ranges::any_of(preview->details, denies_loss))
        denied_loss_[*s.database] = stage_.now();
}

void SurpriseJudge::promoted(const Promotion& p) {
    const DrawnService& s = *stage_.setup.find(p.run.service);
    const auto denied = s.database ? denied_loss_.extract(*s.database) : decltype(denied_loss_)::node_type();
    if (!denied || stage_.changed > denied.mapped() || stage_.hook_faults.ever()) return;
    ++stage_.counts["No surprise: a dry run denies a loss"];
    if (p.old_primary_writes)
        stage_.violated("No surprise", p.run.id + " leaves two primaries, and its dry run has denied a loss");
    if (p.lost > max_lag + stage_.setup.detection() && !stage_.isolations.ever() &&
        !stage_.site_link_faults.ever())
        stage_.violated("No surprise",
                        p.run.id + " loses " + brief(p.lost) + ", and its dry run has denied a loss");
}

void SurpriseJudge::begun(const Run& run) {
    const DrawnService& s = *stage_.setup.find(run.service);
    if (run.step != Hook::Step::fence || !s.follows || stage_.history(s).commanded) return;
    const std::size_t from = stage_.site_of(run.from);
    const Moment now = stage_.now();
    const auto is_first_fence = [&](const Run& other) {
        return other.step != Hook::Step::fence || other.id != run.id || other.begun == run.begun;
    };
    // The primary has to be alive for Fairway, too.
    if (!stage_.truth(s, from).primary.held_for(now, 1min) ||
        !stage_.story.world().site(site_names[from]).alive ||
        !std::ranges::all_of(stage_.story.runbook().runs(), is_first_fence))
        return;
    for (const Period* p : {&stage_.isolations, &stage_.site_link_faults, &stage_.network,
                            &stage_.probe_errors, &stage_.views_differ, &stage_.drills})
        if (p->within(now, 2min)) return;
    Server& server = stage_.servers.at(run.node);
    if (!stage_.sees_clearly(server, 1min)) return;
    for (const Subject& one : subjects_of(stage_, server)) {
        const policies::Override* forced = one.under({policies::Override::Kind::force_up}, from);
        if (!forced || &one.drawn != &s || one.service.group || one.excluded(from)) continue;
        if (stage_.story.clock(run.node).wall - forced->since > 2s)
            stage_.violated("No surprise", run.id + " fences a working primary in a site that is forced up");
    }
}

} // namespace fairway::sim::swarm
