#include "daemon/cluster/peers.hpp"

#include "config/counted.hpp"
#include "config/fingerprint.hpp"
#include "daemon/base/releases.hpp"
#include "policies/report/alarms.hpp"

#include <algorithm>
#include <cstdlib>
#include <numeric>
#include <tuple>

namespace fairway::daemon {

using namespace policies;

namespace {

constexpr MemberId no_member = ~MemberId{0};
constexpr NodeIndex no_node = 255;
/// Lists that differ are told after so long: a new configuration does not reach all nodes at once.
constexpr Duration lists_differ_for = 60s;
/// A clock that is further off is wrong: certificates and hold windows go by it.
constexpr Duration clocks_may_differ = 60s;

std::uint64_t digest(const std::vector<std::uint64_t>& names) {
    Fnv64 hash;
    for (const std::uint64_t n : names) hash.mix(n);
    return hash.value;
}

/// Which datacenters are answered, in which order, or why nobody is. Addresses, weights and TTLs are left
/// out: they may differ for a moment without anybody being sent to another place (L29).
std::uint32_t answer_of(const Engine& engine, ServiceIndex s) {
    const Model& model = engine.model();
    const AnswerPlan& plan = engine.plan(s);
    TextHash hash;
    hash.add(std::to_string(static_cast<int>(plan.kind)));
    for (const Choice& c : plan.choices)
        hash.add(c.endpoint == no_endpoint ? "-" : model.datacenter_of(model.services[s], c.endpoint).name);
    return static_cast<std::uint32_t>(hash.value() ^ (hash.value() >> 32));
}

/// Sorts the members by name. Two that differ only in what a name leaves out, such as the interval, get a
/// name each, because each needs the votes of the others.
void tell_twins_apart(std::vector<std::pair<std::uint64_t, const Member*>>& named) {
    std::ranges::stable_sort(named, {},
                             [](auto& p) { return std::tie(p.first, p.second->spec.check->name); });
    for (std::size_t i = 1; i < named.size(); ++i)
        named[i].first = std::max(named[i].first, named[i - 1].first + 1);
}

} // namespace

Peers::Peers(Loop& loop, PeerStreams& streams, const Cluster& cluster, Callbacks callbacks)
    : loop_(loop),
      streams_(streams),
      cluster_(cluster),
      callbacks_(std::move(callbacks)),
      peers_(cluster.nodes.size()) {}

void Peers::start() {
    // After a reload of `cluster` the engine still hears those that the former connections brought.
    for (NodeIndex n = 0; n < peers_.size(); ++n)
        if (n != cluster_.self)
            peers_[n].farewell =
                loop_.after(policies::node_believed_for, [this, n] { set_heard(n, false, peers_[n].why); });
    streams_.open({[this](NodeIndex n) { opened(n); },
                   [this](NodeIndex n, std::string_view bytes) { received(n, bytes); },
                   [this](NodeIndex n, const std::string& why) { ended(n, why); }});
    beat();
}

void Peers::send(NodeIndex n, const PeerMessage& message) { streams_.send(n, encode(message, loop_.now())); }

// ---- what is looked at

void Peers::members(std::span<const Member> all) {
    std::vector<std::pair<std::uint64_t, const Member*>> named;
    for (const Member& m : all) named.emplace_back(m.spec.shared_name(), &m);
    tell_twins_apart(named);
    auto names = std::make_shared<std::vector<std::uint64_t>>();
    const std::vector<MemberId> before = std::exchange(by_number_, {});
    texts_.clear();
    number_.clear();
    for (const auto& [name, m] : named) {
        number_.emplace(m->id, static_cast<std::uint32_t>(names->size()));
        names->push_back(name);
        by_number_.push_back(m->id);
        texts_.push_back(m->spec.check->name + " " + m->spec.target_text());
    }
    const bool same = *names == *names_ && by_number_ == before;
    names_ = std::move(names);
    for (NodeIndex n = 0; n < peers_.size(); ++n) {
        understand(peers_[n]);
        if (!peers_[n].greeted) continue;
        if (same && peers_[n].told_runbook == runs_hooks()) continue;
        greet(n);
        if (peers_[n].hello.checks != digest(*names_)) send(n, CheckNames{*names_});
        tell_all(n);
    }
}

/// Finds our members behind the other side's numbers.
void Peers::understand(Peer& peer) {
    if (!peer.names) return;
    peer.ours.assign(peer.names->size(), no_member);
    for (std::size_t i = 0; i < peer.names->size(); ++i) {
        const auto at = std::ranges::lower_bound(*names_, (*peer.names)[i]);
        if (at != names_->end() && *at == (*peer.names)[i])
            peer.ours[i] = by_number_[static_cast<std::size_t>(at - names_->begin())];
    }
}

// ---- connections

/// Hello::runbook. A node that sets it is not one of a pair (Assembly::is_pair()).
bool Peers::runs_hooks() const {
    const Engine& engine = callbacks_.controller.engine();
    return engine.model().node.runbook && !cluster_.pair && (!cluster_.etcd || engine.records_answer());
}

void Peers::greet(NodeIndex n) {
    Hello hello{.cluster = cluster_.name,
                .node = cluster_.nodes[cluster_.self].name,
                .version = callbacks_.version,
                .checks = digest(*names_),
                .number_of_checks = static_cast<std::uint32_t>(names_->size()),
                .runbook = runs_hooks()};
    for (const ClusterNode& node : cluster_.nodes) hello.nodes.push_back(node.name);
    peers_[n].told_runbook = hello.runbook;
    peers_[n].told_checks = hello.checks;
    send(n, hello);
}

void Peers::opened(NodeIndex n) {
    Peer fresh{.open = true, .heard = peers_[n].heard}; // its last votes count until it is late
    fresh.hello.version = peers_[n].hello.version;
    fresh.differs = peers_[n].differs;
    fresh.first = std::move(peers_[n].first);
    fresh.latest = loop_.now().mono;
    fresh.opened = fresh.heard ? peers_[n].opened : fresh.latest;
    peers_[n] = std::move(fresh);
    greet(n);
}

void Peers::ended(NodeIndex n, const std::string& why) {
    Peer& peer = peers_[n];
    peer.open = peer.greeted = false;
    if (peer.left) return; // its last votes still count
    set_heard(n, false, why);
}

void Peers::received(NodeIndex n, std::string_view bytes) {
    auto message = decode(bytes, loop_.now());
    if (!message) {
        streams_.end(n);
        return ended(n, "it sent a malformed message");
    }
    const bool introduced = peers_[n].greeted || std::holds_alternative<Hello>(*message);
    if (introduced) std::visit([&](auto& m) { take(n, std::move(m)); }, *message);
}

void Peers::take(NodeIndex n, Hello hello) {
    Peer& peer = peers_[n];
    if (hello.cluster != cluster_.name) {
        streams_.end(n);
        return ended(n, "it belongs to the cluster `" + hello.cluster + "`");
    }
    if (is_too_old(hello.version)) {
        peer.hello.version = hello.version;
        streams_.end(n);
        return ended(n, "it runs Fairway " + hello.version + ", which is too old for this node. Install " +
                            std::string(oldest_supported_release) + " on " + cluster_.nodes[n].name);
    }
    const bool first = !std::exchange(peer.greeted, true);
    peer.nodes.clear();
    for (const std::string& name : hello.nodes) peer.nodes.push_back(cluster_.find(name).value_or(no_node));
    const bool same_list = hello.checks == digest(*names_);
    if (same_list) {
        peer.names = names_;
        understand(peer);
    } else if (hello.checks != peer.hello.checks) {
        peer.names.reset(); // it will be sent
        peer.ours.clear();
    }
    peer.hello = std::move(hello);
    if (peer.told_checks != digest(*names_)) greet(n); // Our checks have changed while the greetings crossed.
    // A later greeting follows a reload. That node has dropped our votes on the checks that it did not have
    // then.
    if (!same_list) send(n, CheckNames{*names_});
    tell_all(n);
    if (first) send(n, Incidents{callbacks_.controller.incident_news()}), send(n, own_heartbeat());
    if (peer.heard) set_heard(n, true, "");
}

void Peers::take(NodeIndex n, CheckNames list) {
    Peer& peer = peers_[n];
    if (!std::ranges::is_sorted(list.names)) return;
    peer.names = std::make_shared<const std::vector<std::uint64_t>>(std::move(list.names));
    understand(peer);
}

void Peers::take(NodeIndex n, const Goodbye&) {
    Peer& peer = peers_[n];
    peer.left = true;
    if (peer.heard || !peer.first.empty()) set_heard(n, peer.heard, peer.why);
    peer.farewell = loop_.after(after_goodbye, [this, n] {
        peers_[n].left = false;
        set_heard(n, false, "it was stopped");
    });
}

// ---- votes

std::optional<Votes> Peers::translated(NodeMessage message) const {
    const auto number = [&](MemberId& id) {
        const auto found = number_.find(id);
        if (found == number_.end()) return false;
        id = found->second;
        return true;
    };
    std::erase_if(message.votes.ballots, [&](Ballot& b) { return !number(b.member); });
    std::erase_if(message.votes.objections, [&](Objection& o) { return !number(o.member); });
    std::erase_if(message.votes.seen, [&](Observation& o) { return !number(o.member); });
    if (message.empty()) return std::nullopt;
    return Votes{std::move(message)};
}

void Peers::tell_all(NodeIndex n) {
    if (const auto all = translated(callbacks_.controller.engine().full_message(loop_.now()))) send(n, *all);
    if (callbacks_.zones) send(n, callbacks_.zones());
    if (const auto teams = callbacks_.teams ? callbacks_.teams() : TeamReports(); !teams.all.empty())
        send(n, teams);
}

void Peers::tell_teams() {
    for (NodeIndex n = 0; callbacks_.teams && n < peers_.size(); ++n)
        if (peers_[n].greeted) send(n, callbacks_.teams());
}

void Peers::take(NodeIndex n, TeamReports teams) {
    peers_[n].teams = std::move(teams);
    if (callbacks_.heard_teams) callbacks_.heard_teams();
}

std::map<std::string, TeamReports> Peers::team_reports() const {
    std::map<std::string, TeamReports> all;
    for (NodeIndex n = 0; n < peers_.size(); ++n)
        if (const Peer& peer = peers_[n];
            peer.greeted && !peer.left && (peer.has_beaten || !peer.teams.all.empty()))
            all[cluster_.nodes[n].name] = peer.teams;
    return all;
}

void Peers::tell_zones() {
    for (NodeIndex n = 0; callbacks_.zones && n < peers_.size(); ++n)
        if (peers_[n].greeted) send(n, callbacks_.zones());
}

void Peers::take(NodeIndex n, const ZoneNumbers& zones) {
    if (callbacks_.heard_zones) callbacks_.heard_zones(cluster_.nodes[n].name, zones);
}

void Peers::tell(NodeMessage message) {
    waiting_.append(std::move(message));
    if (!flushing_) flushing_ = loop_.after(gathered_for, [this] { flush(); });
}

void Peers::flush() {
    flushing_.reset();
    flush_outages();
    const auto votes = translated(std::exchange(waiting_, {}));
    if (!votes) return;
    const std::string bytes = encode(*votes, loop_.now());
    for (NodeIndex n = 0; n < peers_.size(); ++n)
        if (peers_[n].greeted) streams_.send(n, bytes);
}

void Peers::take(NodeIndex n, Votes votes) {
    Peer& peer = peers_[n];
    const auto ours = [&](MemberId& id) {
        if (id >= peer.ours.size() || peer.ours[id] == no_member) return false;
        id = peer.ours[id];
        return true;
    };
    VoteMessage& said = votes.said.votes;
    std::erase_if(said.ballots, [&](Ballot& b) { return !ours(b.member); });
    std::erase_if(said.seen, [&](Observation& o) { return !ours(o.member); });
    std::erase_if(said.objections, [&](Objection& o) {
        if (o.node >= peer.nodes.size() || peer.nodes[o.node] == no_node) return true;
        o.node = peer.nodes[o.node];
        return !ours(o.member);
    });
    if (peer.has_beaten) callbacks_.controller.told(n, votes.said);
    else peer.first.push_back(std::move(votes.said));
}

// ---- incidents and outages

void Peers::tell_incidents(const IncidentNews& news) {
    const std::string bytes = encode(Incidents{news}, loop_.now());
    for (NodeIndex n = 0; n < peers_.size(); ++n)
        if (peers_[n].greeted) streams_.send(n, bytes);
}

/// How far the node's clock is ahead. A smaller offset may be no more than the delay of the heartbeat that it
/// was measured with.
WallTime::duration Peers::clock_ahead(NodeIndex n) const {
    const Duration offset = peers_[n].clock.value_or(Duration{});
    return std::chrono::round<WallTime::duration>(std::chrono::abs(offset) < 1s ? Duration{} : offset);
}

void Peers::take(NodeIndex n, Incidents incidents) {
    // All nodes show the same times, unless one of the clocks is wrong.
    constexpr auto wrong_by = 10s;
    const auto correct = [ahead = clock_ahead(n), wrong_by](policies::StoredIncident& is) {
        if (std::chrono::abs(ahead) < wrong_by) return;
        is.since -= ahead;
        if (is.ended) *is.ended -= ahead;
        if (is.page) is.page->since -= ahead;
    };
    for (auto& open : incidents.news.open) correct(open.is);
    std::ranges::for_each(incidents.news.ended, correct);
    callbacks_.controller.told_incidents(cluster_.nodes[n].name, incidents.news);
}

void Peers::tell_outage(const ServiceOutage& outage) {
    outages_.all.push_back(outage);
    tell({});
}

/// A node that was away for a part of an outage has seen another one than the rest.
void Peers::flush_outages() {
    const Outages ended = std::exchange(outages_, {});
    for (NodeIndex n = 0; n < peers_.size(); ++n) {
        Outages common;
        std::ranges::copy_if(ended.all, std::back_inserter(common.all), [&](const ServiceOutage& o) {
            return peers_[n].greeted && peers_[n].opened <= loop_.now().at(o.began);
        });
        if (!common.all.empty()) send(n, common);
    }
}

void Peers::take(NodeIndex n, Outages outages) {
    const auto ahead = clock_ahead(n);
    for (ServiceOutage& o : outages.all) {
        o.began -= ahead;
        o.ended -= ahead;
        if (callbacks_.heard_outage && o.end != ServiceOutage::End::open) callbacks_.heard_outage(o);
    }
}

/// It follows a heartbeat, from which the receiver knows the offset of this node's clock.
void Peers::tell_commands(NodeIndex n) {
    if (!callbacks_.commands) return;
    for (JournalEntry& command : callbacks_.commands().after(peers_[n].told_commands))
        send(n, CommandHistory{{std::move(command)}});
}

void Peers::take(NodeIndex n, const CommandHistory& commands) {
    if (!callbacks_.heard_command) return;
    for (const JournalEntry& command : commands.all)
        callbacks_.heard_command(cluster_.nodes[n].name, command, clock_ahead(n));
}

// ---- commands for the node that has the switch

void Peers::order(NodeIndex n, Command command, Done done) {
    const std::uint64_t number = ++last_order_;
    auto limit = loop_.after(answers_within, [this, number, n] {
        const std::string& node = cluster_.nodes[n].name;
        take(n, OrderEnd{
                    number,
                    {false,
                     node + " has the switch, and has not responded. To check the result: fairwayctl status",
                     {}}});
    });
    ordered_.emplace(number, Ordered{std::move(done), std::move(limit)});
    if (flushing_) flush(); // The command may depend on the previous one, such as the end of a drain.
    send(n, Order{number, std::move(command)});
}

void Peers::take(NodeIndex n, const Order& order) {
    if (!callbacks_.command) return;
    const CommandResult result = callbacks_.command(order.command);
    if (flushing_) flush(); // whoever reads of the result looks for the switch next
    send(n, OrderEnd{order.number, result});
}

void Peers::take(NodeIndex, const OrderEnd& end) {
    const auto spent = ordered_.extract(end.number); // its timer may be what called us
    if (spent) spent.mapped().done(end.result);
}

// ---- who is heard

void Peers::set_heard(NodeIndex n, bool heard, const std::string& why) {
    peers_[n].heard = heard;
    peers_[n].why = why;
    if (!heard) compare_answers(n);
    Peer& peer = peers_[n];
    const Hello& hello = peer.hello;
    callbacks_.controller.peer(
        n, {heard, why, hello.runbook, peer.left, hello.version, peer.clock, is_too_old(hello.version)},
        std::exchange(peer.first, {}));
}

std::uint32_t Peers::hears() const {
    std::uint32_t set = 0;
    const Instant now = loop_.now().mono;
    for (std::size_t n = 0; n < peers_.size(); ++n)
        if (peers_[n].greeted && now - peers_[n].latest < policies::node_believed_for)
            set |= std::uint32_t{1} << n;
    return set;
}

Heartbeat Peers::own_heartbeat() const {
    return {hears(), answers_digest_, loop_.now().wall, callbacks_.right.token(), routing_digest_};
}

void Peers::beat() {
    beating_ = loop_.after(heartbeat, [this] { beat(); });
    callbacks_.controller.peer(cluster_.self, {.heard = true, .version = callbacks_.version});
    const Now now = loop_.now();
    const Engine& engine = callbacks_.controller.engine();
    answers_.clear();
    const Model& model = engine.model();
    for (ServiceIndex s = 0; s < model.services.size(); ++s)
        answers_.push_back({TextHash().add(model.services[s].title()).value(), answer_of(engine, s),
                            routing_.of(engine.plan(s), model, model.services[s])});
    std::ranges::sort(answers_, {}, &ServiceAnswers::One::service);
    Fnv64 all;
    routing_digest_ = 0;
    for (const auto& one : answers_) {
        all.mix(one.service).mix(one.answer);
        routing_digest_ += (one.service | 1) * one.routing;
    }
    answers_digest_ = all.value;
    const Heartbeat mine = own_heartbeat();
    for (NodeIndex n = 0; n < peers_.size(); ++n) {
        Peer& peer = peers_[n];
        if (!peer.open) continue;
        if (peer.greeted && peer.told_runbook != runs_hooks()) greet(n);
        if (peer.greeted) send(n, mine), tell_commands(n);
        if (now.mono - peer.latest >= policies::node_believed_for) {
            set_heard(n, false, "it has sent nothing for " + to_string(policies::node_believed_for));
            streams_.end(n);
            peer.open = peer.greeted = false;
            continue;
        }
        compare_answers(n);
    }
    if (++beats_ % 10 != 0) return;
    review_lists();
    review_clocks();
}

void Peers::take(NodeIndex n, const Heartbeat& beat) {
    Peer& peer = peers_[n];
    const Now now = loop_.now();
    peer.latest = now.mono;
    peer.answers = beat.answers;
    peer.routing = beat.routing;
    peer.clock = std::chrono::duration_cast<Duration>(beat.clock - now.wall);
    callbacks_.right.hear_of(beat.token);
    // Who does not hear us may see another world than ours: a way that works in one direction is none.
    std::uint32_t self = 0;
    for (std::size_t i = 0; i < peer.nodes.size() && i < Cluster::most_nodes; ++i)
        if (peer.nodes[i] == cluster_.self) self = std::uint32_t{1} << i;
    const bool both_ways = (beat.hears & self) != 0;
    peer.has_beaten = true;
    if (both_ways || peer.heard || !peer.first.empty())
        set_heard(n, both_ways, both_ways ? "" : "it receives nothing from this node");
}

// ---- equal answers

void Peers::compare_answers(NodeIndex n) {
    Peer& peer = peers_[n];
    const bool routes_alike = peer.routing == 0 || peer.routing == routing_digest_;
    if (!peer.heard || peer.answers == 0 || (peer.answers == answers_digest_ && routes_alike)) {
        if (peer.differs)
            callbacks_.alarm(alarm_name(policies::AlarmId::answers_differ, cluster_.nodes[n].name), "");
        peer.differs.reset();
        return;
    }
    const Instant now = loop_.now().mono;
    if (!peer.differs) peer.differs = now;
    const auto beats = (now - *peer.differs) / heartbeat;
    const auto round = beats % (differ_for / heartbeat);
    // The other node may lack a record of a third one that it does not hear.
    if (round == 1) send(n, Votes{{.records = callbacks_.controller.engine().records()}});
    if (beats > 0 && round == 0) send(n, ServiceAnswers{answers_});
}

void Peers::take(NodeIndex n, const ServiceAnswers& theirs) {
    if (!peers_[n].differs) return; // Only the end of a difference that this node has seen ends the alarm.
    const Model& model = callbacks_.controller.engine().model();
    std::vector<std::string> others;
    bool by_client = false;
    for (const Service& s : model.services) {
        const std::uint64_t name = TextHash().add(s.title()).value();
        const auto find = [&](const std::vector<ServiceAnswers::One>& all) {
            const auto at = std::ranges::lower_bound(all, name, {}, &ServiceAnswers::One::service);
            return at != all.end() && at->service == name ? &*at : nullptr;
        };
        const ServiceAnswers::One *mine = find(answers_), *its = find(theirs.all);
        if (!mine || !its) continue;
        const bool routes = mine->routing != 0 && its->routing != 0 && mine->routing != its->routing;
        if (routes || mine->answer != its->answer) others.push_back(s.title());
        by_client |= routes;
    }
    const std::string& node = cluster_.nodes[n].name;
    // The fingerprints have the names of the datacenters.
    if (others.empty() || callbacks_.controller.engine().has_other_names(n))
        return callbacks_.alarm(alarm_name(policies::AlarmId::answers_differ, node), "");
    std::string text = node + " gives other answers than this name server for " + others.front();
    if (others.size() > 1) text += " and " + counted(others.size() - 1, "other service");
    if (by_client) text += ". Give all nodes the same GeoIP databases, latency map and samples";
    callbacks_.alarm(
        alarm_name(policies::AlarmId::answers_differ, node),
        {text,
         {{"compare on both nodes",
           "fairwayctl explain " + shell_word(others.front().substr(0, others.front().find(' ')))}}});
}

// ---- what differs between the nodes' files and machines

/// How the checks of the node differ from ours; empty: they do not, or are not known.
std::string Peers::other_checks(NodeIndex n) const {
    const Peer& peer = peers_[n];
    if (!peer.names) return {};
    std::vector<std::uint64_t> lacks;
    std::ranges::set_difference(*names_, *peer.names, std::back_inserter(lacks));
    const std::size_t more = peer.names->size() + lacks.size() - names_->size();
    if (lacks.empty() && more == 0) return {};
    std::string text = cluster_.nodes[n].name + " checks other targets than this name server: ";
    if (!lacks.empty()) {
        const auto at = std::ranges::lower_bound(*names_, lacks.front()) - names_->begin();
        text += "it lacks " + texts_[static_cast<std::size_t>(at)];
        if (lacks.size() > 1) text += " and " + std::to_string(lacks.size() - 1) + " more";
    }
    if (more > 0)
        text += (lacks.empty() ? "it has " : ", and has ") + std::to_string(more) + " that this node lacks";
    return text + ". ";
}

/// One alarm stands for all nodes. It keeps its id for as long as the node in it differs.
void Peers::review_lists() {
    const auto id_of = [&](NodeIndex n) {
        return alarm_name(AlarmId::checks_differ, cluster_.nodes[n].name);
    };
    std::string text;
    std::optional<NodeIndex> named;
    for (NodeIndex n = 0; n < peers_.size(); ++n) {
        const std::string difference = other_checks(n);
        text += difference;
        if (!difference.empty() && (!named || n == differing_)) named = n;
    }
    const Instant now = loop_.now().mono;
    lists_differ_since_ = named ? std::optional(lists_differ_since_.value_or(now)) : std::nullopt;
    if (named && now - *lists_differ_since_ < lists_differ_for) named.reset();
    if (differing_ && differing_ != named) callbacks_.alarm(id_of(*differing_), "");
    differing_ = named;
    if (!named) return;
    text += "They do not vote on these together. Compare their configurations";
    if (!callbacks_.controller.engine().model().kubernetes.empty())
        text += ", and verify that each can watch all Kubernetes clusters";
    callbacks_.alarm(id_of(*named), text);
}

/// Against the middle one of all clocks, this node's included.
void Peers::review_clocks() {
    std::vector<Duration> ahead{Duration{}};
    for (const Peer& peer : peers_)
        if (peer.greeted && peer.clock) ahead.push_back(*peer.clock);
    std::ranges::sort(ahead);
    const Duration middle = ahead[ahead.size() / 2];
    const bool wrong = ahead.size() >= 3 && std::chrono::abs(middle) > clocks_may_differ;
    callbacks_.alarm(alarm_name(policies::AlarmId::clock),
                     wrong ? "the clock of this machine is " + brief(std::chrono::abs(middle)) +
                                 (middle > Duration{} ? " behind" : " ahead of") +
                                 " most of the other name servers. Certificates and hold windows depend on it"
                           : "");
}

bool Peers::hears(std::string_view node) const {
    const auto n = cluster_.find(node);
    return n && (*n == cluster_.self || (peers_[*n].heard && !peers_[*n].left));
}

void Peers::say_goodbye() {
    if (flushing_) flush(); // an operator's last command may still be gathered
    for (NodeIndex n = 0; n < peers_.size(); ++n)
        if (peers_[n].greeted) tell_commands(n), send(n, Goodbye{});
}

} // namespace fairway::daemon
