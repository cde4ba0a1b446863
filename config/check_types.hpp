// What is known of a check type without a probe. check_types.cpp has one row for each.
#pragma once

#include "config/check.hpp"

#include <span>

namespace fairway {

struct CheckType {
    std::string_view name;
    std::optional<std::uint16_t> port; ///< as default_port() returns it
    Reports reports{};
    bool indirect = false;        ///< A program or a third party reports on the target.
    bool both_tiers = false;      ///< See depends_on_tier().
    bool sends_host = false;      ///< The probe names the host that it asks for.
    bool forwards_writes = false; ///< The followers of the store do, so a service needs no primary.
    std::string_view keys;        ///< Its keys besides those of all types, separated by spaces.
};

/// Some traits depend on the settings, such as the port of `redis` on its `mode`.
CheckType type_of(const CheckKind& kind);
/// One check of each type, with the default settings.
std::span<const CheckKind> check_types();

} // namespace fairway
