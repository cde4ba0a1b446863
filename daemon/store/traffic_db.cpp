#include "daemon/store/traffic_db.hpp"

#include "config/system/descriptor.hpp"

#include <fcntl.h>

#include <algorithm>

namespace fairway::daemon {

namespace {

/// A span without `until` lasts until `observed`. Time without a span is unknown. `whole` marks the spans of
/// whole datacenters, which have their own limit.
constexpr std::string_view traffic_schema = R"(
CREATE TABLE IF NOT EXISTS series(id INTEGER PRIMARY KEY AUTOINCREMENT, service TEXT NOT NULL,
  datacenter TEXT NOT NULL, UNIQUE(service, datacenter));
CREATE TABLE IF NOT EXISTS answers(step INTEGER NOT NULL, start INTEGER NOT NULL, counts BLOB NOT NULL,
  PRIMARY KEY(step, start));
CREATE TABLE IF NOT EXISTS spans(series INTEGER NOT NULL, since INTEGER NOT NULL, until INTEGER,
  health INTEGER NOT NULL, whole INTEGER NOT NULL, PRIMARY KEY(series, since)) WITHOUT ROWID;
CREATE INDEX IF NOT EXISTS spans_by_end ON spans(whole, until);
CREATE TABLE IF NOT EXISTS observed(id INTEGER PRIMARY KEY, until INTEGER NOT NULL);
)";

/// Counting the spans reads their whole index, so it is done only after this many new ones.
constexpr std::int64_t spans_between_counts = 2000;

std::int64_t stored_time(WallTime t) { return t.time_since_epoch().count(); }

Database open_traffic_file(const std::filesystem::path& file) {
    const auto open_or_create = [&] {
        // The umask belongs to all threads, so the mode is given here. SQLite's other files inherit it.
        if (!std::filesystem::exists(file))
            Descriptor(open(file.c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0640));
        return Database(file, "NORMAL");
    };
    try {
        return open_or_create();
    } catch (const SqliteError& e) {
        if (!e.damaged) throw;
    }
    for (const char* companion : {"", "-wal", "-shm"}) std::filesystem::remove(file.string() + companion);
    return open_or_create();
}

StepCounts summed(const StepCounts& counts) {
    StepCounts sums;
    for (const auto& [series, count] : counts) {
        if (sums.empty() || sums.back().first != series) sums.emplace_back(series, 0);
        sums.back().second += count;
    }
    return sums;
}

} // namespace

TrafficDb::TrafficDb(const std::filesystem::path& file) : db_(open_traffic_file(file)) {
    Transaction transaction(db_);
    db_.run(std::string(traffic_schema));
    db_.has_format(1);
    transaction.commit();
}

void TrafficDb::add(const TrafficSample& sample, std::optional<WallTime> now) {
    Transaction transaction(db_);
    if (sample.after_gap || !previous_) {
        db_.run(
            "UPDATE spans SET until = (SELECT until FROM observed) WHERE whole IN (0, 1) AND until IS NULL");
        keys_.reset();
        previous_ = sample.at;
    }
    add_health(sample);
    add_answers(sample.answers, *previous_);
    Statement(db_, "INSERT OR REPLACE INTO observed VALUES(1, ?1)").bind(1, stored_time(sample.at)).run();
    if (now && (!expired_ || std::chrono::abs(*now - *expired_) >= 15min)) expire(*now);
    if (spans_since_limit_ >= spans_between_counts) limit_spans();
    transaction.commit();
    previous_ = sample.at;
}

std::int64_t TrafficDb::series_of(const TrafficKey& key) {
    if (series_.empty())
        for (Statement all(db_, "SELECT service, datacenter, id FROM series"); all.step();)
            series_.emplace(TrafficKey{all.text(0), all.text(1)}, all.number(2));
    const auto [known, is_new] = series_.try_emplace(key);
    if (is_new) {
        Statement insert(db_, "INSERT INTO series(service, datacenter) VALUES(?1, ?2) RETURNING id");
        insert.bind(1, key.service).bind(2, key.datacenter).step();
        known->second = insert.number(0);
        insert.run();
    }
    return known->second;
}

