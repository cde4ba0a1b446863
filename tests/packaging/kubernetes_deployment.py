#!/usr/bin/env python3
"""The deployment `kubernetes`, installed unchanged into three real API servers, loses each Kubernetes cluster in turn. Needs root.

Each machine of the deployment is a network namespace, and the test is `admin`. Real controllers create the tokens and the pods. No kubelet
runs: lab/pod.py runs the pods, and NAT rules that are made from the Services stand in for kube-proxy and the load balancers.
"""

from __future__ import annotations

import json
import os
import pathlib
import shlex
import subprocess
import sys
import typing

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from lab import Fairwayd, Lab, Silence, ask, check, equal, needs_namespaces, needs_root, story, tell, wait_until  # noqa: E402
from lab.conda import installed  # noqa: E402
from lab.fairwayd import program  # noqa: E402
from lab.kubernetes import PACKAGE, ApiServer  # noqa: E402
from lab.manual import Page  # noqa: E402
from lab.network import Network, disconnect, inside  # noqa: E402
from lab.pki import issue  # noqa: E402
from lab.pod import Pod  # noqa: E402
from lab.web import WebServer  # noqa: E402
from lab.world import ROOT, run  # noqa: E402

FOLDER = ROOT / "packaging/deployments/kubernetes"
MACHINES = {words[0]: words[1:] for line in (FOLDER / "machines").read_text().splitlines() if (words := line.partition("#")[0].split())}
ZONE, SHOP = "gtm.example.com", "shop.gtm.example.com"
OWN_API, OWN_API_ADDRESS = "kubernetes.default.svc.cluster.local", "10.96.0.1"
RELEASES = "sh -e steps/04-releases.sh"
REFERENCES = ("203.0.113.9", "203.0.113.8")
# The name server of the parent zone, at the addresses of the references.
PARENT = f"""
dns: {{listen: ["{REFERENCES[0]}:53", "{REFERENCES[1]}:53"], threads: 1}}
http: {{listen: "$http"}}
control: {{socket: "$socket"}}
state: {{directory: "$state"}}
zones: {{example.com: {{file: "$zone"}}}}
"""
PARENT_ZONE = f"$TTL 60\n@ SOA ns hostmaster 1 60 60 600 60\n@ NS ns\nns A {REFERENCES[0]}\n" + (FOLDER / "parent.zone").read_text()


