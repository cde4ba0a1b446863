#!/usr/bin/env python3
"""test-fence.sh with PostgreSQL in three sites, and two services that fail over automatically."""

from __future__ import annotations

import os
import signal
import subprocess
import time

import hooks_postgresql_world
from fence_test_world import Bench, service
from world import SHOP, Lab, check, equal, story, tell, wait_until

from lab.ec2_client import install_ec2_agent
from lab.runbook import Runbook

WORKS = "Every fence agent of west works"


class World(Bench):
    def __init__(self, lab: Lab) -> None:
        self.sites = sites = hooks_postgresql_world.World(lab)
        sites.clear(*sites.servers)
        self.east = sites.east.create()
        self.west = sites.west.create(self.east)
        sites.north.create(self.east)
        user = hooks_postgresql_world.USER.pw_name
        hooks = Runbook(lab, "postgresql", user)
        hooks.settings = "\n".join(line for line in sites.configuration.splitlines() if not line.startswith(("remote", "cut_off")))
        super().__init__(lab, hooks, {server.name: (server.crash, server.boot) for server in sites.servers})
        self.hook_mark = lab.directory / "hook-has-run"
        hook = f"{{exec: [/usr/bin/touch, {self.hook_mark}]}}"
        automatic = f"failover: {{mode: automatic, after: 0s}}, no_primary_hold: 3s, hooks: {{fence: {hook}, promote: {hook}}}"
        targets = {server.name: [server.address] for server in sites.servers}
        self.start_daemon(f"  db: {{type: postgres, port: {sites.port}, user: {user}, dbname: postgres, max_lag: 10s}}",
                          service("shop", targets, automatic) + service("api", targets, automatic))
        self.correct = self.agent("west db2", "west")


@story("after the confirmation, each agent switches the standby off and on")
def _(w: World) -> None:
    agents = w.correct + w.agent("west db2", "west", "device=2") + w.agent("east db1", "east")
    output = w.end(w.begin(agents, "shop west", "no\n"), 1, "A wrong agent cuts the power of the primary")
    check("echo action=on" in output, output)
    w.end(w.begin(agents, "shop west", "west\n"), 0, WORKS, "west", "west")
    check(w.west.streams_from(w.east), "west does not stream")


@story("the agent for EC2 switches the standby off and on")
def _(w: World) -> None:
    agent = install_ec2_agent(w.devices, """case $call in
        stop) [[ -e off-$plug ]] || touch "order-off-$plug" ;;
        start) [[ ! -e off-$plug ]] || touch "order-on-$plug" ;;
        describe) if [[ -e off-$plug ]]; then echo stopped; else echo running; fi ;;
        esac""")
    w.run(w.agent("west db2", "west", "region=test-1").replace(str(w.devices / "agent"), str(agent)), 0, WORKS, "west")


@story("it refuses wrong arguments, the primary, an ambiguous agent, and a freeze")
def _(w: World) -> None:
    w.end(w.begin(w.correct, "shop"), 2, "Usage")
    w.end(w.begin(w.correct, "--yes unknown west"), 1, "unknown")
    w.end(w.begin(w.correct, "--yes shop east"), 1, "east has the primary")
    w.run("", 1, "never runs cut_off")
    w.run(w.correct + w.agent("east db1", "west"), 1, "has the same options")
    w.daemon.ctl("freeze", "--reason", "test")
    w.end(w.begin(w.correct), 1, "cannot hold the failover", overrides=1)
    w.daemon.ctl("unfreeze")


@story("it refuses a machine with a name server or a primary")
def _(w: World) -> None:
    wrapper = f'remote=(wrapper); wrapper() {{ [[ $1 != west ]] || {{ %s; }}; {w.hooks.home}/ssh "$@"; }}\n'
    # With another process namespace, the daemon of this test is one on that machine.
    w.run(w.correct + wrapper % "readlink() { echo other; }; export -f readlink", 1, "runs a name server")
    w.run(w.correct + wrapper % f"hostname() {{ echo {w.east.address}; }}; export -f hostname", 1, "runs a primary")
    w.run(w.correct + f"hostname() {{ echo {w.west.address}; }}", 1, "is this name server")


