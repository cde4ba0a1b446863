#!/usr/bin/env python3
"""The hooks and the check of packaging/runbooks/postgresql-backup on two servers, with the program of the deployment `backups`.

A file stands for the running application.
"""

from __future__ import annotations

import pathlib
import shutil
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from world import ROOT, Failure, Lab, check, equal, story, tell, wait_until

from lab.failing_calls import FailingCalls
from lab.postgres import BIN, USER, PostgresServer, initialize
from lab.runbook import Runbook, markers
from lab.world import run

TAKE_BACKUP = ROOT / "packaging/deployments/backups/files/servers/usr/local/sbin/take-backup"
TIMEOUT = "ssh: connect to host east port 22: Connection timed out"


class Site(PostgresServer):
    def __init__(self, lab: Lab, name: str, number: int) -> None:
        self.directory, address = lab.directory / name, lab.address(number)
        self.backups = self.directory / "backups"
        self.backups.mkdir(parents=True)
        for directory in (self.directory, self.backups):
            shutil.chown(directory, USER)
        super().__init__(self.directory / "data", address, lab.free_port(address), settings_file=self.directory / "postgresql.conf")
        initialize(self.home, "CREATE TABLE orders (id int)\n", "-U", "postgres")
        self.configure("local all all trust\nhost all,replication all 127.0.0.0/8 trust\n",
                       {"listen_addresses": address, "port": self.port, "unix_socket_directories": self.directory, "wal_level": "replica"})
        control = f"{BIN}/pg_ctl -D {self.home}"
        self.start = f"{control} status || {control} -l {self.directory}/log -o '-c config_file={self.settings_file}' start"
        self.stop = f"! {control} status || {control} stop"

    def rows(self) -> list[int]:
        return [int(row) for row in self.sql("SELECT id FROM orders ORDER BY id")]

    def accepts(self, row: int) -> bool:
        try:
            self.sql(f"INSERT INTO orders VALUES ({row})")
            return True
        except Failure:
            return False

    def newest(self) -> pathlib.Path:
        return max(self.backups.glob("*Z"))


class World:
    def __init__(self, lab: Lab) -> None:
        self.east, self.west = Site(lab, "east", 1), Site(lab, "west", 2)
        self.sites = {"east": self.east, "west": self.west}
        self.hooks = Runbook(lab, "postgresql-backup", USER)
        program = shutil.copy(TAKE_BACKUP, lab.directory)
        self.hooks.settings = f"bin={BIN}\n"
        self.backup = {}
        for (name, site), peer in zip(self.sites.items(), (self.west, self.east)):
            self.backup[name] = f"PATH={BIN}:$PATH {program} {site.backups} '{peer.conninfo()}'"
            settings = {"host": name, "data": site.home, "backups": site.backups, "backup_command": self.backup[name], "start_command": site.start,
                        "stop_command": site.stop, "start_application": f"touch {site.directory}/runs", "stop_application": f"rm -f {site.directory}/runs"}
            self.hooks.settings += "".join(f'{key}[{name}]="{value}"\n' for key, value in settings.items())
        run("sh", "-c", f"echo primary > {self.east.home}.state; touch {self.east.directory}/runs; {self.east.start}", user=USER)

    def take_backup(self, site: str) -> None:
        run("sh", "-c", self.backup[site], user=USER)

    def state(self, site: str) -> tuple[str, str | None, bool]:
        report = self.hooks.probe(site)
        return report["outcome"], report.get("role"), (self.sites[site].directory / "runs").exists()


@story("the check fails without a complete backup, and then reports the age of the newest", stop=True)
def _(world: World) -> None:
    equal((world.state("east"), world.state("west")), (("pass", "primary", True), ("fail", None, False)), "at first")
    world.hooks.run("promote", "east", "west", 113, "no complete backup")
    world.take_backup("west")
    world.west.newest().rename(world.west.backups / "20200101T000000Z")
    check(world.hooks.probe("west")["lag"] > 365 * 86400, "the age of an old backup")
    for _ in range(3):
        world.take_backup("west")
    report = world.hooks.probe("west")
    check(report["role"] == "standby" and report["lag"] < 60 and report["system"] == world.hooks.probe("east")["system"], str(report))
    equal(len(list(world.west.backups.glob("*Z"))), 3, "backups that are kept")


