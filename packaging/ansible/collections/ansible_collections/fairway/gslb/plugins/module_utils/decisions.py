"""The decisions of a rollout on one node, as pure functions. `status` and `report` are the JSON of `fairwayctl status` and `check-config`."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

Json = dict[str, Any]

RELOAD, UPGRADE, START = "reload", "upgrade", "start"
# `fairwayctl upgrade` applies every other key that a reload refuses.
NEED_RESTART = ("state.directory", "control.socket")
FORCE = "To proceed anyway, set fairway_force=true."
UNVERIFIED = "To proceed anyway, set fairway_verify=false."
MOST_REASONS = 10  # in one message
MOST_LINES = 200  # of a preview


def activity(status: Json, hooks: Collection[str], is_upgrade: bool = False) -> str:
    """What a change has to wait for. `hooks` are those that have a process on this machine.

    A switch that awaits approval does not count: its cause may be the mistake that this change corrects.
    Nor does preflight, which changes nothing and which such a mistake may start again and again. Only an upgrade is refused during it.
    """
    for service in status.get("services", []):
        if service.get("switch") and service["switch"]["step"] != "awaiting approval":
            return f"the switch of {service['name']} is at the step {service['switch']['step']}"
    awaited = [hook for hook in hooks if is_upgrade or hook != "preflight"]
    return f"the hook {min(awaited)} is running" if awaited else ""


def problems(report: Json, severity: str) -> list[str]:
    return [f"{p['file']}:{p['line']}: {p['message']}" for p in report["problems"] if p["severity"] == severity]


def refusal(report: Json, *, force: bool, is_new: bool, is_upgraded: bool = False, has_new_files: bool = False) -> str:
    """Why the files must not be installed.

    The running daemon cannot judge them if it is about to be replaced by another version, or if they name a new file by its absolute
    path. It does not report which file it misses. The files are checked again once they are in place, before the daemon loads them.
    """
    if not report["accepted"]:
        return "check-config refuses the configuration: " + " | ".join(problems(report, "error"))
    running = report.get("running")
    if not running or is_new:
        return ""
    if not running["loads"]:
        return "" if is_upgraded or has_new_files else "The running daemon refuses the configuration: " + " | ".join(running["problems"])
    losses = [running["loses"]] if running.get("loses") else running.get("key_losses", [])
    if losses and not force:
        return f"The configuration is refused: {' '.join(losses).rstrip('.')}. {FORCE}"
    if running.get("restart") in NEED_RESTART:
        return f"A change of {running['restart']} needs a restart, which interrupts DNS. Make it manually on each node first."
    return ""


def _finding(finding: Json) -> str:
    """Any field but the error may be empty, as for a whole service, a section or an Alertmanager."""
    place = " in ".join(filter(None, (finding["service"], finding["datacenter"])))
    probe = " of ".join(filter(None, (finding["check"] and f"check {finding['check']}", finding["target"])))
    return ": ".join(filter(None, (", ".join(filter(None, (place, probe))), finding["error"].rstrip("."))))


def _listed(findings: list[Json]) -> str:
    lines = [_finding(finding) for finding in findings[:MOST_REASONS]]
    return " | ".join(lines) + (f" | and {len(findings) - len(lines)} more" if findings[MOST_REASONS:] else "")


def is_verified(report: Json) -> bool:
    return (report.get("verification") or {}).get("result") == "passed"


def have_targets_passed(report: Json) -> bool:
    """A finding without a service is about no target, so no service's alarm can follow from it."""
    return is_verified(report) and not any(finding["service"] for key in ("warnings", "unverified") for finding in report["verification"][key])


def verification_refusal(report: Json) -> str:
    """The report has no verification if none was requested, or if the files are refused."""
    verification = report.get("verification")
    if not verification or is_verified(report):
        return ""
    if verification["result"] == "failed":
        reasons = f"The change would break what works now: {_listed(verification['failures'])}."
        return reasons if "fairway_verify=false" in reasons else f"{reasons} {UNVERIFIED}"
    return f"The change could not be verified: {verification['error'].rstrip('.')}. {UNVERIFIED}"


