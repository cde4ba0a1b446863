// postgres: who are you, and how far? One session, one round trip (L16; manual: recipes, PostgreSQL).
//
// A plain login role sees neither the WAL receiver of a standby nor waiting commits. pg_monitor adds them:
//   CREATE ROLE fairway LOGIN; GRANT pg_monitor TO fairway;
// Without it, or while nothing is received, the epoch of a standby is that of its last replayed checkpoint.
#include "probes/checks/answers.hpp"
#include "probes/checks/facts.hpp"
#include "probes/checks/password.hpp"
#include "probes/checks/tools.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <sstream>

namespace fairway::probes {

namespace {

// PostgreSQL's manual, appendix A, "Error Codes"; src/backend/utils/init/postinit.c and postmaster say when a
// session is refused. PgBouncer has 08P01 for nearly everything, so there its words count.
constexpr std::array postgres_known{
    KnownAnswer{"57P03", "the server is starting, stopping or recovering", Speaks::of_no_service,
                Reason::starting},
    KnownAnswer{"57P02", "a server process crashed, and all sessions are terminated", Speaks::of_no_service,
                Reason::closed},
    KnownAnswer{"58030", "the server cannot read or write its files", Speaks::of_no_service,
                Reason::reported_down},
    KnownAnswer{"58P01", "the server cannot find its files", Speaks::of_no_service, Reason::reported_down},
    KnownAnswer{"08P01: server login has been failing, cached error: the database system is",
                "PgBouncer: its server is starting, stopping or recovering", Speaks::of_no_service,
                Reason::starting},
    KnownAnswer{"08P01: server login has been failing, cached error: connect failed",
                "PgBouncer cannot reach its server", Speaks::of_no_service, Reason::reported_down},
    KnownAnswer{"08P01: server login has been failing, cached error: connect timeout",
                "PgBouncer: the connection to its server timed out", Speaks::of_no_service,
                Reason::reported_down},
    KnownAnswer{"08P01: server login has been failing, cached error: server conn crashed",
                "PgBouncer: its server closes new connections", Speaks::of_no_service, Reason::reported_down},
    KnownAnswer{"08P01: server login has been failing, cached error: server DNS lookup failed",
                "PgBouncer cannot resolve the name of its server", Speaks::of_open_cause,
                Reason::not_admitted},
    KnownAnswer{"08P01: server login has been failing, try again later",
                "an older PgBouncer, such as 1.18: its server is down, or rejects the login",
                Speaks::of_open_cause, Reason::not_admitted},
    KnownAnswer{"08P01: pgbouncer cannot connect to server",
                "a still older PgBouncer cannot reach its server", Speaks::of_no_service,
                Reason::reported_down},
    KnownAnswer{"08P01: the database system is",
                "PgBouncer relays that its server is starting, stopping or recovering", Speaks::of_no_service,
                Reason::starting},
    KnownAnswer{"08P01: client_login_timeout (server down)",
                "PgBouncer has not reached its server since it started", Speaks::of_no_service,
                Reason::reported_down},
    KnownAnswer{"08P01: server conn crashed", "PgBouncer has lost the connection to its server",
                Speaks::of_no_service, Reason::closed},
    KnownAnswer{"08P01: query_wait_timeout", "PgBouncer: its server is down, or the pool is exhausted",
                Speaks::of_open_cause, Reason::not_admitted},
    KnownAnswer{"08P01", "PgBouncer rejects the account, or has no connection left", Speaks::of_us,
                Reason::not_admitted},
    KnownAnswer{"53*", "all connections are in use, or there is no memory for another", Speaks::of_us,
                Reason::not_admitted},
    KnownAnswer{"28*", "the account, its password or the host is rejected (pg_hba.conf)", Speaks::of_us,
                Reason::auth_failure},
    KnownAnswer{"42501", "the account lacks a privilege", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"3D000", "the database does not exist", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"55000", "the database does not accept connections", Speaks::of_us, Reason::not_admitted},
    KnownAnswer{"57P01", "an administrator terminated the session; the next probe detects a shutdown",
                Speaks::of_us, Reason::closed},
    KnownAnswer{"57P05", "the session was idle for too long", Speaks::of_us, Reason::closed},
    KnownAnswer{"57014", "the query exceeded the account's statement_timeout", Speaks::of_us,
                Reason::not_admitted},
};

// A primary's timeline is in the name of its current WAL file; the control file lags after a promotion. The
// receive position falls back behind what was replayed while the receiver starts anew, hence greatest().
// latest_end_lsn is the end of the WAL as the sender's last message told it (walreceiver.c,
// ProcessWalSndrMessage), whatever the manual calls it. PostgreSQL 10 has no sender_host, and names
// the sender in conninfo only. Sessions and senders are read by functions, because some sites revoke the
// views. The settings are those of replay_limit_names; max_wal_senders is one of them since PostgreSQL 12.
// Patroni passes cluster_name on the command line (CMDLINE_OPTIONS in patroni/postgresql/config.py).
constexpr const char* question =
    "SELECT r, current_setting('transaction_read_only'),"
    " (SELECT system_identifier FROM pg_control_system()),"
    " CASE WHEN NOT r THEN substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8) END,"
    " CASE WHEN r THEN coalesce(w.received_tli,"
    "   (SELECT greatest(c.timeline_id, m.min_recovery_end_timeline)"
    "    FROM pg_control_checkpoint() c, pg_control_recovery() m)) END,"
    " pg_wal_lsn_diff(CASE WHEN r THEN greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())"
    "   ELSE pg_current_wal_lsn() END, '0/0'),"
    " pg_wal_lsn_diff(w.latest_end_lsn, '0/0'),"
    " extract(epoch FROM clock_timestamp() - w.last_msg_receipt_time),"
    " CASE WHEN r THEN w.pid IS NOT NULL AND w.status = 'streaming' END,"
    " coalesce(to_json(w) ->> 'sender_host', substring(w.conninfo FROM '(?:^| )host=([^ ,]+)(?: |$)')),"
    " coalesce(to_json(w) ->> 'sender_port', substring(w.conninfo FROM '(?:^| )port=([0-9]+)(?: |$)')),"
    " current_setting('synchronous_standby_names'), current_setting('synchronous_commit'),"
    " (SELECT CASE WHEN count(*) = count(sync_state)"
    "   THEN count(*) FILTER (WHERE sync_state IN ('sync', 'quorum')) END FROM pg_stat_get_wal_senders()),"
    " CASE WHEN NOT r AND current_setting('synchronous_standby_names') <> '' THEN array_to_string(ARRAY("
    "   SELECT pid || '@' || extract(epoch FROM query_start) FROM pg_stat_get_activity(NULL)"
    "   WHERE wait_event = 'SyncRep' ORDER BY query_start LIMIT 16), ' ') END,"
    " CASE WHEN r THEN pg_wal_lsn_diff(pg_last_wal_replay_lsn(), '0/0') END,"
    " concat_ws(' ', current_setting('max_connections'), current_setting('max_worker_processes'),"
    "   CASE WHEN current_setting('server_version_num')::int < 120000 THEN '0' ELSE "
    "current_setting('max_wal_senders') END,"
    "   current_setting('max_prepared_transactions'), current_setting('max_locks_per_transaction')),"
    " (SELECT count(*) FROM pg_stat_get_wal_senders()),"
    " CASE WHEN NOT r AND current_setting('synchronous_standby_names') <> '' THEN"
    "   (SELECT source = 'command line' FROM pg_show_all_settings() WHERE name = 'cluster_name') END"
    " FROM pg_is_in_recovery() r LEFT JOIN pg_stat_wal_receiver w ON r";

// Amazon Aurora has no WAL functions: a writer refuses them (55000) unless wal_level is logical, a reader
// always (0A000).
constexpr const char* simpler_question =
    "SELECT r, current_setting('transaction_read_only'), NULL, NULL, NULL, NULL, NULL, NULL"
    " FROM pg_is_in_recovery() r";
enum Column : std::size_t {
    in_recovery,
    read_only,
    system_id,
    timeline_hex,
    timeline_received,
    position,
    told_position,
    told_ago,
    simpler_columns,
    streaming = simpler_columns,
    sender_host,
    sender_port,
    standby_names,
    commit_level,
    confirming_standbys,
    waiting_commits,
    replayed_position,
    replay_limits,
    wal_senders,
    run_by_patroni,
    columns
};

using Columns = std::vector<std::optional<std::string>>;

std::optional<std::uint64_t> number(const std::optional<std::string>& text, int base = 10) {
    std::uint64_t n = 0;
    if (!text || std::from_chars(text->data(), text->data() + text->size(), n, base).ec != std::errc())
        return std::nullopt;
    return n;
}

std::optional<Duration> seconds(const std::optional<std::string>& text) {
    std::optional<Duration> d;
    return text && read_lag(*text, 1, d) ? d : std::nullopt;
}

std::optional<ReplayLimits> limits_in(const std::optional<std::string>& text) {
    ReplayLimits limits{};
    std::istringstream list(text.value_or(""));
    for (std::uint32_t& limit : limits) list >> limit;
    return list.fail() ? std::nullopt : std::optional(limits);
}

Facts facts_of(const Columns& row) {
    Facts f;
    f.role = row[in_recovery] == "t" ? Role::standby : Role::primary;
    f.read_only = row[read_only] == "on";
    f.system = row[system_id].value_or("");
    f.epoch = f.role == Role::primary ? number(row[timeline_hex], 16) : number(row[timeline_received]);
    f.position = number(row[position]);
    f.applied = number(row[replayed_position]);
    f.limits = limits_in(row[replay_limits]);
    f.told_position = number(row[told_position]);
    f.told_ago = seconds(row[told_ago]);
    if (row[streaming]) f.receives = row[streaming] == "t";
    if (row[sender_host] && row[sender_port])
        f.upstream = host_and_port(*row[sender_host], *row[sender_port]);
    f.awaits_standby = f.role == Role::primary && !row[standby_names].value_or("").empty();
    return f;
}

/// Of synchronous_standby_names: "ANY 2 (a, b, c)", "FIRST 2 (a, b)" and "2 (a, b)" name a number, and a
/// plain list means one.
std::uint64_t standbys_required(const std::string& names) {
    const std::size_t list = names.find_first_of("(\"");
    if (list == names.npos || names[list] != '(') return 1;
    const std::size_t digit = names.find_first_of("0123456789");
    return digit < list ? number(names.substr(digit)).value_or(1) : 1;
}

bool commits_wait(const Columns& row) { return row[commit_level] != "off" && row[commit_level] != "local"; }

/// No standby is connected or listed that could confirm a commit in place of another one. Patroni removes a
/// lost standby from the list.
bool awaits_all_standbys(const Columns& row) {
    const std::string names = row[standby_names].value_or("");
    const std::uint64_t required = standbys_required(names);
    const auto listed = static_cast<std::uint64_t>(std::ranges::count(names, ',')) + 1;
    return row[run_by_patroni] == "f" && commits_wait(row) && listed <= required &&
           number(row[confirming_standbys]) == required && number(row[wal_senders]) == required;
}

/// Empty if nothing shows that commits are stuck. The start of a statement does not tell how long its commit
/// has waited, so the probes measure that.
std::string why_no_commit(const Columns& row, const Facts& facts, const Look& at) {
    std::vector<std::string> commits;
    std::istringstream list(row[waiting_commits].value_or(""));
    for (std::string commit; list >> commit;) commits.push_back(commit);
    const Duration waited = note_waits(at, commits);
    if (!facts.awaits_standby || facts.read_only == true) return {};
    const auto connected = number(row[confirming_standbys]);
    const std::uint64_t required = standbys_required(*row[standby_names]);
    if (connected && *connected < required && commits_wait(row))
        return std::to_string(*connected) + " of " + std::to_string(required) +
               " required synchronous standbys are connected";
    return waited > longest_commit_wait ? "commits wait for a synchronous standby" : "";
}

std::string sslmode(PostgresCheck::Tls tls) {
    static constexpr std::array<const char*, 5> words{"disable", "prefer", "require", "verify-ca",
                                                      "verify-full"};
    return words[static_cast<std::size_t>(tls)];
}

std::string name_of(const ProbeSpec& spec) {
    const std::string* name = std::get_if<std::string>(&spec.target);
    return name ? *name : spec.sni;
}

/// A backend that waits for a lock does not notice that its client has gone, so each probe would occupy one
/// more connection. The limit is beyond the longest extension of the probe's timeout, and one that the
/// account has stays.
std::string with_time_limit(const char* sql, const Look& at) {
    const auto limit = (3 * at.spec.check->timing.timeout + 1s) / 1ms;
    return "SELECT set_config('statement_timeout', '" + std::to_string(limit) +
           "', true) WHERE current_setting('statement_timeout') = '0'; " + sql;
}

/// Nullopt: the password cannot be read.
std::optional<PgQuestion> question_of(const PostgresCheck& check, const Look& at) {
    std::optional<std::string> password = password_in(check.password_file);
    if (!password) return std::nullopt;
    PgQuestion q;
    q.address = at.address;
    q.host = name_of(at.spec);
    q.user = check.user;
    q.dbname = check.dbname;
    q.password = std::move(*password);
    q.sslmode = sslmode(check.tls);
    q.ca_file = check.ca_file;
    q.sql = with_time_limit(question, at);
    q.simpler = simpler_question;
    return q;
}

/// Whom this thread asks the simpler question at once, and until when: such a server logs each refusal.
constexpr Duration asked_less_for = 10min;
thread_local std::map<std::string, Instant> asked_less;

bool is_asked_less(const Look& at) {
    const auto found = asked_less.find(at.address.to_string());
    if (found == asked_less.end()) return false;
    if (at.loop().now().mono < found->second) return true;
    asked_less.erase(found);
    return false;
}

/// By the SQLSTATE if the server told one, with its text behind where that is in English.
Finding problem_of(const PgAnswer& a) {
    if (a.state.empty()) return by_connection(a.reason, a.detail);
    const bool told = a.detail.starts_with(a.state);
    Finding found = by_table(postgres_answers, told ? a.detail : a.state, a.detail);
    found.facts.stopping = a.detail.find("the database system is shutting down") != std::string::npos;
    return found;
}

} // namespace

constinit const AnswerTable postgres_answers{"postgres", postgres_known};

Task<Finding> look(const PostgresCheck& check, Look at) {
    std::optional<PgQuestion> q = question_of(check, at);
    if (!q) co_return because(Reason::internal, "cannot read " + check.password_file);
    const Instant deadline = at.loop().now().mono + at.spec.check->timing.timeout * 3 / 4;
    if (is_asked_less(at)) q->sql = simpler_question;
    Task<PgAnswer> asking = ask(at.loop(), *q, at.silence);
    PgAnswer answer = co_await asking;

    if (answer.reason != Reason::ok) co_return problem_of(answer);
    if (answer.row.size() == simpler_columns) answer.row.resize(columns);
    if (answer.row.size() != columns) co_return not_understood("an answer of another shape");
    if (answer.simpler) asked_less[at.address.to_string()] = at.loop().now().mono + asked_less_for;
    Facts facts = facts_of(answer.row);
    facts.awaits_all = facts.awaits_standby && awaits_all_standbys(answer.row);
    if (facts.role == Role::primary)
        facts.standbys = static_cast<unsigned>(number(answer.row[wal_senders]).value_or(0));
    facts.cannot_commit = why_no_commit(answer.row, facts, at);
    WriteTests::Result writes;
    if (check.write_test.value_or(at.spec.followed) && facts.role == Role::primary &&
        facts.read_only == false) {
        Task<WriteTests::Result> testing = at.tools.write_tests.of(at.loop(), std::move(*q), deadline);
        writes = co_await testing;
    }
    if (writes.forbidden && !check.write_test.has_value()) {
        facts.commits_untested = true;
        writes = {};
    }
    if (!writes.failure.empty()) facts.cannot_commit = writes.failure;
    const std::string role = facts.role == Role::primary ? "primary" : "standby";
    Finding found = pass(writes.refusal.empty() ? role : "the write test is refused: " + writes.refusal,
                         std::move(facts));
    if (!writes.refusal.empty()) found.reason = Reason::bad_response;
    co_return beside_certificate(std::move(found), answer.certificate_ends, TlsSettings{}, at.loop());
}

Task<void> hold(const PostgresCheck& check, Look at) {
    std::optional<PgQuestion> q = question_of(check, at);
    if (!q) co_return;
    Task<void> holding = hold_session(at.loop(), std::move(*q), at.spec.check->timing.timeout);
    co_await holding;
}

} // namespace fairway::probes
