"""The console's API for ACLs and whole subtrees, for a znode that was created again, and for the header's label."""

import concurrent.futures
import json
import subprocess

from harness import cases, protocol, servers, waiting
from harness.api import ANYONE_READS, Api, alone, create, digest_entry, refused, root
from harness.cases import check, same

ANN = "digest:" + digest_entry("ann:secret")[2]


def command(options, server, *words):
    done = subprocess.run([options.quorate, *words, "--server", f"127.0.0.1:{server.port}", "--auth", "super:secret"],
                          capture_output=True, timeout=100)
    same(done.returncode, 0, f"{words}: {done.stderr}")
    return done.stdout


def exported(api, path, **more):
    answer = api.get("subtree/export", path=path, **more)
    same(answer.pop("status"), 200, f"the export {answer}")
    check(answer.pop("zxid") and not answer.pop("stale"), "the point of the export")
    return answer


def dump_of(*records):
    return json.dumps({"format": "quorate-dump", "version": 1, "znodes": records})


def a_znode_that_was_created_again(_options, server, client):
    create(client, "/again", b"first")
    czxid = root(server).get("znode", path="/again")["stat"]["czxid"]
    client.delete("/again")
    create(client, "/again", b"second")
    for route, more in (("znode/set", {"version": 0, "data": "x"}), ("znode/delete", {"version": 0}),
                        ("znode/acl", {"version": 0, "acl": "world:anyone:r"}), ("subtree/move", {"to": "/to"})):
        refused(root(server).post(route, path="/again", czxid=czxid, **more), 409, "Recreated")
    found = root(server).get("znode", path="/again")
    same((found["data"], found["stat"]["aversion"]), ("second", 0), "the successor")
    same(root(server).post("znode/set", path="/again", version=0, czxid=found["stat"]["czxid"], data="x")["status"],
         200, "set")


def acls(_options, server, client):
    create(client, "/a", acl=[digest_entry("ann:secret"), ANYONE_READS])
    client.auth("digest", "ann:secret")
    for number in range(150):
        create(client, f"/a/n{number}")
    create(client, "/a/theirs", acl=[digest_entry("bob:pw"), ANYONE_READS])
    ann, bob = Api(server, "digest ann:secret"), Api(server, "digest bob:pw")
    same("digest:" + ann.post("acl/digest", user="ann", password="secret")["id"], ANN, "the hash")
    same("digest:" + ann.get("acl", path="/a")["acl"][0]["id"], ANN, "the whole ACL")
    refused(bob.get("acl", path="/a"), 403, "NoAuth")
    for acl, granted in ((f"{ANN}:ra\nworld:anyone:w", ["read", "write", "admin"]), ("ip:127.0.0.0/8:c", ["create"]),
                         ("ip:10.0.0.0/8:cdrwa", []), ("auth::a", ["admin"])):
        same(ann.post("acl/preview", acl=acl)["granted"], granted, acl)
    for acl in ("", "digest:ann:secret:r", "ip:nowhere:r", "world:ann:r", "world:anyone:x", "nonsense:x:r"):
        refused(ann.post("znode/acl", path="/a", acl=acl, version=-1), 400, "InvalidACL")
    wanted = {"path": "/a", "acl": f"{ANN}:ra", "recursive": True}
    refused(ann.post("znode/acl", **wanted, version=0), 403, "NoAuth")
    same(client.exists("/a/n99").body[0].aversion, 0, "nothing is changed if one znode may not be")
    client.delete("/a/theirs")
    refused(ann.post("znode/acl", **wanted, version=5), 409, "BadVersion")
    same(ann.post("znode/acl", **wanted, version=0)["changes"], 151, "the changes")
    same({client.set(f"/a/n{number}", b"").error for number in range(150)}, {-102}, "writes under the new ACL")


