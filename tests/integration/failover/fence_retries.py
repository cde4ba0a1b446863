#!/usr/bin/env python3
"""The order, the retries and the end of the agents in a fence, with a scripted agent; and what the code of a settings file sees."""

from __future__ import annotations

import itertools
import os
import signal
import time

from fence_scripted_agents import AGENT, FAILS, HANGS, WORKS, ScriptedAgents
from world import Lab, check, equal, story, tell, wait_until

from lab.ec2_client import install_ec2_agent
from lab.runbook import Runbook

POWERED_OFF, ORDERED = "FAIRWAY_POWERED_OFF=east\n", "FAIRWAY_POWER_OFF_ORDERED=east\n"
RETAINED = 4096  # bytes of a hook's output that the daemon keeps


class World(ScriptedAgents):
    def __init__(self, lab: Lab) -> None:
        super().__init__(lab)
        self.hooks = Runbook(lab, "postgresql", "nobody")
        self.hooks.settings = "unset -f cut_off\n"
        for site in ("east", "west"):
            self.hooks.settings += f"host[{site}]={site} data[{site}]=/nonexistent conninfo[{site}]=none\n"
            self.hooks.ssh_fails(site, f"ssh: connect to host {site} port 22: No route to host")

    def fence(self, settings: str, status: int = 0, says: str = "", seconds: int = 60) -> dict[str, list[float]]:
        self.reset()
        self.hooks.run("fence", "east", "west", status, says, settings, seconds_left=seconds)
        self.await_end()
        return self.orders()

    def preflight(self, settings: str) -> str:
        self.reset()
        return self.hooks.run("preflight", "east", "west", 1, more=settings)


@story("an order that fails or hangs is repeated, and one that is only slow may finish")
def _(w: World) -> None:
    equal(len(w.fence(w.agent("a", f"(($(wc -l <orders) > 2)) && {WORKS}"))["a"]), 3, "orders")
    w.fence(w.agent("a", f"mkdir once && sleep 200; {WORKS}") + w.agent("b", f"sleep 28; {WORKS}", "east db2"), seconds=50)


@story("the next agent starts after 5 s beside one that has not finished, and cut_off does not")
def _(w: World) -> None:
    orders = w.fence(w.agent("a", "until [ -e second ]; do sleep 0.3; done; " + WORKS) + w.agent("b", "touch second; " + HANGS) + w.cut_off("true"))
    check(list(orders) == ["a", "b"] and orders["b"][0] - orders["a"][0] > 3, str(orders))


@story("a fence that keeps failing reports it, and tries until its time is up")
def _(w: World) -> None:
    begin = time.monotonic()
    orders = w.fence(w.agent("a", WORKS) + w.agent("b", "echo busy; false", "east db2"), 1, f"FAIRWAY_PROGRESS={w.program} for db2 failed: busy", 14)
    check(len(orders["a"]) == 1 and len(orders["b"]) > 1 and time.monotonic() - begin > 10, str(orders))


@story("cut_off runs once, when each agent has failed or used its share, and the agents continue")
def _(w: World) -> None:
    orders = w.fence(w.agent("a", FAILS) + w.agent("b", HANGS) + w.cut_off("true"), seconds=24)
    check(orders["cut_off"][0] - orders["b"][0] > 7, str(orders))
    for command in ("false", "sleep 200"):
        equal(len(w.fence(w.agent("a", f"grep -q cut_off orders && {WORKS}") + w.cut_off(command))["cut_off"]), 1, "runs of cut_off")


@story("no agent outlives a hook that is killed")
def _(w: World) -> None:
    w.reset()
    w.hooks.interrupt("fence", "east", "west", w.orders, w.agent("a", HANGS))
    w.await_end()


@story("an agent whose queries fail gets no order, and delays neither the next agent nor cut_off")
def _(w: World) -> None:
    for query in (FAILS, HANGS):
        w.reset()
        output = w.hooks.run("fence", "east", "west", 1, "for db1 failed", w.agent("a", WORKS, more=f"query={query}"), seconds_left=10)
        check(not w.orders() and ORDERED not in output, output)
        equal(list(w.fence(w.agent("a", WORKS, more=f"query={query}") + w.agent("b", WORKS), seconds=200)), ["b"], "the agents that were used")
        equal(list(w.fence(w.agent("a", WORKS, more=f"query={query}") + w.cut_off("true"), seconds=200)), ["cut_off"], "the methods that were used")


