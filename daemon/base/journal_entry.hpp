// One line of the journal: something happened, or somebody did something, with all that is known of it.
#pragma once

#include "config/time.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace fairway::daemon {

/// The subject of the alarm `store`, and of its transitions, when the journal cannot be written.
inline constexpr const char* journal_part = "the journal";

/// JournalEntry::from of a command that another node has forwarded to this one.
inline constexpr const char* forwarded_command = "another name server";

struct JournalEntry {
    /// Reports are made of the last two, which have a table of their own (is_evidence()).
    enum class Kind : std::uint8_t { transition, command, hook, reload, incident, evidence };
    Kind kind = Kind::transition;
    std::uint64_t transition = 0; ///< its number; 0 for all other kinds
    WallTime at{};
    std::string what; ///< the change ("member-down"), the command ("drain"), the hook's step, "reload"
    std::string service, datacenter;
    std::string who, from; ///< of commands and reloads: the operator, and "control socket" or an address
    std::string record;    ///< a JSON object: its evidence
    std::string result;    ///< a JSON object: what came of a command, a hook, a reload; empty for transitions
};

inline bool is_evidence(JournalEntry::Kind kind) { return kind >= JournalEntry::Kind::incident; }
std::string_view word(JournalEntry::Kind kind);
std::optional<JournalEntry::Kind> journal_kind(std::string_view word);

/// An earlier transition's answer is out.
struct JournalAnswer {
    std::uint64_t transition = 0;
    WallTime at{};
};

} // namespace fairway::daemon
