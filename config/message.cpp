#include "config/message.hpp"

#include "config/sentence.hpp"

#include <algorithm>
#include <cctype>

namespace fairway {

namespace {

/// U+2062 and U+2063. A version that does not remove them shows the same text.
constexpr std::string_view opening_mark = "\xe2\x81\xa2", closing_mark = "\xe2\x81\xa3";
constexpr std::string_view mark_prefix = opening_mark.substr(0, 2);

} // namespace

std::string foreign_text(std::string_view text) {
    if (text.empty()) return {};
    const bool stop = text.ends_with('.');
    text.remove_suffix(stop ? 1 : 0);
    return std::string(opening_mark)
        .append(unmarked(std::string(text)))
        .append(closing_mark)
        .append(stop ? "." : "");
}

std::string unmarked(std::string text) {
    std::size_t kept = text.find(mark_prefix);
    if (kept == text.npos) return text;
    // The removal of one mark may join the bytes around it to another one.
    for (std::size_t next = kept; next < text.size(); ++next) {
        const char c = text[kept++] = text[next];
        if (c != opening_mark.back() && c != closing_mark.back()) continue;
        const std::string_view so_far(text.data(), kept);
        if (so_far.ends_with(opening_mark) || so_far.ends_with(closing_mark)) kept -= opening_mark.size();
    }
    text.resize(kept);
    return text;
}

std::string without_foreign_text(std::string_view text) {
    std::string own;
    for (std::size_t begin = 0; (begin = text.find(opening_mark)) != text.npos;) {
        own += text.substr(0, begin);
        const std::size_t end = text.find(closing_mark, begin);
        text = end == text.npos ? "" : text.substr(end + closing_mark.size());
        const bool bracketed = own.ends_with(" (") && (text.starts_with(')') || text.starts_with(".)"));
        if (bracketed) text.remove_prefix(text.find(')') + 1);
        if (bracketed || own.ends_with(": ") || own.ends_with(", ")) own.resize(own.size() - 2);
    }
    return own.append(text);
}

std::string shell_word(std::string_view argument) {
    constexpr std::string_view plain =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:=,@+%";
    if (!argument.empty() && argument.find_first_not_of(plain) == argument.npos) return std::string(argument);
    std::string text = "'";
    for (const char letter : argument) text += letter == '\'' ? "'\\''" : std::string(1, letter);
    return text + "'";
}

std::string to_string(const std::vector<Offer>& offers) {
    std::string text;
    for (const Offer& offer : offers) {
        // A period after a command would be copied with it.
        std::string clause = with_capital(offer.condition) + ": " + offer.command;
        if (!text.empty()) clause.front() = static_cast<char>(std::tolower(clause.front()));
        text += (text.empty() ? "" : "; ") + clause;
    }
    return text;
}

std::string OperatorMessage::text() const {
    if (offers.empty()) return prose;
    return as_sentence(prose) + (prose.empty() ? "" : " ") + to_string(offers);
}

} // namespace fairway
