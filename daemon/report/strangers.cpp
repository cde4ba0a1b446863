#include "daemon/report/strangers.hpp"

#include "config/comparison.hpp"
#include "daemon/json/parts.hpp"

#include <algorithm>
#include <array>
#include <sstream>

namespace fairway::daemon {

using parts::Json;

namespace {

// Foreign text is marked (config/message.hpp). Records of earlier versions, and the messages of their nodes,
// have no marks. In those the words of these versions show where it begins, so the lists below never change.

/// These words precede the output of a hook, or the reply of a cluster's API server.
constexpr std::array<std::string_view, 6> foreign_words{" hook failed: ",
                                                        " hook is not known to have ended: ",
                                                        " hook failed and was not required: ",
                                                        " hook warns: ",
                                                        " cannot be watched: ",
                                                        " applier has stopped: "};

/// What a database said stands in brackets behind these.
constexpr std::array<std::string_view, 6> causes{
    "has blocked its host",      "account or password",   "does not trust Fairway's",
    "cannot parse its response", "has shut out its host", "does not understand its answer"};

std::string without_brackets(std::string text) {
    for (const std::string_view cause : causes) {
        const std::size_t at = text.find(std::string(cause) + " (");
        const std::size_t end = text.rfind("): ");
        if (at != text.npos && end != text.npos && end > at)
            text.erase(at + cause.size(), end + 1 - at - cause.size());
    }
    return text;
}

bool begins_word(std::string_view text, std::size_t at) { return at == 0 || text[at - 1] == ' '; }

/// The end of the first reason that words follow.
std::size_t end_of_reason(std::string_view text) {
    std::size_t first = text.npos;
    for (int r = 0; r <= static_cast<int>(Reason::internal); ++r) {
        const std::string_view word = to_string(static_cast<Reason>(r));
        for (std::size_t at = text.find(word); at != text.npos && at < first; at = text.find(word, at + 1)) {
            const std::string_view rest = text.substr(at + word.size());
            // "TARGET: REASON, WORDS" in a sentence; "TARGET REASON: WORDS" in evidence.
            const bool sentence = rest.starts_with(", ") && text.substr(0, at).ends_with(": ");
            if (begins_word(text, at) && (sentence || rest.starts_with(": "))) first = at + word.size();
        }
    }
    return first;
}

void cut_texts(Json& j) {
    if (j.is_string()) {
        j = for_strangers(j.get_ref<const std::string&>());
    } else if (j.is_structured()) {
        const bool said = j.is_object() && j.contains("detail") && j.contains("ok"); // by a hook
        if (said) j["detail"] = j["ok"] == true ? "succeeded" : "failed";
        for (auto& part : j) cut_texts(part);
    }
}

std::string without_unmarked_quotes(std::string_view sentence) {
    std::size_t end = end_of_reason(sentence);
    for (const std::string_view words : foreign_words)
        if (const auto at = sentence.find(words); at != sentence.npos)
            end = std::min(end, at + words.size() - 2);
    return without_brackets(std::string(sentence.substr(0, end)));
}

template<class... Texts> void redact(Texts&... texts) { ((texts = for_strangers(texts)), ...); }

/// Keeps only the last percentage in a hook's report of its progress.
void redact_progress(std::string& text) {
    if (text.empty()) return;
    const std::string_view before = std::string_view(text).substr(0, text.rfind('%') + 1);
    const std::string_view figure = before.substr(0, before.size() - !before.empty());
    const auto percent = parse_number(figure.substr(figure.find_last_not_of("0123456789.") + 1));
    text = percent && *percent <= 100 ? std::to_string(static_cast<int>(*percent)) + "%" : "in progress";
}

/// One line with unmarked text does not cost the others.
std::string lines_for_strangers(const std::string& text) {
    std::istringstream lines(without_foreign_text(text));
    std::string told;
    for (std::string line; std::getline(lines, line);)
        told += (told.empty() ? "" : "\n") + for_strangers(line);
    return told;
}

}

std::string for_strangers(std::string_view sentence) {
    return without_unmarked_quotes(without_foreign_text(sentence));
}

policies::Report for_strangers(const policies::Report& report) {
    policies::Report told = report;
    for (auto* alarms : {&told.alarms, &told.muted})
        for (auto& alarm : *alarms)
            alarm.text = OperatorMessage(for_strangers(alarm.prose()), alarm.offers).text();
    for (auto& incident : told.incidents) redact(incident.text, incident.outcome);
    for (auto& page : told.pages) {
        redact(page.text, page.outcome);
        if (!page.borrowed) continue;
        redact(page.borrowed->summary);
        page.borrowed->description = lines_for_strangers(page.borrowed->description);
    }
    for (auto& o : told.ignored) o.why = "one of its annotations is ignored"; // the reason may name files
    for (auto& m : told.members)
        if (m.last && !m.last->detail.empty()) m.last->detail = to_string(m.last->reason);
    for (auto& m : told.members)
        if (m.dispute.is_allocated())
            for (auto& failure : m.dispute.edit().failures) failure.is.detail.clear();
    if (told.cluster)
        for (auto& n : told.cluster->nodes) n.why.clear(), n.version.clear();
    for (auto& s : told.services) {
        redact(s.reason, s.automatic_off);
        if (s.stake) redact(s.stake->known, s.stake->loss);
        if (s.last_switch) redact(s.last_switch->reason);
        if (s.last_switch) redact(s.last_switch->promote_error);
        for (auto& p : s.preflights) {
            redact(p.failure);
            p.warnings.assign(p.warnings.empty() ? 0 : 1, "the output of hooks needs a token");
        }
        for (auto& e : s.endpoints) redact(e.reason);
        if (s.running) redact(s.running->reason), s.running->warnings.clear();
        if (s.running && s.running->wait) redact(s.running->wait->text);
        if (s.running) redact_progress(s.running->progress_text);
        redact_progress(s.rejoin_progress);
    }
    return told;
}

std::string json_for_strangers(const std::string& json) {
    Json j = parse_json(json);
    if (j.is_discarded()) return "null";
    cut_texts(j);
    return parts::dump(j);
}

JournalLine for_strangers(JournalLine line) {
    for (std::string* part : {&line.entry.record, &line.entry.result})
        if (!part->empty()) *part = json_for_strangers(*part);
    return line;
}

std::string event_for_strangers(const std::string& frame) {
    constexpr std::string_view data = "\ndata: ", end = "\n\n";
    const std::size_t at = frame.find(data);
    if (at == frame.npos || !frame.ends_with(end)) return frame;
    const std::size_t begin = at + data.size();
    return frame.substr(0, begin) +
           json_for_strangers(frame.substr(begin, frame.size() - begin - end.size())) + std::string(end);
}

} // namespace fairway::daemon
