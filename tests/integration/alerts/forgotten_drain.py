#!/usr/bin/env python3
"""A drain without `--for` stays, and pages after a day: by Fairway's own posts and through Prometheus, with the shipped files."""

import pathlib

from world import HEAD, WWW, Fairwayd, Lab, check, equal, story, tell, wait_until
from lab.alertmanager import SHIPPED, Alertmanager, Pager, Prometheus

CONFIG = HEAD + f"""
services:
  {WWW}:
    policy: weighted
    unchecked: true
    endpoints: {{east: {{addresses: [192.0.2.1, 192.0.2.3]}}, west: {{addresses: [192.0.2.2]}}}}
alerts: {{alertmanager: ["http://$alertmanager"]}}
"""
COMMANDS = {
    "has put": ("maintenance", "www", "west"),
    "has drained datacenter west": ("drain", "west"),
    "has drained address": ("drain", "--address", "192.0.2.3")}


class World:
    def __init__(self, lab: Lab) -> None:
        self.pagers = {route: Pager() for route in ("direct", "prometheus")}
        shipped = (SHIPPED / "alertmanager.yml").read_text()
        managers = {route: Alertmanager(lab, f"alertmanager-{route}", shipped.replace("http://127.0.0.1:9099/", pager.url))
                    for route, pager in self.pagers.items()}
        self.fairway = Fairwayd(lab, CONFIG, alertmanager=managers["direct"].address)
        self.fairway.start(env={
            "LD_PRELOAD": str(next(pathlib.Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))),
            "FAKETIME": "-25h", "FAKETIME_DONT_FAKE_MONOTONIC": "1", "NO_FAKE_STAT": "1"})
        Prometheus(lab, self.fairway.http, managers["prometheus"], "1s")


@story("overrides without --for are open-ended, and planned work", stop=True)
def _(world: World) -> None:
    for command in COMMANDS.values():
        world.fairway.ctl(*command, "--reason", "new disks")
    status = world.fairway.status()
    equal([o["open_ended"] for o in status["overrides"]], [True] * len(COMMANDS), "open_ended")
    check(all(isinstance(o["expires"], str) for o in status["overrides"]), "`expires` is a string")
    equal({i["planned"] for i in status["incidents"]}, {True}, "planned")


@story("25 hours later they are in force, and each has sent a warning on both routes")
def _(world: World) -> None:
    world.fairway.stop()
    world.fairway.start()
    for route, pager in world.pagers.items():
        def has_warned(pager: Pager = pager) -> bool:
            texts = " ".join(str(a["annotations"]) for m in pager.messages for a in m["alerts"]
                             if a["status"] == "firing" and a["labels"]["severity"] == "warning")
            return all(words in texts for words in COMMANDS)
        wait_until(f"the warnings arrive on the route {route}", has_warned, 90, every=0.5)
    check("fairwayctl undrain --datacenter west" in world.fairway.ctl("status"), "the command that ends the drain")
    equal(world.fairway.addresses(WWW), ["192.0.2.1"], "the answer")


tell(World)
