"""Several servers that form a cluster, each with a configuration directory as ZooKeeper's: zoo.cfg, myid, server.N lines."""

import contextlib
import shutil

from . import protocol, servers, waiting
from .cases import check
from .links import Links

LIMITS = {"initLimit": "10", "syncLimit": "5"}


class Cluster:
    """Servers 1 to `count`, or those of `ids`, not started. With `proxied` every link between two of them goes through `links`.

    `observers` are numbers; `wrappers` are commands that start a server, by number.
    """

    def __init__(self, options, count=3, settings=None, proxied=False, directories=None, observers=(), wrappers=None, ids=None):
        self.members = {}
        self.peer_ports = {number: servers.free_port() for number in ids or range(1, count + 1)}
        self.election_ports = {number: servers.free_port() for number in self.peer_ports}
        pairs = [(a, b) for a in self.peer_ports for b in self.peer_ports if a != b]
        self.links = Links({(a, b): self.peer_ports[b] for a, b in pairs}) if proxied else None
        for number in self.peer_ports:
            directory = (directories or {}).get(number)
            member = servers.tested(options, {**LIMITS, **(settings or {})}, directory)
            member.number = number
            member.is_member = True
            for other in self.peer_ports:
                role = ":observer" if other in observers else ""
                member.settings[f"server.{other}"] = f"127.0.0.1:{self._port_to(number, other)}:{self.election_ports[other]}{role}"
            if number in observers:
                member.settings["peerType"] = "observer"
            member.wrapper = (wrappers or {}).get(number, ())
            self.members[number] = member
            self._name(member)

    def _port_to(self, here, there):
        """Where server `here` finds server `there`; its own line says where it listens."""
        return self.peer_ports[there] if here == there or not self.links else self.links.ports[here, there]

    @staticmethod
    def _name(member):
        (member.data / "myid").write_text(f"{member.number}\n")

    def __iter__(self):
        return iter(self.members.values())

    def start(self, seconds=60):
        for member in self:
            member.launch()
        for member in self:
            member.wait_until_serving(seconds)
        for member in self:
            if "maxFeatureLevel" not in member.settings:
                waiting.for_the_last_raise(lambda: member.four_letter_word("mntr", quiet=True))
        return self

    def destroy(self):
        for member in self:
            member.destroy()
        if self.links:
            self.links.close()

    def wipe(self, member):
        """A new disk in its place: nothing is left but the server's number."""
        shutil.rmtree(member.data)
        member.data.mkdir()
        self._name(member)

    def move(self, member, data):
        """Its disk is another one from now on; whoever put it there wrote the server's number on it."""
        member.data = data
        member.settings["dataDir"] = str(data)
        self._name(member)

    # Who is what.

    def leader(self, seconds=20, besides=()):
        """The one server of those not in `besides` that says it leads."""

        def found():
            leaders = [member for member in self if member not in besides and role(member) == "leader"]
            return leaders[0] if len(leaders) == 1 else None

        return waiting.until(found, seconds, f"one leader is there ({self.roles()})")

    def followers(self, leader):
        return [member for member in self if member is not leader]

    def roles(self):
        return ", ".join(f"{member.number} {role(member) or 'down'}" for member in self)

    def hosts(self, first=None):
        """The connection string."""
        members = sorted(self, key=lambda member: member is not first)
        return ",".join(f"127.0.0.1:{member.port}" for member in members)

    def log_tails(self, lines=15):
        return "\n".join(f"-- server {member.number}:\n{member.log_tail(lines)}" for member in self)


@contextlib.contextmanager
def running(cluster):
    """Starts its servers and ends them, whatever happens; after a failure their logs are printed."""
    try:
        yield cluster.start()
    except Exception:
        print(cluster.log_tails())
        raise
    finally:
        cluster.destroy()


def role(member):
    """leader, follower, observer or standalone; None of a server that does not serve."""
    if not member.is_running():
        return None
    answer = member.four_letter_word("srvr", quiet=True, seconds=0.5).decode(errors="replace")
    modes = [line[6:] for line in answer.splitlines() if line.startswith("Mode: ")]
    return modes[0] if modes else None


def figures(member):
    """What mntr says, by name without `zk_`."""
    lines = member.four_letter_word("mntr", quiet=True).decode(errors="replace").splitlines()
    return dict(line[3:].split("\t", 1) for line in lines if line.startswith("zk_") and "\t" in line)


def synced(member, seconds=30, **connect):
    """A session at this server that sees all that was acknowledged anywhere before (protocol 3.8: sync)."""
    connection = protocol.opened(member.port, **connect)
    reply = connection.call(protocol.OPCODES["sync"], protocol.buffer("/"), seconds=seconds)
    if reply.error:
        raise protocol.Closed(f"sync at server {member.number}: {reply}")
    return connection


def have_the_same(cluster, parent):
    """Every server serves the same children of that znode, with the same data and stats."""

    def content(member):
        reader = synced(member, 60)
        found = [(name, str(reader.get(f"{parent}/{name}").body)) for name in sorted(reader.children(parent).body[0])]
        reader.close_session()
        return found

    contents = {member.number: content(member) for member in cluster}
    check(len({str(each) for each in contents.values()}) == 1, f"servers differ: {contents}")
    have_the_same_digests(cluster)


def have_the_same_digests(cluster):
    """I-301, R-906: of all znodes, at each zxid that all still know one of."""
    digests = [dict(line.split(": ") for line in member.four_letter_word("hash").decode().splitlines()) for member in cluster]
    for zxid in set.intersection(*(set(each) for each in digests)):
        check(len({each[zxid] for each in digests}) == 1, f"states differ at {zxid}: {[each[zxid] for each in digests]}")
