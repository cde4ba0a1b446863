// Which sampled clients a preview gets.
#include "daemon/serving/recent_clients.hpp"
#include "tests/unit/policies/builders.hpp"

using namespace fairway;
using namespace fairway::policies::test;

TEST_CASE("recent clients are enough, bounded, kept through a reload, and expire") {
    Model model = world(2);
    serve(model, "near", Latency{});
    serve(model, "www", Weighted{});
    fairway::daemon::RecentClients clients;
    clients.adopt(model);
    const auto ask = [&](const std::string& service, const std::string& resolver, int times) {
        for (int n = 0; n < times; ++n) clients.add(service, {ip(resolver)}, dawn);
    };
    ask("www.test", "192.0.2.1", 200);
    ask("near.test", "192.0.2.1", 99);
    CHECK(clients.samples(dawn).empty());
    ask("near.test", "192.0.2.2", 2000);
    clients.adopt(model);
    const auto sample = clients.samples(dawn + 9min).at("near.test");
    CHECK(sample.size() == 1024);
    CHECK(sample.front().resolver == ip("192.0.2.2"));
    CHECK(clients.samples(dawn + 11min).empty());
}
