"""1,000 requests that wait at once, for the change feed (H-604) or for a list (W-504)."""

import base64
import contextlib
import http.client
import json
import resource
import select

from harness import cases, protocol, servers, waiting, web
from harness.api import Api, alone, create, digest_entry, root
from harness.cases import check, same

WAITERS = 1000
USERS = 50


class Follower:
    """One connection, which asks for the changes of a path from where its last answer has ended."""

    def __init__(self, server, path, position, recursive=False, user=None):
        self.link = http.client.HTTPConnection("127.0.0.1", server.admin_port, timeout=120)
        self.link.connect()
        self.target = f"/api/v1/changes?path={path}&recursive={json.dumps(recursive)}&data=true"
        self.headers = {"Authorization": "Basic " + base64.b64encode(f"{user}:pw".encode()).decode()} if user else {}
        self.position = position

    def ask(self, wait_ms=30_000):
        self.link.request("GET", f"{self.target}&zxid={self.position}&wait_ms={wait_ms}", headers=self.headers)
        return self

    def answer(self):
        response = self.link.getresponse()
        found = {**json.loads(response.read()), "status": response.status}
        self.position = found.get("next_zxid", self.position)
        return found

    def changes(self):
        """On a slow machine a wait may have ended before the change."""
        def found():
            answer = self.answer()
            same(answer["status"], 200, f"the answer {answer}")
            return [(each["path"], each["after"]["data"]) for each in answer["changes"]] or not self.ask()

        return waiting.until(found, 120, f"a change for {self.target}")


class ListFollower(Follower):
    """Its position is a tag."""

    def ask(self, wait_ms=30_000):
        self.link.request("GET", f"/api/v1/children?path=/services&data=true&tag={self.position}&wait_ms={wait_ms}")
        return self


def answered(followers):
    poller = select.poll()
    for follower in followers:
        poller.register(follower.link.sock, select.POLLIN)
    ready = {number for number, _ in poller.poll(0)}
    return [each for each in followers if each.link.sock.fileno() in ready]


def await_full(server, followers, position):
    """Waits until one more is refused, which shows that all of `followers` wait at once."""
    def is_full():
        returned = answered(followers)
        for follower in returned:
            answer = follower.answer()  # Its wait is over, or the last extra request has taken its place.
            is_quiet = answer.get("changes") == [] or answer.get("tag") == follower.position
            check(is_quiet or answer.get("error") == "Busy", f"a request has got {answer}")
            follower.ask()
        extra = Follower(server, "/quiet", position)
        with contextlib.closing(extra.link):
            return not returned and extra.ask(1).answer().get("error") == "Busy" and not answered(followers)

    waiting.until(is_full, 120, f"{len(followers)} requests wait", every=0.1)


def others_are_served(server):
    for path in ("/livez", "/readyz", "/metrics", "/commands/monitor", "/api/v1/cluster", "/api/v1/children?path=/",
                 "/api/v1/changes?path=/", "/api/v1/history?path=/app"):
        same(web.get(server.admin_port, path).status, 200, path)


def a_thousand_wait(server, client, stack):
    """They all come from the address of the probes, connect before the first one asks, and log in with passwords."""
    create(client, "/app", acl=[digest_entry(f"user{each}:pw") for each in range(USERS)] + list(protocol.OPEN_ACL))
    create(client, "/app/private", acl=[digest_entry(f"user{each}:pw") for each in range(USERS)])
    start = root(server).get("changes", path="/")["next_zxid"]
    subtree = [Follower(server, "/app", start, True, f"user{each % USERS}") for each in range(WAITERS - 400)]
    anonymous = [Follower(server, "/app", start, True) for _ in range(200)]
    single = [Follower(server, f"/other-{each}", start) for each in range(200)]
    followers = subtree + anonymous + single
    for follower in followers:
        stack.callback(follower.ask().link.close)
    await_full(server, followers, start)
    others_are_served(server)

    # A change wakes only those whom it concerns, and who may see it.
    create(client, "/other-1", b"one")
    create(client, "/other-2")
    create(client, "/other-1/below")
    same(single[1].changes(), [("/other-1", "one")], "the changes of one znode")
    same(single[2].changes(), [("/other-2", "")], "the changes of another")
    single[1].ask(), single[2].ask()
    root(server).post("znode/set", path="/app/private", data="secret", version=-1)
    others_are_served(server)
    for follower in subtree:
        same(follower.changes(), [("/app/private", "secret")], "the changes of a user")
        follower.ask()
    await_full(server, followers, start)
    create(client, "/app/public", b"news")
    others_are_served(server)
    for follower in subtree + anonymous:
        same(follower.changes(), [("/app/public", "news")], "the next changes")
        follower.ask()
    await_full(server, followers, start)

    # Clients that have gone leave their places to others before their waits are over.
    for follower in anonymous:
        follower.link.close()
    late = Follower(server, "/quiet", start)
    stack.callback(late.link.close)
    waiting.until(lambda: late.ask(1).answer()["status"] == 200, 10, "a place is free", every=0.1)


def a_thousand_wait_for_a_list(server, client, stack):
    """They take the places of the feed's requests. The list is too long for one time slice."""
    create(client, "/services")
    for number in range(200):
        create(client, f"/services/{number}", b"address")
    start = root(server).get("changes", path="/")["next_zxid"]
    tag = Api(server).get("children", path="/services", data="true")["tag"]
    followers = [ListFollower(server, "/services", tag) for _ in range(WAITERS)]
    for follower in followers:
        stack.callback(follower.ask().link.close)
    await_full(server, followers, start)
    client.set("/services/0", b"moved")
    others_are_served(server)
    for follower in followers:
        while (answer := follower.answer()).get("tag") == tag:  # On a slow machine a wait may have ended before.
            follower.ask()
        same(answer.get("children", [answer])[0].get("data"), "moved", "the first child")


def a_quiet_wait_advances(server, client, stack):
    start = root(server).get("changes", path="/")["next_zxid"]
    follower = Follower(server, "/quiet", start).ask(500)
    stack.callback(follower.link.close)
    create(client, "/elsewhere")
    waiting.until(lambda: same(follower.answer()["changes"], [], "changes") or follower.position != start
                  or not follower.ask(500), 60, "the position advances")


def few_descriptors(options):
    """Waiting requests must not take the descriptors that the log needs."""
    server = web.with_admin(servers.tested(options, {"forceSync": "no"}))
    server.wrapper = ("prlimit", "--nofile=512:512")
    with contextlib.ExitStack() as stack:
        stack.callback(server.destroy)
        web.await_status(server.start().admin_port, "/readyz", 200)
        start = root(server).get("changes", path="/")["next_zxid"]
        followers = [Follower(server, "/quiet", start).ask() for _ in range(32)]
        for follower in followers:
            stack.callback(follower.link.close)
        await_full(server, followers, start)
        check("ulimit -n" in root(server).get("changes", path="/", wait_ms=1)["message"], "the advice")
        others_are_served(server)


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    with alone(options, {}) as server:
        for case in (a_quiet_wait_advances, a_thousand_wait_for_a_list, a_thousand_wait):
            name = case.__name__.replace("_", " ")
            if case is not a_quiet_wait_advances and most < 8 * WAITERS:
                report.not_tested(name, "the limit of open files is below 8,000")
                continue
            with contextlib.ExitStack() as stack:
                client = stack.enter_context(contextlib.closing(protocol.opened(server.port, 40000)))
                report.run(name, case, server, client, stack, before_failure=server.log_tail)
    report.run("few descriptors", few_descriptors, options)
    report.finish()


if __name__ == "__main__":
    main()
