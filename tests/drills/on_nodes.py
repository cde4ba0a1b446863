"""Three name servers that decide together, with an etcd of three members."""

import json
import random
import shutil
import time

from nodes import ALL, FIRST, NODES, SITES, WEB, Nodes, unchanged
from places import wait_until
from lab.network import RESET
from report import Row, check

SILENT, REFUSED = 9.0, 2.8  # s, as promised for one name server


def played(drill):
    """Gives the drill a world, and ends it."""
    def play():
        world = Nodes(getattr(drill, "etcd_options", ()))
        row = Row(drill.__doc__.split(":")[0], drill.__doc__)
        try:
            time.sleep(2)
            row.begin()
            drill(world, row)
            world.hooks.check_one_at_a_time()
            return row
        except Exception:
            for node in world.nodes.values():
                print(f"--- {node.name}\n{node.process.tail(40)}")
            print("--- hooks", *world.hooks.lines(), sep="\n")
            raise
        finally:
            world.close()
    play.__doc__, play.__name__ = drill.__doc__, drill.__name__
    return play


def leaves(world, row, site, bound):
    """All name servers that live have left it, and within a second of each other."""
    left = {}

    def all_have():
        for name, node in world.living().items():
            if name not in left and site not in world.answered(node, ALL):
                left[name] = time.monotonic()
        return len(left) == len(world.living())
    wait_until(f"{site} is left", all_have, bound + 5, every=0.02)
    row.left = max(left.values()) - row.fault
    apart = max(left.values()) - min(left.values())
    row.note(f"the other nodes removed it within {apart:.1f} s of each other")


@played
def n_site(world, row):
    """Datacenter lost with its name server: the etcd loses a member, too, and the hooks run on one of the others"""
    world.lose("east")
    leaves(world, row, "east", SILENT)
    world.until(FIRST, {"west"}, 30)
    wait_until("the hooks have run", world.hooks.is_quiet, 20)
    check(len(world.hooks.runs()) == 2, f"hooks: {world.hooks.runs()}")
    back = time.monotonic()
    world.lose_and_return("east")
    world.until(ALL, set(SITES), 60)
    row.back = time.monotonic() - back


@played
def n_link(world, row):
    """Partition between two datacenters: for a minute east and west do not reach each other, and no answer changes"""
    watches = [node.watch(ALL, FIRST, every=0.05) for node in world.nodes.values()]
    east, west = (["east", "ns1"], ["west", "ns2"])
    for place in east:
        world.country.place(place).cut(*(world.country.place(other) for other in west))
    time.sleep(60)
    for node in world.nodes.values():
        check(world.answered(node, ALL) == set(SITES), f"answered: {world.answered(node, ALL)}")
    for place in east:
        world.country.place(place).heal()
    unchanged([watch.end() for watch in watches])
    check(all(watch.answers(FIRST) == ["10.77.0.21"] for watch in watches), "the first datacenter stays")
    check(not world.hooks.runs(), "no hook has run")
    row.left = 0.0


@played
def n_cut(world, row):
    """Name server isolated: ns1 reaches nobody but clients, holds its answers and says so"""
    watch = world.nodes["ns1"].watch(ALL, FIRST, every=0.05)
    others = [place for name, place in world.country.places.items() if name != "ns1"]
    world.country.place("ns1").cut(*others)
    wait_until("it says so", lambda: world.alarm("ns1", "cut_off"), 30, every=0.1)
    row.note(f"the node reported it after {time.monotonic() - row.fault:.1f} s")
    time.sleep(20)
    check(world.answered(world.nodes["ns1"], ALL) == set(SITES), "it holds its answers")
    healed = time.monotonic()
    world.country.place("ns1").heal()
    wait_until("it is heard again", lambda: not world.alarm("ns1", "cut_off") and not world.alarm("ns2", "node_lost"), 30, every=0.05)
    row.back = time.monotonic() - healed
    unchanged([watch.end()])
    check(not world.hooks.runs(), "no hook has run")
    row.left = 0.0


@played
def n_etcd(world, row):
    """etcd lost: all its members stop, a datacenter dies, and an operator drains another one"""
    for member in world.etcd.members:
        member.process.kill()
    wait_until("it is told", lambda: world.alarm("ns2", "shared_records"), 30, every=0.1)
    row.begin()
    world.lose("east")
    leaves(world, row, "east", SILENT)
    world.nodes["ns2"].ctl("drain", "--datacenter", "eu", "--reason", "drill")
    world.until(ALL, {"west"}, 5)
    alarm = wait_until("a person is asked", lambda: world.alarm("ns2", "approval"), 30, every=0.1)
    check("--without-cluster" in alarm, alarm)
    check(not world.hooks.runs(), "no hook has run")
    waiting = next(s["switch"]["id"] for s in world.nodes["ns3"].status()["services"] if s["switch"])
    world.nodes["ns3"].ctl("approve", waiting, "--without-cluster", "--yes")
    world.until(FIRST, {"west"}, 20)
    wait_until("the hooks have run", world.hooks.is_quiet, 20)


