// Overrides as operators set and end them: what is refused, what expires, and what a freeze holds (L19).
#include "config/counted.hpp"
#include "config/sentence.hpp"
#include "policies/engine/parts.hpp"
#include "policies/service/database/database.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/overrides/command_text.hpp"
#include "policies/service/overrides/rulings.hpp"
#include "policies/service/overrides/steering.hpp"
#include "policies/service/runbook/refusals.hpp"
#include "policies/service/runbook/switch_view.hpp"
#include "policies/service/sites/site_facts.hpp"
#include "policies/service/watchers/prospect.hpp"
#include "policies/service/when.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <functional>

namespace fairway::policies {

std::string override_text(const Override& o) {
    const std::string kind = o.kind == Override::Kind::weight          ? "weight override"
                             : o.kind == Override::Kind::partial_drain ? "partial drain"
                             : o.kind == Override::Kind::address_drain ? "drain"
                                                                       : std::string(to_string(o.kind));
    return "the " + kind + " of " + o.scope.to_string();
}

void log_override(const Override& o, Change change, std::string reason, Effects& out, Now now,
                  Severity severity) {
    out.transitions.push_back({.change = change,
                               .severity = severity,
                               .service = o.scope.service,
                               .datacenter = o.scope.datacenter,
                               .subject = o.id,
                               .reason = std::move(reason),
                               .decided = now.mono});
}

bool usable_if_needed(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const EndpointState& state = s.endpoints[e];
    if (c.service.follows_primary() || state.excluded || state.share == 0) return false;
    if (state.group.verdict == Readiness::unready) return false;
    auto risen = assess(c.service, c.service.endpoints[e], c.bound[e], c.members, Measure::risen);
    return risen.application == Readiness::ready && risen.stateful == Readiness::ready;
}

namespace {

/// Canonical names, or what is wrong with them.
std::optional<std::string> normalize(Scope& scope, const Model& model) {
    if (!scope.address.empty()) {
        const auto address = IpAddress::parse(scope.address);
        if (!address) return scope.address + " is not an IP address";
        scope.address = address->to_string();
    }
    if (scope == Scope{}) return "name a datacenter, a service, both of them, or a tag";
    if (!scope.tag.empty() && !scope.service.empty()) return "name a service or a tag, not both";
    const auto tagged = [&](const Service& s) { return std::ranges::count(s.tags, scope.tag) > 0; };
    if (!scope.tag.empty() && std::ranges::none_of(model.services, tagged))
        return "no service is tagged " + scope.tag;
    if (!scope.datacenter.empty() && !model.find_datacenter(scope.datacenter))
        return "there is no datacenter " + scope.datacenter;
    if (scope.service.empty()) return std::nullopt;
    const auto known = model.known_title(scope.service);
    if (!known && model.find_datacenter(scope.service))
        return scope.service + " is a datacenter, not a service";
    if (!known) return "there is no service " + scope.service;
    scope.service = *known;
    const auto s = model.find_service(Title::parse(*known)->name); // halves have the same datacenters
    if (!scope.datacenter.empty() && !model.endpoint_in(model.services[*s], scope.datacenter))
        return scope.service + " has no endpoint in " + scope.datacenter;
    return std::nullopt;
}

/// Why a scope may not be taken away from a service; `instead` is what to do first, if there is something.
struct LostService {
    std::string service, instead;
};

/// What keeps the site that a service is in from being taken: its primary, which has to be moved first.
std::string move_first(const ServiceState& s, const ServiceContext& c,
                       const std::function<bool(EndpointIndex)>& covered) {
    const std::string title = c.service.title();
    const std::string text = "the primary database of " + title + " is in " +
                             c.datacenter(s.followed->endpoint) +
                             ". Without this site DNS answers with an error (SERVFAIL)";
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e)
        if (!covered(e) && can_take_over(s, c, e))
            return text + ". Move it first: " + command_text(Move{title, c.datacenter(e)}, s, c);
    return text + ". No other site can take over";
}

bool is_last_ipv6_address(const ServiceState& s, const ServiceContext& c, const IpAddress& address) {
    bool answered = false;
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e)
        for (const IpAddress& a : c.service.endpoints[e].addresses) {
            if (a.family != Family::v6 || s.endpoints[e].excluded ||
                std::ranges::count(s.endpoints[e].drained, a) > 0)
                continue;
            if (a != address) return false;
            answered = true;
        }
    return answered;
}

