"""Sequence counters go on beyond 2^31 in order, and nothing loses their upper half (S-250, S-253, S-254)."""

import contextlib
import json
import os
import struct

from kazoo.client import KazooClient

from harness import cases, protocol, servers, waiting, web
from harness.admin_servers import alone
from harness.cases import check, same
from harness.clickhouse import CLICKHOUSE, ClickHouse
from harness.cluster import Cluster, figures, have_the_same_digests, running, synced
from harness.command_line import run_at
from harness.programs import Programs
from harness.upgrades import BASE_LEVEL, HIGHEST_LEVEL, await_level

WIDE = {"wideSequenceCounters": "true"}
PINNED = {"maxFeatureLevel": str(BASE_LEVEL)}
EDGE, TEN_DIGITS = 2**31, 10**10
RAISE_COUNTER, SEQUENTIAL = 7002, 2
SYSTEM_ERROR, UNIMPLEMENTED, BAD_ARGUMENTS = -1, -6, -8


def raise_counter(client, path, counter):
    number = struct.pack(">i", counter) if counter < EDGE else struct.pack(">iq", -EDGE, counter)
    client.send(RAISE_COUNTER, protocol.buffer(path) + number)
    return struct.unpack(">i", client.receive()[12:16])[0]


def set_counter(client, path, counter):
    for end in range(2, path.count("/") + 2):
        client.create("/".join(path.split("/")[:end]))
    same(raise_counter(client, path, counter), 0, f"raising the counter of {path}")


def next_number(client, parent):
    path = client.create(parent + "/n_", flags=SEQUENTIAL).body[0]
    client.delete(path)
    return int(path.rpartition("_")[2])


def is_wide(client):
    return "sequenceCounterBits=64" in client.children("/zookeeper/./quorate").body[0]


def wide_session(server):
    client = synced(server)
    waiting.until(lambda: is_wide(client), 30, "the counters are wide")
    return client


def restart(server, settings):
    server.stop()
    server.settings.update(settings)
    return server.start()


def cluster_with(options, settings):
    cluster = Cluster(options, 3, settings)
    for server in cluster:
        web.with_admin(server)
    return running(cluster)


def restore(options, cluster):
    """The files no longer have the setting, so only the backup says that the counters are wide."""
    backup = cluster.members[1].home / "backup"
    run_at(options, cluster.leader(), "backup", backup)
    for server in cluster:
        server.kill()
        cluster.wipe(server)
        server.settings.pop("wideSequenceCounters", None)
        run_at(options, None, "restore", backup, server.data, "--no-lock-wait")
    cluster.start()


def kazoo_lock(options):
    def take_turns(cluster, rounds, meanwhile=lambda: None):
        clients = [KazooClient(cluster.hosts(), timeout=30) for _ in range(2)]
        numbers = []
        with contextlib.ExitStack() as stack:
            for client in clients:
                stack.callback(client.stop)
                client.start(60)
            holder, other = (client.Lock("/lock") for client in clients)
            for turn in range(rounds):
                check(holder.acquire(timeout=60), "the free lock is refused")
                numbers.append(int(holder.node.rpartition("__")[2]))
                if turn == 1:
                    meanwhile()
                    for client in clients:
                        client.retry(client.exists, "/")
                check(not other.acquire(blocking=False), f"two clients hold the lock at {numbers}")
                holder.release()
        return numbers

    def kill_leader():
        leader = cluster.leader()
        leader.kill()
        cluster.leader(besides=[leader])
        leader.start()

    with cluster_with(options, {}) as cluster:
        await_level(cluster, HIGHEST_LEVEL)
        set_counter(synced(cluster.leader()), "/lock", EDGE - 3)
        same(take_turns(cluster, 3, kill_leader), [EDGE - 3, EDGE - 1, EDGE + 1], "the holders' numbers")
        have_the_same_digests(cluster)
        restore(options, cluster)
        same(take_turns(cluster, 2), [EDGE + 3, EDGE + 5], "the numbers after the restore")


def real_clickhouse(options):
    with cluster_with(options, WIDE) as cluster, Programs("") as programs:
        leader = cluster.leader()
        follower = cluster.followers(leader)[0]
        replicas, keys = [ClickHouse(programs), ClickHouse(programs)], []

        def insert(count):
            for replica in replicas:
                replica.shows("SELECT is_readonly FROM system.replicas", "0\n")
            for _ in range(count):
                keys.append(len(keys))
                replicas[len(keys) % 2](f"INSERT INTO t VALUES ({keys[-1]})")
            for replica in replicas:
                replica.shows("SELECT k FROM t ORDER BY k", "".join(f"{key}\n" for key in keys))

        for number, replica in enumerate(replicas):
            replica.start(follower)
            replica.shows("SELECT 1", "1\n")
            replica(f"CREATE TABLE t (k UInt32) ENGINE = ReplicatedMergeTree('/t', '{number}') ORDER BY k")
        insert(1)
        client = wide_session(leader)
        for parent in ("log", "block_numbers/all", "temp", "replicas/0/queue", "replicas/1/queue"):
            set_counter(client, f"/t/{parent}", EDGE - 2)
        insert(2)
        leader.kill()
        cluster.leader(besides=[leader])
        insert(3)
        leader.start()
        for replica in replicas:
            replica.program.kill()
        restore(options, cluster)
        for replica in replicas:
            replica.start(follower)
        insert(2)
        replicas[0].shows("SELECT max(max_block_number) FROM system.parts", f"{EDGE + 4}\n")


