"""Services in three datacenters, one of them with a switch by hooks, and a browser on their status page."""

import json
import typing

from world import HEAD, Fairwayd, Lab, wait_until
from lab.chromium import Chromium
from lab.nginx import Nginx

SHOP, WWW, API = "shop.gtm.example.com", "www.gtm.example.com", "api.eu.gtm.example.com"
ENDPOINTS = "{east: {addresses: [$east]}, eu: {addresses: [$eu]}, west: {addresses: [$west]}}"
START = HEAD.replace("datacenters: {east: {region: us-east}, west: {region: us-west}}", "datacenters: {east: {}, eu: {}, west: {}}") + """
checks:
  web: {type: http, port: $web_port, path: /healthz, interval: 1s, hold_down: 0s}
services:
"""


def configuration(services: int) -> str:
    """`shop` is in east, `www` answers with all datacenters at once, and the others are weighted or prefer west."""
    policies = {SHOP: "{type: active_passive, order: [east, west, eu]}", WWW: "all", API: "{type: active_passive, order: [eu, west, east]}"}
    for n in range(len(policies), services):
        policies[f"app{n}.gtm.example.com"] = "weighted" if n % 2 else "{type: active_passive, order: [west, east, eu]}"
    hooks = ", failover: automatic, hooks: {fence: {exec: [/bin/true]}, promote: {exec: [/bin/sleep, '2']}}"
    return START + "".join(f"  {name}: {{policy: {policy}, application: web, endpoints: {ENDPOINTS}{hooks if name == SHOP else ''}}}\n"
                           for name, policy in policies.items())


class Night:
    def __init__(self, lab: Lab, services: int = 7) -> None:
        self.lab = lab
        self.addresses = {name: lab.address(i) for i, name in enumerate(("east", "west", "eu"), 1)}
        port = lab.free_port(*self.addresses.values())
        self.sites = {name: Nginx(lab, name, address, port).start() for name, address in self.addresses.items()}
        self.fairway = Fairwayd(lab, configuration(services), web_port=port, **self.addresses).start()
        self.base = "http://{}:{}".format(*self.fairway.http)
        self.browser = Chromium(lab)
        wait_until("all are healthy", lambda: all(e["fit"] for s in self.fairway.status()["services"] for e in s["endpoints"]), 20)

    def go(self, path: str, **how: typing.Any) -> None:
        self.browser.go(self.base + path, **how)

    def text(self, selector: str) -> str:
        """Empty if the page has no such element."""
        return " ".join((self.browser.js(f"document.querySelector({json.dumps(selector)})?.innerText") or "").split())

    def texts(self, selector: str) -> list[str]:
        return [" ".join(t.split()) for t in self.browser.js(f"[...document.querySelectorAll({json.dumps(selector)})].map((e) => e.innerText)")]

    def click(self, selector: str) -> None:
        self.browser.js(f"document.querySelector({json.dumps(selector)}).dispatchEvent(new MouseEvent('click', {{bubbles: true, cancelable: true}}))")

    def wait_for(self, selector: str, words: str, within: float = 20) -> None:
        wait_until(f"{selector} has {words!r}", lambda: words in self.text(selector), within, every=0.1)