/// Would this scope take the last site the service could be answered from?
std::optional<LostService> takes_last(const ServiceState& s, const ServiceContext& c, const Scope& scope) {
    const Service& service = c.service;
    const Model& model = c.model;
    const std::string name = service.title();
    auto covered_in = [&](std::string_view dc) {
        if (!covers(scope, place_of(model, service, name, dc), !scope.address.empty())) return false;
        const auto address = IpAddress::parse(scope.address);
        const auto e = c.endpoint_in(dc);
        if (!address || !e) return !address;
        std::vector<IpAddress> gone = s.endpoints[*e].drained;
        gone.push_back(*address);
        return are_last_addresses(gone, service.endpoints[*e], &s.endpoints[*e].assessment);
    };
    auto covered = [&](EndpointIndex e) { return covered_in(model.datacenter_of(service, e).name); };
    const auto moving = open_switch(s, c);
    if (moving && moves_with(s, c, *moving.initiator) && covered_in(moving->to)) // it is about to be moved to
        return LostService{name,
                           "switch " + moving->id + " moves " + name + " to " + moving->to +
                               ". Wait for it to finish, or abort it: " + command_text(Abort{name}, s, c)};
    if (const auto address = IpAddress::parse(scope.address); address && is_last_ipv6_address(s, c, *address))
        return LostService{name, scope.address + " is the last IPv6 address of " + name};
    if (service.follows_primary() && s.followed) {
        if (!covered(s.followed->endpoint) || s.endpoints[s.followed->endpoint].excluded) return std::nullopt;
        return LostService{name, move_first(s, c, covered)};
    }
    const auto loses = [&](const Policy& policy) {
        bool usable_before = false, usable_after = false, any_left = false, touches = false;
        for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
            if (&policy != &service.policy && !includes(policy, e)) continue;
            const bool usable = usable_here(s.endpoints[e]) || s.endpoints[e].spares_primary;
            usable_before |= usable;
            usable_after |= !covered(e) && (usable || usable_if_needed(s, c, e));
            (covered(e) ? touches : any_left) |= !s.endpoints[e].excluded || s.endpoints[e].spares_primary;
        }
        return touches && ((usable_before && !usable_after) || !any_left);
    };
    bool lost = loses(service.policy);
    each_strict_branch(service.policy, [&](const Branch& branch) { lost |= loses(branch.policy); });
    return lost ? std::optional(LostService{name, ""}) : std::nullopt;
}

/// Whether the scope takes the last standby from a service that could fail over automatically.
bool takes_last_standby(const ServiceState& s, const ServiceContext& c, const Scope& scope) {
    if (!fails_over_automatically(c.service) || !scope.address.empty()) return false;
    const std::string name = c.service.title();
    bool takes = false;
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
        if (e == seat(s, c) || !can_take_over(s, c, e)) continue;
        if (!covers(scope, place_of(c.model, c.service, name, c.datacenter(e)))) return false;
        takes = true;
    }
    return takes;
}

std::string failover_notice(const std::vector<std::string>& services) {
    if (services.empty()) return {};
    return ". This turns automatic failover off for " + services.front() +
           (services.size() > 1 ? " and " + counted(services.size() - 1, "other service") : "") +
           ", because no other standby can take over";
}

