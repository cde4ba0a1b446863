"""Checks the secondary name servers of a signed zone, as a validating resolver does."""

from typing import TYPE_CHECKING, Any

import dns.dnssec  # type: ignore[import]
import dns.exception  # type: ignore[import]
import dns.message  # type: ignore[import]
import dns.query  # type: ignore[import]

if TYPE_CHECKING:
    from .scenario import Scenario

TRANSFER = 45  # Fairway may hold a new serial back for 30 s


def expect_signed_answers(scenario: "Scenario", lost: str) -> None:
    """Each secondary answers with the serving site, and a resolver that has the DS record of `fairwayctl key status` would accept that."""
    layout = scenario.layout
    (zone, settings), = layout.configuration["zones"].items()
    node = next(node for node in scenario.nodes.values() if node.machine.init)
    published = node.machine.run("fairwayctl", "key", "status", zone).stdout.lower()

    def validates(server: str) -> bool:
        try:
            (keys, key_signatures), (addresses, signatures) = _query(server, zone, "DNSKEY"), _query(server, layout.service, "A")
            trusted = [key for key in keys if dns.dnssec.make_ds(keys.name, key, "SHA256").digest.hex() in published]
            dns.dnssec.validate(keys, key_signatures, {keys.name: trusted})
            dns.dnssec.validate(addresses, signatures, {keys.name: keys})
        except (OSError, ValueError, dns.exception.DNSException):
            return False
        return layout.site_at([record.address for record in addresses]) == (scenario.serving,)

    for server in settings["transfer"]["secondaries"]:
        scenario.expect("SECONDARY", f"{server} has a validly signed answer with {scenario.serving}{f' while {lost} is lost' if lost else ''}",
                        lambda: validates(server), TRANSFER)


def _query(server: str, name: str, kind: str) -> list[Any]:
    """The record set and its signatures."""
    return dns.query.tcp(dns.message.make_query(name, kind, want_dnssec=True), server, timeout=2).answer
