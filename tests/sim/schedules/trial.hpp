// Plays one schedule before the judges. At its end every fault has healed, and the cluster has to recover.
//
// trial.cpp has the course of a trial. faults.cpp, routine.cpp and operator.cpp have the events.
#pragma once

#include "tests/sim/schedules/hook_judge.hpp"
#include "tests/sim/schedules/recovery_judge.hpp"

namespace fairway::sim::schedules {

class Trial {
  public:
    /// The events count from this moment.
    static constexpr Moment begins = 15s;

    /// After the last event. A site that has flapped is held out for 10 minutes.
    Duration recovers_within = 13min;

    explicit Trial(Schedule schedule);
    void play();

    /// Tests of the judges act on the story behind their back.
    void at(Moment when, std::function<void()> act) { agenda_.emplace(when, std::move(act)); }
    ClusterStory& story() { return story_; }

    const std::vector<Violation>& violations() const { return ledger_.violations; }
    const Counts& counts() const { return ledger_.counts; }
    std::string timeline() const { return to_string(schedule_.setup) + "\n" + ledger_.timeline; }

  private:
    using Change = std::function<void(Configuration&)>;

    // ---- trial.cpp
    void after(Duration d, std::function<void()> act) { at(story_.now() + d, std::move(act)); }
    void step();
    void look();
    void hook_begun(const Run& run);
    void happen(const Event& e);
    std::string site_for(const Event& e);

    // ---- faults.cpp
    /// The begin or the end of a fault that G6 counts as a second one.
    void disturb() { ledger_.disturbed = story_.now(); }
    void ends_after(const Event& e, std::function<void()> mend);
    void take_down(const std::string& node, Kind how);
    void bring_up(const std::string& node);
    void count_cut(const std::string& node, int by);
    void fail_node(const Event& e);
    void cut_node(const Event& e);
    void watch_majority();
    void lose_site(const Event& e);
    void isolate_site(const Event& e);
    void fail_target(const Event& e);
    void stall_standbys();
    void restart_database(Database& d);
    std::vector<std::string> nodes_in(const std::string& site);

    // ---- routine.cpp
    void routine(const Event& e);
    /// Returns how long it takes.
    Duration roll_out(const Event& e, const Change& change);
    void install(const std::string& node, const Event& e);
    void add_node(const Event& e);
    void remove_node(const Event& e);
    void restore_etcd(const Event& e);

    // ---- operator.cpp
    std::optional<std::string> console(const std::string& preferred);
    bool command(const std::string& node, const std::string& text, decltype(policies::Command::what) what);
    void order_switch(const std::string& node, const std::string& text,
                      decltype(policies::Command::what) what);
    void switch_or_abort(const Event& e);
    void set_override(const Event& e);
    void visit();
    void rejoin_by_hand();

    const Schedule schedule_;
    Random random_;
    Configuration wanted_; ///< with every rollout that has begun
    std::map<std::string, Configuration> files_;
    ClusterStory story_;
    Ledger ledger_;
    HookJudge hooks_{ledger_};
    AnswerJudge answers_{ledger_};
    RecoveryJudge recovery_{ledger_, answers_};

    std::multimap<Moment, std::function<void()>> agenda_;
    std::vector<Event> awaiting_hook_;
    Moment last_act_{}, next_visit_ = begins;
    std::map<std::string, int> held_down_; ///< by node: how many events keep it from running
    std::map<std::string, int> outages_;   ///< by site
    SimEtcd::Past snapshot_;
    std::string switched_service_ = shop;
    bool unanswered_ = false; ///< the latest command may have been carried out, although it was not confirmed
    bool doubts_address_ = false; ///< the latest command was refused for a check that has never passed
    Moment minority_until_ = -1h;
};

} // namespace fairway::sim::schedules
