"""The history under faults: a large undo after a leader's death, a feed through 20 kills, and a journal's full disk."""

import json
import os
import shutil
import subprocess
import threading

from harness import cases, protocol, servers, waiting, web
from harness.api import digest_entry
from harness.cases import check, same
from harness.cluster import Cluster, figures, have_the_same_digests, running, synced
from harness.command_line import SUPER
from harness.full_disk import FullDisk, may_mount
from harness.history_site import SEQUENTIAL, lines, quorate, site

SETTINGS = {"preAllocSize": "1024", "forceSync": "no", "extendedTypesEnabled": "true"}
CREATE, DELETE, SET_DATA, MULTI, CREATE_CONTAINER, CREATE_TTL = 1, 2, 5, 14, 19, 21
PARENTS, CHILDREN = 100, 999  # With the parents, 100,000 znodes.
ACLS = (protocol.OPEN_ACL, (digest_entry("owner:password"),), (digest_entry("owner:password"), (1, "world", "anyone")))


class Load(threading.Thread):
    """Multis that count up /load and add a child to it, at whichever server is up."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.ports, self.acknowledged, self.stopping = [member.port for member in cluster], 0, threading.Event()
        same(synced(cluster.leader()).create("/load").error, 0, "create")
        self.start()

    def run(self):
        body = protocol.multi_body([(SET_DATA, protocol.set_data_body("/load", b"x")),
                                    (CREATE, protocol.create_body("/load/n-", flags=SEQUENTIAL))])
        while not self.stopping.wait(0.02):
            self.ports.append(self.ports.pop(0))
            try:
                client = protocol.opened(self.ports[0])
                while not self.stopping.wait(0.002):
                    self.acknowledged += client.call(MULTI, body).error == 0
            except (OSError, protocol.Closed, protocol.Timeout):
                continue

    def go_on(self, writes=20):
        goal = self.acknowledged + writes
        waiting.until(lambda: self.acknowledged >= goal, 60, "the load goes on")

    def end(self):
        self.stopping.set()
        self.join(60)


def child(parent, number):
    path, acl = f"{parent}/c{number}-", ACLS[number % 3]
    data = None if number % 50 == 0 else f"{parent}:{number}".encode()
    if number % 5 == 3:
        return CREATE_TTL, protocol.create_ttl_body(path, data, acl, 5 + number % 2, 3_600_000 + number)
    if number % 5 == 4:
        return CREATE_CONTAINER, protocol.create_body(path, data, acl, 4)
    return CREATE, protocol.create_body(path, data, acl, SEQUENTIAL if number % 5 == 2 else 0)


def fill(client):
    """Each parent has had children that are gone, so its counter is ahead of those that it has."""
    same(client.create("/big").error, 0, "create")
    for index in range(PARENTS):
        parent = f"/big/p{index}"
        operations = [(CREATE, protocol.create_body(parent, acl=ACLS[index % 3]))]
        operations += [(CREATE, protocol.create_body(f"{parent}/gone")),
                       (DELETE, protocol.path_and_number(f"{parent}/gone", -1))] * (index % 7)
        operations += [child(parent, number) for number in range(CHILDREN)]
        same(client.call(MULTI, protocol.multi_body(operations)).error, 0, f"the multi for {parent}")


def large_undo(options):
    cluster = Cluster(options, settings=SETTINGS)
    for member in cluster:
        web.with_admin(member)
    with running(cluster):
        def command(*arguments):
            return quorate(options, *arguments, "--server", cluster.hosts(), *SUPER)

        def from_backup():
            """A backup shows kinds and TTLs too, and does not depend on the history."""
            file = leader.home / "backup"
            command("backup", file)
            return quorate(options, "dump", "/big", "--backup", file).stdout.splitlines()[1:-1]

        leader = cluster.leader()
        client = synced(leader)
        client.auth("digest", "owner:password")
        fill(client)
        before = from_backup()
        same(len(before), PARENTS * (CHILDREN + 1) + 1, "znodes")
        for key in ("counter", "container", "ttl_ms", "acl"):
            check(any(f'"{key}"' in line for line in before), f"no znode has the key {key}")

        load = Load(cluster)
        load.go_on()
        command("rm", "-r", "/big")
        leader.kill()
        load.go_on()
        undo = command("history", "-R", "/big", "-n", 1).stdout.split("to undo: quorate ")[1].split()
        done = command(*undo, "--yes")
        same(done.stderr, "", "the warnings of undo")
        load.end()
        different = [pair for pair in zip(before, from_backup(), strict=True) if pair[0] != pair[1]]
        same(different[:3], [], "znodes that differ")
        leader.start()
        have_the_same_digests(cluster)


def feed_through_kills(options):
    with running(Cluster(options, settings={**SETTINGS, "snapCount": "500"})) as cluster:
        start = synced(cluster.leader()).create("/start").zxid
        load = Load(cluster)
        output = cluster.leader().home / "feed"
        with output.open("w") as file:
            feed = subprocess.Popen([options.quorate, "watch", "-R", "/load", "--from", str(start), "--data", "--json",
                                     "--server", cluster.hosts()], stdout=file, stderr=subprocess.DEVNULL)
        try:
            for _ in range(20):
                host = waiting.until(lambda: next((each for each in cluster
                                                   if int(figures(each).get("watch_count", 0))), None),
                                     60, "the feed has a server")
                host.kill()
                load.go_on()
                host.start()
            load.end()
            client = synced(cluster.leader())
            names = sorted(client.children("/load").body[0])
            committed = [("created", "/load", client.get("/load").body[1].czxid, 0)]
            for version, name in enumerate(names, 1):
                zxid = client.get(f"/load/{name}").body[1].czxid
                committed += [("data_changed", "/load", zxid, version), ("created", f"/load/{name}", zxid, 0)]
            waiting.until(lambda: output.read_text().count("\n") >= len(committed), 60, "the feed catches up")
        finally:
            feed.kill()
            feed.wait()
        fed = [json.loads(line) for line in output.read_text().splitlines()]
        check([(each["type"], each["path"], each["zxid"], each["after"]["version"]) for each in fed] == committed,
              "the feed differs from what was committed")
        return f"{len(fed)} changes"


def full_disk(options):
    """The journal alone is on the disk that is full."""
    disk = FullDisk(300)
    try:
        with site(options) as at:
            def move_journal():
                shutil.rmtree(at.server.data / "history", ignore_errors=True)
                (at.server.data / "history").symlink_to(disk.mount)

            at.restart(move_journal)
            start = at.create("/d")
            disk.fill()
            for _ in range(100):
                same(at.client.set("/d", os.urandom(100_000)).error, 0, "a write while the journal's disk is full")
            waiting.until(lambda: "history may have a gap" in at.server.log_tail(), 60, "the server warns")
            at("undo", "/d", "--to", start, fails=True)
            disk.free()
            waiting.until(lambda: at.client.set("/d", b"again")
                          and servers.files_hold(at.journal(), b"again"),
                          60, "the journal is written again", every=0.2)
            same(lines(at("history", "/d", "--json", "-n", 1))[0]["after"]["data"], "again", "the newest change")
    finally:
        disk.close()


def main():
    options = servers.arguments(__doc__.splitlines()[0]).parse_args()
    report = cases.Report(options.only)
    report.run("100,000 znodes are deleted and brought back", large_undo, options)
    report.run("a feed through 20 kills", feed_through_kills, options)
    if may_mount():
        report.run("a full disk", full_disk, options)
    else:
        report.not_tested("a full disk", "this process may not mount one (run it as root)")
    return report.finish()


if __name__ == "__main__":
    main()
