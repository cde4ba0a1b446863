#include "daemon/ctl/command.hpp"

namespace fairway::ctl {

Command status(), cluster(), history(), explain(), latency(), latency_map(), drain(), undrain(), weight(),
    maintenance(), force(), freeze(), unfreeze(), failover(), failback(), planned_switch(), approve(),
    preflight(), rejoin(), what_if(), drill(), reload(), upgrade(), zone(), version(), check_config(),
    check_delegation(), key(), kubernetes(), incidents(), report(), test_page(), apply_names(), team_names();

const std::vector<Command>& commands() {
    static const std::vector<Command> all = [] {
        std::vector<Command> list;
        const auto group = [&](const char* task, std::initializer_list<Command> members) {
            for (const Command& command : members) list.emplace_back(command).group = task;
        };
        group("Inspect", {status(), cluster(), explain(), history(), incidents(), report()});
        group("Steer traffic", {drain(), undrain(), weight(), maintenance(), force(), freeze(), unfreeze()});
        group("Fail over", {failover(), failback(), planned_switch(), approve(), rejoin()});
        group("Rehearse", {what_if(), preflight(), test_page(), drill()});
        group("Configure", {check_config(), reload(), kubernetes(), latency(), latency_map()});
        group("Manage a team's names", {apply_names(), team_names()});
        group("Manage zones", {zone(), check_delegation(), key()});
        group("Manage the programs", {upgrade(), version()});
        return list;
    }();
    return all;
}

} // namespace fairway::ctl
