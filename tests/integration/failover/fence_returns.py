#!/usr/bin/env python3
"""The fence of a failover, with real PostgreSQL and scripted agents, when the old primary's machine returns or hangs."""

from __future__ import annotations

import os
import signal
import subprocess
import time

import hooks_postgresql_world
from fence_scripted_agents import FAILS, WORKS, ScriptedAgents
from hooks_postgresql_world import Server, Writer
from lab import Lab, check, equal, story, tell, wait_until
from lab.runbook import markers

POWERED_OFF = "FAIRWAY_POWERED_OFF=east\n"
RETAINED = 4096  # bytes of a hook's output that the daemon keeps


class World(hooks_postgresql_world.World):
    def __init__(self, lab: Lab) -> None:
        super().__init__(lab)
        self.agents = ScriptedAgents(lab)
        self.outage = lab.directory / "off-east"

    def isolated_pair(self) -> tuple[Server, Server]:
        """East keeps running, but ssh does not reach it."""
        pair = self.pair()
        self.agents.reset()
        self.outage.touch()
        return pair

    def begin_fence(self, settings: str, seconds: int = 60) -> subprocess.Popen[str]:
        return self.begin("fence", self.east, self.west, f"unset -f cut_off\n{settings}", SECONDS_LEFT=seconds)

    def end_fence(self, fence: subprocess.Popen[str]) -> str:
        output = fence.communicate(timeout=150)[0]
        equal(fence.returncode, 0, f"{output}\nthe exit status")
        self.agents.await_end()
        return output


@story("a primary that returns before its power switch keeps its power, and no write is lost")
def _(w: World) -> None:
    east, west = w.isolated_pair()
    writer = Writer(east)
    reachable = f"[ ! -e {w.outage} ] && sleep 6"
    fence = w.begin_fence(w.agents.agent("a", f"{reachable} && {WORKS}", more=f"query=echo >>queries; {reachable}"))
    queries = w.agents.state / "queries"
    wait_until("the agent has failed twice", lambda: queries.exists() and len(queries.read_text()) > 1, 20)
    w.outage.unlink()
    output = w.end_fence(fence)
    check(not w.agents.orders() and POWERED_OFF not in output and not east.processes(), output)
    equal(markers(output, "east"), ["STOPPED_PRIMARY", "DELIVERED"], f"{output}\nthe markers")
    w.hook("promote", east, west)
    equal(writer.lost_in(west), set(), "lost writes")


@story("a primary that returns together with its power switch keeps its power")
def _(w: World) -> None:
    east, _ = w.isolated_pair()
    output = w.end_fence(w.begin_fence(w.agents.agent("a", WORKS, more=f"query=sleep 2.5; rm -f {w.outage}")))
    check(not w.agents.orders() and POWERED_OFF not in output and not east.processes(), output)


@story("no order and no cut_off begins while the fence is logged in, and its success ends an order that was not confirmed")
def _(w: World) -> None:
    east, west = w.isolated_pair()
    writer = Writer(east)
    west.link.flowing.clear()
    writer.more()
    # From the failure of the order on, its repetition and cut_off are due. The primary is then still sending its remaining writes.
    settings = w.agents.agent("a", f"rm {w.outage}; sleep 4; {FAILS}") + w.agents.agent("b", FAILS, more="query=false") + w.agents.cut_off("true")
    output = w.end_fence(w.begin_fence(settings))
    equal({name: len(times) for name, times in w.agents.orders().items()}, {"a": 1}, f"{output}\norders")
    check(POWERED_OFF in output and not east.processes(), output)


@story("the attempts for a machine that hangs after the login hold back neither the second agent nor cut_off")
def _(w: World) -> None:
    w.pair()
    w.agents.reset()
    begin = time.time()
    hangs = w.wrap("pg_controldata", "exec sleep 60")
    w.end_fence(w.begin_fence(f"{hangs}\n" + w.agents.agent("a", "sleep 2; false") + w.agents.agent("b", FAILS) + w.agents.cut_off("true"), 24))
    orders = w.agents.orders()
    check(list(orders) == ["a", "b", "cut_off"] and orders["a"][0] - begin > 14, f"{orders} after {begin}")
    equal(w.calls(), ["east"], "attempts")