def exports_and_imports(options, server, client):
    api = root(server)
    create(client, "/x", bytes(range(256)))
    create(client, "/x/queue")
    client.delete(client.create("/x/queue/n-", flags=2).body[0])
    create(client, "/x/held", flags=1)
    create(client, "/x/own", b"secret", acl=[digest_entry("ann:secret", 1)])
    same(exported(api, "/x"), json.loads(command(options, server, "dump", "/x")), "the export and the dump")
    check("/zookeeper" not in json.dumps(exported(api, "/", no_acl="true")), "the servers' own znodes")
    refused(Api(server).get("subtree/export", path="/x"), 403, "NoAuth")
    refused(Api(server, "digest ann:secret").get("subtree/export", path="/x"), 403, "NoAuth")
    exported(Api(server, "digest ann:secret"), "/x", no_acl="true")
    refused(api.get("subtree/export", path="/none"), 404, "NoNode")
    api.post("znode/create", path="/x/box", mode="container")
    text = json.dumps(exported(api, "/x"))
    plan = api.post("subtree/import", path="/y", dump=text, dry_run=True)
    same((plan["creates"], plan["skipped_ephemerals"], client.exists("/y").error), (4, 1, -101), "a dry run")
    same(api.post("subtree/import", path="/y", dump=text)["requests"], 1, "one transaction")
    same(exported(api, "/y")["znodes"][1:],
         [each for each in json.loads(text)["znodes"][1:] if "ephemeral" not in each], "y")
    client.set("/y/queue", b"changed")
    refused(api.post("subtree/import", path="/y", dump=text), 409, "NodeExists")
    same(api.post("subtree/import", path="/y", dump=text, overwrite=True)["changed"],
         ["/y/queue"], "what was overwritten")
    same(client.get("/y/queue").body[0], b"", "the data")
    refused(api.post("subtree/import", path="/no/parent", dump=text), 404, "NoNode")
    for path, bad in (("/z", "{"), ("/z", "[" * 100_000), ("/z", dump_of({"path": "/a"})), ("/zookeeper/x", text),
                      ("/z", dump_of({"path": "/", "acl": ["digest:ann:secret:r"]})),
                      ("/", dump_of({"path": "/"}, {"path": "/zookeeper"}))):
        refused(api.post("subtree/import", path=path, dump=bad), 400, "BadArguments")
    refused(api.post("subtree/import", path="/z", dump=dump_of({"path": "/", "data": "x" * (1 << 20)})),
            413, "TooLarge")
    # An ACL that keeps its importer from adding children.
    closed = dump_of({"path": "/", "acl": ["world:anyone:r"]}, {"path": "/child"})
    plan = Api(server, "digest ann:secret").post("subtree/import", path="/y", dump=closed, dry_run=True)
    same((plan["acl_changes"], plan["locked_out"] > 0), (1, True), "the warning about ACLs")
    same(Api(server, "digest ann:secret").post("subtree/import", path="/closed", dump=closed)["status"], 200, "ann's")
    same([each["acl"] for each in exported(api, "/closed")["znodes"]], [["world:anyone:r"]] * 2, "the ACLs")
    # A refused ACL stops an import before it writes. None may show its importer the hashes of an inherited ACL.
    create(client, "/inbox", acl=[digest_entry("owner:pw"), (protocol.READ | protocol.CREATE, "world", "anyone")])
    large = {"data": "x" * 700_000}
    failing = dump_of({"path": "/", "counter": 9, **large}, {"path": "/bad", "acl": ["nonsense:x:r"], **large})
    ann = Api(server, "digest ann:secret")
    refused(ann.post("subtree/import", path="/inbox/mine", dump=failing), 400, "InvalidACL")
    same(client.exists("/inbox/mine").error, -101, "the root of a refused import")
    kept = ann.post("subtree/import", path="/inbox/mine", dump=dump_of({"path": "/", "counter": 9}))
    same((kept["requests"], kept["counters_restored"]), (1, False), "an import without a temporary entry")
    refused(ann.get("acl", path="/inbox/mine"), 403, "NoAuth")


