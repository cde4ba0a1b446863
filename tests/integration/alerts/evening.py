#!/usr/bin/env python3
"""One evening as a tired person sees it: a site dies, an approval waits, an old primary comes back, a drain, a freeze, a site that comes and
goes, the daemon dies. At each moment the page and `fairwayctl status` say what is wrong, since when, why, and what to do next, and what they
tell to do is right.

What they said stays in FAIRWAY_PICTURES, else in the build directory. With FAIRWAY_LONG=1 a browser takes pictures beside it, and the site that
comes and goes is played, too.
"""

import os
import pty
import re
import subprocess
import time

from evening_world import ADMIN, ORDERS, SHOP, Evening
from page_world import Page
from world import Lab, check, equal, story, tell, wait_until
from lab.chromium import CONTRAST, Chromium
from lab.fairwayd import program

LONG = bool(os.environ.get("FAIRWAY_LONG"))
SINCE = r"(?:\d+ \w+, )?\d\d:\d\d UTC"  # a time on another day has its date
EAST_FAILS = rf"All checks in east have been failing since {SINCE}\."
# The last commit of the write test may not have reached it.
STANDBY_STATE = r"[Tt]he database in west (had caught up|was [\d.]+[mµu]s behind)"


class World(Evening):
    def __init__(self, lab: Lab) -> None:
        super().__init__(lab)
        self.browser = Chromium(lab) if LONG else None
        self.base = "http://{}:{}".format(*self.fairway.http)

    def page(self, path: str = "/") -> Page:
        return Page(self.fairway.get(path))

    def look(self, moment: str, colour: str) -> tuple[Page, str]:
        """The overview and the status, both kept. `colour` is the class that the headline must have."""
        cli = self.fairway.ctl("status")
        check(all(len(line) <= 80 for line in cli.splitlines()), f"{moment}: status fits 80 columns:\n{cli}")
        (self.keeps() / f"{moment}.txt").write_text(cli)
        if self.browser:
            self.browser.go(f"{self.base}/service/{SHOP}")
            self.browser.picture(self.keeps() / f"{moment}-shop.png")
            for name, width, dark in (("light", 1280, False), ("dark", 1280, True), ("phone", 390, False), ("phone-dark", 390, True)):
                self.browser.go(self.base + "/", width=width, height=844, dark=dark)
                self.browser.picture(self.keeps() / f"{moment}-{name}.png")
                equal(self.browser.js(CONTRAST), [], f"{moment}, {name}: text with too little contrast")
                equal(self.browser.js("document.documentElement.scrollWidth"), width, f"{moment}, {name}: the width")
        page = self.page()
        check({"class": f"headline {colour}"} in page.all("div"), f"{moment}: the headline is not {colour}: {page.headline}")
        return page, " ".join(cli.split())

    def settled(self, what: str, headline: str) -> None:
        wait_until(f"{what} (now: {self.page().headline})", lambda: re.match(headline, self.page().headline), 60, every=0.2)

    def states_once(self, service: str, *faults: str) -> None:
        status = self.fairway.ctl("status", service)
        for fault in faults:
            equal(" ".join(status.split()).count(fault), 1, f"{fault!r} in:\n{status}")

    def logged(self, message: str, incident: str) -> list[str]:
        return [line for line in self.fairway.log().splitlines() if f"msg={message} incident={incident} " in line]

    def run(self, command: str) -> None:
        """As a person copies it from the page."""
        equal(command.split()[0], "fairwayctl", "the program")
        self.fairway.ctl(*command.split()[1:])


@story("a quiet evening is one sentence", stop=True)
def _(world: World) -> None:
    world.settled("all is well", "All 13 services are up")
    page, cli = world.look("1-quiet", "good")
    equal(page.headline, "All 13 services are up.", "the headline")
    check(cli.startswith("All 13 services are up."), cli)
    check("state warn" not in str(page.elements) and "state bad" not in str(page.elements), "colour is kept for what is wrong")


