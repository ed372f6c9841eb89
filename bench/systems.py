"""Starts and ends the two systems that are compared, with the same durability, on free loopback ports."""

import json
import os
import pathlib
import random
import shutil
import signal
import socket
import statistics
import subprocess
import time

import probe

ZOOKEEPER_JAR = pathlib.Path("/usr/share/java/zookeeper.jar")
START_SECONDS_MAX = 300
STOP_SECONDS_MAX = 60
BENCH_SECONDS_MAX = 3600
WARM_UP_ROUNDS_MAX = 30
GIVEN_PORTS = set()  # A port that was given out may not be bound yet.


def free_port():
    """Below the ports that the system gives to outgoing connections, so that a killed server finds its own again."""
    while True:
        port = random.randrange(20000, 32000)
        if port in GIVEN_PORTS:
            continue
        GIVEN_PORTS.add(port)
        with socket.socket() as listener:
            try:
                listener.bind(("127.0.0.1", port))
                return port
            except OSError:
                continue


def install_zookeeper():
    if ZOOKEEPER_JAR.is_file():
        return
    print("installing Debian's zookeeper (apt-get install zookeeper)", flush=True)
    environment = dict(os.environ, DEBIAN_FRONTEND="noninteractive")
    # The package alone: its daemon is another one (zookeeperd) and is not wanted.
    subprocess.run(["apt-get", "update", "-qq"], check=False, env=environment)
    subprocess.run(
        ["apt-get", "install", "-y", "-qq", "--no-install-recommends", "zookeeper", "default-jre-headless"],
        check=True,
        env=environment,
    )


def make_key_store(folder: pathlib.Path) -> tuple[pathlib.Path, pathlib.Path]:
    """Returns a key store and its self-signed certificate, both as PEM."""
    store, certificate = folder / "store.pem", folder / "certificate.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", "/CN=localhost", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", str(store),
                    "-out", str(certificate)], check=True, capture_output=True)
    store.write_text(store.read_text() + certificate.read_text())
    return store, certificate


def tied(command):
    """The command, as a process that ends with this one, however that ends."""
    return ["setpriv", "--pdeathsig", "KILL", *command]


class Server:
    """One process on a directory of its own. It is ended by its process id, never by name."""

    def __init__(self, folder, number, is_observer=False):
        self.folder = folder
        self.number = number
        self.is_observer = is_observer
        self.port, self.peer_port, self.election_port = free_port(), free_port(), free_port()
        self.secure_port = None  # If it has one, the load goes there.
        self.process = None
        (folder / "data").mkdir(parents=True)
        (folder / "data" / "myid").write_text(f"{number}\n")

    @property
    def address(self):
        return f"127.0.0.1:{self.secure_port or self.port}"

    @property
    def line(self):
        """What every server of its cluster has in its configuration."""
        return f"127.0.0.1:{self.peer_port}:{self.election_port}" + (":observer" if self.is_observer else "")

    def write_config(self, snap_count, peers, settings):
        # Nothing here touches durability: both flush every write before they acknowledge it, as they do by default.
        lines = {
            "tickTime": 2000,
            "dataDir": self.folder / "data",
            "clientPort": self.port,
            "clientPortAddress": "127.0.0.1",
            "maxClientCnxns": 0,
            "admin.enableServer": "false",
            **({"snapCount": snap_count} if snap_count else {}),
            **({"secureClientPort": self.secure_port} if self.secure_port else {}),
            **settings,
        }
        if len(peers) > 1:
            lines.update({"initLimit": 10, "syncLimit": 5})
            lines.update({f"server.{peer.number}": peer.line for peer in peers})
            lines["peerType"] = "observer" if self.is_observer else "participant"
        config = self.folder / "zoo.cfg"
        config.write_text("".join(f"{key}={value}\n" for key, value in lines.items()))
        return config

    def launch(self, command, environment=None):
        with open(self.folder / "server.log", "ab") as log:
            self.process = subprocess.Popen(tied(command), stdout=log, stderr=log, stdin=subprocess.DEVNULL, cwd=self.folder,
                                            env=os.environ | (environment or {}))

    def is_leader(self):
        return probe.mode(self.port) == "leader"

    def follows(self):
        return probe.mode(self.port) == "follower"

    def stop(self, how=signal.SIGTERM):
        if self.process is None:
            return
        if self.process.poll() is None:
            self.process.send_signal(how)
            try:
                self.process.wait(STOP_SECONDS_MAX)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()
        self.process = None

    def resident_bytes(self):
        pages = int(pathlib.Path(f"/proc/{self.process.pid}/statm").read_text().split()[1])
        return pages * os.sysconf("SC_PAGESIZE")


