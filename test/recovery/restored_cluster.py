"""Restored servers form one cluster (R-421), and an only voter does not serve because others are silent (R-422)."""

import contextlib
import json
import shutil
import tarfile
import time

from harness import cases, protocol, servers, waiting
from harness.backups import SETTINGS, admin_of, open_admin
from harness.cases import check, same
from harness.cluster import Cluster, figures, role, running, synced
from harness.command_line import SUPER, run, says, try_run
from harness.exit_codes import FAILED

# A backup with the znode /monday, restored for server 1 and never started: version 2 of the bootstrap record.
SAMPLE = servers.ROOT / "test/testdata/restored-2.tar.gz"


class Backups:
    """Two backups of one standalone server: /monday is in both, and /tuesday only in the second."""

    def __init__(self, options):
        source = open_admin(servers.tested(options, SETTINGS)).start()
        client = protocol.opened(source.port)
        self.monday, self.tuesday = source.home / "monday", source.home / "tuesday"
        for file in (self.monday, self.tuesday):
            same(client.create(f"/{file.name}").error, 0, "create")
            run(options, "backup", file, "--admin", admin_of(source), *SUPER)
        source.stop()


@contextlib.contextmanager
def stopped_cluster(options, **arguments):
    cluster = Cluster(options, settings=SETTINGS, **arguments)
    try:
        yield cluster
    except Exception:
        print(cluster.log_tails())
        raise
    finally:
        cluster.destroy()


def restore(options, cluster, member, file):
    cluster.wipe(member)
    (member.data / "myid").write_text(f"{member.number}\r\n", encoding="utf-16")  # As PowerShell writes it.
    run(options, "restore", file, member.data, "--no-lock-wait")


def launch(member, *flags):
    command = member.command
    member.command = lambda: [*command(), *flags]
    member.launch()
    del member.command
    return member


def logs(member, text):
    waiting.until(lambda: text in member.log_tail(999), 60, f"server {member.number} logs {text!r}")


def none_serves(members):
    waiting.let_pass(2)
    for member in members:
        check(member.is_running() and role(member) is None, f"server {member.number} is {role(member)}")


def cluster_id(member):
    return member.four_letter_word("clid").decode().split()[-1]


def are_one_cluster(members, names):
    for member in members:
        member.wait_until_serving()
    same(len({cluster_id(member) for member in members}), 1, "cluster ids")
    clients = [synced(member) for member in members]
    same([client.create("/lock", flags=1).error for client in clients].count(0), 1, "holders of one lock")
    for member in members:
        same(set(synced(member).children("/").body[0]) - {"zookeeper", "lock"}, names, f"server {member.number}'s data")
    for client in clients:
        client.close_session()


def on_every_member(options, backups):
    with stopped_cluster(options, proxied=True) as cluster:
        ids = set()
        for is_cut_off in (True, False):
            for member in cluster:
                restore(options, cluster, member, backups.monday)
                if is_cut_off:
                    cluster.links.isolate(member.number)
            for member in cluster:
                member.launch()
            if is_cut_off:
                logs(cluster.members[2], "restore: no answer from server 1, 3")
                none_serves(cluster)
                cluster.members[1].kill()  # Waiting leaves the directory as it was.
                cluster.members[1].launch()
                for member in cluster:
                    cluster.links.rejoin(member.number)
            are_one_cluster(list(cluster), {"monday"})
            ids.add(cluster_id(cluster.members[1]))
            for member in cluster:
                check(not (member.data / "damaged").exists(), "a healthy copy was set aside as damaged")
                member.kill()
        same(len(ids), 2, "cluster ids of two restores")


