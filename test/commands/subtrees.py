"""One table of subtree operations, through the commands and through the HTTP API. Both must do the same."""

import concurrent.futures
import json
import re
import subprocess

from harness import cases, protocol, servers
from harness.api import Api, alone, digest_entry
from harness.cases import check, same

OPEN = ["world:anyone:cdrwa"]
BOB = "digest:" + digest_entry("bob:pw")[2] + ":cdrwa"
LOGIN = "ann:secret"
SETTINGS = {"extendedTypesEnabled": "true", "preAllocSize": "4096"}


def dump_of(znodes):
    """`znodes`: the record of each path, without the path."""
    records = [{"path": path, "data": "", "acl": OPEN, **record} for path, record in znodes.items()]
    return json.dumps({"format": "quorate-dump", "version": 1, "znodes": records})


class Commands:
    """Each operation returns the name of its error or None, and what it said."""

    def __init__(self, binary, server):
        self.binary, self.server = binary, server

    def call(self, *words, text=None, login=LOGIN):
        return subprocess.run([self.binary, words[0], "--server", f"127.0.0.1:{self.server.port}", "--auth", login,
                               *map(str, words[1:])], input=text, capture_output=True, text=True, timeout=200)

    def outcome(self, *words, text=None):
        done = self.call(*words, text=text)
        return re.findall(r"\((\w+)[^()]*\)$", done.stderr)[-1] if done.returncode else None, done.stderr

    def copy(self, path, to):
        return self.outcome("cp", "-r", path, to)

    def move(self, path, to):
        return self.outcome("mv", path, to)

    def load(self, path, znodes, overwrite=False):
        return self.outcome("load", path, *["--overwrite"] * overwrite, text=dump_of(znodes))

    def delete(self, path):
        return self.outcome("rm", "-r", path)

    def set_acl(self, path, acl):
        return self.outcome("acl", "-R", path, acl)

    def undo(self, path, to):
        return self.outcome("undo", path, "--to", to, "--yes")


class Http:
    # The API has codes of its own for these.
    CODES = {"Ephemeral": "InvalidState", "TooLarge": "BadArguments", "Recreated": "BadVersion"}

    def __init__(self, _binary, server):
        protocol.opened(server.port).create("/login", acl=[digest_entry(LOGIN)])  # The console knows no other users.
        self.api = Api(server, f"digest {LOGIN}")

    def outcome(self, answer):
        error = answer.get("error")
        return self.CODES.get(error, error), answer.get("message", " ".join(answer.get("warnings", [])))

    def copy(self, path, to):
        return self.outcome(self.api.post("subtree/copy", path=path, to=to))

    def move(self, path, to):
        return self.outcome(self.api.post("subtree/move", path=path, to=to))

    def load(self, path, znodes, overwrite=False):
        return self.outcome(self.api.post("subtree/import", path=path, dump=dump_of(znodes), overwrite=overwrite))

    def delete(self, path):
        answer = {"done": False}
        while answer.get("done") is False:
            answer = self.api.post("znode/delete", path=path, version=-1, descendants=100_000)
        return self.outcome(answer)

    def set_acl(self, path, acl):
        return self.outcome(self.api.post("znode/acl", path=path, acl=acl, version=-1, recursive=True))

    def undo(self, path, to):
        plan = self.api.get("undo/plan", path=path, to=to)
        return self.outcome(plan if "error" in plan else self.api.post("undo", path=path, to=to, plan=plan["plan"]))


def below(top, znodes):
    return {(top + path).rstrip("/") or "/": record for path, record in znodes.items()}


KINDS = {"/": {"data": "top"}, "/box": {"container": True}, "/lease": {"ttl_ms": 3_600_000}, "/null": {"data": None},
         "/queue": {"counter": 42}, "/queue/item-0000000041": {}}
MANY = {"/": {}, **{f"/n{number:04}": {"data": str(number)} for number in range(2600)}}
CLOSED = {"/": {"acl": ["world:anyone:r"]}, "/child": {"acl": ["world:anyone:r"]}}
STUCK = {"/": {}, "/fixed": {"acl": ["world:anyone:cr"]}, "/fixed/child": {}}
SECRET = {"/": {}, "/bob": {"acl": [BOB]}, "/bob/child": {}}
HASHED = {"/": {"acl": [BOB, "world:anyone:cdrw"]}}
TWO = {"/": {}, "/x": {"data": "1"}, "/y": {"data": "2"}}


def a(znodes):
    return below("/a", znodes)


def b(znodes):
    return below("/b", znodes)


def all_with(znodes, **record):
    return {path: {**each, **record} for path, each in znodes.items()}


