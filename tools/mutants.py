#!/usr/bin/env python3
"""Breaks one rule of the core at a time and looks who notices (docs/internals/raft.md, "Mutants").

    tools/mutants.py [NAME ...]     builds and runs the mutants of test/mutants, all by default
    tools/mutants.py --applies      only proves that every patch still fits, and has a row in the table
    tools/mutants.py --sample 5     five of them; others for each commit
    tools/mutants.py --shard 3/8    every eighth, from the third on
    tools/mutants.py --write DIR NAME ...   writes the broken files below DIR, for a binary that is always built so

A patch is a unified diff behind two lines: "# rule: R-xxx" and "# breaks: ...". Each of its hunks has to fit in exactly one
place, wherever that has moved. Nothing in the tree is changed: the broken files are compiled in build/mutants and linked
in place of their components of the release build. Exit code 1: one survived, or does not fit.
"""

import argparse
import concurrent.futures
import dataclasses
import functools
import hashlib
import json
import math
import os
import pathlib
import re
import resource
import shlex
import shutil
import signal
import statistics
import subprocess
import sys
import threading
import time

from jobs import compilers_max

ROOT = pathlib.Path(__file__).resolve().parent.parent
PATCHES = ROOT / "test/mutants"
# What notices: a room's tests, by group; and the simulator.
TESTS = {
    "raft": ("raft_test", {"scenarios": "Scenarios.go*", "tables": "*-Scenarios.*:Cluster.random*", "worlds": "Cluster.random*"}),
    "node": ("node_test", {"tables": "*"}),
    "replica": ("replica_test", {"tables": "*"}),
    "tree": ("tree_test", {"tables": "*"}),
    "storage": ("storage_test", {"starts": "StartTable.*", "tables": "Storage*"}),
    "host": ("host_test", {"tables": "HostRules*"}),
    "host_starts": ("storage_test", {"starts": "StartTable.*"}),
    "transfers": ("sim_test", {"worlds": "Regressions.chunks_of_a_failed_transfer*"}),
    "tolerance": ("sim_test", {"worlds": "World.a_cluster_that_is_said_to_tolerate*"}),
    "switches": ("lab_test", {"worlds": "Regressions.a_switch_is_aborted*"}),
    "formats": ("formats_test", {"tables": "peer_frame.*"}),
    "journal": ("journal_test", {"tables": "StorageJournal*"}),
    "references": ("journal_test", {"references": "JournalReferences.*"}),
    "diagnosis": ("recovery_test", {"reports": "*"}),
    "incidents": ("sim_test", {"tables": "WayOn.*", "worlds": "ObedientOperator.*"}),
    "server": ("server_test", {"tables": "LastingPlace.*"}),
    "paxos": ("paxos_test", {"tables": "*"}),
    "history": ("history_test", {"tables": "*"}),
    "subtree": ("subtree_test", {"tables": "*"}),
    "http_api": ("http_api_test", {"tables": "*"}),
    "migrate": ("migrate_test", {"tables": "*"}),
    "rsm": ("rsm_test", {"tasks": "SimulateTasks.*", "simulate": "SimulateFiles.*",
                         "tables": "Loads.*:Stalls.*:SlowCode.no_snapshot*:Attachments.*:DiskGroup.a_damaged_attachment*"}),
    "client": ("client_test", {"tables": "LockTest.*:SemaphoreTest.*:QueueTest.*:FeedTest.*:Hosts.*Recalled*:Hosts.ALink*"}),
}
# Modules that are judged by the tests of others.
JUDGED_BY = {"node": {"node", "replica", "tolerance"}, "wire": {"replica", "references"}, "host": {"host", "host_starts", "transfers"},
             "storage": {"storage", "journal"}, "journal": {"journal", "references"}, "migrate": {"migrate", "switches"}}
