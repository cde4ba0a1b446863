#include "config/load/schema.hpp"
#include "config/load/source.hpp"
#include "config/load/teams/allowed_keys.hpp"
#include "config/load/teams/json_tree.hpp"
#include "config/load/teams/overlay.hpp"
#include "config/probe_spec.hpp"
#include "tests/unit/config/fixture.hpp"

#include <doctest/doctest.h>

#include <algorithm>

using namespace fairway;
using namespace fairway::load;

namespace {

const std::string shop_team =
    "teams: {shop: {names: [shop.gtm.example.com], networks: {east: [10.1.0.0/24], west: [10.2.0.0/24]}, "
    "templates: [web]}}\n";
const std::string web_template = "templates: {web: {policy: weighted, application: web}}\n";
const std::string two_endpoints =
    R"("endpoints":{"east":{"addresses":["10.1.0.1"]},"west":{"addresses":["10.2.0.1"]}})";

Name domain(const std::string& label) { return Name::parse(label + ".gtm.example.com").value_or(Name()); }

struct WithTeams {
    explicit WithTeams(const std::string& yaml = base + only_fairway + web_template + shop_team) {
        model = load::load(files.write("fairway.yaml", yaml), problems, nullptr, nullptr, &source);
        REQUIRE_MESSAGE(model, problems.to_string());
    }
    BoundNamePtr bind(const std::string& body, const std::string& label = "www.shop") const {
        return source->teams()->bind(model->teams.front(), domain(label), {body});
    }
    ServedTeams serve(TeamEntries entries, TeamStanding standing = TeamStanding::current) const {
        const auto document =
            std::make_shared<const TeamDocument>(TeamDocument{.entries = std::move(entries)});
        return add_team_names(*model, source->teams(), {{"shop", {document, standing}}});
    }

    Folder files;
    Diagnostics problems;
    std::shared_ptr<Source> source;
    std::shared_ptr<Model> model;
};

bool is_denied(const BoundName& bound) {
    return std::ranges::count(bound.problems, TeamProblem::Kind::denied, &TeamProblem::kind) > 0;
}

/// "a.*.[]" gives {"a":{"east":[LEAF]}}.
std::string nested(std::string_view path, const std::string& leaf) {
    if (path.empty()) return leaf;
    const std::string_view step = path.substr(0, path.find('.'));
    const std::string inner = nested(path.substr(std::min(step.size() + 1, path.size())), leaf);
    return step == "[]" ? "[" + inner + "]"
                        : "{\"" + std::string(step == "*" ? "east" : step) + "\":" + inner + "}";
}

std::string body_with_key(const Key& key) {
    constexpr std::string_view of_service = "services.*.", of_check = "checks.*.";
    const std::string leaf = key.type == Type::expression || key.type == Type::mapping ? "{}" : "\"10s\"";
    if (key.path.starts_with(of_service))
        return nested("service." + std::string(key.path.substr(of_service.size())), leaf);
    return nested("service.application",
                  R"({"type":"https",)" + nested(key.path.substr(of_check.size()), leaf).substr(1));
}

} // namespace

TEST_CASE("teams: every key of the schema is denied, unless it is listed") {
    const WithTeams w;
    std::size_t denied = 0;
    for (const Key& key : keys()) {
        CAPTURE(key.path);
        if (!key.path.starts_with("services.*.") && !key.path.starts_with("checks.*.")) {
            const std::string section(key.path.substr(0, key.path.find('.')));
            const std::string text = R"({"records":["60 TXT a"],)" + nested(key.path, "1").substr(1);
            CHECK(w.bind(text)->problems.at(0).pointer == "/" + section);
        } else if (std::ranges::count(keys_for_teams(), key.path) == 0) {
            CHECK(is_denied(*w.bind(body_with_key(key))));
            ++denied;
        } else {
            CHECK((key.type != Type::path && key.type != Type::url && key.type != Type::socket));
            const auto bound = w.bind(body_with_key(key));
            for (const TeamProblem& problem : bound->problems)
                CHECK_FALSE(problem.message.starts_with("a team may not set"));
        }
    }
    CHECK(denied > 100);
    for (const std::string_view path : keys_for_teams()) CHECK_MESSAGE(find_key(path), path);
}

