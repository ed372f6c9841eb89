"""A project outside the checkout gets both libraries with FetchContent, without the server's dependencies."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile

from harness import cases, servers
from harness.cases import check, same
from harness.library import EXAMPLES, run

SERVER_PACKAGES = ("spdlog", "CLI11", "Snappy", "GTest", "benchmark", "Boost")
PROJECT = """cmake_minimum_required(VERSION 4.4)
project(user LANGUAGES CXX)
{fetch}
add_library(shared SHARED counter.cpp)
target_link_libraries(shared PRIVATE Quorate::rsm)
target_link_options(shared PRIVATE -Wl,--no-undefined)
add_executable(counter empty.cpp)
target_link_libraries(counter PRIVATE shared)
if(NOT CMAKE_DISABLE_FIND_PACKAGE_nlohmann_json)
  add_executable(both unique_ids.cpp)
  target_link_libraries(both PRIVATE "$<LINK_LIBRARY:WHOLE_ARCHIVE,Quorate::client,Quorate::rsm>")
endif()
"""


def make_repository(folder):
    """Of the files as they are, because the checkout may have changes that are not committed. It has no tag."""
    for name in ("cmake", "include", "src"):
        shutil.copytree(servers.ROOT / name, folder / name)
    shutil.copy(servers.ROOT / "CMakeLists.txt", folder)
    git = ("git", "-C", folder, "-c", "user.name=test", "-c", "user.email=test@example.org")
    for words in (("init", "--initial-branch=main"), ("add", "."), ("commit", "-m", "all")):
        run(*git, *words)


def builds_and_runs(folder):
    make_repository(folder / "quorate")
    fetch = re.search(
        r"```cmake\n(include\(FetchContent\).*?)```", (servers.ROOT / "docs/library.md").read_text(), re.DOTALL
    )[1]
    source, tree = folder / "user", folder / "tree"
    source.mkdir()
    (source / "CMakeLists.txt").write_text(PROJECT.format(fetch=fetch))
    (source / "empty.cpp").write_text("")
    shutil.copy(EXAMPLES / "counter.cpp", source)
    for name in ("unique_ids.cpp", "example.hpp"):
        shutil.copy(EXAMPLES.parent / name, source)
    run(
        "cmake",
        "-S",
        source,
        "-B",
        tree,
        "-GNinja",
        f"-DQUORATE_URL=file://{folder / 'quorate'}",
        "--no-warn-unused-cli",
        *(f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON" for name in SERVER_PACKAGES),
    )
    cache = (tree / "CMakeCache.txt").read_text()
    check(
        not re.search(r"(?i)npm|libedit|pcre|BUILD_TESTING", cache.replace(str(folder), "")),
        "the cache names the server's needs",
    )
    check("\nCMAKE_BUILD_TYPE:STRING=\n" in cache, "the project's build type was changed")
    run("cmake", "--build", tree, "--parallel", os.cpu_count())
    check("boost" not in run("ninja", "-C", tree, "-t", "deps"), "a header of Boost was used")
    counter = [tree / "counter", "1", folder / "data", f"127.0.0.1:{servers.free_port()}"]
    same(
        subprocess.run(counter, input=b"add\nadd\nget\n", capture_output=True, timeout=60, check=True).stdout,
        b"1\n2\n2\n",
        "replies",
    )
    run("cmake", tree, "-DCMAKE_DISABLE_FIND_PACKAGE_nlohmann_json=ON")  # Only the client library needs it.


def arm64_computes_as_x86_64(folder):
    """This needs no cross-compiler, because it configures the project for arm64 and builds nothing."""
    source, tree = folder / "arm64", folder / "arm64/tree"
    source.mkdir()
    (source / "CMakeLists.txt").write_text("cmake_minimum_required(VERSION 4.4)\nproject(user LANGUAGES CXX)\n"
                                           f"add_subdirectory({servers.ROOT} quorate)\n")
    run("cmake", "-S", source, "-B", tree, "-GNinja", "-DCMAKE_SYSTEM_NAME=Linux", "-DCMAKE_SYSTEM_PROCESSOR=aarch64",
        "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON")
    units = json.loads((tree / "compile_commands.json").read_text())
    check(units, "nothing is compiled")
    flags = {"-fsigned-char", "-ffp-contract=off"}
    same([unit["file"] for unit in units if not flags <= set(unit["command"].split())], [], f"files without {flags}")


def main():
    cases.STUCK_SECONDS = 1200
    report = cases.Report(servers.arguments(__doc__).parse_args().only)
    with tempfile.TemporaryDirectory(prefix="quorate-test-library-fetch-") as name:
        report.run("on arm64 it computes as on x86-64", arm64_computes_as_x86_64, pathlib.Path(name))
        report.run("it builds into a shared object, which runs", builds_and_runs, pathlib.Path(name))
    report.finish()


if __name__ == "__main__":
    main()
