// The loader: the thread that reads a new configuration and compiles it, so that control only has to take it
// over. It also compiles run-time data against the configuration in force, which reads none of its files.
//
// A bad configuration, or one that changes what only a restart can change, changes nothing; the answer says
// why.
#pragma once

#include "config/diagnostics.hpp"
#include "config/load/files.hpp"
#include "config/load/load.hpp"
#include "config/load/teams/overlay.hpp"
#include "config/model.hpp"
#include "config/web_settings.hpp"
#include "daemon/base/asker.hpp"
#include "daemon/base/work_queue.hpp"
#include "daemon/files/check_files.hpp"
#include "daemon/files/file_watch.hpp"
#include "daemon/files/prospect.hpp"
#include "daemon/files/served.hpp"
#include "daemon/store/serials.hpp"
#include "dns/tables/snapshot.hpp"
#include "policies/choose/reported.hpp"
#include "policies/command.hpp"
#include "policies/zones/keys.hpp"

#include <atomic>
#include <filesystem>
#include <functional>
#include <future>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace fairway::daemon {

/// A configuration ready to be taken over: the model, but for its zones' records, and all names compiled with
/// every service undecided.
struct Loaded {
    ModelPtr model;
    dns::SnapshotPtr names;
    std::shared_ptr<const Written> written; ///< what its files say
    std::shared_ptr<const WebSettings> web; ///< for the HTTP servers
    std::shared_ptr<const SourceFiles>
        files;         ///< as they were read; null: they are no copy of what is to be kept
    std::string other; ///< how, and why, it is not what the file says now; empty: it is that
    /// The zones with all their records, if they are compiled again for signatures, serial numbers or joins.
    std::shared_ptr<const std::vector<Zone>> zones{};
    std::shared_ptr<const Serials> serials{}; ///< of the zones that others take copies of; null: there are none
    std::shared_ptr<load::Source> source{};           ///< only the loader's thread uses it
    std::shared_ptr<const load::JoinRules> joining{}; ///< which objects of clusters may join services
    std::map<std::string, load::FileStamp> data_files{}; ///< as they were read
    std::filesystem::path copy{}; ///< the folder in served/ that has its files; empty: none does
    bool fallback = false;        ///< it was read there, so no switch starts by itself
    bool shrunk = false;          ///< a reload would have needed --force for it
    /// Of the files at their own place, also if they were refused; without the data files of a model.
    std::shared_ptr<const load::Inputs> inputs{};
    dns::PendingZones pending{}; ///< large zones that a start has left to renew_signatures()
    policies::KeyReview keys{}; ///< what is remembered of signed zones once this is in force
    /// What the nodes of a cluster compare. Never null.
    std::shared_ptr<const policies::ZoneDigests> digests = std::make_shared<const policies::ZoneDigests>();
    CheckFileStamps check_files{}; ///< as they were at the load
    std::shared_ptr<const load::ServedTeams> teams{}; ///< null: the configuration has none
};

/// What a configuration goes on with: signatures that were made, and serial numbers.
struct Before {
    dns::SignerPtr signer = nullptr;
    std::shared_ptr<const Serials> serials = nullptr; ///< null: the state directory has them
    std::shared_ptr<const std::vector<Join>> joins = nullptr; ///< null: the state directory has them
    std::shared_ptr<load::Source> source = nullptr;           ///< for the GeoIP databases that it has read
    std::shared_ptr<const dns::ClientPart> clients = nullptr;
    std::optional<HeardSources> heard{}; ///< unset: the state directory has them
    std::optional<policies::SignedZones> signed_zones{}; ///< unset: the state directory has them
    policies::KeyLosses accepted_losses{};
    load::DataCopies data_copies{}; ///< unset: an unusable data file is an error, except at a start
    std::optional<TeamCopies> teams{}; ///< unset at a start; the state directory has those that it lacks
};

/// Loads and compiles. Null model: `problems` says why. With a `copy` (daemon/files/served.hpp) the files are read
/// there, and what the runbook would do by itself waits for a person.
Loaded load_all(const std::filesystem::path& file, Diagnostics& problems,
                const std::filesystem::path& copy = {}, const Before& before = {});

/// The same with what was learned laid over where clients are.
Loaded with_learned(const Loaded& configured, const policies::Learned& learned);

/// What differs between the two that sockets and files already in use depend on: "dns.listen"; empty if
/// nothing does.
std::string needs_restart(const Model& running, const Model& next);

