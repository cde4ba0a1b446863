// The services of the overview: their filters, order and pages, and the reason for the state of each.
#include "config/sentence.hpp"
#include "config/text.hpp"
#include "daemon/json/state_words.hpp"
#include "daemon/page/service_groups.hpp"
#include "daemon/page/status.hpp"
#include "policies/incidents/incidents.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace fairway::daemon::page {

using namespace policies;

namespace {

struct Filter {
    std::string_view word, title;
    bool (*has)(const ServiceReport&);
};

constexpr std::array<Filter, 5> filters{
    {{"waiting", "Needs approval", waits_for_approval},
     {"down", "Down",
      [](const ServiceReport& s) { return s.impact != Impact::served && !waits_for_approval(s); }},
     {"wrong", "Any problem", [](const ServiceReport& s) { return mood_of(s) != Mood::good; }},
     {"single", "No redundancy", lacks_redundancy},
     {"well", "No problem", [](const ServiceReport& s) { return mood_of(s) == Mood::good; }}}};

/// A final dot marks the end of the name, or of one of its labels.
bool has_in_name(const ServiceReport& s, const std::string& typed) {
    const std::string_view part = trimmed(typed);
    if (part.empty()) return true;
    const std::string title = lower_case(s.name), absolute = title.substr(0, title.find(' ')) + ".";
    const std::string wanted = lower_case(part);
    return title.find(wanted) != std::string::npos || absolute.find(wanted) != std::string::npos;
}

bool is_asked_for(const ServiceReport& s, const Listing& l) {
    const auto filter = std::ranges::find(filters, l.state, &Filter::word);
    const auto group = std::ranges::find(attention_groups, l.state, &AttentionGroup::id);
    if (group != attention_groups.end() && group->attention != attention_of(s)) return false;
    return has_in_name(s, l.find) && (filter == filters.end() || filter->has(s)) &&
           (l.site.empty() ||
            std::ranges::find(s.endpoints, l.site, &EndpointReport::datacenter) != s.endpoints.end()) &&
           (l.tag.empty() || std::ranges::find(s.tags, l.tag) != s.tags.end()) &&
           (l.policy.empty() || s.policy == l.policy);
}

/// The worst first, then by name.
std::vector<const ServiceReport*> listed(const Report& r, const Listing& l) {
    std::vector<const ServiceReport*> all;
    for (const auto& s : r.services)
        if (is_asked_for(s, l)) all.push_back(&s);
    const auto weight = [](const ServiceReport* s) {
        return std::tuple(attention_of(*s), !waits_for_approval(*s), std::string_view(s->name));
    };
    std::ranges::sort(all, {}, weight);
    return all;
}

// ---- the filters

std::string search(const Facts& f, const Listing& l) {
    constexpr std::size_t at_a_glance = 8;
    if (f.report.services.size() <= at_a_glance && !l.asks()) return "";
    std::set<std::string> sites, tags, policies;
    for (const ServiceReport& s : f.report.services) {
        for (const EndpointReport& e : s.endpoints) sites.insert(e.datacenter);
        tags.insert(s.tags.begin(), s.tags.end());
        policies.insert(s.policy);
    }
    std::string states = option("", "any", l.state);
    for (const AttentionGroup& group : attention_groups) states += option(group.id, group.title, l.state);
    for (const Filter& one : filters) states += option(one.word, one.title, l.state);
    return "<form method=\"get\" action=\"/#services\" role=\"search\" autocomplete=\"off\"><label>Name "
           "contains<input "
           "name=\"find\" "
           "autocomplete=\"off\" spellcheck=\"false\" value=\"" +
           escape(l.find) + "\"></label><label>State<select name=\"state\">" + states + "</select></label>" +
           choice("site", "Datacenter", sites, l.site) + choice("tag", "Tag", tags, l.tag) +
           choice("policy", "Policy", policies, l.policy) +
           (l.range.empty() ? "" : R"(<input type="hidden" name="range" value=")" + escape(l.range) + "\">") +
           "<button>Show</button>" +
           (l.asks() ? "<a href=\"" + url("/", {{"range", l.range}}) + "#services\">Show all</a>" : "") +
           "</form>";
}

// ---- the list

std::string listing_url(const Listing& l, std::size_t page) {
    return url("/", {{"find", l.find},
                     {"state", l.state},
                     {"site", l.site},
                     {"tag", l.tag},
                     {"policy", l.policy},
                     {"range", l.range},
                     {"page", std::to_string(page)}}) +
           "#services";
}

