"""Measures how long other clients wait for a ping while a session with many ephemeral znodes ends."""

import concurrent.futures
import contextlib
import socket
import struct
import threading
import time
from collections.abc import Sequence

import probe

CREATE, EXISTS, PING, MULTI, CLOSE_SESSION = 1, 3, 11, 14, -11
PING_XID = -2
PERSISTENT, EPHEMERAL = 0, 1
CREATES_A_MULTI = 1000
REPLY_HEADER_BYTES = 16
STAT_CHILDREN_OFFSET = 56
SECONDS_MAX = 120


def string(content: str) -> bytes:
    return struct.pack(">i", len(content.encode())) + content.encode()


def create_body(path: str, mode: int) -> bytes:
    open_acl = struct.pack(">ii", 1, 31) + string("world") + string("anyone")
    return string(path) + string("") + open_acl + struct.pack(">i", mode)


class Session:
    """A blocking session with one request in flight."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=SECONDS_MAX)
        self.stream = self.socket.makefile("rb")
        self.exchange(probe.CONNECT)

    def exchange(self, payload: bytes) -> bytes:
        self.socket.sendall(probe.frame(payload))
        return bytes(probe.read_frame(self.stream))

    def call(self, opcode: int, body: bytes = b"") -> bytes:
        reply = self.exchange(struct.pack(">ii", PING_XID if opcode == PING else 1, opcode) + body)
        if error := struct.unpack_from(">iqi", reply)[2]:
            raise RuntimeError(f"a request with opcode {opcode} failed with error {error}")
        return reply[REPLY_HEADER_BYTES:]

    def children(self, path: str) -> int:
        return int(struct.unpack_from(">i", self.call(EXISTS, string(path) + b"\0"), STAT_CHILDREN_OFFSET)[0])

    def create_ephemerals(self, parent: str, names: Sequence[str]) -> None:
        self.call(CREATE, create_body(parent, PERSISTENT))
        self.create_children(parent, names, EPHEMERAL)
        if (made := self.children(parent)) != len(names):
            raise RuntimeError(f"only {made} of {len(names)} ephemeral znodes were created")

    def create_children(self, parent: str, names: Sequence[str], mode: int) -> None:
        header, end = struct.pack(">i?i", CREATE, False, -1), struct.pack(">i?i", -1, True, -1)
        for start in range(0, len(names), CREATES_A_MULTI):
            part = names[start:start + CREATES_A_MULTI]
            self.call(MULTI, b"".join(header + create_body(f"{parent}/{name}", mode) for name in part) + end)

    def close(self) -> None:
        self.stream.close()
        self.socket.close()


def ping_until_empty(session: Session, parent: str, closed: threading.Event) -> float:
    """The longest wait in seconds until this server has applied the end. A read waits as long as a ping does."""
    longest, deadline = 0.0, time.monotonic() + SECONDS_MAX
    while (started := time.monotonic()) < deadline:
        session.call(PING)
        is_over = closed.is_set() and session.children(parent) == 0
        longest = max(longest, time.monotonic() - started)
        if is_over:
            return longest
        time.sleep(0.001)
    raise RuntimeError(f"{parent} still has children after {SECONDS_MAX} seconds")


def longest_ping_seconds(ports: Sequence[int], parent: str, names: Sequence[str], settle_seconds: float) -> float:
    with contextlib.ExitStack() as stack:
        owner = stack.enter_context(contextlib.closing(Session(ports[0])))
        owner.create_ephemerals(parent, names)
        time.sleep(settle_seconds)
        others = [stack.enter_context(contextlib.closing(Session(port))) for port in ports]
        closed = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(len(others)) as pool:
            waits = [pool.submit(ping_until_empty, session, parent, closed) for session in others]
            try:
                owner.call(CLOSE_SESSION)
            finally:
                closed.set()
    return max(wait.result() for wait in waits)