def late_and_different(options, backups):
    with stopped_cluster(options) as cluster:
        one, two, three = cluster
        restore(options, cluster, three, backups.monday)
        restore(options, cluster, two, backups.tuesday)
        for member in (two, three):
            member.launch()
        for member in (two, three):
            logs(member, "different backups")
        none_serves((two, three))
        two.kill()
        one.launch()  # It is empty, and completes the majority.
        are_one_cluster([one, three], {"monday"})
        same(synced(one).create("/later").error, 0, "create")
        two.launch()
        logs(two, "started from a different backup")
        none_serves([two])
        two.kill()
        restore(options, cluster, two, backups.monday)
        two.settings["dataLogDir"] = str(shutil.copytree(one.data / "log", two.home / "old/log").parent)
        same(two.launch().process.wait(60), 3, "exit code with a log from before the restore")
        logs(two, "holds a log from before the restore")
        shutil.rmtree(two.home / "old/log")
        two.launch()
        are_one_cluster(list(cluster), {"monday", "later"})
        for member in cluster:
            member.kill()
        cluster.start()
        are_one_cluster(list(cluster), {"monday", "later"})


def member_of_a_running_cluster(options):
    with administered_cluster(options) as cluster:
        leader = cluster.leader()
        follower = cluster.followers(leader)[0]
        run(options, "backup", leader.home / "backup", "--admin", admin_of(leader), *SUPER)
        same(synced(leader).create("/later").error, 0, "create")
        follower.kill()
        restore(options, cluster, follower, leader.home / "backup")
        follower.launch()
        are_one_cluster(list(cluster), {"later"})
        logs(follower, "the backup is not used")

        # A rescued directory waits for a majority too.
        for member in cluster:
            member.stop()
        run(options, "rescue", leader.data, leader.home / "rescued", "--yes", "--no-lock-wait")
        cluster.move(leader, leader.home / "rescued")
        leader.launch()
        logs(leader, "restore: no answer from server")
        none_serves([leader])
        for member in cluster.followers(leader):
            cluster.wipe(member)
            member.launch()
        are_one_cluster(list(cluster), {"later"})


def administered_cluster(options):
    cluster = Cluster(options, settings=SETTINGS)
    for member in cluster:
        open_admin(member)
    return running(cluster)


def a_newer_member_answers(options):
    with administered_cluster(options) as cluster:
        leader = cluster.leader()
        replaced = cluster.followers(leader)
        run(options, "backup", leader.home / "backup", "--admin", admin_of(leader), *SUPER)
        same(synced(leader).create("/later").error, 0, "create")
        for member in replaced:
            member.kill()
        for member in replaced:
            restore(options, cluster, member, leader.home / "backup")
            member.launch()
        for member in replaced:
            logs(member, f"lacks later writes that are on server {leader.number}")
        none_serves(replaced)
        for member in replaced:
            member.stop()
            run(options, "restore", leader.home / "backup", member.data, "--set-aside", "--no-lock-wait")
        for member in replaced:
            member.launch()
        are_one_cluster(replaced, set())


def the_old_servers_return(options):
    with administered_cluster(options) as cluster:
        survivor = cluster.leader()
        old = cluster.followers(survivor)
        same(synced(survivor).create("/kept").error, 0, "create")
        for member in (*old, survivor):
            member.kill()
        said = run(options, "rescue", survivor.data, survivor.data, "--set-aside", "--yes")
        launch(survivor, "--found").wait_until_serving()
        logs(survivor, "creates of ephemeral znodes wait for 60 s")
        waiter, other = synced(survivor), synced(survivor)
        waiter.send(protocol.OPCODES["create"], protocol.create_body("/lock", flags=1))
        same((other.create("/plain").error, other.exists("/lock").error), (0, -101), "a write and the lock")
        lift = "quorate sessions end 0x686f6c64"
        began = time.monotonic()
        says(run(options, "lock", "--timeout", "1s", "/held", "--server", f"127.0.0.1:{survivor.port}", "--", "true",
                 code=124), "holds new locks back", lift)
        check(time.monotonic() - began < 10, "the lock command ends near its timeout")
        says(run(options, "sessions", "--admin", admin_of(survivor), *SUPER), "the hold on locks", lift)
        says(try_run(options, "doctor", "--admin", admin_of(survivor), *SUPER).stdout, "NOTE accepted_loss", lift)
        run(options, *said.partition("end that wait with quorate ")[2].split()[:3], "--admin", admin_of(survivor),
            *SUPER)
        same(waiter.receive_reply(protocol.OPCODES["create"]).error, 0, "the create that has waited")

        for member in old:
            member.launch()
        for member in old:
            logs(member, "its cluster was replaced")
        none_serves(old)


