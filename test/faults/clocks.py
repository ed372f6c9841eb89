"""Wrong wall clocks: times and TTLs stay right, a shift is reported and corrected, and an age means what it says."""

import contextlib
import json
import time
import types

from harness import cases, servers, waiting, web
from harness.admin_servers import trio
from harness.cases import check, same
from harness.cluster import running, synced
from harness.command_line import SUPER, at
from harness.doctor import findings_of, finds
from harness.machine import Machine
from harness.wrong_clocks import (HOUR, SETTINGS, correct_time, create_ttl, exists, has_right_time, quorate, standalone,
                                  time_error)


def ends_in_time(server, path, earliest):
    client = synced(server)
    waiting.until(lambda: client.exists(path).error, 60, f"{path} ends", every=0.1)
    check(time.monotonic() > earliest - 0.5, f"{path} ended {earliest - time.monotonic():.1f} s early")


def write(server, path, data):
    """Returns a time at which the znode had this value, with a margin on both sides."""
    client = synced(server)
    check(client.set(path, data).error == 0 or client.create(path, data).error == 0, f"write {path}")
    waiting.let_pass(0.5)
    moment = time.time()
    waiting.let_pass(0.5)
    return moment


def utc(moment):
    return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(moment)) + f".{int(moment % 1 * 1000):03}Z"


def one_clock_of_three(options):
    """It is wrong before the cluster's first start, when its server leads, and after a restart of all."""
    cluster = trio(options, SETTINGS)
    wrong = cluster.members[1]
    for member in cluster:
        member.settings["electionPriority"] = "100" if member is wrong else "1"
    machine = Machine(wrong)
    machine.set_clock(HOUR)
    with running(cluster):
        waiting.until(lambda: cluster.leader() is wrong, 60, "the server with the wrong clock leads")
        create_ttl(wrong, "/long", 600)
        for seconds in (HOUR, -HOUR, 2 * HOUR):
            machine.set_clock(seconds)
            ends_in_time(wrong, "/short", create_ttl(wrong, "/short", 3))
            has_right_time(wrong)
        finds(options, wrong, "clock_difference", "warning", "server 1 is .* ahead of", on=[1])
        check("time_shift" not in [each["id"] for each in findings_of(options, wrong)], "a shift is reported")
        check("nothing was changed" in correct_time(options, wrong, *SUPER), "a right time was corrected")
        for member in cluster:
            member.kill()
        cluster.start()
        has_right_time(wrong)
        check(exists(wrong, "/long"), "a TTL of 10 minutes has ended")


def all_clocks_were_behind(options):
    cluster = trio(options, SETTINGS)
    machines = [Machine(member) for member in cluster]
    for machine in machines:
        machine.set_clock(-HOUR)
    with running(cluster):
        leader = cluster.leader()
        earliest = create_ttl(leader, "/ttl", 8)
        for machine in machines[:2]:
            machine.set_clock(0)
        waiting.until(lambda: abs(time_error(leader)) < 2, 30, "the time follows a majority", every=0.2)
        said = quorate(options, "ls", "/", "--at", "10m", *at(leader), fails=True)
        check("moved forwards" in said, said)
        ends_in_time(leader, "/ttl", earliest)


def a_standalone_server_steps(options):
    """A step of a month would also expire the whole journal."""
    with standalone(options) as (server, machine):
        server.start()
        create_ttl(server, "/long", 600)
        good = write(server, "/value", b"good")
        for seconds in (30 * 24 * HOUR, -HOUR):
            machine.set_clock(seconds)
            write(server, "/value", b"bad")
            ends_in_time(server, "/short", create_ttl(server, "/short", 2))
            has_right_time(server)
        check(exists(server, "/long"), "a TTL of 10 minutes has ended")
        same(quorate(options, "get", "/value", "--at", utc(good), *at(server)).strip(), "good", "the value before")


def the_operators_clock_is_wrong(options):
    with standalone(options) as (server, _):
        server.start()
        (server.home / "laptop").mkdir()
        laptop = types.SimpleNamespace(home=server.home / "laptop")
        clock = Machine(laptop)
        write(server, "/value", b"old")
        for seconds in (HOUR, -HOUR):
            clock.set_clock(seconds)
            same(quorate(options, "get", "/value", "--at", "0s", *at(server), wrapper=laptop.wrapper).strip(), "old",
                 "the present value")
            check("created" in quorate(options, "history", "/value", "--since", "30m", *at(server),
                                       wrapper=laptop.wrapper), "a change within the last 30 minutes is missing")


