#include "tests/sim/swarm/data_watch.hpp"

#include <algorithm>

namespace fairway::sim {

namespace {

/// G2 with the worlds' settings: max_lag, two intervals and a timeout.
constexpr Duration most_lost = 10s + 2 * 2s + 2s;

std::string first_label(const std::string& name) { return name.substr(0, name.find('.')); }

bool can_be_read(World& world, const Database& server) {
    Observation seen;
    return world.see(world.target(server.address), {}, seen, world.own) < 2s && seen.outcome == Outcome::pass;
}

} // namespace

const Service& DataWatch::service_of(const std::string& name) const {
    return story_.model().services[*story_.model().find_titled(name)];
}

bool DataWatch::commanded(const Cluster& cluster) const {
    World& world = story_.world();
    return std::ranges::any_of(story_.model().services, [&](const Service& s) {
        const auto asked = [&](const Drawn& d) { return d.grouped && faults_.last_command(d.name); };
        return world.has_cluster(s) && &world.cluster_of(s) == &cluster &&
               (faults_.last_command(first_label(s.title())) ||
                (s.group && std::ranges::any_of(settings_.services, asked)));
    });
}

std::vector<std::string> DataWatch::look() {
    const Runbook& runbook = story_.runbook();
    for (; promotions_ < runbook.promotions().size(); ++promotions_)
        judge_promotion(runbook.promotions()[promotions_]);
    for (; runs_ < runbook.runs().size(); ++runs_) judge_run(runs_);
    judge_answers();
    see_witnesses();
    see_denials();
    return std::exchange(found_, {});
}

void DataWatch::judge_promotion(const Promotion& p) {
    if (!p.old_primary) return;
    const Service& service = service_of(p.run.service);
    const Cluster& cluster = p.promoted->cluster();
    awaited_.insert_or_assign(first_label(p.run.service), p);
    // The world may restart or promote a database while the hook runs, which nobody can foresee.
    if (faults_.last_database_fault() >= p.run.begun - 1min) return;
    const std::string what = " by " + p.run.id + " (" + fairway::to_string(p.lost) + " of writes lost)";
    if (p.run.no_loss && p.lost > 0s) found_.push_back("G1: a planned switch lost writes" + what);
    if (commanded(cluster)) return;
    const bool fenced = service.hooks.at(Hook::Step::fence).required;
    if (fenced && p.old_primary_writes)
        found_.push_back("G3: promoted beside a primary that accepts writes" + what);
    // A site that is cut off as a whole writes on until it is fenced: that is G2's exception.
    const bool wrote_unseen =
        last_reached_[p.old_primary] < p.run.begun - 2s && story_.world().site(p.run.from).alive;
    const bool slow_hooks =
        story_.program(Hook::Step::fence).takes + story_.program(Hook::Step::promote).takes > 4s;
    // A primary whose probes are refused while it writes is isolated as well.
    const auto denied = denied_up_to_.find(p.old_primary);
    const Duration lost =
        denied == denied_up_to_.end() ? p.lost : std::min(p.lost, p.old_primary->time_beyond(denied->second));
    if (fenced && !wrote_unseen && lost > most_lost + (slow_hooks ? 40s : 0s))
        found_.push_back("G2: a failover lost too much" + what);
    if (fenced && cluster.synchronous && p.standby_passed_over && faults_.last_strike() < p.run.begun)
        found_.push_back("G2: a synchronous standby that had more was passed over" + what);
}

void DataWatch::judge_run(std::size_t index) {
    const auto& runs = story_.runbook().runs();
    const Run& run = runs[index];
    World& world = story_.world();
    const Service& service = service_of(run.service);
    if (run.step == Hook::Step::preflight || !world.has_cluster(service)) return;
    const Cluster& cluster = world.cluster_of(service);
    for (std::size_t i = 0; i < index; ++i) {
        const Run& other = runs[i];
        const bool overlaps =
            (!other.ended || *other.ended > run.begun) && other.step != Hook::Step::preflight;
        // The real daemon's hooks end with it; the simulated ones go on.
        if (overlaps && other.begun >= faults_.last_restart() &&
            &world.cluster_of(service_of(other.service)) == &cluster)
            found_.push_back("G3: two hooks at once, of " + other.id + " and " + run.id);
    }
    const auto seen = witnessed_.find(run.service);
    const bool played = run.begun - faults_.last_drill() < 1min;
    const bool outdated = story_.now() - faults_.last_strike() <= 1s; // witnesses are seen once a second
    if (run.step == Hook::Step::fence && !outdated && seen != witnessed_.end() &&
        seen->second.first == run.from && run.begun - seen->second.second > 15s && !commanded(cluster) &&
        !played && !service.group && run.begun - faults_.own_fault() > 15s)
        found_.push_back("G5: a healthy primary was fenced by " + run.id);
}

void DataWatch::judge_answers() {
    for (const Drawn& drawn : settings_.services) {
        if (!drawn.follows || !story_.running()) continue;
        const std::string answer = story_.answers(drawn.name);
        auto& replaced = replaced_[drawn.name];
        if (const auto p = awaited_.find(drawn.name); p != awaited_.end() && answer == p->second.run.to) {
            if (story_.report(drawn.name).followed->datacenter == answer)
                replaced.insert(p->second.old_primary);
            replaced.erase(p->second.promoted);
            awaited_.erase(p);
        }
        std::erase_if(replaced, [](const Database* d) { return d->role() == Role::standby && !d->fenced(); });
        // What an operator's on_all_down or on_no_primary answers is that operator's choice.
        const bool chosen = !drawn.on_no_primary.empty() || story_.drained(drawn.name, answer);
        const bool stored = story_.disk().failure.empty() && !story_.disk().hangs;
        if (!stored) replaced.clear();
        for (const Database* d : replaced)
            if (d->site() == answer && !chosen && !commanded(d->cluster()) &&
                story_.report(drawn.name).followed->datacenter == answer)
                found_.push_back("G4: " + drawn.name + " went back to the replaced primary in " + answer);
    }
}

void DataWatch::see_denials() {
    std::erase_if(denied_up_to_,
                  [](const auto& d) { return d.first->role() != Role::primary && !d.first->fenced(); });
    for (const std::string& site : settings_.sites)
        for (const Target* t : story_.world().targets(site))
            if (t->database && t->database->takes_writes() && t->says && t->says->outcome == Outcome::fail &&
                t->says->reason != Reason::starting)
                denied_up_to_[t->database] = t->database->position(story_.now());
}

void DataWatch::see_witnesses() {
    World& world = story_.world();
    for (const Service& service : story_.model().services) {
        if (!service.follows_primary()) continue;
        Cluster& cluster = world.cluster_of(service);
        for (const Database& s : cluster.servers())
            if (const Site& site = world.site(s.site());
                site.reachable && !site.unreachable_at_once && world.own.uplink)
                last_reached_[&s] = story_.now();
        const Database* primary = cluster.primary();
        const auto receives = [&](const Database& s) {
            return s.facts(story_.now()).upstream == primary->address && can_be_read(world, s) &&
                   s.position(story_.now()) > s.position(story_.now() - 1s);
        };
        const auto passes = [&](const Target* t) {
            Observation seen;
            return world.see(*t, story_.now(), seen, world.own) < 2s && seen.outcome == Outcome::pass;
        };
        const bool well = primary && std::ranges::any_of(cluster.servers(), receives) &&
                          std::ranges::all_of(world.applications(primary->site()), passes);
        if (!well) witnessed_.erase(service.title());
        else witnessed_.try_emplace(service.title(), primary->site(), story_.now());
    }
}

} // namespace fairway::sim
