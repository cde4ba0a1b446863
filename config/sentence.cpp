#include "config/sentence.hpp"

#include <algorithm>
#include <cmath>

namespace fairway {

std::string with_capital(std::string text) {
    const auto lower = [](char c) { return c >= 'a' && c <= 'z'; };
    const std::size_t space = std::min(text.find(' '), text.size());
    const bool target = space + 1 < text.size() && text[space + 1] >= '0' && text[space + 1] <= '9';
    const std::size_t end =
        space > 1 && (text[space - 1] == ',' || text[space - 1] == ':') ? space - 1 : space;
    if (end > 0 && !target && std::ranges::all_of(text.substr(0, end), lower))
        text.front() = static_cast<char>(text.front() - 'a' + 'A');
    return text;
}

std::string as_sentence(const std::string& clause) {
    if (clause.empty() || clause.ends_with('.') || clause.ends_with(':')) return clause;
    const std::size_t last = clause.rfind(". ");
    const bool command = clause.find("fairwayctl ", last == clause.npos ? 0 : last) != clause.npos;
    return with_capital(clause) + (command ? "" : ".");
}

std::string listed(const std::vector<std::string>& names, const std::string& conjunction) {
    std::string text;
    for (std::size_t i = 0; i < names.size(); ++i)
        text += (i == 0 ? "" : i + 1 == names.size() ? ' ' + conjunction + ' ' : ", ") + names[i];
    return text;
}

std::string percent(double part) { return std::to_string(std::lround(part * 100)) + "%"; }

void add_sentence(std::string& text, const std::string& clause) {
    if (!clause.empty()) text += (text.empty() ? "" : " ") + as_sentence(clause);
}

} // namespace fairway
