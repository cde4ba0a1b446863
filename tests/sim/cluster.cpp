#include "tests/sim/cluster.hpp"

#include "config/load/source.hpp"
#include "daemon/cluster/peers.hpp"
#include "daemon/cluster/runbook_right.hpp"
#include "daemon/cluster/shared_records.hpp"
#include "policies/report/alarms.hpp"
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

std::string node_text(const Stands& s) {
    return "node: {name: " + s.node + (s.runbook ? ", runbook: true" : "") + s.keys + "}\n";
}

/// Empty if the model has renamed no datacenter.
std::optional<Model> with_first_names(const Model& model, const World& world) {
    const auto is_first = [&](const Datacenter& d) { return world.first_name(d.name) == d.name; };
    if (std::ranges::all_of(model.datacenters, is_first)) return std::nullopt;
    Model renamed = model;
    for (Datacenter& d : renamed.datacenters) d.name = world.first_name(d.name);
    return renamed;
}

} // namespace

std::string file_of(const Stands& node, const std::string& yaml, const std::vector<Stands>& nodes,
                    const std::string& more) {
    return node_text(node) + yaml + (more == no_cluster ? "" : cluster_text(nodes, more));
}

struct ClusterStory::Node {
    struct Process;

    std::string name;
    NodeIndex machine = 0; ///< its number in the story and in the net
    std::vector<Stands> listed;
    std::string yaml, file; ///< without and with `cluster`
    std::shared_ptr<load::Source> source;
    ModelPtr configured, model; ///< without and with what it has learned and what has joined
    Learned learned;
    std::vector<Join> joins;
    std::vector<UnheardSource> unheard;
    Eye eye;
    Disk disk;
    std::chrono::milliseconds stepped{};
    std::map<std::string, Answers> answers;
    std::vector<Entry> journal;
    std::unique_ptr<Process> process;
    bool down = false; ///< by hand
    bool powered = true, no_etcd = false;
    int starts = 0, disks = 0;
    Moment started{}, awake_since{};
    std::optional<Duration> uptime; ///< of its machine at the next start; unset: any
};

struct ClusterStory::Node::Process {
    /// As Neighbours::Parts in the daemon: a reload that changes `cluster` replaces all of it.
    struct Links {
        Links(Process& p, const fairway::Cluster& c)
            : cluster(c),
              streams(*p.story.net_, p.loop, c.self, p.machines(c)),
              peers(p.loop, streams, cluster, p.peer_callbacks()),
              shared(*p.story.etcd_, p.loop, p.n.eye.home->name, c.etcd.endpoints),
              records(p.loop, shared,
                      {[&p]() -> const Engine& { return p.controller->engine(); },
                       [&p, self = c.self](const RecordSet& r) { p.controller->told(self, {.records = r}); },
                       [&p](const std::string& problem) { p.records_problem(problem); },
                       [&p] { p.right.hear_of(p.right.token() + daemon::RunbookRight::tokens_lost); },
                       [&p](const auto& failing) { p.controller->etcd_members(failing); },
                       [&p, self = c.self](const auto& locks) {
                           p.controller->told(self, {.locks = p.right.review(locks, *p.n.model)});
                       }}) {
            shared.cut = p.n.no_etcd || !p.n.eye.uplink;
        }
        void start() {
            peers.start();
            if (cluster.etcd) records.start();
        }
        const fairway::Cluster cluster;
        SimStreams streams;
        daemon::Peers peers;
        SimSharedStore shared;
        daemon::SharedRecords records;
    };

