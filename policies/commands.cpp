#include "policies/commands.hpp"

#include "policies/mistake.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

Command setting(Override::Kind kind, Duration lasts = 24h, std::string reason = {}) {
    return {SetOverride{.reason = std::move(reason), .lasts = lasts, .kind = kind}};
}

Command ending(Override::Kind kind) { return {EndOverride{.kind = kind}}; }

/// Tells commands of one type apart. One command ends both kinds of force, and one sets all kinds of drain.
std::optional<Override::Kind> override_kind_of(const Command& command) {
    using enum Override::Kind;
    const auto* set = std::get_if<SetOverride>(&command.what);
    const auto* end = std::get_if<EndOverride>(&command.what);
    if (!set && !end) return std::nullopt;
    const Override::Kind kind = set ? set->kind : end->kind;
    if (kind == partial_drain || kind == address_drain) return drain;
    return end && kind == force_down ? force_up : kind;
}

struct OptionNames : OptionVisitor<OptionNames> {
    std::vector<std::string_view> names;
    void option(const char* name, const auto&) { names.emplace_back(name); }
};

} // namespace

std::span<const CommandKind> command_kinds() {
    using enum Override::Kind;
    static const std::vector<CommandKind> table{
        {"weight", "weight", "weight", true, setting(weight, until_ended)},
        {"reset-weight", "end weight", "weight", true, ending(weight)},
        {"drain", "drain", "drain", true, setting(drain, until_ended)},
        {"undrain", "end drain", "drain", true, ending(drain)},
        {"maintenance", "maintenance", "maintenance", true, setting(maintenance, until_ended)},
        {"end-maintenance", "end maintenance", "maintenance", true, ending(maintenance)},
        {"force-up", "force-up", "force", true, setting(force_up)},
        {"force-down", "force-down", "force", true, setting(force_down, until_ended)},
        {"unforce", "end force", "force", true, ending(force_up)},
        {"freeze", "freeze", "freeze", true, setting(freeze)},
        {"unfreeze", "end freeze", "freeze", true, ending(freeze)},
        {"failover", "failover", "failover", true, {Failover{}}},
        {"failback", "failback", "failback", true, {Failback{}}},
        {"switch", "switch", "switch", true, {Move{}}},
        {"abort", "abort", "switch", true, {Abort{}}},
        {"approve", "approve", "approve", true, {Approve{}}},
        {"rejoin", "rejoin", "approve", true, {RetryRejoin{}}},
        {"preflight", "preflight", "preflight", true, {Preflight{}}},
        {"drill", "drill", "drill", false, setting(drill, 10min, "drill")},
        {"abort-drill", "end drill", "drill", false, ending(drill)},
    };
    return table;
}

const CommandKind& kind_of(const Command& command) {
    const auto kinds = command_kinds();
    const auto found = std::ranges::find_if(kinds, [&](const CommandKind& kind) {
        return kind.blank.what.index() == command.what.index() &&
               override_kind_of(kind.blank) == override_kind_of(command);
    });
    expect(found != kinds.end(), "each command has a row in the table");
    return *found;
}

std::vector<std::string_view> options_of(const Command& command) {
    OptionNames options;
    describe_command(options, command);
    return std::move(options.names);
}

} // namespace fairway::policies
