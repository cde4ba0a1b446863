"""What the tests of recipes share: a daemon that includes shipped recipes and probes each server with each of their checks."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from stores_world import Sees
from world import HEAD, ROOT, Fairwayd, Lab

HOST = "store.gtm.example.com"


class RecipeWorld(Sees):
    def watch(self, lab: Lab, recipes: Sequence[str], checks: Sequence[str], servers: Sequence[Any], https: str = "type: https") -> None:
        """`https` replaces the type of HTTPS checks: this is where an operator adds a CA or turns TLS off."""
        for name in recipes:
            text = (ROOT / f"packaging/recipes/{name}.yaml").read_text()
            (lab.directory / f"{name}.yaml").write_text(text.replace("type: https", https))
        self.fairway = Fairwayd(lab, HEAD + f"""
include: [{", ".join(f"{lab.directory}/{name}.yaml" for name in recipes)}]
defaults: {{check: {{interval: 500ms, rise: 2, hold_down: 0s}}}}
services:
  {HOST}:
    policy: weighted
    stateful: {{all: [{", ".join(checks)}]}}
    endpoints: {{east: {{addresses: [{", ".join(server.address for server in servers)}]}}}}
""").start()

    def passes(self, check: str, server: Any, *facts: str) -> None:
        self.sees(check, server, "pass", "ok", *facts, verdict="ready")

    def fails(self, check: str, server: Any, reason: str) -> None:
        self.sees(check, server, "fail", reason, verdict="unready")
