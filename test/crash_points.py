#!/usr/bin/python3
"""A process that is gone in the midst of a change of its disk, whichever it is (F-202): what was acknowledged is there.

A server's writes, syncs, renames, removals and truncations are counted, and one after the other is its last: in a first start,
in later ones (each finds what the one before has left half done), while it founds a cluster with others, and while it writes its
log and snapshots. What a crash of the whole machine leaves is for the simulator, whose disk forgets, and for the power failures of kill.py and cluster.py.
"""

import contextlib
import random
import shutil
import struct

from harness import cases, protocol, servers, waiting
from harness.cases import check, same
from harness.cluster import Cluster, have_the_same, running, synced
from harness.history import History, RegisterClient
from harness.machine import CRASHED, Machine
from harness.writer import Writer

# Snapshots and new segments come often.
SETTINGS = {"snapCount": "40", "preAllocSize": "1024"}
FIRST_START = 33  # So many changes does it take, about.
FOUNDING = range(17, 43)  # Before them a founder has said nothing, and behind them it is a member.
CLIENTS = 2


def ends_there(server, change):
    code = server.process.wait(60)
    check(code == CRASHED, f"exit code {code} where change {change} was to be the last:\n{server.log_tail()}")


def serves(server):
    """Waits for that, or for its end."""
    return waiting.until(lambda: not server.is_running() or server.answers_handshakes(), 60, "it serves or ends") and server.is_running()


def first_starts(options):
    """Whatever a first start leaves, the next one makes a server of it."""
    with servers.quick_disk() as disk:
        for change in range(1, FIRST_START):
            server = servers.tested(options, SETTINGS, directory=disk / f"{change}")
            machine = Machine(server)
            machine.crash_at(change)
            ends_there(server.launch(), change)
            server.start()
            same(protocol.opened(server.port).create("/a").error, 0, f"a write after a first start that ended at change {change}")
            server.destroy()
            shutil.rmtree(disk / f"{change}")


def alone(options):
    """One directory through all of it: `changes` lives, each longer by one change of the disk than the one before."""
    with servers.quick_disk() as disk:
        server = servers.tested(options, SETTINGS, directory=disk / "data").start()
        machine = Machine(server)
        server.kill()
        writers = []
        for change in range(1, options.changes + 1):
            machine.crash_at(change)
            server.launch()
            if serves(server):
                with contextlib.suppress(protocol.Closed, OSError):
                    verify(server, writers[-1:])
                    write(server, f"/life{change}", writers)
            ends_there(server, change)
        server.start()
        verify(server, writers)
        return f"{sum(len(writer.acknowledged) for writer in writers)} acknowledged writes in {len(writers)} lives"


def write(server, parent, writers):
    """Until it ends."""
    boss = protocol.opened(server.port)
    boss.create(parent)
    writer = Writer(server.port, parent, 0, depth=4)
    same(boss.create(writer.register, b"none").error, 0, "create a register")
    writers.append(writer)
    writer.run()
    check(not writer.failure, f"a writer: {writer.failure}")


def verify(server, writers):
    reader = protocol.opened(server.port)
    for writer in writers:
        writer.verify(reader, reader.children(writer.parent).body[0])
    reader.close_session()


def cluster_of(member):
    """The id in its `identity` (docs/internals/formats/data-directory.md): of two slots the newer one counts."""
    content = (member.data / "identity").read_bytes()
    return max(struct.unpack_from("<q16s", content, slot + 12) for slot in (0, 4096))[1].hex()


def foundings(options):
    """PAXOS-11: founders start in any order, and each is gone in the midst of the founding; three more ends follow. One cluster."""
    chance = random.Random(options.seed)
    with servers.quick_disk() as disk:
        for founding in range(options.foundings):
            cluster = Cluster(options, settings=SETTINGS, directories={number: disk / f"{founding}-{number}" for number in (1, 2, 3)})
            machines = {member: Machine(member) for member in cluster}
            told = []
            try:
                for member in chance.sample(list(cluster), 3):
                    crash_next(member, machines[member], chance.choice(FOUNDING), told)
                for again in [chance.randrange(1, FIRST_START) for _ in cluster] + [0, 0, 0]:
                    member = waiting.until(lambda: next((each for each in cluster if ended(each)), None), 60, "a founder ends")
                    same(member.process.returncode, CRASHED, f"exit code of server {member.number}")
                    crash_next(member, machines[member], again, told)
                for member in cluster:
                    member.wait_until_serving()
                same(len({cluster_of(member) for member in cluster}), 1, "clusters")
            except Exception:
                print(f"founding {founding} of --seed {options.seed}: {', '.join(told)}\n{cluster.log_tails()}")
                raise
            finally:
                cluster.destroy()


def crash_next(member, machine, change, told):
    told.append(f"server {member.number} until change {change}")
    machine.crash_at(change)
    member.launch()


def ended(member):
    if member.is_running():
        member.answers_handshakes()  # For a session a member writes, so that its last change comes.
    return not member.is_running()


def members(options):
    """Three servers: whoever leads is gone, and once more in the midst of its next start; clients go elsewhere."""
    with servers.quick_disk() as disk:
        cluster = Cluster(options, settings=SETTINGS, directories={number: disk / f"{number}" for number in (1, 2, 3)})
        machines = {member.number: Machine(member) for member in cluster}
        with running(cluster):
            boss = synced(cluster.leader())
            same(boss.create("/crashes").error, 0, "create /crashes")
            history = History("/crashes")
            history.create(boss)
            boss.close_session()
            clients = [RegisterClient(history, cluster.hosts(cluster.members[1 + seed % 3]), seed) for seed in range(CLIENTS)]
            for client in clients:
                client.start()
            for change in range(1, options.members_changes + 1):
                leader = cluster.leader()
                machines[leader.number].crash_at(change)
                ends_there(leader, change)
                machines[leader.number].crash_at(change)
                ends_there(leader.launch(), change)
                leader.start()
            for client in clients:
                client.end()
                client.close()
            have_the_same(cluster, "/crashes")
            for member in cluster:
                check(not (member.data / "damaged").exists(), f"server {member.number} took a crash for damage:\n{member.log_tail(50)}")
            return history.judge(options.quorate, cluster.members[1].home / "history.txt")


def main():
    parser = servers.arguments(__doc__.splitlines()[0])
    parser.add_argument("--changes", type=int, default=60, help="how many lives a server alone has")
    parser.add_argument("--members-changes", type=int, default=10, help="how many times a cluster's leader ends")
    parser.add_argument("--foundings", type=int, default=2, help="how many clusters are founded")
    parser.add_argument("--seed", type=int, default=1, help="of where their founders end")
    options = parser.parse_args()
    report = cases.Report(options.only)
    report.run("a first start ends at any change", first_starts, options)
    report.run("a server ends at any change", alone, options)
    report.run("founders end at any change", foundings, options)
    report.run("a cluster's leader ends at any change", members, options)
    report.finish()


if __name__ == "__main__":
    main()
