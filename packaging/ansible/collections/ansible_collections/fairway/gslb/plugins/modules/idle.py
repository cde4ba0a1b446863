"""Waits until this name server runs no hook other than preflight, and no switch advances."""

from __future__ import annotations

from typing import Any

from ..module_utils import daemon
from ..module_utils.task import run_module

DOCUMENTATION = """
module: idle
short_description: Wait until no hook runs
description: Also waits for a switch that advances, but not for one that awaits approval, nor for preflight.
extends_documentation_fragment: fairway.gslb.internal
options:
  timeout: {type: int, required: true, description: Seconds to wait.}
"""


def wait(module: Any) -> dict[str, Any]:
    if not module.check_mode:
        daemon.wait_until_idle(module.params["timeout"])
    return {}


if __name__ == "__main__":
    run_module(wait, timeout={"type": "int", "required": True})
