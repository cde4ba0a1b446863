#include "config/difference.hpp"

#include <algorithm>
#include <set>
#include <string_view>

namespace fairway {

namespace {

/// Every key and every section above one.
std::set<std::string_view> places(const std::vector<Written::Line>& lines) {
    std::set<std::string_view> all;
    for (const Written::Line& line : lines) {
        const std::string_view key = line.key;
        for (auto at = key.find(Written::within); at != key.npos; at = key.find(Written::within, at + 1))
            all.insert(key.substr(0, at));
        all.insert(key);
    }
    return all;
}

/// The largest section around `key` that the other configuration does not have, or the key itself.
std::string_view newest(std::string_view key, const std::set<std::string_view>& others) {
    for (auto at = key.find(Written::within); at != key.npos; at = key.find(Written::within, at + 1))
        if (!others.contains(key.substr(0, at))) return key.substr(0, at);
    return key;
}

std::string shown(std::string_view key) {
    std::string text(key);
    std::ranges::replace(text, Written::within, '.');
    return text;
}

/// Whoever knows the URL of a web hook may post to it; it may stand alone or in a list as well.
bool may_be_secret(const std::string& key, const std::string& value) {
    const bool hook = key.find(".hooks.") != key.npos || key.starts_with("alerts.");
    return (hook && value.find("://") != value.npos) || key.find(".headers.") != key.npos;
}

} // namespace

Written::Written(std::vector<Line> lines) {
    std::ranges::sort(lines);
    const auto length = [](std::size_t n) { return static_cast<std::uint32_t>(n); };
    lengths_.reserve(lines.size());
    std::string_view previous;
    for (const auto& [key, value] : lines) {
        const auto shared = static_cast<std::size_t>(std::ranges::mismatch(key, previous).in1 - key.begin());
        lengths_.push_back({length(shared), length(key.size() - shared), length(value.size())});
        text_.append(key, shared).append(value);
        previous = key;
    }
    text_.shrink_to_fit();
}

std::vector<Written::Line> Written::lines() const {
    std::vector<Line> all;
    all.reserve(lengths_.size());
    std::string key;
    std::size_t at = 0;
    for (const auto& [shared, rest, value] : lengths_) {
        key.erase(shared).append(text_, at, rest);
        all.push_back({key, text_.substr(at + rest, value)});
        at += rest + value;
    }
    return all;
}

std::vector<KeyChange> differences(const Written& before, const Written& after) {
    using enum KeyChange::Kind;
    const auto old_lines = before.lines(), new_lines = after.lines();
    const auto old_places = places(old_lines), new_places = places(new_lines);
    std::vector<KeyChange> all;
    std::string_view told; // the section told last
    const auto tell_one_sided = [&](const Written::Line& line, KeyChange::Kind kind) {
        const auto place = newest(line.key, kind == added ? old_places : new_places);
        const bool section = place != line.key;
        if (section && place == told) return;
        told = section ? place : std::string_view();
        KeyChange c{.kind = kind, .key = shown(place), .before = {}, .after = {}};
        if (!section) (kind == added ? c.after : c.before) = line.value;
        all.push_back(std::move(c));
    };
    auto o = old_lines.begin(), n = new_lines.begin();
    while (o != old_lines.end() || n != new_lines.end()) {
        const bool gone = n == new_lines.end() || (o != old_lines.end() && o->key < n->key);
        const bool fresh = o == old_lines.end() || (n != new_lines.end() && n->key < o->key);
        if (gone) tell_one_sided(*o, removed);
        else if (fresh) tell_one_sided(*n, added);
        else if (o->value != n->value)
            all.push_back({.kind = changed, .key = shown(o->key), .before = o->value, .after = n->value});
        o += !fresh;
        n += !gone;
    }
    for (KeyChange& c : all) {
        for (auto* value : {&c.before, &c.after})
            if (*value && may_be_secret(c.key, **value)) *value = "(not shown)";
    }
    return all;
}

} // namespace fairway
