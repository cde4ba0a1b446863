#include "daemon/store/traffic_reader.hpp"

#include "daemon/store/sqlite.hpp"
#include "daemon/store/traffic_format.hpp"

#include <algorithm>
#include <map>

namespace fairway::daemon {

namespace {

WallTime traffic_time(std::int64_t ms) { return WallTime(std::chrono::milliseconds(ms)); }

Traffic empty_period(const TrafficQuery& query, WallTime observed) {
    const auto is_kept = [&](const TrafficResolution& r) { return query.since >= query.now - r.kept; };
    const auto* found = std::ranges::find_if(traffic_resolutions, is_kept);
    const TrafficResolution& r = found == traffic_resolutions.end() ? traffic_resolutions.back() : *found;
    const bool is_running = query.now - observed < 2 * traffic_sample_every;
    Traffic t{
        .since = query.since,
        .until = std::max(query.since, std::min({query.until, query.now, is_running ? observed : query.now})),
        .first_step = r.step_of(std::max(query.since, query.now - r.kept)),
        .step = r.step};
    if (t.until > t.first_step)
        t.steps = static_cast<std::size_t>((t.until - t.first_step - 1ms) / t.step) + 1;
    return t;
}

void extend_spans(Traffic::Site& site, WallTime begin, WallTime until, SiteHealth health) {
    const WallTime since = site.spans.empty() ? begin : site.spans.back().until;
    if (until <= since) return;
    site.time.at(static_cast<std::size_t>(health)) += until - since;
    if (!site.spans.empty() && site.spans.back().health == health) site.spans.back().until = until;
    else site.spans.push_back({since, until, health});
}

/// Spans overlap after the clock was set back. The earlier one then counts.
void read_spans(Database& db, std::int64_t series, const Traffic& t, WallTime observed, Traffic::Site& site) {
    Statement spans(db, "SELECT since, coalesce(until, ?4), health FROM spans"
                        " WHERE series = ?1 AND since < ?3 AND coalesce(until, ?4) > ?2 ORDER BY since");
    spans.bind(1, series)
        .bind(2, t.since.time_since_epoch().count())
        .bind(3, t.until.time_since_epoch().count())
        .bind(4, observed.time_since_epoch().count());
    while (spans.step()) {
        const auto number = static_cast<std::size_t>(spans.number(2));
        extend_spans(site, t.since, traffic_time(spans.number(0)), SiteHealth::unknown);
        extend_spans(site, t.since, std::min(traffic_time(spans.number(1)), t.until),
                     number < site_health_states ? static_cast<SiteHealth>(number) : SiteHealth::unknown);
    }
    extend_spans(site, t.since, t.until, SiteHealth::unknown);
}

void read_answers(Database& db, const std::map<std::uint64_t, std::size_t>& site_of_series, Traffic& t) {
    if (site_of_series.empty()) return;
    const std::uint64_t first = site_of_series.begin()->first;
    Statement steps(db, "SELECT start, counts FROM answers WHERE step = ?1 AND start >= ?2 AND start < ?3");
    steps.bind(1, t.step.count())
        .bind(2, t.first_step.time_since_epoch().count())
        .bind(3, t.until.time_since_epoch().count());
    while (steps.step()) {
        const auto step = static_cast<std::size_t>((traffic_time(steps.number(0)) - t.first_step) / t.step);
        for (const auto& [series, count] : unpack_counts(steps.text(1), site_of_series.rbegin()->first)) {
            const auto found = series < first ? site_of_series.end() : site_of_series.find(series);
            if (found == site_of_series.end()) continue;
            Traffic::Site& site = t.sites[found->second];
            site.answers.at(step) += count;
            site.total += count;
            t.total += count;
        }
    }
}

} // namespace

Traffic read_traffic(const std::filesystem::path& file, const TrafficQuery& query) {
    if (!std::filesystem::exists(file)) return empty_period(query, {});
    Database db = Database::as_it_lies(file);
    db.give_up_after(3s);
    db.run("BEGIN"); // All queries see the same sample.
    if (db.number("PRAGMA user_version") == 0) return empty_period(query, {});
    const WallTime observed = traffic_time(db.number("SELECT coalesce(max(until), 0) FROM observed"));
    Traffic t = empty_period(query, observed);
    std::map<std::uint64_t, std::size_t> site_of_series;
    Statement series(db, "SELECT id, datacenter FROM series WHERE service = ?1 ORDER BY datacenter");
    series.bind(1, query.service);
    while (series.step()) {
        site_of_series.emplace(series.number(0), t.sites.size());
        t.sites.push_back({series.text(1), std::vector<std::uint64_t>(t.steps)});
        read_spans(db, series.number(0), t, observed, t.sites.back());
    }
    read_answers(db, site_of_series, t);
    std::erase_if(t.sites, [&](const Traffic::Site& site) {
        return site.total == 0 &&
               site.time.at(static_cast<std::size_t>(SiteHealth::unknown)) == t.until - t.since;
    });
    return t;
}

} // namespace fairway::daemon
