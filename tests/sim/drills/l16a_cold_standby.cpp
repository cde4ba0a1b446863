// L16a: standbys whose application, and possibly whose database, are down until the runbook starts them.
#include "policies/incidents/incident_tracker.hpp"
#include "policies/preview/what_if.hpp"
#include "tests/sim/cluster.hpp"

#include <algorithm>
#include <array>
#include <map>

using namespace fairway;
using namespace fairway::sim;
using namespace fairway::policies;
using namespace std::chrono_literals;

namespace {

const std::vector<Stands> three_nodes{{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}};
const std::string shop = "shop.gtm.example.com";

/// `volume` reports a role and a lag. With `database`, PostgreSQL runs only beside the primary, and a second
/// check reports nothing but the age of the copy.
enum class Checks { volume, database };
constexpr std::array both_kinds{Checks::volume, Checks::database};

std::string service_with(Checks checks, const std::string& keys) {
    return "policy: {type: active_passive, follow: primary}\napplication: web\nstateful: " +
           std::string(checks == Checks::volume ? "volume" : "{all: [pg, age]}") + "\n" + keys + "\n";
}

const std::string all_hooks =
    "hooks: {fence: {exec: [/srv/fence]}, promote: {exec: [/srv/promote], timeout: 2h}, "
    "unfence: {exec: [/srv/unfence]}, rejoin: {exec: [/srv/rejoin]}}";

std::string with_checks(std::string yaml) {
    return yaml.insert(yaml.find("  web:"),
                       "  volume: {type: http, port: 9000, facts: {role: /role, lag: /lag}, max_lag: 5m}\n"
                       "  age: {type: http, port: 9001, facts: {lag: /lag}, max_lag: 5h}\n"
                       "  pg: {type: postgres, port: 5433, user: fairway, dbname: postgres}\n");
}

std::string configured(Checks checks,
                       const std::string& keys = "standby: cold\nfailover: {mode: automatic, after: 0s}",
                       int count = 2) {
    return with_checks(
        sites(count, {{"shop", service_with(checks, keys + "\n" + all_hooks)}}, with_references));
}

/// The machines of a deployment with cold standbys, and what the hooks do to them.
class Deployment {
  public:
    struct Site {
        bool primary = false; ///< its copy is writable
        bool runs = false;    ///< its database and its application have been started
        Moment serves_from{};
        bool copy_fails = false;
        std::uint64_t timeline = 1;
        std::string system = "7001";
    };

    template<class S> explicit Deployment(S& story, int count = 2) : now_([&story] { return story.now(); }) {
        const std::array<std::string, 3> names{"east", "west", "eu"};
        for (int i = 0; i < count; ++i)
            script(story.world(), names.at(i), "10." + std::to_string(i + 1) + ".0.1");
        at["east"].primary = at["east"].runs = true;
        for (const auto step :
             {Hook::Step::fence, Hook::Step::promote, Hook::Step::unfence, Hook::Step::rejoin})
            story.runbook().programs[step].lies = true; // The effects are those below.
        story.runbook().ended = [this](const Run& run) {
            if (run.ok) carry_out(run);
        };
    }

    std::map<std::string, Site> at;
    Duration lag = 20s, starts_within = 10s;
    std::string restored_system; ///< not empty: a promotion makes another database of it

    void promote(const std::string& name) {
        Site& site = at[name];
        if (site.runs) return;
        for (const auto& [other, its] : at) CHECK_MESSAGE(!its.runs, "G3: ", other, " accepts writes");
        site = {true, true, now_() + starts_within, false, ++timeline_};
        if (!restored_system.empty()) site.system = restored_system, site.timeline = 1;
    }

  private:
    void script(World& world, const std::string& name, const std::string& host) {
        const Site& site = at[name];
        world.add(host + ":8080", name).script = [this, &site] {
            return site.runs && now_() >= site.serves_from ? Sight{} : saying::refused();
        };
        world.add(host + ":9000", name).script = [this, &site] {
            if (site.copy_fails) return saying::status(503);
            return Sight{.facts = site.primary ? Facts{.role = Role::primary} : copy(Role::standby)};
        };
        world.add(host + ":9001", name).script = [this, &site] {
            return site.copy_fails ? saying::status(503) : Sight{.facts = copy({})};
        };
        world.add(host + ":5433", name).script = [&site] {
            Facts facts{.role = Role::primary};
            facts.epoch = site.timeline;
            facts.system = site.system;
            return site.runs ? Sight{.facts = facts} : saying::refused();
        };
    }

