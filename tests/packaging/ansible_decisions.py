#!/usr/bin/env python3
"""The decisions of the Ansible collection. Needs neither Ansible nor a build; tests/chaos/ansible_roles.py tests the roles."""

import datetime
import pathlib
import sys
from collections.abc import Callable
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]
EXAMPLE = ROOT / "packaging/ansible"
sys.dont_write_bytecode = True
sys.path[:1] = [str(ROOT / "tests"), str(EXAMPLE / "collections")]
from ansible_collections.fairway.gslb.plugins.module_utils import access, blocks, decisions, dns, etcd, sshd  # noqa: E402
from ansible_collections.fairway.gslb.plugins.module_utils.process import Failure as Refusal  # noqa: E402
from ansible_collections.fairway.gslb.plugins.plugin_utils import certificates, configuration, etcd_plan, hook_settings, order  # noqa: E402
from lab import Failure, Lab, check, equal, story, tell  # noqa: E402
from lab.world import run  # noqa: E402

NOW = datetime.datetime.now(datetime.timezone.utc)


def refused(text: str, work: Callable[..., object], *arguments: object) -> None:
    try:
        work(*arguments)
    except Refusal as refusal:
        return check(text in str(refusal), f"expected {text!r} in {refusal}")
    raise Failure(f"expected a refusal with {text!r}")


def report(**running: Any) -> dict[str, Any]:
    return {"accepted": True, "problems": [], "running": {"loads": True, "problems": [], "keys": [], "names": [], "services": [], **running}}


def status(state: str = "serving", role: str = "full", **heard: bool) -> dict[str, Any]:
    nodes = [{"name": "ns1", "heard": True, "role": role}, *({"name": name, "heard": value, "why": "refused"} for name, value in heard.items())]
    return {"cluster": {"node": "ns1", "nodes": nodes}, "services": [{"name": "shop", "state": state, "reason": "why", "switch": None}]}


@story("the example has the configurations of the deployments, and the shipped files for Alertmanager and systemd")
def _(lab: Lab) -> None:
    for copy, origin in (("fairway/fairway.yaml", "deployments/three-locations/files/name-servers/etc/fairway/fairway.yaml"),
                         ("fairway-pair.yaml", "deployments/postgresql/files/name-servers/etc/fairway/fairway.yaml"),
                         ("late-address.conf", "systemd/late-address.conf"),
                         ("collections/ansible_collections/fairway/gslb/roles/etcd/files/late-address.conf", "systemd/late-address.conf"),
                         *((name, f"prometheus/{name}") for name in ("alertmanager.yml", "alertmanager-slack.yml", "alertmanager-pagerduty.yml", "fairway.tmpl"))):
        check((EXAMPLE / copy).read_text() == (ROOT / "packaging" / origin).read_text(), f"copy packaging/{origin} to packaging/ansible/{copy}")


@story("a configuration is refused for what a reload would refuse, unless the running daemon cannot judge it")
def _(lab: Lab) -> None:
    unloadable = report(loads=False, problems=["/etc/fairway/new.key cannot be read"])
    rows: list[tuple[dict[str, Any], dict[str, Any], str]] = [
        (report(), {}, ""),
        ({"accepted": False, "problems": [{"severity": "error", "file": "f", "line": 3, "message": "bad"}]}, {"force": True, "is_new": True}, "f:3: bad"),
        (unloadable, {}, "new.key"),
        (unloadable, {"has_new_files": True}, ""),
        (unloadable, {"is_upgraded": True}, ""),
        (report(loses="it would remove 2"), {"is_upgraded": True}, "fairway_force"),
        (report(loses="it would remove 2"), {"force": True}, ""),
        (report(key_losses=["the key is gone"]), {}, "the key is gone"),
        (report(restart="dns.listen"), {}, ""),
        (report(restart="state.directory"), {"force": True}, "needs a restart"),
        (report(restart="state.directory"), {"is_new": True}, ""),
    ]
    for given, options, expected in rows:
        found = decisions.refusal(given, **{"force": False, "is_new": False, **options})
        check(expected in found and bool(found) == bool(expected), f"{given} with {options}: {found!r}")


