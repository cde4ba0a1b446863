// signed-zones in the state directory: which zones are signed, by which public keys, and from which key file.
#pragma once

#include "policies/zones/keys.hpp"

#include <filesystem>
#include <string>
#include <string_view>

namespace fairway::daemon {

std::filesystem::path signed_zones_file(const std::filesystem::path& state_directory);

std::string signed_zones_text(const policies::SignedZones& zones);
/// Skips the lines that it does not understand.
policies::SignedZones parse_signed_zones(std::string_view text);
/// Empty if the file is missing or unreadable.
policies::SignedZones read_signed_zones(const std::filesystem::path& state_directory);

/// For a start: signs a zone from the key file that it was last served with, if the configured file is
/// unusable, or if `model` is a `fallback` that names no key file or an older one.
void use_known_key_files(Model& model, const policies::SignedZones& known, bool fallback);

} // namespace fairway::daemon
