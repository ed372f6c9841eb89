"""The clients that use a release's service while the test changes the release."""

import socket
import threading
import time

from harness import protocol, servers, waiting
from harness.cases import check, same
from harness.containers import CONNECTION_ERRORS
from harness.takeover import compiled

SESSION_MS = 40_000  # The most that the chart's default settings grant.


class Writer(threading.Thread):
    """Keeps one session, and creates znodes in it until it is stopped. `connect` returns a new Connection."""

    def __init__(self, connect, rest_seconds=0.1):
        super().__init__(daemon=True)
        self.connect, self.rest_seconds = connect, rest_seconds
        self.session = None
        self.sent = 0
        self.acknowledged = []
        self.longest_pause = 0.0
        self.last_answer = None
        self.is_stopping = self.is_moving = False
        self.failure = None
        self.start()

    def run(self):
        while not self.is_stopping:
            try:
                self._write(self.connect())
            except CONNECTION_ERRORS:
                waiting.let_pass(self.rest_seconds)
            except Exception as error:
                self.failure = error
                return

    def _write(self, connection):
        try:
            is_first = self.session is None
            connection.connect(SESSION_MS, *(() if is_first else (self.session.id, self.session.password)))
            check(connection.session.id != 0, "the session has expired")
            self.session, self.is_moving = connection.session, False
            if is_first:
                same(connection.create("/writer", flags=1).error, 0, "the ephemeral znode")
            while not self.is_stopping and not self.is_moving:
                self.sent += 1
                if connection.create(f"/w{self.sent}", b"%d" % self.sent).error == 0:
                    self.acknowledged.append(self.sent)
                    now = time.monotonic()
                    self.longest_pause = max(self.longest_pause, now - (self.last_answer or now))
                    self.last_answer = now
                waiting.let_pass(self.rest_seconds)
        finally:
            connection.close()

    def move(self, connect):
        """Continues the session on connections of another kind."""
        self.connect, self.is_moving = connect, True

    def await_write(self):
        """Waits until a write that is sent from now on has been acknowledged."""
        before = self.sent
        waiting.until(lambda: self.failure or (not self.is_moving and self.acknowledged[-1:] > [before]), 120,
                      "a write is acknowledged")
        check(not self.failure, f"the writer failed: {self.failure!r}")

    def check_server(self, connection):
        """The server of this connection has every acknowledged write, and the writer's ephemeral znode."""
        acknowledged = list(self.acknowledged)
        connection.connect()
        connection.call(protocol.OPCODES["sync"], protocol.buffer("/"))
        lost = {"writer", *(f"w{number}" for number in acknowledged)} - set(connection.children("/").body[0])
        check(not lost, f"acknowledged writes are lost: {sorted(lost)[:10]}")
        same(connection.get(f"/w{acknowledged[-1]}").body[0], b"%d" % acknowledged[-1], "the last write")
        connection.close_session()

    def summary(self):
        """What has happened since the last summary."""
        pause, self.longest_pause = self.longest_pause, 0.0
        return f"{len(self.acknowledged)} writes so far, longest pause {pause:.1f} s"


class Curator:
    """A Curator client that follows /zookeeper/config, as is its default. It holds a lock, and keeps writing.

    `connect` returns a new Connection to the ensemble, which may still be starting.
    """

    def __init__(self, programs, jars, hosts, connect):
        def has_parent():
            try:
                connection = connect()
                connection.connect()
                connection.create("/load")
                connection.close_session()
                return True
            except CONNECTION_ERRORS:
                return False

        waiting.until(has_parent, 300, "ZooKeeper serves", every=0.5)
        self.program = programs.start(
            "java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp",
            compiled(servers.ROOT / "test/scenarios/LockedWriter.java", jars), "LockedWriter",
            hosts, "/lock", "/load/c")
        self.session = int(self.program.line("holds ", 300))

    def acknowledged(self):
        return [line.removeprefix("wrote /load/") for line in self.program.lines() if line.startswith("wrote ")]

    def await_write(self):
        before = len(self.acknowledged())
        try:
            waiting.until(lambda: len(self.acknowledged()) > before + 10, 240, "Curator writes", every=0.5)
        except waiting.Deadline as late:
            raise waiting.Deadline(f"{late}: {self.program.said()}") from None

    def check_server(self, connection):
        """The server of this connection has every acknowledged write, and the lock. Returns the number of writes."""
        names = self.acknowledged()
        connection.connect()
        connection.call(protocol.OPCODES["sync"], protocol.buffer("/"))
        same(len(set(names)), len(names), "distinct names among the acknowledged ones")
        same(set(names) - set(connection.children("/load").body[0]), set(), "Curator's lost writes")
        same([connection.exists(f"/lock/{name}").body[0].ephemeral_owner
              for name in connection.children("/lock").body[0]], [self.session], "the holders of the lock")
        connection.close_session()
        check("state LOST" not in self.program.lines(), "Curator has lost its session")
        return len(names)


class Prober(threading.Thread):
    """Within a `with` block, opens new connections through a service. Each must reach a server that serves."""

    def __init__(self, address):
        super().__init__(daemon=True)
        self.address = address
        self.answers = 0
        self.failures = []
        self.is_stopping = False

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, kind, *_):
        self.is_stopping = True
        self.join()
        check(kind or (self.answers and not self.failures),
              f"{len(self.failures)} of {self.answers} connections reached no serving server: {self.failures[:5]}")

    def run(self):
        while not self.is_stopping:
            try:
                with socket.create_connection((self.address, 2181), timeout=15) as connection:
                    connection.sendall(b"srvr")
                    answer = connection.makefile("rb").read()
            except OSError as error:
                answer = repr(error).encode()
            self.answers += 1
            if b"Mode: " not in answer or b"Degradation: " in answer:
                self.failures.append((time.strftime("%T"), answer[-100:]))
            waiting.let_pass(0.1)