    Process(ClusterStory& s, Node& node)
        : story(s),
          n(node),
          loop(story.time_, story_begins + n.stepped,
               Instant(std::exchange(n.uptime, std::nullopt).value_or(story.random_.between(0s, 24h)))),
          prober(
              loop, *story.world_, n.eye, story.random_.fork(),
              [this](auto batch) { controller->observe(batch); },
              [this](const auto& seen) { controller->resolved(seen); }),
          reports(loop, prober, [this](auto batch) { controller->observe(batch); }),
          store(loop, n.disk),
          hooks(*story.runbook_,
                {n.name, [&s, &node](const std::string& site) { return hook_reaches(s, node, site); }}),
          right(loop, hooks, n.name + std::to_string(++n.starts), n.disk.restored().token,
                right_callbacks()) {
        controller.emplace(loop, reports, store, right, outlets(), n.model, n.disk.restored(),
                           n.disk.incidents);
        store.audit(controller->engine(),
                    [this](const std::string& text) { story.problems_ += n.name + ": " + text + "\n"; });
        if (n.model->cluster) links.emplace(*this, n.model->cluster);
        hooks.begins = [this](const Service& service, const HookRequest& request) {
            if (story.invariants_) story.invariants_->hook_begins(story.views(), n.machine, service, request);
        };
        controller->start();
        if (links) links->start();
        if (story.stepped) review();
    }

    /// As Daemon::State::reap().
    void review() {
        controller->review_alarms();
        controller->review_incidents();
        reviewer = loop.after(2s, [this] { review(); });
    }

    /// In the order of Adoption::reload().
    void reload() {
        if (links && links->cluster != n.model->cluster) {
            const Moment written = links->shared.written;
            links.emplace(*this, n.model->cluster);
            links->shared.written = written;
            links->peers.members(controller->engine().members());
            links->start();
        }
        controller->reload(n.model);
    }

    void records_problem(const std::string& problem) {
        if (story.stepped) controller->alarm(make_alarm(AlarmId::shared_records, problem));
        controller->records_answer(problem.empty());
    }

    static bool hook_reaches(const ClusterStory& story, const Node& n, const std::string& site) {
        if (site == n.eye.home->name) return true;
        return !site.empty() && n.eye.uplink && story.world_->connected(n.eye.home->name, site);
    }

    std::vector<NodeIndex> machines(const fairway::Cluster& cluster) const {
        std::vector<NodeIndex> all;
        for (const ClusterNode& member : cluster.nodes) all.push_back(story.node(member.name).machine);
        return all;
    }

    daemon::Peers::Callbacks peer_callbacks() {
        return {*controller, right,
                [this](const std::string& id, const OperatorMessage& message) {
                    controller->alarm({.id = id, .severity = Severity::warning, .text = message.text()});
                },
                "simulated", [this](const Command& c) { return controller->command(c); }};
    }

    daemon::RunbookRight::Callbacks right_callbacks() {
        return {[this]() -> daemon::SharedStore* {
                    return links && links->cluster.etcd ? &links->shared : nullptr;
                },
                [this] { return n.name; },
                [this](const std::string& s) { return controller->engine().locks_of(s, loop.now()); },
                [this](auto done) { links->records.refresh(std::move(done)); },
                [this](const HookRequest& r) { return controller->engine().wants(r, loop.now()); },
                [this](std::uint64_t token) { controller->keep_token(token); },
                [this](const std::string& why) { links->records.not_written(why); }};
    }

    daemon::Outlets outlets() {
        daemon::Outlets out;
        out.publish = [this](auto changed, const Engine& engine, std::uint64_t generation) {
            const std::optional<Model> renamed = with_first_names(engine.model(), *story.world_);
            for (const ServiceIndex s : changed) {
                publish(engine.plan(s), engine.model().services[s], renamed ? *renamed : engine.model(),
                        generation);
                if (story.published) story.published(n.name, engine, s, generation);
            }
        };
        out.happened = [this](const auto& what) {
            n.journal.push_back({story.now(), what});
            if (story.happened) story.happened(n.name, what.transition);
        };
        out.votes = [this](NodeMessage m) {
            if (!links) return;
            if (!m.records.empty() && links->cluster.etcd) links->records.changed();
            links->peers.tell(std::move(m));
        };
        out.members = [this](auto all) {
            if (links) links->peers.members(all);
        };
        out.incidents = [this](auto events, const Report&) {
            if (story.stepped) story.stepped(n.name, events);
        };
        out.incident_news = [this](const IncidentNews& news) {
            if (links) links->peers.tell_incidents(news);
        };
        return out;
    }

