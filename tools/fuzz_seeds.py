#!/usr/bin/env python3
"""Seeds for the fuzz targets, made from what the project has: tools/fuzz_seeds.py DIRECTORY writes DIRECTORY/<target>/*.

Golden vectors become requests and scripts of requests, the data directories of earlier landings become logs, snapshots
and entries, docs/settings.md becomes configurations. A mutation engine alone finds none of these formats in a minute.
"""

import base64
import ctypes
import hashlib
import io
import itertools
import json
import pathlib
import re
import struct
import sys
import tarfile
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parent.parent
BLOCK = 4096  # Of the log (docs/internals/formats/log.md).
RECORD_HEADER = 72
BATCH_HEADER = 44
JOURNAL_HEADER = 80
SNAPSHOT_FOOTER = 48
SNAPSHOT_BLOCK_HEADER = 24


def golden_vectors():
    return json.loads((ROOT / "test/golden/zookeeper-golden.json").read_text())["vectors"]


def steps(vector):
    return [*vector.get("setup", []), *vector["steps"]]


def requests():
    """Frames without their length, and bodies alone: the target tries its bytes as every operation's body."""
    for vector in golden_vectors():
        for step in steps(vector):
            if step["action"] == "send":
                frame = bytes.fromhex(step["hex"])[4:]
                yield frame
                yield frame[8:]
    yield from keeper_requests()


def keeper_requests() -> Iterator[bytes]:
    """ClickHouse Keeper's operations, alone and inside their containers, as frames without their length."""
    path = struct.pack(">i", 2) + b"/a"
    create = path + struct.pack(">iiii5si6si", 0, 1, 31, 5, b"world", 6, b"anyone", 0)
    number = path + struct.pack(">i", -1)
    writes = {501: number, 502: create, 503: number, 504: number + b"\xff" * 68, 505: number}
    imports = {7005: create + struct.pack(">qqqi", -1, 1, 2, 3)}  # Apart, because a seed's frame has under 256 bytes.
    reads = {3: path + b"\1", 12: path + b"\0", 500: path + b"\1\2", 506: path + b"\0\1\1\1", 507: number}
    for container, bodies in ((14, writes), (14, imports), (22, reads)):
        yield from (struct.pack(">ii", 1, opcode) + body for opcode, body in bodies.items())
        elements = b"".join(struct.pack(">i?i", opcode, False, -1) + body for opcode, body in bodies.items())
        yield struct.pack(">ii", 1, container) + elements + struct.pack(">i?i", -1, True, -1)


def replies() -> Iterator[bytes]:
    """Whole frames, and bodies alone: the target tries its bytes as both."""
    for vector in golden_vectors():
        for step in steps(vector):
            if step["action"] == "recv":
                frame = bytes.fromhex(step["hex"])
                yield frame
                yield frame[20:]


# What the first byte of a step asks of src/zookeeper/replica/front/front_fuzz.cpp, in its upper half.
HEAL_DISK, LATER, HANG_UP, RUN, SEND = 1, 2, 3, 5, 7
RAW, FRAMED = 0, 1
KEEPER = 6  # As a script's first byte: keeperExtensions=true, at feature level 4.


def step_byte(kind, actor):
    """The byte whose upper half is the kind and which names this one of three actors."""
    return next(byte for byte in range(kind * 16, kind * 16 + 16) if byte % 3 == actor)


def scripts():
    for vector in golden_vectors():
        actors = {}
        script = bytearray([1])
        for step in steps(vector):
            actor = actors.setdefault(step.get("conn"), len(actors) % 3)
            if step["action"] == "open" or step["action"] == "client_close":
                script.append(step_byte(HANG_UP, actor))
            elif step["action"] == "send":
                frame = bytes.fromhex(step["hex"])[4:]
                script += bytes([step_byte(SEND, actor), 0, FRAMED, len(frame)]) + frame
            elif step["action"] == "wait":
                script += bytes([step_byte(LATER, actor), 50])
            else:
                script.append(step_byte(RUN, actor))
        yield bytes(script)
    for script in made_scripts():
        yield script
        yield bytes([KEEPER]) + script[1:]
    yield from keeper_scripts()


