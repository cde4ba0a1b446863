"""Makes container images from programs of this machine and their libraries, so that nothing is pulled."""

import hashlib
import io
import json
import pathlib
import re
import tarfile

from .world import run


def write_images(archive: pathlib.Path, programs: dict[str, pathlib.Path], entrypoints: dict[str, list[str]]) -> None:
    """Writes the format of `docker save`, with an image for each name in `entrypoints`. All have `programs`, whose keys are their paths."""
    # The loader needs its cache for libraries outside its default directories, such as the runtime of GCC 16.
    paths = ["/etc/ld.so.cache", *re.findall(r"(/\S+) \(0x", run("ldd", *programs.values()))]
    libraries = {path: pathlib.Path(path) for path in paths}
    layer = _tar({path: file.read_bytes() for path, file in (programs | libraries).items()})
    common = {"os": "linux", "architecture": run("dpkg", "--print-architecture").strip(),
              "rootfs": {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(layer).hexdigest()}"]}}
    files, manifest = {"layer.tar": layer}, []
    for number, (name, entrypoint) in enumerate(entrypoints.items()):
        config = {"User": "999:999", "Env": ["PATH=/usr/sbin:/usr/bin"], "Entrypoint": entrypoint}
        files[f"{number}.json"] = json.dumps({**common, "config": config}).encode()
        manifest.append({"Config": f"{number}.json", "RepoTags": [name], "Layers": ["layer.tar"]})
    archive.write_bytes(_tar({**files, "manifest.json": json.dumps(manifest).encode()}))


def _tar(files: dict[str, bytes]) -> bytes:
    result = io.BytesIO()
    with tarfile.open(fileobj=result, mode="w") as archive:
        for path, content in files.items():
            entry = tarfile.TarInfo(path.lstrip("/"))
            entry.size, entry.mode = len(content), 0o755
            archive.addfile(entry, io.BytesIO(content))
    return result.getvalue()
