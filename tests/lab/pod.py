"""The part of a kubelet that the tests need: volumes in its layout, and a container of a pod's specification."""

from __future__ import annotations

import base64
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import tempfile
import typing
import urllib.error
import urllib.request

from .fairwayd import SANITIZERS, program
from .kubernetes import ApiServer
from .world import ROOT, Failure, Process, wait_until

# An id that no image knows, as OpenShift assigns them.
ARBITRARY_ID = 1000680000


def project(volume: pathlib.Path, files: dict[str, str], mode: int = 0o440, group: int = -1) -> None:
    """Replaces all files of a volume in one step: they are links through `..data`, which is swapped."""
    volume.mkdir(exist_ok=True)
    generation = pathlib.Path(tempfile.mkdtemp(prefix="..2026_", dir=volume))
    generation.chmod(0o755)
    for name, text in files.items():
        (generation / name).write_text(text)
        (generation / name).chmod(mode)
        os.chown(generation / name, -1, group)
    (volume / "..data_tmp").symlink_to(generation.name)
    (volume / "..data_tmp").replace(volume / "..data")
    for name in files:
        if not (volume / name).is_symlink():
            (volume / name).symlink_to(f"..data/{name}")
    for entry in volume.iterdir():
        if entry.name not in (*files, "..data", generation.name):
            entry.unlink() if entry.is_symlink() else shutil.rmtree(entry)


