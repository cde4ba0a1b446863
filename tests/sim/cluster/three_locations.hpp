// The deployment three-locations in the simulator: three nodes with etcd, and a fence like the shipped one.
#pragma once

#include "tests/sim/cluster/pager.hpp"
#include "tests/sim/cluster/pair_story.hpp"

namespace fairway::sim {

inline std::string shipped_service(const std::string& failover) {
    return follow + "failover: " + (failover == "automatic" ? "{mode: automatic, after: 0s}" : failover) +
           "\n" +
           "hooks: {fence: {exec: [/srv/fence], timeout: 60s}, promote: {exec: [/srv/promote], timeout: "
           "30s}, "
           "unfence: {exec: [/srv/unfence]}, rejoin: {exec: [/srv/rejoin], timeout: 2m}}\n";
}
inline const std::string after_30s = "{mode: automatic}"; // the default of `after`

class ThreeLocations : public ClusterStory {
  public:
    explicit ThreeLocations(const std::string& failover = "automatic", ShippedFence fence = {})
        : ThreeLocations(fence, sites(2, {{"shop", shipped_service(failover)}}, with_references)) {}

    ThreeLocations(ShippedFence fence, const std::string& yaml)
        : ClusterStory(yaml, {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}}, with_etcd) {
        allow_outages();
        compare_answers(false);
        hooks_end_with_process = runbook().verifies = true;
        runbook().shipped_fence = fence;
        pager.runs(1min);
        REQUIRE((not_ready().empty() || mentions(yaml, "failover: approval")));
    }

    Pager pager{*this};
    const std::string shop = "shop.gtm.example.com";

    Database& east() { return world().database("east"); }
    Database& west() { return world().database("west"); }
    std::string not_ready() const { return report("ns2").services.back().automatic_off; }

    void east_links(bool uplink, bool vpn) {
        world().site("east").uplink = uplink;
        world().site("east").vpn = vpn;
        world().settle();
    }
    /// The standby's stream resumes 10 s after the links.
    void interrupt(Duration lasts) {
        west().stream_stalls = true;
        east_links(false, false);
        pager.runs(lasts);
        east_links(true, true);
        pager.runs(10s);
        west().stream_stalls = false;
        world().settle();
    }
    void run_until_hooks(const std::string& begun) {
        for (int n = 0; n < 1200 && runbook().text() != begun; ++n) pager.runs(250ms);
        REQUIRE(runbook().text() == begun);
    }
    /// Some database accepts writes, and every node answers with its site.
    bool serves() {
        const Database* primary = east().cluster().primary();
        return primary && answers("ns2", "shop") == primary->site() && equal("shop");
    }
    bool has_paged(const std::string& state, const std::string& words) const {
        return std::ranges::any_of(pager.notifications(), [&](const Pager::Notification& n) {
            return n.state == state && mentions(n.summary + "\n" + n.description + "\n" + n.command, words);
        });
    }
};

} // namespace fairway::sim
