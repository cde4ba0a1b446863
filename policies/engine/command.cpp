// A command of an operator's on its way: what it is about, whether a freeze forbids it, and what follows it.
// Each is checked whole before anything changes (L19).
#include "config/sentence.hpp"
#include "policies/engine/dry_run.hpp"
#include "policies/engine/state.hpp"
#include "policies/service/database/runner.hpp"
#include "policies/service/database/followers.hpp"
#include "policies/service/overrides/overrides.hpp"
#include "policies/service/runbook/refusals.hpp"
#include "policies/service/sites/majority.hpp"
#include "policies/service/when.hpp"

#include <algorithm>
#include <utility>

namespace fairway::policies {

CommandResult refused(std::string why) { return {.accepted = false, .message = as_sentence(why)}; }

/// Any service of a database names its switch and its rejoin (L15a).
Command Engine::State::for_initiator(Command command, Now now) const {
    const auto redirect = [&](std::string& service, const auto& has_operation) {
        const auto index = services().moved_by(service);
        if (!index || !model().services[*index].follows_primary()) return;
        for (const ServiceState* s : initiators_of(services()[*index], context(*index, now))) {
            if (!has_operation(*s)) continue;
            if (s->index != index) service = model().services[s->index].title();
            return;
        }
    };
    const auto title_of = [&](const ServiceState& s) { return model().services[s.index].title(); };
    if (auto* abort = std::get_if<Abort>(&command.what)) {
        // An open switch takes precedence, so it is looked for last.
        redirect(abort->service, [](const ServiceState& s) { return s.failed_promotion.has_value(); });
        redirect(abort->service, [&](const ServiceState& s) {
            return s.running || peer_switches().operations().switches.contains(title_of(s));
        });
    }
    if (auto* retry = std::get_if<RetryRejoin>(&command.what))
        redirect(retry->service, [&](const ServiceState& s) {
            return s.rejoin || peer_switches().operations().rejoins.contains(title_of(s)) ||
                   stalled_rejoin(s, context(s.index, now));
        });
    return command;
}

std::vector<std::string> Engine::affected_by(const Command& command, Now now) const {
    Command meant = state_->for_initiator(command, now);
    if (const auto* preflight = std::get_if<Preflight>(&command.what))
        meant.what = Failback{preflight->service};
    if (const auto* approval = std::get_if<Approve>(&command.what))
        for (const auto& [service, elsewhere] : state_->peer_switches().operations().switches)
            if (elsewhere.is.id == approval->switch_id) meant.what = Failback{service};
    std::vector<std::string> titles;
    for (const ServiceIndex s : state_->services().touched(meant))
        titles.push_back(state_->model().services[s].title());
    return titles;
}

static bool is_dry_run(const Command& command) {
    const auto asks = [](const auto& what) {
        if constexpr (requires { what.dry_run; }) return what.dry_run;
        else return false;
    };
    return std::visit(asks, command.what);
}

/// The command that the dry run of a drain or a failover stands for. Unset: this is no such dry run.
static std::optional<Command> rehearsed(Command command) {
    auto* failover = std::get_if<Failover>(&command.what);
    if (failover && std::exchange(failover->dry_run, false)) return command;
    auto* set = std::get_if<SetOverride>(&command.what);
    if (!set || set->kind != Override::Kind::drain || !std::exchange(set->dry_run, false))
        return std::nullopt;
    if (set->reason.empty()) set->reason = "dry run";
    return command;
}

/// Gives the command to a copy of the engine, so that a dry run is refused exactly as the command would be.
CommandResult Engine::rehearse(const Command& real, Now now) const {
    Engine trial(std::make_unique<State>(*state_)); // copy() would leave the cluster
    State& st = *trial.state_;
    Effects discarded;
    CommandResult result = trial.obey(real, discarded, now);
    if (!result.accepted) return result;
    const auto* failover = std::get_if<Failover>(&real.what);
    const auto moved =
        failover && !failover->accept_claim ? st.services().moved_by(failover->service) : std::nullopt;
    std::vector<std::string> lines;
    if (in_drill()) lines.emplace_back("The drill ends.");
    if (moved) {
        std::ranges::move(failover_outlook(st.services()[*moved], st.context(*moved, now)),
                          std::back_inserter(lines));
        // The first sentence reports the start, and the others are caveats.
        const std::size_t end = result.message.find(". ");
        const std::string caveats = end == std::string::npos ? "" : result.message.substr(end + 2);
        const auto states_them = [&](const std::string& line) { return line.find(caveats) != line.npos; };
        if (!caveats.empty() && std::ranges::none_of(lines, states_them)) lines.push_back(caveats);
    } else {
        lines.push_back(result.message);
        std::ranges::move(result.details, std::back_inserter(lines));
        st.end_step(discarded, now);
        for (const ServiceState& s : st.services()) {
            std::string change = share_change(state_->services()[s.index].plan, s.plan, real.clients,
                                              st.context(s.index, now));
            if (!change.empty()) lines.push_back(std::move(change));
        }
    }
    return {true, "Dry run; nothing was changed. If you give this command:", std::move(lines)};
}

/// Under a freeze operators act only if they say that they know of it.
std::string Engine::State::refusal_by_freeze(const Command& command, Now now) const {
    if (command.while_frozen || std::ranges::count(overrides(), Override::Kind::freeze, &Override::kind) == 0)
        return {};
    for (const ServiceIndex i : services().touched(command))
        if (std::string why = freeze_refusal(command.what, services()[i], context(i, now)); !why.empty())
            return why;
    return {};
}

/// The dry runs of `approve`, `switch` and `weight` succeed in some states in which their commands do not.
std::string Engine::State::foretold_refusal(const Command& dry_run, Now now) const {
    std::string why = refusal_by_freeze(dry_run, now);
    const auto* approval = std::get_if<Approve>(&dry_run.what);
    for (const ServiceState& s : services())
        if (why.empty() && approval && s.running && s.running->id == approval->switch_id)
            why = refusal(*approval, s, context(s.index, now));
    return why.empty() ? why : "As given, the command would be refused. " + as_sentence(why);
}

/// What a freeze of these services means for a switch, or for the others of their databases. Empty: nothing.
std::string Engine::State::freeze_notice(std::span<const ServiceIndex> frozen, Now now) const {
    for (const ServiceIndex i : frozen) {
        const ServiceContext c = context(i, now);
        if (const Switch* w = moving_switch(services()[i], c); w && w->is_past_fence())
            return "Switch " + w->id + " may already have stopped " +
                   (c.service.stateful ? "the primary in " : "") + w->from +
                   ", so it continues. The freeze takes effect for its services when it ends or needs an "
                   "operator.";
    }
    for (const ServiceIndex i : frozen) {
        const std::vector<ServiceIndex> others = followers_of(services()[i], context(i, now));
        const auto other =
            std::ranges::find_if(others, [&](ServiceIndex o) { return !services()[o].frozen; });
        if (other == others.end()) continue;
        return "The freeze also holds the database of " + model().services[*other].title() +
               (others.size() > 1 ? " and others" : "") +
               ". Its failover needs approval, unless the whole datacenter is lost.";
    }
    return {};
}

std::optional<MajorityRisk> Engine::majority_risk(ServiceIndex s, const std::set<std::string>& stopped,
                                                  Now now) const {
    return majority_risk_of(state_->context(s, now), stopped);
}

/// Operators take a site out of rotation before they stop it. Empty: that would end no majority.
static std::string majority_notice(const Engine& engine, const SetOverride& set,
                                   std::span<const ServiceIndex> services, Now now) {
    const bool plans_work = set.kind == Override::Kind::drain || set.kind == Override::Kind::maintenance;
    const bool whole_site = !set.scope.datacenter.empty() && set.scope.address.empty() && set.share == 1;
    if (!plans_work || !whole_site) return {};
    const std::set<std::string> stopped{set.scope.datacenter};
    std::vector<MajorityRisk> risks;
    for (const ServiceIndex s : services)
        if (auto risk = engine.majority_risk(s, stopped, now)) risks.push_back(std::move(*risk));
    return risks.empty() ? "" : majority_warning(risks, stopped);
}

CommandResult Engine::obey(const Command& given, Effects& out, Now now) {
    State& st = *state_;
    const Command command = st.for_initiator(given, now);
    if (const auto real = rehearsed(command)) return rehearse(*real, now);
    if (const std::string why = is_dry_run(command) ? "" : st.refusal_by_freeze(command, now); !why.empty())
        return refused(why);
    // An operator acts on what is real.
    auto* set = std::get_if<SetOverride>(&command.what);
    auto* end = std::get_if<EndOverride>(&command.what);
    auto* approval = std::get_if<Approve>(&command.what);
    const bool asks = is_dry_run(command) || std::holds_alternative<Preflight>(command.what);
    const bool of_drills =
        (set && set->kind == Override::Kind::drill) || (end && end->kind == Override::Kind::drill);
    std::unique_ptr<State> in_drill; // a command that is refused ends none, and is judged by what is real
    Effects before;
    if (st.drill().is_running() && !of_drills && !asks) {
        in_drill = std::make_unique<State>(st);
        before = out;
        st.drill().end_drill(out, command.operator_name + " has given a command", Severity::info, now);
        // A rejoin that the drill has held back waits for the command, which may be a freeze.
        for (ServiceState& s : st.services().edit_all()) s.rejoin_hook.pause_until(now.mono + 1ms);
        out.append(st.settle(now));
    }
    const auto carry_out = [&]<class What>(const What& what) {
        if constexpr (std::is_same_v<What, SetOverride> || std::is_same_v<What, EndOverride>)
            return st.overrides().run(what, command.operator_name, out, now);
        else return st.switches().run(what, command.operator_name, out, now);
    };
    auto about = st.services().touched(command);
    const bool shows = approval && approval->dry_run;
    const auto stake =
        !approval ? std::vector<std::string>{}
        : shows   ? if_approved(approval->switch_id, report(now), now, approval->accept_two_primaries)
                  : at_stake(approval->switch_id, now, approval->accept_two_primaries);
    CommandResult result = std::visit(carry_out, command.what);
    if (!result.accepted && in_drill) {
        st = *in_drill;
        out = std::move(before);
        return result;
    }
    result.message = as_sentence(result.message);
    if (result.accepted) std::ranges::copy(stake, std::back_inserter(result.details));
    if (result.accepted && is_dry_run(command))
        if (std::string why = st.foretold_refusal(command, now); !why.empty())
            result.details.push_back(std::move(why));
    const bool moves = std::holds_alternative<Failover>(command.what) ||
                       std::holds_alternative<Move>(command.what) ||
                       std::holds_alternative<Failback>(command.what);
    // The others follow a database by their own probes, and must not run the hooks again.
    const auto stays_here = [&](ServiceIndex s) {
        const Service& service = st.model().services[s];
        const bool moves_latch = moves && !asks && !service.follows_primary() && service.hooks.empty();
        return service.has_unlinked_servers && (((set || end) && !of_drills) || moves_latch);
    };
    if (result.accepted && std::ranges::any_of(about, stays_here))
        result.details.emplace_back(
            "This applies to this name server only. Give the command on the others, too.");
    if (result.accepted && set && set->kind == Override::Kind::freeze)
        if (std::string notice = st.freeze_notice(about, now); !notice.empty())
            result.details.push_back(std::move(notice));
    if (result.accepted && set)
        if (std::string notice = majority_notice(*this, *set, about, now); !notice.empty())
            result.details.push_back(std::move(notice));
    if (!result.accepted || !command.while_frozen || asks) return result;
    const auto is_frozen = [&](ServiceIndex i) { return st.services()[i].frozen.has_value(); };
    for (ServiceIndex i : about) {
        ServiceState& s = st.services().edit(i);
        s.freeze.thaw_if(is_frozen(i));
        if (set || end) continue;
        const std::vector<ServiceIndex> followers = followers_of(s, st.context(i, now));
        for (const ServiceIndex other : followers)
            st.services().edit(other).freeze.thaw_if(moves && is_frozen(other));
        if (!s.running || !(is_frozen(i) || std::ranges::any_of(followers, is_frozen))) continue;
        s.running.pass_freeze();
        st.services().mark(s.index);
    }
    return result;
}

Engine::Commanded Engine::command(const Command& command, Now now) {
    Commanded done{refused("an internal error has interrupted the command. See: fairwayctl status"), {}};
    done.effects = state_->step(now, [&](Effects& out) { done.result = obey(command, out, now); });
    if (std::holds_alternative<EndOverride>(command.what))
        done.effects.latched = done.effects.plans; // rest on its end
    return done;
}

std::optional<NodeIndex> Engine::in_charge(const Command& given, Now now) const {
    const State& st = *state_;
    if (!st.votes()) return std::nullopt;
    const Command command = st.for_initiator(given, now);
    if (const auto* approval = std::get_if<Approve>(&command.what)) {
        const auto has = [&](const std::optional<Switch>& s) { return s && s->id == approval->switch_id; };
        if (std::ranges::any_of(st.services(), [&](const ServiceState& s) { return has(s.running.get()); }))
            return std::nullopt;
        for (const auto& [service, elsewhere] : st.peer_switches().operations().switches)
            if (has(elsewhere.is) && !st.votes().orphaned(elsewhere)) return elsewhere.node;
        return std::nullopt;
    }
    if (const auto* retry = std::get_if<RetryRejoin>(&command.what)) {
        const auto index = st.services().moved_by(retry->service);
        return index ? rejoin_runner(st.services()[*index], st.context(*index, now)) : std::nullopt;
    }
    std::string service, to;
    if (const auto* c = std::get_if<Failover>(&command.what); c && !c->accept_claim)
        service = c->service, to = c->to;
    else if (const auto* m = std::get_if<Move>(&command.what)) service = m->service, to = m->to;
    else if (const auto* b = std::get_if<Failback>(&command.what)) service = b->service;
    else if (const auto* a = std::get_if<Abort>(&command.what)) service = a->service;
    const auto index = service.empty() ? std::nullopt : st.services().moved_by(service);
    if (!index || st.services()[*index].running) return std::nullopt;
    const ServiceState& s = st.services()[*index];
    const ServiceContext c = st.context(*index, now);
    const auto* policy = std::get_if<ActivePassive>(&c.service.policy);
    if (!policy || policy->order.empty()) return std::nullopt;
    if (const auto* elsewhere = switch_elsewhere(s, c)) return elsewhere->node;
    if (std::holds_alternative<Abort>(command.what) || c.service.hooks.empty()) return std::nullopt;
    const auto target = to.empty() ? std::optional(policy->order.front()) : c.endpoint_in(to);
    const auto runs = target ? runs_hooks(s, c, *target, true) : std::nullopt;
    return runs && *runs != st.votes().self() ? runs : std::nullopt;
}

} // namespace fairway::policies
