// Which counter of the DNS workers belongs to which service and datacenter, and what they have counted
// lately.
//
// A pair keeps its counter for as long as the configuration has it, so a reload changes no count. All methods
// belong to the control thread, except for size() and totals().
#pragma once

#include "daemon/base/traffic.hpp"
#include "policies/answer_plan.hpp"
#include "policies/report/report.hpp"

#include <deque>
#include <map>
#include <mutex>

namespace fairway::daemon {

class AnswerCounts {
  public:
    using Sums = std::vector<std::uint64_t>; ///< by counter, over all workers
    /// By service and datacenter. The datacenter is empty for the static addresses of `on_all_down`.
    using Totals = std::map<std::pair<std::string, std::string>, std::uint64_t>;

    /// Observed shares are those of this long a time, or of the time since the service's answers changed.
    static constexpr Duration window = 60s;

    /// Gives each endpoint of a new model a counter, and releases those of services and datacenters that are
    /// gone.
    void adopt(const Model& model, const Sums& sums);
    /// Enters the counters into a served plan.
    void mark(AnswerPlan& plan, const Model& model, ServiceIndex service);
    /// The title of the service that has this counter. Null: none has it any more.
    const std::string* service_of(std::uint32_t counter) const;

    bool is_sample_due(Instant now) const;
    void sample(Sums sums, Instant now); ///< when it is due, and after answers have changed
    /// Fills in the recent answers of the endpoints. The report is of the model that was adopted last.
    void observe(policies::Report& report, const Sums& sums) const;

    /// The answers since the previous call. One with several datacenters is split evenly among them.
    NewAnswers take_new(const Sums& sums);

    std::size_t size() const; ///< how many sums the other methods need
    Totals totals(const Sums& sums) const;

  private:
    /// An answer with the addresses of several datacenters counts for each of them.
    using Key = std::pair<std::string, std::vector<std::string>>;
    struct Counter {
        std::uint32_t number = 0;
        std::uint64_t base = 0;  ///< what an earlier owner has counted
        std::uint64_t taken = 0; ///< by take_new()
        std::uint64_t in(const Sums& sums) const;
    };
    using Sample = std::pair<Instant, Sums>;

    std::uint32_t counter_of(const Key& key);
    void collect(const Key& key, Counter& counter, const Sums& sums);
    AnswerCounters counters_of(const Choice& choice, const Model& model, ServiceIndex service);

    mutable std::mutex mutex_;
    std::map<Key, Counter> counters_;                     ///< changed under the mutex
    std::uint32_t next_ = 1;                              ///< likewise
    std::deque<Counter> released_;                        ///< used again only when there are no new ones
    std::vector<std::vector<std::uint32_t>> by_endpoint_; ///< by service
    std::vector<const std::string*> services_;            ///< by counter; they point into `counters_`
    std::string endpoints_;                               ///< those of the model that was adopted last
    std::deque<Sample> samples_;                          ///< oldest first
    NewAnswers collected_; ///< for take_new(); it also has the last answers of released counters
};

} // namespace fairway::daemon
