// The listeners: every HTTP listener of the daemon, for readers, for the control socket and for remote
// control.
//
// Large answers are made by a queue for each listener, so that no reader takes another listener's turn, nor
// much memory. Bound when made, open later: what is in the way of a start is found before anybody is
// answered. Belongs to the control thread; the servers answer in threads of their own.
#pragma once

#include "config/model.hpp"
#include "config/web_settings.hpp"
#include "daemon/base/web_server.hpp"
#include "daemon/controller/own_alarms.hpp"
#include "daemon/http/events.hpp"
#include "daemon/http/hosts.hpp"
#include "daemon/http/remote_control.hpp"
#include "daemon/http/response_queue.hpp"
#include "daemon/http/routes.hpp"
#include "daemon/log/log.hpp"
#include "daemon/upgrade/inherited.hpp"

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace fairway::daemon {

class HttpListeners final : public WebServer {
  public:
    /// Throws std::runtime_error with the address that cannot be had.
    HttpListeners(const Model& model, Inherited& given, Routes& routes, const Log& log);
    ~HttpListeners()
        override; ///< closes them; the control socket's file goes, unless it is somebody else's by now

    /// All routes must have been added. `alarms`, unless null, is told of requests for an unknown host name.
    void open(const WebSettings& web, Inherited& given, OwnAlarms* alarms);
    /// Why remote control answers nobody; empty: it does, or was not asked for.
    const std::string& remote_problem() const { return remote_->problem(); }
    std::optional<WallTime> certificate_ends() const { return remote_->certificate_ends(); }
    void close();

    std::string readers() const; ///< addresses, for the log
    std::string remote() const;

    unsigned streams() const { return events_.streams(); }             ///< any thread
    std::uint64_t refused_tokens() const { return refusals_.count(); } ///< any thread

    void publish(std::string_view event, std::string_view data) override { events_.publish(event, data); }
    void publish(const JournalEntry& entry) override;
    void configure(const WebSettings& web, const std::string& node) override;
    void reload(const ControlSettings& settings) override { remote_->reload(settings); }
    std::vector<Descriptor> sockets() const override;
    void leave() override;
    unsigned connections() const override;

  private:
    struct ResponseQueues {
        ResponseQueue readers, metrics, control, remote, comparisons;
    };
    HttpResponse read(const HttpRequest& request) const; ///< at http.listen
    /// Large responses are built in `queue`, and small ones at once.
    HttpResponse written(ResponseQueue& queue, const HttpRequest& request, const std::string& who) const;

    const Model& model_;
    Routes& routes_;
    OwnAlarms* alarms_ = nullptr;
    Events events_;
    Refusals refusals_;
    Hosts hosts_;
    std::unique_ptr<ResponseQueues> queues_;
    mutable std::atomic<std::uint64_t> compared_ = 0;
    std::vector<std::pair<SocketAddress, Descriptor>> bound_;
    Descriptor control_socket_;
    bool file_is_ours_;
    std::vector<std::unique_ptr<HttpServer>> servers_; ///< the control socket's is the first
    std::unique_ptr<RemoteControl> remote_;
};

template<class T> std::string joined(const std::vector<T>& addresses) {
    std::string text;
    for (const auto& a : addresses) text += (text.empty() ? "" : " ") + a.to_string();
    return text;
}

} // namespace fairway::daemon
