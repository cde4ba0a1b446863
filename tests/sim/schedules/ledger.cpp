#include "tests/sim/schedules/ledger.hpp"

#include <algorithm>
#include <cstdio>

namespace fairway::sim::schedules {

bool Ledger::is_cut(const std::string& node, Duration lately) const {
    const std::string& home = std::ranges::find(story.stands(), node, &Stands::node)->datacenter;
    if (!story.world().site(story.world().first_name(home)).reachable) return true;
    const auto open = cuts.find(node);
    return open != cuts.end() && (open->second > 0 || now() - mended.at(node) < lately);
}

std::vector<std::string> Ledger::members() const {
    std::vector<std::string> all = story.running();
    std::erase_if(all, [&](const std::string& node) { return retired.contains(node); });
    return all;
}

void Ledger::note(const std::string& what) {
    char at[32];
    std::snprintf(at, sizeof at, "%+11.3fs ", seconds(now()));
    timeline += at + what + "\n";
}

void Ledger::violated(const std::string& guarantee, const std::string& text) {
    if (std::ranges::count(violations, guarantee, &Violation::guarantee) > 0) return;
    violations.push_back({guarantee, text});
    note("VIOLATION of " + guarantee + ": " + text);
}

} // namespace fairway::sim::schedules