def verification_warnings(report: Json) -> list[str]:
    titles = {("warnings", True): "These targets fail: ", ("warnings", False): "",
              ("unverified", True): "These targets are not verified: ", ("unverified", False): "These changes are not verified: "}
    return [f"{title}{_listed(findings)}." for (key, of_check), title in titles.items()
            if (findings := [finding for finding in report["verification"][key] if bool(finding["check"]) == of_check])]


def _changed_keys(report: Json) -> list[Json]:
    return (report.get("running") or {}).get("keys", [])


def conversion_refusal(status: Json, report: Json, is_cluster: bool) -> str:
    """`is_cluster`: the new file has a cluster that is no pair. The status no longer reports a pair once the other node has changed."""
    drops_key = any(key["key"] == "cluster.pair" and (key["before"] or "").lower() == "true" for key in _changed_keys(report))
    if is_cluster and (drops_key or (status.get("cluster") or {}).get("pair")):
        return ("This node runs in a pair, and the role does not turn a pair into a cluster, because the two do not share a lock for the hooks. "
                'Follow "From a pair to three nodes" in docs/ansible.md.')
    return ""


def service_name(title: str) -> str:
    """Without the address family that the status may append, and however the file spells it."""
    return title.partition(" ")[0].rstrip(".").lower()


def _services(status: Json) -> set[str]:
    return {service_name(service["name"]) for service in status.get("services", [])}


def removed_services(status: Json, report: Json, configured: Collection[str]) -> list[str]:
    """The daemon's comparison comes first, because the node may include files that the role does not know."""
    if not (report.get("running") or {}).get("loads"):
        return sorted(_services(status) - set(configured))
    removed = {service_name(key["key"]) for key in _changed_keys(report) if key["change"] == "removed"}
    return sorted(name for name in _services(status) - set(configured) if removed & {"services", f"services.{name}"})


def changed_services(status: Json, report: Json, inputs: Mapping[str, list[str]], files: Collection[str]) -> set[str]:
    """Including new ones. `inputs` has the sections and files that each depends on, and `files` are those that change."""
    running = report.get("running") or {}
    if not running.get("loads"):  # it cannot compare them
        return _services(status) | set(inputs) if files else set()
    paths = [key["key"].split(".") for key in running["keys"]]
    changed = {".".join(path[:length]) for path in paths for length in range(1, len(path) + 1)} | set(files)
    return {name for name, used in inputs.items() if changed.intersection(used)} | {service_name(line["service"]) for line in running["services"]}


def is_in_effect(report: Json) -> bool:
    """Whether the daemon runs with the checked files, as far as it can compare them."""
    running = report.get("running") or {}
    return running.get("loads", False) and not running["keys"] and not running["names"]


def activation(report: Json, *, serves: bool, is_outdated: bool, has_changes: bool, has_new_certificate: bool) -> str:
    """How the installed files take effect. A reload keeps the cluster's connections, so it would not prove that a certificate works."""
    if not serves:
        return START
    if is_outdated or has_new_certificate or (report.get("running") or {}).get("restart"):
        return UPGRADE
    return RELOAD if has_changes or not is_in_effect(report) else ""


def peers(status: Json) -> dict[str, Json]:
    cluster = status.get("cluster") or {}
    return {node["name"]: node for node in cluster.get("nodes", []) if node["name"] != cluster["node"]}


def own_entry(status: Json) -> Json:
    cluster = status.get("cluster") or {}
    return next((node for node in cluster.get("nodes", []) if node["name"] == cluster["node"]), {})


def is_witness(status: Json) -> bool:
    return own_entry(status).get("role") == "witness"


def is_beside_primary(status: Json) -> bool:
    datacenter = own_entry(status).get("datacenter")
    return any(service["followed"]["datacenter"] == datacenter for service in status.get("services", []) if service.get("followed"))


def required_peers(before: Json, included: Collection[str], finished: Collection[str]) -> set[str]:
    """A node that was not connected and still awaits its turn may need that turn to connect. It then has to see this one."""
    return {name for name in included if name in finished or peers(before).get(name, {}).get("heard")}


