#include "probes/checks/answers.hpp"

#include <algorithm>
#include <array>
#include <cctype>

namespace fairway::probes {

std::span<const AnswerTable* const> answer_tables() {
    static constexpr std::array tables{
        &connection_answers, //
        &postgres_answers,   //
        &patroni_answers,    //
        &mysql_answers,      //
        &mongodb_answers,    //
        &redis_answers,      //
        &etcd_answers,       //
        &nats_answers,       //
        &zookeeper_answers,  //
        &rabbitmq_answers,   //
        &cassandra_answers,  //
        &kafka_answers,      //
        &both_tiers_answers, //
    };
    return tables;
}

namespace {

constexpr std::array connection{
    KnownAnswer{"refused", "nothing listens on the port", Speaks::of_no_answer, Reason::refused},
    KnownAnswer{"unreachable", "a router reports that the host is unreachable", Speaks::of_no_answer,
                Reason::unreachable},
    KnownAnswer{"timeout_connect", "the connection attempt timed out", Speaks::of_no_answer,
                Reason::timeout_connect},
    KnownAnswer{"timeout_tls", "the TLS handshake timed out", Speaks::of_no_answer, Reason::timeout_tls},
    KnownAnswer{"timeout_first_byte", "no response arrived in time", Speaks::of_no_answer,
                Reason::timeout_first_byte},
    KnownAnswer{"timeout_body", "the response did not complete in time", Speaks::of_no_answer,
                Reason::timeout_body},
    KnownAnswer{"reset", "the connection was reset: the server crashed, or a proxy has no backend",
                Speaks::of_no_service, Reason::reset},
    KnownAnswer{"closed", "the connection was closed without a response, for the same causes",
                Speaks::of_no_service, Reason::closed},
    KnownAnswer{"bad_certificate", "the certificate is not trusted", Speaks::of_us, Reason::bad_certificate},
    KnownAnswer{"expired_certificate", "the certificate has expired, and cannot be verified otherwise",
                Speaks::of_us, Reason::expired_certificate},
    KnownAnswer{"wrong_name", "the certificate is for another name", Speaks::of_us, Reason::wrong_name},
    KnownAnswer{"tls_failure", "the TLS handshake failed, or the server rejects the client certificate",
                Speaks::of_us, Reason::tls_failure},
    KnownAnswer{"bad_response", "the response is in another protocol", Speaks::of_us, Reason::bad_response},
    KnownAnswer{"oversize_body", "the response exceeds the size limit", Speaks::of_us, Reason::oversize_body},
    KnownAnswer{"HTTP 401", "credentials are missing or wrong", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"HTTP 403", "the API rejects this account or host", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"HTTP 407", "a proxy requires credentials", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"HTTP 429", "a rate limit is exceeded", Speaks::of_us, Reason::not_admitted},
    KnownAnswer{"HTTP 502", "a proxy received no valid response from its backend", Speaks::of_no_service,
                Reason::wrong_status},
    KnownAnswer{"HTTP 503", "a proxy has no backend", Speaks::of_no_service, Reason::wrong_status},
    KnownAnswer{"HTTP 504", "a proxy's backend timed out", Speaks::of_no_service, Reason::wrong_status},
    KnownAnswer{"HTTP", "any other status that the product does not return for this request", Speaks::of_us,
                Reason::wrong_status},
};

} // namespace

constinit const AnswerTable connection_answers{"every stateful check", connection};

std::string_view to_string(Speaks s) {
    static constexpr std::array<std::string_view, 5> words{"role reported", "not serving", "no response",
                                                           "probe error", "ambiguous"};
    return words[static_cast<std::size_t>(s)];
}

namespace {

bool fits(std::string_view code, std::string_view said) {
    if (code.ends_with('*')) return said.starts_with(code.substr(0, code.size() - 1));
    return said.starts_with(code) &&
           (said.size() == code.size() || !std::isalnum(static_cast<unsigned char>(said[code.size()])));
}

} // namespace

const KnownAnswer* find_answer(const AnswerTable& table, std::string_view said) {
    const auto found =
        std::ranges::find_if(table.answers, [said](const KnownAnswer& a) { return fits(a.code, said); });
    return found == table.answers.end() ? nullptr : &*found;
}

Finding finding_of(const KnownAnswer& answer, std::string detail, Facts facts) {
    if (answer.role) facts.role = answer.role;
    Outcome outcome = Outcome::fail;
    if (answer.speaks == Speaks::of_its_role) outcome = Outcome::pass;
    const bool open = answer.speaks == Speaks::of_open_cause;
    if (answer.speaks == Speaks::of_us || open) outcome = Outcome::unknown;
    Finding found{outcome, answer.reason, printable(detail), std::move(facts)};
    found.cause_open = open;
    return found;
}

Finding by_table(const AnswerTable& table, std::string_view said, std::string detail, Facts facts) {
    const KnownAnswer* known = find_answer(table, said);
    return known ? finding_of(*known, std::move(detail), std::move(facts))
                 : not_understood(std::move(detail));
}

Finding by_connection(Reason reason, std::string detail) {
    if (is_own_fault(reason)) return because(reason, std::move(detail));
    const KnownAnswer* known = find_answer(connection_answers, to_string(reason));
    return known ? finding_of(*known, std::move(detail)) : about_us(reason, std::move(detail));
}

namespace {

constexpr std::string_view introduction =
    R"(# Database responses and errors

A database check determines the role of a server and whether it serves clients. This page lists how each type of check classifies
the responses that it knows. [Supported stores](stores.md) lists the checks. There are five kinds of response:

| kind | effect |
|---|---|
| role reported | The role is accepted. A service that follows the primary is served from the primary's datacenter. |
| not serving | The probe fails. After `fall` such responses the server is down. The response may also report a role. |
| no response | The probe fails. Fairway first examines whether its own network is at fault. |
| probe error | The problem is Fairway's account, connection or request. The result is `unknown`: the last role and the last verdict stay, nothing is fenced or promoted, and an alarm quotes the response. |
| ambiguous | A proxy or a login fails, and the message does not show whether the database is down. While the application's check also fails, the response counts as a database failure. Otherwise it is a probe error. |

A response that is not in the table of its check is a probe error. The column *reason* has the value that appears in the log, in
`fairwayctl` and in metrics.

Three results are *inconclusive failures*: an HTTP status of the kind "probe error", if the `http` or `https` check sets `status`; a
`body_regex` that exceeds its limit; and an `exec` program that is killed by a signal, unless the kernel killed it for lack of memory.
After `fall` of them the target is ineligible. They start no hook and end no claim to be the primary: a service with hooks needs approval
to fail over.

## A primary that cannot commit

A primary can pass its check and still complete no write. Only `write_test` writes, by default for a service with `follow: primary`.
Otherwise Fairway knows what a server shows to a reader.

| check | reported | not observable |
|---|---|---|
| `postgres` | Read-only mode. Fewer synchronous standbys are connected than `synchronous_standby_names` requires. A commit has waited for a standby for more than 5 s. The last two need `pg_monitor`. With `write_test`, a full data disk or quota, an I/O error, a read-only file system, or the stop before a wraparound of transaction IDs: every 30 s a second session creates a temporary table and rolls back, which needs the privilege `TEMPORARY`. (A full WAL disk stops the server.) | A full tablespace other than that of temporary tables. Read-only mode that is set only for the application's role or database. |
| `patroni` | Nothing. Patroni's API does not show it: add a `postgres` check, as [the deployment](patroni.md#setup) does. | Waiting commits, read-only mode, a full disk. |
| `mysql` | Read-only mode. With semi-synchronous replication: commits wait and none was acknowledged for more than 5 s, or too few replicas are connected and the timeout is a minute or more. With `follow: primary`, a commit that hangs for 10 s while no other completes, as on a full disk. This reads `SHOW PROCESSLIST`, which needs the privilege `PROCESS`. | A full disk while nobody writes, or while writes fail with an error. A global read lock. Hanging commits if the process list exceeds 1 MiB. |
| `redis` | `MISCONF`, which includes a full disk. No replica satisfies `min-replicas-to-write`. `maxmemory` is reached with the policy `noeviction`. | Some replicas satisfy `min-replicas-to-write`, but too few. A `volatile-*` policy has no key left to evict. `CLIENT PAUSE WRITE`. |

A wait is measured from the first probe that sees it.

If the account lacks `TEMPORARY` or `PROCESS`, `fairwayctl status` notes that a full disk would go unseen. With an explicit
`write_test: true`, that raises `incomplete_check` instead.

Any other error of the write test, such as a refused connection or a timeout, may concern only Fairway's session. If it repeats, it raises
`incomplete_check`, which blocks nothing. A quota and a read-only file system have no SQLSTATE of their own, so they count as such an error
unless `lc_messages` is English.
)";

std::string section(const AnswerTable& table) {
    std::string text = &table == &connection_answers ? "\n## All database checks: connection, TLS and HTTP\n"
                                                     : "\n## `" + std::string(table.check) + "`\n";
    text += "\n| response | meaning | kind | reason |\n|---|---|---|---|\n";
    for (const KnownAnswer& a : table.answers) {
        text += "| `" + std::string(a.code) + "` | " + std::string(a.meaning) + " | " +
                std::string(to_string(a.speaks));
        if (a.role && a.speaks != Speaks::of_its_role)
            text += *a.role == Role::primary ? ", and is the primary" : ", and is a standby";
        text += " | `" + std::string(to_string(a.reason)) + "` |\n";
    }
    return text;
}

} // namespace

std::string answers_page() {
    std::string text(introduction);
    for (const AnswerTable* table : answer_tables()) text += section(*table);
    return text;
}

} // namespace fairway::probes
