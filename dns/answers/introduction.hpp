// What a proxy says of its client before the first question: version 2 of the PROXY protocol
// (https://www.haproxy.org/download/2.8/doc/proxy-protocol.txt, section 2.2).
#pragma once

#include "config/address.hpp"
#include "dns/wire/wire.hpp"

#include <optional>

namespace fairway::dns {

struct Introduction {
    explicit Introduction(Bytes begin) noexcept; ///< of what the proxy has sent so far

    std::size_t size = 0;            ///< octets of the header; 0: it is not whole yet, or wrong
    std::optional<IpAddress> client; ///< none: the proxy asks for itself
    bool is_wrong = false;
};

} // namespace fairway::dns
