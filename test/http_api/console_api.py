"""The web console's server side: its guards, logins, and the API for znodes and locks."""

import contextlib
import json
import pathlib
import re
import subprocess
import tempfile

from kazoo.client import KazooClient

from harness import cases, certificates, protocol, servers, waiting, web
from harness.api import ADMIN, ANYONE_READS, READ, Api, alone, await_audit, create, digest_entry, refused, root
from harness.cases import check, same
from harness.cluster import Cluster, running

EPHEMERAL_SEQUENTIAL = 3


def create_all(client, paths):
    operations = [(protocol.OPCODES["create"], protocol.create_body(path)) for path in paths]
    client.call(protocol.OPCODES["multi"], protocol.multi_body(operations))
    same(client.exists(paths[-1]).error, 0, "the last znode of the multi")


def pages(server):
    page = web.get(server.admin_port, "/")
    check(page.status == 200 and b"/assets/console.js" in page.body, f"the page: {page}")
    policy = page.headers["Content-Security-Policy"]
    check("default-src 'none'" in policy and "unsafe" not in policy, policy)
    notices = web.get(server.admin_port, "/assets/licenses.txt").body.decode()
    packaged = (servers.ROOT / "packaging/debian/copyright").read_text()
    for notice in notices.split("-" * 80):
        name = notice.split()[0]
        check(f"node_modules/{name.split('/')[0]}/*" in packaged, f"the package lacks the license of {name}")


def described_parameters(api):
    """The parameters of each route of the OpenAPI description, by method and route."""
    routes = {}
    for path, item in api.get("openapi.json")["paths"].items():
        for method, operation in item.items():
            routes[method.upper(), path.removeprefix("/api/v1/")] = (
                [each["name"] for each in operation["parameters"]] if method == "get"
                else list(operation["requestBody"]["content"]["application/json"]["schema"]["properties"]))
    return routes


def parameters(server, client):
    api = root(server)
    routes = described_parameters(api)
    for (method, route), names in routes.items():
        answers = [api.get(route, surplus=1)] if method == "GET" else [
            api.post(route, surplus=None), api.send("POST", f"{route}?surplus=1", "{}")]
        for answer in answers:
            refused(answer, 400, "BadArguments")
            taken = re.findall(r"\w+", answer["message"].split(" takes ")[1])
            check("'surplus'" in answer["message"] and set(names) <= set(taken), f"{route}: {answer}")

    create(client, "/spared", b"old")
    move = {"path": "/spared", "to": "/moved-away"}
    for name, answer in [
            ("dry_run", api.post("znode/delete", path="/spared", version=-1, dry_run=True)),
            ("dry_run", api.send("POST", "subtree/move?dry_run=true", json.dumps(move))),
            ("dry_run", api.post("subtree/move", **move, dry_run=None)),
            ("dry_run", api.post("subtree/move", **move, dry_run="yes")),
            ("options", api.post("subtree/move", **move, options={"dry_run": True})),
            ("to", api.post("subtree/move", path="/spared", to="relative")),
            ("czxid", api.post("subtree/import", path="/spared", dump="{}", czxid=1)),
            ("acl", api.post("znode/acl", path="/spared", version=-1, acl=[{"scheme": "world"}])),
            ("data", api.post("znode/set", path="/spared", version=-1, data=["x"])),
            ("path", api.send("POST", "znode/delete", '{"path": "/spared", "version": -1, "path": "/x"}')),
            ("path", api.send("GET", "znode?path=/spared&path=/")),
            ("user", api.post("login", scheme="x509", user="ann")),
            ("from", api.get("changes", path="/", **{"from": 1})),
            ("recursive", api.get("changes", path="/", recursive="yes")),
            ("time_ms", api.get("changes", path="/", zxid=1, time_ms=1)),
            ("ordinal", api.get("changes", path="/", ordinal=1)),
            ("wait_ms", api.get("changes", path="/", backwards="true", wait_ms=1))]:
        refused(answer, 400, "BadArguments")
        check(f"'{name}'" in answer["message"], f"{name} is not named: {answer}")
    refused(api.send("GET", "children?path=/", '{"limit": 1}'), 400, "BadArguments")
    refused(api.get("undo/plan", path="/spared", to=1, session=0), 400, "BadArguments")
    same(api.post("subtree/move", **move, dry_run="true")["status"], 200, "a flag in quotes")
    same(api.get("znode", path="/spared", _=1700000000)["data"], "old", "the value, read with a cache buster")
    same(api.get("changes", path="/", ordinal=0, wait_ms=0, backwards="true")["status"], 200, "neutral values")
    change = {"path": "/spared", "version": "0", "data": None, "data_hex": "00", "_": 1}
    same(api.send("POST", "znode/set?_=1", json.dumps(change))["status"], 200, "a change with a cache buster")


