"""Operators edit the files and restart: roles and addresses follow, and each refusal names a way out that works."""

import contextlib
import json
import subprocess

from harness import cases, protocol, servers, waiting, web
from harness.cases import check, same
from harness.cluster import Cluster, role, running, synced

RECONFIG = {"reconfigEnabled": "true"}


@contextlib.contextmanager
def cluster_with_data(options, count=3, settings=None, observers=()):
    cluster = Cluster(options, count, {"forceSync": "no", **(settings or {})}, observers=observers)
    for member in cluster:
        member.settings.pop("peerType", None)
        web.with_admin(member)
    with running(cluster):
        client = protocol.opened(cluster.members[1].port)
        same(client.create("/kept", b"x").error, 0, "a create")
        client.close_session()
        for member in cluster:
            synced(member).close_session()
        yield cluster


def write_lines(cluster, members, listed, observers=(), hosts=None):
    for member in members:
        member.settings = {name: value for name, value in member.settings.items() if not name.startswith("server.")}
        for number in listed:
            host, ports = (hosts or {}).get(number, "127.0.0.1"), (cluster.peer_ports, cluster.election_ports)
            kind = "observer" if number in observers else "participant"
            member.settings[f"server.{number}"] = f"{host}:{ports[0][number]}:{ports[1][number]}:{kind}"


def restart(member):
    member.stop()
    member.start()


def start_together(members):
    for member in members:
        member.launch()
    for member in members:
        member.wait_until_serving()
        same(read(member, "/kept"), b"x", f"the data at server {member.number}")


def read(member, path):
    reader = synced(member)
    data = reader.get(path).body[0]
    reader.close_session()
    return data


def await_lines(member):
    """Waits until /zookeeper/config has exactly the lines of this member's file."""
    wanted = sorted(f"{name}={value}" for name, value in member.settings.items() if name.startswith("server."))

    def has_them():
        with contextlib.suppress(OSError, protocol.Closed, protocol.Timeout):
            return sorted(read(member, "/zookeeper/config").decode().splitlines()[:-1]) == wanted

    waiting.until(has_them, 60, f"/zookeeper/config has {wanted}", every=0.2)


def await_log(member, phrase):
    waiting.until(lambda: phrase in member.log_tail(300), 60, f"server {member.number} logs {phrase!r}", every=0.2)


def refusal(member, *phrases):
    member.launch()
    waiting.until(lambda: not member.is_running(), 60, "the start is refused")
    for phrase in phrases:
        check(phrase in member.log_tail(), f"the refusal lacks {phrase!r}: {member.log_tail(3)}")


def findings(member, wanted):
    found = json.loads(web.get(member.admin_port, "/api/v1/doctor").body).get("findings", [])
    return [json.dumps(each) for each in found if each["id"] == wanted]


def await_finding(member, wanted, *phrases):
    def is_reported():
        return any(all(phrase in each for phrase in phrases) for each in findings(member, wanted))

    waiting.until(is_reported, 60, f"the doctor reports {wanted} with {phrases}", every=0.3)


def rescue(options, cluster, member):
    rescued = member.home / "rescued"
    done = subprocess.run([options.quorate, "rescue", member.data, rescued, "--yes"], capture_output=True, text=True)
    same(done.returncode, 0, f"rescue ({done.stderr})")
    same((rescued / "myid").read_text(), f"{member.number}\n", "the new directory's myid")
    cluster.move(member, rescued)
    return done.stdout


def roles_follow_the_files(options):
    """R-425"""
    with cluster_with_data(options, 4, observers=(4,)) as cluster:
        one, two, three, four = cluster
        for member in (four, three, two):
            write_lines(cluster, [member], (1, 2, 3, 4), observers=(1,))
            restart(member)
        await_finding(
            two,
            "membership_difference",
            "servers 2, 3 and 4",
            "server 1 is listed as an observer",
            "server 4 is listed as a voter",
            "restart them one at a time",
        )
        same(role(four), "observer", "the role of server 4 while one file disagrees")
        write_lines(cluster, [one], (1, 2, 3, 4), observers=(1,))
        restart(one)
        await_lines(one)
        waiting.until(lambda: role(one) == "observer", 60, "server 1 observes")
        waiting.until(lambda: not findings(one, "membership_difference"), 60, "the difference has ended", every=0.3)
        one.stop()
        two.stop()
        cluster.leader(besides=[one, two])
        await_lines(four)


