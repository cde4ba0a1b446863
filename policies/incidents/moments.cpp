#include "policies/incidents/moments.hpp"

#include "config/counted.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace fairway::policies {

namespace {

/// Changes that come of one fault follow each other faster: a silence is believed within 9 s everywhere.
constexpr auto one_fault = 10s;
constexpr auto longest = 1min; ///< of what is told in one line
/// So few are read faster than what they come to.
constexpr std::size_t few = 5;

/// How often something is told, and of whom: "12 checks fail in east".
struct Telling {
    std::array<std::string_view, 3> changes;
    std::string_view one, many;
    bool of_services; ///< each service counts once
};

constexpr std::array<Telling, 8> tellings{
    {{{"member-down"}, "check fails", "checks fail", false},
     {{"member-up"}, "check passes", "checks pass", false},
     {{"plan-changed", "failover", "failback"},
      "service has a new answer",
      "services have a new answer",
      true},
     {{"all-down"}, "service has no site left", "services have no site left", true},
     {{"no-primary"}, "service has no primary", "services have no primary", true},
     {{"two-primaries", "stale-claim"},
      "service has a second database that accepts writes",
      "services have a second database that accepts writes",
      true},
     {{"redundancy-back"}, "service has its redundancy again", "services have their redundancy again", true},
     {{"alarm-raised"}, "other alarm is raised", "other alarms are raised", false}}};

bool stands_alone(const HistoryEntry& h) {
    return h.what.empty() || h.what.starts_with("switch-") || h.what.starts_with("rejoin-");
}

std::string told(std::span<const HistoryEntry> all) {
    std::string text;
    for (const Telling& kind : tellings) {
        std::set<std::string_view> services, places;
        std::size_t times = 0;
        for (const HistoryEntry& h : all) {
            if (std::ranges::find(kind.changes, std::string_view(h.what)) == kind.changes.end()) continue;
            ++times;
            services.insert(h.service);
            if (!kind.of_services) places.insert(h.datacenter);
        }
        const std::size_t n = kind.of_services ? services.size() : times;
        if (n == 0) continue;
        text +=
            (text.empty() ? "" : ", ") + std::to_string(n) + " " + std::string(n == 1 ? kind.one : kind.many);
        if (places.size() == 1 && !places.begin()->empty()) text += " in " + std::string(*places.begin());
    }
    return text.empty() ? counted(all.size(), "change") : text;
}

} // namespace

std::vector<Moment> moments_of(std::span<const HistoryEntry> all) {
    std::vector<Moment> moments;
    for (std::size_t first = 0; first < all.size();) {
        std::size_t end = first + 1;
        while (!stands_alone(all[first]) && end < all.size() && !stands_alone(all[end]) &&
               std::chrono::abs(all[end].at - all[end - 1].at) < one_fault &&
               std::chrono::abs(all[end].at - all[first].at) < longest)
            ++end;
        if (end - first <= few) {
            moments.push_back({.first = first, .severity = all[first].severity});
            ++first;
            continue;
        }
        const auto these = all.subspan(first, end - first);
        const Severity worst = std::ranges::max(these, {}, &HistoryEntry::severity).severity;
        moments.push_back({first, end - first, told(these), worst});
        first = end;
    }
    return moments;
}

} // namespace fairway::policies
