"""Disks that go back in time, on real processes (docs/internals/spec/lineage.md)."""

import re
import shutil

from harness import servers, waiting
from harness.admin_servers import trio
from harness.cases import check, same
from harness.cluster import running, synced
from harness.command_line import try_run
from harness.damage import serves_nobody
from harness.incidents import SETTINGS, SUPER, backup_command, guarded_cluster, put
from harness.machine import Machine
from harness.obedient import Operator
from harness.parallel import run_together


def save(*group):
    for server in group:
        synced(server)
        server.stop()
        shutil.copytree(server.data, server.home / "old")
        server.start()


def revert(server):
    """The directory and its identity file keep their creation times, as in a snapshot of the machine."""
    for path in server.data.rglob("*"):
        if path.is_file() and path.name != "identity":
            path.unlink()
    shutil.copytree(server.home / "old", server.data, dirs_exist_ok=True)


def write_and_stop(cluster, writer):
    same(synced(writer).create("/owner", b"first").error, 0, "the write")
    for server in (writer, *cluster):
        if server.is_running():
            server.stop()


def launch(*group):
    for server in group:
        server.launch()


def all_have_the_write(group):
    for server in group:
        server.wait_until_serving(60)
        same(synced(server).get("/owner").body[0], b"first", "the value")


def advice(options, server, *flags):
    def ask():
        text = " ".join(try_run(options, "doctor", "--config", server.config_path, *flags).stdout.split())
        return "NEXT STEP wait" not in text and text

    return waiting.until(ask, 60, "the doctor's advice", every=1)


def a_survivor_that_answers(options, weight=1):
    """R-142. Without weight it cannot lead, and the doctor goes on from its data."""
    settings = {**SETTINGS, "db.autocreate": "true", "group.1": "1:2:3", "weight.1": str(weight)}
    with running(trio(options, settings)) as cluster:
        survivor, *others = cluster
        waiting.until(lambda: weight or b"weight" in synced(survivor).get("/zookeeper/config").body[0], 30, "weights")
        save(*others)
        survivor.wait_until_serving()
        write_and_stop(cluster, survivor)
        survivor.settings["electionPriority"] = "1"
        survivor.launch()
        waiting.until(lambda: survivor.four_letter_word("srvr", quiet=True), 30, "it answers")
        for server in others:
            revert(server)
        launch(*others)
        if weight == 0:
            others[0].logs("only server 1 has the newest writes", 60)
            Operator(options, cluster.members, survivor.home, None).work(survivor)
        all_have_the_write(cluster)


def a_survivor_without_weight(options):
    a_survivor_that_answers(options, 0)


def an_observer_that_knows_better(options, voters=3, keeps_voters=False, is_lost=False):
    """R-147, R-148. The voters wait, and the doctor offers both histories, or theirs if the observer is lost."""
    settings = {**SETTINGS, "db.autocreate": "true", "standaloneEnabled": "false"}
    with running(trio(options, settings, count=voters + 1, observers=[voters + 1])) as cluster:
        *others, observer = cluster
        synced(observer)
        save(*others)
        observer.wait_until_serving()
        first = synced(observer).create("/owner", b"first")
        same(first.error, 0, "the write")
        for server in others:
            server.kill()
            revert(server)
        launch(*others)
        check(others[0].logs(f"only server {observer.number} has the newest writes, and it is an observer", 60),
              others[0].log_tail())
        serves_nobody(others, 1)
        operator = Operator(options, cluster.members, observer.home, None)
        if is_lost:
            check(all(server.logs("has the newest writes", 60) for server in others), "every voter has heard it")
            observer.kill()
            serves_nobody(others, 4)
            operator.gone = {observer.number}
            operator.work(others[0])
            check("server 4 has reported that entry" in " ".join(operator.transcript.split()), operator.transcript)
            second = synced(others[0]).create("/owner", b"second")
            check(second.error == 0 and second.zxid > first.zxid + 2**31, f"{second} after {first}")
            return
        operator.work(others[0], " --keep 1" if keeps_voters else "")
        said = " ".join(operator.transcript.split())
        if keeps_voters:
            check(f"only in the data of server {observer.number}" in said, said)
            observer.wait_until_serving(60)
            second = synced(observer).create("/owner", b"second")
            check(second.error == 0 and second.zxid > first.zxid + 2**31, f"{second} after {first}")
        else:
            check("Either keep the data of server 4" in said and "Or keep the data of servers 1, 2, 3" in said, said)
            all_have_the_write(cluster)


def an_observer_that_is_overruled_for_a_sole_voter(options):
    an_observer_that_knows_better(options, 1, True)


def an_observer_that_is_heard_and_then_lost(options):
    an_observer_that_knows_better(options, is_lost=True)


