#include "daemon/report/journal_gaps.hpp"

#include "daemon/json/evidence.hpp"
#include "daemon/json/value.hpp"

#include <map>

namespace fairway::daemon {

namespace {

/// The first gap of one kind that overlaps the period.
struct FirstGap {
    WallTime since, until;
    std::string text{};
    bool more = false;

    /// `ended` is unset for a gap that continues.
    void add(WallTime began, std::optional<WallTime> ended) {
        if (began > until || ended.value_or(WallTime::max()) < since) return;
        more = !text.empty();
        if (!more)
            text =
                (ended ? "from " : "since ") + to_string(began) + (ended ? " to " + to_string(*ended) : "");
    }
};

std::string what_of(policies::Change change) { return std::string(to_string(change)); }

} // namespace

std::vector<std::string> journal_gaps(JournalReader& journal, WallTime since, WallTime until,
                                      std::optional<WallTime> unwritten_since) {
    using policies::Change;
    FirstGap stopped{since, until}, cut_off{since, until}, unwritten{since, until};
    std::multimap<WallTime, bool> contact; // whether the node is cut off from then on
    journal.scan({.kind = JournalEntry::Kind::evidence, .what = daemon_evidence},
                 [&](const JournalLine& line) {
                     const DaemonEvent e = stored_daemon_event(line.entry);
                     contact.emplace(line.entry.at, false);
                     if (e.started && e.last_alive && e.previous != "upgrade")
                         stopped.add(*e.last_alive, line.entry.at);
                 });
    for (const Change change : {Change::cut_off, Change::cut_off_over})
        journal.scan({.what = what_of(change)}, [&](const JournalLine& line) {
            contact.emplace(line.entry.at, change == Change::cut_off);
        });
    for (auto at = contact.begin(); at != contact.end(); ++at)
        if (const auto next = std::next(at); at->second)
            cut_off.add(at->first, next == contact.end() ? std::nullopt : std::optional(next->first));
    journal.scan({.since = since, .what = what_of(Change::store_recovered)}, [&](const JournalLine& line) {
        const JsonValue record = JsonValue::parse(line.entry.record).value_or(JsonValue());
        const auto began = parse_time(record.text("fault"));
        if (began && record.text("subject") == journal_part) unwritten.add(*began, line.entry.at);
    });
    if (unwritten_since) unwritten.add(*unwritten_since, std::nullopt);

    std::vector<std::string> notes;
    for (const auto& [gap, what] : {std::pair(&stopped, "This name server did not run "),
                                    std::pair(&cut_off, "This name server was cut off from its cluster "),
                                    std::pair(&unwritten, "The journal could not be written ")})
        if (!gap->text.empty())
            notes.push_back(what + gap->text + (gap->more ? " and later" : "") +
                            ", so this report is incomplete.");
    return notes;
}

} // namespace fairway::daemon
