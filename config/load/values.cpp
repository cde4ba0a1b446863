#include "config/comparison.hpp"
#include "config/load/mapping.hpp"
#include "config/text.hpp"

#include <algorithm>
#include <cmath>
#include <cstdio>

namespace fairway::load {
namespace {

std::string plain(double d) {
    char out[32];
    std::snprintf(out, sizeof out, "%.15g", d);
    return out;
}

std::string bound(const Key& key, double d) {
    if (key.type == Type::share) return plain(d * 100) + '%';
    if (key.type != Type::duration && key.type != Type::seconds) return plain(d);
    return to_string(
        std::chrono::duration_cast<Duration>(std::chrono::duration<double, std::milli>(d * 1000)));
}

/// What a message speaks of: "`interval`", "each entry of `listen`".
std::string subject(const Key& key) {
    const auto quoted = [](std::string_view name) { return '`' + std::string(name) + '`'; };
    if (key.name() != "[]" && key.name() != "*") return quoted(key.name());
    const std::string_view list = key.parent();
    return "each entry of " + quoted(list.substr(list.rfind('.') + 1));
}

bool in_range(const Node& n, const Key& key, double d, Diagnostics& problems) {
    if (d >= key.least && d <= key.most) return true;
    std::string range = "at least " + bound(key, key.least);
    if (std::isfinite(key.most)) range = "between " + bound(key, key.least) + " and " + bound(key, key.most);
    problems.error(n.place(), subject(key) + " must be " + range + ", but it is " + n.describe());
    return false;
}

/// A whole number without sign, in digits.
std::optional<std::uint64_t> whole(const Node& n) {
    return n.is_scalar() ? exact_integer<std::uint64_t>(n.text) : std::nullopt;
}

std::optional<double> share(const Node& n) {
    if (!n.is_scalar()) return std::nullopt;
    if (n.text == "0") return 0.0; // nothing needs no unit
    if (!n.text.ends_with('%')) return std::nullopt;
    auto d = parse_number(std::string_view(n.text).substr(0, n.text.size() - 1));
    if (d) *d /= 100;
    return d;
}

/// Text that is passed to a server or a program keeps any final line end. Text that is searched for keeps one
/// that was typed. Elsewhere a line end has no meaning.
bool keeps_line_end(const Node& n, const Key& key) {
    const auto among = [&](std::initializer_list<std::string_view> paths) {
        return std::ranges::find(paths, key.path) != paths.end();
    };
    if (n.line_end == Node::LineEnd::none) return false;
    if (among({"checks.*.send", "checks.*.command.[]", "services.*.hooks.*.exec.[]"})) return true;
    return n.line_end == Node::LineEnd::typed &&
           among({"checks.*.body", "checks.*.body_regex", "checks.*.expect"});
}

} // namespace

void wrong(const Node& n, const Key& key, Diagnostics& problems, std::string_view what) {
    const std::string expected(what.empty() ? describe(key.type) : what);
    problems.error(n.place(), subject(key) +
                                  (expected.starts_with("at least one") ? " must have " : " must be ") +
                                  expected + ", but it is " + n.describe() +
                                  (key.type == Type::boolean && n.quoted ? " in quotes" : "") +
                                  (what.empty() ? example_of(key) : ""));
}

bool read_value(const Node& n, const Key& key, bool& out, Diagnostics& problems) {
    assert(key.type == Type::boolean);
    const auto is = [&](std::initializer_list<std::string_view> words) { // YAML 1.2 section 10.3.2
        return n.is_scalar() && !n.quoted && std::find(words.begin(), words.end(), n.text) != words.end();
    };
    const bool yes = is({"true", "True", "TRUE"});
    if (!yes && !is({"false", "False", "FALSE"})) return wrong(n, key, problems), false;
    out = yes;
    return true;
}

bool read_value(const Node& n, const Key& key, unsigned& out, Diagnostics& problems) {
    assert(key.type == Type::count);
    const auto value = whole(n);
    if (!value) return wrong(n, key, problems), false;
    if (!in_range(n, key, static_cast<double>(*value), problems)) return false;
    assert(key.most <= 4294967295.0);
    out = static_cast<unsigned>(*value);
    return true;
}

bool read_value(const Node& n, const Key& key, std::uint16_t& out, Diagnostics& problems) {
    assert(key.type == Type::port);
    const auto value = whole(n);
    if (!value || *value < 1 || *value > 65535) return wrong(n, key, problems), false;
    out = static_cast<std::uint16_t>(*value);
    return true;
}

bool read_value(const Node& n, const Key& key, double& out, Diagnostics& problems) {
    assert(key.type == Type::decimal || key.type == Type::share);
    const auto value = key.type == Type::share ? share(n)
                       : n.is_scalar()         ? parse_number(n.text)
                                               : std::nullopt;
    if (!value) return wrong(n, key, problems), false;
    if (!in_range(n, key, *value, problems)) return false;
    out = *value;
    return true;
}

bool read_value(const Node& n, const Key& key, Duration& out, Diagnostics& problems) {
    assert(key.type == Type::duration || key.type == Type::seconds);
    const auto value = n.is_scalar() ? parse_duration(n.text) : std::nullopt;
    if (!value && whole(n))
        return wrong(n, key, problems, "a duration with its unit such as " + n.text + "s"), false;
    if (!value || (key.type == Type::seconds && *value % 1s != 0s)) return wrong(n, key, problems), false;
    if (!in_range(n, key, std::chrono::duration<double>(*value).count(), problems)) return false;
    out = *value;
    return true;
}

bool read_value(const Node& n, const Key& key, std::string& out, Diagnostics& problems) {
    const bool line_end = keeps_line_end(n, key);
    if (!n.is_scalar() || (n.text.empty() && !line_end) || n.text.find('\0') != n.text.npos)
        return wrong(n, key, problems), false;
    out = key.type == Type::path ? n.path().string() : n.text;
    if (line_end) out += '\n';
    return true;
}

bool read_value(const Node& n, const Key& key, IpAddress& out, Diagnostics& problems) {
    assert(key.type == Type::address);
    const auto value = n.is_scalar() ? IpAddress::parse(n.text) : std::nullopt;
    if (!value) return wrong(n, key, problems), false;
    if (value->unspecified()) return wrong(n, key, problems, "an address clients can reach"), false;
    out = *value;
    return true;
}

bool read_value(const Node& n, const Key& key, SocketAddress& out, Diagnostics& problems) {
    assert(key.type == Type::socket);
    const auto value = n.is_scalar() ? SocketAddress::parse(n.text) : std::nullopt;
    if (!value) return wrong(n, key, problems), false;
    out = *value;
    return true;
}

bool read_value(const Node& n, const Key& key, Prefix& out, Diagnostics& problems) {
    assert(key.type == Type::prefix);
    const auto value = n.is_scalar() ? Prefix::parse(n.text) : std::nullopt;
    if (!value) return wrong(n, key, problems), false;
    out = *value;
    return true;
}

} // namespace fairway::load
