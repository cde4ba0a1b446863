#include "tests/sim/cluster.hpp"

#include "daemon/cluster/peers.hpp"
#include "daemon/cluster/runbook_right.hpp"
#include "daemon/cluster/shared_records.hpp"
#include "probes/push.hpp"

#include <algorithm>
#include <cstdio>
#include <stdexcept>

namespace fairway::sim {

using namespace policies;

namespace {

constexpr WallTime story_begins{std::chrono::sys_days{std::chrono::year{2026} / 11 / 20} + 7h};

std::string cluster_text(const std::vector<Stands>& nodes, const std::string& more) {
    std::string text = "cluster:\n  name: sim\n  tls: {cert: /dev/null, key: /dev/null, ca: /dev/null}\n";
    if (!more.empty()) text += "  " + more + "\n";
    text += "  nodes:\n";
    for (const Stands& n : nodes)
        text += "    " + n.node + ": {datacenter: " + n.datacenter + ", url: \"https://" + n.node +
                ".example.net:9555\"" + (n.witness ? ", role: witness" : "") + "}\n";
    return text;
}

} // namespace

struct ClusterStory::Node {
    struct Process {
        Process(ClusterStory& story, Node& n)
            : loop(story.time_, story_begins + n.stepped, Instant(story.random_.between(0s, 24h))),
              prober(
                  loop, *story.world_, n.eye, story.random_.fork(),
                  [this](auto batch) { controller->observe(batch); },
                  [this](const auto& seen) { controller->resolved(seen); }),
              reports(loop, prober, [this](auto batch) { controller->observe(batch); }),
              store(loop, n.disk),
              hooks(*story.runbook_),
              streams(*story.net_, loop, n.model->cluster.self, n.model->cluster.nodes.size()),
              cluster(n.model->cluster),
              peers(loop, streams, cluster,
                    {[this](NodeIndex from, const VoteMessage& m) { controller->told(from, m); },
                     [this](NodeIndex node, const PeerState& is) { controller->peer(node, is); },
                     [this]() -> const Engine& { return controller->engine(); },
                     [this](const std::string& id, const std::string& text) {
                         controller->alarm(id, Severity::warning, text);
                     },
                     "simulated", [this](const Command& c) { return controller->command(c); },
                     [this] { return right.token(); },
                     [this](std::uint64_t token) { right.hear_of(token); }}),
              shared(*story.etcd_, loop, n.eye.home->name),
              records(loop, shared,
                      {[this]() -> const Engine& { return controller->engine(); },
                       [this, &n](const VoteMessage& m) { controller->told(n.model->cluster.self, m); },
                       [this](const std::string& problem) { controller->records_answer(problem.empty()); }}),
              right(
                  loop, hooks, n.name + std::to_string(++n.starts), n.disk.restored().token,
                  {[this, &n]() -> daemon::SharedStore* { return n.model->cluster.etcd ? &shared : nullptr; },
                   [&n] { return n.name; },
                   [this](const std::string& s) { return controller->engine().locks_of(s, loop.now()); },
                   [this](auto done) { records.refresh(std::move(done)); },
                   [this](const HookRequest& r) { return controller->engine().wants(r, loop.now()); },
                   [this](std::uint64_t token) { controller->keep_token(token); },
                   [this](const std::string& why) { records.not_written(why); }}) {
            daemon::Outlets out;
            out.publish = [&](auto changed, const Engine& engine, std::uint64_t generation) {
                for (const ServiceIndex s : changed) {
                    const Service& service = engine.model().services[s];
                    const AnswerPlan& plan = engine.plan(s);
                    if (auto wrong = malformed(plan, service, engine.model()); !wrong.empty())
                        story.problems_ += n.name + " " + service.title() + ": " + wrong + "\n";
                    n.answers[service.title()].add(story.now(), plan, service, engine.model(), generation);
                }
            };
            out.happened = [&](const auto& what) { n.journal.push_back({story.now(), what}); };
            out.votes = [this, &n](VoteMessage m) {
                if (m.has_records() && n.model->cluster.etcd) records.changed();
                peers.tell(std::move(m));
            };
            out.members = [this](auto all) {
                if (cluster) peers.members(all);
            };
            controller.emplace(loop, reports, store, right, std::move(out), n.model, n.disk.restored());
            shared.cut = n.no_etcd;
            hooks.begins = [&](const Service& service, const HookRequest& request) {
                if (story.invariants_)
                    story.invariants_->hook_begins(story.views(), n.model->cluster.self, service, request);
            };
            controller->start();
            if (cluster) peers.start();
            if (n.model->cluster.etcd) records.start();
        }
        SimLoop loop;
        SimProber prober;
        probes::PushDesk reports;
        SimStore store;
        SimHooks hooks;
        SimStreams streams;
        fairway::Cluster cluster;
        daemon::Peers peers;
        SimSharedStore shared;
        daemon::SharedRecords records;
        daemon::RunbookRight right;
        std::optional<daemon::Controller> controller;
    };

