#include "tests/sim/swarm/joiners.hpp"

#include <algorithm>

namespace fairway::sim {

namespace {

constexpr unsigned joined_names = 3;

} // namespace

void Joiners::look(bool acts) {
    if (!settings_.joins || !story_.running()) return;
    if (acts && random_.chance(1.0 / 120)) act();
    const bool started = std::max(faults_.last_restart(), faults_.last_reload()) >= reviewed_;
    if (!started && story_.now() - reviewed_ < 1min) return;
    reviewed_ = story_.now();
    teams_.review();
}

/// A drill may end because a drain leaves a service nothing, but never because a name is published.
void Joiners::act() {
    const auto name = random_.below(joined_names), site = random_.below(settings_.sites.size());
    const std::string label = "j" + std::to_string(name), where = settings_.sites[site];
    const bool fresh = !story_.engine().model().find_titled(label + ".gtm.example.com");
    const bool drills = story_.engine().in_drill();
    const auto weight = static_cast<unsigned>(random_.below(3));
    if (!fresh && random_.chance(0.3)) {
        faults_.note("withdraw " + label + " in " + where);
        return teams_.withdraw(label, where);
    }
    faults_.note("publish " + label + " in " + where + " with weight " + std::to_string(weight));
    teams_.publish(label, where, "10." + std::to_string(site + 1) + ".200." + std::to_string(name + 1),
                   weight);
    if (fresh && drills && !story_.engine().in_drill()) faults_.wrong(label + " has ended a drill");
}

/// The sites of its objects that are not drained. Empty: there are none, and the answer is not judged.
std::string Joiners::expected(const std::string& label) const {
    std::set<std::string> sites;
    for (const policies::ClusterObject* o : teams_.objects().asking())
        if (o->id.name == label && o->weight > 0) sites.insert(o->id.cluster);
    std::string text;
    for (const std::string& site : sites) text += (text.empty() ? "" : "+") + site;
    return text;
}

void Joiners::converged() {
    for (unsigned n = 0; n < joined_names; ++n) {
        const std::string label = "j" + std::to_string(n), wanted = expected(label);
        if (!wanted.empty() && story_.answers(label) != wanted)
            faults_.wrong(label + ": all is well, and it answers " + story_.answers(label) + ", not " +
                          wanted);
    }
}

} // namespace fairway::sim
