"""What one member says about the whole cluster: members, leaders, sessions and traffic, and quorate why."""

import contextlib
import json

from harness import cases, protocol, servers, waiting, web
from harness.cases import check, same
from harness.cluster import Cluster
from harness.cluster_api import ALICE_HASH, call, name_of, until, why

EPHEMERAL = 1
ALICE = {"Authorization": "digest alice:wonder"}
ONLY_ALICE = [(31, "digest", f"alice:{ALICE_HASH}")]


def address_of(connection):
    return "{}:{}".format(*connection.socket.getsockname())


def ended(server, session, headers=None):
    def is_whole(answer):
        return answer["session"]["state"] == "ended" and not answer["unreachable"]

    return until(server, f"session?id={session}", is_whole, f"{session} ends", headers)["session"]


def alice_at(server):
    connection = protocol.opened(server.port)
    same(connection.auth("digest", "alice:wonder").error, 0, "the login")
    return connection


# A standalone server, where no lost leader can disconnect a client first.


def session_ends(server, options):
    vanished = protocol.opened(server.port, 3000)
    vanished.close()
    silent, polite = protocol.opened(server.port, 1000), protocol.opened(server.port)
    address = address_of(silent)
    polite.close_session()
    found = ended(server, name_of(silent))
    same((found["cause"], found["address"], found["disconnected_ms"]), ("expired", address, None), "the silent one")
    check("was silent on server 1" in found["reason"], found["reason"])
    check(found["ended_ms"] - found["last_heard_ms"] >= 900, f"it was silent for its timeout: {found}")
    found = ended(server, name_of(vanished))
    check(found["cause"] == "expired" and "closed by the client or the network" in found["reason"], found)
    same(ended(server, name_of(polite))["cause"], "closed", "the one that said goodbye")
    for query, has_closed in (("", False), ("?closed=true", True)):
        listed = [each["id"] for each in call(server, f"sessions/ended{query}")[1]["sessions"]]
        same((name_of(silent) in listed, name_of(polite) in listed), (True, has_closed), f"the list{query}")
    told = why(options, server, "session", str(silent.session.id))
    check(told.returncode == 0 and f"Session {name_of(silent)} expired" in told.stdout, told)
    check("Silent since" in told.stdout, told)
    told = why(options, server, "session", name_of(polite), "--json")
    same(json.loads(told.stdout)["session"]["cause"], "closed", "--json")
    unknown = why(options, server, "session", "0x77")
    check(unknown.returncode == 1 and "does not exist" in unknown.stderr, unknown)
    same(why(options, server, "session", "0x1 HTTP").returncode, 2, "the exit code for a malformed id")


def acls(server):
    alice = alice_at(server)
    alice.create("/vault", acl=ONLY_ALICE)
    alice.create("/vault/open")
    for path in ("/vault/open/secret", "/public"):
        same(alice.create(path, flags=EPHEMERAL).error, 0, path)
        alice.get(path, watch=True)
    alice.children("/", watch=True)
    route = f"session?id={name_of(alice)}"
    found = call(server, route)[1]["session"]
    same((found["ephemeral_count"], found["ephemerals"], found["identities"]), (2, ["/public"], None), "anonymous")
    watches = sorted((each["path"], each["kind"]) for each in found["watches"])
    same(watches, [("/", "children"), ("/public", "data")], "watches")
    found = call(server, route, ALICE)[1]["session"]
    same((found["ephemerals"], found["identities"]), (["/public", "/vault/open/secret"], None), "as its owner")
    same(call(server, route, web.SUPER)[1]["session"]["identities"], ["digest:alice"], "as the super user")

    def shows_secret(answer):
        alice.get("/vault/open/secret")
        return "/vault/open/secret" in [each["path"] for each in answer["paths"]]

    until(server, "traffic", shows_secret, "its owner sees the traffic", ALICE)
    traffic = until(server, "traffic", lambda answer: not shows_secret(answer) and answer["hidden"]["reads"], "hidden")
    check("secret" not in json.dumps(traffic), traffic)
    for route, body in (("session/end", {"id": name_of(alice)}), ("leader/transfer", {"server": 1})):
        same([call(server, route, login, body)[0] for login in (None, ALICE)], [401, 403], route)
    same(call(server, "session/end", web.SUPER, {"id": name_of(alice)})[0], 200, "the super user")
    found = ended(server, name_of(alice))
    check(found["ephemerals"] == ["/public"] and "super" not in found["reason"], found)
    waiting.until(lambda: f"console:endSession:{name_of(alice)}" in server.log_tail(200), 60, "the audit log has it")


