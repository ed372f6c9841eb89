#!/usr/bin/python3
"""`reconfig` as kazoo sends it: members join, leave and are replaced, versions are compared, and what cannot be is refused.

One client asks for everything, at the leader: no change of the others may cost it its connection.
"""

import pathlib

from kazoo import exceptions
from kazoo.client import KazooClient

from harness import cases, servers, waiting
from harness.cases import check, same
from harness.cluster import Cluster, have_the_same_digests, running, synced
from harness.cluster_load import ClusterLoad

CONFIG = "/zookeeper/config"
SETTINGS = {"reconfigEnabled": "true", "tickTime": "1000", "initLimit": "5"}  # So long a server may not answer.


class Reconfig:
    def __init__(self, options):
        self.options = options
        self.cluster = Cluster(options, 5, SETTINGS)
        for member in self.cluster:
            for other in self.cluster:
                member.settings[f"server.{other.number}"] += f":participant;127.0.0.1:{other.port}"
        self.lines = {number: f"server.{number}={self.cluster.members[5].settings[f'server.{number}']}" for number in self.cluster.members}
        # Who comes later is listed by itself alone.
        for member in self.cluster:
            for number in {4, 5} - {member.number}:
                member.settings.pop(f"server.{number}")
        founders = [self.cluster.members[number] for number in (1, 2, 3)]
        for member in founders:
            member.launch()
        for member in founders:
            member.wait_until_serving()
        self.boss = self.connected(auth_data=[("digest", "super:secret")])
        self.states = []
        self.boss.exists("/")  # start() can return before kazoo has told listeners of the first connection.
        self.boss.add_listener(self.states.append)

    def connected(self, **how):
        client = KazooClient(f"127.0.0.1:{self.cluster.leader().port}", timeout=30, **how)
        client.start(30)
        return client

    def founded(self):
        """What the files say is what a client reads."""
        same(self.read()[0], [self.lines[number] for number in (1, 2, 3)], "members")

    def read(self):
        """The lines of the members, and the version."""
        *lines, version = self.boss.get(CONFIG)[0].decode().splitlines()
        return lines, int(version.removeprefix("version="), 16)

    def change(self, members, joining=None, leaving=None, new_members=None):
        """Asks for it on top of what there is; then these are the members, whoever is asked."""
        _, before = self.read()
        events = []
        self.boss.get(CONFIG, watch=events.append)
        text, stat = self.boss.reconfig(joining, leaving, new_members, before)
        wanted = [self.lines[number] for number in members] + [f"version={stat.mzxid:x}"]
        same(text.decode().splitlines(), wanted, "the answer")
        check(stat.mzxid > before, f"version {before:x} is followed by {stat.mzxid:x}")
        same(self.boss.get(CONFIG), (text, stat), CONFIG)
        waiting.until(lambda: events, 20, "who watches the configuration is told")
        for number in members:
            self.cluster.members[number].wait_until_serving()
            reader = synced(self.cluster.members[number])
            same(reader.get(CONFIG).body[0], text, f"{CONFIG} at server {number}")
            reader.close_session()
        same(self.states, [], "what the client saw of its connection")

    def joins(self):
        self.cluster.members[4].launch()
        self.change((1, 2, 3, 4), joining=self.lines[4])

    def leaves(self):
        self.change([number for number in (1, 2, 3, 4) if number != self.follower()], leaving=str(self.follower()))

    def is_replaced(self):
        """Who left comes back and server 4 goes, in one step."""
        self.change((1, 2, 3), new_members=",".join(self.lines[number] for number in (1, 2, 3)))

    def two_are_replaced(self):
        """MEMB-05: one step under load changes two of three servers. Nothing is lost, and who is at the one that stays notices nothing."""
        stays = self.cluster.leader()
        new = sorted((stays.number, 4, 5))
        self.cluster.members[5].launch()
        load = ClusterLoad(self.cluster, "replaced", struck=self.cluster.followers(stays))
        load.go_on(200)
        self.change(new, new_members=",".join(self.lines[number] for number in new))
        load.go_on(200, also_moving=True)
        load.end()
        return load.judge(self.options.quorate, [self.cluster.members[number] for number in new])

    def follower(self):
        return self.cluster.followers(self.cluster.leader())[0].number

    def refused(self):
        """Each with its own error, and nothing changes."""
        before = self.read()
        one = self.lines[self.cluster.leader().number]
        absent = (f"server.{number}=127.0.0.1:{servers.free_port()}:{servers.free_port()};127.0.0.1:{servers.free_port()}" for number in (5, 6))
        stranger = self.connected()
        for client, wanted, request in (
            (self.boss, exceptions.BadVersionError, (None, "2", None, before[1] - 1)),
            (self.boss, exceptions.BadArgumentsError, ("nonsense", None, None)),
            (self.boss, exceptions.BadArgumentsError, (None, None, one)),
            (self.boss, exceptions.NewConfigNoQuorumError, (None, None, ",".join([one, *absent]))),
            (stranger, exceptions.NoAuthError, (None, "2", None)),
        ):
            try:
                raise cases.Failure(f"reconfig{request} was answered {client.reconfig(*request)}, not {wanted.__name__}")
            except wanted:
                same(self.read(), before, f"the configuration after reconfig{request}")
        stranger.stop()
        stranger.close()
        same(self.states, [], "what the client saw of its connection")


