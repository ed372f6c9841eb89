"""Scaling as charts and operators do it: by edited server lines, by reconfig down to one voter, and with empty pods."""

import pathlib
import subprocess
import tempfile

from kazoo.client import KazooClient
from kazoo.exceptions import BadArgumentsError

from harness import cases, protocol, servers, waiting
from harness.cases import check, same
from harness.cluster import Cluster, figures, role, running
from harness.full_disk import may_mount
from harness.scaling import await_voters, has_data, put_data, voters, write_lines

RETIREMENT_SECONDS = 2  # An unlisted member is retired within this time.
POD_PACE_SECONDS = 5  # A rolling update moves on this long after `ruok` answers.


def roll(cluster, numbers, listed):
    """Restarts these servers one at a time with files that list the servers `listed`."""
    for number in numbers:
        member = cluster.members[number]
        member.stop()
        write_lines(cluster, member, listed)
        member.start()


def was_set_aside(member):
    return (member.data / "damaged" / "identity").exists()


def five_to_three_and_back(options):
    """R-420: removed lines retire stopped servers, and a retired server that is listed again rejoins."""
    with running(Cluster(options, 5)) as cluster:
        put_data(cluster.members[1])
        roll(cluster, (1, 2, 3), listed=(1, 2, 3))
        same(voters(cluster), [1, 2, 3, 4, 5], "the voters while the unlisted servers still run")
        for number in (4, 5):
            cluster.members[number].kill()
        await_voters(cluster, [1, 2, 3])
        same(figures(cluster.leader())["quorum_size"], "3", "quorum_size")
        for number in (4, 5):
            check(f"retiring server {number}" in cluster.log_tails(200), f"no log line reports server {number}")

        # Each restart now leaves two of three voters, which would not be a majority of five.
        roll(cluster, (1, 2, 3), listed=(1, 2, 3, 4))
        returning, unlisted = cluster.members[4], cluster.members[5]
        unlisted.launch()
        write_lines(cluster, returning, (1, 2, 3, 4))
        returning.launch()
        has_data(returning)
        await_voters(cluster, [1, 2, 3, 4])
        check(was_set_aside(returning), "the returning server did not keep its old data")
        check(not was_set_aside(unlisted) and not role(unlisted), "a server that is not listed has rejoined")


def down_and_listed(options):
    """R-420: a stopped server stays if one reachable member lists it, while another one is retired."""
    with running(Cluster(options, 5)) as cluster:
        put_data(cluster.members[1])
        roll(cluster, (1, 2, 3), listed=(1, 2, 3))
        leader = cluster.leader()
        lister = next(number for number in (1, 2, 3) if number != leader.number)
        roll(cluster, (lister,), listed=(1, 2, 3, 4))
        for number in (4, 5):
            cluster.members[number].kill()
        await_voters(cluster, [1, 2, 3, 4])
        waiting.let_pass(RETIREMENT_SECONDS)
        same(voters(cluster), [1, 2, 3, 4], "the voters")
        has_data(cluster.members[4].launch())
        check(not was_set_aside(cluster.members[4]), "the listed server lost its place")


def observer_with_its_old_file(options):
    """R-420: the file of an observer keeps no voter."""
    with running(Cluster(options, 6, observers=(6,))) as cluster:
        put_data(cluster.members[1])
        for number in (1, 2, 3):
            member = cluster.members[number]
            member.stop()
            del member.settings["server.4"], member.settings["server.5"]
            member.start()
        for number in (4, 5):
            cluster.members[number].kill()
        await_voters(cluster, [1, 2, 3])
        has_data(cluster.members[6])


def all_hosts_replaced(options):
    """R-420: every machine is replaced in turn. The first then returns, although its log names no current member."""
    cluster = Cluster(options, 6)
    try:
        listed = [1, 2, 3]
        for number in listed:
            write_lines(cluster, cluster.members[number], listed)
            cluster.members[number].launch()
        cluster.members[1].wait_until_serving()
        put_data(cluster.members[1])
        for new in (4, 5, 6, 1):
            cluster.members[listed.pop(0)].kill()
            for number in listed:
                cluster.members[number].stop()
            listed.append(new)
            for number in listed:
                write_lines(cluster, cluster.members[number], listed)
                cluster.members[number].launch()
            has_data(cluster.members[new])
            await_voters(cluster, sorted(listed))
        check(was_set_aside(cluster.members[1]), "the returning server did not keep its old data")
    except Exception:
        print(cluster.log_tails())
        raise
    finally:
        cluster.destroy()


