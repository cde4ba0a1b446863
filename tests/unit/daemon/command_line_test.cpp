// The two programs as they are typed: what is wrong is named, the nearest right word too, and the exit code
// says which kind it was.
#include "daemon/base/sockets.hpp"
#include "daemon/http/server.hpp"
#include "daemon/json/value.hpp"
#include "tests/unit/daemon/scratch.hpp"

#include <doctest/doctest.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdio>
#include <fstream>
#include <mutex>
#include <utility>

using namespace fairway::daemon;

namespace {

struct Ran {
    int exit = -1;
    std::string said; ///< on both streams
};

Ran run(const std::string& program, const std::string& arguments) {
    Ran r;
    FILE* pipe = popen((program + " " + arguments + " 2>&1").c_str(), "r");
    REQUIRE(pipe);
    std::array<char, 4096> buffer{};
    while (const std::size_t n = fread(buffer.data(), 1, buffer.size(), pipe))
        r.said.append(buffer.data(), n);
    const int status = pclose(pipe);
    if (WIFEXITED(status)) r.exit = WEXITSTATUS(status);
    return r;
}

Ran ctl(const std::string& arguments) { return run(FAIRWAYCTL, arguments); }
Ran fairwayd(const std::string& arguments) { return run(FAIRWAYD, arguments); }

constexpr const char* good = R"(
dns: {listen: ["127.0.0.1:5300"]}
zones: {example.com: {nameservers: {ns1: [127.0.0.1]}}}
datacenters: {east: {}, west: {}}
services:
  www.example.com:
    policy: weighted
    unchecked: true
    endpoints: {east: {addresses: [192.0.2.1]}, west: {addresses: [192.0.2.2]}}
)";

struct File {
    Scratch scratch;
    std::string path = (scratch.path / "fairway.yaml").string();
    explicit File(const std::string& text) { std::ofstream(path) << text; }
};

JsonValue json(const Ran& r) {
    INFO(r.said);
    auto v = JsonValue::parse(r.said);
    REQUIRE(v);
    return *v;
}

}

TEST_CASE("fairwayctl: what is unknown is named, with the nearest that is known") {
    struct Typed {
        const char *arguments, *answer;
    };
    for (const auto& [arguments, answer] : {
             Typed{"stauts", "fairwayctl: There is no command `stauts` (did you mean `status`?).\n"},
             Typed{"--socket /x stauts",
                   "fairwayctl: There is no command `stauts` (did you mean `status`?).\n"},
             Typed{"drain --reson x",
                   "fairwayctl: There is no option `--reson` (did you mean `--reason`?).\n"},
             Typed{"", "fairwayctl: A command is needed.\n"},
             Typed{"approve", "fairwayctl: A switch ID or --datacenter is required.\n"},
         }) {
        CAPTURE(arguments);
        const Ran r = ctl(arguments);
        CHECK(r.exit == 2);
        CHECK(r.said.substr(0, r.said.find('\n') + 1) == answer);
    }
    CHECK(ctl("--help").exit == 0);
    CHECK(ctl("--socket /nowhere/s status").exit == 3);
}

TEST_CASE("fairwayd: what is unknown is named, with the nearest that is known") {
    const Ran r = fairwayd("--cofnig x");
    CHECK(r.exit == 2);
    CHECK(r.said.starts_with("fairwayd: there is no option `--cofnig` (did you mean `--config`?)\n"));
    CHECK(fairwayd("--config").said.starts_with("fairwayd: --config: 1 required FILE missing\n"));
    for (const char* wrong :
         {"--config", "--config=", "--check", "--version x", "--help --x", "--version=no"})
        CHECK_MESSAGE(fairwayd(wrong).exit == 2, wrong);
    CHECK(fairwayd("--check --config /missing --check --config=" + File(good).path).exit == 0);
    CHECK(fairwayd("").said.starts_with("fairwayd: --config FILE is needed\n"));
    CHECK(fairwayd("--version").exit == 0);
}

