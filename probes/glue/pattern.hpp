// PCRE2 patterns of checks.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

namespace fairway::probes {

enum class Match { yes, no, too_costly };

/// CPU time for each 64 KiB of text. One pass needs a fifth of its time for a pattern with a lookahead.
struct SearchTime {
    std::chrono::milliseconds backtracking{20};
    std::chrono::milliseconds one_pass{100};
};

/// Whether the pattern matches somewhere in the text, with a bounded effort. One that does not compile (it
/// did when the configuration was read) matches nothing. Compiled patterns are kept, by the thread.
Match search(const std::string& pattern, std::string_view text, SearchTime time = {});

} // namespace fairway::probes