def keeper_scripts() -> Iterator[bytes]:
    """Each of Keeper's requests from a session with 32-bit xids, and from one with 64-bit xids."""
    handshake = struct.pack(">ii?qiqi16s?", 45, 11, False, 0, 4000, 0, 16, b"", True)
    for frame in keeper_requests():
        pieces = (handshake, struct.pack(">ii", len(frame) + 4, 1), frame)
        sends = b"".join(bytes([step_byte(SEND, 0), 0, RAW, len(piece)]) + piece for piece in pieces)
        yield bytes([KEEPER, step_byte(SEND, 0), 0, FRAMED, len(frame)]) + frame
        yield bytes([KEEPER, step_byte(HANG_UP, 0)]) + sends


def made_scripts():
    """Every operation over a znode that is there, watched by another client, and a disk that is slow or full."""
    table = re.findall(r"\{Opcode::(\w+),", (ROOT / "src/zookeeper/wire/zookeeper/opcodes.cpp").read_text())
    create, exists, well_formed = table.index("create"), table.index("exists"), 4

    def sends(actor, operation, *rest):
        return bytes([step_byte(SEND, actor), operation, well_formed, *rest])

    for operation in range(len(table)):
        script = bytes([0]) + sends(0, create, 0, 1, 65, 0) + sends(1, exists, 0, 0)
        for path, more in itertools.product((0, 1, 2), (0, 1, 3)):
            script += sends(0, operation, path, more, more, more, more)
        yield script + bytes([step_byte(RUN, 0), 0, step_byte(LATER, 0), 255, step_byte(HEAL_DISK, 0)])


