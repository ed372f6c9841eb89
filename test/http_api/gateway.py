"""Transactions, sessions and locks over HTTP (docs/internals/spec/applications.md)."""

import concurrent.futures
import contextlib
import json
import re
import subprocess
import time
import urllib.parse

from harness import cases, manual, protocol, servers, waiting, web
from harness.cases import check, same
from harness.fixture import SMALL, Fixture, workplace

POOL = concurrent.futures.ThreadPoolExecutor(80)


def zxid(answer):
    return int(answer["zxid"], 16)


def line(up, path, at=1):
    found = json.loads(web.get(up.port(at), f"/api/v1/locks?path={path}&limit=99&read_level=linearizable").body)
    return [each["identifier"] for lock in found["locks"] for each in lock["contenders"]]


def the_manual(options):
    section = manual.section((servers.ROOT / "docs/http-api.md").read_text(), "Locks, elections and transactions")
    script = "".join(manual.blocks(section, "sh")) + "quorate get /report"
    with workplace(options) as (_, variables):
        said = subprocess.check_output(["quorate", "up", *SMALL, "--", "sh", "-ec", script], env=variables, text=True)
    check("with fence 0x" in said and '"released" : true' in said and said.rstrip().endswith("done"), said)


def transactions(options):
    """W-101"""
    with Fixture(options) as up:
        first = zxid(up.post("znode/create", path="/a", data="1"))
        done = up.post("txn", operations=[
            {"op": "check", "path": "/a", "version": 0}, {"op": "create", "path": "/b", "acl": "creator"},
            {"op": "create", "path": "/b/n", "mode": "sequential"}, {"op": "set", "path": "/a", "data_hex": "32"}])
        same([each["path"] for each in done["results"]], ["/a", "/b", "/b/n0000000000", "/a"], "the results")
        same((zxid(done), done["results"][3]["stat"]["mzxid"]), (first + 1, done["zxid"]), "the zxid")
        same(up.client().get("/b/n0000000000").error, -102, "the inherited ACL")
        for wrong, error in (({"version": 0}, "BadVersion"), ({"czxid": 1}, "Recreated"), ({"path": "/x"}, "NoNode")):
            failed = up.post("txn", error=error, operations=[{"op": "set", "path": "/a", "data": "3", "czxid": first},
                                                             {"op": "check", "path": "/a", **wrong}])
            same([each["error"] for each in failed["results"]], ["RolledBack", error], "the results")
        same(up.client().get("/a").body[0], b"2", "the value")
        same(up.post("znode/delete", path="/a", version=1, czxid=first)["warnings"], [], "the warnings")
        written = POOL.map(lambda _: zxid(up.post("znode/set", path="/b", data="", version=-1)), range(1000))
        same(len(set(written)), 1000, "the zxids under load")
        same(set(POOL.map(lambda _: web.status(up.port(1), "/api/v1/znode?path=/"), range(1000))), {200}, "reads")


def races_for_a_czxid(options):
    """A rival recreates the znode at varying moments of the request. Its znode must stay as it is."""
    changes = [("set", {"data": "mine"}), ("delete", {}), ("delete", {"descendants": 1}),
               ("acl", {"acl": "world:anyone:r"})]
    with Fixture(options, count=1) as up:
        rival = up.client()
        for kind, (route, more) in enumerate(changes):
            seconds = 0
            for number in range(60):
                path = f"/{kind}-{number}"
                body, begun = {"path": path, "version": 0, "czxid": rival.create(path).zxid, **more}, time.monotonic()
                answer = POOL.submit(up.send, f"znode/{route}", body)
                if number < 2:
                    same(answer.result()["atomic"], True, "without a rival")
                    seconds = time.monotonic() - begun
                waiting.let_pass(seconds * number / 60)
                rival.call(14, protocol.multi_body([(2, protocol.path_and_number(path, 0)),
                                                    (1, protocol.create_body(path)),
                                                    (1, protocol.create_body(path + "-taken"))]))
                check(answer.result().get("error") in (None, "Recreated"), answer.result())
                if rival.exists(path + "-taken").error == 0:
                    found = rival.get(path)
                    check(not found.error and found.body[1].version == found.body[1].aversion == 0, f"{path}: {found}")