def findings(options, server):
    answer = json.loads(run_at(options, server, "doctor", "--json", code=None))
    return json.dumps([each for each in answer["findings"] if each["id"] == "sequence_counter"])


def advises(options, server, *phrases):
    found = findings(options, server)
    check(all(phrase in found for phrase in phrases), found)


def default_settings(options):
    with alone(options, {}) as server:
        client = synced(server)
        set_counter(client, "/a", 2**30)
        same(findings(options, server), "[]", "the findings long before the end")
        set_counter(client, "/a", EDGE - 1)
        advises(options, server, "Solr", "32 bits", "need nothing")
        same([next_number(client, "/a") for _ in range(2)], [EDGE - 1, EDGE], "the numbers at the end of 31 bits")
        same((findings(options, server), figures(server)["sequence_counters_high"]), ("[]", "0"), "warnings afterwards")
        set_counter(client, "/a", TEN_DIGITS - 1)
        same(next_number(client, "/a"), TEN_DIGITS - 1, "the last number")
        same(client.create("/a/n_", flags=SEQUENTIAL).error, SYSTEM_ERROR, "a create with eleven digits")
        said = run_at(options, server, "create", "-s", "/a/n_", "x", code=1)
        check("sequence counter is at its end" in said, said)
        advises(options, server, "has reached its end", "wideSequenceCounters=true", "create it again")
        wide_session(restart(server, WIDE))
        client = synced(restart(server, {"wideSequenceCounters": "false"}))
        same(next_number(client, "/a"), TEN_DIGITS, "the number once the setting was on")
        advises(options, server, "eleven digits")
        same(raise_counter(client, "/a", 2**63 - 1), BAD_ARGUMENTS, "a raise that leaves no numbers")


def pinned_level(options, way_on):
    with alone(options, PINNED) as server:
        client = synced(server)
        set_counter(client, "/a", EDGE - 1)
        same(raise_counter(client, "/a", EDGE), BAD_ARGUMENTS, "a wide raise")
        same(client.create("/a/n_", flags=SEQUENTIAL).error, UNIMPLEMENTED, "a sequential create at the end")
        for name in "xy":
            same((client.create(f"/a/{name}").error, client.delete(f"/a/{name}").error), (0, 0), "a plain child")
        advises(options, server, "maxFeatureLevel", "wideSequenceCounters=true", "Solr", "32 bits")
        check(f'"counter":{EDGE + 1}' in run_at(options, server, "dump", "/a"),
              "the dump has reset the wrapped counter")
        check("feature level 14" in run_at(options, server, "mv", "/a", "/b", code=2), "a move resets the counter")
        restart(server, way_on)
        client = wide_session(server) if way_on == WIDE else synced(server)
        same((findings(options, server), figures(server)["sequence_counters_high"]), ("[]", "0"), "warnings afterwards")
        check(f'"counter":{EDGE + 1}' in run_at(options, server, "dump", "/a"), "the dump lacks the wrapped counter")
        same(next_number(client, "/a"), EDGE + 1, "the number after the widening")


