#include "policies/service/runbook/danger.hpp"

#include "config/sentence.hpp"
#include "policies/service/overrides/command_text.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Those with these ids that an approval would accept, or that name the old primary.
std::vector<std::string> texts_of(const Blockers& all, std::initializer_list<Blocker::Id> ids) {
    std::vector<std::string> texts;
    for (const Blocker::Id id : ids)
        for (const Blocker& b : all) {
            const bool passing = b.hold != Blocker::Hold::asks && b.flag == Blocker::Flag::none;
            const bool repeated = !texts.empty() && texts.back().starts_with(b.text);
            if (b.id == id && (!passing || id <= Blocker::Id::old_primary) && !repeated)
                texts.push_back(b.text);
        }
    return texts;
}

/// The last row of L17a. No approval promotes a target that is down or excluded.
std::vector<Offer> ways_from_fence(const Switch& s, const Danger& danger, Offer approval) {
    std::vector<Offer> ways;
    if (!danger.unfence.empty())
        ways.push_back({s.fence.powered_off ? "If the old primary does not start with its machine"
                                            : "To start the old primary again",
                        danger.unfence});
    if (!danger.bars_approval()) ways.push_back(std::move(approval));
    return ways;
}

} // namespace

std::vector<std::string> Danger::two_primaries() const {
    using enum BlockerId;
    return texts_of(blockers, {unfenced, old_primary, primary_witnessed});
}

std::vector<std::string> Danger::data() const {
    using enum BlockerId;
    auto texts = texts_of(blockers, {data_at_risk, unobserved_writes, less_advanced, not_promotable});
    if (!lag.empty() && texts_of(blockers, {data_at_risk}).empty()) texts.insert(texts.begin(), lag);
    return texts;
}

std::vector<std::string> Danger::unknown() const {
    using enum BlockerId;
    auto texts = texts_of(blockers, {turned_back, target_unhealthy, never_passed, old_primary_unseen,
                                     unknown_site, without_cluster, without_peer});
    for (const Blocker& b : blockers)
        if (b.flag == Blocker::Flag::while_frozen) texts.push_back(b.text);
    return texts;
}

std::string Danger::text() const {
    std::string all;
    for (const auto& part : {two_primaries(), data(), unknown()})
        for (const std::string& one : part) add_sentence(all, one);
    add_sentence(all, read_only);
    return all;
}

std::string Danger::act() const {
    const auto found = std::ranges::find_if(blockers, [](const Blocker& b) { return !b.first.empty(); });
    return found == blockers.end() ? "" : found->first;
}

bool Danger::needs(Blocker::Flag flag) const {
    return std::ranges::count(blockers, flag, &Blocker::flag) > 0;
}

bool Danger::bars_approval() const {
    return std::ranges::count(blockers, BlockerId::not_ready, &Blocker::id) > 0;
}

Command Danger::approval(const std::string& switch_id) const {
    using enum Blocker::Flag;
    return {.what = Approve{.switch_id = switch_id,
                            .accept_two_primaries = needs(accept_two_primaries),
                            .accept_unknown = needs(accept_unknown),
                            .without_cluster = needs(without_cluster),
                            .accept_unhealthy = needs(accept_unhealthy)},
            .while_frozen = frozen || needs(while_frozen)};
}

std::vector<Offer> ways_on(const Switch& s, const Danger& danger) {
    Command approval = danger.approval(s.id);
    const std::string command = to_string(approval);
    const auto has_flag = [](const Blocker& b) { return b.flag != Blocker::Flag::none; };
    const bool risky = danger.frozen || std::ranges::any_of(danger.blockers, has_flag);
    if (s.rollback()) return {{"To run the unfence hook", command, risky}};
    if (!danger.act().empty()) return {{"To continue anyway", command, true}};
    if (!danger.restart.empty() || (s.holds_primary() && danger.bars_approval()))
        return ways_from_fence(s, danger, {"To promote " + s.to + " instead", command, risky});
    if (!danger.fence_again) return {{"To continue", command, risky}};
    std::get<Approve>(approval.what).accept_two_primaries = true;
    return {{"If you have corrected the cause, run the fence again", command, risky},
            {"If you know that the old primary is off, skip the fence", to_string(approval), true}};
}

std::string to_go_on(const Switch& s, const Danger& danger) { return fairway::to_string(ways_on(s, danger)); }

static std::string without_figures(const std::string& text) {
    std::string rest;
    for (std::size_t at = 0; at < text.size();) {
        const std::size_t figure = text.find_first_of("0123456789", at);
        rest.append(text, at, figure - at);
        at = text.find(' ', figure);
    }
    return rest;
}

std::string current_wait_text(const Switch& s, const Danger& danger) {
    for (const std::string& risk : danger.data())
        if (without_figures(risk) == without_figures(s.wait_text())) return risk;
    return s.wait_text();
}

OperatorMessage waiting_text(const Switch& s, const Danger& danger) {
    std::string text;
    if (s.waits_behind_fence()) add_sentence(text, fence_text(s));
    add_sentence(text, danger.restart);
    add_sentence(text, danger.text());
    for (const std::string& why : {s.origin.reason, current_wait_text(s, danger)})
        if (text.find(as_sentence(why)) == text.npos) add_sentence(text, why);
    if (!danger.act().empty()) add_sentence(text, "first " + danger.act());
    add_sentence(text, danger.first_check);
    return {text, ways_on(s, danger)};
}

} // namespace fairway::policies
