// Finds the cause of an alarm that names no service. Most are about this name server or its cluster.
#include "config/sentence.hpp"
#include "policies/incidents/grouping.hpp"
#include "policies/report/alarms.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

using namespace std::literals;

/// How long the configurations of the nodes may differ before that pages.
constexpr Duration time_for_rollout = 10min;

} // namespace

/// A pooler in front of a fenced primary still responds, and only rejects the login.
bool Grouping::is_pooler_of_fenced(const Alarm& a) {
    return a.id == AlarmId::unreadable && std::ranges::all_of(r_.members, [&](const MemberReport& m) {
               return m.datacenter != a.datacenter || !m.last || !m.last->about_us() ||
                      is_fenced_by_switchover(m, a.since);
           });
}

Incident& Grouping::cause_beside_services(const Alarm& a) {
    if (const auto dead = dead_.find(a.datacenter); dead != dead_.end())
        return site(a.datacenter, dead->second);
    const bool of_link = a.id == AlarmId::seen_differently ||
                         (a.id == AlarmId::notifications && a.severity < Severity::critical);
    if (Incident* link = of_link ? broken_link(a.since) : nullptr) {
        if (a.id == AlarmId::notifications) add_sentence(link->text, a.prose());
        return *link;
    }
    const bool of_etcd =
        a.id == AlarmId::shared_records || (a.id == AlarmId::etcd_member && !is_lost(a.subject));
    if (Incident* gateway = of_link || of_etcd ? failed_gateway(a.since) : nullptr) return *gateway;
    // The same incident lasts through the hold-down, in which the target no longer fails.
    const auto is_outvoted = [&](const MemberReport& m) {
        return m.datacenter == a.datacenter && m.verdict == Readiness::unready &&
               std::ranges::count(m.votes, Vote::pass) > 0;
    };
    if (a.id == AlarmId::seen_differently && !a.datacenter.empty())
        if (const auto m = std::ranges::find_if(r_.members, is_outvoted); m != r_.members.end())
            return target(*m);
    // An etcd member that is lost with the machine of a name server is a part of that incident.
    const bool with_node = a.id == AlarmId::node_lost || (a.id == AlarmId::etcd_member && is_lost(a.subject));
    const std::string home = with_node ? datacenter_of_node(a.subject) : "";
    if (const auto dead = dead_.find(home); dead != dead_.end() && taken_out_before(home, dead->second.since))
        return site(home, dead->second);
    if (Incident* work = a.severity < Severity::critical ? maintenance_before(home, a.since) : nullptr)
        return *work;
    if (const auto primary = unreadable_.find(a.datacenter);
        a.id == AlarmId::unreadable && primary != unreadable_.end())
        return *primary->second;
    Incident& i = open_beside_services(a, with_node);
    if (i.text.find(as_sentence(a.prose())) == i.text.npos &&
        (!a.subject.empty() || is_of_class(a, alarm_class::clusterwide)))
        add_sentence(i.text, a.prose());
    for (const Offer& offer : a.offers) {
        if (std::ranges::count(i.offers, offer.command, &Offer::command) > 0) continue;
        i.offers.push_back(offer);
        if (!offer.accepts_risk) i.next.push_back(offer.command);
    }
    i.node_lost = with_node;
    i.of_delivery = a.id == AlarmId::notifications;
    if (!with_node && is_of_class(a, alarm_class::after_loss)) i.follows = Incident::Follows::loss;
    // A name server that is lost with its datacenter is a part of that outage, also in its own view.
    if (is_of_class(a, alarm_class::isolation) && is_alone())
        in_site(i, datacenter_of_node(r_.cluster->self), true);
    else if (!home.empty() && !i.unreachable) in_site(i, home, true);
    else if (i.group != "site-" + home) i.group = i.id, i.in_site = false;
    i.unreachable = i.unreachable || of_etcd; // The probes need longer to show a failed gateway.
    i.own = i.kind == IncidentKind::node && !i.in_site && !is_of_class(a, alarm_class::clusterwide);
    return i;
}

Incident& Grouping::open_beside_services(const Alarm& a, bool with_node) {
    using enum IncidentKind;
    const auto open_as = [&](IncidentKind kind, const std::string& name, bool planned = false) -> Incident& {
        Incident& i = open(kind, name, as_sentence(a.prose()), a.since, a.datacenter);
        i.planned = planned;
        return i;
    };
    if (with_node) return open_as(node, alarm_name(AlarmId::node_lost));
    if (is_of_rollout(a)) {
        Incident& i = open_as(node, "checks_differ");
        i.since = std::min(i.since, a.since);
        i.planned = r_.at.mono - i.since < time_for_rollout;
        if (!i.planned) i.severity = Severity::warning;
        return i;
    }
    if (is_of_kind(a, AlarmId::answers_differ)) return open_as(node, "answers_differ");
    if (a.datacenter.empty() || a.id == AlarmId::etcd_member)
        return open_as(node, a.id, a.id == AlarmId::hold_window);
    if (a.id == AlarmId::site_offline) return open_as(node, a.id + "-" + a.datacenter);
    if (a.id == AlarmId::flaky_target) return open_as(check, a.id + "-" + a.datacenter);
    if (a.id == AlarmId::target_certificate) return open_as(check, a.id + "-" + a.datacenter);
    if (a.id == AlarmId::kubernetes) return open_as(kubernetes, a.datacenter);
    if (is_pooler_of_fenced(a)) return open_as(database, a.datacenter + "-fenced", true);
    return open_as(database, a.datacenter + "-" + a.id);
}

/// The alarm is about a node whose configuration differs from that of this one.
bool Grouping::is_of_rollout(const Alarm& a) const {
    const auto explains = [&](const ClusterReport::Node& n) {
        return a.id == alarm_name(AlarmId::answers_differ, n.name) && n.differs && !n.differs->empty();
    };
    return is_of_kind(a, AlarmId::checks_differ) ||
           (r_.cluster && std::ranges::any_of(r_.cluster->nodes, explains));
}

/// A warning about a name server that was stopped cleanly a moment ago, or about what runs on its machine.
bool Grouping::is_of_reboot(const Alarm& a) const {
    if (!r_.cluster || a.severity == Severity::critical) return false;
    const bool of_node = a.id == AlarmId::node_lost || a.id == AlarmId::etcd_member;
    return std::ranges::any_of(r_.cluster->nodes, [&](const ClusterReport::Node& n) {
        return n.rebooting && (of_node ? n.name == a.subject : a.id == AlarmId::notifications);
    });
}

/// Whether this node reaches none of several others, or neither its peer nor a reference, so that the fault
/// is probably its own.
bool Grouping::is_alone() const {
    return r_.cluster && r_.cluster->nodes.size() > 1 &&
           (r_.cluster->nodes.size() > 2 || r_.cluster->cut_off || r_.doubt) &&
           std::ranges::count(r_.cluster->nodes, true, &ClusterReport::Node::heard) == 1;
}

bool Grouping::is_lost(const std::string& node) const {
    return std::ranges::any_of(
        r_.alarms, [&](const Alarm& a) { return a.id == AlarmId::node_lost && a.subject == node; });
}

std::string Grouping::datacenter_of_node(const std::string& name) const {
    if (!r_.cluster) return {};
    const auto node = std::ranges::find(r_.cluster->nodes, name, &ClusterReport::Node::name);
    return node == r_.cluster->nodes.end() ? "" : node->datacenter;
}

} // namespace fairway::policies