TEST_CASE("teams: every type of check is denied but five, at any depth") {
    const WithTeams w;
    std::vector<std::string_view> allowed;
    for (const std::string_view type : words_of(find_key("checks.*.type")->words)) {
        const std::string check = R"({"port":80,"type":")" + std::string(type) + "\"}";
        const auto service = [&](const std::string& application) {
            return w.bind(R"({"service":{"policy":"all","application":)" + application + "," + two_endpoints +
                          "}}");
        };
        if (!is_denied(*service(check))) allowed.push_back(type);
        CHECK(is_denied(*service(R"({"all":[{"at_least":1,"of":[)" + check + "]}]}")) ==
              is_denied(*service(check)));
    }
    CHECK(allowed == std::vector<std::string_view>{"http", "https", "tcp", "tls", "grpc"});
}

TEST_CASE("teams: a network of all addresses grants no special one, and none of a name server") {
    const WithTeams w(base + only_fairway +
                      "teams: {shop: {names: [shop.gtm.example.com], networks: {east: [0.0.0.0/0, '::/0', "
                      "127.0.0.9/32]}}}");
    const auto permits = [&](const char* text) {
        return w.model->teams[0].permits(0, IpAddress::parse(text).value());
    };
    for (const char* text : {"10.0.0.1", "203.0.113.1", "2001:db8::1", "127.0.0.9"})
        CHECK_MESSAGE(permits(text), text);
    for (const char* text :
         {"127.0.0.1", "0.0.0.0", "169.254.0.1", "224.0.0.1", "255.255.255.255", "192.0.2.53", "::", "::1",
          "::ffff:10.0.0.1", "64:ff9b::7f00:1", "fe80::1", "ff02::1"})
        CHECK_MESSAGE(!permits(text), text);
}

TEST_CASE("teams: a configuration that would be unsafe for them is refused") {
    const auto with_template = [](const std::string& keys) {
        return only_fairway + shop_team + "templates: {web: {policy: active_passive, " + keys + "}}\n";
    };
    const std::vector<std::pair<std::string, std::string>> cases{
        {web_template + shop_team, "only one would get a team's write"},
        {only_fairway + shop_team, "no template `web`"},
        {only_fairway + "teams: {a: {names: [a.gtm.example.com]}, b: {names: [b.a.gtm.example.com]}}",
         "overlaps the names of the team a"},
        {only_fairway + "teams: {a: {names: [gtm.example.com]}}",
         "must not cover the name server ns1.gtm.example.com"},
        {only_fairway + "teams: {a: {names: [example.net]}}", "lies in none of the zones"},
        {only_fairway + "teams: {../a: {names: [a.gtm.example.com]}}", "cannot be a name"},
        {with_template("application: {type: exec, command: [/bin/true]}"), "cannot use the check"},
        {with_template("application: db"), "cannot use the check `db`"},
        {with_template("application: web, stateful: db"), "has `stateful`"},
        {with_template("application: web, hooks: {fence: {exec: [/bin/true]}}"), "has `hooks`"},
        {with_template("application: {type: http, headers: {Authorization: x}}"), "sends its headers"},
        {only_fairway + web_template + shop_team +
             "kubernetes: {east: {server: 'https://192.0.2.1'}, services: [{names: ['*.gtm.example.com'], "
             "template: web}]}",
         "must not overlap `*.gtm.example.com`"}};
    for (const auto& [yaml, message] : cases) {
        const Loaded loaded(base + yaml);
        CHECK_MESSAGE(loaded.told().find(message) != std::string::npos, loaded.told());
        CHECK(bool(loaded.model) == (message == "sends its headers"));
    }
}

TEST_CASE("teams: a template cannot lead a probe outside the networks either") {
    for (const std::string endpoint :
         {"{addresses: [10.9.0.1]}", "{cname: example.net., targets: {web: [10.9.0.1]}}",
          "{addresses: [{address: 10.1.0.1, unchecked: true}], targets: {web: [10.9.0.1]}}"}) {
        const WithTeams w(
            base + only_fairway + shop_team +
            "templates: {web: {policy: weighted, application: web, endpoints: {east: " + endpoint + "}}}");
        CHECK_MESSAGE(is_denied(*w.bind(R"({"service":{"use":"web"}})")), endpoint);
    }
}

