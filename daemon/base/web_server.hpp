// What the other parts of the daemon need from its HTTP listeners.
//
// daemon/http/ implements this interface and calls those parts, so they do not include it. The functions
// belong to the control thread, except publish().
#pragma once

#include "config/model.hpp"
#include "config/system/descriptor.hpp"
#include "config/web_settings.hpp"
#include "daemon/base/journal_entry.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace fairway::daemon {

class WebServer {
  public:
    virtual ~WebServer() = default;

    /// Sends one line of JSON to the open event streams. Any thread; never waits for a reader.
    virtual void publish(std::string_view event, std::string_view data) = 0;
    virtual void publish(const JournalEntry& entry) = 0;

    virtual void configure(const WebSettings& web, const std::string& node) = 0;
    /// Reads the certificate, key and tokens of remote control again. Throws std::runtime_error.
    virtual void reload(const ControlSettings& settings) = 0;

    virtual std::vector<Descriptor> sockets() const = 0; ///< duplicates, for the process that takes over
    virtual void leave() = 0;                            ///< stops accepting, and ends the event streams
    virtual unsigned connections() const = 0;            ///< of readers and the control socket
};

} // namespace fairway::daemon
