#!/usr/bin/python3
"""Without a secret, only a listed machine is a member (S-309): copies are refused, and NAT and proxies work.

Each server runs in a network namespace of its own, on a bridge that only this test can reach.
"""

import contextlib
import shutil
import socket
import subprocess
import sys

from harness import cases, containers, protocol, servers, waiting
from harness.cases import check, same
from harness.upgrades import BASE_LEVEL

PEER_PORT = 2888
SECRET = b"a value for members only"
REFUSAL = "claims to be server 3"
WAY_ON = "give all servers a cluster secret"
# Carries each connection from a listed address to the same machine's loopback interface, as a sidecar does.
PROXY = """
import asyncio, contextlib, sys

async def carry(reader, writer):
    with contextlib.suppress(OSError):
        while data := await reader.read(65536):
            writer.write(data)
            await writer.drain()
    writer.close()

async def accepted(reader, writer):
    with contextlib.closing(writer), contextlib.suppress(OSError):
        far_reader, far_writer = await asyncio.open_connection("127.0.0.1", int(sys.argv[2]))
        await asyncio.gather(carry(reader, far_writer), carry(far_reader, writer))

async def main():
    await (await asyncio.start_server(accepted, sys.argv[1], int(sys.argv[2]))).serve_forever()

asyncio.run(main())
"""


def address_of(place):
    return f"10.77.0.{place}"


def line(host):
    return f"{host}:{PEER_PORT}:3888"


