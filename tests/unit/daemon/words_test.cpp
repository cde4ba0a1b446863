// JSON and log lines: what others read.
#include "daemon/json/requests.hpp"
#include "daemon/json/serialize.hpp"
#include "policies/commands.hpp"
#include "policies/service/lasting.hpp"
#include "daemon/json/value.hpp"
#include "daemon/log/log.hpp"
#include "tests/unit/daemon/a_report.hpp"

#include "tests/unit/daemon/scratch.hpp"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <unistd.h>

#include <fstream>
#include <map>

using namespace fairway;
using namespace fairway::daemon;
using namespace fairway::policies;

namespace {

JsonValue parsed(const std::string& text) {
    auto v = JsonValue::parse(text);
    REQUIRE(v);
    return *v;
}

std::string problem(std::string_view name, const std::string& body) {
    const auto r = read_command(name, parsed(body), "ann");
    REQUIRE(r);
    const auto* bad = std::get_if<BadRequest>(&*r);
    return bad ? bad->why : "";
}

template<class T> T command(std::string_view name, const std::string& body) {
    const auto r = read_command(name, parsed(body), "ann");
    REQUIRE(r);
    REQUIRE(std::holds_alternative<Command>(*r));
    CHECK(std::get<Command>(*r).operator_name == "ann");
    return std::get<T>(std::get<Command>(*r).what);
}

}

TEST_CASE("the report's JSON says what the report says") {
    const auto r = parsed(to_json(a_report()));
    CHECK(r.text("at") == "2025-10-09T08:53:20.000Z");
    CHECK(r.number("generation") == 7);
    CHECK_FALSE(r.flag("doubt"));
    const auto shop = r.at("services").items().at(0);
    CHECK(shop.text("state") == "held: no primary");
    CHECK(shop.text("since") == "2025-10-09T08:52:20.000Z");
    const auto east = shop.at("endpoints").items().at(0);
    CHECK(east.text("role") == "primary");
    CHECK(east.number("lag_ms") == 120);
    CHECK(east.at("addresses").items().at(0).text() == "10.1.0.1");
    CHECK(shop.at("endpoints").items().at(1).at("role").is_null());
    CHECK(shop.at("switch").text("step") == "awaiting approval");
    CHECK(shop.at("followed").number("epoch") == 3);
    CHECK(r.at("members").items().at(1).at("last").is_null());
    CHECK(r.at("members").items().at(0).at("last").text("outcome") == "pass");
    CHECK(r.at("alarms").items().at(0).text("severity") == "critical");
    CHECK(r.at("overrides").items().at(0).text("datacenter") == "eu");
}

TEST_CASE("a service's record is the same text again, whoever wrote it") {
    const std::string text = // of f21e6b5
        R"({"service":"shop.test","served":true,"active":null,"moves":0,"followed":{"datacenter":"east","system":"s1",)"
        R"("epoch":3},"no_primary_since":1797610992725,"last_good":["east"],"returns":[],"load_lag":0,"frozen":null,)"
        R"("endpoints":[{"datacenter":"east","fit":true,"share":0.5,"since":-1}],"answer":{"text":"east \"1\"",)"
        R"("fingerprint":16126934205135693042},"missed":""})";
    const auto record = service_record(text);
    REQUIRE(record);
    CHECK(record->service == "shop.test");
    CHECK(to_json(*record) == text);
}

