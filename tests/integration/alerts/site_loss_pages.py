#!/usr/bin/env python3
"""The loss of a site sends one page and one resolution, by Fairway's own posts and through Prometheus. Both use the shipped files unchanged.

    tests/integration/alerts/site_loss_pages.py [SERVICES]    20 by default
"""

import json
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from world import HEAD, ZONE, Fairwayd, Lab, check, equal, story, tell, wait_until
from lab.alertmanager import SHIPPED, Alertmanager, Pager, Prometheus
from lab.web import WebServer

COUNT = int(sys.argv[1]) if sys.argv[1:] else 20
TARGETS = min(COUNT, 50)  # of each site; services share them, and so their probes
NAMES = [f"s{number:03}.{ZONE}" for number in range(COUNT)]
ROUTES = ("direct", "prometheus")
QUIET = 12  # longer than group_interval, after which Alertmanager would have sent another message


class World:
    def __init__(self, lab: Lab) -> None:
        self.lab, self.port = lab, lab.free_port(lab.address(100))
        self.east, self.west = self.serve(100), self.serve(150)
        self.pagers = {route: Pager() for route in ROUTES}
        shipped = (SHIPPED / "alertmanager.yml").read_text()
        self.alertmanagers = {route: Alertmanager(lab, route, shipped.replace("http://127.0.0.1:9099/", pager.url)) for route, pager in self.pagers.items()}
        # The checks with the longer interval fail later.
        checks = {name: {"type": "tcp", "port": self.port, "interval": interval, "timeout": "5s", "rise": 2, "hold_down": "1s"}
                  for name, interval in (("web", "2s"), ("slow", "6s"))}
        services = {name: {"application": "web" if number % 10 else "slow", **({"policy": "active_passive", "failback": "auto"} if number % 3 else {"policy": "all"}),
                           "endpoints": {site: {"addresses": [lab.address(first + number % TARGETS)]} for site, first in (("east", 100), ("west", 150))}}
                    for number, name in enumerate(NAMES)}
        sections = {"checks": checks, "services": services, "alerts": {"alertmanager": [f"http://{self.alertmanagers['direct'].address}"]}}
        self.fairway = Fairwayd(lab, HEAD + "".join(f"{key}: {json.dumps(value)}\n" for key, value in sections.items())).start()
        Prometheus(lab, self.fairway.http, self.alertmanagers["prometheus"], "5s")
        wait_until("all endpoints are healthy", lambda: all(e["fit"] for s in self.fairway.status()["services"] for e in s["endpoints"]), 30, every=1)

    def serve(self, first: int) -> list[WebServer]:
        return [WebServer(self.lab.address(first + number), self.port) for number in range(TARGETS)]

    def wait_for(self, status: str, within: float) -> None:
        """Waits for such a message on both routes, and then for any further one."""
        begin, delays = time.monotonic(), {}

        def arrived() -> bool:
            for route, pager in self.pagers.items():
                if any(message["status"] == status for message in pager.messages):
                    delays.setdefault(route, round(time.monotonic() - begin))
            return len(delays) == len(ROUTES)
        wait_until(f"both routes have sent a message with the status {status}", arrived, within, every=0.2)
        print(f"  {COUNT} services, seconds until {status}: {delays}")
        time.sleep(QUIET)

    def expect(self, route: str, *statuses: str) -> None:
        messages = self.pagers[route].messages
        details = "".join(f"\n    {m['status']} {m['groupLabels']}: {len(m['alerts'])} alerts, {m['alerts'][0]['annotations'].get('summary')}" for m in messages[:10])
        received = [(message["status"], {alert["labels"]["alertname"] for alert in message["alerts"]}) for message in messages]
        check(received == [(status, {"FairwayIncident"}) for status in statuses], f"the route {route} sent {len(messages)} messages instead of {statuses}:{details}")

    def page(self, route: str) -> Any:
        return self.pagers[route].messages[0]["alerts"][0]


@story("the loss of a site is one page, which names a service and has a command and links", stop=True)
def _(world: World) -> None:
    for route in ROUTES:
        world.expect(route)
    with ThreadPoolExecutor(TARGETS) as pool:
        list(pool.map(WebServer.stop, world.east))
    world.wait_for("firing", 60)
    for route in ROUTES:
        world.expect(route, "firing")
        page = world.page(route)
        equal(page["labels"]["incident"], "datacenter-east", f"the incident of the route {route}")
        check("s000" in page["annotations"]["summary"] + page["annotations"]["description"], f"{route}: no service is named in {page}")
        check(page["annotations"]["command"].startswith("fairwayctl "), f"{route}: no command in {page}")
        check(all(page["annotations"][link].startswith("http") for link in ("status_url", "runbook_url")), f"{route}: no links in {page}")


@story("its return is one resolution")
def _(world: World) -> None:
    world.east = world.serve(100)
    world.wait_for("resolved", 90)
    for route in ROUTES:
        world.expect(route, "firing", "resolved")
        equal([a["labels"] for a in world.alertmanagers[route].alerts() if a["labels"].get("severity") != "info"], [], f"alerts that remain on the route {route}")


tell(World)
