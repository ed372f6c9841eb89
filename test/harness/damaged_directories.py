"""Makes damaged and unusual data directories: real servers write samples, and a seed chooses one and its faults.

A sample is a folder with `data` in it, and with `volume` if the log has a directory of its own.
"""

import os
import random
import shutil
import struct
import subprocess
import tarfile

from . import protocol, servers, waiting
from .cases import same
from .cluster import Cluster, running, synced
from .segments import BLOCK, flip_a_bit, newest_segment, overwrite, records

SMALL = {"electionTimeout": "300", "heartbeatInterval": "30", "preAllocSize": "1024", "history.enabled": "false"}
TESTDATA = servers.ROOT / "test/testdata"
INCARNATION_AT, BIRTH_AT, BIRTH_CHECKSUM_AT = 40, 88, 296  # Offsets in a slot of the identity file.


def _write(server, count):
    client = synced(server)
    for _ in range(count):
        same(client.create("/n", b"<<value>>" * 700, 2).error, 0, "a create")
    client.close()


def _keep(server, sample):
    shutil.copytree(server.data, sample / "data")


def _live(server, folder, name):
    """Keeps the running server's directory at three ages."""
    _write(server, 4)
    server.stop()
    _keep(server, folder / f"{name}-young")
    server.settings["snapCount"] = "20"
    _write(server.start(), 90)
    server.stop()
    server.settings["snapCount"] = "100000"
    _write(server.start(), 6)
    server.kill()
    _keep(server, folder / f"{name}-killed")
    _write(server.start(), 6)
    server.stop()
    _keep(server, folder / f"{name}-stopped")


def _make_members(options, folder):
    with running(Cluster(options, settings=SMALL)) as cluster:
        first = cluster.members[1]
        _live(first, folder, "member")
        cluster.members[2].kill()
        cluster.members[3].kill()
        flip_a_bit(newest_segment(first), newest_segment(first).read_bytes().index(b"<<value>>"))
        first.launch()
        waiting.until((first.data / "repair-peers").exists, 30, "it waits")
        first.stop()
        _keep(first, folder / "member-repairing")
        subprocess.run([options.quorate, "repair", first.data, "--accept-loss", "--yes"], check=True,
                       capture_output=True)
        _keep(first, folder / "member-accepted")
        cluster.wipe(first)
        first.launch()
        waiting.until((first.data / "identity").exists, 30, "it has an identity")
        first.stop()
        _keep(first, folder / "member-new")


def make_samples(options, folder):
    server = servers.tested(options, SMALL).start()
    _live(server, folder, "alone")
    (folder / "alone-restored").mkdir()
    subprocess.run([options.quorate, "rescue", server.data, folder / "alone-restored/data", "--yes"], check=True,
                   capture_output=True)
    server.destroy()

    server = servers.tested(options, {**SMALL, "importZooKeeperData": "true"})
    with tarfile.open(TESTDATA / "zookeeper/3.8-quiet.tar.xz") as archive:
        archive.extractall(server.home)
    (server.home / "quiet/version-2").rename(server.data / "version-2")
    protocol.opened(server.start().port).close_session()
    server.stop()
    shutil.rmtree(server.data / "version-2")
    _keep(server, folder / "alone-imported")
    server.destroy()

    _make_members(options, folder)
    _add_old_repairs(folder)


def unpack_samples(folder):
    """The stored result of make_samples() with 0.4.0. With these, a seed always gives the same directory."""
    with tarfile.open(TESTDATA / "directories-0.4.0.tar.xz") as archive:
        archive.extractall(folder)
    _add_old_repairs(folder)


def _add_old_repairs(folder):
    for name in ("late-volume", "unreadable-log", "unreadable-snapshots", "zeroed-end"):
        with tarfile.open(TESTDATA / f"repairs-0.3.0/{name}.tar.xz") as archive:
            archive.extractall(folder, [each for each in archive
                                        if each.name.startswith("1/") and "/history" not in each.name])
        (folder / "1").rename(folder / f"member-{name}")
    for spare in list(folder.rglob("spare-*")):
        spare.unlink()


