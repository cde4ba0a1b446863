#!/usr/bin/env python3
"""Past incidents and their reports: downtime, objectives, approvals, drills, crashes, and a large journal."""

import contextlib
import datetime
import json
import sqlite3
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from world import (CHECKS, HEAD, RUN_HOOKS, SHOP, WWW, WWW_SERVICE, Fairwayd, check, equal, shop, story, tell, two_sites, wait_until,
                   words)

Json = dict[str, Any]
CONFIG = (HEAD + "defaults: {check: {interval: 1s, timeout: 1s, hold_down: 1s}}\n" + CHECKS
          + shop(RUN_HOOKS.replace("automatic", "approval") + "objectives: {rto: 2s, rpo: 5m}\nno_primary_hold: 5s")
          + WWW_SERVICE + "    objectives: {rto: 1h}\n")
HOSTILE = "a | b <img src=x> [c](http://x) `d` *e*"


def seconds(stamp: str) -> float:
    return datetime.datetime.fromisoformat(stamp).timestamp()


def service(report: Json, name: str) -> Json:
    return next((s for s in report["services"] if s["name"] == name), {})


class World:
    def __init__(self, lab: Any) -> None:
        self.east, self.west = two_sites(lab)
        self.environment = {"FAIRWAY_DEMO": str(lab.directory)}
        self.fairway = Fairwayd(lab, CONFIG, **words(self.east, self.west)).start(env=self.environment)
        self.await_health()

    def await_health(self) -> None:
        wait_until("all is healthy", lambda: all(e["fit"] for s in self.fairway.status()["services"] for e in s["endpoints"])
                   and self.fairway.endpoint(SHOP, "west")["lag_ms"] is not None, 60)

    def ask(self, *arguments: str) -> Json:
        return json.loads(self.fairway.ctl("--json", *arguments))

    def period(self) -> Json:
        return self.ask("report", "--since", "1d")

    def newest_line(self) -> int:
        return max((e["number"] for e in self.ask("history", "--limit", "1")["entries"]), default=0)

    def lines_after(self, number: int) -> list[Json]:
        return [e for e in self.ask("history", "--limit", "500")["entries"] if e["number"] > number]

    def lose_east(self, *options: str) -> None:
        """An answer is published, and its outage recorded, before its state is stored. Its history line comes after the state."""
        before = self.newest_line()
        self.fairway.ctl("drill", "lose", "east", *options)
        wait_until("the new answer is stored", lambda: any(
            e["what"] == "plan-changed" and e["service"] == WWW and e["drill"] for e in self.lines_after(before)), 30)
        wait_until("both outages are stored", lambda: service(r := self.ask("report", "last-drill"), WWW).get("until")
                   and service(r, SHOP).get("last_outage", {}).get("needs_hooks"), 30)

    def drill_result(self, number: int) -> Json:
        wait_until("the result is stored", lambda: number == sum(
            i["type"] == "drill" and i["result"] != "running" for i in self.ask("incidents")["incidents"]), 20)
        return self.ask("report", "last-drill")


@story("a quiet system has no incident, no downtime and no crash, and wrong requests are explained")
def _(world: World) -> None:
    report = world.period()
    equal([report[key] for key in ("services", "restarts", "crashes", "notes")], [[], [], 0, []], "the report")
    for wrong in (["report"], ["report", "nothing"], ["report", "x", "--since", "1h"], ["report", "--since", "soon"],
                  ["report", "--since", "1h", "--until", "2h"], ["incidents", "--limit", "0"]):
        world.fairway.ctl(*wrong, expect=2)
    equal([world.fairway.http_status(path) for path in ("/v1/incidents", "/v1/report?since=1h")], [403, 403], "at http.listen")
    for kind in ("transitions", "commands", "hooks", "reloads"):
        equal(world.ask("history", "--kind", kind, "--until", "1s").keys(), {"entries", "more"}, kind)


