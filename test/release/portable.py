"""The tarballs and packages on systems that did not build them, and the source with the newest libraries.

It needs root for the namespaces and the roots, but runs every server as the user nobody.
"""

import argparse
import contextlib
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

from harness import cases, certificates, conda, kdc, protocol, runner, servers, web
from harness.cases import check, same
from harness.cluster import Cluster, figures, have_the_same_digests, running, synced
from harness.sbom import bill_of, schema_errors, versions_in

BUILD = servers.ROOT / "build"
NOBODY = 65534
HOST_LIBRARIES = r"lib(c|m|gcc_s|ssl|crypto|krb5|gssapi_krb5|k5crypto|com_err|resolv|sasl2)\.so\.\d+|ld-linux-.*"
# Without a bound, the solver pairs the newest fmt with an old spdlog that does not compile with it.
NEWEST = """gxx_impl_linux-64>=16 cmake>=4.4 ninja pkg-config fmt spdlog>=1.15 libboost-devel cli11 nlohmann_json
    openssl zstd zlib snappy xxhash pcre2 libedit cyrus-sasl krb5""".split()


def run(*command, **options):
    words = [str(word) for word in command]
    done = subprocess.run(words, capture_output=True, text=True, check=False, **options)
    output = done.stdout + done.stderr
    check(done.returncode == 0, f"{shlex.join(words)} ended with {done.returncode}:\n{output[-4000:]}")
    return done.stdout


class Release:
    """The files of a release for one processor."""

    def __init__(self, processor, home):
        self.processor, self.folder = processor, home / processor
        self.unpacked = self.folder / "unpacked"

    def build(self):
        def make(kind, *options):
            path = run(servers.ROOT / f"packaging/build-{kind}", *options, "--output", self.folder).strip()
            return pathlib.Path(path)

        self.tarball = make("tarball", "--processor", self.processor)
        self.deb, self.rpm = (make(kind, "--tarball", self.tarball) for kind in ("deb", "rpm"))
        self.unpacked.mkdir()
        run("tar", "-xf", self.tarball, "-C", self.unpacked, "--strip-components=1")
        files = [self.unpacked / "bin/quorate", *self.unpacked.glob("lib/quorate/**/*.so*")]
        needed = set(re.findall(r"\(NEEDED\).*\[(.*)\]", run("readelf", "--dynamic", *files)))
        same([name for name in needed if not re.fullmatch(HOST_LIBRARIES, name)], [], "further libraries that it needs")
        versions = re.findall(r"GLIBC_2\.(\d+)", run("readelf", "--version-info", *files))
        check(max(map(int, versions)) <= 34, "it needs a glibc after 2.34")
        check(not re.search(r"GCC_1[2-9]", run("readelf", "--version-info", *files)), "it needs a libgcc after 11")
        check((self.unpacked / "share/doc/quorate/licenses/libsasl2-2").stat().st_size > 0, "a license is missing")
        run("lintian", "--fail-on", "error", self.deb)
        same(run("rpm", "-qp", "--qf", "%{ARCH}", self.rpm), self.processor, "the processor of the .rpm")
        self.check_bill()
        return f"the tarball has {self.tarball.stat().st_size / 1e6:.1f} MB"

    def check_bill(self):
        is_native = self.processor == os.uname().machine
        sysroot = [] if is_native else ["--built-with", BUILD / f"sysroot-{self.processor}/packages"]
        bill = bill_of("packages", "1.2.3", self.tarball, self.deb, self.rpm, "--processor", self.processor, *sysroot)
        same(schema_errors(bill), "", "the validator's objections to the bill of materials")
        # libstdc++ has no license file here, because the GCC Runtime Library Exception does not require one.
        same(sorted(versions_in(bill, "deb")),
             sorted(os.listdir(self.unpacked / "share/doc/quorate/licenses")), "the packages in the bill")


def debian_root(suite, home):
    """A copy of a system that has only its essential packages, apt, OpenSSL and Kerberos."""
    kept = BUILD / f"root-{suite}"
    if not kept.exists():
        unfinished = kept.with_suffix(".new")
        shutil.rmtree(unfinished, ignore_errors=True)
        run("mmdebstrap", "--quiet", "--variant=apt", "--include=libssl3,libgssapi-krb5-2", suite, unfinished)
        unfinished.rename(kept)
    root = pathlib.Path(tempfile.mkdtemp(dir=home)) / "root"
    run("cp", "-a", kept, root)
    (root / "etc/hosts").write_text("127.0.0.1 localhost\n")
    same(list(root.glob("usr/lib/*/libsasl2*")), [], "SASL libraries in the bare system")
    return root


