"""Waiting for conditions with deadlines: the tests never sleep for a length of time and hope."""

import re
import threading
import time

_never = threading.Event()

# For a command that must end by itself. Only a hang reaches this, however busy the machine is.
HANG_SECONDS = 1800


class Deadline(Exception):
    """A condition did not become true in time."""


class Limit:
    """When waiting ends. A machine that has too much to do is not the server's fault: there it may take ten times as long."""

    def __init__(self, seconds, patient=True):
        now = time.monotonic()
        self.end = now + seconds
        self.last = now + (10 * seconds if patient else seconds)

    def left(self):
        """Seconds to go; 0 when it is over."""
        now = time.monotonic()
        if now < self.end:
            return self.end - now
        return min(1, self.last - now) if now < self.last and is_overloaded() else 0


def is_overloaded():
    """Whether in most of the last ten seconds somebody waited for a processor, as Linux tells (pressure stall information)."""
    try:
        with open("/proc/pressure/cpu") as pressure:
            return float(pressure.readline().split("avg10=")[1].split()[0]) > 60
    except (OSError, IndexError, ValueError):
        return False


def until(condition, seconds, what, every=0.02):
    """Returns the first true value of condition(); raises Deadline naming `what` after `seconds`."""
    limit = Limit(seconds)
    while True:
        value = condition()
        if value:
            return value
        if not limit.left():
            raise Deadline(f"{what}: not within {seconds} s")
        _never.wait(every)


def for_the_last_raise(figures):
    """A new cluster serves at level 13, and logs one more entry a moment later. A test must not take that for a write.

    `figures` returns a server's mntr or metrics as bytes. A level that is held back only costs the time.
    """
    end = time.monotonic() + 2
    until(lambda: not re.search(rb"_feature_level\s13\n", figures()) or time.monotonic() > end, 30, "the level settles")


def let_pass(seconds):
    """For the few facts that are about time itself (a session that expires, a wait that a golden vector demands)."""
    _never.wait(seconds)