def copies_and_moves(_options, server, client):
    api = root(server)
    create(client, "/from", b"top")
    create(client, "/from/sub", acl=[ANYONE_READS])
    create(client, "/from/held", flags=1)
    for to, status, error in (("/from/in", 400, "BadArguments"), ("/zookeeper/x", 400, "BadArguments"),
                              ("to", 400, "BadArguments"),
                              ("/no/parent", 404, "NoNode"), ("/", 409, "NodeExists")):
        refused(api.post("subtree/copy", path="/from", to=to), status, error)
    refused(Api(server).post("subtree/copy", path="/from", to="/copy"), 401, "LoginRequired")
    same(api.post("subtree/copy", path="/from", to="/copy", no_acl=True)["skipped_ephemerals"], 1, "the copy")
    same(exported(api, "/copy")["znodes"][1]["acl"], ["world:anyone:cdrwa"], "the inherited ACL")
    refused(api.post("subtree/move", path="/from", to="/moved"), 409, "Ephemeral")
    client.delete("/from/held")
    before = exported(api, "/from")
    same(api.post("subtree/move", path="/from", to="/moved")["requests"], 1, "a small move is one transaction")
    same((exported(api, "/moved"), client.exists("/from").error), (before, -101), "the move")
    waiting.until(lambda: "move by super from 127.0.0.1: /from to /moved" in server.log_tail(200), 60, "the log line")
    for number in range(17):
        create(client, f"/moved/n{number}", b"x" * 1_000_000)
    refused(api.post("subtree/move", path="/moved", to="/far"), 413, "TooLarge")
    for number in range(3, 17):
        client.delete(f"/moved/n{number}")
        if number == 8:
            refused(api.get("subtree/export", path="/moved"), 413, "TooLarge")
    before = exported(api, "/moved")
    check(api.post("subtree/move", path="/moved", to="/far")["requests"] > 1, "a large move")
    same((exported(api, "/far"), client.exists("/moved").error), (before, -101), "the large move")
    create(client, "/far/fixed", acl=[(protocol.READ | protocol.CREATE, "world", "anyone")])
    create(client, "/far/fixed/child")
    create(client, "/login", acl=[digest_entry("cy:pw")])
    refused(Api(server, "digest cy:pw").post("subtree/move", path="/far", to="/stuck"), 403, "NoAuth")
    same(client.exists("/stuck").error, -101, "nothing is copied if the source cannot be deleted")


def a_large_move_loses_no_change(_options, server, client):
    """The change comes when the copy begins, or the deleting. Its znode is among the last to be deleted."""
    api = root(server)
    dump = dump_of({"path": "/"}, *({"path": f"/n{number:05}"} for number in range(20_000)))
    changes = {"again": lambda path: client.delete(path).error or client.create(path, b"newer").error,
               "acl": lambda path: client.call(protocol.OPCODES["setACL"],
                                               protocol.set_acl_body(path, [ANYONE_READS])).error,
               "delete": lambda path: client.delete(path).error}
    for name, is_deleting, error in (("again", False, "Recreated"), ("again", True, "Recreated"),
                                     ("acl", False, "BadVersion"), ("delete", False, None)):
        for attempt in range(5):
            path = f"/{name}-{is_deleting}-{attempt}"
            same(api.post("subtree/import", path=path, dump=dump)["status"], 200, "the import")
            with concurrent.futures.ThreadPoolExecutor(1) as pool:
                move = pool.submit(api.post, "subtree/move", path=path, to=path + "-to")
                waiting.until(lambda: client.exists(path + "/n19999").error if is_deleting
                              else not client.exists(path + "-to").error, 60, "the move begins", every=0.001)
                is_in_time = changes[name](path + "/n00007") == 0 and client.exists(path + "/n01000").error == 0
                answer = move.result()
            if is_in_time:
                break
        check(is_in_time, "every move was over first")
        if error:
            refused(answer, 409, error)
            check("To finish" in answer["message"] and client.exists(path + "/n00007").error == 0, answer)
        else:
            same((answer["status"], answer["deleted_by_others"], client.exists(path).error), (200, 1, -101), "the move")
    create(client, "/keeps", acl=[(protocol.READ | protocol.CREATE, "world", "anyone")])
    same(api.post("subtree/import", path="/keeps/large", dump=dump)["status"], 200, "the import")
    api.post("znode/acl", path="/keeps/large", acl="world:anyone:cdrwa", version=-1)
    refused(Api(server, "digest cy:pw").post("subtree/move", path="/keeps/large", to="/freed"), 403, "NoAuth")
    same(client.exists("/freed").error, -101, "nothing is copied if the root cannot be deleted")


