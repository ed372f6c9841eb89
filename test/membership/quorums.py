"""Groups and weights, the page on two sites, and the leader's return, on real processes (R-440 to R-442, R-507)."""

import contextlib
import re
import textwrap

from kazoo.client import KazooClient
from kazoo.exceptions import BadArgumentsError

from harness import cases, manual, protocol, servers, waiting
from harness.cases import check, same
from harness.cluster import Cluster, role, running, synced
from harness.cluster_load import ClusterLoad
from harness.command_line import try_run
from harness.incidents import SETTINGS, SUPER
from harness.obedient import Operator

HEAVY = {"group.1": "1:2:3", "weight.1": "10"}
DIVERGED = 25


def blocks_in(title, language):
    section = manual.section(manual.page("two-sites.md", {}), title)
    return [textwrap.dedent(block) for block in re.findall(rf"```{language}\n(.*?) *```", section, re.DOTALL)]


def settings_in(title):
    return [dict(line.split("=") for line in block.split()) for block in blocks_in(title, "properties")]


def new_cluster(options, count, settings, **arguments):
    cluster = Cluster(options, count, {**SETTINGS, "db.autocreate": "true", **settings}, **arguments)
    for server in cluster:
        server.settings["admin.serverPort"] = str(servers.free_port())
    return cluster


@contextlib.contextmanager
def operator_of(options, cluster):
    operator = Operator(options, cluster.members, cluster.members[1].home, None)
    try:
        yield operator
    except Exception:
        print(operator.transcript[-6000:])
        raise


def session_at(server):
    def attempt():
        with contextlib.suppress(protocol.Closed, OSError):
            return synced(server)
        return None

    return waiting.until(attempt, 60, f"a session at server {server.number}")


def write(server, path):
    reply = session_at(server).create(path)
    same(reply.error, 0, f"create {path} at server {server.number}")
    return reply.zxid


def has(server, path):
    return session_at(server).get(path).error == 0


def group_lines(server):
    client = session_at(server)
    text = client.get("/zookeeper/config").body[0].decode()
    client.close()
    return re.findall(r"^(?:group|weight)\..*", text, re.MULTILINE)


def stay_down(group):
    waiting.until(lambda: not any(map(role, group)), 30, "the servers stop serving")
    waiting.let_pass(3)
    check(not any(map(role, group)), "servers that are no quorum serve")


def set_weights(group, weights):
    for server in group:
        server.settings = {key: value for key, value in server.settings.items() if not key.startswith("weight.")}
        server.settings |= weights
        kept = [line for line in server.config_path.read_text().splitlines() if not line.startswith("weight.")]
        server.config_path.write_text("\n".join([*kept, *map("=".join, weights.items()), ""]))


class TwoSites:
    """Does what docs/two-sites.md says, with the settings and commands of that page."""

    def __init__(self, options, cluster, operator):
        self.options, self.cluster, self.operator = options, cluster, operator
        self.a, self.b = list(cluster)[:3], list(cluster)[3:]
        self.b_is_active = settings_in("Switch as planned")[0]

    @staticmethod
    def command(title, server):
        text = blocks_in(title, "sh")[0].strip().replace("/etc/quorate/zoo.cfg", str(server.config_path))
        return text.replace("/var/lib/quorate", str(server.data))

    def switch(self, weights, target, words):
        set_weights(self.cluster, weights)
        command = self.command("Switch as planned", target[0])
        waiting.until(lambda: words in " ".join(self.operator.shell(command).split()), 60, f"the doctor says {words}")

    def planned(self):
        load = ClusterLoad(self.cluster, "planned")
        load.go_on(100)
        self.switch(self.b_is_active, self.b, "all of group 1 (servers 1, 2 and 3)")
        load.go_on(100)
        load.end()
        load.judge(self.options.quorate)
        for server in self.a:
            server.kill()
        write(self.b[0], "/without-a")

    def forced(self):
        for server in self.a:
            server.kill()
        set_weights(self.b, self.b_is_active)
        for server in self.b:
            server.stop()
        self.operator.start(self.b, founds=False)
        stay_down(self.b)
        self.operator.gone = {1, 2, 3}
        flags = self.command("Force a switch", self.b[0]).partition(str(self.b[0].config_path))[2]
        self.operator.work(self.b[0], flags)
        write(self.b[1], "/forced")
        return " ".join(self.operator.transcript.split())

    def back(self):
        for server in self.a:
            self.operator.shell(self.command("Bring the lost site back", server))
        set_weights(self.a, self.b_is_active)
        for server in self.a:
            server.launch()
        check(all(has(server, "/forced") for server in self.a), "A has not resynced")
        self.switch(settings_in("Choose a layout")[1], self.a, "all of group 2")
        for server in self.b:
            server.kill()
        write(self.a[0], "/back")
        check(has(self.a[0], "/before"), "the first write is lost")


@contextlib.contextmanager
def two_sites(options, has_standby):
    groups, standby = settings_in("Choose a layout")
    with running(new_cluster(options, 6, groups | (standby if has_standby else {}))) as cluster, \
            operator_of(options, cluster) as operator:
        yield TwoSites(options, cluster, operator)


def planned_switch(options, has_standby):
    with two_sites(options, has_standby) as sites:
        sites.planned()
        check("indispensable_group" in sites.operator.transcript, "the doctor does not warn")


def stretched_cluster_loses_a_site(options):
    with two_sites(options, has_standby=False) as sites:
        sites.a[0].kill()
        sites.b[0].kill()
        write(sites.a[1], "/before")
        sites.a[0].start()
        sites.b[1].kill()
        stay_down(sites.a)  # Four of six voters are a majority, but no quorum.
        check("No such write was acknowledged" in sites.forced(), "the doctor does not rule out a loss")
        sites.back()