@story("a site dies: one incident with its begin, and what came of it; the decision that waits has its stake and its command", stop=True)
def _(world: World) -> None:
    world.east.kill()
    world.settled("the headline tells it", rf"Clients of 3 services are failing\. {EAST_FAILS} 2 services are down, 1 needs approval, 9 failed over\.")
    page, cli = world.look("2-site-dead", "bad")
    check(cli.startswith(page.headline.partition(". ")[2]), f"status says the same: {cli}")
    troubles = [i["id"] for i in world.fairway.status()["incidents"] if not i["planned"]]
    equal(troubles, ["datacenter-east"], "incidents")
    approve = f"fairwayctl approve {world.fairway.service(SHOP)['switch']['id']}"
    equal(page.commands()[:1], [approve], "command of the decision")
    for words in ("1 pending approval", "Situation", "west can take over, but the failover needs approval.", "Possible data loss",
                  "Steps after approval", "Traffic goes to west instead of east.", "down since",
                  "Needs an operator 3", "Moved 9", "last known primary", "standby, lag"):
        check(words in page.text, f"{words!r} in: {page.text}")
    check(re.search(STANDBY_STATE, page.text), page.text)
    dry = [line.strip() for line in world.fairway.ctl("approve", "shop", "--dry-run").splitlines()]
    equal([line for line in dry[1:] if line not in page.text], [], "what the dry run tells, and the page does not")
    told = world.fairway.ctl("history")
    check("checks fail in east" in told and len(told.splitlines()) < 25, f"the history tells it in a line:\n{told}")
    wait_until("the log tells the incident in a line", lambda: len(world.logged("incident-began", "datacenter-east")) == 1, 10)
    began, = world.logged("incident-began", "datacenter-east")
    check("All checks in east have been failing since" in began and approve in began, began)


@story("the status of a service states each fault once")
def _(world: World) -> None:
    wait_until("no_primary is raised", lambda: "no_primary" in world.fairway.alarms(), 30, every=0.2)
    world.states_once(SHOP, "All checks in east", "No database accepts writes")
    world.states_once("www", f"{world.east.address}:")


@story("whoever types the approval is shown what could be lost, and is asked; no means no")
def _(world: World) -> None:
    switch = world.fairway.service(SHOP)["switch"]["id"]
    for name in (switch, "shop"):
        ours, theirs = pty.openpty()
        asked = subprocess.Popen([program("fairwayctl"), "--socket", world.fairway.socket, "approve", name], stdin=theirs, stdout=theirs, stderr=theirs,
                                 start_new_session=True)
        os.close(theirs)
        said = b""
        while not said.endswith(b"(yes or no) "):
            said += os.read(ours, 4096)
        check(re.search(STANDBY_STATE, said.decode()) and b"Traffic goes to west" in said, said.decode())
        os.write(ours, b"no\n")
        equal(asked.wait(20), 1, "status")
        os.close(ours)
    equal(world.fairway.service(SHOP)["switch"]["step"], "awaiting approval", "the switch")


@story("the command on the page is the right next step: the database moves, and nothing waits any more", stop=True)
def _(world: World) -> None:
    world.run(world.page().commands()[0])
    wait_until("west answers", lambda: world.fairway.addresses(SHOP) == [world.west.address] == world.fairway.addresses(ORDERS), 60)
    world.settled("the headline tells it", rf"Clients of {ADMIN} are failing\. {EAST_FAILS} 1 service is down, 11 failed over\.")
    page, _ = world.look("3-approved", "bad")
    check("Possible data loss" not in page.text and ADMIN in page.text, page.text)


@story("the recent events have the switch as one entry, and still show its cause")
def _(world: World) -> None:
    wait_until("the switch has ended", lambda: "switch completed" in world.page().text, 30, every=0.2)
    html = world.fairway.get("/")
    visible = Page(re.sub(r"<details.*?</details>", "", html, flags=re.DOTALL)).text.partition("Recent events")[2]
    equal(visible.count("switch completed"), 1, visible)
    check("All checks in east have been failing" in visible and "hook is configured" not in visible, visible)
    check("approved by" in visible, visible)
    html = world.fairway.get("/?open=" + ",".join(re.findall(r'<details data-lazy data-key="([^"]+)"', html)))
    check("hook is configured" in html, "the entry has the steps")
    check(f"fence {SHOP} in east" in Page(html).text, "the site that was fenced")