def reviewed_plans(_options, server, client):
    api = root(server)
    for path in ("/r", "/r/a", "/r/b"):
        create(client, path, b"old")
    wanted = {"path": "/r", "overwrite": True, "dump": dump_of(
        {"path": "/", "data": "old"}, {"path": "/a", "data": "new"}, {"path": "/b", "data": "old"}, {"path": "/c"})}
    for rival in (lambda: client.set("/r/a", b"theirs"), lambda: client.set("/r/b", b"theirs"),
                  lambda: (client.delete("/r/a"), create(client, "/r/a", b"theirs")), lambda: create(client, "/r/c")):
        plan = api.post("subtree/import", **wanted, dry_run=True)["plan"]
        rival()
        refused(api.post("subtree/import", **wanted, plan=plan), 409, "PlanChanged")
    same(client.get("/r/a").body[0], b"theirs", "the rival's value")
    plan = api.post("subtree/import", **wanted, dry_run=True)["plan"]
    client.set("/r", b"old")
    create(client, "/r/unrelated")
    same(api.post("subtree/import", **wanted, plan=plan)["changes"], 2, "an import beside harmless changes")

    # The checks need the read permission, which this file takes away before it sets the value.
    ann = Api(server, "digest ann:secret")
    create(client, "/r/login", acl=[digest_entry("ann:secret"), ANYONE_READS])
    blind = {"path": "/r/a", "overwrite": True, "dump": dump_of({"path": "/", "data": "blind", "acl": [ANN + ":w"]})}
    plan = ann.post("subtree/import", **blind, dry_run=True)["plan"]
    same(ann.post("subtree/import", **blind, plan=plan)["status"], 200, "an import that hides its znode")
    same([(each["data"], each["acl"]) for each in exported(api, "/r/a")["znodes"]], [("blind", [ANN + ":w"])], "/r/a")

    acl = {"path": "/r", "acl": "world:anyone:cdrwa", "version": -1, "recursive": True}
    plan = api.post("znode/acl", **acl, dry_run=True)["plan"]
    api.post("znode/acl", path="/r/b", acl="world:anyone:rw", version=0)
    refused(api.post("znode/acl", **acl, plan=plan), 409, "PlanChanged")
    plan = api.post("znode/acl", **acl, dry_run=True)["plan"]
    client.set("/r/b", b"harmless")
    same(api.post("znode/acl", **acl, plan=plan)["changes"], 6, "an ACL beside a changed value")

    for route, more in (("subtree/copy", {"to": "/r-copy"}), ("subtree/move", {"to": "/r-moved"}),
                        ("znode/delete", {"version": -1, "descendants": 9})):
        path = "/r-copy" if route == "znode/delete" else "/r"
        for rival in (path, path + "/b"):
            zxid = api.get("znode", path=path)["zxid"]
            client.set(rival, b"theirs")
            refused(api.post(route, path=path, unchanged_since=zxid, **more), 409, "PlanChanged")
        same(api.get("znode", path=path)["descendants"], 5, f"the znodes after a refused {route}")
        zxid = api.get("znode", path=path)["zxid"]
        client.set("/", route.encode())
        same(api.post(route, path=path, unchanged_since=zxid, **more)["status"], 200, route)


