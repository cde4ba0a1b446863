#include "tests/sim/cluster_invariants.hpp"

#include <algorithm>

namespace fairway::sim {

using namespace policies;

namespace {

/// The brake keeps a site for a minute, and silence needs 9 s to become a verdict.
constexpr Duration dead_site_is_left = 75s;
/// A hook has the right for 2 s after it has asked the etcd.
constexpr Duration right_lasts = 2s;

/// A hook begins up to 3 s after its reason was judged, and the invariants look once a second.
constexpr Duration news_arrive = 4s;

/// Each node counts `rise` for a last resort on its own probes (L10). L29 raises its alarm after this time.
constexpr Duration last_resorts_agree = 10s;

/// A name server without a cluster gives its overrides no instance, and a rename changes their ids.
std::string instance_of(const Override& o, const World& world) {
    if (!o.instance.empty()) return o.instance;
    Scope scope = o.scope;
    scope.datacenter = world.first_name(scope.datacenter);
    return std::string(to_string(o.kind)) + " " + scope.to_string();
}

bool has_endpoint(const NodeView& node, const std::string& title, bool EndpointReport::*which) {
    const Report report = node.controller->report();
    const auto service = std::ranges::find(report.services, title, &ServiceReport::name);
    return service != report.services.end() && std::ranges::any_of(service->endpoints, which);
}

/// No datacenter is eligible for the service, or for all services of its group.
bool needs_last_resort(const NodeView& node, const Service& service) {
    if (service.follows_primary()) return false;
    const Model& model = node.controller->engine().model();
    const Report report = node.controller->report();
    const std::vector<ServiceIndex> alone{*model.find_titled(service.title())};
    const auto& together = service.group ? model.groups[*service.group].services : alone;
    return std::ranges::none_of(report.services[alone[0]].endpoints, [&](const EndpointReport& own) {
        return std::ranges::all_of(together, [&](ServiceIndex s) {
            return std::ranges::none_of(report.services[s].endpoints, [&](const EndpointReport& e) {
                return e.datacenter == own.datacenter && !e.fit;
            });
        });
    });
}

/// Each node takes the weight that an agent requests from its own probes.
bool reported_weights_differ(const NodeView& a, const NodeView& b) {
    const auto weight = [](const MemberReport& m) { return m.last ? m.last->facts->weight : std::nullopt; };
    return !std::ranges::equal(a.controller->report().members, b.controller->report().members, {}, weight,
                               weight);
}

bool has_address(const Target& target, const IpAddress& address) {
    const auto host = [](const std::string& name) { return name.substr(0, name.rfind(':')); };
    return host(target.name) == host(SocketAddress{address, 1}.to_string());
}

/// Whether a client that gets this answer can be served.
bool serves_anybody(const AnswerPlan& plan, World& world, Moment now) {
    for (const auto& [site, unused] : world.sites())
        for (const Target* target : world.applications(site))
            for (const Choice& choice : plan.choices)
                for (const IpAddress& address : choice.addresses)
                    if (has_address(*target, address) && world.works(*target, now)) return true;
    return false;
}

bool has_alarm(const NodeView& node, const std::string& id, const std::string& title) {
    return std::ranges::any_of(node.controller->report().alarms,
                               [&](const Alarm& a) { return a.id == id && a.service == title; });
}

/// An override of this node alone has moved the service, and the place of the others has failed since. They
/// wait for approval, and this node sends no client back there before it is eligible again (L27).
bool stays_away_from_failure(const NodeView& node, const std::string& title) {
    const std::vector<SharedLatch> latches = node.controller->engine().records().latches;
    const auto latch = std::ranges::find(latches, title, &SharedLatch::service);
    const Report report = node.controller->report();
    const auto service = std::ranges::find(report.services, title, &ServiceReport::name);
    if (latch == latches.end() || latch->provisional || service->active == latch->datacenter) return false;
    const auto home = std::ranges::find(service->endpoints, latch->datacenter, &EndpointReport::datacenter);
    return home != service->endpoints.end() && !home->fit && !home->excluded;
}

/// It abstains during a switch whose promotion may have taken effect (L30).
bool doubts_promotion(const NodeView& node, const std::string& title) {
    const Report report = node.controller->report();
    const auto promotes = [](const ServiceReport& s) { return s.running && s.running->promotion_begun(); };
    const auto service = std::ranges::find(report.services, title, &ServiceReport::name);
    return service->state == ServiceStatus::abstains && std::ranges::any_of(report.services, promotes);
}

bool hears_most_places(const NodeView& node, ClusterInvariants::Nodes nodes) {
    std::set<std::string_view> all, heard;
    for (const ClusterNode& listed : node.controller->engine().model().cluster.nodes) {
        all.insert(listed.datacenter);
        const auto n = std::ranges::find_if(nodes, [&](const NodeView& v) { return v.name == listed.name; });
        if (node.hears[static_cast<std::size_t>(n - nodes.begin())]) heard.insert(listed.datacenter);
    }
    return all.size() >= 3 && 2 * heard.size() > all.size();
}

/// A frozen node keeps what it had, and an override for one node is meant to make a difference.
/// The last votes of a stopped node count only on those that have received them.
bool may_differ(const NodeView& node) {
    const auto cluster = node.controller->report().cluster;
    if (cluster && std::ranges::any_of(cluster->nodes, &ClusterReport::Node::stopped)) return true;
    return std::ranges::any_of(node.controller->engine().overrides(), [](const Override& o) {
        return o.this_node || o.kind == Override::Kind::freeze;
    });
}

/// The node has found the application and a primary in this site three times in a row, so the others know it.
bool sees_primary_well(const NodeView& node, const World& world, const std::string& site) {
    bool primary = false;
    for (const MemberReport& m : node.controller->report().members) {
        if (world.first_name(m.datacenter) != site) continue;
        if (!m.last || m.passes < 3 || m.last->outcome != Outcome::pass) return false;
        primary |= m.last->facts->role == Role::primary;
    }
    return primary;
}

} // namespace

void ClusterInvariants::broken(int invariant, const std::string& what) {
    if (!broken_.insert(invariant).second) return;
    problems_ += "invariant " + std::to_string(invariant) + " at " + std::to_string(time_.now() / 1s) +
                 " s: " + what + "\n";
}

void ClusterInvariants::must_end(int invariant, Duration allowed, const std::string& what) {
    const auto before = found_before_.find(what);
    const Moment since = found_[what] = before == found_before_.end() ? time_.now() : before->second;
    if (time_.now() - since >= allowed) broken(invariant, what);
}

void ClusterInvariants::check(Nodes nodes) {
    found_before_ = std::exchange(found_, {});
    for (std::size_t n = 0; n < nodes.size(); ++n) {
        const NodeView& node = nodes[n];
        if (!node.controller) continue;
        Past& past = pasts_[node.name];
        if (past.lost_disks != node.lost_disks) past = {node.lost_disks, past.entries};
        for (std::size_t other = 0; other < nodes.size(); ++other)
            if (!node.hears[other]) past.not_heard[other] = time_.now();
        if (node.hears.count() == 1) past.last_apart = time_.now();
        if (past.entries != node.journal.size()) check_terms(node, past);
        check_journal(node, past);
        check_overrides(node, past);
        check_answers(node, nodes);
        for (const NodeView& other : nodes.subspan(n + 1))
            if (compares_answers && other.controller && other.hears == node.hears) check_equal(node, other);
    }
}

void ClusterInvariants::check_journal(const NodeView& node, Past& past) {
    const bool acts = node.controller->engine().model().cluster.no_quorum == fairway::Cluster::NoQuorum::act;
    if (past.cut_off < node.awake_since || node.hears.count() > 1) past.cut_off.reset();
    for (; past.entries < node.journal.size(); ++past.entries) {
        const Entry& entry = node.journal[past.entries];
        const Transition& t = entry.what.transition;
        if (t.change == Change::cut_off) past.cut_off = entry.at;
        if (t.change == Change::cut_off_over || t.change == Change::node_heard) past.cut_off.reset();
        const bool by_silence = t.change == Change::member_down && t.reason.find("timeout") != t.reason.npos;
        if (past.cut_off && by_silence && !acts && !t.datacenter.empty() && past.taken_down.empty())
            past.taken_down = t.subject;
        if (t.change == Change::cut_off_over) past.taken_down.clear();
    }
    // The end of an isolation is reported up to a second after the response that ends it.
    if (!past.taken_down.empty())
        must_end(2, 2s, node.name + " is cut off and takes down " + past.taken_down);
}

void ClusterInvariants::check_terms(const NodeView& node, Past& past) {
    const std::vector<SharedClaim> claims = node.controller->engine().records().claims;
    for (const ServiceReport& s : node.controller->report().services) {
        if (!s.followed) continue;
        const auto claim = std::ranges::find(claims, s.name, &SharedClaim::service);
        const std::pair is(claim == claims.end() ? 0 : claim->term, s.followed->epoch.value_or(0));
        if (is < std::exchange(past.followed[s.name], is))
            broken(8, node.name + " follows a lower term or epoch of " + s.name);
    }
}

void ClusterInvariants::commanded(const NodeView& node, std::span<const Override> before) {
    const auto after = node.controller->engine().overrides();
    const auto instance = [&](const Override& o) { return instance_of(o, world_); };
    for (const Override& o : before)
        if (!std::ranges::count(after, instance(o), instance)) instances_[instance(o)].ends = time_.now();
    for (const Override& o : after) {
        if (o.instance.empty()) instances_.erase(instance(o)), pasts_[node.name].ended.erase(instance(o));
        instances_.try_emplace(instance(o), Instance{o.id, time_.now() + (o.expires - node.clock.wall)});
    }
}

void ClusterInvariants::check_overrides(const NodeView& node, Past& past) {
    std::set<std::string> has;
    for (const Override& o : node.controller->engine().overrides()) {
        if (o.kind == Override::Kind::drill) continue;
        const std::string instance = instance_of(o, world_);
        has.insert(instance);
        if (past.ended.contains(instance)) broken(9, o.id + " has returned on " + node.name);
        // Of two equal orders one is enough.
        for (const std::string& had : past.overrides)
            if (had != instance && instances_[had].id == o.id) instances_[had].ends = {};
    }
    for (const std::string& instance : std::exchange(past.overrides, has)) {
        if (has.contains(instance)) continue;
        past.ended.insert(instance);
        const Instance& gone = instances_[instance];
        // Weights that conflict with a command on the other side of a partition are discarded (L27).
        const auto is_discarded = [&] {
            const Report report = node.controller->report();
            return gone.id.starts_with("weight:") &&
                   std::ranges::count(report.alarms, "weights_conflict", &Alarm::id) > 0;
        };
        if (time_.now() + 1s < gone.ends && !is_discarded()) broken(9, gone.id + " is lost on " + node.name);
    }
}

void ClusterInvariants::check_answers(const NodeView& node, Nodes nodes) {
    const Engine& engine = node.controller->engine();
    const auto any_dead = std::ranges::any_of(world_.sites(), [](auto& site) { return !site.second.alive; });
    for (const auto& [title, answers] : node.answers) {
        const Answer& answer = answers.now();
        if (answer.plan.undecided) must_end(3, 2s, node.name + " lets the queries for " + title + " wait");
        else if (!judges_outages) continue;
        else if (answer.text == "SERVFAIL" || answer.text == "NODATA")
            broken(3, node.name + " answers " + answer.text + " for " + title);
        if (!judges_outages || !any_dead || !engine.overrides().empty() || !hears_most_places(node, nodes))
            continue;
        const Service& service = engine.model().services[*engine.model().find_titled(title)];
        if (service.stateful || !service.hooks.empty()) continue; // It may wait for a person.
        for (const auto& [name, site] : world_.sites())
            if (!site.alive && answer.text.find(name) != std::string::npos)
                must_end(5, dead_site_is_left, node.name + " answers the dead " + name + " for " + title);
    }
}

void ClusterInvariants::check_equal(const NodeView& a, const NodeView& b) {
    for (const auto& [title, answers] : a.answers) {
        const auto other = b.answers.find(title);
        if (other == b.answers.end() || other->second.now().text == answers.now().text) continue;
        // The text names no site for a frozen address that was served before its alias was resolved.
        const AnswerPlan &own = answers.now().plan, &its = other->second.now().plan;
        if (!own.choices.empty() && own.undecided == its.undecided && own.choices == its.choices) continue;
        if (a.yaml != b.yaml || may_differ(a) || may_differ(b)) return;
        // Nobody votes in self-doubt, so each node keeps its last answer (L4).
        if (a.controller->report().doubt && b.controller->report().doubt &&
            !serves_anybody(own, world_, time_.now()) && !serves_anybody(its, world_, time_.now()))
            continue;
        // A node with a new disk does not wait for the application of a cold standby (L16a).
        const auto waits_for_start = [&, &title = title](const NodeView& node, const NodeView& wiped) {
            return wiped.lost_disks > 0 && has_alarm(node, "not_started", title);
        };
        if (waits_for_start(a, b) || waits_for_start(b, a)) continue;
        if (doubts_promotion(a, title) || doubts_promotion(b, title)) continue;
        if (stays_away_from_failure(a, title) || stays_away_from_failure(b, title)) continue;
        const Duration together = time_.now() - std::max(a.awake_since, b.awake_since);
        const bool joins = together < 5s;
        // A move without a majority binds nobody (L27), so a node that was away runs `prepare` itself.
        const Model& model = a.controller->engine().model();
        const Service& service = model.services[*model.find_titled(title)];
        const auto prepare = service.hooks.find(Hook::Step::prepare);
        if (!service.follows_primary() && prepare != service.hooks.end() &&
            together < 3s + prepare->second.timeout)
            continue;
        // A node that was away does not know in which order the endpoints have failed (L9).
        const auto is_recent = [&](Moment at) {
            return time_.now() - at < model.brake.within + news_arrive * 2;
        };
        const bool away = a.awake_since != b.awake_since || is_recent(pasts_[a.name].last_apart) ||
                          is_recent(pasts_[b.name].last_apart);
        const auto brakes = [&, &title = title](const NodeView& node) {
            return has_endpoint(node, title, &EndpointReport::braked);
        };
        if (away && (brakes(a) || brakes(b))) continue;
        // Nor which steps of load shedding the others have taken.
        if (a.awake_since != b.awake_since && service.load) continue;
        const bool pressed = needs_last_resort(a, service) || has_alarm(a, "strict_branch_down", title) ||
                             has_alarm(b, "strict_branch_down", title);
        // A node that starts counts each delay from its own first probes.
        Duration delay = static_cast<int>(service.ramp.steps.size()) * service.ramp.hold;
        const Service& leader =
            service.group ? model.services[model.groups[*service.group].services.front()] : service;
        // A replaced primary that has not rejoined is not followed, and a cold standby serves once it has
        // started.
        const auto lacks_primary = [&] {
            return !world_.cluster_of(leader).primary() || has_alarm(a, "stale_claim", leader.title()) ||
                   has_alarm(b, "stale_claim", leader.title()) || has_alarm(a, "not_started", leader.title());
        };
        if (leader.on_no_primary != Service::OnNoPrimary::hold && lacks_primary())
            delay = leader.no_primary_hold;
        for (const auto& check : model.checks)
            if (pressed)
                delay = std::max(delay, static_cast<int>(check->timing.rise) * check->timing.interval);
        if (a.awake_since != b.awake_since && delay > 0s && together < delay + last_resorts_agree) continue;
        if (pressed && service.on_all_down.mode == OnAllDown::Mode::last_good) continue; // Each has its own.
        // The text is the key: the 2 s begin when an endpoint becomes eligible, which the other node has to
        // learn.
        must_end(joins ? 14 : 4, pressed || reported_weights_differ(a, b) ? last_resorts_agree : 2s,
                 a.name + " and " + b.name + " answer " + title + " in two ways" +
                     (pressed ? " while no endpoint is eligible" : ""));
    }
}

void ClusterInvariants::hook_begins(Nodes nodes, NodeIndex on, const Service& service,
                                    const HookRequest& request) {
    const NodeView& node = nodes[on];
    if (!node.controller) return broken(6, node.name + " begins a hook while it stands still");
    const std::string what =
        std::string(to_string(request.step)) + " of " + request.switch_id + " on " + node.name;
    const Model& model = node.controller->engine().model();
    if (model.cluster.etcd && !request.alone && request.step != Hook::Step::preflight) { // it takes no lock
        if (const std::string bad = runbook_.collisions(); !bad.empty()) broken(6, bad);
        if (time_.now() - node.wrote_to_etcd > right_lasts) broken(7, what + " begins without the etcd");
    }
    const auto running = node.controller->report().services[*model.find_titled(service.title())].running;
    const bool by_itself = !running || running->origin.operator_name.empty();
    if (!by_itself || (request.step != Hook::Step::fence && request.step != Hook::Step::promote)) return;
    const std::string& from = world_.first_name(request.from);
    const auto writes_in = [&](const std::string& site) {
        return std::ranges::any_of(world_.cluster_of(service).servers(),
                                   [&](const Database& d) { return d.site() == site && d.takes_writes(); });
    };
    if (!world_.has_cluster(service) || !writes_in(from)) return;
    // An interrupted promote hook is run again, which changes nothing if its target is the primary by now.
    const auto is_promoted = [&](const Database& d) {
        return d.site() == world_.first_name(request.to) && d.role() == Role::primary;
    };
    if (request.step == Hook::Step::promote &&
        std::ranges::any_of(world_.cluster_of(service).servers(), is_promoted))
        return;
    for (std::size_t n = 0; n < nodes.size(); ++n)
        if (time_.now() - pasts_[node.name].not_heard[n] > news_arrive && nodes[n].controller &&
            sees_primary_well(nodes[n], world_, from))
            broken(13, what + " begins although " + nodes[n].name + " sees the primary well");
}

} // namespace fairway::sim
