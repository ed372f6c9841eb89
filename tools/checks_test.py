#!/usr/bin/env python3
"""Shows that a compiler's warning fails tools/warnings.sh, and that a sanitizer's report fails test/run --sanitized."""

import pathlib
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parent.parent
# As careless as a test can be: it clears the environment, and looks at neither the output nor the exit code.
CARELESS_TEST = "import subprocess, sys; subprocess.run([sys.argv[2]], env={}, capture_output=True)"
PROGRAMS = [
    ("address", "int main() { int* p = new int(0); int v = *p; delete p; return v; }", ""),
    ("address", "int main() { int* p = new int(0); delete p; return *p; }", "heap-use-after-free"),
    ("address,undefined", "int main(int n, char**) { return 2147483647 + n; }", "signed integer overflow"),
    # ThreadSanitizer can miss two accesses at the same instant. A relaxed flag puts them in order, and leaves the race.
    # It records accesses for each 8 bytes, so polling a flag in the same 8 bytes could erase the record of the write.
    ("thread", "#include <pthread.h>\nalignas(8) long n, done;\n"
     "void* f(void*) { ++n; __atomic_store_n(&done, 1, __ATOMIC_RELAXED); return 0; }\n"
     "int main() { pthread_t t; pthread_create(&t, 0, f, 0); while (!__atomic_load_n(&done, __ATOMIC_RELAXED)) {}\n"
     "f(0); pthread_join(t, 0); }", "data race"),
    ("", "int main() {}", "was built without a sanitizer"),
]


def run(home, *words):
    return subprocess.run(words, cwd=home, capture_output=True, text=True, check=False)


def problems_with_warnings(home):
    rule = f"rule cxx\n  command = {ROOT}/cmake/compile.sh . g++ -Wall -o $out -c $in\n"
    (home / "b.cpp").write_text("")
    for name, text, warns in [("a", "void f() { int unused; }", True), ("a", None, True), ("b", None, False),
                              ("a", "#define unused 1\n#define unused 2", True), ("a", "void f() {}", False)]:
        if text is not None:
            (home / "a.cpp").write_text(text)
            (home / "a.o").unlink(missing_ok=True)
        (home / "build.ninja").write_text(f"{rule}build {name}.o: cxx {name}.cpp\n")
        if run(home, "ninja").returncode != 0:
            yield "a warning stopped the build"
        done = run(home, ROOT / "tools/warnings.sh", ".")
        if (done.returncode, "unused" in done.stdout) != (int(warns), warns):
            yield f"warnings.sh after building {name}.o from {text!r}: {done}"


def problems_with_reports(home):
    (home / "careless.py").write_text(CARELESS_TEST)
    for sanitizers, text, report in PROGRAMS:
        (home / "program.cpp").write_text(text)
        flags = [f"-fsanitize={sanitizers}"] if sanitizers else []
        subprocess.run(["clang++-22", *flags, "program.cpp", "-o", "program"], cwd=home, check=True)
        done = run(home, sys.executable, ROOT / "test/run", "--sanitized", "careless.py", "--quorate", "program")
        if done.returncode != int(bool(report)) or report not in done.stdout:
            yield f"test/run did not report {report or 'success'}: {done}"


def main():
    with tempfile.TemporaryDirectory() as directory:
        home = pathlib.Path(directory)
        found = [*problems_with_warnings(home), *problems_with_reports(home)]
    print(*found, f"checks_test: {len(found)} failed", sep="\n")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
