// The time for which signatures have to be valid.
//
// The system clock may be wrong, and a step does not tell whether it was wrong before or is wrong now. So the
// present is a span that includes every candidate: a wrong clock makes signatures longer, and not invalid.
// Any thread may use it.
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <vector>

namespace fairway::dns {

/// Seconds since 1970, both ends included.
struct TimeSpan {
    std::uint32_t earliest, latest;
};

class SigningClock {
  public:
    using Source = std::function<std::uint32_t()>; ///< seconds

    /// `wall` is the time of day, and `steady` never steps; they default to the system's. `past` is a time
    /// that is certainly over, such as that of a file, or 0.
    SigningClock(Source wall, Source steady, std::uint32_t past);

    TimeSpan present() const;

  private:
    /// A setting of the wall clock is its offset from the steady clock.
    struct Setting {
        std::int64_t offset;
        std::int64_t left_at; ///< steady time
    };
    void note(std::int64_t offset, std::int64_t steady) const;

    const Source wall_, steady_;
    std::int64_t start_offset_; ///< according to `past`
    mutable std::mutex mutex_;
    mutable std::int64_t offset_;          ///< at the last reading
    mutable std::vector<Setting> earlier_; ///< that the clock has not returned to, oldest first
};

} // namespace fairway::dns
