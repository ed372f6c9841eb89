"""Commands say only what they know, although --server names a single member or a port that others cannot use."""

import shutil
import subprocess

from harness import cases, servers, waiting, web
from harness.cases import check, same
from harness.cluster import Cluster, running, synced
from harness.command_line import SUPER


def run(options, member, *words):
    return subprocess.run([options.quorate, *map(str, words), "--server", f"127.0.0.1:{member.port}"],
                          capture_output=True, text=True, timeout=waiting.HANG_SECONDS)


def three(options, lists_client_ports):
    cluster = Cluster(options, 3, settings={"forceSync": "no", "4lw.commands.whitelist": "srvr,mntr"})
    for member in cluster:
        for other in cluster if lists_client_ports else ():
            member.settings[f"server.{other.number}"] += f";127.0.0.1:{other.port}"
    return running(cluster)


def a_transfer_to_a_server_out_of_reach(options, cluster):
    former = cluster.leader()
    wanted, stopped = cluster.followers(former)
    done = run(options, former, "members", "transfer", wanted.number, *SUPER)
    same((done.returncode, done.stdout), (0, f"server {wanted.number} is the leader\n"), done.stderr)
    same(cluster.leader(), wanted, "the leader")
    stopped.stop()
    done = run(options, wanted, "members", "transfer", stopped.number, *SUPER)
    check(done.returncode == 1 and "did not become the leader" in done.stderr, done.stderr)
    stopped.start()


def with_a_gap(cluster):
    """Returns a follower that has recorded neither the create of /app nor its first set, and the zxid before both."""
    leader = cluster.leader()
    member, client = cluster.followers(leader)[0], synced(leader)
    start = client.create("/before").zxid
    client.create("/app", b"first")
    client.set("/app", b"second")
    synced(member).close_session()
    member.stop()
    shutil.rmtree(member.data / "history")
    member.start()
    client.set("/app", b"third")
    return member, start


def members_that_cannot_be_asked(options, cluster):
    member, start = with_a_gap(cluster)
    for words in (("history", "/app"), ("history", "/app", "--json"), ("get", "/app", "--at", start + 1)):
        said = run(options, member, *words).stderr
        check("2 of the 3 members could not be asked" in said and "no server has" not in said, said)


def members_that_can_be_asked(options, cluster):
    member, start = with_a_gap(cluster)
    listed = run(options, member, "history", "/app", "--json")
    check('"first"' in listed.stdout and "gap" not in listed.stderr, listed.stdout + listed.stderr)
    same(run(options, member, "get", "/app", "--at", start + 1).stdout, "first", "the past")
    followed = run(options, member, "watch", "/app", "--from", start, "--data", "-n", 3).stdout
    same([line.split()[-1] for line in followed.splitlines()], ['"first"', '"second"', '"third"'], "the feed")
    for other in cluster.followers(member):
        other.stop()
        shutil.rmtree(other.data / "history")
        other.start()
        if other is cluster.followers(member)[0]:
            check('"first"' in run(options, member, "history", "/app", "--json").stdout, "the last member is not asked")
    said = run(options, member, "history", "/app").stderr
    check(("no server has" in said or "are not kept" in said) and "could not be asked" not in said, said)


def an_admin_port_out_of_reach(options):
    """The client port has all addresses, and the admin port only 127.0.0.1, as from another machine."""
    server = web.with_admin(servers.tested(options, {"forceSync": "no", "clientPortAddress": "0.0.0.0"})).start()
    try:
        for words in (["doctor"], ["sessions"], ["why", "leader"], ["backup", server.home / "saved", *SUPER]):
            said = subprocess.run([options.quorate, *words, "--server", f"127.0.0.2:{server.port}"],
                                  capture_output=True, text=True, timeout=waiting.HANG_SECONDS).stderr
            check(f"is running, but its admin port 127.0.0.2:{server.admin_port}" in said and "--admin" in said, said)
        same(run(options, server, "sessions").returncode, 0, "the exit code on the server's host")
    finally:
        server.destroy()


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    with three(options, lists_client_ports=False) as cluster:
        report.run("a transfer to a server out of reach", a_transfer_to_a_server_out_of_reach, options, cluster)
        report.run("members that cannot be asked", members_that_cannot_be_asked, options, cluster)
    with three(options, lists_client_ports=True) as cluster:
        report.run("members that can be asked", members_that_can_be_asked, options, cluster)
    report.run("an admin port out of reach", an_admin_port_out_of_reach, options)
    report.finish()


if __name__ == "__main__":
    main()
