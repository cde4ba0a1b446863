// The files daemon/controller/controller*.cpp share this state. Each defines the functions of one job.
#pragma once

#include "daemon/controller/controller.hpp"
#include "daemon/controller/incident_steps.hpp"
#include "daemon/controller/publisher.hpp"
#include "policies/incidents/alarm_book.hpp"

#include <map>
#include <set>

namespace fairway::daemon {

struct Controller::State : std::enable_shared_from_this<Controller::State> {
    State(Loop& l, probes::Prober& p, StateStore& s, HookRunner& h, Outlets o, ModelPtr model,
          const policies::Restored& restored, const std::vector<std::string>& open_incidents)
        : loop(l),
          prober(p),
          store(s),
          hooks(h),
          outlets(noting_drills(std::move(o))),
          engine(std::move(model), restored, l.now()),
          publisher(outlets, restored.generation),
          incidents(s, outlets, open_incidents, l.now().mono),
          last_id(outlets.last_id) {
        incidents.cluster(engine.model().cluster, l.now().mono);
    }

    Loop& loop;
    probes::Prober& prober;
    StateStore& store;
    HookRunner& hooks;
    const Outlets outlets;
    policies::Engine engine;
    Publisher publisher;
    IncidentSteps incidents;
    policies::Report
        reviewed; ///< The next review of the incidents renews only its entries that have changed.
    std::uint64_t last_id;
    Instant configured = loop.now().mono; ///< by the start or the last reload

    Loop::HandlePtr due, beat, incident_step;
    std::uint64_t alarm_changes = 0; ///< of `own_alarms`
    Instant due_at{};                ///< what `due` waits for; zero: it waits for nothing
    std::map<Publisher::Ticket, std::vector<policies::HookRequest>>
        hooks_held;                                        ///< run when their step is on disk
    std::map<Publisher::Ticket, Loop::HandlePtr> patience; ///< one per publication that waits for the store
    std::multiset<std::string> unwritten;                  ///< records that the store has not answered for
    bool beat_unanswered = false;
    std::size_t open_hooks = 0; ///< they run, or wait for the disk or for their lock

    std::map<std::string, ServiceRecordPtr> records; ///< the newest of each service, until it is stored
    std::vector<std::string> owed; ///< services whose last write failed: in the next one again
    std::map<std::string, policies::MemberRecord> members; ///< likewise, by key
    std::set<std::string> members_owed;                    ///< by key
    bool overrides_owed = false, aliases_owed = false;
    /// The daemon's own alarms, by id, datacenter and subject.
    std::map<std::tuple<std::string, std::string, std::string>, policies::Alarm> own_alarms;
    policies::AlarmBook alarm_book;

    struct Played {
        Loop::HandlePtr timer; ///< its silent look ends, or the next begins
        Cadence cadence;
    };
    std::vector<std::function<void()>> missed; ///< what has come while we hold still, in order
    bool still = false;

    std::map<MemberId, Played> played;      ///< members that a drill plays lost
    std::optional<Instant> drill_published; ///< its first answer

    static inline const std::string state_part = "the state store";

    // ---- drills: what is seen of a site that is played lost is replaced here

    Outlets noting_drills(Outlets o);
    void observe(std::span<const Observation> batch);
    void play(Observation lost);
    void fell_silent(Observation lost);
    CheckPtr check_of(MemberId id) const;

    // ---- transitions

    LoggedTransition report(policies::Transition t);

    // ---- alarms

    bool set_alarm(policies::Alarm alarm, bool announced);
    void review_alarms(std::vector<policies::Alarm>& alarms);
    policies::Report make_report(policies::Report earlier = {});
    void review_incidents();
    bool store_fails(const std::string& part) const;
    bool set_store_alarm(const std::string& part, const std::string& text);
    void store_failed(const std::string& part, const std::string& why);
    void store_recovered(const std::string& part);
    void heed_store(bool writes);
    void heed_space(bool is_short);
    bool short_of_space = false;

    // ---- the store

    void add_owed(StateWrite& write);
    void take_overrides(StateWrite& write);
    void send(StateWrite write, std::function<void(State&, const std::string&)> after);
    template<class Records> void answered(const std::vector<std::string>& names, Records& kept);
    void written(const std::vector<std::string>& names, bool overrides, const std::string& error);
    void beat_once();

    // ---- publication

    void let_go(Publisher::Ticket ticket);
    void unless_answered(Publisher::Ticket ticket, std::function<void(State&)> f);
    void await_store(Publisher::Ticket ticket);

    // ---- effects

    static bool writes(const policies::Effects& e);
    static bool durable(const policies::Effects& e);
    void carry_out(policies::Effects e, const StateStore::Done& stored = {});
    void hold(policies::Effects& e, std::vector<AnswerCause> causes, bool is_durable);
    void write(policies::Effects& e, Publisher::Ticket ticket, const StateStore::Done& stored);
    void run_hook(const policies::HookRequest& request);
    void arm();

    // ---- another process takes over

    std::string not_stored() const;
    std::string hold_still();
    void go_on();
    policies::Discarded take_over(policies::Effects e);
    void assign();
};

} // namespace fairway::daemon
