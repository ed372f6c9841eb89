"""Installation: the Debian package, `cmake --install` from a fresh clone, and what the systemd unit relies on."""

import argparse
import contextlib
import logging
import os
import pathlib
import pwd
import shlex
import shutil
import socket
import subprocess
import tempfile

from kazoo.client import KazooClient

from harness import cases, runner, servers
from harness.cases import check, same

TOP = servers.ROOT
IS_ROOT = os.geteuid() == 0
UNPRIVILEGED = "nobody" if IS_ROOT else None
UNIT = "lib/systemd/system/quorate.service"


def run(*command, code=0, seconds=300, **options):
    """What the command printed on both streams; it must end with `code`."""
    words = [str(word) for word in command]
    done = subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=seconds,
                          **options)
    check(done.returncode == code, f"{shlex.join(words)} ended with {done.returncode}:\n{done.stdout[-4000:]}")
    return done.stdout


@contextlib.contextmanager
def running(command, directory, user=None, variables=None):
    """Runs a command in the background as `user`; at the end SIGTERM must stop it with exit code 0."""
    identity = {"user": user, "group": pwd.getpwnam(user).pw_gid, "extra_groups": []} if user else {}
    with tempfile.TemporaryFile("w+") as log:
        process = subprocess.Popen([str(word) for word in command], cwd=directory, stdin=subprocess.DEVNULL,
                                   stdout=log, stderr=log, env={"PATH": os.defpath, **(variables or {})}, **identity)
        try:
            yield process
            process.terminate()
            same(process.wait(60), 0, "exit code after SIGTERM")
        except Exception:
            log.seek(0)
            print(log.read()[-3000:], flush=True)
            raise
        finally:
            process.kill()
            process.wait()


@contextlib.contextmanager
def client_of(port):
    client = KazooClient(f"127.0.0.1:{port}", timeout=30,
                         connection_retry={"max_tries": -1, "delay": 0.05, "max_delay": 0.2})
    client.start(timeout=120)
    try:
        yield client
    finally:
        client.stop()
        client.close()


@contextlib.contextmanager
def service_manager(address):
    """The socket on which systemd would listen for notifications."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind(address.replace("@", "\0", 1) if address.startswith("@") else address)
        manager.settimeout(120)
        yield manager


def up_serves_kazoo(binary, home):
    directory = pathlib.Path(tempfile.mkdtemp(dir=home))
    if UNPRIVILEGED:
        shutil.chown(directory, UNPRIVILEGED)
    port = servers.free_port(3)
    command = [binary, "up", "--client-port", port, "--peer-port", servers.free_port(3),
               "--set", "preAllocSize=1024", "--set", "admin.enableServer=false"]
    with running(command, directory, UNPRIVILEGED):
        with client_of(port) as writer, client_of(port + 2) as reader:
            writer.create("/installed", b"yes")
            reader.sync("/installed")
            same(reader.get("/installed")[0], b"yes", "the value on another server")
    check((directory / "data").stat().st_uid != 0, "the cluster ran as root")


def check_installation(prefix, config, zsh_directory, man_suffix):
    for page in ("quorate", "quorate-serve", "quorate-members-add"):
        path = prefix / f"share/man/man1/{page}.1{man_suffix}"
        check(path.is_file(), f"{path} is missing")
    check((prefix / "lib/sysusers.d/quorate.conf").is_file(), "the definition of the user is missing")
    check("Preact" in (prefix / "share/doc/quorate/copyright").read_text(), "the bundled libraries have no notice")
    check("quorate" in run(prefix / "share/quorate/zookeeper/bin/zkServer.sh", "version").lower(), "zkServer.sh")
    offer = 'source "$0"; COMP_WORDS=(quorate members prom); COMP_CWORD=2; _quorate; echo "${COMPREPLY[*]}"'
    same(run("bash", "-c", offer, prefix / "share/bash-completion/completions/quorate"), "promote\n", "bash offers")
    run("zsh", "-n", prefix / "share/zsh" / zsh_directory / "_quorate")
    checked = subprocess.run([prefix / "bin/quorate", "check-config", config], capture_output=True, text=True)
    same((checked.returncode, checked.stderr), (0, ""), "check-config on the installed zoo.cfg")


def start_command(unit):
    return shlex.split(next(line for line in unit.read_text().splitlines() if line.startswith("ExecStart="))[10:])


def build_package(binary, home):
    run(TOP / "packaging/build-deb", "--build-dir", binary.parent, "--output", home / "packages")
    package = package_in(home)
    depends = run("dpkg-deb", "--field", package, "Depends")
    for library in ("libc6 (>=", "libgcc-s1", "libssl3", "libzstd1"):
        check(library in depends, f"{library} is not among the dependencies: {depends}")
    root = home / "unpacked"
    run("dpkg-deb", "--extract", package, root)
    bundled = root / "usr/lib/quorate/libstdc++.so.6"
    if bundled.exists():
        check(f"{root}/usr/bin/../lib/quorate/{bundled.name}" in run("ldd", root / "usr/bin/quorate"), "it is not used")
    else:
        check("libstdc++6 (>=" in depends, f"libstdc++ is neither in the package nor a dependency: {depends}")
    check(".symtab" not in run("readelf", "--sections", root / "usr/bin/quorate"), "the binary is not stripped")
    check_installation(root / "usr", root / "etc/quorate/zoo.cfg", "vendor-completions", ".gz")
    return package.name


def development_package(home):
    """The counter builds against the unpacked package alone."""
    root = home / "development"
    run("dpkg-deb", "--extract", package_in(home, "libquorate-rsm-dev"), root)
    files = [path.relative_to(root) for path in root.rglob("*") if path.is_file()]
    same([path for path in files if (home / "unpacked" / path).exists()], [], "files in both packages")
    fmt = int(run("pkg-config", "--modversion", "fmt").split(".")[0])
    needs = run("dpkg-deb", "--field", package_in(home, "libquorate-rsm-dev"), "Depends")
    check(f"libfmt-dev (>= {fmt}), libfmt-dev (<< {fmt + 1}~)" in needs, f"it installs with another fmt: {needs}")
    run("cmake", "-S", TOP / "examples/rsm", "-B", root / "build", f"-DCMAKE_PREFIX_PATH={root / 'usr'}")
    run("cmake", "--build", root / "build", "--target", "counter")


def package_in(home, name="quorate"):
    packages = list(home.glob(f"packages/{name}_*.deb"))
    same(len(packages), 1, "packages built")
    return packages[0]


def lintian(home):
    run("lintian", "--fail-on", "error", package_in(home), package_in(home, "libquorate-rsm-dev"))


def overlay_system(home):
    """From here on, whatever dpkg changes ends with this process' private mount namespace."""
    layers = home / "layers"
    layers.mkdir()
    run("mount", "-t", "tmpfs", "tmpfs", layers)
    for name in ("etc", "usr", "var"):
        upper, work = layers / name, layers / f"{name}-work"
        upper.mkdir()
        work.mkdir()
        run("mount", "-t", "overlay", "overlay", "-o", f"lowerdir=/{name},upperdir={upper},workdir={work}", f"/{name}")
    run("mount", "-t", "tmpfs", "tmpfs", "/run")  # The maintainer scripts must not find the machine's systemd.