def a_rival_cannot_come_between_the_check_and_the_writes(_options, server, client):
    """The rival waits until a change has begun to write, and then changes the znode that it comes to last."""
    api = root(server)

    def dump(data, count):
        """The groups are small enough for a delete to list each of them at once."""
        groups = [f"/g{number:03}" for number in range(count // 100)]
        return dump_of({"path": "/"}, *({"path": group} for group in groups),
                       *({"path": f"{group}/n{number:02}", "data": data} for group in groups for number in range(99)))

    def set_acl(path):
        return client.call(protocol.OPCODES["setACL"], protocol.set_acl_body(path, [ANYONE_READS]))

    def has(path, field):
        return lambda: getattr(client.exists(path).body[0], field) > 0

    def race(route, path):
        """Returns the answer, the rival's znode, and its stat if the rival was there first."""
        count = 1900 if route == "znode/delete" else 12_000
        first, last = f"{path}/g000/n00", f"{path}/g{count // 100 - 1:03}/n98"
        api.post("subtree/import", path=path, dump=dump("old", count))
        if route == "subtree/import":
            wanted = {"dump": dump("new", count), "overwrite": True}
            has_begun, rival = has(first, "version"), lambda: client.set(last, b"theirs", 0)
        elif route == "znode/acl":
            wanted = {"acl": "world:anyone:rwa", "version": -1, "recursive": True}
            has_begun, rival = has(last, "aversion"), lambda: set_acl(first)
        else:
            wanted = {"version": -1, "descendants": count, "unchanged_since": api.get("znode", path=path)["zxid"]}
            has_begun, rival = lambda: client.exists(last).error, lambda: client.set(first, b"theirs")
        if route != "znode/delete":
            wanted["plan"] = api.post(route, path=path, dry_run=True, **wanted)["plan"]
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            change = pool.submit(api.post, route, path=path, **wanted)
            waiting.until(has_begun, 60, "the first write", every=0.001)
            reply = rival()
            is_in_time = reply.error == 0 and reply.body[0].aversion < 2
            return change.result(), (last if route == "subtree/import" else first), is_in_time and reply.body[0]

    for route in ("subtree/import", "znode/acl", "znode/delete"):
        for attempt in range(20):
            answer, path, stat = race(route, f"/race-{route.replace('/', '-')}-{attempt}")
            if stat:
                break
        check(stat, f"every {route} was over first")
        refused(answer, 409, "PlanChanged")
        same(client.exists(path).body[0], stat, f"the rival's znode after {route}")


def the_label_of_the_header(options):
    for name, color, shown, warning in (("eu", "#AABB00", ("eu", "#aabb00"), None),
                                        ("n" * 65, "grey", ("n" * 64, "#5d677a"), "is cut off after 64 bytes"),
                                        ("eu", "url(x)", ("eu", None), "admin.clusterColor is ignored")):
        with alone(options, {"admin.clusterName": name, "admin.clusterColor": color}) as server:
            login = Api(server).get("login")
            same((login["cluster_name"], login["cluster_color"]), shown, "the label")
            if warning:
                waiting.until(lambda: warning in server.log_tail(200), 60, warning)


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    with alone(options, {}) as server:
        for case in (a_znode_that_was_created_again, acls, exports_and_imports, copies_and_moves,
                     a_large_move_loses_no_change, reviewed_plans,
                     a_rival_cannot_come_between_the_check_and_the_writes):
            client = protocol.opened(server.port)
            report.run(case.__name__.replace("_", " "), case, options, server, client, before_failure=server.log_tail)
    report.run("the label of the header", the_label_of_the_header, options)
    report.finish()


if __name__ == "__main__":
    main()
