#!/usr/bin/env python3
"""What is loaded is served, and what the guard against losing most services refuses stays refused over a restart."""

import shutil

from world import HEAD, ZONE, Fairwayd, Lab, check, equal, story, tell, wait_until

NAMES = ["www", "shop", "api", "mail"]

UNFENCED = """  shop.gtm.example.com:
    policy: active_passive
    unchecked: true
    failover: $failover
    hooks: {promote: {exec: [/bin/true]}}
    endpoints: {east: {addresses: [192.0.2.1]}, west: {addresses: [192.0.2.2]}}
"""


def services(names: list[str]) -> str:
    return "services:\n" + "".join(f"  {n}.{ZONE}: {{policy: weighted, unchecked: true, endpoints: {{east: {{addresses: [192.0.2.1]}}}}}}\n" for n in names)


def served(fairway: Fairwayd) -> list[str]:
    return [name for name in NAMES if fairway.addresses(f"{name}.{ZONE}") == ["192.0.2.1"]]


def alarm(fairway: Fairwayd, severity: str = "") -> str:
    return next((a["text"] for a in fairway.status()["alarms"] if a["id"] == "configuration" and severity in ("", a["severity"])), "")


def restart(fairway: Fairwayd) -> None:
    fairway.stop()
    fairway.start()


@story("a reload publishes the records of a configuration that has no services")
def _(lab: Lab) -> None:
    config = HEAD.replace("]}}}", "]}, records: ['www A $www']}}")
    fairway = Fairwayd(lab, config, name="fairwayd-records", www="192.0.2.7").start()
    fairway.configure(config, www="192.0.2.8").reload()
    wait_until("the new record is served", lambda: fairway.addresses(f"www.{ZONE}") == ["192.0.2.8"], 5)


@story("a refused loss stays refused over a crash, a restart and an upgrade, until it is forced")
def _(lab: Lab) -> None:
    fairway = Fairwayd(lab, HEAD + services(NAMES), name="fairwayd-cut").start()
    fairway.configure(HEAD + services(NAMES[:1])).reload(expect=1)
    check("reload --force" in fairway.ctl("upgrade", expect=1), "an upgrade does not load it")
    fairway.kill()
    fairway.start()
    for _ in range(2):
        equal(served(fairway), NAMES, "services")
        check("3 of 4 services" in alarm(fairway) and "reload --force" in alarm(fairway), alarm(fairway))
        fairway.reload(expect=1)
        restart(fairway)
    fairway.ctl("reload", "--force")
    for _ in range(2):
        wait_until("the smaller configuration is served", lambda: served(fairway) == NAMES[:1] and not alarm(fairway), 5)
        restart(fairway)


@story("the same when an included file has vanished, and the refusal ends when it is back")
def _(lab: Lab) -> None:
    fairway = Fairwayd(lab, HEAD + "include: [conf.d/*.yaml]\n", name="fairwayd-included")
    included = fairway.home / "conf.d" / "services.yaml"
    included.parent.mkdir()
    included.write_text(services(NAMES))
    fairway.start()
    included.unlink()
    fairway.reload(expect=1)
    restart(fairway)
    equal((served(fairway), bool(alarm(fairway, "critical"))), (NAMES, True), "services and alarm")
    included.write_text(services(NAMES[:3]))
    restart(fairway)
    equal((served(fairway), alarm(fairway)), (NAMES[:3], ""), "services and alarm with a file that the guard accepts")
    included.write_text(services(NAMES[:1]))
    restart(fairway)
    equal(served(fairway), NAMES[:1], "services, now that no refusal is stored")


@story("a loss that also needs a restart is refused by the guard, and can be forced")
def _(lab: Lab) -> None:
    fairway = Fairwayd(lab, HEAD + services(NAMES), name="fairwayd-threads").start()
    fairway.configure(HEAD + "probes: {threads: 2}\n" + services(NAMES[:1]))
    check("3 of 4 services" in fairway.reload(expect=1), "the guard comes first")
    restart(fairway)
    equal(served(fairway), NAMES, "services")
    check("needs a restart" in fairway.ctl("reload", "--force", expect=1), "the forced reload")
    restart(fairway)
    equal((served(fairway), alarm(fairway)), (NAMES[:1], ""), "services and alarm")


