#include "daemon/daemon.hpp"

#include "config/load/probe_demand.hpp"
#include "config/system/text_file.hpp"
#include "daemon/alerts/alerts.hpp"
#include "daemon/base/clock.hpp"
#include "daemon/base/control_thread.hpp"
#include "daemon/base/memory.hpp"
#include "daemon/base/notify.hpp"
#include "daemon/base/sockets.hpp"
#include "daemon/base/version.hpp"
#include "daemon/cluster/neighbours.hpp"
#include "daemon/cluster/runbook_right.hpp"
#include "daemon/controller/controller.hpp"
#include "daemon/controller/evidence_log.hpp"
#include "daemon/controller/operators.hpp"
#include "daemon/controller/own_alarms.hpp"
#include "daemon/controller/recorder.hpp"
#include "daemon/hooks/journal.hpp"
#include "daemon/hooks/link.hpp"
#include "daemon/http/control_api.hpp"
#include "daemon/http/external_dns.hpp"
#include "daemon/http/history.hpp"
#include "daemon/http/listeners.hpp"
#include "daemon/http/routes.hpp"
#include "daemon/json/admin_entry.hpp"
#include "daemon/kubernetes/kubernetes_clusters.hpp"
#include "daemon/lifecycle/adoption.hpp"
#include "daemon/lifecycle/handover.hpp"
#include "daemon/log/log.hpp"
#include "daemon/metrics/metrics.hpp"
#include "daemon/report/first_answers.hpp"
#include "daemon/report/newest_report.hpp"
#include "daemon/serving/dns_front.hpp"
#include "daemon/store/carried_counters.hpp"
#include "daemon/store/learner.hpp"
#include "daemon/teams/team_store.hpp"
#include "daemon/zones/zone_versions.hpp"
#include "probes/uv_loop.hpp"
#include "probes/worker.hpp"

#include <algorithm>
#include <csignal>
#include <random>
#include <stdexcept>
#include <unistd.h>

namespace fairway::daemon {

using namespace policies;

namespace {

/// Replaced snapshots are freed on the control thread's time, not on a DNS worker's, which lets go of one
/// within a second.
constexpr auto reap_every = 2s;

/// Tells this process from all others in the records of the cluster.
std::string process_word() {
    std::random_device random;
    const std::string machine = read_text_file("/etc/machine-id").text + read_text_file("/etc/hostname").text;
    return std::to_string(getpid()) + "-" + std::to_string(random()) + std::to_string(random()) + "@" +
           std::to_string(std::hash<std::string>{}(machine));
}

Engine first_answers(const Loaded& loaded, const Restored& restored) {
    Engine engine(loaded.model, restored,
                  clock_now()); // pure: asked a second time by the controller, it says the same
    engine.start(clock_now());
    return engine;
}

/// What answers were made of when the last process ended.
/// A process that hands over has been deciding until now, whenever it wrote that down last.
Restored with_last_alive(Restored restored, const Inherited& given) {
    if (given.from && restored.alive) restored.alive = clock_now().wall;
    return restored;
}

/// What the targets have said enters the daemon here (config/message.hpp).
std::vector<Observation> with_marks(std::span<const Observation> batch) {
    std::vector<Observation> all(batch.begin(), batch.end());
    for (Observation& seen : all) {
        seen.detail = foreign_text(seen.detail);
        if (const std::string& error = seen.facts->cannot_apply; !error.empty())
            seen.facts.edit().cannot_apply = foreign_text(error);
    }
    return all;
}

Learned learned(const Loaded& loaded, const Restored& restored) {
    return LatencyBook(loaded.model->learned, restored.learned).used();
}

}

/// Members in the order in which they are made; the end is the other way round, so that whoever calls goes
/// first.
struct Daemon::State {
    State(Loaded configured, Helper helper, OpenedState opened, Inherited inherited, Program program)
        : State(configured, with_learned(configured, learned(configured, opened.restored)), std::move(helper),
                std::move(opened), std::move(inherited), std::move(program)) {}

