"""What the on-call team meets: the page for the loss of a location, a partition, and the rollout of a configuration."""

import re
import time
import urllib.request
from typing import TYPE_CHECKING

from lab.network import partition

from ..history import Fault, Page
from ..page_rules import DEADLINE, open_pages
from .world import REFERENCES, TEST

if TYPE_CHECKING:
    from .scenario import Scenario

CONFIGURATION = "/etc/fairway/fairway.yaml"
PARTITIONS = (24, 90)  # seconds: shorter and longer than a node that is cut off holds back its own page
GOSSIP = 5             # seconds for an Alertmanager to tell its peers what it has sent, which they would otherwise send again
ROLLOUT_STEP = 45      # seconds between two nodes, so that the nodes differ for long enough to raise their alarms
SHORTEST_PAGED_OUTAGE = 4  # seconds for which an incident has to settle


def expect_resolution(scenario: "Scenario", what: str) -> None:
    """The judge counts the pages of a fault strictly only if no other page is open when it begins."""
    scenario.expect("PAGES", f"the page for {what} is resolved", lambda: not open_pages(scenario.history, time.time()), 2 * DEADLINE)


def expect_pages(scenario: "Scenario", what: str, since: float, count: int) -> None:
    """A revision of an open page counts, too. A resolution does not, nor the report of a switch or of lost writes."""
    pages = [page.summary for page in scenario.history.pages
             if page.severity and page.at > since and not (page.is_update or page.is_of_lost_writes)]
    scenario.expect("PAGES", f"the number of pages for {what} is {count} (received: {pages})", lambda: len(pages) == count, 0)


def expect_working_links(scenario: "Scenario") -> None:
    """From another machine, while a location is lost. The status page has no authentication, so no public address may serve it."""
    links = scenario.world.links
    scenario.expect("PAGES", f"the links of the page respond ({links})", lambda: links and all(map(_responds, links)), 10)
    public = [f"http://{address}:9553/" for name, address in scenario.layout.delegation.items() if name not in scenario.world.off]
    scenario.expect("PAGES", "no public address serves the status page", lambda: not any(map(_responds, public)), 0)


def _responds(url: str) -> bool:
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=5):
            return True
    except (OSError, ValueError):
        return False


def excuse_page(pages: list[Page], severity: str, pattern: str) -> None:
    """Removes the first that matches."""
    if page := next((page for page in pages if page.severity == severity and re.search(pattern, page.summary)), None):
        pages.remove(page)


def expect_quiet_start(scenario: "Scenario") -> None:
    """The installation and the start of all machines page nobody, unless the store starts slowly or reports a fault."""
    history, warning = scenario.history, scenario.variant.start_warning
    if warning:
        expect_resolution(scenario, "the start of the store")
        history.pages[:] = [page for page in history.pages if page.severity]
        excuse_page(history.pages, "warning", warning)
        if history.writes[0].sent - history.start > SHORTEST_PAGED_OUTAGE:
            excuse_page(history.pages, "critical", "^check-web-")
    expect_pages(scenario, "the installation and the start of all machines", 0, 0)


def cut_off_location(scenario: "Scenario") -> None:
    """One without the primary. It reaches no other location, no reference and no pager."""
    world, history = scenario.world, scenario.history
    location = world.rng.choice([name for name in scenario.layout.locations if name != scenario.serving])
    inside, outside = ([world.namespace(name) for name, host in scenario.layout.hosts.items() if (host.location == location) == there] for there in (True, False))
    services = ", ".join((TEST, *REFERENCES))
    time.sleep(GOSSIP)
    fault = Fault("partition", location, time.time())
    history.faults.append(fault)
    world.network.filter("partition", [*partition(inside, outside), *(("prerouting", f"iifname {name} ip daddr {{ {services} }} drop") for name in inside)])
    time.sleep(world.rng.choice(PARTITIONS))
    world.network.filter("partition", [])
    fault.end = time.time()
    scenario.expect("G7", f"the partition of {location} reaches the pager", lambda: any(p.severity and p.at > fault.start for p in history.pages), DEADLINE)
    expect_resolution(scenario, f"the partition of {location}")


def roll_out(scenario: "Scenario") -> None:
    """As docs/cluster-operations.md describes it. Another reference makes the checks of the nodes differ."""
    begin = time.time()
    for number, node in enumerate(scenario.nodes.values()):
        time.sleep(ROLLOUT_STEP if number else 0)
        file = node.machine.path(CONFIGURATION)
        copy = node.machine.path(f"{CONFIGURATION}.new")
        copy.write_text(file.read_text().replace(f"{REFERENCES[0]}:53", f"{TEST}:9000"))
        verification = node.machine.run("fairwayctl", "check-config", "--verify", f"{CONFIGURATION}.new")
        scenario.expect("PAGES", f"{node.name} verifies the copy", lambda: verification.returncode == 0, 0)
        copy.rename(file)
        command = node.command("reload")
        scenario.expect("PAGES", f"{node.name} accepts the reload", lambda: command.status == 0, 0)
        if number == len(scenario.nodes) - 2:
            scenario.expect("PAGES", "the nodes report that their checks differ",
                            lambda: any(alarm["id"].startswith("checks_differ") for alarm in node.status().get("alarms", [])), 2 * DEADLINE)
    time.sleep(DEADLINE / 2)
    scenario.expect("PAGES", "the rollout pages nobody", lambda: not any(page.at > begin for page in scenario.history.pages), 0)
