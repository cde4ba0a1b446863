// Hooks that run on one name server at a time, whichever begins them (L28): runs them with another runner
// once the shared store has said that nobody else is at work on the same database.
//
// Each hook gets a token that is higher than that of every hook of its database before it, so that what a
// slow one does late can be refused. Without a shared store hooks run at once. Belongs to the control loop.
//
// Databases share no key. The store is asked in rounds, each for all hooks that are waiting, so the number of
// requests hardly grows with the number of databases.
#pragma once

#include "daemon/cluster/shared_store.hpp"
#include "daemon/hooks/runner.hpp"
#include "policies/service/database/lock.hpp"
#include "probes/async/loop.hpp"

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace fairway::daemon {

class RunbookRight : public HookRunner {
  public:
    static constexpr const char* key_prefix = "runbook/";
    /// The store may be electing a leader, because a datacenter has just died.
    static constexpr Duration tries_for = 10s;
    static constexpr Duration tries_again_after = 500ms;
    /// A store that a reload has replaced answers nobody.
    static constexpr Duration answers_within = 8s;

    /// A restored store may have forgotten tokens that only a lost node knew, so that many are skipped: 100
    /// hooks for each of 200 databases.
    static constexpr std::uint64_t tokens_lost = 20'000;

    struct Callbacks {
        std::function<SharedStore*()> store; ///< null: this node is alone, or its cluster has none
        std::function<std::string()> node;   ///< its name
        /// All locks that the service's hooks need. They are taken in one transaction.
        std::function<std::vector<std::string>(const std::string& service)> locks;
        /// Gives the engine the shared records as they are now, and reports why that failed, if it did.
        std::function<void(std::function<void(const std::string& problem)>)> refresh;
        std::function<bool(const policies::HookRequest&)> wanted;  ///< by the engine, still
        std::function<void(std::uint64_t token)> raised;           ///< to be kept on disk
        std::function<void(const std::string& why)> not_written{}; ///< the store refuses what is written
    };
    /// `process`: told from all others of this and other nodes. `token`: the highest that is known.
    RunbookRight(Loop& loop, HookRunner& runner, std::string process, std::uint64_t token,
                 Callbacks callbacks)
        : loop_(loop),
          runner_(runner),
          process_(std::move(process)),
          stored_token_(token),
          token_(token),
          callbacks_(std::move(callbacks)) {}

    void run(const Hook& hook, const Service& service, const policies::HookRequest& request,
             Done done) override;
    void on_progress(const Progress& progress) override { runner_.on_progress(progress); }

    std::uint64_t token() const { return token_; }
    void hear_of(std::uint64_t token); ///< another node knows it: the next one here is higher

    /// Releases the locks whose hooks cannot be running any more, and returns those that other processes
    /// still hold. It is called after each poll, so that a lock expires even if no hook waits for it.
    std::vector<policies::HeldLock> review(const std::map<std::string, SharedStore::Entry>& locks,
                                           const Model& model);

  private:
    struct Wish {
        Hook hook;
        Service service;
        policies::HookRequest request;
        Done done;
        std::vector<std::string> keys;
        /// The revision of each key that was found first; 0: there was none, or it was this process's.
        std::map<std::string, std::uint64_t> found;
        bool contended = false;  ///< another process has had one of the locks meanwhile
        std::uint64_t token = 0; ///< of the right that was given, whatever others get meanwhile
        Instant begun{};
        bool late = false, not_written = false;
        Loop::HandlePtr timer;
    };
    using WishPtr = std::shared_ptr<Wish>;
    struct Seen { ///< a record of another process, and since when it has stood so
        std::uint64_t changed = 0;
        Instant since{};
        std::string value{}; ///< a restored store repeats revisions
        std::optional<policies::RunbookRecord> record{};
    };
    using Wishes = std::vector<WishPtr>;
    using Entries = std::map<std::string, SharedStore::Entry>;
    /// A round reads the records and then the locks, and writes the locks that it takes or releases.
    struct Round {
        Wishes undecided;
        std::size_t transactions = 0; ///< that have not been answered
        Loop::HandlePtr timeout{};
    };
    struct Transaction {
        std::vector<SharedStore::Write> writes;
        std::vector<std::pair<WishPtr, std::uint64_t>> tokens; ///< of the hooks whose locks it takes
    };

    const Seen& observe(const std::string& key, const SharedStore::Entry& entry);
    std::set<std::string> needed_keys() const;
    void ask(const WishPtr& wish);
    void release_unneeded();
    void start_round();
    template<class F> auto in_round(F on_answer);
    void read_locks();
    void judge_all(const SharedStore::Answer& answer);
    bool may_take(const WishPtr& wish, const Entries& locks);
    void add_takes(std::vector<Transaction>& all, const Wishes& wishes, const Entries& locks);
    void add_releases(std::vector<Transaction>& all, const Entries& locks);
    void commit(Transaction transaction);
    void taken(const WishPtr& wish, std::uint64_t token, Now asked, const SharedStore::Answer& answer);
    void fail_round(const std::string& why);
    void end_round();
    void begin(const WishPtr& wish);
    void again(const WishPtr& wish, Duration after);
    void not_answered(const WishPtr& wish, const std::string& why);
    bool is_late(const Wish& wish) const;
    void hand_back(const WishPtr& wish);
    void refuse(const WishPtr& wish, std::string detail);

    Loop& loop_;
    HookRunner& runner_;
    const std::string process_;
    const Instant started_ = loop_.now().mono;
    const std::uint64_t stored_token_;
    std::uint64_t token_;
    const Callbacks callbacks_;
    std::set<WishPtr> waiting_;        ///< for the right to begin
    std::set<WishPtr> running_;        ///< their hooks have begun
    std::map<std::string, Seen> seen_; ///< by key
    Wishes queued_;                    ///< those of `waiting_` that the next round serves
    bool owes_release_ = false;        ///< this process may hold a lock that no hook needs
    std::shared_ptr<Round> round_;     ///< null: none is under way
    std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

} // namespace fairway::daemon
