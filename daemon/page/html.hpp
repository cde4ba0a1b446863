// HTML as text: everything that was not written here goes through escape().
#pragma once

#include "config/message.hpp"
#include "config/time.hpp"

#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace fairway::daemon::page {

/// Text that can become neither markup nor part of an attribute; what is no UTF-8, or a control character, is
/// replaced.
std::string escape(std::string_view text);

/// <a href="/service/NAME">NAME</a>; `to` is "service" or "datacenter". Nothing for no name.
std::string link(std::string_view to, std::string_view name);

using Parameters = std::vector<std::pair<std::string_view, std::string>>;
/// A URL for an attribute, without the parameters that are empty.
std::string url(const std::string& path, const Parameters& parameters);

std::string option(std::string_view value, std::string_view title, const std::string& chosen);
/// A labeled choice, or a field to type into where there would be too many. Empty if there is nothing to
/// choose.
std::string choice(const std::string& name, const std::string& title, std::set<std::string> all,
                   const std::string& chosen);

/// A command in a box of its own, with a button that copies it where there is JavaScript. It wraps between
/// words.
std::string command(std::string_view text);

/// Escapes a message. A command at its end gets a line of its own.
std::string message(const std::string& text);
/// Each command below its condition.
std::string offers(const std::vector<Offer>& all);

/// How good or bad a word is; also its colour and its sign, for those who see no colours.
enum class Mood { idle, good, warn, bad };
std::string state(Mood mood, std::string_view word);

/// The headline of the overview, in the colour of `mood` and with its icon, above the HTML in `details`.
std::string banner(Mood mood, std::string_view headline, std::string_view details);

std::string length(Duration d); ///< "40 s", "3 min 39 s", "3 h 20 min", "2 d 5 h"

// <time>, as people say it, with the exact moment behind it.
std::string ago(WallTime then, WallTime now);   ///< "8 min ago"
std::string begun(WallTime then, WallTime now); ///< "15:43 UTC (8 min)"
std::string since(WallTime then, WallTime now); ///< "since 15:43 UTC (8 min)"
std::string until(WallTime then, WallTime now); ///< "until 16:11 UTC (in 19 min)"

/// A share of answers, 0 to 1, as a bar and a number.
std::string share(double part);
std::string percents(double part); ///< the number alone

/// Names the command that lists the rows which a table omits; empty if it omits none.
std::string note_of_more(std::size_t all, std::size_t shown, const std::string& lists_all);

/// A table, or what to say where it has no rows. Cells are HTML; the first of each row is its head.
struct Table {
    std::string caption; ///< for those who do not see it
    std::vector<std::string> head;
    std::vector<std::vector<std::string>> rows;
    std::string to_string(std::string_view if_empty) const;
};

/// <section>; `id` is replaced live.
std::string section(std::string_view id, std::string_view title, std::string_view content);

struct Frame {
    std::string title, node;
    WallTime at{};
    std::uint64_t generation = 0;
    Duration age{};         ///< of `at`; it grows while the control thread does not respond
    Mood mood = Mood::good; ///< of everything: title and icon show it, in a tab among many
    std::string tab{};      ///< what the tab says in place of the title
};

/// The whole document around what <main> holds.
std::string document(const Frame& frame, std::string_view main);

/// The icon, with a mark where `state` is "warn" or "bad".
std::string icon(std::string_view state);

} // namespace fairway::daemon::page
