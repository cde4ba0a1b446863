#!/usr/bin/env python3
"""packaging/build-site builds without a warning, and the site is complete without a network or the repository."""

import html.parser
import json
import os
import pathlib
import re
import subprocess
import sys
import urllib.parse

from links import is_external
from markdown_pages import ROOT, Page

sys.path.append(str(ROOT / "tests"))
from lab import Lab, check, equal, story, tell  # noqa: E402
from lab.chromium import Chromium  # noqa: E402

PARTS = ["Start", "Install", "Traffic and DNS", "Databases", "Operate", "Reference"]
QUESTIONS = {"Why not Patroni?": "questions.html#why-not-patroni", "ports": "requirements.html#ports",
             "How do I test the fence?": "drills.html#test-the-fence", "old primary": "walkthrough.html#5-bring-the-old-primary-back"}
SEARCHES = {"firewall": "requirements.html#ports", "drain a site": "walkthrough.html#setting-an-override",
            "west is unhealthy, but stays in rotation, because too many datacenters would be out": "alarms.html#braked",
            "Split brain: the old primary 10.1.0.7:5432 (east) accepts writes. Stop it. Traffic stays on west.": "alarms.html#stale_claim",
            "The name server ns2 in west is unreachable: connection refused": "alarms.html#node_lost",
            "Only one site is left. If it fails, the service is down.": "alarms.html#redundancy_lost"}


class Html(html.parser.HTMLParser):
    def __init__(self, path: pathlib.Path) -> None:
        super().__init__()
        self.anchors: set[str] = {""}
        self.links: list[str] = []
        self.resources: list[str] = []  # what the browser loads with the page
        self.feed(path.read_text())

    def handle_starttag(self, tag: str, attributes: list[tuple[str, str | None]]) -> None:
        for name, value in attributes:
            if name == "id":
                self.anchors.add(value or "")
            elif name in ("href", "src"):
                (self.links if tag == "a" else self.resources).append(value or "")


def build(directory: pathlib.Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run([ROOT / "packaging" / "build-site", directory], capture_output=True, text=True, timeout=600)


class Site:
    def __init__(self, lab: Lab) -> None:
        self.lab, self.root = lab, lab.directory / "site"
        self.result = build(self.root)
        self.pages = {path: Html(path) for path in self.root.rglob("*.html")}
        self.browser = Chromium(lab)


@story("it builds without a warning", stop=True)
def _(site: Site) -> None:
    equal((site.result.returncode, site.result.stderr), (0, ""), "packaging/build-site")


@story("the sidebar has the six parts, and every page of the manual once")
def _(site: Site) -> None:
    sidebar = (site.root / "index.html").read_text().partition("<nav ")[2].partition("</nav>")[0]
    equal(re.findall(r'class="caption-text">(.*?)<', sidebar), PARTS, "parts")
    equal(sorted(re.findall(r'href="([\w-]+)\.html"', sidebar)), sorted(p.stem for p in ROOT.glob("docs/*.md") if p.stem != "README"), "pages")


@story("every link resolves within the site, and no page loads anything from the network")
def _(site: Site) -> None:
    broken = []
    for path, page in site.pages.items():
        for link in [*page.resources, *(link for link in page.links if not is_external(link))]:
            url = urllib.parse.urlsplit(link)
            target = pathlib.Path(os.path.normpath(path.parent / urllib.parse.unquote(url.path))) if url.path else path
            found = url.fragment in site.pages[target].anchors if target in site.pages else target.is_file()
            if url.netloc or not found or not target.is_relative_to(site.root):
                broken.append(f"{path.relative_to(site.root)}: {link}")
    equal(broken, [], "broken links")
    equal([path for path in site.root.rglob("*") if path.is_symlink()], [], "symbolic links")
    equal([path for path in site.root.rglob("*.css") if re.search(r"""url\(["']?(https?:)?//""", path.read_text())], [], "remote fonts or images")


@story("headings have the anchors of the Markdown files")
def _(site: Site) -> None:
    for path in ROOT.glob("docs/*.md"):
        built = site.pages[site.root / f"{'index' if path.stem == 'README' else path.stem}.html"]
        equal(Page(path).anchors() - built.anchors, set(), f"anchors that {path.name} has lost")


@story("opened from files in a browser, the search leads to the section that answers a question")
def _(site: Site) -> None:
    browser = site.browser

    def found(query: str) -> list[str]:
        browser.go(f"{(site.root / 'search.html').as_uri()}?q={urllib.parse.quote_plus(query)}")
        return browser.js('[...document.querySelectorAll("#results a")].map((a) => a.getAttribute("href"))')
    for query, section in QUESTIONS.items():
        check(section in (best := found(query)[:3]), f"{query}: found {best}")
    equal(found("") + found("the") + found("<xyzzy>"), [], "results without a match")


@story("the words of an operator and the text of an alarm find their section among the first five, and no excerpt has markup")
def _(site: Site) -> None:
    browser = site.browser
    for query, section in SEARCHES.items():
        browser.go(f"{(site.root / 'search.html').as_uri()}?q={urllib.parse.quote_plus(query)}")
        best = browser.js('[...document.querySelectorAll("#results a")].map((a) => a.getAttribute("href"))')[:5]
        check(section in best, f"{query}: found {best}")
    quoted = browser.js(r"""SECTIONS.flatMap((s) => [...s.text.matchAll(/^Text: "(.*)"$/gm)].map((m) => [s.address, m[1].replace(/[A-Z]{3,}/g, "east")]))""")
    check(len(quoted) > 100, f"{len(quoted)} alarms are quoted")
    equal([address for address, text in quoted[::5] if address not in browser.js(f"search({json.dumps(text)}).slice(0, 5).map((s) => s.address)")],
          [], "alarms that their text does not find")
    marked = browser.js(r"SECTIONS.flatMap((s) => s.text.split('\n')).filter((line) => /<br|<!--|<img|<a |\\\\( |$)|\]\(/.test(line))")
    equal(marked[:3], [], "text with markup")


@story("a directory with other files is not replaced")
def _(site: Site) -> None:
    other = site.root.with_name("other")
    other.mkdir()
    (other / "notes").touch()
    equal((build(other).returncode, os.listdir(other)), (2, ["notes"]), "status and files")


tell(Site)
