"""Damaged files and flipped memory (R-124 to R-127, R-907), against the table in docs/recovery.md."""

import contextlib
import json
import pathlib
import re

from harness import protocol, servers, waiting
from harness.cases import check, same
from harness.cluster import Cluster, figures, role, running
from harness.command_line import try_run
from harness.damage import QUICK, damage, fill, find, group_of, has_all, incomplete, serves_nobody, start, value, write
from harness.parallel import run_together
from harness.segments import BLOCK, flip_a_bit, newest_segment, overwrite

DAMAGED, DIVERGED = 21, 25
FILES = ("older segment", "newest segment", "end of the log", "newest snapshot", "all snapshots", "identity",
         "founding")
DAMAGES = ("bit", "zeros", "cut", "gone")


def expected(file, how, count):
    """For `count` damaged members of three, or for a standalone server if it is 0."""
    if file in ("newest snapshot", "founding") or (file, how) == ("identity", "bit"):
        return "serves"
    if count == 0 or (file == "identity" and count > 1):
        return "refuses"
    is_scattered = file in ("older segment", "newest segment") and how in ("bit", "zeros")
    return "waits" if count == 3 and not is_scattered else "serves"


def accept_loss(options, server):
    plan = try_run(options, "repair", server.data, "--accept-loss").stdout
    check("--yes" in plan and re.search(r"kept: (NOTHING|everything up to entry \d+)", plan),
          f"the plan names what is kept: {plan}")
    check(re.search(r"lost: (entries \d+ to \d+|any acknowledged write after entry \d+)", plan),
          f"the plan names what is lost: {plan}")
    elsewhere = try_run(options, "repair", server.data, "--accept-loss", "--yes", "--log-dir", server.data / "salvage")
    same(elsewhere.returncode, 1, "accepting a loss in a directory without the log")
    same(try_run(options, "repair", server.data, "--accept-loss", "--yes").returncode, 0, "repair --accept-loss")


def crossing(options, file, how, count):
    with group_of(options, count > 0) as group:
        fill(group)
        for place, server in enumerate(group[: max(count, 1)]):
            damage(server, file, how, place)
        outcome = expected(file, how, count)
        if outcome == "serves":
            start(group)
            for server in group:
                has_all(server)
            return outcome
        same(try_run(options, "verify", group[0].data).returncode, DAMAGED, "the exit code of verify")
        for server in group:
            server.launch()
        if count == 0:
            same(group[0].process.wait(30), DAMAGED, "the exit code of a start")
            return outcome
        if outcome == "waits":
            waiting.until(lambda: all("operator" in incomplete(server) for server in group), 20,
                          "all wait for the operator")
        serves_nobody(group, 1.5)
        if outcome == "waits":
            accept_loss(options, group[1])
            for server in group:
                server.wait_until_serving(30)
        return outcome


def waits_for_the_one_that_has_it(options, stops_cleanly):
    """The damaged server and one that is behind would be a majority."""
    with running(Cluster(options, settings=QUICK)) as cluster:
        whole = cluster.leader()
        damaged, behind = cluster.followers(whole)
        behind.stop()
        write([whole, damaged], "newest")
        if not stops_cleanly:
            waiting.let_pass(2.5)  # The mark follows.
        for server in (whole, damaged):
            server.stop() if stops_cleanly else server.kill()
        damage(damaged, "end of the log", "zeros")
        damaged.launch()
        behind.launch()
        words = f"waiting for server {whole.number},"
        waiting.until(lambda: words in incomplete(damaged), 10, "srvr names the awaited server")
        serves_nobody([damaged, behind], 4)
        check(damaged.logs(words), "the log names it")
        check(words in try_run(options, "status", "--server", cluster.hosts(damaged)).stdout, "status names it")
        same(try_run(options, "repair", behind.data, "--accept-loss", "--yes").returncode, 1,
             "accepting where nothing is lost")
        whole.launch()
        for server in cluster:
            server.wait_until_serving(20)
            has_all(server, ["newest"])
        waiting.until(lambda: figures(damaged).get("damage_repaired") == "1", 10, "the repair is counted")
        check(any((damaged.data / "salvage").glob("*.log")), "the damaged segment is not kept")
        check(not (damaged.data / "damaged").exists(), "it gave up its identity")