TEST_CASE("teams: a probe is never shared with the files, on this node or between nodes") {
    WithTeams w(base + only_fairway + web_template + shop_team +
                "services: {app.gtm.example.com: {use: web, endpoints: {east: {addresses: [10.1.0.1], host: "
                "www.shop.gtm.example.com}}}}");
    w.serve({{domain("www.shop"), {R"({"service":{"use":"web",)" + two_endpoints + "}}"}}});
    const auto probe = [&](const Service& s) {
        return probe_specs(*w.model, s, s.endpoints[0], s.application->check).at(0);
    };
    const ProbeSpec own = probe(w.model->services.at(0)), teams = probe(w.model->services.at(1));
    REQUIRE(std::tie(own.target, own.host, own.check->kind) ==
            std::tie(teams.target, teams.host, teams.check->kind));
    CHECK(own.key() != teams.key());
    CHECK(own.shared_name() != teams.shared_name());
}

TEST_CASE("teams: their names come and go without a trace in the groups, checks and records of the files") {
    const std::string member =
        ": {policy: active_passive, application: web, endpoints: {east: {addresses: [10.8.0.1]}}}\n";
    std::string yaml = base + only_fairway + web_template + shop_team +
                       "groups: {g: {services: [aaa.gtm.example.com, ccc.gtm.example.com]}}\n" +
                       "services:\n  aaa.gtm.example.com" + member + "  ccc.gtm.example.com" + member;
    yaml.insert(yaml.find("    nameservers"),
                "    acme_zone: acme.example.net\n    records: [sub.shop 60 NS ns.example.net.]\n");
    WithTeams w(yaml);
    const Model files = *w.model;
    const std::string body = R"({"service":{"use":"web",)" + two_endpoints + R"(},"records":["60 TXT a"]})";
    const ServedTeams served = w.serve({{domain("bbb.shop"), {body}},
                                        {domain("a.shop"), {body}},
                                        {domain("x.sub.shop"), {body}},
                                        {domain("_acme-challenge.b.shop"), {.challenges = {{"value", {}}}}}});
    CHECK(served.left_out.at("shop").size() == 2);
    CHECK(std::ranges::is_sorted(w.model->services, {}, &Service::name));
    CHECK(w.model->groups[0].services == std::vector<ServiceIndex>{1, 3});
    CHECK(w.model->checks.size() == files.checks.size() + 1);
    CHECK(w.model->zones[0].team_records == 4); // each has a TXT record, and a CNAME into the ACME zone
    remove_team_names(*w.model);
    CHECK(w.model->groups[0].services == files.groups[0].services);
    CHECK(w.model->checks == files.checks);
    CHECK(w.model->zones[0].records == files.zones[0].records);
    CHECK(w.model->unknown_names.empty());
}

TEST_CASE("teams: only a changed name is bound again, so the others keep their state") {
    WithTeams w;
    const auto body = [](const std::string& ttl) {
        return R"({"service":{"use":"web","ttl":")" + ttl + "\"," + two_endpoints + "}}";
    };
    w.serve({{domain("a.shop"), {body("5s")}}, {domain("b.shop"), {body("5s")}}});
    const std::vector<Service> before = w.model->services;
    remove_team_names(*w.model);
    w.serve({{domain("a.shop"), {body("5s")}}, {domain("b.shop"), {body("6s")}}});
    CHECK(w.model->services[0].revision == before[0].revision);
    CHECK(w.model->services[1].revision != before[1].revision);
}

TEST_CASE("teams: JSON keeps its order and types, and is refused past its limits") {
    TeamProblems problems;
    const std::string text = R"({"b":["1",1,1.5,true,null,"é\"\\"],"a/~":{}})";
    const auto tree = read_json_tree("\xef\xbb\xbf " + text + "\r\n", limits_of_name, problems);
    REQUIRE(tree);
    CHECK(json_of_tree(*tree) == text);
    CHECK(tree->members[1].value.place().file == "/a~1~0");
    for (const std::string& wrong :
         {std::string(13, '[') + std::string(13, ']'), "{\"" + std::string(256, 'k') + "\":1}",
          std::string(R"({"a":1,"a":2})"), std::string(R"(["\u0000"])"), std::string("{} x")})
        CHECK_MESSAGE(!read_json_tree(wrong, limits_of_name, problems), wrong);
    CHECK(problems.size() == 5);
}