# Which program of the simulator meets a mutant: the first of these whose files are all that it breaks, else the whole replica.
PROGRAMS = [
    (re.compile(r"src/replicated_log/(raft/|node/common/pump\.|host/peers/|host/member/member\.)"), []),  # The registers need no more.
    (re.compile(r"src/replicated_log/paxos/"), ["--program", "founding"]),
    (re.compile(r"src/zookeeper/(history/|subtree/|journal/|client/recipes/cache/change_feed)"), ["--program", "history", "--seconds", "20"]),
    (re.compile(r"src/zookeeper/(migrate/|replica/state/zookeeper_copy)"), ["--program", "migration", "--seconds", "10"]),
    (re.compile(r"src/zookeeper/(client|http_api)/"), ["--program", "recipes"]),
    (re.compile(r""), ["--program", "replica", "--seconds", "20"]),
]
LIBRARY_RULES = re.compile(r"R-(322|508|614|615)")
RECOVERY_RULES = re.compile(r"R-43[0-9]|R-44[345]|R-461|R-47[0-9]|A-308")
# Mutants of repair show only when stored data is damaged, which few runs of the default profile do.
DAMAGE_OPTIONS = ["--profile", "rot"]
# These mutants need a situation that only some runs of one profile have.
PROFILES = {"peer_counts_a_non_member": "scenes", "sole_voter_ignores_another_cluster": "disks",
            "doubt_gets_a_read_index": "rot", "vote_waits_for_absent_new_voters": "members"}
# A mutant whose tests take so many times the processor time that they take without it, and so many seconds at least, does
# not end. Processor time: a machine that is busy with something else kills nobody.
TIMES_SOUND = 20
TEST_SECONDS_MIN = 10
RUN_SECONDS = 60  # The same for a simulated run, which takes less than one.
ENDLESS_MAX = 3  # Simulated runs; so many say that there will be more.
SIM_OPTIONS = ["--no-shrink", "--run-limit", str(RUN_SECONDS)]
WALL_SECONDS = 1800  # Of anything: no verdict.
MEMORY_BYTES = 4 << 30
# With interposition, every call of an external function goes through its symbol. At -Og, GCC cannot inline what xxHash demands.
BATCH_FLAGS = ["-fsemantic-interposition", "-Og", "-g0", "-DXXH_NO_INLINE_HINTS"]


class Misfit(Exception):
    pass


@dataclasses.dataclass
class Mutant:
    name: str
    rule: str
    breaks: str
    diff: str

    def files(self):
        return re.findall(r"^\+\+\+ b/(\S+)$", self.diff, flags=re.M)

    def sim_options(self):
        if RECOVERY_RULES.search(self.rule):
            return ["--program", "recovery"]
        program = next(options for room, options in PROGRAMS if all(room.match(file) for file in self.files()))
        if re.search(r"R-12[4-6]", self.rule):  # The registers have the same disks, and longer logs between snapshots.
            return DAMAGE_OPTIONS
        if self.name in PROFILES:
            return [*program, "--profile", PROFILES[self.name]]
        return [*program, *DAMAGE_OPTIONS] if re.search(r"R-[17]27", self.rule) else program

    def simulator(self):
        """Only rsm_test runs the library."""
        if LIBRARY_RULES.search(self.rule):
            return None
        return "quorate"

    def rooms(self):
        if RECOVERY_RULES.search(self.rule):
            return {"diagnosis", "host_starts", "incidents"}
        if LIBRARY_RULES.search(self.rule):
            return {"rsm"}
        modules = {pathlib.Path(file).parts[2] for file in self.files()}
        if "replica" in modules:  # Its objects cannot be linked into the node's tests.
            modules.discard("node")
        return {room for module in modules for room in JUDGED_BY.get(module, {module})}


def read_mutant(path):
    text = path.read_text()
    header = re.match(r"# rule: (.+)\n# breaks: (.+)\n", text)
    if header is None:
        raise Misfit(f"{path.name}: begins without '# rule:' and '# breaks:'")
    return Mutant(path.stem, header.group(1), header.group(2), text[header.end() :])


