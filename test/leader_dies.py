#!/usr/bin/python3
"""The leader dies at each stage of one write (RAFT-44): clients elsewhere get their answers, and everything is there once.

Mute links keep the write at its stage, and the servers' logs and figures show that it is there when the leader is killed.
"""

from harness import cases, protocol, servers, waiting
from harness.cases import check, same
from harness.cluster import Cluster, figures, have_the_same, running, synced

SEQUENTIAL = 2
# Nobody is elected because of a mute link: only the end of the leader's process is news.
SETTINGS = {"electionTimeout": "20000", "preAllocSize": "1024"}

# The write's client is at C. L leads, and A, B and D are the others: who is not heard by whom (C>L: C by L), on whose disks the
# write is then, and whether L serves it.
STAGES = (
    ("it has not reached the leader", "C>L", "", False),
    ("the leader alone has it", "L>A L>B L>C L>D", "L", False),
    ("a minority has it", "L>B L>C L>D", "LA", False),
    ("a majority has it, and the leader has not heard of that", "L>C L>D A>L B>L", "LAB", False),
    ("it is committed and not answered", "L>C", "LABD", True),
)


class Stages:
    def __init__(self, cluster):
        self.cluster, self.links = cluster, cluster.links
        self.written = []  # What each sequential name begins with.
        boss = synced(cluster.leader())
        same(boss.create("/stages").error, 0, "create /stages")
        boss.close_session()

    def roles(self):
        leader = self.cluster.leader()
        return {"L": leader, **dict(zip("ABCD", self.cluster.followers(leader)))}

    def send(self, client):
        """A sequential create, which would be there twice if it were applied twice."""
        self.written.append(f"{len(self.written):03d}-")
        client.send(1, protocol.create_body(f"/stages/{self.written[-1]}", flags=SEQUENTIAL))
        return self.written[-1]

    def wait_for_disks(self, roles, name, wanted):
        def holders():
            return "".join(each for each in "LABCD" if is_logged(roles[each], f"/stages/{name}"))

        waiting.until(lambda: holders() == wanted, 15, f"the write is on the disks of {wanted or 'nobody'}")

    def kill(self, leader):
        """What it had sent and nobody had received is gone with it."""
        leader.kill()
        for other in self.cluster.followers(leader):
            self.links.reset(leader.number, other.number)
        self.links.rejoin(leader.number)

    def unanswered(self, mute, disks, is_committed):
        """Whoever is connected elsewhere sees a pause and nothing else."""
        roles = self.roles()
        clients = {each: synced(roles[each]) for each in "ABCD"}
        reader = synced(roles["L"])
        for a, _, b in mute.split():
            self.links.mute(roles[a].number, roles[b].number)
        names = {each: self.send(client) for each, client in clients.items()}
        self.wait_for_disks(roles, names["C"], disks)
        waiting.until(lambda: has(reader, names["C"]) == is_committed, 15, f"the leader serves it: {is_committed}")
        self.kill(roles["L"])
        for each, client in clients.items():
            reply = client.receive_reply(1)
            check(reply.error == 0 and names[each] in reply.body[0], f"the answer at {each}: {reply}")
            client.close_session()
        roles["L"].start()

    def answered(self):
        """Its own client has the answer, and no other server knows yet that the write is committed."""
        roles = self.roles()
        leader, others = roles["L"], self.cluster.followers(roles["L"])
        client = synced(leader)
        for other in others:
            self.links.mute(other.number, leader.number)
        name = self.send(client)
        self.wait_for_disks(roles, name, "LABCD")
        for other in others:
            self.links.mute(leader.number, other.number)
        for other in others:
            self.links.unmute(other.number, leader.number)
        reply = client.receive_reply(1)
        same(reply.error, 0, "error of the write")
        for other in others:
            known = int(figures(other)["log_commit_index"])
            check(known < reply.zxid, f"server {other.number} knows that {known} is committed, the write is {reply.zxid}")
        self.kill(leader)
        reader = synced(others[0])
        same(reader.exists(reply.body[0]).error, 0, "the write that was answered")
        reader.close_session()
        leader.start()

    def everything_is_there_once(self):
        reader = synced(self.cluster.leader())
        same(sorted(name[:4] for name in reader.children("/stages").body[0]), self.written, "writes")
        reader.close_session()
        have_the_same(self.cluster, "/stages")


def is_logged(member, text):
    return servers.files_hold((member.data / "log").glob("*.log"), text.encode())


def has(reader, name):
    return any(child.startswith(name) for child in reader.children("/stages").body[0])


def main():
    options = servers.arguments(__doc__.splitlines()[0]).parse_args()
    report = cases.Report(options.only)
    with servers.quick_disk() as disk:
        directories = {number: disk / f"{number}" for number in range(1, 6)}
        cluster = Cluster(options, 5, SETTINGS, proxied=True, directories=directories)
        first = cluster.members[1].settings
        first["electionTimeout"] = "1000"  # So that it leads soon; it is the first to die, and then as the others.
        with running(cluster):
            first.update(SETTINGS)
            stages = Stages(cluster)
            for name, case, *arguments in (
                *((name, stages.unanswered, *stage) for name, *stage in STAGES),
                ("it is answered, and no follower knows that it is committed", stages.answered),
                ("everything is there once", stages.everything_is_there_once),
            ):
                if report.run(name, case, *arguments, before_failure=cluster.log_tails) is False:
                    break  # The next one needs all servers and links.
    report.finish()


if __name__ == "__main__":
    main()
