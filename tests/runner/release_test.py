#!/usr/bin/env python3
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
from lab import Lab, check, equal, needs_namespaces, story, tell, wait_until  # noqa: E402
from runner.records import Record, parse  # noqa: E402
from runner.release import batches  # noqa: E402
from runner.table import ROOT, for_release, read_table  # noqa: E402

SKIP = "echo '[skipped] a case: needs root'"
HANG = "touch .cache/hangs; exec sleep 60"
FAIL_ONCE = "[ -e .cache/once ] || { touch .cache/once; exit 1; }"


def row_of(name: str) -> str:
    if name.startswith("search"):
        return f"{name} search - 1 1 alone - sh -c 'echo $SEED >> .cache/seeds; . tests/integration/{name}.py;'\n"
    return f"{name} quick - 1 1 alone{',optional' * (name == 'optional')} - sh -c '. tests/integration/{name}.py;'\n"


class Repository:
    """Each program runs the commands that `behave` has put outside of the tree. They run one by one, in the order given.

    Those whose name begins with `search` belong to the search, and append their seed to .cache/seeds.
    """

    def __init__(self, lab: Lab, *names: str) -> None:
        self.root = pathlib.Path(tempfile.mkdtemp(dir=lab.directory))
        self.env = {"PATH": os.environ["PATH"]}
        shutil.copytree(ROOT / "tests/runner", self.root / "tests/runner")
        for file in (".gitignore", "tests/run", "tests/lab/world.py", "tests/lab/crashes.py"):
            self.write(file, (ROOT / file).read_text())
        self.write("packaging/install-packages", "#!/bin/sh\n")
        self.write("packaging/with-python", '#!/bin/sh\nshift\nexec "$@"\n')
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
        return self.git("rev-parse", "HEAD")[:8]

    def commit(self) -> None:
        self.git("add", "--all")
        self.git("commit", "--message=Change")

    def change(self, name: str = "dns/new.cpp", text: str = "") -> None:
        self.write(name, text or str(time.time_ns()))
        self.commit()

    def records(self, label: str) -> list[Record]:
        return [r for r in map(parse, (self.root / ".cache/results").read_text().splitlines()) if r and r.label == label]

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


@story("an interrupted gate continues where it stopped, remembers a failure, and writes nothing into the repository")
def _(lab: Lab) -> None:
    repository = Repository(lab, "a", "b", "c", "d")
    repository.behave(a="exit 1", c=HANG, d=HANG)
    repository.run("--release", 128 + signal.SIGINT, "a b c")
    repository.behave(c="")
    repository.run("--release", 128 + signal.SIGTERM, "c d")
    repository.behave(d="")
    repository.run("--release", 1, "d", "failed: a")
    equal(repository.git("status", "--porcelain"), "", "changed files")


@story("--failed knows the failure of an interrupted run")
def _(lab: Lab) -> None:
    repository = Repository(lab, "a", "b")
    repository.behave(a=FAIL_ONCE, b=HANG)
    repository.run("", 128 + signal.SIGINT, "a b")
    repository.run("--failed", 0, "a")
    repository.run("--failed", 0, "", "No program has failed")


@story("a program that passes only sometimes has failed, until a later commit passes")
def _(lab: Lab) -> None:
    repository = Repository(lab, "a", "b")
    repository.behave(a=FAIL_ONCE)
    repository.run("--release", 1, "a b", "failed: a")
    repository.run("--release --only a", 1, "a", "failed (flaky): a")
    repository.run("--release", 1, "", "failed (flaky): a")
    faulty = repository.head()
    repository.change()
    repository.run("--release", 0, "a", f"repeated: a: failed on commit {faulty}")
    repository.behave(a="exit 1")
    repository.run("--release --only a", 1, "a", "failed (flaky): a")


@story("a correction keeps the passes of the gate, --only repeats those that it concerns, and the next version begins again")
def _(lab: Lab) -> None:
    repository = Repository(lab, "a", "b", "c")
    repository.run("--release", 0, "a b c")
    first = repository.head()
    repository.change()
    repository.run("--release", 0, "", f"3 programs passed on commit {first}.")
    repository.run("--release --only b", 0, "b", f"2 programs passed on commit {first}.\n1 programs passed on commit {repository.head()}.")
    repository.change("meson.build", "  version: '1.1.0',\n")
    repository.run("--release --only b", 1, "b", "missing: a")


@story("a part of the gate is judged by its own programs")
def _(lab: Lab) -> None:
    repository = Repository(lab, "a", "b")
    repository.behave(b="exit 1")
    repository.run("--release --part 1/2", 0, "a", "This part of the gate has passed.")
    repository.run("--release --part 2/2", 1, "b", "failed: b")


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
    repository.run("--release --only optional", 1, "optional")
    repository.change()
    repository.run("--release", 1, "optional", "failed: optional")