def read_mutants(names):
    paths = [PATCHES / f"{name}.patch" for name in names] or sorted(PATCHES.glob("*.patch"))
    for path in paths:
        if not path.is_file():
            raise Misfit(f"there is no mutant '{path.stem}'")
    return [read_mutant(path) for path in paths]


def hunks_of(diff):
    """Yields (file, old text, new text) of each hunk."""
    for part in re.split(r"^--- ", diff, flags=re.M)[1:]:
        file = re.search(r"^\+\+\+ b/(\S+)$", part, flags=re.M).group(1)
        for hunk in re.split(r"^@@.*\n", part, flags=re.M)[1:]:
            lines = [line for line in hunk.split("\n") if line and line[0] in " +-"]
            old = "".join(line[1:] + "\n" for line in lines if line[0] != "+")
            new = "".join(line[1:] + "\n" for line in lines if line[0] != "-")
            yield file, old, new


def broken_files(mutant):
    """The mutant's files, changed: {path: text}."""
    texts = {}
    for file, old, new in hunks_of(mutant.diff):
        path = ROOT / file
        text = texts.get(file) or (path.read_text() if path.is_file() else "")
        places = ("\n" + text).count("\n" + old)
        if places != 1:
            raise Misfit(f"{mutant.name}: a hunk fits in {places} places of {file}:\n{old}")
        texts[file] = ("\n" + text).replace("\n" + old, "\n" + new)[1:]
    if not texts or any(text == (ROOT / file).read_text() for file, text in texts.items()):
        raise Misfit(f"{mutant.name}: changes nothing")
    return texts


def write_broken(mutant, directory):
    for file, text in broken_files(mutant).items():
        path = directory / file
        path.parent.mkdir(parents=True, exist_ok=True)
        if not path.is_file() or path.read_text() != text:
            path.write_text(text)


# ---- Building.