    void publish(const AnswerPlan& plan, const Service& service, const Model& its_model,
                 std::uint64_t generation) {
        const std::string title = service.title();
        if (auto wrong = malformed(plan, service, its_model); !wrong.empty())
            story.problems_ += n.name + " " + title + ": " + wrong + "\n";
        n.answers[title].add(story.now(), plan, service, its_model, generation);
        if (story.answered) story.answered(n.name, title, n.answers[title].now().text);
    }

    ClusterStory& story;
    Node& n;
    SimLoop loop;
    SimProber prober;
    probes::PushDesk reports;
    SimStore store;
    SimHooks hooks;
    std::optional<Links> links;
    daemon::RunbookRight right;
    std::optional<daemon::Controller> controller;
    Loop::HandlePtr reviewer;
};

ClusterStory::ClusterStory(const std::string& yaml, std::vector<Stands> nodes, const std::string& more,
                           std::uint64_t seed)
    : random_(seed), more_(more), clustered_(more != no_cluster) {
    std::ranges::sort(nodes, {}, &Stands::node);
    yaml_ = file_of(nodes.front(), yaml, nodes, more);
    auto outside = std::make_shared<Model>(*load_story(yaml_));
    outside->node.datacenter.reset();
    model_ = outside;
    world_ = std::make_unique<World>(time_, model_);
    runbook_ = std::make_unique<Runbook>(time_, *world_);
    net_ = std::make_unique<Net>(
        time_, [this](NodeIndex a, NodeIndex b) { return reaches(a, b); }, seed);
    std::vector<std::string> members;
    for (const Datacenter& d : model_->datacenters) members.push_back(d.name);
    for (const Stands& s : nodes)
        if (!std::ranges::count(members, s.datacenter)) members.push_back(s.datacenter);
    members.resize(std::min<std::size_t>(members.size(), 3));
    etcd_ = std::make_unique<SimEtcd>(*world_, members, seed);
    for (const Stands& s : nodes) add(s.node, yaml, nodes);
    invariants_.emplace(time_, *world_, *runbook_);
}

ClusterStory::~ClusterStory() {
    if (const std::string broken = take_problems(); !broken.empty()) fail_scenario(broken + journal());
    for (auto& n : nodes_) n->process.reset();
}

void ClusterStory::without_cluster() {
    without_invariants();
    clustered_ = false;
    for (auto& n : nodes_) configure(*n, n->yaml, n->listed);
}

ClusterStory::Node& ClusterStory::add(const std::string& name, const std::string& yaml,
                                      std::vector<Stands> listed) {
    stands_.push_back(*std::ranges::find(listed, name, &Stands::node));
    Node& n = *nodes_.emplace_back(std::make_unique<Node>());
    n.name = name;
    n.machine = static_cast<NodeIndex>(nodes_.size() - 1);
    n.eye = {.home = &world_->add_site(world_->first_name(stands_.back().datacenter)), .by_lines = true};
    configure(n, yaml, std::move(listed));
    return n;
}

void ClusterStory::configure(Node& n, const std::string& yaml, std::vector<Stands> listed) {
    n.yaml = yaml;
    n.listed = std::move(listed);
    n.file = yaml + (clustered_ ? cluster_text(n.listed, more_) : "");
    n.configured =
        load_story(node_text(*std::ranges::find(n.listed, n.name, &Stands::node)) + n.file, &n.source);
    world_->build(*n.configured);
    bind(n);
}

void ClusterStory::bind(Node& n) {
    auto model = std::make_shared<Model>(*n.configured);
    model->unheard = n.unheard;
    if (!n.learned.empty()) model->clients = over(*n.configured, *n.configured->clients, n.learned);
    Diagnostics problems;
    if (!n.source->rules().all().empty()) n.source->join(*model, n.joins, problems);
    if (!problems.ok()) problems_ += problems.to_string();
    std::erase_if(n.answers, [&](const auto& a) { return !model->find_titled(a.first); });
    n.model = std::move(model);
}

