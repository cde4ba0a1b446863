#include "probes/glue/http_response.hpp"

#include "config/text.hpp"

#include <algorithm>
#include <cctype>
#include <strings.h>
#include <utility>

namespace fairway::probes {

namespace {

constexpr std::string_view http_prefix = "HTTP/";

/// Takes an element off the front of a comma-separated list.
std::string_view take_element(std::string_view& list) {
    const std::string_view element = list.substr(0, list.find(','));
    list.remove_prefix(std::min(element.size() + 1, list.size()));
    return trimmed(element);
}

/// libcurl reads "HTTP/2 200" in text form, and any version that is not a number, as HTTP/1.
bool is_readable_version(std::string_view version) {
    return version.starts_with("1.") || version == "2" || version == "2.0" ||
           (!version.empty() && !is_ascii_digit(version.front()));
}

} // namespace

bool same_header(std::string_view a, std::string_view b) {
    return a.size() == b.size() && (a.empty() || strncasecmp(a.data(), b.data(), a.size()) == 0);
}

void keep_header(std::string_view line, const HttpRequest& request, HttpAnswer& answer) {
    const std::size_t colon = line.find(':');
    if (colon == std::string_view::npos) return;
    const std::string_view name = line.substr(0, colon);
    const std::string_view value = trimmed(line.substr(colon + 1));
    if (same_header(name, "content-encoding")) answer.encoding = value;
    if (same_header(name, "location") && answer.location.empty()) answer.location = value;
    for (const std::string& wanted : request.keep)
        if (same_header(name, wanted)) answer.kept[wanted] = value;
}

void HttpResponseReader::take(std::string_view data) {
    if (data.empty()) take_end();
    else has_received_ = true;
    while (!data.empty() && expects_more()) {
        if (part_ == Part::body || part_ == Part::chunk_data) take_body(data);
        else take_line(data);
    }
    if (!data.empty()) keep_alive_ = false; // the server has sent more than the response
}

void HttpResponseReader::fail(Reason reason, std::string detail) {
    answer_.reason = reason;
    answer_.detail = std::move(detail);
    part_ = Part::abandoned;
}

void HttpResponseReader::take_body(std::string_view& data) {
    const std::string_view piece = data.substr(0, remaining_.value_or(data.size()));
    data.remove_prefix(piece.size());
    const std::size_t room = request_.body_limit - answer_.body.size();
    answer_.body += piece.substr(0, room);
    answer_.cut = piece.size() > room;
    if (remaining_) *remaining_ -= piece.size();
    if (answer_.cut) part_ = Part::abandoned;
    else if (remaining_ == 0U) part_ = part_ == Part::body ? Part::complete : Part::chunk_end;
}

void HttpResponseReader::take_line(std::string_view& data) {
    const std::string_view piece = data.substr(0, std::min(data.find('\n'), data.size() - 1) + 1);
    data.remove_prefix(piece.size());
    line_ += piece;
    if (part_ != Part::chunk_size && part_ != Part::chunk_end) header_bytes_ += piece.size();
    check_line_start();
    if (expects_more() && std::max(header_bytes_, line_.size()) > header_limit)
        fail(Reason::oversize_body, "more than 64 KiB of headers");
    if (!expects_more() || !line_.ends_with('\n')) return;
    on_line(line_);
    line_.clear();
}

/// The connection may end in place of the empty line after the headers.
void HttpResponseReader::take_end() {
    if (part_ == Part::headers && answer_.status != 0) end_headers();
    keep_alive_ = false;
    if (part_ == Part::body && !remaining_) part_ = Part::complete;
    if (expects_more())
        fail(Reason::closed, has_received_ ? "ended in the middle of its answer" : "ended without an answer");
}

/// Fails without waiting for the end of the line, which another protocol may never send.
void HttpResponseReader::check_line_start() {
    const std::string_view text =
        std::string_view(line_).substr(std::min(line_.find_first_not_of("\r\n"), line_.size()));
    if (part_ == Part::status_line &&
        !same_header(text.substr(0, http_prefix.size()), http_prefix.substr(0, text.size())))
        fail(Reason::bad_response, "the response does not begin with HTTP/");
    else if (part_ == Part::chunk_size && std::isxdigit(static_cast<unsigned char>(line_.front())) == 0)
        fail(Reason::bad_response, "the size of a chunk is invalid");
    else if (part_ == Part::chunk_end && !text.empty())
        fail(Reason::bad_response, "a chunk is longer than its size");
}

void HttpResponseReader::on_line(std::string_view line) {
    if (part_ == Part::chunk_size) on_chunk_size(line);
    else if (part_ == Part::chunk_end) part_ = Part::chunk_size;
    else if (part_ == Part::status_line) on_status_line(trimmed(line));
    else on_field_line(line);
}

void HttpResponseReader::on_status_line(std::string_view line) {
    if (line.empty()) return; // an extra line end after the previous response
    line = trimmed(line.substr(http_prefix.size()));
    const std::string_view version = line.substr(0, line.find_first_of(" \t"));
    line = trimmed(line.substr(version.size()));
    if (!is_readable_version(version)) return fail(Reason::bad_response, "the HTTP version is not supported");
    if (!take_integer(line, status_) || status_ < 100 || status_ > 999)
        return fail(Reason::bad_response, "the status code is invalid");
    answer_ = {};
    if (status_ >= 200 || status_ == 101) answer_.status = status_;
    keep_alive_ = version == "1.1";
    silence_ = Reason::timeout_body;
    part_ = Part::headers;
}

void HttpResponseReader::on_field_line(std::string_view line) {
    if (line.front() == '\r' || line.front() == '\n') {
        if (part_ == Part::headers) return end_headers();
        part_ = Part::complete;
        return end_field();
    }
    if ((line.front() == ' ' || line.front() == '\t') && !field_.empty()) { // RFC 9112 section 5.2
        field_.append(" ").append(trimmed(line));
        return;
    }
    if (line.find(':') == std::string_view::npos) return fail(Reason::bad_response, "a header has no colon");
    end_field();
    field_ = trimmed(line);
}

void HttpResponseReader::end_field() {
    const std::string_view field = field_;
    if (field.empty()) return;
    keep_header(field, request_, answer_);
    const std::string_view name = trimmed(field.substr(0, field.find(':')));
    std::string_view value = trimmed(field.substr(field.find(':') + 1));
    const bool frames_body = part_ == Part::headers && status_has_body();
    if (frames_body && same_header(name, "content-length")) read_length(value);
    if (frames_body && same_header(name, "transfer-encoding")) read_transfer_codings(value);
    while (same_header(name, "connection") && !value.empty()) {
        const std::string_view option = take_element(value);
        keep_alive_ = (keep_alive_ || same_header(option, "keep-alive")) && !same_header(option, "close");
    }
    field_.clear();
}

/// As in libcurl, the last header counts, text after the number is ignored, and so is a length that
/// overflows.
void HttpResponseReader::read_length(std::string_view value) {
    take_prefix(value, '+');
    if (value.empty() || !is_ascii_digit(value.front()))
        return fail(Reason::bad_response, "Content-Length is invalid");
    if (std::int64_t length = 0; take_integer(value, length)) remaining_ = length;
}

void HttpResponseReader::read_transfer_codings(std::string_view value) {
    has_transfer_encoding_ = true;
    while (!value.empty()) {
        const std::string_view coding = take_element(value);
        if (same_header(coding, "chunked")) chunked_ = true;
        else if (answer_.encoding.empty() && !same_header(coding, "identity")) answer_.encoding = coding;
    }
}

/// Determines where the body ends (RFC 9112 section 6.3).
void HttpResponseReader::end_headers() {
    end_field();
    if (!expects_more()) return;
    if (answer_.status == 0) {
        part_ = Part::status_line;
        return;
    }
    const Reason verdict = request_.judge(status_);
    silence_ = verdict == Reason::ok ? Reason::timeout_body : verdict;
    if (status_ == 101) keep_alive_ = false; // another protocol follows
    if (has_transfer_encoding_) remaining_.reset();
    if (request_.method == "HEAD" || !status_has_body() || remaining_ == 0U) part_ = Part::complete;
    else part_ = chunked_ ? Part::chunk_size : Part::body;
}

/// Whatever follows the number is an extension.
void HttpResponseReader::on_chunk_size(std::string_view line) {
    std::int64_t size = 0;
    if (!take_integer(line, size, 16)) return fail(Reason::bad_response, "the size of a chunk is invalid");
    remaining_ = size;
    part_ = size == 0 ? Part::trailers : Part::chunk_data;
}

} // namespace fairway::probes
