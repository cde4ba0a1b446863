#include "config/load/programs.hpp"

#include "config/load/text_file.hpp"
#include "config/text.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fstream>

namespace fairway::load {
namespace {

constexpr const char* colon = ": "; // between what cannot be run and why

bool executable(const std::string& path) { return faccessat(AT_FDCWD, path.c_str(), X_OK, AT_EACCESS) == 0; }

bool in_path(const std::string& name) {
    const char* set = std::getenv("PATH");
    // Who asks may have less in it than a service: systemd.exec(5).
    const std::string all = (set ? std::string(set) + ':' : std::string()) +
                            "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
    std::string_view rest = all;
    while (!rest.empty()) {
        const std::size_t end = std::min(rest.find(':'), rest.size());
        if (executable(std::string(rest.substr(0, end)) + '/' + name)) return true;
        rest.remove_prefix(std::min(end + 1, rest.size()));
    }
    return false;
}

/// What begins the file, up to its first line end (execve(2) reads 255 octets of it).
std::string first_line(const std::string& path) {
    std::string head(255, '\0');
    std::ifstream in(path, std::ios::binary);
    in.read(head.data(), static_cast<std::streamsize>(head.size()));
    head.resize(static_cast<std::size_t>(in.gcount()));
    return head.substr(0, head.find('\n'));
}

std::string interpreter_fault(std::string_view line) {
    line = trimmed(line.substr(2));
    const std::size_t end = std::min(line.find_first_of(" \t"), line.size());
    const std::string interpreter(line.substr(0, end));
    if (interpreter.empty()) return "its first line names no interpreter: #!/bin/sh";
    if (!executable(interpreter))
        return "its first line names " + interpreter + ", which is not there or cannot be executed";
    const std::string_view more = trimmed(line.substr(end));
    if (!interpreter.ends_with("/env") || more.empty() || more.front() == '-') return {};
    const std::string named(more.substr(0, more.find_first_of(" \t")));
    return in_path(named) ? std::string() : "its first line names " + named + ", which is nowhere in PATH";
}

} // namespace

std::string program_fault(const std::string& path) {
    struct stat s {};
    if (stat(path.c_str(), &s) != 0) return errno == ENOENT ? "there is no such file" : std::strerror(errno);
    if (S_ISDIR(s.st_mode)) return "it is a directory";
    if (!S_ISREG(s.st_mode)) return "it is no regular file"; // nobody waits for what a pipe would say
    if (!executable(path)) return "it cannot be executed: run chmod +x on it";
    const std::string line = first_line(path);
    if (line.starts_with("\xef\xbb\xbf"))
        return "it begins with a byte-order mark, so that its #! is not seen: save it without";
    if (!line.starts_with("#!")) return {};
    if (line.ends_with('\r'))
        return "its first line ends with a carriage return, as Windows has it, and no interpreter has such a "
               "name: "
               "dos2unix takes them out";
    return interpreter_fault(line);
}

void read_program(const Node& program, std::string& out, Diagnostics& problems) {
    std::string why;
    if (program.text.find('/') == program.text.npos) {
        if (!in_path(program.text)) why = "it is nowhere in PATH";
    } else {
        out = program.path().string();
        why = closed_program(out, program_fault);
    }
    if (!why.empty())
        problems.warning(program.place(),
                         "`" + program.text + "` is not there or cannot be run" + colon + why);
}

Diagnostics refusing_programs(const Diagnostics& problems) {
    Diagnostics out(problems.faults());
    for (const Diagnostic& d : problems.all()) {
        using enum Diagnostic::Severity;
        const bool program = d.message.find(std::string(" cannot be run") + colon) != std::string::npos;
        if (d.severity == left_out) out.fault(d.place, d.message);
        else if (d.severity == unsafe) out.unsafe(d.place, d.message);
        else if (d.severity == error || program) out.error(d.place, d.message);
        else out.warning(d.place, d.message);
    }
    return out;
}

} // namespace fairway::load
