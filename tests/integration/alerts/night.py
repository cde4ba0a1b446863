#!/usr/bin/env python3
"""The morning after a drain, an outage, a failover and a restart: the graphs and the timeline, in a browser behind nginx."""

import contextlib
import datetime
import json
import re
import sqlite3
import typing
import urllib.parse

from night_world import API, SHOP, WWW, Night
from world import Failure, Lab, check, equal, story, tell, wait_until
from lab.chromium import CONTRAST
from lab.nginx import Nginx

REASON = "new <b>routers</b>"


def check_same_time(after: str, before: str, what: str) -> None:
    """The stop comes at least 3 s after the failure, when its incident has been stored."""
    later = datetime.datetime.fromisoformat(after) - datetime.datetime.fromisoformat(before)
    check(later.total_seconds() < 2, f"{what}: {before}, and after the stop {after}")


class World(Night):
    def __init__(self, lab: Lab) -> None:
        super().__init__(lab)
        address = lab.address(80)
        proxy = Nginx(lab, "proxy", address, lab.free_port(address), behind="{}:{}".format(*self.fairway.http)).start()
        self.base = f"http://{address}:{proxy.port}"

    def traffic(self, **query: str) -> dict[str, typing.Any]:
        figures = json.loads(self.fairway.get("/v1/traffic?" + urllib.parse.urlencode({"since": "1h", **query})))
        return {site["name"]: site for site in figures["datacenters"]}

    def wait_for_state(self, datacenter: str, state: str) -> None:
        wait_until(f"{datacenter} has been {state}", lambda: self.traffic().get(datacenter, {}).get(f"{state}_ms"), 40, every=0.2)

    def query(self, name: str, times: int) -> None:
        for _ in range(times):
            self.fairway.ask(name)

    def stop_for_two_hours(self) -> None:
        self.fairway.stop()
        with contextlib.closing(sqlite3.connect(self.fairway.state / "state.db", isolation_level=None)) as db:
            equal(db.execute("UPDATE numbers SET value = value - 7200000 WHERE name = 'alive'").rowcount, 1, "the time of the last heartbeat")
        self.fairway.start()

    def entries(self) -> list[str]:
        return self.texts(".timeline .what")

    def submit(self, **fields: str) -> None:
        before = self.browser.js("location.href")
        self.browser.js(f"{{ const form = document.querySelector('[role=search]');"
                        f"for (const [name, value] of Object.entries({json.dumps(fields)})) form.elements[name].value = value;"
                        f"form.requestSubmit(); }}")
        self.wait_for_other_page(before)

    def wait_for_other_page(self, before: str) -> None:
        def has_loaded() -> bool:
            with contextlib.suppress(Failure):  # a script that meets the navigation is aborted
                return self.browser.js(f"location.href != {json.dumps(before)} && document.readyState == 'complete'")
            return False
        wait_until("another page has loaded", has_loaded, 20)


@story("a night passes: eu is drained, east fails, and the daemon is upgraded and stopped for two hours", stop=True)
def _(world: World) -> None:
    fairway = world.fairway
    world.query(SHOP, 100)
    world.query(WWW, 90)
    fairway.ctl("drain", "eu", "--reason", REASON)
    world.wait_for_state("eu", "taken_out")
    fairway.ctl("undrain", "eu")
    world.query(SHOP, 20)
    fairway.upgrade()
    world.sites["east"].kill()
    wait_until("shop has failed over", lambda: fairway.service(SHOP)["active"] == "west", 40, every=0.2)
    world.wait_for_state("east", "down")
    wait_until("the incident is stored", lambda: "datacenter-east" in fairway.try_ctl("--json", "report", "datacenter-east").stdout, 40, every=0.5)
    world.query(SHOP, 50)
    down_since = next(i["since"] for i in fairway.status()["incidents"] if i["id"] == "datacenter-east")
    world.stop_for_two_hours()
    again = wait_until("east is down again", lambda: next((i["since"] for i in fairway.status()["incidents"] if i["id"] == "datacenter-east"), None), 40)
    check_same_time(again, down_since, "since when east is down")


