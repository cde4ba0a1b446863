"""Sends each Alertmanager a test page, and fails unless the pager accepts them."""

from __future__ import annotations

from typing import Any

from ..module_utils import daemon
from ..module_utils.process import Failure
from ..module_utils.task import run_module

DOCUMENTATION = """
module: test_page
short_description: Test the pager
description: Runs C(fairwayctl test-page), which pages the person on call, and returns the number of C(pages).
extends_documentation_fragment: fairway.gslb.internal
"""


def send(module: Any) -> dict[str, Any]:
    if module.check_mode:
        return {}
    report = daemon.send_test_page()
    details = " | ".join(f"{entry['host']}: {entry['detail'].rstrip('.')}" for entry in report["alertmanagers"] if entry["result"] != "delivered")
    if report["result"] == "failed":
        raise Failure(f"The test page has failed: {details}.")
    if details:
        module.warn(f"The test page is unconfirmed: {details}.")
    return {"changed": True, "pages": len(report["alertmanagers"])}


if __name__ == "__main__":
    run_module(send)
