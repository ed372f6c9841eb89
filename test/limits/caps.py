"""`quorate limit` on three servers, with kazoo. Rates are checked only from above, so that a slow machine passes."""

import concurrent.futures
import contextlib
import json
import os
import re
import subprocess

from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError
from kazoo.security import make_digest_acl

from harness import cases, protocol, servers, waiting
from harness.api import Api, refused
from harness.backups import admin_of, open_admin
from harness.cases import check, same
from harness.cluster import Cluster, figures, running
from harness.rates import at_most

SETTINGS = {"clientLoops": "2", "tickTime": "500"}
SUPER = ("--auth", "super:secret")


class Scene:
    def __init__(self, options, cluster):
        self.options, self.cluster = options, cluster
        self.server = cluster.followers(cluster.leader())[0]

    def run(self, *words, code=0):
        environment = {name: value for name, value in os.environ.items() if not name.startswith("QUORATE_")}
        done = subprocess.run([self.options.quorate, *words], capture_output=True, text=True, timeout=120,
                              env=environment)
        same(done.returncode, code, f"the exit code of {words}: {done.stderr}")
        return done

    def limit(self, *words, code=0, chroot=""):
        return self.run("limit", *words, "--server", self.cluster.hosts() + chroot, code=code)

    def listed(self):
        return json.loads(self.limit("list", "--json").stdout)

    def await_caps(self, count, members=None):
        waiting.until(lambda: all(figures(each).get("caps") == str(count) for each in members or self.cluster), 60,
                      f"every server enforces {count} caps")
        waiting.let_pass(0.1)  # The metric shows the first client loop that has them, and the others follow (S-215).

    @contextlib.contextmanager
    def capped(self, scope, target, *rates):
        self.limit("set", scope, target, *rates, *SUPER)
        try:
            self.await_caps(1)
            yield
        finally:
            self.limit("remove", scope, target, *SUPER)
            self.await_caps(0)


@contextlib.contextmanager
def session(member, login=None, timeout=30):
    client = KazooClient(f"127.0.0.1:{member.port}", timeout=timeout, auth_data=[("digest", login)] if login else None)
    client.start(60)
    try:
        yield client
    finally:
        client.stop()
        client.close()


def the_command_sets_lists_and_removes(scene):
    same(scene.limit("list").stdout, "There are no caps.\n", "an empty list")
    scene.limit("set", "--address", "2001:db8::/32", "--requests", "5", "--sessions", "7", *SUPER)
    scene.limit("set", "--address", "2001:0db8::1/32", "--bytes", "2M", *SUPER)
    done = scene.limit("set", "--subtree", "/x y", "--requests", "010", "--json", *SUPER, chroot="/app")
    subtree = {"scope": "subtree", "target": "/app/x y", "requests": 10, "bytes": None, "sessions": None}
    same(json.loads(done.stdout), subtree, "the cap that was set")
    address = {"scope": "address", "target": "2001:0db8::1/32", "requests": None, "bytes": 2 << 20, "sessions": None}
    same(scene.listed(), {"caps": [address, subtree], "ignored": []}, "the list")
    row = scene.limit("list").stdout.splitlines()[1]
    same(row.split(), ["address", "2001:0db8::1/32", "-", "2097152", "-"], "a row")
    scene.limit("remove", "--address", "2001:db8::/32", *SUPER)
    scene.limit("remove", "--subtree", "/app/x y", *SUPER)
    check("has no cap" in scene.limit("remove", "--subtree", "/app", *SUPER, code=1).stderr, "a missing cap")
    for words in (["--requests", "1"], ["--subtree", "/a"], ["--subtree", "a", "--requests", "1"],
                  ["--subtree", "/a", "--address", "::1", "--requests", "1"], ["--subtree", "/a", "--sessions", "1"],
                  ["--subtree", "/a", "--requests", "0"], ["--subtree", "/a", "--requests", "-1"],
                  ["--subtree", "/a", "--bytes", "4G"], ["--subtree", "/a", "--bytes", "1.5M"],
                  ["--address", "10.0.0.0/33", "--bytes", "1"], ["--identity", "alice", "--bytes", "1"],
                  ["--identity", "digest:alice:secret", "--bytes", "1"]):
        check(scene.limit("set", *words, *SUPER, code=2).stderr, f"an error message for {words}")
    same(scene.listed()["caps"], [], "the caps that are left")