def standby_takes_over(options):
    with two_sites(options, has_standby=True) as sites:
        kept = write(sites.b[2], "/before")
        for server in sites.b:
            server.stop()
        lost = write(sites.a[0], "/only-in-a")
        said = sites.forced()
        check("No such write was acknowledged" not in said, "the doctor denies the loss")
        check("servers 1, 2, 3 can never start" in said, "the doctor does not warn of a second cluster")
        check(kept <= sites.operator.announced < lost, "the doctor states another loss")
        sites.back()
        check(not has(sites.a[0], "/only-in-a"), "A serves its old data")
        check((sites.a[0].data / "damaged").is_dir(), "the old data is not set aside")


def reconfig_changes_groups(options):
    with running(new_cluster(options, 4, {"reconfigEnabled": "true"})) as cluster:
        first = cluster.members[1]
        client = KazooClient(f"127.0.0.1:{first.port}", auth_data=[("digest", SUPER)])
        client.start(30)
        listed = [line for line in client.get("/zookeeper/config")[0].decode().split() if line.startswith("server.")]
        client.reconfig(None, None, ",".join([*listed, "group.1=1:2:3:4", "weight.1=10"]))
        weights = ["weight.1=10", "weight.2=1", "weight.3=1", "weight.4=1"]
        same(group_lines(first), ["group.1=1:2:3:4", *weights], "the groups")
        for request in ((None, "4", None), (None, None, ",".join([*listed, "group.1=1:2", "group.2=3"]))):
            with contextlib.suppress(BadArgumentsError):
                client.reconfig(*request)
                check(False, f"{request} is accepted")
        done = try_run(options, "members", "--servers", f"127.0.0.1:{first.port}", "--auth", SUPER, "remove", "4")
        same(done.returncode, 0, f"members remove: {done.stderr}")
        same(group_lines(first), ["group.1=1:2:3", *weights[:3]], "the groups")
        client.reconfig(None, None, ",".join(listed[:3]))
        client.stop()
        client.close()
        first.kill()
        same(group_lines(cluster.members[2]), [], "the groups")


def heavy_server_loses_its_disk(options, is_alone):
    with running(new_cluster(options, 3, HEAVY)) as cluster, operator_of(options, cluster) as operator:
        heavy, *others = cluster
        write(others[0], "/kept")
        check("indispensable_server" in operator.shell(f"quorate doctor --config {heavy.config_path}"), "no warning")
        for server in cluster if is_alone else [heavy]:
            server.stop()
        cluster.wipe(heavy)
        heavy.launch()
        if is_alone:
            check(not has(heavy, "/kept"), "the empty server has data")
            operator.start(others, founds=False)
            same(heavy.process.wait(30), DIVERGED, "the exit code")
        else:
            waiting.let_pass(4)  # With the wait below, this is longer than it takes to start alone.
        stay_down(list(cluster))
        operator.work(others[0], " --keep 2" if is_alone else "")
        check(all(has(server, "/kept") for server in cluster), "the write is lost")


def guarded_heavy_server_waits(options):
    cluster = new_cluster(options, 3, HEAVY | {"db.autocreate": "false"})
    try:
        cluster.members[1].launch()
        waiting.let_pass(4)
        stay_down(list(cluster))
    finally:
        cluster.destroy()


def rolling_change_to_groups(options):
    cluster = new_cluster(options, 5, {}, proxied=True)
    for server in cluster:
        for other in range(1, server.number):
            cluster.links.delay(server.number, other, 2)  # The servers then use the shortcuts.
    with running(cluster):
        for server in cluster:
            same(group_lines(server), [], "the groups before all files agree")
            load = ClusterLoad(cluster, f"during-{server.number}", struck=[server])
            server.stop()
            server.settings |= {"group.1": "1:2:3", "group.2": "4", "group.3": "5"}
            server.start()
            load.go_on(100)
            load.end()
            load.judge(options.quorate)
        last = cluster.members[5]
        waiting.until(lambda: group_lines(last), 30, "the groups are in force")
        for number in (1, 2, 3):
            cluster.members[number].kill()
        write(last, "/two-of-five")


def leader_returns(options):
    cluster = new_cluster(options, 3, {"leaderReturnDelay": "1000", "electionPriority": "60"})
    preferred = cluster.members[3]
    preferred.settings["electionPriority"] = "100"
    with running(cluster):
        preferred.kill()
        deputy = cluster.leader(besides=[preferred])
        client = session_at(deputy)
        preferred.start()
        waiting.until(lambda: client.get("/").error == 0 and role(preferred) == "leader", 30, "the leadership returns")
        same(client.create("/same-connection").error, 0, "a write")
        check(deputy.logs("which has a higher electionPriority"), "the log does not say why")


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    report.run("a planned switch of a stretched cluster", planned_switch, options, False)
    report.run("a planned switch to the standby", planned_switch, options, True)
    report.run("a stretched cluster loses a site", stretched_cluster_loses_a_site, options)
    report.run("the standby takes over with a loss", standby_takes_over, options)
    report.run("reconfig changes the groups", reconfig_changes_groups, options)
    report.run("a heavy server loses its disk", heavy_server_loses_its_disk, options, False)
    report.run("a heavy server starts empty and alone", heavy_server_loses_its_disk, options, True)
    report.run("a heavy server waits with db.autocreate=false", guarded_heavy_server_waits, options)
    report.run("a rolling change to groups", rolling_change_to_groups, options)
    report.run("the leader returns", leader_returns, options)
    report.finish()


if __name__ == "__main__":
    main()
