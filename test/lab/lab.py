"""`quorate lab`: every protocol that it lists, every command in docs/lab/, the fault flags, and bad input."""

import argparse
import concurrent.futures
import contextlib
import glob
import json
import os
import re
import shlex
import subprocess
import tempfile
import urllib.parse
import urllib.request

from harness import cases, servers, traces, waiting
from harness.cases import check, same
from harness.lab import Lab

ROOT = servers.ROOT
# Arguments of `quorate lab`, and what the message has to name.
REFUSED = [
    ("run rafts", "rafts"),
    ("explain rafts", "rafts"),
    ("run raft --scenario nothing", "election"),
    ("run raft --scenario .", "cannot read"),
    ("run raft --variant nothing", "nothing"),
    ("run raft --seed 1x", "--seed"),
    ("run raft --seed 1 --seeds 1..2", "--seeds"),
    ("run raft --seeds 2..1", "--seeds"),
    ("run raft --servers 0", "--servers"),
    ("run raft --servers 1000", "1000"),
    ("run raft --set nothing=1", "nothing"),
    ("run raft --set election=60ms", "heartbeat"),
    ("run raft --set leases=on --set stickiness=off", "stickiness"),
    ("run raft --loss 2", "2"),
    ("run raft --partition 1,2", "--partition"),
    ("run raft --partition 1/2@3s..2s", "--partition"),
    ("run raft --crash 1@soon", "--crash"),
    ("run raft --crash 9@1s", "9"),
    ("run raft --seeds 1..2 --trace trace.jsonl", "--trace"),
    ("run raft --seeds 1..2 --save saved.txt", "--shrink"),
    ("run raft --scenario replication/figure_8 --shrink", "replication/figure_8"),
    ("run 2pc --variant majority-commits --seeds 1..99 --shrink --save missing/short.txt", "missing/short.txt"),
    ("run raft --scenario election --trace missing/trace.jsonl", "missing/trace.jsonl"),
    ("run raft --scenario replication/figure_8 --seed 2", "replication/figure_8"),
]
# Scenario files, and what the message has to name.
BAD_SCENARIOS = [
    (b"", "mine.txt"),
    (b"\xff\x00\xfe", "mine.txt"),
    (b"protocol raft\nrun 1s\njump 1\n", "line 3"),
    (b"protocol raft\nrun soon\n", "line 2"),
    (b"protocol raft\nrun 1s\ncrash 9\n", "line 3"),
    (b"protocol raft\nrun 1s\nservers 3\n", "line 3"),
    (b"protocol zab\nrun 1s\n", "zab"),
]


def each(function, items):
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        return list(pool.map(function, items))


def words_after(start, output):
    found = re.search(f"^{start} (.*)$", output, re.MULTILINE)
    check(found, f"no line starts with '{start}' in {output}")
    return shlex.split(found[1])


def replay_of(output):
    return words_after("Replay: quorate lab", output)


def scenarios(lab, protocol):
    def play(name):
        done = lab.run_once("run", protocol["name"], "--scenario", name)
        check("The run went as the scenario expects." in done.stdout, f"{name}: {done.stdout}")
        same(done.returncode, 1 if "VIOLATED" in done.stdout else 0, f"the exit code of {name}")
        verdict = "The other invariants held." if "Not checked: " in done.stdout else "All invariants held."
        same(done.stdout.endswith(verdict + "\n"), done.returncode == 0, f"whether {name} ends with: {verdict}")

    check(protocol["scenarios"], "no scenarios")
    each(play, protocol["scenarios"])
    explained = lab.run("explain", protocol["name"]).stdout
    for name in ["What it promises", "What it does not promise", *protocol["scenarios"], *protocol["variants"]]:
        check(name in explained, f"explain does not mention {name}")


def seeds(lab, protocol):
    def play(span):
        result = lab.result(protocol["name"], "--seeds", span)
        same((result["seeds"], result["violations"]), (10, []), span)
        check(result["facts"]["messages"] > 0, result)

    each(play, ["1..10", "11..20"])


