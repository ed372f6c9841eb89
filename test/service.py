#!/usr/bin/python3
"""What each server of a cluster gives its clients: reads as fresh as they ask for, observers that never vote, room for peers."""

import socket
import time

from kazoo.client import KazooClient, KeeperState
from kazoo.exceptions import KazooException, NotReadOnlyCallError

from harness import cases, protocol, servers, waiting
from harness.cases import check, same
from harness.cluster import Cluster, figures, role, running, synced
from harness.cluster_load import ClusterLoad
from harness.dialogue import Dialogue
from scenarios import zkcli

WRITES = 60
DESCRIPTORS = 96
SYNC_LIMIT = 5  # In ticks of a second.
ELECTION_MS = 6000


def with_cluster(case, options, how):
    with running(Cluster(options, **how)) as cluster:
        return case(options, cluster)


def reader_at(member, level=None):
    """An ordinary kazoo client; it says its level again each time it connects, as it does with credentials."""
    client = KazooClient(f"127.0.0.1:{member.port}", timeout=20, auth_data=[("quorate.read", level)] if level else None)
    client.start(20)
    return client


def without_a_majority(_options, cluster):
    """CONS-01, ZK-14, R-717, protocol 8.7: what a server that is cut off still does, for how long, and for whom."""
    lonely = cluster.followers(cluster.leader())[0]
    other = next(member for member in cluster if member is not lonely)
    writer = protocol.opened(other.port)
    same(writer.create("/seen", b"0").error, 0, "create")
    plain, writes, fresh = reader_at(lonely), reader_at(lonely), reader_at(lonely, "linearizable")
    cluster.links.isolate(lonely.number)
    cut = time.monotonic()
    write = writes.create_async("/by-a-minority")
    read = fresh.get_async("/seen")
    stale_until = cut
    while plain.connected:
        same(writer.set("/seen", b"1").error, 0, "a write of the majority")
        # kazoo queues a request that is made just after the connection was lost, and a blocking call would wait for ever.
        answer = plain.get_async("/seen")
        waiting.until(lambda answer=answer: answer.ready() or not plain.connected, 30, "an answer, or the end of the connection")
        if not answer.successful():
            break
        if answer.get()[0] == b"0":
            stale_until = time.monotonic()
    stale = stale_until - cut
    check(0 < stale < SYNC_LIMIT + 2, f"stale reads were answered for {stale:.1f} s")
    for answer, what in ((write, "a write"), (read, "a linearizable read")):
        check(isinstance(answer.exception if answer.ready() else None, Exception) or not answer.ready(), f"{what} succeeded")
    # Who asks for it is served all the same, and moves on when there is a leader again.
    degraded = KazooClient(f"127.0.0.1:{lonely.port}", timeout=20, read_only=True)
    degraded.start(30)
    same(degraded.client_state, KeeperState.CONNECTED_RO, "state of a client that takes what it gets")
    same(degraded.get("/seen")[0], b"0", "what it reads")
    check(isinstance(refusal(lambda: degraded.create("/never")), NotReadOnlyCallError), "a write is not refused")
    same((lonely.four_letter_word("isro"), role(lonely)), (b"ro", "read-only"), "isro, and the mode in srvr")
    cluster.links.rejoin(lonely.number)
    waiting.until(lambda: degraded.client_state == KeeperState.CONNECTED, 30, "the client has everything again")
    degraded.create("/afterwards")
    for client in (plain, writes, fresh, degraded):
        client.stop()
        client.close()
    return f"plain reads were stale for {stale:.1f} s at most, then its clients were let go"


def refusal(call):
    try:
        call()
    except KazooException as refused:
        return refused
    return None


def planned_stop(options, cluster):
    """R-505: with leases on nobody is elected before an election timeout is over, unless the leader that goes hands over."""
    leader = cluster.leader()
    load = ClusterLoad(cluster, "planned", [leader])
    load.go_on(200)
    leader.stop()
    load.go_on(200)
    load.end()
    check(load.longest_pause() < ELECTION_MS / 2000, f"a pause of {load.longest_pause():.1f} s")
    leader.start()
    return load.judge(options.quorate)


def levels(_options, cluster):
    """READ: behind slow links a follower is always late. Who asked for the newest state gets it from there all the same."""
    leader = cluster.leader()
    late = cluster.followers(leader)[0]
    writer = protocol.opened(leader.port)
    same(writer.create("/register", b"0").error, 0, "create")
    readers = {level: reader_at(late, level) for level in (None, "session", "linearizable", "lease")}
    for other in cluster.followers(late):
        cluster.links.delay(late.number, other.number, 20)
    stale = dict.fromkeys(readers, 0)
    for number in range(1, WRITES + 1):
        same(writer.set("/register", b"%d" % number).error, 0, "set")
        answers = {level: client.get_async("/register") for level, client in readers.items()}
        for level, answer in answers.items():
            stale[level] += int(answer.get(20)[0]) < number
    for client in readers.values():
        client.stop()
        client.close()
    same((stale["linearizable"], stale["lease"]), (0, 0), "stale reads of linearizable and lease")
    check(stale[None] > WRITES / 2 and stale["session"] > WRITES / 2, f"the server was not late, so nothing was shown: {stale}")
    return f"of {WRITES} reads {stale[None]} were stale without a level, {stale['session']} with session, none with the others"