def an_observer_that_is_silent(options):
    """R-147. Neither a paused nor a dead observer keeps voters from starting."""
    with running(trio(options, {**SETTINGS, "db.autocreate": "true"}, count=4, observers=[4])) as cluster:
        *voters, observer = cluster
        same(synced(observer).create("/owner", b"first").error, 0, "the write")
        for silence in (observer.pause, observer.kill):
            silence()
            for server in voters:
                server.kill()
            launch(*voters)
            all_have_the_write(voters)


def a_late_survivor(options):
    """R-141. The others use a term again, and compact their logs."""
    with guarded_cluster(options) as cluster:
        survivor, *others = cluster
        save(*others)
        cluster.leader().stop()
        launch(*(each for each in cluster if not each.is_running()))
        survivor.wait_until_serving()
        write_and_stop(cluster, survivor)
        for server in others:
            revert(server)
        launch(*others)
        for server in others:
            server.wait_until_serving(60)
            client = synced(server)
            for _ in range(50):
                client.create("/other", flags=2)
            same(try_run(options, *backup_command(server, server.home / "backup")).returncode, 0, "the snapshot")
            check((server.data / "lineage").exists(), "the lineage is not stored")
            server.stop()
            server.start()
        survivor.launch()
        same(survivor.process.wait(60), 25, "the exit code")
        Operator(options, cluster.members, survivor.home, None).work(survivor, " --keep 1")
        all_have_the_write(cluster)


def access(options, server, *words):
    done = try_run(options, "access", *words, "--server", f"127.0.0.1:{server.port}", "--auth", SUPER)
    same(done.returncode, 0, done.stderr)
    return done.stdout


def both_sides_of_a_fork(options):
    """R-437, R-438. Each side has a revocation of its own, and the backup is of the first. Its term is used again."""
    with guarded_cluster(options) as cluster:
        survivor, *others = cluster
        older, newer = survivor.home / "older", survivor.home / "newer"
        access(options, survivor, "grant", "sasl:bob", "write", "/pay")
        same(try_run(options, *backup_command(others[0], older)).returncode, 0, "the first backup")
        save(*others)
        cluster.leader().stop()
        launch(*(each for each in cluster if not each.is_running()))
        survivor.wait_until_serving()
        access(options, survivor, "revoke", "x509:CN=alice smith")
        same(try_run(options, *backup_command(survivor, newer)).returncode, 0, "the second backup")
        access(options, survivor, "remove", "sasl:bob", "/pay")
        write_and_stop(cluster, survivor)
        shutil.rmtree(survivor.data / "history")  # Only the log shows the removal now.
        for server in others:
            revert(server)
        launch(*others)
        others[0].wait_until_serving(60)
        for _ in range(50):
            synced(others[0]).create("/other", flags=2)
        access(options, others[0], "revoke", "digest:carol")
        said = advice(options, others[0], "--backup", older)
        check("It is not needed" in said, said)
        said = advice(options, others[0], "--backup", newer)
        check("it has another history" in said and "quorate access revoke 'x509:CN=alice smith'" in said, said)

        flags = ("--mounts-checked", "1,2,3", "--admin", f"127.0.0.1:{others[0].settings['admin.serverPort']}",
                 "--auth", SUPER)
        said = advice(options, survivor, *flags, "--keep", "1")
        check("NEXT STEP go_on" in said and "quorate access revoke digest:carol" in said, said)
        operator = Operator(options, cluster.members, survivor.home, None)
        operator.work(others[0], " --keep 2")
        same(operator.steps.count("set_aside"), 1, operator.transcript)
        check("Not all of their changes of access rules are known" in " ".join(operator.transcript.split()),
              operator.transcript)
        for command in re.findall(r"^ +(quorate access .*)$", operator.transcript, re.MULTILINE):
            operator.shell(f"{command} --server 127.0.0.1:{others[0].port} --auth {SUPER}")
        check("sasl:bob" not in access(options, others[0], "list"), operator.transcript)


def a_moved_directory(options):
    """R-143."""
    with guarded_cluster(options) as cluster:
        moved, other, _ = cluster
        write_and_stop(cluster, moved)
        put(moved, shutil.copytree(moved.data, moved.home / "old"))
        launch(moved, other)
        check(moved.logs("Both ways keep the sessions and the history", 60), moved.log_tail())
        moved.stop()
        moved.launch()
        serves_nobody(cluster, 8)
        said = advice(options, moved, "--gone", "3", "--mounts-checked", "1,2")
        check(0 < said.find(f"touch {moved.data}/trust-copy") < said.find("quorate rescue"), said)
        operator = Operator(options, cluster.members, moved.home, None)
        operator.gone, operator.moved = {3}, {moved.number}
        operator.work(moved)
        check("go_on" not in operator.steps, operator.transcript)
        all_have_the_write((moved, other))
        check(not (moved.data / "trust-copy").exists(), "the file stays")


def move(server):
    server.stop()
    put(server, shutil.copytree(server.data, server.home / "moved"))
    shutil.rmtree(server.home / "moved")


