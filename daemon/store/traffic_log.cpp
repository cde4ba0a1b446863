#include "daemon/store/traffic_log.hpp"

#include "daemon/store/traffic_format.hpp"

#include <algorithm>
#include <map>

namespace fairway::daemon {

using policies::Readiness;

namespace {

constexpr std::chrono::milliseconds traffic_tick = 3s;
/// After a longer pause the process was stopped or the clock was set, so that time was not observed.
constexpr auto longest_observed_pause = 10s;

bool only_lags(const policies::EndpointReport& e) {
    return e.role == Role::standby && std::ranges::any_of(e.lags, [](const policies::CheckLag& l) {
               return l.lag && l.max_lag && *l.lag > *l.max_lag;
           });
}

SiteHealth endpoint_health(const policies::EndpointReport& e) {
    if (e.excluded) return SiteHealth::taken_out;
    if (e.application == Readiness::unready && !e.cold) return SiteHealth::down;
    if (e.stateful == Readiness::unready) return only_lags(e) ? SiteHealth::degraded : SiteHealth::down;
    if (e.stateful == Readiness::undecided || (e.application == Readiness::undecided && !e.cold))
        return SiteHealth::unknown;
    return e.degraded || e.suppressed || e.braked ? SiteHealth::degraded : SiteHealth::healthy;
}

/// How many endpoints of a datacenter are in each state.
using HealthTally = std::array<std::size_t, site_health_states>;

SiteHealth datacenter_health(const policies::DatacenterReport& d, const HealthTally& tally) {
    using enum SiteHealth;
    const auto has = [&](SiteHealth health) { return tally.at(static_cast<std::size_t>(health)) > 0; };
    if (!has(healthy) && !has(degraded) && !has(down))
        return has(taken_out) && !has(unknown) ? taken_out : unknown;
    if (d.down || (!has(healthy) && !has(degraded))) return down;
    return has(down) || has(degraded) ? degraded : healthy;
}

/// The datacenters come first, so that their series have low numbers, and their reader can stop early.
template<class Visit> void visit_traffic_keys(const policies::Report& report, const Visit& visit) {
    for (const policies::DatacenterReport& d : report.datacenters) visit(std::string(), d.name);
    for (const policies::ServiceReport& s : report.services)
        for (const policies::EndpointReport& e : s.endpoints) visit(s.name, e.datacenter);
}

bool has_same_keys(const policies::Report& report, const std::vector<TrafficKey>& keys) {
    std::size_t n = 0;
    bool same = true;
    visit_traffic_keys(report, [&](const std::string& service, const std::string& datacenter) {
        same = same && n < keys.size() && keys[n].service == service && keys[n].datacenter == datacenter;
        ++n;
    });
    return same && n == keys.size();
}

/// In the order of the keys. A drill takes its datacenter out; the failures there are simulated.
std::vector<SiteHealth> health_in(const policies::Report& report) {
    const std::string drilled = report.drill && report.drill->running ? report.drill->datacenter : "";
    std::vector<SiteHealth> all(report.datacenters.size());
    std::map<std::string_view, HealthTally> tallies;
    for (const policies::ServiceReport& s : report.services)
        for (const policies::EndpointReport& e : s.endpoints) {
            all.push_back(e.datacenter == drilled ? SiteHealth::taken_out : endpoint_health(e));
            ++tallies[e.datacenter].at(static_cast<std::size_t>(all.back()));
        }
    for (std::size_t d = 0; d < report.datacenters.size(); ++d)
        all[d] = datacenter_health(report.datacenters[d], tallies[report.datacenters[d].name]);
    return all;
}

} // namespace

TrafficLog::TrafficLog(Loop& loop, Storage& storage, Sources sources)
    : loop_(loop),
      storage_(storage),
      sources_(std::move(sources)),
      timer_(loop.after(1s, [this] { tick(); })) {}

void TrafficLog::changed() {
    is_outdated_ = true;
    changed_ = loop_.now().wall;
}

/// A change is dated by the last transition before it was seen.
void TrafficLog::observe(const policies::Report& report) {
    const bool had_transition = std::exchange(is_outdated_, false);
    was_outdated_ = false;
    const WallTime now = loop_.now().wall;
    const bool after_gap = now < awake_ || now - awake_ > longest_observed_pause;
    std::vector<SiteHealth> health = health_in(report);
    const bool same_keys = keys_ && has_same_keys(report, *keys_);
    if (same_keys && health == health_ && !after_gap) return;
    if (after_gap) store(awake_, false);
    if (!same_keys) {
        auto keys = std::make_shared<std::vector<TrafficKey>>();
        keys->reserve(health.size());
        visit_traffic_keys(report, [&](const auto& service, const auto& datacenter) {
            keys->push_back({service, datacenter});
        });
        keys_ = std::move(keys);
    }
    health_ = std::move(health);
    awake_ = now;
    store(had_transition && !after_gap ? std::min(std::max(changed_, stored_ + 1ms), now) : now, after_gap);
}

/// Ticks fall on the borders of the steps, so that answers are counted in their own step.
void TrafficLog::tick() {
    const WallTime now = loop_.now().wall;
    const auto running = std::exchange(
        timer_, loop_.after(traffic_tick - now.time_since_epoch() % traffic_tick + 1ms, [this] { tick(); }));
    if (was_outdated_ || now < awake_ || now - awake_ > longest_observed_pause) observe(*sources_.report());
    was_outdated_ = is_outdated_;
    awake_ = now;
    if (now.time_since_epoch() / traffic_sample_every != stored_.time_since_epoch() / traffic_sample_every)
        store(now, false);
}

void TrafficLog::flush() {
    const WallTime now = loop_.now().wall;
    store(now >= awake_ && now - awake_ <= longest_observed_pause ? now : awake_, false);
}

void TrafficLog::store(WallTime at, bool after_gap) {
    if (!keys_) return;
    stored_ = at;
    storage_.record({at, after_gap, sources_.answers(), keys_, health_},
                    [fails = fails_, failed = sources_.failed](const std::string& error) {
                        if (!std::exchange(*fails, !error.empty()) && !error.empty()) failed(error);
                    });
}

} // namespace fairway::daemon