TEST_CASE("check-config has a JSON for programs: good, bad and the keys") {
    const Ran well = ctl("--json check-config " + File(good).path);
    CHECK(well.exit == 0);
    CHECK(json(well).flag("accepted"));
    CHECK(json(well).number("services") == 1);
    CHECK(json(well).number("datacenters") == 2);

    const Ran ill = ctl("--json check-config " + File(std::string(good) + "bogus: 1\n").path);
    CHECK(ill.exit == 2);
    CHECK_FALSE(json(ill).flag("accepted"));
    const auto problem = json(ill).at("problems").items().at(0);
    CHECK(problem.text("severity") == "error");
    CHECK(problem.number("line") == 10);
    CHECK(problem.text("message").find("bogus") != std::string::npos);

    const Ran keys = ctl("--json check-config --keys");
    CHECK(keys.exit == 0);
    CHECK(json(keys).items().size() > 50);
    for (const auto& key : json(keys).items()) CHECK_FALSE(key.text("key").empty());
}

TEST_CASE("explain tells of a configuration alone, with an assumed state") {
    const File file(R"(
zones: {example.com: {nameservers: {ns1: [127.0.0.1]}}}
datacenters: {east: {}, west: {}}
checks: {web: {type: tcp, port: 80}}
services:
  www.example.com:
    policy: {type: active_passive, order: [east, west]}
    application: web
    endpoints: {east: {addresses: [192.0.2.1]}, west: {addresses: [192.0.2.2]}}
)");
    const std::string ask = "--json explain www.example.com --client 203.0.113.1 --config " + file.path;
    const auto well = json(ctl(ask)), lost = json(ctl(ask + " --down east/www.example.com"));
    CHECK(well.at("answer").items().at(0).text("datacenter") == "east");
    CHECK(lost.at("answer").items().at(0).text("datacenter") == "west");
    bool dropped = false;
    for (const auto& l : lost.at("lines").items())
        dropped |= l.text("subject") == "east" && l.text("verdict") == "dropped";
    CHECK(dropped);
    CHECK(ctl("explain www.example.com --client 203.0.113.1 --config " + file.path).said.find("192.0.2.1") !=
          std::string::npos);
    CHECK(ctl("explain api.example.com --client 203.0.113.1 --config " + file.path).exit == 2);
    CHECK(ctl("explain www.example.com --client 203.0.113.1 --down east/www.example.com").exit == 2);
}

TEST_CASE("status: an alarm says of which service and datacenter, once, and ends with the command to copy") {
    Scratch scratch;
    const std::string path = (scratch.path / "s").string();
    HttpServer server(listen_unix(path), [](const HttpRequest&) {
        return HttpResponse{200, R"({"at":"2026-11-21T00:00:00Z","services":[],"alarms":[
            {"id":"all_down","severity":"critical","service":"shop.test","datacenter":"",
             "text":"to go on: fairwayctl approve x","since":"2026-11-20T23:00:00Z"},
            {"id":"endpoint_unfit","severity":"warning","service":"shop.test","datacenter":"east",
             "text":"web: refused","since":"2026-11-21T00:00:00Z"},
            {"id":"drill","severity":"warning","service":"","datacenter":"east",
             "text":"east is played lost","since":"2026-11-21T00:00:00Z"}]})"};
    });
    const std::string said = ctl("--socket " + path + " status").said;
    INFO(said);
    for (const char* line :
         {"ALARM critical (all_down, for 1h): shop.test: to go on:\n  fairwayctl approve x\n",
          "ALARM warning (endpoint_unfit, for 0s): shop.test, east: web: refused\n",
          "ALARM warning (drill, for 0s): east is played lost\n"})
        CHECK(said.find(line) != said.npos);
}

