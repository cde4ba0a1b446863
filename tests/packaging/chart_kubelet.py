#!/usr/bin/env python3
"""The Helm chart on a real kubelet, by the commands of the manual. One cluster stands for both datacenters, and the client is outside it."""

import base64
import contextlib
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

if "--help" in sys.argv[1:]:  # before the imports, which need further packages
    print(f"usage: {sys.argv[0]}\n\n{__doc__}")
    sys.exit()

import yaml

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import Failure, Lab, Silence, Skip, ask, check, conda, confinement, equal, story, tell, wait_until  # noqa: E402
from lab.fairwayd import program  # noqa: E402
from lab.kubelet import ADDRESS, Node  # noqa: E402
from lab.kubernetes import PACKAGE  # noqa: E402
from lab.manual import Page  # noqa: E402
from lab.network import inside  # noqa: E402
from lab.world import ROOT  # noqa: E402

PAGE, CHART, IMAGE = "kubernetes-deployment.md", "packaging/helm/fairway", "registry.example.com/fairway"
EXAMPLE = (ROOT / "packaging/examples/kubernetes/fairway-in-cluster.yaml").read_text()
SHOP, ADDED = "shop.gtm.example.com", "added.gtm.example.com"
SERVER, CLIENT, EAST, WEST = "192.0.2.53", "203.0.113.80", "192.0.2.20", "198.51.100.20"
EXTENDED = EXAMPLE + f"  {ADDED}: {{policy: weighted, application: {{type: icmp}}, endpoints: {{west: {{addresses: [{CLIENT}]}}}}}}\n"
NGINX = "daemon off; pid /var/lib/nginx/pid; events {} http { access_log off; server { listen 8080; return 200; } }"


def requirements() -> list[str]:
    """Returns the directories of the programs, or raises Skip."""
    confinement.needs_confinement()
    return [str(conda.install(package) / "bin") for package in (PACKAGE, "kubernetes-client=1.33", "kubernetes-helm=4.2")]


def images() -> dict[str, list[str]]:
    version = yaml.safe_load((ROOT / CHART / "Chart.yaml").read_text())["appVersion"]
    entrypoint, = map(json.loads, re.findall(r"^ENTRYPOINT (.*)", (ROOT / "packaging/oci/Containerfile").read_text(), re.M))
    return {f"{IMAGE}:{version}": entrypoint, f"{IMAGE}:VERSION": entrypoint,
            "localhost/nginx:1": ["sh", "-c", f"echo '{NGINX}' > /var/lib/nginx/conf; exec nginx -e stderr -c /var/lib/nginx/conf"]}


