// Runs random worlds before the judges.
//
//     swarm                          FAIRWAY_SWARM_SEEDS lone servers, FAIRWAY_CLUSTER_SEEDS clusters and
//                                    FAIRWAY_PAIR_SEEDS pairs, from the seed FAIRWAY_SWARM_FIRST on
//     swarm --lone|--cluster|--pair SEED [--events 3,5|none] [--without s1,groups,rules,joins]
//                                    one world, with its configuration, events and journal
//     swarm --store SEED             one world around a store without a primary; `swarm` runs
//                                    FAIRWAY_STORE_SEEDS of them, by default as many as clusters
//     swarm --fleet SEED             one world with 30 databases; `swarm` runs FAIRWAY_FLEET_SEEDS of them,
//                                    by default one for every ten clusters or fewer
//
// For a world that fails it prints the arguments of the smallest one that fails in the same way.
// FAIRWAY_SWARM_JOURNALS=FILE gets a fingerprint of each journal: versions that decide alike write the same.
#include "config/fingerprint.hpp"
#include "tests/sim/swarm/fleet_worlds.hpp"
#include "tests/sim/swarm/store_worlds.hpp"
#include "tests/sim/swarm/twins.hpp"

#include <cstdlib>
#include <fstream>
#include <iostream>
#include <sstream>

using namespace fairway;
using namespace fairway::sim::swarm;

void fairway::sim::fail_scenario(const std::string& problems) {
    std::cerr << problems;
    std::abort();
}

namespace {

/// The cause of many failures is seldom in a later one, and shrinking takes a hundred runs.
constexpr unsigned most_shrunk = 40;

std::uint64_t number(const char* name, std::uint64_t otherwise) {
    const char* text = std::getenv(name);
    return text ? std::strtoull(text, nullptr, 10) : otherwise;
}

Script script_of(std::span<char*> words) {
    Script s;
    for (std::size_t i = 0; i + 1 < words.size(); i += 2) {
        const std::string option = words[i];
        std::istringstream list(words[i + 1]);
        if (option == "--events") s.events.emplace();
        for (std::string value; std::getline(list, value, ',');) {
            if (option == "--lone" || option == "--cluster" || option == "--pair")
                s = {.seed = std::stoull(value), .cluster = option != "--lone", .pair = option == "--pair"};
            else if (option == "--without") s.without.insert(value);
            else if (option != "--events") throw std::invalid_argument("unknown option " + option);
            else if (value != "none") s.events->push_back(static_cast<unsigned>(std::stoul(value)));
        }
    }
    return s;
}

int run_one(const Script& script) {
    const Verdict v = judge(draw(script));
    std::cout << v.journal << "---- the events\n" << v.story;
    return v.violation ? 1 : 0;
}

/// Returns how many have failed.
unsigned run_many(const Script& first, std::uint64_t count, Counts& counts, std::ostream& journals) {
    const auto begun = std::chrono::steady_clock::now();
    unsigned failed = 0;
    for (Script script = first; script.seed < first.seed + count; ++script.seed) {
        Verdict v = judge(draw(script));
        for (const auto& [what, n] : v.counts) counts[what] += n;
        const std::string decisions = v.journal.substr(v.journal.find("\nservices:") + 1);
        journals << arguments(script) << ' ' << Fnv64().add(decisions).value << '\n';
        if (script.seed % 10 == 0 && judge(draw(script)).journal != v.journal)
            v.violation = {"invariant 12", "the same seed gave another journal"};
        if (!v.violation) continue;
        const Script small =
            ++failed <= number("FAIRWAY_SWARM_SHRINK", most_shrunk) ? shrink(script) : script;
        const Violation found = judge(draw(small)).violation.value_or(*v.violation);
        std::cout << "swarm " << arguments(small) << ": " << found.judge << ": " << found.text << std::endl;
    }
    std::cout << count
              << (first.pair      ? " pairs"
                  : first.cluster ? " clusters"
                                  : " lone servers")
              << " from seed " << first.seed << " in " << (std::chrono::steady_clock::now() - begun) / 1ms
              << " ms; " << failed << " failed" << std::endl;
    return failed;
}

/// Worlds that have a generator and judges of their own.
struct WorldFamily {
    std::string name;
    StoreVerdict (*judge)(std::uint64_t seed, Counts& counts);
};
const WorldFamily stores{"store", judge_store_world}, fleets{"fleet", judge_fleet_world};

int run_one_of(const WorldFamily& family, std::uint64_t seed) {
    Counts counts;
    const StoreVerdict v = family.judge(seed, counts);
    std::cout << v.journal;
    return v.violation.empty() ? 0 : 1;
}

/// Returns how many have failed.
unsigned run_family(const WorldFamily& family, std::uint64_t first, std::uint64_t count, Counts& counts,
                    std::ostream& journals) {
    unsigned failed = 0;
    for (std::uint64_t seed = first; seed < first + count; ++seed) {
        const StoreVerdict v = family.judge(seed, counts);
        journals << "--" << family.name << ' ' << seed << ' ' << Fnv64().add(v.journal).value << '\n';
        if (v.violation.empty()) continue;
        ++failed;
        std::cout << "swarm --" << family.name << ' ' << seed << ": " << v.violation << std::endl;
    }
    std::cout << count << ' ' << family.name << "s from seed " << first << "; " << failed << " failed"
              << std::endl;
    return failed;
}

} // namespace

int main(int argc, char** argv) try {
    for (const WorldFamily& family : {stores, fleets})
        if (argc == 3 && argv[1] == "--" + family.name) return run_one_of(family, std::stoull(argv[2]));
    if (argc > 1) return run_one(script_of({argv + 1, argv + argc}));
    const std::uint64_t first = number("FAIRWAY_SWARM_FIRST", 1);
    const char* file = std::getenv("FAIRWAY_SWARM_JOURNALS");
    std::ofstream journals(file ? file : "/dev/null");
    Counts counts;
    for (const Exception& e : exceptions()) counts[title_of(e)] = 0;
    unsigned failed = run_many({first}, number("FAIRWAY_SWARM_SEEDS", 20), counts, journals);
    const std::uint64_t clusters = number("FAIRWAY_CLUSTER_SEEDS", 4);
    failed += run_many({first, true}, clusters, counts, journals);
    failed += run_many({.seed = first, .cluster = true, .pair = true}, number("FAIRWAY_PAIR_SEEDS", 8),
                       counts, journals);
    failed += run_family(stores, first, number("FAIRWAY_STORE_SEEDS", clusters), counts, journals);
    failed += run_family(fleets, first, number("FAIRWAY_FLEET_SEEDS", (clusters + 9) / 10), counts, journals);
    for (const auto& [what, n] : counts) std::cout << n << '\t' << what << '\n';
    return failed > 0 ? 1 : 0;
} catch (const std::exception& e) {
    std::cerr << e.what() << '\n';
    return 2;
}
