#!/usr/bin/env python3
"""The mysql check against a Galera cluster of three: what a node that is left alone says of itself."""

from world import HEAD, Fairwayd, check, equal, story, tell, wait_until
from lab.mariadb import PASSWORD, galera
from lab.world import ROOT

CONFIG = HEAD + """
include: [$recipe]
checks:
  db: {type: mysql, port: $port, password_file: pw, interval: 500ms, retest: 100ms, rise: 2, hold_down: 0s}
services:
  shop.gtm.example.com:
    policy: weighted
    stateful: db
    endpoints: {east: {addresses: [$one, $two]}, west: {addresses: [$three]}}
  orders.gtm.example.com:
    policy: weighted
    consistency: strong
    stateful: galera
    endpoints: {east: {addresses: [$one, $two]}, west: {addresses: [$three]}}
"""
SHOP = "shop.gtm.example.com"
ORDERS = "orders.gtm.example.com"  # uses the shipped recipe


class World:
    def __init__(self, lab):
        self.one, self.two, self.three = self.nodes = galera(lab, ("one", "two", "three"), 10)
        recipe = lab.directory / "galera.yaml"
        self.fairway = Fairwayd(lab, CONFIG, recipe=recipe, port=self.one.port, **{n.name: n.address for n in self.nodes})
        (self.fairway.home / "pw").write_text(PASSWORD + "\n")
        settings = f"port: {self.one.port}, password_file: {self.fairway.home}/pw, rise: 2, hold_down: 0s"
        recipe.write_text((ROOT / "packaging/recipes/galera.yaml").read_text().replace("port: 3306", settings))
        self.fairway.start()

    def last(self, node):
        return next(m for m in self.fairway.status()["members"] if (m["check"], m["target"]) == ("db", where(node)))["last"]

    def sees(self, node, outcome, reason, text="", within=20):
        def matches():
            last = self.last(node)
            return last and (last["outcome"], last["reason"]) == (outcome, reason) and text in f"{last['detail']} {last['facts']}" and last
        return wait_until(f"{node.name} is seen {outcome} {reason} `{text}` (it is {self.last(node)})", matches, within)


def where(node):
    return f"{node.address}:{node.port}"


@story("every node of the cluster has quorum and takes writes", stop=True)
def _(world):
    facts = {world.sees(node, "pass", "ok", "quorum=yes")["facts"] for node in world.nodes}
    equal(len(facts), 1, "what they say of themselves")
    check("role=primary" in facts.pop(), "each is a primary")
    wait_until("both sites are fit", lambda: all(world.fairway.endpoint(SHOP, dc)["fit"] for dc in ("east", "west")), 10)


@story("a read-only member raises a warning, and the recipe takes it out of rotation")
def _(world: World) -> None:
    def warns() -> bool:
        return any(alarm["id"] == "read_only_member" for alarm in world.fairway.status()["alarms"])

    wait_until("west is in rotation", lambda: world.three.address in world.fairway.addresses(ORDERS), 15)
    world.three.sql("SET GLOBAL read_only = ON")
    try:
        wait_until("west is out of rotation", lambda: all(world.three.address not in world.fairway.addresses(ORDERS) for _ in range(40)), 20, every=0.5)
        check(world.fairway.endpoint(SHOP, "west")["fit"], "a check without `role` keeps west")
        wait_until("the warning is raised", warns, 30, every=0.5)
    finally:
        world.three.sql("SET GLOBAL read_only = OFF")
    wait_until("west is in rotation again", lambda: world.three.address in world.fairway.addresses(ORDERS), 30)
    wait_until("the warning is resolved", lambda: not warns(), 30, every=0.5)


@story("a node that is let refuse all queries stays Synced, and serves nobody")
def _(world):
    world.three.sql("SET GLOBAL wsrep_reject_queries = ALL")
    try:
        equal((world.three.status("wsrep_ready"), world.three.status("wsrep_local_state")), ("ON", "4"), "what Galera says of it")
        last = world.sees(world.three, "fail", "reported_down", "quorum=yes")
        check("wsrep_reject_queries is ALL" in last["detail"], last["detail"])
        wait_until("its site is out", lambda: not world.fairway.endpoint(SHOP, "west")["fit"], 15)
        for _ in range(20):
            check(world.three.address not in world.fairway.addresses(SHOP), "users are sent to the other site alone")
    finally:
        world.three.sql("SET GLOBAL wsrep_reject_queries = NONE")
    world.sees(world.three, "pass", "ok", "quorum=yes")


@story("one that leaves takes nothing with it")
def _(world):
    world.two.process.stop(within=30)
    world.sees(world.two, "fail", "refused")
    world.sees(world.one, "pass", "ok", "quorum=yes")
    world.sees(world.three, "pass", "ok", "quorum=yes")
    world.two.start_galera(world.nodes)
    world.sees(world.two, "pass", "ok", "quorum=yes", within=40)


@story("a node that is left alone still answers, and is not ready: it has no quorum")
def _(world):
    world.one.kill()
    world.two.kill()
    last = world.sees(world.three, "fail", "no_quorum", "quorum=no")
    check("non-Primary" in last["detail"] or "1047" in last["detail"], last["detail"])
    equal(world.three.try_sql("SHOW DATABASES").returncode, 0, "its process answers")
    refused = world.three.try_sql("SELECT * FROM shop.rows")
    check("1047" in refused.stderr, f"and refuses what clients want: {refused.stderr}")
    wait_until("its site is out", lambda: not world.fairway.endpoint(SHOP, "west")["fit"], 10)


tell(World)
