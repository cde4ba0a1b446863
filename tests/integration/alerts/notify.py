#!/usr/bin/env python3
"""Who is told: a real Alertmanager hears of alarms, webhooks of transitions, streams of everything; and nobody waits for them."""

import json
import shutil
import time
import urllib.request

from world import HEAD, WEB_CHECKS, WWW, WWW_SERVICE, Fairwayd, Process, check, equal, story, tell, two_sites, wait_until, words
from lab.fairwayd import SANITIZERS, program
from lab.pki import issue, server_context
from lab.web import WebServer
from lab.world import ROOT

TOKEN = "a-token-of-the-webhook-0123456789"
CONFIG = HEAD + WEB_CHECKS.replace("path: /healthz", "path: /healthz, interval: 1s, rise: 2, hold_down: 0s") + WWW_SERVICE + """
alerts:
  alertmanager: ["http://$alertmanager"]
  webhooks:
    - {url: "https://localhost:$hook/token-in-a-path", token: hook.token, ca: hook.pem}
    - "https://127.0.0.1:$hook/not-believed"
  repeat: 5s
"""
ALERTMANAGER = "route: {receiver: nobody, group_wait: 0s}\nreceivers: [{name: nobody}]\n"


class Webhook:
    """An HTTPS server with a certificate of its own making; refuses everything while `fails`."""

    def __init__(self, home):
        issue(home, "hook", "subjectAltName=DNS:localhost", subject="/CN=localhost", by=None, days=3)
        (home / "hook.token").write_text(TOKEN + "\n")
        self.fails, self.refused, self.told, self.incidents = False, 0, [], set()
        self.server = WebServer("127.0.0.1", 0, self.respond, tls=server_context(home, "hook"))

    def respond(self, request):
        good = not self.fails and request.headers["Authorization"] == f"Bearer {TOKEN}" and request.path == "/token-in-a-path"
        if good:
            message = json.loads(request.body)
            self.told += message["transitions"]
            self.incidents |= {(i["id"], i["text"].partition(" since")[0]) for i in message["incidents"]}
        else:
            self.refused += 1
        request.reply(204 if good else 503)

    def changes(self):
        return [t["change"] for t in self.told]


class Pager:
    """What Alertmanager sends its messages to."""

    def __init__(self):
        self.told = []
        self.url = f"http://127.0.0.1:{WebServer('127.0.0.1', 0, self.respond).port}/"

    def respond(self, request):
        self.told.append(json.loads(request.body))
        request.reply()


class Chat(Pager):
    """Refuses a message without a `text`, as Slack's incoming webhooks do."""

    def respond(self, request):
        if "text" in json.loads(request.body):
            super().respond(request)
        else:
            request.reply(400)


class Alertmanager:
    def __init__(self, lab, name, config):
        host = lab.address(90)
        self.address = f"{host}:{lab.free_port(host)}"
        file = lab.directory / f"{name}.yml"
        file.write_text(config)
        Process(lab, name, ["prometheus-alertmanager", f"--config.file={file}", "--cluster.listen-address=",
                            f"--web.listen-address={self.address}", f"--storage.path={lab.directory}/{name}"])


class World:
    def __init__(self, lab):
        self.lab = lab
        self.east, self.west = two_sites(lab, database=False)
        self.alertmanager = Alertmanager(lab, "alertmanager", ALERTMANAGER).address
        self.fairway = Fairwayd(lab, "{}", alertmanager=self.alertmanager, **words(self.east, self.west))
        self.hook = Webhook(self.fairway.home)
        self.fairway.configure(CONFIG, hook=self.hook.server.port).start()
        wait_until("both are fit", lambda: all(e["fit"] for e in self.fairway.service(WWW)["endpoints"]), 20)

    def alerts(self, address=None):
        """What Alertmanager has, or None if it does not answer yet."""
        try:
            with urllib.request.urlopen(f"http://{address or self.alertmanager}/api/v2/alerts?active=true", timeout=5) as reply:
                return {(a["labels"]["alertname"], a["labels"].get("service", "").rstrip("."), a["labels"].get("datacenter", "")): a
                        for a in json.loads(reply.read())}
        except OSError:
            return None


