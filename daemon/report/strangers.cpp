#include "daemon/report/strangers.hpp"

#include "config/comparison.hpp"
#include "daemon/json/parts.hpp"

namespace fairway::daemon {

using parts::Json;

namespace {

void cut_texts(Json& j) {
    if (j.is_string()) {
        j = for_strangers(j.get_ref<const std::string&>());
    } else if (j.is_structured()) {
        const bool said = j.is_object() && j.contains("detail") && j.contains("ok"); // by a hook
        if (said) j["detail"] = j["ok"] == true ? "succeeded" : "failed";
        for (auto& part : j) cut_texts(part);
    }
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

}

std::string for_strangers(std::string_view sentence) { return without_foreign_text(sentence); }

policies::Report for_strangers(const policies::Report& report) {
    policies::Report told = report;
    for (auto* alarms : {&told.alarms, &told.muted})
        for (auto& alarm : *alarms)
            alarm.text = OperatorMessage(for_strangers(alarm.prose()), alarm.offers).text();
    for (auto& incident : told.incidents) redact(incident.text, incident.outcome);
    for (auto& page : told.pages) {
        redact(page.text, page.outcome);
        if (!page.borrowed) continue;
        redact(page.borrowed->summary, page.borrowed->description);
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
        if (s.running) redact(s.running->origin.reason), s.running->warnings.clear();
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
