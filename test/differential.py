#!/usr/bin/python3
"""Random request scripts, played on Debian's ZooKeeper and on Quorate step by step; what clients see must agree.

After each step (a request, a pipelined burst, an open, a resume, a dropped connection) the test waits for the replies and
for the events on every connection. A script that shows a difference is shrunk and printed. --self plays ZooKeeper
against itself, which must agree in everything: that is what each comparison is worth. --zookeeper is the same.
--against 3.9 takes ZooKeeper 3.9 instead of Debian's 3.8, with more kinds of requests and fewer allowed differences.
"""

import argparse
import collections
import copy
import json
import sys
import time

from harness import cases, java_systems, servers
from harness.cluster import Cluster
from randomized import judge, player, script, script39

STILL_SECONDS = 10  # A third of what sessions are given here, and far more than any step takes.
SETTINGS = {
    # The cleaner would remove used containers at a moment of its own.
    "znode.container.checkIntervalMs": "86400000",
}
RELEASES = {"3.8": (servers.ZooKeeper, script), "3.9": (java_systems.ZooKeeper39, script39)}


class Pair:
    """The two systems, each as a tuple of its servers, and the runs that they have seen."""

    def __init__(self, left, right, make_player=player.Player, runs=0):
        self.systems = (left, right)
        self.make_player = make_player
        self.runs = runs
        self.allowed = collections.Counter()
        self.compared = 0

    def play(self, steps):
        """None, or what differs and at which step."""
        self.runs += 1
        root = f"/d{self.runs:05d}"
        left, right = players = [self.make_player(servers, root) for servers in self.systems]
        for each in players:
            make_root(each.servers[0], root)
        court = judge.Judge(left, right, judge.ONLY_AGAINST_38 if isinstance(left.servers[0], java_systems.ZooKeeper39) else ())
        found, enough = None, False
        for number, step in enumerate(steps):
            outcomes, took = zip(*(timed(each, step) for each in players))
            if took[0] > STILL_SECONDS:
                # Real clusters stand still now and then; sessions may have expired meanwhile, on both sides.
                court.allowed["standstill"] += 1
                enough = True
                break
            try:
                if took[1] > STILL_SECONDS:
                    raise judge.Difference(f"the step took {took[1]:.0f} s")
                court.step(step, *outcomes)
            except judge.Enough:
                enough = True
                break
            except judge.Difference as difference:
                found = (number, str(difference))
                break
        dumps = []
        for each in players:
            try:
                dumps.append(each.finish())
            except (OSError, player.protocol.Closed, player.protocol.Timeout) as error:
                return found or (len(steps), f"the end of the script on {each.servers[0].kind}: {type(error).__name__} {error}")
        if found is None and not enough:
            try:
                court.dumps(*dumps)
            except judge.Difference as difference:
                found = (len(steps), str(difference))
        self.allowed += court.allowed
        self.compared += court.compared
        return found


def timed(player, step):
    begun = time.monotonic()
    outcome = player.play(step)
    return outcome, time.monotonic() - begun


def make_root(server, root):
    connection = player.protocol.opened(server.port)
    reply = connection.create(root)
    cases.check(reply.error == 0, f"{root} could not be made on {server.kind}: {reply}")
    connection.close_session()


class Liar(player.Player):
    """A player that tells one wrong thing a script: what the judge must see."""

    lie = None  # Takes an item of an outcome, returns another one, or None to leave it out; the same one if it does not fit.

    def play(self, step):
        seen = super().play(step)
        for items in seen.values():
            for at, item in enumerate(items):
                told = self.lie(item) if self.lie else item
                if told is not item:
                    items[at : at + 1] = [told] if told else []
                    self.lie = None
                    return seen
        return seen


