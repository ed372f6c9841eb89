"""The server's opcodes, as its headers define them, and requests by the name of their opcode."""

import itertools
import re
import struct

from harness import protocol, servers


def enumerators(header, name):
    body = re.search(rf"enum class {name} .*?\n(.*?)}};", (servers.ROOT / "src" / header).read_text(), re.DOTALL)[1]
    return dict(re.findall(r"^  (\w+)(?: = (-?\d+))?,", body, re.MULTILINE))


OPCODES = {name: int(number) for name, number in enumerators("zookeeper/wire/zookeeper/opcodes.hpp", "Opcode").items()}
IN_MULTI = {"multi": "create create2 create_ttl create_container create_if_not_exists remove try_remove set_data check "
                     "remove_recursive raise_counter import_znode check_not_exists check_stat",
            "multi_read": "exists get_data get_children get_children2 filtered_list list_with_data list_recursive"}


def send(client, name, body, between_writes=False):
    """The error, also of the only element of a multi, and the reply. A read between writes travels with the second."""
    write = protocol.request(1, OPCODES["set_data"], protocol.set_data_body("/absent", b"")) * between_writes
    client.send_raw(write + protocol.request(2, OPCODES[name], body) + write)
    replies = (each for each in iter(client.receive, None) if not protocol.is_event(each))
    reply = list(itertools.islice(replies, 3 if between_writes else 1))[between_writes]
    error = struct.unpack_from(">i", reply, 12)[0]
    return struct.unpack_from(">i", reply, 21)[0] if name in IN_MULTI and not error else error, reply
