// redis: what a server, a Sentinel and a node of a cluster say. Real ones: tests/integration/stores/redis.py.
#include "probes/checks/resp.hpp"
#include "tests/unit/probes/kinds.hpp"

#include <filesystem>
#include <fstream>
#include <unistd.h>

using namespace fairway;
using namespace fairway::probes;
using namespace fairway::testing;

namespace {

using Mode = RedisCheck::Mode;

std::string bulk(const std::string& text) {
    return "$" + std::to_string(text.size()) + "\r\n" + text + "\r\n";
}
std::string list(const std::vector<std::string>& words) {
    std::string out = "*" + std::to_string(words.size()) + "\r\n";
    for (const std::string& w : words) out += bulk(w);
    return out;
}
const std::string pong = "+PONG\r\n";
const std::string no_memory = bulk(""); // answers INFO memory where a test does not

RedisCheck check_in(Mode mode) {
    RedisCheck c;
    c.mode = mode;
    if (mode == Mode::sentinel) c.group = "shop";
    return c;
}

Observation says(const std::string& text, Mode mode = Mode::server) {
    return against(check_in(mode), [&](Peer& p) {
        p.read_some();
        p.write(mode == Mode::server ? text + no_memory : text);
        p.ended();
    });
}
Observation info(const std::string& lines, const std::string& memory = "") {
    return says(pong + bulk("# Replication\r\n" + lines) + bulk("# Memory\r\n" + memory));
}

const std::string replica =
    "role:slave\r\nmaster_host:10.0.0.1\r\nmaster_port:6379\r\nslave_repl_offset:4711\r\n"
    "slave_read_only:1\r\n";

std::string master(const std::string& ip, const std::string& flags = "master",
                   const std::string& epoch = "7") {
    return list(
        {"name", "shop", "ip", ip, "port", "6379", "flags", flags, "config-epoch", epoch, "quorum", "2"});
}
const std::string enough = "+OK 3 usable Sentinels. Quorum and failover authorization can be reached\r\n";
const std::string too_few =
    "-NOQUORUM 1 usable Sentinels. Not enough available Sentinels to reach the majority\r\n";
const std::string no_permission = "-NOPERM this user has no permissions to run the 'sentinel' command\r\n";

/// The Sentinel `id` and another one, which count the epochs together.
std::string counting(const std::string& id, const std::string& other) {
    return bulk(id) + "*1\r\n" + list({"name", other, "ip", "10.0.0.9", "runid", other});
}

/// What a Sentinel answers to all that it is asked; `now` is where clients are sent.
Observation sentinel(const std::string& now, const std::string& known, const std::string& quorum,
                     const std::string& count = no_permission + no_permission) {
    return says(pong + now + known + quorum + count, Mode::sentinel);
}
std::string sent_to(const std::string& ip) { return list({ip, "6379"}); }

} // namespace

TEST_CASE("redis: a master and a replica; lag is how long nothing has come") {
    const Observation m =
        info("role:master\r\nconnected_slaves:2\r\nmaster_replid:ab\r\nmaster_repl_offset:4800\r\n");
    CHECK_SEEN(m, pass, ok);
    CHECK(m.detail == "master, 2 replicas");
    CHECK(m.facts ==
          Facts{.role = Role::primary, .read_only = false, .position = 4800, .log = "ab", .standbys = 2});
    const Observation r = info(replica + "master_link_status:up\r\nmaster_last_io_seconds_ago:3\r\n");
    CHECK_SEEN(r, pass, ok);
    CHECK(r.detail == "replica of 10.0.0.1:6379");
    CHECK(r.facts == Facts{.role = Role::standby,
                           .read_only = true,
                           .position = 4711,
                           .upstream = "10.0.0.1:6379",
                           .receives = true,
                           .lag = 3s});
    const Facts read =
        *info("role:slave\r\nmaster_host:2001:db8::1\r\nmaster_port:6379\r\nmaster_replid:ab\r\n"
              "slave_read_repl_offset:4800\r\nslave_repl_offset:4711\r\n")
             .facts;
    CHECK(read.position == 4800);
    CHECK(read.log == "ab");
    CHECK(read.upstream == "[2001:db8::1]:6379");
}

