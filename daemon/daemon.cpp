#include "daemon/daemon.hpp"

#include "daemon/adoption.hpp"
#include "daemon/alerts/alerts.hpp"
#include "daemon/base/clock.hpp"
#include "daemon/base/memory.hpp"
#include "daemon/base/notify.hpp"
#include "daemon/base/refusals.hpp"
#include "daemon/base/sockets.hpp"
#include "daemon/base/version.hpp"
#include "daemon/cluster/neighbours.hpp"
#include "daemon/cluster/runbook_right.hpp"
#include "daemon/controller.hpp"
#include "daemon/dns_front.hpp"
#include "daemon/external_dns.hpp"
#include "daemon/handover.hpp"
#include "daemon/hooks/journal.hpp"
#include "daemon/hooks/link.hpp"
#include "daemon/http/control_api.hpp"
#include "daemon/http/control_thread.hpp"
#include "daemon/http/events.hpp"
#include "daemon/http/history.hpp"
#include "daemon/http/latency_routes.hpp"
#include "daemon/http/listeners.hpp"
#include "daemon/http/metrics.hpp"
#include "daemon/http/pages.hpp"
#include "daemon/http/push_routes.hpp"
#include "daemon/http/zone_routes.hpp"
#include "daemon/incident_log.hpp"
#include "daemon/kubernetes/clusters.hpp"
#include "daemon/log/log.hpp"
#include "daemon/operators.hpp"
#include "daemon/own_alarms.hpp"
#include "daemon/recorder.hpp"
#include "daemon/store/carried_counters.hpp"
#include "daemon/store/learner.hpp"
#include "daemon/zone_versions.hpp"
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

/// A whole reload of the largest configuration, with every check of it.
constexpr auto reload_patience = 60s;
/// Replaced snapshots are freed on the control thread's time, not on a DNS worker's, which lets go of one
/// within a second.
constexpr auto reap_every = 2s;

