// The shares in `status`, and those that `--dry-run`, `what-if` or a command's own output announce, are the
// shares of the A and AAAA answers.
#include "policies/service/overrides/rules.hpp"
#include "policies/service/overrides/steering.hpp"
#include "tests/sim/swarm/judges.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

using policies::Override;

namespace {

/// Messages round to whole percents.
constexpr double rounding = 0.0101;

std::map<std::string, double> load_limits(const policies::ServiceReport& service) {
    std::map<std::string, double> limits;
    for (const policies::EndpointReport& e : service.endpoints)
        if (e.limit < 1) limits[e.datacenter] = e.limit;
    return limits;
}

} // namespace

void PreviewJudge::compare(const Subject& s, Shares announced, const std::string& by, double tolerance) {
    if (falsify) falsify(announced, by);
    ++stage_.counts["Preview: " + by];
    const std::string text = by + " announces " + to_string(announced) + ", and " + s.answers();
    if (!same_shares(announced, s.served.chosen, tolerance)) return stage_.violated("Preview", text);
    const bool by_place =
        std::holds_alternative<Latency>(s.service.policy) || std::holds_alternative<Geo>(s.service.policy);
    for (const Family family : {Family::v4, Family::v6}) {
        const std::size_t f = family == Family::v6 ? 1 : 0;
        if (s.service.family && s.service.family != family) continue;
        for (std::size_t site = 0; site < stage_.setup.sites; ++site) {
            const double own = s.served.chosen[site] - s.served.lacking[f][site];
            if (s.served.lacking[f][site] > 0) stage_.excused(Excuse::empty_family);
            if (s.served.answered[f][site] <= own + 1e-6) continue;
            bool lacks_ipv4 = s.served.lacking[0] != Shares{};
            for (std::size_t other = 0; other < stage_.setup.sites; ++other)
                lacks_ipv4 |= s.served.lacking[1][other] > 0 &&
                              !s.truth(other).healthy.held_for(stage_.now(), 1min) &&
                              s.truth(other).ever_unhealthy;
            lacks_ipv4 |=
                stage_.network.within(stage_.now(), 1min) || s.server.blind.within(stage_.now(), 1min);
            if (by_place || (lacks_ipv4 && std::holds_alternative<Sticky>(s.service.policy)))
                stage_.excused(Excuse::borrowed_family);
            else
                stage_.violated("Preview", text + (f == 1 ? ", with AAAA " : ", with A ") +
                                               to_string(s.served.answered[f]));
        }
    }
}

void PreviewJudge::audit(const Subject& s, const policies::ServiceReport& report) {
    // The report is ahead of an answer that waits for the disk.
    if (s.served.undecided || report.awaited || s.server.impaired.within(stage_.now(), 1s)) return;
    if (stage_.story.clock(s.server.name).mono - report.since < 1s) return;
    Shares shares{};
    for (const policies::EndpointReport& e : report.endpoints) shares[stage_.site_of(e.datacenter)] = e.share;
    compare(s, shares, "status", 0.002);
}

void PreviewJudge::before(Server& server) {
    ++commands_;
    before_ = server.served;
    if (std::ranges::none_of(stage_.setup.services, &DrawnService::reports_load)) return;
    const policies::Report report = stage_.report(server);
    for (const policies::ServiceReport& service : report.services)
        limits_[server.name + service.name] = load_limits(service);
}

/// Judges the services of the server later, unless something else has happened by then.
void PreviewJudge::expect(const std::string& server, Duration later,
                          std::function<void(const Subject&)> judge) {
    stage_.after(later, [this, server, judge = std::move(judge), since = stage_.now(), commands = commands_] {
        Server& s = stage_.servers.at(server);
        if (stage_.changed > since || commands_ != commands || !stage_.story.controller(server) ||
            !stage_.sees_clearly(s, stage_.now() - since + 20s))
            return;
        for (const Subject& subject : subjects_of(stage_, s)) judge(subject);
    });
}

