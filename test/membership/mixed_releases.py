"""Clusters of 0.7.0 upgrade one server at a time, and a peer of 0.6.0 is refused with the steps that work (R-121).

Without the binaries of those releases, it only replays a greeting of 0.6.0.
"""

import contextlib
import json
import socket
import types

from harness import cases, protocol, servers, waiting
from harness.admin_servers import trio
from harness.cases import check, same
from harness.cluster import Cluster, have_the_same, have_the_same_digests, role, running, synced
from harness.cluster_load import ClusterLoad
from harness.command_line import SUPER, at, run, run_at, says, try_run
from harness.scaling import voters
from harness.upgrades import BASE_LEVEL, HIGHEST_LEVEL, await_level, lead, levels

SETTINGS = {"snapCount": "500", "maxSessionTimeout": "900000"}
SESSION_TIMEOUT = 900_000
ANSWERS = 200  # Each writer gets this many before and after a server is replaced.
GUARDED_SET_ACL = 7008
STEPS = ("stop all servers", "one server at a time to 0.7.0 first")
# What server 2 of a new cluster of 0.6.0 sent to server 1 (docs/internals/formats/peer.md, "Greeting").
OLD_GREETING = bytes.fromhex(
    "51554f525045455242adcb462cae7e456600000001000a000d0000000000000000000000000000000000000002000000026ad556"
    "31db67221fd5aa43b3580fd3cf42d7e7a201000001000000013498ed580000000052caa05119aedfd5000000000000000000")
VERDICT_OFFSET, NO_COMMON_VERSION = 72, 1


def cluster_of(options, binary, settings=None):
    cluster = trio(options, {**SETTINGS, **(settings or {})})
    for member in cluster:
        member.binary = binary
    return cluster


def replace(member, binary):
    same(member.stop(), 0, f"the exit code of server {member.number}")
    member.binary = binary
    return member.launch()


def guarded_set_acl(member, path):
    """Sends the request that needs level 13, and returns its error."""
    client = synced(member)
    czxid = client.exists(path).body[0].czxid
    client.send(GUARDED_SET_ACL, protocol.set_acl_body(path, protocol.OPEN_ACL) + protocol.long(czxid))
    error = client.receive_reply(protocol.OPCODES["setACL"]).error
    client.close_session()
    return error


def use_level(options, cluster, level):
    """Release 0.7.0 raises its level when a feature is first used, once the members have reported theirs."""
    first, older = cluster.members[1], types.SimpleNamespace(quorate=options.older)
    dump = json.dumps({"format": "quorate-dump", "version": 1, "znodes": [{"path": "/", "counter": 1000}]})

    def is_reached():
        if level == 6:
            run_at(older, first, "load", "/counted", "--overwrite", text=dump, code=None)
        elif level == 12:
            try_run(older, "access", "close", "/closed", *at(first), *SUPER)
        elif level == 13:
            guarded_set_acl(first, "/owned")
        return levels([first]) == {level}

    waiting.until(is_reached, 30, f"the older release is at level {level}", every=0.2)
    await_level(cluster, level)


def the_level_waits(options, cluster, level, pinned):
    """`pinned` is the last member of the older release."""
    for member in cluster.followers(pinned):
        check(guarded_set_acl(member, "/owned") != 0, f"server {member.number} took a request above the level")
        if level < 12:
            says(run(options, "access", "close", "/closed", *at(member), *SUPER, code=1), f"server {pinned.number}")
    same(levels(cluster), {level}, "the levels beside a pinned member")


def rolling_upgrade(options, level, pin, new_leads):
    with running(cluster_of(options, options.older, {"maxFeatureLevel": str(pin)} if pin else {})) as cluster:
        owner = synced(cluster.members[1], timeout=SESSION_TIMEOUT)
        same(owner.create("/owned", flags=1).error, 0, "the ephemeral znode")
        use_level(options, cluster, level)
        leader, loads = cluster.leader(), []
        first, second = cluster.followers(leader)
        for member in (first, second, leader):
            if pin and member is leader:
                the_level_waits(options, cluster, level, leader)
            load = ClusterLoad(cluster, f"during-{member.number}", struck=[member])
            load.go_on(ANSWERS)
            replace(member, options.quorate).wait_until_serving()
            if member is not leader:
                lead(options, cluster, first if new_leads else leader)
            load.go_on(ANSWERS, also_moving=True)
            load.end()
            load.judge(options.quorate)
            loads.append(load)
        await_level(cluster, BASE_LEVEL if pin else HIGHEST_LEVEL)  # The files still have the pin.
        check(not pin or first.logs(f"feature level is now {BASE_LEVEL}", 999), "the rise is not logged")
        same(guarded_set_acl(first, "/owned"), 0, "the request that needs level 13")
        for member in cluster:
            client = synced(member, timeout=SESSION_TIMEOUT, session=owner.session.id, password=owner.session.password)
            same(client.exists("/owned").body[0].ephemeral_owner, owner.session.id, "the owner of the ephemeral znode")
            for load in loads:
                names = client.children(load.parent).body[0]
                for writer in load.writers:
                    writer.verify(client, names, all_written=True)
        have_the_same_digests(cluster)
        return f"{sum(len(writer.acknowledged) for load in loads for writer in load.writers)} creates"


