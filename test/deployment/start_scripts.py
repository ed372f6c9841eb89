"""zkServer.sh keeps the protections, paths and health checks that it has with ZooKeeper (docs/existing-units.md)."""

import contextlib
import os
import pathlib
import shutil
import subprocess
import tempfile

from harness import cases, certificates, protocol, servers, waiting
from harness.cases import check, same

LOGIN = "-Dzookeeper.enforce.auth.enabled=true -Dzookeeper.enforce.auth.schemes=digest"
NETTY = "".join(f":/usr/share/java/netty-{part}.jar" for part in ("codec", "resolver", "transport-native-unix-common"))
# Debian's zkServer.sh is ZooKeeper's, but its zkEnv.sh knows only the package's directories.
ZK_ENV = f"""
ZOOCFGDIR=$ZOOBINDIR/../conf ZOO_LOG_DIR=$ZOOBINDIR/../logs JAVA=java JMXDISABLE=true
export CLASSPATH={servers.ZooKeeper.JAR}{NETTY}
for each in zookeeper-env.sh java.env; do [ ! -f "$ZOOCFGDIR/$each" ] || . "$ZOOCFGDIR/$each"; done
ZOOCFG=$ZOOCFGDIR/zoo.cfg JVMFLAGS="-Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 $JVMFLAGS"
"""


class Installation:
    """A folder that is laid out like ZooKeeper's archive."""

    def __init__(self, options, home):
        self.home, self.conf, self.data, self.port = home, home / "conf", home / "data", servers.free_port()
        self.conf.mkdir()
        (home / "bin").mkdir()
        if options.zookeeper:
            shutil.copy("/usr/share/zookeeper/bin/zkServer.sh", home / "bin")
            (home / "bin/zkEnv.sh").write_text(ZK_ENV)
        else:
            scripts = shutil.copytree(servers.ROOT / "packaging/zookeeper", home / "share/quorate/zookeeper")
            shutil.copytree(servers.ROOT / "packaging/docker/lib", scripts / "libexec", dirs_exist_ok=True)
            (home / "bin/quorate").symlink_to(os.path.abspath(options.quorate))
            for name in ("zkServer.sh", "zkCli.sh"):
                (home / "bin" / name).symlink_to(scripts / "bin" / name)
        self.configure()

    def configure(self, settings=None, encoding="utf-8", newline="\n"):
        lines = {"dataDir": self.data, "clientPort": self.port, "clientPortAddress": "127.0.0.1", "preAllocSize": 1024,
                 "admin.enableServer": "false", **(settings or {})}
        text = "".join(f"{key}={value}\n" for key, value in lines.items() if value is not None)
        (self.conf / "zoo.cfg").write_bytes(text.replace("\n", newline).encode(encoding))

    def call(self, *words, script="zkServer.sh", **variables):
        """The exit code and the output."""
        done = subprocess.run([self.home / "bin" / script, *words], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, errors="replace", timeout=120, check=False,
                              cwd=self.home, env={"PATH": "/usr/bin:/bin", "LANG": "C.UTF-8", **variables})
        return done.returncode, done.stdout

    @contextlib.contextmanager
    def running(self, **variables):
        try:
            code, said = self.call("start", **variables)
            same(code, 0, f"the start: {said}")
            waiting.until(lambda: "Mode: standalone" in self.call("status", **variables)[1], 60, "the mode", every=0.5)
            yield
        finally:
            self.call("stop", **variables)
        waiting.until(lambda: self.call("status", **variables)[0] != 0, 60, "the status fails", every=0.5)

    def create(self, path):
        """The error code, or None if the server closes the connection."""
        with contextlib.suppress(protocol.Closed, ConnectionError):
            return protocol.opened(self.port).create(path).error
        return None

    def refuses(self, reason, **variables):
        code, said = self.call("start-foreground", **variables)
        check(code != 0, f"it has started: {said}")
        check(reason is None or reason in said, said)


def declared_options_count(here, _options):
    """The first script also names the directory of the second."""
    (here.conf / "zookeeper-env.sh").write_text(f"declare ZOOCFGDIR={here.home}/site\n")
    (here.home / "site").mkdir()
    (here.conf / "zoo.cfg").rename(here.home / "site/zoo.cfg")
    (here.home / "site/java.env").write_text(f'declare -x SERVER_JVMFLAGS="{LOGIN}"\n')
    with here.running():
        check(here.create("/anonymous") != 0, "a client without a login has written")


def mangled_options_are_refused(here, options):
    for flags in (f'"{LOGIN}"', "-Xmx1g" + LOGIN):
        here.refuses(None if options.zookeeper else "a word of its own", SERVER_JVMFLAGS=flags)


def paths_need_not_be_ascii(here, _options):
    here.data = here.home / "\u0441\u043a\u043b\u0430\u0434-entrep\u00f4t-s\u00fbr"
    here.data.mkdir()
    here.configure()
    with here.running():
        check((here.data / "zookeeper_server.pid").exists(), "the pid file is elsewhere")


def a_bare_mount_point_is_refused(here, options):
    logs = here.home / "datalog"
    here.configure({"dataLogDir": logs})
    with here.running():
        same(here.create("/owner"), 0, "the first write")
    asked = {"JVMFLAGS": "-Dzookeeper.datadir.autocreate=false"}
    for directory in (here.data, logs):
        volume = directory.rename(here.home / "volume")
        directory.mkdir()
        (directory / "myid").write_text("1")
        for variables in (asked, {"ZOO_DATADIR_AUTOCREATE_DISABLE": "1"}):
            here.refuses(None if options.zookeeper else f"{directory} has no data", **variables)
        shutil.rmtree(directory)
        volume.rename(directory)
    with here.running(**asked):
        same(here.create("/owner"), -110, "the second write, with the volumes back")
    for directory in (here.data, logs):
        shutil.rmtree(directory)
        (directory / "version-2").mkdir(parents=True)
    with here.running(**asked):
        same(here.create("/owner"), 0, "a write, after the operator has prepared empty directories")


