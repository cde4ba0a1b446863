#!/usr/bin/env python3
"""A switch that a release has stored at any of its steps continues to the right outcome.

    compat_switches.py RELEASE [--record]

tests/compat/RELEASE/switches has one service with its own database for each of CASES, and the state of a daemon that was killed while each
switch was at its step. This version starts on that state, without the faults that have held the switches.

--record writes these files anew, except hook.sh. FAIRWAY_BUILD must then be a build of the release.
"""

import argparse
import contextlib
import dataclasses
import functools
import json
import re
import shutil
import sqlite3
import time

from compat_world import EAST, OTHER, OWN, RELEASES, WEST, Json, copy_state, enter_namespace, record_state, write_record
from world import Fairwayd, Lab, check, equal, needs_namespaces, story, tell, wait_until
from lab.web import Request, WebServer

SITES = {"east": EAST, "west": WEST}
FIRST_PORT = 8100
STEPS = ("prepare", "fence", "promote", "unfence", "after_failover", "rejoin")
HEAD = f"""# Written by compat_switches.py --record.
node: {{name: compat}}
dns: {{listen: ["{OWN}:5353"]}}
http: {{listen: "{OWN}:9553"}}
control: {{socket: control.sock}}
state: {{directory: state}}
log: {{format: json}}
defaults: {{check: {{interval: 1s, timeout: 15s, retest: 100ms, hold_down: 1s, fall: 2, rise: 1}}}}
self_doubt: {{references: ["tcp://{OTHER}:8099"]}}
brake: {{max_share: 100%, within: 1s}}
zones: {{gtm.example.com: {{nameservers: {{ns1: [{OWN}]}}}}}}
datacenters: {{east: {{region: us-east}}, west: {{region: us-west}}}}
"""


@dataclasses.dataclass(frozen=True)
class Case:
    """A switch from east to west. The first word of its name is its kind: failover, switchover or failback."""

    name: str
    faults: dict[str, str]  # hold it while it is recorded: a step with a fault of hook.sh
    stored: Json            # part of the service's stored switch, or of its `rejoin` once the switch has ended
    hooks: str              # a regular expression for the hooks that are left to run, apart from preflight
    primary: str = "west"   # in the end
    command: str = ""       # the switch waits for this command of an operator
    effect: tuple[str, str] | None = None  # of a slow hook: a site and its role
    settings: Json = dataclasses.field(default_factory=dict)
    hold: int = 2           # seconds until a failover starts, and in which a promoted database must report its role
    early: bool = False     # it takes long to reach its step, so it begins before the others

    @property
    def service(self) -> str:
        return f"{self.name}.gtm.example.com"

    @property
    def kind(self) -> str:
        return self.name.partition("-")[0]


