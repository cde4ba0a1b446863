// Reads one HTTP/1 response from the bytes that arrive on a connection. It does no I/O.
#pragma once

#include "probes/glue/http.hpp"
#include "probes/glue/http1_parser.hpp"

#include <strings.h>

namespace fairway::probes {

inline bool same_header(std::string_view a, std::string_view b) {
    return a.size() == b.size() && strncasecmp(a.data(), b.data(), a.size()) == 0;
}

/// What the parser finds of one answer; those before the final one (1xx) are passed over.
struct HttpResponseReader {
    const HttpRequest& request;
    Reason& silence;
    HttpAnswer answer{};
    http1::Parser parser{};
    std::string header{}; // its name, as far as it has come
    bool in_value = false;
    bool has_location = false; ///< of an earlier header
    std::size_t header_bytes = 0;
    bool whole = false, lasting = false; // lasting: the connection may be asked again
    bool spoke = false;
    unsigned announced = 0; ///< answers 1xx so far

    HttpResponseReader(const HttpRequest& r, Reason& s);
    HttpResponseReader(const HttpResponseReader&) = delete;
    HttpResponseReader& operator=(const HttpResponseReader&) = delete;
    bool take(const char* data, std::size_t n); ///< nothing: the end. False: there is no more to hear
    void broken(Reason why, std::string text);
};

} // namespace fairway::probes
