"""The part of bench/scale with 30,000 sessions: the leader dies with its clients, and the others have to stay."""

import contextlib
import dataclasses
import multiprocessing
import multiprocessing.connection
import pathlib
import random
import resource
import select
import signal
import socket
import struct
import time
import urllib.request

import probe
import systems
from session_end import CREATE, EPHEMERAL, EXISTS, MULTI, PERSISTENT, PING, PING_XID, Session, create_body, string

ADD_WATCH, RECURSIVE = 106, 1
SERVICES, EPHEMERALS, WATCHES = 300, 10, 39
TIMEOUT_MS = 15_000
PING_SECONDS = TIMEOUT_MS / 3000
SILENCE_SECONDS_MAX = 2 * TIMEOUT_MS / 3000  # ZooKeeper's clients give up a connection then.
BATCH = 100
EXISTS_REPLY_BYTES = 88


@dataclasses.dataclass
class Client:
    link: socket.socket
    heard: float
    pinged: float
    received: int = 0


def path_of(session: int, number: int) -> str:
    return f"/services/{session % SERVICES}/{session}-{number}"


def request(opcode: int, body: bytes = b"", xid: int = 1) -> bytes:
    return bytes(probe.frame(struct.pack(">ii", xid, opcode) + body))


def registration(session: int) -> bytes:
    header, end = struct.pack(">i?i", CREATE, False, -1), struct.pack(">i?i", -1, True, -1)
    creates = b"".join(header + create_body(path_of(session, number), EPHEMERAL) for number in range(EPHEMERALS))
    handshake = probe.frame(struct.pack(">iqiqi16sb", 0, 0, TIMEOUT_MS, 0, 16, bytes(16), 0))
    return bytes(handshake) + request(MULTI, creates + end)


def watches(sessions: int) -> bytes:
    """Follows one service, and watches single instances of others."""
    others = random.sample(range(sessions), WATCHES)
    return b"".join([
        *(request(EXISTS, string(path_of(other, other % EPHEMERALS)) + b"\1") for other in others),
        request(ADD_WATCH, string(f"/services/{random.randrange(SERVICES)}") + struct.pack(">i", RECURSIVE))])


class Clients:
    """The sessions of one server. They read all that comes, and ping as ZooKeeper's clients do."""

    def __init__(self) -> None:
        self.poller = select.epoll()
        self.clients: dict[int, Client] = {}
        self.dropped = 0
        self.longest_silence = 0.0
        self.next_round = 0.0

    def add(self, port: int, requests: bytes) -> Client:
        link = socket.create_connection(("127.0.0.1", port))
        link.sendall(requests)
        link.setblocking(False)
        self.poller.register(link, select.EPOLLIN)
        now = time.monotonic()
        self.clients[link.fileno()] = Client(link, now, now)
        return self.clients[link.fileno()]

    def drop(self, client: Client) -> None:
        self.dropped += 1
        del self.clients[client.link.fileno()]
        client.link.close()

    def turn(self) -> None:
        for descriptor, _ in self.poller.poll(0.02, 2000):
            client, got = self.clients[descriptor], 0
            with contextlib.suppress(ConnectionError):
                got = len(client.link.recv(1 << 18))
            now = time.monotonic()
            if client.pinged > client.heard:
                self.longest_silence = max(self.longest_silence, now - client.pinged)
            client.heard, client.received = now, client.received + got
            if not got:
                self.drop(client)
        if (now := time.monotonic()) >= self.next_round:
            self.next_round = now + 0.25
            for client in list(self.clients.values()):
                if now - client.heard > SILENCE_SECONDS_MAX:
                    self.drop(client)
                elif now - client.pinged > PING_SECONDS and client.heard >= client.pinged:
                    client.pinged = now
                    with contextlib.suppress(ConnectionError):
                        client.link.send(request(PING, xid=PING_XID))