@story("a backup that is dated in the future fails the check, and hides no newer one", stop=True)
def _(world: World) -> None:
    older, middle, newest = sorted(world.west.backups.glob("*Z"))
    older.rename(older.with_name("20990101T000000Z"))
    equal(world.hooks.probe("west")["detail"], f"backup {newest.name}", "the backup that would be restored")
    middle.rename(older.with_name("20990102T000000Z"))
    newest.rename(older.with_name("20990103T000000Z"))
    report = world.hooks.probe("west")
    check(report["outcome"] == "fail" and "lag" not in report, str(report))
    world.hooks.run("preflight", "east", "west", 1, "in the future")
    world.take_backup("west")
    equal((world.state("west"), len(list(world.west.backups.glob("*Z")))), (("pass", "standby", False), 3), "after the next backup")


@story("the unit that a package update starts wants the database only while the hooks have enabled it")
def _(world: World) -> None:
    root = world.east.directory / "root"
    units = shutil.copytree(TAKE_BACKUP.parents[3] / "etc/systemd/system", root / "etc/systemd/system")
    for name in ("postgresql.service", "postgresql@.service"):
        shutil.copy(f"/lib/systemd/system/{name}", units)
    for verb in ("enable", "disable"):
        run("systemctl", f"--root={root}", verb, "postgresql@15-main")
        equal((units / "postgresql.service.wants/postgresql@15-main.service").is_symlink(), verb == "enable", f"wanted after {verb}")


@story("preflight passes, and finds reversed roles and a missing program")
def _(world: World) -> None:
    world.hooks.check_cut_off_forms("east", "west")
    world.hooks.check_commands("east", "west", "start_command", "stop_command", "backup_command", "start_application", "stop_application")
    world.hooks.run("preflight", "west", "east", 1, "does not contain the word primary")
    world.hooks.run("preflight", "east", "west", 1, "/nonexistent", more="backup_command[west]=/nonexistent")


@story("preflight warns of unlogged tables")
def _(world: World) -> None:
    world.east.sql("CREATE UNLOGGED TABLE sessions (id int)")
    world.hooks.run("preflight", "east", "west", says="FAIRWAY_WARNING=The database in east has unlogged tables")
    world.east.sql("DROP TABLE sessions")
    check("unlogged" not in world.hooks.run("preflight", "east", "west"), "a warning without unlogged tables")


@story("a switchover is refused without the final backup, and is rolled back", stop=True)
def _(world: World) -> None:
    check(world.east.accepts(1), "a write")
    world.hooks.run("promote", "east", "west", 113, "not fenced", no_loss=1)
    world.hooks.run("fence", "east", "west", no_loss=1)
    check(not world.east.accepts(0), "the fenced primary accepts a write")
    check("is not a primary" in run("sh", "-c", f"! {world.backup['west']} 2>&1", user=USER), "a periodic backup of a server in recovery is kept")
    world.hooks.run("promote", "east", "west", 113, "no route", more="backup_command[west]='echo no route; false'", no_loss=1)
    world.hooks.run("promote", "east", "west", 113, "lacks the final position", more="backup_command[west]=true", no_loss=1)
    for _ in range(2):
        world.hooks.run("unfence", "east", "west")
    equal((world.state("east"), world.state("west")), (("pass", "primary", True), ("pass", "standby", False)), "after the rollback")


