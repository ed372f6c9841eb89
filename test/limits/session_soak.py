#!/usr/bin/python3
"""An hour of short sessions, logins, TLS, HTTP locks and leader changes: each server's memory levels off (I-406).

Every round uses a new session and path, so a server that keeps anything about them keeps growing. Three lists grow
for hours before they reach their limits, so the load is shaped to fill them in the first half of the run: the user
names that PasswordLimiter remembers, the records of Disconnects, and the index of the history. The log's segments are
small, so that they are recycled early and often. The first recycled segment adds its table of old sectors to the
memory, and with the default size those 512 KiB would come in the last quarter.
A short run only checks the load itself. It keeps all of a server's threads busy, which suits ThreadSanitizer.
"""

import collections
import contextlib
import http.client
import json
import pathlib
import statistics
import tempfile
import time

from harness import cases, certificates, protocol, sasl, servers, waiting, web
from harness.cases import check, same
from harness.cluster import Cluster, figures, running

LOOK_SECONDS = 5
SESSION_MS = 4000
# One round in five closes its client session, and leaves its HTTP session to expire. The others do the opposite. Five
# is no multiple of three, so every server gets both kinds.
RARE_ROUND = 5
USER_NAMES = 1000
EPHEMERAL = 1
USER, PASSWORD = "ann", sasl.PASSWORDS["ann"]
KIB = 1 << 10
VERDICT_SECONDS_MIN = 3600  # The bounded caches and lists take a part of this to fill.
GROWTH_BYTES_MAX = 256 * KIB  # From the third quarter of the run to the fourth.


class Interrupted(Exception):
    """A request failed in a way that a leader change explains."""


class Site:
    """Three servers with TLS on every port, and the clients that come and go."""

    def __init__(self, options, home):
        authority = certificates.Authority(home)
        own = authority.issue("server")
        jaas = pathlib.Path(home) / "server.jaas"
        jaas.write_text(f'Server {{ {sasl.DIGEST} user_{USER}="{PASSWORD}"; }};')
        self.tls = authority.client_context(authority.issue("client"))
        self.cluster = Cluster(options, settings={
            **certificates.settings("ssl.", own, authority), **certificates.settings("ssl.quorum.", own, authority),
            "sslQuorum": "true", "secureClientPortAddress": "127.0.0.1", "admin.forceHttps": "true",
            "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider", sasl.JAAS: jaas,
            "clientLoops": "2", "audit.enable": "true", "snapCount": options.snap_count,
            "znode.container.checkIntervalMs": "5000", "history.maxAge": "10m", "preAllocSize": "4096"})
        for member in self.cluster:
            web.with_admin(member).settings["secureClientPort"] = servers.free_port()

    def client_session(self, member, name, user, closes):
        """Logs in with a certificate, with SASL and with a digest, and writes to a watched ephemeral znode."""
        with contextlib.closing(protocol.Connection(member.settings["secureClientPort"])) as client:
            client.socket = self.tls.wrap_socket(client.socket, server_hostname="127.0.0.1")
            client.connect(SESSION_MS)
            log_in_with_sasl(client)
            path = f"/{name}"
            replies = [client.auth("digest", f"{user}:{PASSWORD}"),
                       client.exists(path + "-never-created", watch=True),
                       client.create(path, b"new", EPHEMERAL, acl=((protocol.ALL, "auth", ""),)),
                       client.get(path, watch=True),
                       client.set(path, b"changed")]
            same([reply.error for reply in replies], [0, -101, 0, 0, 0], f"the errors of {name}")
            if closes:
                client.close_session()

    def http_session(self, member, name, closes):
        """Logs in for a token, takes a lock, renews it and lists it."""
        with self.https(member) as link:
            token = "Bearer " + call(link, "login", None, scheme="sasl", user=USER, password=PASSWORD)["token"]
            session = call(link, "session/open", token, timeout_ms=SESSION_MS)["session"]
            key = call(link, "lock/acquire", token, session=session, path=f"/locks/{name}", identifier=name)["key"]
            call(link, "session/keepalive", token, session=session)
            call(link, f"locks?path=/locks/{name}", token, method="GET")
            if closes:
                call(link, "lock/release", token, session=session, key=key)
                call(link, "session/close", token, session=session)
                call(link, "logout", token)

    def change_leader(self):
        leader = self.cluster.leader()
        successor = leader.number % len(self.cluster.members) + 1
        with self.https(leader) as link:
            call(link, "leader/transfer", web.SUPER["Authorization"], server=str(successor))

    def https(self, member):
        return contextlib.closing(
            http.client.HTTPSConnection("127.0.0.1", member.admin_port, context=self.tls, timeout=60))


