#!/usr/bin/env python3
"""Prints one C++ source that includes the given test sources, each in a namespace of its own.

Test sources share nothing but headers, and many use the same local names, which Meson's unity build cannot combine. Compiled as one,
they instantiate the templates of those headers once, which takes a third of the time.
"""

import argparse
import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[1]


def joined(sources: list[pathlib.Path]) -> str:
    # All headers come first: their include guards then keep them out of the namespaces.
    headers = [line for source in sources for line in re.findall(r"^#include \S+", source.read_text(), re.M)]
    wrapped = [f'namespace source_{n} {{\n#include "{source.relative_to(ROOT)}"\n}}' for n, source in enumerate(sources)]
    return "\n".join([*dict.fromkeys(headers), *wrapped])


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("sources", nargs="*", type=pathlib.Path, metavar="SOURCE")
    print(joined([source.resolve() for source in parser.parse_args().sources]))
