#include "daemon/files/tokens.hpp"

#include "config/load/idna.hpp"
#include "config/load/node.hpp"
#include "config/system/text_file.hpp"
#include "config/text.hpp"

#include <algorithm>
#include <sstream>
#include <stdexcept>

namespace fairway::daemon {

namespace {

/// Applies one limit of a line. Returns what is wrong with it, or an empty string. The word is quoted only
/// once it is known to be a limit, because it may be a misplaced token.
std::string read_token_limit(const std::string& word, policies::Permissions& permissions) {
    if (word.starts_with("team=")) {
        if (!permissions.team.empty()) return "the team is given twice";
        permissions.team = word.substr(word.find('=') + 1);
        return permissions.team.empty() || word.find(',') != std::string::npos
                   ? "team= needs the name of one team"
                   : "";
    }
    const bool of_commands = word == "read-only" || word.starts_with("commands=");
    if (!of_commands && !word.starts_with("services="))
        return "a line has the form NAME TOKEN, optionally followed by read-only, commands=A,B or "
               "services=A,B, or team=NAME";
    auto& names = of_commands ? permissions.commands : permissions.services;
    if (names) return of_commands ? "the commands are limited twice" : "the services are limited twice";
    names.emplace();
    if (word == "read-only") return {};
    const auto known = policies::permission_names();
    std::istringstream items(word.substr(word.find('=') + 1) + ",");
    for (std::string item; std::getline(items, item, ',');) {
        if (item.empty()) return "a list has an empty item. Separate the items by commas without spaces";
        if (of_commands && std::ranges::count(known, item) == 0)
            return "there is no permission " + load::with_nearest(item, known);
        if (!of_commands) {
            std::string why;
            const auto name = Name::parse(load::ascii_name(item, why).value_or(item));
            if (!name || name->to_string().find('.') == std::string::npos)
                return "`" + item + "` is not the full domain name of a service";
            item = name->to_string();
        }
        names->insert(item);
    }
    return {};
}

std::string limit_to_team(policies::Permissions& permissions) {
    const auto allowed = policies::team_permissions();
    if (permissions.services) return "team= and services= exclude each other";
    if (!permissions.commands) permissions.commands = allowed;
    for (const std::string& command : *permissions.commands)
        if (!allowed.contains(command)) return "the token of a team cannot have the permission " + command;
    return {};
}

std::string read_token_limits(std::istream& words, policies::Permissions& permissions) {
    for (std::string word; words >> word;)
        if (std::string wrong = read_token_limit(word, permissions); !wrong.empty()) return wrong;
    if (!permissions.team.empty()) return limit_to_team(permissions);
    if (permissions.commands && permissions.services)
        for (const std::string& command : *permissions.commands)
            if (!policies::is_of_services(command))
                return command + " affects all services, and cannot be limited to some";
    return {};
}

} // namespace

bool same_secret(std::string_view a, std::string_view b) {
    if (a.size() != b.size()) return false;
    volatile unsigned char difference = 0; // volatile: no comparison may end early
    for (std::size_t i = 0; i < a.size(); ++i)
        difference = static_cast<unsigned char>(difference | (a[i] ^ b[i]));
    return difference == 0;
}

Tokens Tokens::read(const std::filesystem::path& file) {
    const TextFile content = read_text_file(file.string());
    if (!content.ok()) throw std::runtime_error(file.string() + ": " + content.error);
    Tokens tokens;
    std::string_view rest = content.text;
    int number = 0;
    while (const auto line = take_line(rest)) {
        ++number;
        const auto wrong = [&](const std::string& what) {
            return std::runtime_error(file.string() + ":" + std::to_string(number) + ": " + what);
        };
        std::istringstream words(std::string(line->substr(0, line->find('#'))));
        Entry e;
        if (!(words >> e.name)) continue;
        if (!(words >> e.token))
            throw wrong(line->find('=') == line->npos
                            ? "a line has the form NAME TOKEN"
                            : "a line has the form NAME TOKEN, with a blank between them");
        if (const std::string odd = invisible_in(*line); !odd.empty())
            throw wrong("the line has " + odd + ", which is invisible");
        if (e.token.starts_with("commands=") || e.token.starts_with("services=") ||
            e.token.starts_with("team="))
            throw wrong("the token of " + e.name + " is missing before its limits");
        if (const std::string why = read_token_limits(words, e.permissions); !why.empty()) throw wrong(why);
        if (e.token.size() < shortest_token)
            throw wrong("the token of " + e.name + " is shorter than " + std::to_string(shortest_token) +
                        " characters; openssl rand -hex 20 makes one");
        if (tokens.owner(e.token)) throw wrong("the token of " + e.name + " is another's too");
        tokens.all_.push_back(std::move(e));
    }
    return tokens;
}

std::optional<std::string> Tokens::owner(std::string_view token) const {
    std::optional<std::string> found;
    for (const Entry& e : all_) // all of them: who it is shows in no time either
        if (same_secret(e.token, token)) found = e.name;
    return found;
}

policies::Permissions Tokens::permissions(std::string_view token) const {
    policies::Permissions found{.commands = policies::Permissions::Names()};
    for (const Entry& e : all_)
        if (same_secret(e.token, token)) found = e.permissions;
    return found;
}

} // namespace fairway::daemon
