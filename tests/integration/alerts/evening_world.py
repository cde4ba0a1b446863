"""The world of one evening: thirteen services in three datacenters, two of them on a real PostgreSQL."""

import os
import pathlib

from world import HEAD, RUNBOOK, Fairwayd, Lab, Site, wait_until

SHOP, ORDERS, ADMIN = "shop.gtm.example.com", "orders.gtm.example.com", "admin.gtm.example.com"
ANYWHERE = ("api", "login", "mail", "media", "search", "static", "video", "www")
CONFIG = HEAD.replace("datacenters: {east: {region: us-east}, west: {region: us-west}}",
                      "datacenters: {east: {region: us-east}, eu: {region: eu-central}, west: {region: us-west}}") + """
defaults: {check: {hold_down: 2s, interval: 1s}}
checks:
  web: {type: http, port: $web_port, path: /healthz}
  db:  {type: postgres, port: $database_port, user: fairway, dbname: postgres, max_lag: 10s, interval: 3s}  # a pause of 2 intervals outdates the lag
services:
  shop.gtm.example.com:
    tags: [money]
    policy: {type: active_passive, follow: primary}
    application: web
    stateful: db
    failover: approval
    hooks:
      fence:   {exec: ["$runbook/fence.sh"], timeout: 10s}
      promote: {exec: ["$runbook/promote.sh"], timeout: 30s}
    endpoints: {east: {addresses: [$east]}, west: {addresses: [$west]}}
  orders.gtm.example.com:
    tags: [money]
    policy: {type: active_passive, follow: primary}
    application: web
    stateful: db
    endpoints: {east: {addresses: [$east]}, west: {addresses: [$west]}}
  admin.gtm.example.com:
    policy: {type: active_passive, order: [east]}
    application: web
    endpoints: {east: {addresses: [$east]}}
""" + "".join(f"""
  {name}.gtm.example.com:
    policy: {{type: active_passive, order: [{order}]}}
    application: web
    endpoints: {{{", ".join(f"{site}: {{addresses: [${site}]}}" for site in order.split(", "))}}}
""" for name, order in {"batch": "west, eu", "reports": "east, west"}.items()) + "".join(f"""
  {name}.gtm.example.com:
    policy: weighted
    application: web
    endpoints: {{east: {{addresses: [$east], weight: 50}}, west: {{addresses: [$west], weight: 30}}, eu: {{addresses: [$eu], weight: 20}}}}
""" for name in ANYWHERE)


class Evening:
    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        addresses = {name: lab.address(i) for i, name in enumerate(("east", "west", "eu"), 1)}
        web, database = lab.free_port(*addresses.values()), lab.free_port(*addresses.values())
        self.east, self.west = (Site(lab, name, addresses[name], web, database) for name in ("east", "west"))
        self.eu = Site(lab, "eu", addresses["eu"], web)
        for site in (self.east, self.west, self.eu):
            site.web.start()
        self.east.database.start_primary()
        self.west.database.start_standby(self.east.database)
        self.fairway = Fairwayd(lab, CONFIG, web_port=web, database_port=database, runbook=RUNBOOK, **addresses)
        self.start()
        wait_until("all are fit", lambda: all(e["fit"] or e["role"] == "standby" for s in self.fairway.status()["services"]
                                              for e in s["endpoints"]), 40)

    def start(self) -> None:
        self.fairway.start(env={"FAIRWAY_DEMO": str(self.lab.directory)})

    def keeps(self) -> pathlib.Path:
        """Where pictures and texts are kept for whoever wants to look."""
        place = pathlib.Path(os.environ.get("FAIRWAY_PICTURES", pathlib.Path(os.environ.get("FAIRWAY_BUILD", "build")) / "evening"))
        place.mkdir(parents=True, exist_ok=True)
        return place
