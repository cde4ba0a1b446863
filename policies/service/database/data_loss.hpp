// The result of data_loss(), apart from the state, because the steps of a switch need it too.
#pragma once

#include <cstdint>
#include <string>

namespace fairway::policies {

/// What the switch would cost in data, with the waivers that it has.
struct DataLoss {
    /// Only `none` is reported as "no data loss is expected".
    enum class Kind : std::uint8_t { none, bounded, unknown, split_brain };
    Kind kind = Kind::unknown;
    std::string text{}; ///< It is empty if the blockers say all that is known.
};

} // namespace fairway::policies
