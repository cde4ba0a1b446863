// mysql: who are you, how far, and does the cluster still stand? One session of two to five questions
// (manual: packaging/recipes/mysql.yaml, with the grants).
//
// All is asked by SHOW where there is one: a Galera node that is cut off still answers those. No system
// identifier is told: that of a cluster or a group ends where a replica of it, in another site, begins.
#include "probes/checks/answers.hpp"
#include "probes/checks/api.hpp"
#include "probes/checks/galera_progress.hpp"
#include "probes/checks/gtid.hpp"
#include "probes/checks/mysql_session.hpp"
#include "probes/checks/password.hpp"
#include "probes/checks/tools.hpp"
#include "probes/checks/waits.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <string_view>

namespace fairway::probes {

namespace {

// MySQL's "Server Error Message Reference"; MariaDB's "Error Codes" (perror tells both); beyond them states
// that the server shows in its variables.
constexpr std::array mysql_known{
    KnownAnswer{"1053", "the server is shutting down", Speaks::of_no_service, Reason::closed},
    KnownAnswer{"3168", "the server is not available yet", Speaks::of_no_service, Reason::starting},
    KnownAnswer{"3032", "the server is in offline mode", Speaks::of_no_service, Reason::reported_down},
    KnownAnswer{"offline_mode", "the same, as seen by an account that may still log in",
                Speaks::of_no_service, Reason::reported_down},
    KnownAnswer{"1047", "Galera: the node does not accept queries", Speaks::of_no_service, Reason::no_quorum},
    KnownAnswer{"wsrep_cluster_status", "Galera: the node is not in the primary component",
                Speaks::of_no_service, Reason::no_quorum},
    KnownAnswer{"wsrep_ready", "Galera: the node is not ready", Speaks::of_no_service, Reason::starting},
    KnownAnswer{"wsrep_reject_queries", "Galera: an operator has set the node to reject queries",
                Speaks::of_no_service, Reason::reported_down},
    KnownAnswer{"pxc_maint_mode", "Percona XtraDB Cluster: the node is in maintenance, or stopping",
                Speaks::of_no_service, Reason::reported_down},
    KnownAnswer{"MEMBER_STATE: no majority",
                "Group Replication: the member has lost the majority, or its group", Speaks::of_no_service,
                Reason::no_quorum},
    KnownAnswer{"MEMBER_STATE", "Group Replication: the member is not online yet", Speaks::of_no_service,
                Reason::starting},
    KnownAnswer{"2003", "MySQL Router cannot reach its server", Speaks::of_no_service, Reason::reported_down},
    KnownAnswer{"9001", "ProxySQL cannot reach its server", Speaks::of_no_service, Reason::reported_down},
    KnownAnswer{"9002", "ProxySQL: all attempts to connect to its server have failed", Speaks::of_no_service,
                Reason::reported_down},
    KnownAnswer{"9004", "ProxySQL has found its server offline", Speaks::of_no_service,
                Reason::reported_down},
    KnownAnswer{"1927: Lost connection to", "MaxScale has lost its server", Speaks::of_no_service,
                Reason::closed},
    KnownAnswer{"1815: Internal error: Session creation failed",
                "MaxScale has no server for the session, or lacks memory", Speaks::of_open_cause,
                Reason::not_admitted},
    KnownAnswer{"1045: Session creation failed", "the same, from an older MaxScale", Speaks::of_open_cause,
                Reason::not_admitted},
    KnownAnswer{"1040", "all connections are in use", Speaks::of_us, Reason::not_admitted},
    KnownAnswer{"1203", "the account has reached max_user_connections", Speaks::of_us, Reason::not_admitted},
    KnownAnswer{"1226", "the account has reached another resource limit", Speaks::of_us,
                Reason::not_admitted},
    KnownAnswer{"1129", "the host is blocked after connection errors; FLUSH HOSTS unblocks it", Speaks::of_us,
                Reason::not_admitted},
    KnownAnswer{"1130", "the host may not connect", Speaks::of_us, Reason::not_admitted},
    KnownAnswer{"1042", "the server cannot resolve the host's name", Speaks::of_us, Reason::not_admitted},
    KnownAnswer{"1045", "the account or its password is rejected", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"1698", "the account cannot log in with a password", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"1251", "the account requires another authentication method", Speaks::of_us,
                Reason::auth_failure},
    KnownAnswer{"1820", "the password must be changed first", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"1862", "the password has expired", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"3118", "the account is locked", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"4151", "the account is locked (MariaDB)", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"3955", "the account is locked after wrong passwords", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"4150", "the same (MariaDB)", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"3159", "the account must use TLS", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"1044", "the account may not use the database", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"1049", "the database does not exist", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"1142", "the account may not read a table", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"1227", "the account lacks a privilege", Speaks::of_us, Reason::auth_failure},
    KnownAnswer{"1927", "the session was killed; the next probe detects a shutdown", Speaks::of_us,
                Reason::closed},
};

constexpr const char* variables_question =
    "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('read_only', 'version', 'offline_mode', 'wsrep_on',"
    " 'wsrep_provider', 'wsrep_reject_queries', 'pxc_maint_mode', 'group_replication_group_name',"
    " 'server_uuid', 'server_id', 'log_bin', 'gtid_binlog_pos', 'gtid_slave_pos', 'gtid_mode',"
    " 'rpl_semi_sync_master_enabled', 'rpl_semi_sync_master_timeout', "
    "'rpl_semi_sync_master_wait_for_slave_count',"
    " 'rpl_semi_sync_source_enabled', 'rpl_semi_sync_source_timeout', "
    "'rpl_semi_sync_source_wait_for_replica_count')";
constexpr std::size_t longest_variable = 1023; // SHOW VARIABLES may have cut a longer value
constexpr const char* executed_question = "SELECT @@GLOBAL.gtid_executed";
constexpr const char* semi_sync_question = "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_%'";
constexpr const char* galera_question =
    "SHOW GLOBAL STATUS WHERE Variable_name IN ('wsrep_cluster_status', 'wsrep_ready', 'wsrep_local_state',"
    " 'wsrep_local_state_comment', 'wsrep_cluster_state_uuid', 'wsrep_last_committed',"
    " 'wsrep_local_recv_queue', 'wsrep_local_send_queue', 'wsrep_flow_control_active',"
    " 'wsrep_flow_control_requested', 'wsrep_flow_control_paused_ns')";
constexpr const char* group_question =
    "SELECT MEMBER_ID, MEMBER_STATE, MEMBER_ROLE FROM performance_schema.replication_group_members";

// MySQL 5.7 has no MEMBER_ROLE; there a status variable names the primary, or nobody where all members are.
constexpr const char* old_group_question =
    "SELECT MEMBER_ID, MEMBER_STATE,"
    " CASE (SELECT VARIABLE_VALUE FROM performance_schema.global_status"
    " WHERE VARIABLE_NAME = 'group_replication_primary_member')"
    " WHEN '' THEN 'PRIMARY' WHEN MEMBER_ID THEN 'PRIMARY' ELSE 'SECONDARY' END AS MEMBER_ROLE"
    " FROM performance_schema.replication_group_members";
constexpr unsigned er_bad_field = 1054;

// Of SHOW ... STATUS: MariaDB shows all connections only by this, MySQL since 8.0.22 only knows replicas.
constexpr const char* mariadb_replicas = "SHOW ALL SLAVES STATUS";
constexpr const char* mysql_replicas = "SHOW REPLICA STATUS";
constexpr const char* old_mysql_replicas = "SHOW SLAVE STATUS";
constexpr unsigned er_parse = 1064;

/// wsrep_local_state: a node that is not synced serves, but what it shows is old (2 donor, 3 joined), or does
/// not serve yet (1 joining).
constexpr std::string_view synced = "4";

using Settings = std::map<std::string, std::string, std::less<>>;

Settings settings_in(const MysqlAnswer& a) {
    Settings s;
    for (const auto& row : a.rows)
        if (row.size() == 2 && row[0]) s[*row[0]] = row[1].value_or("");
    return s;
}

std::string_view value(const Settings& s, std::string_view name) {
    const auto found = s.find(name);
    return found == s.end() ? std::string_view() : found->second;
}

/// A row by the names of its columns.
class Row {
  public:
    Row(const MysqlAnswer& a, std::size_t i) : columns_(a.columns), row_(a.rows[i]) {}
    /// Of the first of these columns that there is.
    std::optional<std::string> of(std::initializer_list<std::string_view> names) const {
        for (const std::string_view name : names)
            for (std::size_t i = 0; i < columns_.size(); ++i)
                if (columns_[i] == name) return row_[i];
        return std::nullopt;
    }
    std::string text(std::initializer_list<std::string_view> names) const { return of(names).value_or(""); }

