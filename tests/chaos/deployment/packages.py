"""Stages Fairway's package, and stands in for `apt install` on machines that have no route to a mirror.

Every machine has the programs of the host. Installing a package does what is left: its state is created, and its units are enabled and started.
Fairway's own .deb, if there is one, is installed by dpkg.
"""

import argparse
import json
import os
import pathlib
import shutil
import subprocess

from lab import Failure
from lab.world import ROOT, run

STAGED = "/opt/fairway-package"
DEB = "fairway.deb"  # in a tree that was unpacked from a package, that package
SCRIPTS = "/opt/first-install"
POSTGRESQL = """[ -d /etc/postgresql/15/main ] || pg_createcluster --locale C.UTF-8 15 main -- --no-sync
systemctl daemon-reload
systemctl enable --now postgresql"""
# What each package's first installation does. A package without an entry only has to be on the host.
FIRST_INSTALL = {
    "etcd-server": "systemctl enable --now etcd",
    "fairway": f"""[ ! -e {STAGED}/{DEB} ] || exec dpkg --install {STAGED}/{DEB}
cp -a {STAGED}/. /
mkdir -p /etc/fairway
sh {SCRIPTS}/fairway.postinst configure""",
    "knot": "systemctl enable --now knot",
    "mariadb-server": """mariadb-install-db --rpm --cross-bootstrap --user=mysql --disable-log-bin --skip-test-db
touch /var/lib/mysql/debian-10.11.flag
systemctl enable --now mariadb""",
    "openssh-server": "ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key\nsystemctl enable --now ssh",
    "patroni": "systemctl enable --now patroni",
    "postgresql": POSTGRESQL,
    "postgresql-15": POSTGRESQL,
    "prometheus-alertmanager": "systemctl enable --now prometheus-alertmanager",
}
# What these packages, or an installed Fairway, may have left on the host. The machines begin without it.
HOST_STATE = ("etc/fairway", "etc/default/fairway", "var/lib/fairway", "etc/ssh/ssh_host_*", "etc/postgresql/*", "var/lib/postgresql/*", "var/log/postgresql/*",
              "var/lib/prometheus/alertmanager/*", "var/lib/etcd/*", "var/lib/knot/*", "var/lib/mysql/*", "etc/patroni/config.yml")
# What debhelper puts into the package's postinst.
DEBHELPER = "systemd-sysusers fairway.conf\nsystemd-tmpfiles --create fairway.conf\nsystemctl enable fairwayd"
APT = f"""#!/bin/sh -e
[ "$1" = install ] || {{ echo "only apt install is available" >&2; exit 1; }}
shift
for package; do
    case $package in
    -*) continue ;;
    ./fairway_*.deb) package=fairway ;;
    *) dpkg-query -W -f '${{db:Status-Status}}' "$package" | grep -qx installed || {{ echo "the host lacks the package $package" >&2; exit 1; }} ;;
    esac
    if [ -e "{SCRIPTS}/$package" ]; then
        sh -e "{SCRIPTS}/$package"
        rm "{SCRIPTS}/$package"
    fi
done
"""


def add_package_option(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--package", type=pathlib.Path, default=os.environ.get("FAIRWAY_DEB"),
                        help="the .deb that the machines of a deployment install instead of --build, or a tree with Fairway below usr/")


def provide(package: pathlib.Path | None, build: pathlib.Path, tree: pathlib.Path) -> None:
    """Fills `tree` from the value of --package, or without one from a build."""
    if not package:
        stage(build, tree)
    elif package.is_dir():
        shutil.copytree(package, tree, symlinks=True)
    else:
        run("dpkg-deb", "--extract", package.resolve(), tree)
        shutil.copy(package, tree / DEB)


def stage(build: pathlib.Path, tree: pathlib.Path) -> None:
    """Installs a build into `tree`, and moves it from its prefix to /usr."""
    if not (build / "meson-info").is_dir():
        raise Failure(f"{build} is not a build directory of meson: name one with --build, or an installed tree with --package")
    prefix = next(option["value"] for option in json.loads((build / "meson-info/intro-buildoptions.json").read_text()) if option["name"] == "prefix")
    destination = tree.with_name("destdir")
    run("meson", "install", "-C", build, "--no-rebuild", "--quiet", "--destdir", destination)
    tree.mkdir()
    (destination / prefix.lstrip("/")).rename(tree / "usr")
    if (destination / "lib").exists():
        shutil.copytree(destination / "lib", tree / "usr/lib", dirs_exist_ok=True)
    shutil.rmtree(destination)
    unit = tree / "usr/lib/systemd/system/fairwayd.service"
    unit.write_text(unit.read_text().replace(f"={prefix}/", "=/usr/"))


def prepare(root: pathlib.Path, tree: pathlib.Path) -> None:
    """Makes the packages available in the image of the machines."""
    subprocess.run(["cp", "-a", tree, f"{root}{STAGED}"], check=True)
    scripts = root / SCRIPTS.lstrip("/")
    scripts.mkdir()
    for package, script in FIRST_INSTALL.items():
        (scripts / package).write_text(script + "\n")
    (scripts / "fairway.postinst").write_text((ROOT / "packaging/debian/postinst").read_text().replace("#DEBHELPER#", DEBHELPER))
    (root / "usr/bin/apt").unlink()
    (root / "usr/bin/apt").write_text(APT)
    (root / "usr/bin/apt").chmod(0o755)
