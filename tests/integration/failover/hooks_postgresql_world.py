"""Three small PostgreSQL sites for the runbook's hooks: servers, a replication link that can stall, a writer, and sites.conf."""

import contextlib
import glob
import itertools
import os
import pathlib
import pwd
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time
from typing import Any, Optional

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from lab import Lab, Skip, check, equal, wait_until  # noqa: E402
from lab.postgres import BIN, PostgresServer, initialize, streaming_to  # noqa: E402
from lab.postgres_session import PostgresqlSession  # noqa: E402
from lab.session import Refused, Session  # noqa: E402
from lab.runbook import as_notepad_saves  # noqa: E402

Rows = set[int]
SCRIPTS = pathlib.Path(__file__).resolve().parents[3] / "packaging/runbooks/postgresql"
USER = pwd.getpwnam("postgres") if BIN and os.geteuid() == 0 else pwd.getpwuid(os.geteuid())
AS_USER = ["setpriv", f"--reuid={USER.pw_uid}", f"--regid={USER.pw_gid}", "--clear-groups"] if os.geteuid() == 0 else []
# wal_keep_size keeps its default of 0.
SETTINGS = {"shared_buffers": "2MB", "autovacuum": "off", "wal_log_hints": "on", "wal_retrieve_retry_interval": "100ms"}
HBA = "local all all trust\nhost all,replication all 127.0.0.0/8 trust\n"
# The role of conninfo is the non-superuser that sites.conf offers.
SCHEMA = """
CREATE ROLE replicator LOGIN REPLICATION
GRANT EXECUTE ON FUNCTION pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean) TO replicator
GRANT EXECUTE ON FUNCTION pg_read_binary_file(text), pg_read_binary_file(text, bigint, bigint, boolean) TO replicator
CREATE TABLE rows (id int)
ALTER DATABASE template0 IS_TEMPLATE false
DROP DATABASE template0
ALTER DATABASE template1 IS_TEMPLATE false
DROP DATABASE template1
"""
# Stands for ssh. A machine that is off does not respond, and every call is counted.
REMOTE = """#!/bin/sh
echo "$1" >>"{directory}/calls"
[ ! -e "{directory}/off-$1" ] || exit 255
exec {as_user} sh -c "$2"
"""


def run(*words: Any, text: str = "") -> None:
    result = subprocess.run([*AS_USER, *map(str, words)], cwd="/", input=text, capture_output=True, text=True, timeout=90)
    check(result.returncode == 0, f"{words[0]}: {result.stdout}{result.stderr}")


