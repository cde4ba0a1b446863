#include "tests/sim/teams.hpp"

#include <algorithm>

namespace fairway::sim {

namespace {

KubernetesObject ingress_of(const std::string& label, const std::string& site) {
    return {KubernetesObject::Kind::ingress, "team", label, site};
}

} // namespace

std::string Teams::yaml(const std::vector<std::string>& sites, const std::string& policy) {
    std::string text = "templates: {team: {policy: " + policy + ", application: web}}\nkubernetes:\n";
    for (const std::string& site : sites)
        text += "  " + site + ": {server: \"https://192.0.2.9:6443\", token_file: /etc/hostname}\n";
    return text + "  services: [{names: [\"*.gtm.example.com\"], template: team}]\n";
}

void Teams::publish(const std::string& label, const std::string& site, const std::string& address,
                    unsigned weight) {
    objects_.put({.id = ingress_of(label, site),
                  .addresses = {*IpAddress::parse(address)},
                  .service = label + ".gtm.example.com",
                  .weight = weight});
    review();
}

void Teams::withdraw(const std::string& label, const std::string& site) {
    objects_.remove(ingress_of(label, site));
    review();
}

void Teams::put(policies::ClusterObject object) {
    objects_.put(std::move(object));
    review();
}

void Teams::review() {
    report();
    const auto before = std::exchange(
        joins_, policies::choose_joins(joins_, objects_.asking(), watcher_.aliases(), [](auto&) {
                    return true;
                }).ranked);
    if (std::ranges::equal(before, joins_, {}, &Join::object, &Join::object)) return;
    watcher_.joins(joins_);
    report();
}

void Teams::report() {
    for (const Join& j : joins_) {
        NameObservation seen{.name = j.object.to_string(), .deleted = true};
        if (const policies::ClusterObject* o = objects_.find(j.object))
            seen = {.name = seen.name, .addresses = o->addresses, .weight = o->weight, .service = o->service};
        watcher_.report(seen);
    }
}

} // namespace fairway::sim
