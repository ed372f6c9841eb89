"""What the matrix does not show: sessions that do nothing, bytes that reach the disk; and of clusters what a read costs by how new
it must be and by whom it is asked for, what observers change, and how fast a server is filled that comes back without its disk."""

import math
import os
import pathlib
import shutil
import time
import typing

import probe

IDLE_SESSIONS = 10_000
ROOT = "/quorate-bench"
SECTOR_BYTES = 512
VALUE_BYTES = 100
READ_LEVELS = ["session", "lease", "linearizable"]
OBSERVERS = [0, 1, 2, 4]
FIRST_BYTES = 1_000_000  # Of a tree; heartbeats take minutes for as many.


class Cell(typing.NamedTuple):
    """Each with its unit."""

    rate: tuple
    latency: tuple  # The median.
    cpu: tuple  # Of the servers, for an operation.


def load(tool, system, options, mix, connections, depth, **where):
    """One cell, on keys that warm_up() has made."""
    outcome = tool.run(
        system,
        *("--mix", mix, "--connections", connections, "--depth", depth, "--existing-keys"),
        *("--seconds", options.seconds, "--warmup", options.warmup / 10),
        **where,
    )["load"]
    return Cell(
        rate=(outcome["operations_per_second"], "ops/s"),
        latency=(outcome["all"]["p50_us"], "us"),
        cpu=(outcome["server"]["cpu_us_per_operation"], "us"),
    )


def warm_up(tool, system, options):
    tool.warm_until_steady(system, options.warmup, ("--mix", "get,set", "--connections", 16, "--depth", 16))


def start_warm(tool, system, options):
    system.start()
    warm_up(tool, system, options)


def written_bytes(system):
    """By whoever writes to the device below the system's folder; not a number if that cannot be told. (What the kernel counts for a
    process is whole folios, which are up to 500 times as much.)"""
    device = os.stat(system.folder).st_dev
    for line in pathlib.Path("/proc/diskstats").read_text().splitlines():
        fields = line.split()
        if (int(fields[0]), int(fields[1])) == (os.major(device), os.minor(device)):
            return int(fields[9]) * SECTOR_BYTES
    return math.nan


def loopback_bytes():
    lines = pathlib.Path("/proc/net/dev").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.split()[0] == "lo:")


def run_idle(tool, system, options):
    """Memory that they grow by, and processor time that they cost, with their pings."""
    start_warm(tool, system, options)
    system.settle_memory()
    outcome = tool.run(system, "--idle-sessions", IDLE_SESSIONS, "--seconds", 2 * options.seconds)["idle"]
    return {
        "10,000 idle sessions: memory": (outcome["resident_bytes_grown"] / 1e6, "MB"),
        "10,000 idle sessions: CPU": (outcome["server_cpu_percent"], "%"),
    }


def run_disk(tool, system, options):
    start_warm(tool, system, options)
    time.sleep(5)  # Until what a start makes for later (segments, snapshots) is there.
    before = written_bytes(system)
    load_all = ("--mix", "set", "--connections", 16, "--depth", 16, "--existing-keys", "--warmup", 0)  # Every write counts.
    sets = tool.run(system, *load_all, "--seconds", options.seconds)["load"]["operations"]
    return {"bytes that reach the disks for a set 16x16": ((written_bytes(system) - before) / sets, "B")}


def run_reads(tool, system, options):
    """READ-08: Quorate at each of its levels; ZooKeeper has one, which is measured beside each."""
    outcome = {}
    for level in READ_LEVELS:
        system.stop()
        if system.name == "Quorate":
            system.settings = {"readLevel": level, "leaseReads": str(level == "lease").lower()}
        start_warm(tool, system, options)
        leader, others = system.leader_and_others()
        for place, servers in {"the leader": [leader], "a follower": others[:1]}.items():
            outcome[f"{level} get 1x1 at {place}, p50"] = load(tool, system, options, "get", 1, 1, on=servers).latency
            outcome[f"{level} get 16x16 at {place}"] = load(tool, system, options, "get", 16, 16, on=servers).rate
    outcome["linearizable get 16x16 against a plain one"] = load(tool, system, options, "get", 16, 16).rate
    return outcome


def run_spread(tool, system, options):
    """SCALE-02: where all servers share two processors, more of them cannot serve more. What the leader has to do for an operation says what
    they would on machines of their own."""
    start_warm(tool, system, options)
    leader, _ = system.leader_and_others()
    outcome = {}
    for place, servers in {"all servers": system.servers, "the leader": [leader]}.items():
        cell = load(tool, system, options, "get=95,set=5", 16, 16, on=servers, watched=[leader])
        outcome[f"get 95 %, set 5 %, 16x16 at {place}"] = cell.rate
        outcome[f"the leader's CPU for each, at {place}"] = cell.cpu
    return outcome


def run_observers(tool, system, options):
    """ZK-16: writes at the leader and reads everywhere, as ever more observers join."""
    system.start()
    outcome = {}
    for count in OBSERVERS:
        while len(system.servers) < options.servers + count:
            system.add_observer()
        warm_up(tool, system, options)
        leader, _ = system.leader_and_others()
        outcome[f"set 1x1 beside {count} observers, p50"] = load(tool, system, options, "set", 1, 1, on=[leader]).latency
        outcome[f"set 16x16 beside {count} observers"] = load(tool, system, options, "set", 16, 16, on=[leader]).rate
        outcome[f"server CPU a get, with {count} observers"] = load(tool, system, options, "get", 16 * len(system.servers), 16).cpu
    return outcome


def run_catch_up(tool, system, options):
    """A follower's disk is replaced by an empty one: until it gives the right answer again, from its start on, and from the first
    megabyte on. Quorate sends none before it is sure that nobody has the old disk (R-118)."""
    system.start()
    tool.run(system, "--prepare", options.znodes, "--value-bytes", VALUE_BYTES)
    _, (follower, *_) = system.leader_and_others()
    follower.stop(how=9)
    data = follower.folder / "data"
    shutil.rmtree(data)
    data.mkdir()
    (data / "myid").write_text(f"{follower.number}\n")
    sent_before = loopback_bytes()
    started = time.monotonic()
    system.launch(follower)
    system.wait_until(lambda: loopback_bytes() > sent_before + FIRST_BYTES, "begin to fill its wiped server")
    begun = time.monotonic()
    system.wait_until(lambda: probe.has_key(follower.port, ROOT, options.znodes - 1, VALUE_BYTES), "fill its wiped server")
    ended = time.monotonic()
    rate = options.znodes / (ended - begun)
    return {
        "a wiped server is there again": (ended - started, "s"),
        "znodes that it is sent": (rate, "/s"),
        "data in them": (rate * VALUE_BYTES / 1e6, "MB/s"),
    }


# Each begins with fresh servers in every round, and returns what it measured: a value and its unit. More is better of what is
# counted by the second, less of all else.
PARTS = {
    "idle": run_idle,
    "disk": run_disk,
    "reads": run_reads,
    "spread": run_spread,
    "observers": run_observers,
    "catch-up": run_catch_up,
}
CLUSTER_PARTS = {"reads", "spread", "observers", "catch-up"}
GOALS = {"10,000 idle sessions: memory": 15, "10,000 idle sessions: CPU": 5, "linearizable get 16x16 against a plain one": 3}
