"""An undo neither deletes the last copy of a moved znode nor repeats finished work, and harmless undos go through."""

import itertools
import re
import shlex

from harness import cases, protocol, servers
from harness.api import refused, root
from harness.cases import check, same
from harness.history_site import site

NO_NODE = -101


def session(at):
    """Each step of a story has its own session, as each command has."""
    return protocol.opened(at.server.port)


def fill(at, values):
    client = session(at)
    for path, value in values.items():
        same(client.create(path, value).error, 0, f"create {path}")


def printed(label, output):
    return shlex.split(re.search(rf"{label}: quorate (undo .*?) --server", output)[1])


def offer(at, path):
    return printed("to undo", at("history", "-R", path, "-n", 1).stdout)


def take_back(at, undo):
    """Applies an undo, and returns the command that reverses it."""
    return printed("to take it back", at(*undo, "--yes").stdout)


def is_conflict(at, undo, path, reason):
    """The command and the HTTP API both name the conflict, and write nothing."""
    state = at("dump", "/").stdout
    done = at(*undo, "--yes", fails=True)
    check(re.search(f"conflict {path}: .*{reason}", done.stdout) and "--skip-conflicts" in done.stderr, done)
    target = {"path": undo[1], **{flag[2:]: value for flag, value in zip(undo[2::2], undo[3::2], strict=True)}}
    plan = root(at.server).get("undo/plan", **target)
    check(path in plan["conflicts"], f"the plan over HTTP: {plan}")
    refused(root(at.server).post("undo", **target, plan=plan["plan"]), 409, "Conflict")
    same(at("dump", "/").stdout, state, "the znodes after the refusals")


def moved_znodes(at):
    """The name and value of the original, and those of the copy."""
    kinds = [("{}-db", "{}-secret", "{}-db", "{}-secret"), ("{}-host", "", "{}-host", ""),
             ("{}-port", "port={}", "{}-port", "port: {}"), ("{}-old", "{}-value", "{}-new", "{}-value")]
    for number, (kind, deletes_first) in enumerate(itertools.product(kinds, (False, True))):
        name, value, new_name, new_value = (text.format(number) for text in kind)
        fill(at, {f"/from{number}": b"", f"/from{number}/{name}": value.encode(), f"/to{number}": b""})
        copy = f"/to{number}/{new_name}"
        if deletes_first:
            at("rm", "-r", f"/from{number}")
        fill(at, {copy: new_value.encode(), f"/to{number}/junk{number}": b""})
        if not deletes_first:
            at("rm", "-r", f"/from{number}")
        undo = offer(at, f"/to{number}")
        is_conflict(at, undo, copy, "only copy")
        at(*undo, "--yes", "--skip-conflicts")
        same(session(at).children(f"/to{number}").body[0], [new_name], "what --skip-conflicts leaves")
        at(*offer(at, f"/from{number}"), "--yes")
        at(*undo, "--yes")
        same(session(at).exists(copy).error, NO_NODE, "the copy, once the original is back")


def a_dump_that_is_loaded_elsewhere(at):
    fill(at, {"/old": b"", "/old/item": b"only copy"})
    dump = at("dump", "/old").stdout
    at("rm", "-r", "/old")
    at("load", "/new", text=dump)
    undo = offer(at, "/new")
    is_conflict(at, undo, "/new/item", "only copy")
    at(*undo, "--yes", "--force")
    same(session(at).exists("/new").error, NO_NODE, "the copy after --force")


def a_copy_that_has_replaced_a_value(at):
    fill(at, {"/staged": b"the new settings", "/live": b"the old settings"})
    at("set", "/live", "the new settings")
    at("rm", "/staged")
    is_conflict(at, offer(at, "/live"), "/live", "only copy")


def a_repeated_undo(at):
    for number, has_range in enumerate((True, False)):
        jobs = [f"/queue{number}/pay-{job}" for job in range(2)]
        fill(at, {f"/queue{number}": b"", **{job: job.encode() for job in jobs}})
        client = session(at)
        point = hex(client.exists("/").zxid)
        same([client.delete(job).error for job in jobs], [0, 0], "the mistake")
        undo = offer(at, f"/queue{number}") if has_range else ["undo", f"/queue{number}", "--to", point]
        at(*undo, "--yes")
        worker = session(at)
        same([worker.delete(jobs[0]).error, worker.set(jobs[1], b"paid").error, worker.delete(jobs[1]).error],
             [0, 0, 0], "the work")
        for job in jobs:
            is_conflict(at, undo, job, "restored before")
        at(*undo, "--yes", "--force")
        same(session(at).get(jobs[1]).body[0], jobs[1].encode(), "a job after --force")


def a_repeated_undo_of_a_state(at):
    fill(at, {"/job": b"waiting"})
    at("set", "/job", "done")
    undo = offer(at, "/job")
    at(*undo, "--yes")
    at("set", "/job", "done")
    is_conflict(at, undo, "/job", "restored before")


def common_and_empty_values(at):
    jobs = {f"/jobs/job-{number}": b"waiting for a worker" for number in range(20)}
    fill(at, {"/jobs": b"", **jobs, "/enabled": b"true", "/retired": b"true", "/blank": b""})
    at("rm", "/blank")
    fill(at, {"/other": b"", "/other/job-0000000000": b"resize an image"})
    at("rm", "/other/job-0000000000")
    fill(at, {"/mistake": b"", "/mistake/job-0000000000": b"send a mail", "/mistake/flag": b"true",
              "/mistake/jobs": b"",
              "/mistake/jobs/task": b"waiting for a worker"})
    at("rm", "/retired")
    at("rm", "-r", "/jobs")
    at(*offer(at, "/mistake"), "--yes")
    same(session(at).exists("/mistake").error, NO_NODE, "the new znodes")


def an_interrupted_undo(at):
    """Another session stands for the first run, and makes a part of its writes."""
    values = {"/a": b"", **{f"/a/n{number}": b"the same long value" for number in range(3)}}
    fill(at, values)
    at("cp", "-r", "/a", "/b")
    undo = offer(at, "/b")
    at("rm", "/b/n2")
    at(*undo, "--yes")
    same(session(at).exists("/b").error, NO_NODE, "the copy")
    at("rm", "-r", "/a")
    undo = offer(at, "/a")
    fill(at, dict(itertools.islice(values.items(), 2)))
    at(*undo, "--yes")
    same(len(session(at).children("/a").body[0]), 3, "the restored children")


def undos_of_undos(at):
    fill(at, {"/a": b"", "/a/config": b"the settings", "/a/empty": b""})
    for mistake in (("rm", "-r", "/a"), ("mv", "/a", "/b"), ("cp", "-r", "/a", "/c"), ("set", "/a/config", "bad")):
        states = [at("tree", "/").stdout]
        at(*mistake)
        states.append(at("tree", "/").stdout)
        undo = offer(at, "/")
        for number in range(5):
            undo = take_back(at, undo)
            same(at("tree", "/").stdout, states[number % 2], f"the znodes after {mistake} and {number + 1} undos")
    same(session(at).get("/a/config").body[0], b"the settings", "the value")


def on_a_new_server(case, options):
    with site(options) as at:
        case(at)


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    for case in (moved_znodes, a_dump_that_is_loaded_elsewhere, a_copy_that_has_replaced_a_value, a_repeated_undo,
                 a_repeated_undo_of_a_state, common_and_empty_values, an_interrupted_undo, undos_of_undos):
        report.run(case.__name__.replace("_", " "), on_a_new_server, case, options)
    return report.finish()


if __name__ == "__main__":
    main()
