#include "probes/glue/pattern.hpp"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <ctime>
#include <map>
#include <memory>
#include <set>

namespace fairway::probes {

namespace {

using Code = std::unique_ptr<pcre2_code, decltype([](pcre2_code* c) { pcre2_code_free(c); })>;
using Data =
    std::unique_ptr<pcre2_match_data, decltype([](pcre2_match_data* d) { pcre2_match_data_free(d); })>;
using MatchContext = std::unique_ptr<pcre2_match_context,
                                     decltype([](pcre2_match_context* c) { pcre2_match_context_free(c); })>;

// Some ms of backtracking and 2 MB: PCRE2 allows 10 million steps and 20 GB, which is seconds of this thread.
constexpr std::uint32_t match_limit = 100'000;
constexpr std::uint32_t heap_limit_kib = 2048;
constexpr std::size_t kept_patterns = 1000; // more have never been configured; then they are compiled anew

PCRE2_SPTR units(std::string_view text) { return reinterpret_cast<PCRE2_SPTR>(text.data()); }

/// The CPU time that a search may take. PCRE2's match limit starts anew at each position of the text, so it
/// does not bound the search (pcre2api(3)); a callout at each item of the pattern does.
class Budget {
  public:
    Budget(std::chrono::milliseconds time, std::size_t text_size) {
        constexpr std::size_t usual_text = 65536;
        ends_ = used() + time * (1 + text_size / (usual_text + 1));
    }
    static int callout(pcre2_callout_block*, void* self) noexcept {
        auto& budget = *static_cast<Budget*>(self);
        return ++budget.steps_ % 128 == 0 && used() > budget.ends_ ? PCRE2_ERROR_CALLOUT : 0;
    }

  private:
    static std::chrono::nanoseconds used() {
        timespec t{};
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
        return std::chrono::seconds(t.tv_sec) + std::chrono::nanoseconds(t.tv_nsec);
    }
    std::chrono::nanoseconds ends_{};
    unsigned steps_ = 0;
};

struct Compiled {
    Code backtracking;
    Code one_pass;       ///< for PCRE2's DFA algorithm; null: the pattern would mean something else there
    bool costly = false; ///< `one_pass` has succeeded where backtracking gave up, so it is tried first
};

Code compile(const std::string& pattern, std::uint32_t options) {
    int error = 0;
    PCRE2_SIZE at = 0;
    return Code(pcre2_compile(units(pattern), pattern.size(), options, &error, &at, nullptr));
}

/// Recursion, verbs, atomic groups and possessive quantifiers depend on the algorithm (pcre2matching(3)).
bool needs_backtracking(std::string_view pattern) {
    constexpr std::array<std::string_view, 9> marks{"(?R", "(?0", "\\g", "(*", "(?>", "*+", "++", "?+", "}+"};
    return std::ranges::any_of(marks, [&](std::string_view m) { return pattern.find(m) != pattern.npos; });
}

/// Writes `x+` as `xx*`. For `+` the DFA algorithm keeps a state for each number of repetitions
/// (pcre2_dfa_match.c, OP_TYPEPLUS), and so runs out of states. PCRE2's own callouts delimit the items.
std::string without_plus(const std::string& pattern, const pcre2_code* with_callouts) {
    for (const std::string_view odd : {"\\Q", "\\c", "#"}) // the end of an item may be no quantifier
        if (pattern.find(odd) != pattern.npos) return pattern;
    using Items = std::set<std::pair<std::size_t, std::size_t>>; // offset and length
    Items items;
    const auto note = [](pcre2_callout_enumerate_block* item, void* all) {
        static_cast<Items*>(all)->emplace(item->pattern_position, item->next_item_length);
        return 0;
    };
    pcre2_callout_enumerate(with_callouts, note, &items);
    std::string out;
    std::size_t done = 0;
    for (const auto& [offset, length] : items) {
        if (offset < done || offset + length > pattern.size()) continue;
        std::string_view item = std::string_view(pattern).substr(offset, length);
        if (item.ends_with("+?")) item.remove_suffix(1);
        if (item.size() < 2 || !item.ends_with('+') || item.starts_with(')') || item == "\\+") continue;
        item.remove_suffix(1);
        out.append(pattern, done, offset - done).append(item).append(item) += '*';
        done = offset + length;
    }
    return out.append(pattern, done);
}

Compiled& compiled(const std::string& pattern) {
    thread_local std::map<std::string, Compiled, std::less<>> known;
    if (const auto found = known.find(pattern); found != known.end()) return found->second;
    if (known.size() >= kept_patterns) known.clear();
    Compiled& c = known[pattern];
    c.backtracking = compile(pattern, PCRE2_AUTO_CALLOUT);
    const std::string linear = c.backtracking ? without_plus(pattern, c.backtracking.get()) : pattern;
    if (!c.backtracking) c.backtracking = compile("(?C)" + pattern, 0); // too long for a callout at each item
    if (!needs_backtracking(pattern)) // with this prefix all starting positions are followed at once
        c.one_pass =
            compile("(?s:.*)(?:" + linear + ")", PCRE2_AUTO_CALLOUT | PCRE2_ANCHORED | PCRE2_NO_AUTO_POSSESS);
    return c;
}

/// `match` calls PCRE2 with match data and limits.
template<class F> Match within_limits(std::string_view text, std::chrono::milliseconds time, F match) {
    const Data data(pcre2_match_data_create(1, nullptr));
    const MatchContext limits(pcre2_match_context_create(nullptr));
    if (!data || !limits) return Match::too_costly;
    Budget budget(time, text.size());
    pcre2_set_callout(limits.get(), &Budget::callout, &budget);
    pcre2_set_match_limit(limits.get(), match_limit);
    pcre2_set_heap_limit(limits.get(), heap_limit_kib);
    const int found = match(data.get(), limits.get());
    if (found >= 0) return Match::yes;
    return found == PCRE2_ERROR_NOMATCH ? Match::no : Match::too_costly;
}

Match by_backtracking(const Compiled& c, std::string_view text, SearchTime time) {
    return within_limits(text, time.backtracking, [&](pcre2_match_data* data, pcre2_match_context* limits) {
        return pcre2_match(c.backtracking.get(), units(text), text.size(), 0, 0, data, limits);
    });
}

Match in_one_pass(const Compiled& c, std::string_view text, SearchTime time) {
    if (!c.one_pass) return Match::too_costly;
    return within_limits(text, time.one_pass, [&](pcre2_match_data* data, pcre2_match_context* limits) {
        pcre2_set_match_limit(limits, ~std::uint32_t{0}); // here it counts lookaheads, one for each character
        std::array<int, 1000> states{};
        return pcre2_dfa_match(c.one_pass.get(), units(text), text.size(), 0, PCRE2_DFA_SHORTEST, data,
                               limits, states.data(), states.size());
    });
}

} // namespace

Match search(const std::string& pattern, std::string_view text, SearchTime time) {
    Compiled& c = compiled(pattern);
    if (!c.backtracking) return Match::no;
    const Match first = c.costly ? in_one_pass(c, text, time) : by_backtracking(c, text, time);
    if (first != Match::too_costly) return first;
    const Match second = c.costly ? by_backtracking(c, text, time) : in_one_pass(c, text, time);
    if (second != Match::too_costly) c.costly = !c.costly;
    return second;
}

} // namespace fairway::probes
