"""Machines on which the commands of docs/cluster-operations.md run, with an etcd and the targets of their services."""

import json
import os
import pathlib
import shutil
import subprocess
from typing import Any

from cluster_procedures_watcher import Watcher
from world import ROOT, WWW, ZONE, Fairwayd, Lab, check, equal, wait_until
from lab.etcd import Etcd, EtcdMember
from lab.fairwayd import SANITIZERS, program
from lab.manual import Page
from lab.web import Request, WebServer

PLACES = {"ns1": "east", "ns2": "west", "ns3": "eu", "ns4": "cloud"}
BATCH = f"batch.{ZONE}"
ROLLOUT = "Rolling out a configuration"  # the section of changes.md
DATABASES = 13  # each fails over once, because a datacenter that returns a second time is held out for 10 minutes (L5)
# The shipped common.sh reads the node's sites.conf, and fails for a datacenter that this lacks. host[] is the site's directory.
HOOK = """#!/bin/bash
echo "$FAIRWAY_STEP $FAIRWAY_SERVICE $FAIRWAY_TOKEN" >> {log}
. {common}
((${{#others[@]}} == 0)) || fail "sites.conf has further standbys: ${{others[*]}}"
[[ $FAIRWAY_STEP != promote ]] || touch "${{host[$to]}}/${{FAIRWAY_SERVICE%%.*}}.promoted"
"""


class Target(WebServer):
    """Responds to every path with the state of a database. It is the primary of epoch 2 once the file `promoted` exists."""

    def __init__(self, address: str, port: int, promoted: pathlib.Path, role: str = "standby") -> None:
        self.promoted, self.role = promoted, role
        super().__init__(address, port, self.report)

    def report(self, request: Request) -> None:
        role, epoch = ("primary", 2) if self.promoted.exists() else (self.role, 1)
        request.reply(200, {"role": role, "epoch": epoch, "system": self.promoted.stem, "lag": 0})


