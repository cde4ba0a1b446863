// Which choice each class of clients gets: tables that may be large, and that many services have in common,
// so equal ones are kept once.
//
// Belongs to whoever makes snapshots; what it has given out lives as long as it is used.
#pragma once

#include "dns/tables/network_table.hpp"
#include "policies/answer_plan.hpp"

#include <atomic>
#include <deque>
#include <memory>
#include <unordered_map>

namespace fairway::dns {

class ClientTable {
  public:
    ClientTable(ClassTable table, RoundTrips round_trips, SubnetGuard guard = {})
        : numbers_(table.values().data()),
          round_trips_(round_trips),
          guard_(std::move(guard)),
          table_(std::move(table)) {}

    RoundTrips round_trips() const noexcept { return round_trips_; }
    /// Whether clients of this class count as their resolver.
    bool is_unlocated(ClientClassIndex k, const Clients& clients) const noexcept {
        return k == 0 || (round_trips_ != RoundTrips::decide && !clients.classes.place(k).has_place());
    }

    std::size_t of_class(ClientClassIndex k) const noexcept { return numbers_[k]; }
    const ClassTable& table() const { return table_; }
    const SubnetGuard& guard() const noexcept { return guard_; }
    bool has(const ClassTable& table, RoundTrips round_trips, const SubnetGuard& guard) const {
        return round_trips_ == round_trips && table_ == table && guard_ == guard;
    }
    /// The networks, merged where they get the same answer, which gives the widest scopes. Null until
    /// ClientTables::widen() has made it; the classes give the same answers meanwhile.
    const NetworkTable* by_answer() const noexcept { return by_answer_.load(std::memory_order_acquire); }

  private:
    friend class ClientTables;
    std::atomic<const NetworkTable*> by_answer_{nullptr};
    const std::uint16_t* numbers_;
    RoundTrips round_trips_;
    SubnetGuard guard_;
    ClassTable table_;
    std::unique_ptr<const NetworkTable> owned_;
};
using ClientTablePtr = std::shared_ptr<const ClientTable>;

/// All its tables are for the same classes.
class ClientTables {
  public:
    /// Tables by answer take at most about this much memory. Further ones keep the scopes of the classes.
    static constexpr std::size_t most_bytes = std::size_t{256} << 20;

    ClientTablePtr share(ClassTable table, RoundTrips round_trips, const SubnetGuard& guard = {});
    std::size_t known() const { return known_.size(); } ///< some of them perhaps no longer used

    /// Makes ClientTable::by_answer() for at most `count` tables that lack it.
    void widen(const NetworkTable& classes, const Clients& clients, std::size_t count);

  private:
    void forget_unused();

    std::unordered_multimap<std::uint64_t, std::weak_ptr<ClientTable>> known_; // by hash
    std::deque<std::weak_ptr<ClientTable>> narrow_;
    std::size_t forget_at_ = 64;
};

} // namespace fairway::dns
