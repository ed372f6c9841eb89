#!/usr/bin/env python3
"""Tests the scripts around the build on mock machines and a miniature project."""

import os
import pathlib
import pty
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parent.parent
GIB = 1 << 30
# The real programs.cmake links three programs, each of which prints its name and then waits for the end of its input.
MINIATURE = """cmake_minimum_required(VERSION 4.4)
project(miniature LANGUAGES CXX)
include(cmake/components.cmake)
file(GLOB watched CONFIGURE_DEPENDS src/programs/cli/*)
function(quorate_use_prelude)
endfunction()
add_library(quorate_flags INTERFACE)
add_library(quorate_assets INTERFACE)
include(cmake/programs.cmake)
add_custom_command(TARGET quorate PRE_LINK COMMAND cat ${PROJECT_SOURCE_DIR}/gate)
"""
PROGRAM = '#include <cstdio>\nint main(int, char** w) { printf("> NAME %s\\n", w[1]); fflush(stdout); getchar(); }\n'


class Scratch(unittest.TestCase):
    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="quorate build test ")))

    def write(self, name, text):
        path = self.home / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"{text}\n")
        path.chmod(0o755)

    def call(self, *words, stdin=subprocess.DEVNULL, **options):
        return subprocess.run(words, cwd=self.home, stdin=stdin, capture_output=True, text=True, timeout=300, **options)


class Configuration(Scratch):
    def test_a_second_one_changes_no_command(self):
        """Every commit configures the tree again, and a changed command would rebuild everything."""
        commands = []
        for _ in range(2):
            done = self.call("cmake", "-S", ROOT, "-B", "tree", "-G", "Ninja")
            self.assertEqual(done.returncode, 0, done.stderr)
            commands.append((self.home / "tree/compile_commands.json").read_text().splitlines())
        self.assertEqual(sorted(set(commands[0]) ^ set(commands[1]))[:2], [])


class Jobs(Scratch):
    def jobs(self, gib, groups="0::/a/b", **files):
        self.write("proc/meminfo", f"MemTotal:  {gib << 20} kB")
        self.write("proc/self/cgroup", groups)
        for name, text in files.items():
            self.write(f"sys/fs/cgroup/{name}", text)
        return int(self.call(ROOT / "cmake/jobs.sh", self.home).stdout)

    def test_memory_limits_the_compilers_but_one_always_runs(self):
        self.assertEqual([self.jobs(gib) for gib in (1, 2, 4, 8)], [1, 1, 2, 4])

    def test_the_limit_of_a_parent_group_counts(self):
        self.assertEqual(self.jobs(64, **{"a/b/memory.max": "max", "a/memory.max": 4 * GIB}), 2)

    def test_a_cpu_quota_is_rounded_up(self):
        self.assertEqual(self.jobs(64, **{"a/b/cpu.max": "250000 100000", "a/cpu.max": "max 100000"}), 3)

    def test_a_container_with_version_1_groups(self):
        groups = "4:memory:/docker/1\n3:cpu,cpuacct:/docker/1"
        memory, quota = "memory/memory.limit_in_bytes", "cpu,cpuacct/cpu.cfs_quota_us"
        unlimited = {memory: 9223372036854771712, quota: -1, "cpu,cpuacct/cpu.cfs_period_us": 100000}
        self.assertEqual(self.jobs(8, groups, **unlimited), 4)
        self.assertEqual(self.jobs(8, groups, **{quota: 300000}), 3)
        self.assertEqual(self.jobs(8, groups, **{memory: 4 * GIB}), 2)

    def test_a_compiler_waits_for_a_slot(self):
        shutil.copy(ROOT / "cmake/compile.sh", self.home)
        self.write("jobs.sh", "echo 2")

        def start(script):
            words = ["./compile.sh", ".", "sh", "-c", script, "-o", "object"]
            return self.enterContext(subprocess.Popen(words, cwd=self.home, stdin=subprocess.PIPE,
                                                      stdout=subprocess.PIPE, stderr=subprocess.DEVNULL))

        running = [start("echo runs; cat") for _ in range(2)]
        self.assertEqual([each.stdout.readline() for each in running], [b"runs\n"] * 2)
        third = start("exit 7")
        self.assertRaises(subprocess.TimeoutExpired, third.wait, 1)
        running[1].stdin.close()
        self.assertEqual(third.wait(60), 7)


