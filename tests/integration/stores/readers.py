#!/usr/bin/env python3
"""The name for readers that the manual prints, through a failover of real servers (L7).

    readers.py postgresql|mysql
"""

import sys
import time

import yaml

from world import HEAD, Fairwayd, Lab, equal, story, tell, wait_until
from lab.manual import Page
from lab.mariadb import PASSWORD, MariaDB
from lab.postgres import Postgres

READS = "reads.gtm.example.com"
PROBES_OF_THE_STANDBY = 5  # seconds in which it would become unhealthy
PRODUCT = sys.argv.pop(1)


class PostgresPair:
    def __init__(self, lab: Lab, addresses: list[str], port: int) -> None:
        self.east, self.west = (Postgres(lab, site, address, port) for site, address in zip(("east", "west"), addresses))
        self.east.start_primary()
        self.west.start_standby(self.east)

    def pause(self) -> None:
        self.west.sql("SELECT pg_wal_replay_pause()")
        self.east.insert(1, acknowledged=False)

    def resume(self) -> None:
        self.west.sql("SELECT pg_wal_replay_resume()")

    def promote(self) -> None:
        self.west.promote()

    def rejoin(self) -> None:
        self.east.rejoin(self.west)


class MariaDBPair:
    def __init__(self, lab: Lab, addresses: list[str], port: int) -> None:
        self.east, self.west = (MariaDB(lab, site, addresses[n], port, n + 1) for n, site in enumerate(("east", "west")))
        self.east.start()
        self.west.start().follow(self.east)

    def pause(self) -> None:
        self.west.sql("STOP SLAVE SQL_THREAD")
        self.east.sql("INSERT INTO shop.rows VALUES (1)")

    def resume(self) -> None:
        self.west.sql("START SLAVE SQL_THREAD")

    def promote(self) -> None:
        self.west.sql("STOP SLAVE; RESET SLAVE ALL; SET GLOBAL read_only = 0")

    def rejoin(self) -> None:
        self.east.start(read_only=1)
        self.east.sql("SET GLOBAL gtid_slave_pos = @@gtid_binlog_pos")
        self.east.follow(self.west)


def printed_service(addresses: list[str], port: int) -> str:
    """The example of the manual, with the addresses and the port of the lab, and a shorter hold-down."""
    file = yaml.safe_load("\n".join(Page(f"{PRODUCT}.md", "yaml").commands("A name for readers")))
    file["checks"]["standby"] |= {"port": port, "hold_down": "1s", "rise": 2}
    for endpoint, address in zip(file["services"][READS]["endpoints"].values(), addresses):
        endpoint["addresses"] = [address]
    return str(yaml.safe_dump(file))


class World:
    def __init__(self, lab: Lab) -> None:
        addresses = [lab.address(1), lab.address(2)]
        port = lab.free_port(*addresses)
        self.pair = {"postgresql": PostgresPair, "mysql": MariaDBPair}[PRODUCT](lab, addresses, port)
        self.east, self.west = addresses
        self.fairway = Fairwayd(lab, HEAD + printed_service(addresses, port))
        (self.fairway.home / "db.password").write_text(PASSWORD + "\n")
        self.fairway.start()

    def has_no_warning(self) -> None:
        def warnings() -> list[str]:
            return [alarm["id"] for alarm in self.fairway.status()["alarms"] if alarm["severity"] != "info"]
        wait_until(f"the alarms end: {warnings()}", lambda: not warnings(), 20)


@story("the standby serves the readers, and the primary raises nothing", stop=True)
def _(world: World) -> None:
    wait_until("the standby is answered", lambda: world.fairway.addresses(READS) == [world.west], 30)
    world.has_no_warning()


@story("the primary serves them while the standby applies nothing", stop=True)
def _(world: World) -> None:
    with world.fairway.watch(READS) as watch:
        world.pair.pause()
        watch.until(world.east, 30)
        world.pair.resume()
        watch.until(world.west, 30)
        equal(watch.answers(), [world.west, world.east], "answers")


@story("they stay with the promoted standby, and move when the old primary has rejoined")
def _(world: World) -> None:
    with world.fairway.watch(READS) as watch:
        world.pair.east.kill()
        wait_until("east is unhealthy", lambda: world.fairway.endpoint(READS, "east")["stateful"] == "unready", 20)
        time.sleep(PROBES_OF_THE_STANDBY)
        equal(world.fairway.endpoint(READS, "west")["stateful"], "ready", "the standby without its primary")
        world.pair.promote()
        wait_until("west is the primary", lambda: world.fairway.endpoint(READS, "west")["role"] == "primary", 20)
        equal(watch.answers(), [world.west], "answers")
        world.pair.rejoin()
        watch.until(world.east, 30)
        equal(watch.answers(), [world.west, world.east], "answers")
    world.has_no_warning()


tell(World)
