// The loader: the thread that reads a new configuration and compiles it, so that control only has to take it
// over.
//
// A bad configuration, or one that changes what only a restart can change, changes nothing; the answer says
// why.
#pragma once

#include "config/diagnostics.hpp"
#include "config/load/files.hpp"
#include "config/load/joined.hpp"
#include "config/model.hpp"
#include "config/web_settings.hpp"
#include "daemon/base/asker.hpp"
#include "daemon/files/prospect.hpp"
#include "daemon/files/served.hpp"
#include "daemon/store/serials.hpp"
#include "dns/snapshot.hpp"
#include "policies/choose/latency_book.hpp"
#include "policies/command.hpp"

#include <atomic>
#include <condition_variable>
#include <deque>
#include <filesystem>
#include <functional>
#include <future>
#include <map>
#include <mutex>
#include <string>
#include <thread>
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
    /// The model with its zones' records, if they are signed anew now and then, or get another serial number.
    ModelPtr whole{};
    std::shared_ptr<const Serials> serials{}; ///< of the zones that others take copies of; null: there are none
    load::JoinRules joining{};                ///< which objects of clusters may join services
    std::map<std::string, load::FileStamp> stamps{}; ///< of the files that were read
    std::filesystem::path copy{}; ///< the folder in served/ that has its files; empty: none does
    std::shared_ptr<const SourceFiles> joins{}; ///< the objects of clusters that had joined, as a file
    bool link_disabled = false; ///< the start found this node's certificate unusable, so the node runs no hooks
};

/// What a configuration goes on with: signatures that were made, and serial numbers.
struct Before {
    dns::SignerPtr signer = nullptr;
    std::shared_ptr<const Serials> serials = nullptr; ///< null: the state directory has them
    bool link_disabled = false;                       ///< it stays so until a reload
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

class Loader {
  public:
    /// Hands a loaded configuration to control, and tells how each reload ended; called in the loader thread.
    struct Callbacks {
        std::function<bool(Loaded)> adopt;   ///< waits; false: control did not answer
        std::function<bool(Loaded)> learned; ///< the same configuration, with more learned; waits
        std::function<void(const Asker&, const policies::CommandResult&)> ended;
        /// What was served for a while is kept, or cannot be: why; may be unset.
        std::function<void(const std::string& error)> kept = {};
        /// The same names, signed anew or with other serial numbers; waits. Unset where neither happens.
        std::function<bool(Loaded)> renewed = {};
        /// The same configuration, with other objects of clusters in its services; waits. Or no model, and why.
        std::function<bool(Loaded, const std::string& why)> joined = {};
    };

    /// `running` is as configured, without what was learned.
    Loader(Loaded running, policies::Learned learned, Callbacks callbacks);
    ~Loader(); ///< after the reload under way

    /// Any thread; one after the other. Where it would take most of what is served away it has to be forced.
    std::future<policies::CommandResult> reload(Asker asker, bool forced = false);
    std::future<Prospect> look_at(Candidate candidate); ///< what it would change; any thread
    /// Something else that no reload may come between; any thread.
    std::future<policies::CommandResult> between(std::function<policies::CommandResult()> deed);
    void join(); ///< any thread: other objects of clusters have joined services
    void learn(policies::Learned learned); ///< any thread: answers are made of this from now on
    void renew_signatures(); ///< where it is time; any thread, now and then
    /// Changes what is known of the serial numbers; says whether one of ours is another now. Any thread.
    void hear(std::function<bool(Serials&)> told);
    void keep(); ///< any thread: what is served now has proved good (daemon/files/served.hpp)

  private:
    void run();
    policies::CommandResult reload_now(const Asker& asker, bool forced);
    policies::CommandResult read_and_hand_over(bool forced);
    policies::CommandResult join_now();
    std::string guard(const Model& next);
    bool compile_again(bool anew);
    Prospect prospect_of(const Candidate& candidate) const;

    std::future<policies::CommandResult> put(std::packaged_task<policies::CommandResult()> task);

    const ModelPtr first_; ///< its settings stay
    Loaded configured_;
    policies::Learned learned_;
    Callbacks callbacks_;
    std::mutex mutex_;
    std::condition_variable work_;
    std::deque<std::packaged_task<policies::CommandResult()>> tasks_;
    bool stop_ = false;
    std::atomic<bool> join_waits_ = false;
    std::thread thread_;
};

} // namespace fairway::daemon
