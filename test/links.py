#!/usr/bin/python3
"""Three servers whose links fail: cut, one-way, slow, lossy, narrow, broken, half-open, repeated (F-101 to F-110 with real processes).

All links run through the project's own proxy (F-008). A minority serves nobody in the dark: it lets its clients go (R-717);
the majority goes on; afterwards everybody has the same. Five servers are parted into two and three.
"""

import random
import time

from harness import cases, protocol, servers, waiting
from harness.cases import check
from harness.cluster import Cluster, figures, have_the_same_digests, role, running, synced
from harness.cluster_load import ClusterLoad
from harness.history import History, RegisterClient
from harness.segments import newest_segment, oldest_segment

SESSION_TIMEOUT = 6000
SLOW_MS = (90, 60)  # Each way, and up to so much more: a round trip takes 300 ms at most, an election timeout is 1000.
SNAP_COUNT = 2000
SNAPSHOT_BYTES = 4 << 20
ASKED, MEANWHILE = "/asked-of-the-few", "/written-meanwhile"
NO_NODE = -101


class Links:
    """The cases; each leaves all links whole."""

    def __init__(self, options, cluster):
        self.options, self.cluster = options, cluster
        self.chance = random.Random(options.seed)
        self.loads = 0

    def load(self, struck=()):
        self.loads += 1
        load = ClusterLoad(self.cluster, f"links{self.loads}", struck)
        load.go_on(200)
        return load

    def finish(self, load):
        load.end()
        for member in self.cluster:
            member.wait_until_serving()
        return load.judge(self.options.quorate)

    def cut_off(self, leads):
        """One server hears nobody: its clients are let go before they could believe in what others are given (R-717)."""
        leader = self.cluster.leader()
        lonely = leader if leads else self.chance.choice(self.cluster.followers(leader))
        load = self.load([lonely])
        client = protocol.opened(lonely.port, SESSION_TIMEOUT)
        cases.same(client.create(f"{load.parent}/lonely", b"", flags=1).error, 0, "create an ephemeral")
        self.cluster.links.isolate(lonely.number)
        try:
            waiting.until(lambda: let_go(client), SESSION_TIMEOUT / 1000, "the server that was cut off lets its client go", every=0.2)
            load.go_on(400)
            leader_now = self.cluster.leader(besides=[lonely])
            check(not leads or leader_now is not lonely, "somebody else leads")
        finally:
            self.cluster.links.rejoin(lonely.number)
        load.go_on(50)
        waiting.until(lambda: role(lonely) == "follower", 30, "the server that was cut off follows")
        return self.finish(load)

    def one_link_is_cut(self):
        """Leader and one follower do not hear each other, the third hears both: no quarrel, no standstill."""
        leader = self.cluster.leader()
        follower = self.chance.choice(self.cluster.followers(leader))
        load = self.load([leader, follower])
        self.cluster.links.cut(leader.number, follower.number)
        load.go_on(400)
        self.cluster.links.heal(leader.number, follower.number)
        load.go_on(50)
        return self.finish(load)

    def mute_leader(self):
        """The leader hears everybody and nobody hears it."""
        leader = self.cluster.leader()
        load = self.load([leader])
        for follower in self.cluster.followers(leader):
            self.cluster.links.mute(leader.number, follower.number)
        load.go_on(400)
        self.cluster.leader(besides=[leader])
        self.cluster.links.rejoin(leader.number)
        load.go_on(50)
        return self.finish(load)

    def slow_links(self):
        """F-102: as long as a round trip takes less than half an election timeout, links are slow, and nothing else happens."""
        leader, elections = self.cluster.leader(), self.elections()
        load = self.load()
        self.each_pair(lambda a, b: self.cluster.links.delay(a, b, *SLOW_MS))
        load.go_on(10)
        cases.same((self.cluster.leader().number, self.elections()), (leader.number, elections), "leader and elections")
        self.each_pair(lambda a, b: self.cluster.links.delay(a, b, 0))
        return self.finish(load)

    def lossy_links(self):
        """F-101, R-307: what has to be sent again delays all that follows. Afterwards it is as before."""
        load = self.load()
        self.each_pair(lambda a, b: self.cluster.links.lose(a, b, 0.1))
        load.go_on(20)
        self.each_pair(lambda a, b: self.cluster.links.lose(a, b, 0))
        load.go_on(1000, seconds=10)
        return self.finish(load)

    def slow_follower(self):
        """F-108, R-610, RAFT-26: it falls behind, and nobody waits for it."""
        leader = self.cluster.leader()
        follower = self.chance.choice(self.cluster.followers(leader))
        load = self.load([follower])
        self.cluster.links.narrow(leader.number, follower.number, 50_000)
        self.cluster.links.delay(leader.number, follower.number, 200)
        load.go_on(2000, seconds=20)
        pause = load.longest_pause()
        self.cluster.links.narrow(leader.number, follower.number, 0)
        self.cluster.links.delay(leader.number, follower.number, 0)
        check(pause < 1, f"a pause of {pause:.1f} s")
        return self.finish(load)

    def narrow_snapshot(self):
        """F-108, R-804: a snapshot that fills a link for several election timeouts leaves room for heartbeats."""
        leader = self.cluster.leader()
        follower = self.chance.choice(self.cluster.followers(leader))
        load = self.load([follower])
        follower.kill()
        writer = synced(leader)
        ballast = [f"{load.parent}-ballast{number}" for number in range(8)]
        for path in ballast:
            cases.same(writer.create(path, self.chance.randbytes(SNAPSHOT_BYTES // len(ballast))).error, 0, "create ballast")
        lacks = newest_segment(leader)
        waiting.until(lambda: load.go_on(SNAP_COUNT // 4) or oldest_segment(leader) > lacks, 60, "the log goes that the follower lacks")
        load.end()
        sent, elections = int(figures(leader)["snap_count"]), self.elections()
        self.cluster.links.narrow(leader.number, follower.number, SNAPSHOT_BYTES // 4)
        begun = time.monotonic()
        follower.start()
        took = time.monotonic() - begun
        self.cluster.links.narrow(leader.number, follower.number, 0)
        check(int(figures(leader)["snap_count"]) > sent and took > 3, f"no snapshot went through a narrow link: {took:.1f} s")
        now = self.elections()
        cases.same(now.pop(follower.number), "1", "how often the follower looked for a leader since its start")
        cases.same((self.cluster.leader().number, now), (leader.number, elections), "leader and elections")
        for path in ballast:
            writer.delete(path)
        writer.close_session()
        return self.finish(load)

    def elections(self):
        return {member.number: figures(member).get("looking_count") for member in self.cluster if member.is_running()}

    def broken_links(self):
        """Connections that break again and again cost no write, and no client its connection."""
        load = self.load()
        for _ in range(20):
            a, b = self.chance.sample(sorted(self.cluster.members), 2)
            links = self.cluster.links
            fault = self.chance.choice([links.reset, links.half_open, links.repeat, links.corrupt])
            fault(a, b)
            load.go_on(20)
        return self.finish(load)

    def each_pair(self, act):
        for a in self.cluster.members:
            for b in self.cluster.members:
                if a < b:
                    act(a, b)


def parted(options):
    """RAFT-41, F-105: the old leader and a follower on one side, three servers on the other, who go on without them.

    Both of the few store a write that their leader is asked for, and its client hears of no success. Afterwards their logs have the
    others' entries in its place; it comes behind these, because its server asks again, or not at all.
    """
    with running(Cluster(options, 5, proxied=True)) as cluster:
        leader = cluster.leader()
        few = [leader, cluster.followers(leader)[0]]
        split = [(a.number, b.number) for a in few for b in cluster if b not in few]
        history, clients = registers_everywhere(cluster)
        writer = protocol.opened(leader.port, SESSION_TIMEOUT)
        for pair in split:
            cluster.links.cut(*pair)
        writer.send(protocol.OPCODES["create"], protocol.create_body(ASKED))
        for member in few:
            waiting.until(lambda member=member: ASKED.encode() in newest_segment(member).read_bytes(), 30, f"server {member.number} stores it")
        newcomers = [protocol.Connection(member.port) for member in few]
        for newcomer in newcomers:
            newcomer.send_raw(protocol.frame(protocol.connect_request(SESSION_TIMEOUT, 0, b"", 0)))
        for each in (writer, *newcomers):
            each.expect_closed(30)
        many = [client for member, client in clients.items() if member not in few]
        get_answers(many)
        successor = cluster.leader()
        check(successor not in few, "the few have a leader")
        cases.same(synced(successor).create(MEANWHILE).error, 0, f"create {MEANWHILE}")
        for pair in split:
            cluster.links.heal(*pair)
        get_answers(clients.values())
        for client in clients.values():
            client.end()
        check(all(client.is_undisturbed() for client in many), "who is with the majority notices")
        for client in clients.values():
            client.close()
        for member in cluster:
            reader = synced(member)
            asked, meanwhile = reader.exists(ASKED), reader.exists(MEANWHILE)
            check(asked.error == NO_NODE or asked.body[0].czxid > meanwhile.body[0].czxid, f"server {member.number} kept {asked}")
        have_the_same_digests(cluster)
        return history.judge(options.quorate, leader.home / "history.txt")


def registers_everywhere(cluster):
    """A history, and a client of each server that writes it and goes nowhere else."""
    history = History("/registers")
    boss = synced(cluster.leader())
    cases.same(boss.create("/registers").error, 0, "create /registers")
    history.create(boss)
    clients = {member: RegisterClient(history, f"127.0.0.1:{member.port}", member.number) for member in cluster}
    for client in clients.values():
        client.start()
    get_answers(clients.values())
    return history, clients


def get_answers(clients, count=20):
    goals = [(client, client.answers + count) for client in clients]
    waiting.until(lambda: all(client.answers >= goal for client, goal in goals), 60, f"{count} more answers for each client")


def let_go(client):
    """Whether the server has closed the connection; a ping keeps it alive for its part."""
    try:
        client.send(protocol.OPCODES["ping"], b"", protocol.PING_XID)
        client.receive(0.1)
    except protocol.Timeout:
        pass
    except protocol.Closed:
        return True
    return False


def main():
    parser = servers.arguments(__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--long", action="store_true", help="50 rounds")
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    report = cases.Report(options.only)
    with servers.quick_disk() as disk:
        # Small segments and frequent snapshots, so that who was away needs one.
        settings = {"snapCount": str(SNAP_COUNT), "preAllocSize": "1024"}
        cluster = Cluster(options, settings=settings, proxied=True, directories={number: disk / f"{number}" for number in (1, 2, 3)})
        links = Links(options, cluster.start())
        for _ in range(50 if options.long else options.rounds):
            for name, case in (
                ("a follower is cut off", lambda: links.cut_off(False)),
                ("the leader is cut off", lambda: links.cut_off(True)),
                ("one link is cut", links.one_link_is_cut),
                ("the leader is mute", links.mute_leader),
                ("slow links", links.slow_links),
                ("lossy links", links.lossy_links),
                ("a follower behind a slow and narrow link", links.slow_follower),
                ("a snapshot through a narrow link", links.narrow_snapshot),
                ("broken, half-open, repeated and falsified connections", links.broken_links),
            ):
                report.run(name, case, before_failure=cluster.log_tails)
        cluster.destroy()
    report.run("two servers and three", parted, options)
    report.finish()


if __name__ == "__main__":
    main()