def points_in_the_future(options):
    with standalone(options) as (server, _):
        server.start()
        write(server, "/value", b"old")
        backup = server.home / "saved"
        quorate(options, "backup", backup, *SUPER, *at(server))
        restore = ("restore", backup, server.home / "new", "--history", server.data / "history", "--to")
        for words in (("history", "/", *at(server), "--since"), ("watch", "/", *at(server), "--from"),
                      ("get", "/value", *at(server), "--at"), ("undo", "/value", *at(server), "--to"), restore):
            check("in the future" in quorate(options, *words, utc(time.time() + 50), fails=True), words)
            check("0x" in quorate(options, *words, "0x7fffffff", fails=True), words)
        if time.gmtime(time.time() + 600).tm_yday == time.gmtime().tm_yday:
            later = time.strftime("%H:%M", time.gmtime(time.time() + 600))
            check("still to come today" in quorate(options, *restore, later), "restore")
            check("still to come today" in quorate(options, "history", "/", "--since", later, *at(server)), "history")


def shift(server, machine):
    """A standalone server has to trust the clock that it starts with, and its time never goes back."""
    server.stop()
    machine.set_clock(HOUR)
    server.start()
    write(server, "/stamp", b"")
    machine.set_clock(0)
    check(time_error(server) > HOUR - 60, "the time is not shifted")


def a_shift_is_corrected(options):
    with standalone(options) as (server, machine), contextlib.ExitStack() as stack:
        server.start()
        moments = {"first": write(server, "/value", b"first")}
        quorate(options, "backup", server.home / "early", *SUPER, *at(server))
        shift(server, machine)
        create_ttl(server, "/long", 600)
        moments["shifted"] = write(server, "/value", b"shifted")
        finding = finds(options, server, "time_shift", "warning", "ahead of the server's clock")
        check("quorate correct-time" in finding["next_step"], finding)
        said = quorate(options, "undo", "/value", "--to", "6s", "--yes", *at(server), fails=True)
        check("name a zxid" in said, said)
        correct_time(options, server, fails=True)
        earliest = create_ttl(server, "/short", 4)
        said = correct_time(options, server, *SUPER)
        check("moved back" in said, said)
        check("time_shift" not in [each["id"] for each in findings_of(options, server)], "the finding is left")
        moments["corrected"] = write(server, "/value", b"corrected")
        mtime = synced(server).exists("/value").body[0].mtime
        ends_in_time(server, "/short", earliest)
        write(server, "/value", b"last")
        server.stop()
        server.start()
        for value, moment in moments.items():
            same(quorate(options, "get", "/value", "--at", utc(moment), *at(server)).strip(), value, "the past")
        change = json.loads(quorate(options, "history", "/value", "--json", *at(server)).splitlines()[1])
        same(change["time"], mtime, "the time of a change")

        quorate(options, "backup", server.home / "late", *SUPER, *at(server))
        server.stop()
        for value, words in (("last", ("restore", server.home / "late", None)),
                             ("corrected", ("restore", server.home / "early", None, "--history",
                                            server.data / "history", "--to", utc(moments["corrected"]))),
                             ("last", ("rescue", server.data, None, "--yes"))):
            copy = servers.tested(options, SETTINGS)
            stack.callback(copy.destroy)
            copy.data.rmdir()
            quorate(options, *(word or copy.data for word in words))
            copy.start()
            has_right_time(copy)
            data, stat = synced(copy).get("/value").body
            same((data.decode(), exists(copy, "/long")), (value, True), words[0])
            check(value == "last" or stat.mtime == mtime, f"the restored mtime is {stat.mtime}, not {mtime}")


def drop_history_takes_the_operators_time(options):
    with standalone(options) as (server, machine):
        server.start()
        shift(server, machine)
        for is_corrected in (False, True):
            if is_corrected:
                correct_time(options, server, *SUPER)
            moment = write(server, "/value", b"hunter2")
            route = f"/commands/drop_history?before_ms={int(moment * 1000)}"
            same(web.get(server.admin_port, route, web.SUPER, "POST").status, 200, "drop_history")
            files = (server.data / "history").iterdir()
            check(not servers.files_hold(files, b"hunter2"), "the value is kept")


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    for case in (one_clock_of_three, all_clocks_were_behind, a_standalone_server_steps, the_operators_clock_is_wrong,
                 points_in_the_future, a_shift_is_corrected, drop_history_takes_the_operators_time):
        report.run(case.__name__.replace("_", " "), case, options)
    report.finish()


if __name__ == "__main__":
    main()
