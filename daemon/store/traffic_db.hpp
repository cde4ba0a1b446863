// traffic.db: the answers and the health of each datacenter over time, for graphs and reports.
//
// It is a file of its own, so that it neither takes the journal's space nor delays a start. It belongs to the
// storage thread, and traffic_reader reads it. Every function throws std::runtime_error; the object must not
// be used after that.
#pragma once

#include "daemon/base/traffic.hpp"
#include "daemon/store/sqlite.hpp"
#include "daemon/store/traffic_format.hpp"

#include <map>
#include <optional>

namespace fairway::daemon {

class TrafficDb {
  public:
    /// Ended periods of one state of health that are kept. The outage of a datacenter with 2,000 services
    /// ends 4,000 of them.
    static constexpr std::int64_t most_service_spans = 200'000, most_datacenter_spans = 20'000;

    /// A damaged file is replaced by an empty one.
    explicit TrafficDb(const std::filesystem::path& file);

    /// Without `now`, nothing expires, because the clock is in doubt.
    void add(const TrafficSample& sample, std::optional<WallTime> now);

  private:
    std::int64_t series_of(const TrafficKey& key);
    void add_answers(const NewAnswers& answers, WallTime at);
    void adopt_keys(const TrafficSample& sample);
    void add_health(const TrafficSample& sample);
    void expire(WallTime now);
    void limit_spans();

    Database db_;
    std::map<TrafficKey, std::int64_t> series_;
    std::optional<WallTime> previous_; ///< The time of the last sample that this object has stored.
    std::optional<WallTime> expired_;
    std::shared_ptr<const std::vector<TrafficKey>> keys_;
    std::vector<std::pair<std::int64_t, SiteHealth>> open_; ///< The series and the state of each key.
    std::int64_t spans_since_limit_ = most_service_spans;
};

} // namespace fairway::daemon
