"""Reads that wait for a change, and lists in pages of one state, without a history (W-503 to W-505)."""

import concurrent.futures
import contextlib
import itertools
import random
import threading
import types

from harness import cases, protocol, servers, waiting
from harness.api import ANYONE_READS, Api, alone, create, digest_entry, refused, root
from harness.cases import check, same
from harness.fixture import Fixture

POOL = concurrent.futures.ThreadPoolExecutor(8)
CREATE, DELETE, SET_DATA, SET_ACL, MULTI = 1, 2, 5, 7, 14
PRIVATE = [digest_entry("ann:pw")]
ACCOUNTS = 10_000
WHOLE = {"data": "true", "recursive": "true"}


def multi(client, *operations):
    return client.call(MULTI, protocol.multi_body(operations))


def creating(path, data=b"", flags=0):
    return CREATE, protocol.create_body(path, data, flags=flags)


def setting(path, data):
    return SET_DATA, protocol.set_data_body(path, data)


def deleting(path):
    return DELETE, protocol.path_and_number(path, -1)


def fill(client, values, flags=0, at_once=500):
    items = list(values.items())
    for first in range(0, len(items), at_once):
        multi(client, *(creating(path, data.encode(), flags) for path, data in items[first:first + at_once]))


def set_acl(client, path, acl):
    same(client.call(SET_ACL, protocol.set_acl_body(path, acl)).error, 0, f"the ACL of {path}")


def pages(apis, first, **query):
    """The page `first` and all that follow it, from each of `apis` in turn."""
    found = [first]
    for api in itertools.cycle(apis):
        same(found[-1]["status"], 200, f"page {len(found)}: {found[-1].get('message')}")
        if found[-1]["next"] is None:
            return found
        found.append(api.get("children", after=found[-1]["next"], **query))


def values(listed):
    """An unreadable child has the value None."""
    names = [child["name"] for page in listed for child in page["children"]]
    check(names == sorted(set(names)), "the names are not in order, or repeated")
    same(len({(page["zxid"], page["tag"], page["total"]) for page in listed}), 1, "the states of the pages")
    return {child["name"]: child.get("data") for page in listed for child in page["children"]}


def wakes(api, route, change, ignored=lambda: None, **query):
    """Returns the answer of a request that waits through `ignored`, and must end at `change`, long before its time."""
    tag = api.get(route, **query)["tag"]
    waiter = POOL.submit(api.get, route, **query, tag=tag, wait_ms=30_000)
    ignored()
    same(api.get(route, **query, tag=tag, wait_ms=150)["tag"], tag, "the tag at the end of a wait")
    check(not waiter.done(), "the request has not waited")
    change()
    answer = waiter.result(20)
    check(answer["tag"] != tag, f"the tag is unchanged in {answer}")
    late = POOL.submit(api.get, route, **query, tag=tag, wait_ms=30_000).result(20)
    same(late["tag"], answer["tag"], "the tag for a request that comes after the change")
    return answer


def waits_for_a_znode(server, client):
    api, at = Api(server), {"path": "/w/x"}
    refused(api.get("znode", **at), 404, "NoNode")
    born = wakes(api, "znode", lambda: create(client, "/w/x", b"1"), lambda: create(client, "/w"), **at)
    same(born["data"], "1", "the first value")
    changed = wakes(api, "znode", lambda: client.set("/w/x", b"2"),
                    lambda: multi(client, setting("/w/x", b"never"), deleting("/missing")), **at)
    same(changed["data"], "2", "the next value")
    anew = wakes(api, "znode", lambda: multi(client, deleting("/w/x"), creating("/w/x", b"2")), **at)
    same(anew["stat"]["version"], 0, "the version of the new znode")
    refused(wakes(api, "znode", lambda: set_acl(client, "/w/x", PRIVATE), **at), 403, "NoAuth")
    opened = wakes(api, "znode", lambda: set_acl(client, "/w/x", [ANYONE_READS, *PRIVATE]),
                   lambda: client.set("/w/x", b"3"), **at)
    same(opened["data"], "3", "the value that has become readable")
    refused(wakes(api, "znode", lambda: client.delete("/w/x"), **at), 404, "NoNode")
    same(api.get("znode", path="/w", tag="", wait_ms=30_000)["status"], 200, "a first request with an empty tag")
    for wrong in ({"tag": "1"}, {"tag": "1", "wait_ms": 1, "after": "a"}, {"after": "/x", **WHOLE}):
        refused(api.get("children", path="/w", **wrong), 400, "BadArguments")


