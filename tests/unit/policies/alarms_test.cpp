// The table of alarms, the page that it generates, and the transitions that the book derives.
#include "policies/incidents/alarm_book.hpp"
#include "policies/report/alarm_texts.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <fstream>
#include <map>
#include <sstream>

using namespace fairway;
using namespace fairway::policies;
using namespace std::chrono_literals;

namespace {

constexpr const char* introduction = R"(# Alarms

<!-- Generated from policies/report/alarms.cpp: FAIRWAY_WRITE_ALARMS=1 policies_test -tc='docs/alarms.md*' -->

An alarm is a condition that lasts and that an operator should know of. `fairwayctl status`, the status page, the metric
`fairway_alarm` and Alertmanager show the current alarms. Alarms with one cause form an [incident](incidents.md). Each entry
quotes the usual text of its alarm, with capitals for the parts that vary.

## Beginnings and ends

The log, `fairwayctl history`, `/v1/events` and webhooks receive a transition when an alarm begins, rises in severity, or ends. Many
alarms have transitions of their own, which are listed below. Where none of these applies, the transition is `alarm-raised` or
`alarm-cleared`, and its `subject` is the id of the alarm:

    msg=alarm-raised id=212 subject=clock_wrong reason="The clock of this machine is 14 days ahead of ..."

* Fairway checks for such changes every 2 s, and whenever the alarms are read. A shorter alarm that was never read may
  have no `alarm-raised` and no `alarm-cleared`.
* If it finds the same change for more than five services, it reports one transition without a `service`. Its `evidence` lists the
  first 100 of them.
* Where a log message is listed below, the log has that message in place of `alarm-raised` or `alarm-cleared`.
* A restart or an upgrade does not report the alarms again that follow from the stored state. Nor does it repeat an `alarm-raised`
  without a service, if the alarm is `node_lost` or has no transition of its own for its end. If the new process does not detect such
  an alarm within a minute, it reports `alarm-cleared`. Other alarms are reported again when the new process detects them.
* An alarm about a datacenter under [maintenance](walkthrough.md#overrides) has the severity `info`, unless it is `partial_failure`,
  `cannot_commit`, `approval`, `stale_claim` or `another_history`.
)";

std::string edge_text(std::string_view title, const AlarmKind::Edge& edge) {
    std::string names;
    for (const Change c : edge.changes)
        names += (names.empty() ? "`" : ", `") + std::string(to_string(c)) + "`";
    if (!edge.message.empty())
        names += (names.empty() ? "log message `" : ", log message `") + std::string(edge.message) + "`";
    return names.empty() ? "" : "* " + std::string(title) + ": " + names + "\n";
}

std::string alarms_page() {
    const std::map<AlarmId, std::string> sections{{AlarmId::all_down, "Services"},
                                                  {AlarmId::no_primary, "Databases and failover"},
                                                  {AlarmId::frozen, "Planned work"},
                                                  {AlarmId::self_doubt, "This name server"},
                                                  {AlarmId::secondary_behind, "Secondary name servers"},
                                                  {AlarmId::node_lost, "The cluster"}};
    std::ostringstream page;
    page << introduction;
    for (const AlarmKind& kind : alarm_kinds()) {
        if (sections.contains(kind.id)) page << "\n## " << sections.at(kind.id) << "\n";
        page << "\n### `" << kind.name << (kind.name.ends_with('_') ? "NODE" : "") << "`\n\n"
             << kind.meaning << "\n\n* Text: \"" << usual_alarm_text(kind.name)
             << "\"\n* Severity: " << to_string(kind.severity) << "\n* Remedy: " << kind.remedy << "\n"
             << edge_text("Begins with", kind.raised) << edge_text("Ends with", kind.cleared);
    }
    return page.str();
}

constexpr Instant noon(12h);

Alarm alarm_of(AlarmId id, const std::string& service = {}, const std::string& datacenter = {}) {
    return make_alarm(id, "something is wrong", noon, service, datacenter);
}

/// One line for each transition of a review.
std::string review(AlarmBook& book, const std::vector<Alarm>& alarms, Instant now = noon) {
    std::string text;
    for (const Transition& t : book.review(alarms, now)) {
        text += text.empty() ? "" : "; ";
        text += std::string(to_string(t.change)) + " " + std::string(to_string(t.severity));
        for (const std::string& word : {t.subject, t.service, t.datacenter})
            text += word.empty() ? "" : " " + word;
    }
    return text;
}

} // namespace

TEST_CASE("docs/alarms.md is generated from the table of alarms") {
    if (std::getenv("FAIRWAY_WRITE_ALARMS")) std::ofstream(ALARMS_PAGE) << alarms_page();
    std::stringstream page;
    page << std::ifstream(ALARMS_PAGE).rdbuf();
    INFO("FAIRWAY_WRITE_ALARMS=1 policies_test -tc='docs/alarms.md*' updates the page");
    CHECK((page.str() == alarms_page()));
}