def guards(server, client):
    same(web.get(server.admin_port, "/", {"Host": "other.example"}).status, 403, "the page under a foreign name")
    for host, status in [("other.example", 403), ("localhost:1", 200), ("zk.example:443", 401)]:
        browser = Api(server, Host=host, **{"User-Agent": "Mozilla/5.0"})
        same(browser.get("znode", path="/")["status"], status, f"Host: {host}")
    for method, target, allowed in (("GET", "/api/v1/znode/set", "POST"), ("DELETE", "/api/v1/znode", "GET, HEAD"),
                                    ("PUT", "/api/v1/login", "GET, HEAD, POST"), ("POST", "/", "GET, HEAD"),
                                    ("OPTIONS", "/commands/ruok", "GET, HEAD, POST"),
                                    ("PUT", "/commands", "GET, HEAD, POST"),
                                    ("HEAD", "/commands/stat_reset", "GET, POST"),
                                    ("GET", "/commands/set_degradation", "POST")):
        answer = web.get(server.admin_port, target, web.SUPER, method)
        same((answer.status, answer.headers["Allow"]), (405, allowed), f"{method} {target}")
    for body, words in (('{"path": "/a",\n}', "line 2, column 1"), ('{"path": "/ü"}'.encode("latin-1"), "not UTF-8"),
                        ("{}".encode("utf-16"), "not UTF-8")):
        check(words in root(server).send("POST", "znode/set", body)["message"], f"the fault of {body} is not named")
    check("not UTF-8" in root(server).get("znode", path=b"/\xfc")["message"], "a path in Latin-1")
    create(client, "/guarded", b"old")
    change = {"path": "/guarded", "data": "new", "version": -1}
    refused(Api(server).post("znode/set", **change), 401, "LoginRequired")
    for headers in ({"Origin": "http://other.example"}, {"Content-Type": "text/plain"}):
        refused(Api(server, web.SUPER["Authorization"], **headers).post("znode/set", **change), 403, "CrossSite")
    refused(root(server).get("znode/set", **change), 405, "MethodNotAllowed")
    refused(root(server).get("nothing"), 404, "NotFound")
    for body in ("", "[]", "{", '"x"', "[" * 100000, '{"path": {}}', b'{"path": "\xff"}'):
        refused(root(server).send("POST", "znode/set", body), 400, "BadArguments")
    for wrong in ({"path": "/a/"}, {"version": 1.5}, {"version": 2**31}, {"version": None}, {"data": None},
                  {"data_hex": "00"}, {"data": None, "data_hex": "0"}, {"data": None, "data_hex": "zz"}):
        refused(root(server).post("znode/set", **{**change, **wrong}), 400, "BadArguments")
    refused(root(server).post("znode/set", **{**change, "data": "x" * 2**20}), 413, "TooLarge")
    same(Api(server).get("znode", path="/guarded")["data"], "old", "the value after the refusals")


