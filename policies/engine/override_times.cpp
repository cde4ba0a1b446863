// The expiry of overrides across a restart, and while the wall clock may be wrong.
//
// A machine that starts may have a wrong clock until it has asked for the time. So a long absence is believed
// only after a while: until then no override ends by it, and what was said before keeps its own end when the
// clock is set.
#include "policies/engine/parts.hpp"

#include <algorithm>

namespace fairway::policies {
namespace {

/// A shorter absence is plausible, and so is a clock that is wrong by less.
constexpr std::chrono::milliseconds long_absence = 1h;
/// Seconds to minutes after its start a machine has the time from its servers, if it asks any.
constexpr Duration clock_is_set_within = 10min;

} // namespace

void keep_open(Override& o, Now now) {
    if (o.open_ended && !o.ended && o.expires < now.wall_at(now.mono + until_ended / 2))
        o.expires = now.wall_at(now.mono + until_ended);
}

void Overrides::await_clock(std::chrono::milliseconds absence, Now now) {
    const bool unsure = std::ranges::any_of(overrides_, &Override::unsure);
    for (Override& o : overrides_)
        o.unsure |= votes() && (o.expires <= now.wall || absence >= endings_kept || absence <= -long_absence);
    if (absence < long_absence && absence > -long_absence && !unsure) return;
    clock_proved_ = now.mono + clock_is_set_within;
    said_before_ = overrides_;
    for (Override& o : overrides_)
        if (o.expires <= now.wall && o.kind != Override::Kind::drill) o.expires = now.wall_at(clock_proved_);
}

const Override* Overrides::before_start(const Override& o) const {
    const auto said = std::ranges::find_if(
        said_before_, [&](const Override& b) { return b.id == o.id && b.since == o.since; });
    return said == said_before_.end() ? nullptr : &*said;
}

void Overrides::restore(const std::vector<Override>& stored, std::optional<std::chrono::milliseconds> absence,
                        Now now) {
    overrides_ = stored;
    std::ranges::copy_if(overrides_, std::back_inserter(ended_), &Override::ended);
    std::erase_if(overrides_, [](const Override& o) { return o.ended; });
    for (Override& o : overrides_) keep_open(o, now);
    if (absence) await_clock(*absence, now);
}

void Overrides::review_clock_proof(Effects& out, Now now) {
    if (now.mono >= clock_proved_ && !said_before_.empty()) {
        said_before_.clear();
        for (Override& o : overrides_) // Nobody has known better in that time.
            if (o.expires > now.wall + least_clock_step) out.overrides |= std::exchange(o.unsure, false);
    }
}

void Overrides::follow_clock(std::chrono::milliseconds step, Effects& out, Now now) {
    for (Override& o : overrides_) {
        if (const Override* said = before_start(o)) {
            o.expires = said->expires > now.wall ? said->expires : now.wall_at(clock_proved_);
            keep_open(o, now);
            continue;
        }
        o.since += step;
        o.expires += step;
    }
    for (Override& o : ended_) o.since += step, o.expires += step;
    out.overrides |= !overrides_.empty() || !ended_.empty();
}

std::span<const Override> Overrides::with_stored_expiry() const {
    if (said_before_.empty()) return overrides_;
    as_said_ = overrides_;
    for (Override& o : as_said_)
        if (const Override* said = before_start(o)) o.expires = said->expires;
    return as_said_;
}

std::vector<Override> Overrides::stored_overrides() const {
    const auto living = with_stored_expiry();
    std::vector<Override> all(living.begin(), living.end());
    all.insert(all.end(), ended_.begin(), ended_.end());
    return all;
}

} // namespace fairway::policies
