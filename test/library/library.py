"""Builds the programs of docs/library.md against the installed library, outside the checkout, and runs them."""

import itertools
import pathlib
import re
import shutil
import subprocess
import tarfile
import tempfile
import threading

from harness import cases, servers, waiting
from harness.cases import check, same
from harness.library import EXAMPLES, MEMBERS, Counters, build, run

# The shared objects only have to link.
MORE_TARGETS = f"""
add_executable(global_member {servers.ROOT}/test/library/global_member.cpp)
target_include_directories(global_member PRIVATE .)
target_compile_options(global_member PRIVATE -fsanitize=thread)
target_link_libraries(global_member PRIVATE Quorate::rsm -fsanitize=thread)
add_executable(scarce {servers.ROOT}/test/library/scarce.cpp)
target_include_directories(scarce PRIVATE .)
target_link_libraries(scarce PRIVATE Quorate::rsm)
add_library(shared_rsm SHARED store_test.cpp)
target_link_libraries(shared_rsm PRIVATE Quorate::rsm_simulate -Wl,--no-undefined)
find_package(Quorate REQUIRED)
add_library(shared_client SHARED {servers.ROOT}/examples/unique_ids.cpp)
target_link_libraries(shared_client PRIVATE Quorate::client -Wl,--no-undefined)
"""


def page_shows_the_examples():
    sources = [path.read_text() for path in EXAMPLES.iterdir()]
    blocks = re.findall(r"```(?:cpp|cmake)\n(.*?)```", (servers.ROOT / "docs/library.md").read_text(), re.DOTALL)
    check(len(blocks) >= 5, f"only {len(blocks)} blocks of code")
    words = [" ".join(source.split()) for source in sources]
    for block in (block for block in blocks if "FetchContent" not in block):  # library_fetch.py runs that one.
        check(any(" ".join(block.split()) in source for source in words), f"no example has:\n{block}")
    check(len((EXAMPLES / "counter.cpp").read_text().splitlines()) <= 60, "the counter has more than 60 lines")


def survives_leader_kills(folder):
    replies, stop = [], threading.Event()
    with Counters(folder) as counters:
        def add(member):
            while not stop.is_set():
                replies.append(counters.ask(member, "add"))
                if replies[-1] == "refused":
                    stop.wait(0.01)

        writers = [threading.Thread(target=add, args=(member,)) for member in MEMBERS]
        for writer in writers:
            writer.start()
        try:
            for _ in range(20):
                leader = counters.leader()
                counters.kill(leader)
                counters.number(leader % 3 + 1, "get")
                counters.start(leader)
                counters.number(leader, "get")
        finally:
            stop.set()
            for writer in writers:
                writer.join()
        values = [counters.number(member, "get") for member in MEMBERS]
    acknowledged = [int(reply) for reply in replies if reply.isdigit()]
    unknown = sum(reply.startswith("unknown") for reply in replies)
    check(len(acknowledged) > 100, f"only {len(acknowledged)} increments")
    same(len(set(acknowledged)), len(acknowledged), "different replies")
    for value in values:
        check(len(acknowledged) <= value <= len(acknowledged) + unknown,
              f"the value is {value}, after {len(acknowledged)} acknowledged and {unknown} unknown increments")
    return f"{values[0]} after {len(acknowledged)} acknowledged and {unknown} unknown increments"


def wiped_member_rejoins_and_votes(folder):
    with Counters(folder) as counters:
        values = itertools.count(1)
        for member in MEMBERS:
            same(counters.number(member, "add"), next(values), "the reply")
        wiped = counters.leader()
        counters.kill(wiped)
        shutil.rmtree(counters.folder / str(wiped))
        counters.start(wiped)
        same(counters.number(wiped, "get"), 3, "the value at the wiped member")
        waiting.until(lambda: counters.ask(wiped, "status").endswith(", voting"), 60, "it has its vote again")
        counters.kill(wiped % 3 + 1)
        same(counters.number(wiped, "add"), next(values), "the reply of the remaining two")


