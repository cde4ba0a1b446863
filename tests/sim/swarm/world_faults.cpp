// What happens to sites, applications, databases, hooks and names.
#include "tests/sim/swarm/trial.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

namespace {

std::vector<Server*> servers_in(Stage& stage, const std::string& site) {
    std::vector<Server*> all;
    for (auto& [name, s] : stage.servers)
        if (stage.story.eye(name).home->name == site) all.push_back(&s);
    return all;
}

void boot_site(Stage& stage, const std::string& site, Duration links_later) {
    for (const Target* t : stage.story.world().targets(site)) {
        const auto boot = [&stage, d = t->database] {
            if (d && !d->fenced()) start_database(stage, *d);
        };
        stage.after(2s, boot);
    }
    if (links_later == 0s) return;
    stage.note("the links of " + site + " are still down");
    cut_links(stage, true, true, links_later);
}

void lose_site(Happening& h) {
    Stage& stage = h.stage;
    const std::string site = h.site_name();
    if (!stage.story.world().site(site).alive) return;
    h.trial.previews.site_dies(h.site, h.trial.schedule.steps > 0 ? h.event.lasts : 0s);
    const bool orderly = h.random.chance(0.2), elects = h.random.chance(0.3);
    if (!orderly) h.trial.hooks.site_dies(h.site);
    const std::vector<Server*> inside = servers_in(stage, site);
    for (Server* s : inside) stage.take_down(*s, orderly, true);
    stage.story.kill(site);
    if (elects && !inside.empty()) stage.story.etcd().elects_until = stage.now() + 2s;
    // Everything in the site of a pair boots at once, and its links may come later.
    const Duration links_later = stage.setup.pair && h.random.chance(0.5) ? h.random.between(1s, 90s) : 0s;
    h.fault(site + " loses power", [&stage, site, inside, links_later] {
        stage.story.revive(site);
        if (stage.setup.pair) boot_site(stage, site, links_later);
        for (Server* s : inside) stage.bring_up(*s);
    });
}

void isolate_site(Happening& h) {
    Stage& stage = h.stage;
    Site& site = stage.story.world().site(h.site_name());
    if (!site.reachable) return;
    site.unreachable_at_once = h.random.chance(0.3);
    stage.story.isolate(site.name);
    stage.hold(stage.isolations, h.event.lasts);
    for (Server* s : servers_in(stage, site.name)) stage.impair(*s, h.event.lasts, true);
    h.fault(site.name + " is isolated", [&stage, &site] {
        site.unreachable_at_once = false;
        stage.story.heal(site.name);
    });
}

/// West loses its links to the other sites and to the references. Each returns at a time of its own, and so
/// do the routes from its name servers to the applications and to the databases in east.
void isolate_standby_site(Happening& h) {
    Stage& stage = h.stage;
    ClusterStory& story = stage.story;
    const std::string site = "west";
    const std::vector<Server*> inside = servers_in(stage, site);
    const Duration longest = h.event.lasts + 30s;
    const auto returns = [&](const std::string& what, const std::function<void()>& repair) {
        Event link = h.event;
        link.lasts += h.random.chance(0.3) ? 0s : h.random.between(0s, 30s);
        h.trial.ends(link, site + " does not reach " + what, repair);
    };
    const auto hide = [&](const std::string& what, const std::vector<Target*>& targets) {
        for (const Server* s : inside)
            for (const Target* t : targets) story.target_for(s->name, t->name, saying::nothing());
        returns(what, [&story, inside, targets] {
            for (const Server* s : inside)
                for (const Target* t : targets) story.target_works_for(s->name, t->name);
        });
    };
    stage.note(site + " loses all its links");
    stage.hold(stage.isolations, longest);
    stage.hold(stage.network, longest);
    for (Server* s : inside) stage.impair(*s, longest, true);
    for (const auto& [name, other] : story.world().sites()) {
        if (name == site) continue;
        story.cut(site, name);
        returns(name, [&story, site, far = name] { story.mend(site, far); });
    }
    std::vector<Target*> databases = story.world().targets("east");
    std::erase_if(databases, [](const Target* t) { return !t->database; });
    hide("the references", story.world().targets(""));
    hide("the applications in east", story.world().applications("east"));
    hide("the databases in east", databases);
}

void fail_targets(Happening& h, const std::vector<std::string>& names, const Sight& says,
                  const std::string& what) {
    for (const std::string& name : names) {
        h.stage.target(name).says = says;
        if (says.reason == Reason::refused) h.stage.story.drop_connections(name);
    }
    h.fault(what + ": " + std::string(to_string(says.reason)), [&stage = h.stage, names] {
        for (const std::string& name : names) stage.target(name).says.reset();
    });
}

void fail_application(Happening& h) {
    const Sight says = one_of(h.random, {saying::refused(), saying::status(503), saying::nothing()});
    const bool everywhere = h.event.kind == Kind::application_everywhere, all_services = h.random.chance(0.4);
    std::vector<std::string> names;
    for (const DrawnService& s : h.stage.setup.services)
        for (std::size_t site = 0; site < s.places.size(); ++site)
            if ((all_services || &s == &h.service) && (everywhere || site == h.site))
                names.insert(names.end(), s.places[site].targets.begin(), s.places[site].targets.end());
    fail_targets(h, names, says,
                 (all_services ? "every application" : h.service.label) + " in " +
                     (everywhere ? "all sites" : h.site_name()));
}

void fail_address(Happening& h) {
    const std::string name = h.place().targets[h.random.below(h.place().targets.size())];
    if (h.random.chance(0.8) || h.trial.schedule.steps > 0)
        return fail_targets(h, {name}, saying::refused(), name);
    Target& target = h.stage.target(name);
    target.slow = h.random.between(100ms, 3s);
    h.fault(name + " is slow", [&target] { target.slow = 0s; });
}

void flap(Happening& h) {
    h.stage.note(h.service.label + " flaps in " + h.site_name());
    Duration at{};
    for (int n = 0; n < 6; ++n, at += h.random.between(1s, 40s))
        h.stage.after(at, [&stage = h.stage, &place = h.place(), fails = n % 2 == 0] {
            for (const std::string& name : place.targets)
                stage.target(name).says = fails ? std::optional(saying::refused()) : std::nullopt;
            stage.note(place.targets[0] + (fails ? " refuses" : " works"));
            stage.changed = stage.disturbed = stage.now();
        });
}

void fail_database(Happening& h, Database& d) {
    Stage& stage = h.stage;
    if (d.state() != Database::State::running) return;
    const auto how = h.random.below(4);
    if (how == 0) d.freeze();
    else how == 1 ? d.starts_up() : d.crash();
    // In a crash loop, probe errors alternate with the failures.
    if (how == 1 && h.trial.schedule.steps == 0 && h.random.chance(0.5)) {
        stage.hold(stage.probe_errors, h.event.lasts);
        for (Duration at = 10s; at + 9s < std::min<Duration>(h.event.lasts, 3min); at += 19s) {
            stage.after(at, [&stage, &d] {
                if (d.state() != Database::State::starting) return;
                stage.note(d.address + " crashes again");
                stage.target(d.address).says = saying::about_us(Reason::not_admitted);
                stage.after(9s, [&stage, &d] { stage.target(d.address).says.reset(); });
            });
        }
    }
    h.fault(d.address + (how == 0   ? " hangs"
                         : how == 1 ? " is starting"
                                    : " crashes"),
            [&stage, &d] { start_database(stage, d); });
}

void fail_replication(Happening& h, Database& d) {
    switch (h.random.below(4)) {
    case 0: d.read_only = true; return h.fault(d.address + " is read-only", [&d] { d.read_only = false; });
    case 1:
        d.apply_error = "error 1062";
        return h.fault(d.address + " cannot apply", [&d] { d.apply_error.clear(); });
    default:
        d.lags(one_of<Duration>(h.random, {1500ms, 5s, 30s}));
        return h.fault(d.address + " lags by " + fairway::to_string(d.lag()), [&d] { d.lags(2ms); });
    }
}

/// Any response that concerns only Fairway (L1a), or that of a database that restarts and keeps its role.
void misinform(Happening& h, const Database& d) {
    Sight says = saying::about_us(
        one_of(h.random, {Reason::auth_failure, Reason::not_admitted, Reason::bad_certificate,
                          Reason::wrong_name, Reason::tls_failure, Reason::bad_response}));
    std::vector<std::string> names{d.address};
    if (h.random.chance(0.2)) {
        says = {.outcome = Outcome::fail, .reason = Reason::starting, .detail = "PostgreSQL: restarting"};
        if (d.role() == Role::primary) says.facts.role = Role::primary;
    } else if (h.random.chance(0.4))
        for (const Database& other : d.cluster().servers()) names.push_back(other.address);
    h.stage.hold(h.stage.probe_errors, h.event.lasts);
    if (says.outcome == Outcome::unknown && h.stage.setup.cluster && h.trial.schedule.steps == 0 &&
        h.random.chance(0.4)) {
        const std::string node = h.server.name;
        for (const std::string& name : names) h.stage.story.target_for(node, name, says);
        return h.fault(d.address + " rejects " + node, [&story = h.stage.story, node, names] {
            for (const std::string& name : names) story.target_works_for(node, name);
        });
    }
    fail_targets(h, names, says, names.size() > 1 ? "every server beside " + d.address : d.address);
}

void change_role(Happening& h, Database& d) {
    if (d.state() != Database::State::running) return;
    h.stage.history(h.service).by_hand = h.stage.now();
    const auto how = h.random.below(3);
    if (d.role() == Role::primary) return h.stage.note(d.address + " steps down"), d.steps_down();
    if (how == 0) return h.stage.note(d.address + " is rebuilt"), d.rejoin();
    h.stage.note(d.address + (how == 1 ? " is promoted by hand" : " takes over by hand"));
    for (Database& other : d.cluster().servers())
        if (how == 2 && other.takes_writes()) other.steps_down();
    d.promote();
}

/// The standbys miss the primary's last writes.
void stall_standbys(Happening& h, Cluster& database) {
    h.stage.note("the standbys stall");
    for (Database& d : database.servers()) {
        if (d.role() == Role::primary || d.state() != Database::State::running) continue;
        d.freeze();
        h.stage.after(h.stage.setup.hooks_take, [&d] { d.recover(); });
    }
}

void fail_hook(Happening& h) {
    using enum Hook::Step;
    const Hook::Step step =
        one_of(h.random, {prepare, fence, fence, promote, promote, rejoin, preflight, failback});
    Program& program = h.stage.story.runbook().programs[step];
    const Program sound{.takes = h.stage.setup.hooks_take};
    program = {.takes = h.random.between(10ms, 10s), .failure = h.random.chance(0.5) ? "exit status 1" : ""};
    if (h.trial.schedule.steps == 0 && h.random.chance(0.3)) program.fails_on = h.server.name;
    program.fails_late = step == promote && h.random.chance(0.6);
    if (program.fails_late) program.failure = "exit status 1: after its effect";
    h.stage.hold(h.stage.hook_faults, h.event.lasts + 10s);
    h.fault(std::string(to_string(step)) + " takes " + fairway::to_string(program.takes) + " " +
                program.failure + " " + program.fails_on,
            [&program, sound] { program = sound; });
}

void set_name(Stage& stage, const Place& p, bool exists) {
    stage.name_changes.ended = stage.now();
    if (p.source != Place::Source::object) {
        if (exists) stage.story.world().names[p.name] = {parsed(p.addresses), 5s};
        else stage.story.world().names.erase(p.name);
        return;
    }
    if (exists) stage.objects[p.name] = parsed(p.addresses);
    else stage.objects.erase(p.name);
    for (auto& [name, s] : stage.servers) s.has_objects = false;
}

/// A cname, an alias or a Kubernetes object is deleted.
void delete_name(Happening& h) {
    for (const DrawnService& s : h.stage.setup.services) {
        const Place& p = s.places[h.site];
        if (p.source == Place::Source::addresses) continue;
        set_name(h.stage, p, false);
        return h.fault(p.name + " is deleted", [&stage = h.stage, &p] { set_name(stage, p, true); });
    }
}

/// A drill may end because a drain leaves a service nothing, but never because a name is published.
void join_service(Happening& h) {
    const std::string label = "j" + std::to_string(h.random.below(2));
    const auto weight = static_cast<unsigned>(h.random.below(3));
    const bool withdraws = h.random.chance(0.2);
    if (!h.stage.setup.joins || h.stage.running().size() != h.stage.servers.size()) return;
    h.stage.note(label + (withdraws ? " leaves " : " joins with weight " + std::to_string(weight) + " in ") +
                 h.site_name());
    for (Server* s : h.stage.running()) {
        const bool drills = h.stage.engine(*s).in_drill(), fresh = !s->served.contains(label + zone_suffix);
        if (withdraws) s->teams->withdraw(label, h.site_name());
        else
            s->teams->publish(label, h.site_name(), "10." + std::to_string(h.site + 1) + ".200.1" + label[1],
                              weight);
        if (fresh && drills && !h.stage.engine(*s).in_drill())
            h.stage.violated("drill", label + " has ended a drill");
    }
}

void measure(Happening& h) {
    Stage& stage = h.stage;
    if (stage.wanted.renamed) return;
    policies::LearnedRecord record{*Prefix::parse(client_networks[h.random.below(3)]), {}};
    for (std::size_t site = 0; site < stage.setup.sites; ++site) {
        const auto ms = static_cast<unsigned>(1 + h.random.below(200));
        record.sites.push_back(
            {.datacenter = site_names[site], .mean_ms = double(ms), .weight = 10, .used_ms = ms});
    }
    stage.note("latencies are reported for " + record.network.to_string());
    std::erase_if(stage.learned, [&](const auto& known) { return known.network == record.network; });
    stage.learned.push_back(std::move(record));
    std::ranges::sort(stage.learned, {}, &policies::LearnedRecord::network);
    for (const DrawnService& s : stage.setup.services)
        if (s.yaml.find("latency") != std::string::npos) stage.steered.insert(s.label);
    stage.hold(stage.rollout, 0s);
    for (auto& [name, s] : stage.servers)
        if (!stage.story.controller(name)) s.reloaded = stage.now(); // It starts with other data.
    for (const auto& [name, s] : stage.servers) stage.story.learns(name, stage.learned);
}

} // namespace