END = "(after_failover rejoin|rejoin after_failover)"
WHOLE = f"prepare fence promote {END}"
WAITS = "awaiting approval"
CASES = [
    Case("failover-approval", {}, {"step": WAITS, "fence_begun": False}, WHOLE, command="approve", settings={"failover": "approval"}),
    Case("failover-prepare", {"prepare": "hangs"}, {"step": "prepare"}, WHOLE),
    Case("failover-fence", {"fence": "hangs"}, {"step": "fence"}, f"fence promote {END}"),
    Case("failover-fence-failed", {"fence": "fails"}, {"step": WAITS, "resume": "fence"}, f"fence promote {END}", command="approve"),
    # A start from the tenth second after the fence on repeats it (L17a).
    Case("failover-fenced", {"fence": "breaks-target"}, {"step": "promote", "promotion_begun": False}, f"(fence )?promote {END}"),
    Case("failover-unfence", {"fence": "breaks-target", "unfence": "hangs"}, {"step": "unfence"}, "unfence", "east", early=True),
    Case("failover-promote", {"promote": "hangs"}, {"step": "promote", "promotion_begun": True}, f"promote {END}"),
    Case("failover-promoted", {"promote": "hangs-at-end"}, {"step": "promote", "promotion_begun": True}, f"promote {END}"),
    Case("failover-promote-failed", {"promote": "fails"}, {"step": WAITS, "resume": "promote"}, f"(fence )?promote {END}", command="approve"),
    Case("failover-await-role", {"promote": "is-slow"}, {"step": "await role"}, END, effect=("west", "primary 4"), hold=15, early=True),
    Case("failover-after", {"after_failover": "hangs"}, {"step": "after failover"}, END),
    Case("failover-rejoin", {"rejoin": "hangs"}, {}, "rejoin"),
    Case("failover-rejoin-failed", {"rejoin": "fails"}, {}, "rejoin", command="rejoin"),
    Case("switchover-preflight", {"preflight": "hangs"}, {"step": "preflight"}, WHOLE),
    Case("switchover-announce", {}, {"step": "announce"}, WHOLE, settings={"ttl": {"min": "1s", "max": "15s"}}),
    Case("switchover-prepare", {"prepare": "hangs"}, {"step": "prepare"}, WHOLE),
    Case("switchover-catch-up", {}, {"step": "catch up"}, f"fence promote {END}"),
    Case("switchover-fence", {"fence": "hangs"}, {"step": "fence"}, f"fence promote {END}"),
    Case("switchover-fence-failed", {"fence": "fails-at-end", "unfence": "fails"}, {"step": WAITS}, "unfence", "east", command="approve"),
    Case("switchover-fenced", {"fence": "is-slow"}, {"step": WAITS, "wait_cause": "old_primary"}, f"(fence )?promote {END}", effect=("east", "fenced 3")),
    Case("switchover-unfence", {"fence": "fails-at-end", "unfence": "hangs"}, {"step": "unfence"}, "unfence", "east"),
    Case("switchover-promote", {"promote": "hangs"}, {"step": "promote", "promotion_begun": True}, f"promote {END}"),
    Case("switchover-promoted", {"promote": "hangs-at-end"}, {"step": "promote", "promotion_begun": True}, f"promote {END}"),
    Case("switchover-promote-failed", {"promote": "fails"}, {"step": WAITS, "resume": "promote"}, f"promote {END}", command="approve"),
    Case("switchover-await-role", {"promote": "is-slow"}, {"step": "await role"}, END, effect=("west", "primary 4")),
    Case("switchover-after", {"after_failover": "hangs"}, {"step": "after failover"}, END),
    Case("switchover-old-answers", {}, {"step": "old answers"}, "rejoin", settings={"ttl": "30s"}, early=True),
    Case("switchover-rejoin", {"rejoin": "hangs"}, {}, "rejoin"),
    Case("failback-hook", {"failback": "hangs"}, {"step": "failback"}, f"failback {END}"),
]


def configuration(running: bool) -> str:
    """While the release is `running`, a short `no_primary_hold` starts the failovers. Afterwards only those before their fence keep it,
    because a start asks for approval if a step has begun longer ago than that, and its sites have not been probed yet."""
    checks, services = ["  web: {type: http, port: 8080, path: /healthz}"], []
    for port, case in enumerate(CASES, FIRST_PORT):
        position = "" if case.kind == "failover" else ", position: /position"
        checks.append(f"  {case.name}: {{type: http, port: {port}, path: /{case.name}, max_lag: 5m, "
                      f"facts: {{role: /role, epoch: /epoch, system: /system, lag: /lag{position}}}}}")
        steps = (*STEPS, *(step for step in ("preflight", "failback") if step in case.faults))
        service = {"policy": {"type": "active_passive", "follow": "primary", **({"order": ["west", "east"]} if case.kind == "failback" else {})},
                   "ttl": "1s", "failover": {"mode": "automatic", "after": "0s"}, "application": "web",
                   "no_primary_hold": f"{case.hold}s" if case.kind == "failover" and (running or case.hooks == WHOLE) else "5m",
                   "stateful": case.name, "hooks": {step: {"exec": ["./hook.sh"], "timeout": "5m"} for step in steps},
                   "endpoints": {site: {"addresses": [address]} for site, address in SITES.items()}, **case.settings}
        services.append(f"  {case.service}: {json.dumps(service)}".replace('"', ""))
    return "\n".join([HEAD, "checks:", *checks, "", "services:", *services, ""])


