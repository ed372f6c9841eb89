"""The RocksDB example of docs/library.md holds more than its memory, through kills and a lost disk."""

import contextlib
import itertools
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import threading

from harness import cases, library, servers, waiting
from harness.cases import check, same
from harness.library import MEMBERS

BATCH_KEYS = 250  # A megabyte.
MEMORY_BYTES_MAX = 512_000_000
SECONDS_MAX = 600
DRIVER = """
add_executable(store_driver {source})
target_include_directories(store_driver PRIVATE .)
target_compile_options(store_driver PRIVATE -O2)
target_link_libraries(store_driver PRIVATE Quorate::rsm PkgConfig::ROCKSDB)
"""


class Stores(library.Counters):
    """Three drivers. A batch of keys is written until it is acknowledged, and never again."""

    def __init__(self, folder):
        super().__init__(folder, "store_driver")
        self.batches = itertools.count()
        self.acknowledged = []
        self.peak_bytes = 0

    def kill(self, number):
        process = self.processes[number]
        if process.returncode is None:
            check(process.poll() is None, f"member {number} has ended by itself")
            status = pathlib.Path(f"/proc/{process.pid}/status").read_text()
            self.peak_bytes = max(self.peak_bytes, 1024 * int(re.search(r"VmHWM:\s*(\d+)", status)[1]))
        super().kill(number)

    def insist(self, members, line):
        def answer():
            return next(
                (each for each in (self.ask(member, line) for member in members) if each.startswith(("ok", "lost"))),
                None,
            )

        same(waiting.until(answer, SECONDS_MAX, f"{line} is answered"), "ok", line)

    @contextlib.contextmanager
    def growing_to(self, batches):
        def write(first):
            while (batch := next(self.batches)) < batches:
                self.insist(MEMBERS[first:] + MEMBERS[:first], f"put {batch * BATCH_KEYS} {BATCH_KEYS}")
                self.acknowledged.append(batch)

        writers = [threading.Thread(target=write, args=(first,), daemon=True) for first in range(len(MEMBERS))]
        for writer in writers:
            writer.start()
        yield
        for writer in writers:
            writer.join()
        same(len(self.acknowledged), batches, "acknowledged batches")
        self.batches = itertools.count(batches)

    def await_vote(self, number):
        waiting.until(lambda: self.ask(number, "status").endswith(", voting"), SECONDS_MAX, f"member {number} votes")

    def terms(self):
        return [self.ask(number, "status").split(",")[1] for number in MEMBERS]

    def newest_snapshot(self, number):
        """Its size, and the status of its attachments by their checksums."""
        self.insist([number], "snapshot")
        newest = max((self.folder / str(number) / "snapshots").glob("*.snapshot"))
        files = newest.parent.glob(f"{newest.stem}.*.attached")
        return newest.stat().st_size, {file.name[-25:]: file.stat() for file in files}

    def snapshots_logged(self):
        return sum(log.read_text().count("is on disk") for log in self.folder.glob("*.log"))


def snapshot_keeps_unchanged_files(stores, batches):
    """Returns the bytes that a snapshot writes after so many more batches, and the bytes of the state.

    A compaction may replace any number of files between two snapshots, so only the files of both are compared.
    """
    _, after = stores.newest_snapshot(1)
    for _ in range(5):
        with stores.growing_to(len(stores.acknowledged) + batches):
            pass
        before, (size, after) = after, stores.newest_snapshot(1)
        if unchanged := before.keys() & after.keys():
            break
    check(unchanged, "no two snapshots had a file in common")
    for file in unchanged:
        old, new = before[file], after[file]
        same((new.st_ino, new.st_mtime_ns), (old.st_ino, old.st_mtime_ns), f"the inode and time of {file}")
    state = sum(file.st_size for file in after.values())
    check(size < state / 10, f"the records of a snapshot have {size} of {state} bytes")
    return size + sum(after[file].st_size for file in after.keys() - unchanged), state


