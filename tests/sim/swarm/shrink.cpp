// Reduces a failing world to the events and services that the failure needs.
#include "tests/sim/swarm/twins.hpp"

#include <numeric>

namespace fairway::sim::swarm {

Script shrink(const Script& script, const Tamper& tamper) {
    const std::optional<Violation> whole = judge(draw(script), tamper).violation;
    Script best = script;
    if (!whole) return best;
    if (!best.events) {
        best.events.emplace(draw(script).events.size());
        std::iota(best.events->begin(), best.events->end(), 0U);
    }
    const auto attempt = [&](const Script& smaller) {
        const Schedule schedule = draw(smaller);
        if (smaller == best || schedule.setup.services.size() < 2) return false; // The last is for rollouts.
        const std::optional<Violation> found = judge(schedule, tamper).violation;
        if (!found || found->judge != whole->judge) return false;
        best = smaller;
        return true;
    };
    for (bool shrunk = true; shrunk;) {
        shrunk = false;
        for (std::size_t i = best.events->size(); i-- > 0;) {
            Script smaller = best;
            smaller.events->erase(smaller.events->begin() + static_cast<std::ptrdiff_t>(i));
            shrunk |= attempt(smaller);
        }
        for (const char* part : {"groups", "rules", "joins", "s2", "s1", "s0"}) {
            Script smaller = best;
            smaller.without.insert(part);
            shrunk |= attempt(smaller);
        }
    }
    return best;
}

std::string arguments(const Script& script) {
    std::string text = (script.pair      ? "--pair "
                        : script.cluster ? "--cluster "
                                         : "--lone ") +
                       std::to_string(script.seed),
                events, without;
    for (const unsigned n : script.events.value_or(std::vector<unsigned>()))
        events += (events.empty() ? "" : ",") + std::to_string(n);
    for (const std::string& part : script.without) without += (without.empty() ? "" : ",") + part;
    if (script.events) text += " --events " + (events.empty() ? "none" : events);
    return without.empty() ? text : text + " --without " + without;
}

} // namespace fairway::sim::swarm
