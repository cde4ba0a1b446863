// What can block a step of a switch, and an operator's acceptance of it (L18a).
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace fairway::policies {

enum class BlockerId : std::uint8_t {
    // The old primary may accept writes.
    unfenced,
    old_primary,
    old_primary_unseen,
    primary_witnessed,
    // Writes would be lost.
    data_at_risk,
    unobserved_writes,
    less_advanced,
    not_caught_up,
    backlog,
    not_promotable,
    // Clients could not be served.
    target_unhealthy,
    // Something is not known.
    never_passed,
    unknown_site,
    target_unseen,
    reason_unconfirmed,
    another_claim,
    without_cluster,
    not_current,
    without_peer,
    // No switch begins by itself.
    needs_approval,
    no_runner,
    no_required_fence,
    not_storable,
    hold_window,
    outage_unproved,
    cannot_commit,
    not_ready,
    switch_open, ///< the subject is its id
    turned_back,
    hook_runs
};

/// An operator has accepted the blocker with this id and subject.
///
/// Three waivers without a subject stand for options of a command: `old_primary` for --accept-two-primaries,
/// `unknown_site` for --accept-unknown, and `without_cluster` for --without-cluster.
struct Waiver {
    BlockerId id{};
    std::string subject{};

    bool is_option() const {
        return subject.empty() && (id == BlockerId::old_primary || id == BlockerId::unknown_site ||
                                   id == BlockerId::without_cluster);
    }
    auto operator<=>(const Waiver&) const = default;
};
using Waivers = std::set<Waiver>;

/// The stored form: "unknown_site eu".
std::string to_string(const Waiver& waiver);
/// Unset: this version has no such blocker.
std::optional<Waiver> parse_waiver(std::string_view text);

} // namespace fairway::policies
