#include "daemon/ctl/candidate_probes.hpp"

#include "probes/uv_loop.hpp"
#include "probes/worker.hpp"

namespace fairway::ctl {

namespace {

class CandidateProbes {
  public:
    explicit CandidateProbes(policies::Verification& verification) : verification_(verification) {}

    void run() {
        assign_pending();
        loop_.run();
    }

  private:
    /// Targets with a verdict are dropped at an interval, because an assignment visits all.
    void assign_pending() {
        std::vector<probes::Assignment> all;
        for (const MemberId id : verification_.pending()) all.push_back({id, verification_.spec(id)});
        for (probes::Assignment& a : all) a.spec.detection = Detection::fixed;
        worker_.assign(std::move(all));
        next_assignment_ = loop_.after(500ms, [this] { assign_pending(); });
    }

    /// Where the worker would wait for the check's interval, the next probe is requested after `retest`.
    void observe(const Observation& seen) {
        const MemberId id = seen.member;
        verification_.observe(seen);
        if (verification_.pending().empty()) return loop_.stop();
        const Check& check = *verification_.spec(id).check;
        const bool worker_retests = next_look(cadences_[id], seen, check).has_value();
        if (worker_retests || !verification_.pending().contains(id)) retests_.erase(id);
        else retests_[id] = loop_.after(check.timing.retest, [this, id] { worker_.look({&id, 1}); });
    }

    policies::Verification& verification_;
    probes::UvLoop loop_;
    probes::ProbeWorker worker_{loop_,
                                [this](std::span<const Observation> batch) {
                                    for (const Observation& seen : batch) observe(seen);
                                },
                                [](const NameObservation&) {}};
    std::map<MemberId, Cadence> cadences_;
    std::map<MemberId, Loop::HandlePtr> retests_;
    Loop::HandlePtr next_assignment_;
};

} // namespace

void resolve_aliases(const std::set<std::string>& names, policies::Baseline& baseline) {
    if (names.empty()) return;
    std::set<std::string> pending = names, failed;
    probes::UvLoop loop;
    const auto take = [&](const NameObservation& seen) {
        for (const IpAddress& address : seen.addresses) baseline.addresses[seen.name].insert(address);
        const bool is_answered = !seen.addresses.empty() || (seen.v4 && seen.v6);
        if (is_answered || failed.contains(seen.name)) pending.erase(seen.name);
        else failed.insert(seen.name); // One lost query is no verdict.
        if (pending.empty()) loop.stop();
    };
    probes::ProbeWorker worker(
        loop, [](std::span<const Observation>) {}, take);
    worker.resolve({names.begin(), names.end()});
    loop.run();
}

void probe_candidate(policies::Verification& verification) {
    if (!verification.pending().empty()) CandidateProbes(verification).run();
}

} // namespace fairway::ctl
