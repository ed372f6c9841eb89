"""Runs a process test against a binary with sanitizers, and fails if any of its processes has written a report.

    test/run --sanitized commands --quorate build/asan-ubsan/quorate [OPTION...]

A test alone would miss many reports: it kills servers, expects commands to fail, and discards their output.
The test gets a script in place of the binary, and the binary's own path in QUORATE_SANITIZED.
"""

import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile

from harness import runner

REPORTS_SHOWN_MAX = 5
REPORT_LINES_MAX = 150


def write_launcher(binary, home):
    """A script sets the options, because many tests give their commands an environment of their own."""
    common = f"log_path={home}/reports/report:external_symbolizer_path=/usr/bin/llvm-symbolizer-22"
    (home / "leaks").write_text("leak:wcsdup\n")  # libedit never frees the names of the key functions that it is given.
    variables = {"ASAN_OPTIONS": f"{common}:quarantine_size_mb=64",
                 "LSAN_OPTIONS": f"suppressions={home}/leaks:print_suppressions=0",
                 "UBSAN_OPTIONS": f"{common}:print_stacktrace=1",
                 "TSAN_OPTIONS": f"{common}:second_deadlock_stack=1:atexit_sleep_ms=0"}
    launcher = home / "quorate"
    settings = " ".join(f"{name}={shlex.quote(value)}" for name, value in variables.items())
    launcher.write_text(f'#!/bin/sh\n{settings} exec {shlex.quote(binary)} "$@"\n')
    launcher.chmod(0o755)
    return launcher


def run(script, words):
    """Returns the exit code. `words` are the test's options."""
    if "--quorate" not in words[:-1]:
        sys.exit("test/run: --sanitized needs --quorate BIN")
    at = words.index("--quorate") + 1
    binary = os.path.abspath(words[at])
    if not re.search(rb"__[at]san_init", pathlib.Path(binary).read_bytes()):
        print(f"FAILED  {binary} was built without a sanitizer")
        return 1
    with tempfile.TemporaryDirectory(prefix="quorate-test-sanitized-") as directory:
        home = pathlib.Path(directory)
        home.chmod(0o755)  # Some tests run the binary as another user.
        (home / "reports").mkdir()
        (home / "reports").chmod(0o1777)
        words[at] = str(write_launcher(binary, home))
        code = subprocess.run([*runner.command(script), *words], env={**os.environ, "QUORATE_SANITIZED": binary},
                              check=False).returncode
        texts = [path.read_text(errors="replace") for path in sorted((home / "reports").iterdir())]
    reports = [text for text in texts if "Sanitizer" in text or "runtime error" in text]
    for report in reports[:REPORTS_SHOWN_MAX]:
        print(*report.splitlines()[:REPORT_LINES_MAX], sep="\n")
    if reports:
        print(f"FAILED  the sanitizers have reported faults in {len(reports)} processes")
    return 1 if reports or code != 0 else 0
