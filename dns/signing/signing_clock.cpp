#include "dns/signing/signing_clock.hpp"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <ctime>
#include <limits>

namespace fairway::dns {
namespace {

/// A smaller change of the clock is covered by the margins of a signature.
constexpr std::int64_t least_step = 300;
/// How long the time before a step remains a candidate. Alarms have reported a wrong clock by then.
constexpr std::int64_t step_memory = std::int64_t{14} * 86400;
constexpr std::size_t most_settings = 16;
/// Validators compare times that are less than 68 years apart (RFC 4034 section 3.1.5).
constexpr std::int64_t widest_span = std::int64_t{67} * 365 * 86400;

std::uint32_t clamped_time(std::int64_t seconds) {
    return static_cast<std::uint32_t>(
        std::clamp<std::int64_t>(seconds, 0, std::numeric_limits<std::uint32_t>::max()));
}

std::uint32_t system_time() {
    return clamped_time(std::chrono::system_clock::now().time_since_epoch() / std::chrono::seconds(1));
}

/// CLOCK_BOOTTIME continues while the machine is suspended.
std::uint32_t steady_time() {
    timespec t{};
    clock_gettime(CLOCK_BOOTTIME, &t);
    return clamped_time(t.tv_sec);
}

} // namespace

SigningClock::SigningClock(Source wall, Source steady, std::uint32_t past)
    : wall_(wall ? std::move(wall) : Source(system_time)),
      steady_(steady ? std::move(steady) : Source(steady_time)) {
    const std::int64_t at = steady_();
    offset_ = wall_() - at;
    start_offset_ = past != 0 ? past - at : offset_;
}

/// A step back to an earlier setting is a correction: the settings since then were wrong.
void SigningClock::note(std::int64_t offset, std::int64_t steady) const {
    const auto agrees = [&](const Setting& s) { return std::abs(s.offset - offset) < least_step; };
    if (const Setting last{offset_, steady}; !agrees(last)) {
        const auto corrected = std::ranges::find_if(earlier_, agrees);
        if (corrected != earlier_.end()) earlier_.erase(corrected, earlier_.end());
        else if (earlier_.size() < most_settings) earlier_.push_back(last);
    }
    offset_ = offset;
    std::erase_if(earlier_, [&](const Setting& s) { return steady - s.left_at > step_memory; });
}

TimeSpan SigningClock::present() const {
    const std::scoped_lock hold(mutex_);
    const std::int64_t steady = steady_();
    note(wall_() - steady, steady);
    std::int64_t least = std::min(offset_, start_offset_);
    std::int64_t most = std::max(offset_, start_offset_);
    for (const Setting& s : earlier_) {
        least = std::min(least, s.offset);
        most = std::max(most, s.offset);
    }
    most = std::min(most, start_offset_ + widest_span);
    least = std::max(least, most - widest_span);
    return {clamped_time(steady + least), clamped_time(steady + most)};
}

} // namespace fairway::dns
