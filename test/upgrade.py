#!/usr/bin/python3
"""A rolling upgrade: one server after the other runs the next version, and clients of the others notice nothing (R-121, F-207).

The next version is this one with one more feature level. `mixed_releases` runs the binaries of real releases.
"""

import os
import re
import subprocess

import landings
from harness import cases, servers, waiting
from harness.cases import check
from harness.cluster import Cluster, figures, synced
from harness.cluster_load import ClusterLoad
from harness.upgrades import HIGHEST_LEVEL, await_level

ANSWERS = 300  # That each writer gets before and after a server is replaced.
NEWER_FORMAT = 23  # docs/exit-codes.md


def level(member):
    """The feature level in force at this server; None where it says none."""
    said = figures(member).get("feature_level")
    return int(said) if said else None


class Upgrade:
    def __init__(self, options):
        self.options = options
        # Snapshots, so that both versions read what the other one wrote of each kind.
        self.cluster = Cluster(options, settings={"snapCount": "500"})

    def founded(self):
        self.cluster.start()
        await_level(self.cluster, HIGHEST_LEVEL)
        self.before = HIGHEST_LEVEL
        # A history that only the old version wrote, with snapshots of it.
        load = ClusterLoad(self.cluster, "before")
        load.go_on(4 * ANSWERS)
        load.end()
        said = load.judge(self.options.next)
        self.old_tree = self.tree_at(self.cluster.leader(), "/before")
        return f"{len(self.old_tree)} znodes, {said}"

    @staticmethod
    def tree_at(member, path):
        reader = synced(member)
        tree = landings.walk(reader, path)
        reader.close_session()
        return tree

    def one_after_the_other(self):
        leader = self.cluster.leader()
        said = []
        for replaced, member in enumerate([*self.cluster.followers(leader), leader]):
            if replaced > 0 and self.options.leader == "new":
                self.elect_a_new_version()
            check(level(self.cluster.leader()) == self.before, "the level was raised while old servers take part")
            load = ClusterLoad(self.cluster, f"during-{member.number}", struck=[member])
            load.go_on(ANSWERS)
            member.stop()
            member.binary = self.options.next
            member.start()
            load.go_on(ANSWERS)
            load.end()
            said.append(load.judge(self.options.next))
        return "; ".join(said)

    def elect_a_new_version(self):
        for _ in range(40):
            leader = self.cluster.leader()
            if leader.binary == self.options.next:
                return
            leader.stop()
            leader.start()
        raise cases.Failure("no server of the new version was elected")

    def nothing_is_lost(self):
        """Every server holds what the old version wrote, also when all have started again from their disks."""
        for member in self.cluster:
            member.stop()
        self.cluster.start()
        for member in self.cluster:
            check(self.tree_at(member, "/before") == self.old_tree, f"server {member.number} has another tree than before")
        return f"feature level {self.before} before, {level(self.cluster.leader())} after"

    def level_rises(self):
        def is_raised():
            levels = {level(member) for member in self.cluster}
            return len(levels) == 1 and (levels.pop() or 0) > self.before

        waiting.until(is_raised, 10, "the level is raised everywhere")
        self.after = level(self.cluster.leader())

    def old_one_is_refused(self):
        """What it could misread it does not touch: neither its own directory, nor the others' log with an empty one."""
        member = self.cluster.followers(self.cluster.leader())[0]
        member.stop()
        member.binary = os.path.abspath(self.options.quorate)
        member.launch()
        cases.same(member.process.wait(30), NEWER_FORMAT, "exit code of the old version, on data that it cannot read")
        check(f"feature level {self.after}" in member.log_tail(), f"it does not say why:\n{member.log_tail()}")
        directory = sorted(path.name for path in member.data.iterdir())
        member.binary = self.options.next
        member.start()
        check(directory == sorted(path.name for path in member.data.iterdir()), "the old version changed the directory")
        member.stop()
        self.cluster.wipe(member)
        member.binary = os.path.abspath(self.options.quorate)
        member.launch()
        waiting.until(lambda: "too old to read" in member.log_tail(200), 30, "the old version is told that it is refused")


def simulated(options):
    """Versions come and go while processes die; the replicas stay equal, and the level rises where all know it."""
    command = [options.next, "sim", "--program", "replica", "--profile", "crashes", "--seeds", "1..100", "--seconds", "20", "--no-shrink", "--verbose"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)  # The simulator limits each run's processor time.
    cases.same(done.returncode, 0, f"exit code:\n{done.stdout[-2000:]}{done.stderr}")
    rises = int(re.search(r"rises of the feature level +(\d+)", done.stdout).group(1))
    check(rises > 0, "the level never rises")
    return f"{rises} rises"


def main():
    parser = servers.arguments(__doc__.splitlines()[0])
    parser.add_argument("--next", required=True, metavar="BIN", help="the version that takes over")
    parser.add_argument("--leader", choices=("old", "new"), default="old", help="which version leads while both run")
    options = parser.parse_args()
    options.next = os.path.abspath(options.next)
    report = cases.Report(options.only)
    upgrade = Upgrade(options)
    steps = [("three old servers found a cluster", upgrade.founded), ("they are replaced under load", upgrade.one_after_the_other)]
    steps.append(("the old data is whole after a restart", upgrade.nothing_is_lost))
    steps += [("then more may be written", upgrade.level_rises), ("and the old version is refused", upgrade.old_one_is_refused)]
    for name, case in steps:
        if not report.run(name, case, before_failure=upgrade.cluster.log_tails):
            break
    upgrade.cluster.destroy()
    report.run("versions come and go in the simulator", lambda: simulated(options))
    report.finish()


if __name__ == "__main__":
    main()