/// The path and the sections that concern the process, such as its sockets and its state directory. Keep this
/// instead of the first model, whose services and client networks a reload must be able to free.
Model process_settings(const Model& model);

class Loader {
  public:
    enum class Update { joins, learned, data_files, signatures, serials, teams };
    /// All are called in the loader's thread.
    struct Callbacks {
        std::function<bool(const Loaded&, bool forced)> adopt; ///< waits; false: control did not answer
        std::function<void(const Asker&, const policies::CommandResult&)> ended; ///< a reload
        /// The same configuration with newer run-time data; waits, as `adopt` does.
        std::function<bool(const Loaded&, Update)> update = {};
        std::function<void(Update, const std::string& why)> refused = {};
        /// What was served for a while is kept, or cannot be: why; may be unset.
        std::function<void(const std::string& error)> kept = {};
        /// After a reload: the changes that overrides keep out of the answers, if there are any.
        std::function<std::string()> withheld = {};
        /// After each join(): the warnings about the requests; may be unset.
        std::function<void(const Diagnostics&)> requests_reviewed = {};
        /// Before a job of between(), and with false after one that has failed; may be unset.
        std::function<void(bool)> pause_teams = {};
    };
    using Joins = std::shared_ptr<const std::vector<Join>>;

    /// `running` is as configured, without what was learned.
    Loader(Loaded running, policies::Learned learned, Callbacks callbacks);
    ~Loader() { queue_.close(); } ///< after the reload under way

    /// Any thread; one after the other. Where it would take most of what is served away it has to be forced.
    std::future<policies::CommandResult> reload(Asker asker, bool forced = false);
    std::future<Prospect> look_at(Candidate candidate); ///< what it would change; any thread
    std::future<CheckFileStamps> check_files();         ///< of the configuration in force; any thread
    /// An upgrade, which no reload and no write of a team may come between; any thread.
    std::future<policies::CommandResult> between(std::function<policies::CommandResult()> deed);
    void note(Joins joins); ///< any thread: later reloads use these requests
    void join(Joins joins, HeardSources heard); ///< any thread: as join(), and these sources have been heard
    void join(Joins joins); ///< any thread: as note(), and the services in force get them
    void serve_teams(TeamCopies copies); ///< any thread: the answers and later reloads use them
    void review_data_files(); ///< reads those that were replaced; any thread, every few seconds
    void watch_files(); ///< any thread: from now on review_files() reloads after a change
    void stop_watching() { watching_ = false; } ///< any thread; also stops a review that is queued
    void review_files(); ///< any thread, every few seconds
    void learn(policies::Learned learned); ///< any thread: answers are made of this from now on
    void renew_signatures(); ///< where it is time; any thread, now and then
    /// Changes what is known of the serial numbers; says whether one of ours is another now. Any thread.
    void hear(std::function<bool(Serials&)> told);
    void keep(); ///< any thread: what is served now has proved good (daemon/files/served.hpp)

  private:
    policies::CommandResult reload_now(const Asker& asker, bool forced);
    policies::CommandResult read_and_hand_over(bool forced);
    void post(Update what, std::function<void()> job);
    void join_now();
    void serve_teams_now();
    TeamCopies team_copies() const;
    void read_data_files();
    void keep_data_files() const;
    void renew_now();
    void store_signed_zones() const;
    std::string guard(const Model& next);
    bool compile_again(Model model, Update what, std::shared_ptr<const load::ServedTeams> teams = nullptr);
    bool hand_over(Loaded next, Update what);
    Model whole() const;
    Before before() const;
    Prospect prospect_of(const Candidate& candidate) const;

    const Model first_; ///< only its process_settings()
    Loaded configured_;
    policies::Learned learned_;
    Callbacks callbacks_;
    bool is_replaced_ = false; ///< an upgrade has succeeded
    std::map<std::string, load::FileStamp> seen_data_files_; ///< at the previous review
    std::optional<FileWatch> watch_; ///< of the last load, accepted or not; unset: files are not watched
    std::atomic<bool> watching_ = false, review_waits_ = false, renewal_waits_ = false;
    mutable std::mutex mutex_;
    Joins joins_;             ///< under the mutex
    std::optional<HeardSources> heard_; ///< under the mutex
    bool join_waits_ = false; ///< under the mutex
    TeamCopies teams_;         ///< under the mutex
    bool teams_wait_ = false;  ///< under the mutex
    WorkQueue queue_{"loader"};
};

} // namespace fairway::daemon
