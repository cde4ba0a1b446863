#include "probes/checks/mysql_commits.hpp"

#include "config/text.hpp"
#include "probes/async/race.hpp"

#include <algorithm>
#include <array>
#include <string_view>

namespace fairway::probes {

namespace {

/// The list has a row for each connection, which is too much for each probe.
constexpr Duration list_interval = 10s;
/// The server counts each denied query as an error.
constexpr Duration forbidden_interval = 1min;
constexpr std::size_t most_listed_servers = 4096;

// Without PROCESS the list silently omits other accounts, whereas this small table is denied.
constexpr const char* privilege_query = "SELECT 1 FROM information_schema.INNODB_CMP LIMIT 1";
constexpr unsigned er_specific_access_denied = 1227;

// information_schema.PROCESSLIST needs a temporary table on disk, and fails when that is full.
constexpr const char* list_query = "SHOW PROCESSLIST";
enum ProcessColumn : std::size_t { process_id = 0, process_time = 5, process_state = 6, process_info = 7 };

using ProcessRow = std::vector<std::optional<std::string>>;

bool is_committing(const ProcessRow& row) {
    // The first two are MariaDB's, and the others MySQL's.
    constexpr std::array<std::string_view, 5> states{"commit", "waiting for someone to free space",
                                                     "waiting for handler commit", "waiting for disk space",
                                                     "query end"};
    if (row.size() <= process_info || !row[process_info]) return false; // it runs no statement
    const std::string state = lower_case(row[process_state].value_or(""));
    return std::ranges::count(states, state) > 0 ||
           (state == "starting" && lower_case(*row[process_info]) == "commit"); // MySQL 5.7
}

Task<MysqlAnswer> list_processes(MysqlSession& session) {
    Task<MysqlAnswer> trying = session.ask(privilege_query);
    MysqlAnswer tried = co_await trying;
    if (tried.reason != Reason::ok) co_return tried;
    Task<MysqlAnswer> listing = session.ask(list_query);
    MysqlAnswer processes = co_await listing;
    co_return processes;
}

} // namespace

/// A commit hangs if two lists show it, and no other was logged between them. `Time` is the age of the
/// statement: it tells that both lists show the same one, but not how long its commit has taken.
void HungCommits::Server::note(const MysqlAnswer& processes, std::optional<std::uint64_t> position_now) {
    std::set<std::string> sessions;
    hangs = false;
    for (const ProcessRow& row : processes.rows) {
        if (!is_committing(row)) continue;
        const std::string id = row[process_id].value_or("");
        const Duration age = 1s * exact_integer<unsigned>(row[process_time].value_or("")).value_or(0);
        hangs |= committing.contains(id) && age >= list_interval - 1s && position == position_now;
        sessions.insert(id);
    }
    committing = std::move(sessions);
    position = position_now;
    forbidden = false;
}

Task<void> HungCommits::examine(MysqlSession& session, Look at, Instant deadline, Facts& facts) {
    const std::string name = at.address.to_string() + ' ' + std::get<MysqlCheck>(at.spec.check->kind).user;
    const Instant now = at.loop().now().mono;
    if (servers_.size() >= most_listed_servers) servers_.clear();
    if (servers_[name].due <= now && now < deadline) {
        servers_[name].due = now + list_interval;
        Task<std::optional<MysqlAnswer>> listing =
            with_deadline(at.loop(), deadline, list_processes(session));
        const std::optional<MysqlAnswer> answer = co_await listing;
        if (answer && answer->reason == Reason::ok) servers_[name].note(*answer, facts.position);
        else if (answer && answer->code == er_specific_access_denied)
            servers_[name] = {.due = now + forbidden_interval, .forbidden = true};
    }
    Server& server = servers_[name];
    if (server.position != facts.position) server.hangs = false;
    facts.commits_untested = server.forbidden;
    if (server.hangs && facts.cannot_commit.empty()) facts.cannot_commit = "commits hang, as on a full disk";
}

} // namespace fairway::probes
