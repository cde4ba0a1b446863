// zookeeper: the four-letter word srvr, the one that 4lw.commands.whitelist does not forbid since 3.5
// (manual: packaging/recipes/zookeeper.yaml).
#include "config/text.hpp"
#include "probes/checks/answers.hpp"
#include "probes/checks/api.hpp"
#include "probes/checks/opening.hpp"

#include <array>

namespace fairway::probes {

namespace {

// ZooKeeper, server/command/AbstractFourLetterCommand.java: ZK_NOT_SERVING; server/NettyServerCnxn.java: the
// whitelist; server/NettyServerCnxnFactory.java: channelActive() ends connections beyond a limit without a
// word.
constexpr std::array zookeeper_known{
    KnownAnswer{"This ZooKeeper instance is not currently serving requests",
                "the server has lost its ensemble, or is starting", Speaks::of_no_service, Reason::no_quorum},
    KnownAnswer{"read-only", "the server is partitioned from the others, and serves stale data",
                Speaks::of_no_service, Reason::no_quorum},
    KnownAnswer{"srvr is not executed", "`4lw.commands.whitelist` forbids the command", Speaks::of_us,
                Reason::auth_failure},
    KnownAnswer{"closed",
                "the connection is closed without a response: `maxClientCnxns` for this host or `maxCnxns` "
                "is reached",
                Speaks::of_us, Reason::not_admitted},
    KnownAnswer{"reset", "the same", Speaks::of_us, Reason::not_admitted},
};

constexpr std::size_t longest_reply = 16384; // bytes; what it says is some hundred

/// Of "Name: value" on a line of its own.
std::string_view value_in(std::string_view text, std::string_view name) {
    for (std::size_t at = 0; at < text.size();) {
        const std::size_t end = std::min(text.find('\n', at), text.size());
        const std::string_view line = text.substr(at, end - at);
        if (line.starts_with(name) && line.substr(name.size()).starts_with(": "))
            return line.substr(name.size() + 2);
        at = end + 1;
    }
    return {};
}

/// A zxid's high half: it grows with each leader (ZooKeeper internals, "Atomic broadcast").
std::optional<std::uint64_t> epoch_of(std::string_view zxid) {
    if (!zxid.starts_with("0x")) return std::nullopt;
    const auto n = exact_integer<std::uint64_t>(zxid.substr(2), 16);
    return n ? std::optional(*n >> 32) : std::nullopt;
}

Finding judge_server(std::string_view said) {
    Facts facts;
    if (const KnownAnswer* known = find_answer(zookeeper_answers, said)) {
        if (known->speaks == Speaks::of_us) return finding_of(*known, "add srvr to 4lw.commands.whitelist");
        facts.quorum = false;
        return finding_of(*known, "not serving: no quorum", std::move(facts));
    }
    const std::string_view mode = value_in(said, "Mode");
    facts.epoch = epoch_of(value_in(said, "Zxid"));
    facts.quorum = facts.synchronous = true;
    if (mode == "leader" || mode == "standalone") facts.role = Role::primary;
    else if (mode == "follower" || mode == "observer") facts.role = Role::standby;
    else if (mode != "read-only") return not_understood("response: " + std::string(said));
    if (facts.role) return pass(std::string(mode), std::move(facts));
    facts.quorum = false; // cut off from the others, it shows what it last knew
    facts.read_only = true;
    return degraded(Reason::no_quorum, "read-only", std::move(facts));
}

/// Of a connection that stood. A server that is full does not say so.
Finding broken_off(const Heard& heard, bool silent) {
    const bool reset = heard.reason == Reason::reset;
    const bool ended = reset || heard.reason == Reason::ok || heard.reason == Reason::closed;
    if (!silent || !ended) return by_connection(heard.reason, heard.detail);
    return by_table(zookeeper_answers, reset ? "reset" : "closed",
                    "ended without a word, as it does when maxClientCnxns or maxCnxns is reached");
}

} // namespace

constinit const AnswerTable zookeeper_answers{"zookeeper", zookeeper_known};

Task<Finding> look(const ZookeeperCheck& check, Look at) {
    Task<Opened> opening = open_stream(at, check.tls ? &check.tls_settings : nullptr, check.sni);
    Opened opened = co_await opening;
    if (!opened.stream && !check.tls &&
        opened.problem.reason == Reason::reset) // before connect() was seen to succeed
        co_return broken_off({.reason = Reason::reset}, true);
    if (!opened.stream) co_return std::move(opened.problem);
    Stream& stream = *opened.stream;
    Task<Heard> saying = say(stream, at, "srvr");
    const Heard said = co_await saying;
    if (said.reason != Reason::ok) co_return broken_off(said, true);

    std::string came; // until the server ends the connection
    for (;;) {
        Task<Heard> reading = stream.read();
        const Heard more = co_await reading;
        if (more.reason != Reason::ok || (more.text.empty() && came.empty()))
            co_return broken_off(more, came.empty());
        if (more.text.empty()) break;
        at.silence = Reason::timeout_body;
        came += more.text;
        if (came.size() > longest_reply) co_return by_connection(Reason::oversize_body, "more than 16 KiB");
    }
    Finding found = judge_server(came);
    co_return conclude(std::move(found), std::move(stream), check.tls_settings, at);
}

} // namespace fairway::probes
