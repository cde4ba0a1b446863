#!/usr/bin/env python3
"""The stage of the quick start with --cluster: ns1 in east, ns2 in west, a witness in a third place, an etcd, and three web sites.

packaging/quickstart calls it. Everything lives in one temporary directory that is gone afterwards, like every process.
"""

import sys
import time
from collections.abc import Callable
from functools import partial

from demo_commands import serve, write_environment
from stage import WWW, main, say
from lab import Failure, Fairwayd, Lab, Nginx, check, equal, wait_until
from lab.fairwayd import program
from lab.etcd import Etcd
from lab.pki import authority, certificate

PLACES = {"ns1": ("east", "127.0.1"), "ns2": ("west", "127.0.2"), "eye": ("cloud", "127.0.3")}  # .1 is the site, .53 the name server
DNS, HTTP, CLUSTER, WEB = 5300, 9553, 9555, 8080
STATUS_PAGE = f"Status page: http://127.0.2.53:{HTTP}/ (ns2; that of ns1 is at 127.0.1.53)"  # ns2 survives the loss of east
CONFIG = """
# The same on all nodes, except for node.name and for what stands in a directory of the demonstration.
node: {name: $me}
cluster:
  name: demo
  tls: {cert: "$pki/$me.pem", key: "$pki/$me.key", ca: "$pki/ca.pem"}
  listen: ["$host:9555"]
  etcd: {endpoints: [$etcd]}
  nodes:
    ns1: {datacenter: east, url: "https://127.0.1.53:9555"}
    ns2: {datacenter: west, url: "https://127.0.2.53:9555"}
    eye: {datacenter: cloud, url: "https://127.0.3.53:9555", role: witness}

dns: {listen: ["$dns"]}
http: {listen: "$http"}
control: {socket: "$socket"}
state: {directory: "$state"}
zones: {gtm.example.com: {nameservers: {ns1: [127.0.1.53], ns2: [127.0.2.53]}}}
datacenters: {east: {region: us-east}, west: {region: us-west}, cloud: {region: eu}}
checks: {web: {type: http, port: 8080, path: /healthz, hold_down: 5s}}
services:
  www.gtm.example.com:
    policy: weighted
    application: web
    endpoints: {east: {addresses: [127.0.1.1]}, west: {addresses: [127.0.2.1]}, cloud: {addresses: [127.0.3.1]}}
"""


class Cluster:
    def __init__(self, lab: Lab) -> None:
        self.lab, self.nodes, self.sites = lab, {}, {}
        pki = lab.directory / "pki"
        pki.mkdir()
        authority(pki)
        self.etcd = Etcd(lab, first=30).start()
        members = ", ".join(f'"http://{m.address}:{m.port}"' for m in self.etcd.members)
        for name, (datacenter, network) in PLACES.items():
            certificate(pki, name)
            host = f"{network}.53"
            node = Fairwayd(lab, CONFIG, name=f"fairwayd-{name}", me=name, pki=pki, host=host, etcd=members,
                            dns=f"{host}:{DNS}", http=f"{host}:{HTTP}")
            node.dns, node.http = (host, DNS), (host, HTTP)
            self.nodes[name] = node
            self.sites[datacenter] = Nginx(lab, datacenter, f"{network}.1", WEB)

    def start(self) -> "Cluster":
        """Starts what does not run, and waits until the cluster is whole."""
        for datacenter, site in self.sites.items():
            if not site.process or not site.process.alive():
                say(f"Starting the web server in {datacenter}.")
                site.start()
        for name, node in self.nodes.items():
            if not node.process or not node.process.alive():
                say(f"Starting the name server {name}.")
                node.start(wait=False)
        for node in self.nodes.values():
            node.wait_ready()
        wait_until("all name servers are connected", lambda: all(map(self.hears_all, self.nodes)), 20)
        wait_until("all datacenters are in rotation", partial(self.return_repaired_sites, set()), 20)
        say("All name servers are connected, and all datacenters are in rotation.")
        return self

    def return_repaired_sites(self, forced: set[str]) -> bool:
        """Ends the wait of the sites that are damped for recovering twice, as an operator would. Returns whether all are in rotation."""
        endpoints = [(node, e) for node in self.nodes.values() for e in node.service(WWW)["endpoints"]]
        for node, endpoint in endpoints:
            if endpoint["suppressed"] and (site := endpoint["datacenter"]) not in forced:
                say(f"{site} has recovered twice, and would have to pass for some minutes. Ending that wait with `force up`.")
                node.ctl("force", "up", site, "--for", "2s", "--reason", "repaired")
                forced.add(site)
        return all(e["in_plan"] for _, e in endpoints)

    def kill(self, datacenter: str) -> None:
        """Kills its web server and its name server."""
        self.sites[datacenter].kill()
        for name, (place, _) in PLACES.items():
            if place == datacenter and self.nodes[name].process.alive():
                self.nodes[name].kill()

    def hears_all(self, name: str) -> bool:
        return all(node["heard"] for node in self.nodes[name].status()["cluster"]["nodes"])

    def until_answered(self, what: str, sites: set[str], within: float) -> None:
        """Waits until all name servers that run send users to these sites, and to no other."""
        def answered(node: Fairwayd) -> set[str]:
            return {e["datacenter"] for e in node.service(WWW)["endpoints"] if e["in_plan"]}
        wait_until(what, lambda: all(answered(node) == sites for node in self.nodes.values() if node.process.alive()), within)


