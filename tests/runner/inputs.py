"""Decides which files a program depends on, and hashes them. When in doubt, a file counts. docs/internals/releasing.md has the rules."""

import ast
import collections
import hashlib
import posixpath
import re
from collections.abc import Callable, Iterable, Mapping

from .builds import BUILDS, targets_of
from .table import Program

# These hold independent scripts, which count one by one. Any other folder of tests/ counts as a whole.
SCRIPT_FOLDERS = {"tests", "tests/integration", "tests/packaging", "tests/wire"}
ALL_PAGES = "project_pages"  # the function of tests/packaging/markdown_pages.py that reads them


def uses_whole_tree(program: Program) -> bool:
    """Lint and packaging. Some of these programs clone the last commit."""
    return program.build == "deb" or (not program.build and not re.search(r"tests/(integration|chaos)/", program.command))


def _is_page(name: str) -> bool:
    return name.startswith("docs/") or ("/" not in name and name.endswith(".md"))


def _is_common(name: str) -> bool:
    """The product with its packaging, and the runner with its build options."""
    if name.startswith("tests/"):
        return name in ("tests/run", "tests/tsan.supp", "tests/lab/crashes.py") or (name.startswith("tests/runner/") and not name.endswith("_test.py"))
    return not _is_page(name) and not name.startswith((".github/", ".ci/"))


def _folder(name: str) -> str:
    return "/".join(posixpath.dirname(name).split("/")[:2])


def _paths_in(text: str) -> set[str]:
    return {*re.findall(r"\b[\w-]+\.(?:py|md)\b", text), *re.findall(r"\btests/\w+", text)}


def _python_mentions(text: str) -> set[str]:
    """Imports and strings. Comments and docstrings read no file."""
    found: set[str] = set()
    docstrings = set()
    for node in ast.walk(ast.parse(text)):
        if isinstance(node, ast.Expr):
            docstrings.add(node.value)
        elif isinstance(node, ast.Import):
            found |= {"import " + alias.name.partition(".")[0] for alias in node.names}
        elif isinstance(node, ast.ImportFrom) and not node.level:
            found |= {"import " + (node.module or "").partition(".")[0], *({ALL_PAGES} & {alias.name for alias in node.names})}
        elif isinstance(node, ast.Attribute) and node.attr == ALL_PAGES:
            found.add(ALL_PAGES)
        elif isinstance(node, ast.Constant) and isinstance(node.value, str) and node not in docstrings:
            found |= {node.value, *_paths_in(node.value)}
    return found


def _mentions(name: str, text: str) -> set[str]:
    if name.endswith(".py") or re.match(r"#!.*python", text):
        try:
            return _python_mentions(text)
        except (SyntaxError, ValueError):
            return _paths_in(text)
    if name.endswith((".cpp", ".hpp", "meson.build")) or text.startswith("#!"):
        return _paths_in(re.sub(r"(?m)^ *(//|# ).*", "", text))
    return set()


class Inputs:
    def __init__(self, names: Iterable[str], read: Callable[[str], str]) -> None:
        self._names, self._read = set(names), read
        self._common = set(filter(_is_common, self._names))
        self._used: dict[str, set[str]] = {}
        self._meant: dict[str, set[str]] = collections.defaultdict(set)  # the files that a mention stands for
        for name in self._names:
            for mention in self._mentions_of(name):
                self._meant[mention].add(name)

    def _mentions_of(self, name: str) -> list[str]:
        base, folder = posixpath.basename(name), _folder(name)
        page = [ALL_PAGES] if _is_page(name) or name.endswith(".md") else []
        if not name.startswith("tests/"):
            return [*page, base] if page else []
        package = posixpath.basename(folder)
        module = [base, "import " + base.removesuffix(".py")] if name.endswith(".py") and f"{folder}/__init__.py" not in self._names else []
        if folder in SCRIPT_FOLDERS:
            return [*page, f"import {package}", *(module or [base if folder == "tests" else folder])]
        compiled = f"{folder}/meson.build" in self._names  # its bare name is also a folder of the build
        return [*page, f"import {package}", *module, folder, *([] if compiled else [package])]

    def _used_by(self, name: str) -> set[str]:
        if name not in self._used:
            mentions = {_folder(name), *_mentions(name, self._read(name))} if name.startswith("tests/") else set()
            self._used[name] = {used for mention in mentions for used in self._meant.get(mention, ())}
        return self._used[name]

    def of(self, program: Program) -> set[str]:
        found = self._names & set(re.findall(r"tests/[\w./-]+", program.command))
        for target in targets_of(program):
            found |= self._meant[_folder(target)] | self._names & {"tests/meson.build"}
        targets = BUILDS[program.build].targets if program.build in BUILDS else ()
        if uses_whole_tree(program) or not found or set(targets) - {"bench"}:
            return self._names
        new = found
        while new := set().union(*map(self._used_by, new)) - found:
            found |= new
        return found | self._common | (self._meant["tests/bench"] if targets else set())


def hash_of(program: Program, inputs: Iterable[str], digests: Mapping[str, str]) -> str:
    row = (program.command, program.build, program.seed, sorted(program.flags - {"late-asan"}), program.packages)
    return hashlib.sha256(ascii((row, [(name, digests.get(name)) for name in sorted(inputs)])).encode()).hexdigest()[:20]


def overrides(environment: Mapping[str, str]) -> list[str]:
    """The variables that can change what a program checks."""
    tools = {"CPPFLAGS", "CXXFLAGS", "LDFLAGS", "DEB_BUILD_OPTIONS", "LD_PRELOAD", "LSAN_OPTIONS", "PYTHONOPTIMIZE"}
    return sorted({name for name in environment if name.startswith("FAIRWAY_") or name in tools} - {"FAIRWAY_ABORT_ON_MISTAKE"})
