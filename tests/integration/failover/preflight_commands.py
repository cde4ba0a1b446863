#!/usr/bin/env python3
"""What preflight reports about a command of the settings, with PostgreSQL and the real sudo. Each login mounts the test's own sudoers."""

from __future__ import annotations

import os
import re
import shlex
import shutil

import hooks_postgresql_world
from world import ROOT, Lab, check, equal, story, tell

from lab import Skip

PASSES, WARNS, FAILS = "passes", "warns", "fails"
USER = hooks_postgresql_world.USER.pw_name
DEFAULTS = "Defaults !fqdn, !syslog, !mail_no_user, secure_path=/usr/sbin:/usr/bin\n"
WITH_PASSWORD, OTHER_RULE = f"{USER} ALL=(ALL) ALL\n", f"{USER} ALL=(root) NOPASSWD: /usr/bin/true\n"


class World:
    def __init__(self, lab: Lab) -> None:
        if os.geteuid() != 0 or not shutil.which("sudo"):
            raise Skip("needs root and sudo")
        self.sites = hooks_postgresql_world.World(lab)
        self.east, self.west = self.sites.pair()
        self.sudoers, self.mark = lab.directory / "sudoers", self.sites.home / "has-run"
        self.command = f"touch {self.mark}"
        self.rule = f"{USER} ALL=(root) NOPASSWD: /usr/bin/{self.command}\n"
        self.sites.configuration += f"""remote=(unshare --mount sh -ec 'mount --bind {self.sudoers} /etc/sudoers; exec {self.sites.remote} "$@"' sh)\n"""

    def expect(self, result: str, command: str, rules: str = "", site: str = "east") -> str:
        self.sudoers.write_text(DEFAULTS + rules)
        self.sudoers.chmod(0o440)
        setting = f"start_command[{site}]"
        output = self.sites.hook("preflight", self.east, self.west, int(result == FAILS), setting * (result == FAILS), f"{setting}={shlex.quote(command)}")
        equal(f"FAIRWAY_WARNING=It is unknown whether {setting} can run" in output, result == WARNS, f"{command}\n{rules}{output}\na warning")
        check(not self.mark.exists(), f"preflight has run {command}")
        return output


@story("the commands of the deployments and of the Ansible role pass with their sudo rules, also beside a rule with a password")
def _(w: World) -> None:
    shipped = []
    for file in ROOT.glob("packaging/deployments/*/files/*/etc/sudoers.d/fairway"):
        settings = "".join(path.read_text() for path in file.parents[3].glob("name-servers/etc/fairway/*.conf"))
        shipped.append((set(re.findall(r'="(sudo .*)"', settings)), file.read_text()))
    collection = ROOT / "packaging/ansible/collections/ansible_collections/fairway/gslb"
    role = "".join(path.read_text() for pattern in ("roles/postgresql/tasks/*.yaml", "plugins/plugin_utils/*.py") for path in collection.glob(pattern))
    role = re.sub(r"\{+[^{}\n]*unit[^{}\n]*\}+", "postgresql@15-main", role)
    shipped.append((set(re.findall(r'"(sudo systemctl [^"]*)"', role)), "".join(re.findall(r"\w+ ALL=.*\n", role))))
    check(len(shipped) > 5 and all(commands and rules for commands, rules in shipped), str(shipped))
    for commands, rules in shipped:
        for earlier in ("", WITH_PASSWORD):
            w.expect(PASSES, " && ".join(commands), earlier + re.sub(r"(?m)^\w+", USER, rules))


@story("a command that sudo does not permit fails, in either site and anywhere in a list")
def _(w: World) -> None:
    for rules in ("", WITH_PASSWORD, OTHER_RULE, w.rule.replace("has-run", "other")):
        w.expect(FAILS, f"sudo {w.command}", rules)
    w.expect(FAILS, f"/usr/bin/sudo -n {w.command}", OTHER_RULE, "west")
    w.expect(FAILS, f"sudo true && sudo {w.command} >/dev/null 2>&1 &", OTHER_RULE)
    w.expect(FAILS, f"sudo -u nobody {w.command}", w.rule)


@story("a permitted command passes only if its rule needs no password")
def _(w: World) -> None:
    command = f"sudo -n touch '{w.mark}'"
    for rules in (w.rule, f"{USER} ALL=(ALL) NOPASSWD: ALL\n", f"{USER} ALL=NOPASSWD: /usr/bin/touch\n", w.rule.replace("has-run", "*"),
                  f"Cmnd_Alias START = /usr/bin/{w.command}\n{USER} ALL=NOPASSWD: START\n", f"Defaults:{USER} !authenticate\n{WITH_PASSWORD}"):
        w.expect(PASSES, command, rules)
    for rules in (WITH_PASSWORD + OTHER_RULE, w.rule + WITH_PASSWORD, f"{WITH_PASSWORD}{USER} ALL=(nobody) NOPASSWD: ALL\n",
                  f"{USER} ALL=NOPASSWD: /usr/bin/true, PASSWD: /usr/bin/touch\n", "Defaults listpw=always\n" + w.rule):
        w.expect(WARNS, command, rules)


@story("a program must be executable, and a script must not need a permission")
def _(w: World) -> None:
    script = w.sites.home / "start it"
    w.expect(FAILS, f"'{script}' $HOME")
    script.write_text(f"#!/bin/sh\n# It needs no sudo here.\n{w.command}\n")
    w.expect(FAILS, f"'{script}'")
    script.chmod(0o755)
    w.expect(PASSES, f"'{script}' -o \"-c a=b\" </dev/null &>/dev/null &")
    script.write_text(f"#!/bin/sh\nsudo {w.command}\n")
    w.expect(WARNS, f"'{script}'")


@story("any other command gets a warning without its text, and no part of it runs")
def _(w: World) -> None:
    for command in (f'true "$({w.command})"', f"true `{w.command}`", f"true >{w.mark}", f"sudo false || {w.command}", f"sh -c 'sudo {w.command}'",
                    f"PASS=secret {w.command}", f"sudo -i {w.command}", "cd /usr/bin && ./true", "systemctl --version"):
        check("secret" not in w.expect(WARNS, command), "the warning has a password")


@story("preflight fails if the output of the start could not be logged")
def _(w: World) -> None:
    (w.west.data / "startup.log").unlink(missing_ok=True)
    (w.west.data / "startup.log").touch()
    w.sites.hook("preflight", w.east, w.west, 1, "startup.log is not writable")


tell(World)
