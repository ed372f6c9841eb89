"""What real clients saw of registers, for the project's linearizability checker (docs/internals/simulator.md, "Histories")."""

import itertools
import logging
import random
import subprocess
import threading
import time

from kazoo import exceptions
from kazoo.client import KazooClient
from kazoo.handlers.threading import KazooTimeoutError

from . import cases, waiting


# What it says of its connections is judged here, not read.
logging.getLogger("kazoo").addHandler(logging.NullHandler())


def now():
    return time.monotonic_ns() // 1000


class History:
    """Operations of all clients of this process on the registers below one znode, each written once with a value of its own."""

    def __init__(self, parent, registers=4):
        self.registers = [f"{parent}/x{number}" for number in range(registers)]
        self.lines = []  # Appending is atomic.
        self.clients = itertools.count(1)
        self.values = itertools.count(1)

    def create(self, connection):
        for path in self.registers:
            cases.same(connection.create(path, b"0").error, 0, f"create {path}")

    def judge(self, binary, file):
        """Fails with the checker's own words if no order explains what was seen."""
        file.write_text("\n".join(self.lines) + "\n")
        command = [str(binary), "sim", "--check-history", str(file)]
        result = subprocess.run(command, capture_output=True, text=True, check=False, timeout=waiting.HANG_SECONDS)
        cases.check(result.returncode == 0, f"{' '.join(command)}: exit code {result.returncode}\n{result.stdout}{result.stderr}")
        return f"{len(self.lines)} operations are linearizable"


class RegisterClient(threading.Thread):
    """A kazoo client that writes, swaps and reads registers, one call at a time; reads follow a sync."""

    def __init__(self, history, hosts, seed=0, timeout=10.0):
        super().__init__(daemon=True)
        self.history = history
        self.chance = random.Random(seed)
        self.states = []  # What kazoo told about the connection after the start.
        self.lost_answers = []
        self.refused = 0
        self.answers = 0
        self.stopping = False
        self.failure = None
        self.client = KazooClient(hosts=hosts, timeout=timeout, randomize_hosts=False)
        self.client.start(20)
        self.client.exists("/")  # start() can return before kazoo has told listeners of the first connection.
        self.client.add_listener(self.states.append)
        self.number = next(history.clients)
        self.seen = {}  # register: (value, version) as last read

    def run(self):
        try:
            while not self.stopping:
                self.step()
        except Exception as error:
            self.failure = error

    def step(self):
        register = self.chance.choice(self.history.registers)
        name = register.rsplit("/", 1)[1]
        kind = self.chance.random()
        if kind < 0.4:
            self.call(f"read {name}", lambda: self.read(register))
        elif kind < 0.7 or register not in self.seen:
            value = next(self.history.values)
            self.call(f"write {name} {value}", lambda: self.client.set(register, b"%d" % value) and "")
        else:
            expected, version = self.seen[register]
            value = next(self.history.values)
            self.call(f"cas {name} {expected} -> {value}", lambda: self.swap(register, value, version))

    def call(self, words, operation):
        """Records the call with what came of it. One without an answer may still act, and its client is another one then."""
        invoked = now()
        try:
            answer = operation()
        except (exceptions.OperationTimeoutError, exceptions.SystemZookeeperError):  # -7, -1: not executed.
            self.history.lines.append(f"{self.number} {words} failed @ {invoked}..{now()}")
            self.refused += 1
            return
        except (exceptions.ConnectionLoss, exceptions.SessionExpiredError, exceptions.ConnectionClosedError, KazooTimeoutError) as error:
            self.history.lines.append(f"{self.number} {words} unknown @ {invoked}..")
            self.lost_answers.append(type(error).__name__)
            self.number = next(self.history.clients)
            self.wait_for_connection()
            return
        self.answers += 1
        self.history.lines.append(f"{self.number} {words}{answer} @ {invoked}..{now()}")

    def wait_for_connection(self):
        waiting.until(lambda: self.client.connected or self.stopping, 60, "kazoo connects again")

    def read(self, register):
        synced = self.client.sync_async(register)
        result = self.client.get_async(register)
        synced.get(60)
        data, stat = result.get(60)
        self.seen[register] = (int(data), stat.version)
        return f" = {int(data)}"

    def swap(self, register, value, version):
        """Values are unique and versions only rise, so the version is there if and only if the value is."""
        try:
            self.client.set(register, b"%d" % value, version)
        except exceptions.BadVersionError:
            return " = no"
        return " = yes"

    def is_undisturbed(self):
        return not self.lost_answers and not self.states and not self.refused

    def end(self):
        self.stopping = True
        self.join(90)
        cases.check(not self.is_alive(), "a kazoo client hangs")
        if self.failure:
            raise cases.Failure(f"a kazoo client: {type(self.failure).__name__} {self.failure}")

    def close(self):
        self.client.stop()
        self.client.close()
