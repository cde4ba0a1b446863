#!/usr/bin/env python3
"""A new process does not take over while an automatic failover is pending, because it would not know the replication lag."""

from world import HEAD, SHOP, Fairwayd, Lab, check, equal, story, tell, wait_until

CONFIG = HEAD + """
self_doubt: {references: ["tcp://$http"]}
defaults: {check: {interval: 500ms, rise: 1, hold_down: 0s}}
services:
  shop.gtm.example.com:
    policy: {type: active_passive, follow: primary}
    failover: $failover
    application: {type: exec, command: [./probe, web]}
    stateful: {type: exec, command: [./probe, db], max_lag: 10s}
    hooks: {fence: {exec: [./fence]}, promote: {exec: [./promote]}}
    endpoints: {east: {addresses: [192.0.2.1]}, west: {addresses: [192.0.2.2]}}
"""
PROGRAMS = {
    "probe": """if [ -e lost.$FAIRWAY_DATACENTER ]; then echo '{"outcome": "unreachable"}'
elif [ $1 = web ]; then echo '{}'
elif [ -e primary.$FAIRWAY_DATACENTER ]; then echo '{"role": "primary"}'
else echo '{"role": "standby", "lag": "0s"}'; fi""",
    "fence": "rm -f primary.$FAIRWAY_FROM",
    "promote": "touch primary.$FAIRWAY_TO"}


def after_loss_of_east(lab: Lab, name: str, failover: str) -> Fairwayd:
    fairway = Fairwayd(lab, CONFIG, name=name, failover=failover)
    for program, text in PROGRAMS.items():
        (fairway.home / program).write_text(f"#!/bin/sh\ncd {fairway.home}\n{text}\n")
        (fairway.home / program).chmod(0o755)
    (fairway.home / "primary.east").touch()
    fairway.start()
    wait_until("west can take over", lambda: fairway.try_ctl("switch", SHOP, "--to", "west", "--dry-run").returncode == 0, 20, every=0.2)
    (fairway.home / "lost.east").touch()
    wait_until("east is unhealthy", lambda: fairway.endpoint(SHOP, "east")["stateful"] == "unready", 20)
    return fairway


@story("a takeover is refused while the failover waits for `after`, and succeeds when the old process has completed it")
def _(lab: Lab) -> None:
    fairway = after_loss_of_east(lab, "fairwayd-automatic", "{mode: automatic, after: 12s}")
    said = fairway.ctl("upgrade", expect=1)
    check(f"an automatic failover of {SHOP}" in said and "Repeat `fairwayctl upgrade`" in said, said)
    wait_until("it has failed over", lambda: fairway.addresses(SHOP) == ["192.0.2.2"] and not fairway.service(SHOP)["switch"], 30)
    equal(fairway.pid(), fairway.process.pid, "the process")
    fairway.upgrade()
    equal(fairway.addresses(SHOP), ["192.0.2.2"], "the answer of the new process")


@story("a failover that waits for approval does not prevent a takeover")
def _(lab: Lab) -> None:
    fairway = after_loss_of_east(lab, "fairwayd-approval", "approval")
    waiting = wait_until("the failover needs approval", lambda: fairway.service(SHOP)["switch"], 20)
    fairway.upgrade()
    switch = fairway.service(SHOP)["switch"]
    equal((switch["id"], switch["step"]), (waiting["id"], "awaiting approval"), "the switch in the new process")


tell()
