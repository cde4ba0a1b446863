#include "policies/effects.hpp"

#include <iterator>

namespace fairway::policies {

/// Appends in the larger of the two buffers, because the effects of thousands of turns take megabytes.
template<class T> static void move_all(std::vector<T>& to, std::vector<T>& from) {
    if (from.empty()) return;
    const bool swapped = from.capacity() > to.capacity();
    if (swapped) to.swap(from);
    to.insert(swapped ? to.begin() : to.end(), std::make_move_iterator(from.begin()),
              std::make_move_iterator(from.end()));
}

void NodeMessage::append(NodeMessage other) {
    whole |= other.whole;
    move_all(votes.ballots, other.votes.ballots);
    move_all(votes.objections, other.votes.objections);
    move_all(votes.seen, other.votes.seen);
    move_all(records.overrides, other.records.overrides);
    move_all(records.latches, other.records.latches);
    move_all(records.claims, other.records.claims);
    move_all(records.documents, other.records.documents);
    move_all(holds, other.holds);
    move_all(switches, other.switches);
    if (other.announcement) announcement = std::move(other.announcement);
}

void Effects::append(Effects other) {
    move_all(transitions, other.transitions);
    move_all(plans, other.plans);
    move_all(look, other.look);
    move_all(hooks, other.hooks);
    move_all(services, other.services);
    move_all(members, other.members);
    move_all(forgotten_services, other.forgotten_services);
    move_all(forgotten_members, other.forgotten_members);
    move_all(latched, other.latched);
    move_all(urgent, other.urgent);
    message.append(std::move(other.message));
    overrides |= other.overrides;
    aliases |= other.aliases;
    names_changed |= other.names_changed;
    members_changed |= other.members_changed;
    if (other.discarded) discarded = std::move(other.discarded);
}

bool Effects::empty() const {
    return transitions.empty() && plans.empty() && look.empty() && hooks.empty() && services.empty() &&
           forgotten_services.empty() && forgotten_members.empty() && members.empty() && message.empty() &&
           !overrides && !aliases && !names_changed && !members_changed;
}

} // namespace fairway::policies
