#!/usr/bin/env python3
"""Debian 13 and Ubuntu 24.04: the package builds there without a warning, looks right with that system's libraries, and lives under its systemd.

Makes a system of its own with debootstrap and works in it with systemd-nspawn. Needs root and a mirror. FAIRWAY_SUITE=noble is Ubuntu 24.04.
FAIRWAY_SYSTEM names a system made earlier, which is used as it is and kept; FAIRWAY_MESON has further options for the build.
"""

import os
import pathlib

from packages import ROOT, check, debootstrap, provide_micromamba, run, story, tell

SUITE = os.environ.get("FAIRWAY_SUITE", "trixie")
# Whose libraries behave otherwise than those of Debian 12: curl and OpenSSL (https), c-ares (aliases), libmicrohttpd and GnuTLS (remote control).
# Its Alertmanager is the first with a receiver for Teams Workflows.
STORIES = ("checks/checks", "checks/alias", "daemon/remote", "alerts/receivers")
SERVERS = ("curl", "openssl", "unbound", "tinyproxy", "nghttp2-server", "python3-grpcio", "prometheus", "iproute2", "knot", "prometheus-alertmanager", "python3-yaml")


class World:
    def __init__(self, lab):
        check(os.geteuid() == 0, "this test needs root: it makes a system of its own")
        self.root = pathlib.Path(os.environ.get("FAIRWAY_SYSTEM", lab.directory / SUITE))
        if not self.root.exists():
            debootstrap(SUITE, self.root, "git")
            provide_micromamba(self.root)
        run("rm", "-rf", self.root / "fairway", self.root / "packages")
        run("git", "clone", "-q", "--no-hardlinks", f"file://{ROOT}", self.root / "fairway")
        (self.root / "packages").mkdir()

    def run(self, *command, within=3600, **more):
        """Tests there may make network namespaces, and change what the kernel does in them."""
        settings = {"FAIRWAY_BUILD": "/fairway/build", "DEBIAN_FRONTEND": "noninteractive", **more}
        return run("systemd-nspawn", "--quiet", "--pipe", "--register=no", "--keep-unit", "--resolv-conf=copy-host", "--capability=CAP_NET_ADMIN",
                   f"--directory={self.root}", "--chdir=/fairway", *(f"--setenv={name}={value}" for name, value in settings.items()), *command, within=within,
                   SYSTEMD_NSPAWN_API_VFS_WRITABLE="network")

    def install(self, *packages):
        self.run("apt-get", "install", "-qy", "--no-install-recommends", *packages)

    def package(self):
        return next((self.root / "packages").glob("fairway_*.deb"))


@story("its package builds without a warning and with a quiet lintian, and depends on the time zones that have moved", stop=True)
def _(world):
    world.run("packaging/install-packages", "build", "package", "run")
    world.run("packaging/install-toolchain")
    world.run("packaging/build-deb", "/packages", within=7200, FAIRWAY_MESON=f"-Dwerror=true -Db_pch=false {os.environ.get('FAIRWAY_MESON', '')}")
    check("tzdata-legacy" in run("dpkg-deb", "--field", world.package(), "Depends").stdout, "tzdata-legacy")


@story("installed, its programs start", stop=True)
def _(world):
    world.install(f"/packages/{world.package().name}")
    check("+" in world.run("fairwayd", "--version").stdout, "its version")
    world.install(*SERVERS)
    world.run("mkdir", "-p", "build")  # where the stories look for the programs
    world.run("ln", "-sf", "/usr/sbin/fairwayd", "/usr/bin/fairwayctl", "build")


for name in STORIES:
    @story(f"tests/integration/{name}.py")
    def _(world, name=name):
        world.run("/usr/bin/python3", "-B", f"tests/integration/{name}.py", within=900)


@story("the hooks work with its MariaDB 11")
def _(world):
    world.install("mariadb-server", "mariadb-backup", "openssh-client", "procps")
    world.run("/usr/bin/python3", "-B", "tests/integration/failover/hooks_mysql.py", within=1800)


@story("tests/unit/probes: the answers that those libraries take otherwise")
def _(world):
    world.run("meson", "setup", "build-unit", "-Doptimization=0", "-Ddebug=false", "-Dunity=on", "-Dunity_size=72")
    world.run("ninja", "-C", "build-unit", "tests/unit/probes_test", within=7200)
    world.run("build-unit/tests/unit/probes_test")


@story("tests/packaging/package.py: starts, upgrades and removals under its systemd")
def _(world):
    run("/usr/bin/python3", "-B", ROOT / "tests" / "packaging" / "package.py", within=1800, FAIRWAY_DEB=str(world.package()), FAIRWAY_SUITE=SUITE)


tell(World)