    Facts copy(std::optional<Role> role) const {
        Facts facts{.role = role};
        facts.lag = lag;
        return facts;
    }

    void carry_out(const Run& run) {
        Site& old = at[run.from];
        if (run.step == Hook::Step::promote) promote(run.to);
        else if (run.step == Hook::Step::unfence) old.primary = old.runs = true;
        else if (run.step == Hook::Step::fence || run.step == Hook::Step::rejoin)
            old.primary = old.runs = false;
    }

    std::function<Moment()> now_;
    std::uint64_t timeline_ = 1;
};

std::string alarms_of(const Report& report) {
    std::string all;
    for (const Alarm& a : report.alarms) all += a.id + ": " + a.text + "\n";
    return all;
}

Severity severity_of(const Story& s, const std::string& id) {
    const Report report = s.report();
    const auto alarm = std::ranges::find(report.alarms, id, &Alarm::id);
    return alarm == report.alarms.end() ? Severity::info : alarm->severity;
}

bool mentions(const std::string& text, const std::string& words) { return text.find(words) != text.npos; }

/// Runs a drill with an incident tracker beside it.
class Pages {
  public:
    explicit Pages(Drill& s) : s_(s), tracker_({}, s.clock().mono) {}

    /// The ids of all incidents that have paged so far.
    std::string after(Duration time) {
        for (const Moment end = s_.now() + time; s_.now() < end;) {
            s_.runs(1s);
            Report report = s_.report();
            tracker_.update(report);
            for (const IncidentPage& page : report.pages) ids_.emplace(page.uid, page.id);
        }
        std::string all;
        for (const auto& [uid, id] : ids_) all += (all.empty() ? "" : ", ") + id;
        return all;
    }

  private:
    Drill& s_;
    IncidentTracker tracker_;
    std::map<std::string, std::string> ids_;
};

bool promoted(Drill& s, const Deployment& d, const std::string& site) {
    return s.runs_until([&] { return d.at.at(site).runs; }, 3h);
}

} // namespace

TEST_CASE("L16a: a cold standby raises no alarm, counts as redundancy, and is ready") {
    for (const Checks checks : both_kinds) {
        Drill s{configured(checks)};
        Deployment d(s);
        s.runs(10min);
        CHECK(s.answers("shop") == "east");
        CHECK(alarms_of(s.report()) == "");
        CHECK(s.count(Change::alarm_raised) + s.count(Change::endpoint_unfit) +
                  s.count(Change::redundancy_lost) ==
              0);
        CHECK(s.report("shop").survives == 1);
        CHECK(s.report("shop").automatic_off == "");
        CHECK(s.endpoint("shop", "west").cold);
        CHECK(std::ranges::none_of(s.report().datacenters, &DatacenterReport::down));
    }
}

TEST_CASE("G6: a cold standby whose copy is too old, or cannot be verified, is not ready") {
    for (const Checks checks : both_kinds)
        for (const bool fails : {false, true}) {
            Drill s{configured(checks)};
            Deployment d(s);
            s.runs(1min);
            d.at["west"].copy_fails = fails;
            if (!fails) d.lag = 6h;
            s.runs(30s);
            CHECK(mentions(alarms_of(s.report()), fails ? "HTTP 503" : "max_lag="));
            CHECK(s.report("shop").automatic_off != "");
            CHECK_FALSE(mentions(s.report().incidents.at(0).text, "web"));
            s.kill("east");
            s.runs(5min);
            CHECK(s.runbook().text() == "");
            const std::string id = s.waiting_switch("shop");
            REQUIRE(id != "");
            CHECK(mentions(s.report("shop").stake->command, "--accept-unknown") == fails);
            if (fails) CHECK_FALSE(s.approve(id).accepted);
            CHECK(s.approve_accepting(id, false, fails).accepted);
            s.runs(1min);
            CHECK(s.answers("shop") == "west");
        }
}