class World:
    """The databases have the roles that hook.sh writes to files."""

    def __init__(self, lab: Lab) -> None:
        needs_namespaces()
        self.fairway = Fairwayd(lab, configuration(running=True) if options.record else (FOLDER / "fairway.yaml").read_text())
        self.fairway.dns, self.fairway.http = (OWN, 5353), (OWN, 9553)
        self.home = self.fairway.home
        self.behind = False  # the standby of switchover-catch-up
        shutil.copy(FOLDER / "hook.sh", self.home)
        WebServer(OTHER, 8099)
        for site, address in SITES.items():
            WebServer(address, 8080, functools.partial(self.application, site), keep_alive=True)
            for port in re.findall(r"port: (81\d\d)", self.fairway.config.read_text()):
                WebServer(address, int(port), functools.partial(self.database, site), keep_alive=True)

    def application(self, site: str, request: Request) -> None:
        request.reply(503 if (self.home / f"{request.headers['Host'].partition('.')[0]}-{site}.unhealthy").exists() else 200)

    def database(self, site: str, request: Request) -> None:
        name = request.path[1:]
        role, epoch = self.role(name, site).split()
        ahead = self.behind and (name, site) == ("switchover-catch-up", "east")
        facts = {"role": role, "epoch": int(epoch), "system": name, "position": 8192 if ahead else 4096, **({"lag": 0} if role == "standby" else {})}
        # A fenced database is stopped. Once it has been replaced, it returns without a role.
        is_down = role == "down" or (role == "fenced" and not self.role(name, "west").startswith("primary"))
        request.reply(503 if is_down else 200, {} if role == "fenced" else facts)

    def role(self, name: str, site: str) -> str:
        return (self.home / f"{name}-{site}.role").read_text().strip()

    def set_role(self, name: str, site: str, role: str) -> None:
        (self.home / "new.role").write_text(role)
        (self.home / "new.role").rename(self.home / f"{name}-{site}.role")

    def runs(self, case: Case) -> list[list[str]]:
        """The step, the two sites, FAIRWAY_NO_LOSS and the id of each hook that has begun."""
        file = self.home / f"{case.name}.ran"
        return [line.split() for line in file.read_text().splitlines()] if file.exists() else []


# ---- recording

def stored_switch(world: World, case: Case) -> Json:
    with contextlib.closing(sqlite3.connect(f"file:{world.fairway.state}/state.db?mode=ro", uri=True)) as db:
        record = json.loads(db.execute("SELECT record FROM services WHERE name = ?", (case.service,)).fetchone()[0])
    return record["running"] or record["rejoin"]


def is_at_step(world: World, case: Case) -> bool:
    stored = stored_switch(world, case)
    return bool(stored) and case.stored.items() <= stored.items() and set(case.faults) <= {run[0] for run in world.runs(case)}


def begin(world: World, case: Case) -> None:
    (world.home / f"{case.name}.ran").unlink(missing_ok=True)
    for step, fault in case.faults.items():
        (world.home / f"{case.name}.{step}").write_text(fault)
    if case.kind == "failover":
        world.set_role(case.name, "east", "down 3")
    else:
        world.fairway.ctl(*(["failback", case.service] if case.kind == "failback" else ["switch", case.service, "--to", "west"]), "--no-wait")


