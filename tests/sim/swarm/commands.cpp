// The operator's commands, with all their options. Many are refused, which must change nothing.
#include "tests/sim/swarm/trial.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

using policies::Override;

namespace {

/// The node on which the operator works; null: none runs.
Server* console(Stage& stage, const Server* preferred) {
    const std::vector<Server*> all = stage.running();
    const auto found = std::ranges::find(all, preferred);
    return found != all.end() ? *found : all.empty() ? nullptr : all.front();
}

policies::Scope draw_scope(Happening& h, const Server& server) {
    const std::string site = server.edition.name_of(h.site), name = h.service.name();
    return one_of<policies::Scope>(
        h.random,
        {{name, site}, {name, site}, {name, site}, {"", site}, {"", site}, {"", site, "shop"}, {name, ""}});
}

/// It expires when the event ends, or the operator ends it then.
void set_override(Happening& h, Server& server, policies::SetOverride set) {
    const bool expires = h.random.chance(0.4), while_frozen = h.random.chance(0.3),
               forces_end = h.random.chance(0.5);
    const bool weights = set.kind == Override::Kind::weight, drill = set.kind == Override::Kind::drill;
    set.reason = "work";
    set.lasts = expires ? h.event.lasts : default_duration(set.kind);
    set.force = h.random.chance(0.2) && !drill;
    set.this_node = h.random.chance(0.1) && h.trial.schedule.steps == 0 && !weights && !drill;
    std::string text = std::string(to_string(set.kind)) + " " + set.scope.to_string();
    for (const auto& [site, weight] : set.weights) text += " " + site + "=" + std::to_string(weight);
    if (!h.trial.command(server, text, set, while_frozen).accepted) return;
    h.trial.ends(h.event, text, [&trial = h.trial, &server, set, text, expires, forces_end, site = h.site] {
        Server* on = console(trial.stage, &server);
        if (expires || !on) return;
        policies::EndOverride end{set.kind == Override::Kind::drill ? policies::Scope{} : set.scope, set.kind,
                                  forces_end};
        if (!end.scope.datacenter.empty()) end.scope.datacenter = on->edition.name_of(site);
        trial.command(*on, "end " + text, end, forces_end);
    });
}

void set_weights(Happening& h, Server& server) {
    const auto takes_them = [](const DrawnService& s) {
        return s.yaml.find("weighted") != std::string::npos || s.yaml.find("sticky") != std::string::npos;
    };
    const auto& all = h.stage.setup.services;
    const auto other = std::ranges::find_if(all, takes_them);
    const DrawnService& s = takes_them(h.service) || other == all.end() ? h.service : *other;
    policies::SetOverride set{.scope = {s.name()}, .kind = Override::Kind::weight};
    for (std::size_t site = 0; site < h.stage.setup.sites; ++site)
        if (site == h.site || h.random.chance(0.7))
            set.weights[server.edition.name_of(site)] = one_of(h.random, {0U, 5U, 50U, 95U});
    set.over = one_of<Duration>(h.random, {0s, 0s, 20s, 1min});
    if (h.event.seed % 3 == 0) set = h.trial.previews.less_weight(server, set, h.site).value_or(set);
    set_override(h, server, set);
}

void request_move(Happening& h, Server& server) {
    const std::size_t sites = h.stage.setup.sites, step = 1 + h.random.below(sites - 1);
    const std::string to = server.edition.name_of(h.event.at_primary ? (h.site + step) % sites : h.site);
    const std::string name = h.service.name();
    const bool frozen = h.random.chance(0.2), risky = h.random.chance(0.15);
    const policies::Failover failover{name,
                                      to,
                                      risky && h.random.chance(0.5),
                                      risky && h.random.chance(0.5),
                                      risky && h.random.chance(0.5),
                                      h.event.seed % 4 == 0};
    switch (h.random.below(h.event.at_primary ? 4 : 5)) {
    case 0: return void(h.trial.command(server, "failover " + name + " to " + to, failover, frozen));
    case 1:
    case 2:
    case 3:
        return void(h.trial.command(server, "switch " + name + " to " + to,
                                    policies::Move{name, to, false, failover.accept_unhealthy}, frozen));
    default:
        return void(h.trial.command(server, "failback " + name,
                                    policies::Failback{name, failover.accept_unhealthy}, frozen));
    }
}

void approve_switch(Happening& h, Server& server) {
    const bool frozen = h.random.chance(0.3), risky = h.random.chance(0.2);
    policies::Approve approval{"",
                               false,
                               risky && h.random.chance(0.5),
                               risky && h.random.chance(0.5),
                               risky && h.random.chance(0.3),
                               h.random.chance(0.4)};
    std::vector<std::string> ids;
    for (const policies::ServiceReport& s : h.stage.report(server).services)
        if (s.running && s.running->waits()) ids.push_back(s.running->id);
    if (ids.empty()) ids.push_back(h.service.name() + ":e0:" + h.site_name());
    for (const std::string& id : ids) {
        approval.switch_id = id;
        h.trial.command(server, "approve " + id, approval, frozen);
    }
}

bool waives_guarantees(const Order& order) {
    if (const auto* f = std::get_if<policies::Failover>(&order))
        return f->accept_claim || f->accept_two_primaries || f->accept_unknown;
    if (const auto* a = std::get_if<policies::Approve>(&order))
        return a->accept_two_primaries || a->accept_unknown || a->without_cluster;
    const auto* abort = std::get_if<policies::Abort>(&order);
    return abort && abort->force;
}

bool accepts_unhealthy(const Order& order) {
    const auto has_flag = [](const auto& what) {
        if constexpr (requires { what.accept_unhealthy; }) return what.accept_unhealthy;
        else return false;
    };
    return std::visit(has_flag, order);
}

/// Empty: the command has no dry run.
std::optional<Order> dry_run_of(Order order) {
    const auto set_flag = [](auto& what) {
        if constexpr (requires { what.weights; })
            return what.dry_run = what.kind == Override::Kind::weight || what.kind == Override::Kind::drain;
        else if constexpr (requires { what.kind; }) return what.dry_run = what.kind == Override::Kind::weight;
        else if constexpr (requires { what.dry_run; }) return what.dry_run = true;
        else return false;
    };
    return std::visit(set_flag, order) ? std::optional(order) : std::nullopt;
}

bool foretells_refusal(const policies::CommandResult& preview) {
    const auto names_it = [](const std::string& line) { return line.find("would be refused") != line.npos; };
    return !preview.accepted || std::ranges::any_of(preview.details, names_it);
}

/// The text from the first share on.
std::string announced_shares(const std::string& message) {
    const std::size_t first = message.find('%'), last = message.rfind('%');
    return first == message.npos ? "" : message.substr(first, last - first);
}

} // namespace