class Site:
    """A Kubernetes cluster with its name server, and with the application if it has one."""

    def __init__(self, lab: Lab, number: int) -> None:
        self.lab, self.node, self.api_machine = lab, f"ns{number}", f"api{number}"
        self.name, self.address = MACHINES[self.node][:2]
        self.machines = [name for name, words in MACHINES.items() if words[0] == self.name]
        self.pod_id = ""
        self.application = MACHINES.get(f"app{number}", ["", ""])[1]
        with inside(self.api_machine):
            self.api = ApiServer(lab, self.name, 10 * number)
            self.api.address, self.api.port = MACHINES[self.api_machine][1], 6443
            self.api.kubeconfig = self.api.write_kubeconfig("admin.kubeconfig", token=self.api.admin)
            issue(self.api.home, "server", f"subjectAltName=IP:{self.api.address},DNS:{OWN_API}")
            self.api.start(wait=False)
        if self.application:
            with inside(f"app{number}"):
                self.web = WebServer(self.application, 80)

    def finish_start(self) -> None:
        self.api.wait_ready()
        with inside(self.api_machine):
            self.controllers = self.api.start_controllers()

    def create_pod(self) -> None:
        self.pod = Pod(self.lab, self.api, self.api.pod("fairway", f"{self.node}-fairway-0"), f"{OWN_API_ADDRESS} {OWN_API}\n", self.address)
        services = [item["spec"] for item in self.api.ask("GET", "api/v1/namespaces/fairway/services", None)["items"]]
        balancers = [spec for spec in services if spec["type"] == "LoadBalancer" and spec["selector"].items() <= self.pod.metadata["labels"].items()]
        equal(sorted(spec["loadBalancerIP"] for spec in balancers), sorted(MACHINES[self.node][1:]), "the addresses of the load balancers")
        rules = "".join(f"ip daddr {spec['loadBalancerIP']} {port['protocol'].lower()} dport {port['port']} "
                        f"dnat to {spec['loadBalancerIP']}:{self.pod.port(port['targetPort'])}\n" for spec in balancers for port in spec["ports"])
        with inside(self.node):
            run("ip", "route", "replace", "default", "via", MACHINES["admin"][1], "dev", "uplink", "onlink", "src", MACHINES[self.node][2])
            run("nft", "-f", "-", text=f"""table ip services {{
                chain balancers {{\ntype nat hook prerouting priority -100\n{rules}}}
                chain own {{\ntype nat hook output priority -100
                    ip daddr {OWN_API_ADDRESS} tcp dport 443 dnat to {self.api.address}:{self.api.port}\n}}\n}}\n""")

    def start_pod(self) -> None:
        with inside(self.node):
            self.pod.start()

    def stored(self, kind: str) -> list[typing.Any]:
        return list(self.api.ask("GET", f"api/v1/namespaces/fairway/{kind}", None)["items"])

    def act_as_kubelet(self) -> None:
        """Replaces the pod if the controller has created another one whose Secrets exist, and reports when it is ready."""
        for pod in self.stored("pods"):
            if pod["metadata"]["uid"] == self.pod_id:
                continue
            if self.pod_id and self.pod.process.alive():
                self.pod.process.stop()
            needed = {volume["secret"]["secretName"] for volume in pod["spec"]["volumes"] if "secret" in volume}
            if not needed <= {secret["metadata"]["name"] for secret in self.stored("secrets")}:
                continue
            if self.pod_id:
                self.pod.replace(pod)
            else:
                self.create_pod()
            self.pod_id = pod["metadata"]["uid"]
            self.start_pod()
            self.pod.wait_ready()
            pod["status"].update(phase="Running", conditions=[{"type": "Ready", "status": "True"}])
            self.api.ask("PUT", f"api/v1/namespaces/fairway/pods/{pod['metadata']['name']}/status", pod)

    def revisions(self) -> int:
        return sum(secret["type"] == "helm.sh/release.v1" for secret in self.stored("secrets"))

    def answers(self) -> set[str]:
        """What 30 queries get. With equal weights, they miss one of two datacenters once in 500 million times."""
        try:
            replies = [ask((self.address, 53), SHOP, tcp=n == 0) for n in range(30)]
        except Silence:
            return {"no response"}
        return {answer for reply in replies for answer in reply.addresses or [reply.rcode]}

    def ctl(self, *arguments: str) -> str:
        result = self.pod.execute("fairwayctl", *arguments)
        check(result.returncode == 0, str(result))
        return result.stdout

    def is_in_cluster(self) -> bool:
        table = self.ctl("cluster")
        return table.count(" connected ") == 2 and table.count(" same") == 3