TEST_CASE("status NAME states each fault once, and prints the command of a failed promotion on one line") {
    Scratch scratch;
    const std::string path = (scratch.path / "s").string();
    HttpServer server(listen_unix(path), [](const HttpRequest&) {
        return HttpResponse{200, R"({"headline":"Trouble.","services":[{"name":"www.test"},
            {"name":"shop.test","endpoints":[
             {"datacenter":"east","reason":"the check db of 192.0.2.1:1 fails: refused"}]}],
            "members":[
            {"id":1,"check":"db","target":"192.0.2.1:1","services":["shop.test"],"verdict":"unready",
             "last":{"outcome":"fail","reason":"refused"}},
            {"id":2,"check":"db","target":"192.0.2.2:1","services":["shop.test"],"verdict":"ready",
             "last":{"outcome":"pass","reason":"bad_response","detail":"no grant"}}],
            "incidents":[
            {"id":"service-shop.test-promote_failed","services":["shop.test"],
             "text":"shop.test: Writes may fail. Run: `env FAIRWAY_STEP=promote /hook 'a.  b'`."},
            {"id":"check-db","services":["shop.test"],"text":"The check db of 192.0.2.1:1 is refused."}],
            "alarms":[
            {"id":"promote_failed","service":"shop.test","incident":"service-shop.test-promote_failed",
             "text":"Writes may fail. Run: `env FAIRWAY_STEP=promote /hook 'a.  b'`. Then: fairwayctl x",
             "offers":[{"condition":"Then","command":"fairwayctl x"}]},
            {"id":"endpoint_unfit","service":"shop.test","incident":"check-db",
             "text":"The check db of 192.0.2.1:1 fails: refused."},
            {"id":"incomplete_check","datacenter":"west",
             "text":"The check db of 192.0.2.2:1 is incomplete: no grant."}]})"};
    });
    const auto status = [&](const std::string& words) {
        return ctl("--socket " + path + " status " + words).said;
    };
    const char* hook = "Run:\n  env FAIRWAY_STEP=promote /hook 'a.  b'\n";
    const std::string said = status("shop.test");
    INFO(said);
    for (const char* text : {"Writes may fail", hook, "Then:\n  fairwayctl x\n", "refused", "no grant"}) {
        CHECK(said.find(text) != said.npos);
        CHECK(said.find(text) == said.rfind(text));
    }
    CHECK(status("").find(hook) != said.npos);
    CHECK(status("shop.test --wide").find("endpoint_unfit") != said.npos);
    CHECK(status("www.test").find("incomplete") == said.npos);
}

TEST_CASE("status NAME states a lag once, and an outcome once for the same services") {
    Scratch scratch;
    const std::string path = (scratch.path / "s").string();
    HttpServer server(listen_unix(path), [](const HttpRequest&) {
        return HttpResponse{200, R"({"headline":"Trouble.","services":[{"name":"shop.test"}],
            "members":[
            {"id":1,"check":"db","target":"192.0.2.1:1","services":["shop.test"],"verdict":"ready",
             "requirements":"unready","last":{"outcome":"pass","reason":"ok","facts":"lag=47s"}}],
            "incidents":[
            {"id":"a","services":["shop.test"],"text":"No commits.","outcome":"1 service is down."},
            {"id":"b","services":["shop.test"],"text":"The check db of 192.0.2.1:1 lags.",
             "outcome":"1 service is down."},
            {"id":"c","services":["shop.test","www.test"],"text":"No power.","outcome":"1 service is down."}],
            "alarms":[{"id":"endpoint_unfit","service":"shop.test","incident":"b",
             "text":"The check db of 192.0.2.1:1 does not meet its requirements: lag=47s."}]})"};
    });
    const std::string said = ctl("--socket " + path + " status shop.test").said;
    INFO(said);
    for (const char* text : {"No commits. 1 service is down", "No power. 1 service is down", "lag=47s"})
        CHECK(said.find(text) != said.npos);
    CHECK(said.find("requirements not met") != said.npos);
    CHECK(said.find("lags. 1 service") == said.npos);
    CHECK(said.find("endpoint_unfit") == said.npos);
}

TEST_CASE("status announces a pending failover, and shows an unreachable old primary as that") {
    Scratch scratch;
    const std::string path = (scratch.path / "s").string();
    HttpServer server(listen_unix(path), [](const HttpRequest&) {
        return HttpResponse{200, R"({"headline":"Trouble.","at":"2026-11-20T07:00:10.000Z","services":[
            {"name":"shop.test","followed":{"datacenter":"east"},
             "automatic_failover":{"ready":true,"pending":{"to":"west","starts":"2026-11-20T07:00:27.000Z"}},
             "endpoints":[{"datacenter":"east","role":"primary","stateful":"unready"}]},
            {"name":"api.test","followed":{"datacenter":"west"},
             "endpoints":[{"datacenter":"east","role":"primary","stateful":"unready"},
                          {"datacenter":"west","role":"primary","stateful":"ready"}]}]})"};
    });
    const auto status = [&](const std::string& name) {
        return ctl("--socket " + path + " status " + name).said;
    };
    for (const std::string& said : {status(""), status("shop.test")}) {
        INFO(said);
        CHECK(said.find("An automatic failover of shop.test to west starts in 17s if this lasts.") !=
              said.npos);
        CHECK(said.find("is ready") == said.npos);
        CHECK(said.find("old primary") == said.npos);
    }
    const std::string said = status("api.test");
    INFO(said);
    CHECK(said.find("old primary") != said.npos);
    CHECK(said.find("old primary") == said.rfind("old primary"));
}

