// libFuzzer: any text as a zone. The corpus beside it began as seed_zones().
#include "tests/fuzz/zone_text.hpp"

#include <cstdint>
#include <cstring>
#include <string>

namespace {

/// ldns leaks when it refuses a CERT record of type 0 (ldns_str2rdf_cert_alg), which would end the run.
bool may_have_cert_record(const std::string& text) {
    return strcasestr(text.c_str(), "CERT") != nullptr || strcasestr(text.c_str(), "TYPE37") != nullptr;
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string_view text(reinterpret_cast<const char*>(data), size);
    std::string searched(text);
    std::erase(searched, '\0');
    if (!may_have_cert_record(searched)) fairway::dns::testing::check_zone_text(text);
    return 0;
}
