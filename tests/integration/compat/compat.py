#!/usr/bin/python3
"""What users have written for a release keeps working: its state directory, programs that ask, scripts, configurations.

    compat.py RELEASE

tests/compat/RELEASE has the state directory that the release left behind, its examples, recipes and the configurations of its deployments,
and in recorded/ what it answered:

    state.json          what the state directory holds
    answers.json        questions by HTTP and by fairwayctl in their order, each with its status and the fields of its JSON
    programs.json       the words of these fields, metrics, log messages, alarms, events, and what hooks, checks and webhooks are given
    commands.json       the options of each command
    configuration.json  every key with what it takes
    pair.json           what the survivor of a pair answered with pair/state
    cluster.json        for compat_cluster.py: what nodes report after they have read cluster/etcd.json

From 056eac3 (0.2.0) on, the records omit most questions, fields, options and keys that an earlier release has in the same form.

This version runs on that state and is asked the same. What is new breaks nobody; whatever is gone or changed its type fails here, in a line
of its own. Do not edit the records to make a story pass: somebody's program fails likewise. verdicts.py holds what checks make
of a server's behaviour.
"""

import http.client
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import threading
import typing
from concurrent.futures import ThreadPoolExecutor

from compat_standbys import HALTED, LOCKED, RESTORED, VOLUME, Standbys
from compat_world import (EAST, NODES, OTHER, OWN, RELEASES, SHOP, TOKEN, WEST, Json, Sites, copy_configuration, copy_state, enter_namespace,
                          external_dns_records, fail_for_each, refuse_names, remote_control, shares_of, wait_for_lost_writes)
from world import Failure, Fairwayd, Lab, equal, story, tell, wait_until
from lab.fairwayd import SANITIZERS, ControlSocket, program
from lab.fields import fields_of, lost_fields, words_at
from lab.messages import message_ids

RELEASE = RELEASES / sys.argv[1]


def recorded(name: str) -> Json:
    return json.loads((RELEASE / "recorded" / f"{name}.json").read_text())