@story("an alarm is at Alertmanager, with its words, and is resolved there when it ends")
def _(world):
    wait_until("Alertmanager answers", lambda: world.alerts() is not None, 20)
    key = ("FairwayEndpointUnfit", WWW, "east")
    check(key not in world.alerts(), "nothing is told of east yet")
    world.east.web.kill()
    wait_until("east is not fit", lambda: not world.fairway.endpoint(WWW, "east")["fit"], 20)
    begin = time.monotonic()
    alert = wait_until("Alertmanager knows it", lambda: world.alerts().get(key), 10)
    print(f"  told of an alarm within {time.monotonic() - begin:.1f} s")
    equal((alert["labels"]["severity"], bool(alert["labels"]["instance"]), "east" in alert["annotations"]["summary"] or bool(alert["annotations"]["summary"])),
          ("warning", True, True), f"its labels: {alert}")
    world.east.web.start()
    wait_until("east is fit again", lambda: world.fairway.endpoint(WWW, "east")["fit"], 20)
    wait_until("Alertmanager knows that it has ended", lambda: key not in world.alerts(), 10)


@story("a webhook hears of each transition once, in order, over TLS with its token, through failures too")
def _(world):
    fairway, hook = world.fairway, world.hook
    wait_until("the webhook knows of east", lambda: {"member-down", "endpoint-unfit", "endpoint-fit"} <= set(hook.changes()), 20)
    check(("datacenter-east", "All checks in east have been failing") in hook.incidents, f"and what it comes to: {hook.incidents}")
    hook.fails = True
    fairway.ctl("drain", "--datacenter", "west", "--reason", "to tell of")
    wait_until("it is refused", lambda: hook.refused, 20)
    hook.fails = False
    fairway.ctl("undrain", "--datacenter", "west")
    wait_until("it is told in the end", lambda: "override-ended" in hook.changes(), 30)
    ids = [t["id"] for t in hook.told]
    equal(ids, sorted(set(ids)), "each once and in order")
    history = json.loads(fairway.ctl("--json", "history", "--kind", "transition", "--limit", "1000"))["entries"]
    equal(set(ids), {e["transition"] for e in history if e["transition"] <= ids[-1]}, "all of them")


@story("a certificate that nobody vouches for is not believed; failures are counted and told, and no secret is")
def _(world):
    fairway = world.fairway
    host = f"127.0.0.1:{world.hook.server.port}"
    wait_until("failures are counted", lambda: (fairway.metric("fairway_notifications_failed_total", via="webhook", host=host) or 0) > 0, 20)
    equal(fairway.metric("fairway_notifications_sent_total", via="webhook", host=host), 0, "what was sent there")
    check(fairway.metric("fairway_notifications_sent_total", via="alertmanager", host=world.alertmanager) > 0, "Alertmanager's are counted")
    said = fairway.log() + fairway.get("/metrics")
    check("msg=notifications-fail" in said, "the log says so")
    check(TOKEN not in said and "token-in-a-path" not in said, "no secret in the log or on the pages")


@story("a stream tells what happens as it happens, and where it was when it comes back")
def _(world):
    fairway = world.fairway
    stream = urllib.request.urlopen(f"http://{fairway.http[0]}:{fairway.http[1]}/v1/events", timeout=20)
    equal(stream.headers["Content-Type"], "text/event-stream", "type")
    equal(stream.readline(), b"retry: 2000\n", "the first line")
    fairway.ctl("drain", "--datacenter", "west", "--reason", "to stream")
    seen, last = [], None
    while "command" not in seen:
        line = stream.readline().decode()
        check(line, "the stream goes on")
        seen += [line[7:].strip()] if line.startswith("event: ") else []
        last = line[4:].strip() if line.startswith("id: ") else last
    check("transition" in seen, f"events: {seen}")
    stream.close()
    fairway.ctl("undrain", "--datacenter", "west")
    again = urllib.request.urlopen(urllib.request.Request(f"http://{fairway.http[0]}:{fairway.http[1]}/v1/events", headers={"Last-Event-ID": last}), timeout=20)
    lines = [again.readline().decode() for _ in range(5)]
    check(f"id: {int(last) + 1}\n" in lines, f"what was missed: {lines}")
    again.close()


@story("status --watch shows a change as it happens, for people and as a line of JSON, and ends with the daemon")
def _(world):
    fairway = world.fairway
    watches = [Process(world.lab, name, [program("fairwayctl"), "--socket", fairway.socket, *words], env=SANITIZERS)
               for name, words in (("people", ["status", "--watch"]), ("programs", ["--json", "status", "--watch"]))]
    wait_until("both have begun", lambda: all(WWW.partition(".")[0] in w.log.read_text() for w in watches), 20)
    fairway.ctl("drain", "--datacenter", "west", "--reason", "seen by watchers")
    wait_until("both show it", lambda: all("seen by watchers" in " ".join(w.log.read_text().split()) for w in watches), 10)
    check(json.loads(watches[1].log.read_text().splitlines()[-1])["overrides"], "a line of JSON")
    fairway.ctl("undrain", "--datacenter", "west")
    fairway.upgrade()
    fairway.ctl("drain", "--datacenter", "west", "--reason", "seen after the upgrade")
    wait_until("both go on after an upgrade", lambda: all("seen after the upgrade" in " ".join(w.log.read_text().split()) for w in watches), 20)
    fairway.ctl("undrain", "--datacenter", "west")
    fairway.stop()
    for w in watches:
        w.ended_by_us = True
        equal(w.popen.wait(30), 3, "its status")