def logins_and_acls(server, client):
    ann = digest_entry("ann:secret")
    create(client, "/acl")
    create(client, "/acl/private", b"needle", acl=[ann, (4, "world", "anyone")])
    create(client, "/acl/private/needle")
    create(client, "/acl/shown", b"needle", acl=[ann, ANYONE_READS])
    create(client, "/acl/administered", b"x", acl=[digest_entry("bob:secret", ADMIN)])
    anyone = Api(server)
    for route, more in (("znode", {}), ("children", {}), ("search", {"text": "n"})):
        refused(anyone.get(route, path="/acl/private", **more), 403, "NoAuth")
    check({"name": "private", "readable": False} in anyone.get("children", path="/acl")["children"], "a private child")
    same(anyone.get("search", path="/acl", text="needle", data="true")["matches"],
         [{"path": "/acl/shown", "in": "data"}], "an anonymous search")
    same(anyone.get("znode", path="/acl/shown")["acl"][0]["id"], "ann", "a digest id")
    bob = Api(server, "digest bob:secret")
    administered = bob.get("znode", path="/acl/administered")
    same((administered["data"], administered["granted"]), (None, ["admin"]), "with only the admin permission")
    refused(bob.post("znode/set", path="/acl/shown", data="x", version=-1), 403, "NoAuth")
    await_audit(server, "user=bob\tip=127.0.0.1\toperation=console:setData\tznode=/acl/shown\tresult=failure")
    for user, password in (("ann", "wrong"), ("nobody", "secret")):
        refused(anyone.post("login", user=user, password=password), 401, "AuthFailed")
    logged_in = Api(server, "Bearer " + anyone.post("login", user="ann", password="secret")["token"])
    same(len(logged_in.get("search", path="/acl", text="needle", data="true")["matches"]), 3, "matches for ann")
    same(logged_in.post("znode/set", path="/acl/private", data="x", version=0)["stat"]["version"], 1, "the version")
    await_audit(server, "user=ann,127.0.0.1\tip=127.0.0.1\toperation=setData\tznode=/acl/private\tresult=success")
    for acl, status in (("parent", 403), ("creator", 403), ("open", 200)):
        logged_in.post("znode/create", path=f"/acl/private/{acl}", acl=acl)
        found = [api.get("znode", path=f"/acl/private/{acl}")["status"] for api in (logged_in, anyone)]
        same(found, [200, status], f"a znode with the ACL {acl}")
    same(logged_in.post("logout")["user"], None, "the user after logout")
    refused(logged_in.get("znode", path="/"), 401, "LoginExpired")
    check(ann[2] not in server.log_path.read_text(), "a hash is in the log")


def values_and_versions(server, client):
    api = root(server)
    create(client, "/values")
    same(api.post("znode/create", path="/values/a+b &é", data_hex="00ff")["path"], "/values/a+b &é", "the path")
    znode = api.get("znode", path="/values/a+b &é")
    same((znode["data"], znode["data_hex"], znode["kind"]), (None, "00ff", "persistent"), "a binary value")
    refused(api.post("znode/create", path="/values/a+b &é"), 409, "NodeExists")
    refused(api.post("znode/create", path="/values/no/parent"), 404, "NoNode")
    same(api.post("znode/create", path="/values/s", mode="sequential")["path"], "/values/s0000000001", "sequential")
    api.post("znode/create", path="/values/box", mode="container")
    same(api.get("znode", path="/values/box")["kind"], "container", "the kind")
    refused(api.post("znode/set", path="/values", data="x", version=7), 409, "BadVersion")
    large = "é\n" * 300000
    same(api.post("znode/set", path="/values", data=large, version=0)["stat"]["data_length"], 900000, "the length")
    check(api.get("znode", path="/values")["data"] == large, "a large value has changed")
    create(client, "/values/mine", flags=1)
    check(client.session.id > 2**53, "the session id would fit a double")
    same(api.get("znode", path="/values/mine")["stat"]["ephemeral_owner"], hex(client.session.id), "the owner")


def the_log_names_the_path(server, _client):
    path = root(server).post("znode/create", path="/logged-", mode="sequential")["path"]
    root(server).post("znode/set", path=path, data="x", version=0)
    root(server).post("znode/delete", path=path, version=1)
    for operation in ("create", "setData", "delete"):
        line = f"console request {operation} by super from 127.0.0.1: {path}"
        waiting.until(lambda: line in server.log_tail(200), 60, f"the log has {line!r}")


