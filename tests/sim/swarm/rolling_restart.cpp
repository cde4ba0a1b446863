// A rolling restart of an application, and its judge: a site with enough working addresses stays in rotation.
#include "tests/sim/swarm/trial.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

namespace {

constexpr Duration restart_takes = 3s;

/// The first place, from the drawn one on, with two IPv4 addresses.
std::optional<std::pair<const DrawnService*, std::size_t>> place_with_two_servers(const Happening& h) {
    for (const DrawnService& service : h.stage.setup.services)
        for (std::size_t n = 0; n < service.places.size(); ++n) {
            const std::size_t site = (h.site + n) % service.places.size();
            const Place& p = service.places[site];
            const bool has_two = p.addresses.size() > 1 && p.addresses[1].find(':') == std::string::npos;
            if (has_two && p.source != Place::Source::cname && !service.cold)
                return std::pair(&service, site);
        }
    return std::nullopt;
}

void set_server(Stage& stage, const Place& place, const std::string& address, bool runs) {
    for (const std::string& name : place.targets)
        if (name.starts_with(address + ":"))
            stage.target(name).says = runs ? std::nullopt : std::optional(saying::refused());
    stage.note(address + (runs ? " is back" : " restarts"));
}

/// An address that is unchecked, or for some networks only, keeps no site in rotation.
bool has_spare_server(const DrawnService& service) {
    return service.yaml.find("min_healthy: 2") == std::string::npos &&
           service.yaml.find(", unchecked: true") == std::string::npos &&
           service.yaml.find(", networks:") == std::string::npos;
}

/// The nodes that answer the site, and that have had an undisturbed view of it.
std::vector<std::string> undisturbed_answers(Stage& stage, const DrawnService& service, std::size_t site) {
    std::vector<std::string> nodes;
    if (stage.changed > long_ago || !has_spare_server(service)) return nodes;
    for (const Server* server : stage.running())
        if (const auto served = server->served.find(service.name()); served != server->served.end() &&
                                                                     served->second.sites[site] &&
                                                                     stage.truth(service, site).healthy.holds)
            nodes.push_back(server->name);
    return nodes;
}

} // namespace

void restart_in_turn(Happening& h) {
    Stage& stage = h.stage;
    const auto found = place_with_two_servers(h);
    if (!found) return;
    const DrawnService& service = *found->first;
    const std::size_t site = found->second;
    const Place& place = service.places[site];
    const std::vector<std::string> nodes = undisturbed_answers(stage, service, site);
    const Duration step = restart_takes + stage.setup.timing.interval + h.random.between(200ms, 3s);
    const auto own_change = std::make_shared<Moment>(stage.now());
    const auto change = [&stage, &place, own_change](std::size_t server, bool runs) {
        const bool is_alone = stage.changed == *own_change;
        set_server(stage, place, place.addresses[server], runs);
        stage.changed = stage.disturbed = stage.now();
        if (is_alone) *own_change = stage.now();
    };
    constexpr int restarts = 4;
    for (int n = 0; n < restarts; ++n) {
        stage.after(n * step, [change, n] { change(n % 2, false); });
        stage.after(n * step + restart_takes, [change, n] { change(n % 2, true); });
        stage.after((n + 1) * step - 1ms, [&stage, &service, site, nodes, own_change] {
            for (const std::string& node :
                 stage.changed == *own_change ? nodes : std::vector<std::string>()) {
                ++stage.counts["Rolling restart: a site stays in rotation"];
                if (!stage.servers.at(node).served.at(service.name()).sites[site])
                    stage.violated("Rolling restart", node + " has taken " + site_names[site] + " out");
            }
        });
    }
}

} // namespace fairway::sim::swarm
