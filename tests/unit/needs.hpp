// Decorators for test cases that need something of the machine. Where it is missing the case is skipped, and
// tests/run reports it.
#pragma once

#include <doctest/doctest.h>

#include <sched.h>
#include <sys/wait.h>
#include <unistd.h>

namespace fairway::needs {

/// Whether a child process may create network and mount namespaces with these further flags of unshare(2).
inline bool may_unshare(int flags) {
    const pid_t child = fork();
    if (child == 0) _exit(unshare(CLONE_NEWNET | CLONE_NEWNS | flags) == 0 ? 0 : 1);
    int status = 1;
    return waitpid(child, &status, 0) == child && status == 0;
}

} // namespace fairway::needs

#define NEEDS_NAMESPACES                                                                                     \
    doctest::description("needs namespaces") *                                                               \
        doctest::skip(!fairway::needs::may_unshare(0) && !fairway::needs::may_unshare(CLONE_NEWUSER))

#define NEEDS_PRIVILEGES                                                                                     \
    doctest::description("needs root with CAP_SYS_ADMIN") * doctest::skip(!fairway::needs::may_unshare(0))
