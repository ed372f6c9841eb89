"""What operators rely on: ZooKeeper's phrases in the log, their application's port, and files from other editors."""

import contextlib
import os
import re
import socket
import subprocess
import sys

from harness import cases, protocol, runner, segments, servers, waiting, web
from harness.admin_servers import alone
from harness.cases import check, same
from harness.cluster import Cluster, running
from harness.command_line import run_at
from harness.machine import Machine


def logs_of(server, *phrases):
    for phrase in phrases:
        check(server.logs(phrase, 100_000), f"the log lacks '{phrase}':\n{server.log_tail()}")
    return server.log_tail(100_000)


def knock(server, **handshake):
    with contextlib.suppress(protocol.Closed, OSError):
        with contextlib.closing(protocol.Connection(server.port)) as connection:
            connection.connect(**handshake)


def crowd(stack, server, count):
    """A refused connection is reset, which its client may see before connect() has returned."""
    for _ in range(count):
        with contextlib.suppress(ConnectionResetError):
            stack.enter_context(socket.create_connection(("127.0.0.1", server.port)))


def standalone_events(options):
    settings = {"maxClientCnxns": "8", "fsync.warningthresholdms": "0", "snapCount": "20", "tickTime": "200",
                "maxSessionTimeout": "60000"}
    server = web.with_admin(servers.tested(options, settings))
    Machine(server).set_sync_delay(0.002)  # A fast disk never exceeds the smallest threshold, which is 1 ms.
    with contextlib.ExitStack() as cleanup:
        cleanup.callback(server.destroy)
        client = protocol.opened(server.start().port, 60000)
        client.create("/q")
        run_at(options, server, "shell", text="setquota -n 1 /q\n")
        for number in range(50):
            client.create(f"/q/{number}")
        logs_of(server, "Snapshot taken in", "Quota exceeded: /q", "fsync-ing the write ahead log in")
        protocol.Connection(server.port).send_raw(b"GET / HTTP/1.1\r\n")
        knock(server, last_zxid=2**60)
        silent = protocol.opened(server.port, 400).session
        logs_of(server, f"Expiring session 0x{silent.id:x}, timeout of {silent.timeout}ms exceeded")
        with contextlib.ExitStack() as stack:
            crowd(stack, server, 9)
            logs_of(server, "Too many connections")
        logs_of(server, "Too many connections from /127.0.0.1 - max is 8", "Len error 1195725856")
        server.stop()
        segments.newest_segment(server).write_bytes(b"x" * 8192)
        same(server.launch().process.wait(60), 21, "the exit code with a damaged log")
        return logs_of(server)


def events_of_a_full_server(options):
    text = ""
    for settings, wrapper, phrase in (({"maxCnxns": "8"}, (), "Too many connections max allowed is 8"),
                                      ({}, ("prlimit", "--nofile=200"), "Too many open files")):
        with alone(options, {"maxClientCnxns": "0", **settings}, wrapper=wrapper) as server:
            with contextlib.ExitStack() as stack:
                crowd(stack, server, 200)
                text += logs_of(server, phrase)
    return text


def cluster_events(options):
    with running(Cluster(options, 4, {"minSessionTimeout": "2000"}, observers=[4])) as cluster:
        leader = cluster.leader()
        last, other, observer = cluster.followers(leader)
        text = logs_of(leader, "LEADING - LEADER ELECTION TOOK - ") + logs_of(observer, "OBSERVING")
        logs_of(last, "FOLLOWING - LEADER ELECTION TOOK - ")
        for server in (other, leader):
            server.kill()
        logs_of(last, "LOOKING", f"Cannot open channel to {leader.number} at election address /127.0.0.1:")
        knock(last, timeout=2000)
        (other.data / "myid").unlink()
        same(other.launch().process.wait(60), 2, "the exit code without a myid")
        return text + logs_of(last, "ZooKeeperServer not running") + logs_of(other)