/// Would the end of this force-up leave the service nothing that it could be answered from? `left` are the
/// overrides without it.
bool rests_on(const ServiceState& s, const ServiceContext& c, const Override& forced,
              std::span<const Override> left) {
    if (c.service.follows_primary()) return false; // its answer stays where the primary is
    const std::string name = c.service.title();
    bool before = false, after = false;
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
        const Place place = place_of(c.model, c.service, name, c.datacenter(e));
        const bool usable = usable_here(s.endpoints[e]);
        const bool by_force = ruling(c.overrides, place, c.now.wall) == &forced;
        const Override* next = by_force ? ruling(left, place, c.now.wall) : nullptr;
        const bool still_forced = next && next->kind == Override::Kind::force_up;
        before |= usable;
        after |= usable_if_needed(s, c, e) || (usable && (!by_force || still_forced));
    }
    return before && !after;
}

/// Tells which services would lose what they are answered from.
CommandResult refused_for(const std::vector<LostService>& losses) {
    CommandResult result;
    std::string instead;
    std::size_t last = 0, others = 0;
    for (const LostService& l : losses) {
        result.details.push_back(l.service);
        last += l.instead.empty();
        if (l.instead.empty()) continue;
        if (instead.empty()) instead = l.instead;
        else ++others;
    }
    std::string& text = result.message;
    text = "Nothing was changed (--force does it anyway).";
    if (last > 0)
        add_sentence(text, counted(last, "service") + (last == 1 ? " has" : " have") +
                               " no other site, and would fail");
    if (others > 0) add_sentence(text, counted(others + 1, "service") + " would lose the primary database");
    add_sentence(text, instead); // the command comes last
    return result;
}

/// "datacenter east is drained"
std::string done_to(const Override& o) {
    const Scope& scope = o.scope;
    if (o.kind == Override::Kind::partial_drain)
        return percent(1 - kept_under(o)) + " of the traffic of " + scope.to_string() + " is drained";
    const Override::Kind kind = o.steers() ? Override::Kind::drain : o.kind;
    static constexpr std::array<std::string_view, 6> done{
        "forced down", "under maintenance", "drained", "forced up", "frozen", "down in a drill"};
    return scope.to_string() + " is " + std::string(done[static_cast<std::size_t>(kind)]);
}

/// Whether the override may be set at all; what is wrong with it, or nothing.
std::optional<std::string> faulty(const SetOverride& o, Scope& scope, const Model& model) {
    const std::string kind{to_string(o.kind)};
    bool freeze = o.kind == Override::Kind::freeze;
    if (freeze && !(scope.datacenter.empty() && scope.tag.empty()))
        return "a freeze applies to one service, or to everything. It takes no datacenter and no tag";
    if (!(freeze && scope.service.empty()))
        if (auto wrong = normalize(scope, model)) return wrong;
    const bool drains = o.kind == Override::Kind::drain;
    if (!drains && (!scope.address.empty() || o.share != 1))
        return "only a drain takes an address or a share";
    if (!(o.share >= 0.001 && o.share <= 1)) return "the share must be between 0.1% and 100%";
    if (o.share < 1 && !scope.address.empty()) return "an address is drained completely, and takes no share";
    if (o.share < 1 && scope.datacenter.empty())
        return "name the datacenter whose traffic is drained in part";
    if (o.reason.empty() && !o.dry_run)
        return "a " + kind + " needs a reason, which is shown in status and history";
    if (o.lasts <= 0s) return "specify the duration of the " + kind;
    return std::nullopt;
}

/// What a thing under maintenance may do without calling anybody. Whole services, primaries and switches are
/// not in it: an outage is one whatever caused it.
bool expected(Change c) {
    switch (c) {
    case Change::member_down:
    case Change::member_held:
    case Change::endpoint_unfit:
    case Change::endpoint_braked:
    case Change::endpoint_suppressed:
    case Change::endpoint_degraded:
    case Change::alias_failing: return true;
    default: return false;
    }
}

} // namespace