policies::CommandResult Trial::command(Server& server, const std::string& text, Order order,
                                       bool while_frozen) {
    std::optional<policies::CommandResult> preview;
    if (const std::optional<Order> dry_run = dry_run_of(order);
        dry_run && (!stage.setup.cluster || order.index() < 2)) {
        commands.push_back({*dry_run, "ana", while_frozen});
        const auto lasting = [&, soon = stage.story.clock(server.name).wall + 1s] {
            return std::ranges::count_if(stage.engine(server).overrides(),
                                         [&](const policies::Override& o) { return o.expires > soon; });
        };
        const auto overrides = lasting();
        const std::size_t runs = stage.story.runbook().runs().size();
        preview = stage.story.command(server.name, *dry_run, while_frozen);
        if (lasting() != overrides || stage.story.runbook().runs().size() != runs)
            stage.violated("Preview", "the dry run of " + text + " has an effect");
    }
    commands.push_back({order, "ana", while_frozen});
    const bool switches = order.index() >= 2 && !std::holds_alternative<policies::Preflight>(order) &&
                          !std::holds_alternative<policies::RetryRejoin>(order);
    const bool aborts = std::holds_alternative<policies::Abort>(order);
    // A hook may begin before the result is back, so the judges learn of the command first.
    std::vector<std::pair<const DrawnService*, DatabaseHistory>> before;
    for (const std::string& title :
         stage.engine(server).affected_by(commands.back(), stage.story.clock(server.name)))
        if (const DrawnService* s = stage.setup.find(title)) before.emplace_back(s, stage.history(*s));
    for (const auto& [s, history] : before)
        if (switches && !aborts)
            stage.history(*s) = {history.by_hand,
                                 stage.now(),
                                 true,
                                 history.risked || waives_guarantees(order),
                                 history.accepts_unhealthy || accepts_unhealthy(order),
                                 history.abandoned};
    const std::set<std::string> steered = stage.steered;
    for (const auto& [s, history] : before)
        for (const DrawnService& other : stage.setup.services)
            if (&other == s || (other.database && other.database == s->database))
                stage.steered.insert(other.label);
    const bool drilled = stage.engine(server).in_drill();
    previews.before(server);
    stage.note(text + " on " + server.name);
    policies::CommandResult result = stage.story.command(server.name, order, while_frozen);
    stage.note((result.accepted ? "  " : "  refused: ") + result.message);
    const bool may_apply = result.accepted || result.message.find("has not responded") != std::string::npos;
    for (const auto& [s, history] : before) {
        if (may_apply && switches) surprises.commanded(*s, preview);
        if (!may_apply) stage.history(*s) = history;
        else if (aborts && waives_guarantees(order))
            stage.history(*s).risked = true, stage.history(*s).abandoned = stage.now();
        if (result.accepted && aborts && !stage.setup.cluster) stage.history(*s).ordered = long_ago;
    }
    if (!may_apply) stage.steered = steered;
    if (may_apply && while_frozen) stage.thawed = stage.now();
    if (drilled || stage.engine(server).in_drill()) stage.drills.ended = stage.now() + 1s;
    result.details.push_back(result.message);
    for (const std::string& line : result.details)
        if (const std::string wrong = no_copy(line); !wrong.empty()) stage.violated("wording", wrong);
    if (preview && result.accepted && order.index() < 2 && !drilled &&
        (!preview->accepted ||
         !announced_shares(result.message).starts_with(announced_shares(preview->message))))
        stage.violated("Preview", "the dry run of " + text + " has announced: " + preview->message);
    const auto* set = std::get_if<policies::SetOverride>(&order);
    const bool rehearsed =
        set ? set->kind == Override::Kind::drain : std::holds_alternative<policies::Failover>(order);
    if (preview && rehearsed && (result.accepted ? !preview->accepted : preview->message != result.message))
        stage.violated("Preview", "the dry run of " + text + " has another result: " + preview->message);
    if (preview && switches && foretells_refusal(*preview) == result.accepted && !drilled)
        stage.violated("Way out", "the dry run of " + text + " does not foretell this: " + result.message);
    previews.commanded(server, order, result);
    return result;
}

