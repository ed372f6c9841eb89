"""Reads the files of the history (docs/internals/formats/journal.md), so that a test can look for a value in them."""

import ctypes
import struct

HEADER_BYTES, INDEX_HEAD_BYTES, BLOCK_HEADER_BYTES, IS_PACKED = 80, 16, 24, 4


def decompressed(frame):
    zstd = ctypes.CDLL("libzstd.so.1")
    zstd.ZSTD_getFrameContentSize.restype = ctypes.c_int64
    size = zstd.ZSTD_getFrameContentSize(frame, ctypes.c_size_t(len(frame)))
    if size < 0:
        return frame  # It is stored as it was.
    plain = ctypes.create_string_buffer(size)
    zstd.ZSTD_decompress(plain, ctypes.c_size_t(size), frame, ctypes.c_size_t(len(frame)))
    return plain.raw


def blocks(content):
    """Yields the offset at which each block's body ends, and that body without compression."""
    at = 0
    while at + HEADER_BYTES + INDEX_HEAD_BYTES <= len(content) and content.startswith(b"QJNL", at):
        length, flags, padding = struct.unpack_from("<IHH", content, at + 56)
        at += HEADER_BYTES
        body = content[at : at + length]
        if flags & IS_PACKED:
            index = INDEX_HEAD_BYTES + sum(struct.unpack_from("<II", content, at + 8))
            body = decompressed(body[index + BLOCK_HEADER_BYTES :])
        yield at + length, body
        at += length + padding


def readable(path):
    """Returns the bytes of a file, followed by what is compressed in them if it is a journal."""
    content = path.read_bytes()
    return content + b"".join(body for _, body in blocks(content))
