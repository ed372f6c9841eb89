"""ClickHouse Keeper's extensions over the raw protocol: every operation, its errors and limits, and the setting."""

import contextlib
import subprocess

from harness import cases, keeper, protocol, servers, waiting
from harness.cases import check, same
from harness.cluster import Cluster, have_the_same_digests, running
from harness.keeper import (
    Client, check_not_exists, check_stat, check_version, children, create, create_if_not_exists, exists, filtered_list,
    get, list_recursive, list_with_data, multi, multi_read, remove_recursive, set_data, try_remove,
)  # fmt: skip

OK, ROLLED_BACK, MARSHALLING, UNIMPLEMENTED, BAD_ARGUMENTS = 0, -2, -5, -6, -8
NO_NODE, NO_AUTH, BAD_VERSION, EPHEMERAL_PARENT, NODE_EXISTS, NOT_EMPTY = -101, -102, -103, -108, -110, -111
EPHEMERAL, SEQUENTIAL = 1, 2
READ_FLAGS, WRITE_FLAGS, TTL_FLAG = {0, 1, 5, 7, 8, 10, 11, 13}, {2, 3, 4, 6, 9}, 12
REQUEST_BYTES_MAX = 0xFFFFF
REMOVED_MAX = 100_000


def without(permission):
    return ((protocol.ALL & ~permission, "world", "anyone"),)


def every_extension(path):
    return [filtered_list(path), check_not_exists(path), create_if_not_exists(path), remove_recursive(path),
            check_stat(path), try_remove(path), list_with_data(path), list_recursive(path), check_version(path)]


def make(client, *items):
    """Sends operations that must succeed. A path stands for its creation."""
    for reply in client.pipeline(*(create(item) if isinstance(item, str) else item for item in items)):
        same(reply[0], OK, f"error of one of {items}")


def expect(client, *pairs):
    for operation, error in pairs:
        same(client.call(operation)[0], error, f"error of {operation}")


def errors(client, operation):
    """The error of each element of a multi or multiRead."""
    reply = client.call(operation)
    same(reply[0], OK, "error in the header")
    return [element[1] for element in reply[1]]


def subtree(client, path):
    return sorted(client.sync().call(list_recursive(path))[1])


def is_disconnected(client):
    with contextlib.suppress(protocol.Closed):
        client.call(exists("/"))
        return False
    return True