def power_failure_needs_no_operator(options):
    """One machine never returns, and another one has a torn write."""
    with running(Cluster(options, settings=QUICK)) as cluster:
        group = list(cluster)
        write(group, "first")
        client = protocol.opened(group[0].port)
        same(client.create("/large", b"x" * 3 * BLOCK).error, 0, "a create")
        waiting.until(lambda: b"x" * BLOCK in newest_segment(group[0]).read_bytes(), 5, "the write is flushed")
        identity = (group[0].data / "identity").read_bytes()
        for server in group:
            server.kill()
        segment, at = find(group[0], b"x" * BLOCK)
        overwrite(segment, at // BLOCK * BLOCK + BLOCK, bytes(16 * BLOCK))
        overwrite(group[0].data / "identity", 0, identity)
        start(group[:2])
        has_all(group[0], ["first"])


def doctor(options, server):
    done = try_run(options, "doctor", "--json", "--admin", f"127.0.0.1:{server.settings['admin.serverPort']}")
    return {finding["id"] for finding in json.loads(done.stdout)["findings"]}


def scrubbing(options, file, how):
    with group_of(options, False) as group:
        (server,) = group
        server.settings.update({"admin.enableServer": "true", "admin.serverPort": str(servers.free_port())})
        fill(group)
        start(group)
        write(group, "latest")
        if file == "identity":
            # The mark follows a write into both halves, which would overwrite the damage before it is found.
            def is_marked():
                before = (server.data / file).read_bytes()
                waiting.let_pass(2.5)
                return (server.data / file).read_bytes() == before

            waiting.until(is_marked, 30, "the mark has settled")
        if file == "open segment":
            flip_a_bit(*find(server, value("latest", 2)))
        else:
            damage(server, file, how)
        waiting.until(lambda: int(figures(server)["damage_repaired"]) > 0, 30, "the damage is found and repaired")
        waiting.until(lambda: figures(server)["damage_repaired"] == figures(server)["damage_found"], 30,
                      "all of it is repaired")
        counts = figures(server)
        check(all(int(counts[f"scrub_{name}"]) > 0 for name in ("passes", "bytes", "tree_checks")),
              "the scrubbing is not counted")
        check(server.logs("scrubbing found a damaged file"), "the log does not say so")
        check("damaged_data" in doctor(options, server), "the doctor does not say so")
        server.kill()
        server.start()
        has_all(server, ["first", "older", "newest", "latest"])


def flip_in_memory(server, needle):
    """In every copy, of which one is the tree's."""
    with open(f"/proc/{server.process.pid}/mem", "r+b", buffering=0) as memory:
        for line in pathlib.Path(f"/proc/{server.process.pid}/maps").read_text().splitlines():
            begin, end = (int(address, 16) for address in line.split()[0].split("-"))
            if line.split()[1] != "rw-p" or end - begin > 1 << 28:
                continue
            with contextlib.suppress(OSError):
                memory.seek(begin)
                content = memory.read(end - begin)
                at = -1
                while (at := content.find(needle, at + 1)) >= 0:
                    memory.seek(begin + at)
                    memory.write(bytes([needle[0] ^ 1]))


def flipped_memory(options, is_cluster):
    with group_of(options, is_cluster) as group:
        start(group)
        write(group, "first")
        server = next(each for each in group if role(each) != "follower")
        flip_in_memory(server, value("first", 3))
        waiting.until(lambda: "state is wrong" in server.log_tail(), 20, "the flipped bit is found")
        server.wait_until_serving(20)
        has_all(server, ["first"])
        check("its own digest" in (server.data / "last-divergence").read_text(), "the reason is not kept")
        flip_in_memory(server, value("first", 4))
        same(server.process.wait(20), DIVERGED, "the exit code the second time")
        same(server.launch().process.wait(20), DIVERGED, "the exit code of the next start")


def beside_older_members(options):
    """They repair it as the leader, and an older binary opens the directory afterwards."""
    with group_of(options, True) as group:
        for server in group[1:]:
            server.binary = options.older
        fill(group)
        damage(group[0], "older segment", "bit")
        start(group)
        has_all(group[0])
        waiting.until(lambda: figures(group[0]).get("log_incomplete") == "0", 10, "the repair ends")
        for binary in (options.older, options.quorate):
            group[0].stop()
            group[0].binary = binary
            group[0].start()
            has_all(group[0])
            write(group, f"with{len(binary)}")


def main():
    parser = servers.arguments(__doc__.splitlines()[0])
    parser.add_argument("--older", help="the binary of the previous release, for a mixed cluster")
    options = parser.parse_args()
    todo = [
        (f"{file}, {how}, {f'{count} of 3' if count else 'standalone'}", crossing, file, how, count)
        for file in FILES
        for how in DAMAGES
        for count in range(file == "founding", 4)
    ]
    todo += [(f"waits after {'a stop' if clean else 'a crash'}", waits_for_the_one_that_has_it, clean)
             for clean in (True, False)]
    todo += [("a power failure needs no operator", power_failure_needs_no_operator)]
    scrubbed = [("open segment", "bit"), ("older segment", "zeros"), ("older segment", "gone"),
                ("all snapshots", "bit")]
    scrubbed += [("newest snapshot", "gone"), ("identity", "bit"), ("identity", "gone")]
    todo += [(f"scrubbing: {file}, {how}", scrubbing, file, how) for file, how in scrubbed]
    todo += [(f"flipped memory {'of a leader' if many else 'of a standalone server'}", flipped_memory, many)
             for many in (True, False)]
    if options.older:
        todo = [("beside older members", beside_older_members)]
    run_together(options, todo)


if __name__ == "__main__":
    main()
