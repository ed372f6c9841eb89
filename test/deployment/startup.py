"""Starts from files and directories as operators prepare them: any server id, any editor's encoding, foreign files."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import tarfile
import tempfile

from harness import cases, full_disk, protocol, servers, waiting
from harness.cases import check, same
from harness.cluster import Cluster, have_the_same, running, synced
from harness.up import Up

INVALID, DATA_DIRECTORY, DAMAGED, DIVERGED = 2, 3, 21, 25  # docs/exit-codes.md
LARGEST = 2**63 - 1
EPHEMERAL = 1
SAMPLE = servers.ROOT / "test/testdata/server-0.tar.gz"


def run(options, *arguments, code=0):
    done = subprocess.run([options.quorate, *map(str, arguments)], capture_output=True,
                          timeout=waiting.HANG_SECONDS, check=False)
    said = (done.stdout + done.stderr).decode()
    same(done.returncode, code, f"exit code of {arguments}:\n{said[-3000:]}")
    return said


def members(options, cluster, *arguments, code=0):
    return run(options, "members", "--servers", cluster.hosts(), "--auth", "super:secret", *arguments, code=code)


def listed(options, cluster):
    return [int(row.split()[0]) for row in members(options, cluster, "list").splitlines() if row[:1].isdigit()]


def write(server, path, flags=0):
    client = protocol.opened(server.port)
    same(client.create(path, b"kept", flags).error, 0, f"create {path}")
    return client


def in_effect(said, name):
    return re.search(rf"^{re.escape(name)} +(\S+)", said, re.M).group(1)


def any_ids(options, _home):
    ids = [0, 255, LARGEST]
    with running(Cluster(options, ids=ids, settings={"snapCount": "10"})) as cluster:
        waiting.until(lambda: listed(options, cluster) == ids, 30, "the members are listed in order")
        check("no digest yet" in members(options, cluster, "check"), "a new cluster has nothing to compare")
        clients = [write(member, f"/owned-{member.number}", EPHEMERAL) for member in cluster]
        owners = {synced(cluster.members[0]).exists(f"/owned-{number}").body[0].ephemeral_owner for number in ids}
        check(len(owners) == 3 and all(owner >> 56 not in (0, -1) for owner in owners), f"session ids: {owners}")
        for member in cluster:
            check(f"\nserverId={member.number}\n" in member.four_letter_word("conf").decode(), "conf shows the id")
            if member is not cluster.leader():
                members(options, cluster, "transfer", member.number)
            check(cluster.leader() is member, f"server {member.number} leads")
            for count in range(10):
                same(clients[0].create(f"/led-by-{member.number}-{count}").error, 0, "create")
        for member in cluster:
            member.kill()
        check("server 0" in run(options, "verify", cluster.members[0].data), "verify shows the id")
        cluster.start()
        have_the_same(cluster, "/")
        same(synced(cluster.members[0]).get(f"/owned-{LARGEST}").body[0], b"kept", "after a restart")
        cluster.members[0].kill()
        cluster.wipe(cluster.members[0])
        cluster.members[0].start()
        have_the_same(cluster, "/")
        logs = cluster.log_tails(10000)
        check("connected to server 0" in logs and str(2**63) not in logs, "the logs show ids as they are written")


def ids_by_reconfig(options, _home):
    cluster = Cluster(options, ids=[1, 2, 0, 1001], settings={"reconfigEnabled": "true"})
    first = [cluster.members[1], cluster.members[2]]
    try:
        for member in first:
            del member.settings["server.0"], member.settings["server.1001"]
            member.launch()
        first[0].wait_until_serving()
        for number in (0, 1001):
            member = cluster.members[number]
            if number == 0:
                del member.settings["server.1001"]
            member.launch()
            line = f"server.{number}={member.settings[f'server.{number}']};{member.port}"
            members(options, cluster, "add", line)
            member.wait_until_serving()
        waiting.until(lambda: listed(options, cluster) == [0, 1, 2, 1001], 30, "both are members")
        members(options, cluster, "add", f"server.{2**63}=127.0.0.1:1:2;3", code=1)
        members(options, cluster, "remove", 0)
        waiting.until(lambda: listed(options, cluster) == [1, 2, 1001], 30, "server 0 is removed")
    except Exception:
        print(cluster.log_tails())
        raise
    finally:
        cluster.destroy()


def ids_by_files(options, _home):
    cluster = Cluster(options, ids=[1, 2, 300])
    first = [cluster.members[1], cluster.members[2]]
    try:
        line = [member.settings.pop("server.300") for member in first][0]
        for member in first:
            member.launch()
        first[0].wait_until_serving()
        write(first[0], "/before")
        for member in first:
            member.kill()
            member.settings["server.300"] = line
        cluster.start()
        same(synced(cluster.members[300]).get("/before").body[0], b"kept", "at the new server")
    finally:
        cluster.destroy()


def stored_sample(options, home):
    """Identity version 2, a wide vote in the log, and a snapshot that names server 0."""
    with tarfile.open(SAMPLE) as archive:
        archive.extractall(home)
    server = servers.tested(options, directory=home / "data").start()
    same(protocol.opened(server.port).get("/sample").body[0], b"kept", "what the sample holds")
    same(server.stop(), 0, "exit code")
    check("server 0" in run(options, "verify", server.data), "it is still server 0")


def foreign_files(options, _home):
    server = servers.tested(options)
    names = ["log/zookeeper.out", "log/editor.tmp", "log/spare-parts.txt", "snapshots/.keep", "version-2/.keep"]
    paths = [server.data / name for name in names]
    for path in paths:
        path.parent.mkdir(exist_ok=True)
        path.write_text("foreign")
    (server.data / "log" / "lost+found").mkdir()
    write(server.start(), "/before")
    server.kill()
    same(protocol.opened(server.start().port).get("/before").body[0], b"kept", "after a restart")
    server.stop()
    run(options, "verify", server.data)
    same([path.read_text() for path in paths], ["foreign"] * len(paths), "the foreign files")


def encodings(options, home):
    text = f"dataDir={home}\r\nclientPort=2181\r\n" + "".join(f"server.{n}=host{n}:2888:3888\r\n" for n in (0, 7, 9))
    for encoding in ("utf-8-sig", "utf-16"):
        (home / "zoo.cfg").write_bytes(text.encode(encoding))
        (home / "myid").write_bytes("7\r\n".encode(encoding))
        same(in_effect(run(options, "check-config", home / "zoo.cfg"), "myid"), "7", f"myid in {encoding}")
    for encoding in ("utf-16-le", "utf-16-be", "utf-32"):
        (home / "zoo.cfg").write_bytes(text.encode(encoding))
        said = run(options, "check-config", home / "zoo.cfg", code=INVALID)
        check("NUL bytes" in said and "is missing" not in said, f"the cause with {encoding}: {said}")
    (home / "zoo.cfg").write_text(text + "ssl.keyStore.passwordHUNTER2\n")
    check("HUNTER2" not in run(options, "check-config", home / "zoo.cfg"), "a password is shown")
    (home / "zoo.cfg").write_text(text + "".join(f"unknownKey{n}=1\n" for n in range(140000)))
    check("139900 more" in run(options, "check-config", home / "zoo.cfg"), "warnings are capped")


def predictions(options, home):
    original = servers.tested(options)
    write(original.start(), "/before")
    check("is running" in run(options, "check-config", original.config_path), "a running server is no error")
    original.stop()
    run(options, "check-config", original.config_path)
    data = home / "data"

    def zookeepers():
        shutil.rmtree(data)
        (data / "version-2").mkdir(parents=True)
        (data / "version-2" / "log.1").write_text("ZKLG")

    def a_file():
        shutil.rmtree(data)
        data.write_text("")

    for code, prepare, lines in [
        (DATA_DIRECTORY, zookeepers, ""),
        (DATA_DIRECTORY, lambda: shutil.rmtree(data), "db.autocreate=false\n"),
        (DATA_DIRECTORY, lambda: shutil.rmtree(data), "datadir.autocreate=false\n"),
        (DAMAGED, lambda: (data / "identity").unlink(), ""),
        (DAMAGED, lambda: shutil.rmtree(data / "log"), ""),
        (DIVERGED, lambda: (data / "diverged").write_text("by a test\n"), ""),
        (DATA_DIRECTORY, a_file, ""),
    ]:
        shutil.rmtree(data, ignore_errors=True)
        shutil.copytree(original.data, data, ignore=shutil.ignore_patterns("spare-*", "reserve"))
        prepare()
        lines += f"dataDir={data}\nclientPort={original.port}\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n"
        (home / "zoo.cfg").write_text(lines)
        before = sorted(home.rglob("*"))
        run(options, "check-config", home / "zoo.cfg", code=code)
        same(sorted(home.rglob("*")), before, "the files after check-config")
        run(options, "serve", home / "zoo.cfg", code=code)


def clean_output(options, home):
    same(re.findall(r"[\x00-\x09\x0b-\x1f]", run(options, "sim", "--help")), [], "control bytes in the help")
    (home / "zoo.cfg").write_bytes(b"surrogate\xed\xa0\x80=1\noverlong\xe0\x80\xaf=1\n")
    lines = run(options, "serve", home / "zoo.cfg", "--log-format", "json", code=INVALID).splitlines()
    check(any(r"surrogate\xed\xa0\x80" in json.loads(line)["message"] for line in lines), f"the log: {lines}")


def layouts(options, home):
    """A new cluster has sibling directories; one with server 1 in the directory itself stays so."""
    data = home / "data"
    for is_nested in (False, True):
        with Up(options.quorate, home, 3) as up:
            up.await_serving()
            client = protocol.opened(up.port)
            same(client.create("/before").error, -110 if is_nested else 0, "create")
            run(options, "members", "--data-dir", data, "check")
            up.end()
        same((data / "identity").exists(), is_nested, "server 1 is in the directory itself")
        same((data / "server1").exists(), not is_nested, "server 1 has a subdirectory")
        if not is_nested:
            run(options, "serve", "--data-dir", data, "--client-port", servers.free_port(),
                "--set", "admin.enableServer=false", code=DATA_DIRECTORY)
            for path in list((data / "server1").iterdir()):
                path.rename(data / path.name)
            (data / "server1").rmdir()


def bind_mount(source, target):
    subprocess.run(["mount", "--bind", source, target], check=True)


def second_address(options, home):
    (home / "hosts").write_text("::1 both.test\n127.0.0.2 both.test\n127.0.0.1 localhost\n")
    bind_mount(home / "hosts", "/etc/hosts")
    server = servers.tested(options, {"clientPortAddress": "127.0.0.2"}).launch()
    try:
        waiting.until(lambda: "serves" in server.log_tail(), 60, "the server starts")
        run(options, "members", "--servers", f"both.test:{server.port}", "list")
    finally:
        subprocess.run(["umount", "/etc/hosts"], check=True)


def control_groups(options, home):
    (home / "memory.high").write_text(f"{1 << 30}\n")
    (home / "cpu.max").write_text("100000 100000\n")
    bind_mount(home, "/sys/fs/cgroup")
    try:
        said = run(options, "check-config", "--data-dir", home / "data")
        same(in_effect(said, "treeMemoryLimitInMb"), "767", "three quarters of memory.high")
        check(re.search(r"--jobs.*\b1\b", run(options, "sim", "--help")), "one job for one processor")
    finally:
        subprocess.run(["umount", "/sys/fs/cgroup"], check=True)


def main():
    options = servers.arguments(__doc__).parse_args()
    options.quorate = os.path.abspath(options.quorate)
    report = cases.Report(options.only)
    may_mount = full_disk.may_mount()
    for name, case, mounts in [
        ("a cluster of servers 0, 255 and 2^63 - 1", any_ids, False),
        ("such ids join and leave by reconfig", ids_by_reconfig, False),
        ("such ids join by zoo.cfg", ids_by_files, False),
        ("the stored sample of server 0 opens", stored_sample, False),
        ("foreign files are left alone", foreign_files, False),
        ("encodings and floods of unknown keys", encodings, False),
        ("check-config predicts serve", predictions, False),
        ("help and JSON logs are clean text", clean_output, False),
        ("both layouts of quorate up", layouts, False),
        ("the second address of a name is tried", second_address, True),
        ("limits of control groups", control_groups, True),
    ]:
        if mounts and not may_mount:
            report.not_tested(name, "this process may not have mounts of its own")
            continue
        with tempfile.TemporaryDirectory(prefix="quorate-test-startup-") as home:
            report.run(name, case, options, pathlib.Path(home))
    report.finish()


if __name__ == "__main__":
    main()