/// What the other nodes of a cluster make of it: those that are heard do the same at once.
std::string Overrides::others_do(const Override& o) const {
    if (!votes() || o.this_node) return {};
    const NodeSet all = static_cast<NodeSet>((std::uint64_t{1} << votes().cluster.nodes.size()) - 1),
                  others = all & ~only(votes().self());
    const NodeSet heard = others & votes().present(), away = others & ~votes().present();
    std::string text;
    if (heard != 0)
        text = ". " + votes().names(heard) + (std::popcount(heard) > 1 ? " do" : " does") + " the same";
    if (away != 0)
        text += ". " + votes().names(away) + (std::popcount(away) > 1 ? " are" : " is") +
                " unreachable, and will receive it later";
    return text;
}

CommandResult Overrides::run(const SetOverride& set, const std::string& who, Effects& out, Now now) {
    if (set.kind == Override::Kind::drill) return drill().start_drill(set, who, out, now);
    Override o{.kind = set.kind, .scope = set.scope, .reason = set.reason, .operator_name = who};
    if (auto wrong = faulty(set, o.scope, model())) return refused(*wrong);
    CommandResult result{.accepted = true};
    if (set.kind == Override::Kind::weight) result = plan_weights(set, o, now);
    else if (set.share < 1) result = plan_partial_drain(set, o, now);
    else if (!o.scope.address.empty()) {
        o.kind = Override::Kind::address_drain;
        if (services().in_scope(o.scope).empty())
            return refused("no endpoint has the " + o.scope.to_string());
    }
    if (!result.accepted || set.dry_run) return result;
    std::vector<LostService> losses;
    std::vector<std::string> without_standby;
    if (set.kind < Override::Kind::force_up && o.kind != Override::Kind::partial_drain)
        for (const ServiceIndex s : services().in_scope(o.scope)) {
            if (o.kind == Override::Kind::maintenance && model().services[s].endpoints.size() == 1) continue;
            if (auto loss = takes_last(services()[s], context(s, now), o.scope))
                losses.push_back(std::move(*loss));
            else if (takes_last_standby(services()[s], context(s, now), o.scope))
                without_standby.push_back(model().services[s].title());
        }
    if (!losses.empty() && !set.force) return refused_for(losses);
    for (LostService& l : losses) result.details.push_back(std::move(l.service));
    o.since = now.wall;
    o.expires = now.wall + std::chrono::duration_cast<std::chrono::milliseconds>(set.lasts);
    o.open_ended = set.lasts >= until_ended;
    o.id = override_id(o.kind, o.scope);
    std::string replaced;
    for (const Override& other : overrides_)
        if (other.id == o.id) {
            if (votes() && set.this_node && !other.this_node)
                return refused(override_text(other) + " applies to all name servers. End it first");
            share_end(other, {}, out, now);
            replaced = ". It replaces the override by " + other.operator_name + " (" + other.reason + ")";
        }
    share(o, set, out, now);
    std::erase_if(overrides_, [&](auto& other) { return other.id == o.id; });
    overrides_.push_back(o);
    out.overrides = true;
    discarded_weights_.erase(o.id);
    if (result.message.empty()) result.message = done_to(o);
    if (o.open_ended && o.kind != Override::Kind::weight)
        result.message += " until an operator ends the override";
    result.message += until_text(o, now.wall) + replaced + others_do(o) + failover_notice(without_standby);
    log_override(o, Change::override_set, deed(o, o.scope.to_string(), now.wall), out, now);
    if (o.kind == Override::Kind::freeze) review_freezes(now);
    services().mark(o.scope);
    return result;
}

/// The freeze of a wider scope, or of one that it moves with, that holds a service.
std::string Overrides::held_by_another(const Scope& scope, Now now) const {
    const auto index = model().find_titled(scope.service);
    const Override* f = index ? freezing_override(context(*index, now)) : nullptr;
    if (!f) return {};
    return ". But " + deed(*f, f->scope.to_string(), now.wall) +
           " To end that: " + end_command(*f, overrides_);
}

