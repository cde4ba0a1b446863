#!/usr/bin/env python3
"""What the errors of the write test mean. An event trigger raises them in a real PostgreSQL."""

from world import HEAD, SHOP, Fairwayd, Lab, check, equal, story, tell, wait_until
from lab.postgres import Postgres

CONFIG = HEAD + """
checks:
  db: {type: postgres, port: $port, user: fairway, dbname: postgres, write_test: true, interval: 1s, timeout: 3s}
services:
  shop.gtm.example.com: {policy: {type: active_passive, follow: primary}, stateful: db, endpoints: {east: {addresses: [$east]}}}
"""


class World:
    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.database = Postgres(lab, "east", lab.address(1), lab.free_port(lab.address(1))).start_primary()
        self.define("NULL")
        self.database.sql("CREATE SEQUENCE tests; GRANT ALL ON tests TO fairway; "
                          "CREATE EVENT TRIGGER fault ON ddl_command_start WHEN TAG IN ('CREATE TABLE AS') EXECUTE FUNCTION fault()")
        self.daemons: list[Fairwayd] = []

    def define(self, statement: str) -> None:
        self.database.sql(f"CREATE OR REPLACE FUNCTION fault() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN {statement}; END $$")

    def start(self, statement: str) -> Fairwayd:
        """A new daemon tests at once."""
        if self.daemons:
            self.daemons[-1].stop()
        self.define(statement)
        self.daemons.append(Fairwayd(self.lab, CONFIG, name=f"fairwayd{len(self.daemons)}", port=self.database.port, east=self.database.address))
        return self.daemons[-1].start()


def await_alarm(fairway: Fairwayd, name: str) -> str:
    return str(wait_until(f"{name} is raised", lambda: [a["text"] for a in fairway.status()["alarms"] if a["id"] == name], 50, every=0.3)[0])


@story("an error that every writer would get raises cannot_commit")
def _(world: World) -> None:
    for state, message, meaning in (("54000", "database is not accepting commands to avoid wraparound data loss", "wraparound"),
                                    ("XX000", 'could not extend file "base/5/t3_1": Disk quota exceeded', "quota"),
                                    ("42501", 'could not create file "base/5/t3_1": Read-only file system', "file system is read-only"),
                                    ("58030", 'could not extend file "base/5/t3_1": Input/output error', "I/O error")):
        text = await_alarm(world.start(f"RAISE '{message}' USING ERRCODE = '{state}'"), "cannot_commit")
        check(meaning in text, text)


@story("another error, a lost connection or a timeout raises incomplete_check if it repeats, and blocks nothing")
def _(world: World) -> None:
    for statement in ("RAISE 'no DDL today'", "PERFORM pg_terminate_backend(pg_backend_pid())", "PERFORM pg_sleep(5)"):
        fairway = world.start(statement)
        await_alarm(fairway, "incomplete_check")
        equal((fairway.alarms(), fairway.addresses(SHOP)), (["incomplete_check"], [world.database.address]), "the alarms and the answer")
        status = fairway.ctl("status", SHOP)
        equal(status.count("(incomplete_check, "), 1, status)


@story("a single such error raises nothing, and neither do some slow seconds")
def _(world: World) -> None:
    for statement in ("IF nextval('tests') = 1 THEN RAISE insufficient_privilege; END IF", "PERFORM pg_sleep(5)"):
        fairway = world.start(statement)
        wait_until("the check has passed often", lambda f=fairway: f.status()["members"][0]["passes"] >= 5, 20, every=0.3)
        check("incomplete_check" not in fairway.log() and not fairway.alarms(), fairway.log())


tell(World)
