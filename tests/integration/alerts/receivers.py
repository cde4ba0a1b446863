#!/usr/bin/env python3
"""The shipped receivers in a real Alertmanager. Loopback servers stand in for Slack, Teams and PagerDuty, and their messages are checked
against the vendors' published formats.

msteamsv2 needs Alertmanager 0.28 (Debian 13, or FAIRWAY_ALERTMANAGER=PROGRAM). An older one sends the same two templates as Slack fields.
"""

import json
import re
import shutil
import time
from typing import Any

import yaml

from world import Lab, check, equal, story, tell, wait_until
from lab.alertmanager import SHIPPED, Alertmanager, Pager, version

KEY = "0123456789abcdef0123456789abcdef"
COMMAND = "fairwayctl approve shop_eu.gtm.example.com:e1:west"
STATUS, RUNBOOK = "http://127.0.0.1:9553/?find=shop&site=east", "http://127.0.0.1:9553/docs/alarms.md#approval"
MARKUP = "<!channel> <@U1> <http://127.0.0.1/|x> [x](http://127.0.0.1/) **b** _i_ ``` &amp; {{DATE(2026-01-01T00:00:00Z)}} \\"
HEARTBEAT = {"labels": {"alertname": "FairwayHeartbeat", "severity": "info", "instance": "ns1"}}
HAS_TEAMS = version() >= (0, 28)


def shipped(name: str) -> Any:
    return yaml.safe_load((SHIPPED / f"{name}.yml").read_text())


def page(name: str, revision: int = 1, severity: str = "critical", node: str = "ns1", ended: bool = False, **annotations: str) -> dict[str, Any]:
    labels = {"alertname": "FairwayIncident", "severity": severity, "incident": name, "page": name, "revision": str(revision), "instance": node}
    usual = {"summary": f"shop needs approval ({name}, revision {revision}).", "description": f"East is down.\n{COMMAND}", "command": COMMAND,
             "status_url": STATUS, "runbook_url": RUNBOOK}
    return {"labels": labels, "annotations": usual | annotations, **({"endsAt": time.strftime("%FT%TZ", time.gmtime())} if ended else {})}


