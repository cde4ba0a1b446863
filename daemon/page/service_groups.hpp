// Sorts services into the groups of the overview, by how much attention they need.
#pragma once

#include "policies/report/report.hpp"

#include <array>
#include <cstdint>
#include <string_view>

namespace fairway::daemon::page {

/// A service belongs to the first group that applies.
enum class Attention : std::uint8_t { needs_operator, failing_over, moved, warning, normal };

struct AttentionGroup {
    Attention attention;
    /// The value of `state` in the URL, and the CSS class.
    std::string_view id;
    std::string_view title;
};

inline constexpr std::array<AttentionGroup, 5> attention_groups{
    {{Attention::needs_operator, "operator", "Needs an operator"},
     {Attention::failing_over, "failover", "Failing over"},
     {Attention::moved, "moved", "Moved"},
     {Attention::warning, "warning", "Not moved, with warnings"},
     {Attention::normal, "normal", "Normal"}}};

Attention attention_of(const policies::ServiceReport& s);

/// Whether this endpoint normally has traffic, and other datacenters have taken it over.
bool moved_from(const policies::ServiceReport& s, const policies::EndpointReport& e);

inline bool lacks_redundancy(const policies::ServiceReport& s) { return s.survives == 0 && s.designed > 0; }

} // namespace fairway::daemon::page
