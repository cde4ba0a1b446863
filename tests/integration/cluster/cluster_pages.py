#!/usr/bin/env python3
"""A cluster sends one page and one resolution for an incident: to a real Alertmanager, and through a real Prometheus, with the shipped files."""

import json
import time
from typing import Any

from cluster_world import Cluster
from world import WWW, Lab, check, equal, story, tell, wait_until
from lab.alertmanager import SHIPPED, Alertmanager, Pager, Prometheus

ROUTES = ("direct", "prometheus")
QUIET = 12  # longer than group_interval, after which Alertmanager would have sent another message
SERVICE = f"""
  {WWW}: {{policy: {{type: active_passive, order: [east, west]}}, application: web, endpoints: {{east: {{addresses: [$east]}}, west: {{addresses: [$west]}}}}}}
alerts: {{alertmanager: ["http://$alertmanager"]}}
"""


class World:
    def __init__(self, lab: Lab) -> None:
        self.pagers = {route: Pager() for route in ROUTES}
        shipped = (SHIPPED / "alertmanager.yml").read_text()
        alertmanagers = {route: Alertmanager(lab, route, shipped.replace("http://127.0.0.1:9099/", pager.url)) for route, pager in self.pagers.items()}
        self.cluster = Cluster(lab, SERVICE, alertmanager=alertmanagers["direct"].address)
        self.nodes = self.cluster.nodes
        first, *others = (node.http for node in self.nodes.values())
        Prometheus(lab, first, alertmanagers["prometheus"], "2s", others)

    def messages(self, route: str) -> list[Any]:
        """Without FairwayUnreachable, and the warnings of a busy test machine."""
        return [message for message in self.pagers[route].messages if message["groupLabels"].get("page") not in (None, "node-own_fault")]

    def expect(self, *statuses: str) -> None:
        wait_until(f"both routes have sent {statuses}", lambda: all(len(self.messages(route)) >= len(statuses) for route in ROUTES), 90, every=0.2)
        time.sleep(QUIET)
        for route in ROUTES:
            received = [(message["status"], [(alert["labels"], alert["status"]) for alert in message["alerts"]]) for message in self.messages(route)]
            check([(status, len(alerts)) for status, alerts in received] == [(status, 1) for status in statuses], f"the route {route} sent {received}")


@story("the loss of a site with its node is one page, with the name of the cluster and one id", stop=True)
def _(world: World) -> None:
    world.nodes["ns1"].kill()
    world.cluster.web["east"].kill()
    world.expect("firing")
    labels = world.messages("direct")[0]["alerts"][0]["labels"]
    equal((labels["instance"], labels["incident"]), ("prod", "datacenter-east"), "the labels of the page")
    equal(world.messages("prometheus")[0]["groupLabels"], {"page": "site-east", "incident_uid": labels["incident_uid"]}, "the group of the page")
    for name in ("ns2", "ns3"):
        equal({incident["uid"] for incident in world.nodes[name].status()["incidents"]}, {labels["incident_uid"]}, f"the ids on {name}")


@story("the node returns before its site, another one restarts, and the end is one resolution", stop=True)
def _(world: World) -> None:
    world.nodes["ns1"].start()
    world.cluster.wait_whole()
    world.nodes["ns2"].stop()
    wait_until("the clean stop is counted", lambda: world.nodes["ns3"].metric("fairway_nodes_stopped") == 1, 10)
    equal(world.nodes["ns3"].metric("fairway_node_heard", node="ns1"), 1, "the metric of a connected node")
    world.nodes["ns2"].start()
    time.sleep(20)  # a node that has started pages by itself only after 15 s
    world.cluster.web["east"].start()
    world.expect("firing", "resolved")
    summary = world.messages("direct")[-1]["alerts"][0]["annotations"]["summary"]
    check(summary.startswith("This is over."), summary)


@story("the nodes report the same, and the one that was away says that its report is incomplete")
def _(world: World) -> None:
    uid = world.messages("direct")[0]["alerts"][0]["labels"]["incident_uid"]
    reports = {name: json.loads(node.ctl("--json", "report", uid)) for name, node in world.nodes.items()}
    equal(len({(report["incident"]["since"], report["until"]) for report in reports.values()}), 1, "the times of the incident")
    equal(reports["ns2"]["services"], reports["ns3"]["services"], "the downtime on the nodes that saw the failover")
    equal([service["name"] for service in reports["ns3"]["services"]], [WWW], "the services")
    equal(reports["ns3"]["notes"], [], "the notes of the node that ran throughout")
    check(any("incomplete" in note for note in reports["ns1"]["notes"]), f"the notes of ns1: {reports['ns1']['notes']}")


@story("all nodes report the same outage of a drill, although only the first to decide has seen it")
def _(world: World) -> None:
    world.nodes["ns3"].ctl("failback", WWW)
    wait_until("all nodes answer with east", lambda: all(node.addresses(WWW) == [world.cluster.sites["east"]] for node in world.nodes.values()), 20)
    world.nodes["ns1"].ctl("drill", "lose", "east", "--for", "15s", "--reason", "test")
    time.sleep(17)
    first, *others = (json.loads(node.ctl("--json", "report", "last-drill"))["services"] for node in world.nodes.values())
    equal([service["name"] for service in first], [WWW], "the services")
    equal(others, [first, first], "the services on the other nodes")


tell(World)
