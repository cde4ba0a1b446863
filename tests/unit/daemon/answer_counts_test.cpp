#include "daemon/serving/answer_counts.hpp"
#include "tests/unit/policies/builders.hpp"

#include <doctest/doctest.h>

using namespace fairway;

TEST_CASE("in a burst of changes, a service counts no earlier answer and misses at most 2 s of them") {
    namespace make = policies::test;
    Model model = make::world(1);
    const std::string name = make::serve(model, "www", make::in_order(1)).title();
    fairway::daemon::AnswerCounts counts;
    counts.adopt(model, {});
    constexpr std::uint64_t answers = 1000; // one before each change
    const auto time_of = [](std::uint64_t change) { return make::at(10ms * change).mono; };
    for (std::uint64_t n = 0; n <= answers; ++n) counts.sample({0, n}, time_of(n));

    for (std::uint64_t n = 0; n <= answers; ++n) {
        CAPTURE(n);
        policies::Report report;
        policies::ServiceReport& service = report.services.emplace_back();
        service.name = name;
        service.since = time_of(n);
        service.endpoints.emplace_back().datacenter = make::site_name(0);
        counts.observe(report, {0, answers});
        REQUIRE(service.endpoints[0].answers <= answers - n);
        REQUIRE(service.endpoints[0].answers + 200 >= answers - n);
    }
}

TEST_CASE("a datacenter keeps its counter through reloads, also at another position") {
    namespace make = policies::test;
    Model model = make::world(2);
    Service& service = make::serve(model, "www", Weighted{});
    fairway::daemon::AnswerCounts counts;
    const auto counters_after_reload = [&](EndpointIndex e) {
        counts.adopt(model, {});
        AnswerPlan plan{.choices = {{e, service.endpoints[e].addresses}}};
        counts.mark(plan, model, 0);
        return plan.choices[0].counters;
    };
    const AnswerCounters east = counters_after_reload(0);
    CHECK(counters_after_reload(0) == east);
    CHECK(counters_after_reload(1) != east);
    std::swap(service.endpoints[0], service.endpoints[1]);
    CHECK(counters_after_reload(1) == east);
}

TEST_CASE("an answer with two datacenters is split between them, and a reload loses none") {
    namespace make = policies::test;
    Model model = make::world(2);
    Service& service = make::serve(model, "www", Weighted{});
    fairway::daemon::AnswerCounts counts;
    counts.adopt(model, {});
    AnswerPlan plan{.choices = {{0, {service.endpoints[0].addresses[0], service.endpoints[1].addresses[0]}}}};
    counts.mark(plan, model, 0);
    fairway::daemon::AnswerCounts::Sums sums(counts.size());
    std::map<std::string, std::uint64_t> taken;
    const auto take = [&] {
        for (const auto& [key, count] : counts.take_new(sums)) taken[key.datacenter] += count;
    };
    for (int answer = 0; answer < 7; ++answer) ++sums[plan.choices[0].counters[0]], take();
    sums[plan.choices[0].counters[0]] += 3;
    counts.adopt(make::world(2), sums);
    take();
    CHECK(taken == std::map<std::string, std::uint64_t>{{make::site_name(0), 5}, {make::site_name(1), 5}});
}