def waits_for_a_list(server, client):
    api, at = Api(server), {"path": "/services"}
    same(wakes(api, "children", lambda: create(client, "/services"), **at)["children"], [], "a new list")
    fill(client, {"/services/a": "1", "/services/z": "1"})
    joined = wakes(api, "children", lambda: create(client, "/services/b"), lambda: client.set("/services/a", b"2"),
                   **at)
    same([each["name"] for each in joined["children"]], ["a", "b", "z"], "the names")
    wakes(api, "children", lambda: multi(client, creating("/services/c"), deleting("/services/c")), **at)
    closed = wakes(api, "children", lambda: set_acl(client, "/services/b", PRIVATE), **at)
    same([each["readable"] for each in closed["children"]], [True, False, True], "what is readable")
    beyond = wakes(api, "children", lambda: client.set("/services/z", b"2"), lambda: create(client, "/services/a/deep"),
                   **at, data="true", limit=1)
    same(values(pages([api], beyond, **at, data="true")), {"a": "2", "b": None, "z": "2"}, "the values")
    same(wakes(api, "children", lambda: client.set("/services", b"top"), **at, data="true")["parent"]["data"], "top",
         "the value of the parent")
    with contextlib.closing(protocol.opened(server.port, 40000)) as member:
        create(member, "/services/member", flags=1)
        same(wakes(api, "children", member.close_session, **at)["total"], 3, "the children after a session's end")


def a_mirror_follows_acls(server, client):
    """The recipe of the manual."""
    api, query = Api(server), {"path": "/m", "limit": 2, **WHOLE}
    fill(client, {"/m": "", "/m/a": "1", "/m/a-b": "2", "/m/a/x": "3", "/m/a/x/y": "4", "/m/b": "5"})

    def after(change, ignored=lambda: None):
        return values(pages([api], wakes(api, "children", change, ignored, **query), **query))

    same(after(lambda: set_acl(client, "/m/a", PRIVATE)), {"a": None, "a-b": "2", "b": "5"}, "with a closed znode")
    same(after(lambda: set_acl(client, "/m/a", protocol.OPEN_ACL), lambda: client.set("/m/a/x", b"6")),
         {"a": "1", "a-b": "2", "a/x": "6", "a/x/y": "4", "b": "5"}, "after it was opened")


def pages_keep_their_state(server, client):
    api, query = Api(server), {"path": "/p", "limit": 2, **WHOLE}
    before = {"a": "1", "b": "2", "c": "3", "c/x": "4", "d": "5", "d/x": "6", "e": "7", "e/x": "8", "f": "9"}
    fill(client, {"/p": "", **{f"/p/{name}": value for name, value in before.items()}})
    set_acl(client, "/p/e", PRIVATE)
    first = api.get("children", **query)
    multi(client, deleting("/p/c/x"), deleting("/p/c"), setting("/p/f", b"10"), creating("/p/cc"),
          setting("/p/e/x", b""))
    set_acl(client, "/p/d", PRIVATE)
    set_acl(client, "/p/e", protocol.OPEN_ACL)
    second = api.get("children", **query)
    multi(client, creating("/p/c", b"11"), setting("/p/f", b"12"), deleting("/p/cc"))
    del before["e/x"]
    for _ in range(2):  # A page can be repeated.
        same(values(pages([api], first, **query)), {**before, "e": None}, "the first state")
    same(values(pages([api], second, **query)),
         {"a": "1", "b": "2", "cc": "", "d": None, "e": "7", "e/x": "", "f": "10"}, "the second state")
    _, _, *guessable = first["next"].split("/")
    refused(api.get("children", **query, after="/".join(["", "1", *guessable])), 409, "Conflict")


def a_large_session_ends_between_pages(server, client):
    """The tree reports these deletions only after later changes (S-213)."""
    api, query = root(server), {"path": "/e", "limit": 1000, "data": "true"}
    before = {f"{number:05}": str(number) for number in range(30_000)}
    create(client, "/e")
    with contextlib.closing(protocol.opened(server.port, 40000)) as owner:
        fill(owner, {f"/e/{name}": value for name, value in before.items()}, flags=1)
        first = api.get("children", **query)
        owner.close_session()
    create(client, "/e/29999", b"new")
    check(values(pages([api], first, **query)) == before, "the state before the session's end")
    same(values([api.get("children", **query)]), {"29999": "new"}, "the state after it")


