"""Runs commands as the image of packaging/docker would, without a container engine.

Each container has its own mounts, process ids and address on a network that only this process can reach. Its /usr is
this machine's, read-only. The user, variables, entry point, command and directories are read from the Dockerfile.
"""

import atexit
import ctypes
import http.client
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile

from . import protocol, servers, waiting
from .cases import check
from .full_disk import may_mount

DOCKER = servers.ROOT / "packaging/docker"
CLONE_NEWNET = 0x40000000
UNAVAILABLE = "this process may not create network namespaces (run it as root, with iproute2)"
CONNECTION_ERRORS = (OSError, protocol.Closed, protocol.Timeout)


def image_stage():
    """The last stage of the Dockerfile, with one instruction a line."""
    return (DOCKER / "Dockerfile").read_text().replace("\\\n", " ").rsplit("\nFROM ", 1)[1]


def instruction(name):
    return re.search(rf"^{name} (.*)", image_stage(), re.M)[1]


def image_variables():
    return {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin", **dict(each.split("=") for each in instruction("ENV").split())}


def isolate():
    """Moves this process, which must have no threads yet, to a network of its own. False if that is not permitted."""
    if not shutil.which("ip") or not may_mount() or ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
        return False
    # Without a MAC address of its own, a bridge changes it as ports come and go, and replies to the old one are lost.
    commands = ("link set lo up\nlink add br0 address 02:00:00:00:00:fe up type bridge\n"
                "address add 10.77.0.254/24 dev br0\n")
    return subprocess.run(["ip", "-batch", "-"], input=commands, text=True, check=False).returncode == 0


class Engine:
    """The image, the volumes and the host names that the containers share. Call isolate() first."""

    def __init__(self, binary):
        os.umask(0o022)
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="quorate-test-containers-"))
        self.containers = []
        signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
        atexit.register(self.destroy)
        self.names = {}
        self.hosts = self.home / "hosts"
        self.hosts.touch()
        self.publish()
        self.programs = self.volume(0, 0, 0o755) / "bin"
        shutil.copytree(DOCKER / "bin", self.programs)
        shutil.copytree(DOCKER / "lib", self.programs.parent / "lib/quorate")
        shutil.copyfile(binary, self.programs / "quorate")
        subprocess.run(["chmod", "-R", "a+rX", self.programs.parent], check=True)
        (self.programs / "quorate").chmod(0o755)

    def volume(self, user=1000, group=1000, mode=0o755):
        path = pathlib.Path(tempfile.mkdtemp(prefix="volume-", dir=self.home))
        os.chown(path, user, group)
        path.chmod(mode)
        return path

    def next_address(self, ahead=0):
        """The address of the next container, or of the one that starts `ahead` containers after it."""
        return f"10.77.0.{len(self.containers) + 1 + ahead}"

    def publish(self):
        """Writes `names` in place and at a fixed length, so that no reader finds the file empty."""
        text = "".join(f"{address} {name}\n" for name, address in {"localhost": "127.0.0.1", **self.names}.items())
        with open(self.hosts, "r+") as file:
            file.write(text.ljust(4000, "\n"))

    def remove_all(self):
        for container in self.containers:
            container.kill()
            container.is_shown = False

    def logs(self):
        return "\n".join(f"-- {each.name} at {each.address}:\n{each.log()[-3000:]}"
                         for each in self.containers if each.is_shown)

    def destroy(self):
        self.remove_all()
        shutil.rmtree(self.home, ignore_errors=True)  # The containers' mounts were never visible here.


