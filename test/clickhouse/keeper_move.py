"""The manual's move from ClickHouse Keeper keeps what ClickHouse relies on, or refuses (KE-801 to KE-803, U-306)."""

import json
import os
import re
import shlex
import struct
import subprocess

from harness import cases, protocol, servers, waiting, web
from harness.cases import check, same
from harness.clickhouse import CLICKHOUSE, ClickHouse
from harness.cluster import Cluster, have_the_same_digests, running, synced
from harness.converted_keeper import ConvertedKeeper
from harness.programs import Programs

FAST = {"forceSync": "no"}
GET_CHILDREN2, MULTI, IMPORT_ZNODE, SEQUENTIAL, NO_NODE = 12, 14, 7005, 2, -101
ROOT, KEEP = "/clickhouse", "--keep-stats"


class Site(Programs):
    """An old server behind the stand-in, and a new one."""

    def __init__(self, options):
        super().__init__("")
        self.options = options
        self.old, self.new = self.server().start(), self.server().start()
        self.keeper = self.enter_context(ConvertedKeeper(self.old))

    def server(self):
        server = servers.tested(self.options, FAST)
        self.callback(server.destroy)
        return server

    def run(self, server, *words, text=None, refusal=None):
        address = ["--server", f"127.0.0.1:{server.port}"] if server else []
        done = subprocess.run([self.options.quorate, *map(str, words), *address], input=text, text=True,
                              capture_output=True, timeout=120)
        check((done.returncode != 0) == bool(refusal) and (refusal or "") in done.stderr, f"{words}: {done.stderr}")
        return done

    def move(self, destination, more=""):
        """Runs the commands of the manual."""
        manual = (servers.ROOT / "docs/migration.md").read_text()
        lines, folder = re.findall(r"^ +quorate ((?:dump|load) .*)", manual, re.MULTILINE), self.folder()
        same(len(lines), 2, "commands in the manual")
        for line in lines:
            line = line.replace("keeper1:9181", f"127.0.0.1:{self.keeper.port}")
            line = line.replace("quorate1:2181", f"127.0.0.1:{destination.port}")
            done = subprocess.run(f"{shlex.quote(os.path.abspath(self.options.quorate))} {line} {more}", shell=True,
                                  cwd=folder, text=True, capture_output=True, timeout=120)
            check(done.returncode == 0 and "skipped" not in done.stderr, f"{line}: {done.stderr}")


def stats_of(client, path=ROOT):
    names, stat = client.call(GET_CHILDREN2, protocol.path_and_flag(path, False)).body
    stats = {path: stat}
    for name in names:
        stats.update(stats_of(client, f"{path}/{name}"))
    return stats


def kept_of(server):
    """What a move keeps of each znode. Of the czxid, that is its rank."""
    client = synced(server)
    client.auth("digest", "ch:secret")
    stats = stats_of(client)
    ranks = {czxid: rank for rank, czxid in enumerate(sorted({stat.czxid for stat in stats.values()}))}
    return {path: (stat.version, stat.ctime, stat.mtime, ranks[stat.czxid], stat.cversion, client.get(path).body[0])
            for path, stat in stats.items()}


def fill(server, acl=protocol.OPEN_ACL):
    client = protocol.opened(server.port)
    client.auth("digest", "ch:secret")
    for name in ("", "/metadata", "/log", "/hashes", "/blocks"):
        client.create(ROOT + name, acl=acl)
    for number in range(3):
        client.set(ROOT + "/metadata", b"schema %d" % number)
    for number in range(20):
        client.delete(client.create(ROOT + "/log/log-", flags=SEQUENTIAL).body[0])
        client.call(MULTI, protocol.multi_body([
            (1, protocol.create_body(f"{ROOT}/{parent}/all_{number * factor % 23}0123456789", acl=acl))
            for parent, factor in (("blocks", 7), ("hashes", 11))]))
    return client


def next_number(server, parent):
    return int(protocol.opened(server.port).create(parent + "/n-", flags=SEQUENTIAL).body[0][-10:])


