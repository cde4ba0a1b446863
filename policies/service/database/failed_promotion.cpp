#include "policies/service/database/failed_promotion.hpp"

#include "config/sentence.hpp"
#include "policies/report/alarms.hpp"
#include "policies/service/database/offered_commands.hpp"
#include "policies/service/database/switch_end.hpp"
#include "policies/service/service.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// A server may complete its promotion after the switch has ended, and each node sees that by its own probes.
constexpr Duration late_promotion_awaited_for = 10min;

bool has_promotion(const SwitchEnd& end) { return !end.of_rejoin && (end.done || end.promotion_begun); }

bool follows_site(const ServiceState& s, EndpointIndex e) { return s.followed && s.followed->endpoint == e; }

std::optional<FailedPromotion> failed_promotion_of(const SwitchEnd& end, const ServiceContext& c) {
    const auto to = c.endpoint_in(end.to);
    if (!to || end.promote_error.empty() || end.aborted || !c.service.follows_primary()) return std::nullopt;
    return FailedPromotion{.switch_id = end.id,
                           .started = end.started,
                           .from = c.endpoint_in(end.from).value_or(no_endpoint),
                           .to = *to,
                           .error = end.promote_error,
                           .since = std::min(c.now.at(end.at), c.now.mono),
                           .awaited_until = c.now.mono + late_promotion_awaited_for};
}

std::string how_to_complete(const FailedPromotion& failed, const ServiceContext& c) {
    const auto hook = c.service.hooks.find(Hook::Step::promote);
    if (hook == c.service.hooks.end()) return "Complete its steps manually.";
    if (hook->second.exec.empty()) return "Correct the cause, and repeat the request of the promote hook.";
    std::vector<std::string> words{"FAIRWAY_STEP=promote", "FAIRWAY_ID=" + failed.switch_id,
                                   "FAIRWAY_SERVICE=" + c.service.name.to_string(),
                                   "FAIRWAY_FROM=" +
                                       (failed.from == no_endpoint ? "" : c.datacenter(failed.from)),
                                   "FAIRWAY_TO=" + c.datacenter(failed.to)};
    std::ranges::copy(hook->second.environment, std::back_inserter(words));
    std::ranges::copy(hook->second.exec, std::back_inserter(words));
    std::string command = "env";
    for (const std::string& word : words) command += " " + shell_word(word);
    // The arguments may contain secrets, which not every reader gets.
    return "Correct the cause, and run the promote hook as the daemon's user" +
           foreign_text(": `" + command + "`") + ".";
}

} // namespace

void note_promotion_result(ServiceState& s, const ServiceContext& c, const SwitchEnd& end) {
    if (!has_promotion(end)) return;
    // A switch that has not moved the primary does not repair it.
    if (!end.done && s.failed_promotion && follows_site(s, s.failed_promotion->to)) return;
    s.failed_promotion = failed_promotion_of(end, c);
}

void adopt_promotion_result(ServiceState& s, const ServiceContext& c) {
    const auto is_recorded = [&](const SwitchEnd& end) {
        return s.failed_promotion && s.failed_promotion->switch_id == end.id &&
               s.failed_promotion->started == end.started;
    };
    const auto latest = std::find_if(s.history.ends.rbegin(), s.history.ends.rend(), has_promotion);
    if (latest != s.history.ends.rend() && !is_recorded(*latest)) note_promotion_result(s, c, *latest);
    for (const SwitchEnd& end : s.history.ends)
        if (end.of_rejoin && end.aborted && is_recorded(end)) s.failed_promotion.reset();
}

void end_failed_promotion(ServiceState& s, const ServiceContext& c, std::string why) {
    // Other nodes receive it as the end of a rejoin that has no instance.
    s.history.untold.push_back({.id = s.failed_promotion->switch_id,
                                .to = c.datacenter(s.failed_promotion->to),
                                .reason = std::move(why),
                                .aborted = true,
                                .of_rejoin = true,
                                .started = s.failed_promotion->started,
                                .at = c.now.wall});
    s.failed_promotion.reset();
}

void review_failed_promotion(Turn& t) {
    auto& failed = t.s.failed_promotion;
    if (!failed) return;
    if (follows_site(t.s, failed->to)) return failed->awaited_until.reset();
    if (t.c.now.mono < failed->awaited_until) return t.due(*failed->awaited_until);
    if (failed->awaited_until) failed.reset();
    else end_failed_promotion(t.s, t.c, "the primary has moved since the failed promotion");
}

std::optional<Alarm> failed_promotion_alarm(const ServiceState& s, const ServiceContext& c) {
    const auto& w = s.running;
    const bool is_open = w && !w->promote_error.empty() && w->step() >= SwitchStep::await_role;
    const auto failed = is_open ? failed_promotion_of(end_of(*w, "", w->stepped.value_or(w->started)), c)
                                : s.failed_promotion;
    if (!failed || !follows_site(s, failed->to)) return std::nullopt;
    const std::string& site = c.datacenter(failed->to);
    std::string text = "The database in " + site + " is the primary, but writes may fail there.";
    add_sentence(text, failed->error);
    add_sentence(text, how_to_complete(*failed, c));
    const Offer end{"When writes work, end this alarm", command_text(Abort{c.service.title(), true}, s, c),
                    true};
    return make_alarm(AlarmId::promote_failed, {text, {end}}, failed->since, c.service.title(), site);
}

} // namespace fairway::policies