class Link:
    """A TCP relay that forwards nothing while it is stalled."""

    def __init__(self, server: "Server") -> None:
        self.listener = socket.create_server((server.address, 0))
        self.port = self.listener.getsockname()[1]
        self.flowing = threading.Event()
        self.flowing.set()
        threading.Thread(target=self.accept, args=(server,), daemon=True).start()

    def accept(self, server: "Server") -> None:
        while True:
            client = self.listener.accept()[0]
            try:
                upstream = socket.create_connection((server.address, server.port))
            except OSError:
                client.close()
                continue
            for ends in ((client, upstream), (upstream, client)):
                threading.Thread(target=self.forward, args=ends, daemon=True).start()

    def forward(self, source: socket.socket, sink: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while (chunk := source.recv(65536)) and self.flowing.wait():
                sink.sendall(chunk)
        self.flowing.wait()
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


class Server:
    """Its address is in postgresql.auto.conf, which pg_rewind overwrites, and its paths need quoting."""

    def __init__(self, world: "World", name: str, host: int, home: Optional[pathlib.Path] = None) -> None:
        self.world, self.name = world, name
        self.address: str = world.lab.address(host)
        self.port: int = world.port
        self.data = (home or world.home) / f"{name}'s & data"
        self.file = world.home / f"{name}'s settings.conf"
        self.files = PostgresServer(self.data, self.address, self.port, settings_file=self.file)
        self.conninfo = f"host={self.address} port={self.port} user=replicator dbname=postgres options='-c work_mem=1MB'"

    def create(self, upstream: Optional["Server"] = None, **settings: str) -> "Server":
        run("cp", "-a", self.world.home / "template", self.data)
        self.files.configure(HBA, SETTINGS)
        settings.update(listen_addresses=self.address, port=str(self.port), unix_socket_directories=f"@{self.address}")
        if upstream:
            self.link = Link(upstream)
            settings["primary_conninfo"] = f"host={upstream.address} port={self.link.port} user=replicator application_name={self.name}"
            self.files.make_standby()
        (self.data / "postgresql.auto.conf").write_text("".join(f"{key} = '{value}'\n" for key, value in settings.items()))
        self.boot()
        if upstream:
            wait_until(f"{self.name} streams", lambda: self.streams_from(upstream), 20)
        return self

    def boot(self) -> None:
        (self.world.lab.directory / f"off-{self.name}").unlink(missing_ok=True)
        run(f"{BIN}/pg_ctl", "start", "-W", "-D", self.data, "-l", self.data / "startup.log", "-o", f"-c config_file={shlex.quote(str(self.file))}")
        wait_until(f"{self.name} accepts connections", lambda: self.value("SELECT 1"), 20)

    def processes(self) -> list[int]:
        found = []
        for path in glob.glob("/proc/[0-9]*/cwd"):
            with contextlib.suppress(OSError):
                if os.readlink(path) == str(self.data):
                    found.append(int(path.split("/")[2]))
        return found

    def postmaster(self) -> int:
        return int((self.data / "postmaster.pid").read_text().split()[0])

    def crash(self) -> None:
        """An immediate shutdown, which leaves the same files as a crash but no shared memory."""
        for pid in self.processes():
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGQUIT)
                os.kill(pid, signal.SIGCONT)
        wait_until(f"{self.name} has ended", lambda: not self.processes(), 20)

    def power_off(self) -> None:
        (self.world.lab.directory / f"off-{self.name}").touch()
        self.crash()

    def connect(self) -> Session:
        return PostgresqlSession(self.address, self.port, USER.pw_name, timeout=30)

    def sql(self, *statements: str) -> list[str]:
        session = self.connect()
        with contextlib.closing(session):
            return [str(row[0]) for row in [session.query(statement) for statement in statements][-1]]

    def value(self, statement: str) -> Optional[str]:
        with contextlib.suppress(OSError, Refused, IndexError):
            return self.sql(statement)[0]
        return None

    def set(self, name: str, value: str) -> None:
        self.sql(f"ALTER SYSTEM SET {name} = '{value}'", "SELECT pg_reload_conf()")
        self.shows(name, value)

    def shows(self, name: str, value: str) -> None:
        wait_until(f"{name} of {self.name} is '{value}'", lambda: self.value(f"SHOW {name}") == value, 5)

    def is_primary(self) -> bool:
        return self.value("SELECT pg_is_in_recovery()") == "False"

    def streams_from(self, upstream: "Server") -> bool:
        return upstream.value(streaming_to(self.name)) == "1"

    def rows(self) -> Rows:
        return {int(row) for row in self.sql("SELECT id FROM rows")}

    def replicates(self, primary: "Server") -> None:
        row = next(Writer.numbers)
        primary.sql(f"INSERT INTO rows VALUES ({row})")
        wait_until(f"{self.name} has the rows of {primary.name}, and no others", lambda: self.rows() == primary.rows(), 10)


class Writer:
    """Inserts numbered rows over one connection until it fails or is stopped."""

    numbers = itertools.count(1)

    def __init__(self, server: Server) -> None:
        self.acknowledged: Rows = set()
        self.stopping = False
        self.thread = threading.Thread(target=self.write, args=(server.connect(),), daemon=True)
        self.thread.start()
        self.more()

    def write(self, connection: Session) -> None:
        with contextlib.suppress(OSError, Refused):
            while not self.stopping:
                row = next(self.numbers)
                connection.query(f"INSERT INTO rows VALUES ({row})")
                self.acknowledged.add(row)
                time.sleep(0.02)

    def more(self) -> None:
        before = len(self.acknowledged)
        wait_until("writes are acknowledged", lambda: len(self.acknowledged) > before + 2, 10)

    def lost_in(self, server: Server) -> Rows:
        self.stopping = True
        self.thread.join(30)
        return self.acknowledged - server.rows()


