#include "config/load/text_file.hpp"

#include "config/load/files.hpp"

#include <fcntl.h>
#include <fnmatch.h>
#include <glob.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <utility>

namespace fairway::load {
namespace {

namespace fs = std::filesystem;

thread_local TextSource source; ///< of this thread

Kinds kinds() { return source.any_kind ? Kinds::any : Kinds::regular; }

} // namespace

Reading::Reading(TextSource s) : outer_(std::exchange(source, std::move(s))) {}
Reading::~Reading() { source = std::move(outer_); }

bool reads_latency_map() { return !source.without_latency_map; }

bool is_for_any_host() { return source.for_any_host; }

bool take_yaml_tokens(std::size_t count) {
    if (count > source.yaml_tokens) return false;
    source.yaml_tokens -= count;
    return true;
}

std::optional<std::string> read_text(const std::string& file, std::string& why) {
    if (source.given) {
        const auto found = source.given->find(absolute(file));
        if (found != source.given->end()) return found->second;
        why = "its text was not sent";
        return std::nullopt;
    }
    if (source.keep)
        if (const auto kept = source.keep->find(absolute(file)); kept != source.keep->end())
            return kept->second;
    auto text = read_octets(FileAccess::at(file), kinds(), why);
    if (text && source.keep) (*source.keep)[absolute(file)] = *text;
    return text;
}

std::optional<std::string> text_at(const std::string& path, const Place& named_by, Diagnostics& problems) {
    std::string why;
    auto octets = read_text(path, why);
    if (!octets) problems.error(named_by, "`" + path + "` cannot be read: " + why);
    TextFile file = as_text(std::move(octets).value_or(""));
    if (!file.ok()) problems.error({path, 1}, file.error);
    return octets && file.ok() ? std::optional(std::move(file.text)) : std::nullopt;
}

bool may_look_for(const std::string& file) {
    std::error_code ignored;
    return source.below.empty() ||
           fs::weakly_canonical(file, ignored).string().starts_with(source.below + "/");
}

namespace {

/// What who judges for another has found, in a form that says so.
std::string judged(std::string why) {
    if (!why.empty() && source.judge)
        why += " (for the user " + source.judge->name + ", as whom the daemon runs)";
    return why;
}

/// We may not look at it, which says nothing about the daemon.
bool left_open(const std::string& file, int wanted) {
    const bool denied =
        source.unjudged && faccessat(AT_FDCWD, file.c_str(), wanted, AT_EACCESS) != 0 && errno == EACCES;
    if (denied) source.unjudged->push_back(file);
    return denied;
}

} // namespace

std::string closed(const std::string& file) {
    if (!may_look_for(file) || left_open(file, R_OK)) return {};
    const AsUser as(source.judge);
    const std::string why = unreadable(file, kinds());
    if (!why.empty()) FileAccess::depends_on(file); // its content is read at each use, not by the load
    return judged(why);
}

std::optional<std::string> secret_text(const std::string& file, std::string& why) {
    if (!may_look_for(file) || left_open(file, R_OK)) return std::nullopt;
    const AsUser as(source.judge);
    FileAccess::depends_on(file);
    TextFile read = read_text_file(file);
    why = judged(read.error);
    return read.ok() ? std::optional(std::move(read.text)) : std::nullopt;
}

std::string closed_program(const std::string& file,
                           const std::function<std::string(const std::string&)>& fault) {
    struct stat s {};
    const bool for_nobody = stat(file.c_str(), &s) == 0 && (s.st_mode & 0111) == 0;
    if (!may_look_for(file) || (!for_nobody && left_open(file, R_OK | X_OK))) return {};
    const AsUser as(source.judge);
    const std::string why = fault(file);
    if (!why.empty()) FileAccess::depends_on(file);
    return judged(why);
}

std::vector<std::string> matching(const std::string& pattern) {
    std::vector<std::string> all;
    if (source.given) {
        const std::string whole = absolute(pattern);
        for (const auto& [file, text] : *source.given)
            if (fnmatch(whole.c_str(), file.c_str(), FNM_PATHNAME | FNM_PERIOD) == 0) all.push_back(file);
        return all;
    }
    glob_t found{};
    const std::string copy = FileAccess::copy(); // it has the files that there were
    const std::string there = copy.empty() ? pattern : copy + absolute(pattern);
    if (glob(there.c_str(), 0, nullptr, &found) == 0)
        all.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
    for (std::string& file : all) file.erase(0, copy.size());
    globfree(&found);
    FileAccess::matched(pattern, all);
    return all;
}

} // namespace fairway::load
