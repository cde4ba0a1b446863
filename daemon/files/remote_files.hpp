// The files of remote control, looked at before it begins: a certificate, its key, and the tokens.
#pragma once

#include "config/diagnostics.hpp"
#include "config/model.hpp"

#include <chrono>

namespace fairway::daemon {

/// So long before its end a certificate is told of.
inline constexpr std::chrono::days certificate_ends_soon{14};

/// What it could not begin with is an error at the file's place.
void check_remote_files(const ControlSettings& settings, Diagnostics& problems);

/// The certificates that checks log in with, and those that they trust. One that cannot be used is an error.
void check_certificates(const Model& model, Diagnostics& problems);

} // namespace fairway::daemon
