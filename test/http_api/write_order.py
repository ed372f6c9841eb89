"""Callers of the HTTP API that give up, repeat and change servers, and the locks that they count on."""

import collections
import json
import subprocess

from harness import cases, servers, waiting, web
from harness.api import digest_entry
from harness.cases import check, same
from harness.cluster import Cluster, running
from harness.fixture import Fixture

UNKNOWN = 424


def read(up, route, at=1):
    login = {"Authorization": f"digest {up.ready['auth']}"}
    return json.loads(web.get(up.port(at), f"/api/v1/{route}", login).body)


def value(up, path, at=1):
    return read(up, f"znode?path={path}&read_level=linearizable", at).get("data")


def children(up, path):
    return read(up, f"znode?path={path}&read_level=linearizable")["stat"]["num_children"]


def status(up, route, **body):
    headers = {"Authorization": f"digest {up.ready['auth']}", "Content-Type": "application/json"}
    return web.get(up.port(1), f"/api/v1/{route}", headers, "POST", json.dumps(body)).status


def until_known(up, route, at, **body):
    """Repeats a numbered write, as a caller does across an election."""
    def known():
        answer = up.send(route, body, at)
        return answer.get("error") not in ("Unavailable", "ConnectionLoss") and answer
    return waiting.until(known, 60, f"an answer to {route}", 0.1)


def a_write_whose_caller_has_hung_up_never_starts(options):
    """W-105"""
    with Fixture(options, "audit.enable=true") as up:
        leader = int(read(up, "cluster")["leader"])
        paused, own = 1 + leader % 3, up.session()
        up.post("znode/create", at=paused, session=own, path="/state", data="0")

        def write(data):
            return {"session": own, "operations": [{"op": "set", "path": "/state", "data": data}]}
        up.run("up", "pause", paused)
        try:
            raise cases.Failure(f"a paused server has answered {up.send('txn', write('1'), paused, seconds=0.2)}")
        except TimeoutError:
            up.post("txn", at=leader, **write("2"))
        up.run("up", "unpause", "all")
        logs = list(up.directory.rglob("server*.log"))
        waiting.until(lambda: sum(each.read_text().count("console:txn") for each in logs) == 2, 60,
                      "the abandoned request has ended", 0.1)
        same(value(up, "/state", paused), "2", "the value")


def a_late_write_loses_to_a_higher_sequence(options):
    """W-111, W-112. The late requests stand for those that a proxy has held back."""
    with Fixture(options) as up:
        own = {"session": up.session()}
        up.post("znode/create", path="/a", data="1", sequence=1, **own)
        key = up.post("lock/acquire", path="/l", sequence=2, **own)["key"]
        up.post("znode/set", at=2, path="/a", data="new", version=-1, sequence=7, **own)
        same(up.post("lock/acquire", at=3, path="/l", sequence=8, **own)["key"], key, "the key")
        for route, body in (("znode/set", {"path": "/a", "data": "old", "version": -1}), ("lock/release", {"key": key}),
                            ("znode/delete", {"path": "/a", "version": -1}), ("lock/acquire", {"path": "/m"}),
                            ("txn", {"operations": [{"op": "create", "path": "/m"}]})):
            up.post(route, error="Superseded", sequence=6, **body, **own)
        up.post("znode/set", path="/a", data="other", version=-1, sequence=8, error="SequenceReused", **own)
        same((value(up, "/a"), value(up, "/m"), children(up, "/l")), ("new", None, 2), "the tree")
        up.post("znode/create", path="/b", sequence=1, session=up.session())
        up.post("znode/create", path="/c", **own)
        up.post("znode/create", path="/d", sequence=9, error="BadArguments")
        up.post("znode/delete", path="/a", version=-1, descendants=1, error="BadArguments", **own)