TEST_CASE("redis: a master that has reached maxmemory and evicts nothing cannot commit") {
    const auto why = [](const std::string& limit, const std::string& policy) {
        return info("role:master\r\n", "used_memory:1000\r\nmem_not_counted_for_evict:100\r\nmaxmemory:" +
                                           limit + "\r\nmaxmemory_policy:" + policy + "\r\n")
            .facts->cannot_commit;
    };
    CHECK(why("899", "noeviction") == "maxmemory is reached");
    CHECK(why("900", "noeviction") == "");
    CHECK(why("0", "noeviction") == "");
    CHECK(why("899", "allkeys-lru") == "");
}

TEST_CASE("redis: a replica that has lost its master is degraded, and the time since then is no lag") {
    const Observation lost = info(
        replica + "master_link_status:down\r\nmaster_last_io_seconds_ago:-1\r\nmaster_sync_in_progress:0\r\n"
                  "master_link_down_since_seconds:42\r\n");
    CHECK_SEEN(lost, degraded, lag);
    CHECK(lost.facts->lag == std::nullopt);
    CHECK(lost.facts->position == 4711);
    CHECK(lost.facts->receives == false);
    const Observation never = info(
        replica + "master_link_status:down\r\nmaster_last_io_seconds_ago:-1\r\nmaster_sync_in_progress:1\r\n"
                  "master_link_down_since_seconds:-1\r\n");
    CHECK_SEEN(never, degraded, lag);
    CHECK(never.facts->role == Role::standby);
    CHECK(never.facts->lag == std::nullopt);
    CHECK(never.detail.find("copies its data") != std::string::npos);
}

TEST_CASE("L1a: redis: what it says instead of PONG serves nobody, or speaks about us") {
    const auto refuses = [](const std::string& error) {
        return says("-" + error + "\r\n" + bulk("role:master\r\nmaster_repl_offset:0\r\n"));
    };
    const Observation loading = refuses("LOADING Redis is loading the dataset in memory");
    CHECK_SEEN(loading, fail, starting);
    CHECK(loading.facts == Facts{.role = Role::primary}); // and of its log nothing, which begins anew
    const Observation unsaved = refuses("MISCONF Redis is configured to save RDB snapshots, but it cannot");
    CHECK_SEEN(unsaved, fail, read_only);
    CHECK(unsaved.facts == Facts{.role = Role::primary, .read_only = true});
    CHECK_SEEN(refuses("MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'."),
               fail, lag);
    CHECK_SEEN(refuses("BUSY Redis is busy running a script."), fail, reported_down);
    CHECK_SEEN(refuses("no upstream host"), fail, reported_down);

    CHECK_SEEN(refuses("NOAUTH Authentication required."), unknown, auth_failure);
    CHECK_SEEN(refuses("WRONGPASS invalid username-password pair or user is disabled."), unknown,
               auth_failure);
    CHECK_SEEN(refuses("NOPERM this user has no permissions to run the 'ping' command"), unknown,
               auth_failure);
    CHECK_SEEN(refuses("DENIED Redis is running in protected mode"), unknown, auth_failure);
    CHECK_SEEN(refuses("ERR unknown command"), unknown, bad_response);
    const Observation strange = refuses("TEAPOT short and stout");
    CHECK_SEEN(strange, unknown, bad_response);
    CHECK(strange.detail == "TEAPOT short and stout");
    CHECK(strange.facts == Facts{});
    const Observation full =
        against(check_in(Mode::server), [](Peer& p) { // says so before it is asked, and ends
            p.write("-ERR max number of clients reached\r\n");
            p.finish();
        });
    CHECK_SEEN(full, unknown, not_admitted);
}

TEST_CASE("redis: a master that misses its replicas refuses writes, and is still the master") {
    const std::string master = "role:master\r\nconnected_slaves:1\r\nmaster_repl_offset:7\r\n";
    const Observation alone = info(master + "min_slaves_good_slaves:0\r\n");
    CHECK_SEEN(alone, degraded, read_only);
    CHECK(alone.facts == Facts{.role = Role::primary, .read_only = true, .position = 7, .standbys = 1});
    CHECK_SEEN(info(master + "min_slaves_good_slaves:1\r\n"), pass, ok);
}