@story("every answer is counted for its datacenter, and one with three datacenters is split")
def _(world: World) -> None:
    def answers(**query: str) -> dict[str, int]:
        return {name: site["answers"] for name, site in world.traffic(**query).items()}
    equal(answers(service=SHOP), {"east": 120, "eu": 0, "west": 50}, "shop")
    equal(answers(service=" WWW.gtm.example.com. "), {"east": 30, "eu": 30, "west": 30}, "www")
    for since in ("1h", "1d", "7d", "30d"):
        equal(answers(since=since), {"east": 150, "eu": 30, "west": 80}, f"all services in {since}")
    equal([world.fairway.http_status("/v1/traffic" + query) for query in ("", "?since=soon", "?since=1h&service=nothing.test")], [400, 400, 404], "bad input")


@story("the graphs show these figures, and the report has the same")
def _(world: World) -> None:
    for path, east in (("/", 150), ("/datacenter/east", 150), (f"/service/{SHOP}", 120)):
        for period in ("hour", "day", "week", "month"):
            world.go(f"{path}?range={period}")
            equal(world.text(".ranges [aria-current]").lower(), period, "the period")
            rows = world.texts(".health li")
            check(re.fullmatch(rf"east {east} answers \(\d+ %\) healthy .* unknown .* down \d.*", rows[0]) and "taken out" in rows[1], f"{path}: {rows}")
            check("this name server" in world.text("#traffic .caption"), "whose answers they are")
            fills = world.browser.js("[...document.querySelectorAll('#traffic :is(.plot, .bar) rect[fill]')]"
                                     ".filter((r) => r.getBoundingClientRect().width > 0).map((r) => r.getAttribute('fill').slice(5, -1))")
            check({"site-0", "site-2", "is-healthy", "is-down", "is-out", "is-unknown"} <= set(fills), f"{path}, {period}: {set(fills)}")
    world.go("/")
    shown = json.loads(world.fairway.get(world.browser.js("document.querySelector('#traffic .caption a').getAttribute('href')")))
    period = ("--since", shown["since"], "--until", shown["until"])
    equal(json.loads(world.fairway.ctl("--json", "report", *period))["traffic"], shown, "the figures of the report")
    check("| east | 150 | 58% |" in world.fairway.ctl("report", *period), "the report as Markdown")


@story("the graph is legible in the dark and on a phone")
def _(world: World) -> None:
    world.go("/?range=week", width=390, height=844, dark=True)
    equal((world.browser.js(CONTRAST), world.browser.js("document.documentElement.scrollWidth")), ([], 390), "contrast and width")
    labels = world.browser.js("[...document.querySelectorAll('.plot .time')].map((e) => e.getBoundingClientRect()).map((r) => [r.left, r.right, r.height])")
    check(len(labels) >= 5 and all(a[1] < b[0] and a[2] >= 12 for a, b in zip(labels, labels[1:])), f"labels of the axis: {labels}")


@story("a mark leads to its entry, with its transitions")
def _(world: World) -> None:
    world.go(f"/service/{SHOP}")
    before = world.browser.js("location.href")
    world.click(".plot a.event:last-of-type")
    world.wait_for_other_page(before)
    check(re.match(rf"\S+ \S+ switch completed {SHOP}, east → west took \d+ s", world.text(".timeline > li:target")), world.text(".timeline"))
    check(f"promote {SHOP}" in world.text(":target details[open]"), world.text(":target"))


@story("the timeline has one entry for each incident, switch and command, and its transitions unfold")
def _(world: World) -> None:
    world.go("/timeline")
    entries = world.entries()
    equal([sum(e.startswith(start) for e in entries) for start in ("incident open in east", "switch completed", "drain eu by ", "end drain", "upgrade")],
          [1] * 5, f"in {entries}")
    check(entries[-1].startswith("drain eu") and entries[-2].startswith(f"failover {API}"), f"the drain precedes its effect: {entries}")
    drain = f".timeline > li:nth-child({next(i for i, e in enumerate(entries, 1) if e.startswith('drain'))})"
    check(REASON in world.text(drain) and re.search(r"in force for \d+ s(?! so far)", world.text(drain)), world.text(drain))
    check("plan changed" not in world.text("main"), "single transitions are folded")
    world.click(drain + " summary")
    world.wait_for(drain + " details", f"plan changed {WWW}")
    world.go("/")
    equal(world.entries(), entries[:10], "the recent events")


