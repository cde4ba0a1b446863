#include "policies/health/inventory.hpp"

#include <algorithm>
#include <charconv>
#include <set>
#include <utility>

namespace fairway::policies {

namespace {

/// The listeners that a route is attached to. Those that are closed to its namespace count only if there is
/// no other, because the parent has accepted the route.
std::vector<GatewayListener> attached_listeners(const ClusterObject& route, const ParentReference& reference,
                                                const ClusterObject& parent) {
    std::vector<GatewayListener> named, open;
    for (const GatewayListener& l : parent.listeners) {
        if (!reference.listener.empty() && reference.listener != l.name) continue;
        if (reference.port != 0 && reference.port != l.port) continue;
        (l.shared || parent.id.space == route.id.space ? open : named).push_back(l);
    }
    return open.empty() ? named : open;
}

/// Unlike that of an Ingress, a listener's wildcard matches any number of labels.
bool listener_serves(const GatewayListener& l, const std::string& name) {
    return l.host.empty() || (l.host.starts_with("*.") && name.ends_with(l.host.substr(1)));
}

} // namespace

void inherit_from_parents(ClusterObject& child, const FindParent& find) {
    if (child.parents.empty()) return;
    std::set<IpAddress> addresses;
    std::set<std::string> hosts;
    if (child.inherits_hosts) child.routed.clear();
    for (const ParentReference& reference : child.parents) {
        const ClusterObject* parent = find(reference.object);
        if (!parent) continue;
        addresses.insert(parent->addresses.begin(), parent->addresses.end());
        hosts.insert(parent->hosts.begin(), parent->hosts.end());
        if (!child.inherits_hosts) continue;
        for (const GatewayListener& l : attached_listeners(child, reference, *parent))
            child.routed.push_back(listener_serves(l, child.service) ? child.service : l.host);
    }
    child.addresses.assign(addresses.begin(), addresses.end());
    child.hosts.assign(hosts.begin(), hosts.end());
}

unsigned weight_asked(std::string_view weight, std::string_view drain) {
    constexpr unsigned heaviest = 1'000'000; // the limit of an endpoint's `weight`
    if (drain == "true" || drain == "True" || drain == "TRUE") return 0;
    weight = weight.substr(0, weight.find_last_not_of(" \n") + 1);
    if (weight.empty()) return 1;
    weight.remove_prefix(weight.find_first_not_of(' '));
    if (weight.find_first_not_of("0123456789") != weight.npos) return 1;
    unsigned asked = heaviest; // stays if the number is too large to be read
    std::from_chars(weight.data(), weight.data() + weight.size(), asked);
    return std::min(asked, heaviest);
}

bool is_valid_drain(std::string_view drain) {
    return drain.empty() || weight_asked("", drain) == 0 || drain == "false" || drain == "False" ||
           drain == "FALSE";
}

Inventory::Inventory(std::vector<ClusterObject> known) {
    for (ClusterObject& o : known) put(std::move(o));
}

void Inventory::put(ClusterObject o) {
    if (o.deleted) return remove(o.id);
    Known& known = all_[o.id];
    if (std::exchange(known.missing, false)) changes_.objects.insert(o.id);
    const ClusterObject& was = known.object;
    if (was == o) return;
    changes_.objects.insert(o.id);
    changes_.requests |=
        was.service != o.service ||
        (!o.service.empty() && (was.space != o.space || was.has_address() != o.has_address()));
    known.object = std::move(o);
}

void Inventory::remove(const KubernetesObject& id) {
    const auto removed = all_.extract(id);
    if (!removed) return;
    changes_.objects.insert(id);
    changes_.requests |= !removed.mapped().object.service.empty();
}

void Inventory::replace(std::vector<ClusterObject> all, std::size_t certain, std::string_view space) {
    std::set<KubernetesObject> gone;
    for (const auto& [id, known] : all_)
        if (!known.missing && (space.empty() || id.space == space)) gone.insert(id);
    const std::size_t before = gone.size();
    for (ClusterObject& o : all) {
        gone.erase(o.id);
        put(std::move(o));
    }
    const bool deleted = gone.size() * 2 < before || gone.size() <= certain;
    for (const KubernetesObject& id : gone) {
        changes_.objects.insert(id);
        if (deleted) remove(id);
        else all_[id].missing = true;
    }
}

void Inventory::follow_parents(const FindParent& find_parent) {
    for (auto& [id, known] : all_) {
        ClusterObject route = known.object;
        inherit_from_parents(route, find_parent);
        const bool missing = known.missing;
        put(std::move(route));
        known.missing = missing;
    }
}

std::vector<KubernetesObject> Inventory::missing() const {
    std::vector<KubernetesObject> gone;
    for (const auto& [id, known] : all_)
        if (known.missing) gone.push_back(id);
    return gone;
}

bool Inventory::is_missing(const KubernetesObject& id) const {
    const auto found = all_.find(id);
    return found != all_.end() && found->second.missing;
}

void Inventory::accept() {
    for (const KubernetesObject& id : missing()) remove(id);
}

std::vector<const ClusterObject*> Inventory::asking() const {
    std::vector<const ClusterObject*> all;
    for (const auto& [id, known] : all_)
        if (!known.object.service.empty()) all.push_back(&known.object);
    return all;
}

const ClusterObject* Inventory::find(const KubernetesObject& id) const {
    const auto found = all_.find(id);
    return found == all_.end() ? nullptr : &found->second.object;
}

} // namespace fairway::policies