class World:
    def __init__(self, lab: Lab) -> None:
        needs_root()
        needs_namespaces()
        helm = installed("kubernetes-helm=4.2", "helm")
        installed(PACKAGE, "kube-apiserver")
        self.lab, self.page, self.network = lab, Page("kubernetes-deployment.md"), Network(MACHINES["admin"][1])
        for name, (_, *addresses) in MACHINES.items():
            if name != "admin":
                self.network.add(name, *addresses)
        self.network.add("parent", *REFERENCES)
        self.sites = [Site(lab, number) for number in (1, 2, 3)]
        self.parent_zone = lab.directory / "parent.zone"
        self.parent_zone.write_text(PARENT_ZONE)
        with inside("parent"):
            self.parent = Fairwayd(lab, PARENT, name="parent", zone=self.parent_zone).start()
        for site in self.sites:
            site.finish_start()
            if site.application:
                site.api.has("ingress", "shop/web", site.application)
        self.applications = {site.application for site in self.sites if site.application}
        self.work = lab.directory / "admin"
        (self.work / "bin").mkdir(parents=True)
        (self.work / "packaging").symlink_to(ROOT / "packaging")
        (self.work / "kubeconfig").write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "users": [{"name": "admin", "user": {"token": ApiServer.admin}}],
            "clusters": [{"name": s.name, "cluster": {"server": s.api.url, "certificate-authority": str(s.api.home / "ca.pem")}} for s in self.sites],
            "contexts": [{"name": s.name, "context": {"cluster": s.name, "user": "admin"}} for s in self.sites]}))
        # There is no resolver that could find the parent zone.
        (self.work / "bin/fairwayctl").write_text(f'#!/bin/sh\nexec {program("fairwayctl")} "$@" --parent {REFERENCES[0]}\n')
        (self.work / "bin/fairwayctl").chmod(0o755)
        self.environment = {"PATH": f"{self.work}/bin:{helm}:{os.environ['PATH']}", "KUBECONFIG": str(self.work / "kubeconfig"), "HOME": str(self.work)}

    def shell(self, *lines: str) -> str:
        result = subprocess.run(["sh", "-ec", "\n".join(lines)], cwd=self.work, env=self.environment, capture_output=True, text=True, timeout=600)
        check(result.returncode == 0 and "PodSecurity" not in result.stderr, f"{lines}: status {result.returncode}\n{result.stdout}{result.stderr}")
        return result.stdout

    def step(self, command: str, status: int = 0) -> str:
        """Runs a command in the deployment's folder, while the clusters start the pods that it waits for."""
        log = self.work / "step.log"
        with log.open("w") as output:
            process = subprocess.Popen(shlex.split(command), cwd=self.work / "fairway-kubernetes", env=self.environment, stdout=output, stderr=output)

        def has_ended() -> bool:
            for site in self.sites:
                if site.api.process.alive():
                    site.act_as_kubelet()
            return process.poll() is not None
        wait_until(f"{command} ends", has_ended, 600, every=1)
        said = log.read_text()
        check(process.returncode == status and "PodSecurity" not in said, f"{command}: status {process.returncode}\n{said}")
        return said

    def upgraded_by(self, command: str, status: int, says: str = "") -> list[str]:
        running = [site for site in self.sites if site.api.process.alive()]
        before = [site.revisions() for site in running]
        said = self.step(command, status)
        check(says in said, said)
        return [site.node for site, revisions in zip(running, before) if site.revisions() > revisions]

    def wait_whole(self) -> None:
        for site in self.sites:
            site.pod.wait_ready()
        for site in self.sites:
            wait_until(f"{site.node} answers with both datacenters", lambda: site.answers() == self.applications, 120, every=1)
            wait_until(f"{site.node} is connected, and has the same configuration", site.is_in_cluster, 60, every=1)
            wait_until(f"{site.node} has no alarm", lambda: not json.loads(site.ctl("status", "--json"))["alarms"], 120, every=2)

    def wait_keys(self, count: int) -> None:
        for site in self.sites:
            wait_until(f"{site.node} serves {count} keys", lambda: len(ask((site.address, 53), ZONE, "DNSKEY", tcp=True).answers) == count, 30, every=0.5)


@story("installed by its steps, the three name servers form a cluster and answer from both Kubernetes clusters", stop=True)
def _(world: World) -> None:
    world.shell(*world.page.commands("Three name servers"))
    for step in sorted((FOLDER / "steps").iterdir()):
        world.step(f"sh -e steps/{step.name}")
    world.wait_whole()
    for site in world.sites:
        equal(site.pod.http_status("/", f"{site.node}-fairway-pods.fairway.svc"), 200, "the status page")
        result = site.pod.execute("fairwayctl", "check-config", "-", text=(FOLDER / "files/name-servers/common.yaml").read_text())
        check(result.returncode == 0 and "Nothing differs" in result.stdout and "warning" not in result.stderr, str(result))


