"""A stand-in for a ClickHouse Keeper that was converted from ZooKeeper, as far as a reader can tell (KE-801)."""

import contextlib
import socket
import socketserver
import struct
import threading

from . import protocol

ENDS_WITH_STAT = {3, 4, 6, 12}
CVERSION, CHILDREN = -32, -12  # From the end of a Stat.


def _frames(link):
    with contextlib.suppress(OSError), link.makefile("rb") as stream:
        while len(head := stream.read(4)) == 4:
            yield bytearray(stream.read(struct.unpack(">i", head)[0]))


class _Relay(socketserver.BaseRequestHandler):
    def handle(self):
        if self.request.recv(4, socket.MSG_PEEK | socket.MSG_WAITALL).isalpha():
            self.request.recv(4)
            self.request.sendall(self.server.srvr)
            return
        paths = {}
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.server.behind)) as behind:
            for end in (self.request, behind):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            threading.Thread(target=self.answer, args=(behind, paths), daemon=True).start()
            for number, frame in enumerate(_frames(self.request)):
                reader = protocol.Reader(bytes(frame))
                xid, opcode = reader.integer(), reader.integer()
                if number and opcode in ENDS_WITH_STAT:
                    paths[xid] = reader.text()
                behind.sendall(protocol.frame(frame.replace(b"/zookeeper/./quorate", b"/zookeeper/x/unknown")))
            behind.shutdown(socket.SHUT_RDWR)

    def answer(self, behind, paths):
        with contextlib.suppress(OSError):
            for frame in _frames(behind):
                xid, _, error = struct.unpack_from(">iqi", frame)
                if (path := paths.pop(xid, None)) and not error:
                    creates = sum(struct.unpack_from(">I", frame, at)[0] for at in (CVERSION, CHILDREN)) % 2**32 // 2
                    struct.pack_into(">I", frame, CVERSION, self.server.cversions.get(path, creates))
                self.request.sendall(protocol.frame(frame))
            self.request.shutdown(socket.SHUT_RDWR)


class ConvertedKeeper(socketserver.ThreadingTCPServer):
    """A relay to a Quorate server. It hides Quorate's own requests, and shows each counter as the cversion."""

    daemon_threads = True

    def __init__(self, server):
        super().__init__(("127.0.0.1", 0), _Relay)
        self.behind, self.port = server.port, self.server_address[1]
        self.srvr = b"ClickHouse Keeper version: v25.8\nMode: standalone\n"
        self.cversions = {}  # By path, in place of the counter.
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
