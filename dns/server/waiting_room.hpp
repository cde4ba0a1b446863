// Queries for services that are not decided yet wait here for a moment, and are then answered (L20).
//
// A SERVFAIL, or silence, would be kept by resolvers for up to a minute (PowerDNS Recursor:
// packetcache-servfail-ttl 60; RFC 2308 section 7 allows five), a moment's delay is noticed by nobody.
// Belongs to one thread. The memory is reserved at the start and touched only where somebody waits; who comes
// into a full room is answered at once.
#pragma once

#include "dns/wire/query.hpp"

#include <algorithm>
#include <chrono>
#include <type_traits>
#include <vector>

namespace fairway::dns {

/// `Whose`: to whom the answer goes.
template<class Whose> class WaitingRoom {
  public:
    using Clock = std::chrono::steady_clock;
    /// Resolvers ask again after 0.4 to 1.5 s, and give a server up after several of those. It covers the
    /// time for which a starting node waits for the others (L27); most services are decided earlier.
    static constexpr Clock::duration patience = std::chrono::seconds(2);
    /// How often whoever has guests looks whether they can be answered.
    static constexpr std::chrono::milliseconds glance{5};

    struct Guest {
        Query query;
        Clock::time_point until;
        Whose whose;
        std::uint8_t question[header_size + max_name + 4];

        Bytes message() const noexcept { return {question, query.question_end}; }
    };
    static_assert(std::is_trivially_copyable_v<Guest>);

    explicit WaitingRoom(std::size_t room) { guests_.reserve(room); }

    bool empty() const noexcept { return guests_.empty(); }
    static Clock::time_point clock() noexcept { return Clock::now(); }

    /// `message` may have been answered in place already: its id and question are what is left to know.
    /// False: there is no room.
    bool take(const Query& query, const std::uint8_t* message, const Whose& whose) noexcept {
        if (guests_.size() == guests_.capacity()) return false;
        Guest& guest = guests_.emplace_back(); // within its capacity: allocates nothing
        std::memcpy(static_cast<void*>(&guest.query), &query, sizeof query);
        guest.query.sought = false; // in another snapshot it is another node
        guest.until = Clock::now() + patience;
        guest.whose = whose;
        std::memcpy(guest.question, message, query.question_end);
        return true;
    }

    /// Whether anybody can be answered: with another snapshot, or because the first has waited long enough.
    bool due(std::uint64_t generation, Clock::time_point now) const noexcept {
        return !empty() && (generation != seen_ || now >= guests_.front().until);
    }

    /// Shows each guest to `answered`, in the order they came; those for whom it is true leave.
    template<class F> void review(std::uint64_t generation, F&& answered) {
        seen_ = generation;
        std::erase_if(guests_, answered);
    }

    /// They have gone without an answer.
    template<class F> void forget(F&& gone) { std::erase_if(guests_, gone); }

  private:
    std::vector<Guest> guests_;
    std::uint64_t seen_ = 0; // generation of the snapshot at the last review
};

} // namespace fairway::dns