def old_glibc_root(home):
    """The glibc of RHEL 9 and Amazon Linux 2023 from conda-forge, with Debian's OpenSSL and Kerberos."""
    prefix = conda.conda_environment("glibc-2.34", ["sysroot_linux-64=2.34", "libgcc"])
    sysroot = prefix / "x86_64-conda-linux-gnu/sysroot"
    root = home / "old-glibc"
    (root / "etc").mkdir(parents=True)
    (root / "etc/hosts").write_text("127.0.0.1 localhost\n")
    shutil.copytree(
        sysroot / "lib64",
        root / "lib64",
        ignore=shutil.ignore_patterns("*.a", "gconv", "locale"),
        ignore_dangling_symlinks=True,
    )
    shutil.copy(prefix / "lib/libgcc_s.so.1", root / "lib64")
    for name in "ssl crypto gssapi_krb5 krb5 k5crypto krb5support com_err keyutils".split():
        library = min(pathlib.Path("/usr/lib/x86_64-linux-gnu").glob(f"lib{name}.so.*"))
        shutil.copy(library, root / "lib64")
    check("2.34" in run("chroot", root, "/lib64/libc.so.6").splitlines()[0], "the glibc has another version")
    return root


@contextlib.contextmanager
def system(root):
    """Yields the words that run a program in `root` as nobody. It shares /tmp with this process."""
    with contextlib.ExitStack() as stack:
        for name in ("/proc", "/dev", "/tmp"):
            (root / name[1:]).mkdir(exist_ok=True)
            run("mount", "--rbind" if name == "/dev" else "--bind", name, root / name[1:])
            stack.callback(run, "umount", "--lazy", root / name[1:])
        yield ["chroot", f"--userspec={NOBODY}:{NOBODY}", str(root)]


def launcher(home, words):
    """A script that the harness can start in place of a binary."""
    path = pathlib.Path(tempfile.mkdtemp(dir=home)) / "quorate"
    path.write_text(f'#!/bin/sh\nexec {shlex.join(map(str, words))} "$@"\n')
    path.chmod(0o755)
    return str(path)


def secured_cluster_serves(root, binary, home):
    """Three servers with TLS between them, a SASL password and the console, and one with Kerberos."""
    with system(root) as enter:
        quorate, files = launcher(home, [*enter, binary]), pathlib.Path(tempfile.mkdtemp(dir=home))
        authority = certificates.Authority(files)
        module = "org.apache.zookeeper.server.auth.DigestLoginModule"
        (files / "jaas").write_text(f'Server {{ {module} required user_a="b"; }};')
        settings = {
            "sslQuorum": "true",
            "ssl.quorum.hostnameVerification": "false",
            "forceSync": "no",
            **certificates.settings("ssl.quorum.", authority.issue("peer"), authority),
            "java.security.auth.login.config": files / "jaas",
            "sessionRequireClientSASLAuth": "true",
        }
        cluster = Cluster(argparse.Namespace(quorate=quorate, set=[], zookeeper=False, keep=False), 3, settings)
        for member in cluster:
            web.with_admin(member)
            run("chown", "-R", NOBODY, member.home, files)
        with running(cluster):
            login = {"env": {**os.environ, "QUORATE_SASL_USER": "a", "QUORATE_SASL_PASSWORD": "b"}}
            one, _, three = cluster
            run(quorate, "create", "/portable", "yes", "--server", f"127.0.0.1:{one.port}", **login)
            read = ("get", "/portable", "--read-level", "linearizable", "--server", f"127.0.0.1:{three.port}")
            same(run(quorate, *read, **login).strip(), "yes", "the value")
            check(b"<html" in web.get(one.admin_port, "/").body, "the console is missing")
            same((one.data / "identity").stat().st_uid, NOBODY, "the server's user")
        kerberos_login(quorate, pathlib.Path(tempfile.mkdtemp(dir=home)))


def kerberos_login(quorate, files):
    with kdc.running(files, {"server.keytab": "zookeeper/localhost", "client.keytab": "client"}):
        (files / "jaas").write_text(
            "Server { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true "
            f'keyTab="{files}/server.keytab" principal="zookeeper/localhost@{kdc.REALM}"; }};'
        )
        server = servers.Quorate(
            quorate,
            {
                "java.security.auth.login.config": files / "jaas",
                "forceSync": "no",
                "sessionRequireClientSASLAuth": "true",
            },
        )
        run("chown", "-R", NOBODY, server.home, files)
        try:
            server.start()
            run(quorate, "ls", "/", "--server", f"localhost:{server.port}", "--keytab", files / "client.keytab")
        finally:
            server.destroy()


