#include "policies/health/doubt.hpp"

#include <map>

namespace fairway::policies {

namespace {

struct WitnessCount {
    std::size_t heard = 0, silent = 0;
    std::vector<std::uint32_t> unheard;
    bool incomplete =
        false;             ///< some have not been probed since the start, and responses come before timeouts
    bool presumed = false; ///< some may have been dead all along, so one response is enough
    bool dark(bool settle) const {
        return heard == 0 ? settle : presumed ? silent == heard : silent * 2 > heard;
    }
};

void count(WitnessCount& tally, const Witness& w, Instant since) {
    if (w.begun < since) {
        tally.incomplete |= w.begun == Instant{};
        if (tally.unheard.size() < looks_per_datacenter) tally.unheard.push_back(w.index);
        return;
    }
    ++tally.heard;
    tally.silent += w.silent;
}

} // namespace

World judge(std::span<const Witness> witnesses, std::optional<DatacenterIndex> home, Instant since,
            bool settle) {
    std::map<DatacenterIndex, WitnessCount> foreign, presumed;
    WitnessCount references;
    bool have_references = false;
    for (const Witness& w : witnesses) {
        if (w.reference) {
            have_references = true;
            count(references, w, since);
        } else if (w.datacenter != home) count((w.presumed ? presumed : foreign)[w.datacenter], w, since);
    }
    for (auto& [_, tally] : presumed) tally.presumed = true;
    foreign.merge(presumed);

    World world{.counting = foreign.size()};
    auto ask = [&](const WitnessCount& t) {
        if ((t.heard == 0 || t.incomplete) && !settle)
            world.look.insert(world.look.end(), t.unheard.begin(), t.unheard.end());
    };
    for (auto& [_, tally] : foreign) {
        ask(tally);
        world.dark += tally.dark(settle);
    }
    ask(references);
    // One answer of one reference is enough to believe in our own uplink.
    world.references_silent =
        have_references && references.silent == references.heard && (references.heard > 0 || settle);
    bool all_dark = world.dark == world.counting;
    world.doubt = all_dark && (have_references ? world.references_silent : world.dark >= 2);
    return world;
}

} // namespace fairway::policies
