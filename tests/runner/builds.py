"""The builds that programs run with, and the steps that prepare a run: packages, configuration, compilation."""

import dataclasses
import os
import re
import shutil
import sys

from .processes import LOW_PRIORITY
from .table import ROOT, Program

# Those of packaging/setup-build. With such large units a precompiled header costs more than it saves.
DEBUG = ["-Doptimization=0", "-Ddebug=false", "-Dwerror=true", "-Db_staticpic=false", "-Dunity=on", "-Dunity_size=72"]
QUICK_GCC = "-ffold-simple-inlines --param=ggc-min-heapsize=524288"
# -g1 gives stack traces their lines. The checks null and alignment cost a third of the time, and a null pointer crashes without them, too.
SANITIZED = "-g1 -fno-sanitize=null,alignment"
CLANG = ("clang++-22", ("clang-22", "libclang-rt-22-dev"))


@dataclasses.dataclass(frozen=True)
class Build:
    options: list[str] = dataclasses.field(default_factory=list)
    compiler: str = "g++"
    packages: tuple[str, ...] = ()
    targets: tuple[str, ...] = ()  # besides those that the programs name


PACKAGE = ".cache/package"  # has the .deb, and the copy of the sources that it was built from
BUILDS = {
    "plain": Build(),  # packaging/setup-build configures it
    "package": Build(packages=("tzdata",), targets=("tests/bench/load",)),  # packaging/build-deb does
    # clang needs two thirds of the time of g++ for this build.
    "asan": Build([*DEBUG, "-Db_sanitize=address,undefined", f"-Dcpp_args={SANITIZED}"], *CLANG),
    # Checks the coroutines as the compiler of the package translates them.
    "asan-gcc": Build([*DEBUG, "-Db_sanitize=address,undefined", f"-Dcpp_args={QUICK_GCC} {SANITIZED}"]),
    "tsan": Build([*DEBUG, "-Db_sanitize=thread", f"-Dcpp_args={QUICK_GCC} -g1"]),
    "fuzz": Build([*DEBUG, "-Doptimization=1", "-Db_sanitize=address,undefined", f"-Dcpp_args={SANITIZED}"], *CLANG),
    # Compiles each source by itself, so that none lacks an include.
    "separate": Build(["-Doptimization=0", "-Ddebug=false", "-Dwerror=true"], *CLANG, ("all", "meson-test-prereq", "bench")),
}
# The step that installs the packages with each prefix, by the module of that name in tests/lab.
REGISTRIES = {"conda": "conda-forge", "maven": "Maven Central"}
RELEASE = "release:"  # `release:previous` is the previous release of Fairway among a program's packages


@dataclasses.dataclass(frozen=True)
class Step:
    """Steps of one lane run in order; the lanes run at the same time."""
    name: str
    lane: str
    command: list[str]
    env: dict[str, str] = dataclasses.field(default_factory=dict)
    needs: frozenset[str] = frozenset()


def directory_of(build: str) -> str:
    return {"plain": "build", "package": f"{PACKAGE}/source/build"}.get(build, f"build-{build}")


def targets_of(program: Program) -> list[str]:
    return re.findall(r"\$BUILD/(tests/\S+)", program.command)


def runs_product(program: Program) -> bool:
    return not targets_of(program) or "daemon_test" in program.command


def releases_of(program: Program) -> list[str]:
    return [name.removeprefix(RELEASE) for name in program.packages if name.startswith(RELEASE)]


def needs_of(program: Program) -> set[str]:
    """The names of the steps that it waits for."""
    needs = {"packages", *(f"{commit}: product" for commit in releases_of(program))}
    needs |= {step for prefix, step in REGISTRIES.items() if any(p.startswith(f"{prefix}:") for p in program.packages)}
    if program.build:
        needs |= {f"{program.build}: product"} if runs_product(program) else set()
        needs |= {f"{program.build}: tests"} if targets_of(program) or BUILDS[program.build].targets else set()
    return needs


def package_steps(programs: list[Program]) -> list[Step]:
    builds = {p.build for p in programs}
    named = {name for p in programs for name in p.packages} | {name for b in builds & BUILDS.keys() for name in BUILDS[b].packages}
    debian = sorted({name for name in named if ":" not in name} | {"iproute2", "openssl"})
    steps = [Step("packages", "install", ["packaging/install-packages", *(["package"] if "package" in builds else []), "--", *debian])]
    for prefix, step in REGISTRIES.items():  # here, because a program in its own network namespace cannot download
        names = sorted(name.removeprefix(f"{prefix}:") for name in named if name.startswith(f"{prefix}:"))
        if names:
            steps.append(Step(step, "install", [sys.executable, "-B", "-m", f"lab.{prefix}", *names], {"PYTHONPATH": "tests"}))
    return steps


def first_step(name: str) -> Step:
    """The step after which the directory of a build exists."""
    build, directory = BUILDS[name], directory_of(name)
    if name == "plain":  # installs its compiler, so it must not run beside another installation
        return Step("plain: configure", "install", ["packaging/setup-build", directory])
    if name == "package":
        return Step("package: product", "build", [*LOW_PRIORITY, "packaging/build-deb", "--work", PACKAGE], needs=frozenset({"packages"}))
    env = {"CXX": ("ccache " if shutil.which("ccache") else "") + build.compiler} | ({"CXX_LD": "gold"} if shutil.which("ld.gold") else {})
    again = ["--reconfigure"] if (ROOT / directory / "build.ninja").exists() else []
    return Step(f"{name}: configure", "build", ["meson", "setup", directory, *build.options, *again], env,
                frozenset({"packages"} if build.packages else ()))


def compile_steps(name: str, programs: list[Program]) -> list[Step]:
    """The product comes first, so that integration tests run while the unit tests are compiled."""
    steps = [first_step(name)]
    ninja = [*LOW_PRIORITY, "ninja", "-C", directory_of(name), f"-j{len(os.sched_getaffinity(0))}"]
    parts = {"product": ["package"] if name != "package" and any(map(runs_product, programs)) else [],
             "tests": sorted({*BUILDS[name].targets, *(t for p in programs for t in targets_of(p))})}
    for part, targets in parts.items():
        if targets:
            steps.append(Step(f"{name}: {part}", "build", [*ninja, *targets], needs=frozenset({steps[-1].name})))
    return steps


def release_step(commit: str) -> Step:
    return Step(f"{commit}: product", "build", [*LOW_PRIORITY, sys.executable, "-B", "-m", "chaos.release"], {"PYTHONPATH": "tests"},
                frozenset({"packages"}))


def steps_for(programs: list[Program]) -> list[Step]:
    """The packages of the tests come after `plain: configure`, so that they are installed while the product is compiled."""
    steps = [step for name in BUILDS if (users := [p for p in programs if p.build == name]) for step in compile_steps(name, users)]
    steps += map(release_step, sorted({commit for program in programs for commit in releases_of(program)}))
    return steps + package_steps(programs)
