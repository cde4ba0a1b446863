#!/usr/bin/env python3
"""Makes docs/images/status-page.png: the status page of a real daemon after the loss of a datacenter.

    FAIRWAY_BUILD=$PWD/build python3 -B tests/integration/alerts/status_picture.py

The hour of the graph passes in three minutes, with a clock that runs faster.
Needs the packages chromium, fonts-dejavu-core, libfaketime, nginx, pngquant and postgresql. All servers listen on loopback.
"""

import argparse
import base64
import glob
import math
import random
import shutil
import subprocess
import time

from evening_world import CONFIG, Evening
from page_world import Page
from world import ROOT, Lab, check, wait_until
from lab.chromium import Chromium

PICTURE = ROOT / "docs" / "images" / "status-page.png"
WIDTH, SERVICE_ROWS = 1200, 7
SPEED, HOUR = 20, 3720


def pass_an_hour(world: Evening, names: list[str]) -> None:
    """With queries, a drain of eu, and the loss of east. It ends when the fast clock has caught up."""
    fairway = world.fairway
    library = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0]
    shutil.rmtree(fairway.state)
    began = time.monotonic()
    fairway.start(env={"LD_PRELOAD": library, "FAKETIME": f"-{HOUR - HOUR // SPEED} x{SPEED}", "FAKETIME_DONT_FAKE_MONOTONIC": "0"})
    events = [(900, lambda: fairway.ctl("drain", "eu", "--reason", "new routers")), (1600, lambda: fairway.ctl("undrain", "eu")),
              (3000, world.east.kill)]
    while (now := (time.monotonic() - began) * SPEED) < HOUR - SPEED:
        if events and now >= events[0][0]:
            events.pop(0)[1]()
        fairway.ask(random.choice(names))
        time.sleep(0.002 / (1 + 0.2 * math.sin(now / 500)))


def main() -> None:
    argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter).parse_args()
    with Lab() as lab:
        world = Evening(lab)
        fairway = world.fairway
        names = [service["name"] for service in fairway.status()["services"]]
        fairway.stop()
        node = "node: {name: ns1, runbook: true}\n"  # the default is the name of this machine
        fairway.configure(CONFIG.replace("interval: 1s", "interval: 20s, timeout: 15s").replace("max_lag: 10s, interval: 3s", "max_lag: 2m") + node)
        browser = Chromium(lab)
        pass_an_hour(world, names)
        check("1 needs approval, 9 failed over" in (headline := Page(fairway.get("/")).headline), headline)
        browser.go("http://{}:{}/".format(*fairway.http), width=WIDTH)
        wait_until("the page is live", lambda: browser.js("document.getElementById('live').textContent") == "live", 10)
        height = browser.js(f"Math.floor(document.querySelectorAll('#services tbody tr')[{SERVICE_ROWS - 1}].getBoundingClientRect().bottom)")
        shot = browser.ask("Page.captureScreenshot", captureBeyondViewport=True, clip={"x": 0, "y": 0, "width": WIDTH, "height": height, "scale": 1})
    subprocess.run(["pngquant", "--force", "--strip", "--nofs", "--output", PICTURE, "128", "-"], input=base64.b64decode(shot["data"]), check=True)
    print(f"{PICTURE}: {PICTURE.stat().st_size} bytes")


if __name__ == "__main__":
    main()
