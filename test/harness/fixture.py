"""A cluster of `quorate up --json`, with its faults and its HTTP API."""

import contextlib
import json
import os
import pathlib
import subprocess
import tempfile

from . import protocol, waiting, web
from .cases import same

SMALL = ("--set", "preAllocSize=1024")


class Fixture(contextlib.ExitStack):
    def __init__(self, options, *settings, count=3, wrapper=()):
        super().__init__()
        words = [*wrapper, options.quorate, "up", "--temp", "--free-ports", "--json", f"--servers={count}", *SMALL]
        words += [f"--set={each}" for each in settings]
        self.process = self.enter_context(subprocess.Popen(words, stdout=subprocess.PIPE))
        self.callback(self.process.terminate)
        self.binary, self.ready = options.quorate, json.loads(self.process.stdout.readline())
        self.directory = pathlib.Path(self.ready["data_dir"])
        waiting.for_the_last_raise(lambda: web.get(self.port(1), "/metrics").body)

    def run(self, *words, code=0):
        variables = {"QUORATE_UP_DIR": str(self.directory), "QUORATE_SERVER": self.ready["connect"],
                     "QUORATE_AUTH": self.ready["auth"]}
        done = subprocess.run([self.binary, *map(str, words)], capture_output=True, text=True,
                              env={**os.environ, **variables})
        same(done.returncode, code, f"{words}: {done.stderr}")
        return done.stdout + done.stderr

    def port(self, server, kind="url"):
        return int(self.ready["servers"][server - 1][kind].rsplit(":", 1)[1])

    def client(self, server=1, **connect):
        return protocol.opened(self.port(server, "client"), **connect)

    def send(self, route, body, at=1, auth=None, seconds=120):
        headers = {"Authorization": f"digest {auth or self.ready['auth']}", "Content-Type": "application/json"}
        text = body if isinstance(body, str) else json.dumps(body)
        return json.loads(web.get(self.port(at), f"/api/v1/{route}", headers, "POST", text, seconds).body)

    def post(self, route, at=1, auth=None, error=None, **body):
        answer = self.send(route, body, at, auth)
        same(answer.get("error"), error, f"{route} at server {at}: {answer}")
        return answer

    def session(self, timeout_ms=40000, **how):
        return self.post("session/open", timeout_ms=timeout_ms, **how)["session"]


@contextlib.contextmanager
def workplace(options):
    """An empty folder, and an environment in which `quorate` is the tested binary and keeps its data in the folder."""
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        (folder / "quorate").symlink_to(pathlib.Path(options.quorate).resolve())
        yield folder, {**os.environ, "PATH": f"{folder}:{os.environ['PATH']}", "TMPDIR": name}
