"""`access check` and `GET access/check` agree with real requests, for many ACLs, grants and identities (A-312)."""

import itertools
import json
import socket
import subprocess

from harness import cases, protocol, servers, waiting
from harness.api import Api, alone, create, digest_entry, root
from harness.cases import check, same
from harness.command_line import SUPER

NO_NODE, NO_AUTH, BAD_VERSION, NODE_EXISTS = -101, -102, -103, -110
PERMISSIONS = {"read": 1, "write": 2, "create": 4, "delete": 8, "admin": 16}
BOB, OLD_BOB, ANN = "bob:secret", "bob:former", "ann:secret"
ADDRESSES = ("127.0.0.1", "127.0.0.2")  # The `ip` entries admit only the second.
NO_VERSION, GET_ACCESS = 1000, 7007


def identity_of(login):
    return "digest:" + digest_entry(login)[2]


def acls():
    for bits in (*PERMISSIONS.values(), 31):
        yield [(bits, "world", "anyone")]
        yield [digest_entry(BOB, bits)]
        yield [(bits, "ip", "127.0.0.2/31")]
        yield [digest_entry(ANN), digest_entry(BOB, bits & 21), (bits & 10 or 1, "ip", "127.0.0.2")]


# The rules at the top of each subtree.
RULES = {"open": [], "closed": [("close",)], "reads": [("grant", identity_of(BOB), "read")],
         "writes": [("grant", identity_of(BOB), "write"), ("grant", "anyone", "read")],
         "all": [("grant", "anyone", "write")]}


class Site:
    def __init__(self, options, server):
        self.binary, self.server, self.api = options.quorate, server, root(server)
        self.admin = self.client("super:secret")

    def client(self, login, address=ADDRESSES[0]):
        client = protocol.Connection(self.server.port)
        client.socket.close()
        client.socket = socket.create_connection(("127.0.0.1", self.server.port), 20, (address, 0))
        client.connect()
        if login:
            same(client.auth("digest", login).error, 0, "the login")
        return client

    def access(self, *words, login=SUPER):
        done = subprocess.run([self.binary, "access", *words, "--server", f"127.0.0.1:{self.server.port}", *login],
                              capture_output=True, text=True, timeout=waiting.HANG_SECONDS)
        same(done.returncode, 0, done.stderr)
        return done.stdout

    def ask(self, identity, path):
        """Asks as the command does (A-304), because the admin port takes only 200 requests a second."""
        scheme, _, name = ("world:anyone" if identity == "anyone" else identity).partition(":")
        self.admin.send(GET_ACCESS, b"".join(map(protocol.buffer, (path, scheme, name))))
        reply = protocol.Reader(self.admin.receive())
        same((reply.integer(), reply.long(), reply.integer())[2], 0, "the error of getAccess")
        return json.loads(reply.text())


def passes(reply, *errors):
    check(reply.error in (NO_AUTH, *errors), f"an unexpected reply: {reply}")
    return reply.error != NO_AUTH


def tried_on_existing(client, path):
    """The requests that pass fail for another reason, so they change nothing."""
    new_acl = protocol.set_acl_body(path, protocol.OPEN_ACL, NO_VERSION)
    return {"read": passes(client.get(path), 0), "write": passes(client.set(path, b"", NO_VERSION), BAD_VERSION),
            "create": passes(client.create(path + "/child"), NODE_EXISTS),
            "delete": passes(client.delete(path + "/child", NO_VERSION), BAD_VERSION),
            "admin": passes(client.call(protocol.OPCODES["setACL"], new_acl), BAD_VERSION)}


def tried_on_missing(site, client, path):
    reads, creates = passes(client.get(path), NO_NODE), passes(client.create(path), 0)
    site.admin.delete(path)
    return {**dict.fromkeys(PERMISSIONS, creates), "read": reads}