class Container:
    """A started container. `mounts` maps a path in it, with ":ro" appended if it is read-only, to a directory."""

    def __init__(self, engine, command=None, environment=None, mounts=None, *, name="server", user=None,
                 is_read_only=False):
        self.engine, self.name, self.is_shown = engine, name, True
        number = len(engine.containers) + 1
        self.address = engine.next_address()
        self.home = engine.volume(0, 0)
        self.root = self.home / "root"
        self._unpack()
        words = json.loads(instruction("ENTRYPOINT")) + (json.loads(instruction("CMD")) if command is None else command)
        self.user = user or instruction("USER")
        self.variables = [f"{key}={value}" for key, value in {**image_variables(), **(environment or {})}.items()]
        outside = f"/proc/{os.getpid()}/ns/net"
        steps = [
            ["ip", "link", "add", "eth0", "type", "veth", "peer", "name", f"veth{number}", "netns", outside],
            ["nsenter", f"--net={outside}", "ip", "link", "set", f"veth{number}", "master", "br0", "up"],
            ["ip", "address", "add", f"{self.address}/24", "dev", "eth0"],
            ["ip", "link", "set", "eth0", "up"],
            ["ip", "link", "set", "lo", "up"],
            *self._mount_steps(mounts or {}, is_read_only),
            ["exec", "chroot", f"--userspec={self.user}", self.root,
             "env", "-i", "-C", instruction("WORKDIR"), *self.variables, *words],
        ]
        # /proc is still this machine's, so it has the id by which signals reach the container's first process.
        script = f"read -r pid _ </proc/self/stat; echo $pid >{shlex.quote(str(self.home / 'pid'))}\n"
        script += "\n".join(shlex.join(map(str, step)) for step in steps)
        (self.home / "pid").touch()
        with open(self.home / "log", "wb") as log:
            self.process = subprocess.Popen(["unshare", "--net", "--mount", "--pid", "--fork", "sh", "-ec", script],
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.pid = int(waiting.until((self.home / "pid").read_text, 60, f"{name} starts"))
        engine.containers.append(self)
        engine.names[name] = self.address
        engine.publish()

    def _unpack(self):
        for folder in ("etc", "dev", "proc", "usr", "tmp"):
            (self.root / folder).mkdir(parents=True)
        (self.root / "tmp").chmod(0o1777)
        for link in ("bin", "sbin", "lib", "lib64"):
            (self.root / link).symlink_to(f"usr/{link}")
        install = re.search(r"install -d -o (\d+) -g (\d+) -m (\d+) ([^&\n]*)", image_stage())
        user, group, mode, folders = install.groups()
        for folder in folders.split():
            path = self.root / folder.lstrip("/")
            path.mkdir()
            os.chown(path, int(user), int(group))
            path.chmod(int(mode, 8))
        files = {"passwd": "root:x:0:0::/:\nquorate:x:1000:1000::/data:\n", "hosts": "",
                 "group": "root:x:0:\nquorate:x:1000:\n", "nsswitch.conf": "hosts: files\n"}
        for name, text in files.items():
            (self.root / "etc" / name).write_text(text)
        script = shutil.copy(DOCKER / "docker-entrypoint.sh", self.root)
        check(os.access(script, os.X_OK), "the entry point is not executable")
        os.chmod(script, 0o755)

    def _mount_steps(self, mounts, is_read_only):
        yield ["mount", "--bind", self.root, self.root]
        yield ["mount", "--rbind", "/dev", self.root / "dev"]
        yield ["mount", "-t", "proc", "proc", self.root / "proc"]
        yield ["mount", "--bind", self.engine.hosts, self.root / "etc/hosts"]
        for target, source in {"/usr:ro": "/usr", "/usr/local:ro": self.engine.programs.parent, **mounts}.items():
            path, _, mode = target.lstrip("/").partition(":")
            (self.root / path).mkdir(parents=True, exist_ok=True)
            yield ["mount", "--bind", "-o", mode or "rw", source, self.root / path]
        if is_read_only:
            yield ["mount", "-o", "remount,bind,ro", self.root]

    def log(self):
        return (self.home / "log").read_text(errors="replace")

    def check_running(self):
        check(self.process.poll() is None, f"{self.name} exited with {self.process.returncode}")

    def signal(self, number):
        if self.process.poll() is None:
            try:
                os.kill(self.pid, number)
            except ProcessLookupError:
                pass  # It has just exited.

    def wait(self):
        """Returns the exit code. The container's name no longer resolves afterwards."""
        waiting.until(lambda: self.process.poll() is not None, 60, f"{self.name} exits")
        if self.engine.names.get(self.name) == self.address:
            del self.engine.names[self.name]
            self.engine.publish()
        return self.process.returncode

    def stop(self):
        self.signal(signal.SIGTERM)
        return self.wait()

    def kill(self):
        self.signal(signal.SIGKILL)
        self.wait()

    def execute(self, *words):
        """As `docker exec`. Returns the completed process."""
        user, group = self.user.split(":")
        return subprocess.run(["nsenter", f"--target={self.pid}", "--net", "--mount", "--pid", "--root", "--wd",
                               f"--setuid={user}", f"--setgid={group}", "env", "-i", "-C", instruction("WORKDIR"),
                               *self.variables, *words],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300, check=False)

    def get(self, port, path):
        """The status and the text of an HTTP answer; (None, "") if there is none."""
        connection = http.client.HTTPConnection(self.address, port, timeout=30)
        try:
            connection.request("GET", path)
            response = connection.getresponse()
            return response.status, response.read().decode()
        except (OSError, http.client.HTTPException):
            return None, ""
        finally:
            connection.close()

    def session(self, port=2181):
        """Waits until the server accepts a session, and returns one that sees every acknowledged write."""

        def attempt():
            self.check_running()
            try:
                connection = protocol.Connection(port, host=self.address)
                connection.connect()
                return None if connection.call(protocol.OPCODES["sync"], protocol.buffer("/")).error else connection
            except CONNECTION_ERRORS:
                return None

        return waiting.until(attempt, 60, f"{self.name} accepts a session", every=0.1)
