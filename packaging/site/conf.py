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
html_theme_options = {"navigation_depth": 2}
html_static_path = ["static"]
html_css_files = ["fairway.css"]
html_search_scorer = str(ROOT / "packaging" / "site" / "scorer.js")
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


def setup(app: Sphinx) -> None:
    # Sphinx collects the headings and the images at priority 500.
    for step in (name_sections, rewrite_links, highlight_leniently):
        app.connect("doctree-read", step, priority=100)
