#include "policies/health/responses.hpp"

#include "policies/health/member.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Beyond this number the two oldest gaps become one, which errs on the side of a longer silence.
constexpr std::size_t most_gaps = 8;

/// Two responses that are further apart have a gap between them.
Duration longest_probe_gap(const Check& check) {
    const auto* push = std::get_if<PushCheck>(&check.kind);
    return push ? push->ttl : believed_for(check.timing);
}

} // namespace

Gaps intersection(const Gaps& a, const Gaps& b) {
    Gaps common;
    for (const Gap& x : a)
        for (const Gap& y : b) {
            const Gap overlap{std::max(x.begin, y.begin), std::min(x.end, y.end)};
            if (overlap.begin < overlap.end) common.push_back(overlap);
        }
    return common;
}

bool proves_response(const Observation& seen, const Check& check) {
    const bool indirect =
        std::holds_alternative<ExecCheck>(check.kind) || std::holds_alternative<PrometheusCheck>(check.kind);
    return indirect ? seen.outcome == Outcome::pass || seen.outcome == Outcome::degraded : seen.heard();
}

void Responses::note(Instant at, const Check& check) {
    if (!first_) first_ = last_ = at;
    if (at - last_ > longest_probe_gap(check)) {
        Gaps& ended = ended_.edit();
        ended.push_back({last_, at});
        if (ended.size() > most_gaps) {
            ended[1].begin = ended[0].begin;
            ended.erase(ended.begin());
        }
    }
    last_ = std::max(last_, at);
}

Gaps Responses::gaps(Instant since, Instant now, const Check& check) const {
    Gaps all{{Instant::min(), first_.value_or(now)}};
    all.insert(all.end(), ended_->begin(), ended_->end());
    if (first_ && now - last_ > longest_probe_gap(check)) all.push_back({last_, now});
    return intersection(all, {{since, now}});
}

Duration Responses::covered(Instant since, Instant until, const Check& check) const {
    const Instant end = std::min(until, last_);
    if (!first_ || end <= since) return {};
    Duration total = end - since;
    for (const Gap& gap : gaps(since, end, check)) total -= gap.end - gap.begin;
    return total;
}

} // namespace fairway::policies