@story("the old primary comes back: that is told first, no page of its services looks well, and to stop it is right", stop=True)
def _(world: World) -> None:
    world.east.web.start()
    world.east.database.restart()
    split_brain = f"Split brain in {SHOP}: the old primary {world.east.address}:{world.east.database.port} (east) accepts writes. Stop it. Traffic stays on west."
    headline = f"No clients are known to be failing. {split_brain}"
    world.settled("the headline tells it", re.escape(headline))
    wait_until("the site is back", lambda: world.fairway.addresses(ADMIN) == [world.east.address]
               and not [i for i in world.fairway.status()["incidents"] if i["id"].startswith(("datacenter", "check"))], 60)
    page, cli = world.look("4-old-primary", "bad")
    equal(page.headline, headline, "the headline")
    check(split_brain in cli and "It began" in cli and "It began at" in page.text, cli)
    check("database needs an operator" in page.text, "the card of east says it, too")
    shop = world.page(f"/service/{SHOP}")
    check("serving, at risk" in shop.text and "second primary" in shop.text and "state=bad" in str(shop.all("link")), shop.text)
    check("serving, at risk" in cli, cli)
    world.states_once(SHOP, "Split brain")
    world.east.database.process.stop()
    world.east.database.rejoin(world.west.database)
    world.settled("the database is a standby again", "All 13 services are up")
    wait_until("the log tells the end", lambda: world.logged("incident-ended", "datacenter-east"), 20)


@story("planned work is no alarm: what, by whom, until when, why, and the command that ends it", stop=True)
def _(world: World) -> None:
    fairway = world.fairway
    fairway.ctl("drain", "eu", "--reason", "new switches", "--for", "2h")
    fairway.ctl("freeze", "shop", "--reason", "release night", "--for", "19m")
    page, cli = world.look("5-planned", "good")
    equal(page.headline, "All 13 services are up.", "the headline")
    for words in ("new switches", "release night", "(in 1 h 59 min)", "(in 18 min)", "drained until"):
        check(words in page.text, f"{words!r} in: {page.text}")
    check(re.search(rf"has drained datacenter eu until {SINCE} \(new switches\)", cli), cli)
    equal(page.commands(), ["fairwayctl undrain --datacenter eu", f"fairwayctl unfreeze --service {SHOP}"], "commands that end it")
    for command in page.commands():
        world.run(command)
    equal(fairway.status()["overrides"], [], "overrides")


if LONG:
    @story("a site that comes and goes is kept out, and that is one incident, too")
    def _(world: World) -> None:
        def kept_out() -> bool:
            return "suppressed" in world.fairway.alarms()
        for _ in range(20):
            world.eu.web.kill()
            wait_until("eu is out", lambda: not world.fairway.endpoint("www.gtm.example.com", "eu")["fit"], 20)
            world.eu.web.start()
            time.sleep(3)  # the rhythm of the fault
            if kept_out():
                break
        wait_until("it is kept out", kept_out, 30)
        world.settled("the headline tells it", rf"No clients are failing\. Checks in eu have been flapping since {SINCE}\. "
                      r"It returns to rotation after at most 10 minutes without a failure\.")
        page, _ = world.look("6-unsteady", "warn")
        check(" services failed over" in page.headline, page.headline)
        equal([i["id"] for i in world.fairway.status()["incidents"] if i["severity"] != "info"], ["unsteady-eu"], "incidents")


@story("the daemon dies: nobody takes old news for new, and the command line says what to look at")
def _(world: World) -> None:
    if world.browser:
        world.browser.go(world.base + "/")
        wait_until("it is live", lambda: world.browser.js("document.getElementById('live').textContent") == "live", 10)
    world.fairway.kill()
    said = world.fairway.ctl("status", expect=3)
    check("Cannot reach fairwayd" in said and "systemctl status fairwayd" in said, said)
    (world.keeps() / "7-daemon-dead.txt").write_text(said)
    if world.browser:
        lost = wait_until("a banner", lambda: world.browser.js("document.getElementById('lost')?.textContent"), 30)
        check(re.fullmatch(rf"No contact since {SINCE}\. This page is out of date\. On the name server, run: systemctl status fairwaydCopy", lost), lost)
        check(world.browser.js("document.title").startswith("? No contact"), "the title")
        world.browser.picture(world.keeps() / "7-daemon-dead.png")


tell(World)