std::string turn(const Listing& l, std::size_t page, const char* words) {
    return "<a href=\"" + listing_url(l, page) + "\">" + words + "</a> ";
}

/// A link to each group that has services. It keeps the other filters, and counts what it will show.
std::string summary(const Report& r, const Listing& l) {
    const auto item = [&](std::string_view id, std::string_view title) -> std::string {
        Listing target = l;
        target.state = id;
        const auto n =
            std::ranges::count_if(r.services, [&](const auto& s) { return is_asked_for(s, target); });
        if (n == 0 && l.state != id) return "";
        return "<a class=\"" + target.state + "\" href=\"" + listing_url(target, 1) +
               (l.state == id ? "\" aria-current=\"true\">" : "\">") + std::string(title) + " <b>" +
               std::to_string(n) + "</b></a> ";
    };
    std::string links = item("", "All");
    for (const AttentionGroup& group : attention_groups) links += item(group.id, group.title);
    return "<p id=\"summary\" data-live>" + links + "</p>";
}

std::string list(const Facts& f, const Listing& l) {
    const auto all = listed(f.report, l);
    const std::size_t begin = std::min((std::min(l.page, all.size() + 1) - 1) * Listing::size, all.size()),
                      end = std::min(begin + Listing::size, all.size());
    std::string pages;
    if (l.page > 1) pages += turn(l, l.page - 1, "Previous");
    if (end < all.size()) pages += turn(l, l.page + 1, "Next");
    const std::string none =
        f.report.services.empty()
            ? "No service is configured. Add one under <code>services:</code> in the configuration, then "
              "reload: " +
                  command("fairwayctl reload")
            : "No service matches the filters.";
    return "<div id=\"list\" data-live>" +
           (begin == end ? "<p class=\"note\">" + none + "</p>"
                         : service_table(f, std::span(all).subspan(begin, end - begin))) +
           (pages.empty()
                ? ""
                : "<p>" + std::to_string(std::min(begin + 1, all.size())) + " to " + std::to_string(end) +
                      " of " + std::to_string(all.size()) + ". " + pages + "</p>") +
           "</div>";
}

} // namespace

std::string state_word(const ServiceReport& s) {
    if (waits_for_approval(s)) return "needs approval";
    return service_state(s.state, s.trouble == Severity::critical);
}

static std::string cause_of_state(const Facts& f, const ServiceReport& s) {
    if (waits_for_approval(s)) return "The switch to " + escape(s.running->to) + " needs approval.";
    const auto cause = std::ranges::find(f.report.incidents, s.incident, &Incident::id);
    if (s.state == ServiceStatus::no_primary || cause == f.report.incidents.end())
        return escape(as_sentence(s.reason));
    std::string more;
    const auto eligible = std::ranges::count_if(s.endpoints, &EndpointReport::fit);
    if (s.state == ServiceStatus::all_down) more = " No datacenter is healthy.";
    else if (s.state == ServiceStatus::partial_failure) more = " Traffic stays with the primary database.";
    else if (lacks_redundancy(s) && eligible == 0) more = " No datacenter is healthy.";
    else if (lacks_redundancy(s))
        more = s.followed && eligible > 1 ? " No standby is eligible for failover."
                                          : " Only one datacenter is left.";
    return escape(as_sentence(cause->text)) + more;
}

std::string hook_progress(const Facts& f, const ServiceReport& s) {
    std::string text;
    if (const auto& w = s.running; w && !w->progress_text.empty())
        text += " The " + escape(to_string(w->step())) + " hook, running " +
                since(w->step_since, f.report.at.wall) + ": " + escape(w->progress_text) + ".";
    if (!s.rejoin_progress.empty()) text += " The rejoin hook: " + escape(s.rejoin_progress) + ".";
    return text;
}

std::string why(const Facts& f, const ServiceReport& s) { return cause_of_state(f, s) + hook_progress(f, s); }

std::string services(const Facts& f, const Listing& l) {
    return "<section id=\"services\" aria-labelledby=\"services-title\"><h2 "
           "id=\"services-title\">Services</h2>" +
           summary(f.report, l) + search(f, l) + list(f, l) + "</section>\n";
}

} // namespace fairway::daemon::page
