// What may be told to whom: names that a browser may say, what targets print, and who tries tokens.
#include "daemon/base/refusals.hpp"
#include "daemon/http/hosts.hpp"
#include "daemon/json/serialize.hpp"
#include "daemon/report/strangers.hpp"
#include "tests/unit/daemon/a_report.hpp"

#include <doctest/doctest.h>

#include <array>
#include <random>

using namespace fairway;
using namespace fairway::daemon;

TEST_CASE("the status page is known by addresses, by our own names and by those that were configured") {
    Hosts hosts;
    hosts.configure({"Lb.example.com", "ns1.gtm.example.com."}, "n1");
    for (const char* host :
         {"127.0.0.1:9553", "[::1]:9553", "[2001:db8::1]", "::1", "localhost:9553", "LOCALHOST", "n1",
          "lb.example.com", "ns1.gtm.example.com:80", "lb.example.com.", ""}) {
        CAPTURE(host);
        CHECK(hosts.know(host));
    }
    for (const char* host :
         {"evil.example:9553", "lb.example.com.evil.example", "127.0.0.1.evil.example", "example.com"}) {
        CAPTURE(host);
        CHECK_FALSE(hosts.know(host));
    }
    hosts.configure({"*"}, "n1");
    CHECK(hosts.know("evil.example"));
    CHECK(Hosts::name("Evil.Example.:80") == "evil.example");
    CHECK(Hosts::name("<script>") == "");
    CHECK(Hosts::name(std::string(300, 'a')) == "");
}

TEST_CASE("strangers are told the reason of the closed list, not the target's words") {
    for (const char* ours : {"east is down", "both checks pass", "west was 40 s behind at 14:01: look first"})
        CHECK(for_strangers(ours) == ours);
    CHECK(json_for_strangers(R"({"evidence":["web 192.0.2.1:80 refused: )" + foreign_text("hunter2") +
                             R"("],"id":7})") == R"({"evidence":["web 192.0.2.1:80 refused"],"id":7})");
    CHECK(json_for_strangers(R"({"ok":false,"detail":"exit status 1: hunter2","took_ms":3})") ==
          R"({"ok":false,"detail":"failed","took_ms":3})");
    CHECK(event_for_strangers("id: 1\nevent: hook\ndata: {\"ok\":false,\"detail\":\"hunter2\"}\n\n") ==
          "id: 1\nevent: hook\ndata: {\"ok\":false,\"detail\":\"failed\"}\n\n");
}

TEST_CASE(
    "a report for strangers has every field, and no words of a target's, even in an alarm that quotes them") {
    policies::Report report = policies::a_report();
    REQUIRE_FALSE(report.members.empty());
    report.members[0].last =
        Observation{.outcome = Outcome::fail, .reason = Reason::refused, .detail = "hunter2 says no"};
    report.alarms.push_back(
        {.id = "x", .text = "east cannot be read, it said: " + foreign_text("hunter2 says no") + "; look"});
    const std::string told = to_json(for_strangers(report));
    CHECK(told.find("hunter2") == told.npos);
    CHECK(told.find(R"("detail":"refused")") != told.npos);
    CHECK(told.find("east cannot be read, it said; look") != told.npos);
    CHECK(to_json(report).find("hunter2") != told.npos); // operators have it
}

TEST_CASE("foreign text is hidden in any wording, and cannot end its own quotation") {
    const std::string secret = foreign_text("postgres://fw:hunter2@db");
    CHECK(for_strangers("the script printed: " + secret + ". Retry it") == "the script printed. Retry it");
    CHECK(for_strangers("it says no (" + secret + "): ask again, " + secret) == "it says no: ask again");
    CHECK(for_strangers(("it says: " + secret).substr(0, 30)) == "it says"); // truncated
    CHECK(unmarked("it says: " + secret) == "it says: postgres://fw:hunter2@db");
    CHECK(foreign_text("").empty());
    CHECK(foreign_text("No.").ends_with('.'));

    const std::string mark = secret.substr(secret.size() - 3);
    const std::array<std::string, 6> pieces{
        "x", mark, mark.substr(0, 1), mark.substr(0, 2), mark.substr(1), mark.substr(2)};
    std::mt19937 random(1);
    for (int round = 0; round < 2000; ++round) {
        std::string output;
        for (int n = 0; n < 8; ++n) output += pieces.at(random() % pieces.size());
        REQUIRE(without_foreign_text("a: " + foreign_text(output) + ". b") == "a. b");
    }
}

TEST_CASE("refused tokens are counted, and told of once a minute for each address") {
    Refusals::Clock::time_point now{};
    std::vector<std::string> told;
    Refusals refusals(
        [&](const std::string& from, unsigned n) { told.push_back(from + " " + std::to_string(n)); },
        [&] { return now; });
    for (int i = 0; i < 5; ++i) refusals.add("a");
    refusals.add("b");
    CHECK(told == std::vector<std::string>{"a 1", "b 1"});
    now += Refusals::quiet;
    refusals.add("a");
    CHECK(told.back() == "a 5");
    CHECK(refusals.count() == 7);
    for (int i = 0; i < 3000; ++i) refusals.add(std::to_string(i));
    CHECK(told.size() < 1100);
}

TEST_CASE("an incident tells strangers the reason of a failure, and not what the target printed") {
    policies::Report report;
    report.incidents.push_back({.id = "check",
                                .text = "The check x of 192.0.2.1 in east fails since 15:43 UTC: "
                                        "reported_down, " +
                                        foreign_text("pw")});
    CHECK(for_strangers(report).incidents.at(0).text ==
          "The check x of 192.0.2.1 in east fails since 15:43 UTC: reported_down");
}

TEST_CASE("the detail of a reason is hidden with its marks") {
    for (int r = 0; r <= static_cast<int>(Reason::internal); ++r) {
        const auto reason = static_cast<Reason>(r);
        const std::string text = "the check fails: " + reason_with_id(reason, foreign_text("hunter2"));
        CHECK(for_strangers(text).ends_with(std::string(to_string(reason)) + ")"));
    }
}