TEST_CASE("L16a: the answer moves at the first passing probe, and a switchover leads back") {
    for (const Checks checks : both_kinds) {
        Drill s{configured(checks)};
        Deployment d(s);
        s.runs(1min);
        const Moment death = s.kill("east");
        REQUIRE(promoted(s, d, "west"));
        CHECK(s.now() - death < 15s);
        const Moment serves = d.at["west"].serves_from;
        s.runs(1min);
        CHECK(s.runbook().text() == "fence east, promote west");
        CHECK_FALSE(s.named("shop", "west", death, serves));
        CHECK(*s.first("shop", "west", death) - serves <= 2500ms);
        CHECK(s.report("shop").state == fairway::policies::ServiceStatus::serving);
        CHECK_FALSE(s.failback("shop").accepted);

        s.revive("east");
        s.runs(2min);
        CHECK(s.endpoint("shop", "east").cold);
        CHECK(alarms_of(s.report()) == "");
        CHECK(s.report("shop").automatic_off == "");
        const Moment back = s.now();
        REQUIRE(s.failback("shop").accepted);
        s.runs(2min);
        CHECK(s.runbook().text(back).starts_with("fence west, promote east"));
        CHECK(s.runbook().runs().back().ok);
        CHECK_FALSE(s.named("shop", "east", back, d.at["east"].serves_from));
        CHECK(s.answers("shop") == "east");
        CHECK(alarms_of(s.report()) == "");
        CHECK(s.count(Change::partial_failure, back) == 0);
    }
}

TEST_CASE("L16a: a site rejoins although two checks report its role, and one of them stays down") {
    std::string yaml = configured(Checks::database);
    yaml.replace(yaml.find("[pg, age]"), 9, "[pg, volume]");
    Drill s{yaml};
    Deployment d(s);
    for (const char* name : {"10.1.0.1:9000", "10.2.0.1:9000"}) {
        auto& volume = s.world().target(name);
        volume.script = [of_copy = volume.script] {
            Sight sight = of_copy();
            sight.facts.system = "7001";
            return sight;
        };
    }
    s.runs(1min);
    s.kill("east");
    REQUIRE(promoted(s, d, "west"));
    s.runs(1min);
    s.revive("east");
    s.runs(2min);
    CHECK(alarms_of(s.report()) == "");
    CHECK(s.report("shop").automatic_off == "");
}

TEST_CASE("G7: an application that does not start pages, and the service does not move back by itself") {
    for (const Checks checks : both_kinds) {
        Drill s{configured(
            checks, "standby: {mode: cold, start_timeout: 2m}\nfailover: {mode: automatic, after: 0s}")};
        Deployment d(s);
        d.starts_within = 1h;
        s.runs(1min);
        REQUIRE(s.move("shop", "west").accepted);
        REQUIRE(promoted(s, d, "west"));
        s.runs(38s);
        CHECK(s.report("shop").failing);
        CHECK(severity_of(s, "not_started") == Severity::warning);
        CHECK(s.answers("shop") == "east");
        s.restart();
        s.runs(72s);
        CHECK(s.answers("shop") == "east");
        s.runs(15s);
        CHECK(severity_of(s, "not_started") == Severity::critical);
        CHECK(s.answers("shop") == "west");
        s.runs(30min);
        CHECK_FALSE(mentions(s.runbook().text(), "fence west"));
        s.runs(30min);
        CHECK(alarms_of(s.report()) == "");
    }
}

TEST_CASE("L16a: start_timeout runs from the end of a promote hook that starts the database first") {
    Drill s{configured(Checks::database,
                       "standby: {mode: cold, start_timeout: 30s}\nfailover: {mode: automatic, after: 0s}")};
    Deployment d(s);
    d.starts_within = 10min;
    s.program(Hook::Step::promote).takes = 10min;
    s.runs(1min);
    s.kill("east");
    s.runs(30s);
    d.promote("west");
    s.runs(9min);
    CHECK(severity_of(s, "not_started") == Severity::warning);
    CHECK(s.report("shop").failing);
    CHECK(s.answers("shop") == "east");
    s.runs(70s);
    CHECK(s.answers("shop") == "west");
}

