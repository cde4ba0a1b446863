#!/usr/bin/env python3
"""The programs that stand beside recipes: what they make of what the client of a product says. The clients are stand-ins, which say
what the products' manuals show."""

import json
import os
import re
import subprocess

from packages import PACKAGING, check, equal, story, tell

ORACLE, VITESS = PACKAGING / "recipes/oracle-data-guard.sh", PACKAGING / "recipes/vitess-vtgate.sh"
DRBD = PACKAGING / "recipes/drbd-status.sh"
NO_TIME_LIMIT = 'shift 2; exec "$@"'  # Replaces timeout(1), which could expire on a busy machine.


class World:
    def __init__(self, lab):
        self.home = lab.directory / "recipes"
        self.home.mkdir()
        (self.home / "login").write_text('fairway/"secret"@//HOST:1521/shop as sysdg\n')

    def stand_in(self, name: str, script: str) -> None:
        (self.home / name).write_text(f"#!/bin/sh\n{script}\n")
        (self.home / name).chmod(0o755)

    def run(self, program, client, says, status=0, arguments=None, address="192.0.2.7", first=""):
        """(exit status, JSON or text) of the program, whose client says this and ends so, after the shell command `first`."""
        (self.home / "says").write_text(says)
        self.stand_in(client, f'{first}\n[ -t 0 ] || [ {client} = mysql ] || cat > "{self.home}/heard"\ncat "{self.home}/says"\nexit {status}\n')
        result = subprocess.run([program, *(arguments or [self.home / "login"])], capture_output=True, text=True, timeout=20, stdin=subprocess.DEVNULL,
                                env={"PATH": f"{self.home}:{os.environ['PATH']}", "FAIRWAY_ADDRESS": address, "FAIRWAY_PORT": "15306",
                                     "FAIRWAY_DATACENTER": "west"})
        equal(result.stderr, "", "standard error")
        return result.returncode, json.loads(result.stdout) if result.stdout.startswith("{") else result.stdout.strip()


@story("Oracle Data Guard: the role, the lag of a standby, and a primary that is only mounted")
def _(world):
    def database(facts):
        return world.run(ORACLE, "sqlplus", f"\nFACTS|{facts}\n")
    status, primary = database("PRIMARY|READ WRITE|1234|5678|")
    equal((status, primary["outcome"], primary["role"], primary["read_only"], primary["epoch"], primary["system"]),
          (0, "pass", "primary", False, 5678, "1234"), "a primary")
    check("lag" not in primary, primary)
    check("@//192.0.2.7:1521/shop" in (world.home / "heard").read_text(), "it connects to the address that is looked at")
    _, standby = database("PHYSICAL STANDBY|MOUNTED|1234|5678|42")
    equal((standby["outcome"], standby["role"], standby["lag"]), ("pass", "standby", 42), "a standby")
    equal(database("PRIMARY|MOUNTED|1234|5678|")[1]["outcome"], "fail", "a primary that nobody can use")


@story("Oracle Data Guard: a refused account changes nothing, an instance that is down is a failure")
def _(world):
    for error in ("ORA-01017: invalid username/password; logon denied", "ORA-28000: the account is locked",
                  "ORA-00020: maximum number of processes (300) exceeded", "ORA-99999: new"):
        equal(world.run(ORACLE, "sqlplus", f"ERROR:\n{error}\n\nSP2-0640: Not connected\n"), (0, {"outcome": "unknown", "detail": error}), error)
    for error in ("ORA-12541: TNS:no listener", "ORA-01034: ORACLE not available", "ORA-12514: TNS:listener does not currently know of service"):
        equal(world.run(ORACLE, "sqlplus", f"ERROR:\n{error}\n"), (1, error), error)
    for error in ("ORA-12170: TNS:Connect timeout occurred", "ORA-12535: TNS:operation timed out", "ORA-12543: TNS:destination host unreachable"):
        equal(world.run(ORACLE, "sqlplus", f"ERROR:\n{error}\n"), (0, {"outcome": "unreachable", "detail": error}), error)


