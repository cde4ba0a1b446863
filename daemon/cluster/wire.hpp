// The encoding of values in node messages.
//
// WireWriter and WireReader have the same operations, so one template describes a message for both
// directions. Integers are varints, or little-endian with fixed(). A duration is a varint of microseconds. A
// text and a list begin with their length.
#pragma once

#include "config/time.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <concepts>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace fairway::daemon {

/// The default limit. A longer text is truncated when written, and invalid when read.
constexpr std::size_t longest_wire_text = 1000;

/// Packs fields into bits, lowest first. A bool takes one bit, an optional<bool> two (present, value), and
/// any other optional one (present).
std::uint64_t pack_flags(const auto&... fields) {
    std::uint64_t bits = 0, next = 1;
    const auto pack = [&]<class T>(const T& field) {
        const auto put = [&](bool set) { bits |= set ? next : 0, next <<= 1; };
        put(static_cast<bool>(field));
        if constexpr (std::same_as<T, std::optional<bool>>) put(field.value_or(false));
    };
    return (pack(fields), ..., bits);
}

/// The inverse of pack_flags(), for fields that are still empty.
void unpack_flags(std::uint64_t bits, auto&... fields) {
    const auto unpack = [&]<class T>(T& field) {
        if constexpr (std::same_as<T, bool>) field = bits & 1;
        else if (bits & 1) field.emplace();
        bits >>= 1;
        if constexpr (std::same_as<T, std::optional<bool>>) {
            if (field) field = (bits & 1) != 0;
            bits >>= 1;
        }
    };
    (unpack(fields), ...);
}

class WireWriter {
  public:
    static constexpr bool reads = false;
    explicit WireWriter(Now at) : now(at) {}

    void operator()(const auto&... values) { (put(values), ...); }
    void fixed(std::unsigned_integral auto n) {
        for (std::size_t i = 0; i < sizeof n; ++i) bytes += static_cast<char>(n >> (8 * i));
    }
    void flags(const auto&... fields) { put(pack_flags(fields...)); }
    template<class E> void enumerator(E value, E) { put(static_cast<std::uint64_t>(value)); }
    void text(std::string_view t, std::size_t longest) {
        t = t.substr(0, longest);
        put(t.size());
        bytes += t;
    }
    void clock(WallTime t) { fixed(static_cast<std::uint64_t>(t.time_since_epoch().count())); }
    void age(Instant t) { put(now.mono - t); }
    void age(WallTime t, bool future) { put(Duration(future ? t - now.wall : now.wall - t)); }
    void embedded(const auto& value, std::size_t longest, auto print, auto) { text(print(value), longest); }
    template<class T> void list(const std::vector<T>& all, std::size_t, auto each) {
        put(all.size());
        for (const T& one : all) each(one);
    }
    template<class T> void list(const std::map<std::string, T>& all, std::size_t, auto each) {
        put(all.size());
        for (const auto& [key, one] : all) put(key), each(one);
    }
    bool at_end() const { return false; }

    const Now now;
    std::string bytes;

  private:
    void put(std::unsigned_integral auto value) {
        std::uint64_t n = value;
        for (; n >= 0x80; n >>= 7) bytes += static_cast<char>(n | 0x80);
        bytes += static_cast<char>(n);
    }
    void put(double d) { fixed(std::bit_cast<std::uint64_t>(d)); }
    void put(Duration d) { put(static_cast<std::uint64_t>(std::max(d, Duration{}) / 1us)); }
    void put(const std::string& t) { text(t, longest_wire_text); }
    void put(const std::vector<std::string>& all) {
        list(all, 1, [&](auto& t) { put(t); });
    }
};

/// After an error good() is false, and the values read are meaningless.
class WireReader {
  public:
    static constexpr bool reads = true;
    WireReader(std::string_view bytes, Now at) : now(at), rest_(bytes) {}