class World:
    """`members`, `name_servers`, `renamed`, `paths` and `more_services` are the configuration that `edit` writes next."""

    def __init__(self, lab: Lab) -> None:
        self.lab, self.page = lab, Page("cluster-operations.md")
        rollout = {place: block for place, block in Page("changes.md").blocks.items() if place[0] == ROLLOUT}
        self.page.blocks |= rollout
        self.page.unused |= set(rollout)
        self.etcd = Etcd(lab, first=30).start()
        self.sites = {site: lab.address(number) for number, site in enumerate(("east", "west", "eu"), 1)}
        self.databases = [f"db{number}" for number in range(DATABASES)]
        self.ports = {name: lab.free_port(*self.sites.values()) for name in ("web", "batch", *self.databases)}
        self.targets: dict[tuple[str, str], Target] = {}
        for site in self.sites:
            (lab.directory / site).mkdir()
            for name in self.ports:
                self.start_target(name, site, "primary" if site == "east" else "standby")
        self.hook_log, self.hook = lab.directory / "hooks.log", lab.directory / "hook"
        self.hook_log.touch()
        self.hook.write_text(HOOK.format(log=self.hook_log, common=ROOT / "packaging/runbooks/postgresql/common.sh"))
        self.hook.chmod(0o755)
        self.urls = {name: f"{lab.address(10 + n)}:{lab.free_port(lab.address(10 + n))}" for n, name in enumerate(PLACES)}
        self.members: list[str] = []
        self.name_servers = ["ns1"]
        self.renamed: dict[str, str] = {}
        self.paths: dict[str, str] = {}
        self.more_services: dict[str, object] = {}
        self.machines = {name: Fairwayd(lab, "", name=f"fairwayd-{name}") for name in PLACES}
        self.watcher = Watcher({WWW: self.sites["west"], BATCH: self.sites["east"], **{f"{db}.{ZONE}": self.sites["east"] for db in self.databases}}, self.hook_log)
        self.unused_databases = list(self.databases)
        self.ca = lab.directory

    def start_target(self, name: str, site: str, role: str) -> None:
        self.targets[name, site] = Target(self.sites[site], self.ports[name], self.lab.directory / site / f"{name}.promoted", role)

    def name_of(self, site: str) -> str:
        return self.renamed.get(site, site)

    def edit(self, name: str, suffix: str = "") -> None:
        def endpoints(*sites: str) -> dict[str, object]:
            return {self.name_of(site): {"addresses": [self.sites[site]]} for site in sites}
        node = self.machines[name]
        checks: dict[str, dict[str, object]] = {
            check: {"type": "http", "port": port, "path": self.paths.get(check, "/"), "timeout": "5s", "hold_down": "1s", "rise": 1} for check, port in self.ports.items()}
        services: dict[str, object] = {
            WWW: {"policy": "weighted", "application": "web", "endpoints": endpoints(*self.sites)},
            BATCH: {"policy": {"type": "active_passive", "order": list(endpoints("east", "west"))}, "application": "batch", "endpoints": endpoints("east", "west")}}
        hook = {"exec": ["/usr/bin/env", f"FAIRWAY_POSTGRESQL={self.lab.directory}/sites.conf", str(self.hook)], "timeout": "30s"}
        for db in self.databases:
            checks[db]["facts"] = {"role": {"at": "/role"}, "epoch": "/epoch", "system": "/system", "lag": {"at": "/lag"}}
            checks[db]["max_lag"] = "30s"
            services[f"{db}.{ZONE}"] = {"policy": {"type": "active_passive", "follow": "primary"}, "application": "web", "stateful": db,
                                        "failover": {"mode": "automatic", "after": "0s"},
                                        "no_primary_hold": "2s", "hooks": {"fence": hook, "promote": hook}, "endpoints": endpoints("east", "west")}
        places = [*self.sites, *(["cloud"] if "ns4" in self.members else [])]
        config: dict[str, object] = {
            "dns": {"listen": [node.words["dns"]]}, "http": {"listen": node.words["http"]}, "control": {"socket": str(node.socket)}, "state": {"directory": str(node.state)},
            "zones": {ZONE: {"nameservers": {server: [self.urls[server].partition(":")[0]] for server in self.name_servers}}},
            "datacenters": {self.name_of(site): {"region": site} for site in places}, "checks": checks, "services": {**services, **self.more_services},
            "node": {"runbook": True}}
        if self.members:
            config["node"] = {"name": name}
            config["cluster"] = {
                "name": "prod", "tls": {"cert": "node.pem", "key": "node.key", "ca": "cluster-ca.pem"}, "listen": [self.urls[name]],
                "nodes": {member: {"datacenter": self.name_of(PLACES[member]), "url": f"https://{self.urls[member]}"} for member in self.members},
                "etcd": {"endpoints": [f"http://{member.address}:{member.port}" for member in self.etcd.members]}}
        pathlib.Path(f"{node.config}{suffix}").write_text(json.dumps(config, indent=1))

    def write_sites_conf(self, east: str, top: str = "") -> None:
        entries = [f"{key}[{name}]={self.lab.directory / site}" for name, site in ((east, "east"), ("west", "west")) for key in ("host", "data", "conninfo")]
        (self.lab.directory / "sites.conf").write_text("\n".join([top, *entries, ""]))

    def shell(self, command: str, directory: pathlib.Path, words: dict[str, str], **env: str) -> str:
        for word, ours in words.items():
            command = command.replace(word, ours)
        path = f"{program('fairwayctl').parent}:{os.environ['PATH']}"
        result = subprocess.run(["bash", "-o", "pipefail", "-c", command], cwd=directory, env={**os.environ, **SANITIZERS, "PATH": path, **env},
                                stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=180)
        equal(result.returncode, 0, f"{command}\n{result.stdout}{result.stderr}\nexit status")
        return result.stdout

    def create_ca(self, subject: str) -> None:
        self.ca = self.lab.directory / subject
        self.ca.mkdir()
        self.shell(self.page.commands("Creating certificates", 1)[0], self.ca, {"/CN=prod": f"/CN={subject}"})

    def issue(self, name: str) -> None:
        """Leaves the node's three files in its working directory."""
        for command in self.page.commands("Creating certificates", 2):
            self.shell(command, self.ca, {"ns1": name})
        for file in ("node.pem", "node.key", "cluster-ca.pem"):
            shutil.copy(self.ca / file, self.working_directory(name))

    def working_directory(self, name: str) -> pathlib.Path:
        directory = self.lab.directory / f"root-{name}"
        directory.mkdir(exist_ok=True)
        return directory

    def run(self, name: str, section: str, step: int) -> str:
        """Runs a step on a node, in place of systemd where it calls systemctl."""
        node, output = self.machines[name], ""
        for command in self.page.commands(section, step):
            if command == "systemctl restart fairwayd":
                self.watcher.add(node)
                node.start()
            elif command == "systemctl disable --now fairwayd":
                self.watcher.remove(node)
                equal(node.stop(), 0, "exit status")
            else:
                check("systemctl" not in command, f"the test does not know: {command}")
                words = {"/etc/fairway": str(node.home), "-g fairway": f"-g {os.getegid()}"}
                output += self.shell(command, self.working_directory(name), words, FAIRWAY_SOCKET=str(node.socket))
                if command == "fairwayctl upgrade":
                    node.adopt().wait()
        return output

    def run_on_etcd(self, member: EtcdMember, step: int) -> str:
        words = {"--name ns1": "--name " + member.name, "peer-urls https://10.1.0.9": f"peer-urls http://{member.address}",
                 "/var/lib/etcd/default": str(member.home), "etcd:etcd": f"{os.geteuid()}:{os.getegid()}", ":2379": f":{self.etcd.port}", ":2380": f":{self.etcd.peer_port}"}
        for number, each in enumerate(self.etcd.members, 1):
            words |= {f"ns{number}=": f"{each.name}=", f"https://10.{number}.0.9": f"http://{each.address}"}
        output = ""
        for command in self.page.commands("Restoring etcd", step):
            if command == "systemctl stop etcd":
                member.process.stop(within=20)
            elif command == "systemctl start --no-block etcd":
                member.start()
            else:
                check("systemctl" not in command, f"the test does not know: {command}")
                output += self.shell(command, self.lab.directory, words, ETCDCTL_DIAL_TIMEOUT="20s", ETCDCTL_COMMAND_TIMEOUT="20s")
        return output

    def replace_etcd_member(self, section: str, step: int) -> None:
        """The third one, which has lost its disk. This etcd has neither TLS nor a login."""
        first, _, lost = self.etcd.members
        lost.process.stop(within=20)
        shutil.rmtree(lost.home)
        words = {"https://10.1.0.9:2379": first.url, " ETCDCTL_CACERT=/etc/etcd/etcd-ca.pem": "", " ETCDCTL_USER=root:ETCD_ROOT_PASSWORD": "",
                 "add ns3": f"add {lost.name}", "https://10.3.0.9:2380": lost.peer_url, "//10.3.0.9:2380": lost.peer_url}
        export, *changes = (command for command in self.page.commands(section, step) if command.startswith(("export ", "etcdctl ")))
        for command in changes:
            self.shell(f"{export}\n{command}", self.lab.directory, words, ETCDCTL_COMMAND_TIMEOUT="20s")
        self.etcd.options += ["--initial-cluster-state", "existing"]
        lost.start()
        del self.etcd.options[-2:]

    def cluster(self, name: str) -> dict[str, Any]:
        return self.machines[name].status()["cluster"]

    def wait_for_nodes(self, name: str, **fields: object) -> None:
        wait_until(f"{name} reports {fields} of {self.members}",
                   lambda: [node["name"] for node in self.cluster(name)["nodes"] if fields.items() <= node.items()] == self.members, 30, every=0.3)

    def verify(self) -> None:
        """The page's definition of a complete cluster."""
        for name in self.members:
            self.wait_for_nodes(name, heard=True, stopped=False, etcd="ok", configuration="same")
            wait_until(f"{name} names a node for all hooks", lambda: all(entry["node"] for entry in self.cluster(name)["hooks"]), 30, every=0.3)
            equal(len(self.cluster(name)["nodes"]), len(self.members), f"the nodes that {name} lists")
            output = " ".join(self.run(name, "Verifying the cluster", 1).split())
            for reason in ("power work", "new disks", "month end"):
                check(reason in output, f"{name} lacks the override '{reason}':\n{output}")

    def fail_over(self) -> None:
        """Stops the primary of an unused database, expects an automatic failover, and starts it again as a standby."""
        db = self.unused_databases.pop(0)
        service, nodes = f"{db}.{ZONE}", [self.machines[name] for name in self.members]
        wait_until(f"{service} is ready for a failover", lambda: all(node.service(service)["automatic_failover"]["ready"] for node in nodes), 30, every=0.3)
        self.targets[db, "east"].stop()
        for node in nodes:
            wait_until(f"{node.name} answers west for {service}", lambda: node.addresses(service) == [self.sites["west"]], 30, every=0.1)
            wait_until(f"{node.name} knows the end of the switch", lambda: (node.service(service)["last_switch"] or {}).get("done"), 30, every=0.2)
        self.watcher.expected[service] = self.sites["west"]
        self.start_target(db, "east", "standby")
        runs = [line.split() for line in self.hook_log.read_text().splitlines()]
        equal([step for step, name, _ in runs if name.rstrip(".") == service], ["fence", "promote"], f"the hooks of {service}")
        tokens = [int(token) for _, _, token in runs]
        equal(tokens, sorted(set(tokens)), "FAIRWAY_TOKEN")