@played
def n_refused(world, row):
    """Refused by one datacenter: its firewall lets one name server alone not in, and nothing moves"""
    watches = [node.watch(ALL, FIRST, every=0.05) for node in world.nodes.values()]
    world.country.place("ns2").cut(world.country.place("east"), action=RESET, ports=[WEB])
    alarm = wait_until("it is told who does not see what", lambda: world.alarm("ns1", "seen_differently"), 30, every=0.1)
    check("ns2" in alarm, alarm)
    row.note(f"the alarm was raised after {time.monotonic() - row.fault:.1f} s")
    time.sleep(10)
    unchanged([watch.end() for watch in watches])
    check(all(watch.answers(FIRST) == ["10.77.0.21"] for watch in watches), "the first datacenter stays")
    row.left = 0.0


@played
def n_hooks(world, row):
    """Name server lost during a hook: 20 failovers, each with a name server that dies or restarts while a hook runs"""
    chance = random.Random(7)
    longest = 0.0
    for _ in range(20):
        active = next(iter(world.answered(next(iter(world.living().values())), FIRST)))
        before, begun = len(world.hooks.runs()), time.monotonic()
        world.web[active].kill()
        wait_until("a hook runs", lambda: len(world.hooks.runs()) > before, 60)
        time.sleep(chance.uniform(0, 1.9))
        victim = chance.choice(list(NODES))
        world.nodes[victim].kill()
        if chance.random() < 0.5:
            world.start(victim)
        wait_until("another datacenter is answered", lambda: all(
            active not in world.answered(node, FIRST) for node in world.living().values()), 60, every=0.1)
        wait_until("the hooks have run", world.hooks.is_quiet, 60)
        longest = max(longest, time.monotonic() - begun)
        world.hooks.check_one_at_a_time()
        if not world.nodes[victim].process.alive():
            world.start(victim)
        with world.country.place(active):
            world.web[active].start()
        world.until(FIRST, world.answered(world.nodes[victim], FIRST), 20)
    row.note(f"the longest took {longest:.1f} s, hooks of 2 s included")


@played
def n_restored(world, row):
    """etcd restored: its backup is older than a failover and a drain, and no answer changes"""
    def stop():
        for member in world.etcd.members:
            member.process.stop()

    def start():
        for site, member in zip(SITES, world.etcd.members):
            with world.country.place(site):
                member.start()
        wait_until("etcd has a leader", world.etcd.leader, 30)

    time.sleep(3)
    stop()
    for member in world.etcd.members:
        shutil.copytree(member.home, f"{member.home}.backup")
    start()
    world.nodes["ns1"].ctl("drain", "--datacenter", "eu", "--reason", "drill")
    world.nodes["ns1"].ctl("failover", FIRST, "--to", "west")
    wait_until("the hooks have run", world.hooks.is_quiet, 20)
    time.sleep(3)
    stop()
    for member in world.etcd.members:
        shutil.rmtree(member.home)
        shutil.copytree(f"{member.home}.backup", member.home)
    watches = [node.watch(ALL, FIRST, every=0.05) for node in world.nodes.values()]
    row.begin()
    start()

    def stored(prefix):
        return world.etcd.leader() and world.etcd.leader().under(f"/fairway/drill/1/record/{prefix}")
    wait_until("the drain is back", lambda: stored("override/"), 30, every=0.2)
    wait_until("the place is back", lambda: any('"west"' in value for value in stored("latch/").values()), 30, every=0.2)
    row.back = time.monotonic() - row.fault
    unchanged([watch.end() for watch in watches])
    check(all(watch.answers(FIRST) == ["10.77.0.22"] for watch in watches), "the place does not change")
    check(all("10.77.0.23" not in watch.answers(ALL) for watch in watches), "the drain holds")
    row.left = 0.0


def _full(world, row):
    """etcd full: it refuses writes, a datacenter dies, and answers go on"""
    world.etcd.fill()
    row.begin()
    world.web["east"].kill()
    leaves(world, row, "east", REFUSED)
    wait_until("a person is asked", lambda: any(world.alarm(node, "approval") for node in world.living()), 30, every=0.1)
    check(not world.hooks.runs(), "no hook has run")


_full.etcd_options = ["--quota-backend-bytes", "2000000"]
_full.__name__ = "n_full"
n_full = played(_full)


@played
def n_upgrade(world, row):
    """Rolling upgrade: each name server is replaced in turn, with a failover in the middle, and no query is lost"""
    loads = [world.load(name, 1_700) for name in world.nodes]
    watches = [node.watch(ALL, FIRST, every=0.1) for node in world.nodes.values()]
    begun = time.monotonic()
    world.nodes["ns1"].upgrade()
    world.web["east"].kill()
    row.begin()
    world.nodes["ns2"].upgrade()
    world.nodes["ns3"].upgrade()
    world.until(FIRST, {"west"}, 40)
    wait_until("the hooks have run", world.hooks.is_quiet, 30)
    world.wait_heard()
    unchanged([watch.end() for watch in watches])
    lasted = time.monotonic() - begun
    for load in loads:
        load.stop()
    results = [json.loads(load.log.read_text()) for load in loads]
    for result in results:
        check(result["lost"] == result["bad"] == result["unsent"] == 0, f"{result}")
    answered = sum(result["answered"] for result in results)
    row.note(f"{answered} queries were answered meanwhile, {answered / lasted:.0f} per second")