    void operator()(auto&... values) { (get(values), ...); }
    template<std::unsigned_integral T> void fixed(T& n) {
        n = 0;
        for (std::size_t i = 0; i < sizeof n; ++i) n |= static_cast<T>(T{byte()} << (8 * i));
    }
    void flags(auto&... fields) { unpack_flags(number(), fields...); }
    template<class E> void enumerator(E& value, E last) {
        value = static_cast<E>(number(static_cast<std::uint64_t>(last)));
    }
    void text(std::string& t, std::size_t longest) {
        const std::size_t size = number(longest);
        t = rest_.substr(0, size);
        rest_.remove_prefix(t.size());
        good_ &= t.size() == size;
    }
    void clock(WallTime& t) {
        constexpr std::int64_t latest = 7'258'118'400'000; // the year 2200: an offset must fit a Duration
        const auto ms = static_cast<std::int64_t>(eight_bytes());
        t = WallTime(std::chrono::milliseconds(std::clamp<std::int64_t>(ms, 0, latest)));
    }
    void age(Instant& t) { t = now.mono - duration(); }
    void age(WallTime& t, bool future) {
        const auto distance = std::chrono::floor<WallTime::duration>(duration());
        t = future ? now.wall + distance : now.wall - distance;
    }
    /// A value in a text format of its own, within an element of a list. The element is skipped if `parse`
    /// rejects the text.
    void embedded(auto& value, std::size_t longest, auto, auto parse) {
        std::string t;
        text(t, longest);
        if (auto parsed = parse(t)) value = std::move(*parsed);
        else skip_ = true;
    }
    /// `least`: the size of the smallest element, so that a false length allocates nothing.
    template<class T> void list(std::vector<T>& all, std::size_t least, auto each) {
        for (std::size_t n = length(least); n > 0 && good_; --n) {
            each(all.emplace_back());
            if (std::exchange(skip_, false)) all.pop_back();
        }
    }
    template<class T> void list(std::map<std::string, T>& all, std::size_t least, auto each) {
        std::string key;
        for (std::size_t n = length(least); n > 0 && good_; --n) get(key), each(all[key]);
    }
    bool at_end() const { return rest_.empty(); }
    bool good() const { return good_; }

    const Now now;

  private:
    std::uint8_t byte() {
        good_ &= !rest_.empty();
        return rest_.empty() ? 0 : static_cast<std::uint8_t>(std::exchange(rest_, rest_.substr(1)).front());
    }
    std::uint64_t number(std::uint64_t most = std::numeric_limits<std::uint64_t>::max()) {
        std::uint64_t n = 0, last = 0x80;
        for (int shift = 0; shift < 64 && last >= 0x80; shift += 7)
            last = byte(), n |= (last & 0x7F) << shift;
        good_ &= last < 0x80 && n <= most;
        return good_ ? n : 0;
    }
    std::size_t length(std::size_t least) {
        const std::uint64_t n = number();
        good_ &= n <= rest_.size() / least;
        return n;
    }
    std::uint64_t eight_bytes() {
        std::uint64_t n = 0;
        return fixed(n), n;
    }
    Duration duration() {
        constexpr std::uint64_t longest = std::chrono::days(366) / 1us;
        return std::chrono::microseconds(std::min(number(), longest));
    }
    template<std::unsigned_integral T> void get(T& n) {
        n = static_cast<T>(number(std::numeric_limits<T>::max()));
    }
    void get(bool& b) { b = number() != 0; }
    void get(double& d) { d = std::bit_cast<double>(eight_bytes()), good_ &= std::isfinite(d); }
    void get(Duration& d) { d = duration(); }
    void get(std::string& t) { text(t, longest_wire_text); }
    void get(std::vector<std::string>& all) {
        list(all, 1, [&](auto& t) { get(t); });
    }

    std::string_view rest_;
    bool good_ = true, skip_ = false;
};

} // namespace fairway::daemon