TEST_CASE("status NAME states a freeze, an outage and its approval once") {
    Scratch scratch;
    const std::string path = (scratch.path / "s").string();
    HttpServer server(listen_unix(path), [](const HttpRequest&) {
        return HttpResponse{200, R"({"headline":"Trouble.",
            "services":[{"name":"shop.test","switch":{"id":"x","step":"awaiting approval","to":"west",
                         "cause":"primary gone","reason":"east has lost its primary"}}],
            "overrides":[{"id":"freeze:everything","kind":"freeze","reason":"audit"}],
            "incidents":[
            {"id":"a","services":["shop.test","www.test"],"text":"No power.",
             "outcome":"1 service needs approval, 1 failed over."},
            {"id":"override-freeze:everything","services":["shop.test"],
             "text":"ana has frozen everything (audit).","outcome":"1 service needs approval."}],
            "alarms":[
            {"id":"no_primary","service":"shop.test","incident":"a",
             "text":"No database accepts writes. A switch to west needs approval."},
            {"id":"approval","service":"shop.test","incident":"a",
             "text":"East has lost its primary. west can take over."},
            {"id":"frozen","service":"shop.test","incident":"override-freeze:everything",
             "text":"ana has frozen it (audit)."}]})"};
    });
    const std::string said = ctl("--socket " + path + " status shop.test").said;
    const std::string wide = ctl("--socket " + path + " status shop.test --wide").said;
    INFO(said, wide);
    for (const char* text : {"audit", "1 service needs", "No database accepts", "west can take over"}) {
        CHECK(said.find(text) != said.npos);
        CHECK(said.find(text) == said.rfind(text));
    }
    for (const char* text : {"A switch to west", "has lost its primary", "(frozen", "OVERRIDE"}) {
        CHECK(said.find(text) == said.npos);
        CHECK(wide.find(text) != wide.npos);
    }
}

TEST_CASE("status NAME states a failed fence and a pending failback once") {
    Scratch scratch;
    const std::string path = (scratch.path / "s").string();
    HttpServer server(listen_unix(path), [](const HttpRequest&) {
        return HttpResponse{200, R"({"headline":"Trouble.",
            "services":[{"name":"www.test"},{"name":"shop.test","switch":{"id":"x","step":"awaiting approval",
                         "fence_warning":"the fence of east failed, so the database there may run"}}],
            "incidents":[
            {"id":"a","services":["shop.test"],"text":"No power.",
             "outcome":"1 service is down. The fence of east failed, so the database there may run."},
            {"id":"b","services":["shop.test","www.test"],"planned":true,"text":"Frozen.",
             "outcome":"1 service is down."},
            {"id":"c","services":["www.test"],"text":"east can serve again.",
             "next":["fairwayctl failback www.test"]}],
            "alarms":[
            {"id":"approval","service":"shop.test","incident":"a",
             "text":"The fence of east failed, so the database 192.0.2.1:1 may run."},
            {"id":"awaiting_failback","service":"www.test","incident":"c",
             "text":"east is healthy again. To fail back: fairwayctl failback www.test"}]})"};
    });
    const auto states_once = [&](const std::string& name, const std::string& text) {
        const std::string said = ctl("--socket " + path + " status " + name).said;
        INFO(text, " in ", said);
        CHECK(said.find(text) != said.npos);
        CHECK(said.find(text) == said.rfind(text));
    };
    for (const char* text : {"fence of east", "1 service is down"}) states_once("shop.test", text);
    for (const char* text : {" again", "fairwayctl failback"}) states_once("www.test", text);
}

namespace {

/// A daemon with some names, which notes what it is told to drain.
struct Named {
    Scratch scratch;
    std::string path = (scratch.path / "s").string(), told;
    std::mutex mutex;
    std::string posted; ///< by the server's thread, until runs() moves it to `told`
    HttpServer server{listen_unix(path), [this](const HttpRequest& r) {
                          if (r.method == "POST") {
                              const std::lock_guard lock(mutex);
                              posted = r.path + r.body;
                              return HttpResponse{200, R"({"accepted":true,"message":"done","details":[]})"};
                          }
                          return HttpResponse{
                              200, R"({"at":"2026-11-21T00:00:00Z","headline":"All 4 services answer.",
            "services":[{"name":"shop.a.test"},{"name":"api.a.test"},{"name":"api.b.test"},{"name":"east.a.test"}],
            "datacenters":[{"name":"east"},{"name":"west"}]})"};
                      }};
    Ran runs(const std::string& words) {
        Ran ran = ctl("--socket " + path + " " + words);
        const std::lock_guard lock(mutex);
        told = std::exchange(posted, {});
        return ran;
    }
};

}

