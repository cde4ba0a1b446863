#include "daemon/kubernetes/cluster_watch.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace fairway::daemon {

using policies::ClusterObject;
using policies::Coverage;

ClusterWatch::ClusterWatch(client::Client& client, KubernetesCluster cluster,
                           std::vector<ClusterObject> known, Sink sink)
    : client_(client), cluster_(std::move(cluster)), sink_(std::move(sink)) {
    if (!cluster_.external_dns_token_file.empty()) lines_[Kind::record];
    if (!cluster_.server.empty())
        for (const Kind kind :
             {Kind::service, Kind::ingress, Kind::gateway, Kind::httproute, Kind::route, Kind::listenerset})
            lines_[kind];
    for (ClusterObject& o : known)
        if (const auto line = lines_.find(o.id.kind); line != lines_.end())
            line->second.inventory.put(std::move(o));
}

void ClusterWatch::order(Wanted wanted, const load::JoinRules& rules) {
    wanted_ = std::move(wanted);
    rules_ = rules.all();
    std::erase_if(rules_, [&](const load::JoinRules::Rule& r) {
        return !r.clusters.empty() && std::ranges::count(r.clusters, cluster_.name) == 0;
    });
    joining_ = !rules_.empty();
    note_needs();
    run_readers();
    report(true, false);
}

void ClusterWatch::note_needs() {
    using enum Coverage::Need;
    for (auto& [kind, line] : lines_) {
        line.coverage.clear_needs();
        for (const load::JoinRules::Rule& r : rules_) {
            if (!r.takes(kind)) continue;
            const Coverage::Need why = r.kinds.empty() ? implied : named;
            if (r.namespaces.empty() || kind == Kind::record) line.coverage.need("", why);
            else
                for (const std::string& space : r.namespaces) line.coverage.need(space, why);
        }
    }
    for (const KubernetesObject& id : wanted_)
        if (const auto line = lines_.find(id.kind); line != lines_.end())
            line->second.coverage.need(id.space, used);
    const auto routes = lines_.find(Kind::httproute);
    if (routes == lines_.end() || !needed(routes->second)) return;
    for (const ClusterObject* route : routes->second.inventory.asking()) need_parents(*route, spare);
    for (const KubernetesObject& id : wanted_)
        if (const ClusterObject* route = routes->second.inventory.find(id)) need_parents(*route, used);
}

void ClusterWatch::need_parents(const ClusterObject& child, Coverage::Need why) {
    for (const policies::ParentReference& parent : child.parents) {
        lines_.at(parent.object.kind).coverage.need(parent.object.space, why);
        if (const ClusterObject* found = find(parent.object)) need_parents(*found, why);
    }
}

/// A route may have its addresses from a ListenerSet, so those come first.
void ClusterWatch::follow_parents() {
    for (const Kind kind : {Kind::listenerset, Kind::httproute})
        if (const auto line = lines_.find(kind); line != lines_.end())
            line->second.inventory.follow_parents([this](const KubernetesObject& id) { return find(id); });
}

const ClusterObject* ClusterWatch::find(const KubernetesObject& id) const {
    const auto line = lines_.find(id.kind);
    return line == lines_.end() ? nullptr : line->second.inventory.find(id);
}

void ClusterWatch::run_readers() {
    for (auto& [kind, line] : lines_) {
        if (kind == Kind::record) continue;
        const auto spaces = line.coverage.feeds();
        std::erase_if(line.readers, [&](const auto& reader) { return !spaces.contains(reader.first); });
        for (const std::string& space : spaces) {
            if (line.readers.contains(space)) continue;
            const FeedReader::Sink sink = [this, kind = kind, space](FeedReader::Report r) {
                take(kind, std::move(r), space);
            };
            line.readers[space] =
                std::make_unique<client::Job<FeedReader>>(client_, cluster_, kind, space, sink);
        }
    }
}

/// ExternalDNS deletes what its cluster no longer has, so one missing name is believed even if it was the
/// last.
void ClusterWatch::take(Kind kind, FeedReader::Report r, const std::string& space) {
    const auto found = lines_.find(kind);
    if (found == lines_.end()) return;
    Line& line = found->second;
    const bool first =
        line.coverage.note(space, {r.news.list.has_value(), r.unknown, r.forbidden, std::move(r.trouble)});
    const auto prepare = [&](ClusterObject& o) {
        std::erase_if(o.addresses, [&](const IpAddress& a) { return !cluster_.selects(a); });
        policies::inherit_from_parents(o, [this](const KubernetesObject& id) { return find(id); });
    };
    if (r.news.list) std::ranges::for_each(*r.news.list, prepare);
    std::ranges::for_each(r.news.changed, prepare);
    if (r.news.list) line.inventory.replace(std::move(*r.news.list), kind == Kind::record ? 1 : 0, space);
    for (ClusterObject& o : r.news.changed) line.inventory.put(std::move(o));
    if (kind == Kind::gateway || kind == Kind::listenerset) follow_parents();
    if (kind == Kind::httproute || kind == Kind::listenerset) note_needs();
    run_readers();
    report(first, first);
}

