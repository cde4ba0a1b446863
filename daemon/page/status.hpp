// The status page: what the daemon knows, for people. Pure: reports and journal lines in, HTML out.
#pragma once

#include "daemon/page/html.hpp"
#include "daemon/page/watched.hpp"
#include "daemon/store/journal_reader.hpp"
#include "policies/report/report.hpp"

#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace fairway::daemon::page {

/// Everything a page may show; what it does not need may be empty.
struct Facts {
    const policies::Report& report;
    std::string node;
    bool stale = false;
    std::vector<JournalLine> history; ///< newest first
    std::string history_problem;      ///< why there is none
    bool history_goes_on = false;     ///< there is more before it
    /// What `fairwayctl approve ID --dry-run` tells, by the id of each switch whose decision is shown.
    std::map<std::string, std::vector<std::string>> if_approved{};
    std::vector<JournalLine> incidents{}; ///< These are the latest entries of incidents, the newest first.
};

/// Which services are asked for; what is empty asks for nothing.
struct Listing {
    std::string find;  ///< in the name
    std::string state; ///< the id of an AttentionGroup, or "waiting", "down", "wrong", "single", "well"
    std::string site, tag, policy;
    std::size_t page = 1;                    ///< from 1
    static constexpr std::size_t size = 100; ///< services a page

    bool asks() const { return !(find + state + site + tag + policy).empty(); }
};

/// Where the client of an explanation stands: what was typed, and what came of it.
struct Explained {
    std::string typed, problem;
    std::optional<policies::Explanation> explanation;
};

std::string overview(const Facts& f, const Listing& listing);
std::string timeline(const Facts& f, const std::string& older); ///< `older`: where the next page is, or empty
std::string service(const Facts& f, const policies::ServiceReport& s, const std::set<MemberId>& members,
                    const Explained& explained);
std::string datacenter(const Facts& f, const std::string& name);
std::string alarm_reference(const Facts& f);
std::string not_found(const Facts& f, const std::string& what);

// Parts that several of them have.
std::string frame(const Facts& f, std::string_view title, const std::string& main,
                  const std::string& tab = {});
/// The timeline's section, with at most so many moments. `each`: only switches are folded.
std::string moments(const Facts& f, std::string_view title, std::size_t most, bool each = false);
/// Incidents, switches and commands, with one entry each.
std::string recent_events(const Facts& f);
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
