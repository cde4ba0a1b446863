// What all commands do with the daemon's answers.
#include "config/sentence.hpp"
#include "daemon/ctl/command.hpp"
#include "daemon/json/trailing_command.hpp"
#include "policies/commands.hpp"

#include <grp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <deque>

namespace fairway::ctl {

namespace {

/// Whose members may use a socket; where it cannot be seen it is the package's.
std::string group_of(const std::string& socket) {
    struct stat s {};
    const group* owners = stat(socket.c_str(), &s) == 0 ? getgrgid(s.st_gid) : nullptr;
    return owners ? owners->gr_name : "fairway";
}

/// The next step when the daemon is unreachable; for an unprivileged user, everything that is missing.
daemon::MessageParts what_to_do(const Context& c) {
    if (c.client.remote())
        return {"Check that the daemon is running, and that --url matches its control.listen.", {}};
    if (access(c.client.place().c_str(), W_OK) != 0 && errno == EACCES) {
        const std::string owners = group_of(c.client.place());
        if (owners == "root") return {"Only root may use this socket. Retry with sudo.", {}};
        return {"Only root and the group " + owners +
                    " may use this socket and read the configuration. Join the group, then log in again:",
                "sudo usermod -aG " + owners + " $USER"};
    }
    return {"Check --socket, and that the daemon is running:", "systemctl status fairwayd"};
}

/// Prints a detail of a result, indented, with its command on a line of its own.
void show_detail(Context& c, const std::string& detail, bool accepted) {
    const auto print = [&](const std::string& text) {
        accepted ? c.terminal.line(text) : c.terminal.note(text);
    };
    const auto parts = daemon::split_trailing_command(detail);
    print("  " + parts.prose);
    if (!parts.command.empty()) print("    " + parts.command);
}

} // namespace

int complain(Context& c, const std::string& why, int exit) {
    c.terminal.error(why);
    return exit;
}

int complain(Context& c, const Answer& answer) {
    if (answer.misdirected) return complain(c, answer.text);
    if (!answer.reached) {
        c.terminal.error("cannot reach fairwayd on " + c.client.place() + ": " + answer.text);
        const auto next = what_to_do(c);
        c.terminal.error(next.prose, next.command);
        return unreachable;
    }
    const std::string why = answer.body.text("error");
    return complain(c, why.empty() ? "unexpected response, HTTP " + std::to_string(answer.status) : why,
                    answer.status == 400 || answer.status == 404 ? bad_input
                    : answer.status == 503                       ? unreachable
                                                                 : refused);
}

int show_result(Context& c, const Answer& answer) {
    const bool is_result = answer.reached && !answer.body.at("accepted").is_null();
    if (!is_result) return complain(c, answer);
    const bool accepted = answer.body.flag("accepted");
    if (c.json) {
        c.terminal.document(answer.body.pretty());
        return accepted ? ok : refused;
    }
    accepted ? c.terminal.message(as_sentence(answer.body.text("message")))
             : c.terminal.error(answer.body.text("message"));
    for (const auto& d : answer.body.at("details").items()) show_detail(c, d.text(), accepted);
    if (const std::string why = answer.body.text("not_stored"); !why.empty())
        c.terminal.error("The change is in effect but not saved yet, so a restart may lose it: " + why);
    return accepted ? ok : refused;
}

void warn_of_no_effect(const Terminal& terminal, const std::string& what, const std::string& when) {
    terminal.note("Warning: " + what + " has no effect " + when + ".");
}

void ignore_arguments(Context& c, std::initializer_list<std::string_view> names, const std::string& when) {
    for (const Argument& a : c.arguments) {
        if (c.text(a.name).empty() || std::ranges::count(names, a.name) == 0) continue;
        warn_of_no_effect(c.terminal, a.spelling(), when);
        c.said.erase(a.name);
    }
}

int post_command(Context& c, const std::string& route, const PostOptions& options) {
    const auto kinds = policies::command_kinds();
    const auto kind = std::ranges::find(kinds, route, &policies::CommandKind::route);
    std::vector<daemon::JsonField> fields = options.converted;
    std::deque<std::string> keys; // a field does not own its key
    for (const Argument& a : c.arguments) {
        if (c.text(a.name).empty() || std::ranges::count(options.handled, a.name) > 0) continue;
        std::string& key = keys.emplace_back(a.name);
        std::ranges::replace(key, '-', '_');
        if (kind != kinds.end() && std::ranges::count(policies::options_of(kind->blank), key) == 0)
            return complain(c, "The operation `" + std::string(kind->recorded) + "` takes no " +
                                   a.spelling() + ". Nothing was changed.");
        if (a.kind == Argument::Kind::flag) fields.emplace_back(key.c_str(), true);
        else fields.emplace_back(key.c_str(), c.text(a.name));
    }
    return show_result(c, c.client.post("/v1/" + route, daemon::json_object(fields), options.patience));
}

int read_report(Context& c, daemon::JsonValue& report, bool detailed) {
    const Answer answer = c.client.status(detailed);
    report = answer.body;
    return answer.ok() ? ok : complain(c, answer);
}

std::string Argument::spelling() const {
    if (kind != Kind::positional && kind != Kind::positionals) return "--" + name;
    std::string upper = name;
    for (char& letter : upper) letter = static_cast<char>(std::toupper(letter));
    return upper;
}

std::string Context::text(const std::string& name) const {
    const auto it = said.find(name);
    return it == said.end() ? std::string() : it->second;
}

} // namespace fairway::ctl
