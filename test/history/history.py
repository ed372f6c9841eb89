"""The history as its users meet it: commands, HTTP, backups, dumps, limits, and servers that have none."""

import fcntl
import json
import os
import pathlib
import re
import subprocess

from harness import cases, journals, protocol, servers, waiting, web
from harness.api import Api, digest_entry, refused, root
from harness.cases import check, same
from harness.cluster import figures
from harness.command_line import SUPER
from harness.history_site import CONTAINER, lines, quorate, site

SET_ACL, CREATE_CONTAINER = 7, 19


def a_mistake(options):
    with site(options) as at:
        at.create("/app")
        at.create("/app/config", b"one")
        at.queue("/app/config/queue", 30, 2)
        same(at.client.call(CREATE_CONTAINER, protocol.create_body("/app/config/box", flags=CONTAINER)).error, 0,
             "create")
        first = at.create("/app/config/box/db", b"old")
        good = at.client.set("/app/config/box/db", b"new").zxid
        dump = at("dump", "/app").stdout
        at("rm", "-r", "/app/config", "--auth", "alice:password")

        listed = at("history", "-R", "/app", "--since", "10m").stdout
        check(re.search(r"alice#\w+ \(127.0.0.1\)  deleted 6 within /app/config", listed), listed)
        same(at("get", "/app/config/box/db", "--at", first).stdout.strip(), "old", "the value before the set")
        same(at("ls", "/app/config", "--at", good).stdout.split(), ["box", "queue"], "the children before the delete")
        check("db" in at("tree", "/app", "--at", good).stdout, "the tree before the delete")
        same((dump.count(',"container":true'), at("dump", "/app", "--at", good).stdout), (1, dump),
             "the dump of the past")
        at("get", "/app/config/box/db", "--at", first - 1, fails=True)
        same([(each["type"], each["path"]) for each in lines(at("diff", "/app", first, good, "--json"))],
             [("changed", "/app/config/box/db")], "the difference")
        same([each["type"] for each in lines(at("history", "/app/config/box/db", "--json"))],
             ["deleted", "data_changed", "created"], "the history of one znode")
        followed = at("watch", "/app/config/box/db", "--from", first - 1, "--data", "--count", 3).stdout.splitlines()
        same([line.split()[1] for line in followed], ["created", "data_changed", "deleted"], "what watch --from prints")

        undo = re.search(r"to undo: quorate (.*)", listed)[1].split()
        check("6 to create" in at(*undo).stdout, "the plan")
        same(at.client.children("/app").body[0], [], "children after the plan alone")
        at(*undo, "--yes")
        # The undo's create counts for /app, as any create does (H-505).
        same(at("dump", "/app", "--at", "now").stdout.replace(',"counter":2}', "}"), dump, "the dump after the undo")
        check("nothing to undo" in at(*undo, "--yes").stdout, "a second undo")
        same(at.next_number("/app/config/queue"), 30, "the next number")
        for point in ("yesterday", "0x7fffffff", "25:00", "2999-01-01T00:00:00Z"):
            check(at("get", "/app", "--at", point, fails=True).stderr, "a bad point is explained")


def one_session(options):
    with site(options) as at:
        start = [at.create(path, b"good") for path in ("/s", "/s/a", "/s/b")][-1]
        wrong = protocol.opened(at.server.port)
        wrong.set("/s/a", b"bad")
        at.client.set("/s/b", b"wanted")
        session = lines(at("history", "/s/a", "--json", "-n", 1))[0]["author"]["session"]
        undo = ("undo", "/s", "--to", start, "--session", session, "--yes")
        at(*undo)
        same([at.client.get(path).body[0] for path in ("/s/a", "/s/b")], [b"good", b"wanted"], "the values")
        wrong.set("/s/b", b"bad")
        at.client.set("/s/b", b"newer")
        check("another session has changed it" in at(*undo, fails=True).stderr, "a conflict is refused")
        at(*undo, "--force")
        same(at.client.get("/s/b").body[0], b"wanted", "the value after --force")


def a_large_session(options):  # S-213, H-309
    with site(options) as at:
        at.create("/e")
        owner = protocol.opened(at.server.port)
        names = [f"/e/{number}" for number in range(3000)]
        for name in names:
            same(owner.create(name, flags=1).error, 0, "create")
        ended = owner.close_session().zxid
        again = at.create("/e/7", b"again")
        same(at.client.children("/e").body[0], ["7"], "the children")
        changes = lines(at("history", "/e", "--recursive", "--json", "-n", 3001))
        same(sorted((each["zxid"], each["ordinal"], each["path"]) for each in changes),
             [*((ended, *each) for each in enumerate(sorted(names))), (again, 0, "/e/7")], "the changes")