@story("a daemon is reloaded if that is enough, and restarted only if it serves nothing")
def _(lab: Lab) -> None:
    usual = {"serves": True, "is_outdated": False, "has_changes": False, "has_new_certificate": False}
    for given, facts, expected in ((report(), {}, ""), (report(), {"has_changes": True}, "reload"), (report(keys=["edited, never loaded"]), {}, "reload"),
                                   (report(restart="dns.listen"), {}, "upgrade"), (report(), {"is_outdated": True}, "upgrade"),
                                   (report(), {"has_new_certificate": True}, "upgrade"), (report(), {"serves": False}, "start")):
        equal(decisions.activation(given, **{**usual, **facts}), expected, f"{given} with {facts}")


@story("a node has to see the included nodes that it saw before, and those that are finished")
def _(lab: Lab) -> None:
    before = status(ns2=True, ns3=False, ns4=False, ns5=True)
    equal(decisions.required_peers(before, ["ns1", "ns2", "ns3", "ns4"], ["ns4"]), {"ns2", "ns4"}, "required peers")
    equal(decisions.fault(status(ns2=True, ns3=False), {"ns2", "of another cluster"}), "", "without a node that is not required")
    equal(decisions.fault(status(ns2=False), {"ns2"}), "it does not see ns2: refused", "without a required node")
    equal(decisions.fault({}, set()), "the daemon does not respond", "without a daemon")


@story("a new critical alarm stops the rollout, and restores the files only for a changed service that had none")
def _(lab: Lab) -> None:
    def alarmed(*alarms: str, severity: str = "critical", text: str = "") -> dict[str, Any]:
        fields = [dict(zip(("id", "service"), alarm.split(":")), datacenter="", severity=severity, text=text) for alarm in alarms]
        return {"services": [{"name": "shop"}, {"name": "www"}], "alarms": fields}

    for before, after, expected in ((alarmed(), alarmed("abstains:shop"), (True, True)), (alarmed(), alarmed("all_down:shop AAAA"), (True, True)),
                                    (alarmed("no_primary:shop", severity="warning"), alarmed("no_primary:shop"), (True, True)),
                                    (alarmed("all_down:www"), alarmed("all_down:www", "all_down:shop"), (True, True)),
                                    (alarmed("approval:shop"), alarmed("all_down:shop"), (True, False)), (alarmed(), alarmed("all_down:www"), (True, False)),
                                    (alarmed(), alarmed("all_down:new"), (True, False)), (alarmed(), alarmed("store:"), (True, False)),
                                    (alarmed("all_down:shop"), alarmed("all_down:shop", text="later"), (False, False)),
                                    (alarmed(), alarmed("no_primary:shop", severity="warning"), (False, False))):
        alarms = decisions.new_alarms(after, decisions.critical_alarms(before))
        equal((bool(alarms), decisions.needs_restore(alarms, before, {"shop", "new"})), expected, f"from {before['alarms']} to {after['alarms']}")
    equal(decisions.fault(status("undecided"), set()), "", "the state of a service alone")


@story("a service changes with its keys, its template, its checks and their files, and a removed one is named")
def _(lab: Lab) -> None:
    text = b"checks: {db: {password_file: pw}, web: {}}\ntemplates: {t: {stateful: db}}\nservices: {Shop.x.: {use: t}, www.x: {application: [web]}}"
    inputs = configuration.parse({"fairway.yaml": text, "pw": b""}).inputs
    served = {"services": [{"name": name} for name in ("shop.x", "www.x A", "old.x", "unmanaged.x")]}
    for key, files, expected in (("services.Shop.x..ttl", [], {"shop.x"}), ("templates.t.ttl", [], {"shop.x"}), ("checks.db.port", [], {"shop.x"}),
                                 ("log", ["pw"], {"shop.x"}), ("checks.web.path", [], {"www.x"}), ("checks.web2", ["fairway.yaml"], set()),
                                 ("defaults.ttl", [], {"shop.x", "www.x"})):
        equal(decisions.changed_services(served, report(keys=[{"key": key}]), inputs, files), expected, key)
    removed = report(keys=[{"change": "removed", "key": key} for key in ("services.old.x", "services.www.x.ttl")])
    equal(decisions.removed_services(served, removed, inputs), ["old.x"], "the removed services")


