// Keeps a copy of the entries under one prefix of the shared store up to date.
//
// It polls for changes, and reads sooner when the store's watch reports one. After a restore from a backup it
// reads all entries again. Belongs to the control loop and never blocks. The store must outlive it; no
// callback runs after its destruction, and no callback may destroy it.
#pragma once

#include "daemon/cluster/shared_store.hpp"
#include "probes/async/loop.hpp"

#include <map>
#include <memory>
#include <span>
#include <utility>

namespace fairway::daemon {

class Follower {
  public:
    /// Each poll also shows whether a majority of the store responds.
    static constexpr Duration poll_interval = 2s;

    /// The result of one read. entries() already reflects it.
    struct Update {
        std::string problem{};                         ///< not empty: the read failed, and nothing changed
        std::span<const SharedStore::Entry> changed{}; ///< valid during the callback
        bool full = false;                             ///< `changed` has all entries, changed or not
        bool first = false;                            ///< no read has succeeded before
        bool restored = false;                         ///< the store has lost its latest writes
    };

    /// Every `full_every`th poll reads all entries. Only a full read notices a deleted entry, or a restored
    /// store whose revision has caught up.
    Follower(Loop& loop, SharedStore& store, std::string prefix, unsigned full_every,
             std::function<void(const Update&)> on_update)
        : loop_(loop),
          store_(store),
          prefix_(std::move(prefix)),
          full_every_(full_every),
          on_update_(std::move(on_update)) {}
    Follower(const Follower&) = delete;

    /// `on_watch` is called when the store reports a change, before that change is read.
    void start(std::function<void()> on_watch = [] {}) {
        store_.watch(prefix_, [this, alive = std::weak_ptr(alive_), on_watch = std::move(on_watch)] {
            if (!alive.lock()) return;
            on_watch();
            poll_soon();
        });
        poll();
    }

    /// Requests a poll that begins after this call. Requests in quick succession share one.
    void poll_soon() {
        if (!std::exchange(requested_, true) && !polling_) poll_after(batch_delay);
    }

    /// Reschedules the next poll.
    void poll_after(Duration delay) {
        timer_ = loop_.after(delay, [this] { poll(); });
    }

    /// Reads at once, even during a poll. `done` follows the update, and gets an empty text on success.
    void refresh(std::function<void(const std::string& problem)> done) {
        const bool full = history_.empty();
        store_.read(prefix_, full ? 0 : revision_,
                    [this, full, done = std::move(done), alive = std::weak_ptr(alive_)](const auto& answer) {
                        if (alive.lock()) done(apply(answer, full));
                    });
    }

    /// By key, including the prefix.
    const std::map<std::string, SharedStore::Entry>& entries() const { return entries_; }
    const SharedStore::Entry* find(const std::string& key) const {
        const auto found = entries_.find(key);
        return found == entries_.end() ? nullptr : &found->second;
    }

  private:
    static constexpr Duration batch_delay = 100ms;

    void poll() {
        poll_after(poll_interval);
        if (std::exchange(polling_, true)) return;
        requested_ = false;
        const bool full = polls_++ % full_every_ == 0;
        store_.read(prefix_, full ? 0 : revision_,
                    [this, full, alive = std::weak_ptr(alive_)](const auto& answer) {
                        if (!alive.lock()) return;
                        polling_ = false;
                        apply(answer, full);
                        if (requested_) poll_after(batch_delay);
                    });
    }

    /// Returns why entries() is not up to date, or an empty text.
    std::string apply(const SharedStore::Answer& answer, bool full) {
        if (!answer.problem.empty()) {
            on_update_({.problem = answer.problem});
            return answer.problem;
        }
        const bool first = history_.empty();
        const bool continues = answer.history == history_ && answer.revision >= revision_;
        if (!continues && !full) {
            polls_ = 0;
            poll_after(0s);
            return "it is being read again after a restore";
        }
        history_ = answer.history;
        revision_ = answer.revision;
        if (full) entries_.clear();
        for (const SharedStore::Entry& entry : answer.entries) entries_[entry.key] = entry;
        on_update_(
            {.changed = answer.entries, .full = full, .first = first, .restored = !continues && !first});
        return {};
    }

    Loop& loop_;
    SharedStore& store_;
    const std::string prefix_;
    const unsigned full_every_;
    const std::function<void(const Update&)> on_update_;
    Loop::HandlePtr timer_;
    std::map<std::string, SharedStore::Entry> entries_;
    std::string history_;
    std::uint64_t revision_ = 0;
    unsigned polls_ = 0;
    bool polling_ = false, requested_ = false;
    std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

} // namespace fairway::daemon
