"""A copy of the example fence-ec2 that calls a mock instead of the AWS CLI. No test runs the real client."""

from __future__ import annotations

import pathlib

from .story import equal
from .world import ROOT

# It accepts only the calls that the agent needs, and then runs the test's shell code with $call (describe, stop or start) and $plug.
# It answers the query for stop protection and the dry run itself, unless the test has defined the function of that name.
MOCK = r"""#!/bin/bash
cd "${0%/*}"
protection() { echo False; }
dry_run() { echo 'An error occurred (DryRunOperation) when calling the StopInstances operation: Request would have succeeded' >&2; exit 254; }
DEFINITIONS
[[ $* =~ ^ec2\ (.*)\ ([^ ]+)\ --region\ test-1\ --cli ]] || exit 252
call=${2%-*} plug=${BASH_REMATCH[2]}
case ${BASH_REMATCH[1]} in
'describe-instances --query Reservations[].Instances[].State.Name --output text --instance-ids') ;;
'stop-instances --force --skip-os-shutdown --instance-ids' | 'start-instances --instance-ids') ;;
'stop-instances --force --skip-os-shutdown --dry-run --instance-ids') dry_run; exit ;;
'describe-instance-attribute --attribute disableApiStop --query DisableApiStop.Value --output text --instance-id') protection; exit ;;
*) exit 252 ;;
esac
"""


def install_ec2_agent(directory: pathlib.Path, behavior: str, definitions: str = "") -> pathlib.Path:
    agent, mock = directory / "fence-ec2", directory / "mock-client"
    text = (ROOT / "packaging/examples/fence-ec2").read_text()
    equal(text.count("aws "), 1, "calls of the client")
    for file, content in ((agent, text.replace("aws ", f"{mock} ")), (mock, MOCK.replace("DEFINITIONS", definitions) + behavior)):
        file.write_text(content)
        file.chmod(0o755)
    return agent