  private:
    const std::vector<std::string>& columns_;
    const std::vector<std::optional<std::string>>& row_;
};

Finding of_answer(const MysqlAnswer& a) {
    if (a.code == 0) return by_connection(a.reason, a.detail);
    Finding found = by_table(mysql_answers, std::to_string(a.code) + ": " + a.detail, a.detail);
    if (found.reason == Reason::no_quorum) found.facts.quorum = false;
    return found;
}

/// The session has ended, or the server serves nobody.
bool is_fatal(const MysqlAnswer& a) {
    return a.reason != Reason::ok && (a.code == 0 || of_answer(a).outcome == Outcome::fail);
}

/// What is known by and by; `over` once nothing more is to be asked.
struct Said {
    Facts facts;
    std::optional<Finding> over;
    std::string weakness; ///< it serves, but: for people
    bool leads = false;   ///< its group
    /// By a state that the table has.
    void end(std::string_view state, std::string detail) {
        over = by_table(mysql_answers, state, std::move(detail), facts);
    }
};

/// Percona XtraDB Cluster has wsrep_on in the session only, so there the provider tells; whoever shows
/// neither is asked for the status variables. MariaDB has wsrep_on, and a provider that may be switched off
/// by it.
enum class Galera { no, yes, ask };
Galera is_galera(const Settings& s) {
    const std::string_view on = value(s, "wsrep_on"), provider = value(s, "wsrep_provider");
    if (!on.empty()) return on == "ON" ? Galera::yes : Galera::no;
    if (!provider.empty()) return provider == "none" ? Galera::no : Galera::yes;
    return value(s, "version").find("MariaDB") == std::string_view::npos ? Galera::ask : Galera::no;
}

void note_galera_progress(const Settings& status, const Look& at, Facts& facts) {
    const std::string target = at.spec.check->name + ' ' + at.address.to_string();
    const auto progress = galera_progress(status, at.tools.waits, target, at.loop().now().mono);
    facts.store = StoreFacts{.commits = progress};
    if (progress && progress->is_stalled())
        facts.cannot_commit = "writes wait, and wsrep_last_committed stands still";
}

/// wsrep_ready stays ON, and the node Synced, while an operator keeps clients away.
void hear_galera(const Settings& s, const Settings& variables, const Look& at, Said& said) {
    const std::string comment(value(s, "wsrep_local_state_comment"));
    said.facts.synchronous = true;
    said.facts.quorum = value(s, "wsrep_cluster_status") == "Primary";
    if (!*said.facts.quorum)
        return said.end("wsrep_cluster_status",
                        "Galera: the component is " + std::string(value(s, "wsrep_cluster_status")));
    if (value(s, "wsrep_ready") != "ON") return said.end("wsrep_ready", "Galera: not ready, " + comment);
    for (const std::string_view name : {"wsrep_reject_queries", "pxc_maint_mode"}) {
        const std::string_view mode = value(variables, name);
        if (!mode.empty() && mode != "NONE" && mode != "DISABLED")
            return said.end(name, "Galera: " + std::string(name) + " is " + std::string(mode));
    }
    if (value(s, "wsrep_local_state") != synced) said.weakness = "Galera: " + comment;
    note_galera_progress(s, at, said.facts);
}

/// Group Replication. A member of the smaller part sees the others as
/// UNREACHABLE. The primary of a replica cluster in a ClusterSet takes no writes: it is a standby, whose lag
/// is that of its channel. So is a new primary until it has applied what was under way.
void hear_group(const MysqlAnswer& members, const Settings& s, Said& said) {
    std::size_t reachable = 0;
    std::string state, role;
    for (std::size_t i = 0; i < members.rows.size(); ++i) {
        const Row row(members, i);
        reachable += row.text({"MEMBER_STATE"}) != "UNREACHABLE";
        if (row.text({"MEMBER_ID"}) != value(s, "server_uuid")) continue;
        state = row.text({"MEMBER_STATE"});
        role = row.text({"MEMBER_ROLE"});
    }
    if (state.empty() || state == "OFFLINE") return; // configured, and not started
    said.facts.quorum = 2 * reachable > members.rows.size() && state != "ERROR";
    if (!*said.facts.quorum)
        return said.end("MEMBER_STATE: no majority", "Group Replication: " + state + ", " +
                                                         std::to_string(reachable) + " of " +
                                                         std::to_string(members.rows.size()) + " reachable");
    if (state != "ONLINE") return said.end("MEMBER_STATE: " + state, "Group Replication: " + state);
    said.leads = role == "PRIMARY";
    said.facts.role = said.leads && said.facts.read_only == false ? Role::primary : Role::standby;
}

/// Facts::log of all positions that count every transaction. GTIDs have no name for a history.
constexpr const char* all_transactions = "gtid";

void set_position(Facts& facts, const GtidCounts& counts, std::string log = all_transactions) {
    facts.position = total(counts);
    facts.counts_transactions = true;
    facts.log = std::move(log);
}

/// A primary that also follows another server counts only its own transactions, because their growth tells
/// that it takes writes (policies/service/sites/divergence.cpp). Its replicas are comparable only if there
/// are no others.
void set_primary_position(Facts& facts, const std::optional<GtidCounts>& all,
                          const std::optional<GtidCounts>& own) {
    if (all && !facts.replicates.has_value()) set_position(facts, *all);
    else if (own && !own->empty())
        set_position(facts, *own,
                     all && total(*all) == total(*own) ? all_transactions : "writes of " + facts.server);
}

/// A promoted replica without log_slave_updates has what it received in gtid_slave_pos only.
void hear_mariadb_primary(const Settings& s, bool clustered, Facts& facts) {
    const std::string logged(value(s, "gtid_binlog_pos")), applied(value(s, "gtid_slave_pos"));
    const bool whole = !clustered && value(s, "log_bin") == "ON" && s.contains("gtid_binlog_pos") &&
                       std::max(logged.size(), applied.size()) < longest_variable;
    if (whole || facts.replicates.has_value())
        set_primary_position(facts, whole ? mariadb_counts(logged + ',' + applied) : std::nullopt,
                             mariadb_counts(logged, facts.server));
}

void hear_mariadb_replica(const Row& link, const Settings& s, Facts& facts) {
    const std::string mode = link.text({"Using_Gtid"});
    std::string held(value(s, "gtid_slave_pos"));
    if (mode.empty() || mode == "No" || held.size() >= longest_variable) return;
    // Once both threads have stopped, the next start discards the relay log.
    if (link.text({"Slave_IO_Running"}) != "No" || link.text({"Slave_SQL_Running"}) != "No")
        held += ',' + link.text({"Gtid_IO_Pos"});
    const auto all = mariadb_counts(held), own = mariadb_counts(held, facts.server);
    if (!all || !own) return;
    // Error 1236: the source does not have the replica's position. Transactions of its own count once the
    // source has accepted it. But a source ignores a domain that it does not know, and Current_Pos takes in
    // local writes.
    if (link.text({"Last_IO_Errno"}) == "1236") return;
    if (!own->empty() && (facts.upstream.empty() || (mode == "Current_Pos" && all->size() > 1))) return;
    set_position(facts, *all);
}

void hear_mysql_primary(const MysqlAnswer& executed, Facts& facts) {
    if (executed.rows.size() != 1 || executed.rows[0].size() != 1) return;
    const std::string set = executed.rows[0][0].value_or("");
    const auto all = mysql_counts(set);
    if (all) remember_holdings(facts.server, *all);
    set_primary_position(facts, all, mysql_counts(set, facts.server));
}

/// Without automatic positioning a replica may lack the GTIDs of the backup that it began with.
void hear_mysql_replica(const Row& link, Facts& facts) {
    if (link.text({"Auto_Position"}) != "1") return;
    const std::string received = link.text({"Retrieved_Gtid_Set"});
    const auto held = mysql_counts(link.text({"Executed_Gtid_Set"}) + ',' + received),
               retrieved = mysql_counts(received);
    if (!held || !retrieved) return;
    const auto shared = shared_with_source(*held, *retrieved, facts.server, facts.upstream);
    if (!shared) return;
    remember_holdings(facts.server, *shared);
    set_position(facts, *shared);
}

/// Whether a replica is connected to all of its sources, and which source it has if there is only one.
void hear_links(const MysqlAnswer& a, Facts& facts) {
    if (a.rows.empty()) facts.receives = false;
    for (std::size_t i = 0; i < a.rows.size(); ++i)
        if (const auto state = Row(a, i).of({"Slave_IO_Running", "Replica_IO_Running"}))
            facts.receives = facts.receives.value_or(true) && state == "Yes";
    if (a.rows.size() != 1) return;
    const std::string source = Row(a, 0).text({"Source_UUID", "Master_UUID", "Master_Server_Id"});
    if (source != "0") facts.upstream = printable(source); // 0: it has not connected yet
}

/// MySQL has a second plugin since 8.0.26, whose names say "source". Empty: neither is enabled.
std::string semi_sync_side(const Settings& s) {
    if (value(s, "rpl_semi_sync_source_enabled") == "ON") return "source";
    return value(s, "rpl_semi_sync_master_enabled") == "ON" ? "master" : "";
}

/// After its timeout the primary goes on without replicas, so their absence matters only with a long timeout.
void hear_semi_sync(const Settings& status, const Settings& s, const Look& at, Facts& facts) {
    constexpr std::uint64_t long_timeout = 60'000; // ms
    const std::string side = semi_sync_side(s);
    const auto shown = [&](const char* name) { return value(status, "Rpl_semi_sync_" + side + name); };
    const auto set_to = [&](const char* name) { return value(s, "rpl_semi_sync_" + side + name); };
    const auto count = [](std::string_view text) {
        std::uint64_t n = 0;
        std::from_chars(text.data(), text.data() + text.size(), n);
        return n;
    };
    facts.awaits_standby = shown("_status") == "ON";
    std::vector<std::string> waits; // one wait lasts until the number of acknowledged commits changes
    if (facts.awaits_standby && count(shown("_wait_sessions")) > 0) waits.emplace_back(shown("_yes_tx"));
    if (note_waits(at, waits) > longest_commit_wait)
        facts.cannot_commit = "commits wait for a semi-synchronous replica";
    const std::uint64_t connected = count(shown("_clients"));
    const std::uint64_t required = std::max<std::uint64_t>(
        1, count(set_to(side == "source" ? "_wait_for_replica_count" : "_wait_for_slave_count")));
    if (facts.awaits_standby && connected < required && count(set_to("_timeout")) >= long_timeout)
        facts.cannot_commit = std::to_string(connected) + " of " + std::to_string(required) +
                              " required semi-synchronous replicas are connected";
}

/// Whom a server follows, on every connection it has. A thread that stands makes its lag unknown. One that
/// takes writes itself is a primary, also if it follows another: of that the link is told, and its age.
void hear_replication(const MysqlAnswer& a, Said& said) {
    const bool writable = said.facts.read_only == false;
    if (writable) said.facts.role = Role::primary;
    else if (!a.rows.empty()) said.facts.role = Role::standby;
    if (!writable) hear_links(a, said.facts);
    if (a.rows.empty()) return;
    said.facts.synchronous = false; // a cluster that follows another is behind it

    std::uint64_t worst = 0;
    for (std::size_t i = 0; i < a.rows.size(); ++i) {
        const Row row(a, i);
        const auto behind = row.of({"Seconds_Behind_Master", "Seconds_Behind_Source"});
        std::uint64_t seconds = 0;
        if (behind &&
            std::from_chars(behind->data(), behind->data() + behind->size(), seconds).ec == std::errc()) {
            worst = std::max(worst, seconds);
            continue;
        }
        std::string why = row.text({"Last_SQL_Error"});
        const bool applies = row.text({"Slave_SQL_Running", "Replica_SQL_Running"}) == "Yes";
        if (!writable && !applies && !why.empty()) said.facts.cannot_apply = printable(why);
        if (why.empty()) why = row.text({"Last_IO_Error"});
        said.weakness = "replication from " + row.text({"Master_Host", "Source_Host"}) + " stands" +
                        (why.empty() ? "" : ": " + why);
    }
    const bool runs = said.weakness.empty();
    if (!writable && runs) said.facts.lag = std::chrono::seconds(worst);
    if (!writable) return;
    said.facts.replicates = runs;
    if (runs) said.facts.behind = std::chrono::seconds(worst);
    said.weakness.clear(); // it serves whole
}

/// What follows another cluster, beside the group's own channels. Only the group's primary runs such a
/// channel; its other members keep it ready. Without one, all there is was agreed on by the group.
void hear_group_channels(MysqlAnswer a, Said& said) {
    if (a.reason != Reason::ok) return; // 1227: the account may not see them
    std::size_t channel = 0;
    while (channel < a.columns.size() && a.columns[channel] != "Channel_Name") ++channel;
    std::erase_if(a.rows, [channel](const auto& row) {
        return channel < row.size() && row[channel].value_or("").starts_with("group_replication_");
    });
    said.facts.synchronous = a.rows.empty();
    if (said.leads && !a.rows.empty()) hear_replication(a, said);
}

Finding judge(Said said) {
    if (said.over) return std::move(*said.over);
    if (!said.weakness.empty()) return degraded(Reason::lag, said.weakness, std::move(said.facts));
    const char* what = !said.facts.role                   ? "read-only, has no replication source"
                       : said.facts.role == Role::primary ? "primary"
                                                          : "standby";
    return pass(what, std::move(said.facts));
}

/// The whole conversation; a session that it ends without is not gone on with.
Task<Finding> converse(MysqlSession& session, Look at) {
    Task<MysqlAnswer> about = session.ask(variables_question);
    const MysqlAnswer variables = co_await about;
    if (variables.reason != Reason::ok) co_return of_answer(variables);
    const Settings s = settings_in(variables);
    if (value(s, "read_only").empty()) co_return not_understood("no variable read_only");
    Said said;
    said.facts.read_only = value(s, "read_only") != "OFF";
    said.facts.server = printable(value(s, s.contains("server_uuid") ? "server_uuid" : "server_id"));

    if (value(s, "offline_mode") == "ON") {
        said.end("offline_mode", "in offline mode");
        co_return judge(std::move(said));
    }

    const bool group = !value(s, "group_replication_group_name").empty();
    const Galera galera = group ? Galera::no : is_galera(s);
    if (galera != Galera::no) {
        Task<MysqlAnswer> asking = session.ask(galera_question);
        const MysqlAnswer cluster = co_await asking;
        if (cluster.reason != Reason::ok && (galera == Galera::yes || cluster.code == 0))
            co_return of_answer(cluster);
        const Settings status = settings_in(cluster);
        const std::string_view component = value(status, "wsrep_cluster_status");
        if (galera == Galera::yes || (!component.empty() && component != "Disconnected"))
            hear_galera(status, s, at, said);
    }
    if (group) {
        Task<MysqlAnswer> asking = session.ask(group_question);
        MysqlAnswer members = co_await asking;
        if (members.code == er_bad_field) {
            Task<MysqlAnswer> again = session.ask(old_group_question);
            members = co_await again;
        }
        if (members.reason != Reason::ok) co_return of_answer(members);
        hear_group(members, s, said);
    }
    if (said.over || said.facts.role == Role::primary) co_return judge(std::move(said));

    const bool mariadb = value(s, "version").find("MariaDB") != std::string_view::npos;
    Task<MysqlAnswer> asking = session.ask(mariadb ? mariadb_replicas : mysql_replicas);
    MysqlAnswer replicas = co_await asking;
    if (replicas.code == er_parse) {
        Task<MysqlAnswer> again = session.ask(old_mysql_replicas);
        replicas = co_await again;
    }
    if (said.facts.role) { // of its group
        hear_group_channels(std::move(replicas), said);
        co_return judge(std::move(said));
    }
    if (replicas.reason != Reason::ok) co_return of_answer(replicas);
    hear_replication(replicas, said);

    const bool clustered = said.facts.quorum.has_value();
    const bool mysql_gtids = !mariadb && !clustered && value(s, "gtid_mode") == "ON";
    if (said.facts.role != Role::primary) {
        if (replicas.rows.size() != 1)
            co_return judge(std::move(said)); // several sources have no common position
        if (mariadb && !clustered) hear_mariadb_replica(Row(replicas, 0), s, said.facts);
        if (mysql_gtids) hear_mysql_replica(Row(replicas, 0), said.facts);
        co_return judge(std::move(said));
    }
    // If the server refuses one of these questions, only its facts are missing.
    if (mariadb) hear_mariadb_primary(s, clustered, said.facts);
    if (mysql_gtids) {
        Task<MysqlAnswer> reading = session.ask(executed_question);
        const MysqlAnswer executed = co_await reading;
        if (is_fatal(executed)) co_return of_answer(executed);
        hear_mysql_primary(executed, said.facts);
    }
    if (!semi_sync_side(s).empty()) {
        Task<MysqlAnswer> reading = session.ask(semi_sync_question);
        const MysqlAnswer status = co_await reading;
        if (is_fatal(status)) co_return of_answer(status);
        hear_semi_sync(settings_in(status), s, at, said.facts);
    }
    co_return judge(std::move(said));
}

/// A server that restarts forgets the account, and then demands the password.
void warn_of_cached_login(Finding& found) {
    if (found.outcome != Outcome::pass) return;
    found.reason = Reason::bad_response;
    found.detail = std::string("its account uses caching_sha2_password, so the login will fail after a "
                               "restart of the server: ") +
                   mysql_tls_advice;
}

} // namespace

constinit const AnswerTable mysql_answers{"mysql", mysql_known};

Task<Finding> look(const MysqlCheck& check, Look at) {
    std::optional<std::string> password = password_in(check.password_file);
    if (!password) co_return because(Reason::internal, "cannot read " + check.password_file);
    const Instant deadline = at.loop().now().mono + at.spec.check->timing.timeout * 3 / 4;
    MysqlSession session(check, std::move(*password), at);
    Task<MysqlAnswer> opening = session.open();
    const MysqlAnswer opened = co_await opening;
    if (opened.reason != Reason::ok) co_return of_answer(opened);
    Task<Finding> talking = converse(session, at);
    Finding found = co_await talking;
    if (at.spec.followed && found.outcome == Outcome::pass && found.facts.role == Role::primary) {
        Task<void> examining = at.tools.hung_commits.examine(session, at, deadline, found.facts);
        co_await examining;
    }
    if (session.rests_on_cache()) warn_of_cached_login(found);
    found = beside_certificate(std::move(found), session.certificate_ends(), TlsSettings{}, at.loop());
    if (found.outcome != Outcome::fail) session.leave();
    co_return found;
}

} // namespace fairway::probes
