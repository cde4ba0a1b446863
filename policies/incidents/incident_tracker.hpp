// Stored incidents: gives the causes of each report an identity that lasts, and decides when to page.
//
// A cause may change its id while an outage develops: the failed checks of a dying site become
// `datacenter-east`. A stored incident absorbs such causes, and has at most one page at a time. The tracker
// is a value that belongs to the control thread, and no decision about traffic reads it.
//
// In a cluster no node is in charge of an incident. Whichever node first finds a page due decides it, the
// others adopt it, and all send the same labels. The incident ends when no connected node sees it any more.
// incident_sharing.cpp has these rules.
#pragma once

#include "policies/incidents/stored_incident.hpp"
#include "policies/report/report.hpp"

#include <deque>
#include <map>

namespace fairway::policies {

/// This node's place in its cluster. A lone server has the defaults.
struct Membership {
    std::string cluster{};
    unsigned nodes = 1, self = 0;
    std::set<std::string> heard{}; ///< the other nodes that it is connected to
    bool cut_off = false;          ///< L25
};

class IncidentTracker {
  public:
    /// A change is reported when nothing else has changed for this long.
    static constexpr Duration settles = std::chrono::seconds(4);
    /// How long after the last one a further unreachable target still belongs to the same outage.
    static constexpr Duration absorbs = std::chrono::minutes(1);
    /// After a start or a reconnection, the verdicts of a node are complete at the latest after this time.
    static constexpr Duration first_verdicts = std::chrono::seconds(15);

    /// How long a patient cause may last before it pages.
    static constexpr Duration patience = std::chrono::minutes(5);

    struct Event {
        enum class Kind : std::uint8_t { began, changed, ended };
        Kind kind{};
        StoredIncident incident;
        bool paged = false;    ///< it has a page, or had one until now
        bool corrects = false; ///< It only corrects the times of an end that has been reported.
    };
    struct Changes {
        std::vector<Event> events;
        bool store = false; ///< stored() has to be written
    };

    /// Continues the incidents of the previous process.
    IncidentTracker(std::vector<StoredIncident> open, Instant now);

    /// Takes a step with a report whose incidents are grouped, and completes it as annotate() does.
    Changes update(Report& report);
    /// Takes the place of update() while nothing has changed.
    void idle(Now now) { previous_step_ = now.wall; }
    /// Sets Incident::uid, Report::pages and Report::redetecting. A new cause gets the uid that the next step
    /// will give it.
    void annotate(Report& report) const;
    /// After a long stop, all targets are judged anew. Those that fail at once, and whose incident is still
    /// open, get back the time at which that began. Call it before the incidents of the report are grouped.
    void backdate(Report& report) const;
    /// Whether time alone will change something soon, so that update() should be called again.
    bool waits() const;
    bool empty() const { return open_.empty() && heard_.events.empty(); }
    std::vector<StoredIncident> stored() const;

    // ---- in a cluster

    /// Call it before each step.
    void take_membership(Membership is, Instant now);
    /// Returns whether the next step should be taken at once.
    bool hear(const std::string& node, const IncidentNews& news, Instant now);
    /// `whole`: for a node that has just connected, with the ends that it may have missed.
    IncidentNews news(bool whole, Instant now) const;

  private:
    struct Entry {
        StoredIncident is;
        std::map<std::string, Instant> causes_seen{}, urgent_seen{};
        Instant grown{};                    ///< when it last gained a cause or a service
        std::optional<Instant> site_down{}; ///< when its whole datacenter was last seen down
        std::optional<Instant> node_lost{}; ///< the same for a name server
        Instant critical{};                 ///< when it was last critical
        std::string state{}, reported{};    ///< digests: of the last update, and of the last event
        Instant changed{};                  ///< when `state` last changed
        std::optional<Instant> unreported{}, urgent_since{}, absent{};
        bool spread = false;      ///< a separate failure has reached a further service since the last page
        bool of_delivery = false; ///< its main cause is that notifications fail

        Sighting own{};
        std::map<std::string, Sighting> others{}; ///< by node
        bool confirmed = true;                    ///< false: the cluster may have moved on without this node
        bool decided_alone = false;               ///< its page is from such a time
        std::vector<IncidentPage> replaced{};     ///< pages that have given way to those of other nodes
    };
    struct View;
    struct Switches;
    using Views = std::map<std::string, View>;

    Views assign(Report& report, Changes& out);
    Entry* entry_of(const Incident& cause, Instant now);
    Entry& open(const Incident& cause, Now now);
    static bool note_switches(Entry& e, View* view, const Switches& switches, Now now);
    static void absorb(Entry& e, const Incident& cause, Now now);
    static void remember(Entry& e, const Sighting& seen, Instant now);
    bool is_due(Entry& e, const View& view, Instant now) const;
    bool revise_page(Entry& e, const View& view, Now now) const;
    void advance(Entry& e, const View& view, Now now, Changes& out) const;
    void review_redetection(const Report& report);
    void end_absent(Now now, Changes& out);
    void list_pages(Report& report, const Views& views) const;

    // ---- incident_sharing.cpp
    bool is_apart() const;
    bool is_unsure(Instant now) const;
    bool delays_page(const Entry& e, Instant now) const;
    bool awaits_cluster(const Entry& e, Instant now) const;
    Entry* entry_of_loss(Instant now);
    Sighting::Level level_elsewhere(const Entry& e) const;
    void review_sharing(Entry& e, Instant now) const;
    IncidentPage::Delivery delivery_of(const Entry& e) const;
    std::optional<PageText> better_text(const Entry& e) const;
    void take(const std::string& node, const IncidentNews::Open& told, Instant now);
    void catch_up(Entry& e, const IncidentNews::Open& told, Instant now);
    void merge(Entry& into, const Entry& e);
    void take_end(const StoredIncident& last, Instant now);
    void correct_end(const StoredIncident& last);
    void keep_end(const StoredIncident& last, Instant now);

    std::map<std::string, Entry> open_; ///< by uid
    std::optional<Instant> restored_; ///< set until the previous process's incidents should be detected again
    std::optional<WallTime> previous_step_;
    unsigned opened_ = 0;

    Membership membership_;
    Instant started_;
    Instant joined_;    ///< the start, or the last step in which this node was apart from the majority
    Instant regrouped_; ///< when a node was last lost, or returned
    Changes heard_;     ///< what the news of other nodes have changed since the last step
    struct End {
        Instant at;
        StoredIncident last;
        /// These are the latest end, and its start, that any node has recorded. They are not passed on.
        std::pair<std::optional<WallTime>, WallTime> times;
    };
    std::deque<End> ended_; ///< of the cluster, the newest last
};

std::string_view to_string(IncidentTracker::Event::Kind kind);

} // namespace fairway::policies
