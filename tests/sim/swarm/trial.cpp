#include "tests/sim/swarm/trial.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

Trial::Trial(Schedule drawn) : schedule(std::move(drawn)), stage(schedule.setup, schedule.seed) {
    ClusterStory& story = stage.story;
    story.starts = [this](const std::string& node) {
        Server& s = stage.servers.at(node);
        s.started = stage.now(), s.has_objects = false;
        s.served.clear();
        answers.starts(s);
        truths.starts(s);
    };
    story.published = [this](auto& node, auto& engine, auto index, auto n) {
        on_published(node, engine, index, n);
    };
    story.happened = [this](const std::string& node, const policies::Transition& t) {
        next_audit_[node] = std::min(next_audit_[node], stage.now() + 1500ms);
        if (t.change == Change::self_doubt || t.change == Change::self_doubt_over)
            stage.doubts.ended = stage.now();
        if (t.change == Change::switch_waiting) stage.waited_for_operator = stage.now();
        if (t.change == Change::switch_waiting) page_operator(node, t.service);
        if (t.change == Change::override_expired) stage.changed = stage.now();
        answers.happened(stage.servers.at(node), t);
        hooks.happened(stage.servers.at(node), t);
    };
    story.runbook().begun = [this](const Run& run) { on_hook(run); };
    story.runbook().ended = [this](const Run& run) {
        for (const auto& all = stage.story.runbook().promotions(); promotions_ < all.size(); ++promotions_)
            hooks.promoted(all[promotions_]), answers.promoted(all[promotions_]),
                pairs.promoted(all[promotions_]), clients.promoted(all[promotions_]),
                surprises.promoted(all[promotions_]);
        hooks.ended(run);
        fences.ended(run);
        stage.refresh();
    };
    story.runbook().switched_off = [this] {
        stage.note("a machine is switched off");
        stage.changed = stage.now();
        stage.refresh();
    };
    const bool plans_work = std::ranges::count(schedule.events, Kind::planned_work, &Event::kind) > 0;
    if ((schedule.setup.fence_timeout > 8s && schedule.setup.cluster) || plans_work)
        story.stepped = [](auto&, auto) {};
    stage.after(15s, [this] {
        stage.etcd_backup = stage.story.etcd().backup();
        if (stage.changed > long_ago) return;
        for (const Subject& s : subjects_of(stage, *stage.running().front()))
            if (std::ranges::none_of(s.drawn.places, &Place::late) &&
                !(s.service.group && stage.setup.has_late()))
                answers.baseline[s.title()] = s.served;
    });
    for (const Event& e : schedule.events)
        e.during ? awaiting_hook_.push_back(e) : stage.after(e.at, [this, &e] { happen(e, nullptr); });
    for (unsigned n = 1; n <= schedule.steps; ++n)
        stage.after(Schedule::begins + n * Schedule::step - 1s, [this] { take_checkpoint(); });
}

void Trial::run() {
    while (!stage.agenda.empty() && !stage.violation) step();
}

void Trial::step() {
    const bool due = !stage.agenda.empty() && stage.agenda.begin()->first <= stage.now();
    if (due) {
        stage.agenda.extract(stage.agenda.begin()).mapped()();
        stage.refresh();
    }
    // An event that waits for a hook has to come while that runs.
    const bool hurries = !awaiting_hook_.empty() && stage.now() - stage.changed < 90s;
    Moment next = std::min(next_look_, stage.now() + (hurries ? 100ms : 1s));
    if (!stage.agenda.empty()) next = std::min(next, stage.agenda.begin()->first);
    stage.story.runs(due ? 0s : std::max(next - stage.now(), Duration{}));
    for (Server* s : stage.running())
        if (!s->has_objects) stage.report_objects(*s);
    if (stage.now() >= next_look_) look();
}

void Trial::look() {
    const Moment now = stage.now();
    next_look_ = now + 1s;
    if (now >= next_loads_ && std::ranges::any_of(stage.setup.services, &DrawnService::reports_load))
        stage.report_loads(), next_loads_ = now + 5s;
    bool comparable = !stage.network.within(now, 45s) && !stage.rollout.within(now, 45s);
    comparable &= !stage.drills.within(now, 5s); // Nobody votes on a simulated loss.
    // Each node resolves names by itself.
    comparable &= !stage.name_changes.within(now, 10s + stage.setup.detection() + stage.setup.rise());
    for (auto& [name, s] : stage.servers) // It may have been added since the isolation began.
        if (!stage.story.eye(name).home->reachable) s.impaired.ended = s.blind.ended = now + 1s;
    for (const auto& [name, s] : stage.servers) comparable &= !s.blind.within(now, 45s);
    stage.story.compare_answers(comparable && !stage.votes_failed);
    for (Server* server : stage.running()) {
        for (const policies::Override& o : stage.engine(*server).overrides()) {
            if (o.kind == policies::Override::Kind::drill) stage.drills.ended = now + 1s;
            if (o.kind == policies::Override::Kind::freeze) stage.freezes.ended = now + 1s;
        }
        const std::vector<Subject> subjects = subjects_of(stage, *server);
        for (const Subject& s : subjects) outages.look(s), answers.look(s), truths.look(s);
        std::ranges::for_each(subjects, judge_ranking);
        databases.look(subjects);
        if (now < next_audit_[server->name]) continue;
        next_audit_[server->name] = now + 30s;
        const policies::Report report = stage.report(*server);
        if (report.doubt) stage.doubts.ended = now, next_audit_[server->name] = now + 5s;
        answers.audit(*server, report);
        hooks.audit(*server, report);
        for (const Subject& s : subjects)
            previews.audit(s, report_of(report, s.title())), truths.audit(s, report);
    }
    hooks.look();
    pairs.look();
    fences.look();
    clients.look();
    if (const std::string broken = stage.story.take_problems(); !broken.empty())
        stage.violated("invariant", broken.substr(0, broken.find('\n')));
}