class Build:
    """The release tree, and mutants beside it."""

    def __init__(self, directory, ninja_jobs, mutants, simulates):
        self.directory = directory
        targets = {TESTS[room][0] for mutant in mutants for room in mutant.rooms()}
        targets = sorted(targets | {mutant.simulator() for mutant in mutants if simulates and mutant.simulator()})
        if not (directory / "build.ninja").is_file():
            subprocess.run(["cmake", "--preset", "release"], cwd=ROOT, check=True, stdout=subprocess.DEVNULL)
        subprocess.run(["ninja", "-C", directory, "-j", str(ninja_jobs), *targets], check=True, stdout=subprocess.DEVNULL)
        self.units = {}  # For each source file, its compiler command and all files of its unity batch.
        for entry in json.loads((directory / "compile_commands.json").read_text()):
            unit = pathlib.Path(entry["file"])
            names = re.findall(r'^#include "(.+)"', unit.read_text(), re.M) if unit.parts[-2] == "unity" else [unit]
            batch = [ROOT / "src" / name for name in names]
            self.units.update({path: (entry["command"], batch) for path in batch})
        self.links = {target: self.link_command(target) for target in targets}
        self.compiled, self.locks = {}, {}  # By the source file of a batch.
        self.linker = ["-fuse-ld=gold", "-s"] if shutil.which("ld.gold") else []

    def link_command(self, target):
        listed = subprocess.run(
            ["ninja", "-C", self.directory, "-t", "commands", target], capture_output=True, text=True, check=True
        ).stdout.splitlines()
        return re.sub(r"^: && (.*) && :$", r"\1", listed[-1])

    def batches(self, mutant: Mutant) -> dict[str, list[pathlib.Path]]:
        """The unity batches of the broken sources, and all of a module whose header is broken, by their commands."""
        paths = []
        for file in mutant.files():
            module = ROOT.joinpath(*pathlib.Path(file).parts[:3])
            paths += [ROOT / file] if file.endswith(".cpp") else [
                user for user in sorted(module.rglob("*.cpp"))
                if not re.search(r"_(test|bench|fuzz)\.cpp$|/testing/", str(user.relative_to(ROOT)))]
        return dict(self.units[path] for path in paths)

    def compile_file(self, command: str, source: pathlib.Path, *more: str) -> tuple[str, str]:
        """Returns the new object, and the one of the release build that it replaces."""
        compiler, *flags = shlex.split(command)
        at = flags.index("-o")
        # What a mutant leaves unused is no matter.
        self.run([compiler, *flags[:at], *more, "-Wno-error", "-o", f"{source}.o", "-c", str(source)])
        return f"{source}.o", flags[at + 1]

    def compile_batch(self, command: str, batch: list[pathlib.Path], folder: pathlib.Path) -> tuple[str, str]:
        """The sound sources of a batch, with the headers of `folder` first. Each function can be replaced at the link."""
        source = folder / f"batch_{hashlib.sha256(command.encode()).hexdigest()[:16]}.cpp"
        with self.locks.setdefault(source, threading.Lock()):
            if source not in self.compiled:
                source.write_text("".join(f'#include "{path}"\n' for path in batch))
                # A precompiled header would hide a broken one, and does not fit the flags.
                command = re.sub(r" -include \S+", "", command)
                self.compiled[source] = self.compile_file(command, source, "-iquote", f"{folder}/src", *BATCH_FLAGS)
            return self.compiled[source]

    def compile(self, mutant, scratch):
        """For each new object, the one that it replaces. The broken files come first, so the linker takes their functions.

        Whole batches are replaced, since the release build may have inlined a broken function. Mutants share the sound ones.
        """
        has_header = any(file.endswith(".hpp") for file in mutant.files())
        objects = []
        for file in (file for file in mutant.files() if file.endswith(".cpp")):
            command = self.units[ROOT / file][0]
            command = re.sub(r" -include \S+", "", command) if has_header else command
            objects.append(self.compile_file(command, scratch / file, "-iquote", f"{scratch}/src"))
        for command, batch in self.batches(mutant).items():
            if has_header or any(str(path.relative_to(ROOT)) not in mutant.files() for path in batch):
                objects.append(self.compile_batch(command, batch, scratch if has_header else scratch.parent))
        return dict(objects)

    def link(self, target, objects, scratch):
        words = [word for word in shlex.split(self.links[target]) if word not in objects.values()]
        at = words.index("-o")
        binary = scratch / pathlib.Path(target).name
        self.run([*words[:at], *self.linker, "-Wl,--allow-multiple-definition", *objects, "-o", str(binary), *words[at + 2 :]])
        return binary

    def run(self, words):
        done = subprocess.run(words, cwd=self.directory, capture_output=True, text=True)
        if done.returncode != 0:
            raise Misfit("does not compile:\n" + done.stderr[-2000:])


# ---- Running.


def limits_of(processor_seconds):
    """What a child does to itself before it runs."""

    def limit():
        resource.setrlimit(resource.RLIMIT_AS, (MEMORY_BYTES, MEMORY_BYTES))
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
        if processor_seconds is not None:
            resource.setrlimit(resource.RLIMIT_CPU, (processor_seconds, processor_seconds + 5))

    return limit


def run_binary(words, directory, processor_seconds=None):
    """(exit code, output); None for what the clock on the wall has stopped."""
    with subprocess.Popen(
        words, cwd=directory, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace",
        preexec_fn=limits_of(processor_seconds), start_new_session=True,
    ) as process:
        try:
            output, _ = process.communicate(timeout=WALL_SECONDS)
            return process.returncode, output
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, 9)
            process.communicate()
            return None, ""


def processor_seconds_used():
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


def assertion_in(output):
    found = re.findall(r"assertion failed: (.*)", output)
    return found[-1] if found else None


