// The state of one call of group_incidents(). Only the sources that implement it include this.
#pragma once

#include "policies/incidents/dead_sites.hpp"
#include "policies/report/report.hpp"

#include <functional>
#include <map>
#include <unordered_map>
#include <utility>

namespace fairway::policies {

class Grouping {
  public:
    explicit Grouping(Report& r);
    /// The incidents, the worst first. Call it once.
    std::vector<Incident> all();

  private:
    /// A service, and what is known to be wrong with it.
    struct Standing {
        ServiceReport* report;
        std::vector<const MemberReport*> failing{};
        Incident* database = nullptr;              ///< what is wrong with its database
        Incident* troubled = nullptr;              ///< that of an alarm that may block its failover
        const Alarm* no_primary = nullptr;         ///< its alarm of that id
        std::pair<int, Instant::duration> worst{}; ///< of its alarms: how bad, and how old
        bool state_known = false;                  ///< since when it is in its state
    };

    // ---- incidents.cpp
    void belongs(Alarm& a, Incident& i);
    void place_not_ready(Alarm& a);
    std::string request_key(const Switch& w) const;
    void note_urgency(const Alarm& a, Incident& i, Standing* s) const;
    static void next_act(Incident& i, const Stake& stake);
    void weigh(Standing& s, const Alarm& a) const;
    Standing* standing(std::string_view service);

    // ---- causes.cpp
    bool is_fenced_by_switchover(const MemberReport& m, Instant since);
    bool is_being_started(const MemberReport& m);
    Incident& open(IncidentKind kind, const std::string& name, const std::string& text, Instant since,
                   const std::string& datacenter = {});
    static Incident& in_site(Incident& i, const std::string& datacenter, bool unreachable);
    static Incident& of_kind(Incident& i, const Alarm& a);
    std::string not_configured(const Scope& scope) const;
    Incident& act(std::size_t index);
    Incident* act_on(const EndpointReport& e);
    bool was_emptied_before(const std::string& datacenter, Instant down) const;
    Incident* maintenance_before(const std::string& datacenter, Instant lost);
    bool taken_out_before(const std::string& datacenter, Instant down) const;
    Incident& site(const std::string& datacenter, const DeadSite& dead);
    static std::string state_of(const MemberReport& m, const std::string& since);
    Incident& target(const MemberReport& m);
    Incident& unsteady(const EndpointReport& e);
    Incident& announced_drain(const EndpointReport& e);
    Incident* cause_at(const Standing& s, const EndpointReport& e);
    Incident* cause_in(const Standing& s, const std::string& datacenter, bool urgent);
    Incident& cause_of(const Alarm& a);
    Incident& cause_of(const Alarm& a, Standing& s);

    // ---- private_network.cpp
    Incident* broken_link(Instant since);
    const std::string& site_without_gateway();
    Incident* failed_gateway(Instant since);
    Incident* gateway_before(const MemberReport& m, const ServiceReport& service);

    // ---- node_causes.cpp
    bool is_pooler_of_fenced(const Alarm& a);
    Incident& cause_beside_services(const Alarm& a);
    Incident& open_beside_services(const Alarm& a, bool with_node);
    bool is_of_rollout(const Alarm& a) const;
    bool is_of_reboot(const Alarm& a) const;
    bool is_alone() const;
    bool is_lost(const std::string& node) const;
    std::string datacenter_of_node(const std::string& name) const;

    Report& r_;
    std::unordered_map<std::string_view, Standing> services_; ///< by name
    const std::map<std::string, DeadSite, std::less<>> dead_; ///< by datacenter
    std::vector<Incident*> acts_;                             ///< as Report::overrides
    std::unordered_map<const DeadSite*, Incident*> sites_;
    std::unordered_map<const MemberReport*, Incident*> targets_;
    std::map<std::string, Incident*> unreadable_; ///< by datacenter: a primary that rejects the probes
    std::optional<bool> link_is_broken_;          ///< of a pair; unset: not determined yet
    std::optional<std::string> without_gateway_;  ///< the same of a larger cluster; empty: no datacenter is
    Incident* blocking_ = nullptr;                ///< that of an alarm of the class `blocking`
    std::map<std::string, Incident> found_;       ///< by id
};

} // namespace fairway::policies
