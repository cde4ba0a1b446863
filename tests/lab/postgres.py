"""PostgreSQL as the stateful tier of a datacenter: a primary, or a standby that streams from one.

In a lab each database has its address on its command line, because pg_rewind and pg_basebackup copy the
files of the data directory. A commit waits for nobody; `insert(acknowledged=True)` waits for the standby, so that such a
row must survive the loss of the primary.
"""

import glob
import os
import pathlib
import secrets
import shutil
import signal
import subprocess
from collections.abc import Mapping

from .world import Failure, Process, run, server_account, wait_until

BIN = max(glob.glob("/usr/lib/postgresql/*/bin"), key=lambda path: int(path.split("/")[4]), default="")
USER = server_account("postgres")
COMMON: dict[str, object] = {
    "fsync": "off",                     # processes are killed here, machines are not
    "shared_buffers": "16MB",
    "unix_socket_directories": "",
    "dynamic_shared_memory_type": "mmap",  # in the data directory, so that a SIGKILL leaves nothing in /dev/shm
    "logging_collector": "off",
}
SETTINGS = {
    "wal_keep_size": "256MB",           # enough for pg_rewind
    "wal_retrieve_retry_interval": "500ms",
    "synchronous_standby_names": "*",   # whoever streams can be waited for,
    "synchronous_commit": "local",      # but only a commit that says so waits
    "restart_after_crash": "off",
    "log_connections": "on",
}
HBA = "host all fairway {0} trust\nhost all all {0} scram-sha-256\nhost replication all {0} scram-sha-256\n"
SCHEMA = "CREATE ROLE fairway LOGIN IN ROLE pg_monitor\nCREATE TABLE rows (id int PRIMARY KEY)\n"


def program(name: str) -> str:
    if not BIN:
        raise Failure("PostgreSQL is not installed: packaging/install-packages run")
    return f"{BIN}/{name}"


def initialize(home: pathlib.Path, schema: str, *options: str) -> None:
    """Creates a data directory with these options of initdb, and runs each line of `schema` in it."""
    run(program("initdb"), "-D", home, "-N", "-E", "UTF8", "--no-locale", *options, user=USER)
    run(program("postgres"), "--single", "-F", "-D", home, "-c", "exit_on_error=on", "postgres", text=schema, user=USER)


def psql(conninfo: str) -> list[str]:
    """The client's command, which prints bare values."""
    return [program("psql"), "-XAtq", "-v", "ON_ERROR_STOP=1", "-d", conninfo]


def streaming_to(application: str) -> str:
    """A query that returns a row on the server from which that standby streams."""
    return f"SELECT 1 FROM pg_stat_replication WHERE application_name = '{application}' AND state = 'streaming'"


class PostgresServer:
    """The files and the command of one server, whoever starts it. `settings_file` is for settings outside the data directory, as in Debian."""

    def __init__(self, home: pathlib.Path, address: str, port: int, superuser: str = "postgres", settings_file: pathlib.Path | None = None) -> None:
        self.home, self.address, self.port, self.superuser = home, address, port, superuser
        self.settings_file = settings_file or home / "postgresql.conf"

    def configure(self, hba: str, settings: Mapping[str, object]) -> None:
        hba_file = self.settings_file.with_name("pg_hba.conf")
        _write(hba_file, hba)
        outside = "" if hba_file.parent == self.home else f"hba_file = '{hba_file}'\n"
        _write(self.settings_file, outside + _lines(COMMON | dict(settings)))

    def make_standby(self, **settings: str) -> None:
        """From its next start on. The settings are stored as by ALTER SYSTEM."""
        _write(self.home / "standby.signal", "")
        stored = self.home / "postgresql.auto.conf"
        _write(stored, stored.read_text() + _lines(settings))

    def command(self, **settings: object) -> list[str]:
        options = (word for key, value in [("config_file", self.settings_file), *settings.items()] for word in ("-c", f"{key}={value}"))
        return [program("postgres"), "-D", str(self.home), *options]

    def postmaster(self) -> int | None:
        """The pid in its pid file, if such a process exists."""
        try:
            pid = int((self.home / "postmaster.pid").read_text().split()[0])
            os.kill(pid, 0)
            return pid
        except (OSError, ValueError, IndexError):
            return None

    def conninfo(self, application: str = "lab") -> str:
        return f"host={self.address} port={self.port} user={self.superuser} dbname=postgres application_name={application} connect_timeout=3"

    def sql(self, text: str) -> list[str]:
        """Runs statements as superuser and returns the output as lines."""
        result = subprocess.run([*psql(self.conninfo()), "-c", text], capture_output=True, text=True, timeout=30)
        if result.returncode:
            raise Failure(f"{self.address}:{self.port}: {text}: {result.stderr.strip()}")
        return result.stdout.splitlines()


