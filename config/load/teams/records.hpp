// The static records of a team's name. Pure.
#pragma once

#include "config/load/node.hpp"
#include "config/load/zones/dotted_names.hpp"
#include "config/model.hpp"

namespace fairway::load {

/// BIND refuses to transfer a zone with a larger set of records (`max-records-per-type`).
inline constexpr std::size_t most_records_of_team_name = 100;

struct TeamRecordSources {
    const Node* list = nullptr;       ///< the `records` of the body; null: it has none
    const Service* service = nullptr; ///< at the same name; null: there is none
    const TeamEntry& entry;           ///< for its challenges
};

/// Returns the valid records. Names in them are relative to `zone`.
Records read_team_records(const Name& name, const Name& zone, const TeamRecordSources& from,
                          DottedNames& dotted, Diagnostics& diagnostics, TeamProblems& problems);

} // namespace fairway::load
