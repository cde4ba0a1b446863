// An operator gives overrides during faults, and later follows the offered commands. The judge Way out
// requires that these commands are accepted, and that they end what only the overrides have caused.
#include "policies/commands.hpp"
#include "tests/sim/offered.hpp"
#include "tests/sim/swarm/trial.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

namespace {

using OverrideKind = policies::Override::Kind;

constexpr Duration reads_status_every = 10s;
constexpr unsigned most_readings = 12;

bool is_frozen(Stage& stage, const Server& server) {
    return std::ranges::count(stage.engine(server).overrides(), OverrideKind::freeze,
                              &policies::Override::kind) > 0;
}

/// An operator can send the clients there, or promote its standby, without accepting a risk.
bool would_work(const Subject& s, std::size_t site) {
    if (s.truth(site).healthy.holds) return true;
    if (!s.drawn.follows || s.drawn.cold || !s.service.hooks.contains(Hook::Step::promote)) return false;
    const auto stands_by = [&](const std::string& name) {
        const Database* d = s.stage.target(name).database;
        return d && d->state() == Database::State::running && d->role() == Role::standby && !d->fenced();
    };
    return s.truth(site).application.holds && std::ranges::all_of(s.drawn.places[site].servers, stands_by);
}

/// Empty: no override keeps the clients from a working site.
std::string held_outage(const Subject& s) {
    const bool is_plain = !s.service.group && !std::holds_alternative<Geo>(s.service.policy) &&
                          s.drawn.yaml.find("weight: 0") == std::string::npos &&
                          !s.under({OverrideKind::weight});
    if (!is_plain || !clients_truly_fail(s)) return {};
    for (std::size_t site = 0; site < s.stage.setup.sites; ++site)
        if (would_work(s, site) &&
            (s.frozen() || s.excluded(site) || (s.served.servfail > 0 && s.excluded())))
            return s.answers() + ", although " + site_names[site] + " works";
    return {};
}

/// Empty: no freeze keeps the rejoin hook from stopping an old primary.
std::string held_split_brain(const Subject& s) {
    Cluster* database = s.drawn.follows ? s.stage.database_of(s.drawn) : nullptr;
    if (!database || !s.frozen() || !s.service.hooks.contains(Hook::Step::rejoin)) return {};
    const DatabaseHistory& history = s.stage.history(s.drawn);
    if (history.risked || history.by_hand > long_ago) return {};
    const bool splits = std::ranges::count_if(database->servers(), &Database::takes_writes) > 1;
    return splits ? "two databases of " + s.title() + " accept writes" : "";
}

/// Each reading ends with one command, as long as something is wrong.
void read_status(Trial& trial, Server& server, const std::string& title, Moment expected_change,
                 unsigned readings) {
    Stage& stage = trial.stage;
    if (stage.changed != expected_change || std::ranges::count(stage.running(), &server) == 0) return;
    for (const Subject& s : subjects_of(stage, server)) {
        const std::string wrong = s.title() == title ? held_outage(s) + held_split_brain(s) : "";
        if (wrong.empty()) continue;
        const policies::Report report = stage.report(server);
        std::vector<std::string> offers = offered_commands(report, title);
        // An approval that needs more than the end of an override is not this judge's concern.
        if (readings == most_readings && !report_of(report, title).running)
            return stage.violated("Way out", wrong + ", and no offered command has ended that");
        std::erase_if(offers, accepts_risk);
        if (!offers.empty()) trial.follow_offer(server, offers.front(), true);
        if (readings < most_readings)
            stage.after(reads_status_every, [&trial, &server, title, expected_change, readings] {
                read_status(trial, server, title, expected_change, readings + 1);
            });
        return;
    }
}

} // namespace

void Trial::follow_offer(Server& server, const std::string& line, bool must_be_accepted) {
    const policies::Command offered = parse_command(line);
    const policies::CommandResult result = command(server, line, offered.what, offered.while_frozen);
    // `force off` has a guard for the other services of its scope.
    if (must_be_accepted && !result.accepted && result.message.find("--force") == std::string::npos)
        stage.violated("Way out", server.name + " offers `" + line + "`, and refuses it: " + result.message);
}

