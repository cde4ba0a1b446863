// The engine holds its parts, and takes the step that calls them in order. Private to policies/.
#pragma once

#include "policies/engine/parts.hpp"

namespace fairway::policies {

struct Engine::State : Part {
    friend class Engine;

    explicit State(Instant start) : parts_{.started = start} { connect(); }
    State(const State& other) : Part(other) { *this = other; }
    State& operator=(const State& other);

    /// `body(out)` takes the event in, and marks the services that it concerns.
    template<class Body> Effects step(Now now, const Body& body) {
        Effects out;
        services().forget_outlook();
        try {
            follow_clock(out, now);
            body(out);
            end_step(out, now);
        } catch (const Mistake& mistake) { break_off(mistake, out, now); }
        services().forget_outlook();
        return out;
    }

    // clock.cpp
    void follow_clock(Effects& out, Now now);
    void leap(std::chrono::milliseconds step, Effects& out, Now now);

    // command.cpp
    Command for_initiator(Command command, Now now) const;
    std::string refusal_by_freeze(const Command& command, Now now) const;
    std::string foretold_refusal(const Command& dry_run, Now now) const;
    std::string freeze_notice(std::span<const ServiceIndex> frozen, Now now) const;

    // make.cpp
    std::vector<ServiceState> adopt(BoundModel next, const Restored& restored, Now now,
                                    const Model* old_model, bool reload = true);
    void restore(const Restored& restored, Now now);

    // reload.cpp
    void take_over(BoundModel next, bool reload, Effects& out, Now now);

    // step.cpp
    bool idle(Now now) const;
    void end_step(Effects& out, Now now);
    void break_off(const Mistake& mistake, Effects& out, Now now);
    Effects settle(Now now);

  private:
    void connect() {
        parts_.connect();
        attach(parts_);
    }

    Parts parts_;
    std::optional<WallTime> wall_at_zero_; ///< of the monotonic clock, as it was at the last step
};

} // namespace fairway::policies
