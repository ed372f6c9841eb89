#!/usr/bin/env python3
"""Each linter must object to a new file with a fault, and must leave the same file alone when it is exempt."""

import json
import pathlib
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parent.parent
UNTYPED = "def double(value):\n    return 2 * value\n"
# The planted file, its text, and a piece of the finding (None: there must be no finding).
CASES = [
    ("test/planted.py", "import os\n", "F401"),
    ("tools/planted.py", UNTYPED, "missing a type annotation"),
    ("test/planted.py", UNTYPED, None),
    ("packaging/planted", "#!/bin/sh\nrm $1\n", "SC2086"),
    ("src/support/base/planted_test.cpp", "double half(int a) { return 1.0 * (a / 2); }\n",
     "bugprone-integer-division"),
]


def lint(scratch, path, exempt, *options):
    (scratch / "tools/lint_exempt.txt").write_text("".join(f"{name}\n" for name in ["tools/lint.py", *exempt]))
    which = ["--only-clang", "tree"] if path.endswith(".cpp") else ["--no-clang"]
    return subprocess.run([sys.executable, "tools/lint.py", *which, *options], cwd=scratch, capture_output=True,
                          text=True)


def problems(scratch):
    for path, text, finding in CASES:
        planted = scratch / path
        planted.parent.mkdir(parents=True, exist_ok=True)
        planted.write_text(text)
        entry = {"file": str(planted), "command": f"clang++-22 -std=c++23 -o planted.o -c {planted}"}
        (scratch / "tree/compile_commands.json").write_text(json.dumps([entry]))
        done = lint(scratch, path, [])
        if done.returncode != (1 if finding else 0) or (finding or "") not in done.stdout:
            yield f"{path}: expected {finding or 'no finding'}:\n{done.stdout}{done.stderr}"
        if lint(scratch, path, [path]).returncode != 0:
            yield f"{path}: an exempt file was checked"
        planted.unlink()
    if "gone.py does not exist" not in lint(scratch, "", ["gone.py"]).stdout:
        yield "a stale line of the exemption list was not reported"


def problems_with_includes(scratch):
    """The file is exempt from the linters, and its prelude has the header that it lacks."""
    planted = scratch / "src/support/base/planted.cpp"
    entry = {"file": str(planted), "command": f"clang++-22 -Xclang -include -Xclang cstddef -o planted.o -c {planted}"}
    (scratch / "tree/compile_commands.json").write_text(json.dumps([entry]))
    (scratch / "tools/lint_exempt.txt").write_text("src/support/base/planted.cpp\n")
    for include, code in [("", 1), ("#include <cstddef>\n", 0)]:
        planted.write_text(f"{include}std::size_t size;\n")
        done = subprocess.run([sys.executable, "tools/lint.py", "--alone", "tree"], cwd=scratch, capture_output=True)
        if done.returncode != code:
            yield f"--alone with {include!r}: {done}"
    planted.unlink()


def problems_with_since(scratch):
    def commit():
        subprocess.run(["git", "add", "."], cwd=scratch, check=True)
        subprocess.run(["git", "-c", "user.name=a", "-c", "user.email=a@example.com", "commit", "-qm", "a"],
                       cwd=scratch, check=True)

    def finds(since):
        return "F401" in lint(scratch, "", [], "--since", since).stdout

    commit()
    (scratch / "test/planted.py").write_text("import os\n")
    if not finds("HEAD"):
        yield "--since skipped a file that is not committed"
    commit()
    for since, is_checked in [("HEAD", False), ("HEAD~", True), ("nowhere", True)]:
        if finds(since) != is_checked:
            yield f"--since {since} {'skipped' if is_checked else 'checked'} the committed file"


def main():
    with tempfile.TemporaryDirectory() as directory:
        scratch = pathlib.Path(directory).resolve()
        subprocess.run(["git", "init", "-q"], cwd=scratch, check=True)
        (scratch / "tools").mkdir()
        (scratch / "cmake").mkdir()
        (scratch / "tree").mkdir()
        for name in ("tools/lint.py", "tools/jobs.py", "cmake/jobs.sh", ".clang-tidy", ".gitignore"):
            shutil.copy(ROOT / name, scratch / name)
        found = [*problems(scratch), *problems_with_includes(scratch), *problems_with_since(scratch)]
    print(*found, f"lint_test: {len(CASES)} cases, {len(found)} failed", sep="\n")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
