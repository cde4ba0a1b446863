#include "tests/sim/hooks.hpp"

#include <algorithm>

namespace fairway::sim {

std::string_view to_string(Hook::Step step) {
    switch (step) {
    case Hook::Step::prepare: return "prepare";
    case Hook::Step::fence: return "fence";
    case Hook::Step::promote: return "promote";
    case Hook::Step::after_failover: return "after_failover";
    case Hook::Step::rejoin: return "rejoin";
    case Hook::Step::failback: return "failback";
    case Hook::Step::unfence: return "unfence";
    case Hook::Step::preflight: return "preflight";
    }
    return "?";
}

std::string Runbook::text(Moment since) const {
    std::string all;
    for (const auto& r : runs_) {
        if (r.begun < since) continue;
        const bool left =
            r.step == Hook::Step::fence || r.step == Hook::Step::rejoin || r.step == Hook::Step::unfence;
        const auto& site = left ? r.from : r.to;
        all += (all.empty() ? "" : ", ") + std::string(to_string(r.step)) + " " + site;
    }
    return all;
}

std::string Runbook::collisions() const {
    std::string all;
    for (std::size_t i = 1; i < runs_.size(); ++i) {
        const Run& now = runs_[i];
        const auto tell = [&](const std::string& what) {
            all += std::string(to_string(now.step)) + " of " + now.id + " " + what + "\n";
        };
        for (std::size_t k = 0; k < i; ++k) {
            const Run& before = runs_[k];
            const bool takes_no_lock =
                before.step == Hook::Step::preflight || now.step == Hook::Step::preflight;
            if (before.service != now.service || takes_no_lock) continue;
            if (!before.ended || *before.ended > now.begun)
                tell("began while " + std::string(to_string(before.step)) + " ran");
            if (now.token <= before.token)
                tell("has no higher token than " + std::string(to_string(before.step)));
        }
    }
    return all;
}

void Runbook::start(const Hook& hook, const Service& service, const policies::HookRequest& request,
                    std::function<void(policies::HookResult)> told, Origin origin) {
    runs_.push_back({.begun = time_.now(),
                     .step = request.step,
                     .service = service.name.to_string(),
                     .id = request.switch_id,
                     .from = world_.first_name(request.from),
                     .to = world_.first_name(request.to),
                     .reason = request.reason,
                     .token = request.token,
                     .lag = request.lag,
                     .no_loss = request.no_loss,
                     .superseded = request.superseded,
                     .node = origin.node});
    auto program = programs[request.step];
    if (!program.fails_on.empty() && program.fails_on != origin.node) program.failure.clear();
    auto which = runs_.size() - 1;
    bool late = program.hangs || program.takes > hook.timeout;
    if (request.step == Hook::Step::failback && !verifies && !late && program.failure.empty())
        step_down(world_.cluster_of(service), runs_[which].from);
    jobs_.emplace(which, Job{service, program, std::move(origin), std::move(told)});
    const bool driven = !late && is_shipped_fence(jobs_.at(which), runs_[which]);
    if (driven) drive_fence(which);
    late |= driven;
    time_.at(time_.now() + (late ? hook.timeout : program.takes),
             [this, which, wrong = late ? "timed out after " + fairway::to_string(hook.timeout) : ""] {
                 if (jobs_.contains(which)) finish(which, wrong);
             });
    if (begun) begun(runs_[which]);
}

void Runbook::finish(std::size_t which, std::string wrong) {
    const Job job = std::move(jobs_.extract(which).mapped());
    Run& run = runs_[which];
    if (wrong.empty() && !job.program.fails_late) wrong = job.program.failure;
    const bool driven = is_shipped_fence(job, run);
    if (wrong.empty() && !driven) wrong = unreached(job, run);
    if (!driven)
        run.cuts_power = power_switch && run.step == Hook::Step::fence && !job.origin.reaches(run.from);
    if (wrong.empty() && driven && !job.logged_in && !job.is_off) wrong = "killed";
    const bool reports = driven || (shipped_fence && run.step == Hook::Step::fence && !run.no_loss &&
                                    job.program.fails_late && !run.cuts_power);
    if (wrong.empty() && reports && !job.is_off) note_final_position(job.service, run);
    if (wrong.empty() && !job.program.lies && !job.is_off) wrong = carry_out(job.service, run);
    run.took_effect = wrong.empty();
    if (wrong.empty()) wrong = job.program.failure;
    run.ended = time_.now();
    run.ok = wrong.empty();
    if (ended) ended(run);
    if (run.interrupted) return;
    job.told({.service = run.service,
              .switch_id = run.id,
              .step = run.step,
              .ok = run.ok && !job.program.gets_lost,
              .detail = job.program.gets_lost ? "the hook helper has died" : wrong,
              .lost = job.program.gets_lost,
              .refused = wrong.starts_with("exit status 113"),
              .warnings =
                  job.program.warning.empty() ? std::vector<std::string>() : std::vector{job.program.warning},
              .promotes = servers_to_promote(job.service, runs_[which]),
              .cannot_fence =
                  job.program.cannot_fence_on.empty() || job.program.cannot_fence_on == runs_[which].node
                      ? job.program.cannot_fence
                      : "",
              .powered_off = (run.ok || driven) && run.cuts_power,
              .stopped_primary = run.stopped_primary,
              .delivered = run.ok && run.delivered,
              .lost_writes = run.step == Hook::Step::rejoin ? job.program.lost_writes : std::nullopt});
}

void Runbook::interrupt(const std::string& node, bool takes_effect) {
    for (std::size_t which = 0; which < runs_.size(); ++which) {
        if (!jobs_.contains(which) || runs_[which].node != node) continue;
        runs_[which].interrupted = true;
        finish(which, takes_effect && !jobs_.at(which).program.hangs ? "" : "killed");
    }
}

/// A fence that reaches the new site can switch the old one off from there.
std::string Runbook::unreached(const Job& job, const Run& run) const {
    if (!verifies || !job.origin.reaches) return {};
    const bool from = job.origin.reaches(run.from), to = job.origin.reaches(run.to);
    switch (run.step) {
    case Hook::Step::fence:
        return from || (to && !run.no_loss && power_switch != false) ? "" : "exit status 1: no route to host";
    case Hook::Step::rejoin: return from && to ? "" : "exit status 113: no route to host";
    case Hook::Step::unfence: return from ? "" : "exit status 1: no route to host";
    default: return to ? "" : "exit status 1: no route to host";
    }
}

bool Runbook::reaches(const std::string& site) const {
    return world_.site(site).alive && world_.site(site).reachable;
}

std::string Runbook::promote(Cluster& cluster, const Run& run) {
    const auto now = time_.now();
    Database *best = nullptr, *old = nullptr;
    for (auto& s : cluster.servers()) {
        bool there = s.site() == run.to && s.state() == Database::State::running && world_.site(run.to).alive;
        if (there && s.role() == Role::primary) return {}; // idempotent: it is one already
        if (there && (!best || s.position(now) > best->position(now))) best = &s;
        if (one_server && s.site() == run.to) break;
    }
    for (auto& s : cluster.servers())
        if (s.site() == run.from && (!old || s.written() > old->written())) old = &s;
    if (!best) return "exit status 1: no standby answers in " + run.to;
    if (!best->can_be_promoted()) return "exit status 1: the standby has shut down";
    Promotion p{.run = run, .old_primary = old, .promoted = best};
    if (old) {
        p.lost = old->time_beyond(best->continues(*old) ? best->position(now) : 0);
        p.old_primary_writes = old->takes_writes();
    }
    if (verifies && run.no_loss && (p.lost > 0s || p.old_primary_writes))
        return "exit status 113: the standby lacks the last writes";
    for (const auto& s : cluster.servers())
        p.standby_passed_over |= &s != old && s.role() == Role::standby &&
                                 s.state() == Database::State::running && reaches(s.site()) &&
                                 s.continues(*best) && s.position(now) > best->position(now);
    promotions_.push_back(p);
    best->promote();
    return {};
}

std::string Runbook::fence(Cluster& cluster, const Run& run) {
    if (verifies && run.no_loss && !reaches(run.from))
        return "exit status 1: " + run.from + " does not answer";
    for (auto& s : cluster.servers())
        if (s.site() != run.from) continue;
        else if (s.powered_off()) continue;
        else if (run.cuts_power && !shipped_fence) s.freeze();
        else verifies&& reaches(run.from) ? s.fence() : s.crash();
    return {};
}

std::string Runbook::unfence(Cluster& cluster, const Run& run) {
    if (!reaches(run.from)) return "exit status 1: " + run.from + " does not answer";
    for (auto& s : cluster.servers())
        if (s.site() != run.from && s.takes_writes()) return "exit status 1: " + s.site() + " is a primary";
        else if (s.site() == run.from && s.powered_off()) return "exit status 1: no route to host";
    for (auto& s : cluster.servers())
        if (s.site() == run.from) s.unfence();
    return {};
}

void Runbook::step_down(Cluster& cluster, const std::string& site) {
    for (auto& s : cluster.servers())
        if (s.site() == site && s.takes_writes()) s.steps_down();
}

std::string Runbook::carry_out(const Service& service, const Run& run) {
    if (!world_.has_cluster(service)) return {};
    std::string wrong = act_on(world_.cluster_of(service), run);
    Cluster* shard = knows_shard ? world_.shard_of(service) : nullptr;
    return wrong.empty() && shard ? act_on(*shard, run) : wrong;
}

std::vector<std::string> Runbook::servers_to_promote(const Service& service, const Run& run) {
    std::vector<std::string> addresses;
    if (!reports_server || run.step != Hook::Step::preflight) return addresses;
    for (Cluster* cluster : {&world_.cluster_of(service), world_.shard_of(service)})
        if (cluster)
            addresses.push_back(std::ranges::find(cluster->servers(), run.to, &Database::site)->address);
    return addresses;
}

std::string Runbook::act_on(Cluster& cluster, const Run& run) {
    switch (run.step) {
    case Hook::Step::fence: return fence(cluster, run);
    case Hook::Step::unfence: return unfence(cluster, run);
    case Hook::Step::promote: return promote(cluster, run);
    case Hook::Step::failback: {
        std::string wrong = verifies ? fence(cluster, run) : "";
        if (wrong.empty()) wrong = promote(cluster, run);
        if (wrong.starts_with("exit status 113")) unfence(cluster, run);
        return wrong;
    }
    case Hook::Step::rejoin:
        for (auto& s : cluster.servers())
            if (s.site() == run.from && s.powered_off()) return "exit status 113: no route to host";
        for (auto& s : cluster.servers())
            if (s.site() == run.from && world_.site(run.from).alive) s.rejoin();
        return {};
    default: return {};
    }
}

void SimHooks::run(const Hook& hook, const Service& service, const policies::HookRequest& request,
                   Done done) {
    runbook_.start(
        hook, service, request,
        [alive = std::weak_ptr(alive_), done = std::move(done)](auto result) {
            if (alive.lock()) done(std::move(result));
        },
        origin_);
    if (begins) begins(service, request);
}

} // namespace fairway::sim
