#include "daemon/kubernetes/clusters.hpp"

#include "config/counted.hpp"
#include "config/sentence.hpp"
#include "config/system/text_file.hpp"
#include "daemon/base/replace_file.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

namespace fairway::daemon {

using policies::AliasRecord;
using policies::ClusterObject;
using policies::CommandResult;

namespace {

ClusterWatch::Wanted wanted_of(const Model& model, const std::string& cluster) {
    ClusterWatch::Wanted wanted;
    for (const Service& s : model.services)
        for (const Endpoint& e : s.endpoints)
            if (e.object && e.object->cluster == cluster) wanted.insert(*e.object);
    return wanted;
}

/// What a list may miss: of a deleted one nothing is left to lose.
std::vector<ClusterObject> known_of(const ClusterWatch::Wanted& wanted,
                                    const std::vector<AliasRecord>& records, std::vector<load::Join> joins) {
    std::ranges::sort(joins);
    std::map<std::string_view, const AliasRecord*> named;
    for (const AliasRecord& r : records) named.try_emplace(r.name, &r);
    std::vector<ClusterObject> known;
    for (const KubernetesObject& id : wanted) {
        const auto r = named.find(id.to_string());
        if (r == named.end() || r->second->deleted) continue;
        known.push_back({.id = id, .addresses = r->second->addresses, .hosts = {}});
        const auto j = std::ranges::lower_bound(joins, id, {}, &load::Join::object);
        if (j == joins.end() || j->object != id) continue;
        known.back().service = j->service;
        known.back().weight = j->weight;
        known.back().space = j->space;
    }
    return known;
}

/// What an object has to offer as an endpoint; the best comes first.
enum class Claim { address, released_address, none };

/// Several objects of a cluster may ask for one service, and the loader takes the first. That is the one with
/// the best claim, and of equals the one that was added first, so that a newcomer moves nobody.
class Ranking {
  public:
    void add(const load::Join& j, Claim claim) {
        all_.emplace(std::tuple(j.service, j.object.cluster, claim), j);
    }
    std::vector<load::Join> in_order() const {
        std::vector<load::Join> joins;
        for (const auto& [rank, j] : all_) joins.push_back(j);
        return joins;
    }

