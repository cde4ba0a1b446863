#!/usr/bin/python3
"""Kept results, --failed and --release, with the real runner in small git repositories."""

import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import Lab, check, equal, story, tell, wait_until  # noqa: E402
from runner.table import ROOT  # noqa: E402

SKIP = "echo '[skipped] a case: needs root'"
HANG = "touch .cache/hangs; exec sleep 60"
FAIL_ONCE = "[ -e .cache/once ] || { touch .cache/once; exit 1; }"


class Repository:
    """Each program runs the commands that `behave` has put outside of its hash. They run one by one, in the order given."""

    def __init__(self, lab: Lab, *names: str) -> None:
        self.root = pathlib.Path(tempfile.mkdtemp(dir=lab.directory))
        self.env = {"PATH": os.environ["PATH"]}
        if not names:
            return
        shutil.copytree(ROOT / "tests/runner", self.root / "tests/runner")
        for file in (".gitignore", "tests/run", "tests/lab/world.py", "tests/lab/crashes.py"):
            self.write(file, (ROOT / file).read_text())
        self.write("packaging/install-packages", "#!/bin/sh\nmkdir -p .cache; touch .cache/installed\n")
        self.write("tests/programs.table", "".join(f"{n} quick - 1 alone{',optional' * (n == 'optional')} - sh -c '. tests/integration/{n}.py;'\n" for n in names))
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

    def git(self, *words: str) -> None:
        subprocess.run(["git", "-c", "user.name=Test", "-c", "user.email=test@example.com", *words], cwd=self.root, env=self.env, check=True, capture_output=True)

    def commit(self) -> None:
        self.git("add", "--all")
        self.git("commit", "--message=Change")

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


@story("a run that is out of time makes progress, a change repeats what it concerns, and CI reuses nothing")
def _(lab: Lab) -> None:
    repository = Repository(lab, "a", "b")
    repository.run("--release --minutes 0", 1, "a", "missing: b")
    repository.run("--release --minutes 0", 0, "b")
    repository.run("--release", 0, "a b", CI="true")
    for file, started in (("tests/integration/b.py", "b"), ("docs/page.md", ""), ("dns/new.cpp", "a b")):
        repository.write(file, "echo b >> .cache/started")
        repository.commit()
        repository.run("--release", 0, started)


@story("a release builds first, and a failed build makes no program flaky")
def _(lab: Lab) -> None:
    repository = Repository(lab, "a", "b")
    repository.write("tests/programs.table", "a quick - 1 - - sh -c '. tests/integration/a.py;'\nb all deb 1 - - true\n")
    repository.write("packaging/build-deb", '#!/bin/sh\nsleep 0.3; echo build >> .cache/started; touch "$1/a.deb"\n' + FAIL_ONCE)
    repository.commit()
    repository.run("--release", 1, "build a", "missing: b")
    repository.run("--release", 0, "build", "before you tag.\nFit for release.")


tell()
