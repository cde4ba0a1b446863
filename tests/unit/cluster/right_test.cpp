// The right to run a hook, and the words of an etcd.
#include "daemon/json/etcd_words.hpp"
#include "daemon/json/shared_records.hpp"
#include "policies/service/database/lock.hpp"

#include <doctest/doctest.h>

#include <random>

using namespace fairway;
using namespace fairway::policies;
namespace etcd = fairway::daemon::etcd;

TEST_CASE("a hook of another process may run until its limit, its end and a slow clock are over") {
    const RunbookRecord theirs{.node = "ns2", .process = "a", .limit = 60s, .runs = true};
    CHECK(may_run_for(std::nullopt, "b", 0s) == 0s);
    CHECK(may_run_for(theirs, "b", 0s) == 67600ms);
    CHECK(may_run_for(theirs, "b", 60s) == 7600ms);
    CHECK(may_run_for(theirs, "b", 68s) == 0s);
    CHECK(may_run_for(theirs, "a", 0s) == 0s); // its own has ended, or it would not ask
    RunbookRecord ended = theirs;
    ended.runs = false;
    CHECK(may_run_for(ended, "b", 0s) == 0s);
}

TEST_CASE("only a successor on the same machine and disk knows that a program has ended") {
    Model model;
    model.node.name = "ns2";
    Service& service = model.services.emplace_back();
    const RunbookRecord left{"ns2", "a@m", service.title() + ":e1:west", "rejoin", 5, 600s, true};
    CHECK(ended_with_predecessor(left, {"b@m", 5, 7s}, model));
    CHECK_FALSE(ended_with_predecessor(left, {"b@m", 5, 2s}, model));
    CHECK_FALSE(ended_with_predecessor(left, {"b@m", 4, 7s}, model));
    CHECK_FALSE(ended_with_predecessor(left, {"b@other", 5, 7s}, model));
    CHECK_FALSE(ended_with_predecessor(left, {"a@m", 5, 7s}, model));
    service.hooks[Hook::Step::rejoin].http = "http://127.0.0.1/rejoin";
    CHECK_FALSE(ended_with_predecessor(left, {"b@m", 5, 7s}, model));
}

TEST_CASE("records are read as they were written, and keep what a later version has added") {
    const RunbookRecord r{"ns1", "p", "shop:e1:west", "promote", 12, 30s, true};
    const auto back = daemon::runbook_record(daemon::shared_json(r));
    REQUIRE(back);
    CHECK((back->node == "ns1" && back->process == "p" && back->token == 12 && back->limit == 30s &&
           back->runs));
    CHECK_FALSE(daemon::runbook_record("{}"));
    const std::string text =
        daemon::shared_json(SharedLatch{"shop", "west", 4}, R"({"moves": 3, "colour": "blue"})");
    CHECK(text.find("blue") != text.npos);
    CHECK(daemon::shared_latch(text) == SharedLatch{"shop", "west", 4});
    CHECK(daemon::shared_claim(daemon::shared_json(SharedClaim{"shop", "west", "7", "", 3, 33}, ""))->epoch ==
          3);
}

TEST_CASE("an etcd is asked and understood as its gateway has it") {
    // /v3/kv/range and /v3/kv/txn of etcd 3.4.23
    CHECK(etcd::range("/fairway/a/", 0) == R"({"key":"L2ZhaXJ3YXkvYS8=","range_end":"L2ZhaXJ3YXkvYTA="})");
    CHECK(etcd::range("ab", 41).find(R"("min_mod_revision":"42")") != std::string::npos);
    CHECK(etcd::transaction({{"k", "v", 7}}) ==
          R"({"compare":[{"key":"aw==","target":"MOD","mod_revision":"7"}],)"
          R"("success":[{"request_put":{"key":"aw==","value":"dg=="}}]})");
    const auto r =
        etcd::reply(R"({"header":{"cluster_id":"14841639068965178418","member_id":"10276657743932975437",)"
                    R"("revision":"3","raft_term":"2"},"kvs":[{"key":"aw==","create_revision":"2",)"
                    R"("mod_revision":"3","version":"2","value":"dmFsdWU="}],"count":"1"})");
    CHECK(r.understood);
    CHECK(r.revision == 3);
    CHECK(r.cluster == "14841639068965178418");
    REQUIRE(r.all.size() == 1);
    CHECK(r.all[0].key == "k");
    CHECK(r.all[0].value == "value");
    CHECK(r.all[0].changed == 3);
    CHECK_FALSE(r.succeeded); // false is left out
    CHECK(etcd::reply(R"({"header":{"revision":"4"},"succeeded":true,"responses":[]})").succeeded);
    for (const char* broken : {"", "[]", "{", R"({"header":7})", "null"})
        CHECK_FALSE(etcd::reply(broken).understood);
    CHECK(etcd::problem(R"({"error":"etcdserver: user name is empty","code":3})") ==
          "etcdserver: user name is empty");
}

TEST_CASE("whatever octets a record has come back from base64") {
    std::mt19937 random(5);
    for (std::size_t size = 0; size < 200; ++size) {
        std::string octets;
        for (std::size_t i = 0; i < size; ++i) octets += static_cast<char>(random());
        const std::string asked = etcd::transaction({{octets + "k", "v", 0}});
        const auto begin = asked.find("\"key\":\"") + 7, end = asked.find('"', begin);
        const std::string reply =
            R"({"header":{},"kvs":[{"key":")" + asked.substr(begin, end - begin) + R"("}]})";
        REQUIRE(etcd::reply(reply).all.at(0).key == octets + "k");
    }
}
