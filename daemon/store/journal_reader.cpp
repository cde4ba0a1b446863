#include "daemon/store/journal_reader.hpp"

#include "daemon/json/migrations.hpp"
#include "daemon/store/journal_db.hpp"

namespace fairway::daemon {

namespace {

WallTime wall(std::int64_t ms) { return WallTime(std::chrono::milliseconds(ms)); }

constexpr std::string_view all_columns =
    "SELECT seq,kind,transition,at,what,service,datacenter,who,origin,record,result,answered FROM ";

std::string table_of(const JournalQuery& q) {
    return q.kind && is_evidence(*q.kind) ? "evidence" : "entries";
}

/// The conditions there are, each with its number as parameter: what is not asked is not compared, so that
/// the database finds its index.
/// `after` asks for the entries behind that number, the oldest first.
std::string select(const JournalQuery& q, std::optional<std::int64_t> after = {}) {
    std::string sql = std::string(all_columns) + table_of(q) +
                      (after ? " NOT INDEXED WHERE seq > " + std::to_string(*after) + " AND" : " WHERE") +
                      " seq < ?1";
    if (q.notable)
        sql += after ? " AND " + std::string(journal_rank_sql) + " > 0"
                     : " AND seq IN (SELECT seq FROM entries WHERE " + std::string(journal_rank_sql) +
                           " IN (1, 2) AND at >= coalesce(?2, 0))";
    if (q.since) sql += " AND at >= ?2";
    if (q.until) sql += " AND at < ?3";
    if (!q.service.empty()) sql += " AND service IN (?4, ?4 || ' A', ?4 || ' AAAA')"; // and its halves
    if (!q.datacenter.empty()) sql += " AND datacenter = ?5";
    if (q.kind) sql += " AND kind = ?6";
    if (!q.what.empty()) sql += " AND what = ?7";
    if (q.newest_per_service)
        sql += " AND seq IN (SELECT max(seq) FROM " + table_of(q) + " WHERE what = ?7 GROUP BY service)";
    return sql + (after ? " ORDER BY seq" : " ORDER BY seq DESC") + " LIMIT ?8";
}

void bind(Statement& s, const JournalQuery& q) {
    s.bind(1, q.before > 0 ? q.before : INT64_MAX);
    if (q.since) s.bind(2, q.since->time_since_epoch().count());
    if (q.until) s.bind(3, q.until->time_since_epoch().count());
    if (!q.service.empty()) s.bind(4, q.service);
    if (!q.datacenter.empty()) s.bind(5, q.datacenter);
    if (q.kind) s.bind(6, static_cast<std::int64_t>(*q.kind));
    if (!q.what.empty()) s.bind(7, q.what);
    s.bind(8, q.limit);
}

JournalLine line(const Statement& s) {
    JournalLine l;
    l.number = s.number(0);
    l.entry = {.kind = static_cast<JournalEntry::Kind>(s.number(1)),
               .transition = static_cast<std::uint64_t>(s.number(2)),
               .at = wall(s.number(3)),
               .what = s.text(4),
               .service = s.text(5),
               .datacenter = s.text(6),
               .who = s.text(7),
               .from = s.text(8),
               .record = migrated(StoredKind::journal_entry, s.text(9)),
               .result = migrated(StoredKind::journal_entry, s.text(10))};
    if (const auto at = s.number(11)) l.answered = wall(at); // NULL reads as 0
    return l;
}

struct Returned {
    std::binary_semaphore& turn;
    ~Returned() { turn.release(); }
};

} // namespace

JournalReader::JournalReader(std::filesystem::path file, View view) : file_(std::move(file)), view_(view) {}
JournalReader::~JournalReader() = default;

void JournalReader::with_database(const std::function<void(Database&)>& use) {
    if (!free_.try_acquire_for(patience)) throw std::runtime_error("other queries are running. Try again");
    const Returned turn{free_};
    try {
        if (!db_) {
            db_ = std::make_unique<Database>(Database::as_it_lies(file_));
            if (view_ == View::snapshot) db_->run("BEGIN"); // ends when the connection closes
        }
        db_->give_up_after(patience);
        use(*db_);
        if (db_->is_immutable()) db_.reset();
    } catch (const SqliteError&) {
        db_.reset();
        throw;
    }
}

std::vector<JournalLine> JournalReader::read(const JournalQuery& query) {
    std::vector<JournalLine> lines;
    with_database([&](Database& db) {
        Statement s(db, select(query));
        bind(s, query);
        while (s.step()) lines.push_back(line(s));
    });
    return lines;
}

void JournalReader::scan(const JournalQuery& query, const std::function<void(JournalLine&&)>& visit) {
    JournalQuery page = query;
    std::int64_t after = 0;
    with_database([&](Database& db) {
        Statement range(db,
                        "SELECT min(seq), max(seq) FROM " + table_of(query) + " WHERE at >= ?1 AND at < ?2");
        range.bind(1, query.since ? query.since->time_since_epoch().count() : INT64_MIN)
            .bind(2, query.until ? query.until->time_since_epoch().count() : INT64_MAX)
            .step();
        after = range.number(0) - 1;
        page.before = range.number(1) + 1;
    });
    visit_pages(page, after, visit);
}

void JournalReader::follow(const JournalQuery& query, std::int64_t& after,
                           const std::function<void(JournalLine&&)>& visit) {
    JournalQuery page{.kind = query.kind, .what = query.what, .notable = query.notable};
    std::int64_t newest = 0;
    with_database([&](Database& db) { newest = db.number("SELECT max(seq) FROM " + table_of(query)); });
    // Each range is read within the time limit of one query, even if nothing in it matches.
    constexpr std::int64_t range = 20'000;
    while (after < newest) {
        with_database([&](Database& db) {
            Statement next(db, "SELECT min(seq) FROM " + table_of(query) + " WHERE seq > ?1");
            next.bind(1, after).step();
            page.before = std::min(std::max(next.number(0), after + 1) + range, newest + 1);
        });
        visit_pages(page, after, visit);
        after = page.before - 1;
    }
}

std::vector<JournalLine> JournalReader::oldest(const JournalQuery& query,
                                               const std::function<bool(const JournalEntry&)>& wanted) {
    constexpr std::int64_t most_searched = 20'000;
    std::vector<JournalLine> lines;
    with_database([&](Database& db) {
        Statement s(db,
                    std::string(all_columns) + "entries INDEXED BY by_time WHERE at >= ?2 AND at < ?3" +
                        (query.service.empty() ? "" : " AND service IN ('', ?4, ?4 || ' A', ?4 || ' AAAA')") +
                        " ORDER BY at, seq LIMIT ?8");
        bind(s, query);
        s.bind(8, most_searched);
        while (std::ssize(lines) < query.limit && s.step())
            if (wanted({.kind = static_cast<JournalEntry::Kind>(s.number(1)),
                        .service = s.text(5),
                        .datacenter = s.text(6)}))
                lines.push_back(line(s));
    });
    return lines;
}

std::optional<WallTime> JournalReader::begins() {
    std::int64_t at = 0;
    with_database([&](Database& db) {
        at = db.number("SELECT min(at) FROM (SELECT min(at) AS at FROM entries"
                       " UNION ALL SELECT min(at) FROM evidence)");
    });
    return at == 0 ? std::nullopt : std::optional(wall(at));
}

void JournalReader::visit_pages(JournalQuery page, std::int64_t& after,
                                const std::function<void(JournalLine&&)>& visit) {
    page.limit = 256; // the entry of an incident with 500 services has 45 KB
    for (bool more = true; more;) {
        std::vector<JournalLine> lines;
        with_database([&](Database& db) {
            Statement s(db, select(page, after));
            bind(s, page);
            while (s.step()) lines.push_back(line(s));
        });
        more = std::ssize(lines) == page.limit;
        if (!lines.empty()) after = lines.back().number;
        for (JournalLine& l : lines) visit(std::move(l));
    }
}

std::optional<WallTime> JournalReader::pruned_before() {
    std::optional<WallTime> oldest;
    with_database([&](Database& db) {
        Statement first(db, "SELECT seq, at FROM entries ORDER BY seq LIMIT 2");
        // The newest transition is never deleted, however old it is.
        for (std::int64_t expected = 1; !oldest && first.step(); ++expected)
            if (first.number(0) != expected) oldest = wall(first.number(1));
        // A full journal keeps entries of a higher rank from before its oldest routine entry.
        Statement routine(db, "SELECT at, seq - (SELECT count(*) FROM entries WHERE seq <= e.seq) FROM"
                              " (SELECT at, seq FROM entries WHERE " +
                                  std::string(journal_rank_sql) + " = 0 ORDER BY at LIMIT 1) e");
        if (routine.step() && routine.number(1) > 0)
            oldest = std::max(oldest, std::optional(wall(routine.number(0))));
    });
    return oldest;
}

} // namespace fairway::daemon
