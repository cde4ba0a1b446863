// The status page: what the daemon knows, for people. Pure: reports and journal lines in, HTML out.
#pragma once

#include "daemon/page/event_index.hpp"
#include "daemon/page/html.hpp"
#include "daemon/page/watched.hpp"
#include "daemon/store/journal_reader.hpp"
#include "daemon/store/traffic_reader.hpp"
#include "policies/report/report.hpp"

#include <array>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace fairway::daemon::page {

struct GraphRange {
    std::string_view id, title;
    std::chrono::milliseconds length, column, label; ///< The whole, and the distances of columns and labels.
};
inline constexpr std::array<GraphRange, 4> graph_ranges{{{"hour", "Hour", 1h, 1min, 15min},
                                                         {"day", "Day", 24h, 15min, 4h},
                                                         {"week", "Week", 7 * 24h, 2h, 24h},
                                                         {"month", "Month", 30 * 24h, 6h, 5 * 24h}}};
const GraphRange& graph_range(std::string_view id); ///< The first, if there is no such id.

struct Graph {
    const GraphRange* range = nullptr; ///< Null: the page has no graph.
    std::string service{};             ///< Empty: all services.
    Traffic traffic{};
    std::vector<EventMark> marks{};
    std::string problem{}; ///< Why the traffic cannot be read.
};

/// Everything a page may show; what it does not need may be empty.
struct Facts {
    const policies::Report& report;
    std::string node;
    Duration age{};                   ///< of the report
    std::vector<JournalLine> history; ///< newest first
    std::string history_problem;      ///< why there is none
    bool history_goes_on = false;     ///< there is more before it
    /// What `fairwayctl approve ID --dry-run` tells, by the id of each switch whose decision is shown.
    std::map<std::string, std::vector<std::string>> if_approved{};
    EventList events{};
    std::map<std::string, std::vector<JournalLine>>
        opened{}; ///< The lines of the events that are unfolded, by id.
    Graph graph{};
};

/// Which services are asked for; what is empty asks for nothing.
struct Listing {
    std::string find;  ///< in the name
    std::string state; ///< the id of an AttentionGroup, or "waiting", "down", "wrong", "single", "well"
    std::string site, tag, policy;
    std::size_t page = 1;                    ///< from 1
    static constexpr std::size_t size = 100; ///< services a page

    std::string range{}; ///< of the graph, which links and the form keep

    bool asks() const { return !(find + state + site + tag + policy).empty(); }
};

/// The parameters of the timeline, as its form shows them.
struct TimelineQuery {
    std::string service{}, datacenter{}, kind{}, until{}, entry{};
};

/// Where the client of an explanation stands: what was typed, and what came of it.
struct Explained {
    std::string typed, problem;
    std::optional<policies::Explanation> explanation;
};

std::string overview(const Facts& f, const Listing& listing);
std::string timeline(const Facts& f, const TimelineQuery& query);
std::string service(const Facts& f, const policies::ServiceReport& s, const std::set<MemberId>& members,
                    const Explained& explained);
std::string datacenter(const Facts& f, const std::string& name);
std::string alarm_reference(const Facts& f);
std::string not_found(const Facts& f, const std::string& title, const std::string& what);

// Parts that several of them have.
std::string frame(const Facts& f, std::string_view title, const std::string& main,
                  const std::string& tab = {});
/// The newest entries of the timeline, and a link to it with these filters.
std::string recent_events(const Facts& f, const std::string& service = {},
                          const std::string& datacenter = {});
std::string event_url(const Event& e);             ///< escaped; the timeline with that entry unfolded
std::string journal_line(const JournalLine& line); ///< what happened, and why
std::string journal_lines(const Facts& f);         ///< the whole of Facts::history
/// The links to other periods lead to `path`, with the `kept` parameters. The datacenter `first` is at the
/// bottom.
std::string graph(const Facts& f, const std::string& path, Parameters kept, const std::string& first = {});
/// The id of the alarm, as a link to its entry in the reference.
std::string alarm_link(const policies::Alarm& alarm);
std::string incidents(const Facts& f);    ///< what is wrong, in a sentence and by its cause
std::string sites(const Facts& f);        ///< a card for each datacenter
std::string name_servers(const Facts& f); ///< of a cluster: who is heard, and who sees what
std::string decisions(const Facts& f);    ///< what waits for a person
std::string decision(const Facts& f,
                     const policies::ServiceReport& s); ///< the one that waits, with its stake
std::vector<std::string> decisions_shown(const policies::Report& report); ///< the ids of their switches
std::string services(const Facts& f, const Listing& listing);             ///< filters and list
std::string overrides(const Facts& f);                                    ///< with what ends each of them
/// Has a column for each datacenter in which one of these services has an endpoint.
std::string service_table(const Facts& f, std::span<const policies::ServiceReport* const> shown);
/// Sentences to append. The page has no authentication, so it shows only the percentage of a hook's report.
std::string hook_progress(const Facts& f, const policies::ServiceReport& s);
std::string state_word(const policies::ServiceReport& s);
std::string why(const Facts& f,
                const policies::ServiceReport& s); ///< it is not well: the cause, in a sentence
Mood mood_of(const policies::Report& report);      ///< of the headline
Mood mood_of(const policies::ServiceReport& s);
Mood mood_of(const policies::EndpointReport& e);
Mood mood_of(const policies::MemberReport& m);

/// How a datacenter stands, in a word or two.
struct SiteState {
    Mood mood = Mood::good;
    std::string words;
};
SiteState state_of(const Facts& f, const std::string& datacenter);

} // namespace fairway::daemon::page