# What there is, what is done (with paths below the case's own root), its error, and what there is then
# (None: the same).
TABLE = [
    ("a copy keeps kinds, null and counters", a(KINDS), [("copy", "/a", "/b")], None, {**a(KINDS), **b(KINDS)}),
    ("so does a move", a(KINDS), [("move", "/a", "/b")], None, b(KINDS)),
    ("so does a move in several requests", a({**MANY, **KINDS}), [("move", "/a", "/b")], None, b({**MANY, **KINDS})),
    ("so does an import", {}, [("load", "/a", KINDS)], None, a(KINDS)),
    ("a copy whose ACLs shut out its writer", a(CLOSED), [("copy", "/a", "/b")], None, {**a(CLOSED), **b(CLOSED)}),
    ("an import whose ACLs do", {}, [("load", "/a", SECRET)], None, a(SECRET)),
    ("a destination exists", {**a(TWO), "/b": {}}, [("move", "/a", "/b")], "NodeExists", None),
    ("a destination lies inside", a(TWO), [("copy", "/a", "/a/x/b")], "BadArguments", None),
    ("a destination has no parent", a(TWO), [("move", "/a", "/b/c")], "NoNode", None),
    ("there is no source", {}, [("copy", "/a", "/b")], "NoNode", None),
    ("a source is unreadable in part", a(SECRET), [("copy", "/a", "/b")], "NoAuth", None),
    ("a source hides its password hashes", a(HASHED), [("move", "/a", "/b")], "NoAuth", None),
    ("a source may not be deleted", a(STUCK), [("move", "/a", "/b")], "NoAuth", None),
    ("an import meets other data", a(TWO), [("load", "/a", {**TWO, "/y": {}, "/z": {}})], "NodeExists", None),
    ("it may overwrite that", a(TWO), [("load", "/a", {"/": {}, "/y": {}}, True)], None, a({**TWO, "/y": {}})),
    ("an import has an invalid ACL", {}, [("load", "/a", {**MANY, "/z": {"acl": ["no:x:r"]}})], "InvalidACL", None),
    ("a value is too large", {}, [("load", "/a", {"/": {}, "/z": {"data": "x" * 2**20}})], "BadArguments", None),
    ("a delete", {**a({**MANY, **KINDS}), **b(TWO)}, [("delete", "/a")], None, b(TWO)),
    ("a delete takes an unreadable leaf", a({"/": {}, "/bob": {"acl": [BOB]}}), [("delete", "/a")], None, {}),
    ("but begins with no unreadable parent", a({**SECRET, **TWO}), [("delete", "/a")], "NoAuth", None),
    ("a recursive ACL", a(TWO), [("set_acl", "/a", "world:anyone:ra")], None,
     a(all_with(TWO, acl=["world:anyone:ra"]))),
    ("one znode denies it", a({**TWO, "/m": {"acl": ["world:anyone:r"]}}), [("set_acl", "/a", "world:anyone:ra")],
     "NoAuth", None),
    ("an undo of a delete", a(KINDS), [("delete", "/a"), ("undo", "/a")], None, None),
    ("an undo of a recursive ACL", a(TWO), [("set_acl", "/a", "world:anyone:ra"), ("undo", "/a")], None, None),
    ("an undo of a large move", a(MANY), [("move", "/a", "/b"), ("undo", "")], None, None),
    ("an undo stays within its path", a(TWO), [("move", "/a", "/b"), ("undo", "/a")], None, {**a(TWO), **b(TWO)}),
]


def contents(admin, root):
    """The subtree without its root."""
    done = admin.call("dump", root, login="super:secret")
    same(done.returncode, 0, done.stderr)
    return {each.pop("path"): each for each in json.loads(done.stdout)["znodes"][1:]}


def completed(znodes):
    return {path: {"data": "", "acl": OPEN, **record} for path, record in znodes.items()}


def fill(admin, root, znodes):
    done = admin.call("load", root, text=dump_of({"/": {}, **znodes}), login="super:secret")
    same(done.returncode, 0, done.stderr)


def play(way, admin, root, before, steps, error, after):
    fill(admin, root, before)
    start = hex(protocol.opened(admin.server.port).exists(root).zxid)
    for operation, path, *more in steps:
        more = [root + more[0]] if operation in ("copy", "move") else [start] if operation == "undo" else more
        found, said = getattr(way, operation)(root + path, *more)
        same(found, error, f"the error of {operation} ({said})")
    same(contents(admin, root), completed(before if after is None else after), "the znodes")


def ephemerals(way, admin, root):
    fill(admin, root, a(TWO))
    owner = protocol.opened(admin.server.port)
    owner.create(root + "/a/held", flags=1)
    same(way.move(root + "/a", root + "/b")[0], "InvalidState", "a move")
    same((way.copy(root + "/a", root + "/b")[0], owner.exists(root + "/b/held").error), (None, -101), "a copy")


def quotas(way, admin, root):
    fill(admin, root, a(TWO))
    same(admin.call("shell", "setquota", "-n", 7, root + "/a").returncode, 0, "setquota")
    same(way.move(root + "/a", root + "/b")[0], None, "the move")
    check("count=7" in admin.call("shell", "listquota", root + "/b").stdout, "the new place has no quota")
    check(admin.call("shell", "listquota", root + "/a").returncode != 0, "the old place still has one")


