#include "daemon/kubernetes/kubernetes_clusters.hpp"

#include "config/counted.hpp"
#include "config/load/kubernetes/heard.hpp"
#include "config/sentence.hpp"
#include "config/system/text_file.hpp"
#include "daemon/json/migrations.hpp"
#include "policies/health/joins.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

namespace fairway::daemon {

using policies::AliasRecord;
using policies::ClusterObject;
using policies::CommandResult;

namespace {

/// Readiness waits for API servers, and for the services of their objects, at most so long after the start.
constexpr Duration start_lasts = 30s;
/// ExternalDNS makes a request once a minute by default.
constexpr Duration external_dns_patience = 70s;

ClusterWatch::Wanted wanted_of(const Model& model, const std::string& cluster) {
    ClusterWatch::Wanted wanted;
    for (const Service& s : model.services)
        for (const Endpoint& e : s.endpoints)
            if (e.object && e.object->cluster == cluster) wanted.insert(*e.object);
    return wanted;
}

/// What a list may miss: of a deleted one nothing is left to lose.
std::vector<ClusterObject> known_of(const ClusterWatch::Wanted& wanted,
                                    const std::vector<AliasRecord>& records, std::vector<Join> joins) {
    std::ranges::sort(joins);
    std::map<std::string_view, const AliasRecord*> named;
    for (const AliasRecord& r : records) named.try_emplace(r.name, &r);
    std::vector<ClusterObject> known;
    for (const KubernetesObject& id : wanted) {
        const auto r = named.find(id.to_string());
        if (r == named.end() || r->second->deleted) continue;
        known.push_back({.id = id, .addresses = r->second->addresses, .hosts = {}});
        if (!r->second->hosts.empty()) known.back().addresses = r->second->own;
        for (const auto& [host, has] : r->second->hosts) known.back().hosts.push_back(host);
        const auto j = std::ranges::lower_bound(joins, id, {}, &Join::object);
        if (j == joins.end() || j->object != id) continue;
        known.back().service = j->service;
        known.back().weight = j->weight;
        known.back().space = j->space;
        if (!r->second->routed_host.empty()) known.back().routed = {r->second->routed_host};
    }
    return known;
}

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

OperatorMessage trouble_text(const ClusterWatch& watch) {
    const std::string& cluster = watch.cluster().name;
    OperatorMessage message;
    if (const std::string trouble = watch.trouble(); !trouble.empty())
        add_sentence(message.prose, "the Kubernetes cluster in " + cluster +
                                        " cannot be watched: " + foreign_text(trouble) +
                                        ". DNS keeps answering with the addresses that are known");
    if (const auto missing = watch.missing(); !missing.empty()) {
        add_sentence(message.prose,
                     "the Kubernetes cluster in " + cluster + " suddenly has no " + names_of(missing));
        message.offers.push_back({"Fairway keeps their addresses until you confirm that they are deleted",
                                  "fairwayctl kubernetes accept " + cluster, true});
    }
    return message;
}

std::string unheard_text(const UnheardSource& unheard) {
    const std::string& cluster = unheard.source.cluster;
    std::string text = unheard.source.external_dns
                           ? "ExternalDNS in " + cluster + " has never contacted this name server"
                           : "the Kubernetes cluster in " + cluster + " has never been listed";
    if (!unheard.names.empty() || !unheard.domains.empty())
        text += ". Until then, unknown names that it may provide are answered with SERVFAIL";
    return text;
}

bool depends_on_objects(const Service& s) {
    return s.revision != 0 ||
           std::ranges::any_of(s.endpoints, [](const Endpoint& e) { return e.object.has_value(); });
}

policies::IgnoredObject ignored_drain(const Service& s, const KubernetesObject& object) {
    const std::string name = s.name.to_string();
    return {object.to_string(), "its annotation fairway.io/drain is ignored for " + name +
                                    ", because the configuration names this object. To drain it: "
                                    "fairwayctl drain --service " +
                                    shell_word(name) + " --datacenter " + object.cluster};
}

/// Annotations are anybody's text, and are shown on terminals.
std::string without_controls(std::string text) {
    std::ranges::replace_if(
        text, [](unsigned char c) { return c < ' ' || c == 0x7f; }, '?');
    return text;
}

} // namespace

KubernetesClusters::KubernetesClusters(const Parts& parts, const std::string& state_directory)
    : parts_(parts),
      joins_file_(load::joins_file(state_directory)),
      joins_(std::make_shared<const std::vector<Join>>(load::joins_in(read_text_file(joins_file_).text))),
      stored_(joins_),
      heard_(load::heard_in(migrated(StoredKind::joins, read_text_file(joins_file_).text))),
      records_(
          parts.loop, parts.storage, state_directory, [this] { return parts_.neighbours.store(); },
          [this](const std::string& datacenter, auto report) {
              if (const auto watch = watches_.find(datacenter); watch != watches_.end())
                  watch->second.take(ClusterWatch::Kind::record, std::move(report));
          }) {}

void KubernetesClusters::configure(std::shared_ptr<const load::JoinRules> rules, bool forced) {
    rules_ = std::move(rules);
    configuring_ = true;
    refusal_.clear();
    watch_endpoints();
    records_.configure(model());
    configuring_ = false;
    choose(!forced);
    // The process that we replace may have stored more since the model was loaded.
    parts_.loader.join(joins_, heard_);
    if (rules_->all().empty()) refused_.clear();
    review_annotations();
    review_start();
}

void KubernetesClusters::joined(const std::string& refusal) {
    refusal_ = refusal;
    if (refusal.empty()) watch_endpoints();
    choose();
    review_start();
}

void KubernetesClusters::watch_endpoints() {
    auto before = std::exchange(watches_, {});
    std::vector<std::pair<ClusterWatch*, ClusterWatch::Wanted>> orders;
    for (const KubernetesCluster& c : model().kubernetes) {
        const bool joining = std::ranges::count(rules_->clusters(), c.name) > 0;
        auto wanted = wanted_of(model(), c.name);
        const bool silent = c.server.empty() && c.external_dns_token_file.empty();
        if (silent || (wanted.empty() && !joining)) continue;
        if (const auto old = before.find(c.name); old != before.end() && old->second.cluster() == c)
            watches_.insert(before.extract(old));
        else
            watches_.try_emplace(
                c.name, parts_.client, c, known_of(wanted, parts_.controller.engine().aliases(), *joins_),
                [this](const ClusterWatch& w, auto changes) { hear(w, std::move(changes)); });
        orders.emplace_back(&watches_.at(c.name), std::move(wanted));
    }
    for (const auto& [name, gone] : before) {
        if (!watches_.contains(name)) parts_.alarms.kubernetes(name, "");
        const std::lock_guard hold(mutex_);
        vitals_.erase(name);
    }
    for (auto& [watch, wanted] : orders) watch->order(std::move(wanted), *rules_);
}

void KubernetesClusters::hear(const ClusterWatch& watch, ClusterWatch::Changes changes) {
    for (NameObservation& seen : changes.objects) seen.at = parts_.loop.now().mono;
    hold_back(watch, changes.objects);
    if (!changes.objects.empty()) parts_.controller.resolved(changes.objects);
    const std::string& name = watch.cluster().name;
    raise_alarm(name);
    {
        const std::lock_guard hold(mutex_);
        vitals_[name] = {name, watch.heard(), watch.size(), watch.missing().size()};
    }
    if (configuring_) return;
    if (changes.requests) return choose();
    const auto differs = [&](const Join& j) {
        const auto weight = changes.weights.find(j.object);
        return weight != changes.weights.end() && weight->second != j.weight;
    };
    if (changes.weights.empty() || std::ranges::none_of(*joins_, differs)) return;
    auto next = std::make_shared<std::vector<Join>>(*joins_);
    for (Join& j : *next)
        if (differs(j)) j.weight = changes.weights.at(j.object);
    joins_ = std::move(next);
    parts_.loader.note(joins_);
    store();
}

/// A deletion drains a datacenter. Where another object is ready to take the place, the loader is given time
/// to make it the endpoint first, so that nobody is moved.
void KubernetesClusters::hold_back(const ClusterWatch& watch, std::vector<NameObservation>& seen) {
    for (const NameObservation& o : seen)
        if (!o.deleted) held_.erase(o.name);
    if (std::ranges::none_of(seen, &NameObservation::deleted)) return;
    std::vector<const ClusterObject*> asking;
    watch.add_asking(asking);
    std::set<std::string> offered, replaced;
    for (const ClusterObject* o : asking)
        if (o->has_address() && rules_->refusal(o->request()).empty()) offered.insert(o->service);
    for (const Join& j : *joins_)
        if (offered.contains(j.service)) replaced.insert(j.object.to_string());
    for (const NameObservation& o : seen)
        if (o.deleted && replaced.contains(o.name)) held_.try_emplace(o.name, o);
    std::erase_if(seen, [&](const NameObservation& o) { return held_.contains(o.name); });
}

/// A source that has left the configuration has no objects. One that no rule names now keeps its requests.
bool KubernetesClusters::listed(const KubernetesObject& like) const {
    const auto c = std::ranges::find(model().kubernetes, like.cluster, &KubernetesCluster::name);
    const bool record = like.kind == KubernetesObject::Kind::record;
    if (c == model().kubernetes.end() || (record ? c->external_dns_token_file.empty() : !c->watched))
        return true;
    const auto watch = watches_.find(like.cluster);
    return watch != watches_.end() && std::ranges::count(rules_->clusters(), like.cluster) > 0 &&
           watch->second.listed(like);
}

void KubernetesClusters::choose(bool guarded) {
    std::vector<const ClusterObject*> asking;
    for (const auto& [name, watch] : watches_) watch.add_asking(asking);
    policies::Joins chosen = policies::choose_joins(*joins_, asking, parts_.controller.engine().aliases(),
                                                    [this](const KubernetesObject& o) { return listed(o); });
    const std::string held = guarded ? guard(chosen.ranked) : "";
    parts_.alarms.kubernetes_joins(held.empty() ? refusal_ : held);
    waiting_ = chosen.releasing || !held.empty();
    if (!note_heard() && chosen.ranked == *joins_) return;
    joins_ = std::make_shared<const std::vector<Join>>(std::move(chosen.ranked));
    parts_.loader.join(joins_, heard_);
    store();
}

/// If most services would go at once, their requests stay in `next`, and the result says why. The file then
/// has them too, so a restart keeps them.
std::string KubernetesClusters::guard(std::vector<Join>& next) const {
    if (joins_->empty()) return {};
    std::set<std::string> running, requested;
    for (const Service& s : model().services) running.insert(s.name.to_string());
    for (const Join& j : next) requested.insert(j.service);
    std::set<std::string> left = running;
    std::vector<Join> leaving;
    for (const Join& j : *joins_)
        if (!requested.contains(j.service) && running.contains(j.service) &&
            !rules_->is_configured(j.service) && rules_->refusal(j).empty()) {
            left.erase(j.service);
            leaving.push_back(j);
        }
    std::string why = loss(running, left, "services");
    if (why.empty()) return why;
    next.insert(next.end(), leaving.begin(), leaving.end());
    return why + ". If that is intended: fairwayctl reload --force";
}

/// One write is under way at a time. The state store reports a disk that fails, and review() tries again.
void KubernetesClusters::store() {
    if (storing_ || stored_ == joins_) return;
    storing_ = true;
    stored_ = joins_;
    const auto done = [this](const std::string& error) {
        storing_ = false;
        if (error.empty()) store();
        else stored_ = nullptr;
    };
    parts_.storage.replace(
        joins_file_,
        [all = joins_, heard = heard_] { return load::joins_text(*all) + load::heard_text(heard); }, done);
}

/// Returns whether the heard sources have changed. One that leaves the configuration is forgotten.
bool KubernetesClusters::note_heard() {
    HeardSources heard;
    for (const KubernetesCluster& c : model().kubernetes)
        for (const bool external_dns : {false, true}) {
            if (external_dns ? c.external_dns_token_file.empty() : !c.watched) continue;
            const auto watch = watches_.find(c.name);
            if (heard_.contains({c.name, external_dns}) ||
                (watch != watches_.end() && watch->second.is_read(external_dns)))
                heard.insert({c.name, external_dns});
        }
    return std::exchange(heard_, heard) != heard;
}

bool KubernetesClusters::is_readable(const ObjectSource& source) const {
    const auto watch = watches_.find(source.cluster);
    if (watch == watches_.end() || !watch->second.trouble().empty()) return false;
    return source.external_dns ? heard_.contains(source) : watch->second.is_read(false);
}

void KubernetesClusters::raise_alarm(const std::string& cluster) {
    const auto watch = watches_.find(cluster);
    OperatorMessage message = watch == watches_.end() ? "" : trouble_text(watch->second);
    for (const UnheardSource& unheard : model().unheard) {
        const auto since = unheard_since_.find(unheard.source);
        if (unheard.source.cluster != cluster || since == unheard_since_.end()) continue;
        const Duration patience = unheard.source.external_dns ? external_dns_patience : Feed::patience;
        if (parts_.loop.now().mono - since->second >= patience)
            add_sentence(message.prose, unheard_text(unheard));
    }
    parts_.alarms.kubernetes(cluster, message);
}

void KubernetesClusters::review_unheard() {
    const auto before = std::exchange(unheard_since_, {});
    for (const UnheardSource& unheard : model().unheard) {
        const auto since = before.find(unheard.source);
        unheard_since_[unheard.source] = since == before.end() ? parts_.loop.now().mono : since->second;
    }
    for (const auto& [source, since] : before) raise_alarm(source.cluster);
}

void KubernetesClusters::review_start() {
    review_unheard();
    if (parts_.loop.now().mono >= started_ + start_lasts) return;
    const auto is_external_dns = [](const UnheardSource& u) { return u.source.external_dns; };
    if (first_services_) {
        std::erase_if(*first_services_,
                      [&](const std::string& title) { return !model().find_titled(title); });
    } else if (std::ranges::all_of(model().unheard, is_external_dns)) {
        first_services_.emplace();
        for (const Service& s : model().services) first_services_->insert(s.title());
    }
}

/// All name servers see the same objects, so one that made a server unready would take all of them away.
void KubernetesClusters::observe(policies::Report& report) const {
    report.ignored.assign(ignored_.begin(), ignored_.end());
    const bool starting = parts_.loop.now().mono < started_ + start_lasts;
    if (starting && !first_services_)
        for (const UnheardSource& unheard : model().unheard)
            if (!unheard.source.external_dns) report.awaited_clusters.push_back(unheard.source.cluster);
    for (std::size_t s = 0; s < report.services.size(); ++s) {
        policies::ServiceReport& service = report.services[s];
        if (depends_on_objects(model().services[s]))
            service.delays_readiness =
                starting && (!first_services_ || first_services_->contains(service.name));
    }
}

void KubernetesClusters::requests_reviewed(const Diagnostics& warnings) {
    refused_.clear();
    for (const Diagnostic& d : warnings.all())
        if (load::says_ignored(d))
            refused_.insert({without_controls(d.place.file), without_controls(d.message)});
    review_annotations();
}

void KubernetesClusters::review_annotations() {
    std::set<policies::IgnoredObject> ignored = refused_;
    std::vector<const ClusterObject*> asking;
    for (const auto& [name, watch] : watches_) watch.add_asking(asking);
    for (const ClusterObject* o : asking)
        if (o->bad_drain)
            ignored.insert({o->id.to_string(), "its annotation fairway.io/drain is ignored, because it is "
                                               "neither true nor false. The object is not drained"});
    for (const Service& s : model().services)
        for (const Endpoint& e : s.endpoints) {
            const auto watch =
                e.object && !e.requested_weight ? watches_.find(e.object->cluster) : watches_.end();
            const ClusterObject* o = watch == watches_.end() ? nullptr : watch->second.find(*e.object);
            if (o && (o->drained || o->bad_drain)) ignored.insert(ignored_drain(s, o->id));
        }
    for (const policies::IgnoredObject& o : ignored)
        if (!ignored_.contains(o))
            parts_.log.write(policies::Severity::warning, "object-ignored",
                             {{"object", o.object}, {"why", o.why}});
    ignored_ = std::move(ignored);
}

void KubernetesClusters::review() {
    review_unheard();
    review_annotations();
    constexpr Duration replaced_within = 5s; // the files may name the deleted object, too
    std::vector<NameObservation> due;
    for (const auto& [name, seen] : held_)
        if (parts_.loop.now().mono >= seen.at + replaced_within) due.push_back(seen);
    for (const NameObservation& seen : due) held_.erase(seen.name);
    if (!due.empty()) parts_.controller.resolved(due);
    if (waiting_ || !due.empty()) choose();
    store();
}

/// The requests are removed here, so that guard() does not ask for a second confirmation.
CommandResult KubernetesClusters::confirm_deletions(const std::string& cluster) {
    CommandResult result;
    std::vector<NameObservation> confirmed;
    std::set<std::pair<std::string, KubernetesObject>> ended;
    for (const policies::Deletion& d : parts_.controller.engine().deletions(cluster)) {
        const std::string what = d.object.to_string() + " of " + d.service;
        if (!d.refusal.empty()) result.details.push_back(what + " is kept: " + d.refusal);
        if (!d.refusal.empty() || !ended.emplace(d.service, d.object).second) continue;
        result.details.push_back(what);
        confirmed.push_back({.name = d.object.to_string(), .service = d.service, .confirmed = true});
    }
    result.accepted = !confirmed.empty();
    if (result.accepted)
        result.message =
            "Fairway has released the addresses of " + counted(confirmed.size(), "deleted object") + ".";
    else if (!result.details.empty()) result.message = "Nothing was changed.";
    else result.message = "The Kubernetes cluster in " + cluster + " has no missing objects.";
    if (!result.accepted) return result;
    parts_.controller.resolved(confirmed);
    auto left = std::make_shared<std::vector<Join>>(*joins_);
    std::erase_if(*left, [&](const Join& j) { return ended.contains({j.service, j.object}); });
    joins_ = std::move(left);
    parts_.loader.join(joins_, heard_);
    store();
    return result;
}

CommandResult KubernetesClusters::accept(const std::string& cluster) {
    const auto found = watches_.find(cluster);
    if (found == watches_.end()) return {false, "No Kubernetes cluster in " + cluster + " is watched.", {}};
    const auto missing = found->second.missing();
    if (missing.empty()) return confirm_deletions(cluster);
    CommandResult done{
        true, "Fairway takes " + counted(missing.size(), "object") + " of " + cluster + " as deleted.", {}};
    for (const KubernetesObject& o : missing) done.details.push_back(o.to_string());
    found->second.accept();
    return done;
}

std::vector<KubernetesVitals> KubernetesClusters::vitals() const {
    const std::lock_guard hold(mutex_);
    std::vector<KubernetesVitals> all;
    for (const auto& [name, vitals] : vitals_) all.push_back(vitals);
    return all;
}

} // namespace fairway::daemon
