"""quorate top and /api/v1/traffic on three servers: reply bytes, new sessions, and who causes them."""

import logging
import pathlib
import re
import signal
import tempfile

from kazoo.client import KazooClient

from harness import cases, protocol, servers, waiting, web
from harness.cases import check, same
from harness.cluster import Cluster
from harness.cluster_api import ALICE_HASH, call, until
from harness.commands import Commands
from harness.exit_codes import INVALID

SUPER = ("--auth", "super:secret")
VALUE_BYTES = 950_000


def row(answer, rows, key, name):
    return next((each for each in answer[rows] if each[key] == name), None)


class Top(Commands):
    def __init__(self, options, home, cluster):
        self.asked, self.serving = cluster.members[1], cluster.members[2]
        super().__init__(options, home, [self.asked.port], None)

    def client(self, user):
        client = KazooClient(f"127.0.0.1:{self.serving.port}", auth_data=[("digest", f"{user}:wonder")])
        client.start(60)
        return client

    def a_client_that_pulls_large_values(self):
        """Its few requests stand among thousands of small ones."""
        self.zk.create("/large", bytes(VALUE_BYTES))
        alice, flood = self.client("alice"), protocol.opened(self.serving.port)
        alice.sync("/")

        def is_counted():
            for _ in range(10):
                for _ in range(500):
                    flood.send(3, protocol.path_and_flag("/", False))
                for _ in range(500):
                    flood.receive_reply(3)
                alice.get("/large")
            self.answer = self.json("top", "--sort", "bytes", *SUPER)
            return self.answer["total"]["reply_bytes"] >= 10 * VALUE_BYTES

        waiting.until(is_counted, 60, "the replies are counted")
        answer = self.answer
        first = [answer[rows][0][key] for rows, key in (("identities", "identity"), ("paths", "path"),
                                                        ("operations", "operation"), ("addresses", "address"))]
        same(first, ["digest:alice", "/large", "getData", "127.0.0.1"], "the busiest by bytes")
        same(answer["clients"][0]["identities"], ["digest:alice"], "the busiest session")
        same(answer["identities"][0]["operations"][0]["operation"], "getData", "what alice does")
        check(answer["identities"][0]["reply_bytes"] % VALUE_BYTES < 10_000, answer["identities"])
        same(call(self.asked, "traffic", web.SUPER)[1]["operations"][0]["operation"], "exists", "the most requests")
        text = self.run("top", *SUPER).decode()
        check(any("iB" in line and "digest:alice (getData" in line for line in text.splitlines()), text)
        check("wonder" not in text and ALICE_HASH not in text and "\x1b" not in text, text)
        alice.stop()

    def a_client_that_reconnects_for_every_request(self):
        def is_counted(answer):
            bob = self.client("bob")
            bob.exists("/")
            bob.stop()
            bob.close()
            return (row(answer, "identities", "identity", "digest:bob") or {}).get("new_sessions", 0) >= 10

        answer = until(self.asked, "traffic?sort=sessions", is_counted, "bob's sessions are counted", web.SUPER)
        same(answer["identities"][0]["identity"], "digest:bob", "the most sessions")
        check(answer["addresses"][0]["new_sessions"] >= 10, answer["addresses"])
        same(answer["operations"][0]["operation"], "createSession", "the operation")

    def writes_events_and_resumes(self):
        def are_counted(answer):
            client = protocol.opened(self.serving.port)
            client.exists("/large", watch=True)
            client.set("/large", b"")
            session = client.session
            client.close()
            protocol.opened(self.serving.port, session=session.id, password=session.password).close_session()
            rows = [row(answer, "operations", "operation", name) for name in ("setData", "watchEvent", "resumeSession")]
            return all(rows) and rows[0]["reply_bytes"] and rows[1]["reply_bytes"] and rows[2]["resumed_sessions"]

        until(self.asked, "traffic", are_counted, "the replies to writes, events and resumes are counted")

    def identities_need_the_super_user(self):
        same(self.json("top")["identities"], None, "identities without a login")
        check(b"Only the super user" in self.run("top"), "the hint")

    def in_a_terminal(self):
        hostile = self.client("\x1b]0;title\x07")
        with self.start("top", "--interval", "1", "--limit", "20", *SUPER, terminal=True) as top:
            waiting.until(lambda: (hostile.exists("/"), rb"digest:\x1b]0;title\x07" in top.read().lower())[1], 60,
                          "the name is shown as text", every=0.2)
            for _ in range(2):
                top.expect("\x1b[H")
                top.expect("\x1b[?7h")
            check(b"\x1b]" not in top.output, top.output)
            top.type("\x03")
            top.finish(-signal.SIGINT)
        with self.start("top", "--interval", "3600", terminal=True) as top:
            top.expect("\x1b[?7h")
            top.type("q")
            top.finish()
        with self.start("top", "--once", "--by", "session", terminal=True) as top:
            check(b"session" in top.finish() and b"\x1b" not in top.output, top.output)
        hostile.stop()

    def long_names_fit_80_columns(self):
        user, path = "a-service-account-with-a-long-name", "/" + "long-é/" * 15 + "end"
        client = self.client(user)

        def shown(text):
            client.exists(path)
            lines = text.replace("\r", "").splitlines()
            same([line for line in lines if len(line) > 80], [], "lines beyond 80 columns")
            return lines

        def is_wrapped():
            joined = "".join(shown(self.run("top", "--by", "identity,path,session", *SUPER).decode()))
            return path in joined.replace(" ", "") and f"digest:{user}" in joined

        waiting.until(is_wrapped, 60, "whole names are printed")
        with self.start("top", "--interval", "1", "--by", "path", *SUPER, terminal=True) as top:
            def is_shortened():
                lines = shown(re.sub(r"\x1b\[[?0-9]*[a-zA-Z]", "", top.read().decode(errors="ignore")))
                return any(re.search(r"/long-é/.*\.\.\..*/end$", line) for line in lines)

            waiting.until(is_shortened, 60, "both ends of the path are shown", every=0.2)
        client.stop()

    def bad_arguments(self):
        for flag, value in (("--sort", "size"), ("--by", "color"), ("--limit", "101"), ("--interval", "0")):
            self.fails(flag, "top", flag, value, code=INVALID)
        same(call(self.asked, "traffic?sort=size")[0], 400, "an unknown order")


def main():
    options = servers.arguments(__doc__).parse_args()
    logging.disable(logging.CRITICAL)
    report = cases.Report(options.only)
    cluster = Cluster(options, settings={"forceSync": "no", "clientLoops": "2"})
    for member in cluster:
        web.with_admin(member).launch()
    for member in cluster:
        member.wait_until_serving()
    with tempfile.TemporaryDirectory(prefix="quorate-test-top-") as directory:
        test = Top(options, pathlib.Path(directory), cluster)
        for case in (test.a_client_that_pulls_large_values, test.a_client_that_reconnects_for_every_request,
                     test.writes_events_and_resumes, test.identities_need_the_super_user, test.in_a_terminal,
                     test.long_names_fit_80_columns, test.bad_arguments):
            report.run(case.__name__.replace("_", " "), case)
        test.zk.stop()
    report.finish()


if __name__ == "__main__":
    main()