# A database registers its DB_UNIQUE_NAME as its default service, and that differs between a primary and its standby.
@story("Oracle Data Guard: the connect file may have a line for each datacenter, a connect descriptor, and no final newline")
def _(world: World) -> None:
    descriptor = "(DESCRIPTION=(ADDRESS=(PROTOCOL=TCP)(HOST={})(PORT=1521))(CONNECT_DATA=(SERVICE_NAME=GHOST)))"
    for text, address, wanted in (
            ("u/p@//HOST:1521/shop as sysdg", "192.0.2.7", "u/p@//192.0.2.7:1521/shop as sysdg"),
            ('u/"HOST@//HOST:"@HOST/HOST\r\n', "192.0.2.7", 'u/"HOST@//HOST:"@192.0.2.7/HOST'),
            ("u/p@//HOST:1521/shop\n", "2001:db8::7", "u/p@//[2001:db8::7]:1521/shop"),
            (f"u/p@{descriptor.format('HOST')} as sysdg\n", "192.0.2.7", f"u/p@{descriptor.format('192.0.2.7')} as sysdg"),
            ("u/p@//HOST/shop\neast: u/p@//HOST/shop_east\nwest: u/p@//HOST/shop_west", "192.0.2.7", "u/p@//192.0.2.7/shop_west"),
            ("east: u/p@//HOST/shop_east\nu/p@//HOST/shop\n", "192.0.2.7", "u/p@//192.0.2.7/shop")):
        (world.home / "connect").write_text(text)
        world.run(ORACLE, "sqlplus", "FACTS|PRIMARY|READ WRITE|1|2|\n", arguments=[world.home / "connect"], address=address)
        equal((world.home / "heard").read_text().splitlines()[:2], [f"connect {wanted}", "whenever sqlerror exit failure"], text)
    (world.home / "connect").write_text("east: u/p@//HOST/shop_east\n")
    for file in ("connect", "missing"):
        equal(world.run(ORACLE, "sqlplus", "ORA-12514: TNS\n", arguments=[world.home / file])[1]["outcome"], "unknown", f"no line for west in {file}")


# The rows are those of ShowShards and ShowTablets in Vitess' go/vt/vtgate/executor.go. The first lists the shards that the serving graph
# has for primaries, and the second every tablet that the health check knows.
@story("Vitess: every shard needs a primary that serves; a refused account changes nothing")
def _(world):
    def gate(says, status=0):
        return world.run(VITESS, "mysql", says, status)
    world.stand_in("timeout", NO_TIME_LIMIT)
    tablets = "zone1\tshop\t-80\tPRIMARY\tSERVING\tzone1-100\ta\t\nzone1\tshop\t-80\tREPLICA\tSERVING\tzone1-101\tb\t\n"
    equal(gate("shop/-80\n" + tablets), (0, "every shard has a primary that serves"), "all well")
    stopped = "zone1\tshop\t80-\tPRIMARY\tNOT_SERVING\tzone1-200\tc\t\n"
    equal(gate("shop/-80\nshop/80-\n" + tablets + stopped), (1, "no primary serves shop/80-"), "a shard without")
    equal(gate("shop/-80\nshop/80-\n" + tablets), (1, "no primary serves shop/80-"), "a shard without any tablet")
    equal(gate("mysql: Deprecated program name, use /usr/bin/mariadb\nshop/-80\n" + tablets + stopped)[0], 0, "a shard that a reshard has retired")
    equal(gate(""), (1, "it knows no shards"), "no shards")
    equal(gate("ERROR 1045 (28000): Access denied for user 'fairway'\n", 1)[1]["outcome"], "unknown", "a refused account")
    equal(gate("ERROR 2003 (HY000): Can't connect to MySQL server\n", 1)[0], 1, "nobody there")


