"""Runs the test programs of tests/programs.table. The last line is "N passed, N failed, N skipped".

Without an option: the first tier, built with asserts and without sanitizers. With CI=true a skipped test fails the run, unless the table
marks its program as optional. FAIRWAY_PATIENCE multiplies every deadline (default 3). Logs are kept in .cache/logs.
"""

import argparse
import datetime
import fnmatch
import os
import signal
import sys
import time

from . import release
from .parts import parse_part, part_of
from .results import Phase, summarize
from .schedule import Schedule
from .store import Store, all_records, failed_before
from .table import TIERS, Program, campaign, read_table


def seed_of_today() -> int:
    return int(datetime.date.today().strftime("%Y%m%d")) * 10_000  # leaves 10,000 seeds for each day


def chosen(parser: argparse.ArgumentParser, options: argparse.Namespace) -> list[Program]:
    table = read_table()
    if options.failed:
        failed = failed_before()
        return [p for p in dict.fromkeys(table + [p.sanitized() for p in table]) if p.label in failed]
    patterns = [pattern for text in options.only for pattern in text.split(",")]
    for pattern in patterns:
        if not fnmatch.filter((p.name for p in table), pattern):
            parser.error(f"no program in tests/programs.table matches `{pattern}`")
    if patterns:
        table = [p for p in table if any(fnmatch.fnmatch(p.name, pattern) for pattern in patterns)]
    elif not options.campaign:
        table = [p for p in table if TIERS.index(p.tier) <= TIERS.index(options.tier)]
        if options.tier == "full":  # would repeat the first tier unchanged
            table = [p for p in table if p.tier != "quick" or "late-asan" not in p.flags]
    return [p.sanitized() if options.tier == "all" or (options.tier == "full" and "late-asan" not in p.flags) else p for p in table]


def make_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="tests/run", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--full", dest="tier", action="store_const", const="full", default="quick",
                        help="the first tier with ASan and UBSan; adds lint and more third-party servers")
    parser.add_argument("--all", dest="tier", action="store_const", const="all",
                        help="--full, and drills, slow stores, fuzzers, clang, packaging and random simulations; takes hours")
    parser.add_argument("--release", action="store_true",
                        help="the programs of --all that have no pass for these sources; exits with 0 only if none is missing")
    parser.add_argument("--minutes", type=float, metavar="N", help="with --release: start nothing after N minutes; the next run continues")
    parser.add_argument("--check", action="store_true", help="with --release: run nothing, and judge by tests/release.results")
    parser.add_argument("--campaign", action="store_true",
                        help="only the programs that draw random events, on new seeds; --all runs them on fixed ones")
    parser.add_argument("--seed", type=int, metavar="N", help="the first seed of --campaign; the default is made of today's date")
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--only", action="append", default=[], metavar="NAME",
                       help="only these programs, of any tier: names or patterns such as 'wire-*', separated by commas")
    which.add_argument("--failed", action="store_true", help="only the programs that failed when they last ran")
    parser.add_argument("--part", type=parse_part, metavar="K/N", help="only the Kth of N parts, which take about equally long")
    return parser


def main() -> int:
    before = float(os.environ.pop("FAIRWAY_SECONDS", "0"))  # that tests/run took to install the build's packages
    origin = time.monotonic() - before
    parser = make_parser()
    options = parser.parse_args()
    if options.release:
        if options.campaign or options.failed or options.tier == "full":
            parser.error("--release excludes --campaign, --failed and --full")
        if refusal := release.refusal():
            parser.exit(2, f"tests/run: {refusal}\n")
        options.tier = "all"
    elif options.check or options.minutes is not None:
        parser.error("--check and --minutes need --release")
    if options.seed is not None and not options.campaign:
        parser.error("--seed needs --campaign")
    programs = chosen(parser, options)
    if options.campaign:
        seed = seed_of_today() if options.seed is None else options.seed
        programs = campaign(programs, seed)
        if not programs:
            parser.error("none of these programs takes a seed")
        print(f"The campaign begins at seed {seed}.")
    if options.part:
        programs = part_of(programs, *options.part)
        if not programs:
            parser.error("this part has no program; use fewer parts")
    if not programs:
        print("No program has failed.\n0 passed, 0 failed, 0 skipped")
        return 0
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda n, _: sys.exit(128 + n))
    if options.release:
        required = [p.sanitized() for p in read_table()]
        fit = release.check(required) if options.check else release.Release(required, origin, options.minutes).run(programs)
        return 0 if fit else 1
    schedule = Schedule(programs, origin, Store(all_records()).add)
    schedule.phases["packages of the build"] = Phase(0, before, 0)
    schedule.run()
    return 0 if summarize(schedule.results, schedule.phases, time.monotonic() - schedule.origin) else 1


sys.exit(main())
