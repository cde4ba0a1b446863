#include "tests/sim/schedules/configuration.hpp"

namespace fairway::sim::schedules {

namespace {

std::string address_in(const std::string& site) {
    return site == "east" ? "10.1.0.1" : site == "west" ? "10.2.0.1" : "10.3.0.1";
}

} // namespace

std::vector<std::string> sites_of(const Setup& setup) {
    std::vector<std::string> all{"east", "west", "eu"};
    all.resize(static_cast<std::size_t>(setup.sites));
    return all;
}

std::string target_in(const std::string& site, int port) {
    return address_in(site) + ":" + std::to_string(port);
}

const std::string& Configuration::name_of(const std::string& site) const {
    const auto found = renamed.find(site);
    return found == renamed.end() ? site : found->second;
}

std::vector<Stands> Configuration::nodes() const {
    std::vector<Stands> all = setup.nodes;
    for (Stands& n : all) n.datacenter = name_of(n.datacenter);
    return all;
}

std::string Configuration::yaml() const {
    std::string datacenters, endpoints, order, steps;
    for (const std::string& site : sites_of(setup)) {
        datacenters += "  " + name_of(site) + ": {region: " + site + "}\n";
        endpoints += "      " + name_of(site) + ": {addresses: [" + address_in(site) + "]}\n";
        order += (order.empty() ? "" : ", ") + name_of(site);
    }
    for (const std::string step : {"prepare", "fence", "promote", "unfence", "rejoin"})
        if (step != "prepare" || setup.prepares)
            steps += "      " + step + ": {exec: [/srv/" + step + "], timeout: 4s}\n";
    const std::string follows = "    policy: {type: active_passive, follow: primary}\n"
                                "    application: web\n    stateful: db\n    failover: " +
                                std::string(setup.automatic ? "automatic" : "approval") + "\n    hooks:\n" +
                                steps;
    const std::string spread = "    policy: weighted\n    application: web\n";
    const std::string latched = "    policy: {type: active_passive, order: [" + order +
                                "]}\n    application: smtp\n    failback: manual\n";
    const auto service = [&](const std::string& name, const std::string& keys) {
        return "  " + name + ":\n" + keys + "    endpoints:\n" + endpoints;
    };
    std::string text = with_references + "checks:\n";
    text += std::string("  web: {type: http, port: 8080, path: ") +
            (other_web_check ? "/ready" : "/healthz") + "}\n";
    text += std::string("  db: {type: postgres, port: 5432, user: fairway, max_lag: 10s, dbname: ") +
            (other_database_check ? "shop" : "postgres") + "}\n";
    text += "  smtp: {type: tcp, port: 25}\ndatacenters:\n" + datacenters + "services:\n";
    if (added_service == admin) text += service(admin, follows);
    text += service(mail, latched) + service(shop, follows) + service(www, spread);
    if (added_service == wiki) text += service(wiki, spread);
    return text;
}

} // namespace fairway::sim::schedules