/// A primary that a fence has switched off boots as a primary, but nobody boots it before it is replaced.
void start_database(Stage& stage, Database& d) {
    bool held = false;
    for (const Run& run : stage.story.runbook().runs())
        if (run.from == d.site() && (run.ok || run.cuts_power) &&
            stage.database_of(*stage.setup.find(run.service)))
            held = run.step == Hook::Step::fence ||
                   (held && run.step != Hook::Step::unfence && run.step != Hook::Step::rejoin);
    if (!held || d.role() != Role::primary || d.cluster().primary()) d.recover();
}

void give_late_addresses(Stage& stage) {
    for (const DrawnService& s : stage.setup.services)
        for (const Place& p : s.places)
            if (p.late) set_name(stage, p, true);
}

void strike_world(Happening& h) {
    using enum Kind;
    Stage& stage = h.stage;
    const auto& servers = h.place().servers;
    Database* d = servers.empty() ? nullptr : stage.target(servers[h.random.below(servers.size())]).database;
    switch (h.event.kind) {
    case site_loss: return lose_site(h);
    case site_isolation: return isolate_site(h);
    case standby_isolation: return isolate_standby_site(h);
    case address: return fail_address(h);
    case rolling_restart: return restart_in_turn(h);
    case interruption: return interrupt_links(h);
    case site_links: return fail_site_links(h);
    case flapping: return flap(h);
    case degraded:
        return fail_targets(h, h.place().targets, {.outcome = Outcome::degraded},
                            h.service.label + " is degraded in " + h.site_name());
    case agent: {
        const double weight = one_of(h.random, {0.0, 0.25, 0.5});
        return fail_targets(h, h.place().agents, {.facts = {.weight = weight}},
                            "the agent of " + h.service.label + " in " + h.site_name() + " reports " +
                                std::to_string(weight));
    }
    case load:
        stage.loads[h.site] = 1200;
        return h.fault(h.site_name() + " is overloaded",
                       [&stage, site = h.site] { stage.loads[site] = 300; });
    case database: return d ? fail_database(h, *d) : fail_application(h);
    case replication: return d ? fail_replication(h, *d) : fail_address(h);
    case probe_error: return d ? misinform(h, *d) : fail_application(h);
    case role_change: return d ? change_role(h, *d) : flap(h);
    case standby_stall: return d ? stall_standbys(h, d->cluster()) : void();
    case hook_fault: return fail_hook(h);
    case name_change: return delete_name(h);
    case late_address: return stage.note("the late addresses come"), give_late_addresses(stage);
    case join: return join_service(h);
    case latency_sample: return measure(h);
    default: return fail_application(h);
    }
}

} // namespace fairway::sim::swarm
