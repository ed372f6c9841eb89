"""The way back from an upgrade, as docs/upgrading.md has it, and the setting that keeps it open (R-121)."""

import json
import os

from harness import cases, servers, waiting
from harness.admin_servers import trio
from harness.cases import check, same
from harness.cluster import have_the_same_digests, running, synced
from harness.cluster_load import ClusterLoad
from harness.command_line import SUPER, at, run, says
from harness.upgrades import BASE_LEVEL, HIGHEST_LEVEL, await_level, lead, levels

SETTINGS = {"forceSync": "no", "snapCount": "2000", "maxSessionTimeout": "900000", "autopurge.snapRetainCount": "3"}
NEXT_LEVEL = HIGHEST_LEVEL + 1


def a_low_pin_counts_as_the_base_level(options):
    with running(trio(options, {**SETTINGS, "maxFeatureLevel": "3"})) as cluster:
        first = cluster.members[1]
        await_level(cluster, BASE_LEVEL)
        run(options, "access", "close", "/a", *SUPER, *at(first))
        first.stop()
        says(run(options, "check-config", "--config", first.config_path), "maxFeatureLevel", "counts as 13")


def one_pin_holds_the_next_level_back(options):
    cluster = trio(options, SETTINGS)
    pinned = cluster.members[3]
    pinned.settings["maxFeatureLevel"] = str(HIGHEST_LEVEL)
    for member in cluster:
        member.binary = options.next
    with running(cluster):
        await_level(cluster, HIGHEST_LEVEL)
        for leader in cluster:
            lead(options, cluster, leader)
            waiting.let_pass(1)
            same(levels(cluster), {HIGHEST_LEVEL}, f"the levels while server {leader.number} leads")
        lead(options, cluster, cluster.members[1])
        pinned.stop()
        waiting.let_pass(2)
        same(levels(cluster.followers(pinned)), {HIGHEST_LEVEL}, "the levels while the pinned server is down")
        del pinned.settings["maxFeatureLevel"]
        pinned.start()
        await_level(cluster, NEXT_LEVEL)
        pinned.stop()
        pinned.settings["maxFeatureLevel"] = str(HIGHEST_LEVEL)
        check(pinned.start().logs(f"already at feature level {NEXT_LEVEL}", 200), "a late pin gives no warning")


class RoundTrip:
    """Takes a cluster under load from the older release to this one and back."""

    def __init__(self, options, cluster):
        self.options, self.cluster, self.first = options, cluster, cluster.members[1]
        self.owner = synced(self.first, timeout=900_000)
        self.owner.create("/owned", flags=1)
        self.owner.create("/story", b"0")
        self.steps = 0

    def run(self, *words, server=None):
        return run(self.options, *words, *SUPER, *at(server or self.first))

    def replace_all(self, binary, with_rules):
        leader = self.cluster.leader()
        for member in (*self.cluster.followers(leader), leader):
            self.steps += 1
            load = ClusterLoad(self.cluster, f"load-{self.steps}", struck=[member])
            load.go_on(100)
            member.stop()
            member.binary = binary
            member.start()
            self.run("set", "/story", self.steps, server=member)
            if with_rules:
                self.change_rules(member)
            load.go_on(100)
            load.end()
            load.judge(self.options.quorate)
        await_level(self.cluster, BASE_LEVEL)

    def change_rules(self, member):
        victim = synced(member, timeout=900_000)
        victim.auth("digest", f"gone{self.steps}:secret")
        victim.create(f"/lock-{self.steps}", flags=1)
        self.run("access", "grant", f"sasl:team{self.steps}", "write", f"/team{self.steps}", server=member)
        self.run("access", "revoke", f"digest:gone{self.steps}", server=member)
        victim.expect_closed()

    def all_is_kept(self, rules, history_from=0):
        have_the_same_digests(self.cluster)
        for member in self.cluster:
            session = self.owner.session
            resumed = synced(member, timeout=900_000, session=session.id, password=session.password)
            same(resumed.exists("/owned").body[0].ephemeral_owner, session.id, "the owner of the ephemeral")
            same(len(json.loads(self.run("access", "list", "--json", server=member))["rules"]), rules, "the rules")
        # A member that has fetched a snapshot has a gap, which the others fill.
        story = run(self.options, "history", "/story", "--json", "--server", self.cluster.hosts())
        steps = [int(json.loads(line)["after"]["data"]) for line in story.splitlines() if line.startswith("{")]
        same([step for step in steps if step >= history_from], list(range(self.steps, history_from - 1, -1)),
             "the history")
        check(len(steps) == self.steps + 1 or "gap" in story, f"the history lacks changes, and shows no gap: {story}")


def there_and_back(options):
    new, old = os.path.abspath(options.quorate), os.path.abspath(options.older or options.quorate)
    cluster = trio(options, {**SETTINGS, "maxFeatureLevel": str(BASE_LEVEL)})
    for member in cluster:
        member.binary = old
    with running(cluster):
        trip = RoundTrip(options, cluster)
        if options.older:  # Its cluster is at level 1, and goes back after the upgrade has raised that.
            trip.replace_all(new, with_rules=False)
            trip.replace_all(old, with_rules=False)
        trip.run("access", "close", "/closed")
        trip.replace_all(new, with_rules=True)
        trip.all_is_kept(7)
        says(trip.run("access", "history"), f"revoked digest:gone{trip.steps}")
        if options.older:
            # Release 0.7.0 cannot read the journal of this one, and may miss the first changes after its start.
            recorded = trip.steps + 2
            trip.replace_all(old, with_rules=True)
            trip.all_is_kept(13, history_from=recorded)
        for member in cluster:
            member.stop()
            member.binary = new
            del member.settings["maxFeatureLevel"]
            member.start()
        await_level(cluster, HIGHEST_LEVEL)


def main():
    parser = servers.arguments(__doc__)
    parser.add_argument("--older", metavar="BIN", help="release 0.7.0; without it, this version replaces itself")
    parser.add_argument("--next", metavar="BIN", help="this version with one more feature level, to test the pin")
    options = parser.parse_args()
    report = cases.Report(options.only)
    for case in (a_low_pin_counts_as_the_base_level, *([one_pin_holds_the_next_level_back] if options.next else []),
                 there_and_back):
        report.run(case.__name__.replace("_", " "), case, options)
    report.finish()


if __name__ == "__main__":
    main()