TEST_CASE("G4: no client stays with a replaced primary that comes back while the standby starts") {
    for (const Checks checks : both_kinds) {
        Drill s{configured(checks)};
        Deployment d(s);
        d.starts_within = 4min;
        s.program(Hook::Step::rejoin).failure = "exit status 1: diverged";
        s.runs(1min);
        s.kill("east");
        REQUIRE(promoted(s, d, "west"));
        s.runs(20s);
        REQUIRE(s.answers("shop") == "east");
        d.at["east"].primary = d.at["east"].runs = true;
        const Moment back = s.revive("east");
        s.runs(10min);
        CHECK(s.alarm("stale_claim"));
        s.kill("west");
        s.runs(10min);
        CHECK_FALSE(s.named("shop", "east", back + 5s));
        CHECK_FALSE(s.failover_accepting("shop", "east", false, true).accepted);
    }
}

TEST_CASE("G4: no client waits in a site whose machine the fence has only switched off") {
    ClusterStory s{configured(Checks::volume), {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}}, with_etcd};
    Deployment d(s);
    s.without_invariants();
    d.starts_within = 4min;
    s.runbook().power_switch = true;
    s.runs(1min);
    s.kill("east");
    for (int second = 0; second < 300 && !d.at["west"].runs; ++second) s.runs(1s);
    REQUIRE(d.at["west"].runs);
    s.runs(20s);
    CHECK(s.answers("ns2", "shop") == "west");
}

TEST_CASE("G1: a switchover to a cold standby is rolled back if the promotion refuses") {
    for (const Checks checks : both_kinds) {
        Drill s{configured(checks)};
        Deployment d(s);
        s.program(Hook::Step::promote).failure = "exit status 113: the final snapshot is missing";
        s.runs(1min);
        REQUIRE(s.move("shop", "west").accepted);
        s.runs(3min);
        CHECK(s.runbook().text() == "fence east, promote west, unfence east");
        CHECK(s.runbook().runs().at(1).no_loss);
        CHECK_FALSE(s.named("shop", "west", Moment{}));
        CHECK(alarms_of(s.report()) == "");
    }
}

TEST_CASE("G5: a primary whose application is healthy is not fenced for a cold standby") {
    Drill s{configured(Checks::volume)};
    Deployment d(s);
    s.runs(1min);
    s.world().own.says["10.1.0.1:9000"] = saying::nothing();
    s.runs(10min);
    CHECK(s.runbook().text() == "");
}

TEST_CASE("L16a: a restart at any moment of the switch changes nothing") {
    for (const Checks checks : both_kinds)
        for (const bool planned : {false, true})
            for (Duration at = 500ms; at < 45s; at += 2300ms) {
                CAPTURE(static_cast<int>(checks));
                CAPTURE(planned);
                CAPTURE(seconds(at));
                Drill s{configured(checks)};
                Deployment d(s);
                s.program(Hook::Step::fence).takes = 3s;
                s.program(Hook::Step::promote).takes = 8s;
                s.runs(1min);
                const Moment begun = s.now();
                if (planned) REQUIRE(s.move("shop", "west").accepted);
                else s.kill("east");
                s.runs(at);
                s.restart();
                s.runs(2min);
                // Without the lag from before the failure, an operator has to accept the loss (L16).
                if (const std::string id = s.waiting_switch("shop"); !planned && !id.empty()) {
                    CHECK(s.runbook().text() == "");
                    CHECK(s.approve(id).accepted);
                    s.runs(1min);
                }
                REQUIRE(s.answers("shop") == "west");
                CHECK_FALSE(s.named("shop", "west", begun, d.at["west"].serves_from));
                CHECK_FALSE(s.named("shop", "east", *s.first("shop", "west", begun) + 1ms));
                CHECK_FALSE(s.report("shop").running);
            }
}

