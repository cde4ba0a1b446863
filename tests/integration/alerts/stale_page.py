#!/usr/bin/env python3
"""An open status page is never falsely green: directly and behind nginx, in one tab and in twenty."""

import time
import typing

from night_world import API, SHOP, Night, configuration
from world import Lab, check, equal, story, tell, wait_until
from lab.nginx import Nginx


class World(Night):
    def __init__(self, lab: Lab) -> None:
        super().__init__(lab)
        address = lab.address(80)
        self.proxy = Nginx(lab, "proxy", address, lab.free_port(address), behind="{}:{}".format(*self.fairway.http)).start()
        self.proxied = f"http://{address}:{self.proxy.port}"

    def is_live(self) -> bool:
        return self.text("#live") == "live" and not self.text("#lost") and "No contact" not in self.browser.js("document.title")

    def turns_stale(self, base: str, begin: typing.Callable[[], object], end: typing.Callable[[], object]) -> None:
        self.browser.go(base + "/")
        wait_until("the page is live", self.is_live, 20)
        self.browser.js("window.mark = 7")
        begin()
        try:
            began = time.monotonic()
            self.wait_for("#lost", "This page is out of date", 12)
            print(f"    stale after {time.monotonic() - began:.1f} s")
            check(self.browser.js("document.title").startswith("? No contact"), "the title")
            equal((self.text("#live"), self.browser.js("getComputedStyle(document.querySelector('main')).filter")),
                  ("out of date", "grayscale(1)"), "the indicator, and the colors")
        finally:
            end()
        wait_until("the page is live again", self.is_live, 20)
        equal(self.browser.js("window.mark"), 7, "it was not loaded again")


@story("a page says that it is stale while the daemon hangs, and recovers")
def _(world: World) -> None:
    for base in (world.base, world.proxied):
        world.turns_stale(base, world.fairway.process.freeze, world.fairway.process.thaw)


@story("the same while nginx answers 502, is silent, or is gone")
def _(world: World) -> None:
    world.turns_stale(world.proxied, world.fairway.stop, world.fairway.start)
    world.turns_stale(world.proxied, world.proxy.freeze, world.proxy.thaw)
    world.turns_stale(world.proxied, world.proxy.kill, world.proxy.start)


@story("the same while nginx repeats an old page, or has a page of its own")
def _(world: World) -> None:
    passing = world.proxy.behind
    copy = world.proxy.home / "copy.html"

    def serve(text: str) -> None:
        copy.write_text(text)
        world.proxy.behind = f"location = / {{ default_type text/html; root {copy.parent}; try_files /{copy.name} =404; }}"
        world.proxy.kill()
        world.proxy.start()

    def pass_on() -> None:
        world.proxy.behind = passing
        world.proxy.kill()
        world.proxy.start()

    world.turns_stale(world.proxied, lambda: serve(world.fairway.get("/")), pass_on)
    world.turns_stale(world.proxied, lambda: serve("<h1>Please log in</h1>"), pass_on)


@story("an open explanation follows the answer")
def _(world: World) -> None:
    world.browser.go(f"{world.proxied}/service/{API}?client=192.0.2.7")
    world.wait_for("#explanation li", f"eu: {world.addresses['eu']}")
    world.fairway.ctl("drain", API, "eu", "--reason", "explained")
    world.wait_for("#explanation li", f"west: {world.addresses['west']}")
    world.fairway.ctl("undrain", API, "eu")


@story("a service that does not exist is unknown, and its page follows when it is added and removed")
def _(world: World) -> None:
    name = "app7.gtm.example.com"
    world.browser.go(f"{world.proxied}/service/{name}")
    first = world.text("#at")
    wait_until("the page was requested again", lambda: world.text("#at") != first, 20)
    check(world.is_live() and world.text("h1") == "Unknown service", world.text("body"))
    for services, heading in ((8, name), (7, "Unknown service")):
        world.fairway.configure(configuration(services)).ctl("reload", "--force")
        world.wait_for("h1", heading)
        check(world.is_live(), "it is live")


@story("twenty tabs stay current")
def _(world: World) -> None:
    for number, base in enumerate((world.base, world.proxied)):
        tabs = [world.browser.new_tab(base + "/") for _ in range(20)]
        reason = f"seen in twenty tabs {number}"
        world.fairway.ctl("freeze", SHOP, "--reason", reason)
        for tab in tabs:
            world.browser.session = tab
            world.wait_for("#overrides", reason)
            wait_until("the tab is live", world.is_live, 20)
        world.fairway.ctl("unfreeze", SHOP)
        for tab in tabs:
            world.browser.session = tab
            world.browser.go("about:blank")


tell(World)