def dump_of(*records):
    stat = {"version": 0, "czxid": 1, "ctime": 1, "mtime": 1}
    return json.dumps({"format": "quorate-dump", "version": 1, "znodes": [{**stat, **each} for each in records]})


def into_a_cluster(site):
    fill(site.old, ((31, "auth", ""),))
    with running(Cluster(site.options, 3, FAST)) as cluster:
        follower, other = cluster.followers(cluster.leader())
        site.move(follower, "--auth ch:secret")
        other.kill()
        other.start()
        for member in cluster:
            same(kept_of(member), kept_of(site.old), "the znodes")
        have_the_same_digests(cluster)


def history_and_restore(site):
    fill(site.old)
    backup, restored = site.folder() / "backup", site.server()
    site.new.stop()
    web.with_admin(site.new).start()
    site.run(None, "backup", backup, "--admin", f"127.0.0.1:{site.new.admin_port}", "--auth", "super:secret")
    site.move(site.new)
    dump = site.run(site.new, "dump", ROOT, KEEP).stdout
    altered = protocol.opened(site.new.port).set(ROOT + "/metadata", b"altered", 3)
    same(altered.error, 0, "the next ALTER")
    same(site.run(site.new, "dump", ROOT, KEEP, "--at", altered.zxid - 1).stdout, dump, "the past")
    site.new.stop()
    site.run(None, "restore", backup, restored.data, "--history", site.new.data / "history", "--to", altered.zxid - 1)
    same(kept_of(restored.start()), kept_of(site.old), "the restored znodes")


def without_the_flag(site):
    fill(site.old)
    check(KEEP in site.run(site.keeper, "dump", ROOT).stderr, "no warning about versions")
    site.keeper.srvr = b""  # A server that does not say what it is may be Keeper.
    dump = site.run(site.keeper, "dump", ROOT).stdout
    site.run(site.new, "load", ROOT, KEEP, text=dump, refusal="dump it again")
    site.run(site.new, "load", ROOT, text=dump)
    same(next_number(site.new, ROOT + "/log"), 20, "the next number")
    check("ignored" in site.run(site.new, "load", "/v", text=dump_of({"path": "/", "version": 4})).stderr, "no warning")
    same(protocol.opened(site.new.port).exists("/v").body[0].version, 0, "the version")


def large_counters(site):
    client = fill(site.old)
    site.keeper.cversions[ROOT + "/log"] = 2**31
    dump = site.run(site.keeper, "dump", ROOT, KEEP)
    check("create -s -e" in dump.stderr, dump.stderr)
    site.run(site.new, "load", "/estimated", KEEP, text=dump.stdout)
    same(next_number(site.new, "/estimated/log"), 2**31, "the next number after the estimate")
    exact = int(site.run(site.keeper, "create", "-s", "-e", ROOT + "/log/probe-", text="").stdout.strip()[-10:])
    site.run(site.new, "load", ROOT, KEEP, text=dump.stdout.replace(f'"counter":{2**31}', f'"counter":{exact}'))
    same(next_number(site.new, ROOT + "/log"), 20, "the next number")
    site.keeper.cversions.clear()  # It has wrapped all the way.
    client.create(ROOT + "/log/log-4294967317")
    dump = site.run(site.keeper, "dump", ROOT, KEEP)
    site.run(site.new, "load", "/other", KEEP, text=dump.stdout)
    same(next_number(site.new, "/other/log"), 4294967318, "the next number after the highest name")


