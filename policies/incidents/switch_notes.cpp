#include "policies/incidents/switch_notes.hpp"

#include "config/sentence.hpp"
#include "policies/service/when.hpp"

#include <algorithm>
#include <map>
#include <tuple>

namespace fairway::policies {

namespace {

constexpr std::size_t most_sentences = 10;

std::string fence_clause(const SwitchNote& n) {
    switch (n.fence) {
    case SwitchNote::Fence::fenced:
        return n.done ? ", and fenced " + (n.of_primary ? "the database in " + n.from : n.from)
                      : ". The fence hook had run in " + n.from;
    case SwitchNote::Fence::powered_off: return ". The fence powered off the machine in " + n.from;
    case SwitchNote::Fence::missed: return ". The fence of " + n.from + " failed or was skipped";
    case SwitchNote::Fence::none: break;
    }
    return {};
}

std::string switch_sentence(const SwitchNote& n, const std::string& services, WallTime now) {
    const std::string what =
        (n.of_primary ? "the primary of " : "") + services + " from " + n.from + " to " + n.to;
    return (n.done ? "Fairway moved " + what : "Fairway gave up moving " + what) + " at " + when(n.at, now) +
           fence_clause(n) + ".";
}

/// The old primary starts as a primary. Only the rejoin hook stops it, and an unlinked node would answer with
/// it.
std::string precondition_of_power_on(const std::string& site, const Report& report) {
    std::vector<std::string> unlinked;
    if (report.cluster)
        for (const ClusterReport::Node& node : report.cluster->nodes)
            if (node.datacenter == site && !node.heard && !node.witness) unlinked.push_back(node.name);
    if (!report.cluster || report.cluster->nodes.size() < 3) return {};
    return "Before that, restore the private network to " + site +
           (unlinked.empty() ? "" : ", and wait until " + listed(unlinked) + " is connected");
}

} // namespace

std::string some_names(const std::vector<std::string>& names, std::size_t most) {
    if (names.size() <= most) return listed(names);
    std::vector<std::string> some(names.begin(), names.begin() + static_cast<std::ptrdiff_t>(most));
    some.push_back(std::to_string(names.size() - most) + " more");
    return listed(some);
}

std::optional<SwitchNote> unrequested_switch(const ServiceReport& s) {
    const auto& end = s.last_switch;
    if (!end || end->cause >= SwitchCause::requested_failover || !(end->fence_begun || end->promotion_begun))
        return std::nullopt;
    using enum SwitchNote::Fence;
    return SwitchNote{.service = s.name,
                      .id = end->id + end->instance,
                      .at = end->at,
                      .from = end->from,
                      .to = end->to,
                      .fence = end->unfenced      ? missed
                               : end->powered_off ? powered_off
                               : end->fence_begun ? fenced
                                                  : none,
                      .done = end->done,
                      .of_primary = s.followed.has_value()};
}

std::string switches_text(const std::set<SwitchNote>& notes, WallTime now, std::size_t most) {
    struct Alike {
        const SwitchNote* last = nullptr;
        std::vector<std::string> services;
    };
    std::map<std::tuple<std::string, std::string, SwitchNote::Fence, bool, bool>, Alike> kinds;
    for (const SwitchNote& n : notes) {
        Alike& alike = kinds[{n.from, n.to, n.fence, n.done, n.of_primary}];
        if (!alike.last || n.at > alike.last->at) alike.last = &n;
        if (alike.services.empty() || alike.services.back() != n.service) alike.services.push_back(n.service);
    }
    std::multimap<WallTime, std::string> sentences;
    for (const auto& [kind, alike] : kinds)
        sentences.emplace(alike.last->at,
                          switch_sentence(*alike.last, some_names(alike.services, most), now));
    std::string text;
    for (const auto& [at, sentence] : sentences) add_sentence(text, sentence);
    return text;
}

std::string work_left(const std::set<SwitchNote>& notes, const Report& report) {
    std::map<std::string_view, const SwitchNote*> latest;
    for (const SwitchNote& n : notes)
        if (const SwitchNote*& known = latest[n.service]; n.done && (!known || n.at > known->at)) known = &n;
    std::set<std::string> lines;
    for (const ServiceReport& s : report.services) {
        const auto found = latest.find(s.name);
        if (found == latest.end() || !found->second || lines.size() == most_sentences) continue;
        const SwitchNote& n = *found->second;
        const auto left = std::ranges::find(s.endpoints, n.from, &EndpointReport::datacenter);
        if (left == s.endpoints.end() || !left->replaced) continue;
        std::string line;
        const bool is_off = n.fence == SwitchNote::Fence::powered_off && left->stateful == Readiness::unready;
        if (is_off)
            line = "The last writes in " + n.from +
                   " may be lost. Its machine stays off until someone switches it on.";
        if (is_off) add_sentence(line, precondition_of_power_on(n.from, report));
        add_sentence(line, s.rejoins ? std::string("The rejoin hook ") + (is_off ? "then " : "") +
                                           "makes the database in " + n.from + " a standby"
                                     : "Make the database in " + n.from + " a standby of " + n.to);
        lines.insert(line);
    }
    std::string text;
    for (const std::string& line : lines) text += line + "\n";
    return text;
}

std::string way_back(const std::set<SwitchNote>& notes) {
    std::map<std::string_view, std::vector<const SwitchNote*>> moves;
    for (const SwitchNote& n : notes)
        if (n.done && n.of_primary) moves[n.service].push_back(&n);
    std::string text;
    std::size_t commands = 0;
    for (const auto& [service, all] : moves) {
        const auto [first, last] = std::ranges::minmax(all, {}, &SwitchNote::at);
        if (last->to != first->from && ++commands <= most_sentences)
            text += "\nfairwayctl switch " + shell_word(first->service) + " --to " + first->from;
    }
    return text.empty() ? text : "The primary does not fail back automatically. To fail back:" + text;
}

} // namespace fairway::policies
