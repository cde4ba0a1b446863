#include "policies/service/overrides/rules.hpp"

#include "policies/service/when.hpp"

namespace fairway::policies {

std::string OpenWindow::text() const {
    return "the rules hold changes until " + policies::when(until, since) + " (hold window " + when + ")";
}

std::optional<OpenWindow> hold_window(const Rules& rules, WallTime now, Held what) {
    std::optional<OpenWindow> open;
    for (const HoldWindow& w : rules.hold_windows) {
        if (what == Held::failover && !w.also_failover) continue;
        if (what == Held::commanded && w.begin == w.end) continue; // all week: config/load/rules.cpp
        const auto around = w.around(now);
        if (around && (!open || around->second > open->until)) open = {w.when, around->first, around->second};
    }
    return open;
}

} // namespace fairway::policies
