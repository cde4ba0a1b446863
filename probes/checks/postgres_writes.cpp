#include "probes/checks/postgres_writes.hpp"

#include "probes/async/race.hpp"
#include "probes/checks/check.hpp"

#include <array>

namespace fairway::probes {

namespace {

constexpr Duration test_interval = 30s;
constexpr std::size_t most_servers = 4096;

// The first row extends the table's file at once (smgrextend). The rollback waits for no synchronous standby,
// and leaves no commit that a failover could lose.
constexpr const char* write_test = "BEGIN; SET LOCAL statement_timeout = '10s'; CREATE TEMPORARY TABLE "
                                   "fairway_write_test AS SELECT 1; ROLLBACK; SELECT 1";

/// An error that every writer would get. `words` distinguish it from others with the same SQLSTATE.
struct WriteFailure {
    std::string_view state, words, meaning;
};

// errcode_for_file_access() in elog.c gives EROFS the state of a missing privilege, and EDQUOT that of an
// internal error. The only limit (54000) that this statement can reach is the one of GetNewTransactionId().
constexpr std::array write_failures{
    WriteFailure{"53100", "", "its disk is full"},
    WriteFailure{"XX000", "uota exceeded", "its disk quota is exceeded"}, // musl has a capital letter
    WriteFailure{"58030", "", "a write has failed with an I/O error"},
    WriteFailure{"42501", "Read-only file system", "its file system is read-only"},
    WriteFailure{"54000", "", "it refuses writes to prevent a wraparound of transaction IDs"},
};

/// Empty if the error may concern only this session.
std::string failure_of_all_writers(const PgAnswer& answer) {
    for (const WriteFailure& known : write_failures)
        if (answer.state == known.state && answer.detail.find(known.words) != std::string::npos)
            return std::string(known.meaning);
    return {};
}

} // namespace

void WriteTests::Test::note(const std::optional<PgAnswer>& answer) {
    const bool repeats = inconclusive;
    const std::string failure = answer ? failure_of_all_writers(*answer) : "";
    inconclusive = !answer || (answer->reason != Reason::ok && failure.empty());
    if (!inconclusive) {
        result = {.failure = failure};
    } else if (!repeats) {
        if (answer) due = {}; // A server that is only slow has until the next regular test.
    } else if (!answer) {
        result.refusal = "it timed out";
        result.forbidden = false;
    } else {
        result.refusal = answer->detail.empty() ? reason_with_id(answer->reason) : printable(answer->detail);
        result.forbidden = answer->state.starts_with("42") || answer->state == "0A000";
        if (result.forbidden) result.failure.clear(); // Such a test could never end the failure.
    }
}

Task<WriteTests::Result> WriteTests::of(Loop& loop, PgQuestion session, Instant deadline) {
    const std::string server = session.address.to_string() + ' ' + session.dbname + ' ' + session.user;
    if (tests_.size() >= most_servers) tests_.clear();
    if (loop.now().mono < tests_[server].due || loop.now().mono >= deadline) co_return tests_[server].result;
    tests_[server].due = loop.now().mono + test_interval;
    session.sql = write_test;
    session.simpler.clear();
    Reason silence{};
    Task<PgAnswer> asking = ask(loop, std::move(session), silence);
    Task<std::optional<PgAnswer>> limited = with_deadline(loop, deadline, std::move(asking));
    const std::optional<PgAnswer> answer = co_await limited;
    tests_[server].note(answer);
    co_return tests_[server].result;
}

} // namespace fairway::probes
