// A fence that acts as the shipped driver does: it retries its login beside the power switch.
#include "tests/sim/hooks.hpp"

#include <algorithm>

namespace fairway::sim {

namespace {

constexpr Duration poll_interval = 100ms;

} // namespace

/// The fence of a switchover never uses the power switch, and a faulty program does only what its fault says.
bool Runbook::is_shipped_fence(const Job& job, const Run& run) const {
    return shipped_fence && run.step == Hook::Step::fence && !run.no_loss && job.origin.reaches &&
           job.program.failure.empty() && !job.program.lies && !job.program.hangs &&
           world_.has_cluster(job.service);
}

std::vector<Database*> Runbook::servers_in(const Service& service, const std::string& site) {
    std::vector<Database*> all;
    for (Cluster* cluster : {&world_.cluster_of(service), knows_shard ? world_.shard_of(service) : nullptr})
        for (std::size_t n = 0; cluster && n < cluster->servers().size(); ++n)
            if (cluster->servers()[n].site() == site) all.push_back(&cluster->servers()[n]);
    return all;
}

bool Runbook::reaches_power_switch(const Job& job, const Run& run) const {
    const auto is_online = [&](const std::string& name) {
        const Site& site = world_.site(name);
        return site.reachable && site.uplink;
    };
    return power_switch != false && job.origin.reaches(run.to) && is_online(run.to) &&
           (!shipped_fence->shares_uplink || is_online(run.from));
}

/// An order cannot be withdrawn, so it outlives the hook.
void Runbook::order_power_off(std::size_t which) {
    runs_[which].cuts_power = true;
    time_.at(time_.now() + shipped_fence->power_off_takes,
             [this, which, servers = servers_in(jobs_.at(which).service, runs_[which].from)] {
                 for (Database* server : servers) server->power_off();
                 if (jobs_.contains(which)) jobs_.at(which).is_off = true;
                 if (switched_off) switched_off();
             });
}

void Runbook::drive_fence(std::size_t which) {
    if (!jobs_.contains(which)) return;
    Job& job = jobs_.at(which);
    const Run& run = runs_[which];
    const Moment now = time_.now();
    const bool can_log_in = job.origin.reaches(run.from) && reaches(run.from) &&
                            std::ranges::none_of(servers_in(job.service, run.from), &Database::powered_off);
    job.logged_in = can_log_in ? std::optional(job.logged_in.value_or(now)) : std::nullopt;
    const bool has_stopped = job.logged_in && now - *job.logged_in >= job.program.takes;
    if (has_stopped || (job.is_off && reaches_power_switch(job, run))) return finish(which, "");
    const bool attempt_failed = !job.logged_in && now - run.begun >= shipped_fence->connect_timeout;
    if (attempt_failed && reaches_power_switch(job, run)) {
        if (!run.cuts_power) order_power_off(which);
        job.is_off |= std::ranges::all_of(servers_in(job.service, run.from), &Database::powered_off);
    }
    time_.at(now + poll_interval, [this, which] { drive_fence(which); });
}

/// Just before the clean stop, which sends the last writes to every connected standby.
void Runbook::note_final_position(const Service& service, Run& run) {
    const std::vector<Database*> standbys = servers_in(service, run.to);
    run.delivered = true;
    for (const Database* server : servers_in(service, run.from)) {
        if (!server->takes_writes()) continue;
        const auto receives = [&](const Database* standby) { return standby->receives_from(*server); };
        run.stopped_primary = true;
        run.delivered &= std::ranges::any_of(standbys, receives);
    }
    run.delivered &= run.stopped_primary;
}

} // namespace fairway::sim
