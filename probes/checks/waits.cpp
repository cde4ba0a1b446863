#include "probes/checks/waits.hpp"

#include "probes/checks/tools.hpp"

#include <algorithm>

namespace fairway::probes {

Duration Waits::longest(const std::string& target, const std::vector<std::string>& waits, Instant now) {
    constexpr std::size_t most_targets = 4096; // a target that is removed while it waits leaves its entry
    const auto before = since_.extract(target);
    if (waits.empty()) return {};
    if (since_.size() >= most_targets) since_.clear();
    std::map<std::string, Instant>& since = since_[target];
    Instant oldest = now;
    for (const std::string& wait : waits) {
        since[wait] = before && before.mapped().contains(wait) ? before.mapped().at(wait) : now;
        oldest = std::min(oldest, since[wait]);
    }
    return now - oldest;
}

Duration note_waits(const Look& at, const std::vector<std::string>& waits) {
    const std::string target = at.spec.check->name + ' ' + at.address.to_string();
    return at.tools.waits.longest(target, waits, at.loop().now().mono);
}

} // namespace fairway::probes
