#!/usr/bin/python3
"""`quorate rescue` after two of three disks are lost (R-415, R-612): a new cluster out of the one that is left.

What the command says about loss is held against what clients were told, write by write.
"""

import re
import shutil
import subprocess
import time

from harness import cases, protocol, servers, waiting, web
from harness.cases import check
from harness.cluster import Cluster, role, synced
from harness.segments import flip_a_bit, newest_segment, records

DIVERGED = 25  # docs/exit-codes.md
KEPT, LOST = 60, 40  # Writes with the survivor, and without it.


class Drill:
    def __init__(self, options):
        self.options = options
        self.cluster = Cluster(options, settings={"snapCount": "25"})
        self.written = {}  # Path by zxid.

    def run(self, *arguments, code=0):
        done = subprocess.run([self.options.quorate, "rescue", *map(str, arguments)], capture_output=True, text=True, timeout=120)
        cases.same(done.returncode, code, f"exit code of rescue {' '.join(map(str, arguments))}: {done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    def write(self, client, name, count):
        for number in range(count):
            path = f"/{name}{number}"
            reply = client.create(path, b"x")
            cases.same(reply.error, 0, f"create {path}")
            self.written[reply.zxid] = path

    def disaster(self):
        """Server 3 had another disk once, and misses the last writes; then the others' disks are gone."""
        self.cluster.start()
        survivor = self.cluster.members[3]
        client = protocol.opened(survivor.port)
        self.write(client, "early", KEPT)
        client.close_session()
        survivor.kill()
        self.cluster.wipe(survivor)
        survivor.start()
        client = protocol.opened(survivor.port, 40000)
        cases.same(client.create("/lock", b"", flags=1).error, 0, "create an ephemeral")
        self.write(client, "kept", KEPT)
        self.holder = client.session
        client.close()
        survivor.kill()
        self.cluster.leader(besides=[survivor])
        client = protocol.opened(self.cluster.members[1].port)
        self.write(client, "lost", LOST)
        client.close()
        self.cluster.members[1].kill()
        self.cluster.members[2].kill()
        self.cluster.wipe(self.cluster.members[2])

    def rescued(self):
        """Only when told to, never over something, and never from under a server."""
        survivor = self.cluster.members[3]
        new = survivor.home / "rescued"
        plan = self.run(survivor.data, new)
        check("--yes" in plan and not new.exists(), f"it did more than to say what it would do: {plan}")
        self.run(survivor.data, survivor.data, "--yes", code=1)
        copy = survivor.home / "copy"  # As a backup is.
        shutil.copytree(survivor.data, copy)
        check("--yes" in self.run(copy, new), "a copy of the directory is of no use")
        shutil.rmtree(copy)
        self.run(survivor.home, new, "--yes", code=3)
        log = survivor.data / "log"
        log.rename(survivor.home / "elsewhere")
        check("--log-dir" in self.run(survivor.data, new, "--yes", code=1), "a log that lies elsewhere was given up")
        (survivor.home / "elsewhere").rename(log)
        before = sorted((path, path.stat().st_size, path.stat().st_mtime_ns) for path in survivor.data.rglob("*"))
        report = self.run(survivor.data, f"{new}/", "--set-aside", "--yes")  # It overrules server 1.
        cases.same(sorted((path, path.stat().st_size, path.stat().st_mtime_ns) for path in survivor.data.rglob("*")), before,
                   "the old directory")  # fmt: skip
        self.last_kept = int(re.search(r"zxid 0x([0-9a-f]+)", report)[1], 16)
        cases.same(re.search(r"closed: (\d+) sessions", report)[1], "1", "ended sessions")
        survivor.settings["dataDir"] = str(new)
        cases.same((new / "myid").read_text(), "3\n", "myid")

    def serves(self):
        """With a wiped server at its side, though an old member speaks to that one first; and every acknowledged write is where the report says, here or lost."""
        old = self.cluster.members[1]
        old.launch()
        waiting.until(lambda: old.four_letter_word("ruok", quiet=True) == b"imok", 20, "the old member runs")
        for number in (2, 3):
            self.cluster.members[number].launch()
        for number in (2, 3):
            self.cluster.members[number].wait_until_serving()
        old.kill()
        reader = synced(self.cluster.members[2])
        names = {f"/{name}" for name in reader.children("/").body[0]}
        for zxid, path in self.written.items():
            cases.same(path in names, zxid <= self.last_kept, f"{path} of zxid {zxid:x} is there; kept up to {self.last_kept:x}")
        check(any(path.startswith("/lost") and path not in names for path in self.written.values()), "nothing was lost: no drill")
        check("/lock" in names, "the lock is free while its holder may still work")
        reply = reader.create("/afterwards", b"x")
        check(reply.zxid > max(self.written), f"zxid {reply.zxid:x} was given before")
        reader.close_session()

    def clients_return(self):
        """Who saw what is lost is not sent away, but told that its session is over."""
        connection = protocol.Connection(self.cluster.members[3].port)
        answer = connection.connect(40000, self.holder.id, self.holder.password, last_zxid=max(self.written))
        cases.same(answer.id, 0, "session")
        connection.close()

    def old_member(self):
        """It has the writes that are lost, and stays alone with them."""
        old = self.cluster.members[1]
        old.launch()
        waiting.until(lambda: "belong to different clusters" in old.log_tail(200), 20, "the old member says why nobody speaks to it")
        waiting.let_pass(3)
        check(role(old) is None, f"the old member is {role(old)}")
        client = protocol.opened(self.cluster.members[2].port)
        cases.same(client.create("/undisturbed", b"x").error, 0, "create")
        client.close_session()
        # Without its data it is as good as any other.
        old.kill()
        shutil.rmtree(old.data)
        old.data.mkdir()
        (old.data / "myid").write_text("1\n")
        old.start()
        reader = synced(old)
        cases.same(reader.exists("/undisturbed").error, 0, "exists at the new member")
        reader.close_session()


def repaired(options):
    """A server alone whose log was cut behind a damage gets company."""
    alone = servers.tested(options)
    cluster = None
    try:
        client = protocol.opened(alone.start().port)
        for number in range(200):
            cases.same(client.create(f"/n{number}", b"x").error, 0, "create")
        client.close()
        alone.kill()
        segment = newest_segment(alone)
        flip_a_bit(segment, records(segment)[100] + 20)
        repair = [options.quorate, "repair", str(alone.data), "--yes"]
        done = subprocess.run(repair, capture_output=True, text=True, timeout=60)
        cases.same(done.returncode, 0, f"exit code of repair: {done.stdout}{done.stderr}")
        cluster = Cluster(options, directories={1: alone.data}).start()
        for member in cluster:
            reader = synced(member)
            count = len(reader.children("/").body[0])
            check(50 < count < 200, f"server {member.number} has {count} znodes")
            reader.close_session()
        # Now it is one of several, and the entry that says so stands behind the damage.
        cluster.members[1].kill()
        segment = newest_segment(alone)
        flip_a_bit(segment, records(segment)[0] + 20)
        done = subprocess.run(repair, capture_output=True, text=True, timeout=60)
        check(done.returncode == 1 and "cannot repair a cluster member" in done.stderr, f"repair of a member: {done}")
        return f"{count} znodes at all three"
    except BaseException:
        print(cluster.log_tails() if cluster else alone.log_tail())
        raise
    finally:
        for each in filter(None, (cluster, alone)):
            each.destroy()


def locks_pass_on_late(options):
    """R-439. Each lock stays for its holder's timeout, and nobody takes their expiry for a fault of the clients."""
    timeouts = {"/short": 2, "/middle": 4, "/long": 6}
    server = web.with_admin(servers.tested(options, {"tickTime": "200", "maxSessionTimeout": "30000"})).start()
    try:
        idle = protocol.opened(server.port, 30000)
        holders = {path: protocol.opened(server.port, 1000 * seconds) for path, seconds in reversed(timeouts.items())}
        for path, holder in holders.items():
            cases.same(holder.create(path, flags=1).error, 0, "a lock")
        server.kill()

        def run(*words):
            return subprocess.run([options.quorate, *map(str, words)], capture_output=True, text=True, timeout=60).stdout

        said = run("rescue", server.data, server.data, "--set-aside", "--yes")
        for words in ("3 ephemeral znodes stay", "up to 6 s", "old cluster has stopped", "ephemeral znodes at once"):
            check(words in said, said)
        began = time.monotonic()
        second = protocol.opened(server.start().port, 30000)
        for session in (each.session for each in (idle, *holders.values())):
            resumed = protocol.Connection(server.port).connect(30000, session.id, session.password)
            cases.same(resumed.timeout, 0, "the timeout of an old session")
        for path, seconds in timeouts.items():
            waiting.until(lambda path=path: second.create(path, flags=1).error == 0, 60, "the lock passes on")
            check(time.monotonic() - began >= seconds, f"{path} passed on before its timeout")
        admin = ("--admin", f"127.0.0.1:{server.admin_port}")
        said = run("why", "session", hex(holders["/long"].session.id), *admin)
        check("before a recovery" in " ".join(said.split()), said)
        said = run("doctor", "--json", *admin)
        check("findings" in said and "expiring_sessions" not in said, said)
    finally:
        server.destroy()


def put_back(options):
    """Two disks come back as they were hours ago: who still has what was acknowledged since stops with a word, and its data can be read."""
    cluster = Cluster(options)
    try:
        cluster.start()
        last = cluster.leader()
        others = cluster.followers(last)
        client = protocol.opened(last.port)
        cases.same(client.create("/early", b"x").error, 0, "create")
        for member in others:
            member.kill()
            shutil.copytree(member.data, member.home / "copy")
            member.start()
        for number in range(200):
            cases.same(client.create(f"/late{number}", b"x").error, 0, "create")
        client.close()
        for member in [last, *others]:
            member.kill()
        for member in others:
            shutil.rmtree(member.data)
            (member.home / "copy").rename(member.data)
            (member.data / "trust-copy").touch()  # Otherwise they would wait for the third voter.
            member.launch()
        cluster.leader(besides=[last])
        last.launch()
        waiting.until(lambda: not last.is_running(), 30, "the server that has everything stops")
        cases.same(last.process.returncode, DIVERGED, "its exit code")
        check("was committed here" in last.log_tail(20), f"it does not say why: {last.log_tail(20)}")
        last.launch()  # As a supervisor would.
        waiting.until(lambda: not last.is_running(), 30, "it does not start again")
        cases.same(last.process.returncode, DIVERGED, "the exit code of the next start")
        check("has diverged" in last.log_tail(3), f"it has forgotten why: {last.log_tail(20)}")
        done = subprocess.run([options.quorate, "verify", str(last.data)], capture_output=True, text=True, timeout=60)
        cases.same(done.returncode, DIVERGED, f"exit code of verify: {done.stdout}{done.stderr}")
        done = subprocess.run([options.quorate, "rescue", str(last.data), str(last.home / "new"), "--yes"], capture_output=True, text=True, timeout=60)
        cases.same(done.returncode, 0, f"exit code of rescue: {done.stdout}{done.stderr}")
        reader = synced(others[0])
        cases.same((reader.exists("/early").error, reader.exists("/late199").error), (0, -101), "what the others have")
        reader.close_session()
    except BaseException:
        print(cluster.log_tails())
        raise
    finally:
        cluster.destroy()


def main():
    options = servers.arguments(__doc__.splitlines()[0]).parse_args()
    options.only = None  # Each step needs those before it.
    report = cases.Report()
    drill = Drill(options)
    for name, case in (
        ("two of three disks are lost", drill.disaster),
        ("the third one's data is rescued", drill.rescued),
        ("a new cluster serves it", drill.serves),
        ("clients return", drill.clients_return),
        ("an old member is refused", drill.old_member),
    ):
        if not report.run(name, case, before_failure=drill.cluster.log_tails):
            break
    drill.cluster.destroy()
    report.run("locks pass on after their timeouts", locks_pass_on_late, options)
    report.run("disks that were put back", put_back, options)
    report.run("a repaired server gets others", repaired, options)
    report.finish()


if __name__ == "__main__":
    main()
