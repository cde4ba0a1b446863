#include "daemon/upgrade/running_status.hpp"

#include "config/json/value.hpp"
#include "daemon/client/client.hpp"
#include "policies/pending_failover.hpp"
#include "policies/switch.hpp"

#include <algorithm>
#include <cstdint>
#include <map>

namespace fairway::daemon {

using policies::FailoverStatus;

namespace {

FailoverStatus::Switch switch_phase(const JsonValue& running) {
    using enum policies::SwitchStep;
    if (running.is_null()) return FailoverStatus::Switch::none;
    const std::string step = running.text("step");
    const bool precedes_promotion = std::ranges::any_of(std::array{prepare, fence, promote},
                                                        [&](auto known) { return to_string(known) == step; });
    return precedes_promotion && running.text("operator").empty() ? FailoverStatus::Switch::before_promotion
                                                                  : FailoverStatus::Switch::other;
}

/// The failing targets, by service and datacenter.
using FailingTargets =
    std::map<std::pair<std::string, std::string>, std::vector<FailoverStatus::FailingTarget>>;

FailingTargets failing_targets(const JsonValue& status) {
    const WallTime now = parse_time(status.text("at")).value_or(WallTime{});
    FailingTargets all;
    for (const JsonValue& member : status.at("members").items()) {
        if (member.at("last").text("outcome") != "fail") continue;
        const FailoverStatus::FailingTarget target{member.text("verdict") == "unready",
                                                   now - parse_time(member.text("since")).value_or(now)};
        for (const JsonValue& service : member.at("services").items())
            all[{service.text(), member.text("datacenter")}].push_back(target);
    }
    return all;
}

FailoverStatus failover_status(const JsonValue& service, FailingTargets& failing) {
    const std::string site = service.at("followed").text("datacenter");
    const auto is_unhealthy_primary = [&](const JsonValue& e) {
        return e.text("datacenter") == site &&
               (e.text("application") == "unready" || e.text("stateful") == "unready");
    };
    return {.frozen = service.text("state") == "frozen",
            .automatic_switch = switch_phase(service.at("switch")),
            .site_is_unhealthy = std::ranges::any_of(service.at("endpoints").items(), is_unhealthy_primary),
            .failing = failing[{service.text("name"), site}]};
}

} // namespace

std::string service_with_pending_failover(const Model& model) {
    if (std::ranges::none_of(model.services, &Service::follows_primary)) return {};
    client::Request request{.url = "http://fairwayd/v1/status",
                            .unix_socket = model.control.socket,
                            .timeout = 10s,
                            .size_limit = SIZE_MAX};
    // A process that does not respond completes no failover either, and has to remain replaceable.
    const JsonValue status = JsonValue::parse(client::fetch(std::move(request)).body).value_or(JsonValue());
    FailingTargets failing = failing_targets(status);
    for (const JsonValue& service : status.at("services").items()) {
        const JsonValue automatic = service.at("automatic_failover");
        if (automatic.is_null() || automatic.flag("approval_required")) continue;
        if (policies::is_failover_pending(failover_status(service, failing), model))
            return service.text("name");
    }
    return {};
}

} // namespace fairway::daemon
