// What a node announces about itself, and what it keeps of the announcements of the others (L26).
#include "policies/engine/parts.hpp"
#include "policies/service/database/lock.hpp"
#include "policies/service/database/runner.hpp"
#include "policies/service/database/shared_claim.hpp"
#include "policies/service/latch/order_change.hpp"
#include "policies/service/sites/early_use.hpp"
#include "policies/service/start/active_site.hpp"

namespace fairway::policies {

Announcement Voting::announcement(Now now) const {
    Announcement own{.sections = model().sections,
                     .pair = votes_.cluster.pair,
                     .short_of_space = services().is_short_of_space()};
    own.orders = failback_orders(model());
    if (votes_.cluster.etcd) own.etcd = votes_.records_answer;
    for (const ServiceState& s : services())
        if (const Service& service = model().services[s.index]; !service.hooks.empty())
            own.hooks.emplace(service.title(), announced_hooks(s, context(s.index, now)));
    return own;
}

void Voting::take_announcement(NodeIndex from, const NodeMessage& message) {
    if (!message.announcement && !message.whole) return;
    const auto before = std::exchange(votes_.peers[from].announced, message.announcement);
    if (before.has_value() != message.announcement.has_value()) return services().mark_all();
    if (!before) return;
    if (before->pair != message.announcement->pair || before->orders != message.announcement->orders)
        return services().mark_all();
    for (const auto& [a, b] : {std::pair(&before->hooks, &message.announcement->hooks),
                               std::pair(&message.announcement->hooks, &before->hooks)})
        for (const auto& [service, hooks] : *a) {
            const auto other = b->find(service);
            const bool same = other != b->end() && other->second == hooks;
            if (const auto index = same ? std::nullopt : model().find_titled(service))
                services().mark(*index);
        }
}

void Voting::announce(Effects& out, Now now) {
    if (votes_ && std::exchange(votes_.owes_announcement, false))
        out.message.announcement = announcement(now);
}

void Voting::owe_announcement() { votes_.owes_announcement = true; }

void Voting::take_active_sites(NodeIndex from, const RecordSet& records, bool whole) {
    auto& sites = votes_.peers[from].active_sites;
    if (whole) sites.clear();
    for (const SharedDocument& d : records.documents) {
        if (!d.key.starts_with(active_site_key)) continue;
        const std::string title = d.key.substr(active_site_key.size());
        if (d.tag.empty()) sites.erase(title);
        else sites[title] = {name_now(datacenter_names().translation(), d.tag), d.order};
        if (const auto s = model().find_titled(title); s && !model().unheard.empty()) services().mark(*s);
    }
}

void Voting::take_early_uses(NodeIndex from, const RecordSet& records, bool whole) {
    auto& uses = votes_.peers[from].early_uses;
    if (whole) uses.clear();
    for (const SharedDocument& d : records.documents) {
        if (!d.key.starts_with(early_use_key)) continue;
        const std::pair endpoint(d.key.substr(early_use_key.size()),
                                 name_now(datacenter_names().translation(), d.tag));
        if (d.order == 0) uses.erase(endpoint);
        else uses[endpoint] = static_cast<EarlyUse>(d.order);
        if (const auto s = model().find_titled(endpoint.first)) services().mark(*s);
    }
}

} // namespace fairway::policies
