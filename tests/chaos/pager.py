"""A real Alertmanager with the shipped configuration, and the pager that it notifies. Both run beside the test, which no fault affects."""

import json
import pathlib
import re
import time
from typing import Any

from lab.web import Request, WebServer
from lab.world import accepts

from . import processes
from .history import SERVICES, Page
from .network import ROUTER
from .store import Store, wait_for

CONFIGURATION = "alertmanager.yml"
PORT = 9093
PROCESS = "prometheus-aler"  # its name in /proc
WEBHOOK = "127.0.0.1", 9099  # as shipped; a schedule has a loopback interface of its own
SEVERITIES = ("", "info", "warning", "critical")


def page_of(message: dict[str, Any], at: float) -> Page:
    """Reads the body of Alertmanager's webhook."""
    firing = [alert for alert in message["alerts"] if alert["status"] == "firing"]
    critical = " ".join(value for alert in firing if alert["labels"].get("severity") == "critical"
                        for value in (*alert["labels"].values(), *alert["annotations"].values()))
    severity = max((alert["labels"].get("severity", "warning") for alert in firing), key=SEVERITIES.index, default="")
    summaries = dict.fromkeys(f"{alert['labels'].get('incident', '')}: {alert['annotations'].get('summary', '')}" for alert in firing or message["alerts"])
    services = tuple(service for service in SERVICES if re.search(rf"\b{service}\b", critical))
    revisions = tuple((labels.get("instance", ""), labels.get("incident_uid", ""), int(labels.get("revision", 0))) for labels in (a["labels"] for a in firing))
    return Page(at, message["groupKey"], severity, services, "fairwayctl approve" in critical, " | ".join(summaries), revisions)


def listen(store: Store, pages: list[Page]) -> None:
    """On the loopback interface of the caller's machine."""
    def receive(request: Request) -> None:
        pages.append(page_of(json.loads(request.body), time.time()))
        with open(store.logs / "pages.jsonl", "ab") as log:
            log.write(request.body)
        request.reply()

    WebServer(*WEBHOOK, receive)


def start(store: Store, configuration: pathlib.Path, pages: list[Page]) -> None:
    listen(store, pages)
    processes.spawn(None, store.logs / "alertmanager.log", "prometheus-alertmanager", f"--config.file={configuration}", "--cluster.listen-address=",
                    f"--web.listen-address={ROUTER}:{PORT}", f"--storage.path={store.machines}/alertmanager")
    wait_for("Alertmanager listens (see alertmanager.log)", lambda: accepts(ROUTER, PORT), 60)