def lies():
    """Wrong answers by name: each a function as Liar.lie wants it."""

    def on_reply(change):
        def lie(item):
            reply = item[1][1] if item[0] == "reply" else None
            if reply is None:
                return item
            changed = copy.copy(reply)
            return ("reply", (item[1][0], changed)) if change(changed) else item

        return lie

    def on_stat(field, by):
        def change(reply):
            index = next((i for i, part in enumerate(reply.body) if isinstance(part, player.protocol.Stat)), None)
            if index is None or (field == "ephemeral_owner" and reply.body[index].ephemeral_owner == 0):
                return False
            values = list(reply.body[index])
            values[player.protocol.Stat.FIELDS.index(field)] += by
            reply.body = (*reply.body[:index], player.protocol.Stat(*values), *reply.body[index + 1 :])
            return True

        return on_reply(change)

    def setting(name, value, fits=lambda reply: True):
        def change(reply):
            if not fits(reply) or getattr(reply, name) == value(reply):
                return False
            setattr(reply, name, value(reply))
            return True

        return on_reply(change)

    def event(name, value):
        def lie(item):
            if item[0] != "event":
                return item
            changed = copy.copy(item[1])
            setattr(changed, name, value(changed))
            return ("event", changed)

        return lie

    found = {f"stat {field}": on_stat(field, 1) for field in player.protocol.Stat.FIELDS if field not in ("ctime", "mtime")}
    found["header zxid of a write"] = setting("zxid", lambda r: 1, lambda r: judge.is_transaction(r))
    found["header zxid of a read"] = setting("zxid", lambda r: 1, lambda r: r.opcode == 4 and r.zxid > 1)
    found["error code"] = setting("error", lambda r: -101, lambda r: r.error == -103)
    found["xid"] = setting("xid", lambda r: r.xid + 1)
    found["data"] = setting("body", lambda r: (b"lie", *r.body[1:]), lambda r: r.opcode == 4 and r.error == 0)
    found["children"] = setting("body", lambda r: (["lie"], *r.body[1:]), lambda r: r.opcode in (8, 12) and r.error == 0)
    found["event lost"] = lambda item: None if item[0] == "event" else item
    found["event type"] = event("type", lambda e: e.type % 4 + 1)
    found["event path"] = event("path", lambda e: e.path + "x")
    found["event zxid"] = event("zxid", lambda e: 1)
    found["reply lost"] = lambda item: None if item[0] == "reply" else item
    return found


def prove(left, right, generator):
    """Each lie must be seen in every script in which it is told."""
    failed = []
    for number, (name, lie) in enumerate(lies().items()):
        told = seen = 0
        for seed in range(1, 6):
            liars = []

            def liar(servers, root, lie=lie, liars=liars):
                if servers is not right:
                    return player.Player(servers, root)
                liars.append(Liar(servers, root))
                liars[-1].lie = lie
                return liars[-1]

            found = Pair(left, right, liar, 1000 + number * 10 + seed).play(generator(seed, 150).script())
            told += liars[0].lie is None
            seen += liars[0].lie is None and found is not None
        good = told and seen == told
        print(f"{'ok     ' if good else 'FAILED '} {name}: told {told} times, seen {seen} times", flush=True)
        failed += [] if good else [name]
    sys.exit(1 if failed else 0)