def tarball_runs(release, root, home):
    (root / "opt").mkdir(exist_ok=True)
    run("cp", "-a", release.unpacked, root / "opt/quorate")
    secured_cluster_serves(root, "/opt/quorate/bin/quorate", home)


def package_is_installed(root, install, remove, home):
    """`install` and `remove` are shell commands in `root`, where the package is below /opt."""

    def inside(script):
        with system(root):
            run("chroot", root, "sh", "-ec", script, env={**os.environ, "DEBIAN_FRONTEND": "noninteractive"})

    inside(f"{install}; test $(stat -c %U /var/lib/quorate) = quorate; quorate check-config /etc/quorate/zoo.cfg")
    check(
        "ExecStart=/usr/bin/quorate serve --config /etc/quorate/zoo.cfg\n"
        in (root / "usr/lib/systemd/system/quorate.service").read_text(),
        "the unit starts something else",
    )
    secured_cluster_serves(root, "/usr/bin/quorate", home)
    inside(f"""echo '# edited' >>/etc/quorate/zoo.cfg; touch /var/lib/quorate/data; {install}
               grep -q edited /etc/quorate/zoo.cfg; {remove}
               test -e /var/lib/quorate/data; test ! -e /usr/bin/quorate; test ! -e /usr/lib/quorate""")


def deb_is_installed(release, suite, home):
    root = debian_root(suite, home)
    shutil.copy(release.deb, root / "opt/quorate.deb")
    install = "apt-get update -qq; apt-get install -qqy --reinstall --no-install-recommends /opt/quorate.deb"
    package_is_installed(root, install, "apt-get purge -qqy quorate", home)


def rpm_is_installed(release, home):
    """No system with an RPM database is at hand, so rpm installs it on Debian, and cannot check its dependencies."""
    root = debian_root("bookworm", home)
    shutil.copy(release.rpm, root / "opt/quorate.rpm")
    install = """apt-get update -qq; apt-get install -qqy --no-install-recommends rpm passwd
                 rpm --upgrade --force-debian --replacepkgs --nodeps /opt/quorate.rpm"""
    package_is_installed(root, install, "rpm --erase --force-debian quorate", home)


def arm_joins_by_snapshot(intel, arm, home):
    native = intel.unpacked / "bin/quorate"
    emulated = launcher(home, ["qemu-aarch64", "-L", BUILD / "sysroot-aarch64", arm.unpacked / "bin/quorate"])
    settings = {"forceSync": "no", "snapCount": "500", "4lw.commands.whitelist": "*", "syncLimit": "30"}
    cluster = Cluster(argparse.Namespace(quorate=str(native), set=[], zookeeper=False, keep=False), 3, settings)
    with running(cluster):
        three = cluster.members[3]
        three.stop()
        cluster.wipe(three)
        leader = cluster.leader(besides=[three])
        client = synced(leader)
        for number in range(6000):
            same(client.create(f"/é€{number}", bytes(range(256)) + os.urandom(number % 100)).error, 0, "a create")
        three.binary = emulated
        three.start(600)
        check("aarch64" in three.four_letter_word("envi", seconds=60).decode(), "server 3 is not for arm64")
        check(int(figures(leader)["snap_count"]) > 0, "it has joined without a snapshot")
        remote = synced(three)
        for number in range(1100):  # Digests are compared every 512 entries.
            same(remote.create("/ü", b"\xff", flags=2).error, 0, "a create at the arm64 server")
        have_the_same_digests(cluster)
        run(native, "members", "check", "--server", cluster.hosts())
        for member in cluster:
            member.stop()
        run(native, "verify", three.data)
    for program in ("registers", "replica", "history"):
        traces = [home / f"trace-{number}" for number in (0, 1)]
        for binary, trace in zip((native, emulated), traces):
            run(binary, "sim", "--program", program, "--seed", 3, "--seconds", 5, "--trace", trace)
        check(traces[0].read_bytes() == traces[1].read_bytes(), f"the simulator's traces of {program} differ")


