// In a freeze an alias or an object gets new addresses, and the old ones fail. That has to page (G7).
#include "tests/sim/swarm/trial.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

namespace {

bool has_replaceable_addresses(const Place& p) {
    const auto is_own = [&](const std::string& target) {
        const auto address = SocketAddress::parse(target);
        return address && std::ranges::count(parsed(p.addresses), address->ip) > 0;
    };
    return (p.source == Place::Source::alias || p.source == Place::Source::object) && p.checked &&
           std::ranges::all_of(p.targets, is_own);
}

void replace_in_freeze(Stage& stage, const Place& p, const std::string& title) {
    ClusterStory& story = stage.story;
    // The other judges know only the addresses that were drawn.
    story.without_invariants();
    story.published = nullptr;
    story.happened = nullptr;
    const policies::SetOverride freeze{.reason = "migration", .kind = policies::Override::Kind::freeze};
    if (!story.command(stage.running().front()->name, freeze).accepted) return;
    story.runs(2s);
    stage.note(p.name + " gets new addresses in a freeze, and the old ones fail");
    for (IpAddress& a : p.source == Place::Source::object ? stage.objects.at(p.name)
                                                          : story.world().names.at(p.name).addresses)
        a.bytes[a.family == Family::v4 ? 2 : 13] = 250;
    for (Server* s : stage.running()) stage.report_objects(*s);
    story.runs(10s + stage.setup.rise());
    for (const std::string& name : p.targets) stage.target(name).says = saying::refused();
    story.runs(5s + stage.setup.detection());
    ++stage.counts["G7: a replaced address fails in a freeze"];
    for (const Server* s : stage.running())
        if (const policies::Report report = stage.report(*s); !report_of(report, title).failing)
            stage.violated("G7", s->name + " serves dead addresses for " + title + " without a page");
}

} // namespace

void replace_frozen_addresses(Stage& stage) {
    for (const Subject& s : subjects_of(stage, *stage.running().front()))
        for (std::size_t site = 0; site < stage.setup.sites; ++site)
            if (s.served.chosen[site] > 0 && s.served.sites[site] &&
                has_replaceable_addresses(s.drawn.places[site]))
                return replace_in_freeze(stage, s.drawn.places[site], s.title());
}

} // namespace fairway::sim::swarm