def created_again(options):
    """The command waits at a full pipe between its plan and its writes."""
    with site(options) as at:
        start = at.create("/r", b"good")
        at.client.delete("/r")
        at.create("/r", b"bad")
        reading, writing = os.pipe()
        os.write(writing, b"." * fcntl.fcntl(writing, fcntl.F_GETPIPE_SZ))
        command = [options.quorate, "undo", "/r", "--to", str(start), "--yes", f"--server=127.0.0.1:{at.server.port}"]
        with subprocess.Popen(command, stdout=writing, stderr=subprocess.PIPE, text=True) as undo:
            os.close(writing)
            with os.fdopen(reading) as output:
                waiting.until(lambda: "pipe_write" in pathlib.Path(f"/proc/{undo.pid}/wchan").read_text(), 60, "a plan")
                at.client.delete("/r")
                at.create("/r", b"precious")
                output.read()
            said = undo.stderr.read()
        check(undo.returncode != 0 and "deleted and created again" in said, said)
        same(at.client.get("/r").body[0], b"precious", "the value")


def permissions(options):
    """H-703. Each znode held its secret while anyone could read it, or while nobody else could."""
    with site(options, {"history.exclude": "/p/vault"}) as at:
        at.client.auth("digest", "owner:password")
        closed, opened = [digest_entry("owner:password")], protocol.OPEN_ACL
        at.create("/p")
        for name in ("tightened", "deleted", "again"):
            at.create(f"/p/{name}", b"secret")
            at.client.call(SET_ACL, protocol.set_acl_body(f"/p/{name}", closed))
        at.client.delete("/p/deleted")
        at.client.delete("/p/again")
        at.create("/p/again", b"public")
        at.create("/p/loosened", b"secret", acl=closed)
        at.client.set("/p/loosened", b"public")
        at.client.call(SET_ACL, protocol.set_acl_body("/p/loosened", opened))
        at.create("/p/private", acl=closed)
        at.create("/p/private/secret-name")
        at.client.delete("/p/private/secret-name")
        at.client.delete("/p/private")
        at.create("/p/vault", b"excluded")
        for _ in ("from memory", "from files"):
            seen = at("history", "-R", "/p", "--json")
            check("secret" not in seen.stdout and "public" in seen.stdout and "hidden" in seen.stderr, seen.stdout)
            check("secret" not in json.dumps(Api(at.server).get("changes", path="/p", recursive="true", zxid=1,
                                                                data="true")),
                  "HTTP shows a secret")
            own = lines(at("history", "-R", "/p", "--json", "--auth", "owner:password"))
            same(sum(each["type"] == "created" and each["after"]["data"] == "secret" for each in own), 4,
                 "the owner's view")
            check("secret" not in at("undo", "/p", "--to", 1, fails=True).stdout, "a plan shows a secret")
            at.restart()
        check(not servers.files_hold(at.journal(), b"excluded"), "an excluded value is in the journal")


def differences_are_shown(options):
    with site(options) as at:
        api = root(at.server)
        old, new = (json.dumps({"padding": "é" * 100_000, "port": port}, ensure_ascii=False) for port in (1111, 2222))
        at.create("/d", None)
        start = at.create("/d/json", old.encode())
        at.client.set("/d/json", new.encode())
        emptied = at.client.set("/d", b"").zxid
        for words in (("diff", "/d", start), ("history", "/d", "-R"), ("undo", "/d", "--to", start)):
            shown = at(*words).stdout
            check("1111" in shown and "2222" in shown and re.search('null -> ""|"" -> null', shown), shown)
        row = api.get("history", path="/d/json")["rows"][0]
        action = [each for each in api.get("undo/plan", path="/d", to=start)["actions"] if each["path"] == "/d/json"][0]
        for change, values in ((row, (old, new)), (action, (new, old))):
            for side, value in zip(("before", "after"), values):
                piece = change["differences"][0][side]
                same(piece["data"].encode(), value.encode()[piece["offset"]:], "the piece that differs")
                check(value.startswith(change[side]["data"]), "the beginning of the value is text")

        change = api.get("changes", path="/d", data="true", zxid=emptied)["changes"][0]
        same([(change[side]["data"], change[side]["data_null"]) for side in ("before", "after")],
             [(None, True), ("", False)], "null and empty in the feed")
        at.create("/null", None)
        same([api.get("znode", path=path)["data_null"] for path in ("/null", "/d")], [True, False], "GET znode")

        at.create("/acl", acl=[digest_entry("ann:old")])
        api.post("znode/acl", path="/acl", version=0, acl="digest:{}:cdrwa".format(digest_entry("ann:new")[2]))
        row = api.get("history", path="/acl")["rows"][0]
        same([row[key]["acl"][0]["id"] for key in ("acl_removed", "acl_added")], ["ann", "ann"], "a new password")