@story("the fence reports only a running primary as stopped, and its writes as delivered only if the target has them")
def _(w: World) -> None:
    def reports(state: str, *expected: str, **variables: int) -> None:
        output = w.hook("fence", east, west, **variables)
        equal(markers(output, "east"), list(expected), f"{output}\n{state}")

    east, west = w.pair(recovery_min_apply_delay="1h")
    reports("a switchover", NO_LOSS=1)
    reports("a fenced server")
    east.boot()
    reports("a fenced server that runs")
    w.hook("unfence", east, west)
    wait_until("west streams", lambda: west.streams_from(east), 20)
    Writer(east)
    reports("the target has received the writes, and not applied them", "STOPPED_PRIMARY", "DELIVERED")
    w.hook("unfence", east, west)
    west.link.flowing.clear()
    Writer(east)
    reports("the target lacks writes", "STOPPED_PRIMARY", SECONDS_LEFT=15)
    east, west = w.pair()
    (w.lab.directory / "off-west").touch()
    reports("the target is unreachable", "STOPPED_PRIMARY")
    east, west = w.pair()
    os.kill(east.postmaster(), signal.SIGSTOP)
    reports("a hung server")
    east, west = w.pair()
    east.crash()
    reports("a crashed server")
    east, west = w.isolated_pair()
    reports("an unreachable machine", "POWERED_OFF")


@story("a primary that an interrupted attempt has stopped is reported by the attempt that succeeds")
def _(w: World) -> None:
    w.pair()
    w.agents.reset()
    once = w.agents.state / "once"
    loses_connection = f'drop() {{ ! mkdir {once} 2>/dev/null || {{ {w.remote} "$@" | sed "/^@result/,\\$d"; return 255; }}; {w.remote} "$@"; }}; remote=(drop)'
    output = w.end_fence(w.begin_fence(f"{loses_connection}\n" + w.agents.agent("a", WORKS, more="query=false")))
    check("does not run" in output, output)
    equal(markers(output, "east"), ["STOPPED_PRIMARY", "DELIVERED"], f"{output}\nthe markers")


@story("a fence that fails or is killed after it has stopped a running primary reports that, also after a long output")
def _(w: World) -> None:
    w.agents.reset()
    loses_connection = f'drop() {{ {w.remote} "$@" | sed "/^@result/,\\$d"; return 255; }}; remote=(drop)\n'
    for settings in ("unset -f cut_off", w.agents.cut_off("seq 5000; false")):
        east, west = w.pair()
        output = w.hook("fence", east, west, 1, "make sure that the databases of east are off", loses_connection + settings)
        equal(markers(output[-RETAINED:], "east"), ["STOPPED_PRIMARY"], f"{output}\nthe markers")
    output = w.hook("fence", east, west, 1, conf=loses_connection + "unset -f cut_off")
    equal(markers(output, "east"), [], f"{output}\nthe markers for a server that was stopped before")
    for number, noise in ((signal.SIGKILL, ":"), (signal.SIGTERM, "seq 5000")):
        w.pair()
        w.agents.reset()
        fence = w.begin_fence(loses_connection + w.agents.cut_off(f"{noise}; touch begun; sleep 200"))
        wait_until("cut_off begins", (w.agents.state / "begun").exists, 40)
        os.killpg(fence.pid, number)
        output = fence.communicate(timeout=20)[0]
        equal(markers(output[-RETAINED:], "east"), ["STOPPED_PRIMARY"], f"{output}\nthe markers after {number.name}")
        w.agents.await_end()


@story("a fence succeeds although the time of the comparison ends between the target's error and its exit status")
def _(w: World) -> None:
    east, west = w.pair()
    w.agents.reset()
    west.link.flowing.clear()
    Writer(east)
    slow = f'slow() {{ {w.remote} "$@"; status=$?; [[ $1 != *west* ]] || sleep 4; return $status; }}; remote=(slow)'
    output = w.end_fence(w.begin_fence(slow))
    equal(markers(output, "east"), ["STOPPED_PRIMARY"], f"{output}\nthe markers")


tell(World)
