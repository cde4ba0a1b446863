"""Runs the test programs of tests/programs.table. The last line is "N passed, N failed, N skipped".

Without an option: the first tier, built with asserts and without sanitizers. With CI=true a skipped test fails the run, unless the table
marks its program as optional. FAIRWAY_PATIENCE multiplies every deadline (default 3). Logs are kept in .cache/logs, and those of
failures also in .cache/logs/failed.
"""

import argparse
import fnmatch
import os
import signal
import sys
import time

from . import release
from .parts import parse_part, part_of
from .results import Phase, print_costs, summarize
from .schedule import Schedule, longest_first
from .store import Store, failed_before
from .table import TIERS, Program, Row, campaign, for_release, read_table, seed_of_today

WITH_VERDICT = ("release", "search")


def programs_of(rows: list[Row], mode: str) -> list[Program]:
    if mode == "quick":
        return [row.program for row in rows]
    if mode == "full":
        return [program for row in rows for program in row.for_full()]
    return [program for program in for_release(rows) if mode == "all" or program.is_of_search == (mode == "search")]


def chosen(parser: argparse.ArgumentParser, options: argparse.Namespace, rows: list[Row]) -> list[Program]:
    if options.failed:
        failed = failed_before()
        return list({p.label: p for mode in ("quick", "full", "all") for p in programs_of(rows, mode) if p.label in failed}.values())
    patterns = [pattern for text in options.only for pattern in text.split(",")]
    if not patterns and not options.campaign and options.mode in ("quick", "full"):
        rows = [row for row in rows if TIERS.index(row.program.tier) <= TIERS.index(options.mode)]
    programs = programs_of(rows, options.mode)
    for pattern in patterns:
        if not fnmatch.filter((p.name for p in programs), pattern):
            parser.error(f"no program {'in tests/programs.table' if options.mode == 'quick' else f'of --{options.mode}'} matches `{pattern}`")
    return [p for p in programs if not patterns or any(fnmatch.fnmatch(p.name, pattern) for pattern in patterns)]


def make_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="tests/run", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    modes = parser.add_mutually_exclusive_group()
    for mode, text in (("full", "the first tier with ASan and UBSan; adds lint and more third-party servers"),
                       ("release", "the gate: its programs that have no pass for this version; exits with 0 only if none is missing"),
                       ("search", "the search for faults: its programs that have no pass for this version, on new seeds; takes hours"),
                       ("all", "the gate and the search, whether or not they have passed before")):
        modes.add_argument(f"--{mode}", dest="mode", action="store_const", const=mode, default="quick", help=text)
    parser.add_argument("--minutes", type=float, metavar="N", help="with --release or --search: start nothing after N minutes; the next run continues")
    parser.add_argument("--campaign", action="store_true", help="only the programs that draw random events, on new seeds; counts for no release")
    parser.add_argument("--seed", type=int, metavar="N",
                        help="the first seed of the search or of --campaign, and the order of --search --minutes; the default is made of today's date")
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--only", action="append", default=[], metavar="NAME",
                       help="only these programs, of any tier, even if they have passed: names or patterns such as 'wire-*', separated by commas")
    which.add_argument("--failed", action="store_true", help="only the programs that failed when they last ran")
    parser.add_argument("--part", type=parse_part, metavar="K/N", help="only the Kth of N parts, which take about equally long")
    return parser


def check_options(parser: argparse.ArgumentParser, options: argparse.Namespace) -> None:
    if options.mode in WITH_VERDICT:
        if options.campaign or options.failed:
            parser.error(f"--{options.mode} excludes --campaign and --failed")
        if refusal := release.refusal(f"--{options.mode}"):
            parser.exit(2, f"tests/run: {refusal}\n")
    elif options.minutes is not None:
        parser.error("--minutes needs --release or --search")
    if options.seed is not None and not options.campaign and options.mode not in ("search", "all"):
        parser.error("--seed needs --search, --all or --campaign")
    if options.seed is not None and options.seed < 1:
        parser.error("--seed must be at least 1")


def verdict(options: argparse.Namespace, rows: list[Row], store: Store, selected: list[Program]) -> bool:
    """Covers the whole gate or search, or its part. Of the search, only a severe failure blocks the gate."""
    if store.changed:
        print(f"No verdict: {store.changed} changed during the run.\n0 passed, 1 failed, 0 skipped")
        return False
    programs, title = programs_of(rows, options.mode), "gate" if options.mode == "release" else "search"
    if options.part:
        return release.report(store, selected, f"This part of the {title}")
    if options.mode == "release":
        search = programs_of(rows, "search")
        print(f"The search has passed {sum(release.has_passed(store, p) for p in search)} of its {len(search)} programs.")
        programs += [program for program in search if store.record_of(program).outcome == "severe"]
    return release.report(store, programs, f"The {title}")


def main() -> int:
    before = float(os.environ.pop("FAIRWAY_SECONDS", "0"))  # that tests/run took to install the build's packages
    origin = time.monotonic() - before
    parser = make_parser()
    options = parser.parse_args()
    check_options(parser, options)
    rows, store, seed = read_table(), Store(counts=options.mode in WITH_VERDICT), options.seed or seed_of_today()
    programs = [store.seeded(program, seed) for program in chosen(parser, options, rows)]
    if options.campaign:
        programs = campaign(programs, seed)
        if not programs:
            parser.error("none of these programs takes a seed")
    if options.part:
        programs = part_of(programs, *options.part)
        if not programs:
            parser.error("this part has no program; use fewer parts")
    if options.failed and not programs:
        print("No program has failed.\n0 passed, 0 failed, 0 skipped")
        return 0
    if seeds := sorted({p.seed for p in programs if p.is_seeded and (options.campaign or p.is_of_search)}):
        print(f"The first seed is {' or '.join(map(str, seeds))}.")
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda n, _: sys.exit(128 + n))
    if options.mode in WITH_VERDICT:
        due = [program for program in programs if options.only or release.is_due(store, program)]
        release.Release(store, origin, options.minutes).run(due, seed if options.mode == "search" else None)
        return 0 if verdict(options, rows, store, programs) else 1
    schedule = Schedule(longest_first(programs), origin, store.add)
    schedule.phases["packages of the build"] = Phase(0, before, 0)
    schedule.run(in_phases=options.mode == "all")
    print_costs(schedule.results, schedule.phases, time.monotonic() - origin)
    return 0 if summarize(schedule.results) else 1


sys.exit(main())
