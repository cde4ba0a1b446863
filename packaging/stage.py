"""What the quick start's demonstrations share: addresses, progress messages and the command line.

Importing it puts tests/lab on the module path.
"""

import argparse
import os
import pathlib
import signal
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT / "tests"))
from lab import Failure, Lab  # noqa: E402
from lab.world import port_is_free  # noqa: E402

DNS, HTTP = ("127.0.0.1", 5300), ("127.0.0.1", 9553)
SHOP, WWW = "shop.gtm.example.com", "www.gtm.example.com"

_began = time.monotonic() - float(os.environ.get("FAIRWAY_SECONDS", "0"))


def say(text):
    seconds = int(time.monotonic() - _began)
    print(f"[{seconds // 60:2}:{seconds % 60:02}] {text}", flush=True)


def perform(lab, show, tour):
    try:
        show(lab, tour)
        return 0
    except (Failure, OSError) as problem:
        say(f"FAILED: {problem}")
        for process in lab.processes:
            if process.name.startswith("fairwayd"):
                print(f"--- the end of {process.name}'s log\n{process.tail(40)}", flush=True)
        return 1


def main(show, ports):
    """Checks that `ports` are free, calls show(lab, tour), and returns the exit status."""
    parser = argparse.ArgumentParser()
    parser.add_argument("--tour", action="store_true")
    parser.add_argument("--check-ports", action="store_true")
    options = parser.parse_args()

    taken = [f"{address}:{port}" for address, port in ports if not port_is_free(address, port)]
    if taken:
        print(f"quickstart: already in use: {', '.join(taken)}. Stop the program that listens there (ss -lnptu shows it) and retry.", file=sys.stderr)
        return 1
    if options.check_ports:
        return 0
    try:
        with Lab(prefix="fairway-demo.") as lab:
            status = perform(lab, show, options.tour)
    except SystemExit as signalled:
        status = 0 if signalled.code == 128 + signal.SIGINT and not options.tour else signalled.code
        print()
    say("Stopped. All processes and files are removed.")
    return status