TEST_CASE("what f21e6b5 stored of a service is known whole") {
    const std::string following =
        R"({"service":"shop.gtm.example.com","served":true,"active":null,"active_since":null,"moves":0,"followed":{)"
        R"("datacenter":"east","system":"s1","epoch":3},"no_primary_since":1797610992725,"no_primary_critical":true)"
        R"(,"last_good":["east"],"returns":[],"outs":[{"datacenter":"east","since":1797610992828}],"limits":[],"loa)"
        R"(d_lag":0,"frozen":null,"running":{"id":"shop.gtm.example.com:e3:west","cause":"primary gone","step":"awa)"
        R"(iting approval","from":"east","to":"west","reason":"primary gone in east","operator":"","started":179761)"
        R"(0992828,"step_since":1797610992828,"resume":"prepare","fence_begun":false,"approved":false,"while_frozen)"
        R"(":false,"blind":false,"by_window":false,"by_primary":false,"data_judged":false,"announced":0,"failure":")"
        R"(failover: approval is configured"},"diverging_since":null,"rejoin":null,"fault":{"datacenter":"east","at)"
        R"(":1797610992724,"lag_ms":250},"endpoints":[{"datacenter":"east","fit":false,"degraded":false,"braked":fa)"
        R"(lse,"pressed":false,"share":1.0,"since":1797610992828},{"datacenter":"west","fit":true,"degraded":false,)"
        R"("braked":false,"pressed":false,"share":1.0,"since":1797610991496}],"answer":{"text":"east","reason":"eas)"
        R"~(t holds the primary (epoch 3)","fingerprint":14999020022777320144,"since":1797610991781},"redundancy":{")~"
        R"(survives":0,"designed":1,"since":1797610992828},"missed":"rto 5m: no other failure domain could take ove)"
        R"(r","missed_since":1797611002829,"all_down_since":null,"excluded_since":null,"awaiting_failback":false})";
    const std::string frozen =
        R"({"service":"frozen.gtm.example.com","served":true,"active":null,"active_since":null,"moves":0,"followed")"
        R"(:null,"no_primary_since":null,"no_primary_critical":false,"last_good":["east","west"],"returns":[],"outs)"
        R"(":[],"limits":[],"load_lag":0,"frozen":{"kind":"draw","ttl":10,"choices":[{"datacenter":"east","weight":)"
        R"(1,"addresses":["127.0.77.1"],"cname":""},{"datacenter":"west","weight":1,"addresses":["127.0.77.2"],"cna)"
        R"(me":""}],"by_client":[],"pools":[]},"running":null,"diverging_since":null,"rejoin":null,"fault":null,"en)"
        R"(dpoints":[{"datacenter":"east","fit":true,"degraded":false,"braked":false,"pressed":false,"share":1.0,"s)"
        R"(ince":1797610991361},{"datacenter":"west","fit":true,"degraded":false,"braked":false,"pressed":false,"sh)"
        R"(are":1.0,"since":1797610991654}],"answer":{"text":"east 1, west 1","reason":"west is fit","fingerprint":)"
        R"(16126934205135693042,"since":1797610991654},"redundancy":{"survives":1,"designed":1,"since":179760564241)"
        R"(3},"missed":"","missed_since":null,"all_down_since":null,"excluded_since":null,"awaiting_failback":false)"
        R"(})";
    for (const std::string& text : {following, frozen}) {
        const auto record = service_record(text);
        REQUIRE(record);
        CHECK(knows(record->fields()));
    }
    CHECK(to_json(service_record(frozen).value()) == frozen);
    CHECK(policies::switch_in(service_record(following).value().fields()).value().epoch == 3);
}

TEST_CASE("what is no record is none") {
    for (const char* text : {"", "{", "[]", "{}", "null", R"({"service":1})"})
        CHECK_FALSE(service_record(text));
    CHECK_FALSE(member_record(R"({"key":"a"})"));
    CHECK_FALSE(override_record(R"({"kind":"melt"})"));
    CHECK_FALSE(alias_record(R"({"name":"lb"})"));
}

TEST_CASE("commands are read field by field, and nothing in them is ignored") {
    const auto d =
        command<SetOverride>("drain", R"({"datacenter":"east","reason":"works","for":"30m","force":true})");
    CHECK(d.scope == Scope{"", "east"});
    CHECK(d.lasts == 30min);
    CHECK(d.force);
    CHECK(command<SetOverride>("drain", R"({"service":"Shop.TEST.","reason":"x"})").scope.service ==
          "shop.test");
    for (const char* route : {"drain", "maintenance", "force-down"})
        CHECK(command<SetOverride>(route, R"({"service":"a","reason":"x"})").lasts == until_ended);
    for (const char* route : {"force-up", "freeze"})
        CHECK(command<SetOverride>(route, R"({"service":"a","reason":"x"})").lasts == 24h);
    CHECK(command<SetOverride>("force-up", R"({"tag":"payments","reason":"x"})").kind ==
          Override::Kind::force_up);
    CHECK(command<SetOverride>("freeze", R"({"reason":"x"})").scope == Scope{});
    CHECK(command<EndOverride>("unfreeze", "{}").kind == Override::Kind::freeze);
    CHECK(command<EndOverride>("undrain", R"({"datacenter":"east"})").scope.datacenter == "east");
    CHECK(command<Failover>("failover", R"({"service":"a.b","to":"west","accept_claim":true})").accept_claim);
    CHECK(command<Failback>("failback", R"({"service":"a.b"})").service == "a.b");
    CHECK(command<Approve>("approve", R"({"id":"x/1"})").switch_id == "x/1");
    CHECK_FALSE(read_command("destroy", parsed("{}"), "ann"));
}

TEST_CASE("the history has every flag of every command") {
    const std::map<std::string_view, std::string> needed{
        {"service", R"("a.b")"}, {"datacenter", R"("east")"}, {"to", R"("east")"},
        {"reason", R"("x")"},    {"id", R"("a.b:1")"},        {"weights", R"({"east":1})"}};
    const std::set<std::string_view> not_flags{"tag", "address", "for", "over", "share"};
    std::set<std::string_view> flags;
    for (const CommandKind& kind : command_kinds()) {
        CAPTURE(kind.route);
        std::string body;
        std::vector<std::string> given;
        for (const std::string_view option : options_of(kind.blank)) {
            if (not_flags.contains(option)) continue;
            const auto value = needed.find(option);
            if (value == needed.end()) given.emplace_back(*flags.insert(option).first);
            body += (body.empty() ? "{\"" : ",\"") + std::string(option) +
                    "\":" + (value == needed.end() ? "true" : value->second);
        }
        const auto read = read_command(kind.route, parsed(body + "}"), "ann");
        REQUIRE(std::holds_alternative<Command>(read.value()));
        const JournalEntry entry = command_entry(std::get<Command>(*read));
        CHECK(entry.what == kind.recorded);
        CHECK(parsed(entry.record).text("reason") == "x");
        for (const std::string& flag : given) CHECK(parsed(entry.record).flag(flag));
    }
    for (const char* flag : {"accept_two_primaries", "accept_unknown", "without_cluster", "while_frozen"})
        CHECK(flags.contains(flag));
}