TEST_CASE("redis: a password is given first, and never told") {
    const auto file = std::filesystem::temp_directory_path() / ("fairway-redis-" + std::to_string(getpid()));
    std::ofstream(file) << "hunter2\n";
    RedisCheck check;
    check.password_file = file;
    std::string heard;
    const auto serve = [&](Peer& p) {
        heard = p.read_some();
        p.write("+OK\r\n" + pong + bulk("role:master\r\nconnected_slaves:0\r\n") + no_memory);
        p.ended();
    };
    CHECK_SEEN(against(check, serve), pass, ok);
    CHECK(heard == list({"AUTH", "hunter2"}) + list({"PING"}) + list({"INFO", "replication"}) +
                       list({"INFO", "memory"}));
    check.user = "fairway";
    CHECK_SEEN(against(check, serve), pass, ok);
    CHECK(heard.starts_with(list({"AUTH", "fairway", "hunter2"})));
    std::filesystem::remove(file);
    CHECK_SEEN(against(check, serve), unknown, internal);
}

TEST_CASE("redis: a login that is refused does not matter where none is needed") {
    const auto file = std::filesystem::temp_directory_path() / ("fairway-redis-" + std::to_string(getpid()));
    std::ofstream(file) << "hunter2\n";
    RedisCheck check;
    check.password_file = file;
    const auto after_login = [&](const std::string& rest) {
        return against(check, [&](Peer& p) {
            p.read_some();
            p.write("-ERR AUTH <password> called without any password configured\r\n" + rest + no_memory);
            p.ended();
        });
    };
    CHECK_SEEN(after_login(pong + bulk("role:master\r\nconnected_slaves:0\r\n")), pass, ok);
    const Observation refused = after_login("-NOAUTH Authentication required.\r\n-NOAUTH\r\n");
    CHECK_SEEN(refused, unknown, auth_failure);
    CHECK(refused.detail.starts_with("ERR AUTH")); // which says more than what follows from it
    std::filesystem::remove(file);
}

TEST_CASE("redis: a Sentinel says whether the master is here, by its config epoch") {
    const Observation here = sentinel(sent_to("127.0.0.1"), master("127.0.0.1"), enough);
    CHECK_SEEN(here, pass, ok);
    CHECK(here.facts == Facts{.role = Role::primary, .quorum = true, .epoch = 7});
    const Observation there = sentinel(sent_to("10.0.0.2"), master("10.0.0.2"), enough);
    CHECK_SEEN(there, pass, ok);
    CHECK(there.detail == "the master is 10.0.0.2:6379");
    CHECK(there.facts == Facts{.role = Role::standby, .quorum = true, .epoch = 7});
}

TEST_CASE("redis: in a failover the master is where Sentinel sends clients, not whom it still lists") {
    const std::string old = master("10.0.0.2", "s_down,o_down,master,failover_in_progress", "8");
    const Observation promoted = sentinel(sent_to("127.0.0.1"), old, enough);
    CHECK_SEEN(promoted, pass, ok);
    CHECK(promoted.facts == Facts{.role = Role::primary, .quorum = true, .epoch = 8});
    // The account of an older recipe may ask SENTINEL MASTER and CKQUORUM alone.
    const Observation older = sentinel(no_permission, master("127.0.0.1"), enough);
    CHECK_SEEN(older, pass, ok);
    CHECK(older.facts->role == Role::primary);
    CHECK_SEEN(sentinel(no_permission, no_permission, enough), unknown, auth_failure);
}

TEST_CASE("L13: redis: Sentinels that are set up anew begin a new count of epochs") {
    const auto counted_by = [](const std::string& one, const std::string& other) {
        return sentinel(sent_to("10.0.0.2"), master("10.0.0.2"), enough, counting(one, other))
            .facts->counted_by;
    };
    CHECK(counted_by("aaaa", "bbbb").starts_with("2 Sentinels "));
    CHECK(counted_by("aaaa", "bbbb") == counted_by("bbbb", "aaaa"));
    CHECK(counted_by("aaaa", "bbbb") != counted_by("aaaa", "cccc"));
}