def moved_directories(options):
    """F-706. One, two and all three directories are moved at once. Nobody helps, and nobody resyncs."""
    with guarded_cluster(options) as cluster:
        same(synced(cluster.leader()).create("/owner", b"first").error, 0, "the write")
        for count in (1, 2, 3):
            leader = cluster.leader()
            moved = [*cluster.followers(leader), leader][:count]
            for server in moved:
                move(server)
            for server in moved:
                server.launch()
                waiting.until(lambda server=server: server.four_letter_word("srvr", quiet=True), 30, "it answers")
            all_have_the_write(cluster)
        check(not any((server.data / "damaged").exists() for server in cluster), "a server has set its data aside")


def back_to_the_originals(options, at_once=False):
    """R-146. Both followers are moved, acknowledge a write, and are then started on their old directories."""
    with guarded_cluster(options) as cluster:
        leader = cluster.leader()
        followers = cluster.followers(leader)
        for group in [followers] if at_once else [[each] for each in followers]:
            for server in group:
                server.stop()
                server.data.rename(server.home / "original")
                shutil.copytree(server.home / "original", server.data)
            launch(*group)
            for server in cluster:
                server.wait_until_serving(60)
            waiting.let_pass(1)  # The others store the new directory's creation time.
        same(synced(leader).create("/owner", b"first").error, 0, "the write")
        for server in followers:
            server.stop()
            server.data.rename(server.home / "moved")
            (server.home / "original").rename(server.data)
        if not at_once:
            leader.stop()  # The second original knows of the first move.
        launch(*followers)
        followers[0].logs("has seen it run on a later copy", 60)
        serves_nobody(followers, 6)
        followers[1].stop()
        shutil.rmtree(followers[1].data)
        (followers[1].home / "moved").rename(followers[1].data)
        launch(*(server for server in cluster if not server.is_running()))
        all_have_the_write(cluster)


def back_to_the_originals_beside_the_leader(options):
    back_to_the_originals(options, True)


def moved_back_over_the_old_files(options):
    """R-146. The old files keep their creation times, and yet the abandoned spare disk is refused afterwards."""
    with guarded_cluster(options) as cluster:
        leader = cluster.leader()
        moved, other = cluster.followers(leader)
        own, spare = moved.home / "original", moved.home / "spare"
        moved.stop()
        moved.data.rename(own)
        shutil.copytree(own, moved.data)
        moved.start()
        same(synced(moved).create("/owner", b"first").error, 0, "the write")
        waiting.let_pass(1)  # The others store the new directory's creation time.
        moved.stop()
        moved.data.rename(spare)
        own.rename(moved.data)
        shutil.copytree(spare, moved.data, dirs_exist_ok=True)
        moved.start()
        synced(moved)
        waiting.let_pass(1)
        for server in cluster:
            server.stop()
        shutil.rmtree(moved.data)
        spare.rename(moved.data)
        launch(moved, other)
        check(moved.logs("has seen it run on a later copy", 60), moved.log_tail())
        leader.launch()
        all_have_the_write(cluster)


def a_lower_start_counter(options):
    """F-706. A start with the clock years ahead raises the counter. Only a return to an older copy needs a resync."""
    with guarded_cluster(options) as cluster:
        leader = cluster.leader()
        member, third = cluster.followers(leader)
        save(member)
        same(synced(leader).create("/owner", b"first").error, 0, "the write")
        machine = Machine(member)
        for wrong_by in (5 * 365 * 86400, 0):
            member.stop()
            machine.set_clock(wrong_by)
            member.launch()
            all_have_the_write(cluster)
        third.stop()
        member.stop()
        check(not (member.data / "damaged").exists(), "the member has set its own directory aside")
        put(member, member.home / "old")
        member.launch()
        check(member.logs("a newer start or connection of this server has been seen", 60), member.log_tail())
        check(not (member.data / "damaged").exists(), "the copy was set aside although the others lack a majority")
        third.launch()
        all_have_the_write(cluster)


def a_host_without_its_lines(options):
    with guarded_cluster(options) as cluster:
        first, _, third = cluster
        third.stop()
        alone = servers.tested(options).start()
        try:
            rows = first.home / "rows.json"
            rows.write_text(try_run(options, "doctor", "--config", alone.config_path, "--json").stdout)
            said = advice(options, first, "--rows", rows)
            check("Server 3 cannot work" in said and "second cluster" in said, said)
        finally:
            alone.destroy()


if __name__ == "__main__":
    CASES = (a_survivor_that_answers, a_survivor_without_weight, an_observer_that_knows_better,
             an_observer_that_is_overruled_for_a_sole_voter, an_observer_that_is_silent, a_late_survivor,
             a_moved_directory, moved_directories, back_to_the_originals, back_to_the_originals_beside_the_leader,
             an_observer_that_is_heard_and_then_lost, moved_back_over_the_old_files,
             a_lower_start_counter, a_host_without_its_lines, both_sides_of_a_fork)
    run_together(servers.arguments(__doc__).parse_args(), [(each.__name__.replace("_", " "), each) for each in CASES])
