#include "policies/incidents/page_holders.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

using namespace std::literals;

/// The shipped `group_wait`, after which the members that have a page notify.
constexpr Duration page_is_new = 5s;
/// When its network returns, a node has tried every Alertmanager again within this time.
constexpr Duration holders_known_within = 20s;
/// An incident usually ends within this time of the return of its site. There is a limit because a member
/// that accepts a page may be unable to deliver it.
constexpr Duration longest_skip = 5min;

/// The page of a node that is cut off may have reached only an Alertmanager that is cut off, too.
bool may_be_skipped(const IncidentPage& page, Now now) {
    using enum IncidentPage::Delivery;
    if (page.delivery == if_delivered) return true;
    if (page.instance.empty() || page.delivery == when_steady) return false;
    // A member that lacks the previous revision cannot report its end, so the others would notify again.
    // Only a critical page is worth that duplicate.
    if (page.revision > 1 && page.severity != Severity::critical) return true;
    return now.wall - page.since >= page_is_new;
}

} // namespace

void PageHolders::update(std::span<const IncidentPage> pages, Now now) {
    std::map<std::string, bool> late;
    for (const IncidentPage& page : pages)
        late.try_emplace(page.group, true).first->second &= may_be_skipped(page, now);
    const auto has_closed = [&](const auto& item) { return !late.contains(item.first); };
    std::erase_if(groups_, has_closed);
    for (auto& [url, member] : members_) {
        std::erase_if(member.held, [&](const std::string& group) { return !late.contains(group); });
        std::erase_if(member.missing_since, has_closed);
    }
    for (const auto& [name, is_late] : late) {
        const auto [group, fresh] = groups_.try_emplace(name);
        group->second.late = is_late;
        if (fresh && is_late) group->second.adopted = now.mono;
    }
}

void PageHolders::holds(const std::string& url, const Groups& groups, Instant now) {
    Member& member = members_[url];
    member.held.insert(groups.begin(), groups.end());
    member.responded = now;
}

PageHolders::Groups PageHolders::missed(const std::string& url) const {
    const auto member = members_.find(url);
    Groups all;
    if (member == members_.end() || members_.size() == 1) return all;
    for (const auto& [name, group] : groups_)
        if (group.late && !member->second.held.contains(name)) all.insert(name);
    return all;
}

bool PageHolders::may_be_held(const std::string& group, Instant now) const {
    const std::optional<Instant> adopted = groups_.at(group).adopted;
    const bool asking = adopted && now - *adopted < holders_known_within;
    return std::ranges::any_of(members_, [&](const auto& member) {
        return member.second.held.contains(group) || (asking && member.second.responded < adopted);
    });
}

PageHolders::Groups PageHolders::skipped(const std::string& url, Instant now) {
    Groups all;
    for (const std::string& group : missed(url)) {
        const Instant since = members_[url].missing_since.try_emplace(group, now).first->second;
        if (now - since < longest_skip && may_be_held(group, now)) all.insert(group);
    }
    return all;
}

} // namespace fairway::policies