def sessions(options):
    """W-201, W-202"""
    with Fixture(options, "tickTime=500", "maxSessionTimeout=60000") as up:
        kept, left, watcher = up.session(8000), up.session(3000, at=2), up.client(2)
        up.post("znode/create", session=kept, path="/kept", mode="ephemeral")
        up.post("znode/create", at=2, session=left, path="/left", mode="ephemeral")
        sent = time.monotonic()
        lease = up.post("session/keepalive", at=2, session=left)["lease_ms"] / 1000
        up.run("up", "kill", 1)
        gone = None
        while not gone or time.monotonic() < sent + 11:
            check(time.monotonic() < sent + 90, "the session does not expire")
            up.send("session/keepalive", {"session": kept}, at=3)
            gone = gone or (watcher.exists("/left").error and time.monotonic())
            waiting.let_pass(0.1)
        check(sent + 1 < sent + lease < gone, f"the lease is {lease} s, and the session lasted {gone - sent} s")
        up.post("session/keepalive", at=3, session=left, error="NoSession")
        same(watcher.exists("/kept").error, 0, "the ephemeral")
        up.post("session/close", at=2, session=kept)
        same(watcher.exists("/kept").error, -101, "the ephemeral")


def read(up, route, at=1):
    return json.loads(web.get(up.port(at), f"/api/v1/{route}", {"Authorization": "digest " + up.ready["auth"]}).body)


def user(up, name, path):
    """Makes a subtree that only this user may change, and returns the login."""
    client = up.client()
    client.auth("digest", f"{name}:pw")
    client.create(path, acl=[(31, "auth", ""), (1, "world", "anyone")])
    return f"{name}:pw"


def waiting_writes_nothing(options):
    """W-204, W-303, W-304, W-502. With this limit on open files, 48 requests for locks may be in progress."""
    with Fixture(options, wrapper=("prlimit", "--nofile=1024")) as up:
        holder, waiter = ({"session": up.session(), "path": "/l"} for _ in range(2))
        held = up.post("lock/acquire", **holder)
        up.post("lock/acquire", error="Locked", wait_ms=1, **waiter)
        before = read(up, "znode?path=/&read_level=linearizable")["zxid"]
        for at in (1, 2, 3) * 2:
            check(up.post("session/keepalive", at=at, session=holder["session"])["lease_ms"] >= 26666, "the lease")
            check("super@" in up.post("lock/acquire", at=at, error="Locked", wait_ms=50, **waiter)["message"], "who")
        same(read(up, "znode?path=/&read_level=linearizable")["zxid"], before, "the last zxid")
        apart = next(each for each in (1, 2, 3) if str(each) != read(up, "cluster")["leader"])
        other = 1 + apart % 3
        feed = POOL.submit(read, up, "changes?path=/quiet&wait_ms=30000&read_level=session", apart)
        stranded = POOL.submit(up.post, "lock/acquire", at=apart, error="Unavailable", **waiter)
        up.run("up", "cut", apart)
        crowd = POOL.map(lambda each: up.send("lock/acquire", {**holder, "path": f"/{each}"}, apart), range(56))
        same({each["error"] for each in crowd}, {"Busy", "Unavailable"}, "the errors")
        export = read(up, "subtree/export?path=/l&read_level=session", apart)
        same((feed.result(25)["stale"], export["stale"]), (True, True), "stale")
        stranded.result(25)
        same(read(up, "subtree/export?path=/l&read_level=linearizable", apart)["error"], "Unavailable", "the export")
        up.post("session/keepalive", at=apart, session=holder["session"], error="Unavailable")
        turn = POOL.submit(up.post, "lock/acquire", at=other, **waiter)
        up.post("lock/release", at=other, session=holder["session"], key=held["key"])
        check(int(turn.result(25)["fence"], 16) > int(held["fence"], 16), "the fence")


