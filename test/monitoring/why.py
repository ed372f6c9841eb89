"""What `quorate why` says about an expired session and about the leader, after each kind of fault."""

import concurrent.futures
import contextlib
import json
import re
import subprocess
import time

from harness import cases, protocol, servers, waiting, web
from harness.cases import check, same
from harness.cluster import Cluster, running
from harness.cluster_api import call, name_of, until, why
from harness.machine import SYNC_FAILS, SYNC_HANGS, SYNC_WORKS, Machine

SETTINGS = {"tickTime": "200", "electionTimeout": "400", "syncLimit": "8", "maxSessionTimeout": "60000",
            "reconfigEnabled": "true", "maxCnxns": "20"}
TIMEOUT_MS = 2000


def await_record(*members):
    """Waits until each server has recorded a later moment than this one (docs/internals/formats/incidents.md)."""
    later_ms = time.time() * 1000 + 500

    def is_recorded(path):
        head = path.read_bytes()[:28] if path.is_file() else b""
        return head.startswith(b"QUORATIN") and int.from_bytes(head[20:], "little") > later_ms

    waiting.until(lambda: all(is_recorded(each.data / "incidents") for each in members), 60, "the records are saved")


def session_route(client):
    """These tests also ask during an outage."""
    return f"session?id={name_of(client)}&read_level=session"


class Scene:
    """Three servers behind proxies. The session's client knows only one of them, and never returns."""

    def __init__(self, options, cluster, machines):
        self.options, self.cluster, self.links, self.machines = options, cluster, cluster.links, machines
        self.leader = cluster.leader()
        self.follower, self.witness = cluster.followers(self.leader)
        self.term = int(call(self.witness, "cluster")[1]["term"])
        self.client = None

    def connect(self, server):
        self.client = protocol.opened(server.port, TIMEOUT_MS)
        self.client.ping()
        return server

    def ask(self, *words):
        done = why(self.options, self.witness, *words, "--json")
        same(done.returncode, 0, f"why {words}: {done.stderr}")
        return json.loads(done.stdout)

    def await_expiry(self, has_all_reports=False):
        def holds(answer):
            return answer["session"]["state"] == "ended" and not (has_all_reports and answer["unreachable"])

        until(self.witness, session_route(self.client), holds, "the session expires")

    def await_outage(self, seconds):
        """The live session's answer, once it says that nobody has been served for so long."""
        def holds(answer):
            found = re.search(r"serve clients for (\d+)\S* s", answer["session"]["reason"])
            return found and int(found[1]) >= seconds

        return until(self.witness, session_route(self.client), holds, "the outage lasts")["session"]

    def blames(self, fault, pattern, has_all_reports=False):
        self.await_expiry(has_all_reports)
        session = self.ask("session", name_of(self.client))["session"]
        check(session["fault"] == fault and re.search(pattern, session["reason"]), f"not {pattern!r}: {session}")

    def explains_leader(self, *causes):
        until(self.witness, "leader/changes", lambda answer: int(answer["changes"][0]["term"]) > self.term,
              "an election")
        changes = [each for each in self.ask("leader")["changes"] if int(each["term"]) > self.term]
        check(changes[-1]["cause"] in causes, f"not {causes}: {changes}")


def a_lost_quorum(scene):
    scene.connect(scene.witness)
    for server in (scene.leader, scene.follower):
        server.kill()
    check("No session expires without a quorum" in scene.await_outage(3)["reason"], "the live session")
    scene.follower.launch()
    scene.blames("no_quorum", rf"no quorum for [\d.]+ s: .*server {scene.follower.number} was down")
    told = why(scene.options, scene.witness, "session", name_of(scene.client)).stdout
    check("expired. The cluster had no quorum" in told, told)
    scene.explains_leader("process_ended")
    scene.follower.kill()
    until(scene.witness, session_route(scene.client), lambda answer: len(answer["unreachable"]) == 2,
          "the other records are missing")
    scene.blames("no_quorum", rf"^Server {scene.witness.number} had no quorum for .* cannot tell whether the others")


def a_partition_without_a_majority(scene):
    scene.connect(scene.witness)
    for server in scene.cluster:
        scene.links.isolate(server.number)
    scene.await_outage(5)
    for server in scene.cluster:
        scene.links.rejoin(server.number)
    scene.blames("no_quorum", "no quorum for .* the servers could not reach each other", has_all_reports=True)
    scene.explains_leader("lost_quorum")


def all_servers_restart(scene):
    scene.connect(scene.follower)
    for server in scene.cluster:
        server.kill()
    for server in scene.cluster:
        (server.data / "incidents").unlink(missing_ok=True)
        server.launch()
    scene.blames("no_quorum", "all of its servers were down", has_all_reports=True)
    scene.explains_leader("startup")