def patterns_are_refused(scene):
    for scope, target, advice in (("--subtree", "/app-*", "exact path"), ("--identity", "digest:app-*", "one exact"),
                                  ("--identity", "x509:CN=a, O=b", "x509:CN=batch"), ("--identity", "ip:::1", "sasl:"),
                                  ("--address", "10.0.*", "10.0.0.0/16"), ("--address", "app.example", "host name"),
                                  ("--address", "0.0.0.0", "0.0.0.0/0")):
        done = scene.limit("set", scope, target, "--requests", "1", *SUPER, code=2)
        check(advice in done.stderr, f"the advice for {target}: {done.stderr}")
    with session(scene.server, "super:secret") as admin:
        admin.create("/zookeeper/config/limit:identity:digest:app-*", b"requests=1")
        check("digest:app-* literally" in scene.limit("list").stderr, "a warning about a cap that a client wrote")
        scene.limit("remove", "--identity", "digest:app-*", *SUPER)
        admin.create("/star*")
    for verb in (["set", "--requests", "1"], ["remove"]):
        scene.limit(*verb, "--subtree", "/star*", *SUPER)
    scene.await_caps(0)


def only_an_administrator_changes_caps(scene):
    path = "/zookeeper/config/limit:subtree:%2Fa"
    with scene.capped("--subtree", "/a", "--requests", "5"), session(scene.server, "alice:x") as alice:
        for words in (["set", "--subtree", "/b", "--requests", "1"], ["remove", "--subtree", "/a"]):
            check("super user" in scene.limit(*words, "--auth", "alice:x", code=1).stderr, f"the refusal of {words}")
        for change in (lambda: alice.set(path, b"requests=9"), lambda: alice.set_acls(path, alice.get_acls("/")[0])):
            with contextlib.suppress(NoAuthError):
                change()
                check(False, "an ordinary client changed the znode of a cap")


def malformed_and_surplus_caps_are_reported(scene):
    paths = [f"/zookeeper/config/limit:subtree:%2Fmany{number}" for number in range(257)]
    with session(scene.server, "super:secret") as admin:
        for result in [admin.create_async(path, b"bytes=9" if path != paths[0] else b"fast") for path in paths]:
            result.get(60)
        scene.await_caps(256)
        same(figures(scene.server)["caps_ignored"], "1", "the metric")
        same([each["path"] for each in scene.listed()["ignored"]], paths[:1], "the ignored znodes")
        check(f"ignore {paths[0]}" in scene.limit("list").stderr, "a warning")
        refused = scene.limit("set", "--subtree", "/b", "--bytes", "1", *SUPER, code=1)
        check("at most 256" in refused.stderr, "the limit")
        scene.limit("set", "--subtree", "/many1", "--bytes", "1", *SUPER)
        for result in [admin.delete_async(path) for path in paths]:
            result.get(60)
    scene.await_caps(0)


def every_server_caps_an_identity_across_its_loops(scene):
    def load(member):
        with contextlib.ExitStack() as stack:
            clients = [stack.enter_context(session(member, "alice:x")) for _ in range(4)]
            paths = [client.create("/order-", sequence=True) for client in clients]
            with at_most(40, 120, "requests"):
                sent = [[client.set_async(path, b"") for _ in range(30)] for client, path in zip(clients, paths)]
                for results in sent:
                    same([each.get(120).version for each in results], list(range(1, 31)), "the order of a session")

    with scene.capped("--identity", "digest:alice", "--requests", "40"):
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            list(pool.map(load, scene.cluster))


