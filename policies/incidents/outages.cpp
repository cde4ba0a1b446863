#include "policies/incidents/outages.hpp"

#include "config/sentence.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace fairway::policies {

namespace {

WallTime end_of_outage(const ServiceOutage& o) {
    return o.end == ServiceOutage::End::open ? WallTime::max() : o.ended;
}

} // namespace

bool overlap(const ServiceOutage& a, const ServiceOutage& b) {
    return a.began <= end_of_outage(b) && b.began <= end_of_outage(a);
}

ServiceOutage combined(const ServiceOutage& a, const ServiceOutage& b) {
    const auto order = [](const ServiceOutage& o) {
        return std::tuple(end_of_outage(o), o.end, o.to, o.cause);
    };
    const ServiceOutage &last = order(a) > order(b) ? a : b, &other = &last == &a ? b : a;
    ServiceOutage both = last;
    both.began = std::min(a.began, b.began);
    both.partial &= other.partial;
    both.planned |= other.planned;
    both.spans_restart |= other.spans_restart;
    if (last.end != ServiceOutage::End::failed_over || other.end != last.end) return both;
    both.ttl = std::max(last.ttl, other.ttl - (last.ended - other.ended));
    both.data_loss = std::max(last.data_loss, other.data_loss);
    return both;
}

void OutageTracker::resume(ServiceOutage outage, Now now) {
    Tracked& t = services_[outage.service];
    t.began = t.last_failing = now.at(outage.began);
    t.cached_until = now.mono + outage.ttl;
    t.reported = true;
    outage.spans_restart = true;
    t.open = std::move(outage);
}

/// Opens or updates the outage, and returns whether the published answer fails.
bool OutageTracker::note_failure(Tracked& t, const ClientView& view, Now now) {
    const ClientView::Site* failed = nullptr;
    std::optional<Instant> since = t.no_answer;
    bool some_work = false;
    for (const ClientView::Site& site : view.sites) {
        const auto answered = t.answer.find(site.datacenter);
        if (answered == t.answer.end()) continue;
        some_work |= !site.failing_since;
        if (!site.failing_since) continue;
        const Instant start = std::max(*site.failing_since, answered->second);
        if (since && *since <= start) continue;
        since = start;
        failed = &site;
    }
    if (!since) return false;
    if (!t.open) {
        t.began = std::min(std::max(*since, t.previous_end), now.mono);
        t.reported = false;
        t.unobserved_writes = Unobserved::none;
        t.open = ServiceOutage{.service = view.service,
                               .datacenter = failed ? failed->datacenter : "",
                               .cause = failed ? failed->cause : ServiceOutage::Cause::no_answer,
                               .ttl = t.ttl,
                               .objectives = view.objectives,
                               .has_database = view.has_database,
                               .partial = true,
                               .planned = view.switchover,
                               .drill = failed && failed->simulated};
    }
    ServiceOutage& o = *t.open;
    t.last_failing = now.mono;
    if (failed) t.unobserved_writes = std::max(t.unobserved_writes, failed->unobserved_writes);
    if (o.partial && !some_work) o.partial = t.reported = false;
    if (o.drill && view.needs_hooks && !o.needs_hooks) o.needs_hooks = true, t.reported = false;
    if (failed && failed->data_loss && !o.data_loss) o.data_loss = failed->data_loss, t.reported = false;
    return true;
}

ServiceOutage OutageTracker::close(Tracked& t, ServiceOutage::End end, Instant at, Now now) {
    ServiceOutage o = *std::exchange(t.open, std::nullopt);
    o.began = now.wall_at(t.began);
    o.ended = now.wall_at(at);
    o.end = end;
    o.ttl = end == ServiceOutage::End::failed_over ? std::max(t.cached_until - at, Duration{}) : Duration{};
    if (end == ServiceOutage::End::recovered) o.data_loss = Duration{};
    else if (end != ServiceOutage::End::failed_over) o.data_loss.reset();
    t.previous_end = at;
    return o;
}

ServiceOutage OutageTracker::close_working(Tracked& t, const ClientView& view, Now now) {
    const auto site = std::ranges::find(view.sites, t.open->datacenter, &ClientView::Site::datacenter);
    const bool stayed = site != view.sites.end() && t.answer.contains(site->datacenter);
    ServiceOutage o = stayed ? close(t, ServiceOutage::End::recovered,
                                     std::min(std::max(site->passing_since, t.last_failing), now.mono), now)
                             : close(t, ServiceOutage::End::failed_over, now.mono, now);
    std::vector<std::string> names;
    for (const auto& [name, since] : t.answer) names.push_back(name);
    o.to = listed(names);
    if (stayed || o.drill || !o.has_database) return o;
    t.uncounted = o;
    std::optional<Duration>& bound = t.uncounted->data_loss;
    if (t.unobserved_writes == Unobserved::without_end) bound.reset();
    if (bound) *bound += view.unsampled;
    if (bound && t.unobserved_writes == Unobserved::until_fence) *bound += o.ended - o.began;
    if (t.unobserved_writes != Unobserved::none) o.data_loss.reset();
    return o;
}

