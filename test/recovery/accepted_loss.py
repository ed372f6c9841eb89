"""What clients and members see after `quorate repair --accept-loss` (R-424)."""

import os
import shutil

from kazoo.client import KazooClient

from harness import protocol, servers, waiting
from harness.accepted_loss import HOLDER, NO_NODE, accept, flip_at, launch_waiting, lose_a_lock
from harness.cases import check, same
from harness.cluster import Cluster, figures, role, running, synced
from harness.command_line import try_run
from harness.damage import QUICK, has_all, incomplete, serves_nobody, start, stop
from harness.machine import SYNC_HANGS, SYNC_WORKS, Machine
from harness.obedient import Operator
from harness.parallel import run_together
from harness.passing_faults import STAGES, attempt_with_errors, filled, unmounted, volume
from harness.segments import BLOCK, newest_segment


def locks_and_fences(options):
    with running(Cluster(options, 4, {**QUICK, "history.enabled": "true"}, observers=[4])) as cluster:
        absent, damaged, behind, session, fence = lose_a_lock(cluster)
        journals = list(behind.data.glob("history/*.journal"))
        launch_waiting(damaged)
        accept(options, damaged)
        cluster.members[4].launch()
        waiting.until(lambda: "a majority of the listed voters" in incomplete(damaged), 30, "it says what is missing")
        serves_nobody(cluster, 2)
        check(not (damaged.data / "damaged").exists(), "it has left although no majority could follow")
        behind.launch().wait_until_serving(60)
        second = synced(behind)
        check(behind.logs("creates of ephemeral znodes wait", 200), "the lost lock passes on at once")
        taken = second.create("/lock", b"second")
        check(taken.error == 0 and taken.zxid > fence + 2**31, f"{taken} after the fence {fence:#x}")
        resumed = protocol.Connection(behind.port).connect(session=session.id, password=session.password)
        same(resumed.timeout, 0, "the timeout of the first holder's session")
        absent.launch()
        for server in cluster:
            server.wait_until_serving(60)
            client = synced(server)
            same([client.get(path).error for path in ("/kept", "/lost")], [0, NO_NODE], "the znodes")
            same([figures(server)[name] for name in ("loss_accepted", "damage_repaired")], ["1", "0"], "the metrics")
        check(any(b"/lost" in path.read_bytes() for path in (absent.data / "damaged/log").iterdir()),
              "the returning member has not kept its old log")
        check(journals and all((behind.data / "damaged/history" / path.name).exists() for path in journals),
              "a follower has deleted the old journal")


def the_absent_member_returns_in_time(options):
    with running(Cluster(options, settings=QUICK)) as cluster:
        absent, damaged, _, _, _ = lose_a_lock(cluster)
        launch_waiting(damaged)
        accept(options, damaged)
        absent.launch()
        damaged.wait_until_serving(60)
        same(synced(damaged).get("/lost").error, 0, "the write that only one member had")
        same(figures(damaged)["loss_accepted"], "0", "loss_accepted")


def the_absent_member_returns_too_late(options):
    """Two of four voters have left by then, and it repairs the fourth. So neither side has a quorum."""
    cluster = Cluster(options, 4, QUICK)
    machines = {member: Machine(member) for member in cluster}
    with running(cluster):
        absent = cluster.leader()
        first, second, slow = cluster.followers(absent)
        same(synced(absent).create("/lost", HOLDER).error, 0, "a create")
        for server in cluster:
            synced(server).close()
        stop(list(cluster))
        for server in (first, second, slow):
            flip_at(server, HOLDER)
            launch_waiting(server)
        waiting.until(lambda: f"for server {absent.number}," in incomplete(slow), 30, "it hears from the other two")
        machines[slow].set_disk(SYNC_HANGS)  # So it cannot record that it follows the others.
        accept(options, first)
        waiting.until(lambda: (second.data / "damaged").exists(), 60, "the second server follows the first")
        slow.kill()
        first.stop()
        machines[slow].set_disk(SYNC_WORKS)
        absent.launch()
        slow.launch()
        waiting.until(lambda: slow.four_letter_word("ruok", quiet=True) and not incomplete(slow), 60, "the repair")
        first.launch()
        operator = Operator(options, cluster.members, absent.home, None)
        operator.work(first)
        for server in cluster:
            server.wait_until_serving(60)
            same(synced(server).get("/lost").error, 0, f"the write that had survived, after\n{operator.transcript}")
        return " ".join(operator.steps)