def install_serve_purge(home):
    config, data = pathlib.Path("/etc/quorate/zoo.cfg"), pathlib.Path("/var/lib/quorate")
    # A machine that has Quorate installed looks, in the overlay only, like one that has not.
    run("dpkg", "--no-triggers", "--purge", "quorate")
    for directory in (config.parent, data):
        run("rm", "-rf", directory)  # Of a symbolic link, which may lead out of the overlay, only the link.
    install = ("dpkg", "--no-triggers", "--force-unsafe-io", "--install", package_in(home))
    run(*install)
    same(data.owner(), "quorate", "owner of the data directory")
    check("quorate.service" not in run("systemd-analyze", "verify", "--man=no", f"/usr/{UNIT}"), "the unit has faults")
    up_serves_kazoo("/usr/bin/quorate", home)

    port = servers.free_port()
    config.write_text(config.read_text().replace("clientPort=2181", f"clientPort={port}\npreAllocSize=1024"))
    run(*install)
    check(f"clientPort={port}" in config.read_text(), "an upgrade replaced the edited configuration")
    # Other tests run at the same time, and one of them may hold the default admin port.
    command = [*start_command(pathlib.Path("/usr", UNIT)), "--set", f"admin.serverPort={servers.free_port()}"]
    with running(command, data, "quorate"), client_of(port) as client:
        client.create("/kept", b"through a purge")
    run("dpkg", "--no-triggers", "--remove", "quorate")
    check(config.exists() and not os.path.exists("/usr/bin/quorate"), "removal keeps the configuration only")
    run("dpkg", "--no-triggers", "--purge", "quorate")
    check(not config.exists(), "a purge removes the configuration")
    run(*install)
    with running([*command, "--client-port", port], data, "quorate"), client_of(port) as client:
        same(client.get("/kept")[0], b"through a purge", "the data after purging and reinstalling")


def in_namespace(home, step):
    return ["unshare", "--mount", "--propagation", "private", *runner.this_test(), "--inside", step, str(home)]


def can_overlay(home):
    probe = tempfile.mkdtemp(dir=home)
    return IS_ROOT and subprocess.run(in_namespace(probe, "probe"), capture_output=True).returncode == 0