def connections_to(port):
    rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return sum(row[2].endswith(f":{port:04X}") and row[3] == "01" for row in rows)  # 01: established.


def moved(options):
    """A member gets another address, and the files of the others still name the old one. They find it all the same, and so they
    notice at once when its process is gone (R-221)."""
    with running(Cluster(options, 3, SETTINGS)) as cluster:
        leader = cluster.leader()
        member, other = cluster.followers(leader)
        name, port = f"server.{member.number}", servers.free_port()
        member.kill()
        member.settings[name] = f"127.0.0.1:{port}:{servers.free_port()}"
        member.start()
        boss = KazooClient(f"127.0.0.1:{leader.port}", timeout=30, auth_data=[("digest", "super:secret")])
        boss.start(30)
        boss.reconfig(f"{name}={member.settings[name]}:participant;{member.port}", None, None)
        boss.stop()
        boss.close()
        waiting.until(lambda: connections_to(port) >= 4, 30, "both others have their two links to the new address")
        synced(member).close_session()
        gone = f"server {member.number} is down"
        before = other.log_tail(999).count(gone)
        member.kill()
        waiting.until(lambda: other.log_tail(999).count(gone) > before, 10, "its death is noticed")


def shared_loopback(options):
    """Strimzi gives every server the client address 127.0.0.1:12181. On one machine only observers that do not run can
    share it. The reconfig is sent to an observer, with a voter down."""
    with running(Cluster(options, 4, SETTINGS, observers=(4,))) as cluster:
        asked = cluster.members[4]
        down = next(member for member in cluster.followers(cluster.leader()) if member is not asked)
        lines = [f"server.{number}=127.0.0.1:{servers.free_port()}:{servers.free_port()}:observer;127.0.0.1:12181" for number in (8, 9)]
        boss = KazooClient(f"127.0.0.1:{asked.port}", timeout=30, auth_data=[("digest", "super:secret")])
        boss.start(30)
        boss.reconfig(lines[0], None, None)
        down.kill()
        same(boss.reconfig(lines[1], None, None)[0].decode().splitlines()[4:6], lines, "the new lines")
        boss.stop()
        boss.close()
        down.start()
        for member in cluster:
            same(synced(member).get(CONFIG).body[0].decode().splitlines()[4:6], lines, f"lines at server {member.number}")
        have_the_same_digests(cluster)


def other_spellings(options):
    """R-808: the files have IP addresses, and the requests name the same servers as localhost."""
    with running(Cluster(options, 3, SETTINGS)) as cluster:
        leader = cluster.leader()
        member, other = cluster.followers(leader)
        boss = KazooClient(f"127.0.0.1:{leader.port}", timeout=30, auth_data=[("digest", "super:secret")])
        boss.start(30)

        def line(number, place, role="participant"):
            return f"server.{number}=localhost:{place}:{servers.free_port()}:{role};{servers.free_port()}"

        def refused(joining, reason):
            try:
                raise cases.Failure(f"{joining} was answered {boss.reconfig(joining, None, None)}")
            except exceptions.NewConfigNoQuorumError:
                waiting.until(lambda: reason in leader.log_tail(999), 30, f"the leader logs: {reason}")

        refused(line(7, cluster.peer_ports[other.number], "observer"), f"of server {other.number}")
        boss.reconfig(None, str(member.number), None)
        refused(line(member.number, servers.free_port()), "has not connected with an empty data directory")
        check(not (member.data / "damaged").exists(), "a request for another address has reset the removed server")
        by_name = member.settings[f"server.{member.number}"].replace("127.0.0.1", "localhost")
        text, _ = boss.reconfig(f"server.{member.number}={by_name}:participant;{member.port}", None, None)
        check(by_name in text.decode(), f"the new members: {text}")
        boss.stop()
        boss.close()
        member.wait_until_serving()
        member.kill()
        member.start()
        have_the_same_digests(cluster)
        check("differs from the one in its log" not in member.log_tail(9999), "it takes itself for a relocated copy")


def main():
    options = servers.arguments(__doc__.splitlines()[0]).parse_args()
    report = cases.Report(options.only)
    reconfig = Reconfig(options)
    for name, case in (("three servers as configured", reconfig.founded), ("joining", reconfig.joins), ("refusals", reconfig.refused),
                       ("leaving", reconfig.leaves), ("new members", reconfig.is_replaced),
                       ("two of three under load", reconfig.two_are_replaced)):  # fmt: skip
        report.run(name, case, before_failure=reconfig.cluster.log_tails)
    reconfig.boss.stop()
    reconfig.boss.close()
    reconfig.cluster.destroy()
    report.run("another address than the files know", moved, options)
    report.run("a removed server returns under its host name", other_spellings, options)
    report.run("one loopback address for several servers", shared_loopback, options)
    report.finish()


if __name__ == "__main__":
    main()
