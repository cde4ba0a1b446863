// What a cluster costs each node: bytes to the others in peace and when a site is lost, memory, and processor
// time beside that of the same nodes when nothing connects them. Sixteen nodes, 2,000 services in ten
// datacenters with a check each (20,000 checks), in virtual time.
//
//     tests/bench/votes [SERVICES]
#define DOCTEST_CONFIG_IMPLEMENT // which the simulated world includes
#include "policies/health/votes.hpp"
#include "tests/sim/cluster.hpp"

#include <cstdio>
#include <cstdlib>
#include <ctime>

using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

constexpr int datacenters = 10, nodes = 16;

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
    s.runs(30s);
    return (processor() - before) / 30 / nodes * 100;
}

} // namespace

int main(int argc, char** argv) {
    const int services = argc > 1 ? std::atoi(argv[1]) : 2000;
    std::vector<Stands> all;
    for (int n = 0; n < nodes; ++n)
        all.push_back({"n" + std::to_string(10 + n), "d" + std::to_string(n % datacenters)});
    ClusterStory s(configuration(services), all);
    s.without_invariants();
    s.runs(30s);
    const auto at_rest = s.net().bytes;
    const double together = share(s);
    const double a_second = static_cast<double>(s.net().bytes - at_rest) / nodes / 30;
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
    s.revive("d3");
    s.cut_streams();
    s.runs(60s);
    const double alone = share(s);
    std::printf("deciding takes %.2f %% of a core for each, and %.2f %% without any stream\n", together,
                alone);
    return 0;
}