class World:
    def __init__(self, lab: Lab) -> None:
        if not BIN:
            raise Skip("needs PostgreSQL")
        self.lab, self.home = lab, lab.directory / "home"
        self.home.mkdir()
        os.chown(self.home, USER.pw_uid, -1)
        self.port: int = lab.free_port(*(lab.address(host) for host in (1, 2, 3)))
        self.east, self.west, self.north = self.servers = [Server(self, name, n + 1) for n, name in enumerate(("east", "west", "north"))]
        template = self.home / "template"
        initialize(template, SCHEMA, "-A", "trust", "--wal-segsize=1")
        self.remote = lab.directory / "ssh"
        self.remote.write_text(REMOTE.format(directory=lab.directory, as_user=" ".join(AS_USER)))
        self.remote.chmod(0o755)
        self.cut = lab.directory / "cut"
        self.windows = False
        lab.at_close.append(self.remove_shared_memory)

    def remove_shared_memory(self) -> None:
        for file in self.home.glob("*/postmaster.pid"):
            for line in file.read_text().splitlines()[6:7]:
                subprocess.run(["ipcrm", "-m", line.split()[1]], capture_output=True)

    def clear(self, *sites: Server) -> None:
        """Removes all servers, and lists these in sites.conf."""
        for server in self.servers:
            server.crash()
        self.remove_shared_memory()
        for path in [*self.home.glob("*data*"), *self.lab.directory.glob("off-*")]:
            shutil.rmtree(path) if path.is_dir() else path.unlink()
        self.cut.unlink(missing_ok=True)
        self.configuration = f"remote=({self.remote})\nbin={BIN}\ncut_off() {{ echo \"$1\" >{self.cut}; }}\n"
        for site in sites:
            for key, value in {"host": site.name, "data": site.data, "settings": site.file, "conninfo": site.conninfo}.items():
                self.configuration += f"{key}[{site.name}]={shlex.quote(str(value))}\n"

    def pair(self, **west_settings: str) -> tuple[Server, Server]:
        self.clear(self.east, self.west)
        return self.east.create(), self.west.create(self.east, **west_settings)

    def begin(self, step: str, old: Server, new: Server, conf: str = "", **variables: Any) -> "subprocess.Popen[str]":
        """Starts a hook. `conf` is appended to sites.conf, and NO_LOSS=1 stands for FAIRWAY_NO_LOSS=1."""
        file = self.lab.directory / "sites.conf"
        text = self.configuration + conf + "\n"
        file.write_bytes(as_notepad_saves(text) if self.windows else text.encode())
        (self.lab.directory / "calls").write_text("")
        variables = {"POSTGRESQL": file, "FROM": old.name, "TO": new.name, "SECONDS_LEFT": 120, **variables}
        environment = {"PATH": os.environ["PATH"], **{f"FAIRWAY_{key}": str(value) for key, value in variables.items()}}
        return subprocess.Popen([SCRIPTS / f"{step}.sh"], env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, text=True, start_new_session=True)

    def hook(self, step: str, old: Server, new: Server, status: int = 0, last: str = "", conf: str = "", **variables: Any) -> str:
        """Runs a hook, and checks its exit status and a part of its last line."""
        process = self.begin(step, old, new, conf, **variables)
        output = process.communicate(timeout=150)[0]
        equal(process.returncode, status, f"{step} {old.name} {new.name}:\n{output}\nexit status")
        check(last in output.strip().rpartition("\n")[2], f"{step}: the last line lacks '{last}':\n{output}")
        return output

    def switch_over(self, old: Server, new: Server) -> str:
        """Runs the hooks of a switchover from the fence on, and returns their output."""
        return "".join(self.hook(step, old, new, NO_LOSS=1) for step in ("fence", "promote", "rejoin"))

    def calls(self) -> list[str]:
        return (self.lab.directory / "calls").read_text().split()

    def wrap(self, program: str, script: str) -> str:
        """A line for sites.conf with which `script` runs in place of one of PostgreSQL's programs. $real is that program."""
        directory = self.lab.directory / "bin"
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir()
        for path in pathlib.Path(BIN).iterdir():
            if path.name != program:
                (directory / path.name).symlink_to(path)
        (directory / program).write_text(f"#!/bin/bash\nreal={BIN}/{program}\n{script}\n")
        (directory / program).chmod(0o755)
        return f"bin={directory}"
