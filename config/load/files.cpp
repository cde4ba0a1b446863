#include "config/load/files.hpp"

#include <sys/stat.h>

#include <cerrno>
#include <utility>

namespace fairway::load {

namespace {
thread_local FileAccess* current = nullptr;
} // namespace

std::string absolute(const std::string& path) {
    return std::filesystem::absolute(path).lexically_normal().string();
}

FileStamp FileStamp::of(const std::string& path) {
    struct stat s {};
    if (stat(path.c_str(), &s) != 0) return {};
    constexpr std::int64_t second = 1'000'000'000;
    return {s.st_dev, s.st_ino, static_cast<std::uint64_t>(s.st_size),
            s.st_mtim.tv_sec * second + s.st_mtim.tv_nsec};
}

FileAccess::FileAccess(std::filesystem::path copy, DataCopies data_copies)
    : before_(std::exchange(current, this)), copy_(std::move(copy)), data_copies_(std::move(data_copies)) {}

std::optional<std::vector<std::string>> FileAccess::data_copies(const std::string& file,
                                                                const std::string& state_directory) {
    if (!current || !current->data_copies_) return std::nullopt;
    return current->data_copies_(absolute(file), state_directory);
}

FileAccess::~FileAccess() { current = before_; }

void FileAccess::depends_on(const std::string& path) {
    if (current && !path.empty()) current->inputs_.files.emplace(absolute(path), FileStamp::of(path));
}

void FileAccess::matched(const std::string& pattern, const std::vector<std::string>& files) {
    if (current) current->inputs_.patterns.emplace(pattern, files);
}

std::string FileAccess::at(const std::string& path) {
    if (!current) return path;
    const int error = errno; // who reads files looks at it afterwards
    const std::string named = absolute(path);
    const std::string kept = current->copy_.string() + named;
    const bool in_copy = !current->copy_.empty() && FileStamp::of(kept) != FileStamp();
    current->read_.emplace(named, FileStamp::of(path));
    depends_on(path);
    errno = error;
    return in_copy ? kept : path;
}

std::string FileAccess::copy() { return current ? current->copy_.string() : std::string(); }

} // namespace fairway::load
