// What all commands do with the daemon's answers.
#include "config/sentence.hpp"
#include "daemon/ctl/command.hpp"

#include <grp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

namespace fairway::ctl {

namespace {

/// Whose members may use a socket; where it cannot be seen it is the package's.
std::string group_of(const std::string& socket) {
    struct stat s {};
    const group* owners = stat(socket.c_str(), &s) == 0 ? getgrgid(s.st_gid) : nullptr;
    return owners ? owners->gr_name : "fairway";
}

/// All that an ordinary user lacks, at once.
std::string what_to_do(const Context& c) {
    if (c.client.remote())
        return "Check that the daemon runs, that control.listen has this address, and that --url is right.";
    if (access(c.client.place().c_str(), W_OK) != 0 && errno == EACCES) {
        const std::string owners = group_of(c.client.place());
        if (owners == "root") return "Only root may use it: sudo fairwayctl";
        return "Only root and the group " + owners +
               " may use it and read the configuration. To join the group, run this and log in again: sudo "
               "usermod -aG " +
               owners + " $USER";
    }
    return "Check that the daemon runs (systemctl status fairwayd) and that --socket is right.";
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
        return complain(c, what_to_do(c), unreachable);
    }
    const std::string why = answer.body.text("error");
    return complain(c, why.empty() ? "unexpected answer, HTTP " + std::to_string(answer.status) : why,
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
    accepted ? c.terminal.line(as_sentence(answer.body.text("message")))
             : c.terminal.error(answer.body.text("message"));
    for (const auto& d : answer.body.at("details").items())
        accepted ? c.terminal.line("  " + d.text()) : c.terminal.note("  " + d.text());
    if (const std::string why = answer.body.text("not_stored"); !why.empty())
        c.terminal.error("This is in force, but not saved yet. A restart may forget it: " + why);
    return accepted ? ok : refused;
}

int post_command(Context& c, const std::string& path, std::initializer_list<const char*> texts,
                 std::initializer_list<const char*> flags) {
    std::vector<daemon::JsonField> fields;
    for (const char* field : texts) fields.emplace_back(field, c.text(field));
    for (const char* field : flags) {
        std::string argument = field;
        std::ranges::replace(argument, '_', '-');
        fields.emplace_back(field, c.flag(argument));
    }
    return show_result(c, c.client.post(path, daemon::json_object(fields)));
}

int read_report(Context& c, daemon::JsonValue& report) {
    const Answer answer = c.client.get("/v1/status");
    report = answer.body;
    return answer.ok() ? ok : complain(c, answer);
}

std::string Context::text(const std::string& name) const {
    const auto it = said.find(name);
    return it == said.end() ? std::string() : it->second;
}

} // namespace fairway::ctl