@story("without a refusal a start serves a smaller file, with a warning")
def _(lab: Lab) -> None:
    fairway = Fairwayd(lab, HEAD + services(NAMES), name="fairwayd-smaller")
    last_good = fairway.state / "served" / "1" / str(fairway.config).lstrip("/")
    last_good.parent.mkdir(parents=True)
    shutil.copy(fairway.config, last_good)
    fairway.configure(HEAD + services(NAMES[:1])).start()
    equal((served(fairway), alarm(fairway)), (NAMES[:1], ""), "services and alarm")
    check(any("warning" in line and "3 of 4 services" in line for line in fairway.log().splitlines()), "the warning")


@story("an error in the template of a Kubernetes rule drops no joined name, at a reload or at a start")
def _(lab: Lab) -> None:
    config = HEAD + services(NAMES) + """
kubernetes:
  east: {external_dns_token_file: token}
  services: [{names: ["*.gtm.example.com"], template: web}]
templates: {web: {policy: $policy, unchecked: true}}
"""
    fairway = Fairwayd(lab, config, name="fairwayd-template", policy="weighted")
    (fairway.home / "token").touch(0o600)
    (fairway.home / "token").write_text("a" * 32)
    last_good = fairway.state / "served" / "1" / str(fairway.config).lstrip("/")
    last_good.parent.mkdir(parents=True)
    shutil.copy(fairway.config, last_good)
    (fairway.state / "kubernetes.yaml").write_text(f"- {{cluster: east, object: external-dns/new.{ZONE}, service: new.{ZONE}, weight: 1}}")
    fairway.configure(config, policy="wieghted").start()
    check("wieghted" in alarm(fairway), alarm(fairway))
    fairway.reload(expect=1)
    check(f"new.{ZONE}" in [service["name"] for service in fairway.status()["services"]], "the joined name is dropped")
    fairway.stop()
    shutil.copy(fairway.config, last_good)  # as if an earlier version had served it
    fairway.start()
    equal((served(fairway), "left out" in alarm(fairway)), (NAMES, True), "services and alarm")


@story("a reload and an upgrade refuse an unsafe file, and the old process continues")
def _(lab: Lab) -> None:
    fairway = Fairwayd(lab, HEAD + services(["www"]), name="fairwayd-safe").start()
    fairway.configure(HEAD + services(["www"]) + UNFENCED, failover="automatic")
    check("a required `fence` hook" in fairway.reload(expect=1), "the reload names the remedy")
    check("the configuration is refused" in fairway.ctl("upgrade", expect=1), "the upgrade gives the reason")
    equal((fairway.pid(), served(fairway)), (fairway.process.pid, ["www"]), "the process and its services")


@story("a start serves an unsafe file, also from its copy, with a critical alarm that a corrected reload ends")
def _(lab: Lab) -> None:
    config = HEAD + services(["www"]) + UNFENCED
    fairway = Fairwayd(lab, config, name="fairwayd-unsafe", failover="automatic").start()
    equal(served(fairway), ["www", "shop"], "services")
    check("a required `fence` hook" in alarm(fairway, "critical"), alarm(fairway))
    fairway.stop()
    last_good = fairway.state / "served" / "1" / str(fairway.config).lstrip("/")
    last_good.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(fairway.config, last_good)  # as if an earlier version had served it
    fairway.configure(config + "nonsense: true\n").start()
    equal((served(fairway), "nonsense" in alarm(fairway, "critical")), (["www", "shop"], True), "services and alarm")
    fairway.configure(config, failover="approval").reload()
    wait_until("the alarm ends", lambda: not alarm(fairway), 5)


@story("STATE_DIRECTORY finds the last good configuration of a file that is empty or missing")
def _(lab: Lab) -> None:
    fairway = Fairwayd(lab, HEAD + services(NAMES), name="fairwayd-empty").start()
    fairway.configure(HEAD + services([])).reload(expect=1)
    for lose in (lambda: fairway.config.write_text(""), fairway.config.unlink):
        fairway.stop()
        lose()
        fairway.start(env={"STATE_DIRECTORY": str(fairway.state)})
        equal((served(fairway), bool(alarm(fairway))), (NAMES, True), "services and alarm")


tell()