def the_followers_volumes_arrive_in_time(options):
    """They are mounted under the running servers, and the loss is accepted on the third one."""
    with filled(options, crashes=False, has_volume=True) as group:
        shutil.rmtree(volume(group[0]) / "log")
        with unmounted(group[1:]):
            for server in group:
                launch_waiting(server)
            waiting.until(lambda: all("operator" in incomplete(server) for server in group), 30, "all wait")
        done = try_run(options, "repair", group[0].data, "--accept-loss", "--yes", "--log-dir", volume(group[0]))
        check(done.returncode == 0 and "is not mounted" in done.stdout, done)

        def all_serve():
            for server in group:
                if not server.is_running():  # It has noticed the mount by itself.
                    server.launch()
            return all(map(role, group))

        waiting.until(all_serve, 90, "all serve")
        for server in group:
            has_all(server, STAGES)


def rescue_takes_what_was_set_aside(options):
    with filled(options, crashes=False) as group:
        def kept():
            plan = try_run(options, "rescue", group[0].data, group[0].data / "new").stdout
            return plan.split("kept: ")[1].split(",")[0]

        before = kept()
        attempt_with_errors(group[:1], ".snapshot")
        same(kept(), before, "what a rescue keeps")


def everything_is_lost_twice(options):
    """Each loss needs its own decision, which may be given on all members. Zxids rise although nothing shows them."""
    with running(Cluster(options, settings=QUICK)) as cluster:
        group = list(cluster)
        for _ in range(2):
            fence = synced(group[0]).create("/lost").zxid
            for server in group:
                synced(server).close()
            stop(group)
            for server in group:
                for path in server.data.glob("log/*.log"):
                    os.truncate(path, BLOCK)
                for path in server.data.glob("snapshots/*"):
                    path.unlink()
                launch_waiting(server)
            serves_nobody(group, 3)
            check(all("accepted" not in incomplete(server) != "" for server in group), "an old decision counts again")
            stop(group)
            for server in group:
                accept(options, server)
            start(group)
            created = synced(group[1]).create("/new")
            check(created.error == 0 and created.zxid > fence, f"{created} after the fence {fence:#x}")


def a_lost_change_of_members_needs_a_rescue(options, is_readable):
    """The absent server may have become the only voter."""
    settings = {**QUICK, "reconfigEnabled": "true", "standaloneEnabled": "false"}
    with running(Cluster(options, settings=settings)) as cluster:
        absent = cluster.leader()
        damaged, behind = cluster.followers(absent)
        behind.stop()
        boss = KazooClient(f"127.0.0.1:{absent.port}", timeout=30, auth_data=[("digest", "super:secret")])
        boss.start(30)
        boss.create("/lock", HOLDER)
        boss.reconfig(None, f"{damaged.number},{behind.number}", None)
        boss.stop()
        boss.close()
        stop([absent, damaged])
        if is_readable:
            flip_at(damaged, HOLDER)
        else:
            os.truncate(newest_segment(damaged), newest_segment(damaged).read_bytes().index(HOLDER))
        behind.launch()
        launch_waiting(damaged)
        done = try_run(options, "repair", damaged.data, "--accept-loss", "--yes")
        check(done.returncode == 1 and "two clusters" in done.stderr and "quorate rescue" in done.stderr, done)
        damaged.stop()
        same(try_run(options, "rescue", damaged.data, damaged.data / "new", "--yes").returncode, 0, "the rescue")


def main():
    options = servers.arguments(__doc__).parse_args()
    options.make_samples = False
    todo = [("locks and fences", locks_and_fences),
            ("the absent member returns in time", the_absent_member_returns_in_time),
            ("the absent member returns too late", the_absent_member_returns_too_late),
            ("the followers' volumes arrive in time", the_followers_volumes_arrive_in_time),
            ("rescue takes what was set aside", rescue_takes_what_was_set_aside),
            ("everything is lost twice", everything_is_lost_twice),
            ("a lost change of members can be read", a_lost_change_of_members_needs_a_rescue, True),
            ("only the mark shows a change of members", a_lost_change_of_members_needs_a_rescue, False)]
    run_together(options, todo)


if __name__ == "__main__":
    main()