def keepalives_pass_caps_and_failed_logins(options):
    """W-204, W-205"""
    with Fixture(options, count=1) as up:
        ann, _ = user(up, "ann", "/ann"), user(up, "bob", "/bob")
        hers = up.session(auth=ann)
        up.run("limit", "set", "--identity", "digest:ann", "--requests", "1")
        create = {"session": hers, "path": "/ann/n", "mode": "sequential"}
        writes = []

        def is_capped():
            writes.extend(POOL.submit(up.send, "znode/create", create, auth=ann) for _ in range(3))
            return sum(not each.done() for each in writes) > 9
        waiting.until(is_capped, 30, "the writes wait for the cap", 0.2)
        for _ in range(12):
            up.post("session/keepalive", auth=ann, session=hers)
        check(not all(each.done() for each in writes), "the keep-alives have waited for the cap")
        guesses = [POOL.submit(up.send, "session/open", {}, auth="bob:old") for _ in range(50)]
        waiting.until(lambda: sum(each.done() for each in guesses) > 12, 30, "the guesses are slowed down")
        up.post("session/keepalive", auth=ann, session=hers)
        check(not all(each.done() for each in guesses), "the keep-alive has waited for the guesses")
        up.post("session/keepalive", auth="ann:wrong", session=hers, error="AuthFailed")
        check(sum(each.done() for each in guesses) > 45, "a session's token has let a guess pass the others")


def a_login_lasts_as_long_as_its_session(options):
    """W-206"""
    with Fixture(options) as up:
        ann = user(up, "ann", "/ann")
        own, other = ({"session": up.session(auth=ann)} for _ in range(2))
        key = up.post("lock/acquire", auth=ann, path="/l", **own)["key"]
        up.post("session/close", auth=ann, **other)
        up.post("znode/delete", path="/ann", version=-1)
        for at in (1, 2, 3):
            read(up, "znode?path=/&read_level=linearizable", at)
            up.post("session/keepalive", at, ann, **own)
            up.post("session/keepalive", at, "ann:wrong", error="AuthFailed", **own)
            up.post("session/keepalive", at, ann, error="AuthFailed", **other)
            up.post("session/open", at, ann, error="AuthFailed")
        same(up.post("lock/release", 2, ann, key=key, **own)["released"], True, "the release")
        up.run("access", "revoke", "digest:ann")
        waiting.until(lambda: up.send("session/keepalive", own, auth=ann).get("error") == "Revoked", 30, "the end")


def locks_inherit_their_acl(options):
    """W-305"""
    with Fixture(options, count=1) as up:
        ann, bob, stranger = user(up, "ann", "/ann"), user(up, "bob", "/bob"), up.client()
        hers, his = {"auth": ann, "session": up.session(auth=ann)}, {"auth": bob, "session": up.session(auth=bob)}
        key = up.post("lock/acquire", path="/ann/locks/l", **hers)["key"]
        for path in ("/ann/locks", "/ann/locks/l", key):
            same(read(up, f"acl?path={path}")["acl"], read(up, "acl?path=/ann")["acl"], f"the ACL of {path}")
        same(stranger.call(2, protocol.path_and_number(key, -1)).error, -102, "a stranger's delete")
        check('"acl": "open"' in up.post("lock/acquire", path="/ann/locks/l", error="NoAuth", **his)["message"], "how")
        up.post("lock/acquire", path="/ann/own", acl="creator", **hers)
        check('"acl": "open"' in up.post("lock/acquire", path="/ann/own", error="NoAuth", **his)["message"], "how")
        up.post("lock/acquire", path="/ann/shared", acl="open", **hers)
        up.post("lock/acquire", path="/ann/shared", wait_ms=1, error="Locked", **his)
        stranger.create("/inbox", acl=[(5, "world", "anyone")])
        up.post("lock/acquire", path="/inbox/l", error="NoAuth", **his)
        same(stranger.exists("/inbox/l").error, -101, "a lock that could never be released")


