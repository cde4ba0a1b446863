// The shared store in an etcd, by its JSON gateway (L27): range, transaction and watch.
//
// What it answers was looked up in etcd 3.4 to 3.6, whose errors have different forms: only the status of
// HTTP counts, and any failure means that this member is of no use now. Every range is linearizable, so an
// answer is one of a majority. A watch only says when to read. It begins at the present revision, so neither
// a compaction nor a restored backup can mislead it.
//
// Calls return at once. Two threads carry them out, so that a dead member does not hold up a hook. A watch
// has a thread of its own.
#pragma once

#include "config/cluster.hpp"
#include "daemon/cluster/shared_store.hpp"
#include "probes/async/loop.hpp"

#include <atomic>
#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

namespace fairway::daemon {

class Etcd : public SharedStore {
  public:
    /// All entries are below /fairway/`cluster`/1/. The number is that of their format (docs/upgrading.md).
    Etcd(Loop& loop, EtcdAccess access, const std::string& cluster);
    ~Etcd() override;

    void read(std::string prefix, std::uint64_t after, Done done) override;
    void write(std::vector<Write> all, Done done) override;
    void watch(std::string prefix, std::function<void()> changed) override;

  private:
    struct Call {
        std::string path, body;
        Done done;
    };
    class Line; ///< a connection to the member that answered last

    void queue(std::string path, std::string body, Done done);
    void work(const std::stop_token& stop);
    void keep_watching(const std::string& prefix, const std::function<void()>& changed,
                       const std::stop_token& stop);
    Answer ask(Line& line, const Call& call, const std::stop_token& stop);

    Loop& loop_;
    const EtcdAccess access_;
    const std::string root_;
    std::mutex mutex_;
    std::condition_variable_any waits_;
    std::deque<Call> calls_;
    std::atomic<std::size_t> member_ = 0;                        ///< that answered last
    std::shared_ptr<bool> alive_ = std::make_shared<bool>(true); ///< belongs to the control loop
    std::vector<std::jthread> threads_;
};

} // namespace fairway::daemon