/// Tells this process from all others in the records of the cluster.
std::string process_word() {
    std::random_device random;
    return std::to_string(getpid()) + "-" + std::to_string(random()) + std::to_string(random());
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
          unknown_until(opened.unknown_until),
          model(loaded.model),
          last_id(opened.last_id),
          front(
              loaded, first_answers(loaded, restored), restored.generation,
              [this](const dns::Server::Notice& n) { address(n); }, given.sockets),
          listeners(*model, given),
          history(opened.journal_file, [] { return clock_now().wall; }),
          storage(
              std::move(opened), [this](auto f) { loop.post(std::move(f)); }, [] { return clock_now().wall; },
              [this](const std::string& error) { controller.storage("the journal", error); }),
          hooks(loop, std::move(helper), start_helper_anew,
                [this](const HookLink::Loss& l) { alarms.hook_helper(l); }),
          worker(
              loop, [this](std::span<const Observation> batch) { observe(batch); },
              [this](const NameObservation& seen) { controller.resolved(seen); },
              probes::ProbeWorker::Options{.threads = model->probes.threads}),
          prober(loop, worker, [this](std::span<const Observation> batch) { controller.observe(batch); }),
          told_hooks(loop, hooks, [this](JournalEntry e) { recorder.hook(std::move(e)); }),
          right(loop, told_hooks, process_word(), restored.token, right_callbacks()),
          controller(loop, prober, storage, right, outlets(), model, restored),
          neighbours(loop, model->cluster, &given.sockets,
                     {[this](NodeIndex from, const VoteMessage& votes) { controller.told(from, votes); },
                      [this](NodeIndex node, const PeerState& is) { controller.peer(node, is); },
                      [this]() -> const Engine& { return controller.engine(); },
                      [this](const std::string& id, const std::string& text) { alarms.cluster(id, text); },
                      full_version, [this](const Command& c) { return operators.ordered(c); },
                      [this] { return right.token(); }, [this](std::uint64_t token) { right.hear_of(token); },
                      [this] { return zones.numbers(); },
                      [this](const ZoneNumbers& told) { zones.received(told); }},
                     [this](bool answers) { controller.records_answer(answers); }),
          zones({loop, log, controller, front, neighbours, loader}, configured.serials),
          handover(std::move(program), handed_over()),
          loader(configured, learned(configured, restored),
                 {[this](const Loaded& l) { return adoption.reload(l); },
                  [this](const Loaded& l) { return adoption.learned(l); },
                  [this](const Asker& a, const CommandResult& r) { adoption.reloaded(a, r); },
                  [this](const std::string& error) { alarms.configuration_copy(error); },
                  [this](const Loaded& l) { return adoption.signatures(l); },
                  [this](const Loaded& l, const std::string& why) { return adoption.joined(l, why); }}),
          learner(loop, storage, model->learned, restored.learned,
                  {[this] { return keeps_answers(); }, [this](Learned l) { loader.learn(std::move(l)); }}),
          api(control_thread, reports, callbacks()) {
        start(loaded);
    }

    ~State() {
        if (!handover.done()) notify_stopping();
        handover.cancel();
        control_thread.close();
        neighbours.leave();
        events.close();
        listeners.close();
        // A UDP socket that was shut down is readable for ever: systemd would start us again at once.
        if (given.shared && !handover.done()) front.leave();
        log.write(Severity::info, "stopped", {});
    }

    Inherited given;
    const Restored restored;
    const std::vector<std::string> set_aside, unknown;
    const WallTime unknown_until;
    const ModelPtr model; ///< the first: its settings stay
    const std::uint64_t last_id;
    Log log{model->log.format};
    Metrics metrics;
    probes::UvLoop loop;
    ControlThread control_thread{loop};
    DnsFront front;
    HttpListeners listeners;
    History history;
    Events events;
    Storage storage;
    HookLink hooks;
    probes::ProbeWorker worker;
    probes::PushDesk prober;
    HookJournal told_hooks;
    RunbookRight right;
    Controller controller;
    NewestReport reports{control_thread, [this] { return controller.report(); }, clock_now};
    Alerts alerts{reports, log};
    Recorder recorder{{loop, log, metrics, reports, alerts, events, storage}};
    IncidentLog incidents{log, reports};
    OwnAlarms alarms{loop, log, controller, reports, model->state.directory + "/state.db"};
    Neighbours neighbours;
    Operators operators{{loop, controller, neighbours, front, reports, recorder}};
    KubernetesClusters kubernetes{
        loop,
        model->state.directory,
        {[this](std::span<const NameObservation> seen) { controller.resolved(seen); },
         [this](const std::string& datacenter, const std::string& text) {
             alarms.kubernetes(datacenter, text);
         },
         [this] { loader.join(); },
         [this] { return controller.engine().aliases(); },
         {[this](const Loop::Callback& f) { return control_thread.run(f); },
          [this] { return neighbours.store(); }}}};
    ExternalDns external_dns{control_thread, controller, kubernetes, log};
    CarriedCounters carried;
    ZoneVersions zones;
    /// These two run in the loader's thread, which ends before them.
    Adoption adoption{{loop, control_thread, log, front, controller, neighbours, kubernetes, zones, learner,
                       listeners, events, alerts, alarms, recorder, loader}};
    Handover handover;
    Loader loader;
    Learner learner;
    LatencyRoutes measured{control_thread, [this]() -> const Model& { return controller.engine().model(); },
                           learner};
    ZoneRoutes shown{control_thread, [this] { return front.snapshot(); }};
    Pages pages{control_thread, reports, metrics, history, page_callbacks()};
    PushRoutes pushed{control_thread, [this](const std::string& name) { return check(name); }, prober};
    Refusals refusals{[this](const std::string& from, unsigned refused) {
        log.write(Severity::warning, "token-refused",
                  {{"from", from}, {"requests", std::to_string(refused)}});
    }};
    ControlApi api;
    std::vector<Loop::HandlePtr> signals;
    Loop::HandlePtr watchdog, reaper, predecessor;
    bool settled = false; ///< nobody else is the main process any more

    // ---- what the controller tells the world

    Outlets outlets() {
        return {.publish = [this](auto changed, const Engine& e,
                                  std::uint64_t n) { front.publish(changed, e, n); },
                .happened = [this](const LoggedTransition& h) { recorder.decided(h); },
                .answered = [this](const LoggedTransition& h) { recorder.published(h); },
                .votes = [this](VoteMessage votes) { neighbours.tell(std::move(votes)); },
                .members = [this](auto all) { neighbours.members(all); },
                .last_id = last_id};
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
        controller.observe(batch);
    }

    /// A freeze holds answers, and a drill would be ended by a reload of any kind.
    bool keeps_answers() const {
        return std::ranges::any_of(controller.engine().overrides(), [](const Override& o) {
            return o.kind == Override::Kind::freeze || o.kind == Override::Kind::drill;
        });
    }

    CommandResult reload(const Asker& asker, bool forced) {
        auto result = loader.reload(asker, forced);
        if (result.wait_for(reload_patience) == std::future_status::ready) return result.get();
        return {false,
                "The configuration is still being read after a minute. fairwayctl history shows when it is "
                "in force.",
                {}};
    }

    Pages::Callbacks page_callbacks() {
        return {.vitals =
                    [this] {
                        return Vitals{front.counts(),   alerts.counts(),  worker.lag(),
                                      events.streams(), refusals.count(), kubernetes.vitals()};
                    },
                .view = [this](const Title& t, std::optional<IpAddress> c) { return operators.view(t, c); },
                .node = model->node.name,
                .carried = [this](std::string page) { return carried.over(std::move(page)); },
                .if_approved =
                    [this](const std::shared_ptr<const Report>& report, const std::vector<std::string>& ids) {
                        IfApproved all;
                        for (const std::string& id : ids)
                            all[id] = controller.engine().if_approved(id, *report, loop.now());
                        return all;
                    }};
    }

    // ---- operators

    ControlCallbacks callbacks() {
        return {
            .command = [this](const Command& c, const Asker& a) { return operators.command(c, a); },
            .explain = [this](const Name& n, std::uint16_t t,
                              std::optional<IpAddress> c) { return operators.explain(n, t, c); },
            .clock = [this] { return loop.now(); },
            .engine = [this] { return controller.engine().copy(); },
            .reload = [this](const Asker& a, bool forced) { return reload(a, forced); },
            .look_at = [this](Candidate c) { return loader.look_at(std::move(c)); },
            .upgrade = [this](const Asker& a) { return handover.run(a); },
            .kubernetes = [this](const std::string& cluster,
                                 const Asker& a) { return accept_missing(cluster, a); },
            .history = [this](const HttpRequest& r) { return history.answer(r); },
            .events = [this](const HttpRequest& r) { return events.stream(r); },
            .push = [this](std::string_view check, const HttpRequest& r) { return pushed.answer(check, r); },
            .latency = [this](const HttpRequest& r) { return measured.answer(r); },
            .zone = [this](const HttpRequest& r) { return shown.answer(r); },
            .external_dns = [this](const HttpRequest& r,
                                   const std::string& who) { return external_dns.answer(r, who); },
            .about = {full_version, model->file, clock_now().wall, getpid()}};
    }

    CommandResult accept_missing(const std::string& cluster, const Asker& asker) {
        CommandResult r = kubernetes.accept(cluster);
        recorder.command(
            asker, {.kind = JournalEntry::Kind::command, .what = "kubernetes accept", .datacenter = cluster},
            r);
        return r;
    }

    CheckPtr check(const std::string& name) const {
        for (const CheckPtr& c : controller.engine().model().checks)
            if (c->name == name) return c;
        return nullptr;
    }

    // ---- the process that takes our place

    HandedOver handed_over() {
        return {loop,
                control_thread,
                controller,
                front,
                listeners,
                neighbours,
                events,
                storage,
                hooks,
                learner,
                loader,
                metrics,
                alerts,
                carried,
                recorder,
                log,
                model->state.directory,
                model->control.socket,
                given.control_stays};
    }

    // ---- the process whose place we take

    void succeed() {
        given.from->serving();
        predecessor = loop.watch(given.from->descriptor(), Loop::readable, [this](unsigned) { hear_it(); });
    }

    void hear_it() {
        std::string counters;
        const bool there = given.from->read_counters(counters);
        if (!counters.empty()) carried.carry(counters);
        else if (!there) carried.no_more();
        if (!settled) {
            settle();
            recorder.command(
                given.from->asker(), {.kind = JournalEntry::Kind::command, .what = "upgrade"},
                {true, "This process took over from fairwayd " + given.from->version() + ".", {}});
        }
        if (there) return;
        predecessor.reset();
        given.from->part();
    }

    // ---- start and stop

    void start(const Loaded& first) {
        alerts.configure(model->alerts, model->node.name); // before the first alarm
        for (const auto* list : {&set_aside, &unknown})
            for (const auto& what : *list)
                controller.announce(Change::state_set_aside, Severity::critical, what);
        alarms.unknown_state(unknown, unknown_until);
        if (front.snapshot()->fixed->signing) alarms.signs(restored.alive);
        adoption.start(first);
        if (given.from) carried.expect();
        listeners.open(
            {.readers =
                 [this](const HttpRequest& r) {
                     return r.path.starts_with("/v1/") ? api.read(r) : pages.answer(r);
                 },
             .control = [this](const HttpRequest& r) { return api.answer(r, peer_user(r.connection)); },
             .remote = [this](const HttpRequest& r, const std::string& who) { return api.answer(r, who); },
             .refused = [this](const std::string& from) { refusals.add(from); },
             .unknown_host = [this](const std::string& name) { alarms.unknown_host(name); },
             .external_dns = [this](const HttpRequest& r) { return external_dns.knows(r); }},
            *first.web, given);
        tell_remote_problem();
        tell_unused();
        watch_signals();
        reap();
        given.from ? succeed() : settle();
    }

    /// Names are answered all the same, unless another process does it better: an upgrade goes back to that.
    void tell_remote_problem() {
        const std::string& why = listeners.remote_problem();
        if (why.empty()) return;
        if (given.from) throw std::runtime_error(why);
        log.write(Severity::critical, "remote-control-off", {{"why", why}});
        alarms.remote_control(Severity::critical, "remote control answers nobody: " + why +
                                                      ". Correct it, then: fairwayctl reload");
    }

    void tell_unused() {
        for (const auto& s : given.sockets.take_rest()) given.unknown.push_back(what_socket(s.fd()));
        for (const auto& socket : given.unknown)
            log.write(Severity::warning, "socket-not-used", {{"socket", socket}});
    }

    /// We are the main process: what we say of ourselves is heard from now on.
    void settle() {
        settled = true;
        neighbours.start();
        zones.start();
        if (const auto period = watchdog_period()) stay_alive(*period);
        notify_ready();
        log.write(Severity::info, "ready",
                  {{"version", full_version},
                   {"dns", joined(front.addresses())},
                   {"http", listeners.readers()},
                   {"control", model->control.socket},
                   {"remote_control", listeners.remote()},
                   {"cluster", neighbours.addresses()},
                   {"services", std::to_string(model->services.size())}});
        give_back_memory();
    }

    void watch_signals() {
        for (int number : {SIGTERM, SIGINT})
            signals.push_back(loop.on_signal(number, [this] { loop.stop(); }));
        signals.push_back(loop.on_signal(SIGHUP, [this] { loader.reload({{}, "SIGHUP"}); }));
        signals.push_back(loop.on_signal(SIGUSR2, [this] { handover.start({{}, "SIGUSR2"}); }));
    }

    void stay_alive(Duration period) {
        if (handover.done()) return; // the service manager listens to the new process now
        notify_alive();
        watchdog = loop.after(period, [this, period] { stay_alive(period); });
    }

    void reap() {
        front.reap();
        if (settled) incidents.write(loop.now());
        if (const auto limited = front.newly_limited(loop.now().mono))
            log.write(Severity::warning, "rate-limited", {{"responses", std::to_string(limited)}});
        alarms.review(listeners.certificate_ends());
        neighbours.review(loop.now().wall);
        kubernetes.review();
        reaper = loop.after(reap_every, [this] { reap(); });
    }
};

Daemon::Daemon(Loaded loaded, Helper helper, OpenedState state, Inherited given, Program program)
    : state_(std::make_unique<State>(std::move(loaded), std::move(helper), std::move(state), std::move(given),
                                     std::move(program))) {}
Daemon::~Daemon() = default;

void Daemon::run() { state_->loop.run(); }

} // namespace fairway::daemon
