#include "policies/health/failure_rate.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// A window seldom holds a multiple of three probes, so exactly a third may be counted as a little less.
constexpr double high_failure_rate = 0.3, normal_failure_rate = 0.2;

} // namespace

void FailureRate::add(bool failed, Instant at) {
    const Duration slice = window / static_cast<int>(slices_.size());
    if (first_ == Instant{} || at - newest_ >= window) {
        *this = {};
        first_ = newest_ = at;
    }
    for (; at - newest_ >= slice; newest_ += slice) {
        std::shift_left(slices_.begin(), slices_.end(), 1);
        slices_.back() = {};
    }
    ++slices_.back().probes;
    if (failed) ++slices_.back().failures;
    if (high_since_ && share() < normal_failure_rate) high_since_.reset();
    else if (!high_since_ && failed && at - first_ >= window && share() >= high_failure_rate)
        high_since_ = at;
}

unsigned FailureRate::probes() const {
    unsigned all = 0;
    for (const Slice& s : slices_) all += s.probes;
    return all;
}

double FailureRate::share() const {
    double probes = 0, failures = 0;
    for (const Slice& s : slices_) probes += s.probes, failures += s.failures;
    return failures / std::max(probes, 1.0);
}

} // namespace fairway::policies