def member_without_report(options):
    """R-420: a member that does not report its file may list anybody, so nobody is retired until it reports."""
    with running(Cluster(options, 4)) as cluster:
        silent = cluster.members[3]
        silent.settings["reconfigEnabled"] = "true"
        roll(cluster, (3,), listed=(1, 2, 3, 4))
        roll(cluster, (1, 2), listed=(1, 2, 3))
        cluster.members[4].kill()
        cluster.leader()
        waiting.let_pass(RETIREMENT_SECONDS)
        await_voters(cluster, [1, 2, 3, 4])
        silent.settings["reconfigEnabled"] = "false"
        roll(cluster, (3,), listed=(1, 2, 3))
        await_voters(cluster, [1, 2, 3])


def edit_files(cluster, numbers, listed):
    for number in numbers:
        member = cluster.members[number]
        write_lines(cluster, member, listed)
        member.config_path.write_text("".join(f"{key}={value}\n" for key, value in member.settings.items()))


def await_log(member, phrase):
    waiting.until(lambda: phrase in member.log_tail(200), 30, f"server {member.number} logs {phrase!r}")


def reloaded_lines(options):
    """R-423: a cluster grows and shrinks by edited files alone, also when its leader leaves."""
    cluster = Cluster(options, 3, settings={"reloadServerLines": "true", "standaloneEnabled": "false"})
    first = cluster.members[1]
    try:
        # A bootstrap that waits for absent servers follows the file too.
        await_log(first.launch(), "no answer from")
        edit_files(cluster, (1,), listed=(1,))
        first.wait_until_serving()
        put_data(first)
        session = protocol.opened(first.port)
        edit_files(cluster, (1,), listed=(1, 2, 3))
        for number in (2, 3):
            cluster.members[number].launch()
        await_voters(cluster, [1, 2, 3])
        same(session.exists("/kept").error, 0, "a read on a connection from before the growth")

        leader = cluster.leader()
        stays = cluster.followers(leader)[0]
        stays.config_path.write_text("server.1=nonsense\n")
        await_log(stays, "cannot reload the server lines")
        edit_files(cluster, (1, 2, 3), listed=(stays.number,))
        await_voters(cluster, [stays.number], 60)
        has_data(stays)
        check(not any(was_set_aside(member) for member in cluster), "a server that has left has dropped its data")

        # A sole voter that restarts waits for the listed voters, but only for as long as they are listed.
        for member in cluster:
            member.stop()
        edit_files(cluster, (stays.number,), listed=(1, 2, 3))
        await_log(stays.launch(), "not serving clients yet")
        edit_files(cluster, (stays.number,), listed=(stays.number,))
        has_data(stays)
        edit_files(cluster, (1, 2, 3), listed=(1, 2, 3))
        has_data(leader.launch())
        check(was_set_aside(leader), "the returning server did not keep its old data")
    except Exception:
        print(cluster.log_tails())
        raise
    finally:
        cluster.destroy()


def line_of(member, kind):
    name = f"server.{member.number}"
    return f"{name}={member.settings[name].removesuffix(':observer')}:{kind};{member.port}"


def administrator(member):
    client = KazooClient(f"127.0.0.1:{member.port}", timeout=30, auth_data=[("digest", "super:secret")])
    client.start(30)
    return client


def is_refused(client, joining, leaving):
    try:
        client.reconfig(joining, leaving, None)
    except BadArgumentsError:
        return True
    return False