def a_repeat_gets_the_first_answer(options):
    """W-111"""
    with Fixture(options, "snapCount=20") as up:
        opened = up.post("session/open", timeout_ms=40000)
        own, watcher = {"session": opened["session"]}, up.client()
        up.post("znode/create", path="/jobs", **own)
        job = {"path": "/jobs/j", "mode": "sequential", "data": "work", "sequence": 1, **own}
        up.run("up", "lose-reply", opened["id"])
        up.post("znode/create", error="ConnectionLoss", **job)
        first = up.post("znode/create", at=2, **job)
        same((first["path"], first["repeated"], children(up, "/jobs")), ("/jobs/j0000000000", True, 1), "the repeat")
        failing = {"path": "/later", "data": "", "version": 0, "sequence": 2, **own}
        up.post("znode/set", error="NoNode", **failing)
        watcher.create("/later")
        same(up.post("znode/set", at=3, error="NoNode", **failing)["repeated"], True, "a repeated failure")
        take = {"operations": [{"op": "get", "path": first["path"]}, {"op": "delete", "path": first["path"]}],
                "sequence": 3, **own}
        taken = up.post("txn", **take)
        same((taken["repeated"], taken["results"][0]["data"]), (False, "work"), "the job")

        def is_in_snapshots():
            watcher.set("/later", b"")
            later.update(set(up.directory.rglob("*.snapshot")) - earlier)
            # A server may have begun the first of them before the write.
            return sum(count > 1 for count in collections.Counter(each.parent for each in later).values()) == 3
        earlier, later = set(up.directory.rglob("*.snapshot")), set()
        waiting.until(is_in_snapshots, 60, "all servers have a later snapshot", 0.01)
        up.run("backup", up.directory / "backup")  # It verifies the file against the digest.
        for server in (1, 2, 3):
            up.run("up", "kill", server)
            up.run("up", "start", server)
            same(until_known(up, "txn", server, **take), {**taken, "repeated": True}, f"the answer of {server}")
        feed = read(up, "changes?path=/jobs&recursive=true&zxid=0x1")["changes"]
        same([each["type"] for each in feed], ["created", "created", "deleted"], "the history")


def an_unknown_outcome_is_not_repeated(options):
    """W-104"""
    with Fixture(options, count=1) as up:
        opened = up.post("session/open", timeout_ms=40000)
        own = {"session": opened["session"]}
        up.post("znode/create", path="/jobs", **own)
        up.run("up", "lose-reply", opened["id"])
        job = json.dumps({"path": "/jobs/j", "mode": "sequential", **own})
        said = subprocess.check_output(["curl", "-s", "--retry", "2", "-w", "%{http_code}", "-u", up.ready["auth"],
                                        "--json", job, f"{up.ready['url']}/api/v1/znode/create"], text=True)
        same((children(up, "/jobs"), said[-3:]), (1, str(UNKNOWN)), "the jobs and the status")
        key = up.post("lock/acquire", path="/l", **own)["key"]
        for route, body in (("txn", {"operations": [{"op": "create", "path": "/a"}]}), ("lock/acquire", {"path": "/a"}),
                            ("znode/set", {"path": "/jobs", "data": "", "version": -1}), ("lock/release", {"key": key}),
                            ("session/close", {})):
            up.run("up", "lose-reply", opened["id"])
            same(status(up, route, **body, **own), UNKNOWN, f"the status of {route}")


def only_the_holder_writes(options):
    """W-113. A condition is decided before the write at any level, and within it if the write has a plan."""
    with Fixture(options, count=1) as up:
        holder, waiter, stranger = ({"session": up.session()} for _ in range(3))
        held = up.post("lock/acquire", path="/l", **holder)["key"]
        place = up.post("lock/acquire", path="/l", wait_ms=1, error="Locked", **waiter)["key"]
        holds, write = {"op": "holds", "path": "/l"}, {"op": "create", "path": "/r", "mode": "sequential"}
        for last in ([], [{"op": "stat", "path": "/"}]):
            for who, guard in ((waiter, {"op": "check", "path": place}), ({}, {"op": "check", "path": place}),
                               (waiter, holds), (stranger, holds), (holder, {"op": "holds", "path": "/none"})):
                failed = up.post("txn", operations=[write, guard, *last], error="NotHolder", **who)
                same(failed["failed_operation"], 1, "the failed operation")
            same(children(up, "/"), 2 + 2 * len(last), "the znodes")
            up.post("txn", operations=[holds, write, *last], **holder)
            up.post("txn", operations=[{"op": "check", "path": held}, write, *last])
        up.post("txn", operations=[holds], error="BadArguments")
        up.post("lock/release", key=held, **holder)
        up.post("txn", operations=[holds, write], error="NotHolder", **holder)
        up.post("txn", operations=[holds, write], **waiter)


