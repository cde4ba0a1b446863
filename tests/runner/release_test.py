#!/usr/bin/python3
"""Kept results, --failed, --release and --search, with the real runner in small git repositories."""

import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import Lab, check, equal, story, tell, wait_until  # noqa: E402
from runner.records import Record, parse  # noqa: E402
from runner.table import ROOT  # noqa: E402

SKIP = "echo '[skipped] a case: needs root'"
HANG = "touch .cache/hangs; exec sleep 60"
FAIL_ONCE = "[ -e .cache/once ] || { touch .cache/once; exit 1; }"


def row_of(name: str) -> str:
    if name.startswith("search"):
        return f"{name} search - 1 1 alone - sh -c 'echo $SEED >> .cache/seeds; . tests/integration/{name}.py;'\n"
    return f"{name} quick - 1 1 alone{',optional' * (name == 'optional')} - sh -c '. tests/integration/{name}.py;'\n"


class Repository:
    """Each program runs the commands that `behave` has put outside of its hash. They run one by one, in the order given.

    Those whose name begins with `search` belong to the search, and append their seed to .cache/seeds.
    """

    def __init__(self, lab: Lab, *names: str) -> None:
        self.root = pathlib.Path(tempfile.mkdtemp(dir=lab.directory))
        self.env = {"PATH": os.environ["PATH"]}
        if not names:
            return
        shutil.copytree(ROOT / "tests/runner", self.root / "tests/runner")
        for file in (".gitignore", "tests/run", "tests/lab/world.py", "tests/lab/crashes.py"):
            self.write(file, (ROOT / file).read_text())
        self.write("packaging/install-packages", "#!/bin/sh\nmkdir -p .cache; touch .cache/installed\n")
        self.write("meson.build", "  version: '1.0.0',\n")
        self.write("tests/programs.table", "".join(map(row_of, names)))
        for name in names:
            self.write(f"tests/integration/{name}.py", f"echo {name} >> .cache/started; [ ! -e .cache/{name} ] || . .cache/{name}\n")
        self.git("init")
        self.commit()

    def write(self, name: str, text: str) -> None:
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)
        (self.root / name).chmod(0o755)

    def behave(self, **commands: str) -> None:
        for name, text in commands.items():
            self.write(f".cache/{name}", text)

    def git(self, *words: str) -> str:
        return subprocess.check_output(["git", "-c", "user.name=Test", "-c", "user.email=test@example.com", *words], cwd=self.root, env=self.env,
                                       text=True, stderr=subprocess.PIPE)

    def head(self) -> str:
        return self.git("log", "-1", "--format=%h").strip()

    def commit(self) -> None:
        self.git("add", "--all")
        self.git("commit", "--message=Change")

    def change(self, name: str = "dns/new.cpp", text: str = "") -> None:
        self.write(name, text or str(time.time_ns()))
        self.commit()

    def record(self, label: str) -> Record:
        return next(r for r in map(parse, (self.root / "tests/release.results").read_text().splitlines()) if r and r.label == label)

    def clone(self, lab: Lab) -> "Repository":
        self.commit()
        other = Repository(lab)
        self.git("clone", ".", str(other.root))
        return other

    def run(self, options: str, status: int, started: str, saying: str = "", **env: str) -> None:
        """A status above 128 interrupts the run with that signal when a program hangs."""
        self.behave(started="")
        with subprocess.Popen(["tests/run", *options.split()], cwd=self.root, env=self.env | env, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as runner:
            try:
                if status > 128:
                    wait_until("a program hangs", lambda: (self.root / ".cache/hangs").exists() or runner.poll() is not None, 20)
                    (self.root / ".cache/hangs").unlink(missing_ok=True)
                    runner.send_signal(status - 128)
                output = runner.communicate(timeout=120)[0]
            finally:
                runner.terminate()
        equal((runner.returncode, (self.root / ".cache/started").read_text().split()), (status, started.split()), f"tests/run {options}\n{output}")
        check(saying in output, f"tests/run {options} does not say `{saying}`:\n{output}")


@story("a release that is interrupted twice continues where it stopped, also in a clone, and remembers a failure")
def _(lab: Lab) -> None:
    first = Repository(lab, "a", "b", "c", "d")
    first.behave(a="exit 1", c=HANG, d=HANG)
    first.run("--release", 128 + signal.SIGINT, "a b c")
    first.behave(c="")
    first.run("--release", 128 + signal.SIGTERM, "c d")
    second = first.clone(lab)
    second.run("--release --check", 1, "", "missing: d")
    check(not (second.root / ".cache/installed").exists(), "--check has installed packages")
    second.run("--release", 0, "d a", "flaky: a")
    second.clone(lab).run("--release --check", 0, "", "flaky: a", CI="true")


@story("--failed knows the failure of an interrupted run")
def _(lab: Lab) -> None:
    repository = Repository(lab, "a", "b")
    repository.behave(a=FAIL_ONCE, b=HANG)
    repository.run("", 128 + signal.SIGINT, "a b")
    repository.run("--failed", 0, "a")
    repository.run("--failed", 0, "", "No program has failed")


@story("a failure is repeated once, and a crash never into a pass")
def _(lab: Lab) -> None:
    repository = Repository(lab, "a", "b", "c")
    repository.behave(a=FAIL_ONCE, b="exit 1", c="ulimit -c 0; kill -SEGV $$")
    repository.run("--release", 1, "a b c a b", "flaky: a")
    repository.behave(b="", c="")
    repository.run("--only c", 0, "c")
    repository.run("--release", 1, "b", "severe: c")
    repository.clone(lab).run("--release", 1, "", "severe: c")


@story("the crash of a daemon is severe although its program exits with 0")
def _(lab: Lab) -> None:
    repository = Repository(lab, "a")
    script = "from lab.world import Lab, Process; Process(Lab(), 'fairwayd', ['sh', '-c', 'ulimit -c 0; kill -ABRT 0']).popen.wait()"
    repository.behave(a=f'[ "$FAIRWAY_ABORT_ON_MISTAKE" = 1 ] && PYTHONPATH=tests {sys.executable} -c "{script}"')
    repository.run("--release", 1, "a", "severe: a")


@story("only an optional program may skip, and its skip hides no failure")
def _(lab: Lab) -> None:
    repository = Repository(lab, "a", "optional")
    repository.behave(a=SKIP, optional=SKIP)
    repository.run("--release", 1, "a optional", "skipped: a")
    repository.behave(a="", optional=f"{FAIL_ONCE}; {SKIP}")
    repository.run("--release", 0, "a", "skipped (optional): optional")
    repository.run("--only optional", 1, "optional")
    repository.run("--release", 1, "optional", "failed: optional")


@story("a dirty tree, an override and an edit during the run give no pass")
def _(lab: Lab) -> None:
    repository = Repository(lab, "a")
    repository.write("dns/new.cpp", "")
    repository.run("--release", 2, "", "dns/new.cpp")
    repository.commit()
    repository.run("--release", 2, "", "FAIRWAY_SWARM_SEEDS", FAIRWAY_SWARM_SEEDS="0")
    repository.run("", 0, "a", FAIRWAY_SWARM_SEEDS="0")
    repository.behave(a="echo >> dns/new.cpp")
    repository.run("--release", 1, "a", "changed during the run")
    repository.write("dns/new.cpp", "")
    repository.run("--release --check", 1, "", "missing: a")


@story("a run that is out of time makes progress, any change repeats the gate, and CI reuses nothing")
def _(lab: Lab) -> None:
    repository = Repository(lab, "a", "b")
    repository.run("--release --minutes 0", 1, "a", "missing: b")
    repository.run("--release --minutes 0", 0, "b")
    repository.run("--release", 0, "a b", CI="true")
    repository.commit()
    repository.run("--release", 0, "")
    repository.change("docs/page.md")
    repository.run("--release", 0, "a b")


@story("a release builds, computes and then runs the labs, and a failed build makes no program flaky")
def _(lab: Lab) -> None:
    repository = Repository(lab, "a", "b", "c")
    rows = ("a gate - 9 0.1 -", "b gate package 5 0.1 alone", "c gate - 1 1 cpu")
    repository.write("tests/programs.table", "".join(f"{row} - sh -c '. tests/integration/{row[0]}.py;'\n" for row in rows))
    repository.write("packaging/build-deb", f"""#!/bin/sh
sleep 0.3; echo build >> .cache/started; mkdir -p "$2/source/build"; touch "$2/a.deb"
echo 'build tests/bench/load: phony' > "$2/source/build/build.ninja"
{FAIL_ONCE}""")
    repository.behave(c="sleep 0.3; echo computed >> .cache/started")
    repository.commit()
    repository.run("--release", 1, "build c computed a", "missing: b")
    repository.run("--release", 0, "build b", "Fit for release.")
    equal(repository.record("b (package)").failures, 0, "failures of the program")
    equal(repository.record("package: product").runs, 2, "runs of the build")


@story("a result has its CPU time, and a failure keeps its first line and its log after the repetition")
def _(lab: Lab) -> None:
    repository = Repository(lab, "a", "b")
    repository.behave(a=f"[ -e .cache/once ] || echo 'FAILED  the first story'; {FAIL_ONCE}",
                      b=f"{sys.executable} -c 'import time\nwhile time.process_time() < 1: pass'")
    repository.run("--release", 0, "a b a", "flaky: a: failed 1 of 2 runs: exit status 1: FAILED the first story (.cache/logs/failed/")
    log = repository.record("a").note.rpartition("(")[2].rstrip(")")
    equal((repository.root / log).read_text(), "FAILED  the first story\n", "the log")
    equal([repository.record(name).cpu for name in "ab"], [0, 1], "CPU seconds")


@story("the search survives commits, repeats only a failure with its seed, and begins again with the next version")
def _(lab: Lab) -> None:
    first = Repository(lab, "a", "search1", "search2")
    first.behave(search2="exit 1")
    first.run("--search --seed 5", 1, "search1 search2 search2", f"2 programs ran on commit {first.head()}")
    first.run("--release", 0, "a", "The search has passed 1 of its 2 programs.")
    second = first.clone(lab)
    second.change()
    second.run("--search --seed 9", 0, "search2", f"1 programs ran on commit {second.head()}")
    equal((second.root / ".cache/seeds").read_text(), "5\n", "the seed of the repetition")
    second.run("--search --check", 0, "", "The search is complete.")
    second.run("--all", 0, "a search1 search2")
    second.change("meson.build", "  version: '1.1.0',\n")
    second.run("--search --check", 1, "", "missing: search1")


@story("a severe failure of the search blocks the release until another tree passes its seed")
def _(lab: Lab) -> None:
    repository = Repository(lab, "a", "search")
    repository.behave(search="ulimit -c 0; kill -SEGV $$")
    repository.run("--search", 1, "search", "severe: search")
    repository.behave(search="")
    repository.run("--only search", 0, "search")
    repository.run("--release", 1, "a", "severe: search")
    repository.change()
    repository.run("--campaign --seed 3", 0, "search")
    repository.run("--release", 1, "a", "severe: search")
    repository.run("--search", 0, "search")
    repository.clone(lab).run("--release --check", 0, "", "Fit for release.")


tell()