@story("an agent whose query is slow or lost gets its order")
def _(w: World) -> None:
    for query in ("[ -e off-a ] || sleep 7", "! mkdir once || sleep 200"):
        begin = time.time()
        check(w.fence(w.agent("a", WORKS, more=f"query={query}"), seconds=200)["a"][0] - begin < 100, "the order is late")


@story("a machine that rejects the key keeps its power, also if it was unreachable at first")
def _(w: World) -> None:
    error, rejection = w.hooks.home / "error-east", "postgres@east: Permission denied (publickey)."
    unreachable = error.read_text().strip()
    try:
        w.reset()
        output = w.hooks.run("fence", "east", "west", 1, "Permission denied", w.agent("a", WORKS, more=f"query=sleep 2; echo '{rejection}' >{error}"),
                             seconds_left=10)
        check(not w.orders() and POWERED_OFF not in output, output)
        equal(w.fence(w.agent("a", WORKS) + w.cut_off("true"), 1, "Permission denied"), {}, "orders")
    finally:
        w.hooks.ssh_fails("east", unreachable)


@story("a fence that has begun an order or cut_off reports that, also if it fails or is killed, and after a long output")
def _(w: World) -> None:
    w.fence(w.agent("a", FAILS), 1, ORDERED, seconds=6)
    verbose = "seq 5000"
    for command, status in ((verbose, 0), (f"{verbose}; false", 1)):
        output = w.hooks.run("fence", "east", "west", status, more=w.cut_off(command))
        check((ORDERED if status else POWERED_OFF) in output[-RETAINED:], f"no marker after {command}")
        check((POWERED_OFF in output) == (status == 0), "a failed fence claims that the machine is off")
    for settings, number in ((w.agent("a", f"touch begun; {HANGS}"), signal.SIGKILL), (w.cut_off(f"{verbose}; touch begun; sleep 200"), signal.SIGTERM)):
        w.reset()
        hook = w.hooks.start("fence", "east", "west", settings)
        wait_until("the power-off begins", (w.state / "begun").exists, 20)
        os.killpg(hook.pid, number)
        check(ORDERED in hook.communicate(timeout=20)[0][-RETAINED:], f"no marker after {number.name}")
        w.await_end()


@story("cut_off gets the input of the hook")
def _(w: World) -> None:
    w.fence("exec <<<'{}'\n" + w.cut_off('[ "$(cat)" = {} ]'))


@story("an agent with the same effective options for two machines withdraws readiness, and the fence skips it")
def _(w: World) -> None:
    first = w.agent("a", WORKS, more="ip=bmc\nssl_insecure=1")
    twins = first + w.agent("b", WORKS, "west db1", '# db2\r\n ssl-insecure=yes\r\nipaddr="bmc"\r\nport=a \r\npower_timeout=5\r\n')
    check(f"CANNOT_FENCE={w.program} has the same options" in w.preflight(twins + w.agent("c", WORKS) + w.cut_off("true")), "no marker")
    equal(list(w.fence(twins + w.agent("c", WORKS))), ["c"], "the agents that were used")
    equal(list(w.fence(twins + w.cut_off("true"))), ["cut_off"], "the methods that were used")
    equal(w.fence(twins, 1, "has the same options"), {}, "orders")
    other_account = w.agent("a", WORKS, "west db2", "ip=bmc\nssl_insecure=1\nusername=db2")
    check("FAIRWAY_" not in w.preflight(first + first + other_account), "a marker for one machine, or for different accounts")


@story("preflight warns of a fence_aws that lacks skip_race_check, or does not use it")
def _(w: World) -> None:
    stand_in = w.directory / "fence_aws"
    for knows, uses in itertools.product((False, True), repeat=2):
        stand_in.write_text(AGENT + "# skip_race_check\n" * knows)
        stand_in.chmod(0o755)
        output = w.preflight(w.agent("a", WORKS, more="skip_race_check=true" * uses).replace(str(w.program), str(stand_in)))
        equal("skip_race_check" in output, not (knows and uses), f"a warning in {output}")


