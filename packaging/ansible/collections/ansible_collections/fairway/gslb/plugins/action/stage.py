"""Reports whether the files of a name server have hooks. It runs on the control machine."""

from __future__ import annotations

from typing import Any

from ..plugin_utils import configuration
from ..plugin_utils.controller import Action


class ActionModule(Action):
    def perform(self, arguments: dict[str, Any], variables: dict[str, Any]) -> dict[str, Any]:
        # A password that is still empty is left to the validation of the variables, which names it.
        texts = {name: text for name, text in arguments["files"].items() if text}
        files = self.files({**arguments, "files": texts, "generated": {}})
        return {"changed": False, "has_hooks": configuration.parse(files.contents).has_hooks}