def repeats(lab, protocol):
    name = protocol["name"]
    first, second = each(lambda file: lab.trace(file, name, "--seed", "7", "--duration", "2s"), ["a.jsonl", "b.jsonl"])
    check(first == second, "the same seed gave another story or trace")
    events = traces.parse(first[1])
    same((events[0]["protocol"], events[0]["seed"]), (name, 7), "the plan")
    result = lab.result(name, "--seed", "7", "--duration", "2s", "--save", "saved.txt")
    same(traces.last_states(events), {node["id"]: node["state"] for node in result["nodes"]}, "the last states")
    same(lab.result(name, "--scenario", "saved.txt")["nodes"], result["nodes"], "the saved run")
    check(lab.result(name, "--seed", "8", "--duration", "2s")["facts"] != result["facts"], "the seed has no effect")


def variants(lab, protocol):
    def catch(variant):
        found = lab.checked(lab.run_once("run", protocol["name"], "--variant", variant, "--seeds", "1..1000"), (1,))
        violation = re.search(r"^VIOLATED (\S+) at .*$", found.stdout, re.MULTILINE)
        check(violation and violation[1] in protocol["invariants"], found.stdout)
        replayed = lab.run(*replay_of(found.stdout), codes=(1,)).stdout
        check(violation[0] in replayed, f"{violation[0]} is not in the replay: {replayed}")

    each(catch, protocol["variants"])