@story("preflight warns, and keeps readiness, if only cut_off can fence a lost machine")
def _(w: World) -> None:
    outside, failing = w.agent("a", WORKS), w.agent("a", WORKS, more="query=false")
    for agents, warns in (("", True), (outside.replace(" outside", ""), True), (failing, True), (outside, False)):
        output = w.preflight(agents + w.cut_off("true"))
        equal("FAIRWAY_WARNING=Only cut_off can fence a lost machine in east" in output, warns, f"a warning in {output}")
        check("CANNOT_FENCE" not in output and not w.orders(), output)
        check("Only cut_off" not in w.preflight(agents), "a warning without a cut_off")


def ec2_agent(w: World, behavior: str, definitions: str = "") -> str:
    options = w.directory / "ec2.conf"
    options.write_text("region=test-1\nplug=i-1")
    return f"fence_agent east db1 {install_ec2_agent(w.directory, 'cd state; ' + behavior, definitions)} {options} outside\n"


@story("the agent for EC2 reports only a stopped or terminated instance as off, and preflight finds a client that fails")
def _(w: World) -> None:
    for state in ("pending", "running", "stopping", "shutting-down"):
        check("FAIRWAY_" not in w.preflight(ec2_agent(w, f"echo {state}")), f"a marker for {state}")
    for behavior, says in (("echo stopped", "as off"), ("echo terminated", "as off"), ("true", "i-1 is unknown"),
                           ("echo stopped; echo AuthFailure >&2; exit 2", "AuthFailure"), ("/nonexistent", "No such file")):
        output = w.preflight(ec2_agent(w, behavior))
        check("FAIRWAY_CANNOT_FENCE=" in output and says in output, output)


@story("preflight finds an instance of EC2 that could not be stopped, and a stopped one counts as off all the same")
def _(w: World) -> None:
    for definition, says in (("protection() { echo True; }", "i-1 has stop protection"),
                             ("protection() { echo UnauthorizedOperation >&2; exit 254; }", "UnauthorizedOperation"),
                             ("dry_run() { echo UnauthorizedOperation >&2; exit 254; }", "UnauthorizedOperation"),
                             ("dry_run() { echo 'Unknown options: --skip-os-shutdown' >&2; exit 252; }", "Unknown options")):
        output = w.preflight(ec2_agent(w, "echo running", definition))
        check("FAIRWAY_CANNOT_FENCE=" in output and says in output, output)
        w.fence(ec2_agent(w, "echo stopped", definition))


@story("the fence repeats a rejected stop of EC2, and waits while the instance is stopping")
def _(w: World) -> None:
    behavior = """[[ $call == describe ]] || { echo "$call 0" >>orders; ! mkdir once; exit; }
                  if (($(wc -l <orders) < 2)); then echo running; elif mkdir seen 2>/dev/null; then echo stopping; else echo stopped; fi"""
    equal(w.fence(ec2_agent(w, behavior)), {"stop": [0, 0]}, "orders")
    w.fence(ec2_agent(w, "echo stopping"), 1, "i-1 is still stopping", seconds=35)


@story("the code of a settings file sees its own variables and functions, whatever their names")
def _(w: World) -> None:
    names = "token agents from to site status end line outcome deadline configuration hooks_directory agent_site job_pids REFUSED".split()
    condition = " && ".join(f'[ "${name}" = mine ]' for name in names)
    functions = f"""left() {{ echo mine; }}
                    cut_off() {{ {condition} && [ "$(left) $1" = "mine east" ]; }}
                    wrapper() {{ {condition} && return 255; }}
                    remote=(wrapper)\n"""
    values = " ".join(f"{name}=mine" for name in names) + "\n"
    for keyword in ("", "readonly ", "declare -r "):
        w.fence(keyword + values + functions)
    w.fence(values + functions + w.agent("a", FAILS))
    w.fence(f"export {values}remote=(sh -c '{condition} && exit 255') cut_off=/bin/true")
    w.hooks.run("fence", "east", "west", more='cut_off() { [[ $from == east && ! ${token:-} && $FAIRWAY_TOKEN == 7 ]]; }', token=7)


tell(World)