def _damage_file(draw, path):
    size = path.stat().st_size
    at = draw.randrange(size) if size else 0
    if path.suffix == ".log" and size > BLOCK:
        starts = records(path)
        at = draw.choice([0, draw.choice(starts), draw.choice(starts[-4:])]) + draw.choice([9, 60, 100, BLOCK])
    elif path.name == "identity":
        at = draw.choice([0, BLOCK]) + draw.randrange(230)
    how = draw.choice(["bit", "bit", "zeros", "zeros to the end", "noise", "cut", "gone"]) if at < size else "gone"
    sector = at // 512 * 512
    if how == "bit":
        flip_a_bit(path, at)
    elif how == "noise":
        overwrite(path, sector, draw.randbytes(min(512, size - sector)))
    elif how == "cut":
        os.truncate(path, at)
    elif how == "gone":
        path.unlink()
    else:
        overwrite(path, sector, bytes(min(512, size - sector) if how == "zeros" else size - sector))
    return f"{path.name}: {how} at {at}"


def _add_fault(draw, place, samples):
    """Returns a description of the fault."""
    data = place / "data"
    kind = draw.choice(["one"] * 5 + ["newest"] * 6 + ["all"] * 2 + ["foreign"] * 2 + ["marker", "leftover", "install"])
    pattern = draw.choice(["log/*.log"] * 5 + ["snapshots/*"] * 3 + ["identity", "identity", "founding*", "salvage/0*"])
    files = sorted(place.glob("*/" + pattern))
    if kind == "foreign":
        other = draw.choice(sorted(samples.glob("*/*/" + pattern)))
        target = data.joinpath(*other.relative_to(samples).parts[2:])
        target.parent.mkdir(exist_ok=True)
        shutil.copy(other, target)
        return f"a copy of {other.relative_to(samples)}"
    if kind == "marker":
        slot = (data / "identity").read_bytes() if (data / "identity").exists() else b""
        (own,) = struct.unpack_from("<Q", slot.ljust(BLOCK), INCARNATION_AT)
        name, order = draw.choice([("stop", ""), ("resync", f"resync {own}\n"), ("stale", "resync 1\n")])
        (data / "diverged").write_text("the digests differ\n" + order)
        return f"diverged: {name}"
    if kind == "leftover":
        path = data / draw.choice(["snapshots/incoming.tmp", "log/spare-1-1.tmp", "log/notes.txt"])
        path.parent.mkdir(exist_ok=True)
        path.write_text("left over")
        return path.name
    if kind == "install":
        for path in sorted(data.glob("snapshots/*.snapshot"))[-1:]:
            path.rename(path.with_suffix(".install"))
        return "an interrupted install"
    chosen = {"one": draw.sample(files, min(1, len(files))), "newest": files[-1:], "all": files}[kind]
    return ", ".join(_damage_file(draw, path) for path in chosen)


def make_directory(seed, samples, place):
    """Writes the directory of this seed to `place`. Returns the role to configure, and a description."""
    draw = random.Random(seed)
    sample = draw.choice(sorted(samples.iterdir()))
    shutil.copytree(sample, place)
    notes = [sample.name]
    if draw.random() < 0.2:
        notes.append("a detectable copy")
    else:
        for slot in (0, BLOCK):
            for field in (BIRTH_AT, BIRTH_CHECKSUM_AT):
                overwrite(place / "data/identity", slot + field, bytes(8))
    notes += [_add_fault(draw, place, samples) for _ in range(draw.choice([1, 1, 1, 2, 2, 3]))]
    usual = "standalone" if sample.name.startswith("alone") else "member"
    role = draw.choice([usual] * 12 + ["standalone", "member"] * 3 + ["observer", "renumbered"])
    (place / "data/myid").write_text("2\n" if role == "renumbered" else "1\n")
    return role, f"seed {seed}, {role}: " + "; ".join(filter(None, notes))