TEST_CASE("what people type: a datacenter, or a service by its first label") {
    Named daemon;
    CHECK(daemon.runs("drain west --reason x").exit == 0);
    CHECK(daemon.told.find(R"("datacenter":"west")") != std::string::npos);
    CHECK(daemon.runs("drain shop --reason x").exit == 0);
    CHECK(daemon.told.find(R"("service":"shop.a.test")") != std::string::npos);
    CHECK(daemon.runs("drain west --service shop --reason x").exit == 0);
    CHECK(daemon.told.find(R"("service":"shop.a.test")") != std::string::npos);
    CHECK(daemon.runs("drain shop west --reason x").exit == 0);
    CHECK(daemon.told.find(R"("service":"shop.a.test")") != std::string::npos);
    CHECK(daemon.told.find(R"("datacenter":"west")") != std::string::npos);
    CHECK(daemon.runs("undrain api.b.test").exit == 0);
    CHECK(daemon.told.find(R"("service":"api.b.test")") != std::string::npos);
    CHECK(daemon.runs("switch shop --to west --no-wait").exit == 0);
    CHECK(daemon.told.find(R"("service":"shop.a.test")") != std::string::npos);
}

TEST_CASE("what people type: a word that fits two things is refused, with both whole names; so is one that "
          "fits none") {
    Named daemon;
    const Ran two = daemon.runs("drain api --reason x");
    CHECK(two.exit == 2);
    CHECK(two.said.find("can mean api.a.test, api.b.test") != std::string::npos);
    const Ran site = daemon.runs("drain east --reason x");
    CHECK(site.exit == 2);
    CHECK(site.said.find("the datacenter east (--datacenter east), east.a.test") != std::string::npos);
    CHECK(daemon.runs("drain --datacenter east --reason x").exit == 0);
    CHECK(daemon.runs("drain wets --reason x").said.find("west") != std::string::npos);
    CHECK(daemon.runs("drain west").exit == 2); // nobody can be asked for the reason
    CHECK(daemon.told.empty());
    CHECK(daemon.runs("status east").exit == 0); // as it always was
}

TEST_CASE("status fits 80 columns") {
    Named daemon;
    const Ran ran = daemon.runs("status");
    INFO(ran.said);
    CHECK(ran.said.starts_with("All 4 services answer.\n"));
    CHECK(ran.said.find("SERVICE (test)") != std::string::npos);
    for (std::size_t at = 0, end; (end = ran.said.find('\n', at)) != std::string::npos; at = end + 1)
        CHECK(end - at <= 80);
}

TEST_CASE("a datacenter in place of a service, or the reverse, is named as what it is") {
    Named daemon;
    for (const char* words :
         {"failback west", "failover west --to east", "switch west --to east", "explain west",
          "preflight west", "freeze west --reason x", "drain west east --reason x"}) {
        CAPTURE(words);
        const Ran ran = daemon.runs(words);
        CHECK(ran.exit == 2);
        CHECK(ran.said == "fairwayctl: `west` is a datacenter, not a service. To list its services:\n"
                          "  fairwayctl status west\n");
        CHECK(daemon.told.empty());
    }
    CHECK(daemon.runs("drain west shop --reason x").said.find("`shop` is a service") != std::string::npos);
    CHECK(daemon.runs("failback nothing").said.starts_with("fairwayctl: There is no service `nothing`"));
    CHECK(daemon.runs("failback east --no-wait").exit == 0); // a service also begins with this label
}