TEST_CASE("L16a: a restore needs an approval that shows the age of the backup, however it is requested") {
    for (const Checks checks : both_kinds)
        for (const bool requested : {false, true}) {
            Drill s{configured(checks, "standby: backup\nfailover: {mode: automatic, after: 0s}")};
            Deployment d(s);
            d.lag = 4min;
            d.restored_system = "7002";
            s.program(Hook::Step::promote).takes = 1h;
            s.runs(1min);
            CHECK(alarms_of(s.report()) == "");
            if (requested) {
                REQUIRE(s.failover_accepting("shop", "west", true, true).accepted);
            } else s.kill("east");
            s.runs(2min);
            CHECK(s.runbook().text() == "");
            REQUIRE(s.waiting_switch("shop") != "");
            CHECK(mentions(s.report("shop").stake->loss, "newest backup in west is 4m"));
            REQUIRE(s.approve(s.waiting_switch("shop")).accepted);
            s.runs(30min);
            d.lag = 35min;
            d.at["west"].copy_fails = true; // the restore has moved the data
            s.restart();
            s.runs(62min);
            CHECK(s.runbook().text().starts_with("fence east, promote west, promote west"));
            CHECK(s.answers("shop") == "west");
            CHECK_FALSE(s.alarm("stale_claim"));
        }
}

TEST_CASE("L16a: a switchover takes a final backup, so it needs no approval even if the last one is old") {
    Drill s{configured(Checks::database, "standby: backup")};
    Deployment d(s);
    d.lag = 9h;
    s.runs(1min);
    CHECK(s.alarm("endpoint_unfit"));
    for (const std::string site : {"west", "east"}) {
        REQUIRE(s.move("shop", site).accepted);
        s.runs(2min);
        CHECK(s.answers("shop") == site);
        CHECK_FALSE(s.report("shop").fault);
    }
    CHECK(s.runbook().text() ==
          "fence east, promote west, rejoin east, fence west, promote east, rejoin west");
}

TEST_CASE("L16a: a check with `required: false` above its max_lag raises an alarm, and moves nothing") {
    Drill s{with_checks(
        sites(2, {{"shop", ordered("east, west") + "stateful: {check: age, required: false}\n"}}))};
    Deployment d(s);
    d.at["west"].runs = true;
    s.runs(1min);
    CHECK(alarms_of(s.report()) == "");
    d.lag = 6h;
    s.runs(20s);
    CHECK(mentions(alarm_text(s, "lag_exceeded"), "are 6h old (max_lag is 5h)"));
    CHECK(s.endpoint("shop", "east").fit);
    CHECK(s.endpoint("shop", "west").lags.at(0).max_lag == 5h);
    d.lag = 1min;
    s.runs(5s);
    CHECK(alarms_of(s.report()) == "");
}

TEST_CASE("L16a: a service without hooks follows its database to the cold site when its own checks pass") {
    Drill s{with_checks(
        sites(2,
              {{"shop", service_with(Checks::volume,
                                     "standby: cold\nfailover: {mode: automatic, after: 0s}\n" + all_hooks)},
               {"api", service_with(Checks::volume, "standby: cold")}},
              with_references))};
    Deployment d(s);
    s.runs(1min);
    const Moment death = s.kill("east");
    s.runs(1min);
    CHECK(s.answers("api") == "west");
    CHECK_FALSE(s.named("api", "west", death, d.at["west"].serves_from));
}

TEST_CASE("L16a: what-if moves a service without hooks together with its cold database") {
    for (const Checks checks : both_kinds)
        for (const std::string mode : {"cold", "backup"}) {
            const std::string standby = "standby: " + mode + "\n";
            Drill s{with_checks(sites(
                2,
                {{"shop",
                  service_with(checks, standby + "failover: {mode: automatic, after: 0s}\n" + all_hooks)},
                 {"api", service_with(checks, standby)}},
                with_references))};
            Deployment d(s);
            s.runs(1min);
            for (const auto& line : what_if(s.engine(), {.lose = {"east"}}, s.clock()).services) {
                CAPTURE(line.name);
                CAPTURE(line.why);
                CAPTURE(static_cast<int>(checks));
                CHECK(line.fate == (mode == "cold" ? WhatIf::Fate::runbook : WhatIf::Fate::held));
                CHECK(line.after == WhatIf::Shares{{mode == "cold" ? "west" : "east", 1.0}});
            }
        }
}

