#include "policies/service/database/database.hpp"

#include "policies/service/database/clones.hpp"
#include "policies/service/database/lock.hpp"

#include <algorithm>
#include <numeric>

namespace fairway::policies {

namespace {

/// Whether the configuration gives two services one database. It is unset if that does not decide.
std::optional<bool> configured_alike(const ServiceState& s, const ServiceContext& c,
                                     const ServiceState& other) {
    const auto& theirs = c.binding->databases[other.index];
    const auto probed_by_both = [&](std::uint32_t own) { return std::ranges::binary_search(theirs, own); };
    if (std::ranges::any_of(c.binding->databases[s.index], probed_by_both)) return true;
    const std::string& its_name = c.model.services[other.index].database;
    if (c.service.database.empty() || its_name.empty()) return std::nullopt;
    return c.service.database == its_name;
}

bool follow_one_system(const ServiceState& s, const ServiceState& other) {
    return s.followed && other.followed && !s.followed->system.empty() &&
           s.followed->system == other.followed->system;
}

/// Those of one list of the database that share it with this service.
std::vector<ServiceIndex> sharers_in(std::set<ServiceIndex> Database::*list, const ServiceState& s,
                                     const ServiceContext& c) {
    std::vector<ServiceIndex> found;
    if (!c.databases) return found;
    const auto add = [&](const Database& database) {
        for (const ServiceIndex other : database.*list)
            if (share_database(s, c, c.all[other])) found.push_back(other);
    };
    const Database& own = c.databases->of(s.index);
    add(own);
    // The service may have begun to follow this system in the present turn.
    const Database* joined = s.followed ? c.databases->of_system(s.followed->system) : nullptr;
    if (joined && joined != &own) {
        add(*joined);
        std::ranges::sort(found);
    }
    return found;
}

template<class T, class Holder>
std::vector<Operation<T>> operations_of(const ServiceState& s, const ServiceContext& c,
                                        Holder ServiceState::*field,
                                        const std::map<std::string, Assembly::Copy<T>>* copies) {
    std::vector<Operation<T>> all;
    const auto add_own = [&](const ServiceState& of) {
        if (const auto& operation = of.*field) all.push_back({&*operation, &of});
    };
    const auto add_copy = [&](const ServiceState& of) {
        const auto found = copies->find(c.model.services[of.index].title());
        if (found == copies->end()) return;
        const auto& copy = found->second;
        all.push_back({&copy.is, &of, &copy, c.votes->orphaned(copy).has_value()});
    };
    const std::vector<ServiceIndex> others = sharers_in(&Database::initiators, s, c);
    add_own(s);
    for (const ServiceIndex other : others) add_own(c.all[other]);
    if (!copies || copies->empty()) return all;
    add_copy(s);
    for (const ServiceIndex other : others) add_copy(c.all[other]);
    return all;
}

bool has_operations(const ServiceState& s, const ServiceContext& c) {
    if (s.running || s.rejoin || s.history.last || s.lost_writes || s.failed_promotion ||
        !s.history.ends.empty())
        return true;
    if (!s.preflight.running.empty() || s.history.failed_over || s.history.unproven) return true;
    if (!c.votes || (c.operations->switches.empty() && c.operations->rejoins.empty())) return false;
    const std::string title = c.service.title();
    return c.operations->switches.contains(title) || c.operations->rejoins.contains(title);
}

} // namespace

void Databases::regroup(const Model& model, const Binding& binding) {
    all_.assign(model.services.size(), {});
    number_.resize(all_.size());
    std::iota(number_.begin(), number_.end(), 0);
    first_of_system_.clear();
    std::map<std::uint32_t, ServiceIndex> first_of_target;
    std::map<std::string_view, ServiceIndex> first_of_name;
    std::set<std::pair<std::vector<std::uint32_t>, std::string_view>> represented;
    for (ServiceIndex s = 0; s < model.services.size(); ++s) {
        all_[s].services.insert(s);
        if (model.services[s].follows_primary() &&
            represented.emplace(binding.databases[s], model.services[s].database).second)
            all_[s].representatives.insert(s);
        if (const auto& after = model.services[s].failover_after) all_[s].delays.emplace(*after, s);
        for (const std::uint32_t target : binding.databases[s])
            merge(first_of_target.try_emplace(target, s).first->second, s);
        if (const std::string& name = model.services[s].database; !name.empty())
            merge(first_of_name.try_emplace(name, s).first->second, s);
    }
}

void Databases::merge(ServiceIndex a, ServiceIndex b) {
    if (number_[a] == number_[b]) return;
    if (of(a).services.size() < of(b).services.size()) std::swap(a, b);
    Database &larger = all_[number_[a]], &smaller = all_[number_[b]];
    for (const ServiceIndex s : smaller.services) number_[s] = number_[a];
    larger.services.merge(smaller.services);
    larger.initiators.merge(smaller.initiators);
    larger.representatives.merge(smaller.representatives);
    larger.delays.merge(smaller.delays);
}

void Databases::note(const ServiceState& s, const ServiceContext& c) {
    if (s.followed && !s.followed->system.empty())
        merge(first_of_system_.try_emplace(s.followed->system, s.index).first->second, s.index);
    std::set<ServiceIndex>& initiators = all_[number_[s.index]].initiators;
    if (has_operations(s, c)) initiators.insert(s.index);
    else initiators.erase(s.index);
}

const Database* Databases::of_system(const std::string& system) const {
    const auto first = first_of_system_.find(system);
    return first == first_of_system_.end() ? nullptr : &of(first->second);
}

bool share_database(const ServiceState& s, const ServiceContext& c, const ServiceState& other) {
    if (!c.binding || other.index == s.index) return false;
    if (const auto alike = configured_alike(s, c, other)) return *alike;
    return follow_one_system(s, other) && !are_clones(s, c, other);
}

bool may_be_clones(const ServiceState& s, const ServiceContext& c, const ServiceState& other) {
    return c.binding && other.index != s.index && follow_one_system(s, other) &&
           !configured_alike(s, c, other).has_value();
}

std::vector<ServiceIndex> sharing_database(const ServiceState& s, const ServiceContext& c) {
    return sharers_in(&Database::services, s, c);
}

std::vector<const ServiceState*> initiators_of(const ServiceState& s, const ServiceContext& c) {
    std::vector<const ServiceState*> all{&s};
    for (const ServiceIndex other : sharers_in(&Database::initiators, s, c)) all.push_back(&c.all[other]);
    return all;
}

Duration failover_delay(const ServiceState& s, const ServiceContext& c) {
    if (c.databases && c.service.follows_primary())
        for (const auto& [after, other] : c.databases->of(s.index).delays)
            if (other == s.index || share_database(s, c, c.all[other])) return after;
    return c.service.failover_after.value_or(c.service.default_failover_delay());
}

std::set<std::string> stateful_targets(const ServiceContext& c, EndpointIndex e) {
    std::set<std::string> targets;
    c.each_stateful(e, [&](const MemberState& m) { targets.insert(track_name(m.spec)); });
    return targets;
}

std::vector<Operation<Switch>> switches_of(const ServiceState& s, const ServiceContext& c) {
    return operations_of(s, c, &ServiceState::running, c.votes ? &c.operations->switches : nullptr);
}

std::vector<Operation<Rejoin>> rejoins_of(const ServiceState& s, const ServiceContext& c) {
    return operations_of(s, c, &ServiceState::rejoin, c.votes ? &c.operations->rejoins : nullptr);
}

bool is_at_work(const Switch& w) { return !w.waits() || w.fence.begun() || w.stepped.has_value(); }

Operation<Switch> open_switch(const ServiceState& s, const ServiceContext& c) {
    return find_switch(s, c, [&](const Operation<Switch>& w) {
        return w.copy ? !w.orphaned : w.initiator == &s || is_at_work(*w.is);
    });
}

Operation<Switch> rival_switch(const ServiceState& s, const ServiceContext& c) {
    return find_switch(
        s, c, [&](const Operation<Switch>& w) { return !w.copy && w.initiator != &s && is_at_work(*w.is); });
}

const Rejoin* running_rejoin(const ServiceState& s, const ServiceContext& c) {
    for (const Operation<Rejoin>& rejoin : rejoins_of(s, c))
        if (!rejoin.copy && rejoin.initiator->rejoin_hook.running) return rejoin.is;
    return nullptr;
}

const DetachedHook* detached_hook(const ServiceContext& c) {
    if (!c.databases) return nullptr;
    for (const DetachedHook& hook : c.databases->hooks) {
        if (hook.services.contains(c.service.title())) return &hook;
        for (EndpointIndex e = 0; e < c.bound.size(); ++e)
            for (const std::string& target : stateful_targets(c, e))
                if (hook.targets.contains(target)) return &hook;
    }
    return nullptr;
}

const HeldLock* lock_of(const ServiceState& s, const ServiceContext& c) {
    if (!c.databases) return nullptr;
    for (const HeldLock& lock : c.databases->locks) {
        const auto holder = service_of(lock.holder, c.model);
        if (holder && (holder == s.index || share_database(s, c, c.all[*holder]))) return &lock;
    }
    return nullptr;
}

} // namespace fairway::policies
