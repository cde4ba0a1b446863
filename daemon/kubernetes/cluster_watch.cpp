#include "daemon/kubernetes/cluster_watch.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace fairway::daemon {

using policies::ClusterObject;

ClusterWatch::ClusterWatch(client::Client& client, KubernetesCluster cluster,
                           std::vector<ClusterObject> known, Sink sink)
    : client_(client), cluster_(std::move(cluster)), sink_(std::move(sink)) {
    if (!cluster_.external_dns_token_file.empty()) lines_[Kind::record];
    if (!cluster_.server.empty())
        for (const Kind kind : {Kind::service, Kind::ingress, Kind::gateway}) lines_[kind];
    for (ClusterObject& o : known)
        if (const auto line = lines_.find(o.id.kind); line != lines_.end())
            line->second.inventory.put(std::move(o));
}

void ClusterWatch::order(Wanted wanted, bool joining) {
    wanted_ = std::move(wanted);
    joining_ = joining;
    for (auto& [kind, line] : lines_) {
        line.wanted = std::ranges::count(wanted_, kind, &KubernetesObject::kind) > 0;
        if (line.reader || kind == Kind::record || !needed(line)) continue;
        const FeedReader::Sink sink = [this, kind = kind](FeedReader::Report r) { take(kind, std::move(r)); };
        line.reader = std::make_unique<client::Job<FeedReader>>(client_, cluster_, kind, sink);
    }
    report(true, false);
}

/// ExternalDNS deletes what its cluster no longer has, so one missing name is believed even if it was the
/// last.
void ClusterWatch::take(Kind kind, FeedReader::Report r) {
    const auto found = lines_.find(kind);
    if (found == lines_.end()) return;
    Line& line = found->second;
    const bool first = (r.news.list && !line.listed) || r.unknown != line.unknown;
    if (r.news.list) line.inventory.replace(std::move(*r.news.list), kind == Kind::record ? 1 : 0);
    for (ClusterObject& o : r.news.changed) line.inventory.put(std::move(o));
    line.listed |= r.news.list.has_value();
    line.unknown = r.unknown;
    line.trouble = std::move(r.trouble);
    report(first, first);
}

void ClusterWatch::accept() {
    for (auto& [kind, line] : lines_) line.inventory.accept();
    report(false, false);
}

void ClusterWatch::report(bool all, bool requests) {
    Changes changes{.requests = requests};
    for (auto& [kind, line] : lines_) {
        if (!line.listed) continue;
        const auto changed = line.inventory.take_changes();
        changes.requests |= changed.requests;
        for (const KubernetesObject& id : changed.objects)
            if (const ClusterObject* o = line.inventory.find(id); o && !o->service.empty())
                changes.weights[id] = o->weight;
        for (const KubernetesObject& id : all ? wanted_ : changed.objects) {
            if (id.kind != kind || !wanted_.contains(id)) continue;
            NameObservation seen{.name = id.to_string(), .v4 = true, .v6 = true, .deleted = true};
            if (const ClusterObject* o = line.inventory.find(id)) {
                seen.addresses = o->addresses;
                seen.hosts = o->hosts;
                seen.deleted = false;
                if (!o->service.empty()) seen.weight = o->weight;
            }
            changes.objects.push_back(std::move(seen));
        }
    }
    sink_(*this, std::move(changes));
}

bool ClusterWatch::listed(Kind kind) const {
    const auto line = lines_.find(kind);
    return line == lines_.end() || line->second.listed || line->second.unknown;
}

void ClusterWatch::add_asking(std::vector<const ClusterObject*>& all) const {
    for (const auto& [kind, line] : lines_)
        if (joining_ && listed(kind)) std::ranges::copy(line.inventory.asking(), std::back_inserter(all));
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
           std::ranges::any_of(lines_, [](const auto& line) { return line.second.listed; });
}

std::string ClusterWatch::trouble() const {
    for (const auto& [kind, line] : lines_)
        if (!line.trouble.empty() && (line.wanted || (joining_ && !line.unknown))) return line.trouble;
    return {};
}

} // namespace fairway::daemon
