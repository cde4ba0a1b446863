#!/usr/bin/env python3
"""fairwayctl test-page and the heartbeat, with real Alertmanagers and the shipped routes."""

import concurrent.futures
import json
import re
import threading
import urllib.request
from typing import Any

from world import HEAD, Fairwayd, Lab, check, equal, story, tell, wait_until
from lab.alertmanager import SHIPPED, Alertmanager, Pager
from lab.web import WebServer

CONFIG = HEAD + "alerts: {alertmanager: $urls, heartbeat: $heartbeat, repeat: 5s}\n"
ROUTES = (SHIPPED / "alertmanager.yml").read_text()


class World:
    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.pagers = [Pager(), Pager()]
        self.members = [Alertmanager(lab, f"alertmanager{n}", ROUTES.replace("http://127.0.0.1:9099/", pager.url)) for n, pager in enumerate(self.pagers)]
        self.fairway = Fairwayd(lab, HEAD).start()

    def use(self, *addresses: str, heartbeat: bool = False) -> None:
        self.fairway.configure(CONFIG, urls=json.dumps([f"http://{address}" for address in addresses]), heartbeat=json.dumps(heartbeat)).reload()

    def test(self, status: int, *options: str) -> list[Any]:
        result = self.fairway.try_ctl("--json", "test-page", *options, timeout=120)
        equal(result.returncode, status, f"the exit status, with {result.stdout}{result.stderr}")
        return list(json.loads(result.stdout)["alertmanagers"])


def results(members: list[Any]) -> list[str]:
    return [member["result"] for member in members]


@story("it needs an Alertmanager and a valid timeout")
def _(w: World) -> None:
    check("alerts.alertmanager" in w.fairway.ctl("test-page", expect=1), "the missing key is named")
    w.fairway.ctl("test-page", "--timeout", "soon", expect=2)


@story("each Alertmanager delivers a page of its own by the route of real pages, and then its resolution")
def _(w: World) -> None:
    w.use(*(member.address for member in w.members))
    equal(results(w.test(0)), ["delivered", "delivered"], "the results")
    wait_until("the pages are resolved", lambda: all([m["status"] for m in p.messages] == ["firing", "resolved"] for p in w.pagers), 30)
    equal(len({pager.messages[0]["groupLabels"]["page"] for pager in w.pagers}), 2, "the groups")
    equal(w.fairway.status()["incidents"], [], "the incidents")
    check("test-page" in w.fairway.ctl("history"), "the history has the command")


@story("a webhook that responds with 400 fails its Alertmanager, and so does one that keeps responding with 503")
def _(w: World) -> None:
    w.pagers[1].status = 400
    equal(results(w.test(1)), ["delivered", "failed"], "the results")
    w.pagers[0].status = 503
    equal(results(w.test(1, "--timeout", "5s")), ["failed", "failed"], "the results")
    wait_until("no page fires", lambda: not any(member.alerts() for member in w.members), 5)


@story("the heartbeat is no alarm, does not pass for a page that goes nowhere, and ends with its key")
def _(w: World) -> None:
    switch = Pager()
    route = {"matchers": ['alertname="FairwayHeartbeat"'], "receiver": "switch", "group_wait": "0s", "group_interval": "1s", "repeat_interval": "1s"}
    member = Alertmanager(w.lab, "alertmanager-mute", json.dumps({
        "route": {"receiver": "nobody", "routes": [route]}, "receivers": [{"name": "nobody"}, {"name": "switch", "webhook_configs": [{"url": switch.url}]}]}))
    w.use(member.address)
    w.use(member.address, heartbeat=True)
    labels = wait_until("the heartbeat arrives", lambda: switch.messages, 20)[0]["commonLabels"]
    equal((sorted(labels), labels["severity"], w.fairway.alarms()), (["alertname", "instance", "severity"], "info", []), "labels and alarms")
    check("empty receiver `nobody`" in w.test(1)[0]["detail"], "the receiver is named")
    w.use(member.address)
    wait_until("the heartbeat ends", lambda: not member.alerts(), 40, every=0.5)


@story("a muted route fails, intervals that do not apply change nothing, and a late notification is unconfirmed")
def _(w: World) -> None:
    pager = Pager()
    intervals = [{"name": "always", "time_intervals": [{"weekdays": ["sunday:saturday"], "days_of_month": ["1:-1"], "months": ["january:december"],
                                                        "times": [{"start_time": "00:00", "end_time": "24:00"}], "location": "Europe/Berlin"}]},
                 {"name": "past", "time_intervals": [{"years": ["2001"]}]}]
    pages = {"matchers": ['alertname="FairwayIncident"', 'severity=~"crit.*"']}
    warnings = {"match": {"severity": "warning"}, "mute_time_intervals": ["always"]}
    for n, (routes, status, words) in enumerate((([{**pages, "mute_time_intervals": ["always"]}], 1, "mutes"),
                                                 ([{**pages, "active_time_intervals": ["past"]}], 1, "mutes"),
                                                 ([warnings, {**pages, "mute_time_intervals": ["past"], "active_time_intervals": ["always"]}], 0, "webhook"),
                                                 ([{**pages, "group_wait": "1h"}, {"group_wait": "0s", "group_by": ["alertname"]}], 4, "late"))):
        member = Alertmanager(w.lab, f"alertmanager-{n}", json.dumps({
            "route": {"receiver": "pager", "routes": routes}, "time_intervals": intervals,
            "receivers": [{"name": "pager", "webhook_configs": [{"url": pager.url}]}]}))
        w.use(member.address)
        other = urllib.request.Request(f"http://{member.address}/api/v2/alerts", b'[{"labels": {"alertname": "Other"}}]', {"Content-Type": "application/json"})
        later = threading.Timer(15, lambda request=other: urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request).close())
        later.start()
        detail = w.test(status)[0]["detail"]
        later.cancel()
        check(words in detail, detail)


@story("unreadable counters leave the page unconfirmed, and an unreachable Alertmanager fails")
def _(w: World) -> None:
    proxy = WebServer("127.0.0.1", 0, lambda request: request.reply(200 if request.command == "POST" else 403))
    w.use(f"127.0.0.1:{proxy.port}")
    output = w.fairway.ctl("test-page", "--timeout", "5s", expect=4)
    check(re.search("unconfirmed.*HTTP 403", output), output)
    proxy.stop()
    equal(results(w.test(1)), ["failed"], "the results")


@story("a page that is never sent fails, also across a reload, and a running test refuses another and delays no stop")
def _(w: World) -> None:
    member = Alertmanager(w.lab, "alertmanager-slow", ROUTES.replace("group_wait: 5s", "group_wait: 1h").replace("http://127.0.0.1:9099/", Pager().url))
    w.use(member.address)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        test = pool.submit(w.test, 1, "--timeout", "25s")
        wait_until("the page fires", member.alerts, 10)
        check("in progress" in w.fairway.ctl("test-page", expect=1), "a second test is refused")
        w.use(w.members[0].address, member.address)
        check("no notification" in test.result()[0]["detail"], "the missing notification is reported")
        stopped = pool.submit(w.fairway.try_ctl, "test-page")
        wait_until("the page fires", member.alerts, 10)
        equal((w.fairway.stop(), stopped.result().returncode), (0, 3), "the exit statuses")


tell(World)
