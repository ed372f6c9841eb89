"""Programs under test that run in the background: started by a case, watched through their output, ended with it."""

import contextlib
import os
import pathlib
import signal
import subprocess
import tempfile

from . import waiting
from .cases import check


class Program:
    """Its standard output and error go to files, so it never blocks on them. Its standard input is a pipe."""

    def __init__(self, words, folder, environment):
        self.words = [str(word) for word in words]
        self.output, self.errors = (pathlib.Path(folder) / name for name in ("output", "errors"))
        with open(self.output, "wb") as output, open(self.errors, "wb") as errors:
            self.process = subprocess.Popen(self.words, stdin=subprocess.PIPE, stdout=output, stderr=errors,
                                            env={**os.environ, **environment}, start_new_session=True)

    def lines(self):
        return self.output.read_text().split("\n")[:-1]

    def said(self):
        return f"{self.words}: {self.lines()[-5:]}, {self.errors.read_text()[-500:]!r}"

    def tell(self, line):
        self.process.stdin.write(f"{line}\n".encode())
        self.process.stdin.flush()

    def line(self, prefix, seconds=30):
        """Waits for a line that begins with `prefix`, and returns the rest of the newest one."""

        def found():
            has_ended = self.process.poll() is not None
            rests = [line[len(prefix):] for line in self.lines() if line.startswith(prefix)]
            check(rests or not has_ended, f"ended with {self.process.returncode} before {prefix!r}: {self.said()}")
            return rests

        try:
            return waiting.until(found, seconds, f"a line {prefix!r}")[-1]
        except waiting.Deadline as late:
            raise waiting.Deadline(f"{late}: {self.said()}") from None

    def ends_with(self, code, seconds=30):
        waiting.until(lambda: self.process.poll() is not None, seconds, f"{self.words} ends")
        check(self.process.returncode == code, f"ended with {self.process.returncode}, not {code}: {self.said()}")
        return self

    def finish(self, code=0):
        """Closes its input and waits for its end."""
        self.process.stdin.close()
        return self.ends_with(code)

    def kill(self):
        self.process.kill()
        self.process.wait()
        with contextlib.suppress(OSError):
            self.process.stdin.close()

    def kill_descendants(self):
        """All that it has started, also in process groups of their own."""
        for name in filter(str.isdigit, os.listdir("/proc")):
            with contextlib.suppress(ProcessLookupError):
                if os.getsid(int(name)) == self.process.pid:
                    os.kill(int(name), signal.SIGKILL)


class Programs(contextlib.ExitStack):
    """Starts programs with QUORATE_SERVER set, and kills those that still run at the end of the `with` block."""

    def __init__(self, hosts):
        super().__init__()
        self.hosts = hosts

    def folder(self):
        return pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="quorate-test-program-")))

    def start(self, *words, hosts=None):
        program = Program(words, self.folder(), {"QUORATE_SERVER": hosts or self.hosts})
        self.callback(program.kill)
        return program
