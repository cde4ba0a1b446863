// Judges a world: it runs once before the judges, and a steady one is then compared with its twins.
#pragma once

#include "tests/sim/swarm/trial.hpp"

namespace fairway::sim::swarm {

/// How a twin differs from its world. All must give the same answers and run the same hooks.
enum class Twin {
    restart, ///< a restart, an upgrade or an unchanged reload at a random moment
    lone,    ///< one name server instead of three that see the same
    clocks,  ///< a clock is stepped by ten years (invariant 10)
    no_etcd, ///< etcd is unavailable throughout, and no service has hooks (invariant 11)
};

/// The tests of the judges act on a trial before it runs. `twin` is unset for the world itself.
using Tamper = std::function<void(Trial& trial, std::optional<Twin> twin)>;

struct Verdict {
    std::optional<Violation> violation;
    Counts counts;
    std::string journal; ///< of the world itself, after its configuration
    std::string story;   ///< for people: the events, and those of a twin that differs with its journal
};

Verdict judge(const Schedule& schedule, const Tamper& tamper = {});

/// The smallest script found that fails in the same way (shrink.cpp).
Script shrink(const Script& script, const Tamper& tamper = {});

/// A script as the arguments of the program: "--cluster 7 --events 3,5 --without s1,rules".
std::string arguments(const Script& script);

} // namespace fairway::sim::swarm