def refusals(site):
    client = fill(site.new)
    before, root, new = kept_of(site.new), {"path": "/"}, {"path": "/new"}
    for records, why in (([root, new, {"path": "/metadata", "data": "schema 2", "version": 1}], "exists"),
                         ([{**root, "version": 1}, new], "exists"), ([{**root, "data": "x"}, new], "exists"),
                         ([root, {**new, "data": "x" * (2**20 - 80)}], "does not fit")):
        site.run(site.new, "load", ROOT, KEEP, text=dump_of(*records), refusal=why)
    for flag in ("--overwrite", "--no-counters"):
        site.run(site.new, "load", ROOT, KEEP, flag, text="", refusal=flag)
    for numbers in ((-1, 0, 0), (0, -1, 0), (0, 0, -1)):
        body = protocol.create_body(ROOT + "/new") + struct.pack(">qqqi", 0, *numbers)
        same(protocol.opened(site.new.port).call(MULTI, protocol.multi_body([(IMPORT_ZNODE, body)])).error, -5, numbers)
    same(kept_of(site.new), before, "the state after refusals")
    site.run(site.keeper, "load", ROOT, KEEP, text=dump_of(root), refusal="only Quorate can keep versions")
    client.create("/foreign", acl=((15, "world", "anyone"),))
    site.run(site.new, "load", "/foreign", KEEP, text=dump_of({**root, "counter": 9}, new), refusal="admin")
    same(client.exists("/foreign/new").error, NO_NODE, "a child")


def unusual_znodes(site):
    client = protocol.opened(site.new.port)
    start = client.set("/", b"").body[0].mtime
    site.run(site.new, "load", "/a/b", KEEP, text=dump_of(
        {"path": "/", "acl": ["world:anyone:r"], "version": -5, "counter": 2000}, {"path": "/future", "ctime": 2**62},
        {"path": "/ttl", "ttl_ms": 10**7}, *({"path": f"/{number}", "czxid": 9999 - number} for number in range(1200))))
    end, stats = client.set("/", b"").body[0].mtime, stats_of(client, "/a")
    for time in (stats["/a"].ctime, stats["/a/b/future"].ctime, stats["/a/b/ttl"].mtime):
        check(start <= time <= end, f"{time} is not the present")
    same((stats["/a/b"].version, client.create("/a/b/x").error), (-5, -102), "the read-only root")
    czxids = [stats[f"/a/b/{number}"].czxid for number in range(1200)]
    same(czxids, sorted(set(czxids), reverse=True), "the order of creation")


def real_clickhouse(site):
    replicas, rows = [ClickHouse(site), ClickHouse(site)], {}

    def write(writer, keys):
        for replica in replicas:
            replica.shows("SELECT is_readonly FROM system.replicas", "0\n")
        for key in keys:
            writer(f"INSERT INTO t VALUES ({key}, 0)")
            rows.setdefault(key, 0)
        writer("ALTER TABLE t UPDATE v = v + 1 WHERE k % 2 = 0")
        rows.update({key: value + 1 for key, value in rows.items() if key % 2 == 0})
        for replica in replicas:
            replica.shows("SELECT * FROM t ORDER BY k", "".join(f"{key}\t{value}\n" for key, value in rows.items()))

    for number, replica in enumerate(replicas):
        replica.start(site.old)
        replica.shows("SELECT 1", "1\n")
        replica(f"CREATE TABLE t (k UInt32, v UInt32) ENGINE = ReplicatedMergeTree('{ROOT}/t', '{number}') ORDER BY k")
    write(replicas[0], range(20))
    for replica in replicas:
        replica.program.process.terminate()
    for replica in replicas:
        replica.program.ends_with(0, 60)
    client = protocol.opened(site.old.port)
    waiting.until(lambda: not any(stat.ephemeral_owner for stat in stats_of(client).values()), 60, "the sessions end")
    site.move(site.new)
    same(kept_of(site.new), kept_of(site.old), "the znodes")
    for replica in replicas:
        replica.start(site.new)
    write(replicas[1], range(18, 30))  # The first two are repeated inserts, which ClickHouse must recognize.


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)

    def run(case):
        with Site(options) as site:
            case(site)

    chosen = [into_a_cluster, history_and_restore, without_the_flag, large_counters, refusals, unusual_znodes]
    if os.path.exists(CLICKHOUSE):
        chosen.append(real_clickhouse)
    else:
        report.not_tested("real clickhouse", "Debian's clickhouse-server is not installed")
    for case in chosen:
        report.run(case.__name__.replace("_", " "), run, case)
    report.finish()


if __name__ == "__main__":
    main()
