// Stored incidents: gives the causes of each report an identity that lasts, and decides when to page.
//
// A cause may change its id while an outage develops: the failed checks of a dying site become
// `datacenter-east`. A stored incident absorbs such causes, and has at most one page at a time. It is a value
// that belongs to the control thread, and no decision about traffic reads it.
#pragma once

#include "policies/incidents/report.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace fairway::policies {

/// What outlives the process.
struct StoredIncident {
    std::string uid, id, group, datacenter;
    Severity severity = Severity::info; ///< the highest so far
    bool planned = false;
    std::string text{}, outcome{};
    WallTime since{};
    std::optional<WallTime> ended{};
    std::set<std::string> causes{}, services{}; ///< all so far
    std::vector<std::string> failing{}, waiting{}, next{};
    bool announced = false; ///< its beginning has been reported
    std::optional<IncidentPage> page{};
    std::set<std::string> paged{}; ///< the keys of Incident::urgent that have been paged for
};

class IncidentTracker {
  public:
    /// A change is reported when nothing else has changed for this long.
    static constexpr Duration settles = std::chrono::seconds(4);
    /// How long after the last one a further unreachable target still belongs to the same outage.
    static constexpr Duration absorbs = std::chrono::minutes(1);

    struct Event {
        enum class Kind : std::uint8_t { began, changed, ended };
        Kind kind{};
        StoredIncident incident;
        bool paged = false; ///< it has a page, or had one until now
    };
    struct Changes {
        std::vector<Event> events;
        bool store = false; ///< stored() has to be written
    };

    /// Continues the incidents of the previous process.
    IncidentTracker(std::vector<StoredIncident> open, Instant now);

    /// Sets Incident::uid, Report::pages and Report::redetecting in a report whose incidents are grouped.
    Changes update(Report& report);
    /// Whether time alone will change something soon, so that update() should be called again.
    bool waits() const;
    bool empty() const { return open_.empty(); }
    std::vector<StoredIncident> stored() const;

  private:
    struct Entry {
        StoredIncident is;
        std::map<std::string, Instant> causes_seen{}, urgent_seen{};
        Instant grown{};                    ///< when it last gained a cause or a service
        std::optional<Instant> site_down{}; ///< when its whole datacenter was last seen down
        Instant critical{};                 ///< when it was last critical
        std::string state{}, reported{};    ///< digests: of the last update, and of the last event
        Instant changed{};                  ///< when `state` last changed
        std::optional<Instant> unreported{}, urgent_since{}, absent{};
        bool spread = false; ///< a separate failure has reached a further service since the last page
    };
    struct View;

    Entry* entry_of(const Incident& cause, Instant now);
    Entry& open(const Incident& cause, Now now);
    static void absorb(Entry& e, const Incident& cause, Now now);
    static bool is_due(Entry& e, const View& view, Instant now, bool redetecting);
    static bool revise_page(Entry& e, const View& view, Now now);
    void advance(Entry& e, const View& view, Now now, Changes& out) const;
    void review_redetection(const Report& report);

    std::map<std::string, Entry> open_; ///< by uid
    std::optional<Instant> restored_; ///< set until the previous process's incidents should be detected again
    unsigned opened_ = 0;
};

std::string_view to_string(IncidentTracker::Event::Kind kind);

} // namespace fairway::policies
