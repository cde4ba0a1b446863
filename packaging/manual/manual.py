#!/usr/bin/env python3
"""Prints a file that the build installs, generated from the configuration keys and the help of fairwayctl:

    manual.py FAIRWAYCTL VERSION schema                               the JSON Schema for editors
    manual.py FAIRWAYCTL VERSION yaml    fairway.yaml.5.in EXAMPLE    the manual page of the configuration
    manual.py FAIRWAYCTL VERSION ctl     fairwayctl.1.in              the manual page of the commands
    manual.py FAIRWAYCTL VERSION daemon  fairwayd.8.in                the manual page of the daemon

A template is man(7) text with @NAME@ as the placeholder for a generated part.
"""

import json
import pathlib
import sys

from descriptions import keys_of
from json_schema import Schema
from man_pages import command_parts, configuration_parts


def main() -> None:
    program, version, what, *files = sys.argv[1:]
    fairwayctl = pathlib.Path(program)
    if what == "schema":
        print(json.dumps(Schema(keys_of(fairwayctl)).document(), indent=1))
        return
    page, *example = [pathlib.Path(file).read_text() for file in files]
    parts = {"VERSION": version}
    if what == "ctl":
        parts |= command_parts(fairwayctl)
    elif what == "yaml":
        parts |= configuration_parts(keys_of(fairwayctl), example[0])
    for name, text in parts.items():
        page = page.replace(f"@{name}@", text)
    print(page, end="")


if __name__ == "__main__":
    main()
