#include "daemon/ctl/command.hpp"

namespace fairway::ctl {

Command status(), cluster(), history(), explain(), latency(), latency_map(), drain(), undrain(), weight(),
    maintenance(), force(), freeze(), unfreeze(), failover(), failback(), planned_switch(), approve(),
    preflight(), rejoin(), what_if(), drill(), reload(), upgrade(), zone(), version(), check_config(),
    check_delegation(), key(), kubernetes(), incidents(), report();

const std::vector<Command>& commands() {
    static const std::vector<Command> all{status(),
                                          cluster(),
                                          history(),
                                          incidents(),
                                          report(),
                                          explain(),
                                          latency(),
                                          latency_map(),
                                          drain(),
                                          undrain(),
                                          weight(),
                                          maintenance(),
                                          force(),
                                          freeze(),
                                          unfreeze(),
                                          failover(),
                                          failback(),
                                          planned_switch(),
                                          approve(),
                                          preflight(),
                                          rejoin(),
                                          what_if(),
                                          drill(),
                                          reload(),
                                          upgrade(),
                                          zone(),
                                          version(),
                                          check_config(),
                                          check_delegation(),
                                          key(),
                                          kubernetes()};
    return all;
}

} // namespace fairway::ctl