def absence(options):
    """W-101"""
    def guarded(path):
        return [{"op": "absent", "path": path}, {"op": "create", "path": "/n", "mode": "sequential"}]
    with Fixture(options, count=1) as up:
        done = up.post("txn", operations=guarded("/a/b"))
        same((done["results"][0]["op"], done["warnings"]), ("absent", []), "the answer")
        failed = up.post("txn", error="NodeExists", operations=[{"op": "create", "path": "/a"}, *guarded("/a")])
        same((failed["failed_operation"], up.client().exists("/a").error), (1, -101), "the failure")
        up.post("txn", error="BadArguments", operations=[{"op": "absent", "path": "/a", "version": 0}])


def mirror_history_and_traffic(options):
    """W-103, W-501"""
    with Fixture(options, count=1) as up:
        made = up.post("znode/create", path="/m", data="right")
        for route in ("subtree/export", "children", "znode", "acl", "locks", "search"):
            answer = read(up, f"{route}?path=/m" + "&text=x" * (route == "search"))
            same((answer["zxid"], answer["stale"]), (made["zxid"], False), route)
        up.post("znode/set", path="/m", data="wrong", version=-1)
        up.post("znode/create", path="/m/order")
        changes = read(up, f"changes?path=/m&recursive=true&zxid={made['zxid']}")["changes"]
        same([each["path"] for each in changes], ["/m", "/m", "/m/order"], "the feed")
        undo = read(up, "history?path=/m&recursive=true&entries=true")["rows"][1]["entry"]["undo"]
        up.post("undo", plan=read(up, "undo/plan?" + urllib.parse.urlencode(undo))["plan"], **undo)
        same((up.client().get("/m").body[0], up.client().exists("/m/order").error), (b"right", 0), "after the undo")
        for _ in range(20):
            read(up, "children?path=/m/order")
        traffic = read(up, "traffic")
        (row,) = (each for each in traffic["paths"] if each["path"] == "/m/order")
        check(row["reads"] >= 10 and row["reply_bytes"] > 0, row)
        check("0x0" not in (each["session"] for each in traffic["clients"]), traffic)


def one_session_at_all_servers(options):
    """W-102, W-301"""
    with Fixture(options) as up:
        own, parent = up.session(), up.post("znode/create", path="/once")["path"]

        def work(at):
            for _ in range(30):
                up.post("znode/create", at=at, session=own, path="/once/n", mode="ephemeral_sequential", acl="open")
                up.post("session/keepalive", at=at, session=own)
        list(POOL.map(work, (1, 2, 3)))
        same(up.client().get(parent).body[1].cversion, 90, "the creates")
        for path in (f"/lock{number}" for number in range(10)):
            answers = POOL.map(lambda at: up.send("lock/acquire", {"session": own, "path": path}, at), (1, 2, 3, 1))
            same(len({each["key"] for each in answers if each.get("error") != "Superseded"}), 1, "the keys")
            same(len(line(up, path)), 1, "the places")