class Pod:
    """Runs the built fairwayd as the image's entry point, on a read-only root, in the caller's network. Needs root.

    `pod` is the object that `api` has stored. `hosts` is the text of its /etc/hosts, and `address` is where the test reaches it.
    """

    def __init__(self, lab: typing.Any, api: ApiServer, pod: dict[str, typing.Any], hosts: str, address: str = "127.0.0.1") -> None:
        spec, name = pod["spec"], f"fairway-pod-{pod['metadata']['name']}"
        self.lab, self.api, self.name, self.metadata, self.address = lab, api, name, pod["metadata"], address
        self.user = spec["securityContext"].get("runAsUser", ARBITRARY_ID)
        self.group = spec["securityContext"].get("runAsGroup", 0)
        self.volume_group = spec["securityContext"].get("fsGroup", ARBITRARY_ID)
        self.home = lab.directory / name
        self.root = self.home / "root"
        for folder in ("etc", "usr/sbin", "usr/local/bin", "proc"):
            (self.root / folder).mkdir(parents=True)
        for folder in ("bin", "lib", "lib64"):
            (self.root / folder).symlink_to(f"usr/{folder}")
        (self.root / "etc/hosts").write_text(hosts)
        (self.root / "etc/resolv.conf").write_text("nameserver 127.0.0.1\n")
        shutil.copy(program("fairwayd"), self.root / "usr/sbin")
        shutil.copy(program("fairwayctl"), self.root / "usr/local/bin")
        self.replace(pod)

    def replace(self, pod: dict[str, typing.Any]) -> None:
        """Takes the specification of the next pod of this name, while none runs."""
        self.spec = pod["spec"]
        self.container, = self.spec["containers"]
        for mount in self.container["volumeMounts"]:
            (self.home / mount["name"]).mkdir(exist_ok=True)
            os.chown(self.home / mount["name"], 0, self.volume_group)
            (self.home / mount["name"]).chmod(0o2775)
        self.sync()

    def content(self, kind: str, source: typing.Any) -> dict[str, str]:
        """The files of a volume's source."""
        space = self.metadata["namespace"]
        if kind == "serviceAccountToken":
            return {source["path"]: self.api.token(space, self.spec["serviceAccountName"])}
        if kind == "secret":
            secret = self.api.ask("GET", f"api/v1/namespaces/{space}/secrets/{source['secretName']}", None)
            return {name: base64.b64decode(text).decode() for name, text in secret["data"].items()}
        return dict(self.api.ask("GET", f"api/v1/namespaces/{space}/configmaps/{source['name']}", None)["data"])

    def sync(self, *names: str) -> None:
        """Brings these volumes, or all, up to date."""
        for volume in self.spec["volumes"]:
            kind, = set(volume) - {"name"}
            if kind not in ("emptyDir", "persistentVolumeClaim") and (not names or volume["name"] in names):
                sources = [next(iter(s.items())) for s in volume[kind].get("sources", [{kind: volume[kind]}])]
                files = {name: text for source in sources for name, text in self.content(*source).items()}
                project(self.home / volume["name"], files, volume[kind].get("defaultMode", 0o644) | 0o440, self.volume_group)

    def environment(self) -> dict[str, str]:
        """A value may refer to an earlier variable as $(NAME)."""
        variables: dict[str, str] = {}
        for variable in self.container.get("env", []):
            if source := variable.get("valueFrom"):
                variables[variable["name"]] = self.metadata[source["fieldRef"]["fieldPath"].removeprefix("metadata.")]
            else:
                variables[variable["name"]] = re.sub(r"\$\((\w+)\)", lambda found: variables.get(found[1], found[0]), variable["value"])
        return variables

    def as_its_user(self, *command: str) -> list[str]:
        variables = [f"{name}={value}" for name, value in self.environment().items()]
        return ["setpriv", f"--reuid={self.user}", f"--regid={self.group}", f"--groups={self.volume_group}", "--no-new-privs",
                "--bounding-set=-all", "env", "-i", "PATH=/usr/local/bin:/usr/sbin:/usr/bin",
                *(f"{key}={value}" for key, value in SANITIZERS.items()), *variables, *command]

    def start(self) -> None:
        recipe = (ROOT / "packaging/oci/Containerfile").read_text()
        entry_point = json.loads(re.findall(r"^ENTRYPOINT (.*)", recipe, re.M)[0])
        mounts = [(pathlib.Path(path), path, "ro") for path in ("/usr/bin", "/usr/lib", "/usr/lib64", "/usr/share", "/dev") if os.path.exists(path)]
        mounts += [(self.home / m["name"], m["mountPath"], "ro" if m.get("readOnly") else "rw") for m in self.container["volumeMounts"]]
        steps = [["sysctl", "-qw", f"{s['name']}={s['value']}"] for s in self.spec["securityContext"].get("sysctls", [])]
        steps.append(["mount", "--bind", "-o", "ro", str(self.root), str(self.root)])
        for source, path, access in mounts:
            (self.root / path[1:]).mkdir(parents=True, exist_ok=True)
            steps.append(["mount", "--bind", "-o", access, str(source), f"{self.root}{path}"])
        steps.append(["mount", "-t", "proc", "proc", f"{self.root}/proc"])
        steps.append(["exec", "chroot", str(self.root), *self.as_its_user(*entry_point, *self.container.get("args", []))])
        self.process = Process(self.lab, self.name, ["unshare", "--mount", "sh", "-ec", "\n".join(map(shlex.join, steps))])

    def port(self, name: str) -> int:
        return int(next(port["containerPort"] for port in self.container["ports"] if port["name"] == name))

    def http_status(self, path: str, host: str = "") -> int:
        """0: there is no response."""
        request = urllib.request.Request(f"http://{self.address}:{self.port('http')}{path}", headers={"Host": host} if host else {})
        try:
            with urllib.request.urlopen(request, timeout=5) as reply:
                return int(reply.status)
        except urllib.error.HTTPError as refusal:
            return refusal.code
        except OSError:
            return 0

    def passes(self, probe: str) -> bool:
        if not self.process.alive():
            raise Failure(f"{self.name} has ended:\n{self.process.tail()}")
        request = self.container[probe]["httpGet"]
        return request["port"] == "http" and self.http_status(request["path"]) == 200

    def wait_ready(self) -> None:
        for probe in ("startupProbe", "livenessProbe", "readinessProbe"):
            wait_until(f"{probe} of {self.name}", lambda: self.passes(probe), 40, every=0.2)

    def inside(self, *command: str) -> list[str]:
        return ["nsenter", f"--target={self.process.pid}", "--mount", "--net", "--root", "--wd", *self.as_its_user(*command)]

    def execute(self, *command: str, text: str = "") -> subprocess.CompletedProcess[str]:
        """As `kubectl exec -i`."""
        return subprocess.run(self.inside(*command), input=text, capture_output=True, text=True, timeout=120)