@story("it refuses a standby only if commits depend on it")
def _(w: World) -> None:
    for names, says in (("west", "Commits in east wait"), ("north", "Not confirmed"), ("ANY 1 (west, north)", "Not confirmed")):
        w.east.set("synchronous_standby_names", names)
        w.end(w.begin(w.correct, "shop west"), 1, says)
    w.east.set("synchronous_standby_names", "")


@story("it refuses a standby that lags")
def _(w: World) -> None:
    w.west.link.flowing.clear()
    w.east.sql("INSERT INTO rows VALUES (0)")
    wait_until("west lags", lambda: (w.daemon.endpoint(SHOP, "west")["lag_ms"] or 0) > 11000, 30, every=0.5)
    w.run(w.correct, 1, "has not caught up")
    w.west.link.flowing.set()
    wait_until("west has caught up", lambda: w.daemon.endpoint(SHOP, "west")["lag_ms"] == 0, 30, every=0.5)
    w.await_health()


@story("it finds an account that may only read and an agent of an unrelated machine, and keeps an operator's override")
def _(w: World) -> None:
    w.end(w.begin(w.agent("west db2", "west", "forbidden=off") + w.correct, "--yes --fence-timeout 12 shop west"), 1, "(permission denied)")
    w.daemon.ctl("maintenance", "shop", "west", "--reason", "window")
    w.end(w.begin(w.agent("west db2", "mail") + w.correct), 1, "the standby still responds", "mail", overrides=1)
    equal(w.daemon.status()["overrides"][0]["reason"], "window", "the override")
    w.daemon.ctl("maintenance", "shop", "west", "--end")


@story("it restores the power when it is interrupted or killed, although the order takes effect only afterwards")
def _(w: World) -> None:
    for number, status in ((signal.SIGINT, 1), (signal.SIGKILL, -signal.SIGKILL)):
        process = w.begin(w.correct)
        wait_until("the order", w.orders, 60, every=0.2)
        os.killpg(process.pid, number)
        wait_until("the test stops", lambda: process.poll() != 0 and "Switching the power on" in w.log.read_text(), 20, every=0.2)
        time.sleep(5)  # the device is slow
        w.obey_until("the overrides end", lambda: not w.daemon.status()["overrides"])
        w.end(process, status, "Interrupted", "west")


@story("if the power stays off, it prints commands that restore it and end the overrides")
def _(w: World) -> None:
    agent = w.agent("west db2", "west", "forbidden=on")
    process = w.begin(agent, "--yes --timeout 10 shop west")
    w.obey_until("the test ends", lambda: process.poll() is not None)
    power_on, *releases = [line for line in w.log.read_text().partition("FAILED")[2].splitlines() if line.startswith("    ")]
    equal(len(w.daemon.status()["overrides"]), 4, "overrides")
    equal([a for a in w.daemon.status()["alarms"] if a["service"] and a["severity"] != "info" and not a.get("planned")], [], "alarms that page")
    with open(agent.split()[4], "a") as options:
        options.write("\nforbidden=nothing")
    command = subprocess.Popen(["bash", "-c", power_on])
    w.obey_until("the power is on", lambda: command.poll() == 0)
    for release in releases:
        w.daemon.ctl(*release.split()[1:])
    w.end(process, 1, "west does not respond", "west")
    w.await_health()


@story("it finds swapped agents and restores the primary, whose failure pages and starts no failover")
def _(w: World) -> None:
    process = w.begin(w.agent("west db2", "east") + w.correct + w.agent("east db1", "west", "device=1"))
    w.obey_until("east is off", lambda: w.switched or process.poll())
    wait_until("a critical alarm", lambda: w.daemon.service(SHOP)["trouble"] == "critical", 30, every=0.5)
    time.sleep(10)  # the machine boots for longer than no_primary_hold
    w.end(process, 1, "controls the wrong machine: east", "east")
    check(w.east.is_primary() and not w.hook_mark.exists(), "a failover has started")


tell(World)
