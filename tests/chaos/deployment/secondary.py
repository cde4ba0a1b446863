"""Checks the secondary name servers of a signed zone, as a validating resolver does, and that no node with old files reverts their copy."""

import time
from typing import TYPE_CHECKING, Any

import dns.dnssec
import dns.exception
import dns.message
import dns.query
import dns.rdataset

from ..violation import Violation
from .on_call import CONFIGURATION

if TYPE_CHECKING:
    from .scenario import Scenario

TRANSFER = 45  # Fairway may hold a new serial back for 30 s


def expect_signed_answers(scenario: "Scenario", lost: str) -> None:
    """Each secondary answers with the serving site, and a resolver that has the DS record of `fairwayctl key status` would accept that."""
    layout = scenario.layout
    zone, = layout.configuration["zones"]
    node = next(node for node in scenario.nodes.values() if node.machine.init)
    published = node.machine.run("fairwayctl", "key", "status", zone).stdout.lower()

    def validates(server: str) -> bool:
        try:
            (keys, key_signatures), (addresses, signatures) = _query(server, zone, "DNSKEY"), _query(server, layout.service, "A")
            trusted = [key for key in keys if dns.dnssec.make_ds(keys.name, key, "SHA256").digest.hex() in published]
            dns.dnssec.validate(keys, key_signatures, {keys.name: dns.rdataset.from_rdata_list(keys.ttl, trusted)})
            dns.dnssec.validate(addresses, signatures, {keys.name: keys})
        except (OSError, ValueError, dns.exception.DNSException):
            return False
        return layout.site_at([record.address for record in addresses]) == (scenario.serving,)

    for server in scenario.layout.secondaries:
        scenario.expect("SECONDARY", f"{server} has a validly signed answer with {scenario.serving}{f' while {lost} is lost' if lost else ''}",
                        lambda: validates(server), TRANSFER)


def change_zone(scenario: "Scenario", lost: str) -> None:
    """The operator adds a record while a node is lost, so that node returns with old files. The secondaries must never lose the record."""
    zone, = scenario.layout.configuration["zones"]
    label = f"without-{lost}"
    for node in scenario.nodes.values():
        if node.machine.init:
            file = node.machine.path(CONFIGURATION)
            text = file.read_text()
            text = text if "    records: [" in text else text.replace("    dnssec:", "    records: []\n    dnssec:")
            file.write_text(text.replace("    records: [", f'    records: ["{label} A 192.0.2.80", '))
            scenario.expect("SECONDARY", f"{node.name} accepts a new record", lambda: node.command("reload").status == 0, 0, needed=True)
    for server in scenario.layout.secondaries:
        scenario.expect("SECONDARY", f"{server} has the new record", lambda: _has(server, f"{label}.{zone}"), TRANSFER, needed=True)
        scenario.background(_watch, scenario, server, f"{label}.{zone}")


def update_returned_node(scenario: "Scenario") -> None:
    """`fairwayctl cluster` shows which node has missed the change, and the operator completes it there."""
    files = {name: node.machine.path(CONFIGURATION) for name, node in scenario.nodes.items()}
    newest = max(files, key=lambda name: files[name].stat().st_size)
    wanted = files[newest].read_text()
    for name, file in files.items():
        if file.read_text() == wanted:
            continue
        scenario.expect("SECONDARY", f"{newest} reports that {name} has other records",
                        lambda: any(n["name"] == name and n.get("differing_records") for n in scenario.nodes[newest].status().get("cluster", {}).get("nodes", [])), TRANSFER)
        file.write_text(wanted)
        scenario.expect("SECONDARY", f"{name} accepts the current file", lambda: scenario.nodes[name].command("reload").status == 0, 0, needed=True)


def _watch(scenario: "Scenario", server: str, name: str) -> None:
    while not scenario.clients.stopped.wait(0.5):
        if _has(server, name) is False:
            scenario.violations.append(Violation("SECONDARY", time.time(), f"{server} has gone back to a zone without {name}"))
            return


def _has(server: str, name: str) -> bool | None:
    """None if the server does not respond."""
    try:
        return bool(_query(server, name, "A"))
    except (OSError, EOFError, dns.exception.DNSException):
        return None


def _query(server: str, name: str, kind: str) -> list[Any]:
    """The record set and its signatures."""
    return dns.query.tcp(dns.message.make_query(name, kind, want_dnssec=True), server, timeout=2).answer
