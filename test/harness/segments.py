"""Where the records of a log segment stand (docs/internals/formats/log.md). A file may have had a former life, whose records lie behind its own."""

import struct

BLOCK = 4096
RECORD_HEADER = 72
RECORD_MARK = 0x43455251


def newest_segment(member):
    return max((member.data / "log").glob("*.log"))


def oldest_segment(member):
    return min((member.data / "log").glob("*.log"))


def has_spare(member):
    """The next segment waits to be used."""
    return any(path.suffix != ".tmp" for path in member.data.rglob("spare-*"))


def records(segment):
    """Offsets of the records of its present life, in order, and the end of the last one."""
    content = segment.read_bytes()
    (generation,) = struct.unpack_from("<Q", content, 40)
    found = [BLOCK]
    while found[-1] + BLOCK <= len(content):
        at = found[-1]
        mark, payload, position = struct.unpack_from("<IIQ", content, at + 8)
        (own,) = struct.unpack_from("<Q", content, at + 48)
        if (mark, own, position) != (RECORD_MARK, generation, at):
            break
        found.append(at + -(-(RECORD_HEADER + payload) // BLOCK) * BLOCK)
    return found


def overwrite(segment, at, content):
    with open(segment, "r+b") as file:
        file.seek(at)
        file.write(content)


def flip_a_bit(segment, at):
    overwrite(segment, at, bytes([segment.read_bytes()[at] ^ 0x10]))
