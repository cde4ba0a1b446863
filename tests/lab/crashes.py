"""Recognizes crashes and sanitizer reports. tests/run fails a program that prints one, whatever its exit status."""

import pathlib
import re
import signal
import sys

SIGNALS = {signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGSEGV, signal.SIGSYS, signal.SIGTRAP}
SANITIZER_REPORT = r"(?:ERROR|WARNING|SUMMARY): \w+Sanitizer:|:\d+:\d+: runtime error:"
_UNIT_CRASH = r"fairway\S*\.service: Main process exited, code=\w+, status=\d+/(?:ABRT|BUS|FPE|ILL|SEGV|SYS|TRAP)\b"
MARK = "[crash]"


def is_crash(status: int | None) -> bool:
    """`status` is that of subprocess or of a shell. SIGKILL is no crash, because tests and time limits send it."""
    return status is not None and (-status in SIGNALS or status - 128 in SIGNALS)


def report_status(name: str, status: int | None) -> None:
    if is_crash(status):
        print(f"{MARK} {name} ended with status {status}", file=sys.stderr, flush=True)


def report_log(log: pathlib.Path) -> bool:
    """Prints the first crash in a log or a journal, and returns whether there is one."""
    text = log.read_text(errors="replace") if log.is_file() else ""
    found = re.search(f"{SANITIZER_REPORT}|{_UNIT_CRASH}|{re.escape(MARK)}", text)
    if found:
        start = text.rfind("\n", 0, found.start()) + 1
        print(f"{MARK} {log}: {text[start:start + 2000]}", file=sys.stderr, flush=True)
    return bool(found)
