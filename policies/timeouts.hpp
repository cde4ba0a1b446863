// These are the durations on which a guarantee depends, and the relations between them. A duration that only
// paces a retry or a message stands beside its use.
#pragma once

#include "config/time.hpp"

#include <algorithm>

namespace fairway::policies {

// ---- The links between nodes (L22, L30)

/// A node sends a heartbeat this often.
inline constexpr Duration heartbeat_every = 1s;
/// A node that has sent nothing for this long has no vote.
inline constexpr Duration node_believed_for = 3s;

static_assert(2 * heartbeat_every < node_believed_for, "one late heartbeat must not cost a node its vote");

// ---- A pair (L30)

/// A node may fail over for this long after its last evidence that the peer cannot be sole.
inline constexpr Duration permission_lasts = 3min;
/// By then the peer's permission has expired, also if the clocks run at different rates.
inline constexpr Duration sole_after = 5min;
/// By then the peer has seen the connection too, and has stored that it is not sole.
inline constexpr Duration contact_settles = 2s;
/// The peer needs longer to notice a loss, so no primary is fenced and started again within this time.
inline constexpr Duration longest_restart = 3s;
/// A machine that has been up for less may have a clock that has not counted its downtime.
inline constexpr Duration shortest_uptime = 2min;
/// A node reviews its standing regularly. After a longer pause it may have missed a failover.
inline constexpr Duration review_every = 10s, longest_pause = 30s;
/// A connection that was dead when the process continued is known to be lost by then.
inline constexpr Duration dead_link_noticed = 5s;

static_assert(permission_lasts + permission_lasts / 100 + longest_pause < sole_after,
              "a node must not become sole while its peer may still fail over");
static_assert(longest_restart <= node_believed_for, "a short restart must end before the peer acts");
static_assert(node_believed_for + heartbeat_every < dead_link_noticed, "a dead link must be noticed in time");
static_assert(review_every < longest_pause, "the time between two reviews must not count as a pause");
static_assert(review_every + contact_settles < permission_lasts,
              "a connected node must renew its permission in time");

// ---- Starts (L13, L20, L27)

/// For this long after it was known health is a truth; later it is a hint (L20).
inline constexpr Duration health_is_true_for = 60s;
/// An upgrade hands over within this time.
inline constexpr Duration unnoticed_absence = 2s;
/// A name server that starts has so long to be heard.
inline constexpr Duration first_contact = 10s;
/// A name server that starts waits so long for the records of the others before it decides (L27).
inline constexpr Duration asks_at_start = 2s;
/// The records of another node have arrived this long after the connection.
inline constexpr Duration records_arrive = 2s;
/// Nodes that start together hear each other before they hear the one that was running.
inline constexpr Duration majority_counts_after = 5s;
/// After a start every site is probed first. Whichever claims after that is followed (L13).
inline constexpr Duration first_claim_waits = 10s;

static_assert(unnoticed_absence <= longest_restart, "an upgrade must not break the claim of a pair");
static_assert(longest_restart < health_is_true_for, "a claim must not outlast the health that it rests on");
static_assert(asks_at_start + records_arrive < first_claim_waits,
              "the records of other nodes must arrive before any claim is taken");

// ---- Evidence of a failure (L4, L15, L22, L28)

/// For how long before the silence a target must have passed to be a witness.
inline constexpr Duration witness_memory = 5min;
/// Looks are not older than this where something answers at all.
inline constexpr Duration fresh_answer = 5s;
/// A verdict outlasts the peer's vote for this long, which is enough for a reboot.
inline constexpr Duration verdict_kept_for = 10min;
/// A node that has just connected votes within this time, and a failover waits for that.
inline constexpr Duration first_vote_within = 5s;
/// So long the others may take to see what this node sees, before a person is asked.
inline constexpr Duration others_catch_up = 10s;
/// An automatic failover that has not helped the application is not repeated within this time.
inline constexpr Duration failover_counts_for = 1h;
/// A primary that has come and gone so often within so long is not left to the runbook alone.
inline constexpr Duration losses_count_for = 10min;

static_assert(first_vote_within < others_catch_up,
              "an operator must not be asked while a first vote is awaited");

// ---- Locks and takeovers (L28)

/// A hook begins within this time of the request for its lock. Later the node may have stood still.
inline constexpr Duration lock_valid_for = 2s;
/// A hook that has waited longer for its lock is judged anew, because the primary may have returned.
inline constexpr Duration reason_lasts = 3s;
/// A hook that has exceeded its timeout gets this long to end before it is killed.
inline constexpr Duration hook_killed_after = 2s;
/// A lock outlasts the timeout of its hook by this margin, and by a hundredth for the rates of the clocks.
inline constexpr Duration lock_margin = 7s;
/// An operator would hardly be faster than this, which is the timeout of the shipped `promote`.
inline constexpr Duration short_lock = 2min;
/// A node that only restarts is back by then, and releases its lock.
inline constexpr Duration holder_returns_within = 20s;
/// The node that is first in line may have started since, and never have learned of the switch.
inline constexpr Duration any_node_takes_over = 10s;

static_assert(lock_valid_for + hook_killed_after < lock_margin, "a hook must end before its lock does");
static_assert(lock_valid_for < reason_lasts, "a lock that comes in time must leave the reason valid");
static_assert(reason_lasts <= fresh_answer,
              "no hook must begin on a reason that is older than a fresh probe");
static_assert(lock_margin < holder_returns_within,
              "a restarted holder must be able to release its lock before it is reported as lost");

// ---- A switch (L16 to L18)

/// A planned switch waits this long for the standby to catch up.
inline constexpr Duration catch_up_lasts = 30s;
/// A switchover waits this long for a standby to apply what it has received. The promotion overcomes the
/// rest.
inline constexpr Duration backlog_awaited_for = 20s;
/// A standby's stream resumes with its next retransmission, some seconds after the link.
inline constexpr Duration last_writes_arrive_within = 10s;
/// A person's approval, or a hook, is waited for no longer than this.
inline constexpr Duration approval_lasts = 24h;

static_assert(backlog_awaited_for < catch_up_lasts, "a backlog alone must not end a switchover");

// ---- Pages (G7)

/// This leaves the other half of G7's minute to the detection of the outage and the delivery of the page.
inline constexpr Duration fence_pages_after = 30s;
/// A switchover may be without a primary for this long, and DNS may answer a datacenter that it is leaving.
inline constexpr Duration tolerated_outage = 20s;
/// A cold standby also has to start. Of the 60 s of G7, the tracker and Alertmanager may each need 10.
inline constexpr Duration tolerated_cold_switchover = 35s;
/// The longest that continuing changes delay a page: one that is critical for the first time or needs an
/// approval, one for further failing services, and a warning.
inline constexpr Duration urgent_limit = 10s, further_limit = 20s, warning_limit = 45s;
/// The longest that a node delays a page in favor of the majority's: while it is apart, and while it has just
/// returned. Both leave Alertmanager its share of G7's 60 s.
inline constexpr Duration delay_while_apart = 25s, delay_after_return = 40s;
/// G7 promises a page within a minute, of which Alertmanager may need 10 s.
inline constexpr Duration page_decided_within = 50s;

static_assert(std::max({fence_pages_after, tolerated_outage, tolerated_cold_switchover, delay_while_apart,
                        delay_after_return}) +
                      urgent_limit <=
                  page_decided_within,
              "the first critical page must keep G7, even if two delays add up");

/// A busy machine may lose a moment between its readings of the two clocks. Nobody sets a clock by less.
inline constexpr Duration least_clock_step = 1s;

} // namespace fairway::policies
