#include "config/load/standbys.hpp"

#include "config/probe_spec.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

namespace fairway::load {
namespace {

using Standby = Service::Standby;

/// The name of the service's database, and what its stateful checks probe.
std::vector<std::string> database_keys(const Service& s, const Model& model) {
    std::vector<std::string> keys;
    if (!s.database.empty()) keys.push_back(" " + s.database);
    each_check(*s.stateful, [&](CheckIndex c, bool) {
        for (const Endpoint& e : s.endpoints)
            for (const ProbeSpec& p : probe_specs(model, s, e, c))
                keys.push_back(p.target_text() + (p.port == 0 ? " " + p.check->name : ""));
    });
    return keys;
}

/// The services that follow a primary, in one list for each database.
std::vector<std::vector<std::size_t>> services_by_database(const Model& model) {
    std::vector<std::size_t> parent(model.services.size());
    std::iota(parent.begin(), parent.end(), std::size_t{0});
    const auto root = [&](std::size_t i) {
        while (parent[i] != i) i = parent[i] = parent[parent[i]];
        return i;
    };
    const auto follows = [](const Service& s) { return s.stateful && s.follows_primary(); };
    std::map<std::string, std::size_t> first;
    for (std::size_t i = 0; i < parent.size(); ++i)
        if (follows(model.services[i]))
            for (std::string& key : database_keys(model.services[i], model))
                parent[root(i)] = root(first.try_emplace(std::move(key), i).first->second);
    std::vector<std::vector<std::size_t>> all(parent.size());
    for (std::size_t i = 0; i < parent.size(); ++i)
        if (follows(model.services[i])) all[root(i)].push_back(i);
    std::erase_if(all, [](const auto& services) { return services.empty(); });
    return all;
}

/// A service that needs a warm standby, or says that it has one, keeps the default from its whole database.
void apply_shipped_standby(std::span<const std::size_t> services, Binding& b) {
    Standby shipped = Standby::warm;
    for (const std::size_t i : services) shipped = std::max(shipped, b.services[i].shipped_standby);
    const auto excludes = [&](std::size_t i) {
        const Service& s = b.model.services[i];
        return s.group || s.on_no_primary == Service::OnNoPrimary::standby ||
               (b.services[i].standby && s.standby != shipped);
    };
    if (std::ranges::any_of(services, excludes)) return;
    for (const std::size_t i : services) b.model.services[i].standby = shipped;
}

/// The switch of any service moves the database, and a restore must not begin without approval.
void require_one_standby(std::span<const std::size_t> services, Binding& b) {
    const Service& first = b.model.services[services.front()];
    for (const std::size_t i : services)
        if (const Service& s = b.model.services[i]; s.standby != first.standby)
            b.problems.error(b.services[i].name,
                             s.title() + " and " + first.title() +
                                 " use the same database, so they need the same `standby`");
}

void review_standby(Service& s, const ServiceNotes& notes, Binding& b) {
    if (!s.has_cold_standbys()) {
        if (notes.start_timeout)
            b.problems.warning(*notes.start_timeout,
                               "`start_timeout` has no effect: a warm standby runs already");
        return;
    }
    if (!notes.usable || !notes.checks_usable || !s.stateful || !s.follows_primary()) return;
    if (!limits_lag(s, b.model))
        b.problems.warning(notes.standby.value_or(notes.name),
                           "no stateful check has `max_lag`, so nothing verifies the data of a cold "
                           "standby. Set it on the check that reports the lag or the backup's age");
    if (s.standby == Standby::backup &&
        std::exchange(s.failover, Service::Failover::approval) != Service::Failover::approval)
        b.problems.warning(notes.failover, "`failover` has no effect: a restore always needs approval");
}

} // namespace

bool limits_lag(const Service& s, const Model& model) {
    bool limited = false;
    each_check(*s.stateful, [&](CheckIndex c, bool required) {
        limited |= (required || s.standby == Standby::backup) && model.checks[c]->requirements.max_lag;
    });
    return limited;
}

void read_standby(const Mapping& service, Draft& d, Binding& b) {
    using enum Service::Standby;
    Service& s = d.service;
    const auto m = service.section("standby", "mode");
    if (!m) return;
    const Place place = service.place_of("standby");
    if (m->choose("mode", s.standby, {{"warm", warm}, {"cold", cold}, {"backup", backup}}))
        d.notes.standby = place;
    if (m->read("start_timeout", s.start_timeout)) d.notes.start_timeout = m->place_of("start_timeout");
    if (!s.has_cold_standbys() || !d.notes.usable || !d.checks_usable) return;
    if (!s.follows_primary() || !s.stateful)
        b.problems.error(place, "a cold standby needs `policy: {type: active_passive, follow: primary}`");
    else if (s.on_no_primary == Service::OnNoPrimary::standby)
        b.problems.error(service.place_of("on_no_primary"),
                         "`on_no_primary` cannot be standby: a cold standby serves no clients");
}

void settle_standbys(Binding& b) {
    const auto ships_cold = [](const ServiceNotes& notes) { return notes.shipped_standby != Standby::warm; };
    if (std::ranges::any_of(b.services, ships_cold) ||
        std::ranges::any_of(b.model.services, &Service::has_cold_standbys))
        for (const std::vector<std::size_t>& services : services_by_database(b.model)) {
            apply_shipped_standby(services, b);
            require_one_standby(services, b);
        }
    for (std::size_t i = 0; i < b.services.size(); ++i) review_standby(b.model.services[i], b.services[i], b);
}

} // namespace fairway::load
