"""Compares the interfaces of this version with those of the last release, or records them. compat.py runs it.

tests/compat/RELEASE has the release's examples/, recipes/ and deployments/, and in recorded/:

    questions.json      questions by HTTP and by fairwayctl in their order, each with its status and the fields of its JSON. To record a
                        release, copy this file from the previous one, and add questions. `alerts_first` are awaited before the questions,
                        and `places` are the fields whose words programs compare.
    programs.json       those words, metrics, log messages, alarms, events, exit statuses, and what hooks, checks and webhooks receive
    commands.json       the options of each command
    configuration.json  every key with what it takes

What is new breaks nobody. Each `lost_` function yields a line for whatever is gone or has changed its type.
"""

import contextlib
import http.client
import json
import os
import pathlib
import re
import shutil
import subprocess
import threading
import typing
from concurrent.futures import ThreadPoolExecutor

from compat_world import SHOP, TOKEN, Json, Sites, remote_control, write_record
from upgrade_steps import apply_upgrade_steps
from world import ROOT, Failure, Fairwayd, wait_until
from lab import mmdb
from lab.fairwayd import SANITIZERS, ControlSocket, program
from lab.fields import fields_of, lost_fields, words_at
from lab.messages import message_ids

Lines = typing.Iterator[str]


def common(one: Json, other: Json) -> Json:
    """What two observations agree on. A field has the kinds of both."""
    if isinstance(one, dict):
        return {key: common(one[key], other[key]) for key in one if key in other}
    if isinstance(one, list):
        return [element for element in one if element in other]
    if isinstance(one, str):
        return "|".join(sorted({*one.split("|"), *other.split("|")}))
    if one != other:
        raise Failure(f"one run has {one}, and another {other}")
    return one


def metrics_of(text: str) -> Json:
    """A label is recorded as its name, and also as name="value" if its values are a closed list."""
    metrics = {}
    for name, kind in re.findall(r"^# TYPE (\S+) (\S+)", text, re.M):
        series = " ".join(re.findall(rf"^{name}(?:_bucket|_sum|_count)?\{{(.*)\}} ", text, re.M))
        metrics[name] = {"type": kind, "labels": sorted({*re.findall(r'(\w+)="[^"]*"', series), *re.findall(r'\b(?:change|limit)="[^"]*"', series)})}
    return metrics


def lost_metrics(was: Json, now: Json) -> Lines:
    for name, metric in was.items():
        found = now.get(name, {"type": "gone"})
        if found["type"] != metric["type"]:
            yield f"metric {name} was a {metric['type']} and is {found['type']}"
        elif found["labels"]:
            yield from (f"metric {name}: label {label} is gone" for label in metric["labels"] if label not in found["labels"])


def log_entries(log: str) -> dict[str, list[Json]]:
    entries: dict[str, list[Json]] = {}
    for entry in (json.loads(line) for line in log.splitlines() if line.startswith("{")):
        entries.setdefault(entry["msg"], []).append(entry)
    return entries


def lost_messages(was: Json, log: str) -> Lines:
    """Not every message is logged in a run: the others must at least have a call that logs them."""
    possible, found = message_ids(), log_entries(log)
    for message, keys in was.items():
        if message not in found and message not in possible:
            yield f"log message {message} is gone"
        yield from (f"log message {message}: key {key} is gone" for key in keys if message in found and all(key not in entry for entry in found[message]))


def lost_options(command: str, was: Json, now: Json) -> Lines:
    for kind, what in (("flags", "a flag"), ("values", "an option with a value"), ("commands", "a command")):
        yield from (f"{command} {name} was {what}, and is not" for name in was[kind] if name not in now[kind])


def key_record(key: Json) -> Json:
    return {"takes": key["takes"], **{name: key[name] for name in ("required", "least", "most") if key[name]}}


def lost_keys(was: Json, now: list[Json]) -> Lines:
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


