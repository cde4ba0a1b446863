"""Makes a Debian package of an installed tree, with the maintainer scripts of packaging/debian, and an apt repository of such packages."""

import hashlib
import pathlib
import shutil

from lab.world import ROOT, run

from ..deployment.packages import DEB, DEBHELPER


def version_of(package: pathlib.Path) -> str:
    return run("dpkg-deb", "--field", package, "Version").strip()


def publish(tree: pathlib.Path, repository: pathlib.Path) -> pathlib.Path:
    """Adds the package from which the tree was unpacked, or else one that is made of it."""
    repository.mkdir(exist_ok=True)
    source = tree / DEB if (tree / DEB).exists() else _assemble(tree, repository)
    package = repository / run("dpkg-deb", "--show", "--showformat=${Package}_${Version}_${Architecture}.deb", source)
    shutil.copy(source, package)
    (repository / DEB).unlink(missing_ok=True)
    control, digest = run("dpkg-deb", "--field", package), hashlib.sha256(package.read_bytes()).hexdigest()
    with open(repository / "Packages", "a") as index:
        index.write(f"{control}Filename: ./{package.name}\nSize: {package.stat().st_size}\nSHA256: {digest}\n\n")
    return package


def _assemble(tree: pathlib.Path, repository: pathlib.Path) -> pathlib.Path:
    """It declares no dependencies: the machines have the libraries of the host."""
    version, architecture = run(tree / "usr/sbin/fairwayd", "--version").split()[-1], run("dpkg", "--print-architecture").strip()
    control = f"Package: fairway\nVersion: {version}\nArchitecture: {architecture}\nMaintainer: Unknown <root@localhost>\nDescription: Fairway\n"
    root, package = repository / "root", repository / DEB
    shutil.copytree(tree, root, symlinks=True)
    run("strip", root / "usr/sbin/fairwayd", root / "usr/bin/fairwayctl")
    (root / "etc/fairway").mkdir(parents=True, exist_ok=True)
    (root / "DEBIAN").mkdir()
    (root / "DEBIAN/control").write_text(control)
    for name in ("preinst", "postinst", "prerm", "postrm"):
        script = root / "DEBIAN" / name
        script.write_text((ROOT / "packaging/debian" / name).read_text().replace("#DEBHELPER#", DEBHELPER if name == "postinst" else ""))
        script.chmod(0o755)
    run("dpkg-deb", "--root-owner-group", "-Znone", "--build", root, package)
    shutil.rmtree(root)
    return package
