#include "config/load/probe_demand.hpp"

#include "config/load/draft.hpp"
#include "config/probe_cost.hpp"
#include "config/probe_spec.hpp"

#include <cmath>
#include <unordered_set>

namespace fairway::load {

namespace {

/// CPU time per second. The rest of a thread is for the retests when many targets fail at once.
constexpr Duration work_of_a_thread = 700ms;
constexpr unsigned most_probe_threads = 64; // as in the schema

struct ProbeDemand {
    double rate = 0; ///< probes per second
    Duration work{}; ///< CPU time per second
    std::map<std::string, double> by_target;
    std::unordered_set<std::string> counted; ///< identical probes run once

    void add(const ProbeSpec& p) {
        if (std::holds_alternative<PushCheck>(p.check->kind) || !counted.insert(p.key()).second) return;
        const double per_second = std::chrono::duration<double>(1) / p.check->timing.interval;
        rate += per_second;
        work += std::chrono::duration_cast<Duration>(probe_cost(*p.check) * per_second);
        if (p.port != 0) by_target[p.target_text()] += per_second;
    }
    void add(const Model& model, const Service& s) {
        for (const Endpoint& e : s.endpoints) {
            const auto add_check = [&](CheckIndex c, bool) {
                for (const ProbeSpec& p : probe_specs(model, s, e, c)) add(p);
            };
            for (const auto* tier : {&s.application, &s.stateful})
                if (*tier && is_checked(s, e)) each_check(**tier, add_check);
        }
    }
    unsigned threads() const {
        return std::max(1U, static_cast<unsigned>(std::ceil(1.0 * work / work_of_a_thread)));
    }
};

} // namespace

unsigned probe_threads(const Model& model, unsigned cores) {
    if (model.probes.threads != 0) return model.probes.threads;
    ProbeDemand demand;
    for (const Service& s : model.services) demand.add(model, s);
    return std::min({demand.threads(), std::max(cores, 1U), most_probe_threads});
}

void review_probe_demand(Binding& b) {
    ProbeDemand demand;
    for (std::size_t i = 0; i < b.model.services.size(); ++i)
        if (b.services[i].usable) demand.add(b.model, b.model.services[i]);
    if (b.model.cluster) review_probes_of_cluster(b, demand.by_target);
    for (const auto& [target, rate] : demand.by_target)
        if (rate > most_probes_of_a_target)
            b.problems.warning({b.file}, "the checks of " + target +
                                             " cannot keep their intervals: the limit for one address is " +
                                             std::to_string(most_probes_of_a_target) +
                                             " probes a second. Raise `interval`, or give services the same "
                                             "`host`, so that they share a probe");
    const unsigned configured = b.model.probes.threads;
    if (demand.threads() <= std::max(configured, 1U)) return;
    const std::string needed = std::to_string(demand.threads());
    // The file may be checked on another machine than the one that runs it.
    const std::string present = configured == 0
                                    ? "fairwayd chooses their number when it starts, at most one per core"
                                    : "`probes.threads` is " + std::to_string(configured);
    b.problems.warning({b.file}, std::to_string(std::lround(demand.rate)) + " probes a second take about " +
                                     std::to_string(demand.work / 10ms) + " % of a core, and need " + needed +
                                     " threads; " + present + ". Set `probes: {threads: " + needed +
                                     "}` and restart if the machine has that many cores. Otherwise raise "
                                     "`interval`, or set `reuse` in HTTPS checks, if there are any");
}

} // namespace fairway::load
