// Settings that would harm clients or data: check-config refuses them, and a start restricts their services.
#include "config/load/source.hpp"
#include "tests/unit/config/fixture.hpp"

#include <doctest/doctest.h>

using namespace fairway;
using namespace fairway::load;

namespace {

const std::string references = "self_doubt: {references: [\"tcp://203.0.113.9:53\"]}\n";
const std::string follow = "policy: {type: active_passive, follow: primary}, ";
const std::string database = "application: web, stateful: {type: postgres, max_lag: 10s}, ";
const std::string promote = "promote: {exec: [/bin/true]}";
const std::string fenced = "hooks: {fence: {exec: [/bin/true]}, " + promote + "}, ";

std::string entry(const std::string& keys, const std::string& name = "shop", int host = 1) {
    const std::string last = std::to_string(host);
    return "  " + name + ".gtm.example.com: {" + keys + "endpoints: {east: {addresses: [192.0.2." + last +
           "]}, west: {addresses: [198.51.100." + last + "]}}}\n";
}

std::string file_with(const std::string& services, const std::string& top = only_fairway) {
    return base + top + "services:\n" + services;
}

/// A file as a start loads it.
struct Started {
    Folder files;
    Diagnostics problems{Diagnostics::Faults::leave_out};
    std::shared_ptr<Source> source;
    std::shared_ptr<Model> model;

    explicit Started(const std::string& yaml, const std::vector<Join>& joins = {})
        : model(fairway::load::load(files.write("fairway.yaml", yaml), problems, nullptr, nullptr, &source,
                                    &joins)) {}
};

void check_accepted(const std::string& yaml) {
    const Loaded l(yaml);
    CHECK_MESSAGE(l.model, yaml, l.told());
}

/// The refusal names `cure`, and a start serves every service.
void check_refused(const std::string& yaml, const std::string& cure) {
    const Loaded l(yaml);
    INFO(yaml, l.told());
    CHECK_FALSE(l.model);
    CHECK(l.told().find(cure) != std::string::npos);
    const Started started(yaml);
    REQUIRE(started.model);
    CHECK(started.problems.to_string().find(": unsafe: ") != std::string::npos);
    for (const Service& s : started.model->services) {
        CHECK((s.hooks.empty() || s.failover == Service::Failover::approval));
        CHECK(s.failback == Service::Failback::manual);
    }
}

} // namespace

TEST_CASE("a promote hook makes approval and a manual failback the defaults, also without a stateful tier") {
    const Loaded l(file_with(entry("policy: active_passive, application: web, " + fenced)));
    CHECK(l.told() == "");
    REQUIRE(l.model);
    CHECK(l.model->services[0].failover == Service::Failover::approval);
    CHECK(l.model->services[0].failback == Service::Failback::manual);
}

TEST_CASE("an automatic promotion needs a required fence, an application check and a limit of the lag") {
    const std::string automatic = follow + "failover: automatic, ";
    const std::string optional_fence =
        "hooks: {fence: {exec: [/bin/true], required: false}, " + promote + "}, ";
    check_accepted(file_with(entry(automatic + database + fenced)));
    check_refused(file_with(entry(automatic + database + "hooks: {" + promote + "}, ")), "Add `fence: ");
    check_refused(file_with(entry(automatic + database + optional_fence)), "Remove `required: false`");
    check_refused(file_with(entry(automatic + "stateful: {type: postgres, max_lag: 10s}, " + fenced)),
                  "Add `application: CHECK`");
    check_refused(file_with(entry(automatic + "application: web, stateful: db, " + fenced)),
                  "`max_lag: 10s`");
    check_accepted(file_with(entry(follow + "stateful: db, hooks: {" + promote + "}, ")));
    check_accepted(file_with(entry(automatic + "stateful: db, ")));
}

TEST_CASE(
    "without `follow`, a promote hook excludes an unfenced automatic failover and an automatic failback") {
    const std::string ordered = "policy: active_passive, application: web, ";
    check_accepted(file_with(entry(ordered + "failover: automatic, " + fenced)));
    check_refused(file_with(entry(ordered + "failover: automatic, hooks: {" + promote + "}, ")),
                  "Add `fence: ");
    for (const char* failback : {"auto", "delayed", "{after: 10m}"})
        check_refused(file_with(entry(ordered + "failback: " + failback + ", " + fenced)),
                      "`failback: manual`");
    check_accepted(file_with(entry(ordered + "failback: auto, hooks: {prepare: {exec: [/bin/true]}}, ")));
}

TEST_CASE("one run names every step that a file needs") {
    const Loaded l(file_with(entry(follow + "failover: automatic, stateful: db, hooks: {" + promote + "}, "),
                             "node: {datacenter: east}\n"));
    CHECK(l.problems.errors() == 5);
}

TEST_CASE("two databases must not share a settings file") {
    const auto two = [](const std::string& hooks, int host, const std::string& more = "") {
        const std::string keys = follow + database + more + "failover: automatic, ";
        return file_with(entry(keys + "hooks: {use: postgresql}, ") +
                         entry(keys + "hooks: {use: postgresql" + hooks + "}, ", "crm", host));
    };
    check_refused(two("", 2), "Add `sites: FILE`");
    check_refused(two(", sites: /etc/fairway/postgresql.conf", 2), "Add `sites: FILE`");
    check_accepted(two(", sites: crm.conf", 2));
    check_accepted(two("", 1));
    check_accepted(two("", 2, "database: orders, "));
}