@story("a misnamed Secret stops the upgrade at the first release, which the reverted files repair; arguments select releases", stop=True)
def _(world: World) -> None:
    world.shell("cd fairway-kubernetes", "sed -i 's/^secrets: ./&misnamed, /' files/ns?/values.yaml",
                "sed 's/^timeout=[^ ]*/timeout=10s/' steps/04-releases.sh > impatient.sh",
                "sed 's/ns1:east/ns1:eats/' steps/04-releases.sh > misspelled.sh")
    equal(world.upgraded_by(f"{RELEASES} ns2 ns4", 1, "no release ns4"), [], "upgraded with a wrong argument")
    equal(world.upgraded_by("sh -e misspelled.sh", 1, "eats"), [], "upgraded with a wrong context")
    for _ in range(2):
        equal(world.upgraded_by("sh -e impatient.sh", 1, "ns1 is not ready"), ["ns1"], "upgraded")
    equal([site.answers() for site in world.sites], [{"no response"}, world.applications, world.applications], "the answers")
    world.shell("sed -i 's/misnamed, //' fairway-kubernetes/files/ns?/values.yaml")
    equal(world.upgraded_by(f"{RELEASES} ns1", 0), ["ns1"], "upgraded with an argument")
    world.wait_whole()


def lose(world: World, lost: Site) -> None:
    survivors, remaining = [site for site in world.sites if site is not lost], world.applications - {lost.application}
    world.network.filter("loss", disconnect(lost.machines))
    for process in (lost.pod.process, lost.controllers, lost.api.process):
        process.kill()

    def has_failed_over() -> bool:
        answers = [site.answers() for site in survivors]
        check(all(remaining <= found <= world.applications for found in answers), f"the survivors answer {answers}")
        return all(found == remaining and "node_lost" in site.ctl("status", "--json") for site, found in zip(survivors, answers))
    wait_until(f"the others have noticed the loss of {lost.name}", has_failed_over, 60, every=1)

    equal(world.upgraded_by(RELEASES, 1, f"{RELEASES} {lost.node}\n"), [site.node for site in survivors], "upgraded during the outage")

    replaced = survivors[0]
    equal(replaced.pod.process.stop(), 0, "the end of a pod")
    replaced.start_pod()
    replaced.pod.wait_ready()
    equal([site.answers() for site in survivors], [remaining] * 2, "the answers after another pod was replaced")

    world.network.filter("loss", [])
    lost.start_pod()  # before its API server
    lost.pod.wait_ready()
    check(remaining <= lost.answers() <= world.applications, f"{lost.node} answers {lost.answers()} without its API server")
    with inside(lost.api_machine):
        lost.api.start(wait=False)
    lost.finish_start()
    world.wait_whole()


def loss_of(number: int) -> typing.Callable[[World], None]:
    return lambda world: lose(world, world.sites[number])


for index, location in enumerate(("east", "west", "north")):
    story(f"the loss of the Kubernetes cluster in {location} leaves no client without an answer, and it returns", stop=True)(loss_of(index))


@story("a key in a Secret is rolled as the manual says, and the running pods publish the new one")
def _(world: World) -> None:
    world.shell(*world.page.commands("Keys in Secrets"))
    world.shell("sed -i 's/^secrets: ./&zone, /' fairway-kubernetes/files/ns?/values.yaml")
    world.step(RELEASES)
    world.shell("cd fairway-kubernetes",
                "sed -i 's|^  gtm.example.com:$|&\\n    dnssec: {key: /etc/fairway-secrets/zone/zone.key}|' files/name-servers/common.yaml")
    for site, command in zip(world.sites, world.page.commands("Changing three name servers", 2), strict=True):
        world.shell("cd fairway-kubernetes", f"{shlex.join(site.pod.inside())} {command.partition(' -- ')[2]}")
    world.step(world.page.commands("Changing three name servers", 3)[0])
    for site in world.sites:
        site.pod.sync()
    world.wait_keys(1)
    keys = world.shell(f"fairwayctl key status {ZONE} --file zone.key", "rm zone.key")
    world.parent_zone.write_text(PARENT_ZONE + f"{ZONE}. DS {' '.join(keys.splitlines()[1].split()[-4:])}\n")
    world.parent.reload()
    for step in (1, 2, 3):
        world.shell(*world.page.commands("Rolling a key", step))
    for site in world.sites:
        site.pod.sync()
    world.wait_keys(2)


tell(World)
