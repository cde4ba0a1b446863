#include "tests/sim/database.hpp"

#include <algorithm>
#include <utility>

namespace fairway::sim {

void Writes::start_at(Moment when, std::uint64_t position) { pieces_.assign(1, {when, position, 0}); }

void Writes::from(Moment when, double rate) {
    if (pieces_.back().rate == rate) return;
    pieces_.push_back({when, at(when), rate});
}

std::uint64_t Writes::at(Moment when) const {
    auto later = [](Moment m, const Piece& p) { return m < p.since; };
    auto after = std::upper_bound(pieces_.begin(), pieces_.end(), when, later);
    const Piece& piece = after == pieces_.begin() ? pieces_.front() : *std::prev(after);
    auto seconds = std::chrono::duration<double>(std::max(when - piece.since, Moment{})).count();
    return piece.position + static_cast<std::uint64_t>(seconds * piece.rate);
}

Duration Writes::time_beyond(std::uint64_t position, Moment end) const {
    double seconds = 0;
    for (std::size_t i = 0; i < pieces_.size(); ++i) {
        const std::uint64_t reached = i + 1 < pieces_.size() ? pieces_[i + 1].position : at(end);
        const std::uint64_t begin = std::max(position, pieces_[i].position);
        if (reached > begin) seconds += static_cast<double>(reached - begin) / pieces_[i].rate;
    }
    return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
}

std::uint64_t Database::written() const { return writes_.at(cluster_.time_.now()); }

Duration Database::time_beyond(std::uint64_t position) const {
    return writes_.time_beyond(position, cluster_.time_.now());
}

bool Database::continues(const Database& primary) const {
    return timeline_ == primary.timeline_ && system_ == primary.system_;
}

void Database::fence() {
    cluster_.settle();
    if (role_ == Role::primary) {
        received_ = written();
        for (auto& s : cluster_.servers_)
            if (s.upstream_ == this) s.received_ = received_;
        writes_.from(cluster_.time_.now(), 0);
        fenced_ = true;
    }
    role_ = Role::standby;
    crash();
}

void Database::unfence() {
    if (std::exchange(fenced_, false)) role_ = Role::primary;
    recover();
}

void Database::crash() {
    state_ = State::stopped;
    cluster_.settle();
}
void Database::freeze() {
    state_ = State::frozen;
    cluster_.settle();
}
void Database::power_off() {
    powered_off_ = true;
    freeze();
}
void Database::starts_up() {
    state_ = State::starting;
    cluster_.settle();
}
void Database::recover() {
    powered_off_ = false;
    state_ = State::running;
    cluster_.settle();
}
void Database::promote() { promote_to(timeline_ + 1); }
void Database::promote_to(std::uint64_t timeline) { cluster_.promote(*this, timeline); }

void Database::steps_down() {
    cluster_.settle();
    auto all = writes_.at(cluster_.time_.now());
    for (auto& s : cluster_.servers_)
        if (s.upstream_ == this) s.received_ = all;
    role_ = Role::standby;
    received_ = all;
    writes_.from(cluster_.time_.now(), 0);
    for (auto& s : cluster_.servers_)
        if (s.upstream_ == this) s.upstream_ = nullptr;
    cluster_.settle();
}

void Database::rejoin() {
    cluster_.settle();
    role_ = Role::standby;
    state_ = State::running;
    upstream_ = nullptr;
    fenced_ = powered_off_ = false;
    writes_.from(cluster_.time_.now(), 0);
    received_ = 0; // rewound: what it had alone is gone, and it receives the rest at once
    cluster_.settle();
}

void Database::lags(Duration behind) {
    cluster_.settle();
    lag_ = behind;
}

void Database::another_system(std::string identifier) {
    system_ = std::move(identifier);
    cluster_.settle();
}

bool Database::takes_writes() const {
    return role_ == Role::primary && state_ == State::running && cluster_.connected_(site_, site_);
}

std::uint64_t Database::position(Moment when) const {
    if (role_ == Role::primary) return writes_.at(when);
    return upstream_ ? std::max(received_, upstream_->writes_.at(when - lag_)) : received_;
}

bool Database::can_be_promoted() const {
    return apply_error.empty() && std::ranges::none_of(cluster_.servers_, [&](const Database& other) {
               return (other.role_ == Role::primary || other.fenced_) &&
                      other.max_connections > max_connections;
           });
}

Facts Database::facts(Moment when) const {
    Facts facts;
    if (without_role && role_ != Role::primary) return facts;
    facts.limits = ReplayLimits{max_connections};
    if (role_ == Role::standby) facts.cannot_apply = apply_error;
    if (role_ == Role::standby) facts.applied = when < applies_from.value_or(Moment{}) ? 0 : position(when);
    facts.role = role_;
    facts.epoch = timeline_;
    facts.system = system_;
    facts.position = position(when);
    if (role_ == Role::primary) facts.awaits_standby = cluster_.synchronous;
    else facts.receives = upstream_ != nullptr;
    if (role_ == Role::primary)
        facts.awaits_all = cluster_.strict && cluster_.servers_.size() == 2 && cluster_.has_standby(*this);
    facts.standbys = static_cast<unsigned>(std::ranges::count(cluster_.servers_, this, &Database::upstream_));
    if (role_ == Role::primary && read_only) facts.read_only = true;
    if (role_ == Role::standby && upstream_) facts.upstream = upstream_->address;
    if (role_ == Role::standby && upstream_ && cluster_.tells_primary) {
        facts.told_position = upstream_->writes_.at(when);
        facts.told_ago = Duration{};
    }
    return facts;
}

Cluster::Cluster(const Timeline& timeline, std::string system, Connected connected)
    : time_(timeline), system_(std::move(system)), connected_(std::move(connected)) {}

Database& Cluster::add(const std::string& site) {
    servers_.push_back(Database(*this, site));
    auto& server = servers_.back();
    server.system_ = system_;
    if (servers_.size() == 1) server.role_ = Role::primary;
    settle();
    return server;
}

void Cluster::write(double rate) {
    rate_ = rate;
    settle();
}

Database* Cluster::primary() {
    Database* best = nullptr;
    for (auto& s : servers_)
        if (s.takes_writes() && (!best || s.timeline_ > best->timeline_)) best = &s;
    return best;
}

void Cluster::promote(Database& server, std::uint64_t timeline) {
    settle();
    auto position = server.position(time_.now());
    strict = false; // The shipped hook relaxes it.
    server.role_ = Role::primary;
    server.fenced_ = false;
    server.timeline_ = timeline;
    server.upstream_ = nullptr;
    server.writes_.start_at(time_.now(), position);
    settle();
}

void Cluster::settle() {
    auto now = time_.now();
    auto* source = primary();
    for (auto& s : servers_) {
        if (s.role_ == Role::primary) continue;
        s.received_ = s.position(now);
        bool streams = source && !s.fenced_ && !s.stream_stalls && s.state_ == Database::State::running &&
                       s.system_ == source->system_ && connected_(s.site_, source->site_) &&
                       s.timeline_ <= source->timeline_;
        s.upstream_ = streams ? source : nullptr;
        if (streams) s.timeline_ = source->timeline_;
    }
    for (auto& s : servers_)
        if (s.role_ == Role::primary)
            s.writes_.from(now, s.takes_writes() && (!strict || has_standby(s)) ? rate_ : 0);
}

bool Cluster::has_standby(const Database& primary) const {
    return std::ranges::count(servers_, &primary, &Database::upstream_) > 0;
}

} // namespace fairway::sim
