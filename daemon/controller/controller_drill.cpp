// The controller replaces the probes of a site that a drill simulates as lost.
#include "daemon/controller/controller_state.hpp"

#include <algorithm>
#include <array>

namespace fairway::daemon {

Outlets Controller::State::noting_drills(Outlets o) {
    o.answered = [this, tell = std::move(o.answered)](const AnswerCause& cause) {
        if (cause.drill && !drill_published) drill_published = loop.now().mono;
        if (tell) tell(cause);
    };
    return o;
}

void Controller::State::observe(std::span<const Observation> batch) {
    if (still)
        return missed.push_back(
            [this, kept = std::vector<Observation>(batch.begin(), batch.end())] { observe(kept); });
    if (!engine.in_drill()) return carry_out(engine.observe(batch, loop.now())); // nearly always
    std::vector<Observation> real;
    for (const Observation& seen : batch) {
        if (!engine.lost_in_drill(seen)) {
            real.push_back(seen);
            continue;
        }
        carry_out(engine.truth(seen, loop.now()));
        if (auto lost = engine.lost_in_drill(seen)) play(std::move(*lost));
        else real.push_back(seen);
    }
    if (!real.empty()) carry_out(engine.observe(real, loop.now()));
}

/// A silent look takes as long as it would.
void Controller::State::play(Observation lost) {
    Played& p = played[lost.member];
    if (p.timer) return;
    p.timer = loop.at(std::max(lost.ended, loop.now().mono), [this, lost] { fell_silent(lost); });
}

void Controller::State::fell_silent(Observation lost) {
    Played& p = played[lost.member];
    const auto spent = std::move(p.timer); // alive until we are done: it is what called us
    lost.ended = loop.now().mono;
    if (!engine.lost_in_drill(lost)) return void(played.erase(lost.member));
    const CheckPtr check = check_of(lost.member);
    if (const auto again = check ? next_look(p.cadence, lost, *check) : std::nullopt)
        p.timer = loop.after(*again, [this, id = lost.member] {
            const auto done = std::move(played[id].timer);
            prober.look(std::array{id});
        });
    carry_out(engine.observe({&lost, 1}, loop.now()));
}

CheckPtr Controller::State::check_of(MemberId id) const {
    const auto all = engine.members();
    const auto m = std::ranges::find(all, id, &policies::Member::id);
    return m == all.end() ? nullptr : m->spec.check;
}

} // namespace fairway::daemon
