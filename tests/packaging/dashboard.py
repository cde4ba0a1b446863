#!/usr/bin/env python3
"""The Grafana dashboard: what its counts return in promtool, and its links."""

import json
import re
import subprocess

from packages import PACKAGING, Lab, check, equal, story, tell

DASHBOARD = json.loads((PACKAGING / "grafana" / "fairway.json").read_text())
PANELS = {panel["id"]: panel for panel in DASHBOARD["panels"] if panel["type"] != "row"}
FEWEST, EACH = 4, 12
CRITICAL, WARNINGS, SWITCHES, SERVICE_STATES, ALL_DOWN, TARGETS, FAILING_COUNT, FAILING = 2, 3, 6, 16, 17, 19, 38, 39
STATES = {"shop": ("fit", "fit"), "mail": ("fit", "unfit"), "www": ("unfit", "unfit")}


def query(panel: int, services: str, expected: dict[str, int]) -> dict[str, object]:
    expression = PANELS[panel]["targets"][0]["expr"].replace("$instance", ".*").replace("$service", services)
    return {"expr": expression, "eval_time": "0m", "exp_samples": [{"labels": labels, "value": value} for labels, value in expected.items()]}


def evaluate_in_cluster(lab: Lab, series: dict[str, int], queries: list[dict[str, object]]) -> None:
    """Each of three name servers reports all series."""
    reported = [{"series": name.replace("{", f'{{instance="{node}", '), "values": str(value)} for name, value in series.items() for node in ("ns1", "ns2", "ns3")]
    file = lab.directory / "cluster.yml"
    file.write_text(json.dumps({"tests": [{"interval": "1m", "input_series": reported, "promql_expr_test": queries}]}))
    result = subprocess.run(["promtool", "test", "rules", file], capture_output=True, text=True, timeout=120)
    check(result.returncode == 0, result.stdout + result.stderr)


@story("what all nodes of a cluster report counts once")
def _(lab: Lab) -> None:
    series = ['fairway_alarm{id="approval", severity="critical", service="shop"}', 'fairway_alarm{id="no_primary", severity="warning", service="shop"}',
              'fairway_service_switch_step{service="shop", step="any"}', 'fairway_service_state{service="shop", state="any"}',
              'fairway_service_on_all_down{service="shop", mode="any"}', 'fairway_member_state{member="1", state="any"}']
    labels = {CRITICAL: "{}", WARNINGS: "{}", SWITCHES: "{}", SERVICE_STATES: '{state="any"}', ALL_DOWN: '{mode="any"}', TARGETS: '{state="any"}'}
    evaluate_in_cluster(lab, dict.fromkeys(series, 1), [query(panel, ".*", {label: 1}) for panel, label in labels.items()])


@story("the services whose clients fail are counted and listed")
def _(lab: Lab) -> None:
    series = {f'fairway_service_failing{{service="{service}"}}': fails for service, fails in (("shop", 1), ("forced", 1), ("moved", 0))}
    evaluate_in_cluster(lab, series, [query(FAILING_COUNT, ".*", {"{}": 2}), query(FAILING, ".*", {'{service="shop"}': 1, '{service="forced"}': 1})])


@story("the count of failing services is 0 when none fails")
def _(lab: Lab) -> None:
    evaluate_in_cluster(lab, {'fairway_service_failing{service="shop"}': 0}, [query(FAILING_COUNT, ".*", {"{}": 0})])


@story("a service without a healthy datacenter counts as 0")
def _(lab: Lab) -> None:
    series = [f'fairway_service_state{{instance="ns1", service="{service}", state="any"}}' for service in STATES]
    series += [f'fairway_endpoint_state{{instance="ns1", service="{service}", datacenter="{datacenter}", state="{state}"}}'
               for service, states in STATES.items() for datacenter, state in zip(("east", "west"), states)]
    queries = [query(FEWEST, "shop", {"{}": 0}),
               *(query(EACH, service, {f'{{instance="ns1", service="{service}"}}': states.count("fit")}) for service, states in STATES.items())]
    file = lab.directory / "test.yml"
    file.write_text(json.dumps({"tests": [{"interval": "1m", "input_series": [{"series": name, "values": "1"} for name in series], "promql_expr_test": queries}]}))
    result = subprocess.run(["promtool", "test", "rules", file], capture_output=True, text=True, timeout=120)
    check(result.returncode == 0, result.stdout + result.stderr)


@story("it begins with the traffic and the outages of the datacenters, and its details are of one service")
def _(lab: Lab) -> None:
    first, second = sorted(PANELS.values(), key=lambda panel: panel["gridPos"]["y"])[:2]
    equal((first["title"], second["title"]), ("Answers by datacenter", "Outages by datacenter"), "the first panels")
    states = {"well": ("fit", "excluded"), "drained": ("excluded", "excluded"), "partly": ("fit", "unfit"), "lost": ("unfit", "unfit")}
    series = {f'fairway_endpoint_state{{service="{n}", datacenter="{site}", state="{state}"}}': 1 for site, both in states.items() for n, state in enumerate(both)}
    series |= {f'fairway_datacenter_down{{datacenter="{site}"}}': int(site in ("lost", "drained")) for site in states}
    evaluate_in_cluster(lab, series, [query(second["id"], "", {f'{{datacenter="{site}"}}': value for value, site in enumerate(states)})])
    service = next(variable for variable in DASHBOARD["templating"]["list"] if variable["name"] == "service")
    equal((service["multi"], service["includeAll"]), (False, False), "several services can be selected")
    equal({panel["title"] for panel in PANELS.values() if "$service" in str(panel["targets"])},
          {"Traffic share", "Healthy datacenters", "Replication lag", "TTL"}, "the panels that the selection limits")


@story("no count is 0 while no name server reports")
def _(lab: Lab) -> None:
    counts = [number for number, panel in PANELS.items() if " or 0 * count(fairway_build_info" in panel["targets"][0]["expr"]]
    equal(len(counts), 7, "the counts")
    running = [{"series": 'fairway_build_info{instance="ns1"}', "values": "1"}]
    tests = [{"interval": "1m", "input_series": series, "promql_expr_test": [query(number, ".*", {"{}": 0} if series else {}) for number in counts]}
             for series in ([], running)]
    file = lab.directory / "counts.yml"
    file.write_text(json.dumps({"tests": tests}))
    result = subprocess.run(["promtool", "test", "rules", file], capture_output=True, text=True, timeout=120)
    check(result.returncode == 0, result.stdout + result.stderr)


@story("every panel links to the status page, by a variable that the dashboard has")
def _(lab: Lab) -> None:
    variables = {variable["name"] for variable in DASHBOARD["templating"]["list"]}
    for panel in PANELS.values():
        used = {name for link in panel.get("links", []) for name in re.findall(r"^http://\$\{(\w+):raw\}/", link["url"])}
        equal(used & variables, {"status_page"}, panel["title"])


tell()
