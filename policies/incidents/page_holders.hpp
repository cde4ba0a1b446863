// Which Alertmanagers have which pages of a cluster, and which of them are better left without one.
//
// The members of an Alertmanager cluster avoid duplicates only if they got a page at the same time, because
// each reviews its group at intervals from then on. One that gets it late may repeat the page or its
// resolution. So a member that has missed a page is skipped for a while if another member has it.
//
// It deals in whole groups (IncidentPage::group): members that have different parts of one notify in turn.
// It is a value, which the senders of one node share in their thread. They are identified by their URLs.
#pragma once

#include "policies/report/incident.hpp"

#include <map>
#include <set>
#include <span>

namespace fairway::policies {

class PageHolders {
  public:
    using Groups = std::set<std::string>;

    /// Takes the pages that are open now.
    void update(std::span<const IncidentPage> pages, Now now);

    /// Nothing is known of this Alertmanager, because it is new or has failed.
    void reset(const std::string& url) { members_[url] = {}; }
    void remove(const std::string& url) { members_.erase(url); }
    /// It has listed or accepted pages of these groups.
    void holds(const std::string& url, const Groups& groups, Instant now);

    /// The groups that it may have missed. Ask it for its pages before skipped().
    Groups missed(const std::string& url) const;
    /// The groups that it is not sent now.
    Groups skipped(const std::string& url, Instant now);

  private:
    struct Group {
        bool late = false;                ///< each of its pages may be skipped
        std::optional<Instant> adopted{}; ///< when this node learned of it, if it was late by then
    };
    struct Member {
        Groups held;
        std::optional<Instant> responded;
        std::map<std::string, Instant> missing_since;
    };
    bool may_be_held(const std::string& group, Instant now) const;

    std::map<std::string, Group> groups_;
    std::map<std::string, Member> members_;
};

} // namespace fairway::policies
