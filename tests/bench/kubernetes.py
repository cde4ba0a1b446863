#!/usr/bin/env python3
"""What following a large Kubernetes cluster costs: 5,000 services, of which 100 change each second.

    tests/bench/kubernetes.py [--build DIR] [--services 5000] [--changes 100] [--seconds 30]

DIR is a release build. The cluster is the tests' mock, in a process of its own, with objects as large as real ones. CPU is that of
the thread that watches, and of the whole process beside one that follows a cluster with a single service; memory is what the
process has more than that one.
"""

from __future__ import annotations

import argparse
import os
import pathlib
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests"))
from lab import Fairwayd, Lab, Process, wait_until  # noqa: E402
from lab.kubernetes_mock import Faulty  # noqa: E402

CONFIG = """dns: {listen: ["$dns"], threads: 1}
http: {listen: "$http"}
control: {socket: $socket}
state: {directory: $state}
zones: {gtm.test: {nameservers: {ns1: [$dns_address]}}}
datacenters: {east: {}}
kubernetes: {east: $cluster}
services: {www.gtm.test: {policy: weighted, unchecked: true, endpoints: {east: {kubernetes: service/shop/service-0}}}}
"""
# What a service of a real cluster has beside its status: its wishes, and who wrote which field.
MORE = {"uid": "0" * 36, "creationTimestamp": "2026-01-01T00:00:00Z", "labels": {f"app.kubernetes.io/label-{n}": "x" * 20 for n in range(6)},
        "annotations": {"kubectl.kubernetes.io/last-applied-configuration": "x" * 500},
        "managedFields": [{"manager": f"manager-{n}", "operation": "Update", "fieldsV1": {f"f:field-{k}": {"f:part": {}} for k in range(25)}}
                          for n in range(2)]}


def serve(home: str, address: str, port: int, services: int, changes: int) -> None:
    """The cluster's process."""
    cluster = Faulty(address, port, pathlib.Path(home))

    def change(number: int) -> None:
        cluster.has("services", f"shop/service-{number}", f"192.0.2.{cluster.version % 250}", more=MORE)
        if len(cluster.events) > 10 * changes + 100:
            with cluster.changed:  # a history as short as a real one; who is behind begins anew
                cluster.events[:-changes - 100] = [(0, "", "", {})] * (len(cluster.events) - changes - 100)
    for number in range(services):
        change(number)
    print("ready", flush=True)
    begun = time.monotonic()
    for n in range(10**9):
        change(n % services)
        time.sleep(max(0, begun + n / changes - time.monotonic()) if changes else 1)


def cpu(directory: pathlib.Path) -> float:
    """Seconds, of a process or a thread."""
    fields = (directory / "stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def memory(pid: int, what: str) -> float:
    """Megabytes."""
    text = pathlib.Path(f"/proc/{pid}/status").read_text()
    return int(text.partition(what + ":")[2].split()[0]) / 1024


def measured(lab: Lab, name: str, host: int, services: int, changes: int, seconds: float) -> tuple[float, float, float]:
    """Percent of a core of the thread and of the process, and its memory."""
    address = lab.address(host)
    port = lab.free_port(address)
    home = lab.directory / name
    server = Process(lab, f"cluster-{name}", [sys.executable, "-B", __file__, "--serve", home, address, port, services, changes])
    wait_until("the cluster is there", lambda: "ready" in server.log.read_text(), 60)
    yaml = f'{{server: "https://{address}:{port}", ca: {home}/ca.pem, token_file: {home}/token}}'
    fairway = Fairwayd(lab, CONFIG, name=f"fairwayd-{name}", cluster=yaml).start()
    wait_until("all services are known", lambda: fairway.metric("fairway_kubernetes_objects", datacenter="east") == services, 60)
    process = pathlib.Path(f"/proc/{fairway.process.pid}")
    thread = next(t for t in (process / "task").iterdir() if (t / "comm").read_text().strip() == "http-client")
    time.sleep(2)
    before, begun = (cpu(thread), cpu(process)), time.monotonic()
    time.sleep(seconds)
    took = time.monotonic() - begun
    of_thread, of_process = (100 * (after - b) / took for after, b in zip((cpu(thread), cpu(process)), before))
    most = memory(fairway.process.pid, "RssAnon")
    fairway.stop()
    server.stop()
    return of_thread, of_process, most


def main() -> None:
    options = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    options.add_argument("--build", default=ROOT / "build")
    options.add_argument("--services", type=int, default=5000)
    options.add_argument("--changes", type=int, default=100)
    options.add_argument("--seconds", type=float, default=30)
    said = options.parse_args()
    os.environ["FAIRWAY_BUILD"] = str(said.build)
    with Lab() as lab:
        _, idle, small = measured(lab, "one", 40, 1, 0, said.seconds)
        thread, process, large = measured(lab, "many", 41, said.services, said.changes, said.seconds)
    print(f"{said.services} services, {said.changes} changes a second: the thread takes {thread:.1f} % of a core, the process "
          f"{process - idle:.1f} % and {large - small:.0f} MB more than with one service")


if sys.argv[1:2] == ["--serve"]:
    serve(sys.argv[2], sys.argv[3], *map(int, sys.argv[4:7]))
else:
    main()
