// Owns the states of the services, and gives them their turns.
#pragma once

#include "policies/engine/handover.hpp"
#include "policies/engine/part.hpp"
#include "policies/service/database/database.hpp"

#include <set>

namespace fairway::policies {

class Services : public Part {
  public:
    const ServiceState& operator[](ServiceIndex i) const { return services_[i]; }
    auto begin() const { return services_.begin(); }
    auto end() const { return services_.end(); }
    std::size_t size() const { return services_.size(); }
    /// For any change. At the end of the step, the service is stored if its record has changed.
    ServiceState& edit(ServiceIndex s) {
        edited_.push_back(s);
        return services_[s];
    }
    std::span<ServiceState> edit_all();
    const Databases& databases() const { return databases_; }
    bool is_served_in(DatacenterIndex d, ServiceIndex s) const { return users_.served[d].contains(s); }
    std::span<const ServiceIndex> marked() const { return marked_; }
    bool is_marked(ServiceIndex s) const { return dirty_[s] != 0; }
    Instant next_due() const { return dues_.empty() ? Instant::max() : dues_.begin()->first; }
    bool is_idle(Now now) const { return marked_.empty() && next_due() > now.mono; }
    void forget_outlook() { users_.outlook = {}; }
    void omit_records() { makes_records_ = false; } ///< Nobody stores those of a preview.
    bool is_short_of_space() const { return short_of_space_; }
    void note_space(bool is_short) { short_of_space_ = is_short; }
    /// A report is renewed only where the count of turns has passed that of the previous one.
    std::uint64_t turns_taken() const { return turns_taken_; }
    std::uint64_t last_turn(ServiceIndex s) const { return last_turns_[s]; }
    void note_renumbering() { adopted_at_ = turns_taken_; }
    bool has_same_numbers_since(std::uint64_t turn) const { return turn > adopted_at_; }

    // detached_hooks.cpp
    /// The service that awaits the result of a hook, or else the one that has requested it.
    std::optional<ServiceIndex> awaiting_hook(const std::string& service, const std::string& switch_id,
                                              Hook::Step step) const;
    /// Before a new model all running hooks are detached, and after it those that a service awaits are
    /// attached.
    void detach_hooks(Now now);
    void attach_hooks();
    void end_detached_hook(const HookResult& result);

    // service_adoption.cpp
    /// Returns the previous states, unless they were changed in place.
    std::vector<ServiceState> adopt(const std::optional<Handover>& models, Now now);
    /// Completes adopt() when the targets are bound, and marks all services.
    void begin_anew(const std::optional<Handover>& models, const std::vector<ServiceState>& old_services,
                    Now now);
    /// The same services have other addresses.
    void follow_new_targets(Now now);
    void restore_record(ServiceState& s, const Stored& record, Now now) const;
    void restore(const Restored& restored, bool warm, std::optional<std::chrono::milliseconds> absence,
                 Now now);
    void store_adapted(const Model& old);

    // service_alarms.cpp
    void review_readiness(Now now);

    // service_lookup.cpp
    std::vector<ServiceIndex> in_scope(Scope scope) const;
    std::vector<ServiceIndex> touched(const Command& command) const;
    ServiceIndex leader_of(ServiceIndex s) const;
    std::optional<ServiceIndex> moved_by(const std::string& service) const;

    // services.cpp
    ServiceContext context(ServiceIndex s, Now now) const;
    void mark(ServiceIndex s);
    void mark(const MemberState& m);
    void mark(const Scope& scope);
    /// Like mark(), but a large group may finish its pause first.
    void stir(const MemberState& m, Now now);
    /// Marks the service, and the others of its database.
    void mark_database(ServiceIndex s, Now now);
    void mark_all();
    /// Every marked service takes a turn.
    Effects turns(Now now);
    void publish_all(Effects& out) const;
    void store_changed(Effects& out, Now now);
    void store_all(Effects& out, Now now);
    void mark_due(Now now);
    /// Forgets the turns under way, and marks all services.
    void restart_turns();
    void note_database(ServiceIndex s, Now now);
    void take_locks(const std::vector<HeldLock>& held, Now now);
    /// Whether decisions can be stored (L17).
    void note_storage(bool writes);

  private:
    // service_adoption.cpp
    void regroup_databases(Now now);

    // services.cpp
    void set_due(ServiceIndex s, Instant due);
    void wake_followers(ServiceState& s, Now now);
    void after_turn(ServiceIndex s, Effects& out, Now now);
    Effects turn(ServiceIndex s, Now now);
    Effects turn_together(const Group& group, Now now);

    std::vector<ServiceState> services_;
    std::vector<ServiceIndex> edited_;                ///< in this step; some are there twice
    std::vector<ServiceIndex> marked_;                ///< They will take a turn.
    std::vector<char> dirty_;                         ///< by service: it is in `marked_`
    std::set<std::pair<Instant, ServiceIndex>> dues_; ///< ServiceState::due of all that have one
    std::vector<Instant> group_pauses_;               ///< by group: until when results wait for its next turn
    std::uint64_t turns_taken_ = 0, adopted_at_ = 0;
    std::vector<std::uint64_t> last_turns_;
    DatabaseUsers users_;
    Databases databases_;
    mutable PlanCache plans_;
    bool makes_records_ = true;
    bool forgetful_ = false;      ///< Decisions cannot be stored.
    bool short_of_space_ = false; ///< in the state directory
};

} // namespace fairway::policies
