// The incidents, switches and commands of the journal, with one entry each.
//
// The journal has up to a quarter of a million lines, and a switch or an incident is spread over many of
// them. So the index reads each line once, when a page needs it, and keeps only what the timeline shows. It
// has no text of targets or hooks. It is not thread-safe.
#pragma once

#include "config/json/value.hpp"
#include "daemon/store/journal_reader.hpp"
#include "policies/transition.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace fairway::daemon::page {

struct Event {
    /// A `move` is a switch without hooks. Those of several services at one time are one event.
    enum class Kind : std::uint8_t { incident, switch_with_hooks, move, command };

    Kind kind = Kind::command;
    std::string id{}; ///< Valid in a URL and as the id of an element.
    WallTime since{};
    std::optional<WallTime> ended{};
    WallTime last{}; ///< The time of its newest line.
    policies::Severity severity = policies::Severity::info;
    std::string title{};
    /// The uid of an incident, the id of a switch, or the id of the override that a command has set.
    std::string subject{};
    std::string service{};                 ///< Empty unless it is about exactly one.
    std::vector<std::uint32_t> services{}; ///< Sorted numbers, which only the index can resolve.
    std::string datacenter{}, from{}, to{};
    /// The scope of a command's override, the id of an incident's cause, or the latest error of a switch.
    std::string detail{};
    std::string who{}, origin{}, reason{}, text{};
    bool approved = false; ///< `who` has approved the switch, and not requested it.
    bool refused = false;
    std::size_t similar = 0; ///< In a list, it also stands for so many events before it.
};

struct EventFilter {
    struct Service {
        std::string name;
        /// A command about one of these concerns the service, too.
        std::vector<std::string> datacenters{}, tags{};
    };
    std::optional<Service> service{};
    std::string datacenter{};
    std::string kind{};              ///< "incident", "switch", "command", or empty for all.
    std::optional<WallTime> until{}; ///< Only events that had begun by then.
    std::string first{};             ///< The id of the event at which the list begins.
};

struct EventList {
    std::vector<Event> events; ///< The newest first.
    std::string next{};        ///< The id of the first event of the next page, or empty.
};

/// The switches and commands in one section of a graph.
struct EventMark {
    Event newest;
    std::size_t count = 0;
    bool has_switch = false;
};

class EventIndex {
  public:
    /// Each takes about 600 bytes, and 4 more for each of its services.
    static constexpr std::size_t most_events = 20'000;

    /// Reads what is new. Throws as JournalReader does, and continues at the same line next time.
    void update(JournalReader& journal);
    void add(const JournalLine& line);

    EventList list(const EventFilter& filter, std::size_t most) const;
    /// At most one mark for each of the `sections` of the period.
    std::vector<EventMark> marks(const EventFilter& filter, WallTime since, WallTime until,
                                 std::size_t sections) const;
    /// Whether a line of the history from the time of the event is about the same services or datacenters.
    bool concerns(const Event& event, const JournalEntry& line) const;

  private:
    using Events = std::multimap<WallTime, Event>;

    Event& insert(Event event);
    void forget_oldest();
    void add_incident(const JournalEntry& entry, const JsonValue& record);
    void add_switch_step(const JournalLine& line, const JsonValue& record);
    void add_move(const JournalLine& line, const JsonValue& record);
    void add_command(const JournalEntry& entry, std::string id);
    void add_service(Event& event, const std::string& name);
    bool has_service(const Event& event, const std::string& name) const;
    bool matches(const Event& event, const EventFilter& filter) const;
    Event completed(const Event& event) const;

    Events events_;
    std::map<std::string, std::uint32_t> service_numbers_;
    /// The latest event for each uid, for each id of a switch, and for each service that has had a switch.
    std::map<std::string, Event*> incidents_, switches_, switched_;
    std::multimap<WallTime, std::string> override_ends_;
    std::int64_t after_entry_ = 0, after_incident_ = 0, after_peer_command_ = 0, after_drill_ = 0;
};

} // namespace fairway::daemon::page