def paged_fairway(world, name, alerts, **more):
    fairway = Fairwayd(world.lab, CONFIG.partition("alerts:")[0] + alerts, name=name, **more, **words(world.east, world.west)).start()
    wait_until("both are fit", lambda: all(e["fit"] for e in fairway.service(WWW)["endpoints"]), 20)
    return fairway


@story("a datacenter that dies is one page and one resolution, also if it returns while the daemon is stopped")
def _(world):
    shipped = (ROOT / "packaging" / "prometheus" / "alertmanager.yml").read_text()
    pager, chat = Pager(), Chat()
    second = Alertmanager(world.lab, "pager", shipped.replace("http://127.0.0.1:9099/", pager.url).replace("group_interval: 10s", "group_interval: 2s"))
    alerts = 'alerts: {alertmanager: ["http://$to"], webhooks: [{url: "$chat", format: incidents}], status_url: "https://gtm.example.com/ns1"}\n'
    fairway = paged_fairway(world, "paged", alerts, to=second.address, chat=chat.url)
    world.east.web.kill()
    wait_until("the page arrives", lambda: pager.told and chat.told, 40)
    [page] = pager.told[0]["alerts"]
    equal([page["labels"][key] for key in ("alertname", "incident", "severity")], ["FairwayIncident", "datacenter-east", "warning"], "its labels")
    text = page["annotations"]
    check(text["summary"].startswith(f"{WWW} is served from west. All checks in east have been failing since "), text)
    equal((text["command"], text["runbook_url"]), (f"fairwayctl status {WWW}", "https://gtm.example.com/ns1/docs/alarms.md#endpoint_unfit"), "the next step")
    check(text["summary"] in chat.told[0]["text"] and f"\n{text['command']}\n" in chat.told[0]["text"], chat.told[0])
    check(("FairwayDatacenterDown", "", "east") in world.alerts(second.address), "the datacenter has an alert of its own")
    equal(fairway.metric("fairway_datacenter_down", datacenter="east"), 1, "and a metric")
    uid = page["labels"]["incident_uid"]
    fairway.stop()
    fairway.start()
    wait_until("the same incident is back", lambda: [i["uid"] for i in fairway.status()["incidents"] if i["id"] == "datacenter-east"] == [uid], 20)
    fairway.stop()
    world.east.web.start()
    fairway.start()
    wait_until("it is resolved", lambda: pager.told[-1]["status"] == "resolved" and chat.told[-1]["event"] == "ended", 60)
    wait_until("no alert of the earlier processes is left", lambda: world.alerts(second.address) == {}, 20)
    equal([(m["status"], len(m["alerts"])) for m in pager.told], [("firing", 1), ("resolved", 1)], "the pager's messages")
    equal([(m["event"], m["incident"]["uid"]) for m in chat.told], [("began", uid), ("ended", uid)], "the chat's messages")
    fairway.stop()


@story("a daemon that has lost its state resolves the alerts that it sent before")
def _(world):
    second = Alertmanager(world.lab, "forgetful", ALERTMANAGER)
    fairway = paged_fairway(world, "wiped", 'alerts: {alertmanager: ["http://$to"], repeat: 10m}\n', to=second.address)
    world.east.web.kill()
    wait_until("the alert arrives", lambda: ("FairwayEndpointUnfit", WWW, "east") in (world.alerts(second.address) or {}), 20)
    fairway.kill()
    shutil.rmtree(fairway.state)
    world.east.web.start()
    fairway.start()
    wait_until("no alert is left", lambda: world.alerts(second.address) == {}, 20)
    fairway.stop()


@story("a receiver that refuses messages raises an alarm, which ends when the format is corrected")
def _(world):
    chat = Chat()
    fairway = paged_fairway(world, "refused", 'alerts: {webhooks: ["$chat"]}\n', chat=chat.url)
    [alarm] = wait_until("the alarm is raised", lambda: [a for a in fairway.status()["alarms"] if a["id"] == "notifications"], 20)
    check("HTTP 400" in alarm["text"] and "format: incidents" in alarm["text"], alarm)
    fairway.configure(CONFIG.partition("alerts:")[0] + 'alerts: {webhooks: [{url: "$chat", format: incidents}]}\n')
    fairway.ctl("reload")
    wait_until("the alarm ends", lambda: "notifications" not in fairway.alarms(), 20)
    fairway.stop()


tell(World)