    /// `loaded` is as configured, with what was learned.
    State(const Loaded& configured, const Loaded& loaded, Helper helper, OpenedState&& opened,
          Inherited inherited, Program program)
        : given(std::move(inherited)),
          restored(with_last_alive(std::move(opened.restored), given)),
          set_aside(std::move(opened.set_aside)),
          unknown(std::move(opened.unknown)),
          open_incidents(std::move(opened.incidents)),
          unknown_until(opened.unknown_until),
          settings(process_settings(*loaded.model)),
          last_id(opened.last_id),
          front(
              loaded, first_answers(loaded, restored), restored.generation,
              [this](const dns::Server::Notice& n) { address(n); }, given.sockets),
          listeners(settings, given, routes, log),
          history(opened.journal_file, wall_now),
          storage(
              std::move(opened), [this](auto f) { loop.post(std::move(f)); }, wall_now,
              [this](const std::string& error) { controller.storage(journal_part, error); }),
          hooks(loop, std::move(helper), start_helper_anew,
                [this](const HookLink::Loss& l) { alarms.hook_helper(l); }),
          worker(
              loop, [this](std::span<const Observation> batch) { observe(batch); },
              [this](const NameObservation& seen) { controller.resolved(seen); },
              probes::ProbeWorker::Options{
                  .threads = load::probe_threads(*loaded.model, std::thread::hardware_concurrency())}),
          prober(loop, worker,
                 [this](std::span<const Observation> batch) { controller.observe(with_marks(batch)); }),
          told_hooks(loop, hooks, [this](JournalEntry e) { recorder.hook(evidence.marked(std::move(e))); }),
          right(loop, told_hooks, process_word(), restored.token, right_callbacks()),
          controller(loop, prober, storage, right, outlets(), loaded.model, restored, open_incidents),
          neighbours(
              loop, http_client, loaded.model->cluster, &given.sockets,
              {controller, right,
               [this](const std::string& id, const OperatorMessage& text) { alarms.cluster(id, text); },
               full_version, [this](const Command& c) { return operators.ordered(c); },
               [this] { return zones.numbers(); },
               [this](const std::string& node, const ZoneNumbers& told) { zones.received(node, told); },
               [this](const ServiceOutage& outage) { evidence.heard(outage); },
               [this] { return teams.reports(); }, [this] { teams.review(); },
               [this]() -> const SharedCommands& { return recorder.shared_commands(); },
               [this](const std::string& node, const JournalEntry& command, WallTime::duration ahead) {
                   recorder.peer_command(node, command, ahead);
               }}),
          zones({loop, log, controller, reports, front, neighbours, loader,
                 [this] { return handover.done(); },
                 [this](const ObjectSource& source) { return kubernetes.is_readable(source); }},
                configured),
          handover(std::move(program),
                   {loop, control_thread, controller, front, listeners, neighbours, storage, learner, loader,
                    metrics, alerts, carried, recorder, log, settings.state.directory,
                    settings.control.socket, given.control_stays}),
          loader(configured, learned(configured, restored), adoption.callbacks()),
          learner(loop, storage, loaded.model->learned, restored.learned,
                  {[this] { return frozen(); }, [this](Learned l) { loader.learn(std::move(l)); }}) {
        add_routes();
        start(loaded);
        restored = {};
    }

    ~State() {
        if (!handover.done()) notify_stopping();
        if (!handover.done() && settled) evidence.stopped();
        handover.cancel();
        control_thread.close();
        neighbours.leave();
        listeners.close();
        log.write(Severity::info, "stopped", {});
    }

    Inherited given;
    Restored restored; ///< empty once all parts have started
    const std::vector<std::string> set_aside, unknown, open_incidents;
    const WallTime unknown_until;
    const Model settings; ///< process_settings() of the first model
    const std::uint64_t last_id;
    Log log{settings.log.format};
    Metrics metrics;
    probes::UvLoop loop;
    ControlThread control_thread{loop};
    Liveness liveness{clock_now().mono};
    FirstAnswers readiness;
    client::Client http_client{loop};
    DnsFront front;
    Routes routes;
    HttpListeners listeners;
    History history;
    Storage storage;
    HookLink hooks;
    probes::ProbeWorker worker;
    probes::PushDesk prober;
    HookJournal told_hooks;
    RunbookRight right;
    Controller controller;
    NewestReport reports{control_thread, [this](Report earlier) { return report(std::move(earlier)); },
                         clock_now};
    Alerts alerts{http_client, reports, log};
    Recorder recorder{{loop, log, metrics, reports, alerts, listeners, storage,
                       [this] { return front.new_answers(); }, history.file()}};
    EvidenceLog evidence{{loop, log, storage, controller.engine(),
                          [this](const ServiceOutage& o) { neighbours.tell_outage(o); }},
                         history.file(),
                         {bool(given.from), restored.alive}};
    OwnAlarms alarms{loop, log, controller, reports, settings.state.directory + "/state.db"};
    Neighbours neighbours;
    Operators operators{{loop, controller, neighbours, front, reports, recorder}};
    KubernetesClusters kubernetes{{loop, http_client, storage, controller, neighbours, alarms, loader, log},
                                  settings.state.directory};
    ExternalDns external_dns{routes, control_thread, controller, kubernetes, log};
    TeamStore teams{
        {loop, control_thread, http_client, controller, neighbours, loader, alarms, recorder, reports},
        settings.state.directory};
    CarriedCounters carried;
    ZoneVersions zones;
    /// These two run in the loader's thread, which ends before them.
    Adoption adoption{{loop, control_thread, log, front, controller, neighbours, kubernetes, zones, learner,
                       listeners, alerts, alarms, recorder, loader, teams}};
    Handover handover;
    Loader loader;
    Learner learner;
    std::vector<Loop::HandlePtr> signals;
    Loop::HandlePtr watchdog, reaper, trimmer, predecessor;
    bool settled = false; ///< nobody else is the main process any more