@contextlib.contextmanager
def busy_bank(client, top, value_bytes):
    """Each multi renames one account, and moves money to another. Yields the zxids so far."""
    money, moves, stop = {f"{top}/{number}": 100 for number in range(ACCOUNTS)}, [], threading.Event()

    def value(path):
        return str(money[path]).ljust(value_bytes)

    def write():
        draw, paths = random.Random(1), list(money)
        while not stop.is_set():
            payer, payee = draw.sample(range(ACCOUNTS), 2)
            old, new, other = paths[payer], f"{top}/{draw.getrandbits(60)}", paths[payee]
            paths[payer], money[new], money[other] = new, money.pop(old) - 1, money[other] + 1
            moves.append(multi(client, deleting(old), creating(new, value(new).encode()),
                               setting(other, value(other).encode())).zxid)

    fill(client, {top: "", **{path: value(path) for path in money}}, at_once=250)
    writer = POOL.submit(write)
    try:
        waiting.until(lambda: moves, 30, "the writer has begun")
        yield moves
    finally:
        stop.set()
        writer.result()


def is_balanced(amounts):
    same((len(amounts), sum(map(int, amounts))), (ACCOUNTS, 100 * ACCOUNTS), "the accounts and their sum")


def pages_beside_a_busy_writer(server, client):
    """The list has 20 MB."""
    api, query = Api(server), {"path": "/bank", "limit": 1000, **WHOLE}
    with busy_bank(client, "/bank", 2000) as moves:
        for _ in range(3):
            first = api.get("children", **query)
            waiting.until(lambda: moves[-1] > int(first["zxid"], 16), 30, "a write after the first page")
            listed = pages([api], first, **query)
            is_balanced(values(listed).values())
            check(max(len(page["children"]) for page in listed) * 2000 <= 1 << 20, "a page has more than 1 MiB")


def an_export_beside_a_busy_writer(server, client):
    with busy_bank(client, "/small", 1):
        for _ in range(5):
            is_balanced([each["data"] for each in Api(server).get("subtree/export", path="/small")["znodes"][1:]])


def later_pages_need_no_scan(server, client):
    """Costs are compared in processor time, so the machine's load does not matter."""
    api, names = Api(server), [f"{number * 7919 % 100_000:06}" for number in range(100_000)]
    fill(client, {"/long": "", **{f"/long/{name}": "" for name in names}}, at_once=2000)

    def cost(**query):
        with open(f"/proc/{server.process.pid}/schedstat") as main_loop:
            before = int(main_loop.read().split()[0])
            for _ in range(30):
                same(len(api.get("children", path="/long", limit=1, **query)["children"]), 1, "the children")
            main_loop.seek(0)
            return int(main_loop.read().split()[0]) - before

    api.get("children", path="/long", after="0")
    first, later = cost(), cost(after="05")
    check(later < first / 3, f"later pages take {later} ns, and first ones {first} ns")
    multi(client, creating("/long/099990x"), deleting("/long/099991"))
    listed = pages([api], api.get("children", path="/long", limit=1000), path="/long", limit=1000)
    check([child["name"] for page in listed for child in page["children"]]
          == sorted({*names, "099990x"} - {"099991"}), "the names after a change")
    return f"a first page takes {first / 30e6:.1f} ms, and a later one {later / 30e6:.2f} ms"


def any_server_goes_on(options):
    with Fixture(options) as up:
        apis = [Api(types.SimpleNamespace(admin_port=up.port(each))) for each in (1, 2, 3)]
        client, query = up.client(), {"path": "/s", "limit": 1, "data": "true"}
        fill(client, {"/s": "", **{f"/s/{name}": name for name in "abcde"}})
        same(len({api.get("children", **query)["tag"] for api in apis}), 1, "the tags of all servers")
        same(values(pages(apis, apis[2].get("children", **query), **query)), dict(zip("abcde", "abcde")), "the values")
        first = apis[0].get("children", **query)
        client.set("/s/e", b"new")
        refused(apis[1].get("children", **query, after=first["next"]), 409, "Conflict")
        same(values(pages(apis[:1], first, **query))["e"], "e", "the value at the first server")
        same(wakes(apis[2], "znode", lambda: client.set("/s/a", b"1"), path="/s/a")["data"], "1", "a change elsewhere")
        guarded = wakes(apis[1], "children", lambda: up.run("access", "grant", "sasl:ann", "write", "/s"), **query)
        refused(guarded, 403, "NoAuth")


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    with alone(options, {"history.enabled": "false"}) as server:
        for case in (waits_for_a_znode, waits_for_a_list, a_mirror_follows_acls, pages_keep_their_state,
                     a_large_session_ends_between_pages, pages_beside_a_busy_writer, an_export_beside_a_busy_writer,
                     later_pages_need_no_scan):
            with contextlib.closing(protocol.opened(server.port, 40000)) as client:
                client.auth("digest", "ann:pw")
                report.run(case.__name__.replace("_", " "), case, server, client, before_failure=server.log_tail)
    report.run("any server goes on", any_server_goes_on, options)
    report.finish()


if __name__ == "__main__":
    main()
