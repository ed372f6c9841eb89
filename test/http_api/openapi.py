"""The OpenAPI description of the HTTP API: it is valid, and real requests and answers of every route agree with it."""

import contextlib
import copy
import json
import pathlib
import socket
import subprocess
import tempfile
import urllib.parse

import jsonschema

from harness import cases, protocol, servers, waiting, web
from harness.api import create, digest_entry
from harness.cases import check, same
from harness.cluster import Cluster

OPENAPI_SCHEMA = pathlib.Path("/usr/share/openapi-specification/schemas/v3.0/schema.json")
PREFIX = "/api/v1/"
VALIDATOR = jsonschema.Draft4Validator
EPHEMERAL_SEQUENTIAL = 3


def as_json_schema(value):
    """JSON Schema has a type for OpenAPI's `nullable`. The description allows later keys, but here one is a fault."""
    if not isinstance(value, dict):
        return value
    schema = {name: as_json_schema(inner) for name, inner in value.items()}
    if schema.get("type") == "object" and "properties" in schema:
        schema["additionalProperties"] = False
    if schema.pop("nullable", False):
        schema["type"] = [schema["type"], "null"]
    return schema


class DescribedApi:
    """Sends requests, and checks both sides against the description."""

    def __init__(self, server):
        self.server = server
        self.document = json.loads(web.get(server.admin_port, PREFIX + "openapi.json").body)
        self.operations = {(method.upper(), path.removeprefix(PREFIX)): operation
                           for path, item in self.document["paths"].items() for method, operation in item.items()}
        self.succeeded = {}
        self.components = as_json_schema(self.document["components"])

    def request_schema(self, method, route):
        operation = self.operations[method, route]
        if method == "POST":
            return operation["requestBody"]["content"]["application/json"]["schema"]
        return {"properties": {each["name"]: each["schema"] for each in operation["parameters"]},
                "required": [each["name"] for each in operation["parameters"] if each["required"]],
                "additionalProperties": False}

    def send(self, method, route, parameters, headers=web.SUPER, server=None):
        query = urllib.parse.urlencode({name: json.dumps(value) if isinstance(value, bool) else value
                                        for name, value in parameters.items()}, quote_via=urllib.parse.quote)
        target, body = (route, json.dumps(parameters)) if method == "POST" else (f"{route}?{query}", None)

        def answered():
            answer = web.get((server or self.server).admin_port, PREFIX + target,
                             {"Content-Type": "application/json", **headers}, method, body)
            return b"requests a second" not in answer.body and answer

        answer = waiting.until(answered, 60, f"an answer to {route}", every=0.1)
        responses = self.operations[method, route]["responses"]
        response = responses["200"] if answer.status == 200 else self.components["responses"]["Error"]
        schema = response["content"][answer.headers.get_content_type()]["schema"]
        found = json.loads(answer.body)
        for error in VALIDATOR({**schema, "components": self.components}).iter_errors(found):
            cause = jsonschema.exceptions.best_match([error])
            raise cases.Failure(f"{method} {route}: {list(cause.absolute_path)}: {cause.message}")
        return answer.status, found

    def call(self, method, route, headers=web.SUPER, via=None, **parameters):
        VALIDATOR(self.request_schema(method, route)).validate(parameters)
        status, found = self.send(method, route, parameters, headers, via)
        same(status, 200, f"{method} {route}: {found}")
        self.succeeded[method, route] = parameters
        return found

    def get(self, route, **parameters):
        return self.call("GET", route, **parameters)

    def post(self, route, **parameters):
        return self.call("POST", route, **parameters)


def the_description_is_valid(api, _):
    validator = VALIDATOR(json.loads(OPENAPI_SCHEMA.read_text()))
    validator.validate(api.document)
    broken = copy.deepcopy(api.document)
    del broken["paths"][PREFIX + "znode"]["get"]["parameters"][0]["in"]
    check(not validator.is_valid(broken), "the validator accepts a parameter without a place")
    text = json.dumps(api.document)
    referred = {piece.partition('"')[0] for piece in text.split("#/components/schemas/")[1:]}
    same(referred, set(api.components["schemas"]), "the schemas that are referred to")
    same(len({each["operationId"] for each in api.operations.values()}), len(api.operations), "different ids")
    api.get("openapi.json", headers={})
    return f"{len(api.operations)} operations, {len(referred)} schemas"


