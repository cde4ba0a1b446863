// Expectations: what is true wherever such a line is reached, unless we have made a mistake.
//
// A broken one is thrown, and the turn of the service ends there: the service keeps its last answer, and an
// alarm names the place. Outside of a turn it ends the engine's step, with the same alarm.
//
// Under test it aborts the process instead. The tests set FAIRWAY_ABORT_ON_MISTAKE in the environment.
#pragma once

#include <cstdio>
#include <cstdlib>
#include <source_location>
#include <string>

namespace fairway::policies {

struct Mistake {
    const char* expected; ///< in words
    std::source_location at;
};

/// "turn.cpp:120, expected: ..."
inline std::string to_string(const Mistake& mistake) {
    const std::string path = mistake.at.file_name();
    return path.substr(path.rfind('/') + 1) + ":" + std::to_string(mistake.at.line()) +
           ", expected: " + mistake.expected;
}

inline bool mistakes_end_the_process = std::getenv("FAIRWAY_ABORT_ON_MISTAKE") != nullptr;

inline void expect(bool holds, const char* expected,
                   std::source_location at = std::source_location::current()) {
    if (holds) [[likely]]
        return;
    if (!mistakes_end_the_process) throw Mistake{expected, at};
    std::fprintf(stderr, "%s:%u: expected: %s\n", at.file_name(), static_cast<unsigned>(at.line()), expected);
    std::abort();
}

} // namespace fairway::policies
