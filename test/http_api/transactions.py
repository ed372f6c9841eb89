"""Puts, reads, the list `else` and TTL znodes in the transactions of the HTTP API."""

import concurrent.futures
import json
import subprocess

from harness import cases, manual, servers, waiting, web
from harness.cases import check, same
from harness.fixture import SMALL, Fixture, workplace

NO_NODE = -101


def op(name, path, **more):
    return {"op": name, "path": path, **more}


def txn(up, *operations, otherwise=None, **more):
    return up.post("txn", operations=operations, **({"else": otherwise} if otherwise else {}), **more)


def read(up, route):
    return json.loads(web.get(up.port(1), f"/api/v1/{route}", {"Authorization": "digest " + up.ready["auth"]}).body)


def user(up, name, path):
    """Makes a subtree that only this user may read and change, and returns the login."""
    client = up.client()
    client.auth("digest", f"{name}:pw")
    client.create(path, acl=[(31, "auth", "")])
    return f"{name}:pw"


def a_put_creates_or_replaces(options):
    """W-114"""
    with Fixture(options, "audit.enable=true", count=1) as up:
        ann, bob = user(up, "ann", "/ann"), user(up, "bob", "/bob")
        answers = [up.post("znode/set", auth=ann, path="/ann/a/b/c", data=each, create=True) for each in "12"]
        same([(each["created"], each["stat"]["version"]) for each in answers], [(True, 0), (False, 1)], "the answers")
        for path in ("/ann/a", "/ann/a/b", "/ann/a/b/c"):
            same(read(up, f"acl?path={path}")["acl"], read(up, "acl?path=/ann")["acl"], f"the ACL of {path}")
        for path in ("/ann/a/b/c", "/ann/x/y"):
            up.post("znode/set", auth=bob, path=path, data="his", create=True, error="NoAuth")
        txn(up, op("put", "/x/y/z", data=""), op("check", "/none"), error="NoNode")
        txn(up, op("put", "/x" * 2000, data=""), error="TooLarge")
        same((read(up, "znode?path=/ann/a/b/c")["data"], up.client().exists("/x").error), ("2", NO_NODE), "the tree")
        waiting.until(lambda: any("znode=/ann/a/b\t" in each.read_text() for each in up.directory.glob("*.log")), 30,
                      "the audit log has the parent")
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            raced = list(pool.map(lambda _: up.post("znode/set", path="/p/q/r", data="", create=True), range(40)))
        same(sorted(each["stat"]["version"] for each in raced), list(range(40)), "the versions of racing puts")
        for wrong in ({"version": 0, "create": True}, {"mode": "sequential", "create": True}, {}, {"create": False},
                      {"version": -1, "mode": "container"}, {"mode": "ephemeral", "create": True}):
            up.post("znode/set", path="/p", data="", error="BadArguments", **wrong)


def a_put_takes_over_an_ephemeral(options):
    """W-114. A service registers again while the session of its last run is still alive."""
    with Fixture(options, count=1) as up:
        old, new = up.session(), up.session()
        entry = {"path": "/services/a", "create": True, "mode": "ephemeral"}
        up.post("znode/set", session=old, data="old", acl="creator", **entry)
        acl = read(up, "acl?path=/services/a")["acl"]
        up.post("znode/set", session=up.session(auth=user(up, "bob", "/bob")), auth="bob:pw", data="", error="NoAuth",
                **entry)
        same([up.post("znode/set", session=new, data="new", **entry)["created"] for _ in range(2)], [True, False],
             "created")
        up.post("session/close", session=old)
        same((read(up, "znode?path=/services/a")["data"], read(up, "acl?path=/services/a")["acl"]), ("new", acl), "it")
        up.post("znode/set", session=new, data="", error="NotEmpty", **{**entry, "path": "/services"})
        up.post("session/close", session=new)
        same(up.client().exists("/services/a").error, NO_NODE, "the entry")


def a_put_gives_what_it_asks_for(options):
    """W-114. The value must neither end with somebody's session, nor be open if its caller has asked for an ACL."""
    with Fixture(options, count=1) as up:
        other = up.session()
        up.post("znode/create", session=other, path="/a", mode="ephemeral")
        up.post("znode/set", path="/a", data="lasting", create=True)
        up.post("session/close", session=other)
        same(read(up, "znode?path=/a")["data"], "lasting", "the value")
        secret = {"data": "secret", "create": True, "acl": "creator"}
        check("another ACL" in up.post("znode/set", path="/a", error="NodeExists", **secret)["message"], "the cause")
        same([up.post("znode/set", path="/b", **secret)["created"] for _ in range(2)], [True, False], "created")
        same(read(up, "znode?path=/a")["data"], "lasting", "the open value")


