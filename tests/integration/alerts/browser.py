#!/usr/bin/env python3
"""The status page in a browser: live without a reload, legible in light and dark, whole on a phone, useful without JavaScript and
without a mouse. With FAIRWAY_PICTURES=DIRECTORY it leaves pictures there."""

import os
import pathlib

from page_world import SERVICES, PageWorld
from world import check, equal, story, tell, wait_until
from lab.chromium import CONTRAST, Chromium

PAGES = ["/", "/timeline", f"/service/{SERVICES['www']}?client=192.0.2.7", "/datacenter/east", "/docs/alarms.md"]


class World(PageWorld):
    def __init__(self, lab):
        super().__init__(lab)
        self.browser = Chromium(lab)
        self.base = "http://{}:{}".format(*self.fairway.http)

    def go(self, path, **how):
        self.browser.go(self.base + path, **how)

    def picture(self, name):
        if directory := os.environ.get("FAIRWAY_PICTURES"):
            self.browser.picture(pathlib.Path(directory) / f"{name}.png")


@story("an open page shows what happens without being loaded again, says it, and keeps the keyboard's place")
def _(world):
    browser, fairway = world.browser, world.fairway
    world.go("/")
    wait_until("it is live", lambda: browser.js("document.getElementById('live').textContent") == "live", 10)
    browser.js(f"window.mark = 7; document.querySelector('#services a[href=\"/service/{SERVICES['shop']}\"]').focus()")
    check("force-down" not in browser.js("document.body.innerText"), "before")
    fairway.ctl("force", "down", "--service", SERVICES["shop"], "--datacenter", "west", "--reason", "seen in the browser")
    wait_until("it is shown", lambda: "seen in the browser" in browser.js("document.getElementById('overrides').innerText"), 10)
    wait_until("eu answers", lambda: "eu" in browser.js("document.getElementById('timeline').innerText.slice(0, 2000)"), 10)
    wait_until("it is said", lambda: SERVICES["shop"] in browser.js("document.getElementById('announcer').textContent"), 10)
    equal(browser.js("window.mark"), 7, "it was not loaded again")
    equal(browser.js("document.activeElement.getAttribute('href')"), f"/service/{SERVICES['shop']}", "where the keyboard is")
    fairway.ctl("force", "off", "--service", SERVICES["shop"], "--datacenter", "west")


@story("the selected group and a half-typed filter survive updates, while services enter and leave the group")
def _(world: World) -> None:
    def wait_for(*names: str) -> None:
        shown = "[...document.querySelectorAll('#list [scope=row], #summary [aria-current]')].map((e) => e.textContent)"
        wait_until(f"only {names} are listed", lambda: world.browser.js(shown) == [f"Moved {len(names)}", *(SERVICES[n] for n in names)], 20)

    world.go("/?state=moved")
    wait_for("shop", "www")
    world.browser.js("document.querySelector('[name=find]').value = 'sta'")
    scope = ("--datacenter", "west", "--service", SERVICES["static"])
    world.fairway.ctl("drain", *scope, "--reason", "while filtered")
    wait_for("shop", "static", "www")
    world.fairway.ctl("undrain", *scope)
    wait_for("shop", "www")
    equal(world.browser.js("document.querySelector('[name=find]').value"), "sta", "what was typed")


@story("what is typed into a service's page is not lost while it lives")
def _(world):
    browser = world.browser
    world.go(f"/service/{SERVICES['shop']}")
    browser.js("document.querySelector('input').value = '2001:db8::7'")
    world.fairway.ctl("drain", "--datacenter", "eu", "--service", SERVICES["shop"], "--reason", "while typing")
    wait_until("it is shown", lambda: "while typing" in browser.js("document.getElementById('sites').innerText"), 10)
    equal(browser.js("document.querySelector('input').value"), "2001:db8::7", "what was typed")
    world.fairway.ctl("undrain", "--datacenter", "eu", "--service", SERVICES["shop"])


@story("a button copies its command and says so; what was unfolded stays so while the page lives")
def _(world):
    browser = world.browser
    world.go("/")
    wait_until("it is live", lambda: browser.js("document.getElementById('live').textContent") == "live", 10)
    browser.ask("Browser.grantPermissions", permissions=["clipboardReadWrite", "clipboardSanitizedWrite"])
    browser.ask("Page.bringToFront")
    command = browser.js("(() => { const b = document.querySelector('#overrides button.copy'); b.focus(); b.click(); return b.dataset.key; })()")
    wait_until("it says so", lambda: browser.js("document.getElementById('announcer').textContent") == "Copied", 10)
    check(command.startswith("fairwayctl undrain"), command)
    equal(browser.js("navigator.clipboard.readText()"), command, "the clipboard")
    browser.js("document.querySelector('#incidents details').open = true; window.old = document.getElementById('incidents')")
    wait_until("it was replaced", lambda: browser.js("window.old !== document.getElementById('incidents')"), 30)
    equal(browser.js("document.querySelector('#incidents details').open"), True, "the alarms are shown")
    equal(browser.js("document.activeElement.dataset.key"), command, "where the keyboard is")
    browser.js("document.querySelector('#incidents summary').focus(); window.old = document.getElementById('incidents')")
    wait_until("it was replaced again", lambda: browser.js("window.old !== document.getElementById('incidents')"), 30)
    equal(browser.js("document.activeElement.tagName"), "SUMMARY", "where the keyboard is now")


@story("every text has contrast, in light and in dark")
def _(world):
    for dark in (False, True):
        for path in PAGES:
            world.go(path, dark=dark)
            equal(world.browser.js(CONTRAST), [], f"{path}, {'dark' if dark else 'light'}: below 4.5")
            world.picture(f"{path.strip('/').split('?')[0].replace('/', '-') or 'overview'}-{'dark' if dark else 'light'}")


@story("on a phone nothing is wider than the screen")
def _(world):
    for path in PAGES:
        world.go(path, width=390, height=844)
        width = world.browser.js("document.documentElement.scrollWidth")
        check(width <= 390, f"{path} is {width} px wide")
        hidden = world.browser.js("""[...document.querySelectorAll('.wide')].filter((b) => b.scrollWidth > b.clientWidth + 1).length""")
        equal(hidden, 0, f"{path}: tables that have to be scrolled sideways")
        world.picture(f"{path.strip('/').split('?')[0].replace('/', '-') or 'overview'}-phone")


@story("without JavaScript it is all there")
def _(world):
    world.go("/", scripts=False)
    text = world.fairway.get("/")
    check(all(name in text for name in SERVICES.values()) and 'http-equiv="refresh"' in text, "services, and the page asks again by itself")


@story("the first key of the keyboard leads to the content; the console has nothing to say")
def _(world):
    browser = world.browser
    world.go("/")
    for kind in ("keyDown", "keyUp"):
        browser.ask("Input.dispatchKeyEvent", type=kind, key="Tab", code="Tab", windowsVirtualKeyCode=9)
    equal(browser.js("document.activeElement.className"), "skip", "the first stop")
    equal([p for p in browser.problems if "favicon" not in p], [], "complaints in the console")


tell(World)