void Trial::on_published(const std::string& node, const policies::Engine& engine, ServiceIndex index,
                         std::uint64_t generation) {
    Server& server = stage.servers.at(node);
    const Service& service = engine.model().services[index];
    const std::string title = service.title();
    const auto known = server.served.find(title);
    const std::optional<Served> before =
        known == server.served.end() ? std::nullopt : std::optional(known->second);
    Served& served = server.served[title] = serve(engine.plan(index), service, engine.model());
    const bool same = before && before->text == served.text && before->undecided == served.undecided;
    served.at = same ? before->at : stage.now();
    if (!same && !served.undecided && stage.now() > 15s)
        stage.note(node + " answers " + served.text + " for " + title);
    const DrawnService* drawn = stage.setup.find(title);
    if (!drawn) return;
    const Subject subject{stage, server, engine, service, *drawn, served};
    answers.published(subject, before ? &*before : nullptr, generation);
    truths.published(subject);
}

void Trial::on_hook(const Run& run) {
    hooks.begun(run);
    databases.begun(run);
    fences.begun(run);
    surprises.begun(run);
    std::erase_if(awaiting_hook_, [&](const Event& e) {
        if (e.during != (run.step == Hook::Step::failback ? Hook::Step::promote : run.step)) return false;
        stage.after(e.at, [this, e, server = &stage.servers.at(run.node)] { happen(e, server); });
        return true;
    });
}

void Trial::happen(const Event& e, Server* of_hook) {
    if (e.kind == Kind::status_reading) return follow_offers(*this);
    if (e.kind == Kind::on_call) return void(on_call_.emplace(e.seed));
    Random random(e.seed);
    const Setup& setup = stage.setup;
    const std::size_t present = setup.services.size() - (stage.wanted.has_extra ? 0 : 1);
    const std::uint64_t service_draw = random.next(), node_draw = random.next();
    const DrawnService& service =
        setup.services[e.at_primary ? 0 : (e.at_follower ? 1 : service_draw) % present];
    std::size_t site = random.below(setup.sites);
    if (e.at_follower) site = 1;
    if (const std::vector<Server*> all = stage.running(); e.at_primary && !all.empty())
        if (const auto served = all[0]->served.find(service.name()); served != all[0]->served.end())
            site = served->second.only_site().value_or(site);
    const Stands& node = stage.wanted.nodes[node_draw % stage.wanted.nodes.size()];
    Happening h{*this, stage, e, random, service, site, of_hook ? *of_hook : stage.servers.at(node.node)};
    if (e.kind < Kind::node_loss) strike_world(h);
    else if (e.kind < Kind::public_link) strike_node(h);
    else if (e.kind < Kind::blocked_path) strike_pair(h);
    else if (e.kind < Kind::faulty_node) split_views(h);
    else if (e.kind < Kind::restart) fail_in_part(h);
    else if (e.kind < Kind::exclude) do_routine(h);
    else give_command(h);
    stage.changed = stage.now();
    if (e.kind < Kind::restart || e.kind >= Kind::exclude) stage.disturbed = stage.now();
}

void Trial::ends(const Event& e, const std::string& what, std::function<void()> repair) {
    stage.after(e.lasts, [this, what, repair = std::move(repair)] {
        stage.note("end of: " + what);
        repair();
        stage.changed = stage.disturbed = stage.now();
    });
}

void Trial::take_checkpoint() {
    std::set<std::string> lines;
    for (Server* server : stage.running())
        for (const auto& [title, served] : server->served)
            if (stage.engine(*server).model().find_titled(title))
                lines.insert(title + ": " + served.text + "; ");
    Checkpoint& c = checkpoints.emplace_back(Checkpoint{stage.now()});
    for (const std::string& line : lines) c.answers += line;
    for (const DrawnService& s : stage.setup.services) {
        std::optional<Moment> died = long_ago;
        for (std::size_t site = 0; died && site < stage.setup.sites; ++site) {
            const Fact& dead = stage.truth(s, site).dead;
            died = dead.holds ? std::max(died, std::optional(dead.changed)) : std::nullopt;
        }
        c.all_died = std::max(c.all_died, died);
    }
    for (const Server* server : stage.running())
        for (const policies::MemberReport& m : stage.report(*server).members)
            c.lag_unknown |= m.last && m.last->facts->receives == false && !m.lag;
    // Hooks of different databases may run in any order, and of those that share one any service may run
    // them.
    std::map<std::string, std::string> by_database;
    for (const Run& run : stage.story.runbook().runs()) {
        const DrawnService& s = *stage.setup.find(run.service);
        std::string& text = by_database[s.database ? std::to_string(*s.database) : s.label];
        const std::string line = std::string(to_string(run.step)) + " " + run.from + ">" + run.to + "; ";
        if (run.step != Hook::Step::preflight &&
            !(text.ends_with(line) && stage.excused(Excuse::repeated_hook)))
            text += line;
    }
    for (const auto& [database, text] : by_database) c.hooks += text;
}

} // namespace fairway::sim::swarm