def what_to_type(cluster: Cluster) -> str:
    sockets = {name: node.socket for name, node in cluster.nodes.items()}
    environment = write_environment(cluster.lab.directory, program("fairwayctl"), sockets["ns2"], **sockets)
    return f"""
{STATUS_PAGE}

In another terminal:

  setup      . {environment}    # provides demo, and fairwayctl for each node: ns1, ns2 and eye
  inspect    ns1 status --votes              # the nodes and their votes
  query      dig @127.0.2.53 -p {DNS} +short {WWW}    # ns2; ns1 is 127.0.1.53, and the witness eye serves no queries
  drain      ns1 drain west --reason test
             ns2 status                      # the drain is in force there, too
             ns2 undrain west                # and can be ended there
  failure    demo kill web west              # only the web server
  outage     demo kill east                  # the web server, and ns1
             ns2 status --votes
  recovery   demo recover                    # restarts what is down

The logs and each node's fairway.yaml are in {cluster.lab.directory}. Ctrl-C stops everything and removes that directory.
"""


def play(cluster: Cluster) -> None:
    """The tour: each step is asserted."""
    ns1, ns2 = cluster.nodes["ns1"], cluster.nodes["ns2"]
    with ns2.watch(WWW) as watch:
        say("Draining west on ns1.")
        ns1.ctl("drain", "--datacenter", "west", "--reason", "tour")
        cluster.until_answered("the drain holds on all", {"east", "cloud"}, within=5)
        say("  The drain is in force on all nodes. Ending it on ns2.")
        ns2.ctl("undrain", "--datacenter", "west")
        cluster.until_answered("the drain has ended on all", set(cluster.sites), within=5)
        say("  The drain has ended on all nodes. Simulating the loss of east, including ns1.")
        began = time.monotonic()
        cluster.kill("east")
        cluster.until_answered("the others leave east", {"west", "cloud"}, within=10)
        say(f"  East is out of rotation after {time.monotonic() - began:.1f} s. Restarting it.")
        cluster.start()
        strange = [answer for answer in watch.answers() if not answer.startswith("127.0.")]
        check(not strange, f"ns2 answered {strange} on the way")
    say(f"ns2 sent {watch.count()} responses during the tour; none was empty or an error.")
    for name, node in cluster.nodes.items():
        equal(node.stop(), 0, f"exit status of {name} after SIGTERM")


def show(lab: Lab, tour: bool) -> None:
    cluster = Cluster(lab).start()
    if tour:
        say(STATUS_PAGE)
        return play(cluster)
    commands: dict[str, Callable[[], object]] = {f"kill {name}": partial(cluster.kill, name) for name in cluster.sites}
    commands |= {f"kill web {name}": site.kill for name, site in cluster.sites.items()} | {"recover": cluster.start}
    serve(cluster.lab.directory, commands, lambda: any(node.process.alive() for node in cluster.nodes.values()), what_to_type(cluster))
    raise Failure("all name servers have exited")


if __name__ == "__main__":
    ports = [(f"{network}.{host}", port) for _, network in PLACES.values()
             for host, port in ((1, WEB), (53, DNS), (53, HTTP), (53, CLUSTER))]
    sys.exit(main(show, ports))