    std::string name;
    ModelPtr model;
    Eye eye;
    Disk disk;
    std::chrono::milliseconds stepped{};
    std::map<std::string, Answers> answers;
    std::vector<Entry> journal;
    std::unique_ptr<Process> process;
    bool down = false; ///< by hand
    bool no_etcd = false;
    int starts = 0, disks = 0;
    std::string yaml;
    Moment awake_since{};
};

ClusterStory::ClusterStory(const std::string& yaml, std::vector<Stands> nodes, const std::string& more,
                           std::uint64_t seed)
    : stands_(std::move(nodes)), random_(seed) {
    std::ranges::sort(stands_, {}, &Stands::node);
    cluster_yaml_ = cluster_text(stands_, more);
    yaml_ = yaml + cluster_yaml_;
    auto outside = std::make_shared<Model>(*model_of(stands_.front(), yaml));
    outside->node.datacenter.reset();
    model_ = outside;
    world_ = std::make_unique<World>(time_, model_);
    runbook_ = std::make_unique<Runbook>(time_, *world_);
    net_ = std::make_unique<Net>(
        time_, [this](NodeIndex a, NodeIndex b) { return reaches(a, b); }, seed);
    std::vector<std::string> members;
    for (const Datacenter& d : model_->datacenters)
        if (members.size() < 3) members.push_back(d.name);
    etcd_ = std::make_unique<SimEtcd>(*world_, members, seed);
    for (const Stands& s : stands_) {
        auto n = std::make_unique<Node>();
        n->name = s.node;
        n->model = model_of(s, yaml);
        n->yaml = yaml;
        n->eye = {.home = &world_->add_site(s.datacenter), .by_lines = true};
        nodes_.push_back(std::move(n));
    }
    invariants_.emplace(time_, *world_, *runbook_);
}

ClusterStory::~ClusterStory() {
    if (const std::string broken = take_problems(); !broken.empty()) FAIL_CHECK(broken, journal());
    for (auto& n : nodes_) n->process.reset();
}

void ClusterStory::without_cluster() {
    without_invariants();
    cluster_yaml_.clear();
    for (std::size_t n = 0; n < nodes_.size(); ++n) nodes_[n]->model = model_of(stands_[n], nodes_[n]->yaml);
}

ModelPtr ClusterStory::model_of(const Stands& s, const std::string& yaml) const {
    return load_story("node: {name: " + s.node + (s.runbook ? ", runbook: true" : "") + "}\n" + yaml +
                      cluster_yaml_);
}

std::vector<NodeView> ClusterStory::views() const {
    std::vector<NodeView> all;
    all.reserve(nodes_.size());
    for (const auto& n : nodes_) {
        all.push_back({n->name, n->yaml, n->answers, n->journal, n->disks, n->awake_since});
        if (!n->process || now() < n->awake_since) continue;
        NodeView& view = all.back();
        view.controller = &*n->process->controller;
        view.clock = n->process->loop.now();
        view.wrote_to_etcd = n->process->shared.written;
        for (std::size_t other = 0; other < nodes_.size(); ++other)
            view.hears[other] =
                nodes_[other] == n || (n->process->peers.hears(nodes_[other]->name) &&
                                       net_->stands(static_cast<NodeIndex>(other), n->model->cluster.self));
    }
    return all;
}

std::string ClusterStory::take_problems() {
    return std::exchange(problems_, {}) + (invariants_ ? invariants_->take_problems() : "");
}

bool ClusterStory::lives(const Node& n) const { return !n.down && n.eye.home->alive; }

bool ClusterStory::reaches(NodeIndex from, NodeIndex to) const {
    const Eye &a = nodes_[from]->eye, &b = nodes_[to]->eye;
    if (now() < nodes_[to]->awake_since) return false;
    if (net_->private_link) return a.home->alive && b.home->alive;
    return a.uplink && b.uplink && world_->connected(a.home->name, b.home->name);
}

void ClusterStory::runs(Duration d) {
    for (auto& n : nodes_) {
        if (n->process || !lives(*n)) continue;
        n->awake_since = now();
        n->process = std::make_unique<Node::Process>(*this, *n);
    }
    const Moment end = now() + d;
    if (!invariants_ || running().empty()) return time_.run_until(end);
    do {
        time_.run_until(std::min(end, now() + ClusterInvariants::every));
        invariants_->check(views());
    } while (now() < end);
}

ClusterStory::Node& ClusterStory::node(const std::string& name) const {
    for (const auto& n : nodes_)
        if (n->name == name) return *n;
    throw std::out_of_range("no node " + name);
}

const Service& ClusterStory::service(const std::string& label) const {
    for (const Service& s : model_->services)
        if (s.title().starts_with(label + ".")) return s;
    throw std::out_of_range("no service " + label);
}

// ---- what happens

Moment ClusterStory::kill(const std::string& site) {
    world_->site(site).alive = false;
    world_->settle();
    for (auto& n : nodes_)
        if (n->eye.home->name == site) n->process.reset();
    return now();
}

Moment ClusterStory::revive(const std::string& site) {
    world_->site(site).alive = true;
    world_->settle();
    return now();
}

Moment ClusterStory::isolate(const std::string& site) {
    world_->site(site).reachable = false;
    world_->settle();
    return now();
}

Moment ClusterStory::heal(const std::string& site) {
    world_->site(site).reachable = true;
    world_->settle();
    return now();
}

Moment ClusterStory::cut(const std::string& a, const std::string& b) { return world_->cut(a, b), now(); }
Moment ClusterStory::mend(const std::string& a, const std::string& b) { return world_->mend(a, b), now(); }

Moment ClusterStory::cut_streams() {
    for (std::size_t a = 0; a < nodes_.size(); ++a)
        for (std::size_t b = 0; b < nodes_.size(); ++b)
            net_->cut.insert({static_cast<NodeIndex>(a), static_cast<NodeIndex>(b)});
    return now();
}

Moment ClusterStory::mend_streams() { return net_->cut.clear(), now(); }

Moment ClusterStory::kill_node(const std::string& name) {
    node(name).down = true;
    node(name).process.reset();
    return now();
}

Moment ClusterStory::stop_node(const std::string& name) {
    if (auto& p = node(name).process) p->peers.say_goodbye();
    time_.run_until(now() + 50ms);
    return kill_node(name);
}

Moment ClusterStory::start_node(const std::string& name) { return node(name).down = false, now(); }

Moment ClusterStory::stall_node(const std::string& name, Duration d) {
    Node& n = node(name);
    if (!n.process) return now();
    n.awake_since = now() + d;
    n.process->loop.stall(d);
    n.process->prober.stall(d);
    return now();
}

void ClusterStory::failed_upgrade(const std::string& name, const std::function<void()>& meanwhile) {
    daemon::Controller& controller = *node(name).process->controller;
    controller.hold_still();
    meanwhile();
    controller.go_on();
}

Moment ClusterStory::reload(const std::string& name, const std::string& yaml) {
    Node& n = node(name);
    n.model = model_of(stands_[n.model->cluster.self], yaml);
    n.yaml = yaml;
    if (n.process) n.process->controller->reload(n.model);
    return now();
}

Moment ClusterStory::target(const std::string& name, const Sight& says) {
    return world_->target(name).says = says, now();
}

Moment ClusterStory::target_for(const std::string& who, const std::string& name, const Sight& says) {
    return node(who).eye.says.insert_or_assign(name, says), now();
}

Moment ClusterStory::target_works(const std::string& name) {
    world_->target(name).says.reset();
    for (auto& n : nodes_) n->eye.says.erase(name);
    return now();
}

Moment ClusterStory::references(const Sight& says) {
    for (Target* t : world_->targets("")) t->says = says;
    return now();
}

void ClusterStory::lose_disk(const std::string& name) {
    node(name).disk.lose();
    ++node(name).disks;
}

Moment ClusterStory::cut_from_etcd(const std::string& name, bool cut) {
    node(name).no_etcd = cut;
    if (auto& p = node(name).process) p->shared.cut = cut;
    return now();
}

void ClusterStory::step_clock(const std::string& name, Duration by) {
    Node& n = node(name);
    n.stepped += std::chrono::duration_cast<std::chrono::milliseconds>(by);
    if (n.process) n.process->loop.step_clock(by);
}

// ---- operators

CommandResult ClusterStory::command(const std::string& who, decltype(Command::what) what, bool while_frozen) {
    auto& p = *node(who).process;
    const Command c{std::move(what), "ana", while_frozen};
    const auto in_charge = p.controller->engine().in_charge(c, p.loop.now());
    if (!in_charge) {
        const std::vector<Override> before(p.controller->engine().overrides().begin(),
                                           p.controller->engine().overrides().end());
        CommandResult result = p.controller->command(c);
        if (invariants_) invariants_->commanded(views()[p.cluster.self], before);
        return result;
    }
    std::optional<CommandResult> came;
    p.peers.order(*in_charge, c, [&](CommandResult r) { came = std::move(r); });
    while (!came) time_.run_until(now() + 10ms);
    return *came;
}

CommandResult ClusterStory::drain(const std::string& who, const std::string& label, const std::string& site,
                                  bool this_node) {
    const std::string name = label.empty() ? "" : service(label).title();
    return command(who, SetOverride{.scope = {name, site}, .reason = "works on it", .this_node = this_node});
}

CommandResult ClusterStory::undrain(const std::string& who, const std::string& label,
                                    const std::string& site) {
    return command(who, EndOverride{.scope = {label.empty() ? "" : service(label).title(), site}});
}

CommandResult ClusterStory::failback(const std::string& who, const std::string& label) {
    return command(who, Failback{service(label).title()});
}

CommandResult ClusterStory::lose(const std::string& who, const std::string& site) {
    return command(who,
                   SetOverride{.scope = {.datacenter = site}, .lasts = 10min, .kind = Override::Kind::drill});
}

CommandResult ClusterStory::approve(const std::string& who, const std::string& id, bool without_cluster) {
    return command(who, Approve{.switch_id = id, .without_cluster = without_cluster});
}

CommandResult ClusterStory::failover(const std::string& who, const std::string& label,
                                     const std::string& to) {
    return command(who, Failover{service(label).title(), to});
}

// ---- what came of it

std::vector<std::string> ClusterStory::running() const {
    std::vector<std::string> all;
    for (const auto& n : nodes_)
        if (n->process) all.push_back(n->name);
    return all;
}

std::string ClusterStory::answers(const std::string& who, const std::string& label) const {
    const auto found = node(who).answers.find(service(label).title());
    return found == node(who).answers.end() ? "" : found->second.now().text;
}

bool ClusterStory::equal(const std::string& label) const {
    std::string first;
    for (const std::string& n : running()) {
        const std::string text = answers(n, label);
        if (first.empty()) first = text;
        if (text != first) return false;
    }
    return true;
}

Duration ClusterStory::left(const std::string& label, const std::string& site, Moment since) const {
    Duration longest{};
    for (const std::string& n : running()) {
        const Answers& a = node(n).answers.at(service(label).title());
        if (a.named(site, now())) return 48h;
        for (const Answer& answer : a.all())
            if (answer.at >= since && !a.named(site, answer.at, answer.at + 1ns)) {
                longest = std::max(longest, answer.at - since);
                break;
            }
    }
    return longest;
}

std::size_t ClusterStory::moves(const std::string& label, Moment since) const {
    std::size_t all = 0;
    for (const std::string& n : running()) all += node(n).answers.at(service(label).title()).moves(since);
    return all;
}

std::size_t ClusterStory::count(const std::string& who, Change change, Moment since) const {
    return static_cast<std::size_t>(std::ranges::count_if(node(who).journal, [&](const Entry& e) {
        return e.at >= since && e.what.transition.change == change;
    }));
}

Report ClusterStory::report(const std::string& who) const { return node(who).process->controller->report(); }

std::string ClusterStory::alarm(const std::string& who, const std::string& id) const {
    for (const Alarm& a : report(who).alarms)
        if (a.id == id) return a.text;
    return {};
}

std::string ClusterStory::journal() const {
    std::vector<std::pair<Moment, std::string>> lines;
    for (const auto& n : nodes_)
        for (const Entry& e : n->journal) {
            const Transition& t = e.what.transition;
            char at[32];
            std::snprintf(at, sizeof at, "%+11.3fs ", seconds(e.at));
            lines.emplace_back(e.at, at + n->name + " " + std::string(to_string(t.change)) + " " + t.service +
                                         " " + t.datacenter + " " + t.subject + " [" + t.from + " -> " +
                                         t.to + "] " + t.reason);
        }
    std::ranges::stable_sort(lines, {}, [](auto& l) { return l.first; });
    std::string text = yaml_;
    for (const auto& [at, line] : lines) text += line + "\n";
    return text;
}

} // namespace fairway::sim
