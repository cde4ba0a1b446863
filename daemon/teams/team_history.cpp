#include "daemon/teams/team_history.hpp"

#include "daemon/json/writer.hpp"
#include "policies/teams/change.hpp"

namespace fairway::daemon {
namespace {

std::string team_change_sentence(const std::string& name, const TeamEntry& before, const TeamEntry& after) {
    if (before.body != after.body) return name + " is " + change_word(before, after) + ".";
    std::string text;
    for (const IpAddress& a : after.addresses)
        if (!before.addresses.contains(a)) text += " " + a.to_string() + " is registered in " + name + ".";
    for (const IpAddress& a : before.addresses)
        if (!after.addresses.contains(a)) text += " " + a.to_string() + " is removed from " + name + ".";
    return text.empty() ? "The challenges at " + name + " have changed." : text.substr(1);
}

} // namespace

const char* change_word(const TeamEntry& before, const TeamEntry& after) {
    if (before.has_content_of({})) return "created";
    return after.has_content_of({}) ? "deleted" : "changed";
}

void record_team_changes(Recorder& recorder, const std::string& team, const TeamDocument& before,
                         const TeamDocument& after) {
    const bool is_next = after.version.stamp.generation == before.version.stamp.generation + 1;
    const TeamDocument::Origin origin = is_next ? after.origin : TeamDocument::Origin{"team " + team, "", ""};
    for (const Name& key : policies::changed_names(before.entries, after.entries)) {
        const TeamEntry &old = policies::entry_at(before.entries, key),
                        &now = policies::entry_at(after.entries, key);
        const std::string name = key.to_string();
        const char* what = "names";
        if (old.body == now.body) what = old.addresses == now.addresses ? "acme" : "addresses";
        JsonWriter record;
        record.open('{').field("command", std::string_view(what)).field("team", team).field("service", name);
        if (!origin.reason.empty()) record.field("reason", origin.reason);
        if (old.body != now.body && !old.body.empty()) record.key("previous").raw(old.body);
        recorder.command({now.author.empty() ? origin.who : now.author, origin.from},
                         {.kind = JournalEntry::Kind::command,
                          .what = what,
                          .service = name,
                          .record = record.close('}').take()},
                         {true, team_change_sentence(name, old, now), {}});
    }
}

} // namespace fairway::daemon