@story("a dirty tree, an override, another tier and a change during the run give no pass")
def _(lab: Lab) -> None:
    repository = Repository(lab, "a")
    repository.write("dns/new.cpp", "")
    repository.run("--release", 2, "", "dns/new.cpp")
    repository.commit()
    repository.run("--release", 2, "", "FAIRWAY_SWARM_SEEDS", FAIRWAY_SWARM_SEEDS="0")
    repository.run("", 0, "a")
    repository.behave(a="echo >> dns/new.cpp")
    repository.run("--release", 1, "a", "changed during the run")
    repository.write("dns/new.cpp", "")
    repository.behave(a="git -c user.name=Test -c user.email=test@example.com commit --allow-empty --message=Change")
    repository.run("--release", 1, "a", "the commit changed during the run")
    repository.behave(a="")
    repository.run("--release", 0, "a")


@story("a run that is out of time makes progress")
def _(lab: Lab) -> None:
    repository = Repository(lab, "a", "b")
    repository.run("--release --minutes 0", 1, "a", "missing: b")
    repository.run("--release --minutes 0", 0, "b")


@story("a release builds, computes and then runs the labs, and a failed build is neither a pass nor a final failure")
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
    repository.run("--release", 0, "build b", "The gate has passed.")
    (repository.root / ".cache/once").unlink()
    repository.run("--release --only b", 1, "build", "missing: b")


@story("a result has its CPU time, and a failure keeps its first line and its log after a repetition")
def _(lab: Lab) -> None:
    repository = Repository(lab, "a", "b")
    repository.behave(a=f"[ -e .cache/once ] || echo 'FAILED  the first story'; {FAIL_ONCE}",
                      b=f"{sys.executable} -c 'import time\nwhile time.process_time() < 1: pass'")
    repository.run("--release", 1, "a b", "exit status 1: FAILED the first story (.cache/logs/failed/")
    repository.run("--failed", 0, "a")
    log = repository.records("a")[0].note.rpartition("(")[2].rstrip(")")
    equal((repository.root / log).read_text(), "FAILED  the first story\n", "the log")
    equal([repository.records(name)[0].cpu for name in "ab"], [0, 1], "CPU seconds")


@story("a program of the first two tiers has its temporary files in memory, and one of the gate has them on the disk")
def _(lab: Lab) -> None:
    needs_namespaces()
    repository = Repository(lab, "quick", "full", "gate")
    rows = (f"{tier} {tier} - 1 1 alone - sh -c '. tests/integration/{tier}.py;'\n" for tier in ("quick", "full", "gate"))
    repository.write("tests/programs.table", "".join(rows))
    repository.behave(**{tier: 'findmnt -no FSTYPE --mountpoint "$TMPDIR" >> .cache/started; mktemp' for tier in ("quick", "full", "gate")})
    temporary = pathlib.Path(tempfile.mkdtemp(dir=lab.directory))
    repository.run("--only quick,full,gate", 0, "quick tmpfs full tmpfs gate", TMPDIR=str(temporary))
    equal(len(list(temporary.iterdir())), 1, "files that are left on the disk")


@story("after a correction the search repeats only a failure, with its seed")
def _(lab: Lab) -> None:
    repository = Repository(lab, "a", "search1", "search2")
    repository.behave(search2=FAIL_ONCE)
    repository.run("--search --seed 5", 1, "search1 search2", "failed: search2")
    repository.run("--release", 0, "a", "The search has passed 1 of its 2 programs.")
    repository.change()
    repository.run("--search --seed 9", 0, "search2", "The search has passed.")
    repository.run("--all --seed 7", 0, "a search1 search2")
    equal((repository.root / ".cache/seeds").read_text().split(), ["5", "5", "5", "7", "7"], "the seeds")


@story("the seed chooses the order of a search with a time limit, in which any program can be the first")
def _(lab: Lab) -> None:
    search = [program for program in for_release(read_table()) if program.is_of_search]
    equal({batches(search, seed)[0][0] for seed in range(30 * len(search))}, set(search), "first programs")
    equal(sorted(p.label for batch in batches(search, 1) for p in batch), sorted(p.label for p in search), "programs of all batches")
    for seed, order in ((1, "search1 search3 search2"), (5, "search3 search2 search1")):
        Repository(lab, "search1", "search2", "search3").run(f"--search --minutes 5 --seed {seed}", 0, order)


@story("a severe failure of the search blocks the release until another commit passes its seed")
def _(lab: Lab) -> None:
    repository = Repository(lab, "a", "search")
    repository.behave(search="ulimit -c 0; kill -SEGV $$")
    repository.run("--search", 1, "search", "severe: search")
    repository.behave(search="exit 1")
    repository.run("--search --only search", 1, "search")
    repository.behave(search="")
    repository.change()
    repository.run("--campaign --seed 3", 0, "search")
    repository.run("--release", 1, "a", "severe: search")
    repository.run("--search", 0, "search")
    repository.run("--release", 0, "", "The gate has passed.")


tell()
