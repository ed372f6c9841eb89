"""An incomplete server speaks for nobody: it shows no shortened tree (R-727), and sets no cluster's time (R-721)."""

import contextlib
import json

from harness import cases, protocol, servers, waiting, web
from harness.admin_servers import trio
from harness.cases import check, same
from harness.cluster import role, running, synced
from harness.command_line import SUPER, at
from harness.machine import Machine
from harness.migration import write_copy
from harness.segments import flip_a_bit
from harness.wrong_clocks import HOUR, SETTINGS, create_ttl, exists, has_right_time, quorate, standalone

READ_ONLY = {"readonlymode.enabled": "true", "electionTimeout": "300", "heartbeatInterval": "30", "syncLimit": "2",
             "tickTime": "500", "preAllocSize": "256"}
VALUE = b"<<acknowledged>>"
# Every other route that a GET reaches must refuse, also one that is added later.
STATUS_ROUTES = {"login", "openapi.json", "cluster", "doctor", "leader/changes", "migration"}
ARGUMENTS = {"path": "/", "id": "0x1", "text": "a", "to": "0x1"}


def read_only_value(server):
    """What a new read-only client gets for /a: the value, an error code, or None if it is disconnected."""
    try:
        with contextlib.closing(protocol.opened(server.port, read_only=True)) as client:
            reply = client.get("/a")
            return reply.error or reply.body[0]
    except (protocol.Closed, ConnectionError):
        return None


def api_shows_only_status(server):
    for path, methods in json.loads(web.get(server.admin_port, "/api/v1/openapi.json").body)["paths"].items():
        if "get" in methods:
            name = path.removeprefix("/api/v1").lstrip("/")
            taken = [each["name"] for each in methods["get"].get("parameters", [])]
            query = "&".join(f"{key}={value}" for key, value in ARGUMENTS.items() if key in taken)
            answer = web.get(server.admin_port, f"/api/v1/{name}?{query}", web.SUPER)
            same(answer.status, 200 if name in STATUS_ROUTES else 503, f"the status of {name}: {answer.body[:300]}")
    same(web.get(server.admin_port, "/api/v1/cluster", {"Authorization": "digest alice:old"}).status, 503,
         "a login that only the ACLs can confirm")


def under_repair(options, number):
    """Server 4 is an observer."""
    with running(trio(options, READ_ONLY, count=4, observers=(4,))) as cluster:
        damaged, intact = cluster.members[number], cluster.members[2]
        same(synced(damaged).create("/a", VALUE).error, 0, "a create")
        synced(intact)
        for server in (damaged, *(each for each in cluster if each is not damaged)):
            server.stop()
        for segment in (damaged.data / "log").glob("*.log"):
            if (offset := segment.read_bytes().find(VALUE)) >= 0:
                flip_a_bit(segment, offset)
        damaged.launch()
        waiting.until(lambda: "log is incomplete" in damaged.log_tail(), 30, "the repair begins")
        # This answer waits 5 s for a leader, by when read-only mode would have begun.
        same(web.get(damaged.admin_port, "/commands/snapshot", web.SUPER).status, 503, "the status of a backup")
        same(read_only_value(damaged), None, "a read")
        same(damaged.four_letter_word("isro"), b"null", "isro")
        for word in ("srvr", "stat", "mntr", "dump", "hash"):
            check(b"not currently serving" in damaged.four_letter_word(word), f"{word} is answered")
            check(web.command(damaged, word, web.SUPER)["error"], f"the admin command {word} is answered")
        api_shows_only_status(damaged)
        same(web.metrics(damaged.admin_port)["quorate_log_incomplete"], 1, "the metric")

        for server in (intact, cluster.members[3]):
            server.launch()
        same(waiting.until(lambda: read_only_value(damaged), 30, "it serves"), VALUE, "the first read")
        damaged.wait_until_serving(30)
        for server in (intact, cluster.members[3]):
            server.kill()
        waiting.until(lambda: role(damaged) == "read-only", 30, "read-only mode begins after the repair")
        same(waiting.until(lambda: read_only_value(damaged), 30, "it serves"), VALUE, "a read without a leader")
        same(web.status(damaged.admin_port, "/api/v1/znode?path=/a&read_level=session"), 200, "the status of a read")


def first_clock_is_ahead(options, command):
    """The cluster grows from server 1."""
    imports = {"importZooKeeperData": "true", "snapshot.trust.empty": "true"} if command == "import" else {}
    cluster = trio(options, {**SETTINGS, **imports})
    first = cluster.members[1]
    if imports:
        for member in cluster:
            write_copy(member, 6 if member is first else 5)
    else:
        with standalone(options) as (old, _):
            old.start()
            create_ttl(old, "/long", 600)
            quorate(options, "backup", old.home / "backup", *SUPER, *at(old))
            old.stop()
            source = (old.data, "--yes") if command == "rescue" else (old.home / "backup",)
            quorate(options, command, *source, first.home / "new")
        cluster.move(first, first.home / "new")
    Machine(first).set_clock(HOUR)
    with running(cluster):
        has_right_time(first)
        check(imports or exists(first, "/long"), "a TTL of 10 minutes has ended")


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    report.run("a voter under repair", under_repair, options, 1)
    report.run("an observer under repair", under_repair, options, 4)
    for command in ("rescue", "restore", "import"):
        report.run(f"the first clock is ahead after {command}", first_clock_is_ahead, options, command)
    report.finish()


if __name__ == "__main__":
    main()