def over_http(options):
    with site(options) as at:
        api = root(at.server)
        start = at.create("/h", b"v")
        at.create("/h/a", b"<b>")
        page = api.get("changes", path="/h", recursive="true", data="true", zxid=start + 1)
        same([(each["path"], each["after"]["data"]) for each in page["changes"]], [("/h/a", "<b>")], "the changes")
        resume = {"path": "/h", "recursive": "true", "zxid": page["next_zxid"], "cluster": page["cluster"]}
        same(api.get("changes", **resume, wait_ms=100)["changes"], [], "changes of a quiet subtree")
        at.client.delete("/h/a")
        same([each["type"] for each in api.get("changes", **resume, wait_ms=30000)["changes"]], ["deleted"],
             "the next changes")
        refused(api.get("changes", **{**resume, "cluster": "0" * 32}), 410, "HistoryGap")
        same(api.get("changes", path="no path")["status"], 400, "the status for a bad path")

        to = api.get("history", path="/h", recursive="true", deletions="true")["rows"][0]["undo_to"]
        stale = api.get("undo/plan", path="/h", to=to)["plan"]
        at.client.set("/h", b"later")
        same(api.post("undo", path="/h", to=to, plan=stale)["status"], 409, "the status for a plan that has changed")
        same(api.post("undo", path="/h", to=to, plan=api.get("undo/plan", path="/h", to=to)["plan"])["status"], 200,
             "undo")
        same([at.client.get(path).body[0] for path in ("/h", "/h/a")], [b"v", b"<b>"], "the values")

        for query in ("before_ms=1800000000", f"before_ms={2**50}&dry_run=true"):
            same(web.get(at.server.admin_port, f"/commands/drop_history?{query}", web.SUPER, "POST").status, 400, query)
        check(api.get("history", path="/h")["rows"], "a refused request has erased the history")
        dropped = web.get(at.server.admin_port, f"/commands/drop_history?before_ms={2**50}", web.SUPER, "POST")
        same(dropped.status, 200, f"drop_history: {dropped.body}")
        check(not servers.files_hold(at.journal(), b"later"),
              "a dropped value is still in the journal")
        at("get", "/h", "--at", start, fails=True)