@story("a switchover has the last write and reports its progress, and each hook can run twice", stop=True)
def _(world: World) -> None:
    check(world.east.accepts(2), "a write")
    # These are left from a point-in-time recovery, and would promote the fenced primary.
    world.east.sql("ALTER SYSTEM SET recovery_target = immediate")
    world.east.sql("ALTER SYSTEM SET recovery_target_action = promote")
    for _ in range(2):
        world.hooks.run("fence", "east", "west", no_loss=1, token=5)
    slow = world.west.directory / "slow-backup"
    slow.write_text(TAKE_BACKUP.read_text().replace("--progress", "--progress --max-rate=100k"))
    world.hooks.interrupt("promote", "east", "west", (world.west.backups / "incomplete/backup_label").exists, no_loss=1,
                          more=f"backup_command[west]=\"sh {slow} {world.west.backups} '{world.east.conninfo()}'\"")
    run("flock", "--wait", "20", world.west.backups / ".lock", "true")
    output = world.hooks.run("promote", "east", "west", no_loss=1, token=6)
    world.west.sql("ALTER SYSTEM RESET ALL")
    for phase in ("taking the final backup: 100%", "restoring backup", "verifying backup", "starting the application"):
        check(f"FAIRWAY_PROGRESS=west: {phase}" in output, output)
    check(world.west.accepts(3), "the new primary accepts no write")
    world.hooks.run("promote", "east", "west", no_loss=1)
    equal((world.west.rows(), world.state("west"), world.state("east")), ([1, 2, 3], ("pass", "primary", True), ("fail", None, False)), "both sites")
    world.hooks.run("unfence", "east", "west", 1, "has been promoted")
    world.hooks.run("fence", "west", "east", 1, "number 5 does nothing", token=5)
    for _ in range(2):
        check("FAIRWAY_WARNING" not in world.hooks.run("rejoin", "east", "west"), "a warning without data loss")
    equal((world.state("east"), world.east.postmaster()), (("pass", "standby", False), None), "the old primary")


@story("a failed program is unknown: it restores nothing over the primary, makes no second one, and is no refusal", stop=True)
def _(world: World) -> None:
    calls, postmaster = FailingCalls(world.hooks.home, ["cat", "pg_ctl", "pg_controldata"]), world.west.postmaster()
    world.hooks.run("promote", "east", "west", 1, "Input/output error", more=calls.settings("west cat *"), no_loss=1)
    for program in ("pg_ctl", "pg_controldata"):
        equal(world.hooks.probe("west", calls.settings(f"west {program} *"))["outcome"], "unknown", f"the check without {program}")
        equal(world.hooks.probe("west", calls.settings(f"west {program} *", 1)).get("role"), "primary", f"after one failure of {program}")
        world.hooks.run("unfence", "east", "west", 1, "may have been promoted", more=calls.settings(f"west {program} *"))
    equal(world.west.postmaster(), postmaster, "the primary")


@story("promote and the check report a database that is read-only by default", stop=True)
def _(world: World) -> None:
    world.west.sql("ALTER SYSTEM SET default_transaction_read_only = on")
    world.west.sql("SELECT pg_reload_conf()")
    world.hooks.run("promote", "east", "west", says="the database is read-only", no_loss=1)
    equal(world.hooks.probe("west").get("read_only"), True, "read_only")
    world.west.sql("ALTER SYSTEM RESET default_transaction_read_only")
    world.west.sql("SELECT pg_reload_conf()")
    wait_until("the check reports a writable primary", lambda: world.hooks.probe("west").get("read_only") is False, 20)


@story("a failover refuses a damaged backup, restores the one before, and keeps the data that were there", stop=True)
def _(world: World) -> None:
    check(world.west.accepts(4), "a write")
    world.take_backup("east")
    damaged = world.east.newest()
    (damaged / "PG_VERSION").write_text("99\n")
    world.hooks.shuts_down("west")
    world.hooks.run("fence", "west", "east")
    check(world.hooks.was_cut_off(), "cut_off did not run")
    world.hooks.run("promote", "west", "east", 113, "is damaged")
    shutil.rmtree(damaged)
    (world.east.home / "mark").touch()
    world.hooks.interrupt("promote", "west", "east", world.east.home.with_suffix(".restoring").exists)
    world.hooks.ssh_fails("west", None)
    world.hooks.run("promote", "west", "east", 113, "The old primary runs again")
    equal((world.state("east"), world.east.postmaster(), world.state("west")), (("pass", "standby", False), None, ("pass", "primary", True)),
          "an old primary that has returned during the restore")
    world.hooks.ssh_fails("west", TIMEOUT)
    world.hooks.run("promote", "west", "east")
    equal((world.east.rows(), world.state("east")), ([1, 2, 3], ("pass", "primary", True)), "the restored database")
    equal(len(list(world.east.directory.glob("data.before-*/mark"))), 1, "the previous data directory")
    world.hooks.run("rejoin", "west", "east", 113)


