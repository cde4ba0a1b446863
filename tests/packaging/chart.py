#!/usr/bin/env python3
"""The Helm chart, installed into a real API server by the commands of the manual. No kubelet runs: lab/pod.py starts fairwayd
with the files, modes and arguments that the API server has stored."""

from __future__ import annotations

import ctypes
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import time
import typing

import yaml

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from chaos.release import PREVIOUS  # noqa: E402
from lab import Failure, Process, Silence, ask, check, equal, needs_namespaces, story, tell, wait_until  # noqa: E402
from lab.conda import installed  # noqa: E402
from lab.kubernetes import PACKAGE, ApiServer  # noqa: E402
from lab.manual import Page  # noqa: E402
from lab.pki import issue  # noqa: E402
from lab.pod import Pod  # noqa: E402
from lab.web import WebServer  # noqa: E402
from lab.world import ROOT  # noqa: E402

CHART = "packaging/helm/fairway"
NAME = "ns1-fairway"  # of the objects of the manual's release
PAGE = "kubernetes-deployment.md"
EXAMPLE = (ROOT / "packaging/examples/kubernetes/fairway-in-cluster.yaml").read_text()
NAMES = ("kubernetes.default.svc.cluster.local", "api.west.example.com")  # one server stands for both clusters
SHOP = "shop.gtm.example.com"
LISTEN = 'http: {listen: "0.0.0.0:9553"}\n'
KINDS = [("", "services"), ("networking.k8s.io", "ingresses"), ("gateway.networking.k8s.io", "gateways"),
         ("gateway.networking.k8s.io", "httproutes"), ("gateway.networking.k8s.io", "listenersets"), ("route.openshift.io", "routes")]
CLONE_NEWNET = 0x40000000


