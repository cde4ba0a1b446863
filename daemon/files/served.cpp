#include "daemon/files/served.hpp"

#include "config/system/descriptor.hpp"
#include "config/system/text_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <sstream>
#include <stdexcept>

namespace fairway::daemon {

namespace fs = std::filesystem;

namespace {

/// Larger files (databases of where clients are) are not held in memory for a minute.
constexpr std::uint64_t most_held = 16 << 20;

std::optional<std::string> text_of(const std::string& path) {
    std::string why;
    return read_octets(path, Kinds::regular, why);
}

[[noreturn]] void cannot_write(const fs::path& file) {
    throw std::runtime_error(file.string() + ": " + std::strerror(errno));
}

/// For its owner alone, and on disk when this returns.
void write_file(const fs::path& file, std::string_view text) {
    const Descriptor out(open(file.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
    if (!out) cannot_write(file);
    while (!text.empty()) {
        const ssize_t n = write(out.fd(), text.data(), text.size());
        if (n < 0 && errno == EINTR) continue;
        if (n <= 0) cannot_write(file);
        text.remove_prefix(static_cast<std::size_t>(n));
    }
    if (fsync(out.fd()) != 0) cannot_write(file);
}

void sync_folder(const fs::path& folder) {
    const Descriptor fd(open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (fd) fsync(fd.fd());
}

fs::path in_copy(const fs::path& copy, const std::string& path) { return copy.string() + path; }

void put(const fs::path& copy, const fs::path& newest, const SourceFile& file) {
    const fs::path to = in_copy(copy, file.path);
    fs::create_directories(to.parent_path());
    if (file.text) return write_file(to, *file.text);
    if (load::FileStamp::of(file.path) != file.stamp) return; // replaced since: the new one serves as well
    std::error_code none;
    const fs::path before = in_copy(newest, file.path);
    if (fs::file_size(before, none) == file.stamp.size && !none &&
        fs::last_write_time(before) == fs::last_write_time(file.path)) {
        fs::create_hard_link(before, to); // the copies share it
        return;
    }
    fs::copy_file(file.path, to);
    fs::permissions(to, fs::perms::owner_read | fs::perms::owner_write);
    fs::last_write_time(to, fs::last_write_time(file.path));
}

} // namespace

SourceFiles source_files(const load::FileAccess& files) {
    SourceFiles all;
    for (const auto& [path, stamp] : files.read()) {
        if (stamp == load::FileStamp()) continue;  // there was none
        if (!fs::is_regular_file(path)) return {}; // a pipe was read, and has nothing more to say
        SourceFile f{path, std::nullopt, stamp};
        if (stamp.size <= most_held) f.text = text_of(path);
        if (load::FileStamp::of(path) != stamp) return {};
        all.push_back(std::move(f));
    }
    return all;
}

bool same(const fs::path& copy, const SourceFiles& files) {
    std::error_code none;
    std::size_t there = 0;
    for (const auto& entry : fs::recursive_directory_iterator(copy, none))
        there += entry.is_regular_file(none);
    return there == files.size() && std::ranges::all_of(files, [&](const SourceFile& f) {
               const std::string path = in_copy(copy, f.path).string();
               return f.text ? text_of(path) == f.text : load::FileStamp::of(path).size == f.stamp.size;
           });
}

ServedCopies::ServedCopies(const fs::path& state_directory) : folder_(state_directory / "served") {}

void ServedCopies::keep(const SourceFiles& files) const {
    const auto number = [&](unsigned n) { return folder_ / std::to_string(n); };
    if (files.empty() || same(number(1), files)) return;
    fs::create_directories(folder_);
    fs::permissions(folder_, fs::perms::owner_all);
    const fs::path next = folder_ / "new";
    fs::remove_all(next);
    for (const SourceFile& f : files) put(next, number(1), f);
    fs::remove_all(number(most));
    for (unsigned n = most; n > 1; --n)
        if (fs::exists(number(n - 1))) fs::rename(number(n - 1), number(n));
    fs::rename(next, number(1));
    sync_folder(folder_);
}

std::vector<fs::path> ServedCopies::of(const fs::path& file) const {
    std::vector<fs::path> all;
    std::error_code none;
    const std::string whole = load::absolute(file);
    for (unsigned n = 1; n <= most; ++n)
        if (const fs::path copy = folder_ / std::to_string(n);
            fs::is_regular_file(in_copy(copy, whole), none))
            all.push_back(copy);
    return all;
}

void ServedCopies::keep_data(const std::map<std::string, load::FileStamp>& files,
                             const std::set<std::string>& unusable) const {
    const fs::path data = folder_ / "data", next = folder_ / "data.new";
    std::error_code none;
    std::vector<fs::path> unused;
    for (const auto& entry : fs::recursive_directory_iterator(data, none))
        if (entry.is_regular_file(none) &&
            !files.contains(entry.path().string().substr(data.string().size())))
            unused.push_back(entry.path());
    for (const fs::path& path : unused) fs::remove(path);
    for (const auto& [path, stamp] : files) {
        const fs::path to = in_copy(data, path);
        const auto kept = load::FileStamp::of(to.string());
        if (unusable.contains(path) || !fs::is_regular_file(path, none) ||
            (kept.size == stamp.size && kept.changed == stamp.changed))
            continue;
        fs::create_directories(to.parent_path());
        fs::permissions(folder_, fs::perms::owner_all);
        try {
            fs::remove(next);
            fs::copy_file(path, next);
            fs::permissions(next, fs::perms::owner_read | fs::perms::owner_write);
            fs::last_write_time(next, fs::last_write_time(path));
            fsync(Descriptor(open(next.c_str(), O_RDONLY | O_CLOEXEC)).fd());
        } catch (const fs::filesystem_error&) {
            fs::remove(next, none); // it may have filled the disk
            throw;
        }
        if (load::FileStamp::of(path) == stamp) fs::rename(next, to);
        else fs::remove(next); // replaced since it was read
    }
}

std::vector<std::string> ServedCopies::data_copies(const std::string& file) const {
    std::vector<std::string> all{in_copy(folder_ / "data", file).string()};
    for (unsigned n = 1; n <= most; ++n) all.push_back(in_copy(folder_ / std::to_string(n), file).string());
    return all;
}

load::DataCopies last_good_copies(std::optional<std::set<std::string>> only) {
    return [only = std::move(only)](const std::string& file, const std::string& state_directory) {
        return only && !only->contains(file) ? std::nullopt
                                             : std::optional(ServedCopies(state_directory).data_copies(file));
    };
}

void ServedCopies::hold(const fs::path& copy, const SourceFiles& files) const {
    const fs::path held = folder_ / "held", next = folder_ / "new";
    if (fs::exists(held)) return; // nothing else has come into force since
    fs::create_directories(folder_);
    fs::permissions(folder_, fs::perms::owner_all);
    fs::remove_all(next);
    const fs::path from = copy == held ? newest() : copy; // a forced reload has released it, and failed
    if (fs::exists(from))
        fs::copy(from, next, fs::copy_options::recursive | fs::copy_options::create_hard_links);
    for (const SourceFile& f : files) put(next, newest(), f);
    if (!fs::exists(next)) return; // it was read from a pipe
    fs::rename(next, held);
    sync_folder(folder_);
}

fs::path ServedCopies::held(const fs::path& file) const {
    std::error_code none;
    const fs::path held = folder_ / "held";
    return fs::is_regular_file(in_copy(held, load::absolute(file)), none) ? held : fs::path();
}

void ServedCopies::release() const {
    std::error_code none;
    fs::remove_all(folder_ / "new", none);
    fs::rename(folder_ / "held", folder_ / "new", none); // a crash leaves no part of it in force
    if (none) return;
    sync_folder(folder_);
    fs::remove_all(folder_ / "new", none);
}

Starts::Starts(const fs::path& state_directory) : file_(state_directory / "served" / "starts") {}

unsigned Starts::begin(WallTime now) const {
    struct Start {
        std::int64_t at = 0;
        unsigned back = 0;
    };
    std::error_code none;
    if (!fs::is_directory(file_.parent_path().parent_path(), none)) return 0; // the first start of all
    const std::int64_t at = now.time_since_epoch().count();
    std::vector<Start> starts;
    std::ifstream in(file_);
    for (Start s; in >> s.at >> s.back;)
        if (s.at <= at && at - s.at < within.count()) starts.push_back(s);
    unsigned back = starts.empty() ? 0 : starts.back().back;
    if (std::ranges::count(starts, back, &Start::back) >= static_cast<std::ptrdiff_t>(too_many)) ++back;
    starts.push_back({at, back});
    std::ostringstream text;
    for (const Start& s : starts) text << s.at << ' ' << s.back << '\n';
    try {
        fs::create_directories(file_.parent_path());
        fs::permissions(file_.parent_path(), fs::perms::owner_all);
        write_file(file_, text.str());
    } catch (const std::runtime_error&) { return 0; }
    return back;
}

void Starts::end() const {
    std::error_code none;
    fs::remove(file_, none);
}

} // namespace fairway::daemon