def one_voter(options):
    """Protocol 12.2: with standaloneEnabled=false a cluster may have one voter, with or without observers."""
    settings = {"reconfigEnabled": "true", "standaloneEnabled": "false"}
    cluster = Cluster(options, 2, settings=settings, observers=(2,))
    first, second = cluster
    try:
        del first.settings["server.2"]
        put_data(first.start())
        client = administrator(first)
        client.reconfig(line_of(second, "observer"), None, None)
        has_data(second.launch())
        same(role(second), "observer", "the role of server 2")
        client.reconfig(line_of(second, "participant"), None, None)
        same(voters(cluster), [1, 2], "the voters")
        client.reconfig(line_of(second, "observer"), None, None)
        same(voters(cluster), [1], "the voters after the demotion")
        check(is_refused(client, None, "1"), "the last voter may leave")
        client.reconfig(line_of(second, "participant"), None, None)
        client.reconfig(None, "2", None)
        second.kill()
        client.create("/alone")
        client.stop()
        client.close()
        first.stop()
        has_data(first.launch())
    except Exception:
        print(cluster.log_tails())
        raise
    finally:
        cluster.destroy()


def two_voters_stay(options):
    """Protocol 12.2: by default two voters must remain."""
    cluster = Cluster(options, 2, settings={"reconfigEnabled": "true", "standaloneEnabled": "true"})
    with running(cluster):
        client = administrator(cluster.members[1])
        check(is_refused(client, None, "2"), "reconfig left one voter")
        client.stop()
        client.close()


class HostsFile:
    """Replaces /etc/hosts for the servers that this process starts. It needs a mount namespace of its own."""

    def __init__(self):
        with tempfile.TemporaryDirectory(prefix="quorate-test-hosts-") as place:
            for name, text in (("hosts", "127.0.0.1 localhost\n"), ("nsswitch.conf", "hosts: files\n")):
                file = pathlib.Path(place) / name
                file.write_text(text)
                if name == "hosts":
                    self.file = file.open("r+")
                subprocess.run(["mount", "--bind", file, pathlib.Path("/etc", name).resolve()], check=True)

    def set(self, addresses):
        """Overwrites the file in place and at a fixed length, so that no reader finds it empty."""
        text = "".join(f"{address} {name}\n" for name, address in {"localhost": "127.0.0.1", **addresses}.items())
        self.file.seek(0)
        self.file.write(text.ljust(500, "\n"))
        self.file.flush()


def empty_pods(options, hosts=None):
    """R-118: each server in turn comes back empty, and votes before the update moves on. With `hosts`, at a new IP."""
    cluster = Cluster(options)
    addresses = {f"pod-{number}": f"127.0.1.{number}" for number in cluster.members}
    if hosts:
        hosts.set(addresses)
        for member in cluster:
            for number in cluster.members:
                name = f"server.{number}"
                member.settings[name] = member.settings[name].replace("127.0.0.1", f"pod-{number}")
    with running(cluster):
        put_data(cluster.members[1])
        leader = cluster.leader()
        for member in [leader, *cluster.followers(leader)]:
            member.kill()
            cluster.wipe(member)
            if hosts:
                addresses[f"pod-{member.number}"] = f"127.0.2.{member.number}"
                hosts.set(addresses)
            member.launch()
            waiting.until(lambda: member.four_letter_word("ruok", quiet=True) == b"imok", 30, "ruok answers")
            waiting.until(lambda: role(member) and voters(cluster) == [1, 2, 3], POD_PACE_SECONDS,
                          f"server {member.number} votes again")
        for member in cluster:
            has_data(member)


def main():
    options = servers.arguments(__doc__.splitlines()[0]).parse_args()
    report = cases.Report(options.only)
    report.run("five to three by files, and back to four", five_to_three_and_back, options)
    report.run("a member that is down and listed stays", down_and_listed, options)
    report.run("an observer keeps its old file", observer_with_its_old_file, options)
    report.run("all hosts are replaced by files", all_hosts_replaced, options)
    report.run("a member with reconfig enabled blocks retirement", member_without_report, options)
    report.run("one to three to one by reloaded lines", reloaded_lines, options)
    report.run("one voter and an observer", one_voter, options)
    report.run("two voters stay by default", two_voters_stay, options)
    report.run("pods without volumes", empty_pods, options)
    if may_mount():
        report.run("pods without volumes at new addresses", empty_pods, options, HostsFile())
    else:
        report.not_tested("pods without volumes at new addresses", "this process may not mount (run it as root)")
    report.finish()


if __name__ == "__main__":
    main()