def record_files(release: pathlib.Path) -> None:
    """Copies the examples, the recipes and the configurations of the deployments from this source tree."""
    for folder in ("examples", "recipes", "deployments"):
        (release / folder).mkdir(exist_ok=True)
    for pattern in ("examples/*.yaml", "examples/demo/*.sh", "recipes/*.yaml", "recipes/*.sh"):
        for file in (ROOT / "packaging").glob(pattern):
            copy = release / file.relative_to(ROOT / "packaging")
            copy.parent.mkdir(exist_ok=True)
            shutil.copy(file, copy)
    for deployment in (ROOT / "packaging" / "deployments").iterdir():
        for file in deployment.glob("files/name-servers/etc/fairway/*"):
            if file.suffix in (".yaml", ".zone"):
                shutil.copy(file, release / "deployments" / (f"{deployment.name}.yaml" if file.name == "fairway.yaml" else file.name))


class Interfaces:
    """`replies` has the JSON of the commands that the tests of the state give. While `recording`, each observation becomes the record."""

    def __init__(self, release: pathlib.Path, fairway: Fairwayd, sites: Sites, replies: dict[str, Json], recording: bool) -> None:
        self.release, self.fairway, self.home, self.posts, self.replies, self.recording = release, fairway, fairway.home, sites.posts, replies, recording
        self.is_first_recording = recording and not (release / "recorded" / "programs.json").exists()
        self.questions = self.read("questions")
        self.programs = {} if self.is_first_recording else self.read("programs")
        self.bodies: list[Json] = []  # of all answers
        self.events: dict[str, list[Json]] = {}
        self.first_metrics = ""  # a series may come with a switch and go with it
        (self.home / "bad.yaml").write_text("nonsense: true\n")
        threading.Thread(target=self.follow_events, daemon=True).start()

    def read(self, name: str) -> Json:
        return json.loads((self.release / "recorded" / f"{name}.json").read_text())

    def write(self, name: str, record: Json) -> None:
        write_record(self.release / "recorded" / f"{name}.json", record)

    def expected(self, part: str, observed: Json) -> Json:
        """That part of programs.json."""
        if self.recording:
            self.programs[part] = observed if self.is_first_recording else common(self.programs[part], observed)
            self.write("programs", self.programs)
        return self.programs[part]

    def follow_events(self) -> None:
        connection = http.client.HTTPConnection(*self.fairway.http)
        connection.request("GET", "/v1/events")
        name = ""
        with contextlib.suppress(OSError, http.client.HTTPException):  # the stream ends with fairwayd
            for line in connection.getresponse():
                key, _, value = line.decode().strip().partition(": ")
                if key == "event":
                    name = value
                elif key == "data":
                    self.events.setdefault(name, []).append(json.loads(value))

    def ctl(self, *words: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        return subprocess.run([program("fairwayctl"), "--socket", self.fairway.socket, *words], capture_output=True, text=True, timeout=60,
                              input=stdin, cwd=self.home, env={**os.environ, **SANITIZERS})

    # ---- questions

    def wait_for_alert(self, name: str) -> None:
        wait_until(f"{name} is sent", lambda: f'"{name}"' in json.dumps(self.posts.get("/api/v2/alerts")), 20, every=0.2)

    def wait_for_first_alerts(self) -> None:
        """The questions end some of them."""
        for name in self.questions["alerts_first"]:
            self.wait_for_alert(name)
        self.first_metrics = self.fairway.get("/metrics")

    def run(self, question: Json) -> tuple[Json, str]:
        """ID stands for the switch that waits, and INCIDENT for the stored incident of its database."""
        if question["command"] == ["drill", "abort"]:
            self.wait_for_alert("FairwayDrill")
        state = self.read("state")
        stand_ins = {"ID": state["switches"][SHOP]["id"], "INCIDENT": state["open_incidents"]["check-db-127.0.77.1:8080"]}
        reply = self.ctl("--json", *(stand_ins.get(word, word) for word in question["command"]),
                         stdin=(self.home / question["stdin"]).read_text() if "stdin" in question else "")
        return {"exit": reply.returncode}, reply.stdout

    def request(self, question: Json) -> tuple[Json, str]:
        """A question with `token` uses remote control. The value is the token's prefix in config/control.tokens.in."""
        headers = {}
        connection: http.client.HTTPConnection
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

    def lost_answer(self, question: Json) -> Lines:
        if "command" in question:
            name = f"fairwayctl --json {' '.join(question['command'])}"
            found, text = self.run(question)
        else:
            name = f"POST {question['post']} {json.dumps(question['body'])}" if "post" in question else f"GET {question['get']}"
            found, text = self.request(question)
        body = json.loads(text) if text.startswith(("{", "[")) else None
        self.bodies.append(body)
        if self.is_first_recording:
            question.update(found, fields=fields_of(body))
        elif self.recording:
            question["fields"] = common(question["fields"], fields_of(body))
        yield from (f"{name}: {key} was {question[key]} and is {value}" for key, value in found.items() if value != question[key])
        yield from (f"{name}: {lost}" for lost in lost_fields(question["fields"], fields_of(body)))

    def lost_answers(self, part: str) -> Lines:
        for question in self.questions[part]:
            yield from self.lost_answer(question)
        if self.recording:
            self.write("questions", self.questions)

    # ---- what other programs receive

    def lost_in(self, part: str, values: dict[str, Json]) -> Lines:
        """Compares the fields of each value."""
        found = {name: fields_of(value) for name, value in values.items()}
        for name, fields in self.expected(part, found).items():
            if name not in found:
                yield f"{part} {name} is missing"
            else:
                yield from (f"{part} {name}: {lost}" for lost in lost_fields(fields, found[name]))

    def lost_inputs(self) -> Lines:
        yield from self.lost_in("reply to", self.replies)
        yield from self.lost_in("input of hook", {file.stem: json.loads(text) for file in sorted(self.home.glob("*.input")) if (text := file.read_text())})
        found = {file.stem: file.read_text().split() for file in sorted(self.home.glob("*.environment"))}
        inherited = {name for name in os.environ if name.startswith("FAIRWAY_")}
        for name, variables in self.expected("environment", {name: [v for v in some if v not in inherited] for name, some in found.items()}).items():
            yield from (f"{name}: {variable} is gone from its environment" for variable in variables if variable not in found.get(name, []))

    def lost_notices(self) -> Lines:
        """Compares events and what was posted, and looks for the words that programs wait for."""
        posts, events = json.loads(json.dumps([self.posts, self.events]))  # other threads add to them
        yield from self.lost_in("event", events)
        yield from self.lost_in("POST to", posts)
        texts = words_at([self.bodies, self.replies, posts, events])
        # Only identifiers are recorded. A sentence, such as the outcome of an incident, is for people and may be reworded.
        found = {place: sorted({word for path, word in texts if path.endswith("." + place) and word and not re.search(r"\.( |$)", word)}) for place in self.questions["places"]}
        for place, words in self.expected("words", found).items():
            yield from (f"`{place}` is never \"{word}\"" for word in words if word not in found[place])

    def lost_outputs(self) -> Lines:
        if not self.recording:
            with contextlib.suppress(Failure):  # the lines below name what has not arrived
                wait_until("what is sent has arrived", lambda: not list(self.lost_notices()), 8, every=0.5)
        yield from self.lost_notices()
        metrics, log = metrics_of(self.first_metrics + self.fairway.get("/metrics")), self.fairway.log()
        yield from lost_metrics(self.expected("metrics", metrics), metrics)
        logged = {message: [key for key in entries[0] if all(key in entry for entry in entries)] for message, entries in log_entries(log).items()}
        yield from lost_messages(self.expected("messages", {message: logged.get(message, []) for message in sorted(message_ids())}), log)
        # Most alarms are not raised in a run: the list that fairwayd serves must at least have their ids.
        alarms = re.findall(r'<section[^>]* id="(\w+)"', self.fairway.get("/docs/alarms.md"))
        yield from (f"alarm {name} is gone" for name in self.expected("alarms", alarms) if name not in alarms)

    def lost_exit_statuses(self) -> Lines:
        """It stops the daemon."""
        def check(file: str) -> int:
            return subprocess.run([program("fairwayd"), "--config", self.home / file, "--check"], capture_output=True, env={**os.environ, **SANITIZERS}).returncode

        found = {"fairwayd --check": check("fairway.yaml"), "fairwayd --check of a bad file": check("bad.yaml"), "fairwayd on SIGTERM": self.fairway.stop(),
                 "fairwayctl without a daemon": self.ctl("status").returncode}
        yield from (f"{name}: the status was {was} and is {found[name]}" for name, was in self.expected("exit", found).items() if found[name] != was)

    # ---- what users write

    def options_of(self, command: str) -> Json:
        text = self.ctl(*command.split()[1:], "--help").stdout
        found = [(name, bool(value)) for names, value in re.findall(r"^  ((?:-\w,)?--[\w-]+)( TEXT)?", text, re.M) for name in names.split(",")]
        return {"flags": [name for name, takes_value in found if not takes_value], "values": [name for name, takes_value in found if takes_value],
                "commands": re.findall(r"^  (\S+)", text.partition("Subcommands:\n")[2].partition("Exit codes:")[0], re.M)}

    def configurations(self) -> typing.Iterator[pathlib.Path]:
        """Copies of the release's files after their upgrade steps. A deployment is that of ns1, beside the files that it names."""
        files = self.home / "files"
        for folder in ("examples", "recipes", "deployments"):
            shutil.copytree(self.release / folder, files / folder)
        apply_upgrade_steps(files)
        yield from sorted(files.glob("examples/*.yaml"))
        for recipe in sorted(files.glob("recipes/*.yaml")):  # a recipe is a part of a configuration
            (files / f"with-{recipe.name}").write_text(f"include: [{recipe}]\n")
            yield files / f"with-{recipe.name}"
        secrets = {"node.pem": "ns1.pem", "node.key": "ns1.key", "cluster-ca.pem": "ca.pem", "etcd-ca.pem": "ca.pem", "db.password": "token",
                   "etcd.password": "token", "gtm.example.com.key": "bare.example.key"}
        for name, source in secrets.items():
            shutil.copy(self.home / source, files / "deployments" / name)
        mmdb.write(files / "deployments" / "dbip-city-lite.mmdb", {"198.18.0.0/15": mmdb.city(52.5, 13.4, "DE", "EU")})
        for file in sorted(files.glob("deployments/*.yaml")):
            text = file.read_text().replace("/usr/libexec/fairway", str(ROOT / "packaging" / "runbooks")).replace("/var/lib/GeoIP/", "")
            file.write_text("node: {name: ns1}\n" + text)
            yield file

    def refusal(self, file: pathlib.Path) -> list[str]:
        result = self.ctl("check-config", "--offline", str(file))
        return [f"{file.name} is refused: {line}" for line in (result.stdout + result.stderr).splitlines()] if result.returncode else []

    def lost_syntax(self) -> Lines:
        keys = json.loads(self.ctl("--json", "check-config", "--keys").stdout)
        if self.recording:
            record_files(self.release)
            self.write("configuration", {key["key"]: key_record(key) for key in keys if key["supported"]})
            commands = ["fairwayctl", *(f"fairwayctl {name}" for name in self.options_of("fairwayctl")["commands"])]
            self.write("commands", {command: self.options_of(command) for command in commands})
        yield from lost_keys(self.read("configuration"), keys)
        was = self.read("commands")
        with ThreadPoolExecutor(os.cpu_count()) as several:
            for lines in several.map(self.refusal, list(self.configurations())):
                yield from lines
            for command, now in zip(was, several.map(self.options_of, was)):
                yield from lost_options(command, was[command], now)