TEST_CASE("a bad command is one sentence") {
    CHECK(problem("drain", R"({"service":"a"})") == "reason is required");
    CHECK(problem("drain", R"({"service":"a","reason":"x","for":"soon"})") ==
          "for must be a duration such as 30m or 24h, not soon");
    CHECK(problem("drain", R"({"service":"a","reason":"x","for":"0s"})").starts_with("for must be"));
    CHECK(problem("drain", R"({"service":"a","reason":1})") == "reason must be a string");
    CHECK(problem("drain", R"({"service":"a","reason":"x","force":"yes"})") == "force must be true or false");
    CHECK(problem("drain", R"({"service":"a","reason":"x","wait":true})") == "unknown field wait");
    CHECK(problem("drain", R"({"reason":"x"})") == "name a datacenter, a service, both, or a tag");
    CHECK(problem("undrain", "{}") == "name a datacenter, a service, both, or a tag");
    CHECK(problem("failover", R"({"service":"a..b","to":"x"})") == "a..b is not a domain name");
    CHECK(problem("failover", R"({"service":"a"})") == "to is required");
    CHECK(problem("drain", R"({"service":"a","reason":")" + std::string(60'000, 'x') + "\"}").empty());
}

TEST_CASE("a name that the configuration does not know is a mistake of the asker's, with the nearest one") {
    Model model;
    model.datacenters = {{.name = "east"}, {.name = "west"}};
    model.services = {{.name = Name::parse("shop.test").value()}};
    const auto unknown = [&](auto what) { return unknown_name(Command{what, "ann"}, model); };
    CHECK(unknown(SetOverride{{"shop.test", "east"}, "x"}) == "");
    CHECK(unknown(SetOverride{{"", "eest"}, "x"}) == "there is no datacenter `eest` (did you mean `east`?)");
    CHECK(unknown(EndOverride{{"", "mars"}}) == "there is no datacenter `mars`");
    CHECK(unknown(Failover{"shp.test", "west"}) ==
          "there is no service `shp.test` (did you mean `shop.test`?)");
    CHECK(unknown(Failover{"shop.test", "wst"}) == "there is no datacenter `wst` (did you mean `west`?)");
    CHECK(unknown(Failback{"shop.test"}) == "");
    CHECK(unknown(Approve{"shop.test:1"}) == "");
}

TEST_CASE("a log line is key=value, quoted where it must be, and one line whatever is in it") {
    CHECK(logfmt("member-down", {{"id", "7"}, {"service", ""}, {"reason", "a \"b\"\nc=\x01"}}) ==
          "msg=member-down id=7 reason=\"a \\\"b\\\" c=?\"");
    CHECK(logfmt("switch-failed", {{"reason", "nicht m\xf6glich\xc2\x9b \xe2\x80\xaetxt"}}) ==
          "msg=switch-failed reason=\"nicht m\xef\xbf\xbdglich? \xef\xbf\xbdtxt\"");
}

TEST_CASE("an object of texts and flags leaves empty texts out") {
    CHECK(json_object({{"a", std::string("x\"y")}, {"b", std::string()}, {"c", true}, {"d", false}}) ==
          R"({"a":"x\"y","c":true})");
    CHECK(json_object({}) == "{}");
}

TEST_CASE("a line of the log as JSON keeps whatever is said in it") {
    CHECK(
        log_json("2026-11-20T07:00:00.000Z", "warning", "member-down",
                 {{"service", ""}, {"reason", "a \"b\"\nc"}}) ==
        R"({"time":"2026-11-20T07:00:00.000Z","level":"warning","msg":"member-down","reason":"a \"b\"\nc"})");
}

TEST_CASE("a flood of one message leaves room for others, and says how much was left out") {
    const Scratch scratch;
    const std::string file = (scratch.path / "log").string();
    const int before = dup(STDERR_FILENO), to = open(file.c_str(), O_WRONLY | O_CREAT, 0600);
    dup2(to, STDERR_FILENO);
    {
        const Log log;
        for (unsigned i = 0; i < Log::most + 100; ++i) log.write(Severity::info, "member-up", {});
        log.write(Severity::critical, "member-up", {{"reason", "critical"}});
        log.write(Severity::info, "member-down", {});
    }
    dup2(before, STDERR_FILENO);
    close(before), close(to);
    std::ifstream in(file);
    std::map<std::string, unsigned> lines;
    for (std::string line; std::getline(in, line);) ++lines[line.substr(line.find("msg="))];
    CHECK(lines == std::map<std::string, unsigned>{{"msg=member-up", Log::most},
                                                   {"msg=member-up reason=critical", 1},
                                                   {"msg=member-down", 1}});
}