def install_from_clone(home):
    clone, prefix = home / "clone", home / "a prefix"
    run("git", "clone", "--quiet", "--depth", "1", TOP.as_uri(), clone)
    for name in (clone / ".dockerignore").read_text().splitlines():  # The image is built without these folders.
        if name.isalpha() and (clone / name).is_dir():
            shutil.rmtree(clone / name)
    tree = "build/plain"
    run("cmake", "-S", ".", "-B", tree, "-DBUILD_TESTING=OFF", "-DCMAKE_DISABLE_FIND_PACKAGE_GTest=ON",
        "-DCMAKE_DISABLE_FIND_PACKAGE_benchmark=ON", "-DCMAKE_CXX_COMPILER=g++", cwd=clone)
    run("cmake", "--build", tree, "--target", "quorate", "--parallel", len(os.sched_getaffinity(0)), cwd=clone,
        seconds=3600)
    run("cmake", "--install", tree, "--prefix", prefix, cwd=clone)
    shutil.rmtree(clone)
    config = prefix / "etc/quorate/zoo.cfg"
    check_installation(prefix, config, "site-functions", "")
    same(start_command(prefix / UNIT), [f"{prefix}/bin/quorate", "serve", "--config", str(config)], "the unit runs")
    up_serves_kazoo(prefix / "bin/quorate", home)


def reinstall_keeps_configuration(binary, home):
    install = ("cmake", "--install", binary.parent, "--prefix", home / "twice")
    run(*install)
    config = home / "twice/etc/quorate/zoo.cfg"
    config.write_text("edited")
    run(*install)
    same(config.read_text(), "edited", "zoo.cfg after a second installation")


def standalone_notifies(binary, home):
    port, address = servers.free_port(), str(home / "notify")
    command = [binary, "serve", "--client-port", port, "--data-dir", "standalone", "--pre-alloc-size", 1024,
               "--set", "admin.enableServer=false"]
    with service_manager(address) as manager:
        with running(command, home, variables={"NOTIFY_SOCKET": address}):
            same(manager.recv(4096), b"READY=1", "the first notification")
            socket.create_connection(("127.0.0.1", port), 30).close()
        same(manager.recv(4096), b"STOPPING=1", "the notification after SIGTERM")


def member_notifies_without_quorum(binary, home):
    data, address = home / "member", f"@{home}/notify"
    data.mkdir()
    (data / "myid").write_text("1\n")
    lines = [f"server.{n}=127.0.0.1:{servers.free_port()}:{servers.free_port()};127.0.0.1:{servers.free_port()}"
             for n in (1, 2, 3)]
    lines.append("admin.enableServer=false")
    (home / "member.cfg").write_text("\n".join([f"dataDir={data}", "initLimit=10", "syncLimit=5", *lines, ""]))
    with service_manager(address) as manager:
        with running([binary, "serve", "member.cfg"], home, variables={"NOTIFY_SOCKET": address}):
            same(manager.recv(4096), b"READY=1", "the first notification")
        same(manager.recv(4096), b"STOPPING=1", "the notification after SIGTERM")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quorate", default=TOP / "build/release/quorate", help="the binary, in its build tree")
    parser.add_argument("--only", help="run the cases whose names contain this")
    parser.add_argument("--inside", nargs=2, help=argparse.SUPPRESS)
    options = parser.parse_args()
    os.umask(0o022)
    # Its retries would push the server's log out of a failure's report.
    logging.getLogger("kazoo").setLevel(logging.ERROR)
    if options.inside:
        step, home = options.inside[0], pathlib.Path(options.inside[1])
        check(os.readlink("/proc/self/ns/mnt") != os.readlink(f"/proc/{os.getppid()}/ns/mnt"), "no private namespace")
        overlay_system(home)
        if step == "install":
            install_serve_purge(home)
        return
    binary, report = pathlib.Path(options.quorate).resolve(), cases.Report(options.only)
    with tempfile.TemporaryDirectory(prefix="quorate-package-", dir="/tmp") as name:  # Other users must reach it.
        home = pathlib.Path(name)
        home.chmod(0o755)
        report.run("notify: a standalone server is ready when it listens", standalone_notifies, binary, home)
        report.run("notify: a cluster member is ready without a quorum", member_notifies_without_quorum, binary, home)
        report.run("install: an edited zoo.cfg is kept", reinstall_keeps_configuration, binary, home)
        if report.run("deb: contents and dependencies", build_package, binary, home):
            report.run("deb: the development package builds the counter", development_package, home)
            report.run("deb: lintian reports no error", lintian, home)
            case = "deb: installs, serves kazoo, and a purge keeps the data"
            if can_overlay(home):
                report.run(case, lambda: run(*in_namespace(home, "install"), seconds=900) and None)
            else:
                report.not_tested(case, "needs root, a mount namespace and overlayfs")
                report.run("deb: unpacked, it serves kazoo", up_serves_kazoo, home / "unpacked/usr/bin/quorate", home)
        cases.STUCK_SECONDS = 3600  # A whole build follows.
        report.run("clone: builds without test libraries, installs and serves kazoo", install_from_clone, home)
    report.finish()


if __name__ == "__main__":
    main()
