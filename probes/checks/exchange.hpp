// What tcp and tls say on a connection that stands, and what must then come.
#pragma once

#include "probes/checks/check.hpp"
#include "probes/glue/stream.hpp"

namespace fairway::probes {

/// What is still to be said when the look is over, once the server has greeted to the end.
struct Farewell {
    std::string word;  ///< empty: nothing
    std::string heard; ///< of the greeting so far
};

/// `stands` is what is told if nothing is expected.
Task<Finding> talk(const Exchange& exchange, Stream& stream, std::string stands, const Look& at,
                   Farewell& farewell);

/// Says it, and closes in order. Takes some seconds at most.
Task<void> take_leave(Loop& loop, Stream stream, Farewell farewell);

} // namespace fairway::probes