@story("a change is refused if its verification fails or breaks off, but not if none was requested")
def _(lab: Lab) -> None:
    finding = {"service": "shop", "datacenter": "east", "check": "web", "target": "192.0.2.21:443", "error": "refused"}
    for result, expected in (("passed", ""), ("failed", "192.0.2.21:443: refused"), ("error", "busy"), ("no_daemon", "busy")):
        found = decisions.verification_refusal({"verification": {"result": result, "error": "busy", "failures": [finding]}})
        check(expected in found and bool(found) == bool(expected), f"{result}: {found!r}")
    equal(decisions.verification_refusal(report()), "", "without a verification")


@story("a finding is printed with the fields that it has, and only one about a service prolongs the watch")
def _(lab: Lab) -> None:
    def verified(key: str, result: str = "passed", **fields: str) -> dict[str, Any]:
        finding = {"service": "", "datacenter": "", "check": "", "target": "", "error": "why.", **fields}
        return {"verification": {"result": result, "failures": [], "warnings": [], "unverified": [], key: [finding]}}

    probe = {"service": "shop", "datacenter": "east", "check": "web", "target": "192.0.2.21:443"}
    for key, fields, text, have_passed in (("warnings", probe, "These targets fail: shop in east, check web of 192.0.2.21:443: why.", False),
                                           ("unverified", probe, "These targets are not verified: shop in east, check web of 192.0.2.21:443: why.", False),
                                           ("warnings", {"target": "http://10.1.0.9:9093"}, "http://10.1.0.9:9093: why.", True),
                                           ("warnings", {}, "why.", True),
                                           ("unverified", {"target": "zones"}, "These changes are not verified: zones: why.", True)):
        given = verified(key, "passed", **fields)
        equal((decisions.verification_warnings(given), decisions.have_targets_passed(given)), ([text], have_passed), f"{key} with {fields}")
    check(not decisions.have_targets_passed(report()), "targets have passed without a verification")
    for error, advice in (("why", f" {decisions.UNVERIFIED}"), ("a standby. Set fairway_verify=false", "")):
        equal(decisions.verification_refusal(verified("failures", "failed", service="shop", error=error)),
              f"The change would break what works now: shop: {error}.{advice}", "the refusal")


@story("only an upgrade waits for preflight")
def _(lab: Lab) -> None:
    equal([decisions.activity({}, *row) for row in ((["preflight"], False), (["preflight"], True), (["preflight", "rejoin"], False))],
          ["", "the hook preflight is running", "the hook rejoin is running"], "the obstacles")


@story("hooks are found in services, templates and included files, and nowhere else")
def _(lab: Lab) -> None:
    for text, expected in (("services: {a: {hooks: {use: postgresql}}}", True), ("templates: {t: {hooks: {use: postgresql}}}", True),
                           ("services: {a: {<<: [{hooks: {use: postgresql}}]}}", True), ("include: [more.yaml]", True),
                           ("checks: {hooks: {type: tcp}}\nservices: {a: {application: hooks}} # hooks:", False), ("services: [", False)):
        files = {"fairway.yaml": text.encode(), "more.yaml": b"services: {b: {hooks: {use: postgresql}}}"}
        equal(configuration.parse(files).has_hooks, expected, text)


@story("without the hooks' password only the check's role is created, and the hooks keep their lines in pg_hba.conf")
def _(lab: Lab) -> None:
    statements = access.role_statements({}, {access.CHECK_ROLE: "one"}, b"x")
    check("CREATE ROLE fairway" in statements and access.HOOK_ROLE not in str(statements), str(statements))
    lines = access.hba_lines(["10.1.0.9"], ["10.1.0.7"], "host")
    equal(access.hook_lines(["", *lines]), lines[1:], "the lines that stay")


@story("a change waits for a hook and for a switch that advances, but not for an approval")
def _(lab: Lab) -> None:
    for step, hooks, waits in (("fence", [], True), ("awaiting approval", [], False), ("awaiting approval", ["rejoin"], True)):
        equal(bool(decisions.activity({"services": [{"name": "shop", "switch": {"step": step}}]}, hooks)), waits, f"{step} with {hooks}")