@story("rejoin stops a replaced primary, and keeps the writes that only it has")
def _(world: World) -> None:
    world.hooks.ssh_fails("west", None)
    equal(world.state("west"), ("pass", "primary", True), "a primary that was only cut off")
    world.hooks.run("rejoin", "west", "east", 1, "has not replaced it")
    world.hooks.run("rejoin", "west", "east", says="FAIRWAY_WARNING=", superseded=1)
    equal(world.state("west"), ("pass", "standby", False), "the old primary")
    run("sh", "-c", world.west.start, user=USER)
    equal((world.west.rows(), world.west.accepts(0)), ([1, 2, 3, 4], False), "its data, when an operator starts it")


@story("the check reports neither a role nor a failure while a hook changes a site")
def _(world: World) -> None:
    seen = world.west.directory / "seen"
    run("sh", "-c", f"echo fenced > {world.west.home}.state", user=USER)
    equal(world.state("west"), ("fail", None, False), "before the hook")
    with ThreadPoolExecutor() as pool:
        slow = f"backup_command[west]='touch {seen}; while [ -e {seen} ]; do sleep 0.1; done'"
        hook = pool.submit(world.hooks.run, "rejoin", "west", "east", more=slow)
        wait_until("the hook takes its backup", seen.exists, 60, every=0.1)
        during = world.state("west")
        seen.unlink()
        hook.result()
    equal((during, world.state("west")), (("pass", None, False), ("pass", "standby", False)), "during and after the hook")


@story("a database that starts and rejects queries fails the hook before its timeout, with the reason")
def _(world: World) -> None:
    rules = world.east.directory / "pg_hba.conf"
    rules.write_text("local all all reject\n")
    run("sh", "-c", world.east.stop, user=USER)
    start = world.east.start.replace("-c config_file", f"-c hba_file={rules} -c config_file")
    world.hooks.run("unfence", "east", "west", 1, "pg_hba.conf rejects", more=f'start_command[east]="{start}"', seconds_left=20)


@story("a primary whose database is down fails, and is not mistaken for a cold site")
def _(world: World) -> None:
    run("sh", "-c", world.east.stop, user=USER)
    equal(world.state("east"), ("fail", None, True), "east")


@story("a failover cuts off a machine whose volume is lost or read-only, but not for a wrong path while the database runs")
def _(world: World) -> None:
    lost = "data[east]=/nonexistent/data"
    world.hooks.was_cut_off()
    world.hooks.run("fence", "east", "west", 1, "cuts nothing off", more=lost, no_loss=1)
    world.hooks.run("preflight", "east", "west", 1, "must be writable", more=lost)
    world.hooks.run("fence", "east", "west", says="cut off east", more=lost)
    cluster = world.east.directory / "clusters/15/main"
    cluster.mkdir(parents=True)
    (cluster / "postgresql.conf").write_text(f"data_directory = '{world.east.home}'\n")
    world.hooks.run("fence", "east", "west", 1, "The primary's data are in", more=f"{lost}; export PG_CLUSTER_CONF_ROOT={cluster.parents[1]}")
    shutil.copy(world.west.directory / "pg_hba.conf", world.east.directory)
    run("sh", "-c", world.east.start, user=USER)
    world.east.directory.chmod(0o555)
    try:
        world.hooks.run("fence", "east", "west", says="cut off east")
    finally:
        world.east.directory.chmod(0o755)
    check(world.hooks.was_cut_off(), "cut_off did not run")
    world.hooks.run("fence", "east", "west", 1, "The primary runs in", more=lost)
    check(not world.hooks.was_cut_off() and world.east.accepts(5), "east is untouched")


