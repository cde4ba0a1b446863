#include "probes/checks/postgres_writes.hpp"

#include "probes/async/race.hpp"
#include "probes/checks/check.hpp"

namespace fairway::probes {

namespace {

constexpr Duration test_interval = 30s;
constexpr std::size_t most_servers = 4096;

// The first row extends the table's file at once (smgrextend). The rollback waits for no synchronous standby,
// and leaves no commit that a failover could lose.
constexpr const char* write_test = "BEGIN; SET LOCAL statement_timeout = '10s'; CREATE TEMPORARY TABLE "
                                   "fairway_write_test AS SELECT 1; ROLLBACK; SELECT 1";

constexpr std::string_view disk_full = "53100", io_error = "58030";

} // namespace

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
    Result& result = tests_[server].result;
    if (!answer) co_return result;
    if (answer->reason == Reason::ok) result = {};
    else if (answer->state == disk_full) result = {.failure = "its disk is full"};
    else if (answer->state == io_error) result = {.failure = "a write has failed with an I/O error"};
    else if (answer->state.starts_with("42") || answer->state == "0A000")
        result = {.refusal = printable(answer->detail)};
    co_return result;
}

} // namespace fairway::probes