@story("Vitess: if SHOW VITESS_SHARDS hangs or fails, the shards with a serving tablet need a primary")
def _(world: World) -> None:
    def shard(name: str, primary: str, replica: str) -> str:
        return f"zone1\tshop\t{name}\tPRIMARY\t{primary}\tzone1-100\ta\t\nzone1\tshop\t{name}\tREPLICA\t{replica}\tzone1-101\tb\t\n"
    (world.home / "timeout").unlink(missing_ok=True)
    healthy, retired = shard("-80", "SERVING", "SERVING"), shard("0", "NOT_SERVING", "NOT_SERVING")
    for fault in ("echo 'ERROR 1105 (HY000): deadline exceeded' >&2; exit 1", "exec sleep 30"):
        for tablets, wanted in ((healthy + retired, (0, "SHOW VITESS_SHARDS failed; every shard that serves has a primary")),
                                (healthy + shard("80-", "NOT_SERVING", "SERVING"), (1, "no primary serves shop/80-")),
                                (retired, (1, "no tablet serves"))):
            equal(world.run(VITESS, "mysql", tablets, first=f"case $* in *VITESS_SHARDS*) {fault} ;; esac"), wanted, fault)


# These are the messages of the clients of MariaDB 10.11 and MySQL 9.
@story("Vitess: a connect timeout or a missing route is unreachable, and a refused connection is a failure")
def _(world: World) -> None:
    mariadb, mysql = "ERROR 2002 (HY000): Can't connect to server on '192.0.2.7'", "ERROR 2003 (HY000): Can't connect to MySQL server on '192.0.2.7:15306'"
    handshake = "ERROR 2013 (HY000): Lost connection to server at 'handshake: reading initial communication packet', system error:"
    world.stand_in("timeout", NO_TIME_LIMIT)
    world.stand_in("bash", "echo 'connect: No route to host' >&2; exit 1")
    for error in (f"{mariadb} (101)", f"{mariadb} (110)", f"{mariadb} (115)", f"{mysql} (110)", f"{mysql} (113)", f"{handshake} 110"):
        equal(world.run(VITESS, "mysql", error, 1), (0, {"outcome": "unreachable", "detail": error}), error)
    world.stand_in("bash", "echo 'connect: Connection refused' >&2; exit 1")
    for error in (f"{mariadb} (115)", f"{mysql} (111)", f"{handshake} 104"):
        equal(world.run(VITESS, "mysql", error, 1), (1, error), error)


@story("Citus: neither the recipe's promotion nor the standby's health page needs the old workers")
def _(world: World) -> None:
    recipe = (PACKAGING / "recipes/citus.yaml").read_text()
    equal(re.findall(r"^# +SELECT (\w+)", recipe, re.M), ["citus_update_node", "start_metadata_sync_to_all_nodes"], "the statements")
    check("pg_is_in_recovery()" in recipe, "the health page reads a distributed table only outside recovery")


def drbd_peer(number: int, connection: str, role: str, replication: str, disk: str) -> str:
    peer = f"name:shop peer-node-id:{number} conn-name:db{number}"
    return f"exists connection {peer} connection:{connection} role:{role}\nexists peer-device {peer} volume:0 replication:{replication} peer-disk:{disk}\n"


def drbd_events(role: str, disk: str, replication: str, peer_disk: str, quorum: bool = True, suspended: bool = False) -> str:
    """As DRBD 9 prints them. tests/integration/failover/drbd.py covers 8.4."""
    link = ("Connecting", "Unknown") if replication == "Off" else ("Connected", "Secondary" if role == "Primary" else "Primary")
    return (f"exists resource name:shop role:{role} suspended:{'quorum' if suspended else 'no'}\n"
            f"exists device name:shop volume:0 minor:0 disk:{disk} client:no quorum:{'yes' if quorum else 'no'}\n"
            f"{drbd_peer(1, *link, replication, peer_disk)}exists -\n")


