// The answer plan: what a service's name answers now, for whom, and for how long it may be kept.
//
// The one word that policies/ and dns/ share. Policies make it, dns/ compiles it to wire form.
#pragma once

#include "config/class_table.hpp"
#include "config/model.hpp"

#include <cstdint>
#include <vector>

namespace fairway {

/// A choice that is no one endpoint's: on_all_down `all` and `static`.
inline constexpr EndpointIndex no_endpoint = 0xffff;

/// For A and AAAA, the number of the counter of such answers. 0: they are not counted.
using AnswerCounters = std::array<std::uint32_t, 2>;

/// One of the things an answer may be: the addresses of one endpoint that are fit to be answered.
struct Choice {
    EndpointIndex endpoint = 0;
    std::vector<IpAddress> addresses; ///< both families; a family without any is NODATA (L11)
    std::uint32_t weight = 1;         ///< of the draw; choices of weight 0 are not drawn
    std::optional<Name> cname{};      ///< answered instead of addresses, whatever is asked for

    // Only the plan that is handed to dns/ has the rest (policies/choose/served.hpp).
    /// A part of `addresses`.
    struct Variant {
        std::vector<IpAddress> addresses;
        std::uint32_t weight = 1;
        bool operator==(const Variant&) const = default;
    };
    std::vector<Variant> variants{}; ///< an answer has one of them, by weight; empty: it has all addresses
    AnswerCounters counters{};

    /// It has nothing to answer, and its clients get SERVFAIL: all endpoints of their strict branch are
    /// drained.
    bool fails() const { return endpoint == no_endpoint && addresses.empty() && !cname; }
    bool operator==(const Choice&) const = default;
};

/// Choices that share clients, and how.
struct Pool {
    enum class How : std::uint8_t {
        draw,  ///< one an answer, by weight
        stick, ///< one a client network (config/rendezvous.hpp)
        all    ///< the addresses of all of them in one answer
    };
    struct Member {
        std::uint16_t choice = 0; ///< index into `choices`
        std::uint32_t weight = 1; ///< above 0
        std::uint64_t key = 0;    ///< stick: of the datacenter's name
        bool operator==(const Member&) const = default;
    };
    How how = How::draw;
    std::vector<Member> members;
    AnswerCounters counters{}; ///< all: as in Choice
    bool operator==(const Pool&) const = default;
};

/// How a service treats a client subnet of which only round trips are known. They say nothing of its place.
enum class RoundTrips : std::uint8_t {
    decide,  ///< the policy asks for nothing else
    yield,   ///< the subnet counts as its resolver if a branch can select that
    ignored, ///< the subnet counts as its resolver
};

/// Anybody can name a private client subnet. If the query comes from a public address, it gets the addresses
/// with `networks` only of those endpoints whose `networks` have that source. The site stays the same.
struct SubnetGuard {
    ClassTable by_source; ///< a row of `pools` for each class of sources; empty: nothing is guarded
    std::vector<std::vector<std::uint16_t>> pools; ///< what replaces each pool of AnswerPlan::by_client

    /// Whether the pool has an address with `networks`. Row 0 is for the sources that are in none.
    bool guards(std::size_t pool) const noexcept { return !pools.empty() && pools[0][pool] != pool; }
    bool operator==(const SubnetGuard&) const = default;
};

struct AnswerPlan {
    enum class Kind : std::uint8_t {
        servfail,  ///< the operator chose it (L8), or everything is excluded by force (L19)
        nodata,    ///< only where the operator chose it (L8)
        draw,      ///< one choice an answer, by weight
        by_client, ///< the client's class names the choice
        pooled     ///< the client's class names a pool; or there is one for all
    };
    Kind kind = Kind::servfail;
    /// Of a service that is not decided yet (L20): who asks waits for a moment. The plan is for those who
    /// cannot wait any longer.
    bool undecided = false;
    std::uint32_t ttl = 10; ///< seconds
    std::vector<Choice> choices;
    ClassTable by_client;      ///< index into `choices`, or `pools`
    std::vector<Pool> pools{}; ///< pooled: at least one, each with a member; weights are theirs
    RoundTrips round_trips = RoundTrips::decide; ///< set by served_plan()
    SubnetGuard guard{};                         ///< likewise
    bool operator==(const AnswerPlan&) const = default;
};

} // namespace fairway
