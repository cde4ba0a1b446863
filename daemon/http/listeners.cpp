#include "daemon/http/listeners.hpp"

#include "daemon/base/sockets.hpp"
#include "daemon/http/control_api.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <stdexcept>
#include <string_view>

namespace fairway::daemon {

HttpListeners::HttpListeners(const Model& model, Inherited& given)
    : model_(model), file_is_ours_(!given.control_stays) {
    for (const auto& address : model.http.listen) {
        try {
            Descriptor fd = listen_tcp(address, &given.sockets);
            bound_.emplace_back(bound_address(fd), std::move(fd));
        } catch (const std::runtime_error& e) {
            throw std::runtime_error("http.listen " + std::string(e.what()));
        }
    }
    control_socket_ = given.control ? std::move(given.control) : listen_unix(model.control.socket);
}

HttpListeners::~HttpListeners() { close(); }

namespace {

GuestLimits guests(const WebLimits& limits) { return {limits.connections, limits.per_client}; }

/// Less than fairwayctl waits.
constexpr std::chrono::seconds comparison_patience{80};

/// What takes next to nothing, has no end, or is a command: it is answered where it is asked.
bool is_small(const HttpRequest& request) {
    static constexpr std::array<std::string_view, 8> paths{"/healthz",    "/readyz",    "/style.css",
                                                           "/live.js",    "/icon.svg",  "/v1/events",
                                                           "/v1/version", "/v1/explain"};
    const bool reads = request.method == "GET" || request.method == "HEAD";
    // An answer that depends on a token is nobody else's, however much alike the questions are.
    return !reads || ControlApi::is_external_dns(request) ||
           std::ranges::find(paths, request.path) != paths.end();
}

/// Monitoring asks by whatever name it has, and what it is told names no site's secrets.
bool is_for_machines(const std::string& path) {
    return path == "/metrics" || path == "/healthz" || path == "/readyz";
}

}

HttpResponse HttpListeners::written(ResponseQueue& queue, const HttpRequest& request,
                                    const HttpServer::Handler& handler) const {
    const auto make = [&] { return [request, handler] { return handler(request); }; };
    if (ControlApi::is_comparison(request)) // each brings another configuration, which is loaded whole
        return queues_->comparisons.answer(std::to_string(++compared_), make(), comparison_patience);
    return is_small(request) ? handler(request) : queue.answer(ResponseQueue::title(request), make());
}

HttpResponse HttpListeners::read(const HttpRequest& request) const {
    const auto host = request.headers.find("host");
    if (host != request.headers.end() && !is_for_machines(request.path) && !hosts_.know(host->second)) {
        const std::string name = Hosts::name(host->second);
        if (callbacks_.unknown_host && !name.empty()) callbacks_.unknown_host(name);
        return {421,
                error_json("this server does not know itself by the name " + (name.empty() ? "given" : name) +
                           ". If it should, http.hosts has to list it")};
    }
    HttpRequest stranger = request;
    stranger.anybody = true;
    return written(request.path == "/metrics" ? queues_->metrics : queues_->readers, stranger,
                   callbacks_.readers);
}

void HttpListeners::open(Callbacks callbacks, const WebSettings& web, Inherited& given) {
    callbacks_ = std::move(callbacks);
    queues_ = std::make_unique<ResponseQueues>();
    hosts_.configure(web.hosts, model_.node.name); // before anybody asks
    remote_ = std::make_unique<RemoteControl>(
        model_.control,
        [this](const HttpRequest& r, const std::string& who) {
            return written(
                queues_->remote, r, // what is read is the same for every operator
                [this, who](const HttpRequest& request) { return callbacks_.remote(request, who); });
        },
        &given.sockets, callbacks_.refused, callbacks_.external_dns);
    HttpLimits local;
    local.body_of = [usual = local.body](const HttpRequest& head) {
        return ControlApi::is_comparison(head)     ? ControlApi::most_compared
               : ControlApi::is_external_dns(head) ? ControlApi::longest_list
                                                   : usual;
    };
    servers_.push_back(std::make_unique<HttpServer>(
        std::move(control_socket_),
        [this](const HttpRequest& r) { return written(queues_->control, r, callbacks_.control); }, local));
    HttpLimits reading;
    reading.at_any_time = [](const HttpRequest& r) { return is_for_machines(r.path); };
    for (auto& [address, fd] : bound_)
        servers_.push_back(std::make_unique<HttpServer>(
            std::move(fd), [this](const HttpRequest& r) { return read(r); }, reading));
    configure(web, model_.node.name);
}

void HttpListeners::configure(const WebSettings& web, const std::string& node) {
    hosts_.configure(web.hosts, node);
    for (std::size_t i = 1; i < servers_.size(); ++i) servers_[i]->configure(guests(web.readers));
    remote_->configure(guests(web.operators));
}

void HttpListeners::close() {
    if (servers_.empty() && !control_socket_) return;
    if (queues_)
        for (ResponseQueue* s : {&queues_->readers, &queues_->metrics, &queues_->control, &queues_->remote,
                                 &queues_->comparisons})
            s->close();
    servers_.clear();
    remote_.reset();
    queues_.reset();
    control_socket_.reset();
    if (file_is_ours_) unlink(model_.control.socket.c_str());
}

std::string HttpListeners::readers() const {
    std::vector<SocketAddress> addresses;
    for (const auto& b : bound_) addresses.push_back(b.first);
    return joined(addresses);
}

std::string HttpListeners::remote() const { return joined(remote_->addresses()); }

std::vector<Descriptor> HttpListeners::sockets() const {
    std::vector<int> numbers = remote_->listening();
    for (const auto& server : servers_) numbers.push_back(server->listening());
    std::vector<Descriptor> all;
    for (const int fd : numbers)
        if (Descriptor copy(fcntl(fd, F_DUPFD_CLOEXEC, 0)); copy) all.push_back(std::move(copy));
    return all;
}

void HttpListeners::leave() {
    file_is_ours_ = false;
    for (const auto& server : servers_) server->stop_accepting();
    remote_->stop_accepting();
}

unsigned HttpListeners::connections() const {
    unsigned all = 0;
    for (const auto& server : servers_) all += server->connections();
    return all;
}

} // namespace fairway::daemon