void ClusterStory::end_process(Node& n) {
    if (n.process && (hooks_end_with_process || !n.powered)) runbook_->interrupt(n.name, random_.chance(0.5));
    // What it has not stored is lost, so the invariants cannot hold it to its past.
    if (n.process && (n.process->store.has_unwritten() || !n.disk.failure.empty() || n.disk.behind))
        ++n.disks;
    n.process.reset();
}

std::vector<NodeView> ClusterStory::views() const {
    std::vector<NodeView> all;
    all.reserve(nodes_.size());
    for (const auto& n : nodes_) {
        all.push_back({n->name, n->file, n->answers, n->journal, n->disks, n->awake_since});
        if (!n->process || now() < n->awake_since) continue;
        NodeView& view = all.back();
        view.controller = &*n->process->controller;
        view.clock = n->process->loop.now();
        view.hears[n->machine] = true;
        if (!n->process->links) continue;
        view.wrote_to_etcd = n->process->links->shared.written;
        for (std::size_t other = 0; other < nodes_.size(); ++other)
            view.hears[other] =
                nodes_[other] == n || (n->process->links->peers.hears(nodes_[other]->name) &&
                                       net_->stands(static_cast<NodeIndex>(other), n->machine));
    }
    return all;
}

std::string ClusterStory::take_problems() {
    return std::exchange(problems_, {}) + (invariants_ ? invariants_->take_problems() : "");
}

bool ClusterStory::lives(const Node& n) const { return !n.down && n.eye.home->alive; }

bool ClusterStory::reaches(NodeIndex from, NodeIndex to) const {
    const Eye &a = nodes_[from]->eye, &b = nodes_[to]->eye;
    if (now() < nodes_[to]->awake_since || !nodes_[from]->powered || !nodes_[to]->powered) return false;
    if (net_->private_link) return a.home->alive && b.home->alive;
    if (!a.uplink || !b.uplink) return false;
    return nodes_use_vpn ? world_->connected(a.home->name, b.home->name)
                         : world_->connected_publicly(a.home->name, b.home->name);
}

void ClusterStory::runs(Duration d) {
    for (auto& n : nodes_) {
        if (n->process || !lives(*n)) continue;
        n->started = n->awake_since = now();
        if (starts) starts(n->name);
        n->process = std::make_unique<Node::Process>(*this, *n);
    }
    const Moment end = now() + d;
    if (invariants_ && running().empty()) invariants_->check(views()); // It forgets what was found so far.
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
    for (const auto& n : nodes_)
        for (const Service& s : n->model->services)
            if (s.title().starts_with(label + ".")) return s;
    throw std::out_of_range("no service " + label);
}

// ---- what happens

Moment ClusterStory::kill(const std::string& site) {
    world_->site(site).alive = false;
    world_->settle();
    for (auto& n : nodes_) {
        if (n->eye.home->name != site) continue;
        if (n->model->cluster.pair) n->uptime = 20s;
        end_process(*n);
    }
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
    end_process(node(name));
    return now();
}

Moment ClusterStory::stop_node(const std::string& name) {
    if (auto& p = node(name).process; p && p->links) p->links->peers.say_goodbye();
    time_.run_until(now() + 50ms);
    return kill_node(name);
}

Moment ClusterStory::start_node(const std::string& name) {
    node(name).down = false;
    node(name).powered = true;
    return now();
}

Moment ClusterStory::power_off(const std::string& name) {
    node(name).powered = false;
    if (node(name).model->cluster.pair) node(name).uptime = 20s;
    return kill_node(name);
}

Moment ClusterStory::cut_off(const std::string& name, bool cut) {
    node(name).eye.uplink = !cut;
    return cut_from_etcd(name, node(name).no_etcd);
}

