// A connection to talk on, plain or TLS, for the kinds that speak a protocol of lines.
#pragma once

#include "probes/checks/check.hpp"
#include "probes/glue/stream.hpp"

#include <optional>
#include <string>

namespace fairway::probes {

struct Opened {
    std::optional<Stream> stream; ///< none: `problem` says why
    Finding problem;
};

/// For the stateful kinds: `problem` is by connection_answers, and a certificate that has only ended is believed
/// (beside_certificate tells it). Keeps `at.silence`. Where `tls` is null, plain. `name` is sent and verified;
/// empty: the target's name, or its address.
Task<Opened> open_stream(Look at, const TlsSettings* tls, std::string name);

/// Writes `request`; then at.silence is timeout_first_byte.
Task<Heard> say(Stream& stream, Look at, std::string request);

/// Ends a probe: adds the certificate's expiry to `found`, and has at.tools.closing close the stream in order.
Finding conclude(Finding found, Stream stream, const TlsSettings& tls, Look at);

} // namespace fairway::probes