def replies_count_for_a_subtree(scene):
    with session(scene.server) as client:
        client.create("/reports/large", b"x" * 100_000, makepath=True)
        with scene.capped("--subtree", "/reports", "--bytes", "400K"):
            with at_most(400 << 10, 12 * 100_000, "bytes"):  # The last reply is paid for afterwards.
                for result in [client.get_async("/reports/large") for _ in range(13)]:
                    same(len(result.get(120)[0]), 100_000, "the size of a value")


def a_held_client_keeps_its_session_until_the_cap_goes(scene):
    with session(scene.server, timeout=6) as held, session(scene.server) as other:
        states = []
        held.create("/held", ephemeral=True)
        held.add_listener(states.append)
        before = int(figures(scene.server)["requests_delayed_by_caps"])
        with scene.capped("--subtree", "/held", "--bytes", "1"):
            write = held.set_async("/held", b"x" * 10_000)
            waiting.until(lambda: int(figures(scene.server)["requests_delayed_by_caps"]) > before, 60, "a delay")
            waiting.let_pass(8)
            check("held" in other.get_children("/"), "the ephemeral znode is there, and others are served")
            check(not write.ready(), "the write waits")
        same(write.get(60).version, 1, "the write")
        same(states, [], "changes of the connection's state")


def a_backlog_may_outlast_the_session_timeout(scene):
    with session(scene.server, "batch:pw", timeout=8) as client:
        client.create("/batch", ephemeral=True)
        with scene.capped("--identity", "digest:batch", "--requests", "10"):
            for result in [client.get_async("/batch") for _ in range(110)]:
                result.get(120)
        check(client.exists("/batch"), "the ephemeral znode is gone")


def commands_outlast_their_timeout_while_replies_keep_coming(scene):
    with session(scene.server) as client:
        client.create("/slow")
        for result in [client.create_async(f"/slow/{number}") for number in range(100)]:
            result.get(60)
        at = ("--server", f"127.0.0.1:{scene.server.port}", "--connect-timeout", "2000")
        with scene.capped("--subtree", "/slow", "--requests", "25"):
            dumped = scene.run("dump", "/slow", "--no-acl", *at).stdout
            same(len(json.loads(dumped)["znodes"]), 101, "the znodes of the dump")
            scene.run("rm", "-r", "/slow", *at)
        check(not client.exists("/slow"), "the subtree is still there")


def http_reads_are_charged(scene):
    api, anyone = Api(scene.server, "digest reader:pw"), Api(scene.server)
    with session(scene.server) as client:
        client.create("/web/large", b"x" * 100_000, makepath=True)
        client.create("/reader", acl=[make_digest_acl("reader", "pw", all=True)])
    with scene.capped("--identity", "digest:reader", "--requests", "5"), at_most(5, 10, "requests"):
        for route in ("znode", "children", "history", "subtree/export", "locks") * 2:
            same(api.get(route, path="/web")["status"], 200, route)
    with scene.capped("--address", "127.0.0.0/8", "--bytes", "200K"), at_most(200 << 10, 400_000, "bytes"):
        for _ in range(5):  # The last answer is paid for afterwards.
            same(anyone.get("znode", path="/web/large")["status"], 200, "a read")
    with scene.capped("--subtree", "/web/large", "--bytes", "1K"):
        same(anyone.get("subtree/export", path="/web")["status"], 200, "an export from above the cap")
        refused(anyone.get("znode", path="/web/large"), 429, "Capped")
        same(anyone.get("znode", path="/web")["status"], 200, "a read beside the cap")
        check(("/web/large", "http") in [(each["target"], each["kind"]) for each in anyone.get("traffic")["held"]],
              "the caller is shown as held")


