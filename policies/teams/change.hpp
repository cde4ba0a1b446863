// What a request changes in the entries of a team. Pure; config/load/teams/ decides whether they are valid.
#pragma once

#include "config/team.hpp"

#include <variant>

namespace fairway::policies {

/// etcd takes 1.5 MiB in one request, in which its gateway counts base64.
inline constexpr std::size_t largest_team_document = 1 << 20;
inline constexpr std::chrono::hours challenge_lasts{1};

struct PutNames {
    std::map<Name, std::string> bodies;
    bool prune = false; ///< deletes all other bodies
};
struct DeleteName {
    Name name;
};
struct SetAddress {
    Name name;
    IpAddress address;
    bool present = true;
};
struct SetChallenge {
    Name name; ///< `_acme-challenge.NAME`
    std::string value;
    bool present = true;
};
/// Removes these registered addresses. Like every change, it also removes the challenges that have expired.
struct RemoveDead {
    std::map<Name, std::set<IpAddress>> addresses;
};

struct TeamChange {
    std::variant<PutNames, DeleteName, SetAddress, SetChallenge, RemoveDead> what;
    std::string if_match{}, if_none_match{}; ///< the headers, which apply to a single name; empty: absent
    bool force = false;
    bool hand_over = false; ///< stores a name that the files still have
    bool dry_run = false;
};

struct AppliedChange {
    enum class Refusal : std::uint8_t { none, not_found, precondition, conflict };
    Refusal refusal = Refusal::none;
    std::string why{};
    TeamEntries entries{};
    std::set<Name> written{}; ///< the names that have to be valid, whether or not they have changed
};

AppliedChange apply_change(const TeamEntries& entries, const TeamChange& change, const std::string& author,
                           WallTime now);

/// The names whose entries differ in more than their author.
std::vector<Name> changed_names(const TeamEntries& before, const TeamEntries& after);

/// The entry at the name, or an empty one.
const TeamEntry& entry_at(const TeamEntries& entries, const Name& name);

/// With its quotes.
std::string entity_tag(const std::string& body);

/// An upper bound of the size as it is stored, in bytes.
std::size_t stored_size(const TeamEntries& entries);

} // namespace fairway::policies
