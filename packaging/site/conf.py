"""Sphinx's settings for the sources that assemble.py writes."""

import json
import pathlib
import re
import sys

from docutils import nodes  # type: ignore[import]
from sphinx.application import Sphinx
from sphinx.util import logging

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests" / "packaging"))
from links import is_external  # noqa: E402
from markdown_pages import unused_anchor  # noqa: E402

project = "Fairway"
version = release = re.findall(r"^  version: '(.*)'", (ROOT / "meson.build").read_text(), re.M)[0]
extensions = ["myst_parser", "sphinx_rtd_theme"]
myst_all_links_external = True  # rewrite_links resolves them
smartquotes = False  # it would turn --option into a dash
highlight_language = "none"

html_title = "Fairway manual"
html_theme = "sphinx_rtd_theme"
html_theme_options = {"navigation_depth": 2, "sticky_navigation": False}
html_static_path = ["static"]
html_css_files = ["fairway.css"]
templates_path = ["templates"]
html_additional_pages = {"search": "search.html"}
html_copy_source = html_show_copyright = html_show_sphinx = html_use_index = False


def name_sections(_app: Sphinx, page: nodes.document) -> None:
    """Gives the headings the anchors that they have on GitHub. Docutils would drop leading digits, and replace underscores."""
    used: set[str] = set()
    for section in page.findall(nodes.section):
        section["ids"] = [unused_anchor(section[0].astext(), used)]
        used.update(section["ids"])


def rewrite_links(app: Sphinx, page: nodes.document) -> None:
    addresses = json.loads(pathlib.Path(app.srcdir, "links.json").read_text())[app.env.docname]
    for kind, attribute in ((nodes.reference, "refuri"), (nodes.image, "uri")):
        for node in page.findall(kind):
            link = node[attribute]
            if link in addresses:
                node[attribute] = addresses[link]
            elif not is_external(link):
                logging.getLogger(__name__).warning("%s: no such file", link, location=node)


def highlight_leniently(_app: Sphinx, page: nodes.document) -> None:
    """Pygments would give up on a whole block for a token that it does not know, such as a brace of CQL."""
    for block in page.findall(nodes.literal_block):
        block["force"] = True


def plain_text(block: nodes.Element) -> str:
    """MyST turns a line break into raw HTML and LaTeX, which `astext` would include."""
    copy = block.deepcopy()
    for raw in list(copy.findall(nodes.raw)):
        raw.parent.replace(raw, nodes.Text(" "))
    return " ".join(copy.astext().split())


def text_of(section: nodes.section) -> str:
    """A line for each paragraph, table row and code block, without those of its subsections."""
    blocks = (node for child in section[1:] if not isinstance(child, nodes.section)
              for node in child.findall(lambda node: isinstance(node, (nodes.paragraph, nodes.row, nodes.literal_block))))
    return "\n".join(plain_text(block) for block in blocks if not isinstance(block.parent, nodes.entry))


def write_sections(app: Sphinx, error: Exception | None) -> None:
    """The index of static/search.js. Pages for developers, READMEs of the sources and the steps of old upgrades rank lower."""
    if error:
        return
    sections = [{"address": f"{name}.html#{section['ids'][0]}", "page": app.env.titles[name].astext(), "title": section[0].astext(),
                 "text": text_of(section), "weight": 0.5 if "/" in name or section["ids"][0].startswith("version-") else 1}
                for name in sorted(app.env.found_docs - {"index"}) if "nosearch" not in app.env.metadata[name]
                for section in app.env.get_doctree(name).findall(nodes.section)]
    pathlib.Path(app.outdir, "sections.js").write_text(f"const SECTIONS = {json.dumps(sections)};\n")


def setup(app: Sphinx) -> None:
    app.connect("builder-inited", lambda app: setattr(app.builder, "search", False))
    app.connect("build-finished", write_sections)
    # Sphinx collects the headings and the images at priority 500.
    for step in (name_sections, rewrite_links, highlight_leniently):
        app.connect("doctree-read", step, priority=100)