TEST_CASE("explain needs a client only with --json") {
    const File file(good);
    const Ran plain = ctl("explain www --config " + file.path);
    CHECK(plain.exit == 0);
    CHECK(plain.said.find("192.0.2.2") != std::string::npos);
    const Ran machine = ctl("--json explain www.example.com --config " + file.path);
    CHECK(machine.exit == 2);
    CHECK(machine.said.find(R"({"error":"--client is required)") != std::string::npos);
}

namespace {

/// A daemon with 500 services, listed in reverse order. s400 is down, s300 needs approval and has a database.
struct Crowded {
    Scratch scratch;
    std::string path = (scratch.path / "s").string();
    HttpServer server{listen_unix(path), [this](const HttpRequest& r) {
                          return HttpResponse{200, r.path == "/v1/status" ? status() : what_if()};
                      }};

    template<class Entry> static std::string each(Entry entry) {
        std::string list;
        for (int n = 599; n >= 100; --n)
            list += (list.empty() ? "[" : ",") + entry(n, "\"s" + std::to_string(n) + ".test\"");
        return list + "]";
    }
    std::string service(int n, const std::string& name) const {
        const std::string database = n == 300 ? R"(,"has_database":true)" : R"(,"has_database":false)";
        return R"({"name":)" + name + database +
               (n == 400 ? R"(,"state":"all down: last_good")" : R"(,"state":"serving")") +
               (n == 300 ? R"(,"switch":{"id":"s300.test:e1:west","step":"awaiting approval"})" : "") +
               R"(,"trouble":"warning","automatic_failover":{"why_not":"no standby can take over"},
               "last_fault":{"datacenter":"east"},
               "endpoints":[{"datacenter":"east","application":"unready","stateful":"ready"}]})";
    }
    std::string status() const {
        const auto alarm = [](int n, const std::string& name) {
            return R"({"datacenter":"east","text":"refused","service":)" + name +
                   (n == 400 ? R"(,"severity":"critical"})" : R"(,"severity":"warning"})");
        };
        const auto target = [](int, const std::string& name) {
            return R"({"datacenter":"east","verdict":"unready","services":[)" + name + "]}";
        };
        return R"({"headline":"East is down.","datacenters":[{"name":"east"}],"services":)" +
               each([this](int n, const std::string& name) { return service(n, name); }) + R"(,"alarms":)" +
               each(alarm) + R"(,"members":)" + each(target) + "}";
    }
    static std::string what_if() {
        return R"({"services":)" + each([](int n, const std::string& name) {
                   const char* fate = n == 400 ? "nowhere" : n == 300 ? "held" : n < 200 ? "stays" : "moves";
                   return R"({"name":)" + name + R"(,"fate":")" + fate + "\"}";
               }) +
               "}";
    }
    std::string output(const std::string& words) const { return ctl("--socket " + path + " " + words).said; }
};

long lines_of(const std::string& text) { return std::ranges::count(text, '\n'); }

/// The first rows below the first table head, by their first word.
std::string first_rows(const std::string& text) {
    std::string names;
    std::size_t at = text.find("SERVICE ");
    for (int row = 0; row < 4; ++row) {
        at = text.find('\n', at) + 1;
        names += text.substr(at, text.find(' ', at) + 1 - at);
    }
    return names;
}

} // namespace

TEST_CASE("the status of a datacenter with 500 services is short, and sorted by urgency, then by name") {
    const Crowded daemon;
    const std::string text = daemon.output("status east");
    INFO(text);
    CHECK(lines_of(text) < 100);
    CHECK(text.starts_with("ALARM critical"));
    CHECK(first_rows(text) == "s300.test s400.test s100.test s101.test ");
    CHECK(text.find("and 485 more services") != text.npos);
    CHECK(lines_of(daemon.output("status east --wide")) > 2000);
    CHECK(lines_of(daemon.output("status")) < 120);
}

TEST_CASE("what-if with 500 services is short, and sorted by urgency, then by name") {
    const Crowded daemon;
    const std::string text = daemon.output("what-if --lose east");
    INFO(text);
    CHECK(lines_of(text) < 30);
    CHECK(first_rows(text) == "s400.test s300.test s200.test s201.test ");
    CHECK(text.find("and 480 more services (failover: 380, unaffected: 100)") != text.npos);
    CHECK(lines_of(daemon.output("what-if --lose east --wide")) > 500);
}

TEST_CASE("the STATEFUL column is empty for a service without a database") {
    Crowded daemon;
    const auto cell = [&](const std::string& service) {
        const std::string text = daemon.output("status " + service);
        const std::size_t head = text.find("STATEFUL");
        REQUIRE(head != text.npos);
        return text.substr(text.find('\n', head) + head - text.rfind('\n', head), 7);
    };
    CHECK(cell("s300") == "healthy");
    CHECK(cell("s100") == "       ");
}