def definition(kind: str) -> dict[str, object]:
    """The name of a kind of the Prometheus Operator, without its schema."""
    plural, schema = kind.lower() + "s", {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    return {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": f"{plural}.monitoring.coreos.com"},
            "spec": {"group": "monitoring.coreos.com", "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
                     "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}]}}


class World:
    def __init__(self, lab: typing.Any, helm: pathlib.Path) -> None:
        self.lab, self.page = lab, Page(PAGE)
        self.api = ApiServer(lab, "east", 10)
        self.api.port = 443
        self.api.kubeconfig = self.api.write_kubeconfig("admin.kubeconfig", token=self.api.admin)
        issue(self.api.home, "server", f"subjectAltName=IP:{self.api.address}," + ",".join(f"DNS:{name}" for name in NAMES))
        self.api.start().start_controllers()
        self.work = lab.directory / "work"
        self.work.mkdir()
        for folder in (CHART, "packaging/examples"):  # a link that leaves the chart's folder is broken in the copy
            shutil.copytree(ROOT / folder, self.work / folder, symlinks=True)
        self.environment = {"PATH": f"{helm}:{os.environ['PATH']}", "KUBECONFIG": str(self.api.kubeconfig), "HOME": str(self.work)}
        self.sites = [lab.address(21), lab.address(22)]
        self.servers = [WebServer(address, 80) for address in self.sites]
        self.api.has("ingress", "shop/web", self.sites[0])
        self.api.has("service", "shop/front", self.sites[1])
        self.api.apply(definition("ServiceMonitor"), definition("PrometheusRule"),
                       {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "reader", "namespace": "shop"}})
        self.api.kubectl("create", "clusterrole", "reader", "--verb=list,watch", "--resource=services,ingresses.networking.k8s.io")
        self.api.kubectl("create", "clusterrolebinding", "west", "--clusterrole=reader", "--serviceaccount=shop:reader")
        (self.work / "west.token").write_text(self.api.token("shop", "reader"))
        shutil.copy(self.api.home / "ca.pem", self.work / "west-ca.pem")
        (self.work / "fairway.yaml").write_text(EXAMPLE)

    def shell(self, command: str, succeeds: bool = True) -> str:
        result = subprocess.run(command, shell=True, cwd=self.work, env=self.environment, capture_output=True, text=True, timeout=300)
        check((result.returncode == 0) == succeeds, f"{command}: status {result.returncode}\n{result.stdout}{result.stderr}")
        return result.stdout + result.stderr

    def follow(self, section: str, step: int = 0) -> None:
        for command in self.page.commands(section, step):
            if command.startswith("kubectl exec"):  # needs a kubelet
                command = shlex.join(self.pod.inside()) + command.partition(" --")[2]
            said = self.shell(command)
            check("PodSecurity" not in said, said)

    def helm(self, command: str, values: dict[str, object], succeeds: bool = True) -> str:
        (self.work / "other.json").write_text(json.dumps(values))
        return self.shell(f"helm {command} {CHART} --namespace fairway --values other.json", succeeds)

    def get(self, kind: str, name: str) -> typing.Any:
        return json.loads(self.api.kubectl("get", kind, name, "--namespace=fairway", "--output=json"))

    def template(self, name: str = NAME) -> typing.Any:
        return self.get("statefulset", name)["spec"]["template"]

    def run(self, name: str) -> None:
        """Runs the release's pod until its probes pass."""
        self.account = name
        self.pod = Pod(self.lab, self.api, self.api.pod("fairway", f"{name}-0"), f"{self.api.address} {' '.join(NAMES)}\n")
        self.start()

    def start(self) -> None:
        self.pod.start()
        self.pod.wait_ready()

    def rendered(self, values: dict[str, object]) -> dict[tuple[str, str], typing.Any]:
        return {(o["kind"], o["metadata"]["name"]): o for o in yaml.safe_load_all(self.helm("template a", values)) if o}

    def answers(self, name: str, address: str) -> None:
        """At the target of each port of the Service."""
        def found(port: dict[str, str]) -> bool:
            try:
                return address in ask(("127.0.0.1", self.pod.port(port["targetPort"])), name, tcp=port["protocol"] == "TCP").addresses
            except Silence:
                return False
        ports = self.get("service", self.account)["spec"]["ports"]
        equal({(port["port"], port["protocol"]) for port in ports}, {(53, "UDP"), (53, "TCP")}, "ports")
        for port in ports:
            wait_until(f"{name} is {address} by {port['protocol']}", lambda: found(port), 20)

    def ctl(self, *arguments: str) -> str:
        result = self.pod.execute("fairwayctl", *arguments)
        check(result.returncode == 0, str(result))
        return result.stdout + result.stderr

    def may(self, account: str, verb: str, kind: tuple[str, str], namespace: str) -> bool:
        review = {"spec": {"user": f"system:serviceaccount:fairway:{account}",
                           "resourceAttributes": {"verb": verb, "group": kind[0], "resource": kind[1], "namespace": namespace}}}
        return bool(self.api.ask("POST", "apis/authorization.k8s.io/v1/subjectaccessreviews", review)["status"]["allowed"])


def in_own_network(lab: typing.Any) -> World:
    """The example listens on all addresses, and reaches its servers at ports 443 and 80."""
    needs_namespaces()
    helm = installed("kubernetes-helm=4.2", "helm")
    installed(PACKAGE, "kube-apiserver")
    if ctypes.CDLL(None).unshare(CLONE_NEWNET):
        raise Failure("cannot create a network namespace")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    return World(lab, helm)


@story("helm lint accepts the chart, which has the version of the programs")
def _(world: World) -> None:
    world.shell(f"helm lint --strict {CHART}")
    check((ROOT / "packaging/prometheus/fairway-rules.yml").samefile(ROOT / CHART / "fairway-rules.yml"), "the alert rules exist twice")
    version = yaml.safe_load((ROOT / CHART / "Chart.yaml").read_text())["appVersion"]
    check(f"version: '{version}'" in (ROOT / "meson.build").read_text(), f"appVersion {version} is not that of meson.build")


@story("installed as the manual says, the pod is admitted as restricted and answers from both clusters", stop=True)
def _(world: World) -> None:
    for step in (2, 3, 4):
        world.follow("Install", step)
    world.run(NAME)
    for address in world.sites:
        world.answers(SHOP, address)
    said = world.ctl("check-config", "/etc/fairway/fairway.yaml")
    check(said.count("warning") == 1 and "load balancer" in said, said)
    check("Read-only" in world.pod.execute("touch", "/etc/file").stderr, "the root is writable")
    equal(world.get("poddisruptionbudget", NAME)["spec"]["selector"], world.get("statefulset", NAME)["spec"]["selector"], "selector")


@story("the namespace would refuse a pod that is not restricted")
def _(world: World) -> None:
    said = world.helm("install loose", {"securityContext": {"allowPrivilegeEscalation": True}})
    check("PodSecurity" in said, said)


@story("a changed configuration is loaded by the running pod, and a drain outlives the pod")
def _(world: World) -> None:
    before = world.template()
    (world.work / "fairway.yaml").write_text(EXAMPLE.replace("192.0.2.53", "192.0.2.54"))
    world.follow("Change the configuration")
    equal(world.template(), before, "the pod's template")
    world.pod.sync()
    world.answers("ns1.gtm.example.com", "192.0.2.54")
    world.ctl("drain", "--service", SHOP, "--datacenter", "east", "--reason", "outlives-the-pod")
    equal(world.pod.process.stop(), 0, "its end")
    world.start()
    check("outlives-the-pod" in world.ctl("status", "--json"), "the drain is gone")


@story("the status page accepts the names of its Service and its pod, and no other")
def _(world: World) -> None:
    for host in (f"{NAME}-pods", f"{NAME}-pods.fairway:9553", f"{NAME}-pods.fairway.svc", f"{NAME}-0.{NAME}-pods.fairway.svc.cluster.local."):
        equal(world.pod.http_status("/", host), 200, host)
    equal(world.pod.http_status("/", f"{NAME}-pods.example.com"), 421, "a foreign name")


@story("a terminating pod answers until its hook has waited, within the grace period")
def _(world: World) -> None:
    command = world.pod.container["lifecycle"]["preStop"]["exec"]["command"]
    began, hook = time.monotonic(), Process(world.lab, "pre-stop", world.pod.inside(*command))

    def has_ended() -> bool:
        check(ask(("127.0.0.1", world.pod.port("dns-udp")), SHOP).addresses, "no answer")
        return not hook.alive()
    wait_until("the hook ends", has_ended, 40, every=0.5)
    equal(hook.stop(), 0, "the hook's status")
    check(30 <= time.monotonic() - began, "the hook has not waited")
    check(world.pod.spec["terminationGracePeriodSeconds"] >= int(command[1]) + 30, "fairwayd has no time left to stop")
    equal(world.pod.process.stop(), 0, "its end")


@story("a setting that needs a restart replaces the pod")
def _(world: World) -> None:
    before = world.template()
    (world.work / "fairway.yaml").write_text(EXAMPLE + "log: {format: json}\n")
    world.shell(world.page.commands("Change the configuration")[-1])
    check(world.template() != before, "the pod's template is the same")


@story("with the manual's values it runs at port 53 under an arbitrary user id, and the alert rules are the packaged ones")
def _(world: World) -> None:
    values: dict[str, object] = {"config": EXAMPLE.replace(":5353", ":53"), "secrets": ["west"]}
    for block in re.findall(r"not fairway.yaml -->\n```yaml\n(.*?)```", (ROOT / "docs" / PAGE).read_text(), re.S):
        values.update(yaml.safe_load(block))
    world.helm("install open", values)
    world.run("open-fairway")
    check(world.pod.user != 999, "the user is the image's")
    for address in world.sites:
        world.answers(SHOP, address)
    world.ctl("status")
    packaged = yaml.safe_load((ROOT / "packaging/prometheus/fairway-rules.yml").read_text())
    equal(world.get("prometheusrule", "open-fairway")["spec"]["groups"][:-1], packaged["groups"], "rules")
    equal(world.get("service", "open-fairway")["spec"]["ipFamilyPolicy"], "PreferDualStack", "a key of service.spec")
    monitor, service = world.get("servicemonitor", "open-fairway")["spec"], world.get("service", "open-fairway-pods")
    check(monitor["selector"]["matchLabels"].items() <= service["metadata"]["labels"].items(), "the monitor selects no Service")
    equal(monitor["endpoints"][0]["port"], service["spec"]["ports"][0]["name"], "the monitored port")


@story("the account may list and watch the kinds with addresses, in all namespaces or in the named ones, and nothing else")
def _(world: World) -> None:
    for kind in KINDS:
        for verb in ("list", "watch"):
            equal([world.may(account, verb, kind, space) for account in (NAME, "open-fairway") for space in ("", "shop")],
                  [True, True, False, True], f"{verb} {kind}")
        check(not world.may(NAME, "update", kind, "shop"), f"it may update {kind}")
    check(not world.may(NAME, "list", ("", "secrets"), "fairway"), "it may list secrets")


@story("remote control and the cluster link get a Service of their own, and files arrive unchanged")
def _(world: World) -> None:
    files = {"a.zone": '  {{ x }} "<&>" \\ \u00e9\r\n\n'}
    world.helm("install node", {"files": files, "config": LISTEN + """
control: {listen: ["127.0.0.1:1", "[::]:9554"]}
node: {name: ns1}
cluster: {nodes: {ns1: {url: "https://ns1.example.net:9555"}, ns2: {url: "https://ns2.example.net:9556"}}}
"""})
    equal({p["name"]: p["port"] for p in world.get("service", "node-fairway-control")["spec"]["ports"]}, {"cluster": 9555, "control": 9554}, "ports")
    equal(world.get("configmap", "node-fairway")["data"]["a.zone"], files["a.zone"], "the file")


@story("an alert fires for the pod that is missing, and not during a replacement or a maintenance")
def _(world: World) -> None:
    values: dict[str, object] = {"replicaCount": 2, "serviceMonitor": {"enabled": True}, "prometheusRule": {"enabled": True, "shared": False}}
    (world.work / "rules.yml").write_text(json.dumps(world.rendered(values)["PrometheusRule", "a-fairway"]["spec"]))
    up = 'up{{job="fairway", namespace="fairway", instance="a-fairway-{}"}}'.format
    firing = 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
    missing = {"labels": '{alertname="FairwayPodMissing", instance="a-fairway-1"}', "value": 1}
    fires = {"expr": firing, "eval_time": "9m", "exp_samples": [missing]}
    tests = [{"interval": "1m", "input_series": [{"series": up(0), "values": "1 1 stale _ 1x10"}, {"series": up(1), "values": "1x4 stale"}],
              "promql_expr_test": [{"expr": firing, "eval_time": "3m"}, {"expr": firing, "eval_time": "7m"}, fires]}]
    for exception in ("fairway:node_info:maintenance", "fairway:node_info:lost"):
        series = [{"series": up(0), "values": "1x10"}, {"series": up(1).replace("up", exception), "values": "1x4 stale"}]
        tests.append({"interval": "1m", "input_series": series, "promql_expr_test": [{"expr": firing, "eval_time": "4m"}, fires]})
    (world.work / "test.yml").write_text(json.dumps({"rule_files": ["rules.yml"], "tests": tests}))
    world.shell("promtool test rules test.yml")


@story("healthOnly selects the packaged rules about Fairway's own health")
def _(world: World) -> None:
    rule = world.rendered({"prometheusRule": {"enabled": True, "healthOnly": True}})["PrometheusRule", "a-fairway"]
    equal(rule["spec"], yaml.safe_load((ROOT / "packaging/prometheus/fairway-health-rules.yml").read_text()), "rules")


@story("the API server accepts a digest, another name, spread constraints and the spec of each Service")
def _(world: World) -> None:
    digest, ranges = "sha256:" + "0" * 64, ["10.0.0.0/8"]
    specs: dict[str, dict[str, object]] = {"": {"loadBalancerClass": "example.net/internal", "loadBalancerSourceRanges": ranges, "clusterIP": "10.96.0.53"},
                                           "-pods": {"ipFamilyPolicy": "PreferDualStack"}, "-control": {"type": "NodePort"}}
    world.helm("install more", {
        "config": LISTEN + 'control: {listen: "0.0.0.0:9554"}', "fullnameOverride": "dns", "image": {"tag": "1", "digest": digest}, "shutdownDelaySeconds": 0,
        "service": {"spec": specs[""]}, "podsService": {"spec": specs["-pods"]}, "controlService": {"spec": specs["-control"]},
        "topologySpreadConstraints": [{"maxSkew": 1, "topologyKey": "topology.kubernetes.io/zone", "whenUnsatisfiable": "ScheduleAnyway"}]})
    for suffix, spec in specs.items():
        stored = world.get("service", f"dns{suffix}")["spec"]
        equal({key: stored[key] for key in spec}, spec, f"dns{suffix}")
    pod = world.template("dns")["spec"]
    equal((pod["containers"][0]["image"], pod["containers"][0].get("lifecycle")), (f"fairway@{digest}", None), "the image and the hook")
    equal(pod["topologySpreadConstraints"][0]["labelSelector"], world.get("statefulset", "dns")["spec"]["selector"], "the constraint's pods")
    check("docker build" in world.shell("helm get notes more --namespace fairway"), "the notes do not say how to build the default image")


@story("an upgrade that would return to the default configuration is refused, also under another name, and the manual's keeps it")
def _(world: World) -> None:
    before = world.get("configmap", NAME)["data"]
    for release in ("ns1", "more"):
        said = world.helm(f"upgrade {release}", {"image": {"tag": "next"}}, succeeds=False)
        check("Add --reuse-values" in said, said)
    world.helm("upgrade loose", {"image": {"tag": "next"}})  # it has the default already
    command, = world.page.commands("Install a new version")
    said = world.shell(command.removesuffix(" --wait"))  # that needs a kubelet
    check(command.replace(CHART, "CHART") in said, f"the notes lack the command:\n{said}")
    equal(world.get("configmap", NAME)["data"], before, "the configuration")
    equal(world.template()["spec"]["containers"][0]["image"], "registry.example.com/fairway:VERSION", "the image")


@story("a release of the previous version is upgraded with its values")
def _(world: World) -> None:
    old = "old"
    (world.work / old).mkdir()
    world.shell(f"git -C {ROOT} archive {PREVIOUS} {CHART} packaging/prometheus | tar -x -C {old}")
    world.shell(f"helm install {old} {old}/{CHART} --namespace fairway --set prometheusRule.enabled=true,service.loadBalancerIP=192.0.2.53")
    world.shell(f"helm upgrade {old} {CHART} --namespace fairway --reuse-values")
    equal(world.get("service", f"{old}-fairway")["spec"]["loadBalancerIP"], "192.0.2.53", "the address")
    equal(world.template(f"{old}-fairway")["spec"]["terminationGracePeriodSeconds"], 60, "the grace period")
    check(world.get("prometheusrule", f"{old}-fairway")["spec"]["groups"], "the rules are gone")


@story("several pods may follow Sentinel or MongoDB, but no other primary")
def _(world: World) -> None:
    checks = ("checks: {db: {type: postgres}, cache: {type: redis}, guard: {type: redis, mode: sentinel}, docs: {type: mongodb}}\n"
              "templates: {follower: {policy: {type: active_passive, follow: primary}}}")
    for stateful, is_safe in (("guard", True), ("{type: mongodb}", True), ("{all: [guard, cache, {check: db, required: false}]}", True),
                              ("db", False), ("cache", False), ("{all: [docs, db]}", False), ("{at_least: 1, of: [{type: mysql}]}", False)):
        services = f"services: {{a: {{use: follower, stateful: {stateful}}}, b: {{policy: weighted, stateful: db}}}}"
        values: dict[str, object] = {"config": LISTEN + services, "files": {"checks.yaml": checks, "a.zone": "www A 192.0.2.1"}}
        world.helm("template one", values)
        said = world.helm("template two", values | {"replicaCount": 2}, succeeds=is_safe)
        check(is_safe or "`follow: primary` in a" in said, said)


@story("values that cannot work are refused with the remedy")
def _(world: World) -> None:
    world.helm("template two", {"replicaCount": 2, "config": EXAMPLE})
    for values, remedy in (({"config": "dns: {}"}, "Set http.listen"),
                           ({"config": LISTEN + 'dns: {listen: ["192.0.2.53:53"]}'}, "Set dns.listen"),
                           ({"config": LISTEN + "state: {directory: /tmp/state}"}, "Remove state.directory"),
                           ({"service": {"loadBalancerClass": "example.net/internal"}}, "loadBalancerClass"),
                           ({"service": {"spec": {"sourceRanges": []}}}, "sourceRanges"),
                           ({"replicas": 2}, "replicas"),
                           ({"image": {"digest": "latest"}}, "digest"),
                           ({"config": "dns: ["}, "not valid YAML"),
                           ({"config": {"dns": {}}}, "--set-file"),
                           ({"replicaCount": 2, "files": {"a.yaml": "teams: {a: {names: [a.example.com]}}"}}, "only one pod would receive a write"),
                           ({"replicaCount": 2, "files": {"a.yaml": "services: {a: {hooks: {}}}"}}, "each pod would run them")):
        said = world.helm("template bad", values, succeeds=False)
        check(remedy in said, said)


tell(in_own_network)
