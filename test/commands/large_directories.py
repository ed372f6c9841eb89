"""Commands and the console on a directory whose list exceeds the reply limit; with --zookeeper, the fallback."""

import json
import logging
import pathlib
import tempfile
import threading

from harness import cases, keeper, protocol, servers, web
from harness.cases import check, same
from harness.commands import Commands

GET_CHILDREN_PAGE = 7003
OK, TOO_LARGE, BAD_ARGUMENTS, NO_NODE, NO_AUTH = 0, -5, -8, -101, -102
# A server with 512 MiB of address space lists at most 32 MiB at once. ZooKeeper's clients take 1 MiB by default.
NAME_BYTES, NAMES = 4000, 9000


def page_request(path, anchors=(), size=1000):
    return (protocol.buffer(path) + protocol.integer(size) + protocol.long(0) + protocol.long(0)
            + protocol.vector(anchors, protocol.buffer) + protocol.boolean(False))


class Directories(Commands):
    def __init__(self, options, home, server):
        super().__init__(options, home, [server.port], None)
        self.server = server
        self.can_page = not options.zookeeper

    def fill(self, root, names):
        self.zk.ensure_path(root)
        for first in range(0, len(names), 200):
            batch = self.zk.transaction()
            for name in names[first:first + 200]:
                batch.create(f"{root}/{name}")
            check(all(isinstance(result, str) for result in batch.commit()), "creates")

    def beyond_the_reply_limit(self):
        names = [f"{number:05}".ljust(NAME_BYTES, "x") for number in range(NAMES if self.can_page else 500)]
        self.fill("/big", names)
        if self.can_page:
            same(protocol.opened(self.server.port).children("/big").error, TOO_LARGE, "a plain getChildren")
        check(self.lines("ls", "/big") == names, "ls")
        check(self.lines("ls", "-R", "/big") == ["/big", *(f"/big/{name}" for name in names)], "ls -R")
        check(self.lines("shell", "ls", "/big") == [f"[{', '.join(names)}]"], "the shell's ls")
        same(len(self.lines("tree", "/big")), 1 + len(names), "lines of tree")
        same(len(self.lines("find", "/big")), 1 + len(names), "lines of find")
        same(len(json.loads(self.run("dump", "/big"))["znodes"]), 1 + len(names), "znodes of dump")
        with self.start("shell", terminal=True) as shell:
            shell.expect("CONNECTED")
            self.zk.create("/big/last-one")
            shell.type("stat /big/la\t")
            shell.expect("st-one")
        self.zk.delete("/big/last-one")
        if self.can_page:
            self.in_the_console(names)
        self.run("rm", "-r", "/big")
        same(self.zk.exists("/big"), None, "the directory after rm -r")

    def in_the_console(self, names):
        found, after = [], ""
        while after is not None:
            answer = web.get(self.server.admin_port, f"/api/v1/children?path=/big&limit=1000&after={after}")
            page = json.loads(answer.body)
            found, after = found + [child["name"] for child in page["children"]], page["next"]
        check(found == names, "the console's pages")

    def copies_and_moves(self):
        names = [f"{number:04}".ljust(300, "x") for number in range(1500)]
        self.fill("/from", names)
        self.run("cp", "-r", "/from", "/copy")
        self.run("mv", "/copy", "/moved")
        check(sorted(self.zk.get_children("/moved")) == names, "the children after cp and mv")
        same(self.zk.exists("/copy"), None, "the source of mv")

    def while_it_changes(self):
        staying = [f"stay{number:04}".ljust(1000, "x") for number in range(1000)]
        going = [f"go{number:04}".ljust(1000, "x") for number in range(1000)]
        self.fill("/busy", [name for pair in zip(staying, going) for name in pair])
        is_over = threading.Event()

        def churn():
            while not is_over.is_set():
                for stays, goes in zip(staying[::7], going[::7]):
                    failing = self.zk.transaction()
                    failing.delete(f"/busy/{stays}")
                    failing.delete("/missing")
                    failing.commit()
                    self.zk.delete(f"/busy/{goes}")
                    self.zk.create(f"/busy/{goes}")

        thread = threading.Thread(target=churn)
        thread.start()
        try:
            for _ in range(10):
                listed = self.lines("ls", "/busy")
                check([name for name in listed if name.startswith("stay")] == staying, "the children that stay")
                same(len(listed), len(set(listed)), "distinct names")
        finally:
            is_over.set()
            thread.join()

    def the_shell_keeps_its_session_and_watches(self):
        self.fill("/watched", ["a"])
        with self.start("shell") as shell:
            shell.type("create -e /mine\nget -w /watched\nls -w /watched\n")
            shell.expect("[a]")
            self.zk.create("/watched/b")
            shell.expect("NodeChildrenChanged")
            self.zk.set("/watched", b"x")
            shell.expect("NodeDataChanged")
            check(self.zk.exists("/mine") and b"Disconnected" not in shell.output, shell.output)

    def bad_requests(self):
        client = protocol.opened(self.server.port)
        client.create("/closed", acl=[(4, "world", "anyone")])
        client.create("/closed/secret")
        for body, error, what in ((page_request("/closed"), NO_AUTH, "a closed directory"),
                                  (page_request("/", ["closed/secret"]), BAD_ARGUMENTS, "a path as an anchor"),
                                  (page_request("/", [""]), BAD_ARGUMENTS, "an empty anchor"),
                                  (page_request("/", size=-1), BAD_ARGUMENTS, "a negative size"),
                                  (page_request("/" + "p" * 1000, ["a"] * 1000), BAD_ARGUMENTS, "costly anchors"),
                                  (page_request("/", ["a"] * 1025), TOO_LARGE, "too many anchors"),
                                  (page_request("/")[:-1], TOO_LARGE, "a short request"),
                                  (page_request("/missing"), NO_NODE, "a missing directory")):
            same(client.call(GET_CHILDREN_PAGE, body).error, error, what)
        same(client.ping().error, OK, "a ping afterwards")

    def keepers_znodes(self):
        for path in ("/", "/keeper"):
            same(self.lines("ls", path), sorted(self.zk.get_children(path)), f"the children of {path}")


def main():
    options = servers.arguments(__doc__).parse_args()
    logging.disable(logging.CRITICAL)
    report = cases.Report(options.only)
    server = servers.tested(options, {"forceSync": "no"})
    if not options.zookeeper:
        web.with_admin(server).settings.update(keeper.ON, treeMemoryLimitInMb="100")
        server.wrapper = ("prlimit", f"--as={512 << 20}")
    with tempfile.TemporaryDirectory(prefix="quorate-test-directories-") as directory:
        test = Directories(options, pathlib.Path(directory), server.start())
        for case in (test.beyond_the_reply_limit, test.copies_and_moves, test.while_it_changes,
                     test.the_shell_keeps_its_session_and_watches,
                     *([test.bad_requests, test.keepers_znodes] if test.can_page else [])):
            report.run(case.__name__.replace("_", " "), case, before_failure=server.log_tail)
        test.zk.stop()
    report.finish()


if __name__ == "__main__":
    main()