def the_matrix(site):
    paths = []
    for top, rules in RULES.items():
        create(site.admin, f"/{top}")
        for rule in rules:
            site.access(*rule, f"/{top}")
        for number, acl in enumerate(acls()):
            paths.append(f"/{top}/n{number}")
            create(site.admin, paths[-1], acl=acl)
            create(site.admin, paths[-1] + "/child")
    seen = set()
    logins = {"anyone": None, "digest:bob": BOB, identity_of(OLD_BOB): OLD_BOB, "digest:ann": ANN}
    for identity, login in logins.items():
        clients = [site.client(login, address) for address in ADDRESSES]
        for path, exists in itertools.product(paths, (True, False)):
            path += "" if exists else "/missing"
            here, there = (tried_on_existing(each, path) if exists else tried_on_missing(site, each, path)
                           for each in clients)
            real = {key: here[key] if here[key] == there[key] else None for key in PERMISSIONS}
            answer = site.ask(identity, path)
            same({key: answer.get(key, "absent") for key in PERMISSIONS}, real, f"{answer}")
            same((answer["exists"], answer["depends_on"], "address" in answer["reason"]),
                 (exists, ["address"] * (here != there), here != there), f"{answer}")
            seen.update(real.items())
    same(len(seen), 3 * len(PERMISSIONS), "the outcomes that the matrix has produced")


def the_command(site):
    create(site.admin, "/mixed", acl=[digest_entry(BOB, 5), (2, "ip", "10.1.0.0/16")])
    said = site.access("check", "digest:bob", "/mixed")
    check("read: yes, write: depends, create: yes, delete: no, admin: no" in said and "10.1.0.0/16" in said, said)
    check(digest_entry(BOB)[2][4:] not in said, "the hash is shown")
    same({**json.loads(site.access("check", "digest:bob", "/mixed", "--json")), "status": 200},
         site.api.get("access/check", identity="digest:bob", path="/mixed"), "the command's JSON")
    own = site.access("check", "digest:bob", "/mixed", login=("--auth", BOB))
    check("read: yes, write: depends" in own and "yours is not admitted" in own and "10.1" not in own, own)
    check("read: no" in site.access("check", "digest:bob", "/mixed", login=("--auth", OLD_BOB)), "a wrong password")


def two_passwords(site):
    """The grant names one password and the ACL another, so no single login may write."""
    create(site.admin, "/split", acl=[digest_entry("eve:one"), digest_entry("eve:two", 1)])
    answer = site.ask("digest:eve", "/split")
    same((answer["read"], answer["write"], answer["depends_on"]), (True, None, ["password"]), str(answer))
    site.access("grant", identity_of("eve:two"), "write", "/split")
    answer = site.ask("digest:eve", "/split")
    same((answer["read"], answer["write"]), (None, False), str(answer))
    site.access("revoke", identity_of("eve:one"))
    same(site.ask("digest:eve", "/split")["read"], True, "with the only password that works")
    site.access("revoke", "digest:eve")
    check("revoked" in site.ask("digest:eve", "/split")["reason"], "a revoked user")
    same(site.ask(identity_of("super:wrong"), "/split")["read"], None, "the super user's name with another hash")
    same(site.ask("digest:super", "/split")["admin"], True, "the super user")


def what_cannot_be_created(site):
    create(site.admin, "/held", flags=1)
    same([site.ask("anyone", path)["create"] for path in ("/held", "/held/a", "/free/a/b")], [False, False, True],
         "below an ephemeral znode, and with missing parents")
    site.access("close", "/fenced")
    site.access("grant", identity_of(BOB), "write", "/fenced/bob")
    answer = site.ask("digest:bob", "/fenced/bob")
    check(answer["write"] is False and "its parent /fenced" in answer["reason"], str(answer))
    same(site.client(BOB).create("/fenced").error, NO_AUTH, "the create of that parent")


def a_stranger_learns_nothing(site):
    """A-104."""
    create(site.admin, "/vault")
    create(site.admin, "/vault/a", acl=[digest_entry(ANN, 1), (31, "ip", "10.0.0.1")])
    site.access("close", "/vault")
    ann = Api(site.server, f"digest {ANN}")
    there, missing = ({**ann.get("access/check", identity="digest:ann", path=path), "path": ""}
                      for path in ("/vault/a", "/vault/b"))
    same((there, there["exists"], there["read"]), (missing, None, False), "the answers")


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    with alone(options, {}) as server:
        site = Site(options, server)
        for case in (the_matrix, the_command, two_passwords, what_cannot_be_created, a_stranger_learns_nothing):
            report.run(case.__name__.replace("_", " "), case, site)
    report.finish()


if __name__ == "__main__":
    main()
