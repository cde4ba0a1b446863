// The pages of one service and of one datacenter.
#include "config/counted.hpp"
#include "config/encoding.hpp"
#include "config/sentence.hpp"
#include "daemon/json/state_words.hpp"
#include "daemon/page/status.hpp"
#include "policies/incidents/incidents.hpp"

#include <algorithm>
#include <functional>
#include <span>

namespace fairway::daemon::page {

using namespace policies;

namespace {

std::string or_dash(const std::string& html) { return html.empty() ? "-" : html; }

std::string addresses(const std::vector<IpAddress>& all) {
    std::string text;
    for (const auto& a : all) text += (text.empty() ? "" : ", ") + a.to_string();
    return or_dash(text);
}

std::string fact(const char* what, const std::string& html) {
    return std::string("<div><dt>") + what + "</dt><dd>" + or_dash(html) + "</dd></div>";
}

std::string facts(const Facts& f, const ServiceReport& s) {
    std::string all = fact("Policy", escape(s.policy)) + fact("Active", link("datacenter", s.active)) +
                      fact("Preferred", link("datacenter", s.preferred)) +
                      fact("TTL", std::to_string(s.ttl) + " s") +
                      fact("Datacenter failures tolerated",
                           std::to_string(s.survives) + " (normally " + std::to_string(s.designed) + ")") +
                      fact("Answer last changed", ago(f.report.at.wall_at(s.since), f.report.at.wall));
    if (!s.team.empty()) all += fact("Team", escape(s.team));
    if (s.followed)
        all += fact("Primary database",
                    link("datacenter", s.followed->datacenter) +
                        (s.followed->epoch ? ", epoch " + std::to_string(*s.followed->epoch) : ""));
    if (s.running)
        all += fact("Switch", link("datacenter", s.running->from) + " → " +
                                  link("datacenter", s.running->to) + ", " + escape(step_text(*s.running)));
    if (s.running && !fence_text(*s.running).empty())
        all += fact("Fence", escape(as_sentence(fence_text(*s.running))));
    if (!s.missed.empty()) all += fact("Objectives not met", escape(s.missed));
    if (s.runs_runbook)
        all += fact(
            "Automatic failover",
            s.automatic_off.empty()
                ? "Ready"
                : escape(as_sentence((s.approval_required ? "off: " : "not ready: ") + s.automatic_off)));
    for (const policies::PreflightReport& p : s.preflights)
        for (const std::string& warning : p.warnings)
            all += fact("Preflight warning", escape(as_sentence(warning)));
    if (mood_of(s) != Mood::good)
        all += fact("Reason for the answer", escape(as_sentence(s.reason))); // else on top
    return section("facts", "Current state", "<dl class=\"facts\">" + all + "</dl>");
}

/// What is wrong with it, the worst first. What waits for a person is told above, with its stake.
std::string alarms(const Facts& f, const ServiceReport& s) {
    std::vector<const policies::Alarm*> all;
    for (const auto* list : {&f.report.alarms, &f.report.muted})
        for (const policies::Alarm& a : *list)
            if (a.service == s.name && a.id != "approval") all.push_back(&a);
    std::ranges::stable_sort(all, std::greater<>(),
                             [](const policies::Alarm* a) { return std::pair(!a->planned, a->severity); });
    std::string items;
    for (const policies::Alarm* a : all)
        items += "<li class=\"" + std::string(a->planned ? "info" : to_string(a->severity)) + "\">" +
                 escape(as_sentence(a->prose())) + offers(a->offers) + " <small>" + alarm_link(*a) + ", " +
                 since(f.report.at.wall_at(a->since), f.report.at.wall) + "</small></li>";
    return "<div id=\"alarms\" data-live>" + decision(f, s) +
           (items.empty() ? "" : "<ul class=\"alarms\" aria-label=\"Alarms\">" + items + "</ul>") + "</div>";
}

std::string endpoint_badge(const EndpointReport& e) {
    const std::string id = endpoint_state(e);
    return state(mood_of(e), id == "fit" && e.degraded ? "degraded" : site_state(id));
}

std::string tier(Readiness r) {
    return state(r == Readiness::ready     ? Mood::good
                 : r == Readiness::unready ? Mood::bad
                                           : Mood::idle,
                 r == Readiness::ready     ? "healthy"
                 : r == Readiness::unready ? "unhealthy"
                                           : "no verdict yet");
}

/// A second primary is wrong, however well its checks pass.
std::string role(const EndpointReport& e) {
    if (!e.role) return "-";
    return (e.second_primary           ? state(Mood::bad, "second primary")
            : e.replaced               ? "old primary"
            : *e.role == Role::primary ? "primary"
                                       : "standby") +
           (e.epoch ? "<small>epoch " + std::to_string(*e.epoch) + "</small>" : "");
}

std::string sites(const Facts& f, const ServiceReport& s) {
    Table t{"Datacenters of " + s.name,
            {"Datacenter", "State", "Share", "Observed", "Application", "Database", "Role", "Lag",
             "Addresses", "Reason"},
            {}};
    for (const auto& e : s.endpoints)
        t.rows.push_back(
            {link("datacenter", e.datacenter),
             endpoint_badge(e) + "<small>" + ago(f.report.at.wall_at(e.since), f.report.at.wall) + "</small>",
             share(e.share),
             e.observed_share
                 ? percents(*e.observed_share) + "<small>" + counted(e.answers, "answer") + "</small>"
                 : "no queries",
             tier(e.application), s.has_database ? tier(e.stateful) : "", role(e),
             e.lag ? brief(*e.lag) : "-",
             addresses(e.addresses) + (e.source.empty() ? "" : "<small>" + escape(e.source) + "</small>"),
             "<span class=\"why\">" + escape(as_sentence(e.reason)) + "</span>"});
    return section("sites", "Datacenters", t.to_string("This service has no endpoints."));
}

/// One address may be looked at for several services, each by a name of its own.
std::string whose(const MemberReport& m) {
    if (m.services.empty()) return "";
    const std::size_t more = m.services.size() - 1;
    return "<small>of " + link("service", m.services.front()) +
           (more == 0 ? "" : " and " + std::to_string(more) + " more") + "</small>";
}

std::string check_health(const MemberReport& m) {
    const bool unmet = !m.held && m.verdict == Readiness::ready && m.requirements == Readiness::unready;
    return unmet ? "requirements not met" : site_state(member_state(m));
}

std::vector<std::string> check_row(const Facts& f, const MemberReport& m) {
    std::string last = "not probed yet", took = "-";
    if (m.last) {
        const std::string reason(to_string(m.last->reason));
        const bool more =
            !m.last->detail.empty() && m.last->detail != reason; // strangers read the reason alone
        last = m.last->outcome == Outcome::pass ? "passed" : escape(in_words(m.last->reason));
        if (more) last += ": " + escape(m.last->detail);
        if (const auto known = m.last->facts->to_string(); !known.empty())
            last += "<small>" + escape(known) + "</small>";
        took = brief(m.last->ended - m.last->begun);
    }
    return {escape(m.target) + "<small class=\"note\"> " + escape(m.check) + " (" + escape(m.kind) +
                ")</small>" + whose(m),
            link("datacenter", m.datacenter),
            state(mood_of(m), check_health(m)) + "<small>" +
                ago(f.report.at.wall_at(m.since), f.report.at.wall) + "</small>",
            took, "<span class=\"why\">" + last + "</span>"};
}

template<class Is> std::string checks(const Facts& f, const std::string& of, Is is) {
    Table t{"Checks of " + of, {"Target", "Datacenter", "State", "Latency", "Last result"}, {}};
    constexpr std::size_t most = 100; // the page stays small when a large datacenter dies
    std::vector<const MemberReport*> found;
    for (const auto& m : f.report.members)
        if (is(m)) found.push_back(&m);
    std::ranges::stable_sort(found, {}, [](const MemberReport* m) { return mood_of(*m) == Mood::good; });
    for (std::size_t i = 0; i < std::min(most, found.size()); ++i) t.rows.push_back(check_row(f, *found[i]));
    const std::string more = note_of_more(found.size(), most, "fairwayctl status --members");
    return section("checks", "Checks", t.to_string("No checks are configured.") + more);
}

std::string explanation(const Explanation& e) {
    std::string answers;
    for (const auto& o : e.answer)
        answers += "<li>" + percents(o.probability) + " " + link("datacenter", o.datacenter) + ": " +
                   (o.cname ? "CNAME " + escape(o.cname->to_string()) : addresses(o.addresses)) + "</li>";
    Table t{"Why " + e.client + " gets this answer", {"Stage", "Datacenter", "Verdict", "Reason"}, {}};
    for (const auto& l : e.lines)
        t.rows.push_back({escape(l.stage), or_dash(escape(l.subject)),
                          state(l.verdict == "chosen"    ? Mood::good
                                : l.verdict == "dropped" ? Mood::warn
                                                         : Mood::idle,
                                l.verdict),
                          "<span class=\"why\">" + escape(l.reason) + "</span>"});
    return "<p>Answer for <strong>" + escape(e.client) + "</strong>, with a TTL of " + std::to_string(e.ttl) +
           " s:</p><ul>" + (answers.empty() ? "<li>no address</li>" : answers) + "</ul>" + t.to_string("");
}

/// Only the result is live, so that what is being typed stays.
std::string explain(const ServiceReport& s, const Explained& e) {
    std::string told;
    if (!e.problem.empty()) told = "<p role=\"alert\">" + escape(e.problem) + "</p>";
    else if (e.explanation) told = explanation(*e.explanation);
    return "<section aria-labelledby=\"explain-title\"><h2 id=\"explain-title\">Explain the answer for a "
           "client</h2>"
           "<form method=\"get\" action=\"#explain-title\" autocomplete=\"off\"><label>Client address<input "
           "name=\"client\" inputmode=\"text\" "
           "autocomplete=\"off\" spellcheck=\"false\" placeholder=\"192.0.2.1\" required value=\"" +
           escape(e.typed) + "\"></label><button>Explain " + escape(s.name) +
           R"(</button></form><div id="explanation" data-live>)" + told + "</div></section>\n";
}

}

std::string service(const Facts& f, const ServiceReport& s, const std::set<MemberId>& members,
                    const Explained& explained) {
    const bool well = mood_of(s) == Mood::good || !s.state_since;
    const std::string begun =
        well ? "" : " <small>" + since(f.report.at.wall_at(*s.state_since), f.report.at.wall) + "</small>";
    return frame(f, s.name,
                 "<div id=\"title\" data-live><h1>" + escape(s.name) + " " +
                     state(mood_of(s), state_word(s)) + begun + "</h1><p class=\"lead\">" +
                     (mood_of(s) == Mood::good ? escape(as_sentence(s.reason)) : why(f, s)) + "</p></div>" +
                     alarms(f, s) + facts(f, s) + sites(f, s) +
                     graph(f, "/service/" + percent_encode(s.name), {{"client", explained.typed}}) +
                     checks(f, s.name, [&](const MemberReport& m) { return members.contains(m.id); }) +
                     explain(s, explained) + recent_events(f, s.name));
}

std::string datacenter(const Facts& f, const std::string& name) {
    std::vector<std::pair<const ServiceReport*, const EndpointReport*>> here;
    for (const auto& s : f.report.services)
        for (const auto& e : s.endpoints)
            if (e.datacenter == name) here.emplace_back(&s, &e);
    std::ranges::stable_sort(here, std::greater<>(), [](const auto& one) { return mood_of(*one.second); });
    Table t{"Services in " + name, {"Service", "State here", "Share", "Role", "Overall state", "Reason"}, {}};
    for (const auto& [s, e] : std::span(here).first(std::min(here.size(), Listing::size)))
        t.rows.push_back({link("service", s->name),
                          endpoint_badge(*e) + "<small>" +
                              ago(f.report.at.wall_at(e->since), f.report.at.wall) + "</small>",
                          share(e->share),
                          s->active == name      ? "active"
                          : s->preferred == name ? "preferred"
                                                 : "-",
                          state(mood_of(*s), state_word(*s)),
                          "<span class=\"why\">" + escape(as_sentence(e->reason)) + "</span>"});
    const auto fit = std::ranges::count_if(here, [](const auto& one) { return one.second->fit; });
    const SiteState is = state_of(f, name);
    const std::string more = here.size() > Listing::size
                                 ? "<p><a href=\"/?site=" + percent_encode(name) + "#services\">All " +
                                       std::to_string(here.size()) + " services in this datacenter</a></p>"
                                 : "";
    return frame(f, name,
                 "<div id=\"title\" data-live><h1>" + escape(name) + " " + state(is.mood, is.words) +
                     "</h1><p class=\"lead\">" + "Eligible here: " + std::to_string(fit) + " of " +
                     counted(here.size(), "service") + "</p></div>" +
                     graph(f, "/datacenter/" + percent_encode(name), {}, name) +
                     section("services", "Services", t.to_string("No service has an endpoint here.") + more) +
                     checks(f, name, [&](const MemberReport& m) { return m.datacenter == name; }) +
                     recent_events(f, "", name));
}

} // namespace fairway::daemon::page
