// The shared store in an etcd, by its JSON gateway (L27): range, transaction and watch.
//
// What it answers was looked up in etcd 3.4 to 3.6, whose errors have different forms: only the status of
// HTTP counts, and any failure means that this member is of no use now. Every range is linearizable, so an
// answer is one of a majority. A watch only says when to read. It begins at the present revision, so neither
// a compaction nor a restored backup can mislead it.
//
// Calls return at once. The requests and the parsing of their responses run in the thread of the HTTP client.
#pragma once

#include "config/cluster.hpp"
#include "daemon/client/client.hpp"
#include "daemon/cluster/shared_store.hpp"

#include <string>
#include <vector>

namespace fairway::daemon {

class Etcd : public SharedStore {
  public:
    /// All entries are below /fairway/`cluster`/1/. The number is that of their format
    /// (docs/internals/formats.md).
    Etcd(client::Client& client, EtcdAccess access, const std::string& cluster);
    ~Etcd() override;

    void read(std::string prefix, std::uint64_t after, Done done) override;
    void write(std::vector<Write> all, Done done) override;
    void watch(std::string prefix, std::function<void()> changed) override;
    void check_members(std::function<void(Failing)> done) override;

  private:
    class Gateway;
    const std::string root_;
    client::Job<Gateway> gateway_;
};

} // namespace fairway::daemon
