// redis: what a server says of its own replication, what a Sentinel says of a group, what a node says of its
// cluster (manual: packaging/recipes/redis.yaml, with the access each needs).
//
// PING goes first: INFO answers while a server loads its data, has lost its master or cannot write any more;
// PING is refused then, as clients are. INFO still names the role.
#include "config/fingerprint.hpp"
#include "config/text.hpp"
#include "probes/checks/answers.hpp"
#include "probes/checks/api.hpp"
#include "probes/checks/opening.hpp"
#include "probes/checks/password.hpp"
#include "probes/checks/resp.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace fairway::probes {

namespace {

// Redis, src/server.c: createSharedObjects() has the errors, processCommand() says when PING gets them;
// src/networking.c: those of whom a server does not let in; src/sentinel.c: sentinelCommand(). Envoy's redis
// proxy, command_splitter_impl.h: ResponseValues.
constexpr std::array redis_known{
    KnownAnswer{"LOADING", "the server is loading its data", Speaks::of_no_service, Reason::starting},
    KnownAnswer{"MASTERDOWN", "a replica has lost its master, and may not serve stale data",
                Speaks::of_no_service, Reason::lag},
    KnownAnswer{"MISCONF", "the server cannot save its data, and rejects writes", Speaks::of_no_service,
                Reason::read_only},
    KnownAnswer{"BUSY", "a long-running script blocks all clients", Speaks::of_no_service,
                Reason::reported_down},
    KnownAnswer{"CLUSTERDOWN", "the cluster has lost slots or its majority", Speaks::of_no_service,
                Reason::no_quorum},
    KnownAnswer{"NOQUORUM", "too few Sentinels reach each other; this one reports no primary",
                Speaks::of_no_service, Reason::no_quorum},
    KnownAnswer{"no upstream host", "a proxy has no backend", Speaks::of_no_service, Reason::reported_down},
    KnownAnswer{"upstream failure", "a proxy's backend does not respond", Speaks::of_no_service,
                Reason::reported_down},
    KnownAnswer{"ERR max number of clients", "all connections are in use (`maxclients`)", Speaks::of_us,
                Reason::not_admitted},
    KnownAnswer{"DENIED", "the server accepts only local connections (`protected-mode`)", Speaks::of_us,
                Reason::auth_failure},
    KnownAnswer{"NOAUTH", "the server requires a password", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"WRONGPASS", "the account or its password is wrong", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"ERR invalid password", "the same, before Redis 6", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"ERR AUTH", "the server has no password for this account", Speaks::of_us,
                Reason::auth_failure},
    KnownAnswer{"ERR Client sent AUTH", "the same, before Redis 6", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"NOPERM", "the account may not run the command; the recipe lists the privileges",
                Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"ERR unknown command", "the command is renamed or forbidden", Speaks::of_us,
                Reason::bad_response},
    KnownAnswer{"ERR No such master", "the Sentinel does not monitor this `group`", Speaks::of_us,
                Reason::bad_response},
    KnownAnswer{"ERR This instance has cluster support disabled", "the server is not a cluster node",
                Speaks::of_us, Reason::bad_response},
};

/// Lines of "name:value".
std::string_view field(std::string_view info, std::string_view name) {
    for (std::size_t at = 0; at < info.size();) {
        const std::size_t end = std::min(info.find("\r\n", at), info.size());
        const std::string_view line = info.substr(at, end - at);
        if (line.size() > name.size() && line.starts_with(name) && line[name.size()] == ':')
            return line.substr(name.size() + 1);
        at = end + 2;
    }
    return {};
}

std::optional<std::uint64_t> number(std::string_view text) { return exact_integer<std::uint64_t>(text); }

std::optional<Duration> seconds(std::string_view text) {
    constexpr std::uint64_t century = 3'200'000'000;
    const auto n = number(text);
    return n && *n < century ? std::optional<Duration>(std::chrono::seconds(*n)) : std::nullopt;
}

/// By the code an error begins with.
Finding refused(const std::string& error, Facts facts = {}) {
    Finding found = by_table(redis_answers, error, error, std::move(facts));
    if (found.outcome == Outcome::unknown) found.facts = {};
    else if (found.reason == Reason::no_quorum) found.facts.quorum = false;
    return found;
}

Finding judge_standby(std::string_view info, Facts facts) {
    facts.role = Role::standby;
    facts.read_only = field(info, "slave_read_only") == "1";
    // The offset that has been read is reported since Redis 7.0. The other one has been applied.
    facts.position =
        std::max(number(field(info, "slave_repl_offset")), number(field(info, "slave_read_repl_offset")));
    facts.log = printable(field(info, "master_replid"));
    facts.upstream = host_and_port(field(info, "master_host"), field(info, "master_port"));
    facts.receives = field(info, "master_link_status") == "up";
    const std::string master = facts.upstream;
    if (*facts.receives) {
        facts.lag = seconds(field(info, "master_last_io_seconds_ago"));
        return pass("replica of " + master, std::move(facts));
    }
    // The time since the link broke is no lag: a master that is dead writes nothing.
    const bool copying = field(info, "master_sync_in_progress") == "1";
    return degraded(Reason::lag,
                    "replica of " + master + (copying ? ", copies its data" : ", the link is down"),
                    std::move(facts));
}

/// Redis then answers OOM to writes (src/evict.c, getMaxmemoryState()). With any other policy it may be
/// evicting.
bool is_out_of_memory(std::string_view memory) {
    const auto bytes = [memory](std::string_view name) { return number(field(memory, name)).value_or(0); };
    return field(memory, "maxmemory_policy") == "noeviction" && bytes("maxmemory") > 0 &&
           bytes("used_memory") > bytes("maxmemory") + bytes("mem_not_counted_for_evict");
}

/// `min_slaves_good_slaves` is there if min-replicas-to-write is, and counts the replicas that keep up. With
/// none the master refuses writes (NOREPLICAS) and serves reads: no other site would do better.
Finding judge_master(std::string_view info, std::string_view memory) {
    Facts facts;
    facts.role = Role::primary;
    facts.standbys = static_cast<unsigned>(number(field(info, "connected_slaves")).value_or(0));
    facts.position = number(field(info, "master_repl_offset"));
    facts.log = printable(field(info, "master_replid"));
    facts.read_only = field(info, "min_slaves_good_slaves") == "0";
    if (*facts.read_only)
        return degraded(Reason::read_only,
                        "master, refuses writes: no replica keeps up, and min-replicas-to-write wants some",
                        std::move(facts));
    if (is_out_of_memory(memory)) facts.cannot_commit = "maxmemory is reached";
    return pass("master, " + std::string(field(info, "connected_slaves")) + " replicas", std::move(facts));
}

Finding judge_server(const RespReply& reply, std::string_view memory = {}) {
    const std::string_view info = reply.text, role = field(info, "role");
    if (reply.is_error()) return refused(reply.text);
    if (role == "slave") return judge_standby(info, {});
    if (role == "master") return judge_master(info, memory);
    return not_understood("INFO names no role");
}

/// Whoever refuses PING may still name its role. What it says of its log counts once it serves.
Facts told_beside(const RespReply& error, const RespReply& info) {
    Facts facts = judge_server(info).facts;
    facts.position = std::nullopt;
    facts.log.clear();
    if (error.word() == "MISCONF") facts.read_only = true;
    if (error.word() == "LOADING") facts.read_only = std::nullopt;
    return facts;
}

/// The Sentinels that count the epoch: new ones begin a new count. Their ids, in short. Empty: we may not
/// ask.
std::string counted_by(const RespReply& own_id, const RespReply& others) {
    if (own_id.kind != RespReply::Kind::text || others.kind != RespReply::Kind::list) return {};
    std::vector<std::string_view> ids{own_id.text};
    for (const RespReply& other : others.items) ids.push_back(other.value("runid"));
    std::ranges::sort(ids);
    Fnv64 hash;
    for (const std::string_view id : ids) hash.add(id);
    std::array<char, 16> hex{};
    const auto end = std::to_chars(hex.data(), hex.data() + hex.size(), hash.value, 16).ptr;
    return std::to_string(ids.size()) + " Sentinels " + std::string(hex.data(), end);
}

struct Place {
    std::string ip, port;
    bool operator==(const Place&) const = default;
};

/// Where clients are sent, which is the new master as soon as it has been promoted. SENTINEL MASTER names the
/// old one until all replicas follow (sentinelGetCurrentMasterAddress()). An account of an older recipe may
/// ask only that.
Place master_of(const RespReply& address, const RespReply& master) {
    if (address.items.size() == 2) return {address.items[0].text, address.items[1].text};
    return {std::string(master.value("ip")), std::string(master.value("port"))};
}

/// A Sentinel that no majority would follow may be on the wrong side: what it thinks of the master is no
/// claim. Nor is it one that the master is down.
Finding judge_sentinel(const std::vector<RespReply>& replies, const Look& at) {
    const RespReply &address = replies[0], &master = replies[1], &quorum = replies[2];
    const Place now = master_of(address, master);
    if (now.ip.empty()) {
        for (const RespReply* r : {&master, &address})
            if (r->is_error()) return refused(r->text);
        return not_understood("no master in the answer");
    }
    if (quorum.is_error() && quorum.word() != "NOQUORUM") return refused(quorum.text);
    Facts facts;
    facts.epoch = number(master.value("config-epoch"));
    if (facts.epoch) facts.counted_by = counted_by(replies[3], replies[4]);
    facts.quorum = !quorum.is_error();
    const std::string where = now.ip + ':' + now.port;
    if (!*facts.quorum) return degraded(Reason::no_quorum, quorum.text, std::move(facts));
    const bool promoted = !master.items.empty() && now != master_of({}, master);
    if (!promoted && master.value("flags").find("o_down") != std::string_view::npos)
        return degraded(Reason::starting, "the master, " + where + ", is down", std::move(facts));
    const auto* name = std::get_if<std::string>(&at.spec.target);
    const bool here = now.ip == at.address.ip.to_string() || (name && now.ip == *name);
    facts.role = here ? Role::primary : Role::standby;
    return pass("the master is " + where, std::move(facts));
}

Finding judge_cluster(const RespReply& reply) {
    if (reply.is_error()) return refused(reply.text);
    const std::string_view info = reply.text, state = field(info, "cluster_state");
    Facts facts;
    facts.epoch = number(field(info, "cluster_current_epoch"));
    facts.quorum = state == "ok";
    if (*facts.quorum) return pass("cluster_state:ok", std::move(facts));
    if (state != "fail") return not_understood("CLUSTER INFO names no state");
    return because(Reason::no_quorum,
                   "cluster_state:fail, slots that are served: " +
                       std::string(field(info, "cluster_slots_ok")),
                   std::move(facts));
}

struct Questions {
    std::string text;
    std::size_t count = 0;
    void add(std::initializer_list<std::string_view> words) {
        text += resp_command(words);
        ++count;
    }
};

/// All at once: the login if there is one, PING, and what the mode asks.
Questions questions_of(const RedisCheck& check, const std::string& password) {
    Questions q;
    if (!password.empty() && check.user.empty()) q.add({"AUTH", password});
    else if (!password.empty()) q.add({"AUTH", check.user, password});
    q.add({"PING"});
    switch (check.mode) {
    case RedisCheck::Mode::server: // only Redis 7 takes several sections at once
        q.add({"INFO", "replication"});
        q.add({"INFO", "memory"});
        break;
    case RedisCheck::Mode::cluster: q.add({"CLUSTER", "INFO"}); break;
    case RedisCheck::Mode::sentinel:
        q.add({"SENTINEL", "GET-MASTER-ADDR-BY-NAME", check.group});
        q.add({"SENTINEL", "MASTER", check.group});
        q.add({"SENTINEL", "CKQUORUM", check.group});
        q.add({"SENTINEL", "MYID"});
        q.add({"SENTINEL", "SENTINELS", check.group});
        break;
    }
    return q;
}

/// A refused login matters only where what follows is refused for it.
Finding judge(const RedisCheck& check, std::vector<RespReply> replies, const Look& at, bool login) {
    std::optional<std::string> no_login;
    if (login && replies.front().is_error()) no_login = replies.front().text;
    if (login) replies.erase(replies.begin());
    const RespReply ping = std::move(replies.front());
    replies.erase(replies.begin());
    if (ping.is_error() && no_login && ping.word() == "NOAUTH") return refused(*no_login);
    if (ping.is_error()) {
        const bool server = check.mode == RedisCheck::Mode::server;
        return refused(ping.text, server ? told_beside(ping, replies.front()) : Facts{});
    }
    switch (check.mode) {
    case RedisCheck::Mode::server: return judge_server(replies[0], replies[1].text);
    case RedisCheck::Mode::cluster: return judge_cluster(replies.front());
    case RedisCheck::Mode::sentinel: break;
    }
    return judge_sentinel(replies, at);
}

struct Replies {
    std::vector<RespReply> all;
    Finding problem;
    bool whole = false;
};

/// As many as were asked for; fewer where one is not what a Redis says.
Task<Replies> read_replies(Stream& stream, Look at, std::size_t count) {
    Replies r;
    RespReader reader;
    bool silent = true;
    for (;;) {
        while (r.all.size() < count) {
            std::optional<RespReply> reply = reader.next();
            if (!reply) break;
            r.all.push_back(std::move(*reply));
        }
        r.whole = r.all.size() == count;
        if (r.whole) co_return r;
        if (reader.broken()) {
            r.problem = not_understood("no reply of Redis");
            co_return r;
        }
        Task<Heard> reading = stream.read();
        const Heard more = co_await reading;
        if (more.reason != Reason::ok) r.problem = by_connection(more.reason, more.detail);
        else if (more.text.empty())
            r.problem =
                by_connection(Reason::closed, silent ? "ended without a word" : "ended in the middle");
        else if (!reader.feed(more.text))
            r.problem = by_connection(Reason::oversize_body, "a reply of more than 64 KiB");
        else {
            at.silence = Reason::timeout_body;
            silent = false;
            continue;
        }
        // Too many connections: the server says so and ends, maybe before it has read what we said.
        if (!r.all.empty() && r.all.front().is_error()) r.problem = refused(r.all.front().text);
        co_return r;
    }
}

} // namespace

constinit const AnswerTable redis_answers{"redis", redis_known};

Task<Finding> look(const RedisCheck& check, Look at) {
    const std::optional<std::string> password = password_in(check.password_file);
    if (!password) co_return because(Reason::internal, "cannot read " + check.password_file);
    Task<Opened> opening = open_stream(at, check.tls ? &check.tls_settings : nullptr, check.sni);
    Opened opened = co_await opening;
    if (!opened.stream) co_return std::move(opened.problem);
    Stream& stream = *opened.stream;

    const Questions questions = questions_of(check, *password);
    Task<Heard> saying = say(stream, at, questions.text);
    const Heard said = co_await saying;
    if (said.reason != Reason::ok) co_return by_connection(said.reason, said.detail);
    Task<Replies> reading = read_replies(stream, at, questions.count);
    Replies replies = co_await reading;
    if (!replies.whole) co_return std::move(replies.problem);

    Finding found = judge(check, std::move(replies.all), at, !password->empty());
    co_return conclude(std::move(found), std::move(stream), check.tls_settings, at);
}

} // namespace fairway::probes