def order_and_repeats(options):
    """W-301, W-302"""
    with Fixture(options) as up:
        a, b, c = ({"session": up.session(), "path": "/l", "identifier": name} for name in "abc")
        a_id = up.post("session/keepalive", session=a["session"])["id"]
        up.post("znode/create", path="/l")
        up.run("up", "lose-reply", a_id)
        up.post("lock/acquire", error="ConnectionLoss", **a)
        same(line(up, "/l"), ["a"], "the queue after a lost answer")
        held = up.post("lock/acquire", **a)
        same(up.post("lock/acquire", at=2, **a)["fence"], held["fence"], "the fence of a repeat")
        check("'a'" in up.post("lock/acquire", error="Locked", wait_ms=0, **c)["message"], "the holder is not named")
        place = up.post("lock/acquire", error="Locked", wait_ms=50, **b)["key"]
        last = POOL.submit(up.post, "lock/acquire", at=3, **c)
        waiting.until(lambda: line(up, "/l") == ["a", "b", "c"], 30, "all wait")
        release = {"session": a["session"], "key": held["key"]}
        same(up.post("lock/release", session=c["session"], key=held["key"])["released"], False, "a stranger's key")
        same(up.post("lock/release", **release)["released"], True, "the release")
        second = up.post("lock/acquire", at=2, **b)
        check(second["key"] == place and not last.done(), second)
        up.post("session/close", session=b["session"])
        check(int(held["fence"], 16) < int(second["fence"], 16) < int(last.result()["fence"], 16), "the fences")
        again = up.post("lock/acquire", error="Locked", wait_ms=1, **a)["key"]
        same((up.post("lock/release", **release)["released"], line(up, "/l")), (False, ["c", "a"]), "a late release")
        up.run("up", "lose-reply", a_id)
        up.post("lock/release", error="ConnectionLoss", session=a["session"], key=again)
        same(up.post("lock/release", session=a["session"], key=again)["released"], False, "a repeated release")
        same(line(up, "/l"), ["c"], "the queue")
        up.run("up", "lose-reply", a_id)
        for error in ("ConnectionLoss", "NodeExists"):
            up.post("znode/create", session=a["session"], path="/lost", error=error)
        up.run("up", "lose-reply", a_id)
        up.post("session/close", session=a["session"], error="ConnectionLoss")
        up.post("session/keepalive", session=a["session"], error="NoSession")


def a_long_queue(options):
    """W-301, W-304"""
    with Fixture(options, count=1) as up:
        crowd, (a, b) = up.client(), ({"session": up.session(), "path": "/l"} for _ in range(2))
        crowd.create("/l")
        for number in range(201):
            crowd.create(f"/l/{number:010}")
        check("key" not in up.post("lock/acquire", error="Locked", wait_ms=0, **b), "a place without a wait")
        places = {up.post("lock/acquire", error="Locked", wait_ms=1, **a)["key"] for _ in range(2)}
        last = POOL.submit(up.post, "lock/acquire", **b)
        waiting.until(lambda: read(up, "children?path=/l")["total"] == 205, 30, "both have one place")
        for number in range(201):
            crowd.delete(f"/l/{number:010}")
        same({up.post("lock/acquire", **a)["key"]}, places, "the key")
        check(not last.done(), "two holders")
        up.post("session/close", session=a["session"])
        last.result(25)


def deleted_keys(options):
    with Fixture(options, count=1) as up:
        a, b = ({"session": up.session(), "path": "/l", "identifier": name} for name in "ab")
        up.run("rm", up.post("lock/acquire", **a)["key"])
        held = up.post("lock/acquire", wait_ms=0, **a)["key"]
        waiter = POOL.submit(up.post, "lock/acquire", error="Withdrawn", **b)

        def watched():
            return set(re.findall(r"/l/q_\w+", web.get(up.port(1), "/commands/watches").body.decode()))
        (place,) = waiting.until(lambda: watched() - {held}, 30, "b watches its own key")
        up.post("lock/release", session=b["session"], key=place)
        waiter.result()
        up.run("rm", held)
        up.post("lock/release", session=a["session"], key=held)
        up.post("lock/acquire", wait_ms=0, **b)


def a_cap_delays_only_its_subtree(options):
    with Fixture(options, count=1) as up:
        ann = up.client()
        ann.auth("digest", "ann:pw")
        ann.create("/slow", acl=[(31, "auth", "")])
        up.run("limit", "set", "--subtree", "/slow", "--requests", "1")
        slow = [POOL.submit(up.send, "znode/create", {"path": f"/slow/{each}"}, auth="ann:pw") for each in range(30)]
        waiting.until(lambda: sum(each.done() for each in slow) > 2, 30, "the cap is reached")
        up.post("znode/create", auth="ann:pw", path="/fast")


