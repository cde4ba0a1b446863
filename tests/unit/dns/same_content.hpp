// Compares compiled answers by their content.
#pragma once

#include "dns/tables/service_answers.hpp"

#include <cstring>

namespace fairway::dns {

/// True for what one plan gives when it is compiled twice.
inline bool same_content(const ServiceAnswers& a, const ServiceAnswers& b) {
    constexpr std::size_t skipped = sizeof(void*); // the block begins with the address of its client table
    const auto content = [](const ServiceAnswers& of) {
        return reinterpret_cast<const char*>(&of) + skipped;
    };
    if (a.bytes() != b.bytes() || a.has_classes() != b.has_classes()) return false;
    if (std::memcmp(content(a), content(b), a.bytes() - skipped) != 0) return false;
    return !a.has_classes() ||
           a.classes().has(b.classes().table(), b.classes().round_trips(), b.classes().guard());
}

} // namespace fairway::dns
