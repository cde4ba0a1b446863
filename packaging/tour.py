"""The tour: a disaster and its end, told by what a client, an operator and the database see. Every step is asserted."""

import collections
import subprocess
import time

from stage import DNS, SHOP, WWW, say
from lab import Failure, Timings, check, equal, wait_until, within_points

# What the configuration promises, for the table: 2 s interval, 250 ms re-tests, 30 s hold-down.
REFUSED = 2.8     # a refusal is believed, with the defaults
HOLD_DOWN = 30.0  # unbroken passing before a site is answered again
RETURN = HOLD_DOWN + 2 + 2  # an interval until the first pass, and one until the pass that ends the hold-down


def dig(name):
    out = subprocess.run(["dig", f"@{DNS[0]}", "-p", str(DNS[1]), name, "+short", "+time=2", "+tries=1"],
                         capture_output=True, text=True, timeout=10)
    return " ".join(sorted(out.stdout.split()))


def play(demo):
    timings, east, west = Timings(), demo.east, demo.west
    with demo.watch(SHOP, WWW) as watch:
        ask(demo)
        the_web_tier_of_west_fails_and_returns(demo, watch, timings)
        east_dies_whole(demo, watch, timings)
        east_rejoins(demo, watch, timings)
        operator_fails_back(demo, watch, timings)
        for name in (SHOP, WWW):
            strange = set(watch.answers(name)) - {east.address, west.address}
            check(not strange, f"{name} was answered {strange} on the way")
        say(f"{watch.count(SHOP) + watch.count(WWW)} responses during the tour; none was empty or an error.")
    status = demo.stop()
    equal(status, 0, "exit status of fairwayd after SIGTERM")
    print()
    timings.print()
    print()


def ask(demo):
    say("Querying: shop follows the primary, and www is weighted 70 to 30.")
    equal(dig(SHOP), demo.east.address, "dig shop")
    counts = collections.Counter(" ".join(demo.addresses(WWW)) for _ in range(3000))
    within_points(counts, {demo.east.address: 70, demo.west.address: 30}, 5, "www")
    say(f"  dig shop: {demo.east.address}; 3,000 queries for www: " + ", ".join(f"{a} {n / 30:.0f} %" for a, n in counts.most_common()))


def the_web_tier_of_west_fails_and_returns(demo, watch, timings):
    say("Killing the web server in west, then restarting it.")
    begin = time.monotonic()
    demo.west.web.kill()
    wait_until("west is out of rotation", lambda: not demo.endpoint(WWW, "west")["in_plan"], REFUSED)
    gone = time.monotonic()
    timings.add("web server killed: out of rotation", gone - begin, REFUSED)
    equal({" ".join(demo.addresses(WWW)) for _ in range(200)}, {demo.east.address}, "www without west")
    equal(dig(SHOP), demo.east.address, "dig shop meanwhile")
    begin = time.monotonic()
    demo.west.web.start()
    timings.add("web server restarted: back in rotation", watch.until(demo.west.address, HOLD_DOWN + 10, WWW, since=begin), RETURN)
    say("  West was taken out of rotation, and returned after the hold-down.")


def east_dies_whole(demo, watch, timings):
    east, west = demo.east, demo.west
    say("Simulating the loss of east: killing nginx and PostgreSQL.")
    east.database.insert(1)
    east.web.wait_until_asked(SHOP)  # so that the database is the first to be missed
    begin = time.monotonic()
    east.kill()
    wait_until("status says held: no primary", lambda: demo.service(SHOP)["state"] == "held: no primary", 15, every=0.01)
    timings.add("east lost: status reports no primary", time.monotonic() - begin)
    say("  Status reports that there is no primary.")
    moved = watch.until(west.address, 30, SHOP, since=begin)
    timings.add("east lost: shop served from west", moved)
    hooks_have_run(demo, "fence", "promote")
    equal(dig(SHOP), west.address, "dig shop")
    check(west.database.is_primary(), "the database of west is the primary")
    check(west.database.has(1), "the row acknowledged before the disaster is there after it")
    wait_until("east is out of rotation for www", lambda: not demo.endpoint(WWW, "east")["in_plan"], REFUSED)  # www has its own probe
    equal({" ".join(demo.addresses(WWW)) for _ in range(200)}, {west.address}, "www without east")
    say(f"  Fenced east and promoted west. shop failed over to {west.address} after {moved:.1f} s; the acknowledged row is there.")


def east_rejoins(demo, watch, timings):
    east, west = demo.east, demo.west
    say("Restarting east as a standby.")
    begin = time.monotonic()
    demo.bring_back()
    wait_until("east is seen as a standby", lambda: demo.endpoint(SHOP, "east")["role"] == "standby", 20)
    timings.add("east restarted: detected as a standby", time.monotonic() - begin)
    timings.add("east restarted: back in rotation for www", watch.until(east.address, HOLD_DOWN + 15, WWW, since=begin), RETURN)
    equal(dig(SHOP), west.address, "dig shop: coming back is a decision of its own")
    say(f"  shop is still served from {dig(SHOP)}, because failback is manual.")


def operator_fails_back(demo, watch, timings):
    east, west = demo.east, demo.west
    wait_until("east is fit to take over", lambda: demo.endpoint(SHOP, "east")["fit"], HOLD_DOWN)
    say("Failback: fairwayctl failback shop.gtm.example.com")
    west.database.insert(2)
    begin = time.monotonic()
    said = demo.ctl("failback", SHOP, timeout=90)
    timings.add("failback: the command returns", time.monotonic() - begin)
    timings.add("failback: shop served from east", watch.until(east.address, 30, SHOP, since=begin))
    say("  " + said.strip().splitlines()[-1])
    equal(dig(SHOP), east.address, "dig shop")
    check(east.database.is_primary(), "the database of east is the primary")
    check(east.database.has(2), "the row acknowledged before the switchover is there after it")
    wait_until("the database of west is fenced", lambda: not west.database.process.alive(), 10)
    begin = time.monotonic()
    demo.bring_back()
    wait_until("west is seen as a standby", lambda: demo.endpoint(SHOP, "west")["role"] == "standby", 20)
    timings.add("west restarted: detected as a standby", time.monotonic() - begin)
    east.database.insert(3)
    check(west.database.has(3), "west replicates again")


def hooks_have_run(demo, *steps):
    log = demo.log()
    for step in steps:
        if f"The {step} hook ended" not in log:
            raise Failure(f"fairwayd's log does not say that the {step} hook ended")
