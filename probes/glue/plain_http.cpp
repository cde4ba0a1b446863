#include "probes/glue/plain_http.hpp"

#include "probes/async/wait.hpp"
#include "probes/glue/http_response.hpp"
#include "probes/glue/user_agent.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <string_view>
#include <sys/socket.h>

namespace fairway::probes {

namespace {

constexpr std::size_t piece = 4096; // bytes a read: nearly every answer in one

struct RequestTarget {
    std::string_view authority, path;
};

/// Of "http://name:port/path": a fragment is never sent (RFC 9110 section 4.2.5).
RequestTarget parts(std::string_view url) {
    url = url.substr(0, url.find('#'));
    const std::size_t begin = std::string_view("http://").size();
    const std::size_t slash = std::min(url.find('/', begin), url.size());
    return {url.substr(begin, slash - begin), slash < url.size() ? url.substr(slash) : "/"};
}

/// A header given replaces the usual one; given without a value, it only takes that away.
void add_headers(std::string& text, const HttpRequest& r, std::string_view host) {
    const auto name = [](std::string_view header) { return header.substr(0, header.find(':')); };
    const auto usual = [&](std::string_view header, std::string_view value) {
        if (std::ranges::none_of(r.headers, [&](auto& h) { return same_header(name(h), header); }))
            text.append(header).append(": ").append(value).append("\r\n");
    };
    usual("Host", host);
    usual("User-Agent", user_agent);
    usual("Accept", "*/*");
    if (!r.body.empty()) {
        usual("Content-Length", std::to_string(r.body.size()));
        usual("Content-Type", "application/x-www-form-urlencoded");
    }
    for (const std::string& h : r.headers)
        if (h.find_first_not_of(' ', name(h).size() + 1) < h.size()) text.append(h).append("\r\n");
}

std::string text_of(const HttpRequest& r) {
    auto [host, path] = parts(r.url);
    if (host.ends_with(":80")) host.remove_suffix(3); // as users' browsers say it
    std::string text;
    text.reserve(256); // most requests
    text.append(r.method).append(" ").append(path).append(" HTTP/1.1\r\n");
    add_headers(text, r, host);
    text.append("\r\n").append(r.body);
    return text;
}

HttpAnswer no_response(Reason reason, std::string detail) { return {reason, std::move(detail)}; }

/// Returns the errno of a failure, or 0. The buffer is not part of a coroutine, so a waiting probe has none.
int receive_piece(int fd, HttpResponseReader& reader) {
    std::array<char, piece> buffer;
    const ssize_t n = recv(fd, buffer.data(), buffer.size(), 0);
    if (n < 0) return errno == EAGAIN || errno == EINTR ? 0 : errno;
    reader.take({buffer.data(), static_cast<std::size_t>(n)});
    return 0;
}

Task<void> exchange(Loop& loop, int fd, const HttpRequest& request, HttpResponseReader& reader) {
    const std::string text = text_of(request);
    int error = 0;
    for (std::size_t done = 0; error == 0 && done < text.size();) {
        const ssize_t n = send(fd, text.data() + done, text.size() - done, MSG_NOSIGNAL);
        if (n >= 0) done += static_cast<std::size_t>(n);
        else if (errno == EAGAIN) co_await Ready(loop, fd, Loop::writable);
        else if (errno != EINTR) error = errno;
    }
    while (error == 0 && reader.expects_more()) {
        co_await Ready(loop, fd, Loop::readable);
        error = receive_piece(fd, reader);
    }
    if (error != 0) reader.fail(reason_of_errno(error, request.address), std::strerror(error));
}

} // namespace

bool PlainHttp::speaks(const HttpRequest& r) { return r.url.starts_with("http://") && !r.http2; }

Task<HttpAnswer> PlainHttp::perform(HttpRequest request, Reason& silence) {
    if (std::ranges::any_of(request.url, [](unsigned char c) { return c <= ' ' || c == 127; }))
        co_return no_response(Reason::internal, "a space or a control character in the path");
    if (request.reuse && request.fresh) take(request.address); // the new connection replaces it
    if (Descriptor kept = request.reuse && !request.fresh ? take(request.address) : Descriptor()) {
        silence = Reason::timeout_first_byte;
        HttpResponseReader again(request, silence);
        Task<void> asking = exchange(loop_, kept.fd(), request, again);
        co_await asking;
        if (again.is_reusable()) keep(request.address, std::move(kept));
        if (again.has_received()) co_return std::move(again.answer()); // else it had been given up meanwhile
    }
    silence = Reason::timeout_connect;
    Route route = request.route;
    route.sends_at_once = !request.reuse;
    Task<Connection> connecting = connect(loop_, request.address, route);
    Connection c = co_await connecting;
    if (!c.stands()) co_return no_response(c.reason(request.address), c.text());
    silence = Reason::timeout_first_byte;
    HttpResponseReader answering(request, silence);
    Task<void> asking = exchange(loop_, c.socket.fd(), request, answering);
    co_await asking;
    if (request.reuse && answering.is_reusable()) keep(request.address, std::move(c.socket));
    co_return std::move(answering.answer());
}

void PlainHttp::forget() {
    idle_.clear();
    kept_ = 0;
}

/// One that has neither ended nor said anything unasked.
Descriptor PlainHttp::take(const SocketAddress& to) {
    const auto known = idle_.find(to);
    if (known == idle_.end()) return {};
    Descriptor found;
    while (!found && !known->second.empty()) {
        Descriptor candidate = std::move(known->second.back());
        known->second.pop_back();
        --kept_;
        char octet = 0;
        if (recv(candidate.fd(), &octet, 1, MSG_PEEK) < 0 && errno == EAGAIN) found = std::move(candidate);
    }
    if (known->second.empty()) idle_.erase(known);
    return found;
}

void PlainHttp::keep(const SocketAddress& to, Descriptor connection) {
    if (kept_ >= limit_) return;
    idle_[to].push_back(std::move(connection));
    ++kept_;
}

} // namespace fairway::probes
