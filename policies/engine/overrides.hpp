// Owns the overrides and weights that operators have set, and the ends of earlier ones (L19, L27).
#pragma once

#include "policies/engine/part.hpp"
#include "policies/engine/renamed.hpp"
#include "policies/service/service.hpp"

#include <map>

namespace fairway::policies {

/// A cluster remembers the end of an override for so long (L27).
inline constexpr std::chrono::days endings_kept{30};

/// Override::ended_by of a drill that has not run its course.
inline const std::string ended_by_failure = "a real failure";

class Overrides : public Part {
  public:
    auto begin() const { return overrides_.begin(); }
    auto end() const { return overrides_.end(); }
    std::size_t size() const { return overrides_.size(); }
    bool is_idle() const { return overrides_.empty() && steering_due_ == Instant::max(); }
    Instant next_due() const { return steering_due_; }

    // override.cpp
    CommandResult run(const SetOverride& set, const std::string& who, Effects& out, Now now);
    CommandResult run(const EndOverride& end, const std::string& who, Effects& out, Now now);
    void expire_overrides(Effects& out, Now now);
    /// Freezes and thaws the services as the overrides demand.
    void review_freezes(Now now);
    void quiet_maintenance(Effects& out, Now now) const;
    void rename_overrides(const Renamed& names, Effects& out, Now now);
    void add_drill(const Override& o, Effects& out);
    void remove_drill(const std::optional<std::string>& who, Effects& out, Now now);

    // override_times.cpp
    /// The override as it was restored. Null: the clock is proved.
    const Override* before_start(const Override& o) const;
    void restore(const std::vector<Override>& stored, std::optional<std::chrono::milliseconds> absence,
                 Now now);
    void review_clock_proof(Effects& out, Now now);
    void follow_clock(std::chrono::milliseconds step, Effects& out, Now now);
    /// Until the clock is proved, a restored override has its stored expiry here.
    std::span<const Override> with_stored_expiry() const;
    std::vector<Override> stored_overrides() const;

    // shared_overrides.cpp
    /// The override is set on this node.
    void share(Override& o, const SetOverride& set, Effects& out, Now now);
    void share_earlier_overrides(Effects& out);
    void add_overrides(RecordSet& all) const;
    void take_overrides(std::span<const Override> theirs, bool whole, Effects& out, Now now);

    // weights.cpp
    void report_weights(Report& r, Now now) const;
    /// For a reload: which weights have no effect; or empty.
    std::string hidden_weights(Now now) const;
    /// Returns whether services need another turn.
    bool advance_shifts(Effects& out, Now now);

  private:
    // override.cpp
    std::string others_do(const Override& o) const;
    std::string held_by_another(const Scope& scope, Now now) const;
    void let_fenced_switch_pass(ServiceIndex frozen, Now now);

    // override_times.cpp
    void await_clock(std::chrono::milliseconds absence, Now now);

    // shared_overrides.cpp
    void share_step(const Override& o, Effects& out);
    /// The override ends on this node. `who`: the operator who ends it, and knows of the freezes in force.
    void share_end(const Override& o, const std::optional<std::string>& who, Effects& out, Now now);
    void discard(const Override& o, const Override::Weights& in_favor_of, Effects& out, Now now);
    bool loses_to_reset(const Override& o, Now now) const;
    bool loses_to_failure(const Override& o, Now now) const;
    bool take_override(const Override& o, bool whole, Effects& out, Now now);
    bool drop_unsure(std::span<const Override> theirs, Effects& out, Now now);
    void review_rests(Effects& out, Now now);

    // weights.cpp
    CommandResult judge_weights(const Scope& scope, const Override::Weights& given, bool force,
                                Now now) const;
    /// Why it may not be reset yet.
    std::optional<std::string> awaited_reload(const Override& o) const;
    /// Completes the override of a command. The result says what it will do, or why it is refused.
    CommandResult plan_weights(const SetOverride& set, Override& o, Now now) const;
    CommandResult plan_partial_drain(const SetOverride& set, Override& o, Now now) const;
    /// Their end would be refused, or cannot be judged yet.
    bool must_stay(const Override& o, Now now) const;
    /// Why they do not apply; or empty.
    std::string void_weights(const Override& o, Now now) const;
    std::string shift_obstacle(const Override& o, Now now) const;

    struct DiscardedWeights {
        Override is;
        Now when;
    };
    std::vector<Override> overrides_;
    std::vector<Override> ended_;                               ///< A cluster keeps them for `endings_kept`.
    std::map<std::string, DiscardedWeights> discarded_weights_; ///< by id: they have lost against others
    Instant steering_due_ =
        Instant::max();      ///< the next step of a shift, or the expiry of an override that steers
    Instant clock_proved_{}; ///< From then on, the wall clock is believed about an absence.
    std::vector<Override> said_before_;     ///< as they were restored, while the clock is not proved
    mutable std::vector<Override> as_said_; ///< the latest result of with_stored_expiry()
};

/// Not fit, perhaps, but it passes: it is used at once where nothing else is fit (L10).
bool usable_if_needed(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

/// Moves the expiry of an open-ended override decades away, if a node message or a wrong clock has brought it
/// near.
void keep_open(Override& o, Now now);
std::string override_text(const Override& o); ///< "the drain of datacenter east"
void log_override(const Override& o, Change change, std::string reason, Effects& out, Now now,
                  Severity severity = Severity::info);

} // namespace fairway::policies
