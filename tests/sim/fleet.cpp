#include "tests/sim/fleet.hpp"

#include <algorithm>
#include <cmath>

namespace fairway::sim {

namespace {

std::string fleet_label(unsigned database) { return "d" + std::to_string(1000 + database); }

std::string fleet_yaml(const FleetSetup& setup) {
    std::string text = "self_doubt: {references: [\"tcp://198.51.100.1:53\"]}\n"
                       "checks:\n"
                       "  web: {type: http, port: 8080, path: /healthz}\n"
                       "  db: {type: postgres, port: 5432, user: fairway, dbname: postgres, max_lag: 10s}\n"
                       "datacenters: {east: {}, west: {}}\n"
                       "services:\n";
    for (unsigned n = 0; n < setup.databases; ++n) {
        const std::string host = std::to_string(1 + n / 250) + "." + std::to_string(1 + n % 250);
        text += "  " + fleet_label(n) + ".gtm.example.com:\n";
        text +=
            "    policy: {type: active_passive, follow: primary}\n    application: web\n    stateful: db\n";
        text += setup.automatic ? "    failover: automatic\n" : "    failover: approval\n";
        text += "    hooks: {fence: {exec: [/srv/fence], timeout: 60s}, promote: {exec: [/srv/promote]}}\n";
        text += "    endpoints: {east: {addresses: [10.1." + host + "]}, west: {addresses: [10.2." + host +
                "]}}\n";
    }
    return text;
}

} // namespace

Fleet::Fleet(const FleetSetup& setup)
    : ClusterStory(fleet_yaml(setup), {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}}, with_etcd,
                   setup.seed),
      databases_(setup.databases) {
    hooks_end_with_process = true;
    net().delay = etcd().round_trip = setup.round_trip;
    for (auto& [name, site] : world().sites()) site.rtt = setup.round_trip;
    for (const Hook::Step step : {Hook::Step::fence, Hook::Step::promote})
        runbook().programs[step].takes = 2s;
    for (unsigned n = 0; n < setup.clones; ++n) {
        Cluster& clone = world().clusters()[n];
        for (Database& server : clone.servers()) server.another_system("7000");
        clone.write(1000 * std::pow(1.5, n)); // Their positions part quickly.
    }
}

std::size_t Fleet::not_ready() const {
    std::set<std::string> services;
    for (const std::string& name : running())
        for (const policies::ServiceReport& s : report(name).services)
            if (!s.automatic_off.empty()) services.insert(s.name);
    return services.size();
}

std::size_t Fleet::served_from(const std::string& site) {
    const std::vector<std::string> nodes = running();
    std::size_t count = 0;
    for (unsigned n = 0; n < databases_; ++n) {
        const Database* primary = world().clusters()[n].primary();
        const auto answers_site = [&](const std::string& name) {
            return answers(name, fleet_label(n)) == site;
        };
        count += primary && primary->site() == site && std::ranges::all_of(nodes, answers_site);
    }
    return count;
}

bool Fleet::all_move_to(const std::string& site, Moment deadline) {
    while (served_from(site) < databases_ && now() < deadline) runs(std::min<Duration>(1s, deadline - now()));
    return served_from(site) == databases_;
}

std::set<std::string> Fleet::requests() const {
    std::set<std::string> ids;
    for (const std::string& name : running())
        for (const policies::ServiceReport& s : report(name).services)
            if (s.running && s.running->waits()) ids.insert(s.running->id);
    return ids;
}

void Fleet::restart(const std::string& name) {
    stop_node(name);
    runs(1s);
    start_node(name);
}

} // namespace fairway::sim
