#include "probes/glue/http_response.hpp"

#include <algorithm>
#include <utility>

namespace fairway::probes {

namespace {

constexpr std::size_t headers_limit = 64 * 1024; // bytes: a hundred times what servers send
constexpr unsigned most_announced = 100;         // 1xx before the answer: servers send one or two

HttpResponseReader& of(http1::Parser* p) { return *static_cast<HttpResponseReader*>(p->data); }

int on_status(http1::Parser* p, const char*, std::size_t) noexcept {
    of(p).silence = Reason::timeout_body;
    return 0;
}

bool fits(HttpResponseReader& a, std::size_t n) { return (a.header_bytes += n) <= headers_limit; }

int on_header_name(http1::Parser* p, const char* data, std::size_t n) noexcept {
    HttpResponseReader& a = of(p);
    if (std::exchange(a.in_value, false)) a.header.clear(), a.has_location = !a.answer.location.empty();
    a.header.append(data, n);
    return fits(a, n) ? 0 : -1;
}

int on_header_value(http1::Parser* p, const char* data, std::size_t n) noexcept {
    HttpResponseReader& a = of(p);
    a.in_value = true;
    if (same_header(a.header, "location")) a.answer.location.append(data, a.has_location ? 0 : n);
    else if (same_header(a.header, "content-encoding")) a.answer.encoding.append(data, n);
    else
        for (const std::string& wanted : a.request.keep)
            if (same_header(a.header, wanted)) a.answer.kept[wanted].append(data, n);
    return fits(a, n) ? 0 : -1;
}

int on_head(http1::Parser* p) noexcept {
    HttpResponseReader& a = of(p);
    const int status = p->status_code;
    if (p->http_major != 1 || status < 100) return -1;
    if (status < 200 && status != 101) {
        a.answer.location.clear();
        a.answer.encoding.clear();
        a.answer.kept.clear();
        return ++a.announced > most_announced ? -1 : 1; // 1: it has no body (RFC 9112 section 6.3)
    }
    a.answer.status = status;
    const Reason verdict = a.request.judge(status);
    a.silence = verdict == Reason::ok ? Reason::timeout_body : verdict;
    // 1: no body comes, whatever the header says of it (RFC 9112 section 6.3)
    return a.request.method == "HEAD" || status == 204 || status == 304 ? 1 : 0;
}

int on_body(http1::Parser* p, const char* data, std::size_t n) noexcept {
    HttpResponseReader& a = of(p);
    const std::size_t room = a.request.body_limit - a.answer.body.size();
    a.answer.body.append(data, std::min(n, room));
    a.answer.cut = n > room;
    return a.answer.cut ? -1 : 0;
}

int on_whole(http1::Parser* p) noexcept {
    HttpResponseReader& a = of(p);
    if (a.answer.status == 0) return 0;
    a.whole = true;
    a.lasting = http1::lasting(p);
    return http1::stop(p);
}

const http1::Settings& callbacks() {
    static const http1::Settings s = [] {
        http1::Settings all = http1::no_callbacks();
        all.on_status = &on_status;
        all.on_header_field = &on_header_name;
        all.on_header_value = &on_header_value;
        all.on_headers_complete = &on_head;
        all.on_body = &on_body;
        all.on_message_complete = &on_whole;
        return all;
    }();
    return s;
}

} // namespace

HttpResponseReader::HttpResponseReader(const HttpRequest& r, Reason& s) : request(r), silence(s) {
    http1::begin(parser, callbacks(), this);
}

void HttpResponseReader::broken(Reason why, std::string text) {
    answer.reason = why;
    answer.detail = std::move(text);
}

bool HttpResponseReader::take(const char* data, std::size_t n) {
    spoke |= n > 0;
    const http1::Fed fed = http1::feed(parser, callbacks(), data, n);
    if (whole || answer.cut) {
        lasting &= whole && fed.used == n;
        return false;
    }
    using Error = http1::Fed::Error;
    if (header_bytes > headers_limit || fed.error == Error::too_large)
        broken(Reason::oversize_body, "more than 64 KiB of headers");
    else if (fed.error == Error::cut_short || (fed.error == Error::none && n == 0))
        broken(Reason::closed, spoke ? "ended in the middle of its answer" : "ended without an answer");
    else if (announced > most_announced)
        broken(Reason::oversize_body, "more than 100 answers 1xx, and no other");
    else if (fed.error == Error::wrong) broken(Reason::bad_response, std::string("no HTTP/1: ") + fed.why);
    return answer.reason == Reason::ok;
}

} // namespace fairway::probes
