// Sentences: decisions say their reasons in clauses, and people read whole sentences.
#pragma once

#include <string>
#include <vector>

namespace fairway {

/// With a capital letter in front, unless the first word may be a name that the user chose.
std::string with_capital(std::string text);

/// A clause with a capital letter and a full stop. What ends with a full stop, or with a colon before a list,
/// is whole already, and stays as it is. A command at the end gets no full stop, so that it can be copied.
std::string as_sentence(const std::string& clause);

/// "east, eu and west".
std::string listed(const std::vector<std::string>& names, const std::string& conjunction = "and");

/// "40%" of 0.4.
std::string percent(double part);

/// Adds a clause as a sentence of its own; an empty one adds nothing.
void add_sentence(std::string& text, const std::string& clause);

} // namespace fairway