def log_in_with_sasl(client):
    challenge = sasl.send_token(client, b"")[1]
    same(sasl.send_token(client, sasl.digest_client(USER).process(challenge))[0], 0, "the error of the SASL login")


def call(link, route, login, method="POST", **parameters):
    headers = {"Content-Type": "application/json", **({"Authorization": login} if login else {})}
    link.request(method, f"/api/v1/{route}", json.dumps(parameters) if method == "POST" else None, headers)
    response = link.getresponse()
    answer = json.loads(response.read())
    if response.status in (424, 503) or answer.get("error") == "NoSession":
        raise Interrupted(f"{route}: {answer}")
    same(response.status, 200, f"the status of {route} ({answer})")
    return answer


def heap_bytes(member):
    """Resident memory without the pages of files, which come and go with the machine's page cache."""
    with open(f"/proc/{member.process.pid}/status", encoding="ascii") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("RssAnon:")) * KIB


def count_znodes(cluster):
    return int(figures(cluster.leader())["znode_count"])


def run_load(site, options):
    """Returns the counts of what was done, and for each server its samples of memory in the order of their times."""
    members = list(site.cluster)
    done = collections.Counter()
    memory = {member.number: [] for member in members}
    began = time.monotonic()
    looks = rounds = 0
    while (elapsed := time.monotonic() - began) < options.seconds:
        if elapsed >= looks * LOOK_SECONDS:
            looks += 1
            for member in members:
                memory[member.number].append(heap_bytes(member))
        try:
            if elapsed >= (done["leader changes"] + 1) * options.leader_seconds:
                site.change_leader()
                done["leader changes"] += 1
            rounds += 1
            member, is_rare = members[rounds % len(members)], rounds % RARE_ROUND == 0
            site.client_session(member, f"client-{rounds}", f"user-{rounds % USER_NAMES}", closes=is_rare)
            site.http_session(member, f"program-{rounds}", closes=not is_rare)
            done["rounds"] += 1
        except (Interrupted, protocol.Closed, OSError):
            done["interrupted rounds"] += 1
            check(all(member.is_running() for member in members), "a server has ended")
        waiting.let_pass(max(0, began + rounds / options.rate - time.monotonic()))
    return done, memory


def medians(samples, parts):
    """Splits the samples into parts of equal length. A median ignores what a snapshot takes for a moment."""
    return [int(statistics.median(samples[len(samples) * at // parts:len(samples) * (at + 1) // parts]))
            for at in range(parts)]


def check_memory(memory):
    for number, samples in memory.items():
        print(f"server {number}, KiB in each twelfth of the run:", *(each // KIB for each in medians(samples, 12)))
    for number, samples in memory.items():
        third, fourth = medians(samples, 4)[2:]
        check(fourth - third <= GROWTH_BYTES_MAX,
              f"the memory of server {number} has not leveled off: {third // KIB} KiB, then {fourth // KIB} KiB")


def soak(options):
    with tempfile.TemporaryDirectory(prefix="quorate-test-soak-") as home:
        site = Site(options, home)
        with running(site.cluster) as cluster:
            znodes = count_znodes(cluster)
            done, memory = run_load(site, options)
            check(done["rounds"] > done["interrupted rounds"] and done["leader changes"],
                  f"too little of the load has run: {dict(done)}")
            for member in cluster:
                check(member.logs("is on disk, after", 1_000_000), f"server {member.number} has taken no snapshot")
            # An interrupted round can leave two znodes, because a container that never had a child is not deleted.
            waiting.until(lambda: count_znodes(cluster) <= znodes + 2 * done["interrupted rounds"],
                          120, "the znodes of the sessions and the locks are gone", every=0.5)
    counts = ", ".join(f"{count} {what}" for what, count in done.items())
    if options.seconds < VERDICT_SECONDS_MIN:
        return f"{counts}; the run is too short for a verdict on memory"
    check_memory(memory)
    return f"{counts}; memory has leveled off"


def main():
    parser = servers.arguments(__doc__.splitlines()[0])
    parser.add_argument("--seconds", type=int, default=VERDICT_SECONDS_MIN)
    parser.add_argument("--rate", type=int, default=8, help="rounds a second; each round has two sessions")
    parser.add_argument("--leader-seconds", type=int, default=20, help="time between leader changes")
    parser.add_argument("--snap-count", type=int, default=20_000, help="the servers' setting snapCount")
    options = parser.parse_args()
    cases.STUCK_SECONDS += options.seconds
    report = cases.Report(options.only)
    report.run(f"{options.seconds} seconds of short sessions", soak, options)
    return report.finish()


if __name__ == "__main__":
    main()
