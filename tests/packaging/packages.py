"""What the stories of packaging share: those of the integration stories, and where things are."""

import os
import pathlib
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "integration"))
from world import *  # noqa: E402,F401,F403
from world import CHECKS, HEAD, SHOP, Failure, shop, words  # noqa: E402,F401
from lab import Skip, conda  # noqa: E402

# Systems that a test makes for itself, by name: a mirror, its components, and debootstrap's script. That of Debian 12 does not know Ubuntu's
# latest by name.
SYSTEMS = {
    "bookworm": ("http://deb.debian.org/debian", "main", "sid"),
    "trixie": ("http://deb.debian.org/debian", "main", "sid"),
    "noble": ("http://archive.ubuntu.com/ubuntu", "main,universe", "gutsy"),
}
# Settings with which the hooks open no connection to the addresses of sites.conf, and find east unreachable.
UNREACHABLE = "remote=(sh -c 'exit 255') host[east]=east stream_port=0 cut_off=/bin/true\ncurl() { return 7; }\n"
PACKAGING = ROOT / "packaging"
BUILT = pathlib.Path(os.environ.get("FAIRWAY_BUILD", ROOT / "build")) / "packaging"  # manual pages, schema, unit


def run(*command, expect=0, within=900, **more):
    result = subprocess.run([str(c) for c in command], capture_output=True, text=True, timeout=within, stdin=subprocess.DEVNULL,
                            env={**os.environ, "LC_ALL": "C.UTF-8", "DEBIAN_FRONTEND": "noninteractive", **more})
    if expect is not None and result.returncode != expect:
        raise Failure(f"{' '.join(map(str, command))}: status {result.returncode}\n{result.stdout[-2000:]}{result.stderr[-2000:]}")
    return result


def debootstrap(suite: str, root: pathlib.Path, *include: str) -> None:
    """In a mount namespace of its own: what it mounts ends with it, even if it is killed."""
    mirror, components, script = SYSTEMS[suite]
    run("unshare", "--mount", "debootstrap", "--variant=minbase", f"--components={components}",
        "--include=" + ",".join(["ca-certificates", *include]), suite, root, mirror, f"/usr/share/debootstrap/scripts/{script}")


def provide_micromamba(root: pathlib.Path) -> None:
    """Gives a system of the test this machine's micromamba, and the authorities that this machine adds for its mirrors."""
    if why := conda.missing():
        raise Skip(why)
    shutil.copy(shutil.which("micromamba"), root / "usr/local/bin")
    shutil.copytree("/usr/local/share/ca-certificates", root / "usr/local/share/ca-certificates", dirs_exist_ok=True)
    run("chroot", root, "update-ca-certificates")


def check_installed_hooks(prefix: pathlib.Path, scratch: pathlib.Path) -> None:
    """Each product's `fence` gets as far as cut_off."""
    for product in ("postgresql", "patroni", "mysql"):
        folder, settings = prefix / "libexec/fairway" / product, scratch / f"{product}.conf"
        example = (prefix / "share/doc/fairway/examples/runbook" / product / "sites.conf").read_text()
        settings.write_text(example + UNREACHABLE + ("stream_host[east]=127.0.0.1\n" if product == "patroni" else ""))
        programs = sorted(path.name for path in folder.rglob("*") if path.is_file() and path.stat().st_mode & 0o111)
        if programs != ["boot-fence.sh"] * (product != "patroni") + ["fence.sh", "preflight.sh", "promote.sh", "rejoin.sh", "test-fence.sh", "unfence.sh"]:
            raise Failure(f"the executable files of {folder} are {programs}")
        output = run(folder / "fence.sh", FAIRWAY_FROM="east", FAIRWAY_TO="west", **{f"FAIRWAY_{product.upper()}": str(settings)}).stdout
        if "cut off east" not in output:
            raise Failure(f"{folder}/fence.sh: {output}")
    for product in ("rbd", "postgresql-backup"):
        folder, settings = prefix / "libexec/fairway" / product, scratch / f"{product}.conf"
        settings.write_text((prefix / "share/doc/fairway/examples/runbook" / product / "sites.conf").read_text() + UNREACHABLE)
        programs = sorted(path.name for path in folder.iterdir() if path.stat().st_mode & 0o111)
        if programs != ["check.sh", "fence.sh", "preflight.sh", "promote.sh", "rejoin.sh", "test-fence.sh", "unfence.sh"]:
            raise Failure(f"the executable files of {folder} are {programs}")
        variable = f"FAIRWAY_{product.upper().replace('-', '_')}"
        output = run(folder / "fence.sh", FAIRWAY_FROM="east", FAIRWAY_TO="west", **{variable: str(settings)}).stdout
        if "cut off east" not in output:
            raise Failure(f"{folder}/fence.sh: {output}")


def built_package(lab):
    """The package that FAIRWAY_DEB names, or a new one."""
    if given := os.environ.get("FAIRWAY_DEB"):
        return pathlib.Path(given)
    out = lab.directory / "deb"
    out.mkdir()
    return pathlib.Path(run(ROOT / "packaging" / "build-deb", out, within=3600).stdout.split()[-1])