def holds_through_faults(folder, megabytes, kills):
    with Stores(folder) as stores:
        for number in MEMBERS:
            stores.await_vote(number)
        terms = stores.terms()
        with stores.growing_to(megabytes // 2):
            pass
        for number in MEMBERS:
            stores.insist([number], "snapshot")
        same(stores.terms(), terms, "the terms after the first half")
        calm_snapshots = stores.snapshots_logged()
        for kill in range(kills):
            # It is chosen first, because the writers would keep the question waiting until they have finished.
            victim = stores.leader() if kill % 2 == 0 else MEMBERS[kill % len(MEMBERS)]
            goal = megabytes // 2 + (megabytes - megabytes // 2) * (kill + 1) // kills
            moment = min(goal, len(stores.acknowledged) + 1 + kill % 7)  # The kills meet different steps of a snapshot.
            with stores.growing_to(goal):
                waiting.until(lambda: len(stores.acknowledged) >= moment, SECONDS_MAX, "writes are under way")
                stores.kill(victim)
                if kill == kills - 1:
                    shutil.rmtree(stores.folder / str(victim))
                stores.start(victim)
            stores.await_vote(victim)
        written, state = snapshot_keeps_unchanged_files(stores, max(1, megabytes // 100))
        for number, batch in itertools.product(MEMBERS, stores.acknowledged):
            stores.insist([number], f"check {batch * BATCH_KEYS} {BATCH_KEYS}")
    check(state > megabytes * 1_000_000, f"the state has only {state} bytes")
    check(stores.peak_bytes <= MEMORY_BYTES_MAX, f"a process took {stores.peak_bytes} bytes")
    return (
        f"{state / 1e6:.0f} MB in at most {stores.peak_bytes / 1e6:.0f} MB; "
        f"{calm_snapshots} snapshots without an election; "
        f"the last one wrote {written / 1e6:.1f} MB"
    )


def example_keeps_its_keys(folder):
    command = [folder / "rocks", "1", folder / "lone-rocks", f"127.0.0.1:{servers.free_port()}"]
    for lines, replies in (("put a 1 2\nput b 3\nsnapshot\ndelete b\n", "ok\n" * 4), ("get a\nget b\n", "1 2\n-\n")):
        done = subprocess.run(command, input=lines, capture_output=True, text=True, timeout=120, check=True)
        same(done.stdout, replies, lines)


def example_bounds_its_open_files(folder):
    """Each snapshot adds a table file, and files with rising keys are not merged."""
    descriptors = 200
    command = [folder / "rocks", "1", folder / "many-files", f"127.0.0.1:{servers.free_port()}"]
    lines = "".join(f"put {key:04} 1\nsnapshot\n" for key in range(descriptors))
    limited = ["prlimit", f"--nofile={descriptors}", *command]
    done = subprocess.run(limited, input=lines, capture_output=True, text=True, timeout=SECONDS_MAX, check=True)
    same(set(done.stdout.splitlines()), {"ok"}, "the replies")


def sample_opens(folder):
    """A directory of 0.4.0 with attachments."""
    library.run("tar", "-xf", servers.ROOT / "src/programs/rsm/testdata/rocks-0.4.0.tar.xz", "-C", folder)
    command = [folder / "rocks", "1", folder / "rocks-0.4.0", f"127.0.0.1:{servers.free_port()}"]
    done = subprocess.run(
        command, input="get a\nget b\nget c\n", capture_output=True, text=True, timeout=120, check=True
    )
    same(done.stdout, "1\n2\n3\n", "the values")


def main():
    cases.STUCK_SECONDS = 1800
    parser = servers.arguments(__doc__)
    parser.add_argument("--megabytes", type=int, default=100, help="of the state")
    parser.add_argument("--kills", type=int, default=4, help="of which the last one also loses the disk")
    parser.add_argument("--seeds", type=int, default=2, help="of the store's simulation")
    parser.add_argument("--long", action="store_true", help="also make more table files than may be open")
    options = parser.parse_args()
    report = cases.Report(options.only)
    with tempfile.TemporaryDirectory(prefix="quorate-test-library-store-") as name:
        folder = pathlib.Path(name)
        library.build(
            pathlib.Path(options.quorate).resolve().parent,
            folder,
            ["rocks", "rocks_test", "store_driver"],
            DRIVER.format(source=servers.ROOT / "test/library/store_driver.cpp"),
        )
        report.run("the example keeps its keys", example_keeps_its_keys, folder)
        if options.long:
            report.run("the example bounds its open files", example_bounds_its_open_files, folder)
        report.run("a directory of 0.4.0 opens", sample_opens, folder)
        report.run("the store holds through faults", holds_through_faults, folder, options.megabytes, options.kills)
        if os.access("/dev/shm", os.W_OK):
            os.environ["TMPDIR"] = "/dev/shm"  # RocksDB flushes many times when it opens.
        report.run(
            "the store holds in the simulator", lambda: library.run(folder / "rocks_test", options.seeds).strip()
        )
    report.finish()


if __name__ == "__main__":
    main()