def logins(api, _):
    api.get("login", headers={})
    token = api.post("login", headers={}, user="super", password="secret")["token"]
    api.post("logout", headers={"Authorization": f"Bearer {token}"})


def znodes_and_subtrees(api, _):
    with contextlib.closing(protocol.opened(api.server.port, 40000)) as client:
        api.post("znode/create", path="/app", data="text", acl="open")
        api.post("znode/create", path="/app/item-", data_hex="ff00", mode="sequential")
        api.post("znode/create", path="/app/box", mode="container")
        create(client, "/app/ephemeral", None, flags=1)
        create(client, "/secret", acl=[digest_entry("ann:pw")])
    for path in ("/app", "/app/item-0000000000", "/app/box", "/secret"):
        api.get("znode", path=path)
    same([each["readable"] for each in api.get("children", path="/", limit=2, headers={})["children"]],
         [True, False], "children")
    check(api.get("search", path="/", text="text", data=True)["matches"], "no match")
    czxid = api.get("acl", path="/app")["stat"]["czxid"]
    api.post("znode/set", path="/app", data="new", version=0, czxid=czxid)
    acl = f"world:anyone:r\ndigest:{api.post('acl/digest', user='ann', password='pw')['id']}:cdrwa"
    api.post("acl/preview", acl=acl)
    api.get("access")
    api.get("access/check", identity="anyone", path="/app")
    api.post("znode/acl", path="/app", acl=acl, version=-1, recursive=True)
    api.post("subtree/import", path="/imported", dump=json.dumps(api.get("subtree/export", path="/app")))
    api.post("subtree/copy", path="/imported", to="/copied")
    api.post("subtree/move", path="/copied", to="/moved")
    api.post("znode/delete", path="/moved", version=-1, descendants=5)


def history(api, _):
    for value in ("a" * 100_000, "a" * 99_999 + "b"):
        api.post("znode/set", path="/app", data=value, version=-1)
    changes = api.get("changes", path="/", recursive=True, data=True, zxid="0x1")["changes"]
    check({"created", "deleted", "data_changed", "acl_changed"} <= {each["type"] for each in changes}, changes)
    api.get("changes", path="/app", recursive=True, backwards=True, headers={})
    row = api.get("history", path="/app", limit=1000)["rows"][0]
    check(row["differences"], row)
    check(api.get("undo/plan", path="/", to=changes[3]["zxid"])["actions"], "no plan")
    target = {"path": row["top"], "to": row["undo_to"], "action": row["zxid"]}
    api.post("undo", **target, plan=api.get("undo/plan", **target)["plan"])


def clients(api, _):
    subprocess.run([api.server.binary, "limit", "set", "--subtree", "/capped", "--requests", "1", "--auth",
                    "super:secret", "--server", f"127.0.0.1:{api.server.port}"], check=True, capture_output=True)
    with contextlib.closing(protocol.opened(api.server.port, 40000)) as client:
        create(client, "/lock")
        create(client, "/lock/a__lock__", b"me", EPHEMERAL_SEQUENTIAL)
        client.get("/lock", watch=True)
        same(len(api.get("locks")["locks"]), 1, "locks")
        session = api.get("locks", path="/lock", exact=True)["locks"][0]["contenders"][0]["session"]

        def is_held():
            client.send(protocol.OPCODES["exists"], protocol.path_and_flag("/capped", False))
            return api.get("traffic", sort="cost")["held"]

        waiting.until(is_held, 30, "a client is held", every=0.1)
        same(api.get("traffic", headers={})["caps"],
             [{"scope": "subtree", "target": "/capped", "requests": 1, "bytes": None, "sessions": None}], "the caps")
        check(api.get("sessions")["sessions"] and api.get("session", id=session)["session"]["watches"], "no watch")
        api.post("session/end", id=session)
    api.get("session", id=session, headers={})
    check(len(api.get("sessions/ended", closed=True)["sessions"]) > 1, "ended sessions")
    api.post("znode/acl", path="/zookeeper/config", acl="digest:" + digest_entry("ann:pw")[2] + ":r", version=-1)
    same(api.get("traffic", headers={})["caps"], None, "the caps for a caller who may not list them")


def the_cluster(api, _):
    api.get("cluster", seconds=5)
    api.get("migration")
    for route, parameters in (("time/correct", {}), ("leader/transfer", {"server": "2"})):
        waiting.until(lambda: api.send("POST", route, parameters)[0] == 200, 60, f"{route} succeeds", every=0.1)
        api.succeeded["POST", route] = parameters
    api.get("leader/changes")
    api.get("doctor")