def newest_libraries_build():
    prefix, tree = conda.conda_environment("newest-libraries", NEWEST), BUILD / "newest"
    variables = {**os.environ, "PATH": f"{prefix}/bin:{os.environ['PATH']}"}
    compiler = prefix / "bin/x86_64-conda-linux-gnu-g++"
    # Without optimization, it takes a third of the time.
    run(
        "cmake",
        "-S",
        servers.ROOT,
        "-B",
        tree,
        "-G",
        "Ninja",
        "-DBUILD_TESTING=OFF",
        "-DQUORATE_CONSOLE=OFF",
        "-DCMAKE_BUILD_TYPE=None",
        f"-DCMAKE_CXX_COMPILER={compiler}",
        f"-DCMAKE_PREFIX_PATH={prefix}",
        f"-DCMAKE_BUILD_RPATH={prefix}/lib",
        env=variables,
    )
    run("cmake", "--build", tree, "--target", "quorate", "rsm", "--parallel", os.cpu_count(), env=variables)
    run(tree / "quorate", "sim", "--program", "replica", "--seeds", "1..2", "--seconds", 5)
    server = web.with_admin(servers.Quorate(str(tree / "quorate"), {"forceSync": "no"})).start()
    try:
        same(protocol.opened(server.port).create("/new").error, 0, "a create")
        same(web.get(server.admin_port, "/api/v1/znode?path=/new").status, 200, "the status of a read")
    finally:
        server.destroy()
    names = "gxx_impl_linux-64|cmake|fmt|libboost-headers|openssl"
    found = (re.match(rf"({names})-([\d.]+)-", path.name) for path in sorted((prefix / "conda-meta").iterdir()))
    return ", ".join(f"{each[1]} {each[2]}" for each in found if each)


def run_names_another_way(home):
    """./run stops before it installs or builds anything."""

    def refusal(name, output):
        folder = pathlib.Path(tempfile.mkdtemp(dir=home))
        (folder / name).write_text(f"#!/bin/sh\necho {output}\n")
        (folder / name).chmod(0o755)
        variables = {"PATH": f"{folder}:{os.environ['PATH']}"}
        done = subprocess.run([servers.ROOT / "run", "--build"], env=variables, capture_output=True, text=True)
        same((done.returncode, done.stdout), (1, ""), "the exit code and the output")
        check("the tarball" in done.stderr and "the container image" in done.stderr, done.stderr)
        return done.stderr

    check("only on Linux" in refusal("uname", "Darwin"), "macOS is refused for another reason")
    check("too old" in refusal("g++", "12"), "GCC 12 is refused for another reason")


def has_cross_compiler():
    compiler = shutil.which("aarch64-linux-gnu-g++")
    return compiler and int(run(compiler, "-dumpversion").split(".")[0]) >= 16


def run_cases(report, home):
    report.run("old systems: ./run names another way", run_names_another_way, home)
    intel, arm = Release("x86_64", home), Release("aarch64", home)
    if report.run("x86-64: the tarball and its packages are built", intel.build):
        for suite in ("bookworm", "trixie"):
            report.run(f"x86-64: the tarball on {suite}", lambda: tarball_runs(intel, debian_root(suite, home), home))
            report.run(f"x86-64: the .deb on {suite}", deb_is_installed, intel, suite, home)
        report.run("x86-64: the tarball on glibc 2.34", lambda: tarball_runs(intel, old_glibc_root(home), home))
        report.run("x86-64: the .rpm", rpm_is_installed, intel, home)
    if not has_cross_compiler():
        report.skip("arm64: the tarball and its packages", "aarch64-linux-gnu-g++ is missing or older than GCC 16")
    elif report.run("arm64: the tarball and its packages are built", arm.build):
        if not intel.unpacked.exists():
            intel.build()
        report.run("arm64: it joins two x86-64 servers by snapshot", arm_joins_by_snapshot, intel, arm, home)
    report.run("newest: the source builds with conda-forge's compiler and libraries", newest_libraries_build)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", help="run the cases whose names contain this: old, x86-64, arm64 or newest")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if not options.inside:
        os.execvp("unshare", ["unshare", "--mount", "--propagation", "private",
                              *runner.this_test(), *sys.argv[1:], "--inside"])
    os.umask(0o022)
    cases.STUCK_SECONDS = 7200  # Three of the cases are whole builds.
    report = cases.Report(options.only)
    with tempfile.TemporaryDirectory(prefix="quorate-portable-", dir="/tmp") as name:  # Other users must reach it.
        os.chmod(name, 0o755)
        run_cases(report, pathlib.Path(name))
    report.finish()


if __name__ == "__main__":
    main()
