#include "daemon/report/traffic_json.hpp"

#include "daemon/json/parts.hpp"

namespace fairway::daemon {

std::string traffic_json(const Traffic& traffic) {
    using parts::Json;
    constexpr std::array<const char*, site_health_states> fields{"unknown_ms", "healthy_ms", "degraded_ms",
                                                                 "down_ms", "taken_out_ms"};
    Json sites = Json::array();
    for (const Traffic::Site& site : traffic.sites) {
        Json one{{"name", site.datacenter}, {"answers", site.total}, {"share", traffic.share(site)}};
        for (std::size_t i = 0; i < fields.size(); ++i) one[fields.at(i)] = parts::whole_ms(site.time.at(i));
        sites.push_back(std::move(one));
    }
    const WallTime last = traffic.first_step + static_cast<std::int64_t>(traffic.steps) * traffic.step;
    return parts::dump({{"since", to_string(traffic.since)},
                        {"until", to_string(traffic.until)},
                        {"answers_since", to_string(traffic.first_step)},
                        {"answers_until", to_string(last)},
                        {"answers", traffic.total},
                        {"datacenters", std::move(sites)}});
}

} // namespace fairway::daemon
