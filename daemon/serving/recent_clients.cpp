#include "daemon/serving/recent_clients.hpp"

#include <algorithm>

namespace fairway::daemon {

namespace {

bool locates_clients(const Service& service) {
    bool locates = false;
    each_policy(service.policy, [&](const Policy& p) {
        locates |= std::holds_alternative<Latency>(p) || std::holds_alternative<Geo>(p);
    });
    return locates;
}

/// 1,024 samples give a share within about 3 points. Up to 1,024 services share 3 MB.
std::size_t samples_per_service(std::size_t services) {
    return std::clamp<std::size_t>(65536 / services, 64, 1024);
}

/// A few queries of an operator or a monitor are not the service's traffic.
bool is_representative(const std::vector<policies::SampledClient>& sample) {
    std::uint64_t answers = 0;
    for (const policies::SampledClient& client : sample) answers += client.weight;
    return sample.size() >= 50 && answers >= 100;
}

} // namespace

void RecentClients::adopt(const Model& model) {
    std::map<std::string, Ring> next;
    for (const Service& service : model.services)
        if (locates_clients(service)) next[service.title()] = std::move(by_service_[service.title()]);
    by_service_ = std::move(next);
}

void RecentClients::add(const std::string& service, const policies::SampledClient& client, Instant now) {
    const auto found = by_service_.find(service);
    if (found == by_service_.end()) return;
    Ring& ring = found->second;
    if (ring.entries.size() < samples_per_service(by_service_.size())) {
        ring.entries.emplace_back(now, client);
        return;
    }
    ring.entries[ring.oldest] = {now, client};
    ring.oldest = (ring.oldest + 1) % ring.entries.size();
}

policies::ClientSamples RecentClients::samples(Instant now) const {
    policies::ClientSamples all;
    for (const auto& [service, ring] : by_service_) {
        std::vector<policies::SampledClient> sample;
        for (const auto& [taken, client] : ring.entries)
            if (now - taken <= window) sample.push_back(client);
        if (is_representative(sample)) all.emplace(service, std::move(sample));
    }
    return all;
}

} // namespace fairway::daemon