CommandResult Overrides::run(const EndOverride& end, const std::string& who, Effects& out, Now now) {
    using enum Override::Kind;
    if (end.kind == Override::Kind::drill) {
        if (!Part::drill().is_running()) return refused("no drill is under way");
        Part::drill().end_drill(out, who + " has ended it", Severity::info, now, who);
        return {.accepted = true, .message = out.transitions.back().reason};
    }
    Scope scope = end.scope;
    const bool is_there =
        std::ranges::count(overrides_, scope, &Override::scope) > 0; // the configuration may not know it
    if (!is_there && !(end.kind == freeze && scope.service.empty()))
        if (auto wrong = normalize(scope, model())) return refused(*wrong);
    auto forces = [](Override::Kind k) { return k == force_up || k == force_down; }; // one word ends both
    auto it = std::ranges::find_if(overrides_, [&](const Override& o) {
        return o.scope == scope && (o.id == override_id(end.kind, scope) || o.kind == end.kind ||
                                    (forces(o.kind) && forces(end.kind)));
    });
    std::string what = forces(end.kind) ? "force" : std::string(to_string(end.kind));
    if (it == overrides_.end())
        return refused("there is no " + what + " " +
                       (scope == Scope{} ? "of all services" : "of " + scope.to_string()) +
                       (end.kind == freeze ? held_by_another(scope, now) : ""));
    if (it->kind == force_up && !end.force) {
        std::vector<Override> left = overrides_;
        std::erase_if(left, [&](auto& o) { return o.id == it->id; });
        std::vector<LostService> losses;
        for (const ServiceIndex s : services().in_scope(scope))
            if (rests_on(services()[s], context(s, now), *it, left))
                losses.push_back({model().services[s].title(), ""});
        if (!losses.empty()) return refused_for(losses);
    }
    CommandResult result{.accepted = true, .message = override_text(*it) + " has ended"};
    if (end.kind == weight && !services().in_scope(scope).empty()) {
        result = judge_weights(scope, {}, end.force, now);
        if (!result.accepted) return result;
        if (const auto early = end.force ? std::nullopt : awaited_reload(*it)) return refused(*early);
        result.message = scope.service + (end.dry_run ? " would get" : " gets") +
                         " its configured weights: " + result.message;
    }
    if (end.dry_run) return result;
    if (std::popcount(votes().present()) < std::ssize(votes().cluster.nodes))
        result.message += others_do(*it);
    log_override(*it, Change::override_ended, who + " has ended " + override_text(*it) + ".", out, now);
    share_end(*it, who, out, now);
    discarded_weights_.erase(it->id);
    overrides_.erase(it);
    out.overrides = true;
    review_rests(out, now);
    if (end.kind == freeze) review_freezes(now);
    services().mark(scope);
    return result;
}

void Overrides::expire_overrides(Effects& out, Now now) {
    // A drill ends when next_due() said it would: wall times are whole milliseconds, and may be one short
    // then.
    const auto expired = [&](const Override& o) {
        return (o.expires <= now.wall && !o.overdue) ||
               (o.kind == Override::Kind::drill && drill().next_due() <= now.mono);
    };
    for (Override& o : overrides_)
        if (o.kind == Override::Kind::weight) o.overdue = o.expires <= now.wall && must_stay(o, now);
    bool thaws = false;
    for (const Override& o : overrides_) {
        if (!expired(o)) continue;
        if (o.kind != Override::Kind::drill)
            log_override(o, Change::override_expired, override_text(o) + " has expired", out, now,
                         Severity::warning);
        // Without a record a node with another clock would bring it back.
        if (!o.unsure) share_end(o, {}, out, now);
        services().mark(o.scope);
        thaws |= o.kind == Override::Kind::freeze;
    }
    if (std::erase_if(overrides_, expired) == 0) return;
    out.overrides = true;
    review_rests(out, now);
    const bool drilled = std::ranges::count(overrides_, Override::Kind::drill, &Override::kind) > 0;
    if (drill().is_running() && !drilled) drill().end_drill(out, "it has expired", Severity::info, now);
    if (thaws) review_freezes(now);
}

