#!/usr/bin/python3
"""The stage of the quick start: two throw-away datacenters on loopback and fairwayd on examples/quickstart.yaml.

packaging/quickstart calls it. Everything lives in one temporary directory that is gone afterwards, like every process.
"""

import os
import signal
import sys
import time

from stage import DNS, HTTP, ROOT, SHOP, WWW, main, say
from tour import play
from lab import Failure, Fairwayd, Process, Site, wait_until
from lab.fairwayd import SANITIZERS, program

CONFIG = ROOT / "packaging" / "examples" / "quickstart.yaml"
ADDRESSES = {"east": "127.0.1.1", "west": "127.0.2.1"}
WEB, DATABASE = 8080, 5432
PORTS = [DNS, HTTP] + [(address, port) for address in ADDRESSES.values() for port in (WEB, DATABASE)]


class Demo(Fairwayd):
    """Fairwayd on the example as it stands, its state and its socket in the lab's directory, and the two sites."""

    def __init__(self, lab):
        self.lab, self.name, self.process = lab, "fairwayd", None
        self.dns, self.http = DNS, HTTP
        self.state, self.socket = lab.directory / "state", lab.directory / "control.sock"
        self.config = lab.directory / "fairway.yaml"
        self.config.write_text(f"""# The example as it stands; what a real node has in /var/lib and /run is here, in the demonstration's directory.
include: ["{CONFIG}"]
state: {{directory: "{self.state}"}}
control: {{socket: "{self.socket}"}}
""")
        self.sites = {name: Site(lab, name, address, WEB, DATABASE) for name, address in ADDRESSES.items()}
        self.east, self.west = self.sites.values()

    def open(self):
        say("Starting two datacenters: nginx and PostgreSQL on 127.0.1.1 (east, primary) and 127.0.2.1 (west, standby)")
        self.east.web.start()
        self.west.web.start()
        self.east.database.start_primary()
        self.west.database.start_standby(self.east.database)
        say("Starting fairwayd with packaging/examples/quickstart.yaml")
        self.process = Process(
            self.lab, "fairwayd",
            [program("fairwayd"), "--config", self.config],
            env={"FAIRWAY_DEMO": str(self.lab.directory), **SANITIZERS})
        self.wait_ready()
        wait_until("both datacenters are eligible for www", lambda: all(e["fit"] for e in self.service(WWW)["endpoints"]), 20)
        return self

    def bring_back(self):
        """Starts what has died: a web tier as it was, a database as a standby of the other one."""
        for site, other in ((self.east, self.west), (self.west, self.east)):
            if not site.web.process.alive():
                site.web.start()
                say(f"Restarted the web server in {site.name}.")
            if not site.database.process.alive() and other.database.process.alive() and other.database.is_primary():
                site.database.rejoin(other.database)
                say(f"The database in {site.name} has rejoined as a standby ({site.database.rejoined_by}).")


def what_to_type(demo):
    ctl = os.path.relpath(program("fairwayctl"))
    east, west = (f"{s.web.process.pid} {s.database.process.pid}" for s in (demo.east, demo.west))
    return f"""
Fairway is running. In another terminal, from this directory:

             export FAIRWAY_SOCKET={demo.socket}
  query      dig @{DNS[0]} -p {DNS[1]} {SHOP} +short     # follows the database's primary: {demo.east.address}
             dig @{DNS[0]} -p {DNS[1]} {WWW} +short      # 70 % {demo.east.address}, 30 % {demo.west.address}
  inspect    {ctl} status
             {ctl} explain {SHOP} --client 192.0.2.1
             curl -s http://{HTTP[0]}:{HTTP[1]}/metrics
  drain      {ctl} drain --datacenter west --service {WWW} --reason "test"
             {ctl} undrain --datacenter west --service {WWW}
  outage     kill -9 {east}        # all of east (nginx and PostgreSQL); then query shop again
             kill -9 {west}        # or west
  recovery   kill -USR1 {os.getpid()}                # restart what was killed; a database rejoins as a standby
             {ctl} failback {SHOP}
  logs       {demo.lab.directory}/*.log

Ctrl-C stops everything and removes {demo.lab.directory}.
"""


def stay(demo):
    """Until a signal ends us; a failure if the daemon ends by itself."""
    signal.signal(signal.SIGUSR1, lambda *_: demo.bring_back())
    print(what_to_type(demo), flush=True)
    while demo.process.alive():
        time.sleep(0.5)
    raise Failure(f"fairwayd exited with status {demo.process.popen.returncode}")


def show(lab, tour):
    demo = Demo(lab).open()
    if tour:
        play(demo)
    else:
        stay(demo)


if __name__ == "__main__":
    sys.exit(main(show, PORTS))