def serve_clients(port: int, numbers: range, sessions: int, pipe: multiprocessing.connection.Connection) -> None:
    """Connects, and then sets the watches. After each step it reports the drops and the longest wait since then."""
    crowd = Clients()

    def report_when_asked() -> None:
        while not pipe.poll():
            crowd.turn()
        pipe.recv()
        pipe.send((crowd.dropped, crowd.longest_silence))
        crowd.dropped, crowd.longest_silence = 0, 0.0

    def await_bytes(batch: list[Client], count: int) -> None:
        while any(each.received < count and each.link.fileno() >= 0 for each in batch):
            crowd.turn()

    batches = []
    for first in range(0, len(numbers), BATCH):
        batches.append([crowd.add(port, registration(each)) for each in numbers[first:first + BATCH]])
        await_bytes(batches[-1], 100)
    report_when_asked()
    report_when_asked()  # Now the znodes of all servers' sessions exist, so that no creation fires a watch.
    for batch in batches:
        for client in batch:
            client.received = 0
            client.link.sendall(watches(sessions))
        await_bytes(batch, WATCHES * EXISTS_REPLY_BYTES)
    while True:
        report_when_asked()


def figures_of(port: int) -> dict[str, str]:
    with socket.create_connection(("127.0.0.1", port), timeout=30) as link:
        link.sendall(b"mntr")
        text = b"".join(iter(lambda: link.recv(65536), b"")).decode()
    return dict(line.split("\t", 1) for line in text.splitlines() if "\t" in line)


def is_ready(port: int) -> bool:
    with contextlib.suppress(OSError), urllib.request.urlopen(f"http://127.0.0.1:{port}/readyz", timeout=5):
        return True
    return False


def run(binary: pathlib.Path, folder: pathlib.Path, sessions: int, loops: int) -> dict[str, float]:
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    system = systems.Quorate(folder, binary, 3)
    admin_ports = {server: systems.free_port() for server in system.servers}
    with contextlib.ExitStack() as stack:
        stack.callback(system.kill)
        for server, port in admin_ports.items():
            system.settings = {"clientLoops": loops, "4lw.commands.whitelist": "*", "admin.enableServer": "true",
                               "admin.serverAddress": "127.0.0.1", "admin.serverPort": port}
            system.launch(server)
        leader, followers = system.leader_and_others()
        system.wait_until(lambda: all(probe.answers(server.port) for server in system.servers), "answer")
        with contextlib.closing(Session(leader.port)) as maker:
            for path in ("/services", *(f"/services/{number}" for number in range(SERVICES))):
                maker.call(CREATE, create_body(path, PERSISTENT))
        workers, pipes = [], []
        for place, server in enumerate([leader, *followers]):
            pipe, other_end = multiprocessing.Pipe()
            workers.append(multiprocessing.Process(
                target=serve_clients, args=(server.port, range(place, sessions, 3), sessions, other_end)))
            workers[-1].start()
            stack.callback(workers[-1].kill)
            pipes.append(pipe)

        def ask(which: list[multiprocessing.connection.Connection]) -> tuple[int, float]:
            for pipe in which:
                pipe.send(None)
            answers = [pipe.recv() for pipe in which]
            return sum(dropped for dropped, _ in answers), max(wait for _, wait in answers)

        def total(name: str) -> int:
            return sum(int(figures_of(server.port)[name]) for server in system.servers if server.process)

        if any(ask(pipes)[0] for _ in ("registered", "told so", "watching")):
            raise RuntimeError("clients were dropped while they connected")
        time.sleep(2)
        ask(pipes)
        before = figures_of(followers[0].port)
        outcome = {"ephemerals": float(before["zk_ephemerals_count"]), "watches": float(total("zk_watch_count")),
                   "resident MB of a server": followers[0].resident_bytes() / 1e6}
        leader.stop(signal.SIGKILL)
        workers[0].kill()
        system.wait_until(lambda: any(figures_of(each.port).get("zk_server_state") == "leader" for each in followers),
                          "a new leader")
        time.sleep(1)
        term = int(figures_of(followers[0].port)["zk_term"])
        unready, left = 0, (sessions - len(range(0, sessions, 3))) * EPHEMERALS
        deadline = time.monotonic() + 2 * TIMEOUT_MS / 1000
        while time.monotonic() < deadline:
            unready += sum(not is_ready(admin_ports[server]) for server in followers)
            time.sleep(0.1)
        after = figures_of(followers[0].port)
        dropped, wait = ask(pipes[1:])
    return outcome | {"ephemerals that are wrongly gone or left": abs(int(after["zk_ephemerals_count"]) - left),
                      "surviving clients dropped": dropped, "longest wait for a ping in ms": 1000 * wait,
                      "further elections": int(after["zk_term"]) - term, "failures of /readyz": unready}