@story("a pair is not turned into a cluster, also if its other node has been")
def _(lab: Lab) -> None:
    pair, dropped = {"cluster": {"pair": True}}, report(keys=[{"key": "cluster.pair", "before": "true"}])
    rows = ((pair, report(), True), (status(), dropped, True), (pair, report(), False), (status(), report(), True))
    equal([bool(decisions.conversion_refusal(*row)) for row in rows], [True, True, False, False], "which are refused")


@story("only a new node whose host name is not listed gets its inventory name")
def _(lab: Lab) -> None:
    parsed = configuration.parse({"fairway.yaml": b"cluster: {nodes: {ns1: {}, ns2: {}}}"})
    for host, known_as, expected in (("ip-1", [], "ns1"), ("ns2", [], "ns2"), ("ip-1", ["ns2", "www"], "ns2"), ("ip-1", ["old"], "ip-1"),
                                     ("ip-1", ["ns1", "ns2"], "ip-1")):
        equal(parsed.node_name(host, known_as, "ns1.example.com"), expected, f"{host} with {known_as}")
    equal([bool(parsed.name_refusal(*names)) for names in (("ns1", ""), ("ns1", "ns1"), ("ip-1", ""), ("ns1", "ns2"))], [False, False, True, True], "refusals")


@story("etcd is installed only where the file asks for it, and never over another etcd or a running cluster")
def _(lab: Lab) -> None:
    hosts = {f"ns{n}": f"10.{n}.0.9" for n in (1, 2, 3)}
    cluster, pair = (configuration.parse({"fairway.yaml": (EXAMPLE / name).read_bytes()}).etcd for name in ("fairway/fairway.yaml", "fairway-pair.yaml"))
    equal([etcd_plan.members(*row) for row in ((cluster, hosts, []), (cluster, hosts, ["etcd-ca.pem"]), (pair, hosts, []))], [hosts, {}, {}], "members")
    refused("fairway-pair.yaml", etcd_plan.members, cluster, {"ns1": "10.1.0.9", "ns2": "10.2.0.9"}, [])
    flags, running = ("is_foreign", "has_data", "is_settled", "has_moved", "uses_etcd"), "has_data is_settled uses_etcd"
    for states, expected in ((["", "", ""], "bootstrap"), (["has_data", "is_settled", ""], "bootstrap"), ([running, "", ""], "keep"), ([running], "keep"),
                             (["", ""], "without ns3"), (["uses_etcd", "", ""], "uses one that runs"), ([running, "is_foreign"], "on ns2 was not installed"),
                             ([f"{running} has_moved"], "cannot change")):
        surveys = [{"host": host, "members": hosts, "is_managed": True, **{flag: flag in state for flag in flags}} for host, state in zip(hosts, states)]
        found = etcd_plan.refusal(surveys) or ("bootstrap" if etcd_plan.is_new(surveys) else "keep")
        check(expected in found, f"{states}: {found}")
    lasting = etcd.settings("ns1", "10.1.0.9", {})
    equal((lasting["ETCD_INITIAL_CLUSTER_STATE"], "ETCD_INITIAL_CLUSTER" in lasting), ("existing", False), "the settings after the first start")


@story("a slow etcd is not taken for a wrong password")
def _(lab: Lab) -> None:
    errors = ("Error: context deadline exceeded", "Error: etcdserver: authentication failed, invalid user ID or password")
    equal([etcd.is_denial(error) for error in errors], [False, True], "which are denials")


@story("the rules of pg_hba.conf demand TLS unless they would admit Fairway's roles without it")
def _(lab: Lab) -> None:
    for text, expected in (("host all 127.0.0.1 md5", False), ("host all ::1 md5,hostssl shop 10.0.0.0 md5,host all all reject", True),
                           ("hostnossl all all reject,host all all md5", True), ("hostssl shop all md5,host all 10.0.0.0 md5", False),
                           ("host old 10.0.0.1 md5,hostssl all all md5", True), ("hostnossl shop all reject,host all all md5", False)):
        rules = [{"type": kind, "user_name": [user], "address": address, "auth_method": method} for kind, user, address, method in map(str.split, text.split(","))]
        equal(access.demands_tls(rules), expected, text)
    equal(list(blocks.line_numbers("own\n" + blocks.with_block("own", "T", ["a", "b"]), "T")), [3, 4], "the lines that are not the user's")