def commands_of(text):
    """Yields each command of a page with its allowed exit codes, and the lines that it must print."""
    def codes(command):
        return (1,) if command.endswith("# exit 1") else (0,)

    blocks = re.compile(r"^```(\w*)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
    for language, block in blocks.findall(text):
        if language == "console":
            for part in re.split(r"^\$ ", block, flags=re.MULTILINE)[1:]:
                command, *shown = part.splitlines()
                yield command, codes(command), [line.strip() for line in shown if line.strip() not in ("", "...")]
        elif language == "sh":
            # `quorate play` serves until it is stopped. The browser tests in console/test run it.
            yield from ((line, codes(line), []) for line in block.splitlines() if re.match(r"quorate (?!play\b)", line))
    for command in re.findall(r"`(quorate\s+lab\s[^`]*)`", blocks.sub("", text)):
        if not re.search(r"\s[A-Z]+\b", command):
            yield command, (0, 1), []


def page(lab, path):
    def play(item):
        command, codes, shown = item
        words = shlex.split(command, comments=True)
        same(words[:2], ["quorate", "lab"], "the command")
        output = lab.checked(lab.run_once(*words[2:]), codes).stdout
        check("EXPECTATION FAILED" not in output, f"{command}: {output}")
        lines = iter(output.splitlines())
        for line in shown:
            check(any(line in real for real in lines), f"{command} does not print, in this order: {line}\n{output}")

    with open(path) as file:
        text = file.read()
    # A block that follows "`NAME.txt`:" is a file that the page's commands read.
    for name, content in re.findall(r"`([\w-]+\.txt)`:\n\n```\w*\n(.*?)^```$", text, re.MULTILINE | re.DOTALL):
        lab.write(name, content.encode())
    check(each(play, commands_of(text)), "the page has no commands")


def scripts(lab, raft):
    check("replication/figure_8" in raft["scripts"], raft["scripts"])
    for name in ["replication/figure_8", *raft["scripts"][::10]]:
        output = lab.run("run", "raft", "--scenario", name, codes=(0, 1)).stdout
        check("The run went as the script expects." in output, f"{name}: {output}")


def fault_flags(lab):
    def trace(*flags):
        return traces.parse(lab.trace("flags.jsonl", "raft", *flags)[1])

    facts = lab.result("raft", "--loss", "0.2")["facts"]
    check(0.15 < facts["lost"] / facts["messages"] < 0.25 and facts["commits"] > 0, facts)
    same(lab.result("raft", "--faults", "none")["facts"]["lost"], 0, "messages lost without faults")

    events = trace("--partition", "1,2/3,4,5@2s..6s")
    crossings = [event["us"] for event in events
                 if event["event"] == "receive" and (event["from"] <= 2) != (event["server"] <= 2)]
    same([us for us in crossings if 2_000_000 < us < 6_000_000], [], "messages that crossed the partition")
    check(crossings[0] < 2_000_000 and crossings[-1] > 6_000_000, "the partition lasted too long")
    same(len({state["commit"] for state in traces.last_states(events).values()}), 1, "commit indexes at the end")

    events = trace("--crash", "1@3s")
    same([(event["server"], event["us"]) for event in events if event["event"] == "crash"], [(1, 3_000_000)], "crashes")
    same([state["status"] for state in traces.last_states(events).values()], ["down"] + 4 * ["up"], "the servers")
    same([node["state"]["status"] for node in lab.result("raft", "--servers", "3", "--crash", "1@1s..2s")["nodes"]],
         3 * ["up"], "the servers after a restart")

    for flag, status in (("--crash", "down"), ("--pause", "paused")):
        nodes = lab.result("zab", flag, "1@1s", flag, "leader@2s..3s")["nodes"]
        same([node["state"]["status"] for node in nodes], [status, "up", "up"], f"the servers after {flag} leader")

    for seed in range(1, 9):
        story = lab.run("run", "2pc", "--loss", "0.5", "--faults", "random", "--seed", str(seed), "--duration", "1s",
                        "--verbose").stdout
        same(re.findall(r"The network loses (\d+) %", story)[-1], "50", f"the loss with random faults, seed {seed}")


def reserved_value(lab):
    lab.write("mine.txt", b"run 2s\nwrite leader no-op\nrun 1s\nexpect story the write of no-op fails\n")
    lab.run("run", "multi-paxos", "--scenario", "mine.txt")


def reads_under_faults(lab):
    for name in ("multi-paxos", "zab"):
        check(lab.result(name, "--set", "reads=on")["facts"]["reads"] > 0, f"{name} answered no read")
        same(lab.result(name, "--set", "reads=on", "--seeds", "1..30")["violations"], [], name)


def leases(lab):
    same(lab.result("raft", "--set", "leases=on", "--seeds", "1..20")["violations"], [], "random runs with leases")
    stories = (lab.run("run", "raft", "--set", "leases=on", "--seed", str(seed), "--verbose") for seed in range(1, 21))
    check(any("holds a lease" in story.stdout for story in stories), "no read used a lease")
    # The tour in which a stopped clock gives a stale read, with a clock that has gone on.
    with open(os.path.join(ROOT, "src/simulation/lab/raft/testdata/tour-stopped-clock.txt"), "rb") as file:
        paused = file.read().split(b"clock 1 ")[0]
    lab.write("mine.txt", paused + b"resume 1\nread 1\nrun 1s\nexpect story At 1, the read fails\n")
    lab.run("run", "raft", "--scenario", "mine.txt")


def unchecked_liveness(lab):
    lab.write("mine.txt", b"protocol raft\ncrash 1-3\nrun 2s\n")
    output = lab.run("run", "raft", "--scenario", "mine.txt").stdout
    check("3 of 5 nodes are down" in output and "All invariants held" not in output, output)
    unchecked = lab.result("raft", "--scenario", "mine.txt")["not_checked"]
    same([one["invariant"] for one in unchecked], ["liveness", "linearizable-reads"],
         "what the JSON lists as not checked")
    same(lab.result("multi-paxos", "--set", "reads=on")["not_checked"], [], "what a random run leaves unchecked")
    for ending in ("partition 1/2/3/4/5\ncheck-liveness", "check-liveness\ntimeout 1", "check-liveness\ncampaign 1"):
        lab.write("mine.txt", f"protocol raft\nrun 1s\n{ending}\n".encode())
        check("Not checked: liveness" in lab.run("run", "raft", "--scenario", "mine.txt").stdout, ending)
    lab.write("mine.txt", b"protocol raft\nrun 1s\ncrash 1-3\nrun 1s\ncheck-liveness\n")
    output = lab.run("run", "raft", "--scenario", "mine.txt", codes=(1,)).stdout
    check("promises this only after the faults end" in output, output)
    lab.write("mine.txt", b"run 100ms\ncreate A /c v\nrun 100ms\nget C /c watch\nrun 50ms\ncut C ensemble\n"
                          b"put A /c v2\nrun 20ms\nheal\nrun 3s\n")
    check("forgets its watch on /c" in lab.run("run", "zookeeper", "--scenario", "mine.txt").stdout, "a lost watch")


def replay_keeps_the_flags(lab):
    found = lab.run("run", "raft", "--variant", "ack-before-sync", "--servers", "3", "--set", "batch=2", "--loss",
                    "0.05", "--faults", "random", "--seeds", "1..1000", codes=(1,)).stdout
    check(lab.run(*replay_of(found), codes=(1,)).stdout.endswith(found.split("\n", 1)[1]), found)


def scenario_in(link):
    return urllib.parse.parse_qs(urllib.parse.urlsplit(link).fragment)["text"][0]


def shrinking(lab):
    """Follows the printed commands from a failing run to the playground."""
    search = ["run", "2pc", "--variant", "majority-commits", "--seeds", "1..1000"]
    shrunk = lab.run(*words_after("Shrink: quorate lab", lab.run_once(*search).stdout), codes=(1,)).stdout
    violation = words_after("VIOLATED", shrunk)
    replayed = lab.run(*replay_of(shrunk), codes=(1,)).stdout
    same(words_after("VIOLATED", replayed), violation, "the violation of the saved scenario")
    lab.run(*replay_of(shrunk), "--variant", "none")

    result = lab.result(*search[1:], "--shrink", "--trace", "short.jsonl", codes=(1,))["shrunk"]
    check(result["text"] in shrunk, f"--seeds gave another scenario than --seed: {result}")
    with open(os.path.join(lab.folder, "short.jsonl")) as file:
        steps = [event["step"] for event in traces.parse(file.read()) if event["event"] == "violation"]
    same(steps[0], result["after"]["steps"], "the step of the violation in the trace")
    same(scenario_in(lab.run(*search, "--shrink", codes=(1,)).stdout.split()[-1]), result["text"], "the printed link")
    same(lab.run("run", "2pc", "--shrink").stdout, lab.run("run", "2pc").stdout, "a run without a violation")

    command = [lab.binary, *words_after("Open in the playground: quorate", shrunk)]
    with contextlib.ExitStack() as stack:
        for _ in range(2):  # The second playground finds the default port in use.
            play = stack.enter_context(subprocess.Popen(
                command, cwd=lab.folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True))
            stack.callback(play.terminate)
            line = play.stdout.readline()
            if "built without the web pages" not in line:
                link, = words_after("The playground is at", line)
                same(scenario_in(link), result["text"], "the scenario in the playground's address")
                with urllib.request.urlopen(link, timeout=waiting.HANG_SECONDS) as answer:
                    same(answer.status, 200, "the playground's page")


def unmet_expectation(lab):
    lab.write("mine.txt", b"protocol raft\nrun 2s\nexpect leader term=99\n")
    output = lab.run("run", "raft", "--scenario", "mine.txt", codes=(1,)).stdout
    check("EXPECTATION FAILED: line 3" in output, output)


def bad_input(lab):
    for arguments, named in REFUSED:
        message = lab.run(*arguments.split(), codes=(2,)).stderr
        check(named in message, f"{arguments}: {message}")
    for content, named in BAD_SCENARIOS:
        lab.write("mine.txt", content)
        message = lab.run("run", "raft", "--scenario", "mine.txt", codes=(2,)).stderr
        check(named in message, f"{content}: {message}")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quorate", default=os.path.join(ROOT, "build/release/quorate"))
    parser.add_argument("--only", help="cases whose names contain this")
    options = parser.parse_args()
    report = cases.Report(options.only)
    with tempfile.TemporaryDirectory() as folder:
        lab = Lab(os.path.abspath(options.quorate), folder)
        protocols = {protocol["name"]: protocol for protocol in json.loads(lab.run("list", "--json").stdout)}
        for name, protocol in protocols.items():
            for case in (scenarios, seeds, repeats, variants):
                report.run(f"{case.__name__} of {name}", case, lab, protocol)
        for path in sorted(glob.glob(os.path.join(ROOT, "docs/lab/*.md"))):
            report.run(f"page {os.path.basename(path)}", page, lab, path)
        report.run("scripts of the Raft core", scripts, lab, protocols["raft"])
        for case in (fault_flags, reserved_value, reads_under_faults, leases, unchecked_liveness,
                     replay_keeps_the_flags, shrinking, unmet_expectation, bad_input):
            report.run("command: " + case.__name__.replace("_", " "), case, lab)
    report.finish()


if __name__ == "__main__":
    main()
