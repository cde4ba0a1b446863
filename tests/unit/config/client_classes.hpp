// Client classes for models that tests build by hand.
#pragma once

#include "config/clients.hpp"

namespace fairway {

/// Keeps the first `count` classes, and adds blank ones if there are fewer.
inline void resize(ClientClasses& classes, std::size_t count) {
    ClientClasses resized(std::initializer_list<ClientClass>{});
    for (std::size_t k = 0; k < count; ++k)
        resized.push_back(k < classes.size() ? classes[k] : ClientClass{});
    classes = std::move(resized);
}

} // namespace fairway
