// The parts of a message for operators: its prose, the foreign text that it quotes, and the commands that it
// offers.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace fairway {

// The output of a target, a hook or an API server may contain secrets. It is marked where it enters the
// daemon, so that it can be told apart in any sentence and in any stored record. The marks are invisible
// characters, and are removed where text leaves the daemon.

/// Marks foreign text. An empty text stays empty, and a final full stop stays at the end.
std::string foreign_text(std::string_view text);
/// The whole text, without the marks.
std::string unmarked(std::string text);
/// Omits the foreign text, and the punctuation that introduces it. Where truncation has removed the closing
/// mark, all the rest is omitted.
std::string without_foreign_text(std::string_view text);

/// An argument of an offered command, in quotes if a shell would split or expand it: 'www.example.com A'.
std::string shell_word(std::string_view argument);

/// A command, and when or why to run it.
struct Offer {
    std::string condition; ///< "to fail back"
    std::string command;
    bool accepts_risk = false; ///< it is never shown without its condition
};

/// "To fail back: fairwayctl failback shop". No full stop follows the last command.
std::string to_string(const std::vector<Offer>& offers);

struct OperatorMessage {
    std::string prose;
    std::vector<Offer> offers;

    OperatorMessage(std::string text = {}, std::vector<Offer> all = {}) // NOLINT(*-explicit-*)
        : prose(std::move(text)), offers(std::move(all)) {}
    OperatorMessage(const char* text) : prose(text) {} // NOLINT(*-explicit-*)

    bool empty() const { return prose.empty() && offers.empty(); }
    /// The prose, and then the offers.
    std::string text() const;
};

} // namespace fairway