/// A step is one row for all services, so a sample writes three rows whatever their number.
void TrafficDb::add_answers(const NewAnswers& answers, WallTime at) {
    if (answers.empty()) return;
    StepCounts fresh;
    std::map<std::string, std::uint64_t> by_datacenter;
    for (const auto& [key, count] : answers) {
        fresh.emplace_back(series_of(key), count);
        by_datacenter[key.datacenter] += count;
    }
    for (const auto& [datacenter, count] : by_datacenter)
        fresh.emplace_back(series_of({"", datacenter}), count);
    std::ranges::sort(fresh);
    for (const TrafficResolution& r : traffic_resolutions) {
        const std::int64_t start = stored_time(r.step_of(at));
        StepCounts counts;
        Statement read(db_, "SELECT counts FROM answers WHERE step = ?1 AND start = ?2");
        read.bind(1, r.step.count()).bind(2, start);
        while (read.step()) counts = unpack_counts(read.text(0));
        const auto middle = counts.insert(counts.end(), fresh.begin(), fresh.end());
        std::ranges::inplace_merge(counts, middle);
        Statement(db_, "INSERT OR REPLACE INTO answers VALUES(?1, ?2, CAST(?3 AS BLOB))")
            .bind(1, r.step.count())
            .bind(2, start)
            .bind(3, pack_counts(summed(counts)))
            .run();
    }
}

/// Continues the open spans of the keys that remain, and ends the others.
void TrafficDb::adopt_keys(const TrafficSample& sample) {
    std::map<std::int64_t, SiteHealth> open;
    for (Statement all(db_, "SELECT series, health FROM spans WHERE whole IN (0, 1) AND until IS NULL");
         all.step();)
        open.emplace(all.number(0), static_cast<SiteHealth>(all.number(1)));
    keys_ = sample.keys;
    open_.clear();
    for (const TrafficKey& key : *keys_) {
        const std::int64_t series = series_of(key);
        const auto continued = open.extract(series);
        open_.emplace_back(series, continued ? continued.mapped() : SiteHealth::unknown);
    }
    Statement end(db_, "UPDATE spans SET until = ?2 WHERE series = ?1 AND until IS NULL");
    for (const auto& [series, health] : open) end.bind(1, series).bind(2, stored_time(sample.at)).run();
}

void TrafficDb::add_health(const TrafficSample& sample) {
    if (keys_ != sample.keys) adopt_keys(sample);
    Statement end(db_, "UPDATE spans SET until = ?2 WHERE whole = ?3 AND until IS NULL AND series = ?1");
    Statement begin(db_, "INSERT OR REPLACE INTO spans VALUES(?1, ?2, NULL, ?4, ?3)");
    for (std::size_t i = 0; i < open_.size(); ++i) {
        auto& [series, health] = open_[i];
        if (health == sample.health[i]) continue;
        const std::int64_t whole = (*keys_)[i].service.empty() ? 1 : 0;
        for (Statement* s : {&end, &begin}) s->bind(1, series).bind(2, stored_time(sample.at)).bind(3, whole);
        if (health != SiteHealth::unknown) end.run();
        health = sample.health[i];
        if (health != SiteHealth::unknown) begin.bind(4, static_cast<std::int64_t>(health)).run();
        ++spans_since_limit_;
    }
}

/// Also deletes what a clock that was far ahead has left.
void TrafficDb::expire(WallTime now) {
    const std::int64_t future = stored_time(now + 24h);
    for (const TrafficResolution& r : traffic_resolutions)
        Statement(db_, "DELETE FROM answers WHERE step = ?1 AND (start < ?2 OR start > ?3)")
            .bind(1, r.step.count())
            .bind(2, stored_time(r.step_of(now - r.kept)))
            .bind(3, future)
            .run();
    Statement spans(db_, "DELETE FROM spans WHERE whole IN (0, 1) AND until BETWEEN ?1 AND ?2");
    spans.bind(1, INT64_MIN).bind(2, stored_time(now - traffic_resolutions.back().kept)).run();
    spans.bind(1, future).bind(2, INT64_MAX).run();
    db_.run("DELETE FROM series WHERE service <> '' AND NOT EXISTS (SELECT 1 FROM series same"
            " JOIN spans ON spans.series = same.id WHERE same.service = series.service)");
    if (db_.number("SELECT changes()") > 0) series_.clear(), keys_.reset();
    expired_ = now;
}

void TrafficDb::limit_spans() {
    Statement oldest(db_, "DELETE FROM spans WHERE whole = ?1 AND until <= (SELECT until FROM spans"
                          " WHERE whole = ?1 AND until IS NOT NULL ORDER BY until DESC LIMIT 1 OFFSET ?2)");
    oldest.bind(1, std::int64_t{0}).bind(2, most_service_spans).run();
    oldest.bind(1, 1).bind(2, most_datacenter_spans).run();
    spans_since_limit_ = 0;
}

} // namespace fairway::daemon