void Trial::page_operator(const std::string& node, const std::string& service) {
    if (!on_call_ || ++pages_read_ > most_readings) return;
    stage.after(on_call_->between(2s, 40s), [this, &server = stage.servers.at(node), service] {
        if (std::ranges::count(stage.running(), &server) == 0) return;
        const std::vector<std::string> offers = offered_commands(stage.report(server), service);
        // The page asks for a check before each of the other options.
        if (offers.empty() ||
            (accepts_risk(offers.front()) && !offers.front().ends_with("--accept-unhealthy")))
            return;
        ++stage.counts["Way out: an operator runs the command of a page"];
        follow_offer(server, offers.front());
        stage.changed = stage.disturbed = stage.now();
    });
}

Duration default_duration(OverrideKind kind) {
    const policies::Command command{policies::SetOverride{.kind = kind}};
    return std::get<policies::SetOverride>(policies::kind_of(command).blank.what).lasts;
}

void give_lasting_override(Happening& h, Server& server) {
    using enum OverrideKind;
    const OverrideKind kind =
        h.event.during
            ? one_of(h.random, {freeze, freeze, freeze, force_up, drain})
            : one_of(h.random, {freeze, freeze, force_up, force_up, drain, maintenance, force_down});
    const policies::Scope scope{h.random.chance(0.5) ? h.service.name() : "",
                                kind == freeze ? "" : server.edition.name_of(h.site)};
    const std::string text = std::string(to_string(kind)) + " " + scope.to_string();
    const policies::SetOverride set{
        .scope = scope, .reason = "work", .lasts = default_duration(kind), .force = true, .kind = kind};
    if (!h.trial.command(server, text, set, kind != freeze && is_frozen(h.stage, server)).accepted) return;
    h.trial.ends(h.event, text, [&trial = h.trial, text, end = policies::EndOverride{scope, kind, true}] {
        if (trial.stage.running().empty()) return;
        Server& on = *trial.stage.running().front();
        trial.command(on, "end " + text, end, is_frozen(trial.stage, on));
    });
}

void follow_offers(Trial& trial) {
    Stage& stage = trial.stage;
    if (stage.running().empty()) return;
    Server& server = *stage.running().back();
    for (const Subject& s : subjects_of(stage, server)) {
        if (!is_settled(s) || (held_outage(s) + held_split_brain(s)).empty()) continue;
        ++stage.counts["Way out: an override prolongs an outage"];
        return read_status(trial, server, s.title(), stage.changed, 0);
    }
}

void fail_during_work(Happening& h, Server& server) {
    Stage& stage = h.stage;
    const policies::SetOverride set{.scope = {"", server.edition.name_of(h.site)},
                                    .reason = "work",
                                    .lasts = policies::until_ended,
                                    .kind = h.random.chance(0.5) ? OverrideKind::drain
                                                                 : OverrideKind::maintenance};
    if (!stage.report(server).incidents.empty() ||
        !h.trial.command(server, "take out " + h.site_name(), set).accepted)
        return;
    std::vector<std::string> targets;
    for (const DrawnService& s : stage.setup.services)
        targets.insert(targets.end(), s.places[h.site].targets.begin(), s.places[h.site].targets.end());
    const Sight says = one_of(h.random, {saying::refused(), saying::status(503), saying::nothing()});
    stage.after(40s, [&trial = h.trial, &stage, targets, says, lasts = h.event.lasts] {
        if (!stage.report(*stage.running().front()).pages.empty())
            return; // The drain itself has harmed a service.
        stage.note("the applications of the drained site fail");
        for (const std::string& name : targets) stage.target(name).says = says;
        stage.changed = stage.disturbed = stage.now();
        stage.hold(trial.truths.planned_work, lasts);
    });
    stage.after(40s + h.event.lasts, [&stage, targets] {
        for (const std::string& name : targets) stage.target(name).says.reset();
        stage.changed = stage.disturbed = stage.now();
    });
}

} // namespace fairway::sim::swarm
