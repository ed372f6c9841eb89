"""Requests that ask for much, on a server with 512 MiB of address space, which must answer or refuse each."""

import contextlib
import pathlib

from harness import cases, keeper, protocol, servers, waiting
from harness.cases import check, same
from harness.keeper import Client, create, exists, get, list_recursive, list_with_data, multi, multi_read

OK, TOO_LARGE, BAD_ARGUMENTS, NO_NODE, NOT_EMPTY = 0, -5, -8, -101, -111
EPHEMERAL = 1
GET_EPHEMERALS, ADD_WATCH, RECURSIVE = 103, 106, 1
PATH_MAX = 16 << 10
# Of 512 MiB of address space the server counts 128 MiB as its memory.
EPHEMERAL_BYTES_MAX = REQUEST_BYTES_MAX = 8 << 20
DEEP = "/" + "p" * 10_000


def create_all(client, paths, data=b"", batch=90):
    for first in range(0, len(paths), batch):
        error, results = client.call(multi(*(create(path, data) for path in paths[first:first + batch])))
        same({error, *(result[1] for result in results)}, {OK}, "creates")


def recursive_list(server):
    """A small tree whose paths take 60 MB."""
    client = Client(server.port)
    create_all(client, [DEEP, *(f"{DEEP}/{number}" for number in range(6000))])
    for asking in (client, Client(server.port, wide=True)):
        same(asking.call(list_recursive("/")), (TOO_LARGE,), "the whole tree")
        same(asking.call(multi_read(*[list_recursive("/", 1000)] * 100)), (TOO_LARGE,), "lists in a multiRead")
        same(len(asking.call(list_recursive(DEEP, 1500))[1]), 1500, "paths of a list with a limit")
    same(client.call(keeper.remove_recursive(DEEP)), (NOT_EMPTY,), "removing the tree")


def repeated_reads(server):
    client = Client(server.port)
    create_all(client, ["/values"])
    create_all(client, [f"/values/{number}" for number in range(10)], b"x" * 1_000_000, 1)
    same(len(client.call(list_with_data("/values"))[4]), 10, "values in a list")
    plain = Client(server.port)  # It has not used Keeper's dialect, and so loses its connection (S-241).
    plain.connection.send_raw(plain.frame(multi_read(*[get("/values/0")] * 1000), 1))
    plain.connection.expect_closed()
    for read in (get("/values/0", watch=True), list_with_data("/values")):
        same(client.call(multi_read(*[read] * 1000)), (TOO_LARGE,), f"a thousand times {read}")
    deaf = [Client(server.port) for _ in range(40)]
    for each in deaf:
        each.connection.send_raw(each.frame(multi_read(*[get("/values/0", watch=True)] * 15), 1))
    same(client.connection.ping().error, OK, "a ping while 600 MB of replies are asked for and not read")
    for each in deaf:
        each.connection.close()


def long_requests(server):
    """A multiRead may exceed jute.maxbuffer, but many incomplete ones do not add up."""
    stalled = [Client(server.port) for _ in range(50)]
    start = protocol.integer(REQUEST_BYTES_MAX) + protocol.integer(1) + protocol.integer(keeper.MULTI_READ)
    for each in stalled:
        each.connection.socket.settimeout(0.05)
        with contextlib.suppress(TimeoutError):
            each.connection.socket.sendall(start + bytes(REQUEST_BYTES_MAX - 100))
    same(Client(server.port).call(exists("/"))[0], OK, "a read meanwhile")
    for each in stalled:
        each.connection.close()
    client = Client(server.port, wide=True)
    same(client.call(get("/keeper/max_request_size"))[1], b"%d" % REQUEST_BYTES_MAX, "the advertised size")
    error, results = client.call(multi_read(*[exists(DEEP + "/absent")] * 800))
    same((error, [result[1] for result in results]), (OK, [NO_NODE] * 800), "a request of 8 MB")


def long_ephemerals(server):
    """The session fills its limit, and then ends under the eyes of watchers that do not read."""
    owner = protocol.opened(server.port)
    same(owner.create("/e").error, OK, "the parent")
    paths = [f"/e/{number}".ljust(PATH_MAX, "x") for number in range(EPHEMERAL_BYTES_MAX // PATH_MAX)]
    same(owner.create(paths[0] + "x", flags=EPHEMERAL).error, BAD_ARGUMENTS, "a path that is too long")
    for path in (*paths, "/e/more"):
        owner.send(*create(path, flags=EPHEMERAL))
    same([owner.receive_reply(1).error for _ in range(len(paths) + 1)], [OK] * len(paths) + [BAD_ARGUMENTS], "creates")
    same(sorted(owner.call(GET_EPHEMERALS, protocol.buffer("/")).body[0]) == sorted(paths), True, "getEphemerals")
    watchers = [protocol.opened(server.port) for _ in range(55)]
    for watcher in watchers:
        same(watcher.call(ADD_WATCH, protocol.path_and_number("/e", RECURSIVE)).error, OK, "addWatch")
    owner.close_session()
    same(Client(server.port).call(keeper.children("/e")), (OK, []), "ephemerals after the session")
    for watcher in watchers:
        watcher.close()


def reserved_space(server):
    """The allocator reserves address space for each thread, which leaves less for the requests above."""
    create_all(Client(server.port), [f"/busy{number}" for number in range(100)], batch=1)
    reserved = 0
    for line in pathlib.Path(f"/proc/{server.process.pid}/maps").read_text().splitlines():
        addresses, permissions, *_ = line.split()
        first, end = (int(address, 16) for address in addresses.split("-"))
        reserved += end - first if permissions == "---p" else 0
    check(reserved < 128 << 20, f"{reserved >> 20} MiB are reserved and not in use")


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    server = servers.tested(options, {**keeper.ON, "maxClientCnxns": "0"})
    server.wrapper = ("prlimit", f"--as={512 << 20}")

    def survives(case):
        if not server.is_running():
            server.start()
        case(server)
        waiting.until(lambda: not server.is_running() or server.answers_handshakes(), 60, "the server answers")
        check(server.is_running(), "the server has ended")

    for case in (recursive_list, repeated_reads, long_requests, long_ephemerals, reserved_space):
        report.run(case.__name__.replace("_", " "), survives, case, before_failure=server.log_tail)
    server.destroy()
    report.finish()


if __name__ == "__main__":
    main()