@story("a drill passes, survives a crash, marks its recovery, and keeps the operator's text as text", stop=True)
def _(world: World) -> None:
    fairway = world.fairway
    world.lose_east("--reason", HOSTILE)
    fairway.kill()
    fairway.start(env=world.environment)
    fairway.ctl("drill", "abort")
    report = world.drill_result(1)
    equal((report["drill"]["result"], report["drill"]["reason"], report["crashes"]), ("pass", HOSTILE, 1), str(report["drill"]))
    equal((service(report, WWW)["rto"]["status"], service(report, SHOP)["last_outage"]["end"]), ("met", "drill_ended"), "services")
    check("Result: pass" in fairway.ctl("drill", "status"), "drill status has the result")
    check(r"a \| b \<img src=x> \[c\](http\://x) \`d\` \*e\*" in fairway.ctl("report", report["id"]), "Markdown is escaped")
    equal(world.period()["services"], [], "a drill is no downtime")
    world.await_health()


@story("all history lines of a drill are marked, and one that ends before the failover fails")
def _(world: World) -> None:
    fairway = world.fairway
    fairway.ctl("drill", "lose", "east", "--for", "200ms")
    wait_until("it has expired", lambda: not world.ask("drill", "status")["running"], 20)
    equal(world.drill_result(2)["drill"]["result"], "fail", "the short drill")
    before = world.newest_line()
    world.lose_east()
    fairway.ctl("drill", "abort")
    world.await_health()
    world.drill_result(3)
    entries = world.lines_after(before)
    check({"drill", "end drill", "endpoint-fit"} <= {e["what"] for e in entries}, f"the history: {entries}")
    equal([e for e in entries if not e["drill"]], [], "unmarked lines")
    equal([i["result"] for i in world.ask("incidents")["incidents"] if i["type"] == "drill"], ["pass", "fail", "pass"], "drills")


@story("the loss of a site is one incident with downtime, objectives and the approver, through a restart", stop=True)
def _(world: World) -> None:
    fairway = world.fairway
    world.await_health()
    killed = time.time()
    world.east.kill()
    wait_until("the failover needs approval", lambda: "approval" in fairway.alarms(), 40)
    wait_until("the incident is stored", lambda: world.fairway.try_ctl("report", "datacenter-east").returncode == 0, 30)
    report = world.ask("report", "datacenter-east")
    equal((report["until"], service(report, SHOP)["until"], service(report, SHOP)["rpo"]["status"]), (None, None, "unknown"), "open")
    fairway.stop()
    fairway.start(env=world.environment)
    wait_until("it still needs approval", lambda: "approval" in fairway.alarms(), 40)
    approved = time.time()
    fairway.ctl("approve", fairway.service(SHOP)["switch"]["id"], timeout=120)
    wait_until("the outage has ended", lambda: service(world.ask("report", report["id"]), SHOP)["until"], 60)
    report = world.ask("report", report["id"])
    database, web = service(report, SHOP), service(report, WWW)
    verdict = next(e for e in report["timeline"] if e["what"] == "endpoint-unfit" and e["service"] == WWW and not e["drill"])
    check(killed - 1 <= seconds(web["since"]) < seconds(verdict["at"]), f"downtime begins before the verdict: {web}")
    check(seconds(database["since"]) < approved < seconds(database["until"]), f"the database was down until the approval: {database}")
    equal([(s["outages"], s["partial"], s["spans_restart"], s["last_outage"]["to"], s["rto"]["status"]) for s in (database, web)],
          [(1, False, True, "west", "missed"), (1, True, False, "west", "met")], "outages")
    equal(web["rto"]["achieved_ms"], web["downtime_ms"] + web["ttl_ms"], "the RTO includes the TTL")
    equal((database["rpo"]["status"], database["rpo"]["objective_ms"], web["rpo"]), ("met", 300_000, None), "RPO")
    equal([(a["service"], bool(a["operator"])) for a in report["actions"] if a["command"] == "approve"], [(SHOP, True)], "approvals")
    equal(([r["kind"] for r in report["restarts"]], report["crashes"]), (["stop"], 0), "restarts")
    check("east" in fairway.ctl("incidents"), "the list")
    check(f"{world.east.address}:{world.east.web.port}" in fairway.ctl("history", "--kind", "member-down"), "the target is named")


