// Remote control: the control API over TLS, for those who hold a token; and for datacenters that report about
// themselves, whose tokens open nothing else.
//
// Certificate, key and tokens are read anew at each reload; what cannot be used leaves the old ones. Belongs
// to the control thread; its servers answer in threads of their own.
#pragma once

#include "config/model.hpp"
#include "daemon/base/refusals.hpp"
#include "daemon/files/tokens.hpp"
#include "daemon/http/routes.hpp"
#include "daemon/teams/team_admission.hpp"
#include "dns/server/sockets.hpp"

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace fairway::daemon {

class RemoteControl {
  public:
    using Answer = std::function<HttpResponse(const HttpRequest&, const std::string& who)>;

    /// Listens, if the settings say so; throws std::runtime_error. Where certificate, key or tokens cannot be
    /// used problem() says why, and nobody is answered until a reload brings others.
    RemoteControl(const ControlSettings& settings, const Routes& routes, Answer answer, Refusals& refusals,
                  dns::GivenSockets* given);

    const std::string& problem() const { return problem_; }
    void configure(GuestLimits limits); ///< of those who come from now on

    /// Throws std::runtime_error where something cannot be used: then everything is as it was.
    void reload(const ControlSettings& settings);

    std::optional<WallTime> certificate_ends() const { return ends_; } ///< of the one that is shown
    std::vector<SocketAddress> addresses() const;
    std::vector<int> listening() const; ///< descriptors, which stay its own
    void stop_accepting();              ///< others who have the sockets do; requests under way are answered

  private:
    HttpResponse answer(const HttpRequest& request) const;
    std::shared_ptr<const Tokens> tokens() const;
    std::optional<std::string> owner(const std::string& token) const;
    void serve(const HttpTls& tls);

    const Routes& routes_;
    Answer answer_;
    Refusals& refusals_;
    GuestLimits limits_;
    std::string problem_;
    std::vector<std::pair<SocketAddress, Descriptor>> sockets_;
    HttpTls tls_;
    std::optional<WallTime> ends_;
    mutable TeamAdmission team_commands_;
    mutable std::mutex mutex_;
    std::shared_ptr<const Tokens> tokens_; ///< under the mutex
    using Servers = std::vector<std::unique_ptr<HttpServer>>;
    Servers servers_;
    std::jthread retiring_; ///< replaced servers end when their last request is answered
};

} // namespace fairway::daemon
