#!/usr/bin/python3
"""What people do to data directories beside the server: hard-linked backups, read-only disks, files that are tidied away."""

import hashlib
import shutil
import subprocess

from harness import cases, protocol, servers, waiting
from harness.cases import check
from harness.cluster import Cluster, running, synced
from harness.full_disk import may_mount

SETTINGS = {"preAllocSize": "1024", "snapCount": "400"}  # Segments are released, and used again, every few seconds.
VALUE = b"x" * 1000


def write(server, name, count):
    client = protocol.opened(server.port)
    for number in range(count):
        client.send(1, protocol.create_body(f"/{name}{number}", VALUE))
    for number in range(count):
        cases.same(client.receive_reply(1).error, 0, f"create /{name}{number}")
    client.close_session()


def names(server):
    client = protocol.opened(server.port)
    found = set(client.children("/").body[0]) - {"zookeeper"}
    client.close_session()
    return found


def voters(member):
    client = synced(member)
    count = client.get("/zookeeper/config").body[0].count(b":participant")
    client.close_session()
    return count


def named(name, count):
    return {f"{name}{number}" for number in range(count)}


def run(options, *arguments, code=0):
    done = subprocess.run([options.quorate, *map(str, arguments)], capture_output=True, text=True, timeout=waiting.HANG_SECONDS)
    cases.same(done.returncode, code, f"exit code of {' '.join(map(str, arguments))}: {done.stdout}{done.stderr}")
    return done.stdout + done.stderr


def contents(directory):
    return {path: hashlib.sha256(path.read_bytes()).digest() for path in directory.rglob("*") if path.is_file()}


def hard_links(options):
    """As rsnapshot and `cp -al` make them: no file of a backup changes when the server goes on, nor the other way round."""
    server = servers.tested(options, SETTINGS).start()
    write(server, "before", 1500)
    cases.same(server.stop(), 0, "exit code")
    backup = server.home / "backup"
    subprocess.run(["cp", "-al", server.data, backup], check=True)
    kept = contents(backup)
    for round_ in range(2):
        server.start()
        write(server, f"after{round_}x", 2000)
        cases.same(server.stop(), 0, "exit code")
    cases.same(contents(backup) == kept, True, "the backup's files are what they were")
    run(options, "verify", backup)
    live = contents(server.data)
    restored = servers.tested(options, SETTINGS, directory=backup).start()
    cases.same(names(restored), named("before", 1500), "what the backup holds")
    write(restored, "other", 2000)
    cases.same(restored.stop(), 0, "exit code")
    cases.same(contents(server.data) == live, True, "the server's own files are what they were")
    server.start()
    cases.same(len(names(server)), 5500, "znodes of the server")


def running_copy(options):
    """As docs/backups.md says: a copy of a server that writes holds all that was acknowledged before it."""
    server = servers.tested(options, SETTINGS).start()
    write(server, "early", 1000)
    client = protocol.opened(server.port)
    for round_ in range(4):
        before = names(server)
        for number in range(3000):
            client.send(1, protocol.create_body(f"/r{round_}x{number}", VALUE))
        copy = server.home / f"copy{round_}"
        copy.mkdir()
        subprocess.run(["cp", "-a", *[server.data / name for name in ("identity", "snapshots", "log")], copy],
                       check=False, stderr=subprocess.DEVNULL)  # Files come and go; whether it matters is for verify to say.
        for number in range(3000):
            cases.same(client.receive_reply(1).error, 0, f"create /r{round_}x{number}")
        done = subprocess.run([options.quorate, "verify", copy], capture_output=True, text=True, timeout=waiting.HANG_SECONDS)
        if done.returncode == 0:  # Else it was too slow, and says so.
            restored = servers.tested(options, SETTINGS, directory=copy).start()
            check(before <= names(restored), f"the copy lacks {sorted(before - names(restored))[:5]}")
            cases.same(restored.stop(), 0, "exit code")
            return f"attempt {round_ + 1}"
    raise cases.Failure(f"four copies in a row are damaged; the last one:\n{done.stdout}")


def read_only(options):
    """A last disk that the system protects after errors, or a backup on such a medium, can be read by the tools."""
    server = servers.tested(options, SETTINGS).start()
    write(server, "n", 500)
    cases.same(server.stop(), 0, "exit code")
    place = server.home / "read-only"
    place.mkdir()
    subprocess.run(["mount", "--bind", server.data, place], check=True)
    try:
        subprocess.run(["mount", "-o", "remount,ro,bind", place], check=True)
        run(options, "verify", place)
        run(options, "rescue", place, server.home / "rescued", "--yes")
    finally:
        subprocess.run(["umount", "-l", place], check=False)
    rescued = servers.tested(options, SETTINGS, directory=server.home / "rescued").start()
    cases.same(names(rescued), named("n", 500), "what was rescued")


def tidied_away(options):
    """Whatever a job that cleans up takes from a running server, it goes on, and starts again with everything."""
    server = servers.tested(options, SETTINGS).start()
    segments, rounds = [], 0
    while len(segments) < 2:  # The server lets old ones go by itself, and may have been quicker.
        rounds += 1
        check(rounds <= 100, f"one segment is not enough to take one away: {segments}")
        write(server, f"first{rounds}-", 250)
        segments = sorted((server.data / "log").glob("*.log"))
    segments[0].unlink(missing_ok=True)
    write(server, "second", 3000)
    check(server.is_running(), f"the server ended:\n{server.log_tail()}")
    (server.data / "snapshots").rename(server.home / "gone")  # At once: the server may be writing one.
    write(server, "third", 3000)

    def has_snapshots():
        return len(list((server.data / "snapshots").glob("*.snapshot"))) > 0

    waiting.until(has_snapshots, 30, "snapshots are written again")
    cases.same(server.stop(), 0, "exit code")
    server.start()
    cases.same(len(names(server)), 250 * rounds + 6000, "znodes after the restart")


