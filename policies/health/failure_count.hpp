// How many of a target's last probes have failed, apart from its outages (L2a).
#pragma once

#include "config/check.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <optional>

namespace fairway::policies {

class FailureCount {
  public:
    static constexpr unsigned window = 30;

    unsigned value() const { return static_cast<unsigned>(std::popcount(history_)); }
    /// Includes the present row of failures, which may still become an outage.
    unsigned with_row() const {
        FailureCount ended = *this;
        ended.end_row();
        return ended.value();
    }
    bool has_just_failed() const { return row_ > 0 || (history_ & 1) != 0; }
    /// It has passed `rise` probes since its last outage, in a row or not.
    bool is_working() const { return passes_needed_ == 0; }

    /// A pass ends a row of failures, which then counts as at most two: one restart is no rate of failures.
    /// Returns whether it has counted one.
    bool note_pass() {
        const bool ends_row = row_ > 0;
        end_row();
        add(false);
        in_outage_ = false;
        if (passes_needed_ > 0) --passes_needed_;
        return ends_row;
    }
    void note_failure() { row_ = in_outage_ ? 0 : std::min<std::uint8_t>(row_ + 1, 2); }
    /// The present row of failures has made the target unhealthy, or would have.
    void note_outage(unsigned rise) {
        row_ = 0;
        in_outage_ = true;
        passes_needed_ = static_cast<std::uint8_t>(rise);
    }
    /// Counts a probe that is not part of a row.
    void add(bool failed) { history_ = (history_ << 1 | (failed ? 1 : 0)) & ((1U << window) - 1); }

  private:
    void end_row() {
        for (; row_ > 0; --row_) add(true);
    }

    std::uint32_t history_ = 0; ///< The lowest bit is the newest probe.
    std::uint8_t row_ = 0, passes_needed_ = 0;
    bool in_outage_ = false;
};

/// `max_failure_rate: 100%` keeps a target in rotation whatever its count is.
inline bool limits_failures(const Check& check) { return check.max_failure_rate != 1.0; }

/// The count that `max_failure_rate` stands for. Where that key is off, alarms use its default.
inline unsigned failure_limit(const Check& check) {
    constexpr double default_rate = 0.2, rounding = 1e-9;
    const double rate = limits_failures(check) ? check.max_failure_rate.value_or(default_rate) : default_rate;
    return static_cast<unsigned>(std::ceil(rate * FailureCount::window - rounding));
}

/// Whether the count of a target stays at its limit, which raises an alarm.
class PersistentErrors {
  public:
    static constexpr Duration begins_after = 30s, ends_after = 5min;

    std::optional<Instant> since() const { return persistent_ ? reached_ : std::nullopt; }
    bool is_watching() const { return reached_.has_value(); }

    void note(bool at_limit, Instant now) {
        if (at_limit) {
            reached_ = reached_.value_or(now);
            last_ = now;
            persistent_ |= now - *reached_ >= begins_after;
        } else if (!persistent_ || now - last_ >= ends_after) {
            *this = {};
        }
    }

  private:
    std::optional<Instant> reached_;
    Instant last_{};
    bool persistent_ = false;
};

} // namespace fairway::policies
