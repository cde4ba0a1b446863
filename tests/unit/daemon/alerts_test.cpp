// Alarms to Alertmanager, transitions to webhooks: what is said, how often, and what happens when nobody
// listens.
#include "daemon/alerts/alarm_ledger.hpp"
#include "daemon/alerts/alerts.hpp"
#include "daemon/base/clock.hpp"
#include "daemon/base/sockets.hpp"
#include "daemon/http/server.hpp"
#include "daemon/json/value.hpp"
#include "policies/report/alarms.hpp"
#include "probes/uv_loop.hpp"

#include <doctest/doctest.h>

#include <condition_variable>

using namespace fairway;
using namespace fairway::daemon;
using namespace fairway::policies;

namespace {

using Messages = std::vector<JsonValue>;

policies::Alarm an_alarm(std::string id, std::string service = "shop.test") {
    return {std::move(id), Severity::critical, std::move(service), "", "its words", Instant(1h)};
}
const Now noon{Instant(2h), WallTime(std::chrono::hours(500'000))};

JsonValue parsed(const std::string& text) { return JsonValue::parse(text).value(); }

/// Somebody who is told, and says what the test wants.
struct Listener {
    std::mutex mutex;
    std::condition_variable heard;
    std::vector<HttpRequest> requests, taken;
    int status = 200;
    std::string body = "{}";
    bool endless = false; ///< its answers
    Descriptor listening = listen_tcp(SocketAddress::parse("127.0.0.1:0").value());
    std::string host = bound_address(listening).to_string();
    HttpServer server{std::move(listening), [this](const HttpRequest& r) {
                          const std::lock_guard hold(mutex);
                          requests.push_back(r);
                          if (status < 300) taken.push_back(r);
                          heard.notify_all();
                          HttpResponse answer{status, body};
                          if (endless) answer.more = [] { return std::string(4096, 'x'); };
                          return answer;
                      }};

    void say(int s) {
        const std::lock_guard hold(mutex);
        status = s;
    }
    void respond(std::string text) {
        const std::lock_guard hold(mutex);
        body = std::move(text);
    }
    /// Waits until it has accepted a message that contains `text`.
    bool gets(const std::string& text, Duration within = 20s) {
        std::unique_lock hold(mutex);
        return heard.wait_for(hold, within, [&] {
            return std::ranges::any_of(taken, [&](const HttpRequest& r) { return r.body.find(text) != r.body.npos; });
        });
    }
    /// Waits until transition `id` was taken.
    std::vector<HttpRequest> until_taken(const std::string& id) {
        std::unique_lock hold(mutex);
        CHECK(heard.wait_for(hold, 20s, [&] {
            return !taken.empty() && taken.back().body.find("{\"id\":" + id + "}") != std::string::npos;
        }));
        return taken;
    }
    /// Waits until `n` requests have come.
    std::vector<HttpRequest> after(std::size_t n) {
        std::unique_lock hold(mutex);
        CHECK(heard.wait_for(hold, 20s, [&] { return requests.size() >= n; }));
        return requests;
    }
};

/// A control thread with some alarms, and the alerts that tell of them.
struct World {
    probes::UvLoop loop;
    ControlThread control_thread{loop};
    std::vector<policies::Alarm> alarms; // the control thread's
    std::vector<IncidentPage> pages;     // likewise
    NewestReport reports{control_thread,
                         [this](const Report&) {
                             Report r;
                             r.at = clock_now();
                             r.alarms = alarms;
                             r.pages = pages;
                             return r;
                         },
                         clock_now};
    Log log;
    client::Client http_client{loop};
    Alerts alerts{http_client, reports, log};
    std::thread thread{[this] { loop.run(); }};
    ~World() {
        control_thread.close();
        loop.stop();
        thread.join();
    }

    void raise(std::vector<policies::Alarm> now) {
        for (policies::Alarm& a : now) a.since = clock_now().mono; // which may be less than the hour of an_alarm()
        control_thread.ask([&] { return alarms = std::move(now), reports.changed(), true; }, 5s);
    }
    void page(std::chrono::seconds age, unsigned revision = 1) {
        const IncidentPage p{.uid = "1", .group = "site-east", .revision = revision, .since = clock_now().wall - age, .instance = "prod", .shared = true};
        control_thread.ask([&] { return pages = {p}, reports.changed(), true; }, 5s);
    }
    void happen(std::uint64_t id) {
        alerts.happened(id, std::make_shared<const std::string>("{\"id\":" + std::to_string(id) + "}"));
    }
    NotificationCounts counts() const { return alerts.counts().at(0); }
};

/// The numbers of the transitions in all messages that were taken.
std::vector<std::string> told(const std::vector<HttpRequest>& requests) {
    std::vector<std::string> ids;
    for (const auto& r : requests) {
        CHECK_FALSE(parsed(r.body).at("incidents").is_null());
        for (const auto& t : parsed(r.body).at("transitions").items()) ids.push_back(t.text("id"));
    }
    return ids;
}

}

TEST_CASE("an alarm is told with its labels, again while it lasts, and once more when it has ended") {
    AlarmLedger ledger("ns1");
    const std::vector<policies::Alarm> alarms{an_alarm("no_primary")};
    CHECK(ledger.update(alarms, noon));
    CHECK_FALSE(ledger.update(alarms, noon));
    const auto first = parsed(ledger.messages(noon, 4min).at(0)).items().at(0);
    CHECK(first.at("labels").text("alertname") == "FairwayNoPrimary");
    CHECK(first.at("labels").text("severity") == "critical");
    CHECK(first.at("labels").text("service") == "shop.test");
    CHECK(first.at("labels").text("instance") == "ns1");
    CHECK(first.at("labels").at("datacenter").is_null());
    CHECK(first.at("annotations").text("summary") == "its words");
    CHECK(first.text("startsAt") == to_string(noon.wall - 1h));
    CHECK(first.text("endsAt") == to_string(noon.wall + 4min));
    ledger.heard();
    const Now later{noon.mono + 1min, noon.wall + 1min};
    CHECK(parsed(ledger.messages(later, 4min).at(0)).items().at(0).text("endsAt") ==
          to_string(noon.wall + 5min));
    CHECK(ledger.update({}, later));
    for (int unheard = 0; unheard < 3; ++unheard)
        CHECK(parsed(ledger.messages({later.mono + 1h, later.wall + 1h}, 4min).at(0))
                  .items()
                  .at(0)
                  .text("endsAt") == to_string(later.wall));
    ledger.heard();
    CHECK(ledger.empty());
}

TEST_CASE("an alarm that becomes graver ends as what it was; one that returns begins anew") {
    AlarmLedger ledger("ns1");
    policies::Alarm a = an_alarm("no_primary");
    a.severity = Severity::warning;
    ledger.update(std::span(&a, 1), noon);
    a.severity = Severity::critical;
    ledger.update(std::span(&a, 1), noon);
    CHECK(parsed(ledger.messages({noon.mono + 1s, noon.wall + 1s}, 4min).at(0)).items().size() == 2);
    ledger.heard();
    CHECK(parsed(ledger.messages({noon.mono + 1s, noon.wall + 1s}, 4min).at(0)).items().size() == 1);
    ledger.update({}, noon);
    a.since = Instant(90min);
    CHECK(ledger.update(std::span(&a, 1), noon));
    CHECK(parsed(ledger.messages(noon, 4min).at(0)).items().at(0).text("startsAt") ==
          to_string(noon.wall - 30min));
}

TEST_CASE("an alarm never ends before it begins, however the clock is set meanwhile") {
    for (const Duration set : {-1h, 1h, -24h * 365}) {
        AlarmLedger ledger("ns1");
        const policies::Alarm a{.id = "all_down", .since = noon.mono};
        ledger.update(std::span(&a, 1), noon);
        const Now after{noon.mono + 10s,
                        noon.wall + 10s + std::chrono::duration_cast<std::chrono::milliseconds>(set)};
        ledger.update({}, after);
        const auto told = parsed(ledger.messages(after, 4min).at(0)).items().at(0);
        CHECK(told.text("startsAt") == to_string(after.wall - 10s));
        CHECK(told.text("endsAt") == to_string(after.wall));
    }
}

TEST_CASE("many alarms are several messages, and ended ones that nobody hears of are bounded") {
    AlarmLedger ledger("ns1");
    std::vector<policies::Alarm> many;
    for (int i = 0; i < 600; ++i) many.push_back(an_alarm("endpoint_unfit", std::to_string(i) + ".test"));
    ledger.update(many, noon);
    CHECK(ledger.messages(noon, 4min).size() == 3);
    for (int round = 0; round < 20; ++round) {
        for (auto& a : many) a.service += "x";
        ledger.update(many, noon);
    }
    std::size_t all = 0;
    for (const auto& m : ledger.messages(noon, 4min)) all += parsed(m).items().size();
    CHECK(all == AlarmLedger::most_ended + many.size());
}

TEST_CASE("Alertmanager is told when an alarm begins and when it ends") {
    Listener am;
    World w;
    w.alerts.configure({.alertmanagers = {{"http://" + am.host + "/prefix/", "", ""}}}, "ns1");
    w.raise({an_alarm("all_down")});
    w.happen(1);
    const auto begun = am.after(1);
    CHECK(begun[0].path == "/prefix/api/v2/alerts");
    CHECK(begun[0].method == "POST");
    w.raise({});
    w.happen(2);
    const auto ended = am.after(2);
    const auto alert = parsed(ended[1].body).items().at(0);
    CHECK(alert.at("labels").text("alertname") == "FairwayAllDown");
    CHECK(alert.text("endsAt") <= to_string(clock_now().wall));
}

TEST_CASE("a message that is refused stops neither the others nor news") {
    Listener am;
    am.say(400);
    World w;
    w.alerts.configure({.alertmanagers = {{"http://" + am.host, "", ""}}}, "ns1");
    std::vector<policies::Alarm> many;
    for (int i = 0; i < 600; ++i) many.push_back(an_alarm("endpoint_unfit", std::to_string(i) + ".test"));
    w.raise(many);
    w.happen(1);
    am.after(3); // all messages, though the first was refused
    std::size_t heard = 3;
    for (std::uint64_t id = 2; id <= 9; ++id) { // the pauses of failures would grow beyond the wait of after()
        w.raise({an_alarm("all_down", std::to_string(id) + ".test")});
        w.happen(id);
        heard = am.after(heard + 1).size();
    }
    CHECK(w.counts().failed >= 3);
}

TEST_CASE("a webhook is told of each transition once and in order, through failures too") {
    Listener hook;
    hook.say(500);
    World w;
    w.alerts.configure({.webhooks = {{"http://" + hook.host + "/secret", "", ""}}}, "ns1");
    w.happen(1);
    hook.after(1);
    for (std::uint64_t id = 2; id <= 250; ++id) w.happen(id);
    hook.say(204);
    const auto taken = hook.until_taken("250");
    const auto refused = hook.after(1).front();
    CHECK(taken[0].body == refused.body);
    CHECK(refused.headers.at("idempotency-key") == "\"ns1-1-1\"");
    CHECK(taken[0].headers.at("idempotency-key") == refused.headers.at("idempotency-key"));
    const auto ids = told(taken);
    REQUIRE(ids.size() == 250);
    for (std::size_t i = 0; i < ids.size(); ++i) CHECK(ids[i] == std::to_string(i + 1));
    CHECK(taken.size() < 10); // many go together
    CHECK(w.counts().failed >= 1);
    CHECK(w.counts().dropped == 0);
    CHECK(w.counts().host == hook.host); // and nothing of its path
}

TEST_CASE("who answers without end has heard the message, and is not listened to for ever") {
    Listener hook;
    hook.endless = true;
    World w;
    w.alerts.configure({.webhooks = {{"http://" + hook.host, "", ""}}}, "ns1");
    for (std::uint64_t id = 1; id <= 2; ++id) { // the second goes out once the first is answered
        w.happen(id);
        hook.until_taken(std::to_string(id));
    }
    CHECK(w.counts().failed == 0);
}

TEST_CASE("nobody listens: transitions are accepted, and a reload ends the deliveries") {
    Descriptor deaf = listen_tcp(SocketAddress::parse("127.0.0.1:0").value()); // the kernel connects, nobody answers
    const std::string url = "http://" + bound_address(deaf).to_string();
    World w;
    w.alerts.configure({.webhooks = {{url, "", ""}}}, "ns1");
    for (std::uint64_t id = 1; id <= 30'000; ++id) w.happen(id);
    // A caller that waited for deliveries would be here only after one was given up, which takes two minutes.
    CHECK(w.counts().dropped == 0);
    CHECK(w.counts().sent == 0);
    Listener hook;
    w.alerts.configure({.webhooks = {{"http://" + hook.host, "", ""}}}, "ns1");
    w.happen(30'001);
    CHECK(told(hook.until_taken("30001")) == std::vector<std::string>{"30001"});
    CHECK(w.counts().dropped >= 30'000);
}

TEST_CASE("a queued message survives a reload, and goes to the next process") {
    Listener hook;
    hook.say(500);
    const std::string url = "http://" + hook.host;
    World w;
    w.alerts.configure({.webhooks = {{url, "", ""}}}, "ns1");
    w.happen(1);
    hook.after(1);
    w.alerts.configure({.webhooks = {{url, "", "/dev/null"}}, .repeat = 30s}, "ns1");
    w.happen(2);
    World next;
    next.alerts.configure({.webhooks = {{url, "", ""}}}, "ns1");
    const auto unsent = w.alerts.hand_over();
    CHECK(unsent.size() == 2);
    CHECK(w.counts().dropped == 0);
    for (const auto& message : unsent) next.alerts.inherit(parsed(json_object(message)));
    hook.say(200);
    CHECK(told(hook.until_taken("2")).back() == "2");
}

TEST_CASE("the end of a page says that it is over, unless a revision replaces it") {
    const auto page = [](const char* revision) {
        return Alert{{{"alertname", "FairwayIncident"}, {"page", "site-east"}, {"incident_uid", "u"}, {"revision", revision}},
                     {{"summary", "east is down."}}};
    };
    const auto last_summary = [](const AlarmLedger& ledger) {
        return parsed(ledger.messages(noon, 4min).at(0)).items().back().at("annotations").text("summary");
    };
    AlarmLedger ledger("ns1");
    ledger.update({}, noon, {page("1")});
    ledger.heard();
    ledger.update({}, noon, {page("2")});
    CHECK(last_summary(ledger) == "east is down.");
    ledger.heard();
    ledger.update({}, noon);
    CHECK(last_summary(ledger) == "This is over. The page was: east is down.");
    const std::vector abstention{policies::make_alarm(policies::AlarmId::abstains, "ns1 abstains", noon.mono)};
    ledger.update(abstention, noon, {page("3")});
    ledger.heard();
    ledger.update(abstention, noon);
    CHECK(ledger.messages(noon, 4min).at(0).find("ns1 still abstains. The page was") != std::string::npos);
}

TEST_CASE("alerts: a replaced page that one Alertmanager has is given to the others too") {
    using Delivery = IncidentPage::Delivery;
    const auto accepted = std::make_shared<AlarmLedger::AcceptedPages::element_type>();
    AlarmLedger near("ns3", accepted), far("ns3", accepted);
    const auto page = [](Delivery delivery, const std::string& summary) {
        const Alert::Fields labels{{"alertname", "FairwayIncident"}, {"page", "site-north"}, {"incident_uid", "1"}};
        return std::vector<Alert>{{labels, {{"summary", summary}}, noon.mono, delivery}};
    };
    far.update({}, noon, page(Delivery::if_delivered, "north is down."));
    CHECK(far.messages(noon, 4min).empty());
    near.update({}, noon, page(Delivery::always, "north is down."));
    near.heard();
    far.update({}, noon, page(Delivery::if_delivered, "north is recovering."));
    CHECK(far.messages(noon, 4min).size() == 1);
    far.heard();
    far.update({}, noon);
    CHECK(far.messages(noon, 4min).at(0).find("This is over. The page was: north is down.") != std::string::npos);
    CHECK(accepted->empty());
}

TEST_CASE("alerts: the page of a cluster waits until Alertmanager's gossip has settled") {
    Listener am;
    am.respond(R"({"cluster": {"status": "settling"}})");
    World w;
    w.page(0s);
    w.alerts.configure({.alertmanagers = {{"http://" + am.host, "", ""}}}, "ns1");
    for (const HttpRequest& r : am.after(2)) CHECK(r.path == "/api/v2/status");
    am.respond(R"({"cluster": {"status": "ready"}})");
    CHECK(am.gets("site-east"));
}

TEST_CASE("alerts: an Alertmanager that has missed a page gets it when the one that has it fails") {
    Listener holder, returned;
    holder.respond(R"([{"labels": {"page": "site-east"}}])");
    returned.respond("[]");
    World w;
    w.raise({an_alarm("all_down")});
    w.alerts.configure({.alertmanagers = {{"http://" + holder.host, "", ""}, {"http://" + returned.host, "", ""}}}, "ns1");
    REQUIRE(returned.gets("FairwayAllDown"));
    w.page(1min);
    w.raise({an_alarm("no_primary")});
    w.happen(1);
    CHECK(holder.gets("site-east"));
    CHECK(returned.gets("FairwayNoPrimary"));
    CHECK_FALSE(returned.gets("site-east", 0s));
    holder.say(503);
    w.happen(2);
    CHECK(returned.gets("site-east", 60s));
}

TEST_CASE("alerts: an Alertmanager that has lost a page does not get only the end of its old revision") {
    Listener holder, rebooted;
    holder.respond(R"([{"labels": {"page": "site-east"}}])");
    rebooted.respond(R"([{"labels": {"page": "site-east"}}])");
    World w;
    w.page(1min);
    w.alerts.configure({.alertmanagers = {{"http://" + rebooted.host, "", ""}, {"http://" + holder.host, "", ""}}}, "ns1");
    REQUIRE(holder.gets("site-east"));
    REQUIRE(rebooted.gets("site-east"));
    rebooted.say(503);
    const std::size_t before = rebooted.after(0).size();
    w.happen(1);
    rebooted.after(before + 1);
    w.page(1min, 2);
    w.raise({an_alarm("no_primary")});
    w.happen(2);
    REQUIRE(holder.gets("FairwayNoPrimary"));
    // It returns in the pause after a failed message, and not between the requests of one attempt.
    for (std::size_t n = before + 1; n < before + 8; ++n)
        if (rebooted.after(n).back().body.find("FairwayNoPrimary") != std::string::npos) break;
    rebooted.respond("[]");
    rebooted.say(200);
    REQUIRE(rebooted.gets("FairwayNoPrimary"));
    CHECK(rebooted.after(0).back().body.find("site-east") == std::string::npos);
}
