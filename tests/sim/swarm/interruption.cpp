// A short interruption of the links between the sites or of the primary's whole uplink, and its judge: if it
// is the only fault, writes resume without an operator (L17a).
#include "tests/sim/swarm/trial.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

namespace {

/// This covers `no_primary_hold`, the hooks, and the start of a cold standby.
constexpr Duration writes_resume_within = 2min;

void stall_streams(Stage& stage, bool stalled) {
    for (Cluster& database : stage.story.world().clusters()) {
        for (Database& server : database.servers())
            server.stream_stalls = stalled && server.site() != site_names[0];
        database.settle();
    }
}

void judge_resumption(Trial& trial) {
    Stage& stage = trial.stage;
    stage.counts["Interruption: the fence is undone"] +=
        std::ranges::count(stage.story.runbook().runs(), Hook::Step::unfence, &Run::step);
    for (Server* server : stage.running()) {
        const policies::Report report = stage.report(*server);
        for (const Subject& s : subjects_of(stage, *server)) {
            if (!s.drawn.follows || std::ranges::any_of(s.drawn.places, &Place::late)) continue;
            ++stage.counts["Interruption: writes resume"];
            if (const auto site = s.served.only_site(); site && s.truth(*site).primary.holds) continue;
            const auto pages = [&](const policies::Alarm& a) {
                return a.service == s.title() && a.severity == policies::Severity::critical;
            };
            if (!trial.fences.needs_operator(stage.database_of(s.drawn)) ||
                std::ranges::none_of(report.alarms, pages))
                stage.violated("Interruption", s.answers() + ", and writes have not resumed");
        }
    }
}

} // namespace

void interrupt_links(Happening& h) {
    Stage& stage = h.stage;
    // A fence keeps trying to log in, and a stream resumes only with its next retransmission.
    stage.story.runbook().programs[Hook::Step::fence].takes = h.random.between(4s, 7900ms);
    stage.after(h.event.lasts - 1ms, [&stage] { stall_streams(stage, true); });
    stage.after(h.event.lasts + h.random.between(0s, 15s), [&stage] { stall_streams(stage, false); });
    stage.after(h.event.lasts + writes_resume_within, [&trial = h.trial] { judge_resumption(trial); });
    Event fault = h.event;
    fault.kind = h.random.chance(0.5) ? Kind::link_cut : Kind::site_isolation;
    Happening part{h.trial, stage, fault, h.random, h.service, h.site, h.server};
    if (fault.kind == Kind::link_cut) strike_node(part);
    else strike_world(part);
}

} // namespace fairway::sim::swarm
