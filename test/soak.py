#!/usr/bin/python3
"""Hours of writes, with snapshots and compaction all the while: disk and memory of each server stay bounded (I-406, SNAP-01)."""

import contextlib
import subprocess
import time

from harness import cases, servers, waiting
from harness.cases import check
from harness.cluster import Cluster, running

KEYS = 20_000
VALUE_BYTES = 1000
MIX = "set=80,get=10,lock=10"
LOOK_SECONDS = 5
START_SECONDS = 60  # For the load to make its keys.
MEGABYTE = 1 << 20
SETTINGS = {"snapCount": "20000"}  # Dozens of snapshots in an hour, however gentle the load.


def on_disk(member):
    total = 0
    for path in member.data.rglob("*"):
        try:
            total += path.stat().st_blocks * 512
        except FileNotFoundError:  # Removed meanwhile.
            pass
    return total


def in_memory(member):
    with open(f"/proc/{member.process.pid}/statm", encoding="ascii") as numbers:
        return int(numbers.read().split()[1]) * 4096


@contextlib.contextmanager
def load(options, cluster):
    writers = subprocess.Popen(
        [options.quorate, "bench", "--servers", cluster.hosts(), "--mix", MIX, "--keys", str(KEYS), "--depth", "4",
         "--value-bytes", str(VALUE_BYTES), "--rate", str(options.rate), "--seconds", str(options.minutes * 60)],
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    try:
        yield writers
    finally:
        writers.kill()
        writers.wait()


def most_needed(writers, cluster, seconds):
    """Bytes on disk and in memory at most, of each server, in the first and in the second half of the load's time."""
    half = time.monotonic() + seconds / 2
    most = {member.number: [(0, 0), (0, 0)] for member in cluster}

    def has_ended():
        later = int(time.monotonic() > half)
        for member in cluster:
            disk, memory = most[member.number][later]
            most[member.number][later] = max(disk, on_disk(member)), max(memory, in_memory(member))
        return writers.poll() is not None

    waiting.until(has_ended, seconds + START_SECONDS, "the load ends", every=LOOK_SECONDS)
    return most


def soak(options):
    """The second half of the time must not need more than the first one did, when everything had been at its largest."""
    with running(Cluster(options, settings=SETTINGS)) as cluster, load(options, cluster) as writers:
        most = most_needed(writers, cluster, options.minutes * 60)
        report = writers.stdout.read()
        cases.same(writers.returncode, 0, f"exit code of the load: {report}")
        for number, (first, second) in most.items():
            for what, before, after in zip(("disk", "memory"), first, second):
                print(f"server {number}: {what} {before // MEGABYTE} MB at most in the first half, {after // MEGABYTE} MB in the second")
                check(after <= before * 5 // 4 + 16 * MEGABYTE, f"server {number} needs more and more {what}")
        taken = [member.log_tail(1_000_000).count("is on disk, after") for member in cluster]
        check(min(taken) > 3, f"too few snapshots to tell: {taken}")
        return f"{report.strip()}\nsnapshots: {taken}"


def main():
    parser = servers.arguments(__doc__.splitlines()[0])
    parser.add_argument("--minutes", type=int, default=60)
    parser.add_argument("--rate", type=int, default=200, help="operations a second")
    options = parser.parse_args()
    report = cases.Report(options.only)
    report.run(f"{options.minutes} minutes of writes", soak, options)
    return report.finish()


if __name__ == "__main__":
    main()
