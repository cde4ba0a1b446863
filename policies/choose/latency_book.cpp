#include "policies/choose/latency_book.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

namespace fairway::policies {

namespace {

// What resolvers usually tell of a client (RFC 7871 section 11.1): more is not asked about.
constexpr unsigned finest_v4 = 24, finest_v6 = 48;
// One measurement may be an accident; three that agree are an observation (the third leaves a little under
// 3).
constexpr double enough = 2.5;
// Below this nothing is worth keeping: three measurements are forgotten after five half-lives.
constexpr double forgotten = 0.1;
// A candidate has to be busier by 1 %, so that equal networks do not displace each other in turn.
constexpr double least_lead = 0.015;
constexpr std::size_t least_candidates = 1024;

Prefix shortened(const Prefix& p) {
    return network_of(p.address,
                      std::min<unsigned>(p.length, p.address.family == Family::v4 ? finest_v4 : finest_v6));
}

unsigned rounded(double ms) { return std::max(1u, static_cast<unsigned>(std::lround(ms))); }

double half_lives(std::chrono::duration<double> time, const LearnedSettings& settings) {
    return time / settings.half_life;
}

} // namespace

LatencyBook::LatencyBook(LearnedSettings settings, const std::vector<LearnedRecord>& restored)
    : settings_(settings) {
    for (const LearnedRecord& r : restored) {
        Sites sites;
        for (const auto& stored : r.sites)
            sites[stored.datacenter] = {stored, stored.used_ms || stored.weight >= enough};
        if (!sites.empty() && !book_.contains(r.network)) enter(r.network, std::move(sites));
    }
    touched_.clear();
}

/// A clock that was set back makes nothing younger.
double LatencyBook::decay(const Site& s, WallTime now) const {
    return std::exp2(-std::max(0.0, half_lives(now - s.at, settings_)));
}

void LatencyBook::add_sample(Sites& sites, const Measurement& m, WallTime now) const {
    Site& s = sites[m.datacenter];
    const double left = decay(s, now);
    s.datacenter = m.datacenter;
    s.weight = s.weight * left + 1;
    s.mean_ms += (m.rtt_ms - s.mean_ms) / s.weight;
    s.median.scale(left);
    s.median.add(m.rtt_ms);
    s.at = now;
    s.counts |= s.weight >= enough;
}

/// The logarithm of the weight that the samples would have had in 1970, so that ageing changes no order.
double LatencyBook::activity(const Sites& sites) const {
    WallTime latest{};
    for (const auto& [name, s] : sites) latest = std::max(latest, s.at);
    double weight = 0;
    for (const auto& [name, s] : sites) weight += s.weight * decay(s, latest);
    return std::log2(std::max(weight, 1e-9)) + half_lives(latest.time_since_epoch(), settings_);
}

void LatencyBook::enter(const Prefix& network, Sites sites) {
    by_activity_.emplace(activity(sites), network);
    book_.emplace(network, std::move(sites));
    touched_.insert(network);
}

LatencyBook::Sites LatencyBook::take_out(const Prefix& network) {
    auto entry = book_.extract(network);
    by_activity_.erase({activity(entry.mapped()), entry.key()});
    touched_.insert(entry.key());
    return std::move(entry.mapped());
}

/// Of two random candidates the less busy one makes room. A fixed order would displace each network of a long
/// cycle just before its next sample.
LatencyBook::Sites& LatencyBook::candidate(const Prefix& network) {
    if (const auto at = candidate_at_.find(network); at != candidate_at_.end())
        return candidates_[at->second].second;
    if (candidates_.size() >= std::max(settings_.networks, least_candidates)) {
        const std::size_t a = random_() % candidates_.size(), b = random_() % candidates_.size();
        drop_candidate(activity(candidates_[a].second) < activity(candidates_[b].second) ? a : b);
    }
    candidate_at_[network] = candidates_.size();
    return candidates_.emplace_back(network, Sites()).second;
}

void LatencyBook::drop_candidate(std::size_t index) {
    std::swap(candidates_[index], candidates_.back());
    candidate_at_[candidates_[index].first] = index;
    candidate_at_.erase(candidates_.back().first);
    candidates_.pop_back();
}

std::vector<Prefix> LatencyBook::add(const Measurement& m, WallTime now) {
    const Prefix network = shortened(m.network);
    std::vector<Prefix> concerned{network};
    if (book_.contains(network)) {
        Sites sites = take_out(network);
        add_sample(sites, m, now);
        enter(network, std::move(sites));
        return concerned;
    }
    Sites& sites = candidate(network);
    add_sample(sites, m, now);
    if (book_.size() >= settings_.networks) {
        if (book_.empty() || activity(sites) < by_activity_.begin()->first + least_lead) return concerned;
        concerned.push_back(by_activity_.begin()->second);
        for (const auto& [name, s] : take_out(concerned.back())) used_evicted_ |= s.used_ms.has_value();
    }
    enter(network, std::move(sites));
    drop_candidate(candidate_at_.at(network));
    return concerned;
}

SampleUse LatencyBook::use_of(const Prefix& network) const {
    const auto at = book_.find(network);
    if (at == book_.end()) return SampleUse::not_kept;
    if (at->second.size() < 2) return SampleUse::one_datacenter;
    const auto counting = std::ranges::count_if(at->second, [](auto& site) { return site.second.counts; });
    return counting >= 2 ? SampleUse::counts : SampleUse::few_samples;
}

bool LatencyBook::settle(WallTime now) {
    bool moved = std::exchange(used_evicted_, false);
    const auto too_old = [&](const auto& site) {
        return site.second.weight * decay(site.second, now) < forgotten;
    };
    std::vector<Prefix> ageing;
    for (const auto& [network, sites] : book_)
        if (std::ranges::any_of(sites, too_old)) ageing.push_back(network);
    for (const Prefix& network : ageing) {
        Sites sites = take_out(network);
        for (const auto& site : sites) moved |= too_old(site) && site.second.used_ms;
        std::erase_if(sites, too_old);
        if (!sites.empty()) enter(network, std::move(sites));
    }
    while (book_.size() > settings_.networks)
        for (const auto& [name, s] : take_out(by_activity_.begin()->second)) moved |= s.used_ms.has_value();
    for (auto& [network, sites] : book_)
        for (auto& [name, s] : sites) {
            if (!s.counts || s.used_ms == rounded(s.median.value())) continue;
            s.used_ms = rounded(s.median.value());
            touched_.insert(network);
            moved = true;
        }
    return moved;
}

void LatencyBook::configure(LearnedSettings settings) {
    if (std::exchange(settings_, settings) == settings) return;
    by_activity_.clear();
    for (const auto& [network, sites] : book_) by_activity_.emplace(activity(sites), network);
}

LearnedRecord LatencyBook::record(const Prefix& network) const {
    LearnedRecord r{network, {}};
    if (auto n = book_.find(network); n != book_.end())
        for (const auto& [name, s] : n->second) r.sites.push_back(static_cast<const LearnedRecord::Site&>(s));
    return r;
}

std::vector<LearnedRecord> LatencyBook::all() const {
    std::vector<LearnedRecord> records;
    for (const auto& [network, sites] : book_) records.push_back(record(network));
    return records;
}

Learned LatencyBook::used() const {
    Learned records = all();
    for (LearnedRecord& r : records) std::erase_if(r.sites, [](auto& s) { return !s.used_ms; });
    std::erase_if(records, [](auto& r) { return r.sites.empty(); });
    return records;
}

std::vector<LearnedRecord> LatencyBook::changed() {
    std::vector<LearnedRecord> records;
    for (const Prefix& network : touched_) records.push_back(record(network));
    touched_.clear();
    return records;
}

} // namespace fairway::policies
