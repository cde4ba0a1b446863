// Facts as others write them: the values of exec's keys, and of what rules find in a JSON answer.
#pragma once

#include "config/check_kinds.hpp"
#include "config/json/value.hpp"
#include "policies/observation.hpp"
#include "probes/checks/check.hpp"

#include <array>
#include <string>
#include <string_view>
#include <vector>

namespace fairway::probes {

// Each is false for what is no value of its kind.
bool read_flag(const std::string& text, std::optional<bool>& out);
bool read_count(const std::string& text, std::optional<std::uint64_t>& out);
bool read_weight(const std::string& text, std::optional<double>& out); ///< "75%" or a share from 0 to 1
/// "1.5s", or a number of `unit` seconds each.
bool read_lag(const std::string& text, double unit, std::optional<Duration>& out);

/// Takes what the rules find. The pointer of the first that finds something it cannot use; empty: none did.
/// What is not there, and a word of no role, is not said.
std::string find_facts(const std::vector<FactRule>& rules, const JsonValue& json, Facts& facts);

/// What a program or a site may say of itself, each of them optional.
inline constexpr std::array<std::string_view, 11> report_fields{"outcome", "detail", "role",     "quorum",
                                                                "read_only", "epoch",  "system", "position",
                                                                "lag",       "weight", "load"};

/// Takes such a mapping. The first key whose value cannot be used; empty: none. Other keys mean nothing.
std::string read_report(const JsonValue& json, Finding& found);

} // namespace fairway::probes
