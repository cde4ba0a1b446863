#include "daemon/alerts/muted_routes.hpp"

#include "config/load/time_zone.hpp"
#include "config/load/yaml.hpp"
#include "config/text.hpp"

#include <algorithm>
#include <array>
#include <regex>
#include <stdexcept>

namespace fairway::daemon {

namespace {

using YamlNode = load::Node;
using AlertLabels = std::map<std::string, std::string>;

std::span<const YamlNode> items_at(const YamlNode& node, std::string_view key) {
    const YamlNode* list = node.find(key);
    return list ? std::span<const YamlNode>(list->items) : std::span<const YamlNode>();
}

std::string text_at(const YamlNode& node, std::string_view key) {
    const YamlNode* value = node.find(key);
    return value ? value->text : "";
}

int interval_number(std::string_view word) {
    constexpr std::array days{"sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"};
    if (const auto* day = std::ranges::find(days, word); day != days.end())
        return static_cast<int>(day - days.begin());
    if (const auto number = exact_integer<int>(word)) return *number;
    throw std::runtime_error("not a number");
}

/// The ranges are such as "1:5" or "monday". A negative number counts back from `last`. No ranges contain
/// everything.
bool ranges_contain(std::span<const YamlNode> ranges, int value, int last = 0) {
    const auto bound = [&](std::string_view word) {
        const int number = interval_number(word);
        return number < 0 ? last + number + 1 : number;
    };
    return ranges.empty() || std::ranges::any_of(ranges, [&](const YamlNode& range) {
               const std::string_view text = range.text;
               return bound(text.substr(0, text.find(':'))) <= value &&
                      value <= bound(text.substr(text.find(':') + 1));
           });
}

int minute_of_day(std::string_view time) {
    return interval_number(time.substr(0, time.find(':'))) * 60 +
           interval_number(time.substr(time.find(':') + 1));
}

bool interval_contains(const YamlNode& interval, WallTime now) {
    using namespace std::chrono;
    if (const std::string location = text_at(interval, "location"); !location.empty() && location != "UTC") {
        std::string why;
        const auto zone = load::read_time_zone(location, why);
        if (!zone) throw std::runtime_error(why);
        now += zone->offset(now);
    }
    const auto today = floor<days>(now);
    const year_month_day date(today);
    const auto minute = floor<minutes>(now - today).count();
    const auto is_now = [&](const YamlNode& range) {
        return minute_of_day(text_at(range, "start_time")) <= minute &&
               minute < minute_of_day(text_at(range, "end_time"));
    };
    const auto number = [](auto part) { return static_cast<int>(static_cast<unsigned>(part)); };
    const auto times = items_at(interval, "times");
    return (times.empty() || std::ranges::any_of(times, is_now)) &&
           ranges_contain(items_at(interval, "weekdays"), number(weekday(today).c_encoding())) &&
           ranges_contain(items_at(interval, "days_of_month"), number(date.day()),
                          number((date.year() / date.month() / last).day())) &&
           ranges_contain(items_at(interval, "months"), number(date.month())) &&
           ranges_contain(items_at(interval, "years"), static_cast<int>(date.year()));
}

bool label_matches(const AlertLabels& labels, const std::string& name, std::string_view operation,
                   const std::string& wanted) {
    const auto label = labels.find(name);
    const std::string value = label == labels.end() ? "" : label->second;
    const bool is_same =
        operation.ends_with('~') ? std::regex_match(value, std::regex(wanted)) : value == wanted;
    return is_same != operation.starts_with('!');
}

/// The matcher is such as `severity=~"warning|critical"`.
bool matcher_holds(const AlertLabels& labels, const std::string& matcher) {
    const std::size_t operation = matcher.find_first_of("=!"), quote = matcher.find('"');
    if (quote == std::string::npos || operation > quote) throw std::runtime_error("not a matcher");
    std::string wanted;
    for (std::size_t i = quote + 1; i + 1 < matcher.size(); ++i)
        wanted += matcher[matcher[i] == '\\' ? ++i : i];
    return label_matches(labels, matcher.substr(0, operation),
                         std::string_view(matcher).substr(operation, quote - operation), wanted);
}

bool route_matches(const YamlNode& route, const AlertLabels& labels) {
    for (const auto& [key, operation] : {std::pair("match", "="), std::pair("match_re", "=~")})
        if (const YamlNode* wanted = route.find(key))
            for (const YamlNode::Member& m : wanted->members)
                if (!label_matches(labels, m.key.text, operation, m.value.text)) return false;
    return std::ranges::all_of(items_at(route, "matchers"),
                               [&](const YamlNode& m) { return matcher_holds(labels, m.text); });
}

class RouteWalk {
  public:
    RouteWalk(const YamlNode& file, const AlertLabels& labels, WallTime now)
        : file_(file), labels_(labels), now_(now) {}

    /// A route inherits the receiver of its parent, but not the time intervals.
    void visit(const YamlNode& route, std::string receiver) {
        if (route.find("receiver")) receiver = text_at(route, "receiver");
        bool has_child = false;
        for (const YamlNode& child : items_at(route, "routes")) {
            if (!route_matches(child, labels_)) continue;
            has_child = true;
            visit(child, receiver);
            if (text_at(child, "continue") != "true") break;
        }
        if (!has_child) (is_muted(route) ? muted : open).insert(receiver);
    }

    std::set<std::string> muted, open;

  private:
    bool is_muted(const YamlNode& route) const {
        const auto holds = [&](const YamlNode& name) { return is_current(name.text); };
        const auto active = items_at(route, "active_time_intervals");
        return std::ranges::any_of(items_at(route, "mute_time_intervals"), holds) ||
               (!active.empty() && std::ranges::none_of(active, holds));
    }

    bool is_current(const std::string& name) const {
        for (const char* section : {"time_intervals", "mute_time_intervals"})
            for (const YamlNode& named : items_at(file_, section))
                if (text_at(named, "name") == name)
                    return std::ranges::any_of(
                        items_at(named, "time_intervals"),
                        [&](const YamlNode& interval) { return interval_contains(interval, now_); });
        throw std::runtime_error("no such interval");
    }

    const YamlNode& file_;
    const AlertLabels& labels_;
    WallTime now_;
};

} // namespace

std::optional<std::set<std::string>> muted_receivers(const std::string& configuration,
                                                     const AlertLabels& labels, WallTime now) {
    if (configuration.find("time_intervals") == std::string::npos) return std::set<std::string>();
    Diagnostics problems;
    const auto file = load::parse_yaml(configuration, "", problems);
    const YamlNode* root = file ? file->find("route") : nullptr;
    if (!root) return std::nullopt;
    RouteWalk walk(*file, labels, now);
    try {
        walk.visit(*root, "");
    } catch (const std::runtime_error&) { return std::nullopt; }
    std::erase_if(walk.muted, [&](const std::string& receiver) { return walk.open.contains(receiver); });
    return walk.muted;
}

} // namespace fairway::daemon