@story("a rule of sshd that excludes postgres is named")
def _(lab: Lab) -> None:
    for name, patterns, refuses in (("AllowUsers", "deploy", True), ("AllowUsers", "deploy post*", False), ("AllowUsers", "postgres@10.0.0.0/8", False),
                                    ("AllowUsers", "postgres@10.*,!10.1.0.9", True), ("DenyUsers", "postgres", True), ("DenyUsers", "postgres@10.2.*", False),
                                    ("AllowGroups", "sudo", True), ("AllowGroups", "ssl-cert", False), ("DenyGroups", "postgres", True)):
        found = sshd.refusal({name.lower(): patterns.split()}, ["postgres", "ssl-cert"], "10.1.0.9")
        equal((name in found, bool(found)), (refuses, refuses), f"{name} {patterns}")


@story("only files that their own source has dropped are removed")
def _(lab: Lab) -> None:
    recorded = {"user": ["a", "gone", "moved", "node.pem"], "postgresql.conf": ["postgresql.conf"]}
    equal(decisions.obsolete_files(recorded, {"user": ["a"], "other": ["moved"]}, ["node.pem"]), {"gone"}, "obsolete files")


@story("a missed node is repaired first, then the node beside the primary changes, and an unknown node starts last")
def _(lab: Lab) -> None:
    def survey(name: str, serves: bool, is_beside_primary: bool = False) -> dict[str, Any]:
        return {"name": name.upper(), "serves": serves, "is_beside_primary": is_beside_primary, "peers": ["DOWN"] if serves else []}

    hosts = ["new", "far", "near", "down", "same"]
    surveys = [survey("new", False), survey("far", True), survey("near", True, True), survey("down", False), survey("same", True)]
    steps = order.rollout_steps(hosts, surveys, [["change"]] * 4 + [[]])
    equal([step["host"] for step in steps], ["down", "near", "far", "new"], "the order")
    equal((steps[2]["finished"], steps[2]["on_failure"]),
          (["NEAR", "DOWN", "SAME"], "The rollout has stopped at far. Changed before: down, near. Not begun: new."), "the third step")


@story("nodes start together only if none has been configured before")
def _(lab: Lab) -> None:
    new, stopped = {"is_new": True, "serves": False}, {"is_new": False, "serves": False}
    equal([order.is_first_start(surveys) for surveys in ([new, new], [new, stopped], [stopped, stopped])], [True, False, False], "first starts")


@story("the node's name, certificate and addresses are found in included files, and a faulty file is left to check-config")
def _(lab: Lab) -> None:
    parsed = configuration.parse({"fairway.yaml": b"include: [d/*.yaml]\ncluster: {name: no, nodes: {ns1: {}}}", "d/e/deeper.yaml": b"node: {name: x}",
                                  "d/a.yaml": b"include: ../fairway.yaml\ncluster: {tls: {cert: a.pem, key: ../b.key, ca: /etc/fairway/c.pem}}",
                                  "d/b.yaml": b"dns: {listen: ['[::]:5353']}"})
    equal((parsed.cluster, parsed.tls), ("no", {"cert": "d/a.pem", "key": "b.key", "ca": "c.pem"}), "the cluster")
    equal([parsed.node_name(name) for name in ("ns1.example.com", "ns9.example.com")], ["ns1", "ns9.example.com"], "names")
    equal([dns.target_of(address) for address in parsed.listen], [("::1", 5353)], "where it is queried")
    for text in (b"cluster: [", b"- a", b"cluster: {tls: {cert: [a], key: b, ca: c}}", b"\xff"):
        equal(configuration.parse({"fairway.yaml": text}).tls, {}, repr(text))