def pages_and_deletes(server, client):
    api = root(server)
    names = [f"n{number * 7919 % 2500}" for number in range(2500)]
    create_all(client, ["/many", *(f"/many/{name}" for name in names), "/many/n7/a", "/many/n7/a/Deep"])
    listed, after = [], ""
    while after is not None:
        page = api.get("children", path="/many", after=after, limit=1000)
        same((page["total"], page["complete"]), (2500, True), "a page")
        listed, after = listed + [child["name"] for child in page["children"]], page["next"]
    check(listed == sorted(names), "the pages are not the sorted names")
    found = api.get("search", path="/many", text="dEEp")
    same((found["matches"], found["visited"]), ([{"path": "/many/n7/a/Deep", "in": "name"}], 2502), "a search")
    found = api.get("search", path="/many", text="n")
    same((len(found["matches"]), found["complete"]), (100, False), "a search at its limit")
    refused(api.post("znode/delete", path="/many", version=0), 409, "NotEmpty")
    refused(api.post("znode/delete", path="/many", version=0, descendants=2501), 409, "NotEmpty")
    refused(api.post("znode/delete", path="/many", version=1, descendants=2502), 409, "BadVersion")
    refused(api.post("znode/delete", path="/zookeeper", version=-1, descendants=9), 400, "BadArguments")
    same(api.get("znode", path="/many")["descendants"], 2502, "descendants after the refusals")
    left, step = 2502, {"done": False}
    while not step["done"]:
        step = api.post("znode/delete", path="/many", version=0, descendants=left)
        left -= step["deleted"]
    same((left, client.exists("/many").error), (-1, -101), "after the delete")
    create(client, "/kept", acl=[digest_entry("eve:secret", READ), (4, "world", "anyone")])
    create_all(client, ["/kept/a", "/kept/a/b"])
    refused(Api(server, "digest eve:secret").post("znode/delete", path="/kept/a", version=0, descendants=1),
            403, "NoAuth")
    same(client.exists("/kept/a/b").error, 0, "the child of a znode that may not be deleted")


def lines(api, **parameters):
    """Each lock's kind and its contenders' identifiers, with a star for those who hold it."""
    return {lock["path"]: (lock["kind"], [each["identifier"] + "*" * each["holds"] for each in lock["contenders"]])
            for lock in api.get("locks", **parameters)["locks"]}


def real_locks(server, client):
    kazoo = KazooClient(f"127.0.0.1:{server.port}", timeout=40)
    kazoo.start(60)
    holder = kazoo.Lock("/real", "kazoo holder")
    check(holder.acquire(timeout=60), "kazoo did not get the lock")
    ours = subprocess.Popen([server.binary, "lock", "--server", f"127.0.0.1:{server.port}", "/real", "--", "cat"],
                            stdin=subprocess.PIPE, stderr=subprocess.DEVNULL)

    def line():
        return [(each["library"], each["holds"]) for lock in Api(server).get("locks", path="/real")["locks"]
                for each in lock["contenders"]]

    try:
        waiting.until(lambda: line() == [("kazoo", True), ("quorate", False)], 60, "ours waits", every=0.05)
        first = Api(server).get("locks", path="/real", limit=1)["locks"][0]
        same((first["total"], [(each["identifier"], each["session"]) for each in first["contenders"]]),
             (2, [("kazoo holder", hex(kazoo.client_id[0]))]), "the line cut after one")
        holder.release()
        waiting.until(lambda: line() == [("quorate", True)], 60, "ours holds", every=0.05)
    finally:
        ours.kill()
        ours.communicate()
        kazoo.stop()
        kazoo.close()


