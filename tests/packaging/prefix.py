#!/usr/bin/env python3
"""docs/install.md: cloned, built and installed into a prefix of its own, it does its work with the checkout deleted.

FAIRWAY_MESON has options for `meson setup` (default: those of the manual). If FAIRWAY_DEB names a package that `build-deb --work` has
built, a copy of its objects takes the place of the clone. That needs a mount namespace of its own: `unshare --mount`.
"""

import os
import pathlib
import shlex
import shutil

from links import broken_links
from markdown_pages import project_pages
from packages import ROOT, Fairwayd, check, check_installed_hooks, equal, run, story, tell

CONFIG = """
dns: {listen: ["$dns"]}
http: {listen: "$http"}
control: {socket: "$socket"}
state: {directory: "$state"}
zones: {gtm.example.com: {nameservers: {ns1: [$dns_address]}}}
datacenters: {east: {region: us-east}, west: {region: us-west}}
services:
  www.gtm.example.com:
    policy: {type: active_passive, order: [east, west]}
    unchecked: true
    endpoints: {east: {addresses: [192.0.2.1]}, west: {addresses: [192.0.2.2]}}
"""
WWW = "www.gtm.example.com"


def install_from_clone(lab, prefix):
    checkout = lab.directory / "checkout"
    run("git", "clone", "-q", "--no-hardlinks", f"file://{ROOT}", checkout)
    build = checkout / "build"
    options = shlex.split(os.environ.get("FAIRWAY_MESON", "--buildtype=release -Db_ndebug=true -Dunity=on -Dunity_size=16"))
    run("meson", "setup", build, checkout, f"--prefix={prefix}", *options)
    run("ninja", "-C", build, "package", within=3600)
    run("meson", "install", "-C", build, "--no-rebuild")
    shutil.rmtree(checkout)


def install_from_objects(lab, prefix, source):
    """A build directory cannot be moved, so the copy is mounted over the original. It is empty afterwards."""
    check(os.readlink("/proc/self/ns/mnt") != os.readlink(f"/proc/{os.getppid()}/ns/mnt"), "run it with `unshare --mount`")
    copy, build = lab.directory / "checkout", source / "build"
    run("cp", "-a", source, copy)
    run("mount", "--bind", copy, source)
    run("meson", "configure", build, f"--prefix={prefix}", "--libdir=lib", "--sysconfdir=etc", "--localstatedir=var")
    run("ninja", "-C", build, "package", within=600)
    run("meson", "install", "-C", build, "--no-rebuild")
    run("find", copy, "-mindepth", "1", "-delete")


class World:
    def __init__(self, lab):
        self.prefix = lab.directory / "opt" / "fairway"
        if package := os.environ.get("FAIRWAY_DEB"):
            install_from_objects(lab, self.prefix, pathlib.Path(package).with_name("source"))
        else:
            install_from_clone(lab, self.prefix)
        # Debian's multiarch folders and sbin are Meson's choice: what is asked for is that both programs are there.
        self.programs = {name: next(self.prefix.glob(f"*bin/{name}")) for name in ("fairwayd", "fairwayctl")}
        self.fairway = Fairwayd(lab, CONFIG)
        self.fairway.program = self.programs["fairwayd"]

    def ctl(self, *arguments):
        return run(self.programs["fairwayctl"], "--socket", self.fairway.socket, *arguments).stdout


@story("it starts, answers, fails over, and reloads", stop=True)
def _(world):
    world.ctl("check-config", "--offline", world.fairway.config)
    world.fairway.start()
    equal(world.fairway.addresses(WWW), ["192.0.2.1"], "www")
    world.ctl("failover", WWW, "--to", "west")
    equal(world.fairway.addresses(WWW), ["192.0.2.2"], "www after the failover")
    world.ctl("reload")
    check("+" in world.ctl("version"), "the version names its commit")


@story("what a service needs lies below the prefix, and names it")
def _(world):
    unit = (world.prefix / "lib/systemd/system/fairwayd.service").read_text()
    check(f"ExecStart={world.programs['fairwayd']} " in unit and f"ExecReload={world.programs['fairwayctl']} " in unit, unit)
    for file in ("lib/sysusers.d/fairway.conf", "lib/tmpfiles.d/fairway.conf", "share/fairway/fairway.yaml", "share/man/man8/fairwayd.8",
                 "share/doc/fairway/examples/fairwayd.socket", "share/doc/fairway/docs/getting-started.md",
                 "share/doc/fairway/docs/images/status-page.png", "share/doc/fairway/SECURITY.md",
                 "share/doc/fairway/packaging/recipes/README.md"):
        check((world.prefix / file).exists(), file)
    run(world.programs["fairwayd"], "--config", world.prefix / "share/fairway/fairway.yaml", "--check")
    root = pathlib.Path(world.fairway.home) / "root"
    (root / "etc").mkdir(parents=True)
    run("systemd-sysusers", f"--root={root}", "--replace=/usr/lib/sysusers.d/fairway.conf", world.prefix / "lib/sysusers.d/fairway.conf")
    check("fairway:" in (root / "etc/passwd").read_text(), "the user")


@story("`use` finds the hooks below the prefix, and they run there and in a copy of the examples")
def _(world):
    check_installed_hooks(world.prefix, world.fairway.home)
    config = pathlib.Path(world.fairway.home) / "use.yaml"
    config.write_text(world.fairway.config.read_text() + f"    hooks: {{use: postgresql, sites: {world.fairway.home}/postgresql.conf}}\n")
    run(world.programs["fairwayd"], "--config", config, "--check")


@story("the links of the installed manual resolve")
def _(world):
    manual = world.prefix / "share/doc/fairway"
    equal(list(broken_links(manual, project_pages(manual))), [], "broken links")


tell(World)
