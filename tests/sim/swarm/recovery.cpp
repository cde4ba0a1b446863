// The end of a world: the operator does what the alarms ask for, and traffic has to return (G9).
#include "policies/choose/selection.hpp"
#include "tests/sim/swarm/trial.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

namespace {

/// A node takes a hook over 15 s after it began, so one that is still to come shows in this time.
constexpr Duration stays_recovered = 20s;

/// What is wrong with a database; empty: it has one primary, from which all others receive.
std::string disorder_of(Cluster& database, Moment now) {
    const Database* primary = database.primary();
    if (!primary) return "a database has no primary";
    for (const Database& d : database.servers())
        if (&d != primary && d.facts(now).upstream != primary->address) return d.address + " is no standby";
    return {};
}

/// The best server in `site` becomes the primary if it is given, else the one with the highest timeline.
void rebuild(Cluster& database, const std::string& site) {
    const auto rank = [&](const Database& d) {
        return std::tuple(d.site() == site, d.timeline(), d.role() == Role::primary);
    };
    std::uint64_t highest = 0;
    for (Database& d : database.servers()) d.recover(), highest = std::max(highest, d.timeline());
    Database& best = *std::ranges::max_element(database.servers(), {}, rank);
    if (best.role() != Role::primary || best.timeline() < highest) best.promote_to(highest + 1);
    for (Database& d : database.servers())
        if (&d != &best) d.rejoin();
}

/// Without `rejoin`, or after something that Fairway cannot undo, an operator has to repair the database.
bool needs_operator(Stage& stage, const DrawnService& s) {
    const DatabaseHistory& history = stage.history(s);
    const auto lacks = [&](const char* hook) { return s.yaml.find(hook) == std::string::npos; };
    return lacks("rejoin") || lacks("unfence") || !lacks("shard") || s.places[0].servers.size() > 1 ||
           history.risked || history.by_hand > long_ago || stage.state_lost || stage.hook_faults.ever() ||
           stage.wanted.has_extra != (&s == &stage.setup.services.back()) || !lacks("required: false");
}

void repair_databases(Stage& stage) {
    for (const DrawnService& s : stage.setup.services) {
        Cluster* main = stage.database_of(s);
        if (!main || !needs_operator(stage, s)) continue;
        Cluster& last = stage.target(s.places[0].servers.back()).database->cluster();
        const bool apart =
            main->primary() && last.primary() && main->primary()->site() != last.primary()->site();
        if (disorder_of(*main, stage.now()).empty() && disorder_of(last, stage.now()).empty() && !apart)
            continue;
        stage.note("the operator repairs the database of " + s.label);
        ++stage.counts["G9: an operator repairs a database"];
        stage.history(s).by_hand = stage.changed = stage.disturbed = stage.now();
        rebuild(*main, "");
        rebuild(last, main->primary()->site());
    }
    stage.refresh();
}

/// A pair fails it over in both directions.
bool is_pairs_database(const Setup& setup, const DrawnService& s) {
    return setup.pair && setup.sites == 2 && s.yaml.find("required: false") == std::string::npos;
}

/// As `fairwayctl kubernetes accept`.
void confirm_deletions(Stage& stage, Server& server) {
    if (stage.setup.joins) server.teams->review(); // The daemon does so by a timer.
    for (std::size_t site = 0; stage.setup.joins && site < stage.setup.sites; ++site)
        for (const policies::Deletion& d : stage.engine(server).deletions(site_names[site])) {
            if (!d.refusal.empty() || stage.setup.find(d.service)) continue;
            stage.note("the deletion of " + d.object.to_string() + " is confirmed on " + server.name);
            stage.story.controller(server.name)
                ->resolved({.name = d.object.to_string(), .service = d.service, .confirmed = true});
            server.teams->review();
        }
}

std::string joined_sites_differ(Stage& stage, Server& server) {
    std::map<std::string, Sites> expected;
    for (const policies::ClusterObject* o : server.teams->objects().asking())
        if (o->weight > 0) expected[o->service].set(stage.site_of(o->id.cluster));
    for (const auto& [name, sites] : expected)
        if (server.served[name].sites != sites)
            return server.name + " answers " + server.served[name].text + " for " + name;
    return {};
}

} // namespace