def waiters_are_bounded(options):
    """W-303. With this limit on open files, 32 requests may wait."""
    with Fixture(options, "maxClientCnxns=5", count=1, wrapper=("prlimit", "--nofile=1024")) as up:
        holder, *others = (up.session() for _ in range(41))
        up.post("lock/acquire", session=holder, path="/l")
        calls = [POOL.submit(up.send, "lock/acquire", {"session": each, "path": "/l"}) for each in others]
        waiting.until(lambda: sum(each.done() for each in calls) == 8, 25, "the surplus is refused")
        same({each.result()["error"] for each in calls if each.done()}, {"Busy"}, "the error")
        same(web.status(up.port(1), "/readyz"), 200, "the probe")
        up.post("session/keepalive", session=holder)
        for each in others:
            up.post("session/close", session=each)
        same({each.result()["error"] for each in calls}, {"Busy", "NoSession"}, "the errors")
        with contextlib.suppress(TimeoutError):
            up.send("lock/acquire", {"session": up.session(4000), "path": "/l"}, seconds=1)
        waiting.until(lambda: len(line(up, "/l")) == 1, 20, "the session of a caller who has hung up expires", 0.2)


def logins_and_bad_input(options):
    with Fixture(options, "audit.enable=true", count=1) as up, Fixture(options, count=1) as other:
        ann = up.client()
        ann.auth("digest", "ann:pw")
        ann.create("/ann", acl=[(31, "auth", "")])
        up.post("znode/create", path="/closed", acl="creator")
        token, hers = up.session(), up.session(auth="ann:pw")
        up.post("lock/acquire", auth="ann:pw", session=hers, path="/closed", error="NoAuth")
        up.post("lock/acquire", auth="ann:pw", session=hers, path="/ann")
        before, create = ann.ping().zxid, {"op": "create", "path": "/never"}
        for wrong, error in (("", "BadArguments"), (token[:-2], "BadArguments"), (token * 9999, "BadArguments"),
                             (hers, "ForeignSession"), (other.session(), "NoSession"), ([token], "BadArguments")):
            for route, more in (("txn", {"operations": [create]}), ("lock/acquire", {"path": "/never"}),
                                ("session/close", {})):
                check(token[:40] not in up.post(route, session=wrong, error=error, **more)["message"], "an echo")
        for wrong in (1, [], None, {}, {"path": "/x"}, {**create, "path": "x"}, {**create, "version": 0},
                      {**create, "data": {}}, {**create, "data": []}, {**create, "mode": "ephemeral"},
                      {**create, "op": "check", "data": ""}, {**create, "op": "set"}, {**create, "_": [{}]}):
            up.post("txn", operations=[create, wrong], error="BadArguments")
        for body in ("", "[]", "[" * 99999, {"operations": []}, {"operations": [create] * 5001}, {"operations": create},
                     json.dumps({"operations": [create]})[:-1], {"operations": [create], "_": [create]}):
            same(up.send("txn", body)["error"], "BadArguments", str(body)[:80])
        up.post("txn", operations=[{**create, "data": "x" * 600000}] * 2, error="TooLarge")
        same((ann.ping().zxid, ann.exists("/never").error), (before, -101), "the last zxid")
        up.run("access", "revoke", "digest:ann")
        check("error" in up.send("session/keepalive", {"session": hers}, auth="ann:pw"), "a revoked login goes on")

        def logs():
            return "".join(each.read_text() for each in up.directory.glob("*.log"))
        waiting.until(lambda: "console:acquireLock" in logs(), 30, "the audit log")
        check(token[28:60] not in logs() and hers[28:60] not in logs(), "a log has a token")


if __name__ == "__main__":
    given = servers.arguments(__doc__).parse_args()
    report = cases.Report(given.only)
    for case in (the_manual, transactions, races_for_a_czxid, sessions, one_session_at_all_servers, order_and_repeats,
                 deleted_keys, a_cap_delays_only_its_subtree, waiters_are_bounded, logins_and_bad_input,
                 waiting_writes_nothing, keepalives_pass_caps_and_failed_logins, locks_inherit_their_acl, absence,
                 mirror_history_and_traffic, a_long_queue, a_login_lasts_as_long_as_its_session):
        report.run(case.__name__.replace("_", " "), case, given)
    report.finish()