TEST_CASE("alarms: each id has its row, and each name leads back to it") {
    REQUIRE(alarm_kinds().size() == static_cast<std::size_t>(AlarmId::etcd_member) + 1);
    for (const AlarmKind& kind : alarm_kinds()) {
        CAPTURE(std::string(kind.name));
        CHECK(&alarm_kind(kind.id) == &kind);
        CHECK(find_alarm_kind(alarm_name(kind.id, kind.name.ends_with('_') ? "ns2" : "")) == &kind);
    }
    CHECK(find_alarm_kind("clock_") == nullptr);
}

TEST_CASE("alarms: every alarm is reported once when it begins, and once when it ends") {
    for (const AlarmKind& kind : alarm_kinds()) {
        AlarmBook book;
        Alarm alarm = alarm_of(kind.id);
        for (int round = 0; round < 2; ++round) {
            CHECK(review(book, {alarm}) ==
                  "alarm-raised " + std::string(to_string(kind.severity)) + " " + alarm.id);
            alarm.text += " More is known now.";
            CHECK(review(book, {alarm, alarm}) == "");
            CHECK(review(book, {}) == "alarm-cleared info " + alarm.id);
            CHECK(review(book, {}) == "");
        }
    }
}

TEST_CASE("alarms: a transition of the alarm's own counts for its service and datacenter, and only once") {
    AlarmBook book;
    const Alarm east = alarm_of(AlarmId::endpoint_unfit, "shop", "east");
    const Alarm west = alarm_of(AlarmId::endpoint_unfit, "shop", "west");
    const Alarm other = alarm_of(AlarmId::endpoint_unfit, "www", "east");
    book.note({.change = Change::endpoint_unfit, .service = "shop", .datacenter = "east"});
    CHECK(review(book, {east, west, other}) ==
          "alarm-raised warning endpoint_unfit shop west; alarm-raised warning endpoint_unfit www east");
    book.note({.change = Change::endpoint_fit, .service = "shop", .datacenter = "east"});
    CHECK(review(book, {west}) == "alarm-cleared info endpoint_unfit www east");
    CHECK(review(book, {east, west}) == "alarm-raised warning endpoint_unfit shop east");
}

TEST_CASE("alarms: the loss of one node does not hide that of another") {
    AlarmBook book;
    Alarm second = alarm_of(AlarmId::node_lost);
    Alarm third = second;
    second.subject = "ns2";
    third.subject = "ns3";
    third.text = "ns3 is unreachable.";
    book.note({.change = Change::node_lost, .subject = "ns2"});
    const auto news = book.review(std::vector{second, third}, noon);
    REQUIRE(news.size() == 1);
    CHECK(news.front().reason == third.text);
}

TEST_CASE("alarms: a rise in severity is reported, and a fall is not") {
    AlarmBook book;
    const Alarm soon = alarm_of(AlarmId::remote_certificate);
    Alarm expired = soon;
    expired.severity = Severity::critical;
    CHECK(review(book, {soon}) == "alarm-raised warning remote_certificate");
    CHECK(review(book, {expired}) == "alarm-raised critical remote_certificate");
    CHECK(review(book, {soon}) == "");
    CHECK(review(book, {expired}) == "alarm-raised critical remote_certificate");
}

TEST_CASE("alarms: the same change of 2,000 services is one transition") {
    AlarmBook book;
    std::vector<Alarm> all{alarm_of(AlarmId::load_unknown, "alone", "west")};
    for (int i = 0; i < 2000; ++i)
        all.push_back(alarm_of(AlarmId::load_unknown, "s" + std::to_string(i), "east"));
    const auto news = book.review(all, noon);
    REQUIRE(news.size() == 2);
    CHECK(news[0].service == "alone");
    CHECK(news[1].service == "");
    CHECK(news[1].reason == "s0 and 1999 other services: Something is wrong.");
    CHECK(news[1].evidence.size() == 100);
    CHECK(review(book, {all[0], all[1]}) == "alarm-cleared info load_unknown east");
    CHECK(review(book, {all[0]}) == "alarm-cleared info load_unknown s0 east");
}

TEST_CASE("alarms: a new process continues the alarms of its predecessor") {
    AlarmBook before;
    const Alarm clock = alarm_of(AlarmId::clock_wrong);
    const Alarm ended = alarm_of(AlarmId::descriptors);
    auto history = before.review(
        std::vector{clock, ended, alarm_of(AlarmId::hook_helper), alarm_of(AlarmId::node_lost)}, noon);
    history.push_back(before.update(make_alarm(AlarmId::descriptors, ""), noon).value());
    AlarmBook book;
    for (const Transition& t : history) book.inherit(t, noon);
    CHECK(review(book, {}, noon + 2s) == "");
    CHECK(review(book, {clock, ended}, noon + 30s) == "alarm-raised critical descriptors");
    CHECK(review(book, {ended}, noon + 32s) == "alarm-cleared info clock_wrong");
    CHECK(review(book, {ended}, noon + AlarmBook::redetection) == "alarm-cleared info hook_helper");
}
