// Owns the targets that are probed: their health, and their binding to the services.
#pragma once

#include "policies/engine/part.hpp"
#include "policies/health/binding.hpp"
#include "policies/service/sites/background.hpp"

#include <set>

namespace fairway::policies {

/// Why a target is healthy again although no probe has passed (L1a).
inline constexpr std::string_view returned_with_error =
    "it responds again with the probe error that it had while it was healthy";

class Targets : public Part {
  public:
    const MemberState& operator[](MemberSlot i) const { return members_[i]; }
    auto begin() const { return members_.begin(); }
    auto end() const { return members_.end(); }
    std::size_t size() const { return members_.size(); }
    /// For the fields that belong to another part, such as the agreed verdict.
    MemberState& edit(MemberSlot slot) { return members_[slot]; }
    std::span<MemberState> edit_all() { return members_; }
    /// Unset: the target is no longer configured.
    std::optional<MemberSlot> find(MemberId id) const {
        if (id >= slot_of_.size() || slot_of_[id] < 0) return std::nullopt;
        return static_cast<MemberSlot>(slot_of_[id]);
    }
    MemberId next_id() const { return static_cast<MemberId>(slot_of_.size()); }
    const Binding& binding() const { return *binding_; }
    std::span<const Member> to_probe() const { return *told_; }
    /// Keeps the present binding alive, so that another thread can free it.
    Discarded shared_binding() const {
        return std::make_shared<std::pair<Discarded, Discarded>>(binding_, told_);
    }
    void await_probe(MemberId id) { members_[find(id).value()].health.awaited = true; }
    bool has_outdated() const { return !outdated_.empty() || !deleted_.empty(); }
    bool has_absent() const { return !absent_members_.empty(); }

    // failure_counts.cpp
    void review_counts(Effects& out, Now now);

    // missing_reports.cpp
    /// Takes the result of this node's own probe.
    void take_own(const Observation& seen, Effects& out, Now now);

    // target_binding.cpp
    /// Binds the model, for which `prepared` was made. A target that stays keeps its history.
    void bind(Now now, std::optional<Binding> prepared = {});
    /// `warm`: the restart was short enough for the stored verdicts to count.
    void restore(const Restored& restored, bool warm, Now now);
    /// Deletes the records of the targets that the configuration no longer has.
    void forget_absent(Effects& out);
    /// Replaces the records whose verdicts are no longer kept current.
    void store_outdated(Effects& out);

    // targets.cpp
    /// Takes a result that another node has relayed.
    void take_sight(const Observation& seen, Effects& out, Now now);

  private:
    // failure_counts.cpp
    Background background(MemberSlot slot, Now now) const;
    void note_late_probe(MemberState& m, Now now);
    /// Returns whether the target's own verdict has changed.
    bool apply_count(MemberSlot slot, Effects& out, Now now);

    // missing_reports.cpp
    void expect_reports(Now now);
    void review_reports(MemberState& m, const Observation& seen, Effects& out, Now now);

    // stores.cpp
    void note_store(MemberState& m, const Observation& seen, Effects& out, Now now);

    // targets.cpp
    bool note_load(MemberState& m, const Observation& seen);
    bool all_users_fail(const MemberState& m) const;
    bool is_succeeded(const MemberState& m, Now now) const;
    void take(const Observation& seen, Effects& out, Now now);
    void tell(const MemberState& m, const Observation& seen, const MemberHealth::Step& step, Effects& out,
              Now now);

    std::shared_ptr<const Binding> binding_; ///< Copies of the engine share it, and `told_`.
    std::shared_ptr<const std::vector<Member>> told_;
    std::vector<MemberState> members_;     ///< by slot
    std::vector<std::int32_t> slot_of_;    ///< by MemberId; -1: gone
    std::vector<MemberRecord> outdated_;   ///< to be stored without their verdicts
    std::vector<std::string> deleted_;     ///< the keys of teams' targets whose records are to be deleted
    std::set<std::string> absent_members_; ///< the keys of records that no target has
};

/// What a member's key begins with: the kind, and what is looked at (config/check.cpp).
std::string place_in(const std::string& key);
/// The failure that counts in place of the result of an isolated broker. Unset: the result counts (L14a).
std::optional<Observation> isolation_failure(const MemberState& m, const Observation& seen);
MemberRecord record_of(const MemberState& m, Now now);
Transition member_transition(const MemberState& m, Change change, Severity severity, std::string reason,
                             Now now);

} // namespace fairway::policies