/// The last outage once more, when the rejoin hook has reported what it has lost.
std::optional<ServiceOutage> OutageTracker::count_loss(Tracked& t, const ClientView& view) {
    const auto& lost = view.lost_writes;
    if (!t.uncounted || !lost || lost->datacenter != t.uncounted->datacenter || lost->at < t.uncounted->began)
        return std::nullopt;
    ServiceOutage o = *std::exchange(t.uncounted, std::nullopt);
    if (lost->possible()) return o;
    if (t.unobserved_writes == Unobserved::none) return std::nullopt; // the measured lag stands
    o.data_loss = Duration{};
    return o;
}

OutageTracker::Changes OutageTracker::conclude(Tracked& t, const ClientView& view, Now now) {
    const auto any_answered = [&](bool ClientView::Site::*property) {
        return std::ranges::any_of(view.sites, [&](const ClientView::Site& site) {
            return site.*property && t.answer.contains(site.datacenter);
        });
    };
    Changes changes;
    const bool fails = note_failure(t, view, now);
    if (t.open && !fails && !any_answered(&ClientView::Site::undecided))
        changes.push_back(close_working(t, view, now));
    if (auto counted = count_loss(t, view)) changes.push_back(std::move(*counted));
    if (t.open && !std::exchange(t.reported, true)) {
        t.open->began = now.wall_at(t.began);
        changes.push_back(*t.open);
    }
    const bool awaits_count = t.uncounted && t.unobserved_writes != Unobserved::none;
    if (t.open || awaits_count || any_answered(&ClientView::Site::unhealthy)) watched_.insert(view.service);
    else watched_.erase(view.service);
    return changes;
}

OutageTracker::Changes OutageTracker::published(const ClientView& view, Now now) {
    if (view.undecided) return {};
    Tracked& t = services_[view.service];
    // A verdict and the answer that follows from it usually arrive together.
    note_failure(t, view, now);
    if (std::exchange(t.published, true)) t.cached_until = std::max(t.cached_until, now.mono + t.ttl);
    t.ttl = view.ttl;
    const auto before = std::exchange(t.answer, {});
    for (const ClientView::Site& site : view.sites)
        if (site.answered)
            t.answer[site.datacenter] =
                before.contains(site.datacenter) ? before.at(site.datacenter) : now.mono;
    t.no_answer = view.no_answer ? std::optional(t.no_answer.value_or(now.mono)) : std::nullopt;
    return conclude(t, view, now);
}

OutageTracker::Changes OutageTracker::review(const ClientView& view, Now now) {
    const auto found = services_.find(view.service);
    if (found == services_.end() || !found->second.published) return {};
    Tracked& t = found->second;
    // The sites behind a frozen answer of `on_all_down: all` may fail and recover without a new answer.
    if (t.answer.empty() && std::ranges::none_of(view.sites, &ClientView::Site::answered))
        t.no_answer = view.no_answer ? std::optional(t.no_answer.value_or(now.mono)) : std::nullopt;
    return conclude(t, view, now);
}

OutageTracker::Changes OutageTracker::retain(const std::function<bool(const std::string&)>& is_configured,
                                             Now now) {
    Changes changes;
    for (auto at = services_.begin(); at != services_.end();) {
        if (is_configured(at->first)) {
            ++at;
            continue;
        }
        if (at->second.open) changes.push_back(close(at->second, ServiceOutage::End::removed, now.mono, now));
        watched_.erase(at->first);
        at = services_.erase(at);
    }
    return changes;
}

OutageTracker::Changes OutageTracker::end_drill(Now now) {
    Changes changes;
    for (auto& [name, t] : services_)
        if (t.open && t.open->drill)
            changes.push_back(close(t, ServiceOutage::End::drill_ended, now.mono, now));
    return changes;
}

std::vector<std::string> OutageTracker::served_from(const std::string& datacenter) const {
    std::vector<std::string> names;
    for (const auto& [name, t] : services_)
        if (!t.open && t.answer.contains(datacenter)) names.push_back(name);
    return names;
}

} // namespace fairway::policies