def a_get_needs_a_grant_to_read(options):
    """W-115. A grant lets its holder see the stats of the ancestors, but not their values."""
    with Fixture(options, count=1) as up:
        up.post("znode/set", path="/g", data="secret", create=True)
        bob = user(up, "bob", "/g/bob")
        up.run("access", "grant", "digest:" + read(up, "acl?path=/g/bob")["acl"][0]["id"], "write", "/g/bob")
        up.run("access", "close", "/g")
        txn(up, op("get", "/g"), auth=bob, error="NoAuth")
        same([each["exists"] for each in txn(up, op("stat", "/g"), op("get", "/g/bob"), auth=bob)["results"]],
             [True, True], "what the grant allows")


def a_small_request_takes_little_memory(options):
    """W-111, W-115"""
    with Fixture(options, "treeMemoryLimitInMb=16", count=1) as up:
        client, own = up.client(), up.session()
        acl = [(31, "world", "anyone"), *[(1, "digest", f"{'u' * 400}{number}:{'A' * 27}=") for number in range(250)]]
        same(client.create("/wide", acl=acl).error, 0, "a parent with a large ACL")
        txn(up, *[op("put", f"/wide/{number}", data="") for number in range(100)], error="TooLarge")
        txn(up, op("put", "/wide" + "/x" * 100, data=""), error="TooLarge")
        txn(up, *[op("put", f"/wide/{number}", data="") for number in range(5)])
        for size in (500_000, 20_000):
            refused = next(number for number in range(100) if client.create(f"/{size}-{number}", b"x" * size).error)
        check(refused < 99, "the tree is full")
        same(up.send("txn", {"session": own, "sequence": 1, "operations": [op("stat", "/")] * 5000}, 1)["error"],
             "SystemError", "a large receipt in a full tree")
        txn(up, op("check", "/500000-0"), op("delete", "/500000-0"), session=own, sequence=2)


def reads_see_the_earlier_operations(options):
    """W-115"""
    with Fixture(options, count=1) as up:
        up.post("znode/create", path="/a", data_hex="ff")
        results = txn(up, op("get", "/a"), op("set", "/a", data="2"), op("get", "/a"), op("create", "/a/b"),
                      op("stat", "/a"), op("delete", "/a/b"), op("get", "/a/b"))["results"]
        same((results[0]["data_hex"], results[2]["data"], results[2]["stat"]["version"]), ("ff", "2", 1), "the values")
        check(results[4]["stat"]["num_children"] == 1 and "data" not in results[4], results[4])
        same(results[6], {"op": "get", "path": "/a/b", "exists": False}, "a missing znode")
        ann, _ = user(up, "ann", "/ann"), user(up, "bob", "/bob")
        up.run("access", "close", "/hidden")
        for name in ("get", "stat"):
            for path in ("/bob", "/hidden/none"):
                txn(up, op(name, path), otherwise=[op("get", "/a")], auth=ann, error="NoAuth")
        up.post("znode/create", path="/big", data="x" * 1_000_000)
        same(len(txn(up, op("get", "/big"))["results"][0]["data"]), 1_000_000, "a large value")
        txn(up, op("delete", "/a"), *[op("get", "/big")] * 3, error="TooLarge")
        same(up.client().exists("/a").error, 0, "the znode of a transaction that is too large")
        for wrong in ({"data": ""}, {"version": 0}, {"mode": "persistent"}, {"ttl_ms": 1}):
            txn(up, op("get", "/a", **wrong), error="BadArguments")


def else_runs_in_place_of_a_failure(options):
    """W-115"""
    with Fixture(options, count=1) as up:
        made, watcher, own = up.post("znode/create", path="/a", data="1"), up.client(), up.session()
        up.post("znode/create", path="/a/child")
        watcher.exists("/never", watch=True)
        for failing, failure in ((op("check", "/a", version=7), "BadVersion"), (op("create", "/a"), "NodeExists"),
                                 (op("set", "/b", data=""), "NoNode"), (op("delete", "/a"), "NotEmpty"),
                                 (op("check", "/a", czxid=1), "Recreated"), (op("holds", "/a"), "NotHolder")):
            answer = txn(up, op("create", "/never"), failing, session=own,
                         otherwise=[op("stat", "/never"), op("put", "/failures", data=failure)])
            same((answer["succeeded"], answer["failed_operation"], answer["failure"]), (False, 1, failure), "the keys")
            same((answer["results"][0]["exists"], answer["results"][1]["path"]), (False, "/failures"), "the results")
        done = txn(up, op("check", "/a", czxid=made["zxid"]), otherwise=[op("create", "/never")])
        same((done["succeeded"], len(done["results"])), (True, 1), "a success")
        failed = txn(up, op("check", "/b"), otherwise=[op("create", "/never"), op("create", "/a")], error="NodeExists")
        same((failed["in_else"], failed["failed_operation"]), (True, 1), "a failure of else")
        same((watcher.exists("/never").error, list(watcher.events)), (NO_NODE, []), "what a watcher has seen")
        changes = read(up, f"changes?path=/&recursive=true&zxid={made['zxid']}")["changes"]
        same([each["path"] for each in changes], ["/a", "/a/child"] + ["/failures"] * 6, "the history")