def record(world: World) -> None:
    fairway = world.fairway
    for case in CASES:
        world.set_role(case.name, "east", "primary 3")
        world.set_role(case.name, "west", "standby 3")
    fairway.start()
    wait_until("both sites of each service are probed", lambda: all(s["followed"] and all(e["application"] == "ready" for e in s["endpoints"])
                                                                    for s in fairway.status()["services"]), 20, every=0.5)
    wait_until("the first preflight has passed", lambda: fairway.service("switchover-preflight.gtm.example.com")["preflights"], 20, every=0.5)
    for early in (True, False):
        world.behind = not early
        cases = [case for case in CASES if case.early == early]
        for case in cases:
            begin(world, case)
        for case in cases:
            wait_until(f"{case.name} is at its step", lambda: is_at_step(world, case), 20, every=0.2)
    fairway.process.kill()
    written = int(time.time() * 1000)
    equal([case.name for case in CASES if not is_at_step(world, case)], [], "switches that have left their step")
    switches = {case.name: {"id": world.runs(case)[0][4] if world.runs(case) else stored_switch(world, case)["id"],
                            "roles": {site: world.role(case.name, site) for site in SITES}} for case in CASES}
    write_record(FOLDER / "switches.json", {"written_ms": written, "switches": switches})
    (FOLDER / "fairway.yaml").write_text(configuration(running=False))
    shutil.rmtree(fairway.state / "served", ignore_errors=True)
    record_state(world.home, FOLDER)


# ---- continuing

def start(world: World) -> None:
    fairway = world.fairway
    for case in recorded_cases():
        for site, role in [*recorded()["switches"][case.name]["roles"].items(), *filter(None, [case.effect])]:
            world.set_role(case.name, site, role)
    copy_state(FOLDER, world.home, recorded()["written_ms"])
    fairway.start()
    wait_until("every member has been probed", lambda: all(member["last"] for member in fairway.status()["members"]), 15, every=0.2)
    check("state_set_aside" not in fairway.alarms(), "records were set aside")


def give_commands(world: World) -> None:
    fairway = world.fairway
    for case in (case for case in recorded_cases() if case.command):
        equal(world.runs(case), [], f"hooks of {case.name} before the command")
        if case.command == "approve":
            equal((fairway.service(case.service)["switch"] or {}).get("step"), WAITS, f"the step of {case.name}")
        fairway.ctl(case.command, recorded()["switches"][case.name]["id"] if case.command == "approve" else case.service)


def verify(world: World, case: Case) -> None:
    fairway, other = world.fairway, "east" if case.primary == "west" else "west"

    def has_ended() -> bool:
        return not fairway.service(case.service)["switch"] and world.role(case.name, other).startswith("standby")

    wait_until(f"the switch has ended, and {other} is a standby", has_ended, 30, every=0.2)
    wait_until(f"{case.primary} is served", lambda: fairway.addresses(case.service) == [SITES[case.primary]], 10)
    equal(world.role(case.name, case.primary).split()[0], "primary", f"the role of {case.primary}")
    equal(fairway.service(case.service)["followed"]["datacenter"], case.primary, "the followed primary")
    runs = [run for run in world.runs(case) if run[0] != "preflight"]
    steps = " ".join(run[0] for run in runs)
    check(re.fullmatch(case.hooks, steps), f"the hooks were '{steps}', expected '{case.hooks}'")
    for step, source, target, no_loss, switch in runs:
        equal((source, target, switch), ("east", "west", recorded()["switches"][case.name]["id"]), f"the sites and the id for {step}")
        if step in ("fence", "promote", "failback"):
            equal(no_loss, "0" if case.kind == "failover" else "1", f"FAIRWAY_NO_LOSS for {step}")
    entries = [json.loads(line) for line in fairway.log().splitlines() if line.startswith("{")]
    check(not any((entry["msg"], entry.get("service")) == ("switch-started", case.service) for entry in entries), "the switch has begun anew")


@functools.cache
def recorded() -> Json:
    return json.loads((FOLDER / "switches.json").read_text())


def recorded_cases() -> list[Case]:
    """A case may have been added since the release was recorded."""
    cases = {case.name: case for case in CASES}
    return [cases[name] for name in recorded()["switches"]]


parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("release", help="a folder of tests/compat")
parser.add_argument("--record", action="store_true", help="record the release")
options = parser.parse_args()
FOLDER = RELEASES / options.release / "switches"
if options.record:
    story("each switch is recorded at its step")(record)
else:
    story("the stored switches are read", stop=True)(start)
    story("those that need an operator have waited, and accept the command")(give_commands)
    for each in recorded_cases():
        story(f"{each.name} ends with the primary in {each.primary}")(functools.partial(verify, case=each))
enter_namespace()
tell(World)
