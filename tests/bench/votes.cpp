// What a cluster costs each node: bytes to the others in peace and when a site is lost, memory, and processor
// time beside that of the same nodes without `cluster:`, in pairs. Sixteen nodes, 2,000 services in ten
// datacenters with a check each (20,000 checks), in virtual time.
//
//     tests/bench/votes [SERVICES]
#define DOCTEST_CONFIG_IMPLEMENT // which the simulated world includes
#include "policies/health/votes.hpp"
#include "tests/sim/cluster.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <ctime>

using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

constexpr int datacenters = 10, nodes = 16, pairs = 7, window_seconds = 10;

std::string configuration(int services) {
    std::string text = "checks: {web: {type: http, port: 8080, path: /healthz}}\ndatacenters:\n";
    for (int d = 0; d < datacenters; ++d)
        text += "  d" + std::to_string(d) + ": {region: r" + std::to_string(d) + "}\n";
    text += "services:\n";
    for (int s = 0; s < services; ++s) {
        text += "  s" + std::to_string(s) +
                ".gtm.example.com:\n    policy: weighted\n    application: web\n    endpoints:\n";
        for (int d = 0; d < datacenters; ++d)
            text += "      d" + std::to_string(d) + ": {addresses: [10." + std::to_string(d) + "." +
                    std::to_string(s / 250) + "." + std::to_string(s % 250 + 1) + "]}\n";
    }
    return text;
}

double processor() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

/// Percent of a core that each node takes, in peace.
double share(ClusterStory& s) {
    const double before = processor();
    s.runs(window_seconds * 1s);
    return (processor() - before) / window_seconds / nodes * 100;
}

} // namespace

int main(int argc, char** argv) {
    const int services = argc > 1 ? std::atoi(argv[1]) : 2000;
    std::vector<Stands> all;
    for (int n = 0; n < nodes; ++n)
        all.push_back({"n" + std::to_string(10 + n), "d" + std::to_string(n % datacenters)});
    ClusterStory s(configuration(services), all);
    s.without_invariants();
    ClusterStory alone(configuration(services), all);
    alone.without_cluster();
    s.runs(30s);
    alone.runs(30s);
    const auto at_rest = s.net().bytes;
    std::vector<double> more, ratios;
    for (int pair = 0; pair < pairs; ++pair) {
        const double with = share(s), without = share(alone);
        more.push_back(with - without);
        ratios.push_back(with / without);
    }
    std::ranges::sort(more);
    std::ranges::sort(ratios);
    const double a_second = static_cast<double>(s.net().bytes - at_rest) / nodes / (pairs * window_seconds);
    const auto before = s.net().bytes;
    s.kill("d3");
    s.runs(20s);
    const double burst = static_cast<double>(s.net().bytes - before) / nodes - 20 * a_second;
    const std::size_t memory = static_cast<std::size_t>(services) * datacenters *
                               (sizeof(fairway::policies::Poll) + nodes * sizeof(fairway::policies::Cast) +
                                sizeof(fairway::policies::Shared));
    std::printf("%d nodes, %d checks: each sends %.1f kB/s in peace, and %.2f MB when a site is lost; %.1f "
                "MB of votes\n",
                nodes, services * datacenters, a_second / 1e3, burst / 1e6,
                static_cast<double>(memory) / 1e6);
    std::printf(
        "each takes %.2f %% of a core more than without a cluster (%.2f to %.2f), or %.2f times as much\n",
        more[pairs / 2], more.front(), more.back(), ratios[pairs / 2]);
    return 0;
}