def swapped_volumes(options):
    with administered_cluster(options) as cluster:
        one, two, three = cluster
        same(synced(cluster.leader()).create("/kept").error, 0, "create")
        for member in cluster:
            synced(member)
        for member in cluster:
            member.kill()
        one.data.rename(one.home / "aside")
        two.data.rename(one.data)
        (one.home / "aside").rename(two.data)
        for member in cluster:
            (member.data / "myid").write_text(f"{member.number}\n")
            member.launch()

        def diagnosis():
            done = try_run(options, "doctor", "--config", three.config_path, *SUPER)
            return done if done.stdout.count("written by server") == 2 else None

        said = waiting.until(diagnosis, 60, "the doctor shows both foreign directories").stderr
        check("are missing" not in said, said)


def found(options):
    with stopped_cluster(options) as cluster:
        one, two, three = cluster
        with tarfile.open(SAMPLE) as archive:
            archive.extractall(one.data)
        launch(one, "--found")
        are_one_cluster([one], {"monday"})
        one.kill()
        one.launch()  # The flag is remembered.
        are_one_cluster([one], {"monday"})
        for member in (two, three):
            member.launch()
        are_one_cluster(list(cluster), {"monday"})
        waiting.until(lambda: figures(cluster.leader()).get("synced_followers") == "2", 60, "all vote")


def standalone_servers(options):
    """Each has data of its own and gets the lines of all. An empty third server can give only one a majority."""
    with stopped_cluster(options, proxied=True) as cluster:
        one, two, three = cluster
        for member in (one, two):
            alone = servers.tested(options, SETTINGS, member.data).start()
            same(protocol.opened(alone.port).create(f"/of{member.number}").error, 0, "create")
            alone.stop()
        image = shutil.copytree(one.data, one.home / "image")
        cluster.links.cut(1, 2)
        for member in (one, two):
            member.launch()
        logs(one, "not joined yet: server 2, 3")
        logs(two, "not joined yet: server 1, 3")
        none_serves((one, two))
        cluster.links.cut(2, 3)
        three.launch()
        are_one_cluster([one, three], {"of1"})
        none_serves([two])

        two.kill()
        launch(two, "--found").wait_until_serving()
        addresses = [f"127.0.0.1:{member.port}" for member in (one, two)]
        said = run(options, "status", "--server", ",".join(addresses), code=FAILED)
        check(all(text in said for text in ("different clusters", cluster_id(one), cluster_id(two))), said)
        shown = json.loads(run(options, "status", "--json", "--server", addresses[0]))
        check(cluster_id(one) in [member["cluster_id"] for member in shown["members"]], f"cluster_id in {shown}")

        two.kill()
        cluster.links.rejoin(2)
        two.launch()
        logs(two, "belong to different clusters")
        check("different clusters" in run(options, "status", "--server", ",".join(addresses), code=FAILED), "status")

        # The disk of the time when it was alone comes back while the others cannot be reached.
        for member in cluster:
            member.kill()
        cluster.move(one, image)
        one.log_path.unlink()
        one.launch()
        logs(one, "not joined yet: server 2, 3")
        none_serves([one])


def main():
    options = servers.arguments(__doc__.splitlines()[0]).parse_args()
    report = cases.Report(options.only)
    backups = Backups(options)
    report.run("one backup on every member, with and without a partition", on_every_member, options, backups)
    report.run("different backups refuse each other, and a late copy joins", late_and_different, options, backups)
    report.run("a restored member joins its running cluster, and a rescue waits", member_of_a_running_cluster, options)
    report.run("restored servers wait for a member with later writes", a_newer_member_answers, options)
    report.run("a rescued cluster holds locks back, and the old one waits", the_old_servers_return, options)
    report.run("the doctor misses no server whose volume is swapped", swapped_volumes, options)
    report.run("--found starts a restored server alone", found, options)
    report.run("an only voter needs a majority, and status shows two clusters", standalone_servers, options)
    report.finish()


if __name__ == "__main__":
    main()