def names_the_steps(member, old_number):
    phrase = f"server {old_number} runs Quorate 0.6.0 or earlier"
    check(member.logs(phrase, 999), f"server {member.number} does not name server {old_number}")
    says(next(line for line in member.log_tail(999).splitlines() if phrase in line), *STEPS)


def all_at_once(options, cluster):
    for member in cluster:
        member.stop()
        member.binary = options.quorate
    cluster.start()


def by_way_of_the_older_release(options, cluster):
    """The server that is left out comes first, so that two servers always have a version in common."""
    for binary in (options.older, options.quorate):
        for member in sorted(cluster, key=lambda each: role(each) is not None):
            replace(member, binary).wait_until_serving()


def refusal(options, new_count, way_on):
    with running(cluster_of(options, options.refused)) as cluster:
        written = []

        def write(member):
            client = synced(member)
            for _ in range(400):
                written.append(client.create("/kept/n-", b"value", flags=2).body[0].removeprefix("/kept/"))

        same(synced(cluster.members[1]).create("/kept").error, 0, "create")
        write(cluster.members[1])
        members = list(cluster)
        new, old = members[:new_count], members[new_count:]
        (stray,), majority = sorted((new, old), key=len)
        for member in new:
            replace(member, options.quorate)
        for member in new:
            for other in old:
                names_the_steps(member, other.number)
        majority[0].wait_until_serving()
        write(majority[0])
        check(stray.is_running(), "the server that is left out has ended")
        waiting.until(lambda: not stray.answers_handshakes(), 60, "the server that is left out opens no session")

        way_on(options, cluster)
        await_level(cluster, HIGHEST_LEVEL)
        write(stray)
        same(sorted(synced(stray).children("/kept").body[0]), written, "the acknowledged writes")
        have_the_same(cluster, "/kept")
        same(voters(cluster), [1, 2, 3], "the voters")
        for member in cluster:
            same([*member.data.glob("damaged"), *member.data.glob("quarantine*")], [], "data that was set aside")
            member.stop()
            run(options, "verify", member.data)


def replayed_greeting(options):
    cluster = Cluster(options)
    try:
        first, port = cluster.members[1].launch(), cluster.peer_ports[1]

        def connected():
            with contextlib.suppress(ConnectionRefusedError):
                return socket.create_connection(("127.0.0.1", port), timeout=30)

        with waiting.until(connected, 30, "the peer port is open") as peer, peer.makefile("rb") as answers:
            peer.sendall(OLD_GREETING)
            answer = answers.read()
        same((answer[:8], answer[VERDICT_OFFSET]), (b"QUORHERE", NO_COMMON_VERSION), "the answer")
        names_the_steps(first, 2)
        for member in cluster.followers(first):
            member.launch()
        first.wait_until_serving()
        await_level(cluster, HIGHEST_LEVEL)
    finally:
        cluster.destroy()


def main():
    parser = servers.arguments(__doc__.splitlines()[0])
    parser.add_argument("--older", metavar="BIN", help="release 0.7.0, for the upgrades")
    parser.add_argument("--refused", metavar="BIN", help="release 0.6.0, for the refusals; it needs --older too")
    options = parser.parse_args()
    if options.refused and not options.older:
        parser.error("--refused needs --older")
    report = cases.Report(options.only)
    report.run("a greeting of 0.6.0 is refused", replayed_greeting, options)
    for level, pin in ((1, None), (6, None), (13, None), (1, 12), (12, 12)) if options.older else ():
        for new_leads in (False, True):
            start = f"level {level}, pinned at {pin}" if pin else f"level {level}"
            name = f"upgrade from {start}, {'new' if new_leads else 'old'} leader"
            report.run(name, rolling_upgrade, options, level, pin, new_leads)
            servers.forget_ports()
    for new_count, mix in ((1, "one new among old"), (2, "one old among new")) if options.refused else ():
        for way_on in (all_at_once, by_way_of_the_older_release):
            report.run(f"refusal: {mix}, then {way_on.__name__.replace('_', ' ')}", refusal, options, new_count, way_on)
    report.finish()


if __name__ == "__main__":
    main()
