#include "daemon/http/remote_control.hpp"

#include "config/system/text_file.hpp"
#include "daemon/base/sockets.hpp"
#include "probes/glue/key_pair.hpp"

#include <fcntl.h>

#include <cerrno>
#include <cstring>
#include <stdexcept>

namespace fairway::daemon {

namespace {

std::string text_in(const std::string& file) {
    std::string why;
    const auto text = read_octets(file, Kinds::regular, why); // the control thread waits for nobody's pipe
    if (!text || text->empty()) throw std::runtime_error(file + ": " + (text ? "it is empty" : why));
    return *text;
}

/// For the answers of a server that is replaced: a reload of the largest configuration, asked for from afar.
constexpr auto last_answers = 60s;

/// Each command takes the control thread, and writes a record to etcd beside the locks of hooks.
bool admits_command(TeamAdmission& admission, const std::string& team) {
    TeamAdmission::Ticket ticket(admission, team);
    if (ticket) ticket.charge(TeamAdmission::per_second - 1);
    return static_cast<bool>(ticket);
}

Descriptor another(const Descriptor& fd) {
    Descriptor copy(fcntl(fd.fd(), F_DUPFD_CLOEXEC, 0));
    if (!copy) throw std::runtime_error(std::strerror(errno));
    return copy;
}

} // namespace

RemoteControl::RemoteControl(const ControlSettings& settings, const Routes& routes, Answer answer,
                             Refusals& refusals, dns::GivenSockets* given)
    : routes_(routes), answer_(std::move(answer)), refusals_(refusals) {
    for (const SocketAddress& address : settings.listen) {
        try {
            Descriptor fd = listen_tcp(address, given);
            sockets_.emplace_back(bound_address(fd), std::move(fd));
        } catch (const std::runtime_error& e) {
            throw std::runtime_error("control.listen " + std::string(e.what()));
        }
    }
    try {
        reload(settings);
    } catch (const std::runtime_error& e) {
        problem_ = e.what();
    } // a name server without it is better than none
}

void RemoteControl::configure(GuestLimits limits) {
    limits_ = limits;
    for (const auto& server : servers_) server->configure(limits);
}

void RemoteControl::reload(const ControlSettings& settings) {
    if (sockets_.empty()) return;
    auto tokens = std::make_shared<const Tokens>(Tokens::read(settings.tokens_file));
    HttpTls tls{text_in(settings.cert_file), text_in(settings.key_file)};
    if (tls.certificate != tls_.certificate || tls.key != tls_.key) serve(tls);
    const std::lock_guard hold(mutex_);
    tokens_ = std::move(tokens);
    problem_.clear();
}

/// New servers on the same sockets before the old ones end: nobody is turned away between them. The old ones
/// end in a thread of their own, since what they are asked may wait for this one.
void RemoteControl::serve(const HttpTls& tls) {
    Servers servers;
    HttpLimits limits{.guests = limits_};
    limits.body_of = [this, usual = limits.body](const HttpRequest& head) {
        const RouteOptions& route = routes_.options(head);
        const bool large =
            route.max_body && (owner(head.bearer) || (route.has_own_token && route.has_own_token(head)));
        return large ? route.max_body : usual;
    };
    for (const auto& [address, fd] : sockets_)
        servers.push_back(std::make_unique<HttpServer>(
            another(fd), [this](const HttpRequest& r) { return this->answer(r); }, limits, tls));
    tls_ = tls;
    ends_ = probes::end_of(tls.certificate);
    servers_.swap(servers);
    if (!servers.empty())
        retiring_ = std::jthread([old = std::move(servers)](const std::stop_token& stop) {
            for (const auto& server : old) server->finish(last_answers, stop);
        });
}

std::shared_ptr<const Tokens> RemoteControl::tokens() const {
    const std::lock_guard hold(mutex_);
    return tokens_;
}

std::optional<std::string> RemoteControl::owner(const std::string& token) const {
    const auto all = tokens();
    return all ? all->owner(token) : std::nullopt;
}

HttpResponse RemoteControl::answer(const HttpRequest& request) const {
    const auto all = tokens();
    const RouteOptions& route = routes_.options(request);
    const std::string& token = route.of_teams && request.bearer.empty() ? request.password : request.bearer;
    const auto who = all ? all->owner(token) : std::nullopt;
    const auto permissions = who ? all->permissions(token) : policies::Permissions();
    constexpr std::string_view api = "/v1/";
    const std::string denial = policies::route_denial(
        permissions, request.path.starts_with(api) ? request.path.substr(api.size()) : "");
    HttpResponse response;
    if (route.own_token) {
        response = answer_(request, denial.empty() ? who.value_or("") : "");
    } else if (!who) {
        response =
            error(401, token.empty() ? "a token is needed: Authorization: Bearer TOKEN"
                                     : "the token is not known. Check that it is listed in control.tokens");
    } else if (request.reads() && !route.of_teams) {
        HttpRequest read = request; // a stream ends with its token
        read.still_may = [this, token = request.bearer] { return owner(token).has_value(); };
        response = answer_(read, *who);
    } else if (!denial.empty() && !route.of_teams) {
        response = error(403, denial);
    } else if (!permissions.team.empty() && !route.of_teams &&
               !admits_command(team_commands_, permissions.team)) {
        response = error(429, "the team " + permissions.team +
                                  " sends too many commands. The limit is one a second");
    } else {
        HttpRequest command = request;
        command.permissions = permissions;
        response = answer_(command, *who);
    }
    if (response.status == 401 && !(request.bearer + request.password).empty()) refusals_.add(request.peer);
    return response;
}

std::vector<int> RemoteControl::listening() const {
    std::vector<int> all;
    for (const auto& [address, fd] : sockets_) all.push_back(fd.fd());
    return all;
}

void RemoteControl::stop_accepting() {
    for (const auto& server : servers_) server->stop_accepting();
}

std::vector<SocketAddress> RemoteControl::addresses() const {
    std::vector<SocketAddress> all;
    for (const auto& [address, fd] : sockets_) all.push_back(address);
    return all;
}

} // namespace fairway::daemon
