// Finds the addresses that libcurl needs for a request. Without them libcurl calls getaddrinfo(3) in a thread
// of its own, and blocks until that call returns even if the request is cancelled (lib/asyn-thread.c).
#pragma once

#include "daemon/client/request.hpp"
#include "probes/address_book.hpp"

#include <string>
#include <vector>

namespace fairway::client {

struct Destination {
    std::string url{};                     ///< its host is the TLS server name
    std::vector<std::string> connect_to{}; ///< for CURLOPT_CONNECT_TO
    std::vector<std::string> addresses{};  ///< for CURLOPT_RESOLVE
    bool may_use_proxy = false;            ///< libcurl obeys the proxy variables
    std::string problem{};
};

/// The addresses of each name are rotated by `rotation` places. `request` must outlive the task.
Task<Destination> find_destination(probes::AddressBook& names, const Request& request, unsigned rotation);

} // namespace fairway::client
