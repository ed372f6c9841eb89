"""What commands read: files as people save them, input that is too large, and replies of more than 64 MiB."""

import itertools
import logging
import os
import pathlib
import random
import re
import resource
import subprocess
import tempfile

from kazoo.client import KazooClient

from harness import cases, servers
from harness.cases import check, same

INVALID = 2  # docs/exit-codes.md
DUMP = '{"format":"quorate-dump","version":1,"znodes":[\n{"path":"/","data":"é😀"}\n]}\n'
HEAD = DUMP[:DUMP.index("\n")].encode()


def as_saved(text):
    """The bytes of `text` from Notepad, PowerShell and other editors."""
    windows = text.replace("\n", "\r\n")
    return [windows.encode(), windows.encode("utf-8-sig"), windows.encode("utf-16"),
            ("\ufeff" + text).encode("utf-16-be")]


def limit_resources():
    if not servers.SANITIZED:
        resource.setrlimit(resource.RLIMIT_AS, (768 << 20,) * 2)
        resource.setrlimit(resource.RLIMIT_CPU, (60, 60))
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))


class Site:
    def __init__(self, options, home):
        self.binary, self.file = os.path.abspath(options.quorate), home / "input"
        (home / "jaas").write_text(
            'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_a="pä"; };')
        self.server = servers.Quorate(
            self.binary, {"forceSync": "no", "java.security.auth.login.config": home / "jaas"})
        self.address = f"127.0.0.1:{self.server.start().port}"

    def run(self, command, content=b"", code=0, size=0, limits=limit_resources):
        """`content` is both standard input and the file that FILE in `command` names. Returns all output."""
        self.file.write_bytes(content)
        os.truncate(self.file, size or len(content))
        with open(self.file, "rb") as stdin:
            done = subprocess.run([self.binary, *command.replace("FILE", str(self.file)).split()], stdin=stdin,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, preexec_fn=limits, timeout=200,
                                  env={"QUORATE_SERVER": self.address, "MALLOC_ARENA_MAX": "2"})
        same(done.returncode, code, f"the exit code of {command}: {done.stdout[:500]!r}")
        return done.stdout

    def refuses(self, cause, command, content=b"", size=0):
        said = self.run(command, content, INVALID, size)
        check(cause.encode() in said and len(said) < 2000, f"{command} does not name {cause!r}: {said[:500]!r}")


def text_files_in_every_encoding(site):
    site.run("create /script")
    for command, text, code in (
        ("shell --sasl-user a --sasl-password-file FILE whoami", "pä\n", 0),
        ("shell", "set /script é😀\n# A comment\nget /script\n", 0),
        ("load --json /loaded FILE", DUMP, 0), ("load --json /loaded", DUMP, 0),
        ("lab run raft --scenario FILE", "# é\nprotocol raft\nrun 1s\n", 0),
        ("lab history FILE", "1 write é 1 @ 0..1\n2 read é = 0 @ 2..3\n", 0),
        ("sim --check-history FILE", "1 write é 1 @ 0..1\n2 read é = 0 @ 2..3\n", 1),
    ):
        site.run(command, text.encode(), code)
        wanted = site.run(command, text.encode(), code)
        for content in as_saved(text):
            same(site.run(command, content, code), wanted, f"{command} with {content!r}")
        for encoding in ("utf-16-le", "utf-32"):
            site.refuses("NUL bytes", command, text.encode(encoding))


def values_stay_bytes(site):
    site.run("create /value")
    for content in as_saved("é\n"):
        site.run("set /value -", content)
        same(site.run("get /value"), content, "the data")


def input_has_limits(site):
    for command in ("load /a FILE", "load /a", "lab history FILE", "sim --check-history FILE", "set /a -",
                    "lab run raft --scenario FILE", "ls --sasl-user a --sasl-password-file FILE",
                    "shell -client-configuration FILE ls /"):
        site.refuses("larger than", command, size=2 << 30)
        if "FILE" in command:
            site.refuses("not text", command.replace("FILE", "/dev/zero"))
    site.refuses("longer than 4 MiB", "shell", b"x" * (5 << 20))
    site.refuses("expected an object", "load /a", HEAD + b"0," * 20_000_000)
    site.refuses("too many values", "load /a", HEAD + b'{"acl":[' + b"0," * 20_000_000)
    site.refuses("not the output", "load /a", b"[" * 20_000_000)
    site.refuses("invalid path", "load /a", HEAD + b'{"path":"' + b"a" * 10**6 + b'"}]}')
    site.refuses("does not fit", "load /a", HEAD + b'{"path":"/"},{"path":"/' + b"a" * 2**20 + b'"}]}')
    for command in ("lab history FILE", "sim --check-history FILE", "lab run raft --scenario FILE"):
        site.refuses("line 1", command, b"x" * 10**6)


