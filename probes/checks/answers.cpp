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
    KnownAnswer{"refused", "nothing listens at the port", Speaks::of_no_answer, Reason::refused},
    KnownAnswer{"unreachable", "a router says that the host cannot be reached", Speaks::of_no_answer,
                Reason::unreachable},
    KnownAnswer{"timeout_connect", "silence: no connection comes about", Speaks::of_no_answer,
                Reason::timeout_connect},
    KnownAnswer{"timeout_tls", "silence within the TLS handshake", Speaks::of_no_answer, Reason::timeout_tls},
    KnownAnswer{"timeout_first_byte", "silence instead of an answer", Speaks::of_no_answer,
                Reason::timeout_first_byte},
    KnownAnswer{"timeout_body", "silence in the middle of an answer", Speaks::of_no_answer,
                Reason::timeout_body},
    KnownAnswer{"reset", "the connection is broken off: a server that dies, or a proxy without its server",
                Speaks::of_no_service, Reason::reset},
    KnownAnswer{"closed", "the connection ends without an answer, for the same causes", Speaks::of_no_service,
                Reason::closed},
    KnownAnswer{"bad_certificate", "the certificate is not trusted", Speaks::of_us, Reason::bad_certificate},
    KnownAnswer{"expired_certificate", "the certificate has ended, and nothing else can be verified of it",
                Speaks::of_us, Reason::expired_certificate},
    KnownAnswer{"wrong_name", "the certificate has another name", Speaks::of_us, Reason::wrong_name},
    KnownAnswer{"tls_failure", "no TLS session is agreed on, or the server refuses our certificate",
                Speaks::of_us, Reason::tls_failure},
    KnownAnswer{"bad_response", "an answer in another protocol", Speaks::of_us, Reason::bad_response},
    KnownAnswer{"oversize_body", "a longer answer than is read", Speaks::of_us, Reason::oversize_body},
    KnownAnswer{"HTTP 401", "the API wants a login, or another one", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"HTTP 403", "the API refuses this account or host", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"HTTP 407", "a proxy on the way wants a login", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"HTTP 429", "the API is asked too often", Speaks::of_us, Reason::not_admitted},
    KnownAnswer{"HTTP 502", "a proxy has no answer of its server", Speaks::of_no_service,
                Reason::wrong_status},
    KnownAnswer{"HTTP 503", "a proxy has no server", Speaks::of_no_service, Reason::wrong_status},
    KnownAnswer{"HTTP 504", "a proxy's server is silent", Speaks::of_no_service, Reason::wrong_status},
    KnownAnswer{"HTTP", "any other status that the product does not give here", Speaks::of_us,
                Reason::wrong_status},
};

} // namespace

constinit const AnswerTable connection_answers{"every stateful check", connection};

std::string_view to_string(Speaks s) {
    static constexpr std::array<std::string_view, 5> words{"it names its role", "it serves nobody",
                                                           "nothing answers", "it speaks about us",
                                                           "the cause is open"};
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
    R"(# What the answers of a database mean

A check of a database asks one question: which role has this server, and does it serve? Each answer is of one of five kinds.

| kind | what follows |
|---|---|
| it names its role | The role counts: a service that follows the primary goes where it is. |
| it serves nobody | The check fails. After `fall` such answers the server is down. It may name its role on the way. |
| nothing answers | The check fails. Silence is examined first: the fault may be in Fairway's own network. |
| it speaks about us | The result is `unknown`: the last role and the last verdict stay, nothing is fenced or promoted, and an alarm quotes the answer. |
| the cause is open | A proxy or a login fails, and the text does not say whether the database is absent. While the application's check fails too, the answer counts as a failure of the database. Otherwise it speaks about us. |

The tables below list what each type of check knows. An answer that is not in the table of its check speaks about us, too.
The reason is the word in the log, in `fairwayctl` and in metrics.

Two results are *inconclusive failures*: an HTTP status that speaks about us, if the `http` or `https` check names its `status`; and the
program of an `exec` check that is killed by a signal, unless the kernel killed it for lack of memory. After `fall` of them the target is
ineligible. They start no hook and end no claim to be the primary: a service with hooks needs approval to leave the datacenter.

## A primary that cannot commit

A primary can pass its check and still complete no write. Probes never write, so Fairway knows only what a server shows to a reader.

| check | reported | not observable |
|---|---|---|
| `postgres` | Read-only mode. Fewer synchronous standbys are connected than `synchronous_standby_names` requires. A commit has waited for a standby for more than 5 s. The last two need `pg_monitor`. | A full data disk. (A full WAL disk stops the server.) Read-only mode that is set only for the application's role or database. |
| `patroni` | Nothing. Patroni's API does not show it: add a `postgres` check. | Waiting commits, read-only mode, a full disk. |
| `mysql` | Read-only mode. With semi-synchronous replication: commits wait and none was acknowledged for more than 5 s, or too few replicas are connected and the timeout is a minute or more. | A full disk. A global read lock. |
| `redis` | `MISCONF`, which includes a full disk. No replica satisfies `min-replicas-to-write`. `maxmemory` is reached with the policy `noeviction`. | Some replicas satisfy `min-replicas-to-write`, but too few. A `volatile-*` policy has no key left to evict. `CLIENT PAUSE WRITE`. |

A wait is measured from the first probe that sees it.
)";

std::string section(const AnswerTable& table) {
    std::string text = &table == &connection_answers
                           ? "\n## Every check of a database: connection, TLS and HTTP\n"
                           : "\n## `" + std::string(table.check) + "`\n";
    text += "\n| answer | meaning | kind | reason |\n|---|---|---|---|\n";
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