def slack_text(message: Any) -> tuple[str, str]:
    """Checks a message, and returns its title and its text as a reader sees them."""
    attachment, = message["attachments"]
    check(not message.get("link_names") and attachment["mrkdwn_in"] == ["text"], f"Slack would interpret names or markup: {message}")
    check(attachment["color"] in ("good", "warning", "danger") and attachment["fallback"] == attachment["title"], f"color and fallback: {message}")
    check(len(attachment["title"]) < 1024 and len(attachment["text"]) < 8000, "the message is too long for Slack")
    parts = attachment["text"].split("```")
    check(len(parts) % 2 == 1, f"a code block is not closed: {parts}")
    outside = re.sub(r"<http[^<>|]+\|(Status page|Runbook)>", "", "".join(parts[::2]))
    equal(outside.strip(), "", "text outside of code blocks and links")
    for text in (attachment["title"], *parts[1::2]):
        equal(re.findall(r"[<>]|&(?!amp;|lt;|gt;)", text), [], "control characters of Slack")
    title, text = (part.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&") for part in (attachment["title"], attachment["text"]))
    return title, text


def teams_text(message: Any) -> tuple[str, str]:
    if HAS_TEAMS:
        attachment, = message["attachments"]
        equal((message["type"], attachment["contentType"], attachment["content"]["type"]), ("message", "application/vnd.microsoft.card.adaptive", "AdaptiveCard"), "types")
        blocks = [block["text"] for block in attachment["content"]["body"]]
    else:
        blocks = [message["attachments"][0][field] for field in ("pretext", "text")]
    for block in blocks:
        rest = re.sub(r"(?m)^\*\*Next step\*\*$|(^|· )\[(Status page|Runbook|Alertmanager)\]\(http\S+\)", "", re.sub(r"\\[^\w\s]|\\_", "x", block))
        equal(re.findall(r"(?m)[\\`*_\[\]<>&]|\{\{|^[-+# ]\s*\w|^\d+\. |(?<!\n)\n(?!\n)", rest), [], "Markdown, or a line break that Teams ignores")
    title, text = (re.sub(r"\\(.)", r"\1", block) for block in blocks)
    return title, text


def pagerduty_text(message: Any) -> tuple[str, str]:
    payload, links = message["payload"], [link["href"] for link in message.get("links", [])]
    equal(message["routing_key"], KEY, "the key")
    check(message["event_action"] in ("trigger", "resolve") and 0 < len(message["dedup_key"]) <= 255, f"action and dedup_key: {message}")
    check(0 < len(payload["summary"]) <= 1024 and payload["source"] and payload["severity"] in ("critical", "error", "warning", "info"), f"the payload: {payload}")
    check(all(link.startswith("http") for link in links), f"links: {links}")
    return payload["summary"], "\n".join([payload["custom_details"]["command"], payload["custom_details"]["firing"], *links])


READERS = {"slack": slack_text, "teams": teams_text, "pagerduty": pagerduty_text}
LIMITS = {"slack": 40_000, "teams": 28_000, "pagerduty": 512_000}  # bytes


class World:
    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        shutil.copy(SHIPPED / "fairway.tmpl", lab.directory)
        self.pagers = {"slack": Pager(), "teams": Pager(202, b""), "pagerduty": Pager(202, {"status": "success"})}
        self.alertmanagers = [Alertmanager(lab, vendor, json.dumps(self.configuration(lab, vendor))) for vendor in self.pagers]

    def configuration(self, lab: Lab, vendor: str) -> Any:
        """Differs from the shipped one in the destination, the secret's file and the waiting times."""
        configuration, url, secret = shipped(f"alertmanager-{vendor}"), self.pagers[vendor].url, lab.directory / f"{vendor}.secret"
        secret.write_text(f"{KEY if vendor == 'pagerduty' else url}\n")
        receiver = configuration["receivers"][1]
        (settings,), = (value for key, value in receiver.items() if key != "name")
        settings.update({key: url if key == "url" else str(secret) for key in settings if key == "url" or key.endswith("_file")})
        if vendor == "teams" and not HAS_TEAMS:
            del receiver["msteamsv2_configs"]
            receiver["slack_configs"] = [{"api_url": url, "send_resolved": settings["send_resolved"], "pretext": settings["title"], "text": settings["text"]}]
            self.pagers[vendor].response = b"ok"
        for route in (configuration["route"], *configuration["route"]["routes"]):
            route.update(group_wait="1s", group_interval="1s")
        return configuration | {"global": {"pagerduty_url": url}}

    def send(self, marker: str, *alerts: dict[str, Any]) -> dict[str, tuple[Any, str, str]]:
        """For each vendor the next message with `marker` in its title: the JSON, the title and the text."""
        seen = {vendor: len(pager.bodies) for vendor, pager in self.pagers.items()}
        for alertmanager in self.alertmanagers:
            alertmanager.post(list(alerts))

        def find(vendor: str) -> tuple[Any, str, str] | None:
            for body in self.pagers[vendor].bodies[seen[vendor]:]:
                check(len(body) < LIMITS[vendor], f"{len(body)} bytes are too many for {vendor}")
                title, text = READERS[vendor](json.loads(body))
                if marker in title:
                    return json.loads(body), title, text
            return None
        return {vendor: wait_until(f"{vendor} receives {marker}", lambda: find(vendor), 20) for vendor in self.pagers}


@story("every file names its minimum version, and routes as alertmanager.yml does")
def _(world: World) -> None:
    for vendor in READERS:
        check(re.search(r"Needs Alertmanager 0\.\d+(\.\d+)? or later", (SHIPPED / f"alertmanager-{vendor}.yml").read_text()), f"{vendor} names no version")
        own, common = shipped(f"alertmanager-{vendor}"), shipped("alertmanager")
        routes = common["route"]["routes"]
        for route in (common["route"], *routes, *(child for parent in routes for child in parent.get("routes", ()))) if vendor == "pagerduty" else ():
            if route.get("group_by", ["alertname"]) != ["alertname"]:
                route["group_by"] += ["incident", "revision"] if "page" in route["group_by"] else ["alertname", "severity"]
        equal((own["route"], own["inhibit_rules"]), (common["route"], common["inhibit_rules"]), f"the routes of {vendor}")


@story("a page names the service, and has the command on its own line and both links")
def _(world: World) -> None:
    for vendor, (_, title, text) in world.send("first", page("first"), page("first", node="ns2")).items():
        check("shop" in title and COMMAND in text.splitlines() and STATUS in text and RUNBOOK in text, f"{vendor}: {title}\n{text}")


@story("a rise in severity is a new message and a new dedup_key, and the resolution has that key")
def _(world: World) -> None:
    warned = world.send("rise, revision 9", page("rise", 9, "warning"))
    risen = world.send("rise, revision 10", page("rise", 9, "warning", ended=True), page("rise", 10))
    resolved = world.send("rise, revision 10", page("rise", 10, ended=True))
    equal([sent["slack"][0]["attachments"][0]["color"] for sent in (warned, risen, resolved)], ["warning", "danger", "good"], "colors")
    for vendor in ("slack", "teams"):
        equal([sent[vendor][1].partition(":")[0] for sent in (warned, risen, resolved)], ["Warning", "Critical", "Resolved"], f"titles of {vendor}")
        check(COMMAND not in resolved[vendor][2], f"the resolution of {vendor} offers a command")
    events = [sent["pagerduty"][0] for sent in (warned, risen, resolved)]
    equal([(e["event_action"], e["payload"]["severity"]) for e in events], [("trigger", "warning"), ("trigger", "critical"), ("resolve", "critical")], "events")
    check(events[0]["dedup_key"] != events[1]["dedup_key"] == events[2]["dedup_key"], f"keys: {[e['dedup_key'] for e in events]}")
    wait_until("the warning is resolved", lambda: [m for m in world.pagers["pagerduty"].messages if (m["event_action"], m["dedup_key"]) == ("resolve", events[0]["dedup_key"])], 20)


@story("a resolution from Prometheus reports the end of the page, and not of the problem, because a node may still abstain")
def _(world: World) -> None:
    for ended in (False, True):
        alert = page("scraped", ended=ended)
        alert["labels"]["job"] = "fairway"
        sent = world.send("scraped", alert)
        equal(["This page has ended." in sent[vendor][1] for vendor in ("slack", "teams")], [ended, ended], "the titles")
        check(not any("is over" in title + text for _, title, text in sent.values()), f"the messages: {sent}")


@story("the heartbeat reaches no pager, and a test page does")
def _(world: World) -> None:
    alert = page("test-1")
    alert["labels"]["test"] = "true"
    world.send("test-1", HEARTBEAT, alert)
    world.send("test-1", alert | {"endsAt": time.strftime("%FT%TZ", time.gmtime())})
    equal([vendor for vendor, pager in world.pagers.items() if b"FairwayHeartbeat" in b"".join(pager.bodies)], [], "pagers with the heartbeat")


@story("the heartbeat is repeated to a dead man's switch once its line is uncommented")
def _(world: World) -> None:
    pager, switch = Pager(), Pager()
    text = (SHIPPED / "alertmanager.yml").read_text().replace("http://127.0.0.1:9099/", pager.url)
    text = re.sub(r'# (webhook_configs: \[\{url: )"[^"]+"', rf'\1"{switch.url}"', text)
    alertmanager = Alertmanager(world.lab, "heartbeat", re.sub(r"(_interval|_wait): (\d+)s", r"\1: \g<2>0ms", text))
    alertmanager.post([HEARTBEAT, {"labels": {"alertname": "FairwayOther", "severity": "info"}}])
    wait_until("the switch has three messages", lambda: len(switch.bodies) >= 3, 20)
    equal({alert["labels"]["alertname"] for message in switch.messages for alert in message["alerts"]}, {"FairwayHeartbeat"}, "the switch's alerts")
    equal(pager.bodies, [], "pages")


@story("the newest revision is shown, although another name server still has an older one")
def _(world: World) -> None:
    for vendor, (_, _, text) in world.send("nodes, revision 10", page("nodes", 9, command="fairwayctl status"), page("nodes", 10, node="ns2")).items():
        check(COMMAND in text.splitlines() and "fairwayctl status" not in text, f"{vendor}: {text}")


@story("a channel is told of both incidents that share a page")
def _(world: World) -> None:
    second = page("site", summary="blog is down (site).")
    second["labels"]["incident"] = "check-blog"
    for vendor, (_, title, text) in world.send("(site", page("site"), second).items():
        check(vendor == "pagerduty" or all(name in title + text for name in ("blog is down", "shop needs approval")), f"{vendor}: {title}\n{text}")


@story("users' text stays text")
def _(world: World) -> None:
    lines = [MARKUP, "# heading", "- item", "1. item", "> quote"]
    for vendor, (_, title, text) in world.send("markup", page("markup", summary=f"markup {MARKUP}", description="\n".join(lines), command=f"x {MARKUP}")).items():
        shown = [line.replace("```", "'''") if vendor == "slack" else line for line in lines]
        check(shown[0] in title and set(shown) <= set(text.splitlines()), f"{vendor}: {title}\n{text}")


@story("a long page is cut to each vendor's limit, and keeps its commands and links")
def _(world: World) -> None:
    for number, filler in enumerate(("<&", "\U0001f525", "s.gtm.example.com, ")):
        description = "\n".join([filler * 8000, "fairwayctl failback shop", *[filler * 20] * 500])
        for vendor, (_, _, text) in world.send(f"long{number}", page(f"long{number}", summary=f"long{number} {filler * 3000}", description=description)).items():
            check(COMMAND in text.splitlines() and RUNBOOK in text, f"{vendor} lacks the command or a link")
            check(vendor == "pagerduty" or "fairwayctl failback shop" in text.splitlines(), f"{vendor} lacks the line after a long one")


@story("alerts that are no page arrive with or without annotations: warnings in a channel together, and in PagerDuty each with its own dedup_key")
def _(world: World) -> None:
    alerts = [{"labels": {"alertname": "FairwayBare"}}, {"labels": {"alertname": "FairwayStandbyLag", "severity": "warning"}, "annotations": {"summary": "lags"}},
              {"labels": {"alertname": "FairwayUnreachable", "severity": "critical"}, "annotations": {"summary": "ns2 is unreachable"}}]
    world.send("ns2 is unreachable", *alerts)
    for vendor in ("slack", "teams"):
        wait_until(f"{vendor} has both warnings in one message", lambda: any(
            all(name in "".join(READERS[vendor](message)) for name in ("FairwayBare", "lags")) for message in world.pagers[vendor].messages), 20)
    wait_until("PagerDuty has three alerts", lambda: 3 == len({m["dedup_key"] for m in world.pagers["pagerduty"].messages
                                                               if pagerduty_text(m)[0] in ("FairwayBare", "lags", "ns2 is unreachable")}), 20)


@story("a critical alert without an incident waits behind no earlier alert, and those that begin together are one message")
def _(world: World) -> None:
    # The default group_interval of five minutes stays.
    pager, text = Pager(), (SHIPPED / "alertmanager.yml").read_text()
    alertmanager = Alertmanager(world.lab, "webhook", re.sub(r"(group_\w+): \d+s", r"\1: 1s", text).replace("http://127.0.0.1:9099/", pager.url))
    steps = [("FairwayCertificateEnds", "warning", ["ns1"]), ("FairwayUnreachable", "critical", ["ns1", "ns2"]),
             ("FairwayNodesDisagree", "critical", ["ns1"]), ("FairwayUnreachable", "critical", ["ns3"])]
    for number, (name, severity, nodes) in enumerate(steps, 1):
        alertmanager.post([{"labels": {"alertname": name, "severity": severity, "instance": node}} for node in nodes])
        wait_until(f"{name} of {nodes} arrives", lambda: len(pager.bodies) >= number, 20)
    equal([(message["commonLabels"]["alertname"], len(message["alerts"])) for message in pager.messages],
          [("FairwayCertificateEnds", 1), ("FairwayUnreachable", 2), ("FairwayNodesDisagree", 1), ("FairwayUnreachable", 3)], "the messages")


tell(World)
