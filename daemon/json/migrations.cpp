// The words and field names in this file are those of old releases, so they never change.
#include "daemon/json/migrations.hpp"

#include "config/load/kubernetes/heard.hpp"
#include "config/message.hpp"
#include "daemon/json/parts.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace fairway::daemon {

using parts::Json;

namespace {

bool mentions(std::string_view text, std::string_view phrase) { return text.find(phrase) != text.npos; }

/// Null if `object` is not an object or lacks the field.
Json* field_of(Json& object, const char* name) {
    const auto found = object.find(name);
    return found == object.end() ? nullptr : &*found;
}

// ---- a switch of formats 0 to 4 has some facts only in its id and its texts

/// The id is "SERVICE:eEPOCH:TARGET", or has "e-" or "mMOVES" in the middle.
void recover_origin(Json& running) {
    const std::string id = parts::text(running, "id");
    const std::size_t colon = id.find(':');
    running["service"] = id.substr(0, colon);
    if (colon == id.npos || id.compare(colon, 2, ":e") != 0) return;
    std::uint64_t epoch = 0;
    if (std::from_chars(id.data() + colon + 2, id.data() + id.size(), epoch).ec == std::errc{})
        running["epoch"] = epoch;
}

std::string last_of_trail(const Json& running) {
    const Json& trail = parts::at(running, "trail");
    return trail.is_array() && !trail.empty() && trail.back().is_string() ? trail.back().get<std::string>()
                                                                          : "";
}

/// A line of the trail is "TIME NODE: the STEP hook failed: ...". Empty: the last one is another.
std::string node_of_failure(const Json& running) {
    const std::string failure = "the " + parts::text(running, "resume") + " hook failed";
    const std::string line = last_of_trail(running);
    const std::size_t end = line.find(": " + failure);
    if (end == line.npos || !parts::text(running, "failure").starts_with(failure)) return {};
    const std::size_t begin = line.rfind(' ', end) + 1;
    return line.substr(begin, end - begin);
}

/// Only two blockers are accepted for no other reason than that the switch waits for them.
std::string awaited_blocker(const std::string& failure) {
    using namespace policies;
    if (failure.ends_with("neither a primary nor a standby") || failure.ends_with("is still a standby"))
        return to_string(Waiver{BlockerId::target_unseen});
    if (mentions(failure, "which standby has the last commits"))
        return to_string(Waiver{BlockerId::less_advanced});
    return {};
}

void recover_wait(Json& running) {
    const std::string blocker = awaited_blocker(parts::text(running, "failure"));
    const std::string node = node_of_failure(running);
    running["wait_blocker"] = blocker;
    running["wait_node"] = node;
    if (parts::at(running, "by_primary") == true) running["wait_cause"] = "old_primary";
    else if (parts::at(running, "by_records") == true) running["wait_cause"] = "lock";
    else if (!node.empty()) running["wait_cause"] = "hook_failed";
    else if (!blocker.empty()) running["wait_cause"] = "blocker";
}

/// Before format 2, only `unseen` names the accepted datacenters: "eu and west".
void recover_accepted(Json& running) {
    using namespace policies;
    constexpr std::string_view separator = " and ";
    const std::string unseen = parts::text(running, "unseen");
    if (!running["accepted"].is_array()) running["accepted"] = Json::array();
    for (std::size_t begin = 0; begin < unseen.size();) {
        const std::size_t end = std::min(unseen.find(separator, begin), unseen.size());
        running["accepted"].push_back(
            to_string(Waiver{BlockerId::unknown_site, unseen.substr(begin, end - begin)}));
        begin = end + separator.size();
    }
}

bool migrate_switch(Json& holder) {
    Json* running = field_of(holder, "running");
    if (!running || !running->is_object() || !parts::text(*running, "service").empty()) return false;
    recover_origin(*running);
    recover_wait(*running);
    recover_accepted(*running);
    if (mentions(last_of_trail(*running), "the promote hook was requested")) {
        Json hook{{"step", "promote"}, {"requested", parts::at(*running, "step_since")}};
        (*running)["last_hook"] = std::move(hook);
    }
    return true;
}

// ---- before format 4, the output of hooks and targets has no marks (config/message.hpp)

/// These words precede the output of a hook, the error of a standby, or the response of an API server.
constexpr std::array<std::string_view, 6> before_output{" hook failed: ",
                                                        " hook is not known to have ended: ",
                                                        " hook failed and was not required: ",
                                                        " hook warns: ",
                                                        " cannot be watched: ",
                                                        " applier has stopped: "};

/// The error of a database follows these words in parentheses.
constexpr std::array<std::string_view, 6> before_parentheses{
    "has blocked its host (",      "account or password (",   "does not trust Fairway's (",
    "cannot parse its response (", "has shut out its host (", "does not understand its answer ("};

/// Where the first detail of a probe begins: "TARGET: REASON, DETAIL" or "TARGET REASON: DETAIL".
std::size_t start_of_detail(std::string_view text) {
    std::size_t first = text.npos;
    for (int r = 0; r <= static_cast<int>(Reason::internal); ++r) {
        const std::string_view word = to_string(static_cast<Reason>(r));
        for (std::size_t at = text.find(word); at < first; at = text.find(word, at + 1)) {
            const std::string_view before = text.substr(0, at), rest = text.substr(at + word.size());
            const bool begins_word = before.empty() || before.ends_with(' ');
            if (rest.starts_with(", ") ? before.ends_with(": ") : begins_word && rest.starts_with(": "))
                first = at + word.size() + 2;
        }
    }
    return first;
}

std::size_t start_of_quotation(std::string_view text) {
    std::size_t first = start_of_detail(text);
    for (const std::string_view words : before_output)
        if (const auto at = text.find(words); at != text.npos) first = std::min(first, at + words.size());
    for (const std::string_view words : before_parentheses)
        if (const auto at = text.find(words); at != text.npos) first = std::min(first, at + words.size() - 2);
    return first;
}

/// Nothing shows where a quotation ends, so the rest of the text is marked.
std::string with_marked_quotation(const std::string& text) {
    if (!mentions(text, ": ") || start_of_quotation(without_foreign_text(text)) == text.npos) return text;
    const std::size_t begin = std::min(start_of_quotation(text), text.size());
    return text.substr(0, begin) + foreign_text(std::string_view(text).substr(begin));
}

/// The description of a page has a statement on each line.
std::string with_marked_lines(const std::string& text) {
    if (start_of_quotation(without_foreign_text(text)) == text.npos) return text;
    if (unmarked(text) != text) return with_marked_quotation(text); // a mark may span lines
    std::string lines;
    for (std::size_t begin = 0; begin <= text.size();) {
        const std::size_t end = std::min(text.find('\n', begin), text.size());
        lines += (begin == 0 ? "" : "\n") + with_marked_quotation(text.substr(begin, end - begin));
        begin = end + 1;
    }
    return lines;
}

bool mark_quotations(Json& value, bool by_line = false) {
    if (value.is_string()) {
        auto& text = value.get_ref<std::string&>();
        std::string marked = by_line ? with_marked_lines(text) : with_marked_quotation(text);
        return marked != text && (text = std::move(marked), true);
    }
    bool changed = false;
    if (value.is_structured())
        for (auto part = value.begin(); part != value.end(); ++part)
            changed |= mark_quotations(*part, value.is_object() && part.key() == "description");
    return changed;
}

/// Of a field that has nothing but the output of a hook, or Fairway's words for a hook without output.
bool mark_output(Json& object, const char* name) {
    const std::string text = parts::text(object, name);
    if (text.empty() || text == "it failed" || text == "no output" || unmarked(text) != text) return false;
    object[name] = foreign_text(text);
    return true;
}

/// `holder` is the record of a service or the body of a document, which have the same fields.
bool migrate_service(Json& holder) {
    bool changed = migrate_switch(holder); // It reads the texts as they were written.
    changed |= mark_output(holder, "relaxed");
    if (Json* rejoin = field_of(holder, "rejoin")) changed |= mark_output(*rejoin, "failure");
    if (Json* preflights = field_of(holder, "preflights"))
        for (Json& preflight : *preflights) changed |= mark_output(preflight, "failure");
    return mark_quotations(holder) || changed;
}

// ---- hints

/// The limit on the lag was one of the requirements.
bool migrate_member(Json& member) {
    if (member.contains("keeps_up") || !member.contains("requirements_hold")) return false;
    member["keeps_up"] = Json(member["requirements_hold"]);
    return true;
}

/// Before format 2, a site has only the mean of its samples.
bool migrate_learned(Json& learned) {
    Json* sites = field_of(learned, "sites");
    if (!sites) return false;
    for (Json& site : *sites)
        if (site.is_object() && !site.contains("samples")) {
            const Json sample = Json::array({parts::at(site, "mean_ms"), parts::at(site, "weight")});
            site["samples"] = Json::array({sample});
        }
    return true;
}

// ---- kubernetes.yaml of 0.1.0 lacks its last line

/// The sources of the stored requests have responded.
std::string with_heard_sources(std::string text) {
    if (text.empty() || mentions(text, "- {heard_api: ")) return text;
    HeardSources heard;
    for (const Join& join : load::joins_in(text)) heard.insert(load::source_of(join.object));
    return text + (text.ends_with('\n') ? "" : "\n") + load::heard_text(heard);
}

/// `migrate` returns whether it has changed the record.
std::string edited(std::string record, bool (*migrate)(Json&)) {
    Json json = parse_json(record);
    return json.is_object() && migrate(json) ? parts::dump(json) : std::move(record);
}

bool migrate_document(Json& document) {
    Json* body = field_of(document, "body");
    return body && migrate_service(*body);
}

bool migrate_texts(Json& record) { return mark_quotations(record); }

} // namespace

// The journal, the members and the networks have many records. A search spares most of them a second parse.
std::string migrated(StoredKind kind, std::string record) {
    switch (kind) {
    case StoredKind::service: return edited(std::move(record), migrate_service);
    case StoredKind::document: return edited(std::move(record), migrate_document);
    case StoredKind::member:
        return mentions(record, "\"keeps_up\"") ? record : edited(std::move(record), migrate_member);
    case StoredKind::learned:
        return mentions(record, "\"samples\"") ? record : edited(std::move(record), migrate_learned);
    case StoredKind::incident:
    case StoredKind::journal_entry:
        return mentions(record, ": ") ? edited(std::move(record), migrate_texts) : record;
    case StoredKind::joins: return with_heard_sources(std::move(record));
    }
    return record;
}

} // namespace fairway::daemon