void give_command(Happening& h) {
    using enum Override::Kind;
    Server* server = console(h.stage, &h.server);
    if (!server) return;
    const std::string name = h.service.name(), site = server->edition.name_of(h.site);
    const policies::Scope scope = draw_scope(h, *server);
    const bool heads = h.random.chance(0.5), frozen = h.random.chance(0.3);
    switch (h.event.kind) {
    case Kind::force_up: return set_override(h, *server, {.scope = scope, .kind = force_up});
    case Kind::freeze: return set_override(h, *server, {.scope = {heads ? name : ""}, .kind = freeze});
    case Kind::drill:
        return set_override(h, *server, {.scope = {"", site}, .kind = drill, .with_hooks = heads});
    case Kind::weight: return set_weights(h, *server);
    case Kind::partial_drain: return set_override(h, *server, {.scope = scope, .share = heads ? 0.3 : 0.75});
    case Kind::address_drain: {
        const std::string address = h.place().addresses[h.random.below(h.place().addresses.size())];
        return set_override(h, *server, {.scope = {.service = heads ? name : "", .address = address}});
    }
    case Kind::lasting_override: return give_lasting_override(h, *server);
    case Kind::planned_work: return fail_during_work(h, *server);
    case Kind::move: return request_move(h, *server);
    case Kind::approve: return approve_switch(h, *server);
    case Kind::abort:
        return void(h.trial.command(*server, "abort " + name,
                                    policies::Abort{name, heads && h.random.chance(0.3)}, frozen));
    case Kind::hook_command:
        if (heads)
            return void(h.trial.command(*server, "preflight " + name, policies::Preflight{name}, frozen));
        return void(h.trial.command(*server, "rejoin " + name, policies::RetryRejoin{name}, frozen));
    default:
        return set_override(
            h, *server, {.scope = scope, .kind = one_of(h.random, {drain, drain, maintenance, force_down})});
    }
}

} // namespace fairway::sim::swarm
