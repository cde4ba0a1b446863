// A transition as the log and the journal have it.
#pragma once

#include "policies/transition.hpp"

#include <cstdint>
#include <optional>

namespace fairway::daemon {

/// A transition with its number.
struct LoggedTransition {
    std::uint64_t id = 0;
    policies::Transition transition;
};

/// What is kept of a logged transition until the answer that follows from it is published.
struct AnswerCause {
    explicit AnswerCause(const LoggedTransition& logged)
        : id(logged.id),
          change(logged.transition.change),
          drill(logged.transition.drill),
          fault(logged.transition.fault),
          decided(logged.transition.decided) {}

    std::uint64_t id;
    policies::Change change;
    bool drill;
    std::optional<Instant> fault;
    Instant decided;
};

} // namespace fairway::daemon
