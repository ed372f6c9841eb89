#!/usr/bin/python3
"""`quorate members` on a running cluster: who belongs to it, and how it changes under the eyes of its clients."""

import subprocess

from kazoo.client import KazooClient, KazooState

from harness import cases, protocol, servers, waiting
from harness.cases import check
from harness.cluster import Cluster, running, synced
from harness.cluster_load import ClusterLoad

ELECTION_MS = 3000


class Members:
    def __init__(self, options):
        self.options = options
        # Server 4 is listed by itself alone: nobody admits it before it is asked for.
        self.cluster = Cluster(options, 4, settings={"reconfigEnabled": "true"})
        for number in (1, 2, 3):
            self.cluster.members[number].settings.pop("server.4")

    def run(self, *arguments, auth=True, code=0, cluster=None, hosts=None):
        hosts = hosts or (cluster or self.cluster).hosts()
        command = [self.options.quorate, "members", "--servers", hosts, *(["--auth", "super:secret"] if auth else [])]
        done = subprocess.run([*command, *arguments], capture_output=True, text=True, timeout=waiting.HANG_SECONDS)
        cases.same(done.returncode, code, f"exit code of members {' '.join(arguments)}: {done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    def line(self, number):
        return f"server.{number}={self.cluster.members[number].settings[f'server.{number}']}:participant;{self.cluster.members[number].port}"

    def shown(self):
        return [row.split()[0] for row in self.run("list").splitlines() if row[:1].isdigit()]

    def listed(self):
        for number in (1, 2, 3):
            self.cluster.members[number].launch()
        for number in (1, 2, 3):
            self.cluster.members[number].wait_until_serving()
        waiting.until(lambda: self.shown() == ["1", "2", "3"], 10, "the founders are shown")

    def asked_beside_one_that_is_gone(self):
        """The name service no longer knows one of them: that is when members are removed."""
        hosts = f"no-such-machine.invalid:2181,127.0.0.1:{self.cluster.members[2].port}"
        cases.same([row.split()[0] for row in self.run("list", hosts=hosts).splitlines() if row[:1].isdigit()], ["1", "2", "3"], "members")

    def compared(self):
        """R-906: an operator can see that all hold the same state."""
        client = protocol.opened(self.cluster.members[1].port)
        for number in range(300):  # A digest is kept every 128 changes.
            cases.same(client.create(f"/compared{number}").error, 0, "create")
        client.close_session()
        check("server 3: matches server 1 up to zxid" in self.run("check"), "it does not say so")

    def refused(self):
        check("--auth" in self.run("remove", "3", auth=False, code=1), "it does not say what is missing")
        self.run("add", "server.5=nonsense", code=2)
        check("2 to" in self.run("add", self.line(4).replace(str(self.cluster.peer_ports[4]), str(self.cluster.peer_ports[1])), code=1),
              "it does not say what a cluster needs")  # fmt: skip
        check("0.0.0.0:0" not in self.run("list"), "it shows addresses that nobody can connect to")
        self.run("add", "nonsense", code=2)
        check("no client port" in self.run("add", self.line(4).split(";")[0], code=2), "it does not say what the line lacks")
        cases.same(self.shown(), ["1", "2", "3"], "members")

    def led_by_another(self):
        """Leadership moves when somebody who may asks for it, and not otherwise."""
        leader = self.cluster.leader()
        other = self.cluster.members[leader.number % 3 + 1]
        self.run("transfer", str(other.number), auth=False, code=1)
        cases.same(self.cluster.leader(), leader, "leader")
        check(f"server {other.number} is the leader" in self.run("transfer", str(other.number)), "it does not say who leads")
        cases.same(self.cluster.leader(), other, "leader")
        self.run("transfer", str(other.number))  # As it is already.

    def led_by_another_under_load(self):
        """RAFT-46, R-501: each server leads in turn. Nothing is lost, no client notices, and nobody waits for an election timeout."""
        settings = {"reconfigEnabled": "true", "electionTimeout": str(ELECTION_MS)}
        with running(Cluster(self.options, 3, settings=settings)) as cluster:
            load = ClusterLoad(cluster, "transfers")
            load.go_on(100)
            for member in [*cluster.followers(cluster.leader()), cluster.leader()]:
                self.run("transfer", str(member.number), cluster=cluster)
                load.go_on(50)
            load.end()
            check(load.longest_pause() < ELECTION_MS / 1000, f"a pause of {load.longest_pause():.1f} s")
            return load.judge(self.options.quorate)

    def promoted_as_listed(self):
        """Files need not say where clients find a server; its vote does not depend on that."""
        with running(Cluster(self.options, 3, settings={"reconfigEnabled": "true"}, observers=(3,))) as cluster:
            self.run("promote", "3", cluster=cluster)
            check("observer" not in self.run("list", cluster=cluster), "it is still an observer")

    def client_port_moves(self):
        """Who is connected stays, who comes finds it where /zookeeper/config says, also after a restart with the old file."""
        member = self.cluster.members[2]
        client = protocol.opened(member.port)
        before, after = member.port, servers.free_port()
        self.run("add", self.line(2).replace(f";{before}", f";{after}"))
        member.port = after
        member.wait_until_serving()
        cases.same(client.create("/on-the-old-connection", b"x").error, 0, "create")
        client.close_session()
        member.port = before
        check(not member.answers_handshakes(), "somebody answers at the old port")
        member.port = after
        member.stop()
        member.start()

    def grown(self):
        """A server joins with everything, and a client sees nothing of it."""
        client = protocol.opened(self.cluster.members[1].port)
        cases.same(client.create("/before", b"x").error, 0, "create")
        new = self.cluster.members[4]
        self.run("add", self.line(4).replace("participant", "observer"))
        new.launch()
        new.wait_until_serving()
        self.run("promote", "4")
        self.run("promote", "9", code=1)
        cases.same(self.shown(), ["1", "2", "3", "4"], "members")
        reader = synced(new)
        cases.same(reader.exists("/before").error, 0, "what was there before, at the new server")
        reader.close_session()
        cases.same(client.create("/meanwhile", b"x").error, 0, "create on the same connection")
        client.close_session()

    def shrunk(self):
        """MEMB-06, R-410: who is removed says so and lets its clients go. They take their sessions elsewhere; the others' notice nothing."""
        gone, stays = self.cluster.members[3], protocol.opened(self.cluster.members[1].port)
        moves, states = KazooClient(self.cluster.hosts(gone), timeout=20, randomize_hosts=False), []
        moves.start(20)
        moves.exists("/")  # start() can return before kazoo has told listeners of the first connection.
        moves.add_listener(states.append)
        moves.create("/owned", ephemeral=True)
        self.run("remove", "3")
        cases.same(self.shown(), ["1", "2", "4"], "members")
        waiting.until(lambda: len(states) == 2, 30, "the removed server's client is elsewhere")
        cases.same(states, [KazooState.SUSPENDED, KazooState.CONNECTED], "what it saw")
        cases.same(moves.exists("/owned").ephemeralOwner, moves.client_id[0], "whose session owns what it had created")
        moves.stop()
        moves.close()
        cases.same(stays.create("/after", b"x").error, 0, "create on the same connection")
        stays.close_session()
        cases.same(gone.four_letter_word("srvr"), b"This ZooKeeper instance is not currently serving requests\n", "srvr")
        check(gone.logs("the cluster has removed this data directory"), "it does not say why")

    def asked_back(self):
        """Who was removed and still runs is added again by one command: it begins anew, by itself, with everything."""
        self.run("add", self.line(3))
        cases.same(self.shown(), ["1", "2", "3", "4"], "members")
        member = self.cluster.members[3]
        check((member.data / "damaged" / "identity").exists(), "what it had is not kept")
        member.wait_until_serving()
        reader = synced(member)
        cases.same(reader.exists("/after").error, 0, "what was written without it")
        reader.close_session()
        self.run("remove", "3")
        self.run("add", self.line(3).replace("participant", "observer"))
        waiting.until(lambda: member.answers_handshakes(), 30, "the observer serves")
        self.run("promote", "3")
        cases.same(self.shown(), ["1", "2", "3", "4"], "members")

    def asked_back_after_restarts(self):
        """Nobody who is left has seen where the removed one was; it still begins anew when it is added again."""
        self.run("remove", "3")
        for number in (1, 2, 4):
            self.cluster.members[number].kill()
        for number in (1, 2, 4):
            self.cluster.members[number].launch()
        for number in (1, 2, 4):
            self.cluster.members[number].wait_until_serving()
        self.run("add", self.line(3))
        cases.same(self.shown(), ["1", "2", "3", "4"], "members")
        self.cluster.members[3].wait_until_serving()

    def lose_disk(self, member, leader):
        """Restarts the member with an empty disk, and returns once the removal of its old incarnation is committed.

        The leader's log announces the removal earlier, while the lost disk still counts as one of the four voters. The other two
        could not elect a leader then.
        """
        watcher = synced(leader)
        cases.same(watcher.get("/zookeeper/config", watch=True).error, 0, "the watch on the members")
        member.kill()
        self.cluster.wipe(member)
        member.launch()
        # The return follows the removal within milliseconds, so ask often. Events are collected on the way to a reply.
        waiting.until(lambda: watcher.ping() and watcher.events, 60, "the leader removes what was there before", every=0.001)
        watcher.close()
        check(leader.logs("removing its old incarnation", 50), "it does not say why")

    def taken_back_by_another(self):
        """Who is listed nowhere loses its disk, and the leader dies between its removal and its return: the next one knows."""
        member = self.cluster.members[4]
        if self.cluster.leader() is member:
            self.run("transfer", "1")
        leader = self.cluster.leader()
        self.lose_disk(member, leader)
        leader.kill()
        member.wait_until_serving(60)
        leader.start()
        waiting.until(lambda: self.shown() == ["1", "2", "3", "4"], 30, "it has its vote again")

    def taken_back_by_who_is_unknown(self):
        """It asks those in its own file, and the leader by now is not among them."""
        member = self.cluster.members[1]
        self.run("transfer", "2")
        self.lose_disk(member, self.cluster.members[2])
        self.run("transfer", "4")
        member.wait_until_serving(60)
        waiting.until(lambda: self.shown() == ["1", "2", "3", "4"], 30, "it has its vote again")

    def doubled(self):
        """F-702: a new machine with a member's number changes nothing, and somebody says what is wrong."""
        member = self.cluster.members[1]
        settings = {name: value for name, value in member.settings.items() if name not in ("clientPort", "dataDir")}
        settings["server.1"] = f"127.0.0.1:{servers.free_port()}:{servers.free_port()}"
        twin = servers.tested(self.options, settings)
        try:
            (twin.data / "myid").write_text("1\n")
            twin.launch()
            waiting.until(lambda: "two servers use the id 1" in self.cluster.log_tails(50), 20, "the members say so")
            check(not twin.answers_handshakes(), "it serves")
            client = protocol.opened(member.port)
            cases.same(client.create("/by-the-real-one").error, 0, "create at the member")
            client.close_session()
            cases.same(self.shown(), ["1", "2", "3", "4"], "members")
        finally:
            twin.destroy()

    def ran_alone(self):
        """F-704: servers with data of their own do not become a cluster by being listed together, and none of them serves."""
        cluster = Cluster(self.options, 3)
        try:
            for member in cluster:
                listed = {name: value for name, value in member.settings.items() if name.startswith("server.")}
                member.settings = {name: value for name, value in member.settings.items() if name not in listed}
                member.start()
                client = protocol.opened(member.port)
                cases.same(client.create("/of", str(member.number).encode()).error, 0, "create")
                client.close_session()
                member.stop()
                member.settings.update(listed)
            for member in cluster:
                member.launch()
            for member in cluster:
                waiting.until(lambda member=member: "belong to different clusters" in member.log_tail(50), 20, f"{member.number} says so")
            check(not any(member.answers_handshakes() for member in cluster), "one of them serves")
            for number in (2, 3):
                cluster.members[number].kill()
                cluster.wipe(cluster.members[number])
                cluster.members[number].launch()
            for member in cluster:
                member.wait_until_serving()
            reader = synced(cluster.members[3])
            cases.same(reader.get("/of").body[0], b"1", "what the one that was kept holds")
            reader.close_session()
        finally:
            cluster.destroy()

    def came_to_a_cluster(self):
        """F-704: one that ran alone serves nothing beside the cluster that it was listed with, though that has to elect a leader first."""
        cluster = Cluster(self.options, 3)
        alone, *others = cluster
        try:
            lines = {name: value for name, value in alone.settings.items() if name.startswith("server.")}
            for member in cluster:
                member.settings.pop("server.1")
            alone.settings = {name: value for name, value in alone.settings.items() if not name.startswith("server.")}
            for member in cluster:
                member.launch()
            for member in cluster:
                member.wait_until_serving()
            synced(alone).create("/written")  # Otherwise the directory would count as empty.
            for member in cluster:
                member.kill()
                member.settings.update(lines)
            for member in cluster:
                member.launch()
            for member in others:
                member.wait_until_serving()
            waiting.let_pass(12)  # Longer than it waits for an election.
            check(not alone.answers_handshakes(), "it serves beside the cluster")
        finally:
            cluster.destroy()


def main():
    options = servers.arguments(__doc__.splitlines()[0]).parse_args()
    report = cases.Report(options.only)
    members = Members(options)
    for name, case in (
        ("list", members.listed),
        ("a name that is gone", members.asked_beside_one_that_is_gone),
        ("check", members.compared),
        ("refusals", members.refused),
        ("transfer", members.led_by_another),
        ("leadership moves under load", members.led_by_another_under_load),
        ("a vote for who is listed", members.promoted_as_listed),
        ("another client port", members.client_port_moves),
        ("add and promote", members.grown),
        ("remove", members.shrunk),
        ("add again", members.asked_back),
        ("add again after restarts", members.asked_back_after_restarts),
        ("a lost disk between two leaders", members.taken_back_by_another),
        ("a lost disk and an unknown leader", members.taken_back_by_who_is_unknown),
        ("a number that is used twice", members.doubled),
        ("three that ran alone", members.ran_alone),
        ("one that ran alone, and a cluster", members.came_to_a_cluster),
    ):
        report.run(name, case, before_failure=members.cluster.log_tails)
    members.cluster.destroy()
    report.finish()


if __name__ == "__main__":
    main()