def new_servers_become_the_voters(options):
    """R-119: one edit adds three empty voters, which start first, and makes the old servers observers."""
    cluster = Cluster(options, 6, {"forceSync": "no"})
    old, new = list(cluster)[:3], list(cluster)[3:]
    write_lines(cluster, old, (1, 2, 3))
    with contextlib.ExitStack() as stack:
        stack.callback(cluster.destroy)
        for member in old:
            member.launch()
        same(synced(cluster.leader()).create("/kept", b"x").error, 0, "a create")
        write_lines(cluster, cluster, cluster.members, observers=(1, 2, 3))
        for member in new:
            member.launch()
        for member in new:
            await_log(member, "skips bootstrap and asks to join")
        for member in old:
            restart(member)
        for member in new:
            member.wait_until_serving()
            same(read(member, "/kept"), b"x", f"the data at server {member.number}")
        await_lines(new[0])


def status(options, member):
    command = [options.quorate, "status", "--server", f"127.0.0.1:{member.port}"]
    return subprocess.run(command, capture_output=True, text=True, timeout=60)


def the_cluster_moves_to_new_hosts(options):
    """R-427: the new hosts' files drop the old hosts, whose own files are never edited again."""
    with cluster_with_data(options, 6) as cluster:
        old, new = list(cluster)[:3], list(cluster)[3:]

        # If each half drops the other, nothing says which half is to stay.
        for member in cluster:
            member.stop()
        write_lines(cluster, old, (1, 2, 3))
        write_lines(cluster, new, (4, 5, 6))
        start_together(cluster)
        waiting.until(lambda: "have dropped" in status(options, new[0]).stderr, 60, "status reports it", every=0.2)
        same(status(options, new[0]).returncode, 1, "the exit code of status")
        await_finding(new[0], "membership_difference", "no quorum without servers 1, 2, 3")

        write_lines(cluster, old, range(1, 7))
        for member in old:
            restart(member)
        waiting.until(lambda: all(role(member) == "observer" for member in old), 60, "the old hosts are observers")
        waiting.until(lambda: status(options, new[0]).returncode == 0, 60, "status exits with 0", every=0.2)
        for member in old:
            member.kill()
        await_lines(new[0])
        new[0].kill()
        cluster.leader()
        new[1].wait_until_serving()
        same(read(new[1], "/kept"), b"x", "the data without the old hosts and one new host")


def reconfig_keeps_its_roles(options):
    with cluster_with_data(options, 4, {**RECONFIG, "skipACL": "yes"}, observers=(4,)) as cluster:
        write_lines(cluster, cluster, (1, 2, 3, 4))
        for member in cluster:
            restart(member)
        four = cluster.members[4]
        await_finding(four, "membership_difference", "server 4 is listed as a voter", "quorate members")
        same(role(four), "observer", "the role of server 4")
        subprocess.run([options.quorate, "members", "promote", "4", "--server", cluster.hosts()], check=True)
        waiting.until(lambda: not findings(four, "membership_difference"), 60, "the difference has ended", every=0.3)


def all_addresses_change(options, settings):
    """R-426"""
    with cluster_with_data(options, 3, settings) as cluster:
        for ends in ((11, 12, 13), (12, 13, 11)):
            for member in cluster:
                member.stop()
            hosts = {number: f"127.0.0.{end}" for number, end in enumerate(ends, 1)}
            write_lines(cluster, cluster, (1, 2, 3), hosts=hosts)
            start_together(list(cluster))
            await_lines(cluster.members[1])


def the_lost_site_returns(cluster):
    one, two, three, four = cluster
    write_lines(cluster, (three, four), (1, 2, 3, 4), observers=(1, 2))
    for member in (three, four):
        restart(member)
    for member in (one, two):
        member.launch()
    await_finding(three, "two_clusters", "critical", "servers 1 and 2", "quorate doctor")
    await_log(one, "its cluster was replaced")
    for member in (one, two):
        member.stop()
        cluster.wipe(member)
    write_lines(cluster, (one, two), (1, 2, 3, 4), observers=(1, 2))
    start_together([one, two])
    same(findings(three, "two_clusters"), [], "the finding afterwards")


def the_only_voter_changes(options):
    with cluster_with_data(options, 3, {"standaloneEnabled": "false"}, observers=(2, 3)) as cluster:
        write_lines(cluster, cluster, (1, 2, 3), observers=(1, 3))
        for number in (2, 3, 1):
            restart(cluster.members[number])
        await_lines(cluster.members[2])
        cluster.members[1].stop()
        restart(cluster.members[2])
        same(read(cluster.members[2], "/kept"), b"x", "the data")


