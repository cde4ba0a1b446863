#!/usr/bin/python3
"""Makes docs/images/status-page.png: the status page of a real daemon after the loss of a datacenter.

    FAIRWAY_BUILD=$PWD/build python3 -B tests/integration/alerts/status_picture.py

Needs the packages chromium, fonts-dejavu-core, nginx, pngquant and postgresql. All servers listen on loopback.
"""

import argparse
import base64
import subprocess

from evening_world import CONFIG, Evening
from page_world import Page
from world import ROOT, Lab, wait_until
from lab.chromium import Chromium

PICTURE = ROOT / "docs" / "images" / "status-page.png"
WIDTH, SERVICE_ROWS = 1200, 13


def main() -> None:
    argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter).parse_args()
    with Lab() as lab:
        world = Evening(lab)
        fairway = world.fairway
        fairway.stop()
        fairway.configure(CONFIG + "node: {name: ns1, runbook: true}\n")  # the default is the name of this machine
        world.start()

        def wait_for_headline(text: str) -> None:
            wait_until(f"the headline has {text!r}", lambda: text in Page(fairway.get("/")).headline, 60, every=0.2)

        wait_for_headline("All 13 services are up")
        world.east.kill()
        wait_for_headline("1 needs approval, 9 failed over")
        names = [service["name"] for service in fairway.status()["services"]]

        def shares_are_observed() -> bool:
            for name in names * 200:
                fairway.ask(name)
            return "no recent queries" not in fairway.get("/")

        wait_until("the page shows observed shares", shares_are_observed, 120, every=0.2)
        browser = Chromium(lab)
        browser.go("http://{}:{}/".format(*fairway.http), width=WIDTH)
        wait_until("the page is live", lambda: browser.js("document.getElementById('live').textContent") == "live", 10)
        height = browser.js(f"Math.floor(document.querySelectorAll('#services tbody tr')[{SERVICE_ROWS - 1}].getBoundingClientRect().bottom)")
        shot = browser.ask("Page.captureScreenshot", captureBeyondViewport=True, clip={"x": 0, "y": 0, "width": WIDTH, "height": height, "scale": 1})
    subprocess.run(["pngquant", "--force", "--strip", "--nofs", "--output", PICTURE, "128", "-"], input=base64.b64decode(shot["data"]), check=True)
    print(f"{PICTURE}: {PICTURE.stat().st_size} bytes")


if __name__ == "__main__":
    main()
