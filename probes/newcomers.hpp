// Members that have not been looked at yet: their first looks begin at once, in the order of preference
// (L20), and with manners: few at a time meet one target, and few begin in one turn of the loop.
//
// Whoever does not get a turn begins by itself at its place in the first interval, as its monitor has it.
// Belongs to the thread of its loop.
#pragma once

#include "policies/observation.hpp"
#include "probes/async/loop.hpp"

#include <deque>
#include <functional>
#include <list>
#include <string>
#include <unordered_map>

namespace fairway::probes {

class Newcomers {
  public:
    /// First looks at one target at a time: what a browser allows itself, and twice over.
    static constexpr unsigned at_one_target = 12;
    /// Begun in one turn of the loop, so that what is under way is attended to in between.
    static constexpr unsigned in_one_turn = 64;

    /// `begin` looks at a member now. `at_once`: how many first looks may be under way.
    Newcomers(Loop& loop, std::size_t at_once, std::function<void(MemberId)> begin)
        : loop_(loop), at_once_(at_once), begin_(std::move(begin)) {}

    void add(MemberId id, const std::string& target);
    void seen(MemberId id); ///< its first look has ended, or it is no longer to be looked at
    bool empty() const { return members_.empty(); }

  private:
    struct Target {
        unsigned under_way = 0;
        std::list<MemberId> line; ///< their turn came while the target was busy
    };
    struct Member {
        std::string target;
        bool begun = false;
    };
    void go_on();
    void take_turns();
    void begin(MemberId id, Member& member, Target& target);

    Loop& loop_;
    const std::size_t at_once_;
    std::function<void(MemberId)> begin_;
    std::deque<MemberId> line_;
    std::unordered_map<MemberId, Member> members_;
    std::unordered_map<std::string, Target> targets_;
    std::size_t under_way_ = 0;
    Loop::HandlePtr turn_;
};

} // namespace fairway::probes
