#!/usr/bin/env python3
"""--reload-on-change, with files that are replaced as a kubelet does it."""

from __future__ import annotations

import string
import typing

from world import HEAD, WWW, Fairwayd, check, equal, story, tell, wait_until
from lab.pod import project

CONFIG = HEAD + """
include: ["more-*.yaml"]
clients: {latency: latency.csv}
kubernetes: {east: {external_dns_token_file: secret/token}}
services:
  www.gtm.example.com: {policy: all, unchecked: true, endpoints: {east: {addresses: [$address]}}}
"""
MORE = "services: {more.gtm.example.com: {policy: all, unchecked: true, endpoints: {east: {addresses: [192.0.2.9]}}}}\n"
COOKIES = '"$dns"], cookies: {secrets: secret/cookies}'


class World:
    def __init__(self, lab: typing.Any) -> None:
        self.fairway = Fairwayd(lab, "")
        self.volume = lab.directory / "volume"
        self.fairway.config = self.volume / "fairway.yaml"
        self.files = {"more-0.yaml": "# nothing yet\n", "latency.csv": "127.0.0.0/8,east,5\n"}
        self.secrets = {"token": "a-token-0123456789abcdef\n"}
        self.configure("192.0.2.1")
        self.fairway.start("--reload-on-change")

    def configure(self, address: str, text: str = CONFIG) -> None:
        self.files["fairway.yaml"] = string.Template(text.replace("secret/", "../secret/")).substitute(self.fairway.words, address=address)
        self.swap()

    def swap(self, secret_mode: int = 0o440) -> None:
        project(self.volume.with_name("secret"), self.secrets, secret_mode)
        project(self.volume, self.files)

    def reloads(self) -> int:
        log = self.fairway.log()
        return int(log.count("msg=configuration-loaded") + log.count("msg=configuration-refused"))

    def answers(self, name: str, address: str) -> None:
        wait_until(f"{name} is {address}", lambda: self.fairway.addresses(name) == [address], 20)

    def refused(self, refused: bool) -> None:
        wait_until(f"refused is {refused}", lambda: ("configuration" in self.fairway.alarms()) == refused, 20)

    def stays_quiet(self) -> None:
        """A replaced data file is read at the second review that finds it, so it counts the reviews."""
        before = self.reloads()
        for _ in range(2):
            read = self.fairway.log().count("msg=data-files-read")
            (self.volume / "latency.csv").touch()
            wait_until("the map is read", lambda: self.fairway.log().count("msg=data-files-read") > read, 20)
        equal(self.reloads(), before, "reloads")


@story("a changed file is loaded, and the history names the cause", stop=True)
def _(world: World) -> None:
    world.configure("192.0.2.2")
    world.answers(WWW, "192.0.2.2")
    wait_until("the history has it", lambda: "changed files" in world.fairway.ctl("history", "--json"), 10)


@story("a swap with the same content, a rotated token and a new data file are no reload")
def _(world: World) -> None:
    world.secrets["token"] = "another-token-0123456789\n"
    world.files["latency.csv"] = "127.0.0.0/8,east,6\n"
    world.swap()
    world.stays_quiet()


@story("a new file that an include matches is loaded")
def _(world: World) -> None:
    world.files["more-1.yaml"] = MORE
    world.swap()
    world.answers("more.gtm.example.com", "192.0.2.9")


@story("a broken file changes nothing and is not retried, and its return to the old text ends the alarm")
def _(world: World) -> None:
    world.configure("192.0.2.3", CONFIG + "services: [")
    world.refused(True)
    world.swap()
    world.stays_quiet()
    equal(world.fairway.addresses(WWW), ["192.0.2.2"], "the answer")
    world.configure("192.0.2.2")
    world.refused(False)


@story("a configuration that arrives before its Secret is loaded when the Secret follows, and again when it changes")
def _(world: World) -> None:
    world.configure("192.0.2.4", CONFIG.replace('"$dns"]', COOKIES))
    world.refused(True)
    world.secrets["cookies"] = "0123456789abcdef" * 2 + "\n"
    world.swap()
    world.answers(WWW, "192.0.2.4")
    world.refused(False)
    world.secrets["cookies"] = "no secret\n"
    world.swap()
    world.refused(True)
    world.configure("192.0.2.4")
    world.refused(False)


@story("the message about the mode of a Secret names defaultMode")
def _(world: World) -> None:
    world.swap(secret_mode=0o644)
    said = world.fairway.try_ctl("check-config", world.fairway.config)
    check("defaultMode: 0440" in said.stdout + said.stderr, str(said))
    world.swap()


@story("the process that takes over watches the files, too")
def _(world: World) -> None:
    world.fairway.upgrade()
    world.configure("192.0.2.5")
    world.answers(WWW, "192.0.2.5")


@story("after a start with an earlier configuration, the corrected file is loaded")
def _(world: World) -> None:
    world.fairway.stop()
    copy = world.fairway.state / "served/1" / world.volume.relative_to("/")
    copy.mkdir(parents=True, exist_ok=True)
    for name, text in world.files.items():
        (copy / name).write_text(text)
    world.configure("192.0.2.7", CONFIG + "services: [")
    world.fairway.start("--reload-on-change")
    world.refused(True)
    world.configure("192.0.2.7")
    world.answers(WWW, "192.0.2.7")
    world.refused(False)


@story("without the option nothing is reloaded")
def _(world: World) -> None:
    world.fairway.stop()
    world.fairway.start()
    world.configure("192.0.2.6")
    world.stays_quiet()
    equal(world.fairway.addresses(WWW), ["192.0.2.7"], "the answer")


tell(World)
