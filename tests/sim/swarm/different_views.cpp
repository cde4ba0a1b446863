// Nodes that see differently for a long time. If a partition or a broken check is the only fault, every
// service without a database or hooks has to be where it was afterwards (L22a, L30).
#include "tests/sim/swarm/trial.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

namespace {

using TargetNames = std::vector<std::string>;

/// This covers the hold-down, and the time for which a link has to be stable.
constexpr Duration views_agree_within = 55s;

void distort_view(Happening& h, const TargetNames& targets, const Sight& says, const std::string& what) {
    ClusterStory& story = h.stage.story;
    for (const std::string& target : targets) story.target_for(h.server.name, target, says);
    h.stage.hold(h.stage.views_differ, h.event.lasts);
    h.stage.impair(h.server, h.event.lasts, true);
    h.fault(h.server.name + what + ": " + says.detail, [&story, targets, node = h.server.name] {
        for (const std::string& target : targets) story.target_works_for(node, target);
    });
}

void break_check(Happening& h) {
    const Sight says = one_of(h.random, {saying::bad_certificate(), saying::refused(), saying::nothing()});
    distort_view(h, application_targets(h.stage.setup, std::nullopt), says, " fails all applications");
}

/// The path between east and west works and fails in turn, too quickly for a hold-down.
void lose_packets(Happening& h) {
    Stage& stage = h.stage;
    for (Period* period : {&stage.network, &stage.isolations, &stage.site_link_faults})
        stage.hold(*period, h.event.lasts);
    for (Duration at{}; at + 10s < h.event.lasts; at += h.random.between(200ms, 5s)) {
        stage.after(at, [&stage] { stage.disturbed = stage.story.cut("east", "west"); });
        at += h.random.between(200ms, 10s);
        stage.after(at, [&stage] { stage.disturbed = stage.story.mend("east", "west"); });
    }
    h.fault("the path between east and west loses packets", [] {});
}

void expect_same_places(Stage& stage, Duration later) {
    std::map<std::string, Sites> before;
    for (const Subject& s : subjects_of(stage, *stage.running().front()))
        if (is_plain_web_service(s)) before[s.title()] = s.served.sites;
    stage.after(later, [&stage, before] {
        for (Server* server : stage.running())
            for (const auto& [title, sites] : before) {
                ++stage.counts["Same place: the fault has ended"];
                const Served& served = server->served.at(title);
                if ((sites & ~served.sites).any())
                    stage.violated("Same place", server->name + " answers " + served.text + " for " + title +
                                                     ", although no site has failed");
            }
    });
}

} // namespace

TargetNames application_targets(const Setup& setup, std::optional<std::size_t> site) {
    TargetNames all;
    for (const DrawnService& service : setup.services)
        for (std::size_t i = 0; i < setup.sites; ++i)
            if (site.value_or(i) == i) std::ranges::copy(service.places[i].targets, std::back_inserter(all));
    return all;
}

// A check that probes only one site cannot show that the fault is the node's.
bool is_plain_web_service(const Subject& s) {
    const Model& model = s.engine.model();
    const auto is_stateless = [&](const Service& other) {
        const bool is_related = &other == &s.service || (other.group && s.service.group);
        if (!is_related) return true;
        const auto& places = s.stage.setup.find(other.title())->places;
        return !other.stateful && other.hooks.empty() && std::ranges::none_of(places, &Place::late) &&
               std::ranges::count_if(places, [](const Place& p) { return !p.targets.empty(); }) > 1;
    };
    return std::ranges::all_of(model.services, is_stateless);
}

void split_views(Happening& h) {
    using enum Kind;
    if (h.event.kind >= sole_broken_check) expect_same_places(h.stage, h.event.lasts + views_agree_within);
    switch (h.event.kind) {
    case blocked_path:
        return distort_view(h, application_targets(h.stage.setup, h.site),
                            one_of(h.random, {saying::nothing(), saying::status(403)}),
                            " is blocked by " + h.site_name());
    case packet_loss: return lose_packets(h);
    case sole_partition: {
        Event cut = h.event;
        cut.kind = link_cut;
        Happening part{h.trial, h.stage, cut, h.random, h.service, 0, h.server};
        return strike_node(part);
    }
    default: return break_check(h);
    }
}

} // namespace fairway::sim::swarm
