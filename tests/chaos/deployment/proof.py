"""The end of each guide with a fence: "Test the fence" and "Test the pager" in docs/drills.md."""

import time
from typing import TYPE_CHECKING

from ..page_rules import DEADLINE

if TYPE_CHECKING:
    from .scenario import Scenario


def _run_fence_test(scenario: "Scenario", site: str, reply: str) -> tuple[int, str, list[str]]:
    """Its exit status, its last line, and the site of each machine that it has switched off."""
    layout, begin = scenario.layout, time.time()
    program = f"/usr/libexec/fairway/{layout.settings['hooks']['use']}/test-fence.sh"
    machine = scenario.world.machines[layout.nodes[0]]
    result = machine.run("sh", "-c", f"echo {reply} | runuser -u fairway -- {program} {layout.service.partition('.')[0]} {site}")
    switched_off = [fault.site for fault in scenario.history.faults if fault.kind == "cut_off" and fault.start > begin]
    return result.returncode, result.stdout.strip().rpartition("\n")[2], switched_off


def await_fence_test(scenario: "Scenario", site: str, seconds: float) -> None:
    """After a switchover, the check of a cold standby may not have probed its new copy yet."""
    scenario.expect("PROOF", f"the conditions of the fence test of {site} are met",
                    lambda: "Not confirmed" in _run_fence_test(scenario, site, reply="no")[1], seconds, needed=True)


def test_fence(scenario: "Scenario", site: str) -> None:
    status, line, switched_off = _run_fence_test(scenario, site, reply=site)
    scenario.expect("PROOF", f"the fence test of {site} succeeds ({line})", lambda: status == 0, 0, needed=True)
    scenario.expect("PROOF", f"each agent has switched {site} off once ({switched_off})",
                    lambda: switched_off == [site] * scenario.world.power_switches.agents[site], 0)


def decline_fence_test(scenario: "Scenario", site: str) -> None:
    """It checks all its conditions before it asks for confirmation."""
    status, line, switched_off = _run_fence_test(scenario, site, reply="no")
    scenario.expect("PROOF", f"the fence test of {site} asks for confirmation, and stops without it ({line})",
                    lambda: status == 1 and "Not confirmed" in line and not switched_off, 0)


def test_pager(scenario: "Scenario") -> None:
    received = scenario.world.test_pages
    received.clear()
    result = scenario.world.machines[scenario.layout.nodes[0]].run("fairwayctl", "test-page")
    scenario.expect("PROOF", f"`fairwayctl test-page` succeeds ({result.stdout.strip()})", lambda: result.returncode == 0, 0)
    count = len(scenario.layout.configuration["alerts"]["alertmanager"])
    scenario.expect("PROOF", "the pager has a critical test page from each Alertmanager",
                    lambda: sum(page.severity == "critical" for page in received) == count, 0)
    scenario.expect("PROOF", "each test page is resolved", lambda: sum(not page.severity for page in received) == count, DEADLINE)
