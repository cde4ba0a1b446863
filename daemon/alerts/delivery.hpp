// Whether an Alertmanager has delivered a test page, by its counters. These functions do no I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace fairway::daemon {

struct PageDelivery {
    enum class Result : std::uint8_t { delivered, unconfirmed, failed }; ///< from the best to the worst
    Result result = Result::unconfirmed;
    std::string detail{}; ///< in sentences
    bool settled = true;  ///< false: waiting may change the result
};
const char* delivery_word(PageDelivery::Result result);

/// Alertmanager counts a notification when it begins, and each of its requests when that has ended
/// (RetryStage in notify/notify.go).
struct IntegrationCounters {
    double begun = 0, failed = 0, requests = 0, failed_requests = 0;
};
using DeliveryCounters = std::map<std::string, IntegrationCounters>; ///< by integration, such as "webhook"
using Integrations = std::set<std::string>;

/// Reads a response to GET /metrics. Nullopt: it lacks the counters.
std::optional<DeliveryCounters> delivery_counters(std::string_view metrics);

/// Reads the configuration as GET /api/v2/status prints it. Nullopt: a receiver was not found.
std::optional<Integrations> integrations_of(std::set<std::string> receivers, std::string_view configuration);

/// Whether each of the `expected` integrations has begun a notification, or any if they are unknown.
bool have_all_begun(const DeliveryCounters& before, const DeliveryCounters& after,
                    const std::optional<Integrations>& expected);

/// Each of the `expected` integrations has to notify. If they are unknown, any one is enough.
PageDelivery judge_delivery(const DeliveryCounters& before, const DeliveryCounters& after,
                            const std::optional<Integrations>& expected);

} // namespace fairway::daemon