/// Something other than weights and partial drains has a say in the shares.
bool PreviewJudge::is_adjusted(const Subject& s) {
    if (s.frozen()) return stage_.excused(Excuse::frozen_share);
    const policies::Report report = stage_.report(s.server);
    const Duration ramp = static_cast<int>(s.service.ramp.steps.size()) * s.service.ramp.hold;
    for (const policies::EndpointReport& e : report_of(report, s.title()).endpoints) {
        const Truth& t = s.truth(stage_.site_of(e.datacenter));
        const bool counts =
            !(s.service.family && e.addresses.empty()) && e.reason.find("weight") == e.reason.npos;
        if (!t.healthy.held_for(stage_.now(), stage_.setup.rise() + stage_.setup.timing.hold_down) ||
            e.suppressed || s.excluded(stage_.site_of(e.datacenter)) || (!e.fit && counts) ||
            (s.service.group && !e.in_plan))
            return stage_.excused(Excuse::unhealthy_share);
        if (ramp > 0s && report.at.mono - e.since < ramp + 5s) return stage_.excused(Excuse::adjusted_share);
    }
    if (load_limits(report_of(report, s.title())) != limits_[s.server.name + s.title()])
        return stage_.excused(Excuse::adjusted_share);
    return false;
}

/// "the traffic of s0 goes from east 50%, west 50% to east 90%, west 10%", or "... weights: east 50%, ...".
void PreviewJudge::judge_weights(const Subject& s, const std::string& message) {
    if (std::holds_alternative<Geo>(s.service.policy))
        return; // They divide only the traffic of its branches.
    if (is_adjusted(s)) return;
    const std::size_t colon = message.find("weights: ");
    const std::size_t begin = colon != message.npos ? colon : message.find(" to ");
    Shares shares{};
    for (std::size_t site = 0; site < stage_.setup.sites; ++site) {
        const std::string name = " " + s.engine.model().datacenters[site].name + " ";
        const std::size_t at = message.find(name, begin);
        if (at != message.npos) shares[site] = std::atof(message.c_str() + at + name.size()) / 100;
    }
    compare(s, shares, "weight", rounding);
}

void PreviewJudge::judge_partial_drain(const Subject& s, const policies::SetOverride& drain,
                                       const Served& before) {
    const std::size_t site = stage_.site_of(drain.scope.datacenter);
    const auto partial = [](const Override& o) {
        return o.kind == Override::Kind::partial_drain || o.step < steps_of(o);
    };
    if (std::ranges::count_if(s.engine.overrides(), partial) != 1 || before.chosen[site] == 0) return;
    const Override* order = s.under({Override::Kind::partial_drain}, site);
    if (!order || (!drain.scope.service.empty() && drain.scope.service != s.drawn.name()) ||
        !drain.scope.tag.empty())
        return;
    if (!policies::divides_traffic(s.service.policy) || is_adjusted(s)) return;
    // The share before was a limited one. For one family, `max_share` counts sites without addresses as lost.
    const bool limited = !limits_[s.server.name + s.title()].empty() || (s.service.load && s.service.family);
    if (limited && stage_.excused(Excuse::adjusted_share)) return;
    const auto* geo = std::get_if<Geo>(&s.service.policy);
    if (geo && !geo->branches.empty()) return; // Some branches cannot divide traffic.
    if (s.served.chosen[site] > 0.999 && stage_.excused(Excuse::kept_share)) return;
    Shares shares = s.served.chosen;
    shares[site] = before.chosen[site] * (1 - drain.share);
    compare(s, shares, "drain --share", rounding);
}

std::optional<policies::SetOverride> PreviewJudge::less_weight(Server& server, policies::SetOverride set,
                                                               std::size_t site) {
    const policies::Engine& engine = stage_.engine(server);
    const auto index = engine.model().find_titled(set.scope.service);
    if (!index) return std::nullopt;
    const Service& service = engine.model().services[*index];
    const WallTime now = stage_.story.clock(server.name).wall;
    const std::vector<unsigned> weights =
        policies::weights_of(engine.model(), service, engine.overrides(), now);
    if (weights[site] == 0 || std::ranges::max(weights) > 1000) return std::nullopt;
    for (std::size_t e = 0; e < weights.size(); ++e)
        set.weights[server.edition.name_of(e)] = weights[e] * (e == site ? 8 : 10);
    set.over = 0s;
    set.scope.datacenter.clear();
    less_ = {set.weights, site};
    return set;
}

/// Asking for less traffic at a site never gives it more.
void PreviewJudge::judge_less(Server& server, const policies::SetOverride& set) {
    const bool lowers_weight = !set.weights.empty() && set.weights == less_.first;
    if (!lowers_weight && set.share == 1) return;
    const std::size_t site = lowers_weight ? less_.second : stage_.site_of(set.scope.datacenter);
    expect(server.name, 100ms, [this, site, before = before_, now = stage_.now()](const Subject& s) {
        const auto earlier = before.find(s.title());
        if (earlier == before.end() || now - earlier->second.at < 15s || is_adjusted(s)) return;
        ++stage_.counts["Preview: less traffic"];
        if (s.served.chosen[site] > earlier->second.chosen[site] + 0.003)
            stage_.violated("Preview",
                            "after a request for less traffic in " + site_names[site] + ", " + s.answers());
    });
}

