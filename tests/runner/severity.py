"""Recognizes severe failures, which block a release even if the search finds them."""

import re

from lab import crashes

_CRASHES = (
    crashes.SANITIZER_REPORT,
    re.escape(crashes.MARK),
    r"test case CRASHED",  # doctest
    r"ERROR: libFuzzer: deadly signal",
)
_BREACHES = (
    r"^FAILED G[1-4]\b",  # chaos schedules and deployments
    r"Violation\(guarantee='G[1-4]'",  # Ansible scenarios
    r"^swarm .*?: G[1-4]: ",  # random worlds
    r"^TEST CASE: +[^:\n]*\bG[1-4]\b",  # scenarios of the simulator
    r"^ +(?:logged: )?G[1-4]: ",  # their assertions
)


def _first_line(patterns: tuple[str, ...], output: str) -> str:
    pattern = re.compile("|".join(patterns))
    return next((line.strip()[:200] for line in output.splitlines() if pattern.search(line)), "")


def severe_failure(output: str, status: int | None) -> str:
    """The evidence, or nothing. A breach counts only if the program fails, because the tests of the judges provoke breaches."""
    if line := _first_line(_CRASHES + (_BREACHES if status != 0 else ()), output):
        return line
    return f"crashed with status {status}" if crashes.is_crash(status) else ""
