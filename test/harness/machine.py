"""Machines whose disks and clocks fail on demand, by a library that is preloaded into their servers (machine.c)."""

import atexit
import fcntl
import functools
import pathlib
import shutil
import struct
import subprocess
import tempfile

from . import servers

SYNC_WORKS, SYNC_FAILS, SYNC_HANGS = range(3)
_SYNC_DELAY_MS, _IS_FULL, _NO_DIRECTORY_SYNC, _WATCHES, _MAIN_THREAD_CALLS, _FIELDS = range(3, 9)  # struct orders
CRASHED = 99  # The exit code of a process that is gone where crash_at() said.


@functools.cache
def _library():
    place = pathlib.Path(tempfile.mkdtemp(prefix="quorate-test-machine-"))
    atexit.register(shutil.rmtree, place, ignore_errors=True)
    subprocess.run(["cc", "-shared", "-fPIC", "-O1", "-o", place / "machine.so", servers.ROOT / "test/harness/machine.c"], check=True)
    return place / "machine.so"


def preload(**variables):
    """A command before a server's own."""
    return ("env", f"LD_PRELOAD={_library()}", *(f"{name}={value}" for name, value in variables.items()))


class Machine:
    """Of one server that has not been started yet. Its orders hold from the moment in which they are given."""

    def __init__(self, member):
        self.path = member.home / "machine"
        self.sync, self.wall_seconds = SYNC_WORKS, 0
        self.path.write_bytes(bytes(8 * _FIELDS))
        self.held = open(self.path, "rb")
        member.wrapper = preload(MACHINE=self.path)

    def _tell(self, changes_left=0):
        with open(self.path, "r+b") as orders:
            orders.write(struct.pack("=qqq", self.sync, self.wall_seconds, changes_left))

    def set_disk(self, sync):
        if sync == SYNC_HANGS:
            fcntl.flock(self.held, fcntl.LOCK_EX)
        self.sync = sync
        self._tell()
        if sync != SYNC_HANGS:
            fcntl.flock(self.held, fcntl.LOCK_UN)

    def _set(self, field: int, value: int) -> None:
        with open(self.path, "r+b") as orders:
            orders.seek(8 * field)
            orders.write(struct.pack("=q", value))

    def set_sync_delay(self, seconds: float) -> None:
        self._set(_SYNC_DELAY_MS, int(seconds * 1000))

    def set_full(self, is_full: bool) -> None:
        """Every write fails with ENOSPC after half of its bytes, overwrites too, as on ZFS."""
        self._set(_IS_FULL, is_full)

    def refuse_directory_syncs(self) -> None:
        """fsync of a directory fails with EINVAL."""
        self._set(_NO_DIRECTORY_SYNC, True)

    def watch_main_thread(self, watches: bool = True) -> None:
        """Counts the main thread's reads, changes and syncs of files, from zero."""
        self._set(_MAIN_THREAD_CALLS, 0)
        self._set(_WATCHES, watches)

    def calls_on_main_thread(self) -> int:
        return int(struct.unpack_from("=q", self.path.read_bytes(), 8 * _MAIN_THREAD_CALLS)[0])

    def set_clock(self, seconds):
        """So wrong is the wall clock from now on."""
        self.wall_seconds = seconds
        self._tell()

    def crash_at(self, change):
        """The process ends in the midst of its n-th change of the disk from now on, its next start included; 0: never."""
        self._tell(change)
