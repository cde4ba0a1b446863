// Where the files of a configuration are read: at their own place, or in a copy that was kept of them.
//
// One that lives stands between load() and the disk, in its own thread. Tokens, keys, passwords and
// certificates do not go this way: they are always read at their own place, so that none that was revoked
// comes back with a copy.
#pragma once

#include "config/time.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace fairway::load {

/// What tells whether a file is still the one that was read.
struct FileStamp {
    std::uint64_t device = 0, number = 0, size = 0;
    std::int64_t changed = 0; ///< nanoseconds
    bool operator==(const FileStamp&) const = default;
    WallTime modified() const { return WallTime(std::chrono::milliseconds(changed / 1'000'000)); }

    static FileStamp of(const std::string& path); ///< all zero: there is no such file
};

std::string absolute(const std::string& path); ///< as files are told apart here

/// Everything on disk that the result of one load depends on, including secrets and missing files.
struct Inputs {
    std::map<std::string, FileStamp> files;                   ///< by absolute path, as just before reading
    std::map<std::string, std::vector<std::string>> patterns; ///< of `include`, with their matches
};

/// Where the good copies of an unusable data file may be, newest first. Nullopt: the file is an error.
using DataCopies = std::function<std::optional<std::vector<std::string>>(const std::string& file,
                                                                         const std::string& state_directory)>;

class FileAccess {
  public:
    /// Below `copy` lies each file by its whole path; what is not there is read at its own place. Empty:
    /// there is no copy.
    explicit FileAccess(std::filesystem::path copy = {}, DataCopies data_copies = {});
    ~FileAccess();
    FileAccess(const FileAccess&) = delete;
    FileAccess& operator=(const FileAccess&) = delete;

    /// What was read, by its whole path, as it was just before.
    const std::map<std::string, FileStamp>& read() const { return read_; }

    const Inputs& inputs() const { return inputs_; }

    /// Adds to the inputs a file that is never read from a copy. An empty path is ignored.
    static void depends_on(const std::string& path);
    static void matched(const std::string& pattern, const std::vector<std::string>& files);
    /// Where to read this file now. Notes it.
    static std::string at(const std::string& path);
    /// The folder of the copy that is read, to be put before a whole path; empty: there is none.
    static std::string copy();
    /// As DataCopies; nullopt if none were given.
    static std::optional<std::vector<std::string>> data_copies(const std::string& file,
                                                               const std::string& state_directory);

  private:
    FileAccess* const before_;
    const std::filesystem::path copy_;
    const DataCopies data_copies_;
    std::map<std::string, FileStamp> read_;
    Inputs inputs_;
};

} // namespace fairway::load
