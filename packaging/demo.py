#!/usr/bin/env python3
"""The stage of the quick start: two throw-away datacenters on loopback and fairwayd on examples/quickstart.yaml.

packaging/quickstart calls it. Everything lives in one temporary directory that is gone afterwards, like every process.
"""

import contextlib
import sys

from demo_commands import serve, write_environment
from stage import DNS, HTTP, ROOT, SHOP, WWW, main, say
from tour import play
from lab import Failure, Fairwayd, Process, Site, wait_until
from lab.fairwayd import SANITIZERS, program

CONFIG = ROOT / "packaging" / "examples" / "quickstart.yaml"
ADDRESSES = {"east": "127.0.1.1", "west": "127.0.2.1"}
STATUS_PAGE = f"Status page: http://{HTTP[0]}:{HTTP[1]}/"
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

    def restart_lost_primary(self) -> None:
        """Starts the last primary again if no standby replaces it, as after the loss of both datacenters."""
        databases = [site.database for site in self.sites.values()]
        if any(database.process.alive() for database in databases):
            with contextlib.suppress(Failure):  # a failover may be about to promote the standby
                wait_until("a database is primary", lambda: any(database.is_primary() for database in databases), 15)
                return
        site = self.sites[self.service(SHOP)["active"]]
        if not site.database.process.alive():
            site.database.restart()
            say(f"Restarted the primary database in {site.name}.")

    def recover(self) -> None:
        """Returns when a failback would be accepted."""
        self.restart_lost_primary()
        self.bring_back()
        say("Waiting until both datacenters are healthy. After a failure, that takes the hold-down of 30 s.")
        wait_until("both datacenters are healthy", self.healthy, 60)

    def healthy(self) -> bool:
        endpoints = self.service(SHOP)["endpoints"]
        roles = {endpoint["role"] for endpoint in endpoints}
        return roles == {"primary", "standby"} and all(endpoint["fit"] for endpoint in endpoints)


def what_to_type(demo):
    environment = write_environment(demo.lab.directory, program("fairwayctl"), demo.socket)
    dig = f"dig @{DNS[0]} -p {DNS[1]} +short"
    return f"""
{STATUS_PAGE}

In another terminal:

  setup      . {environment}    # provides fairwayctl and demo
  query      {dig} {SHOP}    # follows the database's primary: {demo.east.address}
             {dig} {WWW}     # 70 % {demo.east.address}, 30 % {demo.west.address}
  inspect    fairwayctl status
             fairwayctl explain shop --client 192.0.2.1
  drain      fairwayctl drain www west --reason test
             fairwayctl undrain www west
  outage     demo kill east              # nginx and PostgreSQL; or west. shop fails over within seconds
  recovery   demo recover                # restarts what is down; the old primary rejoins as a standby
  failback   fairwayctl failback shop    # after a failover: stops the primary in west, and promotes east
             demo recover                # makes west a standby again

The logs are in {demo.lab.directory}. Ctrl-C stops everything and removes that directory.
"""


def stay(demo):
    """Until a signal ends us; a failure if the daemon ends by itself."""
    commands = {**{f"kill {name}": site.kill for name, site in demo.sites.items()}, "recover": demo.recover}
    serve(demo.lab.directory, commands, demo.process.alive, what_to_type(demo))
    raise Failure(f"fairwayd exited with status {demo.process.popen.returncode}")


def show(lab, tour):
    demo = Demo(lab).open()
    if tour:
        say(STATUS_PAGE)
        play(demo)
    else:
        stay(demo)


if __name__ == "__main__":
    sys.exit(main(show, PORTS))