def paging_and_bad_input(server):
    clients = [protocol.opened(server.port) for _ in range(5)]
    found, after = [], ""
    while after is not None:
        page = call(server, f"sessions?limit=2{after and '&after=' + after}")[1]
        check(len(page["sessions"]) <= 2, page)
        found, after = found + [each["id"] for each in page["sessions"]], page["next"]
    same([each for each in found if each in map(name_of, clients)], [name_of(each) for each in clients], "the pages")
    for route in ("cluster?seconds=301", "sessions?after=x", "sessions?server=-1", "sessions?limit=0", "session",
                  "traffic?depth=x", "sessions/ended?closed=1", "leader/changes?limit=65"):
        same(call(server, route)[0], 400, route)
    same(call(server, "session/end", web.SUPER, {"id": "0x77"})[0], 404, "ending an unknown session")
    same(call(server, "leader/transfer", web.SUPER, {"server": 9})[1]["error"], "NotVoter", "an unknown successor")
    same([each["role"] for each in call(server, "cluster")[1]["members"]], ["standalone"], "the members")


# A cluster whose clients have loops of their own.


def healthy(cluster):
    """The leader, the followers and the term."""
    answer = until(cluster.members[1], "cluster", lambda each: each["state"] == "healthy", "the cluster is healthy")
    leader = cluster.members[int(answer["leader"])]
    return leader, cluster.followers(leader), int(answer["term"])


def everything_from_one_member(cluster):
    leader, (here, there), _ = healthy(cluster)
    alice = alice_at(there)
    alice.create("/held", flags=EPHEMERAL)

    def has_load(answer):
        alice.get("/held", watch=True)
        reports = {int(each["id"]): each["report"] for each in answer["members"]}
        report = reports[there.number]
        return all(reports.values()) and any(report["load"]["read_rate"]) and report["watches"]

    members = until(here, "cluster?seconds=300", has_load, "the load of another member shows")["members"]
    consoles = [f"http://127.0.0.1:{each.admin_port}/" for each in cluster]
    same([each["console_url"] for each in members], consoles, "the consoles")

    def has_caught_up(answer):
        return not answer["unreachable"] and any(each["ephemeral_count"] for each in answer["sessions"])

    listed = until(here, f"sessions?server={there.number}", has_caught_up, "another member knows /held", web.SUPER)
    same({each["server"] for each in listed["sessions"]}, {str(there.number)}, "the filter")
    row = next(each for each in listed["sessions"] if each["id"] == name_of(alice))
    same([row[key] for key in ("state", "address", "identities", "ephemeral_count", "watch_count")],
         ["connected", address_of(alice), ["digest:alice"], 1, 1], "the session")

    def is_busiest(answer):
        alice.get("/held/below")
        paths, clients = answer["paths"], answer["clients"]
        return paths and (paths[0]["path"], clients[0]["address"]) == ("/held", address_of(alice))

    until(leader, "traffic?depth=1", is_busiest, "the traffic of another member shows")
    waiting.until(lambda: call(here, "session/end", web.SUPER, {"id": name_of(alice)})[0] in (200, 404), 60,
                  "it ends", every=0.2)
    same(protocol.Event(alice.receive()).path, "/held", "the event of its watch")
    alice.expect_closed()
    found = ended(leader, name_of(alice), web.SUPER)
    same((found["cause"], found["ephemerals"]), ("operator", ["/held"]), "its end")
    same(found["reason"], f"An operator (digest:super) ended it through server {here.number}.", "the reason")
    check(protocol.opened(leader.port).exists("/held").error == -101, "its ephemeral is gone")