TEST_CASE("L16a: checks that fail while a standby is promoted and started open no incident of their own") {
    for (const Checks checks : both_kinds)
        for (const bool planned : {false, true}) {
            Drill s{configured(checks)};
            Deployment d(s);
            d.starts_within = 1min;
            s.program(Hook::Step::promote).takes = 1min;
            s.runs(1min);
            if (planned) REQUIRE(s.move("shop", "west").accepted);
            else s.kill("east");
            REQUIRE(s.runs_until(
                [&] { return s.report("shop").running.value_or(Switch{}).promotion_begun(); }, 3min));
            d.at["west"].copy_fails = true;
            while (s.answers("shop") != "west") {
                for (const Incident& i : s.report().incidents)
                    REQUIRE_MESSAGE(i.group != "site-west", i.text);
                REQUIRE(s.report("shop").running);
                s.runs(1s);
            }
        }
}

TEST_CASE("L16a: a copy that fails after its promote hook has failed is an incident") {
    Drill s{configured(Checks::volume)};
    Deployment d(s);
    s.program(Hook::Step::promote).failure = "exit status 1: the pool is full";
    s.runs(1min);
    s.kill("east");
    s.runs(1min);
    d.at["west"].copy_fails = true;
    s.runs(20s);
    CHECK(std::ranges::count(s.report().incidents, "site-west", &Incident::group) == 1);
}

TEST_CASE("G6: a check that passes without a role or a lag verifies no copy") {
    Drill s{configured(Checks::volume)};
    Deployment d(s);
    s.runs(1min);
    s.world().own.says["10.2.0.1:9000"] = {};
    s.runs(30s);
    CHECK(s.report("shop").automatic_off != "");
    CHECK(s.report("shop").survives == 0);
    s.kill("east");
    s.runs(1min);
    CHECK(mentions(s.report("shop").stake.value().command, "--accept-unknown"));
}

TEST_CASE("L3: a failed check that then has no result stays one incident") {
    Drill s{configured(Checks::volume)};
    Deployment d(s);
    s.runs(1min);
    d.at["west"].copy_fails = true;
    Pages pages(s);
    const std::string first = pages.after(1min);
    REQUIRE(first == "check-volume-10.2.0.1:9000");
    s.world().own.says["10.2.0.1:9000"] = {.outcome = Outcome::unknown, .reason = Reason::no_data};
    CHECK(pages.after(12s) == first);
}

TEST_CASE("L3: a check without a result pages only if that outlasts its next probe") {
    Drill s{configured(Checks::volume)};
    Deployment d(s);
    s.runs(1min);
    Pages pages(s);
    const auto lose_result = [&] {
        s.world().own.says["10.2.0.1:9000"] = {.outcome = Outcome::unknown, .reason = Reason::no_data};
    };
    lose_result();
    CHECK(pages.after(8s) == "");
    CHECK(s.alarm("own_fault"));
    s.world().own.says.clear();
    CHECK(pages.after(1min) == "");
    lose_result();
    CHECK(mentions(pages.after(30s), "node-own_fault"));
}