def fault(status: Json, required: Collection[str]) -> str:
    """Why the rollout cannot continue with the next node."""
    if not status:
        return "the daemon does not respond"
    for name, node in peers(status).items():
        if name in required and not node["heard"]:
            return f"it does not see {name}: {node['why']}"
    return ""


def critical_alarms(status: Json) -> list[Json]:
    return [{key: alarm[key] for key in ("id", "service", "datacenter", "text")} for alarm in status.get("alarms", []) if alarm["severity"] == "critical"]


def new_alarms(status: Json, earlier: Collection[Json]) -> list[Json]:
    """The critical ones. A new text does not make an alarm new."""
    known = {(alarm["id"], alarm["service"], alarm["datacenter"]) for alarm in earlier}
    return [alarm for alarm in critical_alarms(status) if (alarm["id"], alarm["service"], alarm["datacenter"]) not in known]


def alarm_message(alarms: Collection[Json]) -> str:
    return " ".join(f"New critical alarm {alarm['id']}: {alarm['text'].rstrip('.')}." for alarm in list(alarms)[:MOST_REASONS])


def needs_restore(alarms: Collection[Json], before: Json, changed: Collection[str]) -> bool:
    """Otherwise the cause may be a real outage, or the earlier files may be the faulty ones. A new service has never worked."""
    suspects = _services(before).intersection(changed) - {service_name(alarm["service"]) for alarm in critical_alarms(before)}
    return any(service_name(alarm["service"]) in suspects for alarm in alarms)


def _is_overridden(service: Json, status: Json) -> bool:
    """The status does not list the tags of a service, so an override by tag counts for all."""
    return any(override["kind"] in ("drain", "maintenance", "force-down", "freeze", "drill") and override["service"] in ("", None, service["name"])
               for override in status.get("overrides", []))


def unready_services(status: Json, overridden: bool) -> list[str]:
    """Why automatic failover is not ready, for the services with an operator's override or for those without one."""
    states = [(service, service.get("automatic_failover")) for service in status.get("services", []) if _is_overridden(service, status) == overridden]
    return [f"Automatic failover of {service['name']} is not ready: {readiness['why_not'].rstrip('.')}."
            for service, readiness in states if readiness and not readiness["ready"] and not readiness.get("approval_required")]


def without_standby(status: Json) -> list[str]:
    """The services whose failover needs approval, so that they are never ready, and has no healthy target either."""
    return [service["name"] for service in status.get("services", [])
            if (service.get("automatic_failover") or {}).get("approval_required") and not service.get("survives")]


def unreadiness(status: Json) -> str:
    """Waiting does not end an override, so a service that has one does not count."""
    return next(iter(unready_services(status, overridden=False)), "") if status else "The daemon does not respond."


def obsolete_files(recorded: Mapping[str, list[str]], sources: Mapping[str, list[str]], kept: Collection[str]) -> set[str]:
    """Both map a source to the names of its files. A source that is not part of this run keeps its files."""
    wanted = {name for names in {**recorded, **sources}.values() for name in names}
    return {name for names in recorded.values() for name in names} - wanted - set(kept)


def preview(report: Json) -> list[str]:
    """What a reload would change. It never quotes a file, and the daemon hides the values that may be secret."""
    running = report.get("running")
    if not running or not running["loads"]:
        return ["not compared with a running configuration"]
    lines = [f"{key['change']} {key['key']}: {' -> '.join(filter(None, (key['before'], key['after'])))}".removesuffix(": ") for key in running["keys"]]
    lines += [f"{name['change']} records of {name['name']}" for name in running["names"]]
    lines += [f"answer of {s['service']}: {s['before'] or '-'} (TTL {s['ttl_before']}) -> {s['after'] or '-'} (TTL {s['ttl_after']})"
              for s in running["services"]]
    return lines if len(lines) <= MOST_LINES else [*lines[:MOST_LINES], f"and {len(lines) - MOST_LINES} more"]