class Machine(servers.Quorate):
    """The server `number` on the machine at `place`, whose file lists the machines 1 to 3."""

    def __init__(self, stack, binary, number, place):
        lines = {f"server.{each}": line(address_of(each)) for each in (1, 2, 3)}
        super().__init__(binary, {"initLimit": "10", "syncLimit": "5", "clientPortAddress": "0.0.0.0", **lines})
        self.stack, self.number, self.address = stack, number, address_of(place)
        (self.data / "myid").write_text(f"{number}\n")
        holder = stack.enter_context(subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec cat"],
                                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        holder.stdout.readline()
        self.wrapper = ("nsenter", f"--net=/proc/{holder.pid}/ns/net")
        cable = f"cable{place}"
        subprocess.run(f"ip link add {cable} master br0 up type veth peer name eth0 address 02:00:00:00:00:{place:02x} "
                       f"netns {holder.pid}".split(), check=True)
        stack.callback(subprocess.run, ["ip", "link", "delete", cable], check=True)
        stack.callback(self.destroy)
        self.ip("link set lo up", f"address add {self.address}/24 dev eth0", "link set eth0 up")

    def ip(self, *commands):
        subprocess.run([*self.wrapper, "ip", "-batch", "-"], input="\n".join(commands) + "\n", text=True, check=True)

    def translate(self):
        """Its connections come from an address that no line names, as behind NAT or from a second interface."""
        source = address_of(100 + int(self.address.rsplit(".", 1)[1]))
        self.ip(f"address add {source}/32 dev eth0", f"route replace 10.77.0.0/24 dev eth0 src {source}")

    def put_behind_proxy(self):
        self.settings[f"server.{self.number}"] = line("127.0.0.1")
        proxy = subprocess.Popen([*self.wrapper, sys.executable, "-c", PROXY, self.address, str(PEER_PORT)])
        self.stack.enter_context(proxy)
        self.stack.callback(proxy.kill)

    def forbid_dialing(self, other):
        self.ip(f"rule add to {other.address} ipproto tcp dport {PEER_PORT} prohibit")

    def attempt(self, request):
        """The reply to one request in a new session, or None if the server gives none."""
        try:
            with contextlib.closing(protocol.Connection(self.port, 3, self.address)) as connection:
                connection.connect()
                return request(connection)
        except containers.CONNECTION_ERRORS:
            return None

    def answers_handshakes(self):
        return self.attempt(lambda connection: connection.exists("/")) is not None

    def is_leader(self):
        with socket.create_connection((self.address, self.port), timeout=5) as connection:
            connection.sendall(b"srvr")
            return b"Mode: leader" in b"".join(iter(lambda: connection.recv(65536), b""))

    def has_logged(self, phrase):
        return phrase in self.log_path.read_text()


@contextlib.contextmanager
def network(options, binary=None):
    """Yields three machines whose servers have not started, and a function that adds a machine."""
    machines = []
    with contextlib.ExitStack() as stack:
        def add(number, place):
            machines.append(Machine(stack, binary or options.quorate, number, place))
            return machines[-1]

        try:
            yield [add(number, number) for number in (1, 2, 3)], add
        except Exception:
            print("\n".join(f"-- server {each.number} at {each.address}:\n{each.log_tail(12)}" for each in machines))
            raise


def serve(*machines):
    """Starts those that do not run, and waits until each grants a session, which takes a quorum."""
    for machine in machines:
        if not machine.is_running():
            machine.launch()
    for machine in machines:
        machine.wait_until_serving(30)


def direct(_members):
    pass


def behind_nat(members):
    for member in members:
        member.translate()


def behind_proxies(members):
    for member in members:
        member.put_behind_proxy()


def with_wildcards_behind_nat(members):
    behind_nat(members)
    for member in members:
        member.settings[f"server.{member.number}"] = line("0.0.0.0")


def one_way(members):
    for member in members[:2]:
        member.forbid_dialing(members[2])


def one_way_from_a_second_listed_address(members):
    one_way(members)
    members[2].translate()
    for member in members:
        member.settings["multiAddress.enabled"] = "true"
        member.settings["server.3"] += "|" + line(address_of(103))


def copies_are_refused(options, arrange):
    """The cluster forms and takes its member back, while a machine with that member's files gets nothing."""
    with network(options) as (members, add):
        arrange(members)
        serve(*members)
        same(members[0].attempt(lambda client: client.create("/secret", SECRET).error), 0, "the write")
        members[2].stop()
        empty, whole = add(3, 8), add(3, 9)
        shutil.copytree(members[2].data, whole.data, dirs_exist_ok=True)
        for copy in (empty, whole):
            copy.settings["quorumListenOnAllIPs"] = "true"
            copy.launch()

        def are_refused():
            check(not empty.answers_handshakes() and not whole.answers_handshakes(), "a copy serves")
            return empty.has_logged(WAY_ON) and whole.has_logged(WAY_ON)

        waiting.until(are_refused, 30, "the copies learn why they are refused", every=0.2)
        check(members[0].has_logged(REFUSAL), "the members do not log the refusal")
        files = [path for path in empty.data.rglob("*") if path.is_file()]
        check(not servers.files_hold(files, SECRET), "the copy has data")
        serve(*members)
        check(not (members[2].data / "damaged").exists(), "the member has set its data aside")
        are_refused()


def nat_and_one_way_need_a_secret(options):
    with network(options) as (members, _):
        serve(*members)
        members[2].stop()
        members[2].translate()
        one_way(members)
        members[2].launch()
        waiting.until(lambda: members[2].has_logged(WAY_ON) or members[2].answers_handshakes(), 30, "the others decide")
        check(members[2].has_logged(WAY_ON), "the server is not refused")
        check(members[0].has_logged(REFUSAL), "the members do not log the refusal")
        secret = members[0].home / "secret"
        secret.write_text("the secret of this test's cluster\n")
        for member in members:
            member.stop()
            member.settings["clusterSecretFile"] = str(secret)
        serve(*members)


def a_name_leads_to_a_new_machine(options):
    """As when a pod or a container is replaced. Each server's own name service is the file /etc/hosts."""
    with network(options) as (members, add):
        successor = add(3, 7)
        hosts = successor.home / "hosts"
        hosts.write_text("".join(f"{each.address} s{each.number}\n" for each in members))
        subprocess.run(["mount", "--bind", hosts, "/etc/hosts"], check=True)
        successor.stack.callback(subprocess.run, ["umount", "/etc/hosts"], check=True)
        for machine in (*members, successor):
            machine.settings.update({f"server.{number}": line(f"s{number}") for number in (1, 2, 3)})
        serve(*members)
        members[2].kill()
        hosts.write_text("".join(f"{each.address} s{each.number}\n" for each in (*members[:2], successor)))
        serve(successor)


def a_server_joins_before_it_is_listed(options):
    with network(options) as (members, add):
        joiner = add(4, 4)
        behind_nat([*members, joiner])
        serve(*members)
        joiner.settings["server.4"] = line(joiner.address)
        joiner.launch()
        waiting.until(lambda: joiner.has_logged("asks to join"), 30, "it learns that a cluster exists")
        for member in members:
            member.stop()
            member.settings["server.4"] = line(joiner.address)
            serve(member)
        serve(joiner)


def upgrades(options, arrange):
    """One server at a time, and back. In each mixed cluster the leader also dies once."""
    with network(options, options.older) as (members, _):
        arrange(members)
        for member in members:
            member.settings["maxFeatureLevel"] = str(BASE_LEVEL)
        serve(*members)
        for binary in (options.quorate, options.older):
            for member in members:
                member.stop()
                member.binary = binary
                serve(*members)
                leader = waiting.until(lambda: next(filter(Machine.is_leader, members), None), 30, "one server leads")
                leader.kill()
                serve(*(each for each in members if each is not leader))
                serve(*members)
        check(not any((member.data / "damaged").exists() for member in members), "a member has set its data aside")


def main():
    parser = servers.arguments(__doc__)
    parser.add_argument("--older", metavar="BIN", help="also upgrade clusters of this earlier release")
    options = parser.parse_args()
    report = cases.Report(options.only)
    if not containers.isolate():
        report.not_tested("listed machines", containers.UNAVAILABLE)
        report.finish()
    for arrange in (direct, with_wildcards_behind_nat, behind_proxies, one_way_from_a_second_listed_address):
        report.run(f"copies are refused: {arrange.__name__.replace('_', ' ')}", copies_are_refused, options, arrange)
    report.run("NAT and a one-way network together need a secret", nat_and_one_way_need_a_secret, options)
    report.run("a name leads to a new machine", a_name_leads_to_a_new_machine, options)
    report.run("a server joins before it is listed", a_server_joins_before_it_is_listed, options)
    for arrange in (direct, behind_nat, behind_proxies, one_way) if options.older else ():
        report.run(f"upgrade: {arrange.__name__.replace('_', ' ')}", upgrades, options, arrange)
    report.finish()


if __name__ == "__main__":
    main()