@story("a CA is never created beside one that a node may have")
def _(lab: Lab) -> None:
    key = certificates.new_key()
    ca, other = certificates.create_ca("prod", key, NOW), certificates.create_ca("prod", certificates.new_key(), NOW)
    empty = [{"name": name, "nodes": ["ns1", "ns2"], "peers": [], "certificate": "", "trusted": ""} for name in ("ns1", "ns2")]
    running = [{**node, "trusted": other + ca, "certificate": certificates.issue(str(node["name"]), key, ca, key, NOW)} for node in empty]
    equal(certificates.plan(empty, "", False, NOW), ("create", []), "on empty machines")
    equal([certificates.plan(running, *own, NOW) for own in (("", False), (ca, False), (ca, True))], [("", [])] * 3, "with valid certificates")
    refused("without ns2", certificates.plan, empty[:1], "", False, NOW)
    refused("for ns2 needs the existing CA", certificates.plan, [running[0], empty[1]], "", False, NOW)
    refused("needs the existing CA", certificates.plan, [{**empty[0], "peers": ["ns2"]}, empty[1]], "", False, NOW)
    refused("needs the existing CA", certificates.plan, empty, "", True, NOW)
    refused("not trusted by ns1", certificates.plan, [{**running[0], "trusted": other}], ca, True, NOW)
    refused("not a certificate", certificates.plan, empty, "text", True, NOW)
    refused("not the key", certificates.issue, "ns1", key, other, key, NOW)
    equal(len(certificates.plan(running, "", False, NOW + datetime.timedelta(days=740))[1]), 2, "warnings without the CA")


@story("certificates are renewed 90 days before they expire, and a renewed CA is interchangeable with the old one")
def _(lab: Lab) -> None:
    key, other = certificates.new_key(), certificates.create_ca("etcd", certificates.new_key(), NOW)
    old = certificates.create_ca("prod", key, NOW - datetime.timedelta(days=3600))
    new = certificates.renew_ca(old, key, NOW)
    node = certificates.issue("ns1", certificates.new_key(), old, key, NOW)
    equal([certificates.is_due(node, name, NOW + datetime.timedelta(days=days)) for name, days in (("ns1", 734), ("ns1", 736), ("ns2", 0))],
          [False, True, True], "which are due")
    equal([certificates.plan([], ca, True, NOW)[0] for ca in (old, new)], ["renew", ""], "the plans")
    equal([certificates.with_renewed(other + ca, new) for ca in (old, new)], [new + other, other + new], "the trusted CAs")
    equal(certificates.with_renewed(other + new, old), other + new, "the trusted CAs, with an outdated copy on the control machine")
    for ca, certificate in ((new, node), (old, certificates.issue("ns1", key, new, key, NOW))):
        (lab.directory / "ca.pem").write_text(ca)
        for purpose in ("sslclient", "sslserver"):
            run("openssl", "verify", "-purpose", purpose, "-verify_hostname", "ns1", "-CAfile", lab.directory / "ca.pem", text=certificate)


@story("added lines come first, and the user's own lines stay")
def _(lab: Lab) -> None:
    text = blocks.with_block("own", "T", ["a"])
    equal(text, "# BEGIN T\na\n# END T\nown\n", "a new block")
    equal(blocks.with_block(f"first\n{text}", "T", ["b"]), "first\n# BEGIN T\nb\n# END T\nown\n", "a block that the user has moved")
    equal(blocks.with_block("# BEGIN T\nown\n", "T", ["a"]), text, "a block without its end")


@story("a name server that is left out keeps its key, and one that has left the inventory loses it")
def _(lab: Lab) -> None:
    current = [f'restrict,from="10.0.0.{n}" old ns{n}' for n in (1, 2, 3)]
    servers = [{"name": f"ns{n}", "address": f"10.0.0.{n}", "key": key} for n, key in ((1, "new"), (2, ""), (4, ""))]
    equal(access.authorized_keys(current, servers), ['restrict,from="10.0.0.1" new ns1', current[1]], "the lines")