def a_holder_without_its_grant_releases(options):
    """W-306"""
    with Fixture(options, count=1) as up:
        up.post("znode/create", path="/team")
        hers, his = (":".join(digest_entry(each)[1:]) for each in ("ann:pw", "bob:pw"))
        up.run("access", "grant", his, "write", "/team")
        up.run("access", "grant", hers, "write", "/elsewhere")
        for change in (("remove", hers), ("grant", hers, "read")):
            up.run("access", "grant", hers, "write", "/team")
            ann, bob = ({"auth": each, "session": up.session(auth=each)} for each in ("ann:pw", "bob:pw"))
            key = up.post("lock/acquire", path="/team/l", **ann)["key"]
            up.run("access", *change, "/team")
            same(up.post("lock/release", key=key, **bob)["released"], False, "another session's release")
            same([up.post("lock/release", key=key, **ann)["released"] for _ in range(2)], [True, False], "released")
            taken = up.post("lock/acquire", path="/team/l", wait_ms=0, **bob)["key"]
            up.send("lock/release", {"key": taken, "session": ann["session"]}, auth=ann["auth"])
            same(children(up, "/team/l"), 2, "the queue after a stranger's release")
            up.post("session/close", **bob)


def a_persistent_child_is_no_holder(options):
    with Fixture(options, count=1) as up:
        for path in ("/l", "/l/note0000000000", "/l/other"):
            up.post("znode/create", path=path)
        own = {"session": up.session(), "path": "/l", "error": "Locked"}
        for wait_ms in (0, 1, 1):
            message = up.post("lock/acquire", wait_ms=wait_ms, **own)["message"]
            check("0x0" not in message and "persistent child 'note0000000000'" in message, message)
        (lock,) = read(up, "locks?path=/l&exact=true")["locks"]
        same([each["holds"] for each in lock["contenders"]], [False, False], "who holds")


def other_timeouts_leave_a_lease_alone(options):
    """W-207"""
    cluster = Cluster(options, settings={"forceSync": "no"})
    usual, lowered, raised = (web.with_admin(each) for each in cluster)
    lowered.settings.update(minSessionTimeout="1000", maxSessionTimeout="4000")
    raised.settings.update(minSessionTimeout="60000", maxSessionTimeout="60000")

    def post(server, route, **body):
        def answered():
            answer = web.get(server.admin_port, f"/api/v1/{route}", {"Content-Type": "application/json", **web.SUPER},
                             "POST", json.dumps(body))
            return answer.status == 200 and json.loads(answer.body)
        return waiting.until(answered, 60, f"{route} succeeds", 0.1)
    with running(cluster):
        own = {"session": post(usual, "session/open", timeout_ms=30000)["session"]}
        for server in (lowered, raised):
            for answer in (post(server, "lock/acquire", path="/l", **own), post(usual, "session/keepalive", **own)):
                same(answer["timeout_ms"], 30000, "the timeout")
                check(answer["lease_ms"] < 30000, answer)
        same(post(lowered, "session/open", timeout_ms=30000)["timeout_ms"], 4000, "the timeout of a new session")


def level_13_refuses_what_it_cannot_log(options):
    """W-116"""
    with Fixture(options, "maxFeatureLevel=13", count=1) as up:
        own, waiter, write = {"session": up.session()}, {"session": up.session()}, [{"op": "create", "path": "/a"}]
        for route, body in (("txn", {"operations": write, "sequence": 1}),
                            ("txn", {"operations": write, "else": write}),
                            ("txn", {"operations": [*write, {"op": "get", "path": "/"}]}),
                            ("znode/set", {"path": "/a", "data": "", "create": True}),
                            ("lock/acquire", {"path": "/a", "sequence": 1})):
            check("feature level 14" in up.post(route, error="Refused", **body, **own)["message"], route)
        up.post("lock/acquire", path="/l", **own)
        up.post("lock/acquire", path="/l", wait_ms=1, error="Locked", **waiter)
        guarded = [{"op": "holds", "path": "/l"}, *write]
        up.post("txn", operations=guarded, error="NotHolder", **waiter)
        up.post("txn", operations=guarded, **own)


if __name__ == "__main__":
    given = servers.arguments(__doc__).parse_args()
    report = cases.Report(given.only)
    for case in (a_write_whose_caller_has_hung_up_never_starts, a_late_write_loses_to_a_higher_sequence,
                 a_repeat_gets_the_first_answer, an_unknown_outcome_is_not_repeated, only_the_holder_writes,
                 a_holder_without_its_grant_releases, a_persistent_child_is_no_holder,
                 other_timeouts_leave_a_lease_alone, level_13_refuses_what_it_cannot_log):
        report.run(case.__name__.replace("_", " "), case, given)
    report.finish()