def shrink(pair, steps, found, seconds):
    """A shorter script that still differs: chunks of steps are left out, then single requests of bursts."""
    end = time.monotonic() + seconds
    steps = steps[: found[0] + 1]

    def differs(candidate):
        try:
            return pair.play(candidate)
        except Exception as error:
            return (len(candidate) - 1, f"{type(error).__name__}: {error}")

    chunk = max(1, len(steps) // 2)
    while time.monotonic() < end:
        at, shorter = 0, False
        while at < len(steps) and time.monotonic() < end:
            candidate = steps[:at] + steps[at + chunk :]
            again = differs(candidate) if candidate else None
            if again:
                steps, found, shorter = candidate[: again[0] + 1], again, True
            else:
                at += chunk
        if chunk == 1 and not shorter:
            break
        chunk = max(1, chunk // 2)
    for at, step in enumerate(steps):
        for number in reversed(range(len(step.get("requests", ())))):
            requests = steps[at]["requests"]
            candidate = steps[:at] + [dict(step, requests=requests[:number] + requests[number + 1 :])] + steps[at + 1 :]
            again = len(requests) > 1 and time.monotonic() < end and differs(candidate)
            if again:
                steps, found = candidate, again
    return steps, found


def describe(steps, found):
    lines = [f"  step {number}: {json.dumps(step)}" for number, step in enumerate(steps)]
    return "\n".join([*lines, f"  differs at step {found[0]}: {found[1]}"])


def alone(options):
    given = dict(line.split("=", 1) for line in options.set)
    left = options.oracle({**given, **SETTINGS}, keep=options.keep).launch()
    right = servers.tested(options, SETTINGS).start()
    left.wait_until_serving()
    return (left,), (right,)


def clusters(options):
    """Each with its leader first, so that a script finds the same roles in both."""
    theirs = argparse.Namespace(zookeeper=True, keep=options.keep, set=[], oracle=options.oracle)
    found = [Cluster(each, options.servers, SETTINGS).start() for each in (theirs, options)]
    return tuple((cluster.leader(), *cluster.followers(cluster.leader())) for cluster in found)


def main():
    parser = servers.arguments(__doc__.splitlines()[0])
    parser.add_argument("--self", dest="alone", action="store_true", help="ZooKeeper against itself")
    parser.add_argument("--seed", type=int, default=1, help="the first script's seed; each next one's is one more")
    parser.add_argument("--steps", type=int, help="how many steps in all (default: what fits in --seconds)")
    parser.add_argument("--seconds", type=int, default=120, help="how long, if --steps does not say")
    parser.add_argument("--length", type=int, default=60, help="steps of one script")
    parser.add_argument("--differences", type=int, default=3, help="stop after so many differing scripts")
    parser.add_argument("--servers", type=int, default=1, help="clusters of so many, each connection to one of them")
    parser.add_argument("--prove", action="store_true", help="tell the judge lies, each of which it must see")
    parser.add_argument("--replay", metavar="FILE", help="play a script from a file of JSON steps, one a line")
    parser.add_argument("--against", choices=RELEASES, default="3.8", help="ZooKeeper's release; 3.9 is installed into build/systems")
    options = parser.parse_args()
    options.oracle, options.scripts = RELEASES[options.against]
    options.zookeeper = options.zookeeper or options.alone
    pair = Pair(*(clusters(options) if options.servers > 1 else alone(options)))
    if options.prove:
        prove(*pair.systems, options.scripts.Generator)
    if options.replay:
        with open(options.replay) as file:
            steps = [json.loads(line) for line in file if line.strip()]
        found = pair.play(steps)
        print(describe(steps, found) if found else "no difference")
        sys.exit(1 if found else 0)
    run(options, pair)


def run(options, pair):
    begun = time.monotonic()
    right = pair.systems[1]
    seed, steps_played, differing = options.seed, 0, 0
    print(f"seeds from {seed} on, {options.length} steps each", flush=True)
    while differing < options.differences:
        if options.steps is not None and steps_played >= options.steps:
            break
        if options.steps is None and time.monotonic() - begun >= options.seconds:
            break
        steps = options.scripts.Generator(seed, options.length).script()
        if options.servers > 1:
            steps = options.scripts.spread(steps, seed, options.servers)
        found = pair.play(steps)
        steps_played += len(steps)
        if found:
            differing += 1
            print(f"FAILED  seed {seed}: {found[1]}", flush=True)
            if ended := [server.log_tail() for server in right if not server.is_running()]:
                print(describe(steps[: found[0] + 1], found), *ended, sep="\n", flush=True)
                break
            shorter, shown = shrink(pair, steps, found, 60)
            print(f"  shrunk to {len(shorter)} steps (replay: --against {options.against} --seed {seed} --length {options.length} --steps 1)")
            print(describe(shorter, shown), flush=True)
        seed += 1
    for name, count in sorted(pair.allowed.items()):
        print(f"allowed {count} times: {name}: {judge.ALLOWED[name]}")
    if right[0].kind == "zookeeper" and pair.allowed:
        print("FAILED  ZooKeeper differs from itself in what is allowed to Quorate")
        differing += 1
    print(
        f"{'FAILED ' if differing else 'ok     '} {seed - options.seed} scripts, {steps_played} steps, {pair.compared} answers and "
        f"events compared, {differing} scripts differ ({time.monotonic() - begun:.0f} s)"
    )
    sys.exit(1 if differing or not steps_played else 0)


if __name__ == "__main__":
    main()
