// served/ in the state directory: the last configurations that were served for a while, newest first, each a
// folder that has every file by its whole path (served/1/etc/fairway/fairway.yaml).
//
// A start whose configuration is refused, or that ends again and again, is served with one of them. What
// holds a secret of its own (tokens, keys, passwords) is not in it.
//
// served/held is such a folder, too. It exists while the guard against losing most services or zones refuses
// the files, and has the configuration that was in force at the refusal. served/data has the last good
// version of each latency map and GeoIP database.
#pragma once

#include "config/load/files.hpp"
#include "config/time.hpp"

#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace fairway::daemon {

/// The files of a configuration as they were read.
struct SourceFile {
    std::string path; ///< whole
    std::optional<std::string>
        text; ///< unset: too large to be held; it is copied while its stamp is the same
    load::FileStamp stamp;
};
using SourceFiles = std::vector<SourceFile>;

/// Right after they were read. Empty: one of them has changed since, or is a pipe, so that nobody knows what
/// was read.
SourceFiles source_files(const load::FileAccess& files);

class ServedCopies {
  public:
    static constexpr unsigned most = 3;
    /// How long a configuration has been served before it counts as good.
    static constexpr Duration good_after = 60s;

    explicit ServedCopies(const std::filesystem::path& state_directory);

    /// Makes it the newest, unless it is; throws std::runtime_error. Blocks for the disk.
    void keep(const SourceFiles& files) const;
    /// Folders of those that have this configuration file, newest first.
    std::vector<std::filesystem::path> of(const std::filesystem::path& file) const;
    std::filesystem::path newest() const { return folder_ / "1"; }

    /// Copies the data files that still have these stamps, and deletes the copies of all files but these and
    /// the `unusable` ones. Throws std::runtime_error. Blocks for the disk.
    void keep_data(const std::map<std::string, load::FileStamp>& files,
                   const std::set<std::string>& unusable) const;
    std::vector<std::string> data_copies(const std::string& file) const; ///< newest first; they may not exist

    /// Stores a refusal with the running configuration: the files of `copy`, if any, and `files`. Throws
    /// std::runtime_error. Blocks for the disk.
    void hold(const std::filesystem::path& copy, const SourceFiles& files) const;
    /// The folder of the stored refusal of this configuration file; empty: there is none.
    std::filesystem::path held(const std::filesystem::path& file) const;
    void release() const; ///< forgets a stored refusal

  private:
    std::filesystem::path folder_;
};

/// Replaces unusable data files by their copies. With `only`, any other unusable file is an error.
load::DataCopies last_good_copies(std::optional<std::set<std::string>> only = std::nullopt);

/// Does a copy say the same as these files?
bool same(const std::filesystem::path& copy, const SourceFiles& files);

/// Which starts have not ended in order. Three within a minute with one configuration, and the next is served
/// with the copy before it.
class Starts {
  public:
    static constexpr std::size_t too_many = 3;
    static constexpr std::chrono::milliseconds within = std::chrono::minutes(1);

    explicit Starts(const std::filesystem::path& state_directory);
    /// Notes a start; how many configurations to go back. Without a disk to write on it is none.
    unsigned begin(WallTime now) const;
    void end() const; ///< in order

  private:
    std::filesystem::path file_;
};

} // namespace fairway::daemon
