#include "policies/service/database/switch_end.hpp"

#include "config/fingerprint.hpp"
#include "config/sentence.hpp"
#include "policies/service/database/database.hpp"
#include "policies/service/database/shared_claim.hpp"

#include <algorithm>
#include <tuple>

namespace fairway::policies {

namespace {

constexpr std::size_t ends_kept = 16, longest_trail = 24, longest_line = 300;

/// The primary has changed since the switch began, and not by its own promotion or rollback.
bool is_overtaken(const Switch& w, const ServiceState& s, const ServiceContext& c) {
    if (w.overtaken) return true;
    if (!s.followed || w.rolled_back() || c.datacenter(s.followed->endpoint) != w.from) return false;
    return (w.term && round_of(s.reign.term) > round_of(*w.term)) || (w.epoch && s.followed->epoch > w.epoch);
}

} // namespace

void note_origin(Switch& w, const ServiceState& s, const ServiceContext& c) {
    if (c.service.follows_primary() && s.followed) w.epoch = s.followed->epoch;
    if (!c.votes) return;
    w.term = s.reign.term;
    TextHash hash;
    hash.add(c.model.node.name).add(w.id).add(fairway::to_string(c.now.wall));
    w.instance = hash.add(std::to_string(c.now.mono.time_since_epoch().count())).hex();
}

void add_to_trail(Switch& w, std::string_view node, const std::string& what, WallTime now) {
    if (node.empty()) return;
    if (w.trail.size() >= longest_trail) w.trail.erase(w.trail.begin() + longest_trail / 2);
    w.trail.push_back(fairway::to_string(now) + " " + std::string(node) + ": " +
                      what.substr(0, longest_line));
}

SwitchEnd end_of(const Switch& w, std::string reason, WallTime now) {
    return {.id = w.id,
            .to = w.to,
            .cause = w.origin.cause,
            .done = w.step() == SwitchStep::done,
            .reason = std::move(reason),
            .instance = w.instance,
            .from = w.from,
            .began_for = w.origin.reason,
            .fence_begun = w.fence.begun(),
            .promotion_begun = w.promotion_begun(),
            .progress = w.progress,
            .started = w.started,
            .at = now,
            .trail = w.trail,
            .unfenced = w.step() == SwitchStep::done && !fence_text(w).empty(),
            .powered_off = w.fence.powered_off,
            .no_loss = w.no_loss(),
            .promote_error = w.promote_error,
            .automatic = w.origin.is_automatic() && (w.fence.begun() || w.promotion_begun()),
            .undone = w.fence.state == Fence::State::undone,
            .target_unhealthy = w.rollback() && w.rollback()->target_unhealthy};
}

void SwitchHistory::remember_end(const SwitchEnd& end, Now now) {
    if (end.automatic) failed_over = std::max(failed_over, std::optional(std::min(now.mono, now.at(end.at))));
    if (end.undone || (end.done && !end.of_rejoin)) unproven = end.undone;
    if (!end.undone) return;
    turned_back = end.reason;
    target_unhealthy = end.target_unhealthy;
}

bool left_unfenced(const ServiceState& s, const std::string& datacenter) {
    const auto last = std::find_if(s.history.ends.rbegin(), s.history.ends.rend(), [&](const SwitchEnd& end) {
        return end.done && !end.of_rejoin && (end.from == datacenter || end.to == datacenter);
    });
    return last != s.history.ends.rend() && last->from == datacenter && last->unfenced;
}

void note_end(ServiceState& s, const ServiceContext& c, SwitchEnd end) {
    note_promotion_result(s, c, end);
    if (c.service.follows_primary()) s.history.remember_end(end, c.now);
    const bool requested = end.cause >= SwitchCause::requested_failover;
    if (end.done || end.aborted || requested || !end.trail.empty()) s.history.untold.push_back(end);
    s.history.last = std::make_shared<SwitchEnd>(std::move(end));
}

bool keep_end(std::vector<SwitchEnd>& ends, SwitchEnd end) {
    const auto key = [](const SwitchEnd& e) { return std::tie(e.serial, e.node); };
    const auto at = std::ranges::lower_bound(ends, key(end), {}, key);
    if (at != ends.end() && key(*at) == key(end)) return false;
    if (ends.size() >= ends_kept && at == ends.begin()) return false;
    ends.insert(at, std::move(end));
    if (ends.size() > ends_kept) ends.erase(ends.begin());
    return true;
}

const SwitchEnd* ended_by(const Switch& w, const ServiceState& s) {
    const auto found = std::ranges::find_if(s.history.ends, [&](const SwitchEnd& end) {
        // An outdated copy may have lapsed on a node that was cut off. That must not abandon a fenced
        // primary.
        const bool further = std::tuple(w.progress, w.fence.begun(), w.promotion_begun()) >
                             std::tuple(end.progress, end.fence_begun, end.promotion_begun);
        return !end.of_rejoin && !w.instance.empty() && end.instance == w.instance &&
               (end.done || end.aborted || !further);
    });
    return found == s.history.ends.end() ? nullptr : &*found;
}

bool has_ended(const Rejoin& rejoin, const ServiceState& s) {
    return !rejoin.instance.empty() && std::ranges::any_of(s.history.ends, [&](const SwitchEnd& end) {
        return end.of_rejoin && end.instance == rejoin.instance;
    });
}

bool is_outdated(const Switch& w, const Switch& other) {
    return !w.instance.empty() && w.instance == other.instance && w.progress < other.progress;
}

bool is_outdated(const Switch& w, const ServiceContext& c) {
    if (!c.votes || c.operations->switches.empty()) return false;
    const auto other = c.operations->switches.find(c.service.title());
    return other != c.operations->switches.end() && is_outdated(w, other->second.is);
}

std::string void_reason(const Switch& w, const ServiceState& s, const ServiceContext& c) {
    // An heir records the end under its own title.
    for (const ServiceState* initiator :
         w.instance.empty() ? std::vector<const ServiceState*>() : initiators_of(s, c))
        if (const SwitchEnd* end = ended_by(w, *initiator))
            return "the switch has ended on " + end->node + ": " + end->reason;
    if (!is_overtaken(w, s, c)) return {};
    return s.followed ? "the primary in " + w.from + " has changed since the switch began"
                      : "another name server has moved the service meanwhile";
}

void drop_void_switch(Turn& t) {
    if (!t.s.running || t.s.running.hook_running()) return;
    const Switch& w = *t.s.running;
    std::string why = void_reason(w, t.s, t.c);
    if (why.empty() && !is_outdated(w, t.c)) return;
    Transition& said = t.say(Change::switch_obsolete, Severity::info,
                             why.empty() ? "another name server has continued the switch" : why);
    said.subject = w.id;
    said.from = w.from;
    said.to = said.datacenter = w.to;
    if (const SwitchEnd* end = ended_by(w, t.s)) t.s.history.last = std::make_shared<SwitchEnd>(*end);
    else if (!why.empty()) note_end(t.s, t.c, end_of(w, std::move(why), t.c.now.wall));
    t.s.running.end();
}

std::string account_of(const SwitchEnd& end) {
    if (end.of_rejoin)
        return "after switch " + end.id + ", " + fairway::to_string(end.at) + " " + end.node + ": " +
               end.reason;
    std::string text = "switch " + end.id + " began at " + fairway::to_string(end.started) + ": " +
                       as_sentence(end.began_for);
    for (const std::string& line : end.trail) text += " " + line + (line.ends_with('.') ? "" : ".");
    return text + " " + fairway::to_string(end.at) + " " + end.node + ": " + end.reason;
}

} // namespace fairway::policies