TEST_CASE("redis: a Sentinel without a majority claims nothing, nor does one whose master is down") {
    const Observation alone = sentinel(sent_to("127.0.0.1"), master("127.0.0.1"), too_few);
    CHECK_SEEN(alone, degraded, no_quorum);
    CHECK(alone.facts == Facts{.quorum = false, .epoch = 7});
    const Observation down =
        sentinel(sent_to("127.0.0.1"), master("127.0.0.1", "s_down,o_down,master"), enough);
    CHECK_SEEN(down, degraded, starting);
    CHECK(down.facts == Facts{.quorum = true, .epoch = 7});
    CHECK_SEEN(sentinel("*-1\r\n", "-ERR No such master with that name\r\n", enough), unknown, bad_response);
    CHECK_SEEN(sentinel("*-1\r\n", "*0\r\n", enough), unknown, bad_response);
}

TEST_CASE("redis: a cluster's state is its quorum") {
    const auto cluster = [](const std::string& lines) { return says(pong + bulk(lines), Mode::cluster); };
    const Observation ok =
        cluster("cluster_state:ok\r\ncluster_slots_ok:16384\r\ncluster_current_epoch:9\r\n");
    CHECK_SEEN(ok, pass, ok);
    CHECK(ok.facts == Facts{.quorum = true, .epoch = 9});
    const Observation failed =
        cluster("cluster_state:fail\r\ncluster_slots_ok:10923\r\ncluster_current_epoch:9\r\n");
    CHECK_SEEN(failed, fail, no_quorum);
    CHECK(failed.facts->quorum == false);
    CHECK_SEEN(says("-CLUSTERDOWN The cluster is down\r\n" + bulk(""), Mode::cluster), fail, no_quorum);
    CHECK_SEEN(says(pong + "-ERR This instance has cluster support disabled\r\n", Mode::cluster), unknown,
               bad_response);
}

TEST_CASE("redis: replies come in pieces, and are bounded") {
    CHECK_SEEN(against(check_in(Mode::server),
                       [](Peer& p) {
                           p.read_some();
                           const std::string text = pong + bulk("role:master\r\nconnected_slaves:0\r\n");
                           p.drip(text.substr(0, 12));
                           p.write(text.substr(12) + no_memory);
                           p.ended();
                       }),
               pass, ok);
    CHECK_SEEN(says(pong + "$100000000\r\n"), unknown, bad_response);
    CHECK_SEEN(says(pong + "$65536\r\n" + std::string(70'000, 'x')), unknown, oversize_body);
    CHECK_SEEN(says(pong + "*2000\r\n"), unknown, bad_response);
    CHECK_SEEN(says(pong + "*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n*1\r\n"), unknown, bad_response);
    CHECK_SEEN(says(pong + "$3\r\nabcde"), unknown, bad_response);
    CHECK_SEEN(says(pong + "$x\r\n"), unknown, bad_response);
    CHECK_SEEN(says(pong + bulk("role:sentinel\r\n")), unknown, bad_response);
}

TEST_CASE("redis: a reply is read however it is cut") {
    const std::string all = "+OK\r\n-ERR no\r\n:42\r\n$-1\r\n" + list({"a", "1", "b", ""}) + "*0\r\n";
    for (std::size_t cut = 0; cut <= all.size(); ++cut) {
        RespReader reader;
        std::vector<RespReply> got;
        const auto take = [&] {
            while (auto reply = reader.next()) got.push_back(*reply);
        };
        REQUIRE(reader.feed(all.substr(0, cut)));
        take();
        REQUIRE(reader.feed(all.substr(cut)));
        take();
        CHECK_FALSE(reader.broken());
        REQUIRE(got.size() == 6);
        CHECK(got[1].word() == "ERR");
        CHECK(got[2].text == "42");
        CHECK(got[3].kind == RespReply::Kind::nothing);
        CHECK(got[4].value("a") == "1");
        CHECK(got[4].value("b").empty());
        CHECK(got[5].items.empty());
    }
}
