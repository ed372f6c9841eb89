#!/usr/bin/env python3
"""Runs the standard linters on every file that tools/lint_exempt.txt does not list.

flake8 checks Python, mypy checks Python that is not a test, shellcheck checks shell scripts, and clang-tidy checks C++
tests, benchmarks and fuzzers (tools/clang_tidy.sh checks the product). The exit code is 1 if a linter objects.
"""

import argparse
import concurrent.futures
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent
EXEMPT = "tools/lint_exempt.txt"
CPP_TEST = re.compile(r"^src/.*(_(test|bench|fuzz)\.cpp|/testing/.*\.cpp)$")
PYTHON_TEST = re.compile(r"^test/|_test\.py$")
# Debian's interpreter, which sees Debian's flake8 and mypy whatever comes first on PATH.
PYTHON = "/usr/bin/python3"


def project_files() -> set[str]:
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    listed = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True).stdout
    return {name for name in listed.split("\0") if (ROOT / name).is_file()}


def exempt_files() -> set[str]:
    return {line for line in (ROOT / EXEMPT).read_text().splitlines() if line and not line.startswith("#")}


def is_script(name: str, suffix: str, interpreter: str) -> bool:
    """Whether the file has this suffix, or a first line that names this interpreter."""
    if name.endswith(suffix):
        return True
    with open(ROOT / name, "rb") as file:
        first_line = file.readline(200).decode(errors="replace")
    return re.match(rf"#!.*[/ ]({interpreter})\b", first_line) is not None


def passes(command: list[str], files: list[str]) -> bool:
    return not files or subprocess.run([*command, *files], cwd=ROOT, check=False).returncode == 0


def lint_scripts(files: list[str]) -> bool:
    python = [name for name in files if is_script(name, ".py", "python3?")]
    source = [name for name in python if not PYTHON_TEST.search(name)]
    shell = [name for name in files if is_script(name, ".sh", "(ba|da)?sh")]
    # Exempt modules that a new one imports are neither reported nor required to have types.
    mypy = [PYTHON, "-m", "mypy", "--strict", "--follow-imports=silent", "--ignore-missing-imports",
            "--allow-untyped-calls", "--scripts-are-modules", "--cache-dir=build/mypy", "--no-error-summary"]
    results = [
        passes([PYTHON, "-m", "flake8", "--max-line-length=120", "--extend-ignore=E203,W503"], python),
        passes(mypy, source),
        passes(["shellcheck", "--external-sources"], shell),
    ]
    print(f"lint: flake8 on {len(python)} files, mypy on {len(source)}, shellcheck on {len(shell)}")
    return all(results)


def compiler_flags(tree: pathlib.Path) -> dict[pathlib.Path, list[str]]:
    """The flags of each source file in a build tree, also of those that are compiled as part of a unity file."""
    flags = {}
    for entry in json.loads((tree / "compile_commands.json").read_text()):
        words = shlex.split(entry["command"])
        unit = pathlib.Path(entry["file"])
        parts = re.findall(r'^#include "(.+)"', unit.read_text(), re.M) if unit.parent.name == "Unity" else [unit]
        flags.update({pathlib.Path(part).resolve(): words[1 : words.index("-o")] for part in parts})
    return flags


def lint_cpp_tests(files: list[str], tree: pathlib.Path) -> bool:
    flags = compiler_flags(tree)
    tests = [ROOT / name for name in files if CPP_TEST.match(name)]
    # The sanitizer trees do not build benchmarks; a unit test's flags fit them.
    default = next(words for path, words in flags.items() if path.name.endswith("_test.cpp"))

    def check(test: pathlib.Path) -> bool:
        # Headers are reported only if they are new too; the product's headers are checked with the product.
        headers = "|".join(re.escape(name) for name in files if "/testing/" in name and name.endswith(".hpp")) or "^$"
        command = ["clang-tidy-19", "--quiet", f"--header-filter={headers}", str(test), "--", *flags.get(test, default)]
        done = subprocess.run(command, cwd=tree, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            print(done.stdout + done.stderr, flush=True)
        return done.returncode == 0

    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        results = list(pool.map(check, tests))
    print(f"lint: clang-tidy on {len(tests)} test files")
    return all(results)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    which = parser.add_mutually_exclusive_group(required=True)
    which.add_argument("--no-clang", action="store_true", help="run flake8, mypy and shellcheck")
    which.add_argument("--only-clang", metavar="TREE", type=pathlib.Path, help="run clang-tidy with this tree's flags")
    options = parser.parse_args()

    present, exempt = project_files(), exempt_files()
    for name in sorted(exempt - present):
        print(f"{EXEMPT}: {name} does not exist; if it has moved, write its new path there")
    files = sorted(present - exempt)
    is_clean = lint_scripts(files) if options.no_clang else lint_cpp_tests(files, options.only_clang.resolve())
    return 0 if is_clean and exempt <= present else 1


if __name__ == "__main__":
    sys.exit(main())
