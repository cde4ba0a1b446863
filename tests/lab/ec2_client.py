"""A copy of the example fence-ec2 that calls a mock instead of the AWS CLI. No test runs the real client."""

from __future__ import annotations

import pathlib

from .story import equal
from .world import ROOT

# It accepts only the calls that the agent needs, and then runs the test's shell code with $call (describe, stop or start) and $plug.
MOCK = """#!/bin/bash
cd "${0%/*}"
calls='describe-instances --query Reservations\\[]\\.Instances\\[]\\.State\\.Name --output text|stop-instances --force|start-instances'
[[ $* =~ ^ec2\\ ($calls)\\ --region\\ test-1\\ --instance-ids\\ ([^ ]+)\\ --cli ]] || exit 252
call=${2%-*} plug=${BASH_REMATCH[2]}
"""


def install_ec2_agent(directory: pathlib.Path, behavior: str) -> pathlib.Path:
    agent, mock = directory / "fence-ec2", directory / "mock-client"
    text = (ROOT / "packaging/examples/fence-ec2").read_text()
    equal(text.count("aws "), 1, "calls of the client")
    for file, content in ((agent, text.replace("aws ", f"{mock} ")), (mock, MOCK + behavior)):
        file.write_text(content)
        file.chmod(0o755)
    return agent
