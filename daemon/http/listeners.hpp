// The listeners: every HTTP listener of the daemon, for readers, for the control socket and for remote
// control.
//
// Large answers are made by a queue for each listener, so that no reader takes another listener's turn, nor
// much memory. Bound when made, open later: what is in the way of a start is found before anybody is
// answered. Belongs to the control thread; the servers answer in threads of their own.
#pragma once

#include "config/model.hpp"
#include "config/web_settings.hpp"
#include "daemon/http/hosts.hpp"
#include "daemon/http/remote_control.hpp"
#include "daemon/http/response_queue.hpp"
#include "daemon/http/server.hpp"
#include "daemon/upgrade/inherited.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace fairway::daemon {

class HttpListeners {
  public:
    /// Throws std::runtime_error with the address that cannot be had.
    HttpListeners(const Model& model, Inherited& given);
    ~HttpListeners(); ///< closes them; the control socket's file goes, unless it is somebody else's by now

    /// These functions handle the requests of each listener, and report those that were refused.
    struct Callbacks {
        HttpServer::Handler readers, control;
        RemoteControl::Answer remote;
        RemoteControl::Refused refused{}; ///< a token
        std::function<void(const std::string& name)>
            unknown_host{};                  ///< the status page was asked for by this name
        RemoteControl::Knows external_dns{}; ///< it may send long lists
    };
    void open(Callbacks callbacks, const WebSettings& web, Inherited& given);
    void configure(const WebSettings& web, const std::string& node);
    /// Why remote control answers nobody; empty: it does, or was not asked for.
    const std::string& remote_problem() const { return remote_->problem(); }
    std::optional<WallTime> certificate_ends() const { return remote_->certificate_ends(); }
    void reload(const ControlSettings& settings) { remote_->reload(settings); } ///< throws std::runtime_error
    void close();

    std::string readers() const; ///< addresses, for the log
    std::string remote() const;

    std::vector<Descriptor> sockets() const; ///< for another process
    void leave();                            ///< accepts no more: another process does
    unsigned connections() const;            ///< of readers and the control socket

  private:
    struct ResponseQueues {
        ResponseQueue readers, metrics, control, remote, comparisons;
    };
    HttpResponse read(const HttpRequest& request) const; ///< at http.listen
    /// Large responses are built in `queue`, and small ones at once.
    HttpResponse written(ResponseQueue& queue, const HttpRequest& request,
                         const HttpServer::Handler& handler) const;

    const Model& model_;
    Callbacks callbacks_;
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