def an_incident_outlives_all_servers(scene):
    def restart_all(seconds):
        for server in (scene.follower, scene.witness, scene.leader):
            server.kill()
        back = time.monotonic() + seconds
        waiting.until(lambda: time.monotonic() > back, 60, "the outage lasts")
        for server in scene.cluster:
            server.launch()
        until(scene.witness, "cluster", lambda answer: answer["state"] == "healthy", "the servers are back")

    scene.connect(scene.witness)
    silent = name_of(scene.client)
    scene.blames(None, "Its client was silent")
    before = scene.ask("session", silent)["session"]
    await_record(*scene.cluster)
    waiting.until(lambda: before["address"].encode() in (scene.witness.data / "incidents").read_bytes(), 60,
                  "the session's end is saved")
    scene.connect(scene.follower)
    began = time.monotonic()
    restart_all(5)
    longest_ms = (time.monotonic() - began + 5) * 1000
    scene.await_expiry()
    await_record(*scene.cluster)
    restart_all(0)

    scene.blames("no_quorum", r"no quorum for [\d.]+ s: server 1 was down, server 2 was down, server 3 was down", True)
    after = scene.ask("session", silent)["session"]
    same((after["reason"], after["address"]), (before["reason"], before["address"]), "the earlier expiry")
    answer = scene.ask("leader")
    election = [each for each in answer["changes"] if int(each["term"]) > scene.term][-1]
    same(election["previous_leader"], str(scene.leader.number), f"the previous leader in {answer}")
    check(4500 < election["leaderless_ms"] < longest_ms and "first election" not in election["reason"], answer)
    told = why(scene.options, scene.witness, "leader").stdout
    check(re.search(r"Outage from .* UTC until .* UTC.\n  The cluster had no quorum for", told), told)


def its_server_is_killed_and_wiped(scene):
    scene.connect(scene.leader).kill()
    scene.blames("server", f"Server {scene.leader.number}, .* was stopped or had crashed")
    scene.explains_leader("process_ended")
    scene.cluster.wipe(scene.leader)
    scene.leader.start()
    scene.blames("server", "was stopped or had crashed", has_all_reports=True)


def its_servers_disk_fails(scene):
    scene.machines[scene.connect(scene.follower)].set_disk(SYNC_FAILS)
    protocol.opened(scene.leader.port).create("/flushed")
    scene.blames("server", "was stopped or had crashed")


def its_server_is_cut_off(scene):
    scene.links.isolate(scene.connect(scene.leader).number)
    scene.await_expiry()
    scene.links.rejoin(scene.leader.number)
    scene.blames("server", "was cut off from the other servers for", has_all_reports=True)
    scene.explains_leader("lost_quorum")


def its_server_is_not_heard(scene):
    scene.links.mute(scene.connect(scene.follower).number, scene.leader.number)
    scene.await_expiry()
    scene.blames("server", "was behind the leader or was not heard by it|was cut off")


def its_servers_link_is_slow(scene):
    scene.links.delay(scene.connect(scene.follower).number, scene.leader.number, 3000)
    scene.blames("server", "was behind the leader or was not heard by it|was cut off")


def its_server_is_paused(scene):
    scene.connect(scene.leader).pause()
    scene.await_expiry()
    scene.leader.resume()
    scene.blames("server", "was paused or got no CPU time for", has_all_reports=True)
    scene.explains_leader("paused")


def its_servers_disk_stalls(scene):
    machine = scene.machines[scene.connect(scene.leader)]
    machine.set_disk(SYNC_HANGS)
    scene.client.send(protocol.OPCODES["create"], protocol.create_body("/waits"))
    scene.explains_leader("stalled_disk")
    scene.await_expiry()
    machine.set_disk(SYNC_WORKS)
    scene.blames("server", "waited for a stalled log flush for", has_all_reports=True)


def its_servers_disk_is_full(scene):
    scene.machines[scene.connect(scene.follower)].set_full(True)

    def is_turned_away():
        try:
            return scene.client.create("/n-", b"x" * 1000, 2).error != 0
        except protocol.Closed:
            return True

    waiting.until(is_turned_away, 60, "the write fails")
    until(scene.witness, "cluster", lambda answer: "full" in answer["summary"], "the disk is seen as full")
    scene.client.close()
    scene.blames("server", "had a full disk")


def its_server_is_crowded(scene):
    scene.connect(scene.follower)
    scene.client.close()
    crowd = []

    def is_full():
        with contextlib.suppress(OSError, protocol.Closed):
            crowd.append(protocol.opened(scene.follower.port))
        return "maxCnxns" in call(scene.witness, "cluster")[1]["summary"]

    waiting.until(is_full, 60, "the server is at its limit")
    scene.blames("server", "was at its limit of connections")


def its_server_is_removed(scene):
    scene.connect(scene.follower)
    command = [scene.options.quorate, "members", "remove", str(scene.follower.number), "--server",
               f"127.0.0.1:{scene.leader.port}", "--auth", "super:secret"]
    same(subprocess.run(command, capture_output=True, timeout=100).returncode, 0, "members remove")
    scene.blames("server", "was removed from the cluster")


