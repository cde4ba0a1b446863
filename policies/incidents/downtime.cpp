#include "policies/incidents/downtime.hpp"

#include "config/counted.hpp"
#include "config/sentence.hpp"

#include <algorithm>
#include <tuple>

namespace fairway::policies {

namespace {

/// If `achieved` is not `complete`, it is a lower bound.
Achievement compare_objective(std::optional<Duration> objective, std::optional<Duration> achieved,
                              bool complete) {
    using enum Achievement::Status;
    const auto status = !objective                          ? no_objective
                        : achieved && *achieved > objective ? missed
                        : achieved && complete              ? met
                                                            : unknown;
    return {objective, achieved, status};
}

Achievement worse_achievement(const Achievement& a, const Achievement& b) {
    const auto rank = [](const Achievement& x) { return std::tuple(x.status, !x.achieved, x.achieved); };
    return rank(b) >= rank(a) ? b : a;
}

/// "a, b, c and 7 more".
std::string first_names(std::span<const std::string> names) {
    constexpr std::size_t shown = 3;
    std::vector<std::string> some(names.begin(), names.end());
    if (some.size() > shown + 1) {
        some.resize(shown);
        some.push_back(std::to_string(names.size() - shown) + " more");
    }
    return listed(some);
}

} // namespace

void Downtime::add(const ServiceOutage& o, WallTime since, WallTime until, WallTime now) {
    const bool is_open = o.end == ServiceOutage::End::open;
    const bool restored = o.end == ServiceOutage::End::failed_over || o.end == ServiceOutage::End::recovered;
    const WallTime end = std::max(is_open ? now : o.ended, o.began);
    const Duration tail = restored ? o.ttl : Duration{};
    total += std::max<Duration>(std::min(end, until) - std::max(o.began, since), Duration{});
    ttl = std::max(ttl, tail);
    const Achievement time = compare_objective(o.objectives.rto, end - o.began + tail, restored);
    rto = outages == 0 ? time : worse_achievement(rto, time);
    if (o.has_database) {
        const Achievement data =
            compare_objective(o.objectives.rpo, restored ? o.data_loss : std::nullopt, true);
        rpo = rpo ? worse_achievement(*rpo, data) : data;
    }
    ++outages;
    partial &= o.partial;
    open |= is_open;
    spans_restart |= o.spans_restart;
}

DrillVerdict judge_drill(const DrillReport& drill, const DrillEvidence& evidence) {
    if (evidence.interrupted)
        return {false, "A real failure ended the drill early. " + as_sentence(drill.ended)};
    if (!evidence.observed && evidence.outages.empty())
        return {false, "The drill expired while fairwayd was stopped, before any service had failed over."};
    std::vector<std::string> stayed(evidence.unmoved.begin(), evidence.unmoved.end());
    std::vector<std::string> moved, untested, slow, lossy, unmeasured;
    for (const ServiceOutage& o : evidence.outages) {
        if (o.end == ServiceOutage::End::removed) continue;
        if (o.end != ServiceOutage::End::failed_over) {
            (o.needs_hooks ? untested : stayed).push_back(o.service);
            continue;
        }
        Downtime d;
        d.add(o, o.began, o.ended, o.ended);
        moved.push_back(o.service);
        if (d.rto.status == Achievement::Status::missed) slow.push_back(o.service);
        if (d.rpo && d.rpo->status == Achievement::Status::missed) lossy.push_back(o.service);
        if (d.rpo && d.rpo->status == Achievement::Status::unknown) unmeasured.push_back(o.service);
    }
    std::string text;
    const auto add = [&](const std::string& what, const std::vector<std::string>& names) {
        if (!names.empty()) text += (text.empty() ? "" : " ") + what + ": " + first_names(names) + ".";
    };
    add("Still served from " + drill.datacenter + " when the drill ended", stayed);
    add("RTO missed", slow);
    add("RPO missed", lossy);
    add("RPO not verified, because the replication lag was unknown", unmeasured);
    const bool passed = text.empty() && (!moved.empty() || untested.empty());
    if (text.empty())
        text = !moved.empty()
                   ? counted(moved.size(), "service") + " failed over, and no objective was missed."
               : untested.empty() ? "No service was served from " + drill.datacenter + "."
                                  : "No service failed over.";
    add("Not tested without --with-hooks", untested);
    return {passed, text};
}

} // namespace fairway::policies