TEST_CASE("name servers that follow a primary or promote one have to be linked") {
    const std::string follower = entry(follow + database);
    check_refused(file_with(follower, ""), "`cluster`");
    check_refused(file_with(follower, "node: {runbook: false}\n"), "`node: {runbook: true}`");
    check_refused(file_with(entry("policy: active_passive, application: web, " + fenced), ""), "`cluster`");
    check_accepted(file_with(follower));
    check_accepted(file_with(entry("policy: active_passive, application: web, "), ""));
    for (const std::string check : {"{type: mongodb}", "{type: redis, mode: sentinel, group: shop}"}) {
        check_accepted(file_with(entry(follow + "stateful: " + check + ", "), ""));
        check_refused(file_with(entry(follow + "stateful: " + check + ", " + fenced), ""), "`cluster`");
    }
    check_refused(file_with(entry(follow + "stateful: {type: redis}, "), ""), "`cluster`");
}

TEST_CASE("the other name servers of a zone with `transfer` are secondaries, unless `runbook` is false") {
    const auto failover_with = [](const std::string& node) {
        std::string yaml = file_with(entry(follow + database + "failover: automatic, " + fenced), node);
        yaml.insert(yaml.find("    nameservers"), "    transfer: {secondaries: [198.51.100.53]}\n");
        const Loaded l(yaml);
        REQUIRE_MESSAGE(l.model, l.told());
        return l.model->services[0].failover;
    };
    CHECK(failover_with("") == Service::Failover::automatic);
    CHECK(failover_with("node: {runbook: false}\n") == Service::Failover::approval);
}

TEST_CASE("a policy must not ignore the role of its database") {
    const auto with = [](const std::string& policy, const std::string& check) {
        return file_with(entry("policy: " + policy + ", application: web, stateful: " + check + ", "));
    };
    check_refused(with("active_passive", "db"), "Add `follow: primary`");
    for (const char* check : {"db", "{type: patroni}"})
        check_refused(with("weighted", check), "`role: primary`");
    for (const char* policy : {"active_passive", "weighted"})
        for (const char* check : {"{type: postgres, role: any}", "{type: postgres, role: primary}",
                                  "{type: postgres, role: standby}", "{type: etcd}", "{type: nats}",
                                  "{all: [web, {check: db, required: false}]}"})
            check_accepted(with(policy, check));
    check_accepted(with("weighted", "{type: mysql, user: fairway}"));
}

TEST_CASE("a start restricts the services of a check whose password is withheld") {
    const Folder secrets;
    const std::string check =
        "stateful: {type: redis, max_lag: 10s, password_file: " + secrets.write("password", "secret\n") +
        "}, ";
    check_refused(file_with(entry(follow + "application: web, failover: automatic, " + check + fenced)),
                  "`tls: off`");
}

TEST_CASE("a name server in a datacenter needs references") {
    const std::string web = entry("policy: weighted, application: web, ");
    const Loaded l(file_with(web, "node: {datacenter: east}\n"));
    CHECK_FALSE(l.model);
    CHECK(l.told().starts_with("fairway.yaml:9:20: error: "));
    CHECK(l.told().find("`self_doubt: {references: ") != std::string::npos);
    CHECK(Started(file_with(web, "node: {datacenter: east}\n")).model);
    check_accepted(file_with(web, "node: {datacenter: east}\n" + references));
    check_accepted(file_with(web, ""));
}

TEST_CASE("an unsafe template is refused without an object, and a start restricts what joins it") {
    const Folder secrets;
    const std::string yaml =
        base + only_fairway + "kubernetes:\n  east: {server: \"https://192.0.2.9:6443\", token_file: " +
        secrets.write("token", "token\n") +
        "}\n  services: [{names: [\"*.gtm.example.com\"], template: team}]\n" +
        "templates: {team: {policy: active_passive, application: web, failover: automatic, hooks: {" +
        promote + "}}}\n";
    CHECK_FALSE(Loaded(yaml).model);
    const auto request = [](const std::string& name) {
        return Join{{KubernetesObject::Kind::record, {}, name, "east"}, name + ".gtm.example.com"};
    };
    Started started(yaml, {request("shop")});
    REQUIRE_MESSAGE(started.model, started.problems.to_string());
    Diagnostics problems;
    started.source->join(*started.model, {request("crm"), request("shop")}, problems);
    REQUIRE_MESSAGE(started.model->services.size() == 2, problems.to_string());
    for (const Service& s : started.model->services) CHECK(s.failover == Service::Failover::approval);
}

TEST_CASE(
    "`hooks.use` brings the timeouts of its product, and its standby for all services of the database") {
    const auto load_with = [](const std::string& product, const std::string& other = "") {
        const Loaded l(file_with(entry(follow + database + other, "api") +
                                 entry(follow + database + "hooks: {use: " + product + "}, ") +
                                 entry(follow + database, "wiki", 2)));
        REQUIRE_MESSAGE(l.model, l.told());
        return l.model->services;
    };
    const auto restored = load_with("postgresql-backup");
    CHECK(restored[1].hooks.at(Hook::Step::promote).timeout == 4h);
    CHECK(restored[1].hooks.at(Hook::Step::rejoin).timeout == 2h);
    CHECK(restored[0].standby == Service::Standby::backup);
    CHECK(restored[1].standby == Service::Standby::backup);
    CHECK(restored[2].standby == Service::Standby::warm);
    const auto mirrored = load_with("rbd");
    CHECK(mirrored[1].hooks.at(Hook::Step::promote).timeout == 5min);
    CHECK(mirrored[0].standby == Service::Standby::cold);
    CHECK(load_with("rbd", "standby: warm, ")[1].standby == Service::Standby::warm);
    CHECK(load_with("postgresql")[1].standby == Service::Standby::warm);
}
