// Reads one HTTP/1 response from the bytes that arrive on a connection. It does no I/O.
//
// It accepts what libcurl accepts (lib/http.c and lib/http_chunks.c of 7.88 and 8.14), so that a server gets
// the same verdict with and without TLS. llhttp and http_parser reject many such responses.
#pragma once

#include "probes/glue/http.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace fairway::probes {

/// The most that all headers and trailers of a response may have, in bytes: a hundred times what is usual.
constexpr std::size_t header_limit = 64 * 1024UL;

/// Compares header names, or other tokens in which letter case does not matter.
bool same_header(std::string_view a, std::string_view b);

/// Stores the header or trailer `line` in `answer` if a check uses it.
void keep_header(std::string_view line, const HttpRequest& request, HttpAnswer& answer);

/// Skips interim (1xx) responses. The request and `silence` must outlive the reader.
class HttpResponseReader {
  public:
    /// Keeps `silence` at the reason that a timeout would have.
    HttpResponseReader(const HttpRequest& request, Reason& silence) : request_(request), silence_(silence) {}

    /// Empty `data` is the end of the connection.
    void take(std::string_view data);
    void fail(Reason reason, std::string detail);

    HttpAnswer& answer() { return answer_; }
    bool expects_more() const { return part_ != Part::complete && part_ != Part::abandoned; }
    bool has_received() const { return has_received_; }
    /// Whether the response was read to its end, and the connection may carry another request.
    bool is_reusable() const { return part_ == Part::complete && keep_alive_; }

  private:
    enum class Part : std::uint8_t {
        status_line,
        headers,
        body,
        chunk_size,
        chunk_data,
        chunk_end,
        trailers,
        complete,
        abandoned
    };

    bool status_has_body() const { return status_ >= 200 && status_ != 204 && status_ != 304; }
    void take_body(std::string_view& data);
    void take_line(std::string_view& data);
    void take_end();
    void check_line_start();
    void on_line(std::string_view line);
    void on_status_line(std::string_view line);
    void on_field_line(std::string_view line);
    void on_chunk_size(std::string_view line);
    void end_field();
    void end_headers();
    void read_length(std::string_view value);
    void read_transfer_codings(std::string_view value);

    const HttpRequest& request_;
    Reason& silence_;
    HttpAnswer answer_;
    Part part_ = Part::status_line;
    std::string line_;  ///< as far as it has arrived
    std::string field_; ///< the last header or trailer, which the next line may continue
    std::size_t header_bytes_ = 0;
    int status_ = 0;                         ///< also of an interim response
    std::optional<std::uint64_t> remaining_; ///< of the body or the chunk; unset: until the connection ends
    bool has_transfer_encoding_ = false, chunked_ = false;
    bool keep_alive_ = false;
    bool has_received_ = false;
};

} // namespace fairway::probes