def held_clients_are_shown(scene):
    with session(scene.server, "noisy:pw") as noisy:
        name = f"0x{noisy.client_id[0] % 2**64:x}"
        asked = ("--admin", admin_of(scene.cluster.leader()))

        def holds(*login):
            listed = json.loads(scene.limit("list", "--json", *login).stdout)
            return [(each["target"], each["identities"], each["address"])
                    for each in listed.get("held", []) if each["session"] == name]

        with scene.capped("--identity", "digest:noisy", "--bytes", "1"):
            read = noisy.exists_async("/" + "x" * 1000)
            same(waiting.until(lambda: holds(*SUPER), 60, "the client is listed"),
                 [("digest:noisy", ["digest:noisy"], "127.0.0.1")], "the hold")
            same(holds(), [(None, None, "127.0.0.1")], "the hold, without a login")
            for done in (scene.limit("list", *SUPER), scene.run("top", *asked, *SUPER)):
                check(re.search(rf"digest:noisy +requests +\d +{name}", done.stdout), done.stdout)
                check(max(map(len, done.stdout.splitlines())) <= 80, done.stdout)
            check("cap on its identity digest:noisy" in scene.run("why", "session", name, *asked, *SUPER).stdout,
                  "quorate why names the cap")
        read.get(60)


def new_sessions_are_delayed(scene):
    def storm():
        with at_most(5, 15, "sessions"), concurrent.futures.ThreadPoolExecutor(15) as pool:
            for connection in list(pool.map(lambda _: protocol.opened(scene.server.port), range(15))):
                connection.close()
        return int(figures(scene.server)["sessions_delayed_by_caps"]) > 0

    with scene.capped("--address", "127.0.0.0/8", "--sessions", "5"):
        waiting.until(storm, 120, "a new session is delayed")
        check("new_sessions" in [each["kind"] for each in Api(scene.server).get("traffic")["held"]], "the hold")


def an_operator_removes_a_cap_on_everything(scene):
    with scene.capped("--address", "0.0.0.0/0", "--requests", "1", "--bytes", "1", "--sessions", "1"):
        same(len(json.loads(scene.limit("list", "--json", *SUPER).stdout)["caps"]), 1, "the number of caps")


def is_enforced(member):
    with session(member) as client, at_most(20, 40, "requests"):
        for result in [client.exists_async("/kept") for _ in range(40)]:
            result.get(120)


def caps_survive_a_new_leader_a_restart_and_a_restore(scene):
    with scene.capped("--subtree", "/kept", "--requests", "20"):
        former = scene.cluster.leader()
        former.kill()
        is_enforced(scene.cluster.leader(60, besides=[former]))
        former.start()
        scene.await_caps(1)
        is_enforced(former)
        backup = former.home / "backup"
        scene.run("backup", str(backup), "--admin", admin_of(former), *SUPER)
    restored = servers.tested(scene.options)
    try:
        scene.run("restore", str(backup), str(restored.data))
        restored.start()
        scene.await_caps(1, [restored])
        is_enforced(restored)
    finally:
        restored.destroy()


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    cluster = Cluster(options, settings=SETTINGS)
    for member in cluster:
        open_admin(member)
        member.admin_port = int(admin_of(member).rsplit(":", 1)[1])
    with running(cluster):
        scene = Scene(options, cluster)
        for case in (the_command_sets_lists_and_removes, patterns_are_refused, only_an_administrator_changes_caps,
                     a_backlog_may_outlast_the_session_timeout,
                     malformed_and_surplus_caps_are_reported, every_server_caps_an_identity_across_its_loops,
                     replies_count_for_a_subtree, a_held_client_keeps_its_session_until_the_cap_goes,
                     commands_outlast_their_timeout_while_replies_keep_coming,
                     http_reads_are_charged, held_clients_are_shown,
                     new_sessions_are_delayed, an_operator_removes_a_cap_on_everything,
                     caps_survive_a_new_leader_a_restart_and_a_restore):
            report.run(case.__name__.replace("_", " "), case, scene)
    report.finish()


if __name__ == "__main__":
    main()
