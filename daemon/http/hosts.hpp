// The names that browsers may know the status page by.
//
// A web page of somebody else's can let its own name point to this machine, and would then be allowed by the
// browser to read what we answer (DNS rebinding). But it cannot say another Host than its own name.
#pragma once

#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace fairway::daemon {

class Hosts {
  public:
    /// Besides `localhost`, the host's own name, the node's, and those in FAIRWAY_HTTP_HOSTS. Any thread.
    void configure(const std::vector<std::string>& names, const std::string& node);

    /// Is `host`, as a request says it ("fairway.example.com:9553"), a name of ours? Addresses are, and so is
    /// none: whatever is no browser may leave it out.
    bool know(std::string_view host) const;

    /// The name in it, in lower case without port and final dot; empty if it is none that could be
    /// configured.
    static std::string name(std::string_view host);

  private:
    mutable std::mutex mutex_;
    std::set<std::string, std::less<>> names_;
};

} // namespace fairway::daemon