std::string Trial::unrecovered() {
    for (Cluster& database : stage.story.world().clusters())
        if (std::string wrong = disorder_of(database, stage.now()); !wrong.empty()) return wrong;
    for (const auto& [key, value] : stage.story.etcd().backup().all)
        if (value.text.find(R"("runs":true)") != std::string::npos)
            return "the lock " + key + " is still held";
    const std::vector<Server*> servers = stage.running();
    for (Server* server : servers) {
        const policies::Report report = stage.report(*server);
        if (!report.overrides.empty()) return server->name + " still has " + report.overrides[0].id;
        for (const policies::Alarm& a : report.alarms)
            if (a.severity == policies::Severity::critical && a.id != "only_standbys")
                return server->name + " still has the alarm " + a.id + ": " + a.text;
        if (std::string wrong = joined_sites_differ(stage, *server); !wrong.empty()) return wrong;
        for (const Subject& s : subjects_of(stage, *server)) {
            const policies::ServiceReport& r = report_of(report, s.title());
            if (r.running) return "a switch is still running: " + r.running->origin.reason;
            if (s.served.text != servers[0]->served[s.title()].text)
                return s.answers() + ", unlike " + servers[0]->name;
            const Database* primary = s.drawn.database ? stage.database_of(s.drawn)->primary() : nullptr;
            if (s.drawn.follows && s.served.only_site() != stage.site_of(primary->site()))
                return s.answers() + ", and the primary is in " + primary->site();
            const bool runs_elsewhere = std::ranges::any_of(stage.wanted.nodes, [&](const Stands& n) {
                return !n.witness &&
                       (stage.setup.etcd || n.runbook || !stage.setup.cluster ||
                        is_pairs_database(stage.setup, s.drawn)) &&
                       primary && n.datacenter != primary->site();
            });
            if (r.runs_runbook && s.service.failover == Service::Failover::automatic && runs_elsewhere &&
                stage.setup.cluster && !stage.setup.acts_without_quorum && !s.service.group &&
                !r.automatic_off.empty())
                return server->name + " is not ready: " + r.automatic_off;
            const auto first = answers.baseline.find(s.title());
            const auto has_moved = [&](const DrawnService& d) {
                Cluster* database = stage.database_of(d);
                return database && database->primary()->site() != site_names[0];
            };
            if (first == answers.baseline.end() || has_moved(s.drawn) ||
                (s.service.group &&
                 (has_moved(stage.setup.services[0]) || has_moved(stage.setup.services[1]))))
                continue;
            // Both change the classes of clients, by which shares are counted.
            if ((!stage.learned.empty() || stage.wanted.has_extra) && policies::topological(s.service.policy))
                continue;
            if (s.served.text != first->second.text)
                return s.answers() + ", and " + first->second.text + " at first";
        }
    }
    return {};
}

void Trial::visit(Duration waited) {
    for (Server* server : stage.running())
        for (const policies::Override& o : stage.report(*server).overrides)
            if (server == stage.running().front() || o.this_node)
                command(*server, "end " + o.id, policies::EndOverride{o.scope, o.kind, true}, true);
    for (Server* server : stage.running()) confirm_deletions(stage, *server);
    switch_machines_on(stage);
    Server& server = *stage.running().front();
    const policies::Report report = stage.report(server);
    bool busy = std::ranges::any_of(stage.story.runbook().runs(), [](const Run& run) { return !run.ended; });
    for (const policies::ServiceReport& s : report.services) {
        if (!s.running) continue;
        busy = true;
        const DrawnService* drawn = stage.setup.find(s.name);
        const policies::Approve approval{.switch_id = s.running->id,
                                         .accept_unknown = stage.state_lost && waited > 30s};
        const bool is_stuck = waited > 90s && report.at.wall - s.running->started > 1min;
        if (is_stuck && drawn && (!drawn->follows || needs_operator(stage, *drawn)))
            busy = false, command(server, "abort " + s.name, policies::Abort{s.name, waited > 2min});
        else if (s.running->waits()) command(server, "approve " + s.running->id, approval);
    }
    if (!busy && waited >= 30s) repair_databases(stage);
    for (const policies::Alarm& a : report.alarms) {
        const DrawnService* s = stage.setup.find(a.service);
        if (!a.next.empty() && (a.id == "rejoin" || a.id == "preflight" || a.id == "awaiting_failback"))
            follow_offer(server, a.next);
        if (a.id == "promote_failed" && !busy) {
            ++stage.counts["G9: an operator completes a failed promotion"];
            follow_offer(server, a.offers.back().command);
        }
        if ((a.id == "stale_claim" || a.id == "another_history") && waited > 45s &&
            needs_operator(stage, *s) && disorder_of(*stage.database_of(*s), stage.now()).empty())
            follow_offer(server, a.offers.back().command);
    }
}

void Trial::recover() {
    if (stage.violation) return;
    awaiting_hook_.clear();
    on_call_.reset();
    stage.count_skipped_judges();
    // The operator comes only after the time that a failover has for itself.
    while (!stage.violation && fences.is_pending()) stage.after(5s, [] {}), run();
    stage.note("all events are over");
    give_late_addresses(stage);
    stage.changed = stage.disturbed = stage.now();
    const Moment begin = stage.now();
    Moment wrong_at = begin;
    while (!stage.violation && stage.now() - wrong_at < stays_recovered) {
        const Duration waited = stage.now() - begin;
        stage.after(waited < 3min ? 10s : 30s, [] {});
        run();
        const std::string wrong = stage.violation ? "" : unrecovered();
        if (wrong.empty()) continue;
        wrong_at = stage.now();
        if (waited > recovers_within) stage.violated("G9", wrong);
        else visit(waited);
    }
    ++stage.counts["G9: all is as it was"];
    if (!stage.violation) replace_frozen_addresses(stage);
}

} // namespace fairway::sim::swarm
