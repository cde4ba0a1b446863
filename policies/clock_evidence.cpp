#include "policies/clock_evidence.hpp"

#include <algorithm>
#include <vector>

namespace fairway::policies {

void ClockEvidence::add(std::span<const Observation> seen, Now now) {
    for (const Observation& o : seen) {
        if (!o.clock) continue;
        if (o.member >= told_.size()) told_.resize(std::size_t{o.member} + 1);
        told_[o.member] = Told{now.wall_at(o.ended) - *o.clock, o.ended};
    }
}

std::optional<Duration> ClockEvidence::wrong_by(Now now) const {
    std::vector<Duration> ahead;
    for (const auto& told : told_)
        if (told && now.mono - told->at < counts_for) ahead.push_back(told->ahead);
    if (ahead.empty()) return std::nullopt;
    const auto middle = ahead.begin() + static_cast<std::ptrdiff_t>(ahead.size() / 2);
    std::ranges::nth_element(ahead, middle);
    return *middle > wrong || *middle < -wrong ? std::optional(*middle) : std::nullopt;
}

} // namespace fairway::policies
