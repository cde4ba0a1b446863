// The latest sampled clients of each service whose policy locates them. They are kept only in memory.
//
// Belongs to the control thread.
#pragma once

#include "config/model.hpp"
#include "policies/client_sample.hpp"

namespace fairway::daemon {

class RecentClients {
  public:
    /// It is long enough for a service with one query in five seconds.
    static constexpr Duration window = 10min;

    /// The services that remain keep their samples.
    void adopt(const Model& model);
    void add(const std::string& service, const policies::SampledClient& client, Instant now);
    policies::ClientSamples samples(Instant now) const;

  private:
    struct Ring {
        std::vector<std::pair<Instant, policies::SampledClient>> entries;
        std::size_t oldest = 0;
    };
    std::map<std::string, Ring> by_service_;
};

} // namespace fairway::daemon
