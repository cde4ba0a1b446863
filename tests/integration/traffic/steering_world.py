"""What the tests of traffic steering share: counting answers as a client and as Prometheus does."""

from __future__ import annotations

import collections
import re
import socket

from world import Fairwayd
from lab.dns import parse, query


def sample(fairway: Fairwayd, name: str, count: int, subnet: str | None = None) -> collections.Counter[str]:
    """How often each answer comes: its addresses joined by spaces, or its rcode. No query is repeated."""
    packet = query(name, "A", subnet=subnet)
    replies: collections.Counter[bytes] = collections.Counter()
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
        client.settimeout(20)
        client.connect(fairway.dns)
        for sent in range(0, count, 20):
            burst = min(20, count - sent)
            for _ in range(burst):
                client.send(packet)
            replies.update(client.recv(4096) for _ in range(burst))
    answers: collections.Counter[str] = collections.Counter()
    for reply, times in replies.items():
        answer = parse(reply)
        answers[" ".join(answer.addresses) if answer.rcode == "NOERROR" else answer.rcode] += times
    return answers


def counted(fairway: Fairwayd, name: str) -> collections.Counter[str]:
    """fairway_service_answers_total of a service, by datacenter."""
    found: collections.Counter[str] = collections.Counter()
    for labels, value in re.findall(r"^fairway_service_answers_total\{(.*)\} (\S+)$", fairway.get("/metrics"), re.MULTILINE):
        label = dict(re.findall(r'(\w+)="([^"]*)"', labels))
        if label["service"] == name:
            found[label["datacenter"]] = round(float(value))
    return found


def shares(fairway: Fairwayd, name: str) -> dict[str, int]:
    """The intended shares in percent, without those that are 0."""
    return {e["datacenter"]: round(100 * e["share"]) for e in fairway.service(name)["endpoints"] if e["share"] > 0}