    // ---- what the controller tells the world

    Outlets outlets() {
        return {
            .publish =
                [this](auto changed, const Engine& e, std::uint64_t n) {
                    front.publish(changed, e, n);
                    front.sample(loop.now().mono);
                    recorder.serving();
                    evidence.published(changed);
                },
            .happened =
                [this](const LoggedTransition& h) { recorder.decided(h), evidence.happened(h.transition); },
            .answered = [this](const AnswerCause& cause) { recorder.published(cause); },
            .votes = [this](NodeMessage votes) { neighbours.tell(std::move(votes)); },
            .members = [this](auto all) { neighbours.members(all); },
            .incidents = [this](auto events, const Report& r) { recorder.incidents(events, r); },
            .incident_news = [this](const IncidentNews& news) { neighbours.tell_incidents(news); },
            .nodes_changed = [this] { reports.changed(); },
            .last_id = last_id};
    }

    Report report(Report earlier = {}) {
        Report r = controller.report(std::move(earlier));
        front.observe(r);
        kubernetes.observe(r);
        teams.observe(r);
        if (settled) readiness.observe(r);
        zones.observe(r);
        return r;
    }

    RunbookRight::Callbacks right_callbacks() {
        return {.store = [this] { return neighbours.store(); },
                .node = [this] { return controller.engine().model().node.name; },
                .locks = [this](const std::string& s) { return controller.engine().locks_of(s, loop.now()); },
                .refresh = [this](auto done) { neighbours.refresh(std::move(done)); },
                .wanted = [this](const HookRequest& r) { return controller.engine().wants(r, loop.now()); },
                .raised = [this](std::uint64_t token) { controller.keep_token(token); },
                .not_written = [this](const std::string& why) { neighbours.not_written(why); }};
    }

    void address(const dns::Server::Notice& n) {
        using Kind = dns::Server::Notice::Kind;
        if (n.kind == Kind::problem) log.write(Severity::warning, "address-not-served", {{"why", n.text}});
        else
            log.write(Severity::info, n.kind == Kind::added ? "address-added" : "address-removed",
                      {{"address", n.text}});
    }

    // ---- configuration

    void observe(std::span<const Observation> batch) {
        metrics.seen(batch, controller.engine());
        alarms.clocks(batch);
        controller.observe(with_marks(batch));
    }

    bool frozen() const {
        return std::ranges::count(controller.engine().overrides(), Override::Kind::freeze, &Override::kind) >
               0;
    }

    // ---- HTTP

    void add_routes() {
        add_status_routes(routes, reports, liveness, {full_version, settings.file, wall_now(), getpid()},
                          [this] { return teams.awaited(); });
        add_metrics_route(routes, {reports, metrics, carried, front, alerts, worker, listeners, kubernetes,
                                   [this] { return zones.vitals(); }});
        add_command_routes(routes, control_thread, operators);
        add_admin_routes(routes, control_thread, loader, handover, kubernetes, recorder);
        add_team_routes(routes, {teams, control_thread, controller});
        add_test_page_route(routes, control_thread, alerts, recorder);
        add_preview_routes(routes, control_thread, controller, loader, reports, front, settings.file);
        add_latency_routes(routes, control_thread, controller, learner, recorder);
        add_push_route(routes, control_thread, controller, prober);
        add_report_routes(routes, history, reports, settings.node.name);
        add_zone_route(routes, control_thread, front, controller);
        add_page_routes(routes, control_thread, reports, operators, history, settings.node.name);
    }

    // ---- the process whose place we take

    void succeed() {
        given.from->serving();
        predecessor = loop.watch(given.from->descriptor(), Loop::readable, [this](unsigned) { hear_it(); });
    }

