// What a report says of the cluster: which name servers are heard, and which targets they see in two ways.
#include "policies/engine/parts.hpp"

#include "config/counted.hpp"
#include "config/sentence.hpp"
#include "policies/health/dispute.hpp"
#include "policies/health/offline_sites.hpp"
#include "policies/report/alarms.hpp"
#include "policies/service/database/runner.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/database/trigger.hpp"
#include "policies/service/runbook/switch_view.hpp"
#include "policies/service/watchers/weak_targets.hpp"

#include <bit>
#include <map>
#include <utility>

namespace fairway::policies {

namespace {

constexpr Duration time_for_reboot = 5min;
constexpr Duration offline_warns_after = 30s;

/// Disputed targets that the same name servers fail, in one datacenter or in all of them.
struct Split {
    const MemberState* first = nullptr;
    std::size_t targets = 0;
    Instant since = Instant::max();
    NodeSet see = 0;
    bool everywhere = false;
};

Alarm alarm_of(const Assembly& votes, NodeSet fail, const std::string& datacenter, const Split& split) {
    const auto reach = [](NodeSet nodes) { return std::popcount(nodes) > 1 ? " do" : " does"; };
    const MemberState& m = *split.first;
    const ProbeFailure& failure = m.health.dispute().failure;
    std::string text;
    if (split.everywhere)
        text = "the check " + m.spec.check->name + " fails in all sites for " + votes.names(fail) +
               ", but passes for " + votes.names(split.see) +
               ". Check the network, the clock and the check's files on " + votes.names(fail);
    else
        text = votes.names(fail) + reach(fail) + " not reach " + m.spec.check->name + " " +
               m.spec.target_text() +
               (split.targets > 1 ? " and " + counted(split.targets - 1, "other target") : "") +
               (datacenter.empty() ? "" : " in " + datacenter) + ", and " + votes.names(split.see) +
               reach(split.see) + ". Check the network and firewalls between them";
    if (failure.reason != Reason::ok) text += ". Error: " + reason_with_id(failure.reason, failure.detail);
    return make_alarm(AlarmId::seen_differently, text, split.since, "", datacenter);
}

/// The nodes disagree only by chance. One such alarm for each datacenter is enough.
void add_errors_alarm(std::vector<Alarm>& alarms, const Assembly& votes, const MemberState& m, Instant now) {
    const auto is_same = [&](const Alarm& a) {
        return a.id == AlarmId::flaky_target && a.datacenter == m.spec.datacenter;
    };
    if (std::ranges::any_of(alarms, is_same)) return;
    const Dispute& dispute = m.health.dispute();
    std::string text = "the check " + m.spec.check->name + " of " + m.spec.target_text() + " in " +
                       m.spec.datacenter + " has failed " + count_text(m) + ", and " +
                       votes.names(dispute.against | dispute.passing) + " see the failures alike";
    if (const std::string& error = m.health.recent_failures->back(); !error.empty())
        text += ". Error: " + error;
    alarms.push_back(make_alarm(AlarmId::flaky_target, text, dispute.since, "", m.spec.datacenter));
    alarms.back().quiet = now - dispute.since < weak_target_pages_after;
}

DisputeReport dispute_report(const Dispute& dispute, const Poll& poll, const Assembly& votes) {
    DisputeReport r;
    for (NodeIndex n = 0; dispute.fails_somewhere() && n < poll.casts.size(); ++n) {
        const std::string& name = votes.cluster.nodes[n].name;
        if (dispute.passing & only(n)) r.passing.push_back(name);
        if (dispute.against & only(n))
            r.failures.push_back({name, dispute.kept ? dispute.failure : poll.casts[n].evidence->failure});
    }
    return r;
}

std::vector<std::string> differing_sections(const Model& own, const Announcement& other) {
    std::set<std::string> names;
    for (const auto& [a, b] :
         {std::pair(&own.sections, &other.sections), std::pair(&other.sections, &own.sections)})
        for (const auto& [name, hash] : *a)
            if (!b->contains(name) || b->at(name) != hash) names.insert(name);
    return {names.begin(), names.end()};
}

/// For the loss of a datacenter where the service is not, it is assumed to be there and to return.
Successor successor_of(const ServiceState& s, const ServiceContext& c, EndpointIndex lost) {
    const auto place = seat(s, c);
    auto to = place;
    if (place == lost) to = c.service.follows_primary() ? best_standby(s, c) : std::nullopt;
    if (const auto* p = std::get_if<ActivePassive>(&c.service.policy); p && !to)
        for (const EndpointIndex e : p->order)
            if (!to && e != lost) to = e;
    Successor next = runs_hooks_after_loss(s, c, c.datacenter(lost), to ? c.datacenter(*to) : "");
    if (std::string why = next.node ? etcd_after_loss(*c.votes, c.datacenter(lost)) : ""; !why.empty())
        return {.why = std::move(why)};
    if (std::string why = next.node && place == lost ? pair_after_loss(s, c, c.datacenter(lost)) : "";
        !why.empty())
        return {.why = std::move(why)};
    const bool fences =
        c.service.hooks.contains(Hook::Step::fence) || c.service.hooks.contains(Hook::Step::promote);
    std::string unproved = next.node && fences && c.service.stateful ? cannot_prove_loss(c, lost) : "";
    return unproved.empty() ? next : Successor{.why = std::move(unproved)};
}

} // namespace

void Voting::report_votes(Report& r, Now now) const {
    if (!votes_) return;
    ClusterReport& c = r.cluster.emplace();
    c.name = votes_.cluster.name;
    c.self = votes_.cluster.nodes[votes_.self()].name;
    c.cut_off = votes_.cut_off;
    c.has_etcd = static_cast<bool>(votes_.cluster.etcd);
    c.pair = votes_.is_pair();
    for (NodeIndex n = 0; n < votes_.cluster.nodes.size(); ++n) {
        const ClusterNode& node = votes_.cluster.nodes[n];
        const bool heard = (votes_.heard & only(n)) != 0;
        r.cluster->nodes.push_back({node.name, node.datacenter, node.witness, heard, votes_.peers[n].since,
                                    heard ? "" : votes_.peers[n].why});
        ClusterReport::Node& shown = r.cluster->nodes.back();
        const Assembly::Peer& peer = votes_.peers[n];
        shown.stopped = heard && !votes_.is_present(n);
        const auto stop = n == votes_.self() ? std::optional(started()) : peer.stopped;
        shown.rebooting = stop && now.mono - *stop < time_for_reboot;
        shown.version = peer.version;
        if (n == votes_.self()) {
            shown.clock = Duration{};
            shown.differs.emplace();
            if (votes_.cluster.etcd) shown.etcd = votes_.records_answer;
        } else if (votes_.is_present(n)) {
            shown.clock = peer.clock;
            if (peer.announced)
                shown.etcd = peer.announced->etcd,
                shown.differs = differing_sections(model(), *peer.announced);
        }
    }
    for (MemberSlot slot = 0; slot < targets().size(); ++slot) {
        const Poll& poll = votes_.polls[slot];
        r.members[slot].dispute = dispute_report(targets()[slot].health.dispute(), poll, votes_);
        if (std::ranges::count(poll.casts, Vote::pass, &Cast::vote) < std::ssize(poll.casts) &&
            !is_told(*targets()[slot].spec.check))
            for (NodeIndex n = 0; n < poll.casts.size(); ++n)
                r.members[slot].votes.push_back(votes_.heard & only(n) ? poll.casts[n].vote : Vote::none);
    }
    report_runners(r, now);
}

/// The alarms about nodes that this one does not reach.
void Voting::report_nodes(Report& r, Now now) const {
    for (NodeIndex n = 0; n < votes_.cluster.nodes.size(); ++n) {
        if ((votes_.heard & only(n)) || now.mono - started() < first_contact) continue;
        const ClusterNode& node = votes_.cluster.nodes[n];
        r.alarms.push_back(make_alarm(AlarmId::node_lost,
                                      "the name server " + node.name + " in " + node.datacenter +
                                          " is unreachable: " + foreign_text(votes_.peers[n].why),
                                      votes_.peers[n].since));
        r.alarms.back().subject = node.name;
    }
    for (std::size_t place = 0; place < votes_.places.names.size(); ++place) {
        const std::string& site = votes_.places.names[place];
        const auto since = offline_since(site, votes_, model(), binding().references);
        if (place == votes_.places.own || !since || now.mono - *since < offline_warns_after) continue;
        r.alarms.push_back(make_alarm(AlarmId::site_offline,
                                      site + " may have lost the Internet: no reference responds to " +
                                          votes_.names(votes_.places.nodes[place] & votes_.present()) +
                                          ", but one does to other name servers. If clients cannot reach " +
                                          site + ", drain it",
                                      *since, "", site));
    }
    if (const std::string text = misplaced_node(model()); !text.empty())
        r.alarms.push_back(make_alarm(AlarmId::unknown_datacenter, text, started()));
    const EtcdAccess& etcd = votes_.cluster.etcd;
    for (std::size_t m = 0; m < etcd.hosts.size(); ++m) {
        const auto fault = votes_.etcd_faults.find(etcd.endpoints[m]);
        // While no member works, the alarm `shared_records` stands for all of them.
        if (fault == votes_.etcd_faults.end() || !votes_.records_answer) continue;
        const ClusterNode* host = etcd.hosts[m] ? &votes_.cluster.nodes[*etcd.hosts[m]] : nullptr;
        r.alarms.push_back(make_alarm(
            AlarmId::etcd_member, "the etcd member " + fault->first + " is failing: " + fault->second.problem,
            fault->second.since, "", host ? host->datacenter : ""));
        r.alarms.back().subject = host ? host->name : fault->first;
    }
    if (!votes_.informed && votes_.cluster.nodes.size() > 1 && now.mono - started() >= first_contact)
        r.alarms.push_back(make_alarm(AlarmId::old_state,
                                      "this name server has reached no other one since it started. It uses "
                                      "its own records, and may not know of a drain or a move",
                                      started()));
    if (votes_.cut_off)
        r.alarms.push_back(make_alarm(AlarmId::cut_off,
                                      "this name server reaches too few of the others, and no reference. Its "
                                      "answers stay as they are, and timeouts take no site out of rotation",
                                      *votes_.cut_off));
}

/// Services with the same datacenter and the same node, or without one, are one entry.
void Voting::report_runners(Report& r, Now now) const {
    std::map<std::pair<DatacenterIndex, std::string>, ClusterReport::Runner> all;
    for (const ServiceState& s : services()) {
        const Service& service = model().services[s.index];
        if (service.hooks.empty()) continue;
        const ServiceContext c = context(s.index, now);
        for (EndpointIndex e = 0; e < service.endpoints.size(); ++e) {
            Successor next = successor_of(s, c, e);
            const std::string node = next.node ? votes_.cluster.nodes[*next.node].name : "";
            ClusterReport::Runner& entry = all[{service.endpoints[e].datacenter, node}];
            if (entry.services == 0) entry = {c.datacenter(e), node, std::move(next.why), 0, service.title()};
            ++entry.services;
        }
    }
    for (auto& [key, entry] : all) r.cluster->runners.push_back(std::move(entry));
}

/// Without an etcd one name server alone may run the hooks.
void Voting::report_runbook(Report& r) const {
    NodeSet runbook = model().node.runbook && !votes_.cluster.pair ? only(votes_.self()) : 0;
    for (NodeIndex n = 0; n < votes_.peers.size(); ++n)
        if (votes_.peers[n].runbook && (votes_.heard & only(n))) runbook |= only(n);
    if (std::popcount(runbook) <= 1 || votes_.cluster.etcd) return;
    r.alarms.push_back(
        make_alarm(AlarmId::runbook,
                   votes_.names(runbook) + " are all set to run the hooks, and " +
                       votes_.cluster.nodes[static_cast<std::size_t>(std::countr_zero(runbook))].name +
                       " does. Set `node: {runbook: true}` on one of them only",
                   started()));
}

/// What name servers see in two ways is one alarm for all targets of a datacenter.
void Voting::report_disputes(Report& r, Now now) const {
    std::map<std::pair<NodeSet, std::string>, Split> splits;
    for (MemberSlot slot = 0; slot < targets().size(); ++slot) {
        const MemberState& m = targets()[slot];
        const Dispute& dispute = m.health.dispute();
        if (!dispute.is_lasting(now.mono)) continue;
        if (fails_for_both_sides(dispute, votes_.polls[slot].casts, now.mono) && m.datacenter) {
            add_errors_alarm(r.alarms, votes_, m, now.mono);
            continue;
        }
        const Cast& objector = votes_.polls[slot].casts[std::countr_zero(dispute.against)];
        const bool everywhere =
            objector.evidence->breadth == Breadth::everywhere && m.health.verdict() == Readiness::ready;
        Split& split = splits[{dispute.against, everywhere ? "" : m.spec.datacenter}];
        if (!split.first) split = {.first = &m, .everywhere = everywhere};
        ++split.targets;
        split.since = std::min(split.since, dispute.since);
        split.see |= dispute.passing;
    }
    for (const auto& [who, split] : splits)
        r.alarms.push_back(alarm_of(votes_, who.first, who.second, split));
}

} // namespace fairway::policies
