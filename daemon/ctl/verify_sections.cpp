#include "daemon/ctl/verify_sections.hpp"

#include "daemon/client/client.hpp"

#include <algorithm>
#include <array>

namespace fairway::ctl {

namespace {

/// Returns why the Alertmanager would not take alerts, or nothing.
std::string try_alertmanager(const AlertTarget& target) {
    std::string url = target.url;
    if (url.ends_with('/')) url.pop_back();
    return client::fetch({.url = url + "/api/v2/alerts?filter=alertname%3D%22FairwayVerification%22",
                          .trust = {.ca = {.file = target.ca_file}},
                          .token_file = target.token_file,
                          .proxy_from_environment = true,
                          .timeout = 5s})
        .failure();
}

/// The probes, the preview or verify_receivers() judge these.
bool is_tried(std::string_view section) {
    constexpr std::array tried{"services", "templates", "checks",  "defaults",   "datacenters", "groups",
                               "brake",    "rules",     "clients", "self_doubt", "include",     "alerts"};
    return std::ranges::count(tried, section) > 0;
}

} // namespace

void verify_receivers(const AlertSettings& alerts, const policies::Baseline& baseline,
                      policies::VerificationResult& result) {
    const auto is_new = [&](const AlertTarget& target) {
        return !baseline.receivers.contains(policies::receiver_id(target));
    };
    for (const AlertTarget& target : alerts.alertmanagers)
        if (const std::string why = is_new(target) ? try_alertmanager(target) : ""; !why.empty())
            result.warnings.push_back(
                {.target = "Alertmanager at " + target.host(), .error = "it would get no page: " + why});
    for (const AlertTarget& target : alerts.webhooks)
        if (is_new(target))
            result.unverified.push_back(
                {.target = "webhook at " + target.host(), .error = "no message is sent to it"});
    if (alerts.alertmanagers.empty() && alerts.webhooks.empty() && !baseline.receivers.empty())
        result.warnings.push_back(
            {.target = "alerts",
             .error = "the last receiver is removed, so this name server would page nobody"});
}

void list_untried_sections(std::span<const std::string> keys, policies::VerificationResult& result) {
    std::set<std::string> sections;
    for (const std::string& key : keys) {
        const std::string section = key.substr(0, key.find('.'));
        if (!is_tried(section)) sections.insert(section);
        else if (key.ends_with(".hooks") || key.find(".hooks.") != std::string::npos)
            sections.insert("hooks");
    }
    for (const std::string& section : sections)
        result.unverified.push_back(
            {.target = section,
             .error = section == "hooks" ? "they do not run. After the reload: fairwayctl preflight SERVICE"
                                         : "this section has changed, and cannot be tried"});
}

} // namespace fairway::ctl