def commands_keep(options, counter):
    """Only the setting allows eleven digits. Other counters are widened by the create that takes the last number."""
    settings = WIDE if counter >= TEN_DIGITS else {}
    with alone(options, {}) as server, alone(options, PINNED) as narrow:
        old_backup, backup = server.home / "old", server.home / "backup"
        run_at(options, server, "backup", old_backup)
        client = wide_session(restart(server, WIDE)) if settings else synced(server)
        set_counter(client, "/a/b", counter - 1)
        zxid = client.create("/a/b/n_", flags=SEQUENTIAL).zxid
        dump = run_at(options, server, "dump", "/a")
        check(f'"counter":{counter}' in dump, dump)
        run_at(options, server, "backup", backup)
        run_at(options, server, "load", "/loaded", text=dump)
        run_at(options, server, "cp", "-r", "/a", "/copy")
        run_at(options, server, "mv", "/copy", "/moved")
        run_at(options, server, "rm", "-r", "/a")
        check(f'"counter":{counter}' in run_at(options, server, "history", "/a/b", "--json"), "the history lacks it")
        same(run_at(options, server, "dump", "/a", "--at", zxid), dump, "the dump of the past")
        run_at(options, server, "undo", "/a", "--to", zxid, "--yes")
        for top in ("/loaded", "/moved", "/a"):
            same(next_number(client, top + "/b"), counter, f"the next number in {top}")

        check("feature level 14" in run_at(options, narrow, "load", "/a", text=dump, code=2), "no remedy is named")
        same(synced(narrow).exists("/a").error, -101, "the refused copy")
        server.stop()
        check("ZooKeeper's end at" in run_at(options, None, "export", server.data, server.home / "out", code=1),
              "export")
        same(list(server.home.glob("out/**/*")), [], "the files of a refused export")
        del narrow.settings["maxFeatureLevel"]
        narrow.settings.update(settings)
        for source in ([backup], [old_backup, "--history", server.data / "history", "--to", zxid]):
            narrow.stop()
            run_at(options, None, "restore", source[0], narrow.data, *source[1:], "--set-aside", "--yes")
            client = (wide_session if settings else synced)(narrow.start())
            same([next_number(client, "/a/b") for _ in range(2)], [counter, counter + 1], f"numbers after {source}")


def own_recipes(options):
    with alone(options, WIDE) as server:
        client = wide_session(server)
        binary, address = os.path.abspath(options.quorate), ["--server", f"127.0.0.1:{server.port}"]
        for counter in (EDGE - 2, EDGE - 1, 2**32 - 1):
            for flags, below in (([], ""), (["--slots", "1"], "/leases")):
                path = f"/lock{counter}-{len(flags)}"
                set_counter(client, path + below, counter)
                rival = [binary, "lock", path, *flags, "--try", *address, "--", "echo", "rival"]
                said = run_at(options, server, "lock", path, *flags, "--", "sh", "-c", '"$@"; echo held', "sh", *rival)
                same(said, "held\n", f"the holders at {counter}")
                same(client.children(path + below).body[0], [], "the znodes that are left")
                check(next_number(client, path + below) > counter, "the counter was reset")
        set_counter(client, "/long", TEN_DIGITS)
        check("used up" in run_at(options, server, "lock", "/long", "--", "true", code=125),
              "a lock with eleven digits")
        run_at(options, server, "lock", "/long", "--", "true")  # The refused attempt has reset the counter.
        for counter in (EDGE, TEN_DIGITS):
            set_counter(client, "/queue/entries", counter - 2)
            for item in "abcd":
                run_at(options, server, "queue", "put", "/queue", item)
            taken = [run_at(options, server, "queue", "take", "/queue", "--", "cat").strip() for _ in range(4)]
            same((taken, next_number(client, "/queue/entries")), (list("abcd"), counter + 2), "the queue")


def own_recipes_by_default(options):
    """A child keeps the recipes from resetting the counter, so they have to cross 2^31."""
    with alone(options, {}) as server:
        client = synced(server)
        set_counter(client, "/lock", EDGE - 3)
        client.create("/lock/keep")
        rival = [os.path.abspath(options.quorate), "lock", "/lock", "--try", "--server", f"127.0.0.1:{server.port}",
                 "--", "echo", "rival"]
        same(run_at(options, server, "lock", "/lock", "--", "sh", "-c", '"$@"; echo held', "sh", *rival), "held\n",
             "the holders")
        run_at(options, server, "queue", "put", "/queue", "a")
        set_counter(client, "/queue/entries", EDGE - 2)
        for item in "bcd":
            run_at(options, server, "queue", "put", "/queue", item)
        taken = [run_at(options, server, "queue", "take", "/queue", "--", "cat").strip() for _ in range(4)]
        same(taken, list("abcd"), "the queue")
        set_counter(client, "/queue/entries", TEN_DIGITS)
        run_at(options, server, "queue", "put", "/queue", "e")
        same(next_number(client, "/queue/entries"), 1, "the number of a queue that was empty at its end")


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    report.run("kazoo's lock", kazoo_lock, options)
    report.run("default settings", default_settings, options)
    report.run("a pinned level, then the setting", pinned_level, options, WIDE)
    report.run("a pinned level, then the next one", pinned_level, options, {"maxFeatureLevel": str(HIGHEST_LEVEL)})
    for counter in (EDGE, 2**32, 3 * TEN_DIGITS):
        report.run(f"the commands keep {counter}", commands_keep, options, counter)
    report.run("our own recipes", own_recipes, options)
    report.run("our own recipes by default", own_recipes_by_default, options)
    if os.path.exists(CLICKHOUSE):
        report.run("Debian's ClickHouse", real_clickhouse, options)
    else:
        report.skip("Debian's ClickHouse", "only Debian 12 has clickhouse-server")
    report.finish()


if __name__ == "__main__":
    main()