def judged_by_test(binary, pattern, directory, processor_seconds=None):
    """What a group of tests says against it, or nothing; `processor_seconds`: more means that it does not end."""
    stops = [] if pattern.startswith("Scenarios") else ["--gtest_break_on_failure"]  # All scenarios are named.
    code, output = run_binary([binary, f"--gtest_filter={pattern}", *stops], directory, processor_seconds)
    if code == 0:
        return None
    if code in (None, -signal.SIGKILL):  # By the clock on the wall, or by somebody else.
        raise Misfit(f"no verdict, it was killed: {pattern}")
    if code == -signal.SIGXCPU:
        return "does not end"
    files = re.findall(r"_test\.cpp:\d+: ([a-z0-9_]+)\.txt", output)
    if files:
        more = len(set(files)) - 1
        return files[0] + (f" and {more} more" if more else "")
    running = re.findall(r"^\[ RUN      \] (\S+)", output, flags=re.M)
    assertion = assertion_in(output)
    return (running[-1] if running else "ends early") + (f" ({assertion})" if assertion else "")


@dataclasses.dataclass
class Verdict:
    mutant: Mutant
    tests: dict
    seed: int | None = None
    invariant: str = ""
    misfit: str = ""
    seconds: float = 0
    seeds: int = 0  # So many were simulated at most.

    def is_killed(self):
        return self.seed is not None or any(self.tests.values())


def judged_by_simulator(verdict, binary, build, seeds):
    """The first seed that fails with the mutant and not without."""
    options = [*verdict.mutant.sim_options(), *SIM_OPTIONS]
    first = 1
    endless = 0
    while first <= seeds:
        code, output = run_binary(
            [binary, "sim", "--seeds", f"{first}..{seeds}", "--jobs", "1", "--no-goals", *options], build.directory
        )
        found = re.search(r"^seed (\d+) violates (\S+): ", output, flags=re.M)
        if code == 0:
            return
        if found is None:
            verdict.invariant = "no verdict in time" if code is None else f"exit code {code}"
            return
        seed = int(found.group(1))
        if found.group(2) == "F-001":  # Slow is not wrong: its rules may all hold.
            endless += 1
            if endless == ENDLESS_MAX:
                verdict.invariant = f"gave up behind {endless} runs without an end"
                return
            first = seed + 1
            continue
        alone, _ = run_binary([build.directory / verdict.mutant.simulator(), "sim", "--seed", str(seed), *options], build.directory)
        if alone == 0:
            verdict.seed = seed
            assertion = assertion_in(output) if found.group(2) == "R-007" else None
            verdict.invariant = found.group(2) + (f", {assertion}" if assertion else "")
            return
        first = seed + 1


def last_killer(mutant: Mutant, groups: dict[str, str]) -> list[tuple[str, str]]:
    """The group and the name of the test that the table has for it. That test alone usually gives the verdict, and much sooner."""
    row = rows_of(PATCHES / "README.md").get(mutant.name, "")
    found = re.search(r"\| (tables|worlds): `([\w/]+\.[\w/]+)", row)
    return [(found[1], found[2])] if found and found[1] in groups else []


def judge(mutant, build, limits, options):
    began = time.monotonic()
    verdict = Verdict(mutant, {})
    scratch = ROOT / "build/mutants" / mutant.name
    try:
        write_broken(mutant, scratch)
        objects = build.compile(mutant, scratch)
        for room in sorted(mutant.rooms()) if not options.no_tests else []:
            target, groups = TESTS[room]
            binary = build.link(target, objects, scratch)
            for group, pattern in [*last_killer(mutant, groups), *groups.items()]:
                verdict.tests[group] = judged_by_test(binary, pattern, build.directory, limits[room, group])
                if verdict.tests[group]:  # The later groups take longer, and can only confirm it.
                    break
            binary.unlink()
            if verdict.is_killed():
                break
        if options.seeds > 0 and mutant.simulator():
            verdict.seeds = options.seeds
            binary = build.link(mutant.simulator(), objects, scratch)
            judged_by_simulator(verdict, binary, build, options.seeds)
            binary.unlink()
    except Misfit as misfit:
        verdict.misfit = str(misfit)
    verdict.seconds = time.monotonic() - began
    return verdict