def wrong_clocks_change_no_answer(scene):
    scene.machines[scene.leader].set_clock(3600)
    scene.machines[scene.witness].set_clock(-3600)
    scene.links.isolate(scene.connect(scene.follower).number)
    scene.await_expiry()
    scene.links.rejoin(scene.follower.number)
    scene.machines[scene.leader].set_clock(7200)
    scene.blames("server", "was cut off from the other servers", has_all_reports=True)


def a_silent_client_is_to_blame(scene):
    """Although the leader changes and another server fails meanwhile."""
    scene.connect(scene.witness)
    same(call(scene.leader, "leader/transfer", web.SUPER, {"server": scene.follower.number})[0], 200, "a transfer")
    scene.leader.kill()
    scene.blames(None, "Its client was silent")
    scene.explains_leader("requested")


# The simulator's faults, by the case that shows what they do to a session's server. Each leaves the same traces there.
FAULTS = {
    a_lost_quorum: "ruin relapse",
    a_partition_without_a_majority: "ring star bridge split loss vanish garble",
    all_servers_restart: "power_all restore scatter late_mount move_disks restart_all outage rehearse",
    its_server_is_killed_and_wiped: "kill power storm upgrade wipe rot unreadable misplace stale unlink copy put_back "
                                    "edit_files roll_empty relocate zeros flip mistype revoke",
    its_servers_disk_fails: "bad_disk dead_disk read_only bad_call bad_reads",
    its_server_is_cut_off: "isolate deaf flap half_open nameless slow_names moved",
    its_server_is_not_heard: "mute poor_road gaps",
    its_servers_link_is_slow: "delay tail lag thin narrow overtaken late_word late_mail long_road",
    its_server_is_paused: "pause starve uneven freeze",
    its_servers_disk_stalls: "slow_disk hung_disk",
    its_servers_disk_is_full: "full_disk run_low",
    its_server_is_crowded: "crowded",
    its_server_is_removed: "members rivals amid_change regroup insist resize rehost",
    wrong_clocks_change_no_answer: "wall_jump strobe drift",
    a_silent_client_is_to_blame: "transfer snapshot repeat reorder stray lose_joiner clone twin found grow_old",
}


def every_fault_has_a_case():
    source = (servers.ROOT / "src/simulation/sim/plan/faults.hpp").read_text()
    kinds = re.findall(r"^    (\w+),", source.partition("enum class Kind")[2].partition("};")[0], re.MULTILINE)
    same(sorted(" ".join(FAULTS.values()).split()), sorted(kinds), "the faults")


def a_bad_record_stops_nothing(options):
    server, stranger = (web.with_admin(servers.tested(options)) for _ in range(2))
    path = server.data / "incidents"

    def terms():
        return len(until(server, "leader/changes", lambda answer: answer["changes"], "a leader")["changes"])

    def restart_after(change):
        same(server.stop(), 0, "the exit code")
        change()
        server.start()
        same(protocol.opened(server.port).create("/n-", b"", 2).error, 0, "a write")

    for each in (server, stranger):
        each.start()
    await_record(server, stranger)
    same(path.stat().st_mode & 0o777, 0o600, "the file's mode")
    for content in (b"", path.read_bytes()[:-3], b"x" * (5 << 20), (stranger.data / "incidents").read_bytes()):
        restart_after(lambda content=content: path.write_bytes(content))
        await_record(server)
        same(terms(), 1, f"the leader changes after a file of {len(content)} bytes")
    aside = server.home / "aside"
    restart_after(lambda: (path.rename(aside), path.mkdir()))
    waiting.until(lambda: "cannot keep the record of incidents" in server.log_tail(), 60, "the warning")
    server.pause()
    path.rmdir()
    aside.rename(path)
    server.resume()
    await_record(server)
    same(terms(), 2, "the leader changes once the file can be read")
    for each in (server, stranger):
        each.destroy()


def play(options, case):
    """A busy machine adds pauses and elections of its own, which `why` rightly names too, hence three tries."""
    for tries_left in (2, 1, 0):
        cluster = Cluster(options, settings=SETTINGS, proxied=True)
        machines = {web.with_admin(member): Machine(member) for member in cluster}
        try:
            with running(cluster):
                case(Scene(options, cluster, machines))
            return None if tries_left == 2 else "after another try"
        except (cases.Failure, waiting.Deadline, protocol.Closed) as failure:
            if not tries_left:
                raise
            print(f"trying again: {failure}", flush=True)


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    report.run("every fault of the simulator has a case", every_fault_has_a_case)
    Machine(servers.tested(options))  # The harness sets itself up on first use, which must be on the main thread.
    with concurrent.futures.ThreadPoolExecutor(3) as pool:  # The cases mostly wait.
        names = {case.__name__.replace("_", " "): case for case in (an_incident_outlives_all_servers, *FAULTS)}
        plays = {name: pool.submit(play, options, case) for name, case in names.items() if (options.only or "") in name}
        report.run("a bad record stops nothing", a_bad_record_stops_nothing, options)
        for name, outcome in plays.items():
            report.run(name, outcome.result)
    report.finish()


if __name__ == "__main__":
    main()
