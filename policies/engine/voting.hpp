// Owns what this node knows of the others: its contact with them, their announcements and all votes (L22 to
// L26).
#pragma once

#include "policies/engine/part.hpp"
#include "policies/health/readiness.hpp"
#include "policies/health/votes.hpp"

namespace fairway::policies {

class Voting : public Part {
  public:
    const Assembly& votes() const { return votes_; }
    Instant next_due() const { return contact_due_; }

    // announcements.cpp
    Announcement announcement(Now now) const;
    /// Adds this node's announcement to the message, if it has changed.
    void announce(Effects& out, Now now);
    void owe_announcement();
    void take_active_sites(NodeIndex from, const RecordSet& records, bool whole);
    void take_early_uses(NodeIndex from, const RecordSet& records, bool whole);

    // contact.cpp
    /// Call it when the targets or the nodes have changed.
    void convene(Now now);
    void review_contact(Effects& out, Now now);
    /// A preview continues from the agreed verdicts, as a lone node.
    void go_alone();
    void take_peer(NodeIndex node, const PeerState& is, Effects& out, Now now);
    void note_absence(std::optional<std::chrono::milliseconds> absence);
    void begin_connecting(Now now);
    /// Self-doubt has begun.
    void note_isolation();
    void note_refutation(Now now);
    void note_etcd(bool answers);
    void note_etcd_members(const std::map<std::string, std::string>& failing, Now now);

    // disputes.cpp
    /// Returns whether services need another turn.
    bool end_kept_verdicts(Effects& out, Now now);

    // node_messages.cpp
    void take_message(NodeIndex from, const NodeMessage& message, Effects& out, Now now);

    // vote_count.cpp
    void recount_all(Effects& out, Now now);

    // votes.cpp
    void poll(MemberSlot slot, const Observation& seen, Effects& out, Now now);
    void cast(MemberSlot slot, Effects& out, Now now);
    bool send_vote(MemberSlot slot, const MemberHealth& health, Vote vote, Effects& out);
    void hear_witnesses(Effects& out, Now now);
    /// After a restart, this node's stored verdicts count until there are votes.
    void restore_verdicts();

    // votes_report.cpp
    void report_votes(Report& r, Now now) const;
    void report_nodes(Report& r, Now now) const;
    void report_runbook(Report& r) const;
    void report_disputes(Report& r, Now now) const;

  private:
    // announcements.cpp
    void take_announcement(NodeIndex from, const NodeMessage& message);

    // contact.cpp
    void leave_cluster();

    // disputes.cpp
    void find_siblings();
    /// Probes the other sites when a target begins to fail, and revises the votes that wait for its result.
    void compare_siblings(MemberSlot slot, Effects& out, Now now);
    VoteEvidence evidence_for(MemberSlot slot, const MemberHealth& health, const Ballot& ballot) const;
    bool may_keep_verdict(const MemberState& m, Now now) const;
    /// Begins, continues or ends the keeping of a verdict. Returns whether the verdict is kept.
    bool review_kept_verdict(MemberSlot slot, Effects& out, Now now);

    // node_messages.cpp
    void take_ballot(MemberSlot slot, NodeIndex from, const Ballot& b, bool whole, Effects& out, Now now);

    // vote_count.cpp
    void recount(MemberSlot slot, Effects& out, Now now);
    void tell_agreed(const MemberState& m, const Shared& before, const Tally& t, Effects& out, Now now);

    // votes.cpp
    bool witnessed(const MemberState& m) const;
    void note_answer(const MemberState& m, const Observation& seen);
    bool dates_are_doubtful(const MemberState& m) const;
    bool somebody_cannot_see(const Poll& poll) const;
    void by_own_eyes(MemberSlot slot);
    void await_witness(MemberSlot slot, Effects& out);

    // votes_report.cpp
    void report_runners(Report& r, Now now) const;

    Assembly votes_;                       ///< empty: this node is alone
    Instant contact_due_ = Instant::max(); ///< while a node is unreachable
};

} // namespace fairway::policies
