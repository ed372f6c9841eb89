#!/usr/bin/env python3
"""Finds the modules that differ from the commit in tools/checked_commit.txt, so that slow checks can skip the others.

Usage: changes.py NAME...    prints those of these modules (src/net) or top-level files (.clang-tidy) that differ
"""

import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent


def module_of(path: str) -> str:
    return "src/client" if path.startswith("include/") else "/".join(path.split("/")[:2])


def in_changed_modules(paths: list[str]) -> list[str]:
    """The paths whose modules differ from the checked commit. All do if this clone lacks that commit."""
    base = (ROOT / "tools/checked_commit.txt").read_text().split()[-1]
    modules: set[str] = set()
    for listing in (["diff", "--name-only", "--no-renames", base], ["ls-files", "--others", "--exclude-standard"]):
        done = subprocess.run(["git", *listing], cwd=ROOT, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            return paths
        modules.update(module_of(path) for path in done.stdout.splitlines())
    return [path for path in paths if module_of(path) in modules]


if __name__ == "__main__":
    print(*in_changed_modules(sys.argv[1:]))
