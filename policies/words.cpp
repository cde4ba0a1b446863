// The words of the closed lists: what log, metrics, status and manual call them.
#include "policies/command.hpp"
#include "policies/observation.hpp"
#include "policies/switch.hpp"
#include "policies/transition.hpp"
#include "policies/verdict.hpp"
#include "policies/votes.hpp"

#include <array>

namespace fairway::policies {

namespace {
template<std::size_t n, class E> std::string_view word(const std::array<std::string_view, n>& words, E e) {
    return words[static_cast<std::size_t>(e)];
}
} // namespace

std::string_view to_string(Severity s) {
    static constexpr std::array<std::string_view, 3> words{"info", "warning", "critical"};
    return word(words, s);
}

std::string_view to_string(Vote v) {
    static constexpr std::array<std::string_view, 4> words{"none", "pass", "refused", "silent"};
    return word(words, v);
}

std::string_view to_string(Readiness r) {
    static constexpr std::array<std::string_view, 3> words{"undecided", "ready", "unready"};
    return word(words, r);
}

std::string_view to_string(SwitchCause c) {
    static constexpr std::array<std::string_view, 6> words{"primary gone",       "application down",
                                                           "site down",          "failover requested",
                                                           "failback requested", "move requested"};
    return word(words, c);
}

std::string_view to_string(SwitchStep s) {
    static constexpr std::array<std::string_view, 13> words{
        "preflight", "announce",   "prepare",        "catch up",    "fence", "promote", "failback",
        "unfence",   "await role", "after failover", "old answers", "done",  "obsolete"};
    return word(words, s);
}

std::string_view step_text(const Switch& s) { return s.waits() ? awaiting_approval : to_string(s.step()); }

std::string_view resume_text(const Switch& s) { return to_string(s.waits() ? s.step() : s.resumed_at); }

std::string fence_text(const Switch& s) {
    if (s.waits_behind_fence() && s.no_loss())
        return "Fairway has fenced the primary in " + s.from + " for a switchover, which has stopped";
    if (s.waits_behind_fence())
        return std::string("Fairway has ") + (s.fence.powered_off ? "switched off" : "stopped") +
               " the primary in " + s.from + " for a failover, which cannot continue";
    if (!s.fence.failed() && !s.fence.skipped()) return {};
    return "the fence of " + s.from + (s.fence.skipped() ? " was skipped" : " failed") +
           ", so the database there may still accept writes" +
           (s.fence.powered_off ? ". Its machine may yet be switched off" : "");
}

std::string_view to_string(Change c) {
    static constexpr auto words = std::to_array<std::string_view>({"member-up",
                                                                   "member-down",
                                                                   "member-held",
                                                                   "endpoint-fit",
                                                                   "endpoint-unfit",
                                                                   "endpoint-braked",
                                                                   "endpoint-suppressed",
                                                                   "endpoint-pressed",
                                                                   "endpoint-degraded",
                                                                   "endpoint-share",
                                                                   "load-shed",
                                                                   "partial-failure",
                                                                   "served",
                                                                   "undecided-over",
                                                                   "plan-changed",
                                                                   "all-down",
                                                                   "all-down-over",
                                                                   "failover",
                                                                   "failback",
                                                                   "awaiting-failback",
                                                                   "primary-followed",
                                                                   "no-primary",
                                                                   "no-primary-critical",
                                                                   "no-primary-over",
                                                                   "two-primaries",
                                                                   "two-primaries-over",
                                                                   "stale-claim",
                                                                   "another-history",
                                                                   "another-history-over",
                                                                   "database-unreadable",
                                                                   "database-readable",
                                                                   "self-doubt",
                                                                   "self-doubt-over",
                                                                   "references-silent",
                                                                   "references-answer",
                                                                   "switch-started",
                                                                   "switch-step",
                                                                   "switch-waiting",
                                                                   "switch-done",
                                                                   "switch-failed",
                                                                   "switch-obsolete",
                                                                   "rejoin-started",
                                                                   "rejoin-ended",
                                                                   "rejoin-failed",
                                                                   "group-held",
                                                                   "group-free",
                                                                   "diverging",
                                                                   "diverging-over",
                                                                   "redundancy-lost",
                                                                   "redundancy-back",
                                                                   "objectives-missed",
                                                                   "objectives-met",
                                                                   "override-set",
                                                                   "override-ended",
                                                                   "override-expired",
                                                                   "drill-started",
                                                                   "drill-ended",
                                                                   "store-failed",
                                                                   "store-recovered",
                                                                   "state-set-aside",
                                                                   "alias-changed",
                                                                   "alias-failing",
                                                                   "alias-resolves",
                                                                   "configuration-loaded",
                                                                   "configuration-refused",
                                                                   "node-heard",
                                                                   "node-lost",
                                                                   "cut-off",
                                                                   "cut-off-over",
                                                                   "checks-never-passed",
                                                                   "internal-fault",
                                                                   "cannot-commit",
                                                                   "cannot-commit-over",
                                                                   "preflight-failed",
                                                                   "preflight-passed",
                                                                   "replication-relaxed",
                                                                   "replication-restored",
                                                                   "switch-recorded",
                                                                   "alarm-raised",
                                                                   "alarm-cleared"});
    static_assert(words.size() == number_of_changes);
    return word(words, c);
}

} // namespace fairway::policies
