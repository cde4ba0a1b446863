// The store that all nodes of a cluster share, for what must exist once (L27, L28). Serving never waits for
// it.
//
// A seam: an etcd in the daemon (etcd.hpp), one that can lose its quorum and its past in tests/sim. Every
// answer is that of a majority.
#pragma once

#include "config/time.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace fairway::daemon {

class SharedStore {
  public:
    /// One member of the store is asked for so long, and then the next.
    static constexpr Duration patience = 2s;
    /// Further calls queue. With two, a read that waits for a dead member does not delay the lock of a hook.
    static constexpr std::size_t concurrent_calls = 2;

    struct Entry {
        std::string key, value;
        std::uint64_t changed = 0; ///< the store's revision at its latest change
    };
    struct Answer {
        std::string problem;  ///< why there is no answer. Whether a write was carried out is not known then
        bool written = false; ///< of write(): every entry stood as it was expected to
        std::uint64_t revision = 0; ///< grows with each change of any entry
        std::string history;        ///< another one than before: the store was restored, or is a new one
        std::vector<Entry> entries; ///< of read()
    };
    using Done = std::function<void(Answer)>; ///< in the control loop, once; never after the store's end
    struct Write {
        static constexpr std::uint64_t any = ~std::uint64_t{0}; ///< as `stood`: nothing is expected
        std::string key, value;                                 ///< without a value the entry is removed
        std::uint64_t stood = 0; ///< Entry::changed as it is expected; 0: there is no such entry yet
    };

    virtual ~SharedStore() = default;
    /// The entries whose keys begin with `prefix` and that have changed after this revision.
    virtual void read(std::string prefix, std::uint64_t after, Done done) = 0;
    /// All of them, or none if one does not stand as expected.
    virtual void write(std::vector<Write> all, Done done) = 0;
    /// Calls `changed` in the control loop when entries with this prefix may have changed. A change may be
    /// missed, so the caller still reads from time to time.
    virtual void watch(std::string prefix, std::function<void()> changed) = 0;
    /// By endpoint, the error of each member that is unreachable or cut off from the majority.
    using Failing = std::map<std::string, std::string>;
    /// Queries every member once, and calls back like Done. A store that does not know its members never
    /// does.
    virtual void check_members(std::function<void(Failing)>) {}
};

} // namespace fairway::daemon