@story("a report keeps the objectives of its time, and tells an upgrade from a crash")
def _(world: World) -> None:
    world.fairway.configure(CONFIG.replace("rto: 2s", "rto: 1h")).reload()
    world.fairway.upgrade()
    wait_until("the upgrade is stored", lambda: len(world.period()["restarts"]) == 3, 20)
    report = world.period()
    equal(([r["kind"] for r in report["restarts"]], report["crashes"]), (["crash", "stop", "upgrade"], 1), "restarts")
    equal(service(report, SHOP)["rto"]["objective_ms"], 2000, "the objective")


@story("an outage that ends while a report is written is in that report once")
def _(world: World) -> None:
    names = [f"s{n}.example.com" for n in range(100)]

    def copy_outage(end: str) -> None:
        with contextlib.closing(sqlite3.connect(world.fairway.state / "journal.db", timeout=60, isolation_level=None)) as journal:
            journal.execute("PRAGMA synchronous=OFF")
            for name in names:
                journal.execute("INSERT INTO evidence(kind,at,what,service,datacenter,who,origin,record,result) "
                                "SELECT kind,at,what,?,datacenter,who,origin,record,result FROM evidence "
                                "WHERE service = ? AND json_extract(record, '$.end') = ? ORDER BY seq DESC LIMIT 1", (name, SHOP, end))
                time.sleep(0.01)

    copy_outage("open")
    with ThreadPoolExecutor() as pool:
        ending = pool.submit(copy_outage, "failed_over")
        while not ending.done():
            report = world.period()
            equal([name for name in names if service(report, name).get("outages") != 1], [], "missing or repeated")
        ending.result()
    check(service(world.period(), names[-1])["until"], "the outages have ended")


@story("a failover counts once if another outage precedes the count of its lost writes")
def _(world: World) -> None:
    name, start = "lossy.example.com", int(time.time()) - 600

    def record(began: int, ended: int, end: str, loss: int | None) -> str:
        times = {key: time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(start + t)) for key, t in (("began", began), ("ended", ended))}
        return json.dumps(times | {"cause": "database", "end": end, "to": "west", "has_database": True, "data_loss_ms": loss})

    with contextlib.closing(sqlite3.connect(world.fairway.state / "journal.db", timeout=60, isolation_level=None)) as journal:
        for outage in (record(0, 40, "failed_over", None), record(60, 62, "recovered", 0), record(0, 40, "failed_over", 45_000)):
            journal.execute("INSERT INTO evidence(kind,at,what,service,datacenter,who,origin,record,result) "
                            "SELECT kind,at,what,?,datacenter,who,origin,?,result FROM evidence WHERE what = 'outage' ORDER BY seq DESC LIMIT 1",
                            (name, outage))
    found = service(world.period(), name)
    equal((found["outages"], found["downtime_ms"], found["rpo"]["achieved_ms"], found["last_outage"]["end"]), (2, 42_000, 45_000, "recovered"),
          "outages, downtime, data loss and the last end")


@story("a large, pruned journal of an older version gives a bounded report that names its gaps")
def _(world: World) -> None:
    world.fairway.stop()
    start = int(time.time() * 1000) - 3_600_000
    with contextlib.closing(sqlite3.connect(world.fairway.state / "journal.db")) as journal, journal:
        journal.execute("DROP TABLE evidence")
        journal.execute("DELETE FROM entries")
        journal.executemany("INSERT INTO entries(kind,at,what,service,datacenter,who,origin,record,result) VALUES(0,?,?,?,'','','','{}','')",
                            ((start + 100 * n, "plan-changed", f"s{n % 500}.example.com") for n in range(25_000)))
    world.fairway.start(env=world.environment)
    wait_until("the start is stored", lambda: world.period()["restarts"], 60)
    report = world.period()
    equal((len(report["timeline"]), len(report["notes"]), report["crashes"]), (500, 4, 0), f"the report: {report['notes']}")


tell(World)
