#include "policies/health/lag.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {
// At one sample in 2 s this remembers an hour of a busy primary; a standby further behind is "at least that".
constexpr std::size_t most_samples = 1800;
} // namespace

void PrimaryTrack::sample(Instant at, std::uint64_t position, std::optional<std::uint64_t> epoch,
                          const std::string& log) {
    if ((epoch && epoch != epoch_) || log != log_) {
        samples_.clear();
        epoch_ = epoch;
        log_ = log;
        received_ = 0;
    }
    for (; !samples_.empty() && samples_.back().position > position; received_ = 0) samples_.pop_back();
    // While the position stands still, the first sample says when it was reached and the last how long it has
    // held.
    bool still = samples_.size() >= 2 && samples_.back().position == position &&
                 samples_[samples_.size() - 2].position == position;
    if (still) samples_.back().at = at;
    else samples_.push_back({at, position});
    if (samples_.size() > most_samples) samples_.pop_front();
}

void PrimaryTrack::relay(Instant at, std::uint64_t position, std::optional<std::uint64_t> epoch) {
    if (!samples_.empty()) {
        const bool further = epoch == epoch_ ? position >= samples_.back().position : epoch > epoch_;
        if (at <= samples_.back().at || !further) return;
    }
    sample(at, position, epoch, log_);
}

bool PrimaryTrack::note_received(std::uint64_t position) {
    return std::exchange(received_, std::max(received_, position)) < position;
}

std::optional<std::uint64_t> PrimaryTrack::position_at(Instant when) const {
    const auto later = std::ranges::upper_bound(samples_, when, {}, &Sample::at);
    return later == samples_.begin() ? std::nullopt : std::optional(std::prev(later)->position);
}

PositionMatch PrimaryTrack::compare(Duration timeout, const PrimaryTrack& other, Duration its_timeout) const {
    // A primary that continues to write passes one that has stopped, which proves nothing.
    constexpr Duration sampled_together = 10s;
    if (samples_.empty() || other.samples_.empty() || epoch_ != other.epoch_) return PositionMatch::unknown;
    const Sample &ours = samples_.back(), &theirs = other.samples_.back();
    const auto ours_before = position_at(theirs.at - its_timeout);
    const auto theirs_before = other.position_at(ours.at - timeout);
    if (ours_before > theirs.position || theirs_before > ours.position) return PositionMatch::contradictory;
    const bool together = std::chrono::abs(ours.at - theirs.at) <= sampled_together;
    return ours_before && theirs_before && together ? PositionMatch::consistent : PositionMatch::unknown;
}

std::optional<std::uint64_t> PrimaryTrack::minute_before(std::optional<std::uint64_t> epoch) const {
    if (epoch != epoch_) return std::nullopt;
    std::optional<std::uint64_t> position;
    for (const Sample& s : samples_)
        if (s.at + 60s <= samples_.back().at) position = s.position;
    return position;
}

std::optional<Instant> PrimaryTrack::newest() const {
    return samples_.empty() ? std::nullopt : std::optional(samples_.back().at);
}

std::optional<Lag> PrimaryTrack::behind(std::uint64_t received) const {
    if (samples_.empty()) return std::nullopt;
    const Sample& newest = samples_.back();
    Lag lag{.sampled = newest.at};
    if (received >= newest.position) return lag;
    lag.bytes = newest.position - received;
    lag.at_least = received < samples_.front().position;
    // The last moment at which the primary is known not to have been beyond `received`.
    Instant passed = samples_.front().at;
    for (auto s = samples_.rbegin(); s != samples_.rend(); ++s)
        if (s->position <= received) {
            passed = s->at;
            break;
        }
    lag.time = newest.at - passed;
    return lag;
}

void LagMemory::note(Instant at, Duration lag, Instant valid_until) {
    lags_.push_back({at, lag, valid_until});
    if (lags_.size() > most) lags_.erase(lags_.begin());
}

std::optional<Duration> LagMemory::at(Instant fault) const {
    const Entry* last = nullptr;
    for (const Entry& entry : lags_)
        if (!last || entry.at <= fault) last = &entry;
    return last && fault <= last->valid_until ? std::optional(last->lag) : std::nullopt;
}

} // namespace fairway::policies