/// A switch that stopped between its fence and its promotion would leave the database without a primary
/// (L19).
void Overrides::let_fenced_switch_pass(ServiceIndex frozen, Now now) {
    const ServiceContext c = context(frozen, now);
    const auto fenced = find_switch(services()[frozen], c, [&](const Operation<Switch>& w) {
        return !w.copy && w->is_past_fence() && moves_with(services()[frozen], c, *w.initiator);
    });
    if (!fenced) return;
    ServiceState& initiator = services().edit(fenced.initiator->index);
    initiator.running.pass_freeze();
}

void Overrides::review_freezes(Now now) {
    constexpr auto freeze_arrives_within = 2s;
    const DrillReport* last_drill = drill().report();
    for (ServiceIndex index = 0; index < services().size(); ++index) {
        const Service& service = model().services[index];
        const std::string name = service.title();
        const Override* order = freezing(overrides_, place_of(model(), service, name), now.wall);
        const bool freeze = order != nullptr;
        if (freeze == services()[index].frozen.has_value() || !services()[index].start.served()) continue;
        ServiceState& s = services().edit(index);
        if (freeze) {
            // The command has ended a drill on its node, and here the answer may still be that of the drill.
            const bool drilled = drill().is_running() ||
                                 (last_drill && last_drill->until == now.wall && services().is_marked(index));
            const bool in_time = !votes() || (now.wall - order->since < freeze_arrives_within && !drilled);
            s.frozen = s.plan;
            s.freeze.begin(in_time);
            let_fenced_switch_pass(s.index, now);
        } else {
            s.frozen.reset();
            // Thawed by the start itself, before anything was seen: the plan stays until it is decided anew
            // (L20).
            if (now.mono - s.born < 10s) s.start.reopen(true);
        }
    }
}

/// Maintenance quiets: what happens to something that is being worked on is told, and nobody is called.
void Overrides::quiet_maintenance(Effects& out, Now now) const {
    for (Transition& t : out.transitions) {
        const bool is_outage = t.change == Change::all_down;
        if (t.severity == Severity::info || (!is_outage && (t.datacenter.empty() || !expected(t.change))))
            continue;
        const auto index = model().find_titled(t.service);
        const Place place = index ? place_of(model(), model().services[*index], t.service, t.datacenter)
                                  : Place{"", t.datacenter, {}};
        const bool is_planned = is_outage ? index && !services()[*index].outage.all_excluded &&
                                                maintenance_of_only_site(context(*index, now))
                                          : maintained(overrides_, place, now.wall) != nullptr;
        if (!is_planned) continue;
        t.severity = Severity::info;
        t.reason = "Under maintenance: " + as_sentence(t.reason);
    }
}

/// What an operator has ordered for a datacenter holds for it under its new name.
void Overrides::rename_overrides(const Renamed& names, Effects& out, Now now) {
    for (Override& o : said_before_) rename(o, names);
    for (Override& o : overrides_) {
        const Override before = o;
        rename(o, names);
        out.overrides |= o.weights != before.weights;
        if (o.scope == before.scope) continue;
        out.overrides = true;
        const std::string renaming = " continues: the configuration calls it " + o.scope.datacenter + " now";
        log_override(o, Change::override_set, override_text(before) + renaming, out, now);
    }
}

void Overrides::add_drill(const Override& o, Effects& out) {
    overrides_.push_back(o);
    out.overrides = true;
}

void Overrides::remove_drill(const std::optional<std::string>& who, Effects& out, Now now) {
    for (const Override& o : overrides_)
        if (o.kind == Override::Kind::drill) share_end(o, who, out, now);
    std::erase_if(overrides_, [](const Override& o) { return o.kind == Override::Kind::drill; });
    out.overrides = true;
}

} // namespace fairway::policies