def landings():
    """(log, [snapshots]) of each log segment of each landing; zeros at the end of the log are left out."""
    for archive in sorted((ROOT / "test/landings").glob("*.tar.gz")):
        with tarfile.open(archive) as tar:
            files = {name: tar.extractfile(name).read() for name in tar.getnames() if tar.getmember(name).isfile()}
        snapshots = [data for name, data in sorted(files.items()) if name.endswith(".snapshot")]
        for log in [data for name, data in sorted(files.items()) if name.startswith("./log/") and name.endswith(".log")]:
            used = len(log.rstrip(b"\0"))
            yield log[: (used + BLOCK - 1) // BLOCK * BLOCK], snapshots
            snapshots = []


def records(log):
    """(record with its padding, payload) of each."""
    at = BLOCK
    while at < len(log):
        (length,) = struct.unpack_from("<I", log, at + 12)
        size = (RECORD_HEADER + length + BLOCK - 1) // BLOCK * BLOCK
        yield log[at : at + size], log[at + RECORD_HEADER : at + RECORD_HEADER + length]
        at += size


def batches(payload):
    while payload:
        (length,) = struct.unpack_from("<I", payload, 4)
        yield payload[: BATCH_HEADER + length]
        payload = payload[BATCH_HEADER + length :]


def entries(batch):
    stream = io.BytesIO(batch[BATCH_HEADER:])
    while first := stream.read(1):
        length, shift = first[0] & 127, 7
        while first[0] & 128:
            first = stream.read(1)
            length |= (first[0] & 127) << shift
            shift += 7
        stream.read(1)  # The kind.
        yield stream.read(length)


def logs():
    for log, _ in landings():
        yield log[:BLOCK]
        for record, payload in records(log):
            yield record
            yield from batches(payload)


def commands():
    for log, _ in landings():
        for _, payload in records(log):
            for batch in batches(payload):
                yield from entries(batch)


def peers():
    """The first byte says what src/replicated_log/formats/peer/peer_fuzz.cpp makes of the rest: a greeting, frames, or the payload of a type."""
    identity = struct.pack("<HHIQQIQQQ", 11, 11, 13, 5, 6, 1, 7, 8, 9)
    for mark, rest in ((b"QUORPEER", struct.pack("<IBQ", 2, 3, 4)), (b"QUORHERE", b"\0")):
        yield b"\0" + mark + bytes(12) + identity + rest
    append, writes, founding = 18, 32, 8
    yield from (bytes([append, 9, 0, 0, 1, 1]) + batch for log, _ in landings() for _, payload in records(log) for batch in batches(payload))
    number, one, many = bytes([1]), bytes(8), bytes([1]) * 40
    yield bytes([writes]) + number * 2 + one + number * 3 + b"\3abc"
    yield from (bytes([kind]) + many[:size] for kind in range(16, 52) for size in (1, 2, 9, 10, 11, 18, 20))
    application = 34
    yield bytes([application]) + number * (65 << 10)  # It is too long for its frame.
    seats = b"\1\1" + bytes(16)
    yield from (bytes([founding]) + bytes(16) + content for content in (b"\0" + one + b"\0", b"\1" + one + b"\1\1" + seats + b"\0\1\0"))
    yield from (bytes([founding]) + bytes(16) + b"\2" + seats + bytes([kind]) + b"\1\1" * 4 for kind in range(7))


def decompressed(data, size):
    zstd = ctypes.CDLL("libzstd.so.1")
    zstd.ZSTD_decompress.restype = ctypes.c_size_t
    into = ctypes.create_string_buffer(size)
    taken = zstd.ZSTD_decompress(into, ctypes.c_size_t(size), data, ctypes.c_size_t(len(data)))
    assert taken == size, "a block of a landing decompresses"
    return into.raw


def snapshot_parts(snapshot):
    """(header, [(block, its items)], footer)."""
    (length,) = struct.unpack_from("<I", snapshot, 12)
    at = 24 + length
    header, blocks = snapshot[:at], []
    while at < len(snapshot) - SNAPSHOT_FOOTER:
        raw, packed, codec = struct.unpack_from("<III", snapshot, at + 12)
        end = at + SNAPSHOT_BLOCK_HEADER + packed
        data = snapshot[at + SNAPSHOT_BLOCK_HEADER : end]
        blocks.append((snapshot[at:end], decompressed(data, raw) if codec else data))
        at = end
    return header, blocks, snapshot[at:]


def snapshots():
    for _, files in landings():
        for snapshot in files:
            header, blocks, footer = snapshot_parts(snapshot)
            yield from (header, footer)
            for block, items in blocks:
                yield from (block, items)


def directories():
    """The first byte says what src/simulation/sim/storage_tests/recovery_fuzz.cpp makes of the rest."""
    from_chunks, snapshot_alone, log_alone, from_items, both = 0, 1, 2, 3, 7
    for log, files in landings():
        yield bytes([log_alone]) + log[: BLOCK * 9]  # The header and some records: short inputs are quick ones.
        chunks = b"".join(struct.pack("<HBBBxxx", len(payload), 0, 1, 1) + payload for _, payload in records(log) if len(payload) < 8192)
        yield bytes([from_chunks]) + chunks
        for snapshot in files:
            yield bytes([snapshot_alone]) + snapshot
            yield bytes([both]) + struct.pack("<I", len(snapshot)) + snapshot + chunks
            items = [items for _, items in snapshot_parts(snapshot)[1]]
            yield bytes([from_items]) + b"".join(struct.pack("<H", len(each)) + each for each in items)


def configurations():
    """Every setting with its default or a number, alone and all together; servers and families with numbers."""
    groups, _, rest = (ROOT / "docs/settings.md").read_text().partition("## Numbered settings")
    rows = re.findall(r"^\| (`.*?`) \| (\S*)", groups, re.MULTILINE) + [(rest.partition("## Settings without effect")[2], "")]
    lines = [f"{name}={standard or 10}" for names, standard in rows for name in re.findall(r"`([\w.-]+)`", names)]
    basis = "dataDir=/var/lib/quorate\nclientPort=2181\n"
    yield from (f"{basis}{line}\n".encode() for line in lines)
    yield (basis + "\n".join(lines) + "\n").encode()
    yield (basis + "tickTime=2000\ninitLimit=10\nsyncLimit=5\nserver.1=one:2888:3888\nserver.2=two:2888:3888:observer;2181\n").encode()
    yield (basis + "# a comment\n! another\n  key\\ with : a \\\n   second line\nauthProvider.1=x\n\\u0041=\\t\\n\n4lw.commands.whitelist=*\n").encode()


def http_requests() -> list[bytes]:
    return [b"\0GET /commands/stmk?traceMask=%31+&x HTTP/1.1\r\nHost: a\r\nAuthorization: digest super:x\r\n\r\n",
            b"\7HEAD http://a/metrics?name[]=up HTTP/1.0\r\nConnection: keep-alive\r\n\r\nGET / HTTP/1.1\r\n\r\n",
            b"\1POST /commands/x HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 3\r\n\r\nabc",
            b"\3POST /api/v1/a%2Fb HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n3;x=y\r\nabc\r\n0\r\nA: b\r\n\r\n"]


def words():
    names = re.findall(r'"(\w{4})"', (ROOT / "src/zookeeper/admin/four_letter_words.cpp").read_text())
    for name in names:
        yield name.encode()
        yield name.encode() + b"\1\2\3\4\5\6\7\10" + b"/a/b\0" * 20


def jaas_files() -> list[bytes]:
    return [b'Server { // users\n a.b.DigestLoginModule required user_bob="p\\"w\\101" /* c */ user_ann=x; };\n',
            b'Client { Krb5LoginModule optional useKeyTab=true keyTab="${user.home}${/}k" a="${{b}}"; };\n"B" {};']


def java_stores() -> list[bytes]:
    return [path.read_bytes() for path in sorted((ROOT / "src/support/auth/testdata").glob("*.jks"))]


def pkcs12_stores() -> list[bytes]:
    return [path.read_bytes() for path in sorted((ROOT / "src/support/auth/testdata").glob("*.p12"))]


def certificate_paths() -> Iterator[bytes]:
    """Flags, the number of trusted certificates, and the items of each sample (src/support/net/tls/path_fuzz.cpp)."""
    for path in sorted((ROOT / "src/support/net/tls/testdata").glob("*.pem")):
        items = b"".join(map(base64.b64decode, re.findall(r"-----BEGIN [^-]+-----([^-]+)", path.read_text())))
        yield from (bytes([flags, trusted]) + items for flags in (0, 1, 3, 4, 5, 25, 33) for trusted in (1, 2))


def jute_buffer(part: bytes) -> bytes:
    return struct.pack(">i", len(part)) + part


def zookeeper_samples() -> dict[str, bytes]:
    with tarfile.open(ROOT / "test/testdata/zookeeper/3.8-samples.tar.xz") as archive:
        return {member.name: file.read() for member in archive
                if re.search(r"/(snapshot\.(0|dc)|log\.(1|de)$)", member.name) and (file := archive.extractfile(member))}


def transactions_in(log: bytes) -> list[bytes]:
    payloads, at = [], 16
    while length := int.from_bytes(log[at + 8:at + 12], "big"):
        payloads.append(log[at + 12:at + 12 + length])
        at += 13 + length
    return payloads


def leader_packets() -> Iterator[bytes]:
    """A mode byte and what a leader sends to an observer, made from ZooKeeper's files; and the sealers' messages."""
    def packet(kind: int, zxid: int = 0, data: bytes = b"") -> bytes:
        return struct.pack(">iq", kind, zxid) + jute_buffer(data) + struct.pack(">i", -1)

    def zxid_of(transaction: bytes) -> int:
        return int.from_bytes(transaction[12:20], "big")

    def link(start: bytes, early: list[bytes], late: list[bytes]) -> bytes:
        committed = b"".join(packet(2, zxid_of(each), each) + packet(4, zxid_of(each)) for each in early)
        synced = packet(10, 1 << 32, b"server.1=a:1:2:participant\nversion=0") + packet(12, -1) + packet(5)
        return b"\6" + packet(17, 1 << 32) + start + committed + synced + b"".join(
            packet(8, zxid_of(each), each) for each in late)

    files = zookeeper_samples()
    for snapshot, log in (("0", "1"), ("dc", "de")):
        transactions = transactions_in(files[f"plain/version-2/log.{log}"])
        contents = files[f"plain/version-2/snapshot.{snapshot}"][16:-46] + jute_buffer(b"BenWasHere")
        for early, late in ((0, 3), (2, 10), (5, 40), (30, 120)):
            for start in (packet(15, zxid_of(transactions[0]) - 1) + contents, packet(13)):
                yield link(start, transactions[:early], transactions[early:late])
        yield b"\0" + b"".join(map(jute_buffer, transactions[:5]))
    yield b"\0\1\1" + bytes(8) + b"\1\1\0\3\1\1x\0" + bytes(8) + b"\0\0\1\1x"
    yield b"\0\2\1" + bytes(8) + b"\1\1\0\1\0\0\0" + bytes(8) + b"\0\0\0\0" + bytes(5) + b"\2\1\1\0\1\0\1\1\1a\1"
    yield b"\0\1\2c1\3\1\2\2\2\2\0"


def zookeeper_files() -> Iterator[bytes]:
    """A mode byte, a snapshot and log contents: as ZooKeeper wrote them, and without their checksums."""
    files = zookeeper_samples()
    log = files["plain/version-2/log.1"]
    for mode, name in enumerate(("plain/version-2/snapshot.0", "gz/version-2/snapshot.0.gz",
                                 "snappy/version-2/snapshot.0.snappy")):
        yield bytes([mode]) + jute_buffer(files[name]) + jute_buffer(log[:2000])
    payloads = transactions_in(log)
    unsealed = files["plain/version-2/snapshot.0"][:-46]
    for first in range(0, len(payloads), 10):
        renumbered = (payload[:12] + struct.pack(">q", zxid) + payload[20:]
                      for zxid, payload in enumerate(payloads[first:first + 20], 1))
        yield bytes([12]) + jute_buffer(unsealed) + b"".join(map(jute_buffer, renumbered))


def status_frames() -> Iterator[bytes]:
    """An inquiry, an abdication, and a report with one row in each list (docs/internals/formats/peer.md)."""

    def sized(*fields: int | bytes) -> bytes:
        body = b"".join(bytes([field]) if isinstance(field, int) else field for field in fields)
        return bytes([len(body)]) + body

    text, counts, change = sized(b"/a"), sized(5, 6, 7), sized(2, 1, 1, 2, 6, 9, 9, 9)
    lists = (1, sized(2, 3), 1, change, 1, change, 1, sized(9, counts))
    member = sized(text, text, 2, 1, 9, 8, 1, 0, 1, 1, 1, 1, 1, 0, *lists)
    client = sized(1, 1, 1, text, text, 1, 2, 3, 1, 1, sized(text, text), 4, 0, text)
    end = sized(1, 1, 9, 9, 1, 2, 9, 8, text, text, 1, 1, text)
    traffic = sized(counts, 3, 1, sized(text, counts), 1, sized(1, counts))
    yield bytes([1, 1]) + sized(1, 5, 1, 9, 1, 3, 1, 1, 2, 1, 2)
    yield bytes([0, 0, 0, 1]) + sized(7, 10, 2)
    yield bytes([1, 0, 1]) + sized(1, member, 1, client, 1, end, traffic)


def journal_blocks() -> Iterator[bytes]:
    """Each block of the samples' journals, with its header."""
    for archive in sorted((ROOT / "test/landings").glob("*.tar.gz")):
        with tarfile.open(archive) as tar:
            files = [tar.extractfile(name) for name in tar.getnames() if name.endswith(".journal")]
            for rest in (file.read() for file in files if file):
                while rest:
                    size = JOURNAL_HEADER + int.from_bytes(rest[56:60], "little")
                    yield rest[:size]
                    rest = rest[size:]


SEEDS = {
    "history_block_fuzz": journal_blocks,
    "migrate_link_fuzz": leader_packets,
    "migrate_reader_fuzz": zookeeper_files,
    "auth_jks_fuzz": java_stores,
    "auth_pkcs12_fuzz": pkcs12_stores,
    "net_path_fuzz": certificate_paths,
    "wire_request_fuzz": requests,
    "wire_command_fuzz": commands,
    "formats_log_fuzz": logs,
    "formats_peer_fuzz": peers,
    "wire_snapshot_fuzz": snapshots,
    "net_routing_fuzz": http_requests,
    "client_reply_fuzz": replies,
    "replica_front_fuzz": scripts,
    "sim_recovery_fuzz": directories,
    "auth_jaas_fuzz": jaas_files,
    "server_config_fuzz": configurations,
    "admin_four_letter_words_fuzz": words,
    "admin_report_codec_fuzz": status_frames,
}


def main():
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    source = ROOT / "src"
    missing = {f"{path.relative_to(source).parts[1]}_{path.stem}" for path in source.rglob("*_fuzz.cpp")} ^ set(SEEDS)
    if missing:
        sys.exit(f"fuzz_seeds: targets and seeds differ: {', '.join(sorted(missing))}")
    for target, make in SEEDS.items():
        folder = pathlib.Path(sys.argv[1]) / target
        folder.mkdir(parents=True, exist_ok=True)
        made = {hashlib.sha1(seed).hexdigest(): seed for seed in make() if seed}
        for name, seed in made.items():
            (folder / name).write_bytes(seed)
        print(f"{target}: {len(made)} seeds, {sum(map(len, made.values()))} bytes")


if __name__ == "__main__":
    main()
