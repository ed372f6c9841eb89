#!/usr/bin/env python3
"""Prints the lines of raft, node, storage and host that a simulator campaign never reaches.

    tools/coverage.py               200 seeds of registers and of replica
    tools/coverage.py --seeds 1000

The four modules are compiled with gcov's counters in build/coverage, and linked in place of their objects of the
release build. Only .cpp files are listed, because other modules have their own copies of inline functions. host/posix
is left out, because the simulator takes its place. Exit code 1 means that the campaign has failed.
"""

import argparse
import concurrent.futures
import itertools
import json
import pathlib
import re
import shlex
import subprocess
import sys

from jobs import compilers_max

ROOT = pathlib.Path(__file__).resolve().parent.parent
RELEASE = ROOT / "build/release"
SCRATCH = ROOT / "build/coverage"
OBJECT = re.compile(r"src/replicated_log/(raft|node|storage|host)/CMakeFiles/quorate_\1_\w+\.dir/")
LISTED = re.compile(r"src/replicated_log/(raft|node|storage|host)/(?!posix/).*\.cpp$")
CAMPAIGNS = (["--program", "registers", "--seconds", "30"], ["--program", "replica", "--seconds", "20"])
# The simulator's workers end with _Exit, which would not write the counters.
DUMP_AT_EXIT = """void __gcov_dump(void);
void __real__Exit(int);
void __wrap__Exit(int code) { __gcov_dump(); __real__Exit(code); }
"""


def compile_with_counters(entry: dict[str, str]) -> pathlib.Path:
    words = shlex.split(re.sub(r" -include \S+", "", entry["command"]))
    target = SCRATCH / (words[words.index("-o") + 1].replace("/", "_"))
    words[words.index("-o") + 1] = str(target)
    subprocess.run([*words, "-Og", "-g0", "-w", "--coverage"], cwd=RELEASE, check=True)
    return target


def build() -> tuple[pathlib.Path, list[pathlib.Path]]:
    """Returns the binary and the objects that have counters."""
    subprocess.run([ROOT / "tools/build.sh", "release", "quorate"], check=True, stdout=sys.stderr)
    SCRATCH.mkdir(exist_ok=True)
    for counters in SCRATCH.glob("*.gcda"):
        counters.unlink()
    entries = json.loads((RELEASE / "compile_commands.json").read_text())
    entries = [entry for entry in entries if OBJECT.search(entry["command"])]
    with concurrent.futures.ThreadPoolExecutor(compilers_max()) as pool:
        objects = list(pool.map(compile_with_counters, entries))
    dump, binary = SCRATCH / "dump.o", SCRATCH / "quorate"
    subprocess.run(["gcc", "-x", "c", "-c", "-o", dump, "-"], input=DUMP_AT_EXIT, text=True, check=True)
    commands = subprocess.check_output(["ninja", "-C", RELEASE, "-t", "commands", "quorate"], text=True)
    words = shlex.split(re.sub(r"^: && (.*) && :$", r"\1", commands.splitlines()[-1]))
    words = [word for word in words if not OBJECT.match(word)]
    at = words.index("-o")
    added = ["--coverage", "-Wl,--wrap=_Exit", *map(str, objects), str(dump), "-o", str(binary)]
    subprocess.run([*words[:at], *added, *words[at + 2:]], cwd=RELEASE, check=True)
    return binary, objects


def reached_lines(objects: list[pathlib.Path]) -> dict[str, dict[int, bool]]:
    """Returns for each file whether each of its lines with code was reached."""
    files: dict[str, dict[int, bool]] = {}
    for path in objects:
        report = subprocess.check_output(["gcov", "--json-format", "--stdout", path], cwd=RELEASE, text=True)
        for file in json.loads(report)["files"]:
            if name := LISTED.search(file["file"]):
                lines = files.setdefault(name[0], {})
                for line in file["lines"]:
                    lines[line["line_number"]] = lines.get(line["line_number"], False) or line["count"] > 0
    return files


def print_unreached(files: dict[str, dict[int, bool]]) -> None:
    for name, lines in sorted(files.items()):
        text = (ROOT / name).read_text().splitlines()
        for is_reached, group in itertools.groupby(sorted(lines), key=lines.__getitem__):
            numbers = [number for number in group if text[number - 1].strip() != "}"]
            if numbers and not is_reached:
                span = str(numbers[0]) if len(numbers) == 1 else f"{numbers[0]}-{numbers[-1]}"
                print(f"{name}:{span}: {text[numbers[0] - 1].strip()}")
    for module in ("raft", "node", "storage", "host"):
        own = [lines for name, lines in files.items() if name.startswith(f"src/replicated_log/{module}/")]
        reached = [value for lines in own for value in lines.values()]
        print(f"{module}: {sum(reached)} of {len(reached)} lines were reached")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", type=int, default=200, help="the number of runs of each program")
    options = parser.parse_args()
    binary, objects = build()
    status = 0
    for campaign in CAMPAIGNS:
        words = [str(binary), "sim", "--seeds", f"1..{options.seeds}", "--no-goals", "--no-shrink", "--keep-going"]
        done = subprocess.run([*words, *campaign], capture_output=True, text=True)
        if done.returncode != 0:
            print(done.stdout, done.stderr, file=sys.stderr)
            status = 1
    print_unreached(reached_lines(objects))
    return status


if __name__ == "__main__":
    sys.exit(main())
