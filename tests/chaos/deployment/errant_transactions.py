"""The operator's part when an old MariaDB primary returns: the commands of docs/mysql.md under "Errant transactions"."""

import shutil
import time
from typing import TYPE_CHECKING

from lab.manual import Page

from ..history import HookRun
from ..page_rules import DEADLINE
from ..promotions import REFUSED
from .machine import Machine

if TYPE_CHECKING:
    from .scenario import Scenario

BACKUP = "/root/backup"
REJOIN = 180  # seconds for the server to recover from its crash, and for the hook to examine it


def restore_if_errant(scenario: "Scenario", old: str) -> None:
    history, new, since = scenario.history, scenario.serving, time.time()

    def finished() -> HookRun | None:
        return next((h for h in history.hooks if h.step == "rejoin" and h.end > since and h.status != REFUSED), None)

    def run(step: int, machine: Machine) -> None:
        for command in Page("mysql.md").commands("Errant transactions", step):
            result = machine.run("sh", "-c", command.replace("east west", f"{old} {new}"))
            scenario.expect("G9", f"`{command}` succeeds on {machine.name}, but: {result.stdout[-300:]}", lambda: result.returncode == 0, 0, needed=True)

    scenario.expect("G9", f"the hook rejoin runs for {old}", finished, REJOIN, needed=True)
    hook = finished()
    assert hook
    if hook.status == 0:
        return
    pages, problem = scenario.world.logs / "pages.jsonl", f"{old} has errant transactions"
    scenario.expect("G7", f"a page reports that {problem}", lambda: problem in pages.read_text(), DEADLINE, needed=True)
    primary, replica = (scenario.world.machines[scenario.layout.databases[site][0].name] for site in (new, old))
    scenario.repairs.append(time.time())
    history.work.append((time.time(), f"the operator restores {old} from a backup of {new}"))
    run(1, primary)
    shutil.move(primary.path(BACKUP), replica.path(BACKUP))
    run(2, replica)
    run(3, scenario.nodes[hook.node].machine)
