#include "policies/teams/change.hpp"

#include "config/fingerprint.hpp"

#include <algorithm>

namespace fairway::policies {
namespace {

bool tag_matches(const std::string& header, const std::string& body) {
    return !body.empty() && (header == "*" || header.find(entity_tag(body)) != std::string::npos);
}

struct ChangeApplier {
    using enum AppliedChange::Refusal;
    const TeamChange& change;
    AppliedChange& out;

    void refuse(AppliedChange::Refusal kind, std::string why) const {
        out.refusal = kind;
        out.why = std::move(why);
    }

    void check_conditions(const Name& name) const {
        const std::string& body = entry_at(out.entries, name).body;
        if (!change.if_match.empty() && !tag_matches(change.if_match, body))
            refuse(precondition, name.to_string() + " is not the version in If-Match. Read it again");
        if (!change.if_none_match.empty() && tag_matches(change.if_none_match, body))
            refuse(precondition, name.to_string() + " exists, which If-None-Match excludes");
    }

    static void remove_body(TeamEntry& entry) {
        entry.body.clear();
        entry.addresses.clear();
    }

    void operator()(const PutNames& put) const {
        std::size_t stored = 0, pruned = 0;
        for (auto& [name, entry] : out.entries) {
            if (entry.body.empty()) continue;
            ++stored;
            if (!put.prune || put.bodies.contains(name)) continue;
            ++pruned;
            remove_body(entry);
        }
        if (2 * pruned > stored && !change.force)
            refuse(conflict, "it would delete " + std::to_string(pruned) + " of the team's " +
                                 std::to_string(stored) + " names. If that is intended, use `force`");
        for (const auto& [name, body] : put.bodies) {
            check_conditions(name);
            out.entries[name].body = body;
            out.written.insert(name);
        }
    }

    void operator()(const DeleteName& removal) const {
        if (entry_at(out.entries, removal.name).body.empty())
            refuse(not_found, "there is no name " + removal.name.to_string());
        check_conditions(removal.name);
        remove_body(out.entries[removal.name]);
    }

    void operator()(const SetAddress& set) const {
        TeamEntry& entry = out.entries[set.name];
        if (!set.present) {
            entry.addresses.erase(set.address);
            return;
        }
        if (entry.body.empty()) refuse(not_found, "the API has no service " + set.name.to_string());
        entry.addresses.insert(set.address);
        out.written.insert(set.name);
    }

    void operator()(const SetChallenge& set) const {
        if (set.present) out.written.insert(set.name);
        if (set.present) out.entries[set.name].challenges[set.value] = now + challenge_lasts;
        else out.entries[set.name].challenges.erase(set.value);
    }

    void operator()(const RemoveDead& dead) const {
        for (const auto& [name, addresses] : dead.addresses)
            for (const IpAddress& address : addresses) out.entries[name].addresses.erase(address);
    }

    WallTime now;
};

} // namespace

AppliedChange apply_change(const TeamEntries& entries, const TeamChange& change, const std::string& author,
                           WallTime now) {
    AppliedChange out{.entries = entries};
    for (auto& [name, entry] : out.entries)
        std::erase_if(entry.challenges, [&](const auto& challenge) { return challenge.second <= now; });
    std::visit(ChangeApplier{change, out, now}, change.what);
    std::erase_if(out.entries,
                  [](const auto& e) { return e.second.body.empty() && e.second.challenges.empty(); });
    for (const Name& name : changed_names(entries, out.entries))
        if (const auto entry = out.entries.find(name); entry != out.entries.end())
            entry->second.author = author;
    return out;
}

std::vector<Name> changed_names(const TeamEntries& before, const TeamEntries& after) {
    std::vector<Name> names;
    for (const auto& [name, entry] : after)
        if (!entry.has_content_of(entry_at(before, name))) names.push_back(name);
    for (const auto& [name, entry] : before)
        if (!after.contains(name)) names.push_back(name);
    return names;
}

const TeamEntry& entry_at(const TeamEntries& entries, const Name& name) {
    static const TeamEntry none;
    const auto found = entries.find(name);
    return found == entries.end() ? none : found->second;
}

std::string entity_tag(const std::string& body) { return '"' + TextHash().add(body).hex() + '"'; }

std::size_t stored_size(const TeamEntries& entries) {
    constexpr std::size_t line = 64; // its kind, its separators, and an address or a time
    std::size_t size = 0;
    for (const auto& [name, entry] : entries) {
        size += (1 + entry.addresses.size() + entry.challenges.size()) * (line + name.wire().size());
        size += entry.body.size() + entry.author.size();
        for (const auto& [value, expires] : entry.challenges) size += value.size();
    }
    return size;
}

} // namespace fairway::policies
