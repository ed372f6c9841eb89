"""Changes the protection of the peer port under load, and checks whom the servers refuse."""

import contextlib
import secrets
import socket

from harness import waiting
from harness.cases import check, same
from harness.cluster import figures, role, synced
from harness.writer import Writer

SETTINGS = {"preAllocSize": "1024", "forceSync": "no", "snapCount": "400", "commitLogCount": "10"}


def log_of(member, start=0):
    return member.log_path.read_bytes()[start:].decode(errors="replace")


def await_line(member, text, start=0):
    waiting.until(lambda: text in log_of(member, start), 30, f"server {member.number} logs {text!r}")


def change(member, settings):
    """A value of None removes the setting."""
    member.settings = {key: value for key, value in {**member.settings, **settings}.items() if value is not None}


def secret_file(cluster, *lines):
    path = cluster.members[1].home / f"secret-{secrets.token_hex(4)}"
    path.touch(0o600)
    path.write_text("".join(f"{line}\n" for line in lines))
    return str(path)


def await_followers(cluster, count):
    waiting.until(lambda: figures(cluster.leader()).get("synced_followers") == str(count), 30, f"{count} followers")


def await_answers(writers, count):
    goals = [(writer, len(writer.acknowledged) + count) for writer in writers]
    waiting.until(lambda: all(len(each.acknowledged) >= goal or not each.is_alive() for each, goal in goals), 60,
                  "the writers go on")


def roll(cluster, settings):
    """Restarts each server with `settings` (or `settings(member)`), while the clients of the other two write."""
    for member in cluster:
        others = cluster.followers(member)
        parent = f"/load-{secrets.token_hex(4)}"
        client = synced(others[0])
        same(client.create(parent).error, 0, "create")
        writers = [Writer(other.port, parent, other.number, depth=2) for other in others]
        for writer in writers:
            same(client.create(writer.register, b"none").error, 0, "create")
            writer.start()
        client.close_session()
        await_answers(writers, 5)
        same(member.stop(), 0, "exit code")
        change(member, settings(member) if callable(settings) else settings)
        member.start()
        await_followers(cluster, 2)
        await_answers(writers, 5)
        for writer in writers:
            writer.end()
            same(writer.lost, None, "the connection of a writer")
        reader = synced(member)
        for writer in writers:
            writer.verify(reader, reader.children(parent).body[0], all_written=True)
        reader.close_session()


def is_refused(cluster, settings, there, here):
    """Server 3 with `settings` takes no part. It logs `here`, and server 1 logs `there`."""
    first, member = cluster.members[1], cluster.members[3]
    before = dict(member.settings)
    member.stop()
    await_followers(cluster, 1)
    starts = [each.log_path.stat().st_size for each in (first, member)]
    change(member, settings)
    member.launch()
    await_line(first, there, starts[0])
    await_line(member, here, starts[1])
    client = synced(first)
    same(client.create(f"/without-{secrets.token_hex(4)}").error, 0, "a write of the other two")
    client.close_session()
    same(role(member), None, "the role of the refused server")
    check("connected to server" not in log_of(member, starts[1]), "the refused server has a connection")
    check("connected to server 3" not in log_of(first, starts[0]), "server 1 has a connection to the refused one")
    member.stop()
    member.settings = before


def answer_to(port, data):
    """What the server sends until it closes the connection."""
    received = b""
    with socket.create_connection(("127.0.0.1", port), timeout=120) as stranger, contextlib.suppress(ConnectionError):
        stranger.sendall(data)
        while piece := stranger.recv(4096):
            received += piece
    return received


def jaas_file(cluster, password, accepted):
    path = cluster.members[1].home / f"jaas-{secrets.token_hex(4)}.conf"
    module = "org.apache.zookeeper.server.auth.DigestLoginModule required"
    path.write_text(f'QuorumServer {{ {module} user_peer="{accepted}"; }};\n'
                    f'QuorumLearner {{ {module} username="peer" password="{password}"; }};\n')
    return {"java.security.auth.login.config": str(path)}