void ClusterWatch::accept() {
    for (auto& [kind, line] : lines_) line.inventory.accept();
    follow_parents();
    report(false, false);
}

void ClusterWatch::report(bool all, bool requests) {
    Changes changes{.requests = requests};
    for (auto& [kind, line] : lines_) {
        if (!line.coverage.any_listed()) continue;
        const auto changed = line.inventory.take_changes();
        changes.requests |= changed.requests;
        for (const KubernetesObject& id : changed.objects)
            if (const ClusterObject* o = line.inventory.find(id); o && !o->service.empty())
                changes.weights[id] = o->weight;
        for (const KubernetesObject& id : all ? wanted_ : changed.objects) {
            if (id.kind != kind || !wanted_.contains(id)) continue;
            if (!line.coverage.listed(id.space) || !has_parents_listed(id)) continue;
            NameObservation seen{.name = id.to_string(), .v4 = true, .v6 = true, .deleted = true};
            if (const ClusterObject* o = line.inventory.find(id)) {
                seen.addresses = o->addresses;
                seen.hosts = o->hosts;
                seen.deleted = false;
                seen.service = o->service;
                seen.routed = o->routed;
                seen.uid = o->uid;
                seen.missing = line.inventory.is_missing(id);
                if (!o->service.empty()) seen.weight = o->weight;
            }
            changes.objects.push_back(std::move(seen));
        }
    }
    sink_(*this, std::move(changes));
}

/// Until then the addresses of an HTTPRoute are not known.
bool ClusterWatch::has_parents_listed(const KubernetesObject& id) const {
    const ClusterObject* o = find(id);
    return !o || std::ranges::all_of(o->parents, [&](const policies::ParentReference& parent) {
        return lines_.at(parent.object.kind).coverage.listed(parent.object.space) &&
               has_parents_listed(parent.object);
    });
}

Coverage::LockedOut ClusterWatch::locked_out() const {
    return [this](const std::string& space) {
        return std::ranges::none_of(lines_, [&](const auto& line) {
            return line.first != Kind::record && line.second.coverage.offers(space);
        });
    };
}

bool ClusterWatch::listed(Kind kind) const {
    const auto line = lines_.find(kind);
    return line == lines_.end() || line->second.coverage.settled(locked_out());
}

bool ClusterWatch::listed(const KubernetesObject& like) const {
    const auto line = lines_.find(like.kind);
    return line == lines_.end() || line->second.coverage.settled(like.space, locked_out());
}

void ClusterWatch::add_asking(std::vector<const ClusterObject*>& all) const {
    if (!joining_) return;
    for (const auto& [kind, line] : lines_)
        std::ranges::copy_if(line.inventory.asking(), std::back_inserter(all),
                             [&](const ClusterObject* o) { return listed(o->id); });
}

std::vector<KubernetesObject> ClusterWatch::missing() const {
    std::vector<KubernetesObject> all;
    for (const auto& [kind, line] : lines_)
        if (needed(line)) std::ranges::move(line.inventory.missing(), std::back_inserter(all));
    return all;
}

std::size_t ClusterWatch::size() const {
    std::size_t objects = 0;
    for (const auto& [kind, line] : lines_) objects += needed(line) ? line.inventory.size() : 0;
    return objects;
}

bool ClusterWatch::heard() const {
    return trouble().empty() &&
           std::ranges::any_of(lines_, [](const auto& line) { return line.second.coverage.any_listed(); });
}

std::string ClusterWatch::trouble() const {
    for (const auto& [kind, line] : lines_)
        if (std::string why = line.coverage.trouble(locked_out()); !why.empty()) return why;
    return {};
}

bool ClusterWatch::is_read(bool external_dns) const {
    bool any = false;
    for (const auto& [kind, line] : lines_) {
        if ((kind == Kind::record) != external_dns || !needed(line)) continue;
        if (!listed(kind)) return false;
        any |= line.coverage.any_listed();
    }
    return any;
}

} // namespace fairway::daemon
