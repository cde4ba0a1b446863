"""Generates docs/metrics.md from daemon/metrics/metrics*.cpp and the Prometheus alert rules.

The source is read instead of a scrape, because no single daemon exports every metric. tests/packaging/operations.py compares the
result with a scrape.
"""

import dataclasses
import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[2]
STRING = r'"(?:[^"\\]|\\.)*"'
FAMILY = re.compile(rf'\bFamily(?: (\w+))?\(\s*page,\s*(\w+),\s*"(\w+)",\s*((?:{STRING}\s*)+)\)')
LABEL = re.compile(r'\{"(\w+)",')

# The first pattern that matches a name decides its section.
SECTIONS = {
    "Incidents and overrides": "fairway_(incident|alarm|override|freeze|drill|transitions|notifications)",
    "Services": "fairway_service_",
    "Endpoints and datacenters": "fairway_(endpoint|datacenter)_",
    "Probes and reaction times": "fairway_(member|probe|detection|decision|publish)_",
    "DNS": "fairway_(dns|secondary|data_file)_",
    "Cluster and Kubernetes": "fairway_(cut_off|node_|kubernetes_)",
    "The daemon": "",
}

INTRODUCTION = """# Metrics

<!-- Generated from daemon/metrics/metrics*.cpp and packaging/prometheus/fairway*-rules.yml by packaging/manual/generate.py. Do not edit. -->

`fairwayd` exports these metrics in the Prometheus text format at `http.listen`. The [glossary](glossary.md) defines the terms.

```sh
curl http://127.0.0.1:9553/metrics
```

* A metric without series is omitted. For example, `fairway_secondary_lag_seconds` appears only if a zone has secondaries.
* A metric that is "1 for the current state" has no series for the other states.
* A label that does not apply is empty or omitted.
* A series with the label `service` also has `team` if a [team](teams.md) owns that name.
* Counters and histograms continue through `fairwayctl upgrade`, and begin at zero after a restart.

The Grafana dashboard is `/usr/share/fairway/fairway-dashboard.json`.
"""

RULES = """
## Alert rules

`/usr/share/fairway/fairway-rules.yml` defines these Prometheus alerts. With the shipped Alertmanager configuration, the alerts of one
incident become a single [page](incidents.md#pages). [Alarms](alarms.md) has the remedies for the conditions that the daemon detects.
Words in capitals, such as SERVICE, stand for label values.

If Fairway posts to Alertmanager itself, load `fairway-health-rules.yml` instead. The column "health" marks
[its alerts](incidents.md#health-rules).

| alert | severity | pending for | health | summary |
|---|---|---|---|---|
| `FairwayIncident` | of the incident | | | The cause of an incident, its outcome and the affected services. |
"""


@dataclasses.dataclass
class Metric:
    name: str
    type: str
    labels: list[str]
    help: str


def label_names(source: str, statement: re.Match[str]) -> list[str]:
    """The labels that one call of add() passes: a literal list, or a variable that the same function fills."""
    variable = re.match(r"(?:std::move\()?(\w+)\)?,", statement[1])
    if not variable:
        return LABEL.findall(statement[1])
    before = source[:statement.start()]
    scope = before[before.rindex(f"Label> {variable[1]}{{"):]
    return LABEL.findall(" ".join(re.findall(rf"\b{variable[1]}(?:\{{|\.push_back\()[^;]*", scope)))


def labels_of(source: str, family: re.Match[str]) -> list[str]:
    variable = family[1]
    if not variable:
        calls = [re.compile(r"\s*\.add\(([^;]*)").match(source, family.end())]
    else:
        function_end = source.index("\n}\n", family.end())
        if f"add_to({variable})" in source[family.end():function_end]:  # ProbeTimes sets the labels itself
            return LABEL.findall(source.partition("void add_to(")[2].partition("family.add(")[0])
        calls = [*re.compile(rf"\b{variable}\.add\(([^;]*)").finditer(source, family.end(), function_end)]
    if not any(calls):
        raise ValueError(f"daemon/metrics/metrics*.cpp: no add() was found for the metric {family[3]}")
    return list(dict.fromkeys(name for call in calls if call for name in label_names(source, call)))


def metrics() -> list[Metric]:
    source = "".join((ROOT / "daemon" / "metrics" / f"metrics{part}.cpp").read_text() for part in ("_report", "_process", "_vitals", ""))
    families = list(FAMILY.finditer(source))
    if len(families) != len(re.findall(r"\bFamily(?: \w+)?\(\s*page\b", source)):
        raise ValueError("daemon/metrics/metrics*.cpp: the name and the help text of each Family must be string literals")
    return [Metric(("" if family[3].startswith("process_") else "fairway_") + family[3], family[2], labels_of(source, family),
                   "".join(part[1:-1] for part in re.findall(STRING, family[4]))) for family in families]


def alert_rows() -> list[str]:
    rows = []
    health = (ROOT / "packaging" / "prometheus" / "fairway-health-rules.yml").read_text()
    for rule in (ROOT / "packaging" / "prometheus" / "fairway-rules.yml").read_text().split("- alert: ")[1:]:
        name = rule.split()[0]
        if name == "FairwayIncident":  # its text comes from the daemon
            continue
        severity = re.search(r"labels: \{severity: (\w+)", rule)
        pending = re.search(r"^ +for: (\w+)", rule, re.M)
        template = re.findall(r'summary: "(.*)"', rule)[0]  # unlike the name, it is unique
        summary = re.sub(r"\{\{ \$(?:labels\.)?(\w+)[^}]*\}\}", lambda m: m[1].upper(), template)
        inherited = "of the alarm" if "fairway_alarm" in rule else "of the incident"
        rows.append(f"| `{name}` | {severity[1] if severity else inherited} | {pending[1] if pending else ''} | "
                    f"{'yes' if template in health else ''} | {summary} |\n")
    return rows


def page(build: pathlib.Path) -> str:
    """The text of docs/metrics.md. Unlike the other generators, this one needs nothing from `build`."""
    rows: dict[str, list[str]] = {title: [] for title in SECTIONS}
    for metric in sorted(metrics(), key=lambda m: m.name):
        title = next(title for title, pattern in SECTIONS.items() if re.match(pattern, metric.name))
        labels = ", ".join(f"`{label}`" for label in metric.labels)
        meaning = re.sub(r"\b[a-z.]+(?:_[a-z]+)+\b", r"`\g<0>`", metric.help)
        rows[title].append(f"| `{metric.name}` | {metric.type} | {labels} | {meaning} |\n")
    header = "| metric | type | labels | meaning |\n|---|---|---|---|\n"
    tables = [f"\n## {title}\n\n{header}" + "".join(lines) for title, lines in rows.items()]
    return INTRODUCTION + "".join(tables) + RULES + "".join(alert_rows())