@story("a restore gets the limits of the backup and of later WAL, and a failed start has PostgreSQL's reason")
def _(world: World) -> None:
    east, west = world.east, world.west

    def restart_with(setting: str) -> None:
        east.settings_file.write_text(f"{east.settings_file.read_text()}{setting}\nwal_keep_size = 1GB\n")
        run("sh", "-c", f"{east.stop}; {east.start}", user=USER)

    restart_with("max_connections = 120")
    east.sql("ALTER SYSTEM SET recovery_target_time = '2020-01-01 00:00:00+00'")
    world.take_backup("west")
    restart_with("max_locks_per_transaction = 70\nmax_prepared_transactions = 3")
    check(east.accepts(6), "a write")
    for setting, expected in (("stop_application", []), ("stop_command", ["STOPPED_PRIMARY"])):
        output = world.hooks.run("fence", "east", "west", 1, f"{setting}[east] exited", f"{setting}[east]=false")
        equal(markers(output, "east"), expected, f"the markers after a failed {setting}")
    world.hooks.run("unfence", "east", "west")
    for expected in (["STOPPED_PRIMARY"], []):
        equal(markers(world.hooks.run("fence", "east", "west"), "east"), expected, "the markers")
    # The old primary's WAL stands for an archive.
    west.settings_file.write_text(f"{west.settings_file.read_text()}restore_command = 'cp {east.home}/pg_wal/%f %p'\nmax_wal_senders = 12\n")
    fixed = west.start.replace("-c config_file", "-c max_connections=50 -c config_file")
    world.hooks.run("promote", "east", "west", 113, "max_connections = 50 is a lower setting", more=f'start_command[west]="{fixed}"')
    world.hooks.run("promote", "east", "west", says="raises max_connections to 120")
    equal((west.rows(), west.accepts(7)), ([1, 2, 3, 5, 6], True), "the restored database")
    equal(sorted(west.sql("SELECT name || '=' || setting FROM pg_file_settings WHERE sourcefile ~ 'auto.conf$'")),
          ["max_connections=120", "max_locks_per_transaction=70", "max_prepared_transactions=3", "recovery_target_time=2020-01-01 00:00:00+00"],
          "the settings that stay")


@story("preflight starts a copy of a backup, and again only with other settings or after a failure", stop=True)
def _(world: World) -> None:
    east, west = world.east, world.west
    west.sql("ALTER SYSTEM RESET recovery_target_time")
    world.hooks.run("rejoin", "east", "west")
    world.hooks.run("preflight", "west", "east")
    proved = east.home.with_suffix(".proved")
    first = proved.stat().st_mtime_ns
    world.hooks.run("preflight", "west", "east")
    equal(proved.stat().st_mtime_ns, first, "the time of the proof")
    west.sql("ALTER SYSTEM SET shared_preload_libraries = absent")
    world.take_backup("east")
    world.hooks.run("preflight", "west", "east", 1, 'could not access file "absent"')
    west.sql("ALTER SYSTEM RESET shared_preload_libraries")
    world.take_backup("east")
    world.hooks.run("preflight", "west", "east")


@story("a failover takes a final backup if the fence has reached the database, and the restored one commits", stop=True)
def _(world: World) -> None:
    east, west = world.east, world.west
    check(west.accepts(8), "a write")
    west.sql("ALTER SYSTEM SET synchronous_standby_names = lost")
    world.hooks.run("fence", "west", "east")
    output = world.hooks.run("promote", "west", "east", says="synchronous_standby_names is empty instead of lost")
    check("Nobody takes backups of east" in output and 8 in east.rows() and east.accepts(9), output)
    world.hooks.run("rejoin", "west", "east")


