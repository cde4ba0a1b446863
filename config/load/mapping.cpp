#include "config/load/mapping.hpp"

#include "config/load/check_keys.hpp"
#include "config/sentence.hpp"

#include <algorithm>

namespace fairway::load {

std::vector<std::string_view> words_of(std::string_view list) {
    constexpr std::string_view between = " | ";
    std::vector<std::string_view> out;
    while (!list.empty()) {
        const std::size_t end = std::min(list.find(between), list.size());
        out.push_back(list.substr(0, end));
        list.remove_prefix(std::min(end + between.size(), list.size()));
    }
    return out;
}

namespace {

/// Keys that people type, and where what they mean is said.
struct Hint {
    std::string_view path, key, instead;
};
constexpr Hint hints[] = {
    {"services.*", "check", "A service names its checks in `application`, as in `application: web`"},
    {"services.*", "checks", "A service names its checks in `application`, as in `application: web`"},
    {"services.*.endpoints.*", "priority",
     "The policy sets the order of the datacenters: `policy: {type: active_passive, order: [FIRST, "
     "SECOND]}`"},
    {"services.*.endpoints.*", "order",
     "The policy sets the order of the datacenters: `policy: {type: active_passive, order: [FIRST, "
     "SECOND]}`"},
};

} // namespace

void not_supported(Place place, std::string_view key, Diagnostics& problems) {
    problems.error(std::move(place), "`" + std::string(key) + "` is not supported yet");
}

Mapping::Mapping(const Node& node, std::string_view path, Diagnostics& problems, std::string_view scalar_key)
    : place_(node.place()), path_(path), problems_(problems) {
    if (node.is_mapping()) {
        for (const Node::Member& m : node.members) entries_.push_back({m.key.text, m.key.place(), &m.value});
    } else if (node.is_scalar() && !scalar_key.empty()) {
        entries_.push_back({scalar_key, node.place(), &node});
    } else {
        const Key* k = find_key(path);
        problems.error(
            place_,
            (k ? "`" + std::string(k->name() == "*" ? k->parent() : k->path) + "`" : std::string("this")) +
                " must be a mapping, but it is " + node.describe() + (k ? example_of(*k) : ""));
        return;
    }
    check(Extent::whole);
}

Mapping::Mapping(Place place, std::vector<Entry> entries, std::string_view path, Diagnostics& problems,
                 Extent extent)
    : place_(std::move(place)), path_(path), problems_(problems), entries_(std::move(entries)) {
    check(extent);
}

void Mapping::check(Extent extent) {
    const auto there = [&](std::string_view name) {
        return std::any_of(entries_.begin(), entries_.end(), [&](const Entry& e) { return e.name == name; });
    };
    for (const Key* k : children(path_))
        if (k->required && extent == Extent::whole && !there(k->name()))
            problems_.error(place_, "`" + std::string(k->name()) + "` is missing");
    for (Entry& e : entries_) check_entry(e);
    std::erase_if(entries_, [](const Entry& e) { return !e.value; });
}

/// Takes the value from an entry that must not be read.
void Mapping::check_entry(Entry& e) {
    std::vector<std::string_view> known;
    for (const Key* k : children(path_)) {
        if (k->name() == e.name || k->name() == "*") {
            if (!k->supported) not_supported(e.place, k->path, problems_), e.value = nullptr;
            return;
        }
        known.push_back(k->name());
    }
    for (const Hint& h : hints)
        if (h.path == path_ && h.key == e.name) {
            problems_.error(e.place,
                            "there is no key `" + std::string(e.name) + "`. " + std::string(h.instead));
            e.value = nullptr;
            return;
        }
    if (const Node* type = path_ == "checks.*" ? get("type") : nullptr)
        std::erase_if(known, [&](std::string_view name) { return !applies_to(name, type->text); });
    std::string message = "there is no key " + with_nearest(e.name, known);
    if (nearest(e.name, known).empty()) {
        message += ". The keys here are " + fairway::listed({known.begin(), known.end()});
    }
    problems_.error(e.place, message);
    e.value = nullptr;
}

const Node* Mapping::get(std::string_view name) const {
    assert(find_key(std::string(path_) + (path_.empty() ? "" : ".") + std::string(name)) &&
           "not in the schema");
    for (const Entry& e : entries_)
        if (e.name == name) return e.value;
    return nullptr;
}

std::optional<Mapping> Mapping::section(std::string_view name, std::string_view scalar_key) const {
    const Node* n = get(name);
    if (!n) return std::nullopt;
    return Mapping(*n, key(name).path, problems_, scalar_key);
}

std::span<const Node> Mapping::items(std::string_view name) const {
    const Node* n = get(name);
    if (!n) return {};
    if (!n->is_sequence()) wrong(*n, key(name), problems_);
    return n->items;
}

Place Mapping::place_of(std::string_view name) const {
    for (const Entry& e : entries_)
        if (e.name == name) return e.place;
    return place_;
}

const Key& Mapping::key(std::string_view name) const {
    for (const Key* k : children(path_))
        if (k->name() == name) return *k;
    assert(false && "not in the schema");
    return *find_key("include");
}

bool Mapping::listed(const Key& k, std::string_view word) {
    const auto words = words_of(k.words);
    return std::find(words.begin(), words.end(), word) != words.end();
}

void Mapping::no_such_word(const Node& n, const Key& k) const {
    if (n.is_scalar() && listed(k, n.text))
        return not_supported(n.place(), std::string(k.path) + ": " + n.text, problems_);
    const auto words = words_of(k.words);
    std::string message = "`" + std::string(k.name()) + "` must be " +
                          fairway::listed({words.begin(), words.end()}, "or") + ", but it is ";
    message += n.is_scalar() ? with_nearest(n.text, words) : n.describe();
    problems_.error(n.place(), message);
}

} // namespace fairway::load
