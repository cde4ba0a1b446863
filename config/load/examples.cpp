// Examples for messages about a value of the wrong shape.
#include "config/load/mapping.hpp"

#include <algorithm>

namespace fairway::load {
namespace {

/// Of the keys of a first configuration. All others are derived from the schema.
constexpr std::pair<std::string_view, std::string_view> written_examples[] = {
    {"zones", "{gtm.example.com: {nameservers: {ns1: [192.0.2.53]}}}"},
    {"zones.*", "{nameservers: {ns1: [192.0.2.53]}}"},
    {"zones.*.nameservers", "{ns1: [192.0.2.53], ns2: [198.51.100.53]}"},
    {"datacenters", "{east: {}, west: {}}"},
    {"checks", "{web: {type: https, path: /healthz}}"},
    {"checks.*", "{type: https, path: /healthz}"},
    {"checks.*.headers", "{Accept: application/json}"},
    {"services", "{www.gtm.example.com: {policy: weighted, application: web, endpoints: ...}}"},
    {"services.*", "{policy: weighted, application: web, endpoints: ...}"},
    {"services.*.endpoints", "{east: {addresses: [192.0.2.10]}, west: {addresses: [198.51.100.10]}}"},
    {"services.*.endpoints.*", "{addresses: [192.0.2.10]}"},
    {"self_doubt.references", "[tcp://203.0.113.1:443]"},
};

std::string example_value(const Key& key) {
    using Written = std::pair<std::string_view, std::string_view>;
    if (const auto* e = std::ranges::find(written_examples, key.path, &Written::first);
        e != std::end(written_examples))
        return std::string(e->second);
    const auto inner = children(key.path);
    const bool plain = !key.fallback.empty() && key.fallback.find_first_of(" `") == std::string_view::npos;
    if (plain && key.type != Type::list && key.type != Type::mapping) return std::string(key.fallback);
    switch (key.type) {
    case Type::list: return "[" + (inner.empty() ? "..." : example_value(*inner.front())) + "]";
    case Type::mapping: {
        if (inner.empty()) return "{}";
        const Key& first = *inner.front();
        return "{" + std::string(first.name() == "*" ? "NAME" : first.name()) + ": " + example_value(first) +
               "}";
    }
    case Type::word: return key.words.empty() ? "..." : std::string(words_of(key.words).front());
    case Type::boolean: return "true";
    case Type::duration:
    case Type::seconds: return "10s";
    case Type::address: return "192.0.2.10";
    case Type::socket: return "\"192.0.2.53:53\"";
    case Type::prefix: return "203.0.113.0/24";
    case Type::port: return "443";
    case Type::name: return "example.com";
    default: return "...";
    }
}

} // namespace

std::string example_of(const Key& key) {
    if (key.type != Type::mapping && key.type != Type::list) return {};
    const std::string name(key.name() == "*" ? "NAME" : key.name());
    return ". Example: `" + (name == "[]" ? "- " : name + ": ") + example_value(key) + "`";
}

} // namespace fairway::load
