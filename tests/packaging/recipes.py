#!/usr/bin/python3
"""The programs that stand beside recipes: what they make of what the client of a product says. The clients are stand-ins, which say
what the products' manuals show."""

import json
import os
import subprocess

from packages import PACKAGING, check, equal, story, tell

ORACLE, VITESS = PACKAGING / "recipes/oracle-data-guard.sh", PACKAGING / "recipes/vitess-vtgate.sh"
DRBD = PACKAGING / "recipes/drbd-status.sh"


class World:
    def __init__(self, lab):
        self.home = lab.directory / "recipes"
        self.home.mkdir()
        (self.home / "login").write_text('fairway/"secret"@//HOST:1521/shop as sysdg\n')

    def run(self, program, client, says, status=0, arguments=None, address="192.0.2.7"):
        """(exit status, JSON or text) of the program, whose client says this and ends so."""
        (self.home / "says").write_text(says)
        stand_in = self.home / client
        stand_in.write_text(f'#!/bin/sh\n[ -t 0 ] || [ {client} = mysql ] || cat > "{self.home}/heard"\ncat "{self.home}/says"\nexit {status}\n')
        stand_in.chmod(0o755)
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
    tablets = "zone1\tshop\t-80\tPRIMARY\tSERVING\tzone1-100\ta\t\nzone1\tshop\t-80\tREPLICA\tSERVING\tzone1-101\tb\t\n"
    equal(gate("shop/-80\n" + tablets), (0, "every shard has a primary that serves"), "all well")
    stopped = "zone1\tshop\t80-\tPRIMARY\tNOT_SERVING\tzone1-200\tc\t\n"
    equal(gate("shop/-80\nshop/80-\n" + tablets + stopped), (1, "no primary serves shop/80-"), "a shard without")
    equal(gate("shop/-80\nshop/80-\n" + tablets), (1, "no primary serves shop/80-"), "a shard without any tablet")
    equal(gate("mysql: Deprecated program name, use /usr/bin/mariadb\nshop/-80\n" + tablets + stopped)[0], 0, "a shard that a reshard has retired")
    equal(gate(""), (1, "it knows no shards"), "no shards")
    equal(gate("ERROR 1045 (28000): Access denied for user 'fairway'\n", 1)[1]["outcome"], "unknown", "a refused account")
    equal(gate("ERROR 2003 (HY000): Can't connect to MySQL server\n", 1)[0], 1, "nobody there")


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
                          (("Secondary", "UpToDate", "Off", "DUnknown"), ("pass", "standby", None)),
                          (("Secondary", "Outdated", "Behind", "UpToDate"), ("fail", "standby", None)),
                          (("Secondary", "Inconsistent", "SyncTarget", "UpToDate"), ("fail", "standby", None))):
        equal(node(drbd_status(*state)), wanted, str(state))
    equal(node("shop: No such resource\n", 10), (1,), "a resource that is down")
    equal(node("ssh: connect to host 192.0.2.7 port 22: Connection timed out\n", 255), (1,), "a machine that is off")
    equal(node("fairway@192.0.2.7: Permission denied (publickey).\n", 255), ("unknown", None, None), "a rejected login")
    equal(node("Welcome\n"), ("unknown", None, None), "output that is not JSON")


tell(World)