Moment ClusterStory::cut_streams_of(const std::string& name, bool cut) {
    const NodeIndex own = node(name).machine;
    for (NodeIndex other = 0; other < fairway::Cluster::most_nodes; ++other)
        for (const auto& way : {std::pair(own, other), std::pair(other, own)})
            cut ? void(net_->cut.insert(way)) : void(net_->cut.erase(way));
    return now();
}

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
    return reload(name, yaml, node(name).listed);
}

Moment ClusterStory::reload(const std::string& name, const std::string& yaml, std::vector<Stands> nodes) {
    Node& n = node(name);
    configure(n, yaml, std::move(nodes));
    const auto* before = n.process && n.process->links ? &n.process->links->cluster : nullptr;
    if (before && *before != n.model->cluster && !(before->pair && n.model->cluster.pair)) {
        n.process->links->peers.say_goodbye();
        time_.run_until(now() + 50ms); // a closed connection of this network loses what is under way
    }
    if (n.process) n.process->reload();
    return now();
}

void ClusterStory::add_node(const std::string& name, const std::string& yaml, std::vector<Stands> nodes) {
    add(name, yaml, std::move(nodes)).down = true;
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

Moment ClusterStory::target_works_for(const std::string& who, const std::string& name) {
    return node(who).eye.says.erase(name), now();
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
    if (auto& p = node(name).process; p && p->links) p->links->shared.cut = cut || !node(name).eye.uplink;
    return now();
}

void ClusterStory::step_clock(const std::string& name, Duration by) {
    Node& n = node(name);
    n.stepped += std::chrono::duration_cast<std::chrono::milliseconds>(by);
    if (n.process) n.process->loop.step_clock(by);
}

void ClusterStory::learns(const std::string& name, Learned all) {
    Node& n = node(name);
    n.learned = std::move(all);
    bind(n);
    if (n.process) n.process->controller->update(n.model);
}

void ClusterStory::joins(const std::string& name, std::vector<Join> all) {
    Node& n = node(name);
    n.joins = std::move(all);
    bind(n);
    if (n.process) n.process->controller->update(n.model);
}

void ClusterStory::push(const std::string& name, const std::string& check, const std::string& site,
                        const Facts& facts) {
    if (auto& p = node(name).process) p->reports.report(check, site, {Outcome::pass, Reason::ok, "", facts});
}

void ClusterStory::drop_connections(const std::string& target) {
    for (auto& n : nodes_)
        if (n->process) n->process->prober.watched_end(world_->target(target));
}

Eye& ClusterStory::eye(const std::string& name) { return node(name).eye; }
std::vector<UnheardSource>& ClusterStory::unheard(const std::string& name) { return node(name).unheard; }
Disk& ClusterStory::disk(const std::string& name) { return node(name).disk; }
Now ClusterStory::clock(const std::string& name) const { return node(name).process->loop.now(); }

daemon::Controller* ClusterStory::controller(const std::string& name) const {
    const auto& p = node(name).process;
    return p ? &*p->controller : nullptr;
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
        if (invariants_) invariants_->commanded(views()[p.n.machine], before);
        return result;
    }
    std::optional<CommandResult> came;
    p.links->peers.order(*in_charge, c, [&](CommandResult r) { came = std::move(r); });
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

std::optional<Moment> ClusterStory::running_since(const std::string& name) const {
    const Node& n = node(name);
    return n.process ? std::optional(n.started) : std::nullopt;
}

bool ClusterStory::linked(const std::string& one, const std::string& other) const {
    const Node &a = node(one), &b = node(other);
    return a.process && b.process && a.model->cluster.find(other) && b.model->cluster.find(one) &&
           net_->stands(a.machine, b.machine) && net_->stands(b.machine, a.machine);
}

bool ClusterStory::reaches_etcd(const std::string& name) const {
    const Node& n = node(name);
    return n.model->cluster.etcd && !n.no_etcd && n.eye.uplink && etcd_->answers(n.eye.home->name);
}

const Model& ClusterStory::model(const std::string& name) const { return *node(name).model; }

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
