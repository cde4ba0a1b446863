#!/usr/bin/env python3
"""A name server keeps serving when its host name changes, or when its web server moves to all addresses."""

import json
import socket

from world import HEAD, Fairwayd, Lab, check, equal, story, tell, wait_until
from lab.pki import authority, issue

PAIR = HEAD + """
self_doubt: {references: ["tcp://$http"]}
cluster:
  name: gtm
  pair: true
  tls: {cert: node.pem, key: node.key, ca: ca.pem}
  nodes:
    first-node: {datacenter: east, url: "https://$dns_address:$first"}
    second-node: {datacenter: west, url: "https://$dns_address:$second"}
"""


def accepts(address: str, port: int) -> bool:
    with socket.socket() as client:
        return client.connect_ex((address, port)) == 0


@story("a node whose host name is not listed is the one node that its certificate names")
def _(lab: Lab) -> None:
    fairway = Fairwayd(lab, PAIR, name="fairwayd-renamed", first=lab.free_port(lab.address(53)), second=lab.free_port(lab.address(53)))
    authority(fairway.home)
    for names in ("DNS:other", "DNS:first-node,DNS:second-node"):
        issue(fairway.home, "node", f"subjectAltName={names}")
        check("not among `cluster.nodes`" in fairway.ctl("check-config", fairway.config, expect=2), f"{names} is refused")
    issue(fairway.home, "node", "subjectAltName=DNS:other,DNS:second-node")
    fairway.start().reload()
    equal(fairway.status()["cluster"]["node"], "second-node", "the node")
    fairway.configure(PAIR + "node: {name: third-node}\n").ctl("check-config", fairway.config, expect=2)


@story("an upgrade moves http.listen from one address to all and back, and refuses what a start would")
def _(lab: Lab) -> None:
    config = HEAD.replace('"$http"', "$listen")
    fairway = Fairwayd(lab, HEAD, name="fairwayd-web").start()
    own, port = fairway.http
    for addresses in (["0.0.0.0"], [own, lab.address(55)], ["0.0.0.0"]):
        for both in (["0.0.0.0", own], [own, "0.0.0.0"]):
            fairway.configure(config, listen=json.dumps([f"{address}:{port}" for address in both])).ctl("upgrade", expect=1)
        fairway.configure(config, listen=json.dumps([f"{address}:{port}" for address in addresses]))
        previous = fairway.upgrade()
        wait_until("the previous process has ended", lambda old=previous: old.poll() is not None, 20)
        equal((fairway.http_status("/healthz"), accepts(lab.address(54), port)), (200, own not in addresses), f"the listeners for {addresses}")


tell()
