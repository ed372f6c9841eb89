"""Reads over HTTP are linearizable and whole by default, and no body delays the others (W-501, W-704)."""

import base64
import concurrent.futures
import contextlib
import json
import pathlib
import types

from harness import cases, protocol, servers, web
from harness.api import Api, alone, create, refused, root
from harness.cases import check, same
from harness.fixture import Fixture

POOL = concurrent.futures.ThreadPoolExecutor(16)
ABOUT_THE_SERVERS = {"login", "openapi.json", "cluster", "doctor", "leader/changes", "migration", "sessions/ended",
                     "traffic"}
BODY_BYTES = 4_000_000


def a_server_that_is_cut_off(options):
    with Fixture(options) as up:
        apis = {each: Api(types.SimpleNamespace(admin_port=up.port(each)), f"digest {up.ready['auth']}")
                for each in (1, 2, 3)}
        leader = int(apis[1].get("cluster")["leader"])
        apart = 1 + leader % 3
        session = up.post("session/open", timeout_ms=40000)["id"]
        made = up.post("znode/create", path="/primary", data="old")["zxid"]
        at = {"path": "/primary"}
        reads = {"znode": at, "children": at, "search": {**at, "text": "x"}, "acl": at, "access": {},
                 "access/check": {**at, "identity": "anyone"}, "locks": {}, "subtree/export": at, "changes": at,
                 "history": at, "undo/plan": {**at, "to": made}, "sessions": {}, "session": {"id": session}}
        described = {path.removeprefix("/api/v1/") for path, methods in apis[1].get("openapi.json")["paths"].items()
                     if "get" in methods}
        same(described - ABOUT_THE_SERVERS, set(reads), "the routes that read the tree")

        def statuses(**more):
            answers = POOL.map(lambda name: apis[apart].get(name, **reads[name], **more), reads)
            return {name: answer["status"] for name, answer in zip(reads, answers)}

        same(statuses(), dict.fromkeys(reads, 200), "with a quorum")
        tag = apis[apart].get("znode", **at).get("tag")
        waiter = POOL.submit(apis[apart].get, "znode", **at, tag=tag, wait_ms=30_000)
        up.run("up", "cut", apart)
        up.post("znode/set", at=leader, path="/primary", data="new", version=-1)
        same(statuses(), dict.fromkeys(reads, 503), "after a write at another server")
        refused(waiter.result(), 503, "Unavailable")
        same(statuses(read_level="session"), dict.fromkeys(reads, 200), "at level session")
        same(apis[apart].get("znode", **at, read_level="session")["data"], "old", "the value at level session")
        for words in (["locks"], ["sessions"], ["why", "session", session]):
            up.run(*words, "--admin", f"127.0.0.1:{up.port(apart)}")
        up.run("up", "heal")
        same(apis[apart].get("znode", **at, tag=tag, wait_ms=30_000)["data"], "new", "the value after the cut")


def a_large_value_is_whole(options):
    value = "".join(f"{number:07} " for number in range(400_000))
    with alone(options, {"jute.maxbuffer": str(8 << 20)}) as server:
        with contextlib.closing(protocol.opened(server.port, 40000)) as client:
            create(client, "/app")
            create(client, "/app/large", value.encode())
        api = root(server)
        found = api.get("znode", path="/app/large")
        check(found["data"] == value and not found["data_truncated"], f"GET znode has {len(found['data'])} bytes")
        same(api.post("znode/set", path="/app/large", data=found["data"], version=0)["stat"]["data_length"],
             len(value), "the length after writing it back")
        check(api.get("children", path="/app", data="true")["children"][0]["data"] == value, "GET children")
        change = api.get("changes", path="/app/large", data="true", zxid=found["stat"]["czxid"])["changes"][0]
        check(change["after"]["data"] == value, "GET changes")
        check(value in json.dumps(api.get("subtree/export", path="/app")), "GET subtree/export")


def processor_seconds(server):
    """By the names of the threads. Unlike the time of an answer, it does not depend on the machine's load."""
    used = {}
    for thread in pathlib.Path(f"/proc/{server.process.pid}/task").iterdir():
        name = (thread / "comm").read_text().strip()
        used[name] = used.get(name, 0) + int((thread / "schedstat").read_text().split()[0]) / 1e9
    return used


def bodies_of_any_shape(options):
    """Each shape is compared with a body that is broken at its first byte, which costs only its transfer."""
    item = json.dumps({f"{key:020}": 1 for key in range(30)})
    shapes = {"line ends": "{" + "\n" * BODY_BYTES + "x", "nesting": "[" * BODY_BYTES,
              "nested line ends": "[\n" * (BODY_BYTES // 2), "a number": '{"a": ' + "1" * BODY_BYTES + "}",
              "a string": '{"a": "' + "\\u00e4" * (BODY_BYTES // 6),
              "keys": '{"operations": [' + ",".join([item] * 4500) + "]}"}
    made_up = {"Authorization": "Basic " + base64.b64encode(b"nobody:x").decode()}
    with alone(options, {}) as server:
        def cost(body):
            before = processor_seconds(server)
            for route, login, status in (("txn", {}, 401), ("txn", made_up, 401), ("login", {}, 400)):
                headers = {"Content-Type": "application/json", **login}
                same(web.get(server.admin_port, f"/api/v1/{route}", headers, "POST", body).status, status, route)
            used = {name: seconds - before.get(name, 0) for name, seconds in processor_seconds(server).items()}
            return used.pop("api-bodies", 0), sum(used.values())

        transfer = max(cost("x" * BODY_BYTES)[1] for _ in range(2))
        costs = {shape: cost(body) for shape, body in shapes.items()}
        for shape, (_, shared) in costs.items():
            check(shared < 4 * transfer + 0.1, f"{shape} took {shared:.2f} s, and the transfer {transfer:.2f} s")
        check(sum(costs["line ends"]) < sum(costs["nesting"]), f"line ends are costly: {costs}")
        told = root(server).send("POST", "txn", shapes["line ends"])["message"]
        check(f"line {BODY_BYTES + 1}, column 1" in told, told)
        spacious = json.dumps({"path": "/a", "data": 'two  spaces "  \\'}, indent=20_000)
        same(root(server).send("POST", "znode/create", spacious)["status"], 200, "a valid body with much white space")
        same(root(server).get("znode", path="/a")["data"], 'two  spaces "  \\', "its value")
        return ", ".join(f"{shape} {shared:.2f} s + {apart:.2f} s" for shape, (apart, shared) in costs.items())


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    for case in (a_server_that_is_cut_off, a_large_value_is_whole, bodies_of_any_shape):
        report.run(case.__name__.replace("_", " "), case, options)
    report.finish()


if __name__ == "__main__":
    main()
