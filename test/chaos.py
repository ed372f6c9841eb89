#!/usr/bin/python3
"""Three servers and many faults at a time, drawn from a seed: real processes, real clients, and nothing may be lost.

Servers are killed, stopped, paused, wiped, damaged and removed from the members, and their links cut, while others are still down
or coming back.
At the end everything is healed, and every server must serve the same, soon, and have no more files open than at first (I-506).
"""

import os
import random
import re
import signal
import subprocess
import time

from harness import cases, protocol, servers, waiting
from harness.cases import check
from harness.cluster import Cluster, have_the_same, synced
from harness.history import History, RegisterClient
from harness.segments import flip_a_bit, newest_segment, records

CLIENTS = 6
SESSION_SECONDS = 10
DAMAGED_DATA = 21


def damage(member, chance):
    """Of what was written to the newest segment, its last records excepted: those may be a torn write (R-115)."""
    if not list((member.data / "log").glob("*.log")):
        return
    segment = newest_segment(member)
    found = records(segment)
    if len(found) > 16:
        flip_a_bit(segment, found[chance.randrange(len(found) // 4, len(found) // 2)] + 20)


class Chaos:
    """One fault at a time for each server; they end when they are due."""

    def __init__(self, options, cluster):
        self.cluster = cluster
        self.chance = random.Random(options.seed)
        self.options = options
        self.until = {}  # member: (when its fault ends, how)
        self.removed = set()  # From the members, and due to come back.
        self.told = []

    def healthy(self):
        return [member for member in self.cluster if member not in self.until]

    def voters(self):
        """A server that comes back from the loss of its disk serves before it votes."""
        try:
            reader = synced(self.cluster.members[1], 5)
            text = reader.get("/zookeeper/config").body[0]
            reader.close_session()
            return text.count(b":participant")
        except (OSError, protocol.Closed, protocol.Timeout):
            return 0

    def strike(self):
        candidates = self.healthy()
        if not candidates:
            return
        member = self.chance.choice(candidates)
        kinds = ["kill", "kill", "stop", "pause", "cut", "reset"]
        if len(candidates) == len(self.cluster.members) and all(serves(each) for each in candidates) and self.voters() == 3:
            # What one server has is with the others; of two that may not be so.
            kinds = self.chance.choice([kinds, ["wipe", "damage", "remove"]])
        kind = self.chance.choice(kinds)
        seconds = self.chance.choice([0, 0.1, 1, 3, 8])
        self.told.append(f"{kind} {member.number} for {seconds} s")
        end = getattr(self, kind)(member)
        if end:
            self.until[member] = (time.monotonic() + seconds, end)

    def end_due(self, everything=False):
        for member, (when, end) in list(self.until.items()):
            if everything or time.monotonic() >= when:
                end()
                del self.until[member]

    def revive(self):
        """Whoever found damage and no majority waits for a start by somebody, and who was removed for somebody who adds it."""
        for member in list(self.removed):
            line = f"server.{member.number}={member.settings[f'server.{member.number}']}:participant;{member.port}"
            if self.change("add", line):
                self.removed.remove(member)
            elif "NewConfigNoQuorum" in self.told[-1]:
                # The others reach it by a link, at another address than this one's: they cannot know that its directory is the one
                # that is asked for again. So it gets a new one, as the documents say.
                member.kill()
                self.cluster.wipe(member)
                member.launch()
        for member in self.healthy():
            if not member.is_running():
                cases.same(member.process.returncode, DAMAGED_DATA, f"exit code of server {member.number}")
                member.launch()

    def kill(self, member):
        member.kill()
        return member.launch

    def stop(self, member):
        if member.is_running():
            code = member.stop()  # One that has only just begun does not know the signal yet, and has nothing to end.
            check(code in (0, -signal.SIGTERM), f"exit code of server {member.number}: {code}")
        return member.launch

    def pause(self, member):
        member.pause()
        return member.resume

    def cut(self, member):
        self.cluster.links.isolate(member.number)
        return lambda: self.cluster.links.rejoin(member.number)

    def reset(self, member):
        for other in self.cluster.members:
            if other != member.number:
                self.cluster.links.reset(member.number, other)

    def wipe(self, member):
        member.kill()
        self.cluster.wipe(member)
        return member.launch

    def damage(self, member):
        member.kill()
        damage(member, self.chance)
        return member.launch

    def remove(self, member):
        """F-501: by an operator, under load. It may not come to pass, for others are struck meanwhile."""
        self.change("remove", str(member.number))
        return lambda: self.removed.add(member)

    def change(self, *arguments):
        command = [self.options.quorate, "members", "--servers", self.cluster.hosts(), "--auth", "super:secret", *arguments]
        done = subprocess.run(command, capture_output=True, text=True, timeout=120)
        self.told.append(f"members {' '.join(arguments)}: {done.returncode} {done.stdout[-200:]}{done.stderr[-300:]}")
        return done.returncode == 0


def serves(member):
    return member.is_running() and member.answers_handshakes()


def open_files(member):
    return len(os.listdir(f"/proc/{member.process.pid}/fd"))


def leader_changes(cluster):
    """As the servers' logs tell: each leader has a term of its own."""
    logs = "".join(member.log_path.read_text(errors="replace") for member in cluster)
    return len(set(re.findall(r"is the leader in term (\d+)", logs))) - 1


def storm(options):
    cluster = Cluster(options, settings={"snapCount": "2000", "preAllocSize": "4096", "reconfigEnabled": "true"}, proxied=True).start()
    chaos = Chaos(options, cluster)
    try:
        idle = max(open_files(member) for member in cluster)
        boss = synced(cluster.leader())
        cases.same(boss.create("/chaos").error, 0, "create /chaos")
        history = History("/chaos")
        history.create(boss)
        boss.close_session()
        clients = [RegisterClient(history, cluster.hosts(cluster.members[1 + seed % 3]), seed, SESSION_SECONDS) for seed in range(CLIENTS)]
        for client in clients:
            client.start()
        ends = time.monotonic() + options.seconds
        while time.monotonic() < ends:
            chaos.strike()
            waiting.let_pass(chaos.chance.choice([0.05, 0.5, 2, 5]))
            chaos.end_due()
            chaos.revive()
        chaos.end_due(everything=True)
        healed = time.monotonic()
        for member in cluster:
            waiting.until(lambda member=member: chaos.revive() or serves(member), 120, f"server {member.number} serves again")
        waiting.until(lambda: chaos.revive() or not chaos.removed, 60, "all are members again")
        before = sum(client.answers for client in clients)
        waiting.until(lambda: sum(client.answers for client in clients) > before + 100, 60, "clients get answers again")
        recovery = time.monotonic() - healed
        for client in clients:
            client.end()
        said = history.judge(options.quorate, cluster.members[1].home / "history.txt")
        have_the_same(cluster, "/chaos")
        lost = sum(client.states.count("LOST") for client in clients)
        for client in clients:
            client.close()
        for member in cluster:
            what = f"server {member.number} has no more than {idle} files open, as at first"
            waiting.until(lambda member=member: open_files(member) <= idle, 60, what)
        faults = f"{len(chaos.told)} faults, {leader_changes(cluster)} changes of the leader, recovery in {recovery:.1f} s"
        return f"{faults}, {lost} sessions lost, {said}"
    except BaseException:
        print("\n".join(chaos.told[-20:]))
        print(cluster.log_tails(25))
        raise
    finally:
        cluster.destroy()


def main():
    parser = servers.arguments(__doc__.splitlines()[0])
    parser.add_argument("--seconds", type=int, default=30)
    parser.add_argument("--rounds", type=int, default=1, help="each with the next seed")
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    report = cases.Report(options.only)
    for _ in range(options.rounds):
        report.run(f"seed {options.seed}", storm, options)
        options.seed += 1
    report.finish()


if __name__ == "__main__":
    main()