def server_refuses_the_directory(folder, quorate):
    """It must not take the library's entries for damage, which it would repair."""
    directory, address = folder / "lone", f"127.0.0.1:{servers.free_port()}"
    counter = [folder / "counter", "1", directory, address]
    same(subprocess.run(counter, input=b"add\n", capture_output=True, timeout=60, check=True).stdout, b"1\n", "added")
    serve = [quorate, "serve", "--data-dir", directory, "--client-port", str(servers.free_port()),
             "--set", "admin.enableServer=false"]
    same(subprocess.run(serve, capture_output=True, timeout=60, check=False).returncode, 23, "the server's exit code")
    done = subprocess.run(counter, input=b"add\n", capture_output=True, timeout=60, check=True)
    same((done.stdout, done.stderr), (b"2\n", b""), "the counter's output afterwards")


def sample_opens(folder):
    """A directory of 0.3.0 with snapshots, and 120 increments."""
    with tarfile.open(servers.ROOT / "src/programs/rsm/testdata/counter-0.3.0.tar.xz") as sample:
        sample.extractall(folder / "sample")
    counter = [folder / "counter", "1", folder / "sample", f"127.0.0.1:{servers.free_port()}"]
    done = subprocess.run(counter, input=b"add\n", capture_output=True, timeout=60, check=True)
    same(done.stdout, b"121\n", "the next increment")


def global_members_end_cleanly(folder):
    addresses = [f"127.0.0.1:{servers.free_port()}" for _ in range(2)]
    # ThreadSanitizer does not start with every layout of addresses.
    run("setarch", "-R", folder / "global_member", folder / "global", *addresses)


def open_fails_without_resources(folder):
    run(folder / "scarce", folder / "scarce-data", f"127.0.0.1:{servers.free_port()}", 37)


def replaced_phrases_exist():
    """The library rewrites the server's advice by phrases, which an edit of the shared code must not leave behind."""
    table = (servers.ROOT / "src/programs/rsm/member/wording.cpp").read_text()
    phrases = ["".join(re.findall(r'"([^"]*)"', first)) for first in re.findall(r'\{((?:\s*"[^"]*")+),', table)]
    check(len(phrases) > 15, f"only {len(phrases)} phrases")
    modules = ("formats", "host", "node", "paxos", "storage")
    sources = "".join(path.read_text() for module in modules for path in servers.ROOT.glob(f"src/*/{module}/**/*.?pp"))
    shared = re.sub(r'"\s+"', "", sources)
    same([phrase for phrase in phrases if phrase not in shared], [], "phrases that nothing says")


def main():
    parser = servers.arguments(__doc__)
    parser.add_argument("--seeds", type=int, default=20, help="of the store's simulation")
    options = parser.parse_args()
    report = cases.Report(options.only)
    report.run("the page shows the examples", page_shows_the_examples)
    report.run("the phrases that the library replaces exist", replaced_phrases_exist)
    with tempfile.TemporaryDirectory(prefix="quorate-test-library-") as name:
        folder = pathlib.Path(name)
        targets = ["counter", "store_test", "segments_test", "global_member", "scarce", "shared_rsm", "shared_client"]
        build(pathlib.Path(options.quorate).resolve().parent, folder, targets, MORE_TARGETS)
        report.run("global members end cleanly, and ThreadSanitizer finds nothing", global_members_end_cleanly, folder)
        report.run("open fails without descriptors, threads or memory", open_fails_without_resources, folder)
        report.run("the counter survives 20 leader kills", survives_leader_kills, folder)
        report.run("a wiped member rejoins and votes", wiped_member_rejoins_and_votes, folder)
        report.run("the server refuses the directory", server_refuses_the_directory, folder, options.quorate)
        report.run("a directory of 0.3.0 opens", sample_opens, folder)
        report.run("the store holds in the simulator", lambda: run(folder / "store_test", options.seeds).strip())
        report.run("the store of segments holds in the simulator", lambda: run(folder / "segments_test", 2).strip())
    report.finish()


if __name__ == "__main__":
    main()