def drbd_status(role: str, disk: str, replication: str, peer_disk: str, quorum: bool = True, suspended: bool = False) -> str:
    """The fields are those of resource_status_json and the functions above it in user/v9/drbdsetup.c of drbd-utils."""
    peer = {"volume": 0, "replication-state": replication, "peer-disk-state": peer_disk, "peer-client": False, "out-of-sync": 0}
    connection = {"name": "db1", "connection-state": "Connecting" if replication == "Off" else "Connected", "peer_devices": [peer],
                  "peer-role": "Unknown" if replication == "Off" else "Secondary" if role == "Primary" else "Primary"}
    return json.dumps([{"name": "shop", "role": role, "suspended": suspended, "connections": [connection],
                        "devices": [{"volume": 0, "disk-state": disk, "client": False, "quorum": quorum}]}])


@story("DRBD: a primary passes without its peer, and a secondary has a lag only while it replicates")
def _(world: World) -> None:
    def node(says: str, status: int = 0) -> tuple:
        code, report = world.run(DRBD, "ssh", says, status, ["shop", "ssh"])
        return (report["outcome"], report.get("role"), report.get("lag")) if code == 0 else (code,)
    for state, wanted in ((("Primary", "UpToDate", "Established", "UpToDate"), ("pass", "primary", None)),
                          (("Primary", "UpToDate", "Off", "DUnknown"), ("pass", "primary", None)),
                          (("Primary", "UpToDate", "SyncSource", "Inconsistent"), ("pass", "primary", None)),
                          (("Primary", "Diskless", "Established", "UpToDate"), ("pass", "primary", None)),
                          (("Primary", "Diskless", "Off", "DUnknown"), ("fail", "primary", None)),
                          (("Primary", "UpToDate", "Off", "DUnknown", False), ("fail", "primary", None)),
                          (("Primary", "UpToDate", "Off", "DUnknown", True, True), ("fail", "primary", None)),
                          (("Secondary", "UpToDate", "Established", "UpToDate"), ("pass", "standby", 0)),
                          (("Secondary", "UpToDate", "VerifyT", "UpToDate"), ("pass", "standby", 0)),
                          (("Secondary", "UpToDate", "Off", "DUnknown"), ("pass", "standby", None)),
                          (("Secondary", "Outdated", "Behind", "UpToDate"), ("fail", "standby", None)),
                          (("Secondary", "Inconsistent", "SyncTarget", "UpToDate"), ("fail", "standby", None))):
        equal(node(drbd_status(*state)), wanted, str(state))
        equal(node(drbd_events(*state)), wanted, f"the events of {state}")
    for form in (drbd_status, drbd_events):
        for role, outcome in (("Secondary", "fail"), ("Primary", "pass")):
            equal(node(form(role, "UpToDate", "Off", "DUnknown").replace("Connecting", "StandAlone"))[0], outcome, f"a StandAlone {role}")
    cut_off, connected = drbd_events("Secondary", "UpToDate", "Off", "DUnknown"), drbd_events("Secondary", "UpToDate", "Established", "UpToDate")
    equal(node(drbd_peer(2, "Connected", "Secondary", "Established", "UpToDate") + cut_off), ("pass", "standby", None), "it reaches only a third node")
    equal(node(drbd_peer(2, "StandAlone", "Unknown", "Off", "DUnknown") + connected), ("pass", "standby", 0), "it reaches only the primary")
    equal(node(connected.replace("Primary", "Secondary")), ("pass", "standby", 0), "the primary has rebooted")
    equal(node(connected.replace("shop", "other"))[0], "unknown", "a forced command for another resource")
    equal(node(connected.removesuffix("exists -\n"))[0], "unknown", "incomplete output")
    equal(node("exists -\n"), (1,), "no events")
    equal(node("Failed to modprobe drbd (No such file or directory)\n", 20), (1,), "a missing module")
    equal(node("shop: No such resource\n", 10), (1,), "a resource that is down")
    for error in ("Connection timed out", "No route to host", "Network is unreachable"):
        equal(node(f"ssh: connect to host 192.0.2.7 port 22: {error}\n", 255), ("unreachable", None, None), error)
    equal(node("fairway@192.0.2.7: Permission denied (publickey).\n", 255), ("unknown", None, None), "a rejected login")
    equal(node("Welcome\n"), ("unknown", None, None), "output that is not JSON")


tell(World)