def members_that_are_down(api, cluster):
    for number in (2, 3):
        cluster.members[number].kill()
        api.get("leader/changes")
        check(api.get("doctor")["findings"], "no finding")
    waiting.until(lambda: api.get("cluster")["state"] == "no_quorum", 60, "the quorum is lost", every=0.1)


def a_migration(api, options):
    """The source is a port that accepts connections and says nothing."""
    with socket.create_server(("127.0.0.1", 0)) as silent, tempfile.TemporaryDirectory(prefix="quorate-test-") as home:
        source = pathlib.Path(home) / "source.cfg"
        source.write_text(f"dataDir={home}/old\nserver.1=127.0.0.1:{silent.getsockname()[1]}:1\n")
        server = web.with_admin(servers.tested(options, {"migration.source": source}))
        try:
            web.await_status(server.launch().admin_port, PREFIX + "migration", 200)
            waiting.until(lambda: api.get("migration", via=server)["link"], 60, "the leader has a link", every=0.1)
        finally:
            server.destroy()


def transactions_and_locks(api, _):
    mine, other = (api.post("session/open", timeout_ms=40000)["session"] for _ in range(2))
    operations = [{"op": "create", "path": "/own", "mode": "ephemeral"}, {"op": "set", "path": "/own", "data": ""}]
    api.post("txn", session=mine, operations=operations)
    same(api.send("POST", "txn", {"session": mine, "operations": operations})[1]["failed_operation"], 0, "a repeat")
    key = api.post("lock/acquire", session=mine, path="/lock")["key"]
    reads = [{"op": "holds", "path": "/lock"}, {"op": "put", "path": "/put", "data": ""},
             *({"op": name, "path": path} for name in ("get", "stat") for path in ("/own", "/none"))]
    for _ in range(2):
        api.post("txn", session=mine, sequence=1, operations=operations, **{"else": reads})
        failing = {"session": other, "sequence": 1, "operations": operations, "else": reads}
        same(api.send("POST", "txn", failing)[1]["in_else"], True, "a failure of else")
    api.post("znode/set", path="/put", data="", create=True)
    same(api.send("POST", "lock/acquire", {"session": other, "path": "/lock", "wait_ms": 1})[0], 409, "a busy lock")
    api.post("lock/release", session=mine, key=key)
    api.post("session/keepalive", session=mine)
    api.post("session/close", session=mine)


def every_route_was_asked(api, _):
    same(set(api.succeeded), set(api.operations), "the routes")


def what_it_forbids_is_refused(api, _):
    """Each required parameter is left out, and each range and choice is violated, in a request that has succeeded."""
    refusals = 0
    for (method, route), valid in api.succeeded.items():
        schema = api.request_schema(method, route)
        wrong = [{name: value for name, value in valid.items() if name != each}
                 for each in schema.get("required", [])]
        for name, rule in schema["properties"].items():
            values = [rule[key] + step for key, step in (("minimum", -1), ("maximum", 1)) if key in rule]
            values += ["other"] if "enum" in rule or "pattern" in rule or rule["type"] == "boolean" else []
            wrong += [{**valid, name: value} for value in values]
        for parameters in [*wrong, {**valid, "surplus": 1}]:
            check(not VALIDATOR(schema).is_valid(parameters), f"{route} is described as taking {parameters}")
            same(api.send(method, route, parameters)[0], 400, f"{route} with {parameters}")
            refusals += 1
        if {} not in api.operations[method, route]["security"]:
            same(api.send(method, route, valid, {})[0], 401, f"{route} without a login")
    return f"{refusals} refusals"


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    cluster = Cluster(options, settings={"forceSync": "no"})
    try:
        for member in cluster:
            web.with_admin(member)
        cluster.start()
        api = DescribedApi(cluster.members[1])
        report.run("a migration", a_migration, api, options)
        for case in (the_description_is_valid, logins, znodes_and_subtrees, history, clients, the_cluster,
                     transactions_and_locks, every_route_was_asked, what_it_forbids_is_refused, members_that_are_down):
            report.run(case.__name__.replace("_", " "), case, api, cluster)
    finally:
        cluster.destroy()
    report.finish()


if __name__ == "__main__":
    main()
