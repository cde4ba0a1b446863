// Random clusters under maintenance, judged by G1, G3 to G6 and G8 (tests/sim/schedules).
//
// FAIRWAY_CLUSTER_SEEDS says how many schedules, FAIRWAY_CLUSTER_FIRST the first of them. A single schedule
// that fails prints the nodes' journals, too.
#include "tests/sim/schedules/trial.hpp"

#include <cstdlib>

using namespace fairway::sim::schedules;

namespace {

std::uint64_t number_in(const char* name, std::uint64_t otherwise) {
    const char* text = std::getenv(name);
    return text ? std::strtoull(text, nullptr, 10) : otherwise;
}

} // namespace

TEST_CASE("schedules that have found a fault") {
    const std::map<std::uint64_t, std::string> found{
        {202612260119, "a rollback that two nodes keep for the one that has lost its disk"},
        {202612260299, "a hold for flapping that one node extends"},
        {202612260588, "a service that is added while no primary runs"},
        {202612261172, "a rejoin after a switch that two nodes have completed"},
        {202612261458, "an approved switch on a node without the runbook"}};
    for (const auto& [seed, what] : found) {
        Trial trial(draw(seed));
        trial.play();
        INFO(what, "\n", trial.timeline());
        CHECK(trial.violations().empty());
        CHECK(trial.story().count("ns2", fairway::policies::Change::switch_obsolete) <= 2);
    }
}

TEST_CASE("random clusters keep the guarantees through their maintenance") {
    const std::uint64_t first = number_in("FAIRWAY_CLUSTER_FIRST", 1),
                        count = number_in("FAIRWAY_CLUSTER_SEEDS", 4);
    Counts counts;
    for (std::uint64_t seed = first; seed < first + count; ++seed) {
        CAPTURE(seed);
        Trial trial(draw(seed));
        trial.play();
        for (const auto& [rule, n] : trial.counts()) counts[rule] += n;
        if (trial.violations().empty()) continue;
        const Violation& v = trial.violations().front();
        FAIL_CHECK("seed ", seed, " violates ", v.guarantee, ": ", v.text, "\n", trial.timeline(),
                   count == 1 ? trial.story().journal() : "");
    }
    if (count < 100) return;
    std::string table;
    for (const auto& [rule, n] : counts) table += "\n" + std::to_string(n) + "\t" + rule;
    MESSAGE(count, " schedules. How often each rule applied:", table);
    for (const std::string guarantee : {"G1", "G3", "G4", "G5", "G6", "G8"})
        CHECK_MESSAGE(table.find(guarantee) != std::string::npos, guarantee, " never applied");
}