class Postgres(PostgresServer):
    """A server that is a process of a lab."""

    bin, user = BIN, USER

    def __init__(self, lab, site, address, port):
        super().__init__(lab.directory / site / "postgres", address, port, superuser="lab")
        self.lab, self.site, self.process = lab, site, None
        self.home.parent.mkdir(parents=True, exist_ok=True)
        shutil.chown(self.home.parent, USER)
        self.passfile = lab.directory / "pgpass"
        if not self.passfile.exists():
            _write(self.passfile, f"*:*:*:lab:{secrets.token_hex(16)}\n")
        lab.at_close.append(self._remove_interlock)

    # ---- as a primary or as a standby

    def start_primary(self):
        """A new, empty database with data checksums (for pg_rewind) and the role that the check logs in as."""
        password = self.home.parent / "password"
        _write(password, self.passfile.read_text().strip().rpartition(":")[2])
        initialize(self.home, SCHEMA, "-U", self.superuser, "-k", "-A", "scram-sha-256", f"--pwfile={password}")
        password.unlink()
        self.configure(HBA.format(self.lab.network), SETTINGS)
        return self._start()

    def start_standby(self, primary):
        """A copy of the primary that streams from it."""
        run(program("pg_basebackup"), "-d", primary.conninfo(), "-D", self.home, "-c", "fast", "-X", "stream", "--no-sync", user=USER)
        return self._start_streaming(primary)

    def rejoin(self, primary):
        """Becomes a standby of `primary` after having been a primary itself: rewound, or copied anew if that fails."""
        if self.process and self.process.alive():
            self.process.stop()
        primary.sql("CHECKPOINT")  # until then its control file, which pg_rewind compares, has the old timeline
        try:
            run(program("pg_rewind"), "-D", self.home, f"--source-server={primary.conninfo()}", "--no-sync", user=USER)
            self.rejoined_by = "pg_rewind"
        except Failure as problem:
            with open(self.process.log, "a") as log:
                log.write(f"{problem}\n")
            subprocess.run(["rm", "-rf", str(self.home)], check=True)
            self.rejoined_by = "pg_basebackup"
            return self.start_standby(primary)
        return self._start_streaming(primary)

    def restart(self, primary=None):
        """Starts again as what it was when it died."""
        return self._start_streaming(primary) if primary else self._start()

    def promote(self):
        """Asks for promotion and returns at once; pg_ctl would look only ten times a second."""
        self.sql("SELECT pg_promote(false)")

    # ---- talking to it

    def conninfo(self, application="lab"):
        return f"{super().conninfo(application)} passfile={self.passfile}"

    def insert(self, row, acknowledged=True):
        """Commits a row; acknowledged: only once the standby has it too."""
        level = "on" if acknowledged else "local"
        self.sql(f"SET synchronous_commit = '{level}'; INSERT INTO rows VALUES ({row})")

    def has(self, row):
        return self.sql(f"SELECT count(*) FROM rows WHERE id = {row}") == ["1"]

    def is_primary(self):
        try:
            return self.sql("SELECT pg_is_in_recovery()") == ["f"]
        except Failure:
            return False

    def streams_from(self, primary):
        return primary.sql(streaming_to(self.site)) == ["1"]

    # ---- what happens to it

    def kill(self):
        self.process.kill()

    def freeze(self):
        self.process.freeze()

    def thaw(self):
        self.process.thaw()

    # ---- how

    def _start_streaming(self, primary):
        self.make_standby(primary_conninfo=primary.conninfo(application=self.site))
        self._start()
        wait_until(f"{self.site} streams from {primary.site}\n{self.process.tail()}", lambda: self.streams_from(primary), 30)
        return self

    def _start(self):
        self.process = Process(self.lab, f"{self.site}-postgres", self.command(listen_addresses=self.address, port=self.port),
                               user=self.user, end_signal=signal.SIGINT)  # SIGINT is the fast shutdown
        wait_until(f"PostgreSQL of {self.site} accepts connections\n{self.process.tail()}", self._ready, 30)
        return self

    def _ready(self):
        if not self.process.alive():
            raise Failure(f"PostgreSQL of {self.site} ended:\n{self.process.tail()}")
        return subprocess.run([program("pg_isready"), "-q", "-h", self.address, "-p", str(self.port)]).returncode == 0

    def _remove_interlock(self):
        """A killed PostgreSQL leaves a System V segment, which its next start would remove."""
        try:
            key_and_id = (self.home / "postmaster.pid").read_text().splitlines()[6].split()
        except (OSError, IndexError):
            return
        subprocess.run(["ipcrm", "-m", key_and_id[1]], capture_output=True)


def _write(path: pathlib.Path, text: str) -> None:
    path.touch(mode=0o600)
    path.write_text(text)
    shutil.chown(path, USER)


def _lines(settings: Mapping[str, object]) -> str:
    return "".join(f"{key} = '{value}'\n" for key, value in settings.items())
