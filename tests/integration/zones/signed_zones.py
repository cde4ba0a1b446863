#!/usr/bin/env python3
"""A signed zone over reloads and restarts: its key is remembered, and a large one is signed after the start."""

import json
import re
import time

from world import Fairwayd, check, equal, story, tell, wait_until
from lab import Lab

CONFIG = """
dns: {listen: ["$dns"], threads: 1}
http: {listen: "$http"}
control: {socket: "$socket"}
state: {directory: "$state"}
zones:
  example.com: {nameservers: {ns1: [$dns_address]}, records: ["www 60 A $www"]$dnssec}
$more
"""
SIGNED = ", dnssec: {key: first.key}"
EXPIRY = "fairway_dns_signature_expiry_timestamp_seconds"


def setup(lab: Lab) -> Fairwayd:
    fairway = Fairwayd(lab, CONFIG, www="192.0.2.1", dnssec=SIGNED, more="")
    for name in ("first.key", "second.key"):
        fairway.ctl("key", "new", "example.com", "--file", fairway.home / name)
    fairway.start()
    wait_until("the key is remembered", (fairway.state / "signed-zones").exists, 30)
    return fairway


def is_signed(fairway: Fairwayd, name: str) -> bool:
    return any(record.kind == "RRSIG" for record in fairway.ask(name, do=True, timeout=10).answers)


def warnings(fairway: Fairwayd, *options: str) -> list[str]:
    problems = json.loads(fairway.ctl("--json", "check-config", *options, fairway.config))["problems"]
    return [p["message"] for p in problems if "has been signed" in p["message"]]


def expect_alarm(fairway: Fairwayd, raised: bool) -> None:
    def severities() -> list[str]:
        return [a["severity"] for a in fairway.status()["alarms"] if a["id"] == "zone_key"]
    wait_until(f"zone_key is raised: {raised}", lambda: severities() == ["critical"] * raised, 10)


@story("a reload without services is served, and the earliest expiry is exported")
def _(fairway: Fairwayd) -> None:
    fairway.configure(CONFIG, www="192.0.2.2").reload()
    wait_until("the new address", lambda: fairway.addresses("www.example.com") == ["192.0.2.2"], 10)
    equal(round((fairway.metric(EXPIRY, zone="example.com") - time.time()) / 86400), 14, "days until the expiry")
    equal(warnings(fairway), [], "warnings")


@story("check-config warns of a dropped key, and its alarm lasts until the key is back")
def _(fairway: Fairwayd) -> None:
    for dnssec, command in (("", "key remove"), (", dnssec: {key: second.key}", "key roll")):
        fairway.configure(CONFIG, dnssec=dnssec)
        for options in ((), ("--offline",)):
            equal([command in text for text in warnings(fairway, *options)], [True], f"warnings with {options}")
        fairway.reload()
        expect_alarm(fairway, True)
        fairway.stop()
        fairway.start()
        expect_alarm(fairway, True)
        fairway.configure(CONFIG, dnssec=SIGNED).reload()
        expect_alarm(fairway, False)


@story("a forced reload confirms only a change that the alarm has reported")
def _(fairway: Fairwayd) -> None:
    fairway.configure(CONFIG, dnssec="").ctl("reload", "--force")
    expect_alarm(fairway, True)
    fairway.ctl("reload", "--force")
    expect_alarm(fairway, False)
    equal(warnings(fairway, "--offline"), [], "warnings")


@story("a removed key is warned of, and `key new` replaces its file only after the last step")
def _(fairway: Fairwayd) -> None:
    file = fairway.home / "removed.key"
    new = ("key", "new", "example.com", "--file", file)
    fairway.ctl(*new)
    tag = re.findall(r"(\d+) 13 2 ", fairway.ctl("key", "status", "example.com", "--file", file))[0]
    fairway.ctl(*new, expect=1)
    file.write_text(file.read_text().replace("state: active", "state: leaving"))
    check("Finish `key remove` first" in fairway.ctl(*new, expect=1), "the refusal names the next step")
    removed = f"# released: {tag}\n{file.read_text()}"
    file.write_text(removed)
    fairway.configure(CONFIG, dnssec=", dnssec: {key: removed.key}")
    for output in (fairway.ctl("--json", "check-config", fairway.config), fairway.ctl("--json", "reload")):
        check("asks its parent to delete the DS record" in output and "key new" in output, output)
    for backup in ("removed.key.old", "removed.key.old.2"):
        file.write_text(removed)
        check(backup in fairway.ctl(*new), "the backup is named")
        equal(((fairway.home / backup).read_text(), (fairway.home / backup).stat().st_mode & 0o777), (removed, 0o600), backup)
    check("delete the DS record" not in fairway.ctl("--json", "reload"), "the new key is warned of")
    check(fairway.ask("example.com", 59).answers[0].data != bytes(5), "the CDS record requests the removal")
    fairway.ctl("reload", "--force")


@story("a large zone is signed after the start, and no validator gets an unsigned answer meanwhile")
def _(fairway: Fairwayd) -> None:
    fairway.stop()
    (fairway.home / "large.zone").write_text("".join(f"n{n} 60 A 192.0.2.9\n" for n in range(1500)))
    large = "  large.test: {nameservers: {ns1: [192.0.2.53]}, file: large.zone, dnssec: {key: second.key}}"
    fairway.configure(CONFIG, dnssec=SIGNED, more=large).start()
    check(is_signed(fairway, "www.example.com"), "the small zone is not signed")
    wait_until("the large zone", lambda: fairway.ask("n7.large.test", do=True, timeout=10).rcode == "NOERROR", 60)
    check(is_signed(fairway, "n7.large.test"), "the large zone is not signed")
    wait_until("the log has the second stage", lambda: "signatures-renewed" in fairway.log().rpartition("msg=ready")[2], 10)


if __name__ == "__main__":
    tell(setup)