def a_site_is_lost(options, is_gone_for_good):
    """ZooKeeper's operators then list only the survivors, all as voters."""
    with cluster_with_data(options, 4, observers=(4,)) as cluster:
        one, two, three, four = cluster
        for member in cluster:
            member.stop()
        write_lines(cluster, (three, four), (3, 4))
        three.launch()
        four.launch()
        await_log(three, "start a majority of the present voters, which are 1, 2, 3. If they are gone for good")
        await_log(three, "Taking lines out of the files cannot bring one back")
        three.stop()
        four.stop()
        if is_gone_for_good:
            rescue(options, cluster, three)
            cluster.wipe(four)
            start_together([three, four])
            the_lost_site_returns(cluster)
        else:
            write_lines(cluster, (three, four), (1, 2, 3, 4), observers=(4,))
            start_together([one, three, four])


def servers_are_renumbered(options, keeps_new_ids):
    """Ambari numbers the hosts by their position in a list."""

    def renumber(cluster, step):
        new = {number: (number - 1 + step) % 3 + 1 for number in cluster.members}
        for table in ("members", "peer_ports", "election_ports"):
            setattr(cluster, table, {new[number]: each for number, each in getattr(cluster, table).items()})
        for number, member in cluster.members.items():
            member.number = number
            (member.data / "myid").write_text(f"{number}\n")
        write_lines(cluster, cluster, (1, 2, 3))

    with cluster_with_data(options) as cluster:
        for member in cluster:
            member.stop()
        renumber(cluster, 1)
        if not keeps_new_ids:
            for member in cluster:  # Alone, each waits and changes nothing.
                await_log(member.launch(), "so it is a foreign directory")
                member.stop()
            renumber(cluster, -1)
        start_together(list(cluster))


def a_member_is_made_standalone(options):
    with cluster_with_data(options) as cluster:
        for member in cluster:
            member.stop()
        one = cluster.members[1]
        write_lines(cluster, [one], ())
        refusal(one, "add the server lines of all members", "may advise quorate rescue")
        rescue(options, cluster, one)
        start_together([one])


def a_server_is_not_listed(options):
    cluster = Cluster(options, 4, {"forceSync": "no"})
    *three, four = cluster
    write_lines(cluster, three, (1, 2, 3))
    with contextlib.ExitStack() as stack:
        stack.callback(cluster.destroy)
        for member in three:
            member.launch()
        cluster.leader()
        four.launch()
        await_log(four, "add its line to their files and restart them one at a time")
        write_lines(cluster, three, (1, 2, 3, 4))
        for member in three:
            restart(member)
        await_lines(three[0])


def two_servers_share_an_id(options):
    with cluster_with_data(options) as cluster:
        one, two, three = cluster
        lines = {name: value for name, value in three.settings.items() if name.startswith("server.")}
        twin = servers.tested(options, {**lines, "initLimit": "10", "syncLimit": "5"})
        twin.number, twin.is_member = 3, True
        (twin.data / "myid").write_text("3\n")
        cluster.members["twin"] = twin
        write_lines(cluster, [twin], (1, 2, 3), hosts={3: "127.0.0.13"})
        twin.launch()
        await_log(one, "stop it, put the new server's address into its line in every file")

        def names_the_twin():
            answer = json.loads(web.get(one.admin_port, "/api/v1/doctor").body)
            return answer["step"]["id"] == "none" and "another machine" in answer["step"]["reason"]

        waiting.until(names_the_twin, 30, "the doctor shows the member, and names the other machine", every=0.3)
        three.stop()
        await_finding(one, "member_unhealthy", "delete its line in every file")
        write_lines(cluster, (one, two), (1, 2, 3), hosts={3: "127.0.0.13"})
        for member in (one, two):
            member.stop()
            member.start()
        twin.wait_until_serving()
        await_lines(twin)


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    report.run("roles follow the files", roles_follow_the_files, options)
    report.run("new servers become the voters", new_servers_become_the_voters, options)
    report.run("the cluster moves to new hosts", the_cluster_moves_to_new_hosts, options)
    report.run("the only voter changes", the_only_voter_changes, options)
    report.run("with reconfig, the doctor reports an edited role", reconfig_keeps_its_roles, options)
    report.run("all addresses change", all_addresses_change, options, {})
    report.run("all addresses change, with reconfig", all_addresses_change, options, RECONFIG)
    report.run("a lost site returns", a_site_is_lost, options, False)
    report.run("a lost site is given up", a_site_is_lost, options, True)
    report.run("renumbered servers get their old ids", servers_are_renumbered, options, False)
    report.run("renumbered servers keep their new ids", servers_are_renumbered, options, True)
    report.run("a member is made standalone", a_member_is_made_standalone, options)
    report.run("a server is not listed", a_server_is_not_listed, options)
    report.run("two servers share an id", two_servers_share_an_id, options)
    report.finish()


if __name__ == "__main__":
    main()