def lock_layouts(server, client):
    """Curator's names, as docs/internals/spec/recipes.md records them."""
    create_all(client, ["/l", "/l/mutex", "/l/latch", "/l/rw", "/l/own", "/l/sem", "/l/sem/locks", "/l/sem/leases"])
    create(client, "/l/hidden", acl=[(4, "world", "anyone")])
    create(client, "/l/hidden/lock")
    for path, identifier in [
        ("mutex/_c_z-lock-", "a"), ("mutex/_c_y-lock-", "b"), ("latch/_c_z-latch-", "a"), ("latch/_c_y-latch-", "b"),
        ("rw/_c_z-__READ__", "a"), ("rw/y__rlock__", "b"), ("rw/_c_x-__WRIT__", "c"), ("rw/_c_w-__READ__", "d"),
        ("sem/leases/_c_z-lease-", "a"), ("sem/leases/_c_y-lease-", "b"), ("sem/locks/_c_x-lock-", "c"),
        ("sem/leases/_c_w-lease-", "c"), ("sem/locks/_c_v-lock-", "d"), ("own/n_", "a"), ("hidden/lock/lock-", "a"),
    ]:
        create(client, f"/l/{path}", identifier.encode(), EPHEMERAL_SEQUENTIAL)
    wanted = {"/l/mutex": ("lock", ["a*", "b"]), "/l/latch": ("election", ["a*", "b"]),
              "/l/rw": ("read_write_lock", ["a*", "b*", "c", "d"]), "/l/sem": ("semaphore", ["a*", "b*", "c", "d"])}
    same(lines(Api(server), path="/l"), wanted, "the locks for anyone")
    same(lines(root(server), path="/l"), {**wanted, "/l/hidden/lock": ("lock", ["a*"])}, "those for the super user")
    same(lines(Api(server), path="/l/own", exact="true"), {"/l/own": ("lock", ["a*"])}, "an unknown layout")
    same(lines(Api(server), path="/l/sem", exact="true"), {"/l/sem": wanted["/l/sem"]}, "one semaphore")


def enforced_sasl(options, home):
    (home / "jaas").write_text('Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="pw"; };')
    with alone(options, {"java.security.auth.login.config": home / "jaas",
                         "sessionRequireClientSASLAuth": "true", "letAnySaslUserDoX": "staff"}) as server:
        same(Api(server).get("login")["may_read"], False, "may_read")
        refused(Api(server).get("znode", path="/"), 401, "LoginRequired")
        refused(root(server).get("znode", path="/"), 403, "LoginRequired")
        bob = Api(server, "Bearer " + Api(server).post("login", scheme="sasl", user="bob", password="pw")["token"])
        same(bob.post("znode/create", path="/bob", acl="creator")["status"], 200, "a create")
        same([(each["scheme"], each["id"]) for each in bob.get("znode", path="/bob")["acl"]], [("sasl", "bob")], "ACL")
        staff = "sasl:staff:cdrwa"
        same(bob.post("znode/acl", path="/bob", acl=staff, version=0)["status"], 200, "an ACL for every SASL user")
        same(bob.get("znode", path="/bob")["acl"][0]["id"], "staff", "a read under that ACL")
        same(bob.post("znode/create", path="/bob/child")["status"], 200, "a write under it")
        refused(Api(server, "sasl bob:wrong").get("login"), 401, "AuthFailed")


def certificates_only(options, home):
    authority = certificates.Authority(home)
    own = authority.issue("server")
    server = web.with_admin(servers.tested(options, {
        **certificates.settings("ssl.", own, authority), **certificates.settings("ssl.quorum.", own, authority),
        "admin.portUnification": "true", "admin.needClientAuth": "true"}))
    server.settings["secureClientPort"] = server.settings.pop("clientPort")
    server.settings["secureClientPortAddress"] = server.settings.pop("clientPortAddress")
    try:
        web.await_status(server.launch().admin_port, "/readyz", 200)
        refused(Api(server).get("znode", path="/"), 401, "LoginRequired")
        refused(Api(server, "x509").get("znode", path="/"), 401, "AuthFailed")
        url = f"https://127.0.0.1:{server.admin_port}/api/v1/znode/create"
        subprocess.run(["curl", "-sSf", "--noproxy", "*", "-o", "/dev/null", "--cacert", authority.pem, "--cert",
                        authority.issue("user").pem, "-H", "Authorization: x509", "--json",
                        '{"path": "/u", "acl": "creator"}', url], check=True, timeout=120)
        same(root(server).get("znode", path="/u")["acl"][0]["id"], "CN=user", "the creator")
    finally:
        server.destroy()


