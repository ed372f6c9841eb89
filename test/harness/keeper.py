"""ClickHouse Keeper's extensions over raw sockets (docs/internals/spec/keeper-extensions.md).

An operation is a pair of its opcode and its body, so the same value can be sent alone or in a multi.
"""

import struct

from . import protocol
from .protocol import Malformed, Reader, boolean, buffer, integer

ON = {"keeperExtensions": "true"}
FLAGS = "/keeper/feature_flags"
COMPRESSED, XID_64, TRACED = 10, 11, 12  # Versions in the handshake.
CHECK, MULTI, MULTI_READ = 13, 14, 22
FILTERED_LIST, CHECK_NOT_EXISTS, CREATE_IF_NOT_EXISTS, REMOVE_RECURSIVE = 500, 501, 502, 503
CHECK_STAT, TRY_REMOVE, LIST_WITH_DATA, LIST_RECURSIVE = 504, 505, 506, 507
OPCODES = {MULTI_READ, *range(FILTERED_LIST, LIST_RECURSIVE + 1)}
ALL, PERSISTENT, EPHEMERAL = 0, 1, 2
NO_LIMIT = 2**32 - 1


def create(path, data=b"", flags=0, acl=protocol.OPEN_ACL):
    return 1, protocol.create_body(path, data, acl, flags)


def exists(path, watch=False):
    return 3, protocol.path_and_flag(path, watch)


def get(path, watch=False):
    return 4, protocol.path_and_flag(path, watch)


def set_data(path, data):
    return 5, protocol.set_data_body(path, data)


def children(path, watch=False, with_stat=False):
    return 12 if with_stat else 8, protocol.path_and_flag(path, watch)


def check_version(path, version=-1):
    return CHECK, protocol.path_and_number(path, version)


def filtered_list(path, kind=ALL, watch=False):
    return FILTERED_LIST, protocol.path_and_flag(path, watch) + bytes([kind])


def check_not_exists(path, version=-1):
    return CHECK_NOT_EXISTS, protocol.path_and_number(path, version)


def create_if_not_exists(path, data=b"", flags=0, acl=protocol.OPEN_ACL):
    return CREATE_IF_NOT_EXISTS, protocol.create_body(path, data, acl, flags)


def remove_recursive(path, limit=NO_LIMIT):
    return REMOVE_RECURSIVE, buffer(path) + struct.pack(">I", limit)


def check_stat(path, version=-1, /, **fields):
    """Fields that are not given match any value."""
    stat = struct.pack(">qqqqiiiqiiq", *(fields.get(name, -1) for name in protocol.Stat.FIELDS))
    return CHECK_STAT, protocol.path_and_number(path, version) + stat


def try_remove(path, version=-1):
    return TRY_REMOVE, protocol.path_and_number(path, version)


def list_with_data(path, kind=ALL, stats=True, data=True, watch=False):
    return LIST_WITH_DATA, filtered_list(path, kind, watch)[1] + boolean(stats) + boolean(data)


def list_recursive(path, limit=NO_LIMIT):
    return LIST_RECURSIVE, buffer(path) + struct.pack(">I", limit)


def multi(*operations):
    return MULTI, protocol.multi_body(operations)


def multi_read(*operations):
    return MULTI_READ, protocol.multi_body(operations)


def _names(reader):
    return reader.vector(Reader.text)


def _elements(reader):
    """A list of (type, error, *body). A failed element has a body only in ZooKeeper's form, whose type is -1."""
    elements = []
    while True:
        kind, done, error = reader.integer(), reader.boolean(), reader.integer()
        if done:
            return elements
        elements.append((kind, error, *(_body(kind, reader) if error == 0 or kind == -1 else ())))


_BODIES = {
    -1: (Reader.integer,), 1: (Reader.text,), 3: (Reader.stat,), 4: (Reader.buffer, Reader.stat), 5: (Reader.stat,),
    8: (_names,), 9: (Reader.text,), 12: (_names, Reader.stat), MULTI: (_elements,), MULTI_READ: (_elements,),
    FILTERED_LIST: (_names, Reader.stat), CREATE_IF_NOT_EXISTS: (Reader.text,), LIST_RECURSIVE: (_names,),
    LIST_WITH_DATA: (_names, Reader.stat, lambda r: r.vector(Reader.stat), lambda r: r.vector(Reader.buffer)),
}  # fmt: skip


def _body(opcode, reader):
    return tuple(decode(reader) for decode in _BODIES.get(opcode, ()))


def handshake(version, extra=b"", length=45):
    """As ClickHouse sends it: `extra` follows the version, and the length does not count it."""
    return integer(length) + integer(version) + extra + protocol.connect_request(30000, read_only=True)[4:]


class Client:
    """A session that is as strict as ClickHouse: a reply with a byte too many or too few is an error."""

    def __init__(self, port, wide=False, length=45):
        self.connection = protocol.Connection(port, 60)
        self.connection.send_raw(handshake(XID_64, boolean(False), length) if wide else handshake(0))
        self.session = protocol.Session(self.connection.receive())
        self.wide = wide
        self.xid = 2**40 if wide else 0
        self.zxid = None  # Of the last reply.
        self._events = []

    def frame(self, operation, xid):
        return protocol.frame((protocol.long if self.wide else integer)(xid) + integer(operation[0]) + operation[1])

    def _reply(self, opcode, xid):
        while True:
            reader = Reader(self.connection.receive())
            found, self.zxid, error = reader.long() if self.wide else reader.integer(), reader.long(), reader.integer()
            if found != protocol.EVENT_XID:
                break
            kind, _, path = reader.integer(), reader.integer(), reader.text()
            reader.finish()
            self._events.append((protocol.EVENT_NAMES[kind], path))
        if found != xid:
            raise Malformed(f"xid {found} in reply to {xid}")
        body = _body(opcode, reader) if error == 0 else ()
        reader.finish()
        return (error, *body)

    def pipeline(self, *operations):
        """Sends all operations at once, and returns (error, *body) for each."""
        xids = range(self.xid + 1, self.xid + 1 + len(operations))
        self.xid = xids[-1]
        self.connection.send_raw(b"".join(map(self.frame, operations, xids)))
        return [self._reply(operation[0], xid) for operation, xid in zip(operations, xids)]

    def call(self, operation, xid=None):
        if xid is None:
            return self.pipeline(operation)[0]
        self.connection.send_raw(self.frame(operation, xid))
        return self._reply(operation[0], xid)

    def auth(self, secret):
        return self.call((100, integer(0) + buffer("digest") + buffer(secret)), protocol.AUTH_XID)

    def sync(self):
        self.call((9, buffer("/")))
        return self

    def events(self):
        """The events since the last call, including those of every write that was acknowledged anywhere."""
        self.sync()
        events, self._events = self._events, []
        return events

    def flags(self):
        data = self.call(get(FLAGS))[1]
        return {flag for flag in range(8 * len(data)) if data[flag // 8] & (0x80 >> flag % 8)}