def hard_histories_end(site):
    draw = random.Random(1).randrange
    many_clients = (f"{n} write x {n + 1} @ {2 * n}..{2 * n + 1}\n" for n in range(3000))
    same(site.run("lab history FILE", "".join(many_clients).encode()).count(b": yes\n"), 3, "verdicts")
    overlapping = (f"{n % 40} {('write x', 'read x =')[draw(2)]} {draw(1, 9)} @ {n}..{n + 39}\n" for n in range(3000))
    said = site.run("lab history FILE", "".join(overlapping).encode() + b"1 read x = 0 @ 9000..9001\n")
    check(re.match(b"linearizable: (no|undecided)", said), said[:200])
    site.refuses("line 1", "lab history FILE", b"1 write x 1 @ 0..9223372036854775807\n")


def control_characters_are_escaped(site):
    for command, text, code in (
        ("lab history FILE", "1 read \x1b[2J\x9b = 1 @ 0..1", 0), ("lab history FILE", "\x1b[2J", INVALID),
        ("sim --check-history FILE", "1 read \x1b[2J = 1 @ 0..1", 1), ("sim --check-history FILE", "\x1b[2J", INVALID),
        ("lab run raft --scenario FILE", "# \x9b2J\nrun 1s", 0), ("lab run raft --scenario FILE", "\x9b2J", INVALID),
        ("\x1b[2J", "", INVALID), ("get / \x1b[2J", "", INVALID), ("members add \x1b[2J=\x1b[2J", "", INVALID),
    ):
        said = site.run(command, text.encode(), code).decode()
        check(not re.search("[\x1b\x9b]", said), f"{command!r} prints {said!r}")


def a_znode_with_64_mib_of_names(site):
    names = [f"{number:016000}" for number in range(4300)]
    client = KazooClient(site.address, timeout=40)
    client.start(60)
    client.create("/wide/1", makepath=True)
    for start in range(0, len(names), 50):
        transaction = client.transaction()
        for name in itertools.islice(names, start, start + 50):
            transaction.create(f"/wide/1/{name}")
        transaction.commit()
    client.stop()
    patient = "--session-timeout 40000 --connect-timeout 100000"
    same(site.run(f"shell {patient} ls /wide/1", limits=None).count(b", ") + 1, len(names), "the children")
    check(b'"deleted":4302' in site.run(f"rm {patient} --json -r /wide", limits=None), "not all were deleted")


def loads_under_other_digest_settings(site):
    dump = b'{"path":"/","acl":["world:anyone:r"]},{"path":"/a"}]}'
    for setting, value, code in (("digestAlg", "SHA-256", 0), ("enabled", "false", 1)):
        server = servers.Quorate(site.binary, {f"DigestAuthenticationProvider.{setting}": value}).start()
        said = site.run(f"load --server 127.0.0.1:{server.port} /closed", HEAD + dump, code)
        check(code == 0 or b"log in" in said, said)
        found = site.run(f"acl --server 127.0.0.1:{server.port} /closed", code=code)
        check(code != 0 or found == b"world:anyone:r\n", found)
        server.destroy()


def main():
    options = servers.arguments(__doc__.splitlines()[0]).parse_args()
    logging.disable(logging.CRITICAL)
    report = cases.Report(options.only)
    with tempfile.TemporaryDirectory(prefix="quorate-test-input-") as directory:
        site = Site(options, pathlib.Path(directory))
        for case in (text_files_in_every_encoding, values_stay_bytes, input_has_limits, hard_histories_end,
                     control_characters_are_escaped, a_znode_with_64_mib_of_names, loads_under_other_digest_settings):
            report.run(case.__name__.replace("_", " "), case, site)
    report.finish()


if __name__ == "__main__":
    main()