def a_busy_source(way, admin, root):
    """A writer creates one znode again and again, always at version 0. Its last value must be somewhere."""
    for name, znodes in (("small", TWO), ("large", MANY)):
        for attempt in range(10 if name == "small" else 1):
            path = f"{root}-{name}-{attempt}"
            fill(admin, path, {**znodes, "/hot": {"data": "0"}})
            writer, last = protocol.opened(admin.server.port), 0
            with concurrent.futures.ThreadPoolExecutor(1) as pool:
                move = pool.submit(way.move, path, path + "-to")
                while not move.done() and last < 100_000:
                    again = [(protocol.OPCODES["delete"], protocol.path_and_number(path + "/hot", -1)),
                             (protocol.OPCODES["create"], protocol.create_body(path + "/hot", b"%d" % (last + 1)))]
                    reply = writer.call(protocol.OPCODES["multi"], protocol.multi_body(again))
                    if any(kind == -1 for kind, *_ in reply.body[0]):
                        break
                    last += 1
                moved = move.result()[0] is None
            same(writer.get(path + "-to" * moved + "/hot").body[0], b"%d" % last, f"the last value of {path}")


def large_values(options, kind):
    """Such a value fits into a setData, but neither into a create nor into a multi."""
    for limit in (None, 3_000_000):
        with alone(options, {**SETTINGS, "jute.maxbuffer": limit} if limit else SETTINGS) as server:
            way, admin = kind(options.quorate, server), Commands(options.quorate, server)
            client = protocol.opened(server.port)
            value = b"v" * ((limit or 0xFFFFF) - 24)
            client.create("/a")
            written = client.set("/a", value)
            same(written.error, 0, "the write of the largest value")
            steps = (("/b", way.copy, "/a", "/b"), ("/c", way.move, "/b", "/c"),
                     ("/d", way.load, "/d", {"/": {"data": value.decode()}}))
            for path, operation, *arguments in steps:
                same((operation(*arguments)[0], client.get(path).body[0] == value), (None, True), path)
            for spoil in (lambda: client.set("/a", b"bad"), lambda: client.delete("/a")):
                spoil()
                same((way.undo("/a", hex(written.zxid))[0], client.get("/a").body[0] == value), (None, True), "undo")
            same(admin.call("load", "/e", text=admin.call("dump", "/a").stdout).returncode, 0, "dump and load")
            error, said = way.move("/a", "/a-longer-path")
            check(error == "BadArguments" and "jute.maxbuffer" in said and client.exists("/a-longer-path").error, said)


def no_warnings(options, kind):
    with alone(options, SETTINGS) as server:
        way, admin = kind(options.quorate, server), Commands(options.quorate, server)
        fill(admin, "/a", TWO)
        same((way.copy("/a", "/b"), way.move("/b", "/c")), ((None, ""), (None, "")), "a new cluster's copy and move")
        same(admin.call("mv", "--no-counters", "/c", "/d").stderr, "", "a move without counters")


def a_check_of_data(options):
    """The znode has the wanted data half of the time, and always version 0."""
    with alone(options, SETTINGS) as server:
        admin, writer = Commands(options.quorate, server), protocol.opened(server.port)
        writer.create("/flag", b"on")
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            script = "check /flag on\ncreate -s /done-"
            transactions = pool.submit(lambda: [admin.call("txn", text=script).stdout.strip() for _ in range(40)])
            turns = []
            while not transactions.done() and len(turns) < 1_000_000:
                value = b"on" if len(turns) % 2 else b"off"
                again = [(protocol.OPCODES["delete"], protocol.path_and_number("/flag", -1)),
                         (protocol.OPCODES["create"], protocol.create_body("/flag", value))]
                turns.append((writer.call(protocol.OPCODES["multi"], protocol.multi_body(again)).zxid, value))
        for path in filter(None, transactions.result()):
            czxid = writer.exists(path).body[0].czxid
            same(max((each for each in turns if each[0] < czxid), default=(0, b"on"))[1], b"on", f"the flag at {path}")
        writer.set("/flag", b"on")
        same(admin.call("txn", text="check /flag on\nset /flag done").returncode, 0, "a check that holds")


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    with alone(options, SETTINGS) as server:
        admin = Commands(options.quorate, server)
        for kind in (Commands, Http):
            way, name = kind(options.quorate, server), kind.__name__.lower()
            for number, (title, *case) in enumerate(TABLE):
                report.run(f"{name}: {title}", play, way, admin, f"/{name}-{number}", *case)
            for case in (ephemerals, quotas, a_busy_source):
                report.run(f"{name}: {case.__name__.replace('_', ' ')}", case, way, admin, f"/{name}-{case.__name__}")
            for case in (large_values, no_warnings):
                report.run(f"{name}: {case.__name__.replace('_', ' ')}", case, options, kind)
    report.run("a check of data in a transaction", a_check_of_data, options)
    report.finish()


if __name__ == "__main__":
    main()