def turned_off(options):
    with alone(options, {"admin.enableConsole": "false"}) as server:
        same([web.status(server.admin_port, path) for path in ("/", "/api/v1/login", "/metrics")], [404, 404, 200],
             "statuses")


def create_despite_elections(member, path):
    """The status of a create. After 424 it may have taken effect, so a repeat may find its znode."""
    status = root(member).post("znode/create", path=path, data="x")["status"]
    if status not in (424, 503):
        return status
    waiting.until(lambda: root(member).post("znode/create", path=path, data="x")["status"] in (200, 409), 60,
                  "the create succeeds", every=0.2)
    return 200


def members(options):
    cluster = Cluster(options, 2, {"forceSync": "no"})
    try:
        for member in cluster:
            web.with_admin(member)
        cluster.start()
        for number, member in enumerate(cluster):
            same(create_despite_elections(member, f"/{number}"), 200, "a create")
            same(Api(member).get("znode", path=f"/{number}")["data"], "x", "the own write")
        survivor = cluster.members[2]
        waiting.until(lambda: Api(survivor).get("changes", path="/").get("stale") is False, 60, "the feed is current",
                      every=0.1)
        cluster.members[1].kill()
        waiting.until(lambda: Api(survivor).get("znode", path="/1", read_level="session")["stale"], 60,
                      "reads are marked stale", every=0.1)
        same(Api(survivor).get("changes", path="/", wait_ms=100, read_level="session")["stale"], True,
             "the feed is marked stale")
        refused(root(survivor).post("znode/set", path="/1", data="y", version=0), 503, "Unavailable")
        for route in ("znode", "children", "locks"):
            refused(Api(survivor).get(route, path="/1"), 503, "Unavailable")
    finally:
        cluster.destroy()


def read_levels(options):
    cluster = Cluster(options, 3, {"forceSync": "no", "electionTimeout": "5000"})
    for member in cluster:
        web.with_admin(member)
    with running(cluster):
        leader = cluster.leader(60)
        follower, client = cluster.followers(leader)[0], protocol.opened(leader.port, 40000)
        api = Api(follower)
        for level in ("linearizable", "lease"):
            follower.pause()
            for number in range(20):
                create(client, f"/{level}{number}", b"x" * 500_000)
            follower.resume()
            same(api.get("znode", path=f"/{level}19", read_level=level)["status"], 200, f"a read at level {level}")
        refused(api.get("znode", path="/", read_level="fresh"), 400, "BadArguments")


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    with alone(options, {"audit.enable": "true", "admin.consoleHosts": "zk.example", "clientLoops": "2"}) as server:
        if b"QUORATE_CONSOLE=OFF" in web.get(server.admin_port, "/").body:
            report.skip("the page and its licenses", "this binary was built without the pages")
        else:
            report.run("the page and its licenses", pages, server)
        for case in (guards, parameters, logins_and_acls, values_and_versions, the_log_names_the_path,
                     pages_and_deletes, real_locks, lock_layouts):
            with contextlib.closing(protocol.opened(server.port, 40000)) as client:
                report.run(case.__name__.replace("_", " "), case, server, client, before_failure=server.log_tail)
    report.run("read levels", read_levels, options)
    with tempfile.TemporaryDirectory(prefix="quorate-test-") as home:
        report.run("enforced SASL", enforced_sasl, options, pathlib.Path(home))
        report.run("a client port that needs certificates", certificates_only, options, pathlib.Path(home))
    report.run("admin.enableConsole=false", turned_off, options)
    report.run("leader, follower and no quorum", members, options)
    report.finish()


if __name__ == "__main__":
    main()