def explains(cluster, cause, depose):
    """`depose(leader, follower)` ends a term. A busy machine may end it for another reason, hence four tries."""
    for _ in range(4):
        leader, (follower, _), term = healthy(cluster)
        depose(leader, follower)
        changes = []

        def reason():
            changes[:] = [each for each in call(follower, "leader/changes")[1]["changes"] if int(each["term"]) > term]
            return {(each["cause"], each["previous_leader"]): each["reason"] for each in changes}.get(wanted)

        wanted = (cause, str(leader.number))
        try:
            with contextlib.suppress(waiting.Deadline):
                return waiting.until(reason, 5, cause, every=0.05)
        finally:
            if not leader.is_running():
                leader.start()
    raise cases.Failure(f"the cause is not {cause}: {changes}")


def transfer(_leader, follower):
    def takes_over():
        answer = call(follower, "leader/transfer", web.SUPER, {"server": follower.number})
        return answer == (200, {"leader": str(follower.number)})

    waiting.until(takes_over, 60, "the follower takes over", every=0.2)


def drain(leader, follower):
    web.command(leader, "set_degradation?level=drained", web.SUPER, "POST")
    try:
        former = (None, str(leader.number))
        until(follower, "cluster", lambda each: each["leader"] not in former, "another one leads")
    finally:
        web.command(leader, "set_degradation?level=normal", web.SUPER, "POST")


def pause(leader, follower):
    leader.pause()
    try:
        former = (None, str(leader.number))
        answer = until(follower, "cluster", lambda each: each["leader"] not in former, "another one leads")
        check(str(leader.number) in answer["unreachable"] and answer["state"] != "healthy", answer)
    finally:
        leader.resume()


def without_quorum(cluster, options):
    leader, (survivor, other), _ = healthy(cluster)
    other.kill()
    answer = until(survivor, "cluster", lambda each: each["state"] == "degraded" and len(each["unreachable"]) == 1,
                   "one is missed")
    check(f"Server {other.number} is down" in answer["summary"], answer["summary"])
    leader.kill()
    answer = until(survivor, "cluster", lambda each: each["state"] == "no_quorum" and not each["leader"], "no quorum")
    same(sorted(each["status"] for each in answer["members"]), ["down", "down", "up"], "the members")
    for route in ("sessions?read_level=session", "sessions/ended", "traffic"):
        same(len(call(survivor, route)[1]["unreachable"]), 2, route)
    same(call(survivor, "leader/transfer", web.SUPER, {"server": survivor.number})[0], 503, "a transfer")
    told = why(options, survivor, "leader")
    check(told.returncode == 0 and "reaches 1 of 3 voters" in told.stdout and "was elected at" in told.stdout, told)


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    cluster = Cluster(options, settings={"clientLoops": "2"})
    for member in cluster:
        web.with_admin(member).launch()
    settings = {"tickTime": "200", "maxSessionTimeout": "60000", "audit.enable": "true"}
    server = web.with_admin(servers.tested(options, settings)).start()
    report.run("why sessions end", session_ends, server, options, before_failure=server.log_tail)
    report.run("ACLs and logins", acls, server, before_failure=server.log_tail)
    report.run("paging and bad input", paging_and_bad_input, server, before_failure=server.log_tail)
    server.destroy()
    for member in cluster:
        member.wait_until_serving()
    for name, case, *arguments in [
        ("everything from one member", everything_from_one_member),
        ("a transfer", explains, "requested", transfer),
        ("a leader that is drained", explains, "drained", drain),
        ("a leader that stops", explains, "shutdown", lambda leader, _: leader.stop()),
        ("a leader that is killed", explains, "process_ended", lambda leader, _: leader.kill()),
        ("a leader that is paused", explains, "paused", pause),
        ("without a quorum", without_quorum, options),
    ]:
        report.run(f"cluster: {name}", case, cluster, *arguments, before_failure=cluster.log_tails)
    cluster.destroy()
    report.finish()


if __name__ == "__main__":
    main()