class World:
    def __init__(self, lab: Lab) -> None:
        lab.replace_file("/etc/resolv.conf", f"nameserver {OTHER}\noptions timeout:1 attempts:1\n")
        self.answers = recorded("answers")
        self.programs = recorded("programs")
        self.state = recorded("state")
        if RELEASE.name == "6220e0f":
            # A corrected result (docs/upgrading.md): it kept clients on a switched-off primary until the cold standby had started.
            self.state["active"][VOLUME], self.state["answers"][VOLUME] = "west", [WEST]
        self.heard: list[Json] = []  # all JSON that came back
        self.events: dict[str, list[Json]] = {}
        self.metrics = ""  # of two moments: a series may come with a switch and go with it
        self.fairway = Fairwayd(lab, (RELEASE / "config" / "fairway.yaml").read_text())
        self.fairway.dns, self.fairway.http = (OWN, 5353), (OWN, 9553)
        self.home = self.fairway.home
        copy_configuration(RELEASE, self.home)
        (self.home / "bad.yaml").write_text("nonsense: true\n")
        self.sites = Sites(self.home)
        if "cold" in self.state or "alarms" in self.state:
            self.standbys = Standbys(self.home)
        refuse_names()
        copy_state(RELEASE, self.home, self.state["written_ms"])
        if "latency_map" in self.state:  # only the copy in served/data is left
            (self.home / "map.csv").write_text("")
            os.remove(f"{self.fairway.state}/served/1{self.home}/map.csv")
        self.fairway.start()
        wait_until("every member has been probed", lambda: all(m["last"] or m["kind"] == "push" for m in self.fairway.status()["members"]), 15)
        threading.Thread(target=self.follow_events, daemon=True).start()

    def follow_events(self) -> None:
        connection = http.client.HTTPConnection(*self.fairway.http)
        connection.request("GET", "/v1/events")
        name = ""
        try:
            for line in connection.getresponse():
                key, _, value = line.decode().strip().partition(": ")
                if key == "event":
                    name = value
                elif key == "data":
                    self.events.setdefault(name, []).append(json.loads(value))
        except (OSError, http.client.HTTPException):
            pass  # the end of fairwayd is the end of the stream

    def ctl(self, *words: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        return subprocess.run([program("fairwayctl"), "--socket", self.fairway.socket, *words], capture_output=True, text=True, timeout=60,
                              input=stdin, cwd=self.home, env={**os.environ, **SANITIZERS})

    def ask(self, question: Json, switch: str = "") -> typing.Iterator[str]:
        """Asks one recorded question, and yields what its answer has lost. ID stands for the switch that waits."""
        if "command" in question:
            name = f"fairwayctl --json {' '.join(question['command'])}"
            reply = self.ctl("--json", *(switch if word == "ID" else word for word in question["command"]),
                             stdin=(self.home / question["stdin"]).read_text() if "stdin" in question else "")
            found, text = {"exit": reply.returncode}, reply.stdout
        else:
            name = f"POST {question['post']} {json.dumps(question['body'])}" if "post" in question else f"GET {question['get']}"
            found, text = self.request(question)
        for key, value in found.items():
            if value != question[key]:
                yield f"{name}: {key} was {question[key]} and is {value}"
        if "fields" in question:
            body = json.loads(text or "null")
            self.heard.append(body)
            for lost in lost_fields(question["fields"], fields_of(body)):
                yield f"{name}: {lost}"

    def request(self, question: Json) -> tuple[Json, str]:
        """A question with `token` uses remote control. The value is the token's prefix in config/control.tokens.in."""
        headers = {}
        if "token" in question:
            connection = remote_control(self.home)
            headers["Authorization"] = f"Bearer {question['token']}{TOKEN}"
        elif "post" in question:
            connection = ControlSocket(self.fairway.socket)
        else:
            connection = http.client.HTTPConnection(*self.fairway.http, timeout=20)
        if "post" in question:
            connection.request("POST", question["post"], json.dumps(question["body"]), {**headers, "Content-Type": "application/json"})
        else:
            connection.request("GET", question["get"], headers=headers)
        reply = connection.getresponse()
        text = reply.read().decode()
        connection.close()
        return {"status": reply.status, "type": (reply.getheader("Content-Type") or "").partition(";")[0]}, text

    def ask_all(self, questions: list[Json], switch: str = "") -> None:
        lost: list[str] = []
        for question in questions:
            if question.get("command") == ["drill", "abort"] and "FairwayDrill" in self.programs["words"].get("alertname", []):
                wait_until("the drill's alert is sent", lambda: "FairwayDrill" in json.dumps(self.sites.posts), 10)
            lost += self.ask(question, switch)
        fail_for_each(lost)

    def names_answered(self, name: str) -> list[str]:
        """All that is answered for a name: a weighted service names one of its sites each time."""
        return sorted({str(record.data) for _ in range(100) for record in self.fairway.ask(name).answers})


def lost_state(world: World) -> typing.Iterator[str]:
    """Compares what this version has read from the state directory with what the release had stored there."""
    status, was = world.fairway.status(), world.state
    services = {service["name"]: service for service in status["services"]}

    def different(what: str, before: Json, now: Json) -> typing.Iterator[str]:
        if before != now:
            yield f"{what} was {json.dumps(before)} and is {json.dumps(now)}"

    if status["generation"] < was["generation"]:
        yield f"the generation went back from {was['generation']} to {status['generation']}"
    overrides = {override["id"]: override for override in status["overrides"]}
    for override in was["overrides"]:
        yield from different(f"override {override['id']}", override, {key: overrides.get(override["id"], {}).get(key) for key in override})
    for key in ("active", "followed"):
        for name, value in was[key].items():
            yield from different(f"{name}: `{key}`", value, services[name][key])
    for name, switch in was["switches"].items():
        yield from different(f"{name}: the switch", switch, {key: (services[name]["switch"] or {}).get(key) for key in switch})
    networks = {network["network"]: network["sites"] for network in json.loads(world.fairway.get("/v1/latency"))["networks"]}
    for network, sites in was["round_trips"].items():
        yield from different(f"round trips of {network}", sites, {s["datacenter"]: round(s["mean_ms"]) for s in networks.get(network, [])})
    for name, answer in was["answers"].items():
        yield from different(f"answer of {name}", answer, world.names_answered(name))
    for name, shares in was.get("shares", {}).items():
        yield from different(f"shares of {name}", shares, shares_of(world.fairway, name))
    for client, shares in was.get("latency_map", {}).items():
        yield from different(f"shares of {client} by the latency map", shares, shares_of(world.fairway, "near.gtm.example.com", client))
    for name, cold in was.get("cold", {}).items():
        yield from different(f"cold endpoints of {name}", cold, {e["datacenter"]: e["cold"] for e in services[name]["endpoints"]})
    for name, preflights in was.get("preflights", {}).items():
        yield from different(f"preflights of {name}", preflights, [{key: p.get(key) for key in preflights[0]} for p in services[name]["preflights"]])
    for name, ready in was.get("failover_ready", {}).items():
        yield from different(f"{name}: `automatic_failover.ready`", ready, services[name]["automatic_failover"]["ready"])
    raised = [[alarm["id"], alarm["service"]] for alarm in status["alarms"]]
    yield from (f"alarm {alarm[0]} of {alarm[1]} is gone" for alarm in was.get("alarms", []) if alarm not in raised)
    if "hook_output" in was:
        if was["hook_output"] not in json.dumps(status):
            yield "the stored output of a hook is gone from the status"
        yield from (f"{path} shows the stored output of a hook without a login" for path in ("/", "/v1/status", "/v1/history?limit=1000", "/metrics")
                    if was["hook_output"] in world.fairway.get(path))
    for zone, serial in was.get("serials", {}).items():
        yield from different(f"serial of {zone}", serial, serial_of(world, zone))
    for zone, keys in was.get("keys", {}).items():
        yield from different(f"keys of {zone}", keys, keys_of(world, zone))
    if "external_dns" in was:
        yield from different("records of ExternalDNS", was["external_dns"], external_dns_records(world.home))
    if "incidents" in was:
        report = json.loads(world.fairway.ctl("--json", "report", "--since", "2h"))
        yield from (f"incident {uid} is gone" for uid in was["incidents"] if all(uid != i["id"] for i in report["incidents"]))
        for name, uid in was["open_incidents"].items():
            yield from different(f"uid of the incident {name}", uid, next((i["uid"] for i in status["incidents"] if i["id"] == name), None))
        outages = {service["name"]: service["last_outage"] for service in report["services"]}
        for name, outage in was["outages"].items():
            yield from different(f"outage of {name}", outage, {key: (outages.get(name) or {}).get(key) for key in outage})
    yield from lost_history(world, was["history"])
    for file in world.fairway.state.glob("*corrupt*"):
        yield f"{file.name} was set aside"
    yield from (alarm["text"] for alarm in status["alarms"] if alarm["id"] == "state_set_aside")


def dig(world: World, zone: str, kind: str) -> list[list[str]]:
    """The words of each record of the answer, from its type on."""
    command = ["dig", f"@{OWN}", "-p", str(world.fairway.dns[1]), "+tcp", "+dnssec", "+noall", "+answer", zone, kind]
    return [line.split()[3:] for line in subprocess.check_output(command, text=True).splitlines()]


def serial_of(world: World, zone: str) -> int:
    return int(dig(world, zone, "SOA")[0][3])


def keys_of(world: World, zone: str) -> Json:
    """How many keys are published, offered to the parent zone, and sign."""
    def count(kind: str, of: str) -> int:
        return sum(record[0] == kind and record[1] != "0" for record in dig(world, zone, of))  # flags 0 asks to remove the DS record
    return {"DNSKEY": count("DNSKEY", "DNSKEY"), "CDNSKEY": count("CDNSKEY", "CDNSKEY"), "sign keys": count("RRSIG", "DNSKEY"),
            "sign records": count("RRSIG", "SOA")}


def lost_history(world: World, was: list[Json]) -> typing.Iterator[str]:
    entries = {entry["number"]: entry for entry in json.loads(world.fairway.get("/v1/history?limit=1000"))["entries"]}
    for before in was:
        now = {key: entries.get(before["number"], {}).get(key) for key in before}
        if now != before:
            yield f"history entry {before['number']} was {json.dumps(before)} and is {json.dumps(now)}"


@story("the state directory of the release opens whole", stop=True)
def _(world: World) -> None:
    wait_until("the stored switch waits for approval", lambda: (world.fairway.service(SHOP)["switch"] or {}).get("step") == "awaiting approval", 10)
    world.metrics = world.fairway.get("/metrics")
    fail_for_each(lost_state(world))


if "lost_writes" in recorded("state"):
    @story("the stored lost writes are reported, and those of a machine that the release has powered off once it rejoins")
    def _(world: World) -> None:
        lost = world.state["lost_writes"]
        wait_for_lost_writes(world.fairway, lost)
        wait_until("a page reports the power-off", lambda: "powered off" in json.dumps(world.sites.posts.get("/api/v2/alerts")), 20, every=0.2)
        world.standbys.set_roles("halted", east="unknown")
        wait_for_lost_writes(world.fairway, {**lost, "service": HALTED, "path": "/srv/halted.before"})

    @story("a database that returns with the probe error that the release has stored is healthy again")
    def _(world: World) -> None:
        wait_until("both sites are answered", lambda: world.fairway.addresses(LOCKED) == [EAST, WEST], 20, every=0.2)


@story("every question has the status, the exit code and the fields that it had")
def _(world: World) -> None:
    for alert in world.answers.get("alerts_first", []):  # the questions end some of them
        wait_until(f"{alert} is sent", lambda: alert in json.dumps(world.sites.posts), 20, every=0.2)
    if "latency_map" in world.state:
        shutil.copy(RELEASE / "config" / "map.csv", world.home)
    world.ask_all(world.answers["questions"])


if "failed_promotion" in recorded("answers"):
    @story("the stored failure of a promotion ends by an operator's command, and no hook runs again")
    def _(world: World) -> None:
        world.ask_all(world.answers["failed_promotion"])
        wait_until("its alarm has ended", lambda: "promote_failed" not in world.fairway.alarms(), 10)
        equal([file.stem for file in world.home.glob("lost-*.input")], [], "hooks that ran a second time")


if "cold" in recorded("state"):
    def wait_served(world: World, name: str, address: str) -> None:
        wait_until(f"{name} is served from {address}", lambda: world.fairway.addresses(name) == [address] and not world.fairway.service(name)["switch"], 20)

    @story("the promoted cold standby is served once its application starts, and the restore once it is approved")
    def _(world: World) -> None:
        world.standbys.running |= {(VOLUME, "west"), (RESTORED, "west")}
        wait_served(world, VOLUME, WEST)
        equal([step for step in ("fence", "promote") if (world.home / f"volume-{step}.input").exists()], [], "hooks that ran a second time")
        equal(world.standbys.role("restored", "west"), "standby", "the role of west before the restore is approved")
        world.ask_all(world.answers["restore"], world.fairway.service(RESTORED)["switch"]["id"])
        wait_served(world, RESTORED, WEST)

    @story("the old primary of the stored failover rejoins at the second attempt, and takes the service back")
    def _(world: World) -> None:
        fairway, home = world.fairway, world.home
        world.standbys.set_roles("volume", east="unknown")
        wait_until("the failed rejoin is alerted", lambda: "FairwayRejoin" in json.dumps(world.sites.posts), 20, every=0.2)
        (home / "volume-rejoin.fails").rename(home / "volume-rejoin.waits")
        world.ask_all(world.answers["rejoin"])
        wait_until("the rejoin reports its progress", lambda: "40%" in (fairway.service(VOLUME)["rejoin_progress"] or ""), 10)
        (home / "volume-rejoin.waits").rename(home / "volume-promote.waits")
        wait_until("east can take over", lambda: world.ctl("switch", VOLUME, "--to", "east", "--dry-run").returncode == 0, 20, every=0.5)
        world.ask_all(world.answers["switchover"])
        wait_until("the promotion reports its progress", lambda: "40%" in (fairway.service(VOLUME)["switch"] or {}).get("progress_text", ""), 20)
        world.standbys.running ^= {(VOLUME, "west"), (VOLUME, "east")}
        (home / "volume-promote.waits").unlink()
        wait_served(world, VOLUME, EAST)


@story("the stored switch is approved and runs its hooks, which are given what they were given")
def _(world: World) -> None:
    world.ask_all(world.answers["approval"], world.fairway.service(SHOP)["switch"]["id"])
    wait_until("the standby has taken over", lambda: world.fairway.addresses(SHOP) == [WEST] and "/hook" in world.sites.posts, 15)
    world.ask_all(world.answers["afterwards"])
    broken = []
    for step, was in world.programs["hooks"].items():
        variables = (world.home / f"{step}.environment").read_text().split()
        broken += [f"hook {step}: {name} is gone from its environment" for name in was["environment"] if name not in variables]
        broken += [f"hook {step}: {lost}" for lost in lost_fields(was["input"], fields_of(json.loads((world.home / f"{step}.input").read_text())))]
    variables = (world.home / "check.environment").read_text().split()
    broken += [f"exec check: {name} is gone from its environment" for name in world.programs["exec_check"] if name not in variables]
    fail_for_each(broken)


def lost_metrics(was: Json, text: str) -> typing.Iterator[str]:
    kinds = dict(re.findall(r"^# TYPE (\S+) (\S+)", text, re.M))
    for name, metric in was.items():
        if kinds.get(name) != metric["type"]:
            yield f"metric {name} was a {metric['type']} and is {kinds.get(name, 'gone')}"
            continue
        series = re.findall(rf"^{name}(?:_bucket|_sum|_count)?\{{(.*)\}} ", text, re.M)
        # A label is recorded as its name, or as name="value".
        labels = {label for inside in series for forms in re.findall(r'((\w+)="[^"]*")', inside) for label in forms}
        yield from (f"metric {name}: label {label} is gone" for label in metric["labels"] if series and label not in labels)


def lost_messages(was: Json, log: str) -> typing.Iterator[str]:
    """Not every message is logged in a run: the others must at least have a call that logs them."""
    possible = message_ids()
    found: dict[str, set[str]] = {}
    for line in log.splitlines():
        if line.startswith("{"):
            entry = json.loads(line)
            found.setdefault(entry["msg"], set()).update(entry)
    for message, keys in was.items():
        if message not in found and message not in possible:
            yield f"log message {message} is gone"
        yield from (f"log message {message}: key {key} is gone" for key in keys if message in found and key not in found[message])


def lost_alarms(was: list[str], world: World) -> list[str]:
    """Most alarms are not raised in a run: the list that fairwayd serves must at least have their ids."""
    listed = re.findall(r'<section[^>]* id="(\w+)"', world.fairway.get("/docs/alarms.md"))
    return [f"alarm {name} is gone" for name in was if name not in listed]


def lost_notices(world: World) -> typing.Iterator[str]:
    """Compares events and what was posted, and looks for the words that programs wait for."""
    posts = world.sites.posts
    for what, found in (("event", world.events), ("POST to", posts)):
        for name, fields in world.programs[what].items():
            if name not in found:
                yield f"{what} {name} never came"
            yield from (f"{what} {name}: {lost}" for lost in lost_fields(fields, fields_of(found.get(name, []))))
    texts = words_at([world.heard, posts, world.events])
    for place, was in world.programs["words"].items():
        found_there = {word for path, word in texts if path.endswith("." + place)}
        # A sentence, such as the outcome of an incident, is for people and may be reworded.
        yield from (f"`{place}` is never \"{word}\"" for word in was if word not in found_there and not word.endswith("."))


@story("metrics, log messages, events and notifications keep their names, fields and words")
def _(world: World) -> None:
    try:
        wait_until("what is sent has arrived", lambda: not list(lost_notices(world)), 8, every=0.5)
    except Failure:
        pass  # the list says what has not
    fail_for_each([*lost_metrics(world.programs["metrics"], world.metrics + world.fairway.get("/metrics")),
                   *lost_messages(world.programs["messages"], world.fairway.log()),
                   *lost_alarms(world.programs.get("alarms", []), world), *lost_notices(world)])


def lost_options(world: World, command: str, was: Json) -> typing.Iterator[str]:
    text = world.ctl(*command.split()[1:], "--help").stdout
    found = {name: bool(value) for names, value in re.findall(r"^  ((?:-\w,)?--[\w-]+)( TEXT)?", text, re.M) for name in names.split(",")}
    for name in was["flags"] + was["values"]:
        if found.get(name) != (name in was["values"]):
            yield f"{command} {name} " + ("is gone" if name not in found else "takes a value now" if found[name] else "takes no value any more")
    commands = re.findall(r"^  (\S+)", text.partition("Subcommands:\n")[2], re.M)
    yield from (f"{command} {name} is gone" for name in was.get("commands", []) if name not in commands)


def lost_keys(was: Json, now: list[Json]) -> typing.Iterator[str]:
    found = {key["key"]: key for key in now if key["supported"]}
    for name, before in was.items():
        key = found.get(name)
        if not key:
            yield f"configuration key {name} is gone"
            continue
        if lost := set(before["takes"].split(" | ")) - set(key["takes"].split(" | ")):
            yield f"configuration key {name} took {' | '.join(sorted(lost))} and takes {key['takes']}"
        if key["required"] and "required" not in before:
            yield f"configuration key {name} is required"
        if (key["least"] or 0) > before.get("least", 0):
            yield f"configuration key {name}: the least value was {before.get('least', 0)} and is {key['least']}"
        if key["most"] is not None and key["most"] < before.get("most", float("inf")):
            yield f"configuration key {name}: the greatest value was {before.get('most')} and is {key['most']}"


def deployments(home: pathlib.Path) -> typing.Iterator[pathlib.Path]:
    """The configuration of ns1 in each deployment, beside the secrets that it names."""
    secrets = {"node.pem": "ns1.pem", "node.key": "ns1.key", "cluster-ca.pem": "ca.pem", "etcd-ca.pem": "ca.pem", "db.password": "token",
               "etcd.password": "token", "gtm.example.com.key": "bare.example.key"}
    for file in sorted(RELEASE.glob("deployments/*.yaml")):
        for name, source in secrets.items():
            shutil.copy(home / source, home / name)
        text = file.read_text()
        (home / file.name).write_text(text if text.startswith("node:") else "node: {name: ns1}\n" + text)
        yield home / file.name


@story("options, configuration keys, examples and recipes are accepted as they were")
def _(world: World) -> None:
    broken = list(lost_keys(recorded("configuration"), json.loads(world.ctl("--json", "check-config", "--keys").stdout)))
    files = [*sorted((RELEASE / "examples").glob("*.yaml")), *deployments(world.home)]
    for recipe in sorted((RELEASE / "recipes").glob("*.yaml")):  # a recipe is a part of a configuration
        files.append(world.home / f"with-{recipe.name}")
        files[-1].write_text(f"include: [{recipe}]\n")

    def refused(file: pathlib.Path) -> list[str]:
        result = world.ctl("check-config", "--offline", str(file))
        return [f"{file.name} is refused: {line}" for line in (result.stdout + result.stderr).splitlines()] if result.returncode else []

    with ThreadPoolExecutor(os.cpu_count()) as several:
        for lines in [*several.map(refused, files), *several.map(lambda item: list(lost_options(world, *item)), recorded("commands").items())]:
            broken += lines
    fail_for_each(broken)


@story("exit statuses are what they were")
def _(world: World) -> None:
    def check(file: str) -> int:
        return subprocess.run([program("fairwayd"), "--config", world.home / file, "--check"], capture_output=True, env={**os.environ, **SANITIZERS}).returncode

    found = {"fairwayd --check": check("fairway.yaml"), "fairwayd --check of a bad file": check("bad.yaml"), "fairwayd on SIGTERM": world.fairway.stop(),
             "fairwayctl without a daemon": world.ctl("status").returncode}
    equal(found, world.programs["exit"], "exit statuses")


if (RELEASE / "state" / "served").exists():
    @story("the last good configuration of the release is served when the file is refused")
    def _(world: World) -> None:
        world.fairway.config.write_text("state: {directory: state}\nnonsense: true\n")
        world.fairway.start()
        wait_until("its services are answered", lambda: world.names_answered("joined.gtm.example.com") == world.state["answers"]["joined.gtm.example.com"], 15)


if (RELEASE / "pair").exists():
    @story("the survivor of a pair starts without its peer, and does not abstain")
    def _(world: World) -> None:
        was, node = recorded("pair"), Fairwayd(world.fairway.lab, "", name="fairwayd-ns2")
        node.dns, node.http = (NODES["ns2"], 5353), (NODES["ns2"], 9553)
        copy_configuration(RELEASE, node.home)
        copy_state(RELEASE / "pair", node.home, was["written_ms"])
        node.configure((RELEASE / "pair" / "fairway.yaml").read_text()).start()
        wait_until("it has probed its database", lambda: all(member["last"] for member in node.status()["members"]), 15)
        wait_until(f"it answers {was['answer']}", lambda: node.addresses(SHOP) == was["answer"], 15, every=0.2)
        equal(node.service(SHOP)["followed"], was["followed"], "the followed primary")
        equal(node.status()["cluster"]["pair"], was["pair"], "`cluster.pair` of the status")


enter_namespace()
tell(World)
