#!/usr/bin/python3
"""Links to the manual that a release has had, or has printed, still lead to their text. Needs no build."""

import sys

from links import broken_links
from markdown_pages import ROOT, Page, project_pages

sys.path += [str(ROOT / "tests"), str(ROOT / "packaging" / "manual")]
from lab import Lab, equal, story, tell  # noqa: E402
from stubs import moves, stubs  # noqa: E402

DOCS = ROOT / "docs"
# The pages of all releases up to 0.5.0.
RELEASED_PAGES = """
README adopting alarms ansible answers api backups cassandra certificates checks choosing cluster cluster-operations cold-standby commands
concepts configuration disasters dnssec drbd drills earlier-versions failover-times files galera getting-started guarantees hooks
incident-reports incidents install kafka kubernetes kubernetes-deployment latency limits maintenance metrics migration mysql notifications
overrides pair patroni performance postgresql real-user-measurement receivers redis releases releasing reports rules runbook security stores
traffic transfer troubleshooting ttl-and-thresholds upgrading volumes walkthrough
""".split()
# What the programs of these releases print. tests/integration/compat/compat.py checks the anchors of alarms.md, to which alerts link.
RELEASED_LINKS = ["pair.md#when-a-node-abstains", "runbook.md#fencing-an-unreachable-machine", "runbook.md#when-the-target-is-lost",
                  "transfer.md#when-a-zone-is-withheld"]


def installed_anchors() -> dict[str, set[str]]:
    pages = [*map(Page, DOCS.glob("*.md")), *(Page(DOCS / name, text) for name, text in stubs().items())]
    return {page.path.name: page.anchors() for page in pages}


def missing(links: list[str]) -> list[str]:
    anchors = {page: {"", *names} for page, names in installed_anchors().items()}
    return [link for link in links if link.partition("#")[2] not in anchors.get(link.partition("#")[0], ())]


@story("each page of a release exists or has a stub, and no stub replaces a page")
def _(lab: Lab) -> None:
    equal(missing([f"{name}.md" for name in RELEASED_PAGES]), [], "pages without a row in packaging/manual/moved.txt")
    equal([name for name in stubs() if (DOCS / name).exists()], [], "stubs of existing pages")


@story("a stub has the old anchors, and its links resolve")
def _(lab: Lab) -> None:
    equal(missing([old for old, _ in moves()]), [], "old anchors")
    pages = [Page(DOCS / name, text) for name, text in stubs().items()]
    found = broken_links(ROOT, [*pages, *project_pages()])
    equal([problem for problem in found if problem.partition(":")[0].removeprefix("docs/") in stubs()], [], "broken links")


@story("the links in released alarms and messages resolve")
def _(lab: Lab) -> None:
    equal(missing(RELEASED_LINKS), [], "broken links")


tell()