def check_sound(build, mutants):
    """What fails without a mutant proves nothing with one. Returns the processor seconds that each group may take."""
    limits = {}
    for room in sorted(set().union(*(mutant.rooms() for mutant in mutants))):
        target, groups = TESTS[room]
        for group, pattern in groups.items():
            before = processor_seconds_used()
            found = judged_by_test(build.directory / target, pattern, build.directory)
            if found:
                raise Misfit(f"{target} fails without a mutant, {group}: {found}")
            limits[room, group] = max(TEST_SECONDS_MIN, math.ceil(TIMES_SOUND * (processor_seconds_used() - before)))
    return limits


# ---- Telling.


def line_of(verdict):
    if verdict.misfit:
        return f"{verdict.mutant.name:36} ERROR {verdict.misfit}"
    seen = [f"{group}: {what}" for group, what in verdict.tests.items() if what]
    if verdict.seed is not None:
        seen.append(f"seed {verdict.seed}: {verdict.invariant}")
    elif verdict.invariant:
        seen.append(verdict.invariant)
    word = "killed  " if verdict.is_killed() else "SURVIVED"
    return f"{verdict.mutant.name:36} {word} {verdict.seconds:4.0f} s  {'; '.join(seen)}"


def cell(text):
    return text.replace("|", "\\|") if text else ""


@functools.cache  # A long run names the commit at which it began.
def head_commit() -> str:
    return subprocess.run(["git", "rev-parse", "HEAD"], cwd=ROOT, capture_output=True, text=True).stdout.strip()


def row_start(mutant: Mutant) -> str:
    return f"| `{mutant.name}` | {mutant.rule} | {cell(mutant.breaks)} |"


def row_of(verdict):
    tests = "; ".join(f"{group}: `{what}`" for group, what in verdict.tests.items() if what)
    seed = str(verdict.seed) if verdict.seed is not None else f"none of {verdict.seeds}" if verdict.seeds else ""
    mutant, invariant = verdict.mutant, re.sub(r", (.+)", r", `\1`", verdict.invariant)
    return f"{row_start(mutant)} {cell(tests)} | {seed} | {cell(invariant)} | {head_commit()[:8]} |"


def rows_of(path):
    """The rows of a page's table, by mutant."""
    rows = re.findall(r"^(\| `(\w+)` .*)$", path.read_text(), flags=re.M) if path.is_file() else []
    return {name: row for row, name in rows}


def write_table(verdicts, path):
    """The page's table, in Markdown; whoever was not judged now keeps its row."""
    rows = rows_of(path)
    rows.update({verdict.mutant.name: row_of(verdict) for verdict in verdicts if not verdict.misfit})
    mutants = sorted(path.stem for path in PATCHES.glob("*.patch"))
    lines = [
        "# Mutants",
        "",
        "A [mutant](../../docs/internals/raft.md#mutants) is a deliberate bug. `./check --long mutants` runs all of them and writes this page.",
        "`tools/mutants.py --table test/mutants/README.md NAME` adds or renews one row. The tests are those of the first group that fails.",
        "The seed is the first run of `quorate sim` that fails only with the mutant, or the number of runs that passed. Seeds change",
        "with the code, so they hold for the commit in the last column.",
        "",
        "| mutant | rule | what it breaks | tests | seed | seen there as | commit |",
        "|---|---|---|---|---|---|---|",
        *(rows[name] for name in mutants if name in rows),
    ]
    unjudged = [name for name in mutants if name not in rows]
    if unjudged:
        lines += ["", "Not run yet: " + ", ".join(f"`{name}`" for name in unjudged) + "."]
    path.write_text("\n".join(lines) + "\n")


