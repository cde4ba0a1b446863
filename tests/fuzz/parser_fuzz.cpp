// libFuzzer: the harness of parsers.hpp that the build names in FUZZ_HARNESS.
#include "tests/fuzz/parsers.hpp"

#include <cstdint>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    fairway::fuzz::FUZZ_HARNESS({reinterpret_cast<const char*>(data), size});
    return 0;
}