TEST_CASE("L16a: a cluster fails over to a cold standby and back, also if the runner is lost on the way") {
    for (const Checks checks : both_kinds)
        for (const Duration lost_after : {0s, 12s, 16s, 24s}) {
            CAPTURE(static_cast<int>(checks));
            CAPTURE(seconds(lost_after));
            std::string yaml = configured(checks, "standby: cold\nfailover: {mode: automatic, after: 0s}", 3);
            yaml.replace(yaml.find("timeout: 2h"), 11, "timeout: 20s");
            ClusterStory s{yaml, three_nodes, with_etcd};
            Deployment d(s, 3);
            s.hooks_end_with_process = true;
            s.runbook().programs[Hook::Step::promote].takes = 6s;
            std::map<std::string, Moment> moved;
            s.answered = [&](const std::string& node, const std::string&, const std::string& site) {
                if (site == "west") moved.emplace(node, s.now());
                if (site == "west")
                    CHECK_MESSAGE((d.at[site].runs && s.now() >= d.at[site].serves_from), node);
            };
            s.runs(1min);
            INFO(s.journal());
            CHECK(alarms_of(s.report("ns2")) == "");
            CHECK(s.report("ns3").services.front().automatic_off == "");
            s.kill("east");
            if (lost_after > 0s) {
                s.runs(lost_after);
                s.kill_node("ns2");
                s.runs(3s);
                s.start_node("ns2");
            }
            s.runs(3min);
            INFO(s.journal());
            for (const char* node : {"ns2", "ns3"}) REQUIRE(s.answers(node, "shop") == "west");
            s.answered = {};
            CHECK(s.count("ns3", Change::partial_failure) == 0);
            CHECK(moved.at("ns3") - d.at["west"].serves_from < 5s);
            s.revive("east");
            s.runs(3min);
            for (const char* node : {"ns1", "ns2", "ns3"}) CHECK(alarms_of(s.report(node)) == "");
            REQUIRE(s.failback("ns3", "shop").accepted);
            s.runs(2min);
            for (const char* node : {"ns1", "ns2", "ns3"}) CHECK(s.answers(node, "shop") == "east");
            CHECK(s.runbook().collisions() == "");
        }
}

TEST_CASE("L16a: every node of a cluster shows the progress of a restore, until its hook has ended") {
    ClusterStory s{configured(Checks::database, "standby: backup", 3), three_nodes, with_etcd};
    Deployment d(s, 3);
    s.runbook().programs[Hook::Step::promote].takes = 3min;
    s.runs(1min);
    s.kill("east");
    s.runs(1min);
    const auto on_ns3 = [&] { return s.report("ns3").services.front().running.value(); };
    CHECK(mentions(s.alarm("ns3", "approval"), "newest backup in west"));
    REQUIRE(s.approve("ns3", on_ns3().id).accepted);
    s.runs(30s);
    for (const std::string text : {"10 of 80 GB", "20 of 80 GB"}) {
        s.runbook().progress.at("ns2")({shop, on_ns3().id, Hook::Step::promote, text});
        s.runs(1s);
        CHECK(on_ns3().progress_text == text);
    }
    s.runs(155s);
    CHECK(on_ns3().progress_text == "");
    s.runs(15s);
    CHECK(s.answers("ns3", "shop") == "west");
}

TEST_CASE("L16a: configurations that a cold standby cannot serve are refused") {
    const auto with = [](const std::string& keys, const std::string& top = "") {
        return with_checks(sites(2, {{"shop", keys}, {"api", ordered("east, west")}}, top));
    };
    const std::string cold = service_with(Checks::volume, "standby: cold");
    CHECK_NOTHROW(load_story(with(cold)));
    CHECK_THROWS_WITH(load_story(with(ordered("east, west") + "standby: cold")),
                      doctest::Contains("follow: primary"));
    CHECK_THROWS_WITH(load_story(with(cold + "on_no_primary: standby")),
                      doctest::Contains("serves no clients"));
    CHECK_THROWS_WITH(
        load_story(with(cold, "groups: {g: {services: [" + shop + ", api.gtm.example.com]}}\n")),
        doctest::Contains("cannot be in a group"));
}

TEST_CASE("L16a: a switchover is planned work for all services of the database, which have one `standby`") {
    const auto with_second = [](const std::string& standby) {
        return with_checks(sites(2,
                                 {{"shop", service_with(Checks::volume, "standby: cold\n" + all_hooks)},
                                  {"api", service_with(Checks::volume, "standby: " + standby)}},
                                 with_references));
    };
    CHECK_THROWS_WITH(load_story(with_second("backup")), doctest::Contains("need the same `standby`"));
    Drill s{with_second("cold")};
    Deployment d(s);
    d.starts_within = 3s;
    s.program(Hook::Step::promote).takes = 6s;
    s.runs(1min);
    REQUIRE(s.move("shop", "west").accepted);
    for (int second = 0; second < 90; ++second) {
        s.runs(1s);
        for (const Incident& i : s.report().incidents)
            CHECK_MESSAGE((i.planned || i.severity == Severity::info), second, " ", i.text);
    }
    CHECK(s.answers("api") == "west");
}

