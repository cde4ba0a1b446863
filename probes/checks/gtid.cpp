#include "probes/checks/gtid.hpp"

#include "config/text.hpp"

#include <algorithm>
#include <mutex>
#include <vector>

namespace fairway::probes {

namespace {

/// Removes the text up to the next separator from `rest` and returns it, without leading white space.
std::string_view take_until(std::string_view& rest, char separator) {
    std::string_view part = rest.substr(0, rest.find(separator));
    rest.remove_prefix(std::min(rest.size(), part.size() + 1));
    part.remove_prefix(std::min(part.size(), part.find_first_not_of(" \n")));
    return part;
}

using GtidRanges = std::vector<std::pair<std::uint64_t, std::uint64_t>>; // first and last, from 1

std::uint64_t size_of_union(GtidRanges ranges) {
    std::ranges::sort(ranges);
    std::uint64_t size = 0, reached = 0;
    for (const auto& [first, last] : ranges) {
        if (last <= reached) continue;
        size += last - std::max(first - 1, reached);
        reached = last;
    }
    return size;
}

// Of the process, because a replica and its source may be probed by different threads.
std::mutex holdings_lock;
std::map<std::string, GtidCounts> holdings;
constexpr std::size_t most_holdings = 65536;

} // namespace

std::uint64_t total(const GtidCounts& counts) {
    std::uint64_t sum = 0;
    for (const auto& [origin, count] : counts) sum += count;
    return sum;
}

std::optional<GtidCounts> mariadb_counts(std::string_view list, std::string_view author) {
    GtidCounts counts;
    while (!list.empty()) {
        std::string_view gtid = take_until(list, ',');
        if (gtid.empty()) continue;
        const std::string domain(take_until(gtid, '-'));
        const std::string_view server = take_until(gtid, '-');
        const auto sequence = exact_integer<std::uint64_t>(gtid);
        if (!sequence) return std::nullopt;
        if (author.empty() || server == author) counts[domain] = std::max(counts[domain], *sequence);
    }
    return counts;
}

std::optional<GtidCounts> mysql_counts(std::string_view set, std::string_view author) {
    std::map<std::string, GtidRanges> ranges;
    while (!set.empty()) {
        std::string_view entry = take_until(set, ',');
        const std::string uuid(take_until(entry, ':'));
        if (uuid.empty() != entry.empty()) return std::nullopt;
        for (std::string origin = uuid; !entry.empty();) {
            std::string_view part = take_until(entry, ':');
            if (!part.empty() && (part[0] < '0' || part[0] > '9')) { // a tag, since MySQL 8.3
                origin = uuid + ':' + std::string(part);
                continue;
            }
            const auto first = exact_integer<std::uint64_t>(take_until(part, '-'));
            const auto last = part.empty() ? first : exact_integer<std::uint64_t>(part);
            if (!first || !last || *first == 0 || *last < *first) return std::nullopt;
            if (author.empty() || uuid == author) ranges[origin].emplace_back(*first, *last);
        }
    }
    GtidCounts counts;
    for (auto& [origin, all] : ranges) counts[origin] = size_of_union(std::move(all));
    return counts;
}

void remember_holdings(const std::string& uuid, GtidCounts counts) {
    const std::scoped_lock lock(holdings_lock);
    if (holdings.size() >= most_holdings) holdings.clear();
    holdings[uuid] = std::move(counts);
}

std::optional<GtidCounts> shared_with_source(GtidCounts held, const GtidCounts& retrieved,
                                             const std::string& uuid, const std::string& source) {
    const std::scoped_lock lock(holdings_lock);
    const auto known = holdings.find(source);
    for (auto& [origin, count] : held) {
        if (retrieved.contains(origin)) continue;
        if (known != holdings.end())
            count = known->second.contains(origin) ? std::min(count, known->second.at(origin)) : 0;
        else if (origin.starts_with(uuid)) return std::nullopt;
    }
    return held;
}

} // namespace fairway::probes