def backups(options):
    with site(options) as at:
        at.create("/b", b"one")
        at.queue("/b/queue", 12, 1)
        file = at.server.home / "backup"
        quorate(options, "backup", file, "--admin", f"127.0.0.1:{at.server.admin_port}", *SUPER)
        at.create("/b/new")
        quorate(options, "shell", "--server", f"127.0.0.1:{at.server.port}", "setquota", "-n", 9, "/b")
        point = at.client.set("/b", b"two").zxid
        at("rm", "-r", "/b")

        quorate(options, "verify", file)
        same(quorate(options, "get", "/b", "--backup", file).stdout.strip(), "one", "the value in the backup")
        quorate(options, "diff", "/", "--backup", file, "--server", f"127.0.0.1:{at.server.port}/b", fails=True)
        same(len(lines(at("diff", "/b", "--backup", file, "--json"))), 3, "differences from the backup")
        at("load", "/b", text=quorate(options, "dump", "/b", "--backup", file).stdout)
        same(at("diff", "/b", "--backup", file).stdout, "", "differences after the load")
        same(at.next_number("/b/queue"), 12, "the next number")

        at.server.stop()
        restored = servers.tested(options, {"forceSync": "no"})
        try:
            restore = ("restore", file, restored.data, "--history", at.server.data / "history", "--to")
            check("the journal ends" in quorate(options, *restore, "0s", fails=True).stderr,
                  "a late point")
            quorate(options, *restore, point)
            same(sorted(protocol.opened(restored.start().port).children("/b").body[0]), ["new", "queue"],
                 "restored children")
            same(protocol.opened(restored.port).get("/b").body[0], b"two", "the restored value")
            statistics = protocol.opened(restored.port).get("/zookeeper/quota/b/zookeeper_stats").body[0]
            check(statistics.startswith(b"count=4,bytes=3"), f"the quota's statistics: {statistics}")
        finally:
            restored.destroy()
        damaged = bytearray(file.read_bytes())
        damaged[len(damaged) // 2] ^= 1
        file.write_bytes(damaged)
        quorate(options, "verify", file, fails=True)
        quorate(options, "get", "/b", "--backup", file, fails=True)


OLD_DUMP = '{"format":"quorate-dump","version":1,"znodes":[{"path":"/"},{"path":"/item-0000000041"}]}'
DUMP = '{"format":"quorate-dump","version":1,"znodes":[{"path":"/","counter":100},{"path":"/item-0000000041"}]}'


def counters(options):
    with site(options) as at:
        at.queue("/from", 20, 3)
        dump = at("dump", "/from").stdout
        for path, text, number in (("/copy", dump, 20), ("/old", OLD_DUMP, 42), ("/new", DUMP, 100)):
            warned = "sequence counters" in at("load", path, text=text).stderr
            same((warned, at.next_number(path) == number), (options.zookeeper, not options.zookeeper),
                 f"the load to {path}")


def check_fallback(at):
    at.create("/f")
    for command in (("history", "/f"), ("get", "/f", "--at", "1m"), ("undo", "/f", "--to", "1m"), ("diff", "/f", "1m")):
        said = at(*command, fails=True).stderr
        check("history" in said, said)
    with subprocess.Popen([at.options.quorate, "watch", "/f", "--from", "1m", "--count", "1", "--server",
                           f"127.0.0.1:{at.server.port}"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                          text=True) as watch:
        try:
            waiting.until(lambda: at.client.set("/f", b"x") and watch.poll() is not None, 60, "a plain watch fires",
                          every=0.1)
        finally:
            watch.kill()
        same(watch.stdout.readline(), "resync /f\n", "the first line")


def no_history(options):
    with site(options, {} if options.zookeeper else {"history.enabled": "false"}) as at:
        check_fallback(at)
        same(at.journal(), [], "journal files")


def gaps_and_limits(options):
    with site(options, {"snapCount": "100"}) as at:
        start = at.create("/g", b"0")
        for number in range(3):
            for _ in range(300):
                at.client.set("/g", f"value{number}".encode())
            at.restart()

        def damage():
            file = next(file for file in at.journal() if b"value1" in journals.readable(file))
            content = bytearray(file.read_bytes())
            content[next(end for end, body in journals.blocks(bytes(content)) if b"value1" in body) - 3] ^= 1
            file.write_bytes(content)

        at.restart(damage)
        last = at.client.set("/g", b"last").zxid
        listed = at("history", "/g")
        check("gap" in listed.stderr and "value0" in listed.stdout, listed.stderr)
        at("undo", "/g", "--to", start, "--yes", fails=True)
        same(at("get", "/g", "--at", last - 1).stdout.strip(), "value2", "the past after the gap")
        check("resync /g" in at("watch", "/g", "--from", start, "--count", 601).stdout,
              "watch says where changes are missing")
        check(int(figures(at.server)["history_gaps"]) > 0, "the gap is counted")

        at.restart(**{"history.maxSize": "1MiB"})
        for _ in range(60):
            at.client.set("/g", os.urandom(100_000))
        waiting.until(lambda: int(figures(at.server)["history_oldest_zxid"]) > last, 60, "old files go")
        waiting.until(lambda: int(figures(at.server)["history_bytes"]) <= 1 << 20, 60, "the journal keeps its limit")


def main():
    options = servers.arguments(__doc__.splitlines()[0]).parse_args()
    report = cases.Report(options.only)
    report.run("counters in dump and load", counters, options)
    report.run("a server without history", no_history, options)
    if not options.zookeeper:
        report.run("a mistake is found and undone", a_mistake, options)
        report.run("the changes of one session", one_session, options)
        report.run("the end of a large session", a_large_session, options)
        report.run("a znode is created again during the undo", created_again, options)
        report.run("permissions", permissions, options)
        report.run("differences are shown", differences_are_shown, options)
        report.run("over HTTP", over_http, options)
        report.run("backups", backups, options)
        report.run("gaps and limits", gaps_and_limits, options)
    return report.finish()


if __name__ == "__main__":
    main()