def levels_by_hand(_options, cluster):
    """READ-06: zkCli.sh at a follower that is always late, before and after the `addauth` of docs/reads.md."""
    leader = cluster.leader()
    late = cluster.followers(leader)[0]
    writer = protocol.opened(leader.port)
    same(writer.create("/register", b"0").error, 0, "create")
    with Dialogue([zkcli.SHELL, "-server", f"127.0.0.1:{late.port}"], late.home / "zkCli.txt", zkcli.ENVIRONMENT) as shell:

        def numbers():
            return [int(line) for line in shell.lines() if line.isdigit()]

        def stale_reads():
            stale = 0
            for _ in range(10):
                newest = len(numbers()) + 1
                same(writer.set("/register", b"%d" % newest).error, 0, "set")
                shell.order("get /register")
                waiting.until(lambda newest=newest: len(numbers()) == newest, 60, "zkCli.sh shows the register")
                stale += numbers()[-1] < newest
            return stale

        for other in cluster.followers(late):
            cluster.links.delay(late.number, other.number, 100)
        plain = stale_reads()
        shell.order("addauth quorate.read linearizable")
        same(stale_reads(), 0, "stale reads of linearizable")
        check(plain > 0, "the server was not late, so nothing was shown")
    return f"{plain} of 10 reads were stale before, none after"


def peer_ports(_options, cluster):
    """R-806: servers listen for each other where their lines say, and nowhere else; and say what that is worth without TLS."""
    for member in cluster:
        same([can_connect(host, cluster.peer_ports[member.number]) for host in ("127.0.0.1", "127.0.0.2")], [True, False], "who can connect")
        check(member.logs("neither encrypted nor authenticated", 1 << 20), "nobody is warned")


def can_connect(host, port):
    try:
        socket.create_connection((host, port), timeout=5).close()
    except ConnectionRefusedError:
        return False
    return True


def observer(options, cluster):
    """ZK-15: its clients write, read and see a leader die unharmed; where voters are missing it cannot stand in for them."""
    member, second = cluster.members[4], cluster.members[5]
    same((role(member), role(second)), ("observer", "observer"), "the roles that srvr tells")
    leader = cluster.leader()
    load = ClusterLoad(cluster, "observed", [leader])
    load.go_on(200)
    leader.kill()
    load.go_on(200)
    load.end()
    leader.start()
    said = load.judge(options.quorate)
    voters = [each for each in cluster if each not in (member, second)]
    for each in (member, second):
        each.kill()
    unaffected = protocol.opened(voters[0].port)
    same(unaffected.create("/without-observers").error, 0, "a write without observers")
    unaffected.close_session()
    member.start()
    client = protocol.opened(member.port, 30000)
    for voter in voters[:2]:
        voter.kill()
    client.send(protocol.OPCODES["create"], protocol.create_body("/by-a-minority"))
    waiting.until(lambda: role(voters[2]) is None, 30, "one voter of three does not go on with the observer's help")
    for voter in voters[:2]:
        voter.launch()
    for voter in voters[:2]:
        voter.wait_until_serving()
    same(role(member) or waiting.until(lambda: role(member), 30, "the observer serves again"), "observer", "the role afterwards")
    synced(member).close_session()
    return said


def crowd(_options, cluster):
    """Clients may take what descriptors there are, and the other servers still get through to this one."""
    crowded = cluster.followers(cluster.leader())[0]
    held = []
    try:
        while len(held) < 2 * DESCRIPTORS:
            held.append(protocol.opened(crowded.port))
    except (protocol.Closed, protocol.Timeout, OSError):
        pass
    check(DESCRIPTORS / 4 < len(held) < DESCRIPTORS, f"{len(held)} clients found room")
    for other in cluster.followers(crowded):
        other.kill()
        other.start()
        waiting.until(lambda: figures(other).get("server_state"), 30, "the restarted server has a leader")
    same(held[0].create("/from-the-crowd").error, 0, "a write of a client among many")
    return f"{len(held)} clients on {DESCRIPTORS} descriptors"


def main():
    options = servers.arguments(__doc__.splitlines()[0]).parse_args()
    report = cases.Report(options.only)
    if options.zookeeper:
        report.skip("reads are as fresh as asked for", "ZooKeeper has no levels")
        report.skip("too many clients at one server", "a Java machine needs more descriptors than such a limit leaves")
    else:
        report.run("reads are as fresh as asked for", with_cluster, levels, options, {"proxied": True})
        report.run("zkCli.sh reads as fresh as it asks for", with_cluster, levels_by_hand, options, {"proxied": True})
        leases = {"proxied": True, "settings": {"leaseReads": "true"}}
        report.run("reads are as fresh as asked for, with leases", with_cluster, levels, options, leases)
        cut_off = {"proxied": True, "settings": {"readonlymode.enabled": "true", "tickTime": "1000", "syncLimit": str(SYNC_LIMIT)}}
        report.run("a server without a majority", with_cluster, without_a_majority, options, cut_off)
        slow = {"settings": {"leaseReads": "true", "electionTimeout": str(ELECTION_MS)}}
        report.run("a leader that is stopped hands over", with_cluster, planned_stop, options, slow)
        wrappers = dict.fromkeys((1, 2, 3), ("prlimit", f"--nofile={DESCRIPTORS}:{DESCRIPTORS}"))
        report.run("too many clients at one server", with_cluster, crowd, options, {"wrappers": wrappers})
    if not options.zookeeper:
        report.run("peers' ports", with_cluster, peer_ports, options, {})
    report.run("an observer serves and does not vote", with_cluster, observer, options, {"count": 5, "observers": [4, 5]})
    report.finish()


if __name__ == "__main__":
    main()
