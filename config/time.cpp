#include "config/time.hpp"

#include "config/text.hpp"

#include <array>
#include <ctime>

namespace fairway {
namespace {

struct Unit {
    std::string_view text;
    Duration length;
};

// Longest first: to_string() takes the first that divides exactly. Microseconds and nanoseconds are there so
// that every duration has a text that reads back.
constexpr std::array<Unit, 7> units{
    {{"d", 24h}, {"h", 1h}, {"m", 1min}, {"s", 1s}, {"ms", 1ms}, {"us", 1us}, {"ns", 1ns}}};

const Unit* find_unit(std::string_view text) {
    for (const Unit& u : units)
        if (u.text == text) return &u;
    return nullptr;
}

std::string number_and(std::int64_t n, std::string_view unit) { return std::to_string(n).append(unit); }

/// "4m10s": a whole number of `big` and, if any, of `small`; what is below is of no interest beside it.
std::string pair(Duration d, const Unit& big, const Unit& small) {
    std::string out = number_and(d / big.length, big.text);
    if (auto rest = (d % big.length) / small.length) out += number_and(rest, small.text);
    return out;
}

/// "2.8s" below ten of a unit, "42s" above.
std::string tenths(Duration d, const Unit& u) {
    auto t = d / (u.length / 10);
    if (t >= 100 || t % 10 == 0) return number_and(t / 10, u.text);
    return std::to_string(t / 10) + '.' + number_and(t % 10, u.text);
}

} // namespace

std::optional<Duration> parse_duration(std::string_view text) {
    constexpr std::string_view digits = "0123456789";
    const auto take = [&](std::size_t length) {
        const std::string_view part = text.substr(0, length);
        text.remove_prefix(part.size());
        return part;
    };
    Duration sum{};
    const Unit* previous = nullptr;
    do {
        const auto whole = exact_integer<std::int64_t>(take(text.find_first_not_of(digits)));
        const bool point = take_prefix(text, '.');
        const std::string_view fraction = take(text.find_first_not_of(digits));
        const Unit* unit = find_unit(take(text.find_first_of(digits)));
        if (!whole || !unit || (point && fraction.empty()) || (previous && unit <= previous))
            return std::nullopt;
        Duration part{}, place = unit->length;
        for (const char digit : fraction) {
            if (digit != '0' && (place == Duration::zero() || place.count() % 10 != 0)) return std::nullopt;
            place = place.count() % 10 == 0 ? place / 10 : Duration::zero();
            part += (digit - '0') * place;
        }
        if (Duration::max() - sum < part || *whole > (Duration::max() - sum - part) / unit->length)
            return std::nullopt;
        sum += *whole * unit->length + part;
        previous = unit;
    } while (!text.empty());
    return sum;
}

std::string to_string(Duration d) {
    if (d == Duration::zero()) return "0s";
    for (const Unit& u : units)
        if (d % u.length == Duration::zero()) return number_and(d / u.length, u.text);
    return {}; // unreachable: every count divides by one nanosecond
}

std::string brief(Duration d) {
    if (d < Duration::zero()) return "-" + brief(-d);
    if (d == Duration::zero()) return "0s";
    const auto& [day, hour, minute, second, milli, micro, nano] = units;
    if (d >= day.length) return pair(d, day, hour);
    if (d >= hour.length) return pair(d, hour, minute);
    if (d >= minute.length) return pair(d, minute, second);
    for (const Unit* u : {&second, &milli, &micro})
        if (d >= u->length) return tenths(d, *u);
    return number_and(d.count(), nano.text);
}

std::optional<WallTime> parse_time(const std::string& text) {
    std::tm t{};
    const char* rest = strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S.", &t);
    const auto ms = rest ? exact_integer<int>(std::string_view(rest).substr(0, 3)) : std::nullopt;
    if (!ms) return std::nullopt;
    return WallTime(std::chrono::seconds(timegm(&t)) + std::chrono::milliseconds(*ms));
}

std::string to_string(WallTime t) {
    using namespace std::chrono;
    const auto day = floor<days>(t);
    const year_month_day date{day};
    const hh_mm_ss<milliseconds> clock{t - day};
    std::string text = "0000-00-00T00:00:00.000Z";
    const auto put = [&](std::size_t last, std::int64_t n) {
        for (; n > 0; n /= 10) text[last--] = static_cast<char>('0' + n % 10);
    };
    put(6, unsigned{date.month()});
    put(9, unsigned{date.day()});
    put(12, clock.hours().count());
    put(15, clock.minutes().count());
    put(18, clock.seconds().count());
    put(22, clock.subseconds().count());
    const int years{date.year()};
    if (years < 0 || years > 9999) return std::to_string(years) + text.substr(4);
    put(3, years);
    return text;
}

} // namespace fairway