def phrases(options):
    cells = re.findall(r"^\| (`.*?) \|", (servers.ROOT / "docs/logs.md").read_text(), re.MULTILINE)
    promised = re.findall(r"`(.*?)`", " ".join(cells))
    check(len(promised) >= 12, "the page's table was not found")
    text = standalone_events(options) + events_of_a_full_server(options) + cluster_events(options)
    same([phrase for phrase in promised if phrase not in text], [], "phrases that were not logged")
    return f"{len(promised)} phrases"


def port_of_an_application(options):
    def application(port):
        return socket.create_server(("127.0.0.1", port))

    defaults = {"admin.enableServer": "true",
                "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"}
    with contextlib.ExitStack() as stack:
        server, waiter = servers.tested(options, defaults), web.with_admin(servers.tested(options))
        server.settings.pop("clientPortAddress", None)
        with application(8080), application(7000), application(waiter.admin_port):
            for each in (server, waiter):
                stack.callback(each.destroy)
                each.start()
        logs_of(server, "admin.serverPort=8080", f"binding to port 0.0.0.0/0.0.0.0:{server.port}")
        web.await_status(waiter.admin_port, "/livez", 200)
        waiting.let_pass(1.5)
        same((web.status(8080, "/livez"), web.status(7000, "/livez")), (None, None), "answers on the freed ports")
        cluster_id = re.search(r"[0-9a-f]{32}", waiter.four_letter_word("clid").decode())[0]
        check(cluster_id in run_at(options, waiter, "backup", waiter.home / "backup"), "the backup names no cluster")


def files_of_other_editors(options):
    with alone(options, {}) as server:
        for command in ("txn", "shell"):
            for text in ("create /a x\rcreate /b y\r", "# a comment\rcreate /a x\r", "create /a\rx"):
                said = run_at(options, server, command, text=text, code=2)
                check("carriage return" in said, said)
            same(protocol.opened(server.port).exists("/a").error, -101, "a znode of a refused file")
            run_at(options, server, command, text=f'create /{command} "a\rb"\r\n')
            same(protocol.opened(server.port).get(f"/{command}").body[0], b"a\rb", "a quoted CR")
        dump = '{"format": "quorate-dump", "version": "1", "znodes": [{"path": "/"}]}'
        said = run_at(options, server, "load", "/a", text=dump, code=2)
        check("string" in said and "without quotes" in said, said)


def own_lines_with_a_wildcard(options):
    """R-428. Only server 1 has a weight, so it bootstraps the cluster from its own file, and always leads."""
    for reconfig in ("false", "true"):
        cluster = Cluster(options, settings={"group.1": "1:2:3", "weight.2": "0", "weight.3": "0",
                                             "reconfigEnabled": reconfig})
        for member in cluster:
            own = f"server.{member.number}"
            member.settings[own] = member.settings[own].replace("127.0.0.1", "0.0.0.0")
        with running(cluster):
            for member in cluster:
                client = protocol.opened(member.port)
                others = [f"server.{other.number}=127.0.0.1:".encode() for other in cluster.followers(member)]
                waiting.until(lambda: all(line in client.get("/zookeeper/config").body[0] for line in others), 30,
                              f"server {member.number} names the others, with reconfigEnabled={reconfig}")


def main():
    parser = servers.arguments(__doc__)
    parser.add_argument("--inside", action="store_true", help="the network namespace exists already")
    options = parser.parse_args()
    if not options.inside:  # The default ports of this machine are not ours to take.
        os.execvp("unshare", ["unshare", "--map-root-user", "--net", *runner.this_test(), *sys.argv[1:], "--inside"])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    report = cases.Report(options.only)
    report.run("the log has ZooKeeper's phrases", phrases, options)
    report.run("an application keeps its port", port_of_an_application, options)
    report.run("files of other editors", files_of_other_editors, options)
    report.run("each server lists itself as 0.0.0.0", own_lines_with_a_wildcard, options)
    report.finish()


if __name__ == "__main__":
    main()