@story("without a final backup a failover restores the approved one, and refuses one that is much older", stop=True)
def _(world: World) -> None:
    west = world.west
    for backup in sorted(west.backups.glob("*Z"))[:-1]:
        shutil.rmtree(backup)
    west.newest().rename(west.backups / time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(time.time() - 7200)))
    world.hooks.run("fence", "east", "west")
    broken = "backup_command[west]='echo no route; false'"
    world.hooks.run("promote", "east", "west", 113, "15 minutes were approved", more=broken, lag_ms=900_000)
    output = world.hooks.run("promote", "east", "west", says="no route", more=broken, lag_ms=7_200_000)
    check(f"restored {west.newest()}" in output and west.accepts(10), output)
    world.hooks.run("rejoin", "east", "west")


@story("take-backup keeps one backup for each day, and the last one of an earlier history")
def _(world: World) -> None:
    east, west = world.east, world.west
    for backup in sorted(east.backups.glob("*Z"))[:-1]:
        shutil.rmtree(backup)
    days = [time.strftime("%Y%m%dT", time.gmtime(time.time() - n * 86400)) for n in (9, 3, 2)]
    for name in (days[0] + "010000Z", days[1] + "010000Z", days[1] + "020000Z", days[2] + "010000Z"):
        run("cp", "-al", east.newest(), east.backups / name)
    for _ in range(2):
        world.take_backup("east")
    equal(sorted(backup.name for backup in east.backups.glob("*Z"))[:-3], [days[1] + "010000Z", days[2] + "010000Z"], "the older backups")
    last = east.newest().name
    run("sh", "-c", f"{west.stop}; rm -r {west.home}", user=USER)
    initialize(west.home, "CREATE TABLE orders (id int)\n", "-U", "postgres")
    run("sh", "-c", west.start, user=USER)
    for _ in range(4):
        world.take_backup("east")
    equal([backup.name for backup in east.backups.glob("earlier-*")], [f"earlier-{last}"], "the backups of the earlier history")
    world.hooks.run("preflight", "west", "east", 1, f"earlier-{last} is the last backup of its earlier history")
    world.hooks.run("fence", "west", "east")
    world.hooks.run("promote", "west", "east", says=f"Its earlier data are only in {east.backups}/earlier-{last}")


@story("preflight warns of a data volume that has the hooks' key, or is nearly full")
def _(world: World) -> None:
    volume = world.east.directory / "volume"
    volume.mkdir()
    script = (f'mount -t tmpfs -o size=1m tmpfs "$HOME"; site=east; . {world.hooks.home}/on_machine.sh; say() {{ echo "$1"; }}; inspect_volume ~; '
              'mkdir ~/.ssh; echo key > ~/.ssh/authorized_keys; inspect_volume ~; rm -r ~/.ssh; head -c 1000k /dev/zero > ~/data; inspect_volume ~')
    lines = subprocess.run(["unshare", "--mount", "--map-root-user", "env", f"HOME={volume}", "bash", "-c", script],
                           capture_output=True, text=True, timeout=30, check=True).stdout.splitlines()
    check(len(lines) == 2 and "would lock the fence out" in lines[0] and "% full" in lines[1], str(lines))


@story("the fence of rbd, which shares the lock, cuts off a machine that cannot write its lock file")
def _(world: World) -> None:
    for name in ("common.sh", "machine.sh"):
        shutil.copy(ROOT / "packaging/runbooks/rbd" / name, world.hooks.home)
    world.hooks.variable = "FAIRWAY_RBD"
    world.hooks.settings = "".join(f"host[{site}]={site} image[{site}]=pool/shop start_application[{site}]=false stop_application[{site}]=false\n"
                                   for site in world.sites)
    world.hooks.run("fence", "east", "west", 1, "cuts nothing off", no_loss=1)
    world.hooks.run("fence", "east", "west", says="cannot be written")
    check(world.hooks.was_cut_off(), "cut_off did not run")


tell(World)