@story("existing roles get only what they lack, and keep their passwords")
def _(lab: Lab) -> None:
    passwords = {access.CHECK_ROLE: "one", access.HOOK_ROLE: "two"}
    roles = {name: {"verifier": access.scram_verifier(password, b"salt", 10), "login": True, "monitors": True, "replicates": True, "rewinds": True}
             for name, password in passwords.items()}
    equal(access.role_statements(roles, passwords, b"x"), [], "complete roles")
    roles[access.CHECK_ROLE]["monitors"] = False
    equal(access.role_statements(roles, passwords, b"x"), ["GRANT pg_monitor TO fairway"], "a missing grant")
    for given in ({}, {access.CHECK_ROLE: {"is_unlimited": True}}):
        check("ALTER ROLE fairway CONNECTION LIMIT 50" in access.role_statements(given, passwords, b"x"), f"no limit for {given}")
    refused("fairway_hooks has another password", access.role_statements, roles, {**passwords, access.HOOK_ROLE: "three"}, b"x")
    equal(access.missing_settings({"wal_log_hints": "off", "data_checksums": "on", "wal_keep_size": "4096"}), {}, "with checksums")


@story("the hooks' settings are valid Bash, and faulty variables are named without their values")
def _(lab: Lab) -> None:
    def server(name: str, **more: Any) -> dict[str, Any]:
        facts = {"is_primary": True, "system": "1", "bin": "/bin", "port": 5433, "data": "/it's $here", "settings": "/s", "unit": "u"}
        return {"name": name, "address": "2001:db8::1", "datacenter": f"dc-{name}", "postgresql": facts, "sshd": {"port": 2222, "host_keys": ["key"]},
                "agents": [{"agent": "fence_x", "options": {"ssl": True}, "outside": True}], **more}

    files = hook_settings.hook_files([server("a")], "billing.conf")
    script = f'declare -A host conninfo data settings start_command; fence_agent() {{ echo "$*"; }}\n{files["billing.conf"]}echo "${{data[dc-a]}}"'
    equal(run("bash", "-eu", text=script), "dc-a a fence_x /etc/fairway/fence/billing-a-1.conf outside\n/it's $here\n", "what Bash reads")
    equal((files["fence/billing-a-1.conf"], files["billing.known_hosts"]), ("ssl=1\n", "[2001:db8::1]:2222 key\n"), "the other files")
    text = hook_settings.hook_files([server("a")], "billing.conf", ["shop.*", "it's $(a)"])["billing.conf"]
    script = f'declare -A host conninfo data settings start_command; fence_agent() {{ :; }}\n{text}printf "%s\\n" "${{discard_unlogged[@]}}"'
    equal(run("bash", "-eu", text=script), "shop.*\nit's $(a)\n", "the unlogged tables")
    check("Host 2001:db8::1\n    Port 2222\n" in files["billing.ssh_config"], "the port of sshd is missing")
    equal(hook_settings.variable_problems([server("n")], [server("a"), server("b")], {"password": 1234}), [], "valid variables")
    faulty = [server("a", address="db.example.com"), server("b", datacenter="", agents=[{"agent": "x", "options": {"password": "hidden\naction=on"}}, "y"])]
    problems = hook_settings.variable_problems([server("n")], faulty, {"password": "hidden é"})
    equal((len(problems), "hidden" in str(problems)), (5, False), str(problems))
    check("exactly one" in hook_settings.replication_problems([server("a"), server("b")])[0], "two primaries are accepted")


@story("a failover that is not ready fails the run, unless the service has an override")
def _(lab: Lab) -> None:
    services = [{"name": "shop", "automatic_failover": {"ready": False, "why_not": "no standby can take over"}}, {"name": "www"}]
    for kind, service, fails in (("drain", "shop", False), ("maintenance", "", False), ("drain", "www", True), ("weight", "shop", True)):
        status = {"services": services, "overrides": [{"kind": kind, "service": service}]}
        equal(("no standby" in decisions.unreadiness(status), len(decisions.unready_services(status, overridden=True))), (fails, int(not fails)), kind)


@story("a service that needs approval fails no run, but is reported if no datacenter could take over")
def _(lab: Lab) -> None:
    approval = {"automatic_failover": {"ready": False, "why_not": "it needs approval", "approval_required": True}}
    status = {"services": [{"name": "shop", "survives": 1, **approval}, {"name": "api", "survives": 0, **approval}, {"name": "www", "survives": 0}]}
    equal((decisions.unreadiness(status), decisions.without_standby(status)), ("", ["api"]), "the failure and the warnings")


tell()
