#!/usr/bin/python3
"""`quorate up`: starts servers, shows them, obeys keys and second commands, and leaves nothing behind."""

import os
import pathlib
import pty
import re
import select
import shutil
import signal
import socket
import subprocess
import tempfile
import termios

from harness import cases, protocol, servers, waiting
from harness.cases import check, same

BUSY_PORT, DATA_DIRECTORY = 20, 3  # docs/exit-codes.md


class Up:
    """A running `quorate up` with `count` servers; on a terminal of its own if that is asked for."""

    def __init__(self, binary, home, count=1, terminal=False, port=None, options=()):
        self.binary, self.home, self.count = os.path.abspath(binary), home, count
        self.data = home / "data"
        self.port = port or servers.free_port(count)
        self.output = b""
        command = [self.binary, "up", "--servers", str(count), "--client-port", str(self.port), *options]
        if "--admin-port" not in options:  # The default ports are outside this test's range.
            command += ["--set", "admin.enableServer=false"]
        if terminal:
            self.screen, inner = pty.openpty()
            self.settings = termios.tcgetattr(self.screen)
            self.process = subprocess.Popen(command, stdin=inner, stdout=inner, stderr=inner, cwd=home, preexec_fn=take_terminal)
            os.close(inner)
        else:
            self.process = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, cwd=home, start_new_session=True
            )
            self.screen = self.process.stdout.fileno()
        os.set_blocking(self.screen, False)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        left = self.children() if self.process.poll() is None else []
        if self.process.poll() is None:
            self.process.kill()
        self.process.wait(20)
        waiting.until(lambda: not any(map(runs, left)), 30, "the servers end with who started them")

    def read(self):
        """All that was printed so far."""
        while select.select([self.screen], [], [], 0)[0]:
            try:
                data = os.read(self.screen, 65536)
            except OSError:  # A terminal whose last program has ended.
                break
            if not data:
                break
            self.output += data
        return self.output.decode()

    def expect(self, pattern, seconds=30, after=0):
        """Waits until it was printed behind position `after`; the position behind it."""

        def found():
            return re.compile(pattern).search(self.read(), after)

        try:
            return waiting.until(found, seconds, f"it prints {pattern!r}").end()
        except waiting.Deadline as error:
            raise cases.Failure(f"{error}; it printed:\n{self.output.decode()}") from None

    def order(self, *words, code=0):
        done = subprocess.run([self.binary, "up", *words], cwd=self.home, capture_output=True, text=True, timeout=waiting.HANG_SECONDS, check=False)
        same(done.returncode, code, f"exit code of quorate up {' '.join(words)}: {done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    def await_state(self, number, state, seconds=30):
        pattern = re.compile(rf"^ +{number}  {state} ", re.M)
        waiting.until(lambda: pattern.search(self.order("status")), seconds, f"server {number} is shown as {state}", every=0.1)

    def await_serving(self, seconds=60):
        self.expect("connect: ")
        for number in range(1, self.count + 1):
            self.await_state(number, "(standalone|leader|follower)", seconds)

    def children(self):
        with open(f"/proc/{self.process.pid}/task/{self.process.pid}/children") as file:
            return [int(word) for word in file.read().split()]

    def end(self, number=signal.SIGINT):
        """As Ctrl-C; nothing is left."""
        left = self.children()
        same(len(left), self.count, "servers that run")
        self.process.send_signal(number)
        same(self.process.wait(30), 0, f"exit code; it printed:\n{self.read()}")
        check(not any(map(runs, left)), "a server is left behind")


def take_terminal():
    os.setsid()
    import fcntl

    fcntl.ioctl(0, termios.TIOCSCTTY, 0)
    for number in (signal.SIGINT, signal.SIGQUIT):  # A script that runs the tests with & has them ignored.
        signal.signal(number, signal.SIG_DFL)


def runs(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0] != "Z"
    except OSError:
        return False


def orders(options, home):
    with Up(options.quorate, home, options.servers) as up:
        up.expect(r"connect: 127\.0\.0\.1:%d(,127.0.0.1:\d+){%d}\n" % (up.port, up.count - 1))
        up.await_serving()
        victim = up.count
        up.order("pause", str(victim))
        up.await_state(victim, "paused")
        same(up.order("pause", str(victim), code=1), f"quorate up: server {victim} is already paused\n", "pausing twice")
        up.order("unpause", str(victim))
        up.await_serving()
        for verb, state in (("kill", "killed"), ("stop", "stopped")):
            up.order(verb, str(victim))
            up.await_state(victim, state, 1)
            check("is not running" in up.order("pause", str(victim), code=1), "pausing what does not run")
            up.order("start", str(victim))
            up.await_serving()
        before = up.children()
        up.order("restart", str(victim))
        check(up.children() != before, "a restart gives the server a new process")
        up.await_serving()
        up.process.send_signal(signal.SIGSTOP)
        check("does not respond" in up.order("status", code=1), "asking who is stopped")
        up.process.send_signal(signal.SIGCONT)
        up.order("pause", str(victim))  # It has to go on to stop.
        up.order("kill", "9", code=1)
        up.order("kill", "0", code=2)
        up.end()
    check("quorate up is not running" in up.order("status", code=1), "asking when nobody is there")


def crash(options, home):
    """What nobody asked for is told, with its reason, and can be mended."""
    with Up(options.quorate, home, options.servers) as up:
        up.await_serving()
        os.kill(up.children()[0], signal.SIGABRT)
        if up.count == 1:
            same(up.process.wait(30), 128 + signal.SIGABRT, "exit code when no server is left")
            up.expect(r"server 1 ended by signal 6: Aborted")
        else:
            up.expect(r"server 1 ended by signal 6: Aborted")
            up.order("start", "1")
            up.await_serving()
            up.end()


def a_replaced_disk(options, home):
    """A server whose directory is gone starts with an empty one, and resyncs from the leader."""
    with Up(options.quorate, home, 3) as up:
        up.await_serving()
        same(protocol.opened(up.port).create("/kept", b"x").error, 0, "a create")
        up.order("stop", "3")
        shutil.rmtree(up.data / "server3")
        up.order("start", "3")
        up.await_state(3, "(leader|follower)", 60)
        waiting.until(lambda: protocol.opened(up.port + 2).exists("/kept").error == 0, 60, "it has the data")
        up.end()


def data_of_one_server(options, home):
    """What `quorate serve` left in ./data goes on as server 1, and back."""
    alone = servers.Quorate(options.quorate, directory=home / "data")
    alone.start()
    client = protocol.opened(alone.port)
    same(client.create("/before", b"kept").error, 0, "create")
    client.close_session()
    same(alone.stop(), 0, "exit code of quorate serve")
    with Up(options.quorate, home, options.servers) as up:
        up.await_serving()
        for port in range(up.port, up.port + up.count):
            client = protocol.opened(port)
            same(client.call(protocol.OPCODES["sync"], protocol.buffer("/")).error, 0, "sync")
            same(client.get("/before").body[0], b"kept", f"what was there, on port {port}")
            client.close_session()
        up.end(signal.SIGTERM)


def stays_unasked(up):
    """Whoever listens where servers were that run no more is shown no password, and no other cluster is taken for theirs."""
    with socket.create_server(("127.0.0.1", up.port)) as stranger:
        done = subprocess.run([up.binary, "members", "list"], cwd=up.home, capture_output=True, text=True, timeout=waiting.HANG_SECONDS, check=False)
        check("quorate up is not running" in done.stderr, f"it asks elsewhere: {done.stdout}{done.stderr}")
        check(not select.select([stranger], [], [], 0)[0], "a stranger is asked for the members")


def members(options, home):
    """Who belongs to it can be changed by whoever owns its files, and by nobody else."""
    if options.servers < 3:
        return

    def run(*words, code=0, auth=""):
        command, environment = [up.binary, "members", *words], {**os.environ, "QUORATE_AUTH": auth}
        done = subprocess.run(command, cwd=home, env=environment, capture_output=True, text=True, timeout=waiting.HANG_SECONDS, check=False)
        same(done.returncode, code, f"exit code of quorate members {' '.join(words)}: {done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    def shown():
        return [row.split()[0] for row in run("list").splitlines() if row[:1].isdigit()]

    port = servers.free_port(2 * options.servers)
    with Up(options.quorate, home, options.servers, port=port, options=("--admin-port", str(port + options.servers))) as up:
        up.await_serving()
        secret = up.data / "operator"
        same(secret.stat().st_mode & 0o777, 0o600, "who may read the password")
        password = secret.read_text().splitlines()[1].removeprefix("auth=")
        same((up.data / "cluster-secret").stat().st_mode & 0o777, 0o600, "who may read the cluster secret")
        check("TLS with the cluster secret" in (up.data / "server2/server.log").read_text(), "the peer port is open")
        saved = subprocess.run([up.binary, "backup", "saved", "--data-dir", up.data], cwd=home, capture_output=True, text=True, timeout=waiting.HANG_SECONDS)
        same(saved.returncode, 0, f"exit code of a backup without credentials: {saved.stderr}")
        line = f"server.3=127.0.0.1:{up.port + 709}:{up.port + 1709}:%s;127.0.0.1:{up.port + 2}"
        same(shown(), ["1", "2", "3"], "members")
        for number in ("1", "2"):
            run("transfer", number, auth="super:of-other-servers")
        elsewhere = ("--servers", f"127.0.0.1:{up.port}")
        check("--auth" in run("remove", "3", *elsewhere, code=1), "anybody may remove servers")
        run("remove", "3", *elsewhere, auth=password)
        same(shown(), ["1", "2"], "members after one was removed")
        run("add", line % "observer")
        moved = run("add", (line % "observer").replace(str(up.port + 709), str(up.port + 719)), code=1)
        check(line % "observer" in moved, "it does not say where the server is")
        run("promote", "3")
        same(shown(), ["1", "2", "3"], "members after it came back")
        up.await_serving()
        client = protocol.opened(up.port)
        same(client.create("/before").error, 0, "create")
        client.close_session()
        up.end()
    stays_unasked(up)
    with Up(options.quorate, home, options.servers) as up:  # At other ports, and not for long enough to agree on them.
        up.expect("connect: ")
        up.order("status")  # Is answered when all have been started.
        up.end()
    hashed = ("--set", "DigestAuthenticationProvider.digestAlg=SHA-256")
    with Up(options.quorate, home, options.servers, port=up.port, options=hashed) as up:
        up.await_serving()
        waiting.until(lambda: str(up.port + 2) in run("list"), 30, "the members are shown where they are now")
        up.await_serving()
        check(password in secret.read_text(), "there is another password")
        run("remove", "3")
        client = protocol.opened(up.port)
        same(client.exists("/before").error, 0, "what was there before")
        client.close_session()
        up.end()


def on_a_terminal(options, home):
    with Up(options.quorate, home, options.servers, terminal=True) as up:
        row = r"\n +%d  %s +%s"
        at = up.expect(row % (1, "(standalone|leader|follower)", r"\d+ +0x"))
        check(not termios.tcgetattr(up.screen)[3] & termios.ECHO, "keys are not shown")
        os.write(up.screen, b"k")
        at = up.expect("kill which server", after=at)
        os.write(up.screen, b"1")
        at = up.expect(row % (1, "killed", ""), after=at)
        check("server 1 was killed\r\n" in up.read(), "what happened stays above the table")
        os.write(up.screen, b"r1")
        up.expect(row % (1, "(standalone|leader|follower)", ""), after=at)
        left = up.children()
        os.write(up.screen, b"\x03")
        same(up.process.wait(30), 0, "exit code after Ctrl-C")
        check(not any(map(runs, left)), "a server is left behind")
        same(termios.tcgetattr(up.screen)[3], up.settings[3], "the terminal's settings")
        os.close(up.screen)


def refusals(options, home):
    with Up(options.quorate, home) as up:
        up.await_serving()
        with Up(options.quorate, home) as second:
            same(second.process.wait(20), DATA_DIRECTORY, "exit code of a second one in the same directory")
            second.expect("another quorate up is running")
        command = [up.binary, "up", "--servers", "1", "--client-port", str(up.port), "--data-dir", "other"]
        done = subprocess.run(command, cwd=home, capture_output=True, text=True, timeout=waiting.HANG_SECONDS, check=False)
        same(done.returncode, BUSY_PORT, "exit code when the port is taken")
        check(f"port {up.port} is in use" in done.stderr, done.stderr)
        up.end()
    (up.data / "zoo.cfg").write_text("clientPort=2181\n")
    with Up(options.quorate, home) as third:
        same(third.process.wait(20), DATA_DIRECTORY, "exit code when zoo.cfg is somebody else's")
        third.expect("was not written by quorate up")
    same((up.data / "zoo.cfg").read_text(), "clientPort=2181\n", "that file")


def without_figures(options, home):
    """A whitelist may hide what the table shows; that says nothing against the server."""
    with Up(options.quorate, home, options=("--set", "4lw.commands.whitelist=srvr")) as up:
        up.expect("connect: ")
        up.await_state(1, "runs")
        up.end()


def killed(options, home):
    """kill -9 of the command itself: its servers end with it, also one that is paused."""
    with Up(options.quorate, home, options.servers) as up:
        up.await_serving()
        left = up.children()
        up.order("pause", "1")
        up.process.kill()
        up.process.wait(10)
        waiting.until(lambda: not any(map(runs, left)), 30, "the servers end as well")


def how_many_may_fail(options, home):
    """RAFT-24: servers stop one after the other; one client stays, until too few are left to take a write."""
    said = []
    for count in options.sizes:
        (place := home / str(count)).mkdir()
        with Up(options.quorate, place, count) as up:
            up.await_serving()
            client = protocol.opened(up.port, 6000)
            missing = 0
            same(client.create("/missing-0").error, 0, "a write while all run")
            try:
                for missing in range(1, count):
                    up.order("stop", str(count + 1 - missing))
                    same(client.create(f"/missing-{missing}").error, 0, f"a write without {missing} of {count}")
            except protocol.Closed:
                missing -= 1
            same(missing, (count - 1) // 2, f"how many of {count} may fail")
            said.append(f"{missing} of {count}")
    return ", ".join(said)


def main():
    parser = servers.arguments(__doc__.splitlines()[0])
    parser.add_argument("--servers", type=int, default=1)
    parser.add_argument("--sizes", type=int, nargs="+", default=[2, 4], help="with how many servers it is tried how many may fail")
    options = parser.parse_args()
    report = cases.Report(options.only)
    for case in (orders, crash, a_replaced_disk, data_of_one_server, members, on_a_terminal, refusals, without_figures, killed,
                 how_many_may_fail):
        home = pathlib.Path(tempfile.mkdtemp(prefix="quorate-test-up-"))
        try:
            report.run(case.__name__.replace("_", " "), case, options, home)
        finally:
            shutil.rmtree(home, ignore_errors=True)
    report.finish()


if __name__ == "__main__":
    main()
