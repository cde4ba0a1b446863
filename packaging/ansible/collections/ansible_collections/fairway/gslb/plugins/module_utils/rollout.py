"""Checks and changes one node, and restores its files if the change fails."""

from __future__ import annotations

import base64
import os
import time
from dataclasses import dataclass
from typing import Any

from . import apt, candidate, daemon, decisions, dns, files
from .decisions import RELOAD, START, UPGRADE, Json
from .files import DIRECTORY, UNFINISHED, File
from .process import Failure, wait_out

QUERIED_ZONES = 10
CONFIRMATIONS = 3  # polls in a row, so that a daemon which fails just after the change is noticed
# Seconds to watch the alarms after a service has changed. A target that has not passed first has to fail, by default with three timeouts of 2 s.
WATCH_VERIFIED, WATCH_UNVERIFIED = 3, 20


@dataclass(frozen=True)
class Findings:
    changes: list[str]
    warnings: list[str]
    services: set[str]  # that change
    is_verified: bool  # every changed target has passed


class Rollout:
    """`arguments` are those of the module `node`."""

    def __init__(self, arguments: dict[str, Any]) -> None:
        self.arguments, self.force = arguments, arguments["force"]
        self.installed = apt.installed_version("fairway")
        self.package = arguments["package"] if arguments["version"] not in ("", self.installed) else ""
        self.before, self.is_new = daemon.query("status"), daemon.is_new()
        self.serves = bool(self.before) and not self.is_new
        obsolete = decisions.obsolete_files(files.recorded(), arguments["sources"], arguments["certificates"])
        self.changes: dict[str, File | None] = {name: None for name in sorted(obsolete) if os.path.lexists(DIRECTORY / name)}
        for name, content in sorted(arguments["contents"].items()):
            self.changes[name] = File(base64.b64decode(content), files.mode_of(name in arguments["executable"]), 0, files.group_id())
        self.added = [name for name in self.changes if not os.path.lexists(DIRECTORY / name)]

    def check(self, verify: bool) -> Findings:
        if not self.before and not self.is_new and daemon.is_active():
            raise Failure("fairwayd runs, but does not respond to `fairwayctl status`. If control.socket is set, set FAIRWAY_SOCKET in /etc/default/fairway.")
        if self.package and apt.is_older(self.arguments["version"], self.installed) and not self.force:
            raise Failure(f"The package {self.arguments['version']} is older than the installed {self.installed}. {decisions.FORCE}")
        report = candidate.check(self.changes, self.package, verify and self.serves)
        if refusal := decisions.conversion_refusal(self.before, report, self.arguments["is_cluster"]) or decisions.verification_refusal(report):
            raise Failure(refusal)
        is_upgraded = bool(self.package) or (self.serves and daemon.is_outdated())
        if refusal := decisions.refusal(report, force=self.force, is_new=self.is_new, is_upgraded=is_upgraded, has_new_files=bool(self.added)):
            raise Failure(refusal)
        lines = [f"install the package {self.arguments['version']}"] if self.package else []
        lines += [f"{'add' if name in self.added else 'replace' if file else 'remove'} {DIRECTORY / name}" for name, file in self.changes.items()]
        if how := self._activation(report, is_upgraded):
            lines += [f"{how} fairwayd", *(decisions.preview(report) if self.serves else [])]
        elif {**files.recorded(), **self.arguments["sources"]} != files.recorded():
            lines.append(f"record the names of the files in {files.RECORD}")
        warnings = decisions.problems(report, "warning")
        services = decisions.changed_services(self.before, report, self.arguments["inputs"], self.changes)
        if verify and how and self.serves:
            warnings += decisions.verification_warnings(report)
        if removed := decisions.removed_services(self.before, report, self.arguments["inputs"]):
            warnings.append(f"This run removes the services {', '.join(removed)}.")
        return Findings(lines, warnings, services, decisions.have_targets_passed(report))

    def _activation(self, report: Json, is_outdated: bool) -> str:
        # A node that joins a cluster has no connections to replace. After an upgrade it would abstain until its first probes.
        has_new_certificate = bool(decisions.peers(self.before)) and any(name in self.changes for name in self.arguments["certificates"])
        return decisions.activation(report, serves=self.serves, is_outdated=is_outdated, has_changes=bool(self.changes) or UNFINISHED.exists(),
                                    has_new_certificate=has_new_certificate)

    def apply(self, services: set[str]) -> None:
        """The package comes first. Its installation upgrades the daemon with the earlier files, if the new version accepts them.

        `services` are those that change.
        """
        was_in_effect = self.serves and decisions.is_in_effect(daemon.check_config())
        earlier = {name: files.read(DIRECTORY / name) for name in self.changes}
        if self.package:
            daemon.wait_until_idle(self.arguments["hook_timeout"], is_upgrade=True)
            apt.install(self.package)
        attempted = applied = ""
        try:
            if self.changes:
                UNFINISHED.touch()
                files.apply(DIRECTORY, self.changes)
            report, is_outdated = daemon.check_config(), self.serves and daemon.is_outdated()
            if refusal := decisions.refusal(report, force=self.force, is_new=self.is_new, is_upgraded=is_outdated):
                raise Failure(refusal)
            attempted = self._activation(report, is_outdated)
            self._activate(attempted, self.force)
            applied = attempted
            self._wait_until_healthy()
            alarms = self._watch_alarms(services)
            if decisions.needs_restore(alarms, self.before, services):
                raise Failure(decisions.alarm_message(alarms))
        except (Failure, OSError) as failure:
            outcome = self._restore(earlier, attempted, applied, was_in_effect) if earlier else "No file was changed."
            package = f" The package {self.arguments['version']} stays installed." if self.package else ""
            is_refused = attempted == UPGRADE and not applied
            retry = " The old process continues. When the cause is resolved, run the playbook again." if is_refused else ""
            raise Failure(f"{failure} {outcome}{package}{retry}") from None
        files.record(self.arguments["sources"])
        UNFINISHED.unlink(missing_ok=True)
        if alarms:
            raise Failure(f"{decisions.alarm_message(alarms)} This node keeps the new files. To continue with the next, run the playbook again.")

    def _activate(self, how: str, force: bool) -> None:
        """An upgrade is refused while a hook runs, such as the first preflight of a new process."""
        if how == UPGRADE:
            daemon.wait_until_idle(self.arguments["hook_timeout"], is_upgrade=True)
        daemon.activate(how, force)

    def _watch_alarms(self, services: set[str]) -> list[Json]:
        """Returns the new critical alarms. A node that has just started is compared with those that served before the run, if any did."""
        earlier = decisions.critical_alarms(self.before) if self.serves else self.arguments["known_alarms"]
        if earlier is None:
            return []
        duration = WATCH_VERIFIED if self.arguments["is_verified"] else WATCH_UNVERIFIED
        deadline = time.monotonic() + (duration if services and self.serves else 0)
        while True:
            status = daemon.query("status")
            if not status:
                raise Failure("The daemon no longer responds.")
            alarms = decisions.new_alarms(status, earlier)
            if decisions.needs_restore(alarms, self.before, services) or time.monotonic() >= deadline:
                return alarms
            time.sleep(1)

    def _restore(self, earlier: dict[str, File | None], attempted: str, applied: str, was_in_effect: bool) -> str:
        """Returns the outcome. The way back may remove most services, which is forced only if the earlier files had been served."""
        try:
            files.apply(DIRECTORY, earlier)
            if attempted and not self.before:
                daemon.stop()
            elif attempted and (self.is_new or not daemon.query("version")):
                daemon.activate(START)
            elif attempted:
                self._activate(applied if applied == UPGRADE else RELOAD, force=was_in_effect)
        except (Failure, OSError) as failure:
            return f"The earlier files could not be put into effect, so this node needs an operator: {failure}"
        UNFINISHED.unlink(missing_ok=True)
        return "The earlier files are restored."

    def _wait_until_healthy(self) -> None:
        required = decisions.required_peers(self.before, self.arguments["included"], self.arguments["finished"])

        def fault() -> str:
            status = daemon.query("status")
            return decisions.fault(status, required) or ("" if decisions.is_witness(status) else self._dns_fault())

        if found := wait_out(fault, self.arguments["timeout"], CONFIRMATIONS):
            raise Failure(f"The node is unhealthy after {self.arguments['timeout']} s (fairway_timeout): {found.rstrip('.')}.")

    def _dns_fault(self) -> str:
        """One address is enough, because `dns.listen` may also have those of other machines."""
        listen = self.arguments["listen"]
        for zone in daemon.query("zone").get("zones", [])[:QUERIED_ZONES]:
            if not any(dns.answers(address, zone) for address in listen):
                return f"it does not answer for {zone} on {', '.join(listen)}"
        return ""