def application(name: str) -> list[dict[str, object]]:
    metadata, labels = {"name": name, "namespace": "shop"}, {"app": name}
    pod = {"containers": [{"name": "nginx", "image": "localhost/nginx:1", "volumeMounts": [{"name": "work", "mountPath": "/var/lib/nginx"}]}],
           "volumes": [{"name": "work", "emptyDir": {}}]}
    return [{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata,
             "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}},
            {"apiVersion": "v1", "kind": "Service", "metadata": metadata,
             "spec": {"type": "LoadBalancer", "selector": labels, "ports": [{"port": 80, "targetPort": 8080}]}}]


def answers(name: str = SHOP, tcp: bool = False) -> set[str]:
    with inside("client"), contextlib.suppress(Silence, OSError):
        return {address for _ in range(25) for address in ask((SERVER, 53), name, tcp=tcp).addresses}
    return set()


def serves(address: str) -> bool:
    with inside("client"), contextlib.suppress(OSError), socket.create_connection((address, 80), 3):
        return True
    return False


def stays(addresses: set[str], seconds: float) -> None:
    end = time.monotonic() + seconds

    def over() -> bool:
        equal(answers(), addresses, "the answers")
        return time.monotonic() > end
    wait_until("the time has passed", over, seconds + 10, every=0.5)


class World:
    def __init__(self, lab: Lab) -> None:
        os.environ["PATH"] = ":".join([*requirements(), os.environ["PATH"]])
        programs = {"/usr/sbin/fairwayd": program("fairwayd"), "/usr/bin/fairwayctl": program("fairwayctl"),
                    "/usr/sbin/nginx": pathlib.Path("/usr/sbin/nginx"), "/usr/bin/sh": pathlib.Path("/bin/sh")}
        self.node = Node(lab, ["kubernetes.default.svc.cluster.local", "api.west.example.com"], programs, images())
        self.api, self.page, self.work = self.node.api, Page(PAGE), lab.directory
        self.node.network.add("client", CLIENT)
        (self.work / "packaging").symlink_to(ROOT / "packaging")
        self.config = self.work / "fairway.yaml"
        self.api.has("ingress", "shop/web", EAST)
        for name, address in (("web", EAST), ("front", WEST)):
            self.api.apply(*application(name))
            self.api.status("service", f"shop/{name}", address)
        self.wait("the application serves clients", lambda: serves(EAST) and serves(WEST))

    def shell(self, *commands: str, succeeds: bool = True) -> str:
        result = subprocess.run(["sh", "-ec", "\n".join(commands)], cwd=self.work, env={**os.environ, "KUBECONFIG": str(self.api.kubeconfig)},
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=400)
        check((result.returncode == 0) == succeeds, f"{commands}: status {result.returncode}\n{result.stdout}")
        return result.stdout

    def follow(self, section: str, step: int = 0) -> None:
        self.shell(*self.page.commands(section, step))

    def ctl(self, command: str) -> str:
        return self.shell(f"kubectl exec -i -n fairway ns1-fairway-0 -- fairwayctl {command}")

    def get(self, path: str) -> dict[str, Any]:
        return self.api.ask("GET", f"api/v1/namespaces/fairway/{path}", None)

    def wait(self, what: str, condition: Callable[[], object], within: float = 60) -> None:
        try:
            wait_until(what, condition, within, every=1)
        except Failure as failure:
            state = self.shell("kubectl get pods -A", "kubectl get events -A | tail -n 20", "tail -n 20 /var/log/containers/* || true")
            raise Failure(f"{failure}\n{state}") from None


@story("installed as in the manual, the name server answers through its load balancer over UDP and TCP", stop=True)
def _(world: World) -> None:
    world.node.add_volume("first")
    world.follow("Install", 2)
    world.wait("the reader has a token", lambda: "data" in world.get("secrets/fairway-token"))
    (world.work / "west.token").write_bytes(base64.b64decode(world.get("secrets/fairway-token")["data"]["token"]))
    shutil.copy(world.api.home / "ca.pem", world.work / "west-ca.pem")
    world.follow("Install", 3)
    world.config.write_text(EXAMPLE)
    world.follow("Install", 4)
    world.api.status("service", "fairway/ns1-fairway", SERVER)
    world.wait("both datacenters are answered", lambda: answers() == answers(tcp=True) == {EAST, WEST})
    world.ctl("status")


@story("a datacenter leaves the rotation with its last pod, and returns with a new one")
def _(world: World) -> None:
    world.shell("kubectl scale -n shop deployment/web --replicas=0")
    world.wait("only west is answered", lambda: answers() == {WEST})
    world.shell("kubectl scale -n shop deployment/web --replicas=1")
    world.wait("east has returned", lambda: answers() == {EAST, WEST})
    check(serves(EAST), "east serves clients")


@story("the pod cannot detect the failure of its own cluster's load balancer, and check-config warns of that")
def _(world: World) -> None:
    rule = f"PREROUTING --table raw --source {CLIENT} --destination {EAST} --jump DROP"
    world.shell(f"iptables --append {rule}")
    try:
        check(not serves(EAST), "clients fail in east")
        stays({EAST, WEST}, 10)
    finally:
        world.shell(f"iptables --delete {rule}")
    output = world.ctl("check-config - < fairway.yaml")
    check(re.search("warning: .*load balancer", output), output)


@story("a pod that is being replaced keeps answering, and the new version has its overrides")
def _(world: World) -> None:
    world.ctl("drain west --reason upgrade")
    command, = world.page.commands("Install a new version")
    old_pod = world.get("pods/ns1-fairway-0")["status"]["podIP"]

    def has_old_flows() -> bool:
        return bool(re.search(f" udp .* src={old_pod} dst={CLIENT} ", pathlib.Path("/proc/net/nf_conntrack").read_text()))
    world.shell(command.removesuffix(" --wait"))
    world.wait("the pod is terminating", lambda: "deletionTimestamp" in world.get("pods/ns1-fairway-0")["metadata"])
    stays({EAST}, 10)
    check(has_old_flows(), "the kernel tracks the queries to the old pod")
    world.shell(command)
    equal(world.get("pods/ns1-fairway-0")["spec"]["containers"][0]["image"], f"{IMAGE}:VERSION", "the image")
    # kube-proxy deletes these flows after it has changed its rules. Until then, a query that reuses a port goes to the old pod.
    world.wait("no flow leads to the old pod", lambda: not has_old_flows())
    world.wait("the new pod answers", answers)
    stays({EAST}, 3)
    world.ctl("undrain west")


@story("an icmp check needs the manual's sysctl, which also works beside port 53; a verified change is loaded without a restart")
def _(world: World) -> None:
    world.config.write_text(EXTENDED)
    output = world.ctl("check-config --verify - < fairway.yaml")
    check("ping_group_range" in output, output)
    world.config.write_text(EXAMPLE.replace(":5353", ":53"))
    (world.work / "icmp.yaml").write_text(Page(PAGE, "yaml").blocks["ICMP checks", 0])
    world.shell(f"helm upgrade ns1 {CHART} -n fairway --reuse-values --values icmp.yaml --set-file config=fairway.yaml --wait")
    before = world.get("pods/ns1-fairway-0")["status"]["containerStatuses"][0]["containerID"]
    world.config.write_text(EXTENDED.replace(":5353", ":53"))
    world.follow("Change the configuration")
    world.wait("the new service is answered", lambda: answers(ADDED) == {CLIENT})
    world.wait("its check passes", lambda: all(member["verdict"] == "ready" for member in json.loads(world.ctl("status --json"))["members"]), 20)
    equal(world.get("pods/ns1-fairway-0")["status"]["containerStatuses"][0]["containerID"], before, "the container")


@story("a pod in a crash loop does not block the drain of its node, as it would with the default eviction policy")
def _(world: World) -> None:
    world.node.add_volume("second")
    world.config.write_text(EXAMPLE.replace("weighted", "misspelled"))
    world.shell(f"helm install ns2 {CHART} -n fairway --set-file config=fairway.yaml --set image.repository={IMAGE}")
    world.api.pod("fairway", "ns2-fairway-0")
    world.wait("the pod is in a crash loop", lambda: "CrashLoopBackOff" in str(world.get("pods/ns2-fairway-0")["status"]))
    drain = f"kubectl drain {ADDRESS} --pod-selector=app.kubernetes.io/instance=ns2 --delete-emptydir-data --dry-run=server --timeout=10s"
    world.shell(drain)
    world.api.kubectl("patch", "poddisruptionbudget/ns2-fairway", "--namespace=fairway", "--type=merge", '--patch={"spec": {"unhealthyPodEvictionPolicy": null}}')
    output = world.shell(drain, succeeds=False)
    check("disruption budget" in output, output)


if confinement.is_confined():
    confinement.protect_machine()
else:
    with contextlib.suppress(Skip):  # World reports it
        requirements()
        sys.exit(confinement.run_confined())
tell(World)