void PreviewJudge::commanded(Server& server, const Order& order, const policies::CommandResult& result) {
    const auto* set = std::get_if<policies::SetOverride>(&order);
    const auto* end = std::get_if<policies::EndOverride>(&order);
    if (!result.accepted || stage_.drills.within(stage_.now(), 1min)) return;
    if (set && (set->share == 1 || result.message.find("replaces") == std::string::npos))
        judge_less(server, *set);
    less_ = {};
    if ((set && set->kind == Override::Kind::weight) || (end && end->kind == Override::Kind::weight)) {
        const Duration over = set ? set->over : 0s;
        if (set && set->lasts < over + 4s) return;
        const std::string name = set ? set->scope.service : end->scope.service;
        expect(server.name, over + 2s, [this, name, result](const Subject& s) {
            const Override* weights = s.under({Override::Kind::weight});
            if (s.drawn.name() != name || (weights && weights->step < steps_of(*weights))) return;
            std::string announced = result.message;
            for (const std::string& line : result.details)
                if (line.find(s.title() + ", so it gets") != line.npos) announced = line;
            judge_weights(s, announced);
        });
    } else if (set && set->share < 1 && set->lasts > 4s &&
               result.message.find("replaces") == std::string::npos)
        expect(server.name, 2s, [this, drain = *set, before = before_](const Subject& s) {
            const auto earlier = before.find(s.title());
            if (earlier != before.end() && stage_.now() - earlier->second.at > 15s)
                judge_partial_drain(s, drain, earlier->second);
        });
}

void PreviewJudge::site_dies(std::size_t site, Duration quiet) {
    const std::vector<Server*> running = stage_.running();
    if (running.empty()) return;
    const Server& server = *running.back();
    const policies::Report report = stage_.report(server);
    const Now clock = stage_.story.clock(server.name);
    policies::WhatIfQuestion question{.lose = {server.edition.name_of(site)}};
    policies::add_observed(question, report);
    const policies::WhatIf answer = policies::what_if(stage_.engine(server), question, clock);
    for (const auto& line : answer.services) {
        double sum = 0, before = 0;
        for (const auto& [datacenter, share] : line.before) before += share;
        for (const auto& [datacenter, share] : line.after) sum += datacenter == question.lose[0] ? 0 : share;
        if (line.fate == policies::WhatIf::Fate::moves && before > 0.99 && std::abs(sum - 1) > 0.01)
            stage_.violated("Preview", "what-if moves only a part of " + line.name + " to other sites");
    }
    const auto is_held = [&](Duration later) {
        const WallTime at = clock.wall + std::chrono::duration_cast<std::chrono::milliseconds>(later);
        return policies::hold_window(stage_.engine(server).model().rules, at).has_value();
    };
    // The begin or the end of a hold window is something else that happens.
    if (quiet < 2min || is_held(0s) != is_held(2min)) return;
    expect(server.name, 2min, [this, answer](const Subject& s) {
        const auto line = std::ranges::find(answer.services, s.title(), &policies::WhatIf::ServiceLine::name);
        if (stage_.doubts.within(stage_.now(), 2min) && stage_.excused(Excuse::self_doubt)) return;
        if (s.service.load && stage_.excused(Excuse::adjusted_share)) return;
        // No probe can show beforehand that the application of a cold standby will not start.
        if (std::ranges::count(stage_.report(s.server).alarms, "not_started", &policies::Alarm::id) > 0)
            return;
        const auto site = s.served.only_site();
        if (line->fate == policies::WhatIf::Fate::runbook && site && s.truth(*site).healthy.holds &&
            stage_.setup.sites > 2 && (s.drawn.follows || s.service.group) &&
            *site != stage_.site_of(line->after[0].first))
            return void(stage_.excused(Excuse::least_lag));
        stage_.note("what-if for " + s.title() + ": " + std::string(to_string(line->fate)) + ". " +
                    line->why);
        Shares shares{};
        for (const auto& [datacenter, share] : line->after) shares[stage_.site_of(datacenter)] = share;
        compare(s, shares, "what-if", 0.002);
    });
}

} // namespace fairway::sim::swarm