def without_identity(options):
    """One small file is gone, and everything else is there: the server says what to do, and that works."""
    server = servers.tested(options, SETTINGS).start()
    write(server, "n", 700)
    cases.same(server.stop(), 0, "exit code")
    (server.data / "identity").unlink()
    server.launch()
    waiting.until(lambda: not server.is_running(), 30, "the server does not start")
    check("quorate rescue" in server.log_tail(), f"it does not say how to go on:\n{server.log_tail()}")
    run(options, "rescue", server.data, server.home / "new", "--yes")
    server.data.rename(server.home / "old")
    (server.home / "new").rename(server.data)
    server.start()
    cases.same(names(server), named("n", 700), "what was rescued")


def older_copy(options):
    """F-706: a member's backup is put back while its cluster lives: it gets what it has forgotten, and costs nobody anything."""
    with running(Cluster(options, settings={"electionTimeout": "4000"})) as cluster:
        last = cluster.leader()
        struck, behind = cluster.followers(last)
        struck.kill()
        copy = struck.home / "copy"
        subprocess.run(["cp", "-a", struck.data, copy], check=True)
        struck.start()
        behind.kill()  # So that nothing is acknowledged without the other one.

        def put_back():
            struck.kill()
            shutil.rmtree(struck.data)
            subprocess.run(["cp", "-a", copy, struck.data], check=True)

        write(last, "early", 200)
        put_back()
        struck.start()
        synced(struck).close_session()
        cases.same(names(struck), named("early", 200), "what a leader that lives has brought")
        write(last, "late", 200)
        put_back()
        last.kill()
        behind.launch()
        struck.launch()
        waiting.until(lambda: struck.log_tail(999).count("is a copied directory") == 2, 30, "it says what it lacks")
        last.launch()  # Nobody else has them.
        for member in cluster:
            member.wait_until_serving(60)
            synced(member).close_session()
            cases.same(names(member), named("early", 200) | named("late", 200), f"what server {member.number} has")


def copy_of_a_former_self(options):
    """F-706: what is put back is from before the member lost its disk: that self is gone for good, so a new one takes its place."""
    with running(Cluster(options)) as cluster:
        last = cluster.leader()
        struck, _ = cluster.followers(last)
        struck.kill()
        copy = struck.home / "copy"
        subprocess.run(["cp", "-a", struck.data, copy], check=True)
        cluster.wipe(struck)
        struck.start()
        synced(struck).close_session()
        write(last, "late", 50)
        struck.kill()
        shutil.rmtree(struck.data)
        subprocess.run(["cp", "-a", copy, struck.data], check=True)
        struck.launch()
        struck.wait_until_serving(60)
        synced(struck).close_session()
        cases.same(names(struck), named("late", 50), "what it has")


def image_from_alone(options):
    """F-706: a volume's snapshot from before the cluster grew. Nothing marks it as a copy, and nobody else can lead without it."""
    cluster = Cluster(options)
    first, second, _ = cluster
    try:
        lines = {name: value for name, value in first.settings.items() if name.startswith("server.")}
        first.settings = {name: value for name, value in first.settings.items() if name not in lines}
        first.start()
        synced(first).set("/", b"written")  # Otherwise the directory would count as empty.
        first.stop()
        image = shutil.copytree(first.data, first.home / "image")
        first.settings.update(lines)
        for member in cluster:
            member.launch()
        for member in cluster:
            member.wait_until_serving(60)
        waiting.until(lambda: voters(second) == 3, 30, "all three vote")
        write(first, "late", 50)
        synced(second).close_session()
        for member in cluster:
            member.kill()
        # A snapshot keeps the creation times, so the directory and its identity file are overwritten in place.
        for path in first.data.rglob("*"):
            if path.is_file() and path.name != "identity":
                path.unlink()
        shutil.copytree(image, first.data, dirs_exist_ok=True)
        second.launch()
        waiting.until(lambda: second.log_tail(999).count("data in") == 2, 30, "the second one runs")
        first.launch()
        for member in (first, second):
            member.wait_until_serving(60)
            synced(member).close_session()
            cases.same(names(member), named("late", 50), f"what server {member.number} has")
    except Exception:
        print(cluster.log_tails())
        raise
    finally:
        cluster.destroy()


def main():
    options = servers.arguments(__doc__.splitlines()[0]).parse_args()
    report = cases.Report(options.only)
    if options.zookeeper:
        report.skip("backups", "its directory is another one")
        return report.finish()
    report.run("hard-linked backups", hard_links, options)
    report.run("a copy of a running server", running_copy, options)
    report.run("files that are tidied away", tidied_away, options)
    report.run("the identity alone is gone", without_identity, options)
    report.run("an older copy of a member", older_copy, options)
    report.run("a copy of a former self", copy_of_a_former_self, options)
    report.run("an image from the time alone", image_from_alone, options)
    if may_mount():
        report.run("a read-only file system", read_only, options)
    else:
        report.not_tested("a read-only file system", "this process may not mount one (run it as root)")
    return report.finish()


if __name__ == "__main__":
    main()