def is_table_current(mutants: list[Mutant], path: pathlib.Path) -> bool:
    """Whether each mutant has a row, for what its patch says today."""
    rows = rows_of(path)
    stale = [mutant.name for mutant in mutants if not rows.get(mutant.name, "").startswith(row_start(mutant))]
    if stale:
        print(f"the table lacks results; run: tools/mutants.py --table {path} {' '.join(stale)}")
    return not stale


def sample_of(mutants, count):
    """Of those that were judged once: a sample asks whether they are still killed. New ones are judged by name first."""
    judged = rows_of(PATCHES / "README.md")
    mutants = [mutant for mutant in mutants if mutant.name in judged]
    start = int(head_commit() or time.strftime("%Y%m%d"), 16)
    step = len(mutants) // count
    return [mutants[(start + i * step) % len(mutants)] for i in range(count)]


def shard_of(text: str) -> slice:
    """Reads K/N as the K-th of N equal shares."""
    number, count = map(int, text.split("/"))
    if not 1 <= number <= count:
        raise argparse.ArgumentTypeError(f"there is no shard {number} of {count}")
    return slice(number - 1, None, count)


def run_all(mutants, options):
    build = Build(options.build, options.jobs, mutants, options.seeds > 0)
    limits = {} if options.no_tests else check_sound(build, mutants)
    verdicts = []
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        running = [pool.submit(judge, mutant, build, limits, options) for mutant in mutants]
        for verdict in (done.result() for done in concurrent.futures.as_completed(running)):
            verdicts.append(verdict)
            print(line_of(verdict), flush=True)
            if options.table:  # After each, so that an interrupted run keeps its results.
                write_table(verdicts, options.table)
    verdicts.sort(key=lambda verdict: verdict.mutant.name)
    survivors = [verdict.mutant.name for verdict in verdicts if not verdict.is_killed()]
    seeds = [verdict.seed for verdict in verdicts if verdict.seed is not None]
    simulated = [verdict for verdict in verdicts if verdict.seeds > 0]
    # Whom it does not find counts as beyond all bounds.
    middle = statistics.median([*seeds, *[math.inf] * (len(simulated) - len(seeds))]) if simulated else math.inf
    median = f", the median within {middle:.0f} seeds" if middle < math.inf else ", not half of them"
    print(f"{len(verdicts) - len(survivors)} of {len(verdicts)} mutants killed; the simulator alone killed {len(seeds)} of {len(simulated)}{median}")
    if survivors:
        print("survived: " + " ".join(survivors))
    return 1 if survivors else 0


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*")
    parser.add_argument("--applies", action="store_true")
    parser.add_argument("--sample", type=int, default=0)
    parser.add_argument("--shard", type=shard_of, default="1/1", metavar="K/N")
    parser.add_argument("--write", type=pathlib.Path)
    parser.add_argument("--seeds", type=int, default=1000, help="so many simulated runs at most")
    parser.add_argument("--no-tests", action="store_true", help="the simulator alone")
    parser.add_argument("--jobs", type=int, default=compilers_max(), help="mutants at a time")
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build/release")
    parser.add_argument("--table", type=pathlib.Path, help="put what was found into this page")
    options = parser.parse_args()
    try:
        mutants = read_mutants(options.names)[options.shard]
        for mutant in mutants:
            broken_files(mutant)
            if not options.write and not mutant.rooms() <= TESTS.keys():
                raise Misfit(f"{mutant.name}: TESTS names no tests for {sorted(mutant.rooms() - TESTS.keys())}")
            if options.write:
                write_broken(mutant, options.write)
        if options.write:
            return 0
        print(f"{len(mutants)} mutants fit")
        if options.applies:
            return 0 if is_table_current(mutants, PATCHES / "README.md") else 1
        return run_all(sample_of(mutants, options.sample) if options.sample else mutants, options)
    except Misfit as misfit:
        print(misfit, file=sys.stderr)
        return 1


if __name__ == "__main__":
    sys.exit(main())
