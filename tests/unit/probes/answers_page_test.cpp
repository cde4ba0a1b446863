// Generates docs/answers.md from the tables of the checks.
#include "probes/checks/answers.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <fstream>
#include <sstream>

using namespace fairway;
using namespace fairway::probes;

namespace {

constexpr std::string_view answers_introduction =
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

std::string answers_section(const AnswerTable& table) {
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

std::string answers_page() {
    std::string text(answers_introduction);
    for (const AnswerTable* table : answer_tables()) text += answers_section(*table);
    return text;
}

} // namespace

TEST_CASE("docs/answers.md is what the tables say") {
    if (std::getenv("FAIRWAY_WRITE_ANSWERS")) std::ofstream(ANSWERS_PAGE) << answers_page();
    std::stringstream page;
    page << std::ifstream(ANSWERS_PAGE).rdbuf();
    INFO("FAIRWAY_WRITE_ANSWERS=1 probes_test -tc='docs*' writes it anew");
    CHECK((page.str() == answers_page()));
}
