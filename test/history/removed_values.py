"""A client on another machine cannot read values that were removed before it came (H-418, H-419)."""

import contextlib
import os
import socket
import subprocess
import sys
import threading

from harness import cases, protocol, runner, servers, web
from harness.api import Api, digest_entry, refused
from harness.cases import check, same
from harness.command_line import SUPER
from harness.history_site import quorate, site

# A connection to this address of the test's own network also comes from it, and so is not from loopback.
REMOTE = "10.77.0.1"
REMOVED = ("pasted-password", "deleted-token", "token-name")
GET_CHANGES, SUBTREE_WITH_DATA = 7001, 5


@contextlib.contextmanager
def after_removals(options, settings=None):
    """Yields the site, and a zxid at which the removed values were there."""
    with site(options, {"clientPortAddress": "0.0.0.0", "admin.anonymousReads": "true", **(settings or {})}) as at:
        at.create("/app")
        at.create("/app/url", b"pasted-password")
        point = at.create("/app/token-name", b"deleted-token")
        at.client.set("/app/url", b"corrected")
        at.client.delete("/app/token-name")
        yield at, point


def remotely(at, *arguments, **how):
    done = quorate(at.options, *arguments, "--server", f"{REMOTE}:{at.server.port}", **how)
    return done.stdout + done.stderr


def leaks(answer):
    return [value for value in REMOVED if value in str(answer)]


def commands(options):
    with after_removals(options) as (at, point):
        for login in ((), ("--auth", "anybody:anything")):
            listed = remotely(at, "history", "-R", "/app", *login)
            same(leaks(listed), [], "what history shows")
            check("corrected" in listed and "history.showRemovedTo" in listed, listed)
        for words in (("dump", "/app", "--at", point), ("get", "/app/url", "--at", point), ("diff", "/app", point),
                      ("ls", "/app", "--at", point), ("undo", "/app", "--to", point, "--yes"),
                      ("undo", "/app/url", "--to", point, "--yes", "--force")):
            answer = remotely(at, *words, fails=True)
            check(not leaks(answer) and "an operator can" in answer, f"{words}: {answer}")
        same((at.client.get("/app/url").body[0], at.client.children("/app").body[0]), (b"corrected", ["url"]),
             "the znodes after the refused undos")


def who_sees_all(options):
    with after_removals(options) as (at, point):
        at.create("/own", b"of-alice", acl=[digest_entry("alice:password")])
        at.client.delete("/own")
        check("of-alice" in remotely(at, "history", "/own", "--auth", "alice:password"), "a named login")
        same(leaks(at("dump", "/app", "--at", point).stdout), list(REMOVED), "what loopback sees")
        same(leaks(remotely(at, "dump", "/app", "--at", point, *SUPER)), list(REMOVED), "what an operator sees")
        at.restart(**{"history.showRemovedTo": "anyone"})
        remotely(at, "undo", "/app", "--to", point, "--yes")
        same(at.client.get("/app/token-name").body[0], b"deleted-token", "the restored value")


def page_from(client, zxid):
    """The bytes of a page of the changes below /app."""
    position = protocol.long(zxid) + protocol.integer(0) + protocol.long(0)
    client.send(GET_CHANGES,
                protocol.buffer("/app") + protocol.integer(SUBTREE_WITH_DATA) + position + protocol.integer(1 << 20))
    return bytes(client.receive())


def resumed_feeds(options):
    with after_removals(options) as (at, point):
        first = protocol.Connection(at.server.port, host=REMOTE)
        session = first.connect()
        first.close()
        brief = at.create("/app/brief", b"while-away")
        at.client.delete("/app/brief")
        again = protocol.Connection(at.server.port, host=REMOTE)
        again.connect(session=session.id, password=session.password)
        check(b"while-away" in page_from(again, brief), "a resumed session misses a change")
        same(leaks(page_from(again, point)), [], "what it sees of the time before")

        watch = subprocess.Popen([options.quorate, "watch", "-R", "/app", "--from", str(brief - 1), "--data", "--count",
                                  "1", "--server", f"{REMOTE}:{at.server.port}"], stdout=subprocess.PIPE, text=True)
        try:
            same(watch.stdout.readline(), "resync /app\n", "the first line of a feed with a new session")
            at.client.set("/app/url", b"next")
            check('data_changed /app/url "next"' in watch.communicate(timeout=60)[0], "the feed goes on")
        finally:
            watch.kill()
            watch.wait()


def over_http(options):
    with after_removals(options) as (at, point):
        api = Api(at.server, **{"X-Forwarded-For": "10.77.0.9"})
        subtree = {"path": "/app", "recursive": "true"}
        listed = api.get("history", **subtree)
        same((leaks(listed), listed["incomplete"]), ([], True), "the listing")
        refused(api.get("undo/plan", path="/app", to=point), 403, "NoAuth")
        page = api.get("changes", **subtree, data="true", zxid=point + 1)
        same((leaks(page), [each["after"]["data"] for each in page["changes"]]), ([], ["corrected"]), "a missed set")
        page = api.get("changes", **subtree, data="true", zxid=page["next_zxid"])
        same((leaks(page), page["state"], page["incomplete"]), ([], "not_kept", True), "a missed delete")
        for trusted in (Api(at.server), Api(at.server, web.SUPER["Authorization"], **api.headers)):
            same(leaks(trusted.get("history", **subtree)), list(REMOVED), "what a trusted caller sees")


@contextlib.contextmanager
def proxy_to(port):
    """Yields the port of a proxy that passes remote connections on from loopback."""
    def carry(source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                target.sendall(data)
            target.shutdown(socket.SHUT_WR)

    def serve():
        with contextlib.suppress(OSError):
            while True:
                ends = listener.accept()[0], socket.create_connection(("127.0.0.1", port))
                for way in (ends, ends[::-1]):
                    threading.Thread(target=carry, args=way, daemon=True).start()

    with socket.create_server((REMOTE, 0)) as listener:
        threading.Thread(target=serve, daemon=True).start()
        yield listener.getsockname()[1]


def behind_a_proxy(options):
    for audience, wanted in (("local", list(REMOVED)), ("named", [])):
        with after_removals(options, {"history.showRemovedTo": audience}) as (at, _), proxy_to(at.server.port) as port:
            listing = ("history", "-R", "/app", "--json", "--server", f"{REMOTE}:{port}")
            same(leaks(quorate(options, *listing).stdout), wanted, f"what a stranger sees with {audience}")
            same(leaks(quorate(options, *listing, *SUPER).stdout), list(REMOVED), "what an operator sees")


def main():
    parser = servers.arguments(__doc__)
    parser.add_argument("--inside", action="store_true", help="the network namespace exists already")
    options = parser.parse_args()
    if not options.inside:
        os.execvp("unshare", ["unshare", "--map-root-user", "--net", *runner.this_test(), *sys.argv[1:], "--inside"])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["ip", "address", "add", f"{REMOTE}/32", "dev", "lo"], check=True)
    report = cases.Report(options.only)
    report.run("the commands show no removed value", commands, options)
    report.run("who sees all", who_sees_all, options)
    report.run("resumed feeds", resumed_feeds, options)
    report.run("over HTTP", over_http, options)
    report.run("behind a proxy on loopback", behind_a_proxy, options)
    return report.finish()


if __name__ == "__main__":
    main()
