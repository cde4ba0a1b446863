#!/usr/bin/env python3
"""The shipped browser script and nginx snippets, unchanged, from Chromium to the daemon's answer."""

import re
import shutil
from urllib.parse import parse_qsl

from world import HEAD, ROOT, Fairwayd, check, equal, story, tell, wait_until
from lab.chromium import Chromium
from lab.relay import Relay
from lab.world import PATIENCE, Lab, Process, accepts, needs_namespaces

RUM = ROOT / "packaging/examples/rum"
DELAY = 0.4  # of the nearest datacenter, in seconds
NGINX = """
daemon off;
master_process off;
pid {home}/nginx.pid;
events {{}}
http {{
    access_log off;
    client_body_temp_path {home}/body;
    proxy_temp_path {home}/proxy;
    fastcgi_temp_path {home}/fastcgi;
    uwsgi_temp_path {home}/uwsgi;
    scgi_temp_path {home}/scgi;
    types {{ text/html html; text/javascript js; }}
    include {rum}/nginx-log-format.conf;
    server {{
        listen {address}:{port};
        root {home};
        include {rum}/nginx-ping.conf;
        include {rum}/nginx-report.conf;
        location = /untimed {{ add_header Access-Control-Allow-Origin "*"; return 200 "1"; }}
        location = /broken {{
            add_header Access-Control-Allow-Origin "*" always;
            add_header Timing-Allow-Origin "*" always;
            return 503;
        }}
    }}
}}
"""
CONFIG = HEAD.replace("{region: us-east}", "{latitude: 50, longitude: 8}").replace("{region: us-west}", "{latitude: 50, longitude: 9}") + """
clients:
  networks: {127.0.0.0/8: {latitude: 50, longitude: 8}, 198.51.100.0/24: {latitude: 50, longitude: 8}}
  latency: map.csv
services:
  www.gtm.example.com:
    policy: latency
    unchecked: true
    endpoints: {east: {addresses: [192.0.2.1]}, west: {addresses: [192.0.2.2]}}
"""


class World:
    def __init__(self, lab: Lab) -> None:
        needs_namespaces()
        self.lab, self.home = lab, lab.directory / "nginx"
        self.home.mkdir()
        self.log = self.home / "fairway-rum.log"
        self.nginx = (lab.address(1), lab.free_port(lab.address(1)))
        shutil.copy(RUM / "fairway-rum.js", self.home)
        (self.home / "nginx.conf").write_text(NGINX.format(home=self.home, rum=RUM, address=self.nginx[0], port=self.nginx[1]))
        # The snippet logs to /var/log/nginx, which is the test's own directory for this process.
        Process(lab, "nginx", ["unshare", "--mount", "sh", "-c",
                               'mount --bind "$0" /var/log/nginx && exec /usr/sbin/nginx -e stderr -c "$0/nginx.conf"', self.home])
        wait_until("nginx listens", lambda: accepts(*self.nginx), 10)
        self.browser = Chromium(lab)

    def open(self, sites: dict[str, str], source: str = "127.0.0.1", before: str = "", **data: object) -> None:
        attributes = {"sites": "\n".join(f"{name}={url}" for name, url in sites.items()), "rate": 1, "timeout": 10000 * PATIENCE, **data}
        (self.home / "page.html").write_text(
            f"<!doctype html><script>document.cookie = 'session=1'; {before}</script>"
            "<script async src='/fairway-rum.js' " + " ".join(f'data-{key}="{value}"' for key, value in attributes.items()) + "></script>")
        self.browser.go(Relay(self.nginx, source=source).url + "/page.html")

    def visit(self, sites: dict[str, str], source: str = "127.0.0.1", before: str = "", **data: object) -> dict[str, float]:
        """Returns the times that nginx has logged."""
        known = len(self.log.read_text().splitlines())
        self.open(sites, source, before, **data)
        line, = wait_until("the visit is logged", lambda: self.log.read_text().splitlines()[known:], 20)
        check(re.fullmatch(rf"\d+\.\d+ {source} \S+", line), f"the log line is {line!r}")
        return {name: float(ms) for name, ms in parse_qsl(line.split()[2])}


def ping(relay: Relay) -> str:
    return relay.url + "/fairway-rum/ping"


@story("a visit times each site on a warm connection, without cookies or a referrer", stop=True)
def _(world: World) -> None:
    for network in range(3):
        east, west = Relay(world.nginx, DELAY), Relay(world.nginx)
        times = world.visit({"east": ping(east), "west": ping(west)}, f"127.0.{network + 1}.9", "performance.setResourceTimingBufferSize(0)")
        equal(set(times), {"east", "west"}, "the measured sites")
        check(times["east"] >= 1000 * DELAY - 1, f"the delay is missing from {times}")
        for relay in (east, west):
            (first_port, first), (second_port, second) = relay.requests
            equal(second_port, first_port, "the connection of the second request")
            check(first.split()[1] != second.split()[1], "a cache could answer the second request")
            check(not re.search(rb"(?im)^(cookie|referer):", first + second), f"the requests are {relay.requests}")


@story("the logged visits move their whole place to the faster datacenter")
def _(world: World) -> None:
    fairway = Fairwayd(world.lab, CONFIG)
    latency_map = fairway.home / "map.csv"
    latency_map.write_text("prefix,datacenter,milliseconds\n")
    fairway.start()

    def answer() -> list[str]:
        return fairway.ask("www.gtm.example.com", subnet="198.51.100.0/24").addresses
    equal(answer(), ["192.0.2.1"], "by distance")
    fairway.ctl("latency-map", world.log, "--config", fairway.config, "--output", latency_map)
    wait_until("the daemon uses the new map", lambda: answer() == ["192.0.2.2"], 30)


@story("a site that hangs, fails or hides its timing is left out")
def _(world: World) -> None:
    good = Relay(world.nginx)
    sites = {"east": ping(good), "west": ping(good), "hangs": ping(Relay(world.nginx, None)), "broken": good.url + "/broken", "untimed": good.url + "/untimed"}
    equal(set(world.visit(sites, timeout=1500 * PATIENCE)), {"east", "west"}, "the measured sites")


@story("nothing is sent from a hidden tab, outside the sample, or with a report URL on another origin")
def _(world: World) -> None:
    relay = Relay(world.nginx)
    sites = {"east": ping(relay), "west": ping(relay)}
    count = "window.sent = 0; window.fetch = () => { ++sent; return new Promise(() => {}); };"
    hide = "Object.defineProperty(document, 'hidden', {value: true});"
    for before, data, expected in (("", {}, 1), (hide, {}, 0), ("", {"rate": 0}, 0), ("", {"report": relay.url + "/report"}, 0)):
        world.open(sites, before=count + before, **data)
        # This timer fires after the one with which the script starts.
        equal(world.browser.js("new Promise(done => setTimeout(() => done(sent), 100))"), expected, f"requests with {before} {data}")


@story("a GET of the report URL is not logged as a visit")
def _(world: World) -> None:
    world.open({}, rate=0)
    equal(world.browser.js("fetch('/fairway-rum/report?crawler=1').then(r => r.status)"), 405, "GET")
    equal(world.browser.js("fetch('/fairway-rum/report?posted=1', {method: 'POST'}).then(r => r.status)"), 204, "POST")
    wait_until("the POST is logged", lambda: "posted" in world.log.read_text(), 5)
    check("crawler" not in world.log.read_text(), "the GET is logged")


if __name__ == "__main__":
    tell(World)