class Setup(Scratch):
    def setup_as_user(self, answer):
        """Returns the exit code, and what was run through sudo. Without an answer, there is no terminal."""
        self.write("bin/id", "#!/bin/sh\necho 1000")
        self.write("bin/dpkg-query", '#!/bin/sh\n[ "$3" = ccache ] || echo installed')
        self.write("bin/sudo", '#!/bin/sh\necho "$@" >>commands')
        self.write("bin/apt-get", "#!/bin/sh\nexit 1")
        self.write("commands", "")
        keyboard, terminal = (self.enterContext(open(each, "r+b", buffering=0)) for each in pty.openpty())
        keyboard.write(answer)
        done = self.call(ROOT / "tools/setup.sh", "run", stdin=terminal if answer else subprocess.DEVNULL,
                         env={"PATH": f"{self.home}/bin:{os.environ['PATH']}"})
        return done.returncode, (self.home / "commands").read_text().strip()

    def test_sudo_installs_what_is_missing(self):
        code, commands = self.setup_as_user(b"\n")
        self.assertEqual(code, 0)
        self.assertRegex(commands, r"apt-get -qq install .*=300 ccache$")

    def test_an_old_tool_is_named_and_nothing_is_installed(self):
        for program, old, new, wanted in (("g++", "12", "16", "GCC 16"), ("node", "v18.19.0", "v26.0.0", "Node.js 26"),
                                          ("cmake", "cmake version 4.3.9", "cmake version 4.10.0", "CMake 4.4")):
            self.write(f"bin/{program}", f"#!/bin/sh\necho {old}")
            self.assertEqual(self.setup_as_user(b"\n"), (1, ""))
            done = self.call(ROOT / "tools/setup.sh", "run", env={"PATH": f"{self.home}/bin:{os.environ['PATH']}"})
            self.assertRegex(done.stderr, f"is too old: .* needs {wanted} or newer\n.*docs/install.md")
            self.write(f"bin/{program}", f"#!/bin/sh\necho {new}")
        self.assertEqual(self.setup_as_user(b"\n")[0], 0)

    def test_nothing_is_installed_without_consent(self):
        self.assertEqual([self.setup_as_user(answer) for answer in (b"n\n", b"")], [(1, "")] * 2)


class Run(Scratch):
    def setUp(self):
        super().setUp()
        for folder in ("tools", "cmake"):
            shutil.copytree(ROOT / folder, self.home / folder)
        for name in ("run", "CMakePresets.json"):
            shutil.copy(ROOT / name, self.home)
        self.write("tools/setup.sh", "#!/bin/sh")
        self.write("CMakeLists.txt", MINIATURE)
        self.write("gate", "")
        self.write("src/simulation/sim/search/main.cpp", "")
        for file, name in {"main": "whole", "service_main": "service", "lab_main": "lab"}.items():
            self.edit(file, name)

    def edit(self, file, name):
        self.write(f"src/programs/cli/entry_points/{file}.cpp", PROGRAM.replace("NAME", name))

    def quorate(self, *words):
        return self.call("build/release/quorate", *words).stdout.strip()

    def test_the_service_runs_before_the_whole_binary_is_linked(self):
        gate = self.home / "gate"
        gate.unlink()
        os.mkfifo(gate)
        with subprocess.Popen("./run", cwd=self.home, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as run:
            self.assertIn("> service up\n", run.stdout)
            with open(gate, "w"):  # The background build has reached the link, and waits there.
                self.assertEqual(self.quorate("get"), "> service get")
                run.stdin.close()
                self.assertEqual(self.call("flock", "build/release.lock", "true").returncode, 0)  # The build has ended.
        gate.unlink()
        self.write("gate", "")
        self.assertEqual(self.quorate("sim"), "> whole sim")
        self.assertEqual(self.quorate("get"), "> whole get")

    def test_the_lab_does_not_wait_for_the_background_build(self):
        (self.home / "gate").unlink()
        os.mkfifo(self.home / "gate")
        with subprocess.Popen("./run", cwd=self.home, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as run:
            self.assertIn("> service up\n", run.stdout)
            with open(self.home / "gate", "w"):
                self.assertIn("> lab play", self.call("./run", "--lab").stdout)
            self.assertIsNone(run.poll())

    def test_the_lab_needs_no_service(self):
        self.assertIn("> lab play", self.call("./run", "--lab").stdout)
        self.assertEqual([self.quorate("help", "lab"), self.quorate("--version")], ["> lab help", "> lab --version"])
        self.assertFalse(list(self.home.rglob("service_main.cpp.o")))
        self.assertEqual(self.quorate("get"), "> service get")
        self.edit("service_main", "edited")
        self.call("./run", "--lab")
        self.assertEqual(self.quorate("get"), "> edited get")
        shutil.copy(self.home / "build/release/quorate", self.home / "src/simulation/sim/search")
        self.assertIn("./run --build", self.call("src/simulation/sim/search/quorate").stderr)

    def test_the_whole_binary_is_used_only_while_it_is_current(self):
        self.call("./run", "--build")
        self.assertIn("> whole up", self.call("./run").stdout)
        self.edit("main", "edited")
        self.assertIn("> lab play", self.call("./run", "--lab").stdout)
        self.assertEqual(self.quorate("generate"), "> edited generate")


if __name__ == "__main__":
    unittest.main()
