"""Protection travels with the data: through a move, a copy, a recipe's znodes and the reset of a counter."""

import json
import subprocess

from harness import cases, protocol, servers
from harness.api import alone, create, digest_entry, refused, root
from harness.cases import check, same
from harness.opcodes import OPCODES

BOSS, ANN, BOB = "super:secret", "ann:pw", "bob:pw"
NO_AUTH, NO_NODE = -102, -101
ALL_BUT_ADMIN, READ_AND_CREATE = 15, 5


class Site:
    def __init__(self, options, server):
        self.binary, self.server = options.quorate, server
        self.stranger, self.boss = protocol.opened(server.port), protocol.opened(server.port)
        self.boss.auth("digest", BOSS)

    def command(self, login, *words, chroot=""):
        variables = {"PATH": "/usr/bin:/bin", "QUORATE_SERVER": f"127.0.0.1:{self.server.port}{chroot}"}
        return {"args": [self.binary, *words], "text": True,
                "env": {**variables, "QUORATE_AUTH": login} if login else variables}

    def run(self, login, *words, works=True, chroot=""):
        done = subprocess.run(**self.command(login, *words, chroot=chroot), capture_output=True, timeout=60,
                              stdin=subprocess.DEVNULL)
        same(done.returncode == 0, works, f"whether {words} works: {done.stderr}")
        return done.stdout.strip() if works else done.stderr

    def grant(self, login, path):
        self.run(BOSS, "access", "grant", "digest:" + digest_entry(login)[2], "write", path)

    def acl(self, path):
        return json.loads(self.run(BOSS, "acl", "--json", path))["acl"]


def moves_and_copies(site):
    """U-405"""
    for path in ("/m/team/key", "/m/team/other"):
        site.run(BOSS, "create", "-p", path, "secret")
    site.grant(ANN, "/m/team")
    site.grant(ANN, "/m/same")
    site.grant(ANN, "/m/wider")
    site.grant(BOB, "/m/wider")
    for login, source, to in ((ANN, "/m/team/key", "/out"), (BOSS, "/m", "/out"), (ANN, "/m/team", "/m/wider")):
        for verb in (["mv"], ["cp", "-r"]):
            check("--drop-protection" in site.run(login, *verb, source, to, works=False), "the way on")
        for route in ("subtree/move", "subtree/copy"):
            refused(root(site.server).post(route, path=source, to=to), 409, "LessGuarded")
        same(site.boss.exists(to).error, NO_NODE, "what a refusal has written")
    site.run(ANN, "mv", "/team/key", "/out", chroot="/m", works=False)
    site.run(ANN, "mv", "/m/team/other", "/m/team/renamed")
    site.run(ANN, "cp", "-r", "/m/team", "/m/same")
    site.run(ANN, "cp", "--drop-protection", "/m/team/key", "/out")
    root(site.server).post("subtree/move", path="/m/team/key", to="/out2", drop_protection=True)
    same([site.stranger.get(path).error for path in ("/out", "/out2")], [0, 0], "reads after the consent")
    site.run("", "mv", "/out", "/out3")


def recipes(site):
    """A-401. Neither user may read the other's password hash."""
    create(site.boss, "/r", acl=[digest_entry(login, ALL_BUT_ADMIN) for login in (ANN, BOB)])
    item = "/r/jobs/entries/" + site.run(ANN, "queue", "put", "/r/jobs", "pay").rpartition("/")[2]
    same(site.stranger.get(item).error, NO_AUTH, "a stranger's read of a job")
    same(site.run(BOB, "queue", "take", "/r/jobs", "--", "cat"), "pay", "the job")
    hold = site.command(ANN, "lock", "/r/locks/l", "--", "sh", "-c", 'echo "$QUORATE_LOCK"; cat')
    with subprocess.Popen(**hold, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        key = holder.stdout.readline().strip()
        same((site.acl(key), site.stranger.delete(key).error), (site.acl("/r"), NO_AUTH), "the holder's znode")
    site.run(BOB, "lock", "/locks/l", "--", "true", chroot="/r")
    create(site.boss, "/inbox", acl=[digest_entry(ANN), (READ_AND_CREATE, "world", "anyone")])
    for login in (ANN, ""):
        site.run(login, "lock", "/inbox/l", "--", "true")
        same(site.boss.children("/inbox/l").body, ([],), "what a release has left")


def parents(site):
    """A-401"""
    create(site.boss, "/p", acl=[digest_entry(ANN)])
    site.run(ANN, "create", "-p", "/p/keys/db", "right", "--acl", "auth::cdrwa")
    same(site.stranger.delete("/p/keys/db").error, NO_AUTH, "a stranger's delete")
    site.run(ANN, "mv", "-p", "/p/keys/db", "/p/old/keys/db")
    same(site.stranger.delete("/p/old/keys/db").error, NO_AUTH, "a stranger's delete after a move")


def counter_resets(site):
    """T-08"""
    create(site.boss, "/worn-queue")
    for path, words in (("/worn-lock", ["lock", "/worn-lock", "--", "true"]),
                        ("/worn-queue/entries", ["queue", "put", "/worn-queue", "job"])):
        create(site.boss, path, b"note", acl=[digest_entry(ANN)])
        before = site.acl(path)
        site.boss.send(OPCODES["raise_counter"], protocol.path_and_number(path, 2**30))
        site.boss.receive()
        site.run(ANN, *words)
        kept = site.boss.get(path)
        check(kept.error == 0 and kept.body[0] == b"note", f"{path} keeps its data: {kept}")
        same((site.acl(path), 0 <= kept.body[1].cversion < 10), (before, True), "the ACL, and whether it was reset")


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    with alone(options, {}) as server:
        site = Site(options, server)
        for case in (moves_and_copies, recipes, parents, counter_resets):
            report.run(case.__name__.replace("_", " "), case, site)
    report.finish()


if __name__ == "__main__":
    main()