@story("the timeline is filtered by service, datacenter and kind, and jumps to a time")
def _(world: World) -> None:
    def titles() -> set[str]:
        return set(world.texts(".timeline > li > div strong:first-child"))
    world.go("/timeline")
    world.submit(kind="command")
    equal(titles(), {"drain", "end drain", "upgrade"}, "commands")
    world.submit(datacenter="eu")
    equal(titles(), {"drain", "end drain"}, "commands in eu")
    drained = world.browser.js("[...document.querySelectorAll('.timeline > li > time')].pop().dateTime")
    world.submit(until=drained)
    equal(titles(), {"drain"}, "until the drain")
    world.submit(until="", datacenter="", kind="switch", service=" API.eu ")
    check(world.entries() and all(API in entry for entry in world.entries()), f"switches of api: {world.entries()}")
    world.submit(until="yesterday")
    check("yesterday is neither a time" in world.text("#timeline"), world.text("#timeline"))
    world.submit(until="", kind="transition", service="", datacenter="east")
    check("check unhealthy" in titles(), f"transitions in east: {titles()}")


@story("a drain stays among the recent events behind a thousand transitions")
def _(world: World) -> None:
    with contextlib.closing(sqlite3.connect(world.fairway.state / "journal.db", isolation_level=None, timeout=20)) as db:
        columns = "kind, at, what, service, datacenter, who, origin, record, result"
        for _ in range(1000):
            db.execute(f"INSERT INTO entries({columns}) SELECT {columns} FROM entries WHERE what = 'member-down' ORDER BY seq DESC LIMIT 1")
    world.go("/datacenter/eu")
    check(any(entry.startswith("drain eu") for entry in world.entries()), f"{world.entries()}")


@story("names are found as people type them, and the filters agree with the list after Back")
def _(world: World) -> None:
    listed = "#list [scope=row]"
    world.go("/?find=app")
    world.submit(find=" SHOP.gtm.example.com. ")
    equal(world.texts(listed), [SHOP], "what is found")
    before = world.browser.js("location.href")
    world.browser.js("history.back()")
    world.wait_for_other_page(before)
    wait_until("the field has the filter of the list", lambda: world.browser.js("document.querySelector('[name=find]').value") == "app", 10)
    equal(len(world.texts(listed)), 4, "services in the list")
    for path, heading in ((f"/service/{SHOP.upper()}.", SHOP), ("/service/api.eu", API), ("/datacenter/East", "east")):
        world.go(path)
        check(world.text("h1").startswith(heading), f"{path}: {world.text('h1')}")
    for name in (" API.eu ", "api.eu.", f" {API.upper()}. "):
        check(API in world.fairway.ctl("status", name) and API in world.fairway.ctl("explain", name, "--client", "192.0.2.1"), name)
        check("west" in world.fairway.ctl("drain", "--service", name, "--datacenter", " West", "--reason", "typed", "--dry-run"), name)
    for site in ("WEST", "West."):
        check(API in world.fairway.ctl("status", site), site)
        check("west" in world.fairway.ctl("what-if", "--lose", site), site)


@story("a service that is down everywhere keeps the beginning of its outage through a long stop")
def _(world: World) -> None:
    def down_since() -> str:
        wait_until("www is down", lambda: world.fairway.service(WWW)["state"].startswith("all down"), 40, every=0.2)
        return world.fairway.service(WWW)["state_since"]
    others = [world.sites[name] for name in ("eu", "west")]
    for site in others:
        site.kill()
    before = down_since()
    wait_until("the incidents are stored", lambda: all(world.fairway.try_ctl("report", f"datacenter-{site.site}").returncode == 0 for site in others), 40, every=0.5)
    world.stop_for_two_hours()
    check_same_time(down_since(), before, "since when www is down")
    for site in others:
        site.start()
    wait_until("www serves", lambda: all(world.fairway.endpoint(WWW, site.site)["fit"] for site in others), 40, every=0.2)


@story("an alarm links to its entry in the reference, and a command breaks only between words")
def _(world: World) -> None:
    world.fairway.ctl("drain", API, "west", "--reason", "narrow")
    world.go("/", width=320, height=700)
    words = world.browser.js("""[...document.querySelectorAll('.command code')].flatMap((code) => [...code.children]).filter((w) => w.innerText.startsWith('--'))
        .map((w) => { const range = new Range(); range.selectNodeContents(w); return range.getClientRects().length; })""")
    check(words and set(words) == {1}, f"lines of each option: {words}")
    world.go(f"/service/{WWW}")
    check(not re.search(r"serving since", world.text("h1")), world.text("h1"))
    before, alarm = world.browser.js("location.href"), world.text("#alarms small a")
    world.click("#alarms small a")
    world.wait_for_other_page(before)
    check(alarm and world.text(":target h2").startswith(alarm), f"{alarm}: {world.text(':target')}")


tell(World)