def a_counter_loses_no_increment(options):
    """Each contender learns the present value from the transaction that it has lost."""
    with Fixture(options) as up, concurrent.futures.ThreadPoolExecutor(3) as pool:
        up.post("znode/create", path="/n", data="0")

        def increment(at):
            seen, version, made = 0, 0, 0
            while made < 20:
                answer = txn(up, op("set", "/n", data=str(seen + 1), version=version), op("get", "/n"),
                             otherwise=[op("get", "/n")], at=at)
                seen, version = int(answer["results"][-1]["data"]), answer["results"][-1]["stat"]["version"]
                made += answer["succeeded"]
        list(pool.map(increment, (1, 2, 3)))
        same(txn(up, op("get", "/n"))["results"][0]["data"], "60", "the counter")


def ttl_znodes(options):
    writes = (("znode/create", {"path": "/a", "ttl_ms": 1}),
              ("txn", {"operations": [op("create", "/b", mode="sequential", ttl_ms=1)]}),
              ("znode/set", {"path": "/kept/c", "data": "", "create": True, "ttl_ms": 1}))
    with Fixture(options, "extendedTypesEnabled=true", "znode.container.checkIntervalMs=100", count=1) as up:
        lasting = {"path": "/kept/d", "data": "", "create": True}
        same([up.post("znode/set", **lasting, **more)["created"] for more in ({}, *[{"ttl_ms": 10**9}] * 2, {})],
             [True, True, False, True], "created")
        for route, body in writes:
            up.post(route, **body)
        client = up.client()
        waiting.until(lambda: (client.get("/").body[1].children, client.get("/kept").body[1].children) == (2, 1),
                      30, "the znodes expire", 0.1)
        up.post("znode/create", path="/e", mode="container", ttl_ms=1, error="BadArguments")
    with Fixture(options, count=1) as up:
        for route, body in writes:
            check("extendedTypesEnabled" in up.post(route, error="Refused", **body)["message"], route)


def the_manual(options):
    section = manual.section((servers.ROOT / "docs/http-api.md").read_text(), "Locks, elections and transactions")
    script = "".join(manual.blocks(section, "sh"))
    rival = script.partition("SESSION=")[0] + """
        RIVAL=$(echo '{"timeout_ms": 30000}' | post session/open | field session)
        echo '{"session": "'$RIVAL'", "path": "/locks/report"}' | post lock/acquire
    """
    impatient = script.replace('"identifier"', '"wait_ms": 1, "identifier"')
    with workplace(options) as (_, variables):
        words = ["quorate", "up", "--servers=1", *SMALL, "--", "sh", "-c", rival + impatient + "quorate ls /"]
        said = subprocess.run(words, env=variables, text=True, capture_output=True).stdout
    check("NotHolder" in said and "report" not in said.split()[-3:], f"a waiter has written: {said}")


def the_claim_of_the_manual(options):
    claim, = (json.loads(each) for each in manual.blocks((servers.ROOT / "docs/http-api.md").read_text(), "json")
              if "/claims/7" in each)
    with Fixture(options, count=1) as up:
        up.post("txn", error="NoNode", **claim)
        up.client().create("/claims")
        same(up.post("txn", **claim)["succeeded"], True, "the first claim")
        second = up.post("txn", **claim)
        same((second["succeeded"], second["results"][-1]["data"]), (False, "host-a"), "the second claim")


if __name__ == "__main__":
    given = servers.arguments(__doc__).parse_args()
    report = cases.Report(given.only)
    for case in (a_put_creates_or_replaces, a_put_takes_over_an_ephemeral, a_put_gives_what_it_asks_for,
                 a_get_needs_a_grant_to_read, a_small_request_takes_little_memory, reads_see_the_earlier_operations,
                 else_runs_in_place_of_a_failure, a_counter_loses_no_increment, ttl_znodes, the_manual,
                 the_claim_of_the_manual):
        report.run(case.__name__.replace("_", " "), case, given)
    report.finish()
