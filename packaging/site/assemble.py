"""Assembles the sources of the site in a temporary directory, and runs Sphinx on them. packaging/build-site calls it.

The pages of docs/ are at the top of the site. Each other file or directory that they link to, directly or not, gets a page under source/.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
DOCS = ROOT / "docs"
INDEX = DOCS / "README.md"
sys.path += [str(ROOT / "tests" / "packaging")]
from links import is_external, resolved  # noqa: E402
from markdown_pages import Page  # noqa: E402

IMAGES = (".png", ".svg")
LANGUAGES = {".yaml": "yaml", ".yml": "yaml", ".sh": "sh", ".js": "javascript"}
# The metadata of a page that is not in the sidebar, and of one that the search does not find either.
ORPHAN, UNINDEXED = "---\norphan: true\n---\n", "---\norphan: true\nnosearch: true\n---\n"


def parts() -> dict[str, list[tuple[str, str]]]:
    """The title and the file of each page in the lists of the index, under its heading."""
    sections = re.findall(r"^## (.+?)\n(.*?)(?=^## |\Z)", INDEX.read_text(), re.M | re.S)
    return {title: pages for title, text in sections if (pages := re.findall(r"^\* \[(.+?)\]\((.+?)\)", text, re.M))}


def sidebar() -> str:
    return "".join(f"\n```{{toctree}}\n:hidden:\n:caption: {part}\n\n" + "".join(f"{title} <{file}>\n" for title, file in pages) + "```\n"
                   for part, pages in parts().items())


def name_of(path: pathlib.Path) -> str:
    """Its path in the site, without `.html`."""
    if path == INDEX:
        return "index"
    name = str(path.relative_to(DOCS)) if path.is_relative_to(DOCS) else f"source/{path.relative_to(ROOT)}"
    return f"{name}/index" if path.is_dir() else name.removesuffix(".md")


def markdown_of(path: pathlib.Path) -> str:
    title = f"# {path.name}\n\n`{path.relative_to(ROOT)}`\n\n"
    if path.is_dir():
        return title + "".join(f"* [`{child.name}`]({child.name})\n" for child in sorted(path.iterdir()) if not child.name.startswith((".", "__")))
    if path.suffix == ".md":
        return path.read_text()
    return f"{title}`````{LANGUAGES.get(path.suffix, 'text')}\n{path.read_text().rstrip()}\n`````\n"


def assemble(source: pathlib.Path) -> None:
    """Also writes links.json, which has for each page the address in the site of each of its links."""
    listed = {INDEX} | {DOCS / file for pages in parts().values() for _, file in pages}
    paths = sorted(DOCS.rglob("*.md"))
    addresses: dict[str, dict[str, str]] = {}
    for path in paths:
        name = name_of(path)
        file = source / (name if path.suffix in IMAGES else f"{name}.md")
        file.parent.mkdir(parents=True, exist_ok=True)
        if path.suffix in IMAGES:
            shutil.copyfile(path, file)
            continue
        page = Page(path / "index" if path.is_dir() else path, markdown_of(path))
        searched = path.is_relative_to(DOCS) or path.name == "README.md"
        file.write_text(("" if path in listed else ORPHAN if searched else UNINDEXED) + page.text + (sidebar() if path == INDEX else ""))
        addresses[name] = {}
        for _, link in page.links():
            target = resolved(page, link)
            if is_external(link) or not target.is_relative_to(ROOT) or not target.exists():
                continue
            if target not in paths:
                paths.append(target)
            address = os.path.relpath(source / name_of(target), file.parent) + ("" if target.suffix in IMAGES else ".html")
            addresses[name][link] = link if link.startswith("#") else address + "".join(link.partition("#")[1:])
    (source / "links.json").write_text(json.dumps(addresses))


def main(site: pathlib.Path) -> int:
    if site.exists() and not (site / ".buildinfo").exists() and (not site.is_dir() or any(site.iterdir())):
        print(f"build-site: {site} exists and is not a site. Name a new or empty directory.", file=sys.stderr)
        return 2
    with tempfile.TemporaryDirectory(prefix="fairway-site.") as directory:
        work = pathlib.Path(directory)
        assemble(work / "source")
        sphinx = [sys.executable, "-B", "-m", "sphinx", "-q", "-W", "--keep-going", "-c", str(HERE), "-d", "doctrees", "source", "html"]
        if subprocess.run(sphinx, cwd=work).returncode:
            return 1
        shutil.rmtree(site, ignore_errors=True)
        shutil.copytree(work / "html", site, dirs_exist_ok=True)
    print(f"Open {(site / 'index.html').as_uri()}")
    return 0


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1]).resolve()))