class System:
    """One server of one system, or several that form a cluster."""

    name = "?"

    def __init__(self, folder, count=1, observers=0):
        self.folder = pathlib.Path(folder) / self.name
        shutil.rmtree(self.folder, ignore_errors=True)
        self.settings = {}  # Further lines of the configuration.
        self.environment = {}  # Further variables of the servers.
        self.listed = [Server(self.folder / str(number), number, number > count) for number in range(1, count + observers + 1)]
        self.servers = self.listed[:count]  # Observers join one by one.

    @property
    def address(self):
        return ",".join(server.address for server in self.servers)

    @property
    def port(self):
        return self.servers[0].port

    @property
    def pids(self):
        return [server.process.pid for server in self.servers]

    def launch(self, server, snap_count=None):
        server.launch(self.command(server.write_config(snap_count, self.listed, self.settings)), self.environment)

    def start(self, snap_count=None, wait=True):
        for server in self.servers:
            self.launch(server, snap_count)
        if wait:
            self.wait_until(lambda: all(probe.answers(server.port) for server in self.servers), "answer")

    def add_observer(self):
        """The next one that is listed joins the running cluster."""
        server = self.listed[len(self.servers)]
        self.servers.append(server)
        self.launch(server)
        self.wait_until(lambda: probe.mode(server.port) == "observer", "take an observer in")

    def leader_and_others(self):
        """Once there is a leader."""
        self.wait_until(lambda: sum(server.is_leader() for server in self.servers) == 1, "have one leader")
        leader = next(server for server in self.servers if server.is_leader())
        return leader, [server for server in self.servers if server is not leader]

    def wait_until(self, claim, what):
        deadline = time.monotonic() + START_SECONDS_MAX
        while not claim():
            for server in self.servers:
                if server.process is not None and server.process.poll() is not None:
                    raise RuntimeError(f"{self.name} ended with {server.process.returncode}: see {server.folder}/server.log")
            if time.monotonic() > deadline:
                raise RuntimeError(f"{self.name} did not {what} within {START_SECONDS_MAX} seconds")
            time.sleep(0.002)

    def stop(self, how=signal.SIGTERM):
        for server in self.servers:
            server.stop(how)

    def kill(self):
        self.stop(signal.SIGKILL)

    def resident_bytes(self):
        return sum(server.resident_bytes() for server in self.servers)

    def settle_memory(self):
        """Gives back what is only waiting to be collected, where the system has such a thing."""

    def snapshot_files(self):
        """(path, size, time of the last write) of every file that belongs to a snapshot."""
        found = []
        for folder, _, names in os.walk(self.folder):
            for name in names:
                if "snap" in name:
                    path = os.path.join(folder, name)
                    try:
                        status = os.stat(path)
                    except FileNotFoundError:
                        continue
                    found.append((path, status.st_size, status.st_mtime))
        return found


class ZooKeeper(System):
    name = "ZooKeeper"

    def command(self, config):
        return [
            "java",
            "-Xmx4g",
            "-cp",
            os.environ.get("ZOOKEEPER_CLASSPATH", str(ZOOKEEPER_JAR)),
            "org.apache.zookeeper.server.quorum.QuorumPeerMain",
            str(config),
        ]

    def settle_memory(self):
        tool = shutil.which("jcmd")
        if tool:
            for pid in self.pids:
                subprocess.run([tool, str(pid), "GC.run"], check=False, capture_output=True, timeout=120)
            time.sleep(2)


class Quorate(System):
    name = "Quorate"

    def __init__(self, folder, binary, count=1, observers=0):
        super().__init__(folder, count, observers)
        self.binary = binary

    def command(self, config):
        return [str(self.binary), "serve", "--config", str(config)]


class Tool:
    """`quorate bench` against one system, its JSON as a dictionary."""

    def __init__(self, binary, folder, connection=()):
        self.connection = connection  # Arguments of every run, such as credentials.
        self.binary = binary
        self.file = pathlib.Path(folder) / "bench.json"

    def run(self, system, *arguments, on=None, watched=None):
        """The load goes to the servers `on`, or to all; the processor time is that of the `watched`, or of the same."""
        load = self.begin(on or system.servers, *arguments, watched=watched)
        outcome = self.finish(load)
        if load.returncode != 0:
            raise RuntimeError(f"{' '.join(load.args)}: exit code {load.returncode}: {outcome}")
        return outcome

    def warm_until_steady(self, system, seconds, *loads):
        """Runs the loads in turn for so many seconds each. A JVM goes on until two rounds in a row gain less than 3 %."""
        best, steady = [0] * len(loads), 0
        for rounds in range(1, WARM_UP_ROUNDS_MAX + 1):
            rates = [self.run(system, *load, "--seconds", seconds, "--warmup", 0)["load"]["operations_per_second"] for load in loads]
            steady = steady + 1 if statistics.mean(rate / max(old, 1) for rate, old in zip(rates, best)) < 1.03 else 0
            best = [max(pair) for pair in zip(rates, best)]
            if steady == 2 or not isinstance(system, ZooKeeper):
                break
        print(f"{system.name} is {'' if rounds < WARM_UP_ROUNDS_MAX else 'NOT '}warm after {rounds * seconds * len(loads):.0f} s", flush=True)

    def begin(self, servers, *arguments, watched=None):
        """The process, under way on these servers; finish() has what it measured."""
        self.file.unlink(missing_ok=True)
        command = [str(self.binary), "bench", "--servers", ",".join(server.address for server in servers)]
        for server in watched or servers:
            command += ["--server-pid", str(server.process.pid)]
        command += [str(argument) for argument in (*self.connection, *arguments)] + ["--json", str(self.file)]
        return subprocess.Popen(tied(command), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def finish(self, load):
        output, _ = load.communicate(timeout=BENCH_SECONDS_MAX)
        if not self.file.is_file():
            raise RuntimeError(f"{' '.join(load.args)}\n{output}")
        return json.loads(self.file.read_text())