    void hear_it() {
        std::string counters;
        const auto said = given.from->read();
        const bool there = said.has_value();
        if (said && said->word() == "left") counters = said->body.text("counters");
        if (said && said->word() == "unsent") alerts.inherit(said->body);
        if (!counters.empty()) carried.carry(counters);
        else if (!there) carried.no_more();
        if (!settled) {
            settle();
            recorder.command(
                given.from->asker(), admin_entry("upgrade", given.from->asker()),
                {true, "This process took over from fairwayd " + given.from->version() + ".", {}});
        }
        if (there) return;
        predecessor.reset();
        given.from->part();
    }

    // ---- start and stop

    void start(const Loaded& first) {
        alerts.configure(first.model->alerts, settings.node.name); // before the first alarm
        for (const auto* list : {&set_aside, &unknown})
            for (const auto& what : *list)
                controller.announce(Change::state_set_aside, Severity::critical, what);
        alarms.unknown_state(unknown, unknown_until);
        if (front.snapshot()->fixed->signing) alarms.signs(restored.alive);
        loop.update_time();
        adoption.start(first);
        if (given.from) carried.expect();
        liveness.beat(clock_now().mono);
        listeners.open(*first.web, given, &alarms);
        tell_remote_problem();
        tell_unused();
        for (const int number : {SIGTERM, SIGINT, SIGHUP, SIGUSR2})
            signals.push_back(loop.on_signal(number, [this, number] { on_signal(number); }));
        reap();
        given.from ? succeed() : settle();
    }

    /// Names are answered all the same, unless another process does it better: an upgrade goes back to that.
    void tell_remote_problem() {
        const std::string& why = listeners.remote_problem();
        if (why.empty()) return;
        if (given.from) throw std::runtime_error(why);
        log.write(Severity::critical, "remote-control-off", {{"why", why}});
        alarms.remote_control(Severity::critical, {"remote control is off: " + why, {reload_offer()}});
    }

    void tell_unused() {
        for (const auto& s : given.sockets.take_rest()) given.unknown.push_back(what_socket(s.fd()));
        for (const auto& socket : given.unknown)
            log.write(Severity::warning, "socket-not-used", {{"socket", socket}});
    }

    /// We are the main process: what we say of ourselves is heard from now on.
    void settle() {
        settled = true;
        evidence.started();
        neighbours.start();
        zones.start();
        teams.start();
        if (const auto period = watchdog_period()) stay_alive(*period);
        notify_ready();
        log.write(Severity::info, "ready",
                  {{"version", full_version},
                   {"dns", joined(front.addresses())},
                   {"http", listeners.readers()},
                   {"control", settings.control.socket},
                   {"remote_control", listeners.remote()},
                   {"cluster", neighbours.addresses()},
                   {"services", std::to_string(controller.engine().model().services.size())}});
        give_back_memory();
        trim_after(4s);
    }

    /// The first probes and decisions, and later each outage, need much more memory than the steady state.
    void trim_after(Duration pause) {
        trimmer = loop.after(pause, [this, pause] {
            reports.discard();
            pause < 30s ? give_back_memory() : give_back_heap(); // their code is needed only at the start
            trim_after(std::min<Duration>(2 * pause, 5min));
        });
    }

    void on_signal(int number) {
        if (number == SIGHUP) loader.reload({{}, "SIGHUP"});
        else if (number == SIGUSR2) handover.start({{}, "SIGUSR2"});
        else loop.stop();
    }

    void stay_alive(Duration period) {
        if (handover.done()) return; // the service manager listens to the new process now
        notify_alive();
        watchdog = loop.after(period, [this, period] { stay_alive(period); });
    }

    void reap() {
        liveness.beat(clock_now().mono);
        if (settled && !readiness.complete()) reports.here(); // also if nobody requests /readyz
        front.reap(loop.now().mono);
        if (const auto limited = front.newly_limited(loop.now().mono))
            log.write(Severity::warning, "rate-limited", {{"responses", std::to_string(limited)}});
        const Alerts::Trouble trouble = alerts.trouble(loop.now().mono);
        alarms.notifications(trouble.text, trouble.no_alertmanager);
        alarms.review(listeners.certificate_ends());
        // Alarms and incidents each visit all services. Decisions that wait are taken between them.
        if (settled) loop.post([this] { controller.review_incidents(); });
        neighbours.review(loop.now().wall);
        kubernetes.review();
        reaper = loop.after(reap_every, [this] { reap(); });
    }
};

Daemon::Daemon(Loaded loaded, Helper helper, OpenedState state, Inherited given, Program program)
    : state_(std::make_unique<State>(std::move(loaded), std::move(helper), std::move(state), std::move(given),
                                     std::move(program))) {}
Daemon::~Daemon() = default;

void Daemon::run(bool reload_on_change) {
    if (reload_on_change) state_->loader.watch_files();
    state_->loop.run();
}

} // namespace fairway::daemon