class Extensions:
    """Three servers. `client` is at a follower, and `other` at the leader."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.leader = cluster.leader()
        self.follower = cluster.followers(self.leader)[0]
        self.client = self.other = None

    def run(self, case):
        self.client, self.other = Client(self.follower.port), Client(self.leader.port)
        case(self.client)

    def discovery(self, client):
        same(client.flags(), READ_FLAGS | WRITE_FLAGS | {TTL_FLAG}, "flags")
        config = client.call(get("/zookeeper/config"))[1]
        size = client.call(get("/keeper/max_request_size"))[1]
        check(int(size) > REQUEST_BYTES_MAX, f"the advertised size {size} does not allow for large multiReads")
        wanted = {"api_version": b"2", "max_request_size": size, "config": config,
                  "availability_zone": b"zone-%d" % self.follower.number, "feature_flags": b"\xff\xfc"}
        _, names, stat, stats, data = client.call(list_with_data("/keeper"))
        same(dict(zip(names, data)), wanted, "children of /keeper")
        same((stat.children, [each.data_length for each in stats]), (5, [len(each) for each in data]), "stats")
        for name, content in wanted.items():
            same(client.call(get(f"/keeper/{name}"))[1], content, name)
        check("keeper" in client.call(children("/"))[1], "/keeper is not listed")
        expect(client, (get("/keeper/other"), NO_NODE), (create("/keepers"), OK))

    def discovery_is_read_only(self, client):
        for path in ("/keeper", keeper.FLAGS, "/keeper/new"):
            for operation in (create(path), set_data(path, b"x"), (2, protocol.path_and_number(path, -1)),
                              create_if_not_exists(path), remove_recursive(path), try_remove(path),
                              check_version(path), check_not_exists(path), check_stat(path)):
                expect(client, (operation, BAD_ARGUMENTS))
                same(errors(client, multi(create("/beside"), operation, create("/behind"))),
                     [OK, BAD_ARGUMENTS, ROLLED_BACK], f"multi with {operation}")
        expect(client, (exists("/beside"), NO_NODE), (get(keeper.FLAGS), OK))

    def filtered_lists(self, client):
        make(client, "/f", create("/f/p", b"one"), create("/f/e", b"two", EPHEMERAL), create("/f/null", None))
        parent = client.call(exists("/f"))[1]
        for kind, wanted in ((keeper.ALL, ["e", "null", "p"]), (keeper.PERSISTENT, ["null", "p"]),
                             (keeper.EPHEMERAL, ["e"])):
            _, names, stat = client.call(filtered_list("/f", kind))
            same((sorted(names), stat), (wanted, parent), f"filter {kind}")
            for stats, data in ((False, False), (False, True), (True, False), (True, True)):
                _, names, stat, found_stats, found_data = client.call(list_with_data("/f", kind, stats, data))
                each = [client.call(get(f"/f/{name}")) for name in names]
                same((sorted(names), stat), (wanted, parent), f"filter {kind} with data")
                same(found_stats, [reply[2] for reply in each] if stats else [], "stats")
                same(found_data, [reply[1] for reply in each] if data else [], "data")
        for listing in (filtered_list, list_with_data):
            expect(client, (listing("/absent"), NO_NODE), (listing("/f", watch=True), OK))
            self.other.call(create("/f/n-", flags=SEQUENTIAL))
            self.other.call(create("/f/n-", flags=SEQUENTIAL))
            same(client.events(), [("children", "/f")], "events")
            expect(Client(self.follower.port), (listing("/f", 3), MARSHALLING))

    def recursive_lists(self, client):
        levels = [["/l/a", "/l/b"], ["/l/a/x", "/l/b/y"], ["/l/a/x/deep"]]
        make(client, "/l", *sum(levels, []))
        whole = client.call(list_recursive("/l"))[1]
        same([sorted(whole[:2]), sorted(whole[2:4]), whole[4:]], levels, "levels")
        for limit in range(7):
            same(client.call(list_recursive("/l", limit)), (OK, whole[:limit]), f"limit {limit}")
        same(client.call(list_recursive("/l/b/y")), (OK, []), "a leaf")
        check({"/l/a/x", keeper.FLAGS, "/zookeeper/quota"} <= set(subtree(client, "/")), "the root's list is short")
        expect(client, (list_recursive("/absent"), NO_NODE), (create("/l/c"), OK))
        same(client.events(), [], "events")

    def checks(self, client):
        make(client, create("/c", b"data", EPHEMERAL), set_data("/c", b"other"))
        stat = client.call(exists("/c"))[1]
        fields = dict(zip(stat.FIELDS, stat))
        table = [
            (check_version("/c"), OK), (check_version("/c", 1), OK), (check_version("/c", 0), BAD_VERSION),
            (check_version("/absent"), NO_NODE), (check_not_exists("/absent"), OK), (check_not_exists("/no/no"), OK),
            (check_not_exists("/c"), NODE_EXISTS), (check_not_exists("/c", 1), NODE_EXISTS),
            (check_not_exists("/c", 0), OK), (check_stat("/c"), OK), (check_stat("/c", 1, **fields), OK),
            (check_stat("/c", 0, **fields), BAD_VERSION), (check_stat("/absent"), NO_NODE),
            (check_not_exists("relative"), BAD_ARGUMENTS), (check_stat("/c/"), BAD_ARGUMENTS),
            *((check_stat("/c", **{name: value + 1}), BAD_VERSION) for name, value in fields.items()),
        ]
        expect(client, *table)
        for operation, error in table:
            same(errors(client, multi(operation)), [error], f"multi with {operation}")

    def creation(self, client):
        make(client, "/i")
        same(client.call(create_if_not_exists("/i/a", b"first")), (OK, "/i/a"), "a new znode")
        before = client.call(get("/i/a", watch=True)), client.call(exists("/i"))
        same(client.call(create_if_not_exists("/i/a", b"second", EPHEMERAL)), (OK, "/i/a"), "an existing znode")
        same((client.call(get("/i/a")), client.call(exists("/i")), client.events()), (*before, []), "state")
        same(before[0][1], b"first", "data")
        expect(client, (create_if_not_exists("/absent/x"), NO_NODE), (create_if_not_exists("/i/"), BAD_ARGUMENTS),
               (create_if_not_exists("/i/s", flags=SEQUENTIAL), BAD_ARGUMENTS),
               (create_if_not_exists("/i/e", flags=EPHEMERAL), OK), (create_if_not_exists("/i/e/x"), EPHEMERAL_PARENT))
        same(client.call(exists("/i/e"))[1].ephemeral_owner, client.session.id, "owner")

    def conditional_removal(self, client):
        make(client, "/t", "/t/a", exists("/t/a", watch=True))
        for operation in (try_remove("/absent"), try_remove("/absent/x"), try_remove("/t"), try_remove("/t/a", 7)):
            expect(client, (operation, OK))
        same((subtree(client, "/t"), client.events()), (["/t/a"], []), "nothing is removed")
        expect(client, (try_remove("/t/a", 0), OK), (try_remove("/t"), OK), (exists("/t"), NO_NODE),
               (try_remove("/zookeeper"), BAD_ARGUMENTS))
        same(client.events(), [("deleted", "/t/a")], "events")

    def recursive_removal(self, client):
        paths = ["/r", "/r/a", "/r/b", "/r/a/x"]
        make(client, *paths, "/r2")
        make(self.other, create("/r/b/e", flags=EPHEMERAL))
        paths.append("/r/b/e")
        make(self.other, *(exists(path, watch=True) for path in paths))
        expect(client, (remove_recursive("/r", 0), NOT_EMPTY), (remove_recursive("/r", 4), NOT_EMPTY),
               (remove_recursive("/absent"), OK), (remove_recursive("/absent/x", 0), OK),
               *((remove_recursive(path), BAD_ARGUMENTS) for path in ("/", "/zookeeper", "/zookeeper/quota", "r")))
        same(subtree(client, "/r"), sorted(paths[1:]), "after the refusals")
        expect(client, (remove_recursive("/r", 5), OK), (exists("/r"), NO_NODE), (exists("/r2"), OK))
        same(self.other.events(), [("deleted", path) for path in reversed(paths)], "events")
        make(client, "/r", "/r/b", "/r/b/e")  # The end of the former owner's session must leave this one alone.
        self.other.call((-11, b""))
        same(subtree(client, "/r"), ["/r/b", "/r/b/e"], "after the owner has closed")

    def transactions(self, client):
        make(client, "/m", "/m/old", create("/m/old/e", b"kept", EPHEMERAL), exists("/m/old/e", watch=True))
        steps = [create_if_not_exists("/m"), create_if_not_exists("/m/new"), remove_recursive("/m/old"),
                 check_not_exists("/m/old/e"), check_stat("/m", children=1), try_remove("/m"), create("/m/old")]
        before = client.call(list_with_data("/m")), client.call(get("/m/old/e"))
        same(errors(client, multi(*steps, check_not_exists("/m/new"), try_remove("/m/new"))),
             [OK] * len(steps) + [NODE_EXISTS, ROLLED_BACK], "a failed multi")
        same((client.call(get("/m/old/e")), client.call(exists("/m"))[1]), (before[1], before[0][2]), "after it")
        same((subtree(client, "/m"), client.events()), (["/m/old", "/m/old/e"], []), "after it")
        same(client.call(multi(*steps))[1], [(502, OK, "/m"), (502, OK, "/m/new"), (503, OK), (501, OK), (504, OK),
                                             (505, OK), (1, OK, "/m/old")], "results")
        same((subtree(self.other, "/m"), client.events()), (["/m/new", "/m/old"], [("deleted", "/m/old/e")]), "state")

    def multi_reads(self, client):
        make(client, "/u", create("/u/a", b"data"))
        kinds = (get, exists, children, lambda path: children(path, with_stat=True), filtered_list, list_with_data,
                 list_recursive)
        reads = [kind(path) for kind in kinds for path in ("/u", "/absent")]
        same(client.call(multi_read(*reads)), (OK, [(read[0], *client.call(read)) for read in reads]), "results")
        same(client.call(multi_read()), (OK, []), "an empty one")
        client.call(multi_read(get("/u/a", True), exists("/u/b", True), filtered_list("/u", watch=True),
                               get("/u/c", True), get("/u")))
        make(self.other, set_data("/u", b""), "/u/c", set_data("/u/a", b""), "/u/b")
        same(client.events(), [("children", "/u"), ("changed", "/u/a"), ("created", "/u/b")], "events")

    def zookeepers_multi_read(self, client):
        request = multi_read(get("/absent"))
        same(client.call(request), (OK, [(-1, NO_NODE, NO_NODE)]), "before discovery")
        client.flags()
        same(client.call(request), (OK, [(4, NO_NODE)]), "after discovery")

    def permissions(self, client):
        make(client, "/p", "/p/open", "/p/hidden", "/p/hidden/x", create("/p/open/fixed", acl=without(protocol.DELETE)),
             create("/q", acl=without(protocol.DELETE)), "/q/x", create("/full", acl=without(protocol.CREATE)))
        protocol.opened(self.leader.port).call(7, protocol.set_acl_body("/p/hidden", without(protocol.READ)))
        refused = [filtered_list("/p", keeper.PERSISTENT), filtered_list("/p", keeper.EPHEMERAL), list_with_data("/p"),
                   filtered_list("/p/hidden"), list_recursive("/p/hidden")]
        same(errors(client.sync(), multi_read(*refused)), [NO_AUTH] * len(refused), "in a multiRead")
        refused += [check_version("/p/hidden"), check_not_exists("/p/hidden"), check_stat("/p/hidden"),
                    create_if_not_exists("/full/x"), try_remove("/q/x"), remove_recursive("/q/x"),
                    remove_recursive("/p")]
        expect(client, (filtered_list("/p"), OK), *((operation, NO_AUTH) for operation in refused))
        same(subtree(client, "/p"), ["/p/open", "/p/open/fixed"], "the readable znodes")
        client.auth("super:secret")
        same(len(subtree(client, "/p")), 4, "znodes that the super user sees")
        expect(client, (remove_recursive("/p"), OK), (exists("/p"), NO_NODE))

    def order_in_a_pipeline(self, client):
        one_round = [create_if_not_exists("/o"), check_not_exists("/o"), list_recursive("/o"), create("/o/a"),
                     check_stat("/o", children=1), multi_read(exists("/o/a")), remove_recursive("/o"),
                     filtered_list("/o"), create("/keeper/x"), check_not_exists("/o")]
        replies = client.pipeline(*one_round * 30)
        same([reply[0] for reply in replies], [OK, NODE_EXISTS, OK, OK, OK, OK, OK, NO_NODE, BAD_ARGUMENTS, OK] * 30,
             "errors")
        same([reply[1] for reply in replies[2::10]], [[]] * 30, "lists")
        same([reply[1][0][1] for reply in replies[5::10]], [OK] * 30, "multiReads")

    def wide_xids(self, _):
        for length in (45, 46):
            client = Client(self.follower.port, wide=True, length=length)
            same(client.session.protocol, keeper.XID_64, "the reply's version")
            same((client.auth("user:secret"), client.call((11, b""), protocol.PING_XID)), ((OK,), (OK,)), "auth, ping")
            for xid in (1, 2**31, 2**32 - 1, 2**32 - 2, 2**32 + 5, 2**62):  # Some end like an event's or a ping's.
                same(client.call(create_if_not_exists("/w", flags=EPHEMERAL), xid), (OK, "/w"), f"write {xid}")
                same(client.call(get("/absent"), xid + 1), (NO_NODE,), f"read {xid + 1}")
            replies = client.pipeline(*[get("/w", watch=True), set_data("/w", b"x" * 70000), multi_read(get("/w"))] * 9)
            same({reply[0] for reply in replies}, {OK}, "a pipeline")
            same(client.events(), [("changed", "/w")] * 9, "events")
            same(client.call((-11, b""), 2**63 - 1), (OK,), "closeSession")
            expect(self.other.sync(), (exists("/w"), NO_NODE))

    def other_handshakes(self, _):
        for version, extra in ((keeper.XID_64, b"\1"), (keeper.TRACED, b"\1\1")):  # Both ask for compression.
            connection = protocol.Connection(self.follower.port)
            connection.send_raw(keeper.handshake(version, extra))
            connection.expect_closed()
        connection = protocol.Connection(self.follower.port)
        connection.send_raw(keeper.handshake(keeper.COMPRESSED))
        same(protocol.Session(connection.receive()).protocol, 0, "the reply to a request for compression")

    def malformed_requests(self, client):
        make(client, "/b", "/b/a")
        requests = [(opcode, body[:cut]) for opcode, body in every_extension("/b") for cut in (0, 5, -1)]
        requests += [multi(remove_recursive("/b"), filtered_list("/b")), multi_read(remove_recursive("/b")),
                     multi(multi(remove_recursive("/b"))), multi_read(check_not_exists("/b"))]
        for request in requests:
            expect(Client(self.follower.port), (request, MARSHALLING))
        for opcode in (499, 508, 997):
            expect(Client(self.follower.port), ((opcode, b""), UNIMPLEMENTED))
        same(subtree(client, "/b"), ["/b/a"], "the tree")

    def request_sizes(self, client):
        make(client, "/s")
        padding = REQUEST_BYTES_MAX + 4 - len(client.frame(set_data("/s", b""), 1))
        expect(client, (set_data("/s", b"x" * padding), OK))
        wide = Client(self.follower.port, wide=True)
        expect(wide, (set_data("/s", b"y" * (padding - 4)), OK))
        same(wide.call(multi_read(*[get("/s")] * 5))[1][4][2], b"y" * (padding - 4), "a reply above that size")
        check(wide.call(multi_read(*[get("/s")] * 260))[0] != OK, "a reply of 260 MiB is sent")
        same(len(wide.call(multi_read(*[exists("/s" + "/x" * 500)] * 2000))[1]), 2000, "results of a request of 2 MB")
        wide.connection.send_raw(wide.frame(set_data("/s", b"z" * (padding + 1)), 1)[:100])
        check(is_disconnected(wide), "a write above jute.maxbuffer is accepted")
        expect(client, (try_remove("/s"), OK))

    def restart(self, client):
        make(client, "/z", "/z/gone", "/z/gone/x")
        self.follower.kill()
        make(self.other, multi(remove_recursive("/z/gone"), create_if_not_exists("/z/new")), try_remove("/z"))
        for member in self.cluster:
            if member.is_running():
                member.kill()
        for member in self.cluster.start():
            again = Client(member.port)
            same(subtree(again, "/z"), ["/z/new"], f"server {member.number}")
            check(WRITE_FLAGS <= again.flags(), f"server {member.number} offers no writes after a restart")
        have_the_same_digests(self.cluster)

    def one_member_off(self, _):
        self.follower.stop()
        self.follower.settings["keeperExtensions"] = "false"
        self.follower.start()
        make(Client(self.leader.port), "/y", "/y/a", "/y/a/b", remove_recursive("/y/a"), create_if_not_exists("/y/c"))
        off = Client(self.follower.port).sync()
        same(off.call(children("/y")), (OK, ["c"]), "children at the server without the setting")
        expect(off, (get(keeper.FLAGS), NO_NODE), (try_remove("/y/c"), UNIMPLEMENTED))
        have_the_same_digests(self.cluster)


@contextlib.contextmanager
def standalone(options, settings):
    server = servers.tested(options, settings).start()
    try:
        yield server
    finally:
        server.destroy()


def off_by_default(options):
    with standalone(options, {}) as server:
        client = Client(server.port)
        make(client, "/a")
        same(sorted(client.call(children("/"))[1]), ["a", "zookeeper"], "the root's children")
        expect(client, (get(keeper.FLAGS), NO_NODE), (get("/keeper/api_version"), NO_NODE))
        for operation in every_extension("/a"):
            lone = Client(server.port)
            expect(lone, (operation, UNIMPLEMENTED))
            check(is_disconnected(lone), f"the connection stays open after {operation}")
        for request in (multi(try_remove("/a")), multi_read(filtered_list("/a")), multi_read(exists("/a"))):
            expect(Client(server.port), (request, MARSHALLING))
        same(client.call(multi_read(get("/b", watch=True))), (OK, [(-1, NO_NODE, NO_NODE)]), "multiRead")
        expect(client, (exists("/a"), OK))
        with contextlib.suppress(protocol.Closed):
            check(Client(server.port, wide=True).session.protocol != keeper.XID_64, "64-bit xids are accepted")


def dump(options, server):
    command = [options.quorate, "dump", "/", "--server", f"127.0.0.1:{server.port}"]
    return subprocess.run(command, capture_output=True, text=True, timeout=120, check=True).stdout


def stored_keeper_znode(options):
    with standalone(options, {"extendedTypesEnabled": "false"}) as server:
        make(Client(server.port), create("/keeper", b"mine"))
        server.stop()
        server.settings.update(keeper.ON)
        client = Client(server.start().port)
        same(client.call(get("/keeper"))[1], b"mine", "the stored znode")
        waiting.until(lambda: "its own znode /keeper" in server.log_tail(), 60, "the warning is logged (KE-205)")
        check('"/keeper"' in dump(options, server), "a dump lacks the stored /keeper")
        expect(client, (get(keeper.FLAGS), NO_NODE), (create("/keeper/x"), OK))
        waiting.until(lambda: client.call(remove_recursive("/keeper"))[0] == OK, 60, "RemoveRecursive is accepted")
        same(client.flags(), READ_FLAGS | WRITE_FLAGS, "flags without extended types")
        check("/keeper" not in dump(options, server), "a dump holds the discovery znodes")
        expect(client, (get("/keeper/availability_zone"), NO_NODE))


def largest_removal(options):
    with standalone(options, keeper.ON) as server:
        client = Client(server.port)
        paths = [f"/big/{number}" for number in range(REMOVED_MAX - 1)]
        make(client, "/big", "/small")
        for first in range(0, len(paths), 10_000):
            same(set(errors(client, multi(*map(create, paths[first:first + 10_000])))), {OK}, "creates")
        same(errors(client, multi(remove_recursive("/small"), remove_recursive("/big"))), [OK, NOT_EMPTY], "a multi")
        expect(client, (create("/big/more"), OK), (remove_recursive("/big"), NOT_EMPTY), (try_remove("/big/more"), OK))
        same(len(client.call(list_recursive("/big"))[1]), len(paths), "znodes left")
        expect(client, (remove_recursive("/big"), OK), (exists("/big"), NO_NODE))


def only_an_observer(options):
    """Members without the setting apply the writes of one that has it."""
    cluster = Cluster(options, 3, observers=(3,))
    observer = cluster.members[3]
    observer.settings.update(keeper.ON)
    with running(cluster):
        client = Client(observer.port)
        make(client, "/a", "/a/b")
        same(client.flags(), READ_FLAGS | WRITE_FLAGS | {TTL_FLAG}, "flags")
        expect(client, (remove_recursive("/a"), OK), (exists("/a"), NO_NODE))
        have_the_same_digests(cluster)


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    cluster = Cluster(options, 3, {**keeper.ON, "clientLoops": "2"})
    for member in cluster:
        member.settings["keeperAvailabilityZone"] = f"zone-{member.number}"
    with running(cluster):
        on = Extensions(cluster)
        for case in (on.discovery, on.discovery_is_read_only, on.filtered_lists, on.recursive_lists, on.checks,
                     on.creation, on.conditional_removal, on.recursive_removal, on.transactions, on.multi_reads,
                     on.zookeepers_multi_read, on.permissions, on.order_in_a_pipeline, on.wide_xids,
                     on.other_handshakes, on.malformed_requests, on.request_sizes, on.restart,
                     on.one_member_off):
            report.run(case.__name__.replace("_", " "), on.run, case, before_failure=cluster.log_tails)
    for case in (off_by_default, stored_keeper_znode, largest_removal, only_an_observer):
        report.run(case.__name__.replace("_", " "), case, options)
    report.finish()


if __name__ == "__main__":
    main()
