#include "daemon/alerts/delivery.hpp"

#include "config/sentence.hpp"
#include "config/system/text_file.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <sstream>

namespace fairway::daemon {

namespace {

double IntegrationCounters::*counter_named(std::string_view metric) {
    if (metric == "alertmanager_notifications_total") return &IntegrationCounters::begun;
    if (metric == "alertmanager_notifications_failed_total") return &IntegrationCounters::failed;
    if (metric == "alertmanager_notification_requests_total") return &IntegrationCounters::requests;
    if (metric == "alertmanager_notification_requests_failed_total")
        return &IntegrationCounters::failed_requests;
    return nullptr;
}

DeliveryCounters counted_since(const DeliveryCounters& before, DeliveryCounters after) {
    for (const auto& [name, was] : before) {
        IntegrationCounters& is = after[name];
        is = {is.begun - was.begun, is.failed - was.failed, is.requests - was.requests,
              is.failed_requests - was.failed_requests};
    }
    return after;
}

PageDelivery judge_integration(const std::string& name, const IntegrationCounters& counted) {
    using enum PageDelivery::Result;
    const std::string subject = "A notification by " + name, advice = ". Alertmanager's log has the cause.";
    const double accepted = counted.requests - counted.failed_requests;
    if (counted.begun < 0) return {unconfirmed, "Its counters were reset during the test. Check the pager."};
    if (counted.failed > 0) return {failed, subject + " failed" + advice};
    if (accepted > 0 && accepted >= counted.begun) return {delivered};
    if (counted.failed_requests > 0) return {failed, subject + " keeps failing" + advice, false};
    if (accepted > 0)
        return {unconfirmed, "Not all notifications by " + name + " have ended. Check the pager.", false};
    if (counted.begun > 0) return {failed, subject + " got no response.", false};
    return {failed, "It sent no notification by " + name + ". Check the intervals of its route.", false};
}

} // namespace

const char* delivery_word(PageDelivery::Result result) {
    constexpr std::array words{"delivered", "unconfirmed", "failed"};
    return words.at(static_cast<std::size_t>(result));
}

std::optional<DeliveryCounters> delivery_counters(std::string_view metrics) {
    constexpr std::string_view label = "integration=\"";
    DeliveryCounters all;
    bool has_requests = false;
    while (const auto line = take_line(metrics)) {
        const auto counter = counter_named(line->substr(0, line->find('{')));
        const std::size_t labeled = line->find(label), labels_end = line->rfind("} ");
        if (!counter || labeled == line->npos || labels_end == line->npos) continue;
        const std::string_view name = line->substr(labeled + label.size()),
                               number = line->substr(labels_end + 2);
        double value = 0;
        if (std::from_chars(number.data(), number.data() + number.size(), value).ec != std::errc())
            return std::nullopt;
        all[std::string(name.substr(0, name.find('"')))].*counter += value;
        has_requests |= counter == &IntegrationCounters::requests;
    }
    return has_requests ? std::optional(all) : std::nullopt;
}

std::optional<Integrations> integrations_of(std::set<std::string> receivers, std::string_view configuration) {
    constexpr std::string_view item = "- name: ", suffix = "_configs:";
    Integrations found;
    std::string section;
    bool wanted = false;
    std::istringstream lines{std::string(configuration)};
    for (std::string line; std::getline(lines, line);) {
        if (line.find_first_not_of(" -") == 0) section = line;
        if (section != "receivers:") continue;
        if (line.starts_with(item)) {
            std::string name = line.substr(item.size());
            if (name.find_first_of("\"'") == 0) name = name.substr(1, name.size() - 2);
            wanted = receivers.contains(name);
            receivers.erase(name);
        } else if (wanted && line.find_first_not_of(" -") == 2 && line.ends_with(suffix)) {
            found.insert(line.substr(2, line.size() - 2 - suffix.size()));
        }
    }
    return receivers.empty() ? std::optional(found) : std::nullopt;
}

bool have_all_begun(const DeliveryCounters& before, const DeliveryCounters& after,
                    const std::optional<Integrations>& expected) {
    DeliveryCounters counted = counted_since(before, after);
    if (!expected) return std::ranges::any_of(counted, [](const auto& one) { return one.second.begun > 0; });
    return std::ranges::all_of(*expected, [&](const std::string& name) { return counted[name].begun > 0; });
}

PageDelivery judge_delivery(const DeliveryCounters& before, const DeliveryCounters& after,
                            const std::optional<Integrations>& expected) {
    using enum PageDelivery::Result;
    DeliveryCounters counted = counted_since(before, after);
    Integrations names = expected.value_or(Integrations());
    for (const auto& [name, its] : counted)
        if (!expected && (its.begun != 0 || its.requests != 0 || its.failed != 0)) names.insert(name);
    if (names.empty()) return {failed, "It sent no notification. Check its routes.", false};
    PageDelivery worst{delivered, "It notified by " + listed({names.begin(), names.end()}) + "."};
    for (const std::string& name : names)
        if (PageDelivery one = judge_integration(name, counted[name]); one.result > worst.result)
            worst = std::move(one);
    return worst;
}

} // namespace fairway::daemon