  private:
    std::multimap<std::tuple<std::string, std::string, Claim>, load::Join> all_;
};

std::string names_of(const std::vector<KubernetesObject>& missing) {
    constexpr std::size_t most = 3;
    std::vector<std::string> names;
    for (std::size_t i = 0; i < std::min(most, missing.size()); ++i) {
        const KubernetesObject& o = missing[i];
        names.push_back(o.kind == KubernetesObject::Kind::record
                            ? "record " + o.name
                            : std::string(to_string(o.kind)) + " " + o.space + "/" + o.name);
    }
    if (missing.size() > most) names.push_back(std::to_string(missing.size() - most) + " more");
    return listed(names);
}

std::string trouble_text(const ClusterNews& n) {
    std::string text;
    if (!n.trouble.empty())
        text = "the Kubernetes cluster in " + n.cluster + " cannot be watched: " + n.trouble +
               ". DNS keeps answering with the addresses that are known";
    if (!n.missing.empty())
        add_sentence(
            text, "the Kubernetes cluster in " + n.cluster + " suddenly has no " + names_of(n.missing) +
                      ". Fairway keeps their addresses until you confirm that they are deleted: fairwayctl "
                      "kubernetes accept " +
                      n.cluster);
    return text;
}

} // namespace

KubernetesClusters::KubernetesClusters(Loop& loop, const std::string& state_directory, Callbacks callbacks)
    : loop_(loop),
      callbacks_(std::move(callbacks)),
      records_(state_directory, callbacks_.shared),
      joins_file_(load::joins_file(state_directory)) {
    joins_ = load::joins_in(read_text_file(joins_file_).text);
}

void KubernetesClusters::configure(const Model& model, const std::vector<AliasRecord>& known,
                                   const load::JoinRules& joining) {
    joining_ = std::make_shared<const load::JoinRules>(joining);
    configured_ = model.kubernetes;
    const bool heard = std::ranges::any_of(
        model.kubernetes, [](const KubernetesCluster& c) { return !c.external_dns_token_file.empty(); });
    records_.share(heard && model.cluster.etcd);
    std::map<std::string, Followed> before = std::exchange(followed_, {});
    for (const KubernetesCluster& c : model.kubernetes) {
        const bool joins = std::ranges::find(joining.clusters(), c.name) != joining.clusters().end();
        auto wanted = wanted_of(model, c.name);
        const bool silent = c.server.empty() && c.external_dns_token_file.empty();
        if (silent || (wanted.empty() && !joins)) continue;
        auto old = before.find(c.name);
        if (old != before.end() && old->second.watch->cluster() == c) {
            old->second.watch->order({std::move(wanted), joins});
            followed_.insert(before.extract(old));
            continue;
        }
        auto had = known_of(wanted, known, joins_);
        followed_[c.name].watch = std::make_unique<ClusterWatch>(
            c, ClusterWatch::Orders{std::move(wanted), joins}, std::move(had), records_.file(c.name),
            [this, alive = std::weak_ptr(alive_)](ClusterNews news) {
                loop_.post([this, alive, news = std::move(news)] {
                    if (alive.lock()) hear(news);
                });
            });
    }
    for (const auto& [name, gone] : before)
        if (!followed_.contains(name)) callbacks_.alarm(name, "");
}

void KubernetesClusters::hear(ClusterNews news) {
    const auto found = followed_.find(news.cluster);
    if (found == followed_.end()) return;
    for (NameObservation& seen : news.objects) seen.at = loop_.now().mono;
    hold_back(news);
    if (!news.objects.empty()) callbacks_.seen(std::exchange(news.objects, {}));
    callbacks_.alarm(news.cluster, trouble_text(news));
    found->second.last = std::move(news);
    found->second.heard = true;
    review();
}

/// A deletion drains a datacenter. Where another object is ready to take the place, the loader is given time
/// to make it the endpoint first, so that nobody is moved.
void KubernetesClusters::hold_back(ClusterNews& news) {
    for (const NameObservation& seen : news.objects)
        if (!seen.deleted) held_.erase(seen.name);
    if (std::ranges::none_of(news.objects, &NameObservation::deleted)) return;
    std::set<std::string> offered, replaced;
    for (const load::Join& j : news.joins)
        if (!news.pending.contains(j.object) && joining_->refusal(j).empty()) offered.insert(j.service);
    for (const load::Join& j : joins_)
        if (offered.contains(j.service)) replaced.insert(j.object.to_string());
    for (const NameObservation& seen : news.objects)
        if (seen.deleted && replaced.contains(seen.name)) held_.try_emplace(seen.name, seen);
    std::erase_if(news.objects, [&](const NameObservation& seen) { return held_.contains(seen.name); });
}

/// Joining may wait for a person, and the files may name the deleted object, too.
void KubernetesClusters::tell_held() {
    constexpr Duration loaded_within = 5s;
    std::vector<NameObservation> due;
    for (const auto& [name, seen] : held_)
        if (loop_.now().mono >= seen.at + loaded_within) due.push_back(seen);
    for (const NameObservation& seen : due) held_.erase(seen.name);
    if (!due.empty()) callbacks_.seen(due);
}

/// Whether all objects of this kind and cluster have been told. A source that has left the configuration has
/// none.
bool KubernetesClusters::all_told(const KubernetesObject& like) const {
    if (!configured_) return false;
    const auto c = std::ranges::find(*configured_, like.cluster, &KubernetesCluster::name);
    const bool record = like.kind == KubernetesObject::Kind::record;
    if (c == configured_->end() || (record ? c->external_dns_token_file.empty() : !c->watched)) return true;
    const auto f = followed_.find(like.cluster);
    return f != followed_.end() && f->second.last.listed.contains(like.kind);
}

/// Of a cluster that has not told all, those that were known. Who is deleted stays as long as it is answered.
std::vector<load::Join> KubernetesClusters::joins_now() const {
    std::map<KubernetesObject, const load::Join*> asking;
    for (const auto& [name, f] : followed_)
        for (const load::Join& j : f.last.joins) asking.emplace(j.object, &j);
    if (asking.empty() && joins_.empty()) return {};
    std::map<std::string, bool> answered; // and whether it is deleted
    for (const AliasRecord& r : callbacks_.aliases()) answered[r.name] |= r.deleted;

    Ranking all;
    const auto asks = [&](const load::Join& j) {
        const bool pending = followed_.at(j.object.cluster).last.pending.contains(j.object);
        all.add(j, !pending || answered.contains(j.object.to_string()) ? Claim::address : Claim::none);
    };
    for (const load::Join& j : joins_) {
        const auto still = asking.find(j.object);
        if (still != asking.end()) {
            if (still->second->service == j.service) asks(*asking.extract(still).mapped());
            continue;
        }
        const auto has = answered.find(j.object.to_string());
        if (has != answered.end() && has->second) all.add(j, Claim::released_address);
        else if (!all_told(j.object)) all.add(j, has != answered.end() ? Claim::address : Claim::none);
    }
    for (const auto& [object, j] : asking) asks(*j);
    return all.in_order();
}

void KubernetesClusters::review() {
    tell_held();
    std::vector<load::Join> now = joins_now();
    if (now == joins_) return;
    // The loader reads that file: services would lose their endpoints if it were cut off. The state store
    // tells of a disk that fails.
    if (!replace_file(joins_file_, load::joins_text(now)).empty()) return;
    joins_ = std::move(now);
    callbacks_.joined();
}

CommandResult KubernetesClusters::accept(const std::string& cluster) {
    const auto found = followed_.find(cluster);
    if (found == followed_.end()) return {false, "No Kubernetes cluster in " + cluster + " is watched.", {}};
    const auto& missing = found->second.last.missing;
    if (missing.empty()) return {false, "The Kubernetes cluster in " + cluster + " misses nothing.", {}};
    CommandResult done{
        true, "Fairway takes " + counted(missing.size(), "object") + " of " + cluster + " as deleted.", {}};
    for (const KubernetesObject& o : missing) done.details.push_back(o.to_string());
    found->second.watch->accept();
    return done;
}

std::vector<KubernetesVitals> KubernetesClusters::vitals() const {
    std::vector<KubernetesVitals> all;
    for (const auto& [name, f] : followed_)
        all.push_back({name, f.heard && f.last.trouble.empty(), f.last.known, f.last.missing.size()});
    return all;
}

} // namespace fairway::daemon