def only_tls(here):
    """Configures a server without a plaintext port. Returns the stores of a client."""
    authority = certificates.Authority(here.home, "ours")
    here.configure({"clientPort": None, "clientPortAddress": None, "secureClientPort": here.port,
                    "secureClientPortAddress": "127.0.0.1",
                    "serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory",
                    **certificates.settings("ssl.", authority.issue("server"), authority)})
    return authority.issue("monitor").key_store("jks"), authority.trust_store("jks")


def client_options(key, trust, key_name="zookeeper.ssl.keyStore"):
    return (f"-Dzookeeper.client.secure=true -D{key_name}.location={key} -D{key_name}.password={certificates.PASSWORD} "
            f"-Dzookeeper.ssl.trustStore.location={trust} -Dzookeeper.ssl.trustStore.password={certificates.PASSWORD}")


def the_status_of_a_tls_port(here, _options):
    key, trust = only_tls(here)
    with here.running(CLIENT_JVMFLAGS=client_options(key, trust), SERVER_JVMFLAGS=LOGIN):
        foreign = certificates.Authority(here.home, "foreign").trust_store("jks")
        code, said = here.call("status", CLIENT_JVMFLAGS=client_options(key, foreign))
        check(code == 1 and "Client SSL: true." in said and "CLIENT_JVMFLAGS" in said, said)


def other_names_of_the_clients_stores(here, _options):
    key, trust = only_tls(here)
    flags = client_options(key, trust, "zookeeper.ssl.client.keyStore") + " -Dzookeeper.ssl.keyStore.location=/absent"
    flags = flags.replace("zookeeper.ssl.trustStore.location", "javax.net.ssl.trustStore")
    flags = flags.replace("zookeeper.ssl.trustStore.password", "javax.net.ssl.trustStorePassword")
    with here.running(CLIENT_JVMFLAGS=flags):
        code, said = here.call("-server", f"127.0.0.1:{here.port}", "whoami", script="zkCli.sh", CLIENT_JVMFLAGS=flags)
        check(code == 0 and "CN=monitor" in said, said)
    here.refuses("revocation lists", JVMFLAGS="-Dcom.sun.net.ssl.checkRevocation=true")


def the_script_reads_the_file_as_the_server_does(here, _options):
    here.data = here.home / "d\u00e9 j\u00e0"
    for written, encoding, newline in ((here.data, "utf-16", "\r\n"), (here.data, "utf-8-sig", "\r"),
                                       (f"{here.home}/d\\u00e9\\ \\\n   j\\u00e0", "ascii", "\n")):
        here.configure({"dataDir": written}, encoding, newline)
        with here.running(LANG="C"):
            check((here.data / "zookeeper_server.pid").exists(), f"with {encoding}, the pid file is elsewhere")


def options_in_unread_files_are_refused(here, _options):
    for file in (here.home / "bin/zkEnv.sh", here.conf / "environment"):
        file.write_text(f'JVMFLAGS="-Dzookeeper.log.dir=/var/log {LOGIN}"\n')
        here.refuses(f"{file} sets -Dzookeeper.enforce.auth.enabled")
    with here.running(SERVER_JVMFLAGS=LOGIN):
        check(here.create("/anonymous") != 0, "a client without a login has written")
    for key in ("datadir.autocreate", "db.autocreate"):
        here.configure({f"zookeeper.{key}": "false"})
        here.refuses(f"write {key}", SERVER_JVMFLAGS=LOGIN)


def passwords_are_no_arguments(here, _options):
    """The binary's stand-in records the arguments as they are before the server can blank them."""
    binary = here.home / "bin/quorate"
    real = binary.resolve()
    binary.unlink()
    binary.write_text(f'#!/bin/sh\necho "$*" >>{here.home}/arguments\nexec {real} "$@"\n')
    binary.chmod(0o755)
    with here.running(JAVA_TOOL_OPTIONS=f"-Dzookeeper.DigestAuthenticationProvider.superDigest={servers.SUPER_DIGEST} "
                                        "'-Dzookeeper.ssl.keyStore.password=two words' -Dzookeeper.snapCount=77"):
        arguments = (here.home / "arguments").read_text()
        check("snapCount=77" in arguments and "words" not in arguments and "super:" not in arguments, arguments)
        with contextlib.closing(protocol.opened(here.port)) as client:
            same(client.create("/closed", acl=[(protocol.ALL, "digest", "ann:hash")]).error, 0, "create")
        done = subprocess.run([real, "get", "/closed", "--server", f"127.0.0.1:{here.port}"], capture_output=True,
                              env={"QUORATE_AUTH": "super:secret"}, timeout=60, check=False)
        same(done.returncode, 0, f"the super user's read: {done.stderr}")


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    shared = (declared_options_count, mangled_options_are_refused, paths_need_not_be_ascii,
              a_bare_mount_point_is_refused, the_status_of_a_tls_port)
    own = (other_names_of_the_clients_stores, the_script_reads_the_file_as_the_server_does,
           options_in_unread_files_are_refused, passwords_are_no_arguments)
    for case in shared + (() if options.zookeeper else own):
        with tempfile.TemporaryDirectory(prefix="quorate-test-scripts-") as home:
            report.run(case.__name__.replace("_", " "), case, Installation(options, pathlib.Path(home)), options)
    report.finish()


if __name__ == "__main__":
    main()