TEST_CASE("G7: a cold switchover pages by the length of its whole outage, whichever step is slow") {
    struct Row {
        Duration fence, promote, start;
        bool pages;
    };
    for (const Checks checks : both_kinds)
        for (const Row& row : {Row{1s, 29s, 1s, false}, Row{1s, 1s, 29s, false}, Row{29s, 1s, 1s, false},
                               Row{1s, 2min, 1s, true}, Row{1s, 1s, 2min, true}, Row{55s, 1s, 1s, true},
                               Row{18s, 18s, 18s, true}}) {
            INFO(brief(row.fence), " ", brief(row.promote), " ", brief(row.start));
            Drill s{configured(checks)};
            Deployment d(s);
            s.program(Hook::Step::fence).takes = row.fence;
            s.program(Hook::Step::promote).takes = row.promote;
            d.starts_within = row.start;
            s.runs(1min);
            Pages pages(s);
            REQUIRE(s.move("shop", "west").accepted);
            REQUIRE(s.runs_until([&] { return s.report("shop").running->fence.begun(); }, 5min));
            d.at["east"].serves_from = s.now() + 1h; // The fence stops the application first.
            CHECK(pages.after(45s).empty() != row.pages);
            CHECK(s.report("shop").failing == row.pages);
            CHECK(pages.after(3min).empty() != row.pages);
            CHECK(s.answers("shop") == "west");
        }
}

TEST_CASE("L16a: a node that starts after the promotion waits for the application, as the others do") {
    ClusterStory s{configured(Checks::database, "standby: cold\nfailover: {mode: automatic, after: 0s}", 3),
                   three_nodes, with_etcd};
    Deployment d(s, 3);
    s.runs(1min);
    s.stop_node("ns3");
    s.runs(10s);
    REQUIRE(s.failover("ns2", "shop", "west").accepted);
    for (int second = 0; second < 40 && s.alarm("ns2", "not_started").empty(); ++second) s.runs(1s);
    s.start_node("ns3");
    s.runs(3s);
    REQUIRE(s.answers("ns2", "shop") == "east");
    CHECK(s.answers("ns3", "shop") == "east");
    s.runs(2min);
    CHECK(s.answers("ns3", "shop") == "west");
}

TEST_CASE("L16a: a failback that fences an application during its hold-down is planned work") {
    for (const Checks checks : both_kinds) {
        Drill s{configured(checks)};
        Deployment d(s);
        s.program(Hook::Step::promote).takes = 14s;
        d.starts_within = 1s;
        s.runs(1min);
        Pages pages(s);
        REQUIRE(s.move("shop", "west").accepted);
        CHECK(pages.after(36s) == "");
        REQUIRE(s.answers("shop") == "west");
        REQUIRE(s.move("shop", "east").accepted);
        CHECK(pages.after(2min) == "");
        CHECK(s.answers("shop") == "east");
    }
}

TEST_CASE("L16a: a slow check that reports no role does not delay the request for approval in a pair") {
    std::string yaml = configured(Checks::database, "standby: backup");
    const std::string facts = "facts: {lag: /lag}";
    yaml.replace(yaml.find(facts), facts.size(), "facts: {role: /role, lag: /lag}, interval: 10s");
    for (Duration phase = 0s; phase < 10s; phase += 2s) {
        INFO(brief(phase));
        ClusterStory s{yaml, {{"ns1", "east"}, {"ns2", "west"}}, as_pair};
        s.allow_outages();
        Deployment d(s);
        s.runs(1min + phase);
        s.power_off("ns1");
        s.kill("east");
        s.runs(11s);
        const auto running = s.report("ns2").services.back().running;
        CHECK((running && running->waits()));
    }
}
