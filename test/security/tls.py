"""TLS for clients: stores, certificates, protocols, reload and limits, with the clients that people use."""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile

from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError
from kazoo.security import ACL, Id

from harness import certificates, cluster, protocol, servers, waiting
from harness.cases import Report, check, same
from harness.certificates import PASSWORD
from harness.java import CLASS_PATH, JAVA_FLAGS
from harness.openssl_ca import Workshop
from harness.rates import at_most

SUITE_12 = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"


class NettyZooKeeper(servers.ZooKeeper):
    JAR = CLASS_PATH


class Site:
    """The authority, its certificates, and one server that most cases share."""

    def __init__(self, options, folder):
        self.options, self.folder = options, pathlib.Path(folder)
        self.ca = certificates.Authority(folder)
        self.foreign_ca = certificates.Authority(folder, "foreign")
        self.own = self.ca.issue("server")
        self.alice = self.ca.issue("alice", hosts=(), subject="/C=NL/O=Example/CN=alice")
        self.bob = self.ca.issue("bob", hosts=())
        self.admin = self.ca.issue("admin", hosts=())
        self.password_file = self.folder / "password"
        self.password_file.write_text(PASSWORD + "\n")
        self.server = self.make({**certificates.settings("ssl.", self.own, self.ca, "jks"), "clientLoops": "2",
                                 "X509AuthenticationProvider.superUser": "CN=admin"}).start()

    def make(self, settings, kind=None):
        """A server with a plaintext port and `secure_port`, not started."""
        port = servers.free_port()
        settings = {"secureClientPort": port, "secureClientPortAddress": "127.0.0.1", "forceSync": "no",
                    **certificates.settings("ssl.", self.own, self.ca), **settings}
        server = kind(settings) if kind else servers.tested(self.options, settings)
        server.secure_port = port
        return server

    @contextlib.contextmanager
    def running(self, settings, kind=None):
        server = self.make(settings, kind)
        try:
            yield server.start()
        finally:
            server.destroy()

    def wrap(self, port, certificate, context=None):
        plain = socket.create_connection(("127.0.0.1", port), timeout=60)
        return (context or self.ca.client_context(certificate)).wrap_socket(plain, server_hostname="localhost")

    def word(self, port, word, certificate, context=None):
        """The answer to a four-letter word; empty if TLS fails."""
        try:
            with self.wrap(port, certificate, context) as stream:
                stream.sendall(word.encode())
                return b"".join(iter(lambda: stream.recv(65536), b"")).decode()
        except (ssl.SSLError, ConnectionError):
            return ""

    def session(self, port, certificate):
        connection = protocol.Connection(port)
        connection.socket = self.ca.client_context(certificate).wrap_socket(connection.socket,
                                                                            server_hostname="localhost")
        connection.connect()
        return connection

    @contextlib.contextmanager
    def kazoo(self, port, certificate):
        files = {"certfile": certificate.certificate, "keyfile": certificate.key} if certificate else {}
        client = KazooClient(f"localhost:{port}", timeout=30, use_ssl=True, ca=self.ca.pem, **files)
        client.start(60)
        try:
            yield client
        finally:
            client.stop()
            client.close()

    def flags(self, certificate):
        return ["--tls-ca", self.ca.pem, "--tls-key", certificate.pem]

    def run(self, *words, code=0, environment=None):
        """A command's standard output and error."""
        done = subprocess.run([self.options.quorate, *map(str, words)], capture_output=True, text=True, timeout=300,
                              stdin=subprocess.DEVNULL, env={**os.environ, **(environment or {})})
        same(done.returncode, code, f"the exit code of {words} ({done.stdout}{done.stderr})")
        return done.stdout + done.stderr

    def check_config(self, settings, code):
        path = self.folder / "checked.cfg"
        lines = {"dataDir": self.folder / "unused", "admin.enableServer": "false", **settings}
        path.write_text("".join(f"{key}={value}\n" for key, value in lines.items()))
        return self.run("check-config", path, code=code)


def logged(server, text):
    waiting.until(lambda: text in server.log_tail(1000), 30, f"the log says {text!r}")


def figure(server, name):
    return int(cluster.figures(server)[name])


def is_closed(stream):
    with stream, contextlib.suppress(ConnectionError):
        while stream.recv(4096):
            pass
    return True


def certificates_are_identities(site):
    port = site.server.secure_port
    with site.kazoo(port, site.alice) as alice, site.kazoo(port, site.bob) as bob, site.kazoo(port, site.admin) as root:
        alice.create("/mine", b"secret", acl=[ACL(31, Id("auth", ""))])
        same(alice.get_acls("/mine")[0][0].id, Id("x509", "CN=alice,O=Example,C=NL"), "the identity")
        with contextlib.suppress(NoAuthError):
            check(not bob.get("/mine"), "another certificate passes the ACL")
        same(root.get("/mine")[0], b"secret", "what the super user reads")
        alice.set_acls("/mine", [ACL(1, Id("x509", "CN=bob"))])
        same(bob.get("/mine")[0], b"secret", "what a named subject reads")
    same(protocol.opened(site.server.port).get("/mine").error, -102, "a plaintext client's read")


def bad_certificates_are_refused(site):
    port, before = site.server.secure_port, figure(site.server, "unsuccessful_handshake")
    for name, certificate in (("an expired", site.ca.issue("old", expired=True)),
                              ("a foreign", site.foreign_ca.issue("admin")), ("no", None)):
        same(site.word(port, "ruok", certificate), "", f"the answer to {name} certificate")
    plain = socket.create_connection(("127.0.0.1", port), timeout=60)
    plain.sendall(b"ruok")
    is_closed(plain)
    # A client has its alert before the thread that sent it has counted the failure.
    waiting.until(lambda: figure(site.server, "unsuccessful_handshake") - before >= 4, 30, "four handshakes fail")
    same(figure(site.server, "unsuccessful_handshake") - before, 4, "failed handshakes")
    logged(site.server, "certificate has expired")
    same(site.word(port, "ruok", site.alice), "imok", "the answer to a good certificate")


def slow_reader_gets_every_reply(site):
    connection = site.session(site.server.secure_port, site.alice)
    data = os.urandom(300_000)
    same(connection.create("/large", data).error, 0, "the create")
    for _ in range(60):
        connection.send(4, protocol.path_and_flag("/large", False))
    same(site.word(site.server.secure_port, "ruok", site.bob), "imok", "another client meanwhile")
    for number in range(60):
        check(data in connection.receive(), f"reply {number} has other data")
    connection.close_session()


def s_client(site, port, *flags):
    words = ["openssl", "s_client", "-connect", f"127.0.0.1:{port}", "-CAfile", site.ca.pem, "-verify_return_error",
             "-ign_eof", *flags]
    return subprocess.run(words, input="ruok", capture_output=True, text=True, timeout=120).stdout


def protocols_and_suites(site):
    for flag, name in (("-tls1_2", "TLSv1.2"), ("-tls1_3", "TLSv1.3")):
        said = s_client(site, site.server.secure_port, flag, "-cert", site.alice.pem)
        check("imok" in said and f"New, {name}" in said, said)
    old = s_client(site, site.server.secure_port, "-tls1_1", "-cipher", "ALL:@SECLEVEL=0", "-cert", site.alice.pem)
    check("imok" not in old, "TLS 1.1 is spoken")
    with site.running({"ssl.ciphersuites": SUITE_12, "ssl.clientAuth": "none",
                       **certificates.settings("ssl.", site.own, site.ca, "p12")}) as server:
        said = s_client(site, server.secure_port)
        check("imok" in said and "Cipher is ECDHE-ECDSA-AES256-GCM-SHA384" in said, said)
        check("imok" not in s_client(site, server.secure_port, "-cipher", "ECDHE-ECDSA-AES128-GCM-SHA256"),
              "a suite that is not listed is used")
        with site.kazoo(server.secure_port, None) as client:
            check(client.exists("/"), "no root")
    with site.running({"ssl.enabledProtocols": "TLSv1.3", "ssl.clientAuth": "NONE"}) as server:
        check("imok" in s_client(site, server.secure_port), "TLS 1.3 is refused")
        check("imok" not in s_client(site, server.secure_port, "-tls1_2"), "TLS 1.2 is spoken")


def unified_port_and_optional_certificates(site):
    settings = {"client.portUnification": "true", "secureClientPort": 0, "ssl.clientAuth": "want",
                "ssl.keyStore.location": site.own.key_store("encrypted.pem"), "ssl.keyStore.password": "overridden",
                "ssl.keyStore.passwordPath": site.password_file, "enforce.auth.enabled": "true",
                "enforce.auth.schemes": "x509"}
    with site.running(settings) as server:
        same(server.four_letter_word("ruok"), b"imok", "plaintext")
        check(figure(server, "non_mtls_local_conn_count") > 0, "plaintext connections are not counted")
        same(site.session(server.port, site.alice).exists("/").error, 0, "with a certificate")
        same(site.session(server.port, None).exists("/").error, -124, "without a certificate")
        same(site.word(server.port, "ruok", site.foreign_ca.issue("eve")), "", "a foreign certificate")


def revocation_and_client_addresses(site):
    good, revoked = site.ca.issue("good"), site.ca.issue("revoked")
    trust = site.folder / "with-list.pem"
    trust.write_text(pathlib.Path(site.ca.pem).read_text() + site.ca.revocation_list([revoked]))
    with site.running({"ssl.trustStore.location": trust, "ssl.crl": "true",
                       "ssl.clientHostnameVerification": "true"}) as server:
        same([site.word(server.secure_port, "ruok", each) for each in (good, revoked, site.bob)], ["imok", "", ""],
             "the answers to a good certificate, a revoked one and one of another host")


def presented_serial(site, server):
    with site.wrap(server.secure_port, site.alice) as stream:
        return int(stream.getpeercert()["serialNumber"], 16)


def reload_keeps_connections(site):
    store, renewed = site.folder / "reloaded.pem", site.ca.issue("renewed", days=90)
    shutil.copy(site.own.pem, store)
    with site.running({"ssl.keyStore.location": store}) as server, \
            site.running({"ssl.keyStore.location": store, "client.certReload": "false"}) as on_signal:
        sessions = [site.session(each.secure_port, site.alice) for each in (server, on_signal)]
        same(figure(server, "tls_client_key_store_expiry_seconds"), site.own.expiry, "the expiry")
        store.write_text("half of a file")
        logged(server, "the previous ones stay in use")
        same(presented_serial(site, server), site.own.serial, "the certificate while the store is damaged")
        shutil.copy(renewed.pem, store)
        waiting.until(lambda: figure(server, "tls_client_key_store_expiry_seconds") == renewed.expiry, 30, "a reload")
        same(presented_serial(site, server), renewed.serial, "the certificate after the change")
        same(presented_serial(site, on_signal), site.own.serial, "the certificate with certReload=false")
        on_signal.process.send_signal(signal.SIGHUP)
        logged(on_signal, "reloaded the client certificates")
        same(presented_serial(site, on_signal), renewed.serial, "the certificate after SIGHUP")
        same([each.exists("/").error for each in sessions], [0, 0], "requests on the connections from before")


def begun_handshake(port):
    stream = socket.create_connection(("127.0.0.1", port), timeout=120)
    stream.sendall(b"\x16\x03\x01")
    return stream


def handshakes_have_limits(site):
    with site.running({"nio.sessionlessCnxnTimeout": 500}) as server:
        is_closed(begun_handshake(server.secure_port))
        logged(server, "the handshake took more than 500 ms")
    with site.running({"outstandingHandshake.limit": 3, "nio.sessionlessCnxnTimeout": 600_000}) as server:
        session = site.session(server.secure_port, site.alice)
        stalled = [begun_handshake(server.secure_port) for _ in range(3)]
        waiting.until(lambda: figure(server, "outstanding_tls_handshake") == 3, 30, "three handshakes stall")
        same(session.create("/meanwhile").error, 0, "a write while they stall")
        same(site.word(server.secure_port, "ruok", site.alice), "", "a fourth handshake")
        logged(server, "outstandingHandshake.limit")
        for stream in stalled:
            stream.close()
        waiting.until(lambda: figure(server, "outstanding_tls_handshake") == 0, 30, "they end")
        huge = socket.create_connection(("127.0.0.1", server.secure_port), timeout=120)
        huge.sendall(b"\x16\x03\x01\x00\x04\x01\xff\xff\xff")  # Announces a ClientHello of 16 MiB.
        is_closed(huge)
        same(figure(server, "tls_handshake_exceeded"), 1, "connections closed for the number of handshakes")


def failing_neighbours_block_nobody(site):
    """Bad clients at the same address try as fast as they can. With an RSA key, each attempt costs the server more
    than the client, so on an idle machine they exceed the budget and the good ones wait among them."""
    shop = Workshop(site.folder, "")
    own = shop.key_with_chain("rsa.pem", shop.issue("rsa", key="rsa:3072"))
    admin_port = servers.free_port()
    settings = {"ssl.keyStore.location": own, "ssl.quorum.keyStore.location": own, "admin.serverPort": admin_port,
                "ssl.quorum.trustStore.location": site.ca.pem, "admin.enableServer": "true",
                "admin.serverAddress": "127.0.0.1", "admin.forceHttps": "true", "admin.needClientAuth": "true"}
    good, stale = site.ca.client_context(site.alice), site.ca.client_context(site.ca.issue("stale", expired=True))
    for context in (good, stale):
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE

    def garbage(port):
        with contextlib.suppress(ConnectionError):
            stream = begun_handshake(port)
            stream.sendall(b"\x00\x04junk")
            is_closed(stream)

    with site.running(settings) as server, concurrent.futures.ThreadPoolExecutor(8) as neighbours:
        for port, request, answer in ((server.secure_port, "ruok", "imok"),
                                      (admin_port, "GET /commands/ruok HTTP/1.0\r\n\r\n", '"ruok"')):
            attempts = [neighbours.submit(site.word, port, request, None, stale) if number < 160
                        else neighbours.submit(garbage, port) for number in range(1200)]
            for number, attempt in enumerate(attempts):
                check(not attempt.result(), "a stale certificate is admitted")
                if number % 40 == 0:
                    check(answer in site.word(port, request, None, good), f"refused after {number} failures")


def files_as_editors_save_them(site):
    def saved(name, text, encoding):
        path = site.folder / f"{encoding}-{name}"
        path.write_bytes(text.replace("\n", "\r\n").encode(encoding))
        return path

    def text_of(path):
        return pathlib.Path(path).read_text()

    revoked = site.ca.issue("withdrawn")
    for encoding in ("utf-8-sig", "utf-16"):
        trust = saved("trust.pem", site.ca.revocation_list([revoked]) + text_of(site.ca.pem), encoding)
        password = saved("password", PASSWORD + "\n", encoding)
        key_store = saved("key.pem", text_of(site.own.key_store("encrypted.pem")), encoding)
        with site.running({"ssl.keyStore.location": key_store, "ssl.keyStore.passwordPath": password,
                           "ssl.trustStore.location": trust, "ssl.crl": "true"}) as server:
            same(site.word(server.secure_port, "ruok", revoked), "", f"a revoked certificate with {encoding}")
            site.run("ls", "/", "--server", f"localhost:{server.secure_port}", "--tls-ca", trust,
                     "--tls-key", saved("alice.key", text_of(site.alice.key), encoding),
                     "--tls-cert", saved("alice.crt", text_of(site.alice.certificate), "utf-16"))
    for key, text in (("location", text_of(site.own.pem)), ("passwordPath", PASSWORD)):
        said = site.check_config({"secureClientPort": servers.free_port(), "ssl.keyStore.location": site.own.pem,
                                  "ssl.clientAuth": "none", f"ssl.keyStore.{key}": saved(key, text, "utf-32")}, 2)
        check("NUL bytes" in said, said)


def what_cannot_be_honoured_stops_the_start(site):
    good = {"secureClientPort": servers.free_port(), **certificates.settings("ssl.", site.own, site.ca, "p12")}
    said = site.check_config(good, 0)
    check("warning:" not in said and PASSWORD not in said, said)
    for changes, reason in (
            ({"ssl.keyStore.location": "", "clientPort": 2181}, "needs a key and a certificate"),
            ({"ssl.keyStore.location": "/nonexistent.jks"}, "/nonexistent.jks cannot be read"),
            ({"ssl.keyStore.password": "wrong-" + PASSWORD}, "the password is wrong"),
            ({"ssl.trustStore.location": site.own.key}, "contains no certificate"),
            ({"ssl.keyStore.type": "BCFKS"}, "convert the store"),
            ({"ssl.clientAuth": "yes"}, "not need, want or none"),
            ({"ssl.protocol": "TLSv1"}, "use TLSv1.2 or TLSv1.3"),
            ({"ssl.ciphersuites": "TLS_RSA_WITH_NULL_SHA"}, "use Java's names"),
            ({"ssl.ciphersuites": SUITE_12, "ssl.protocol": "TLSv1.3"}, "none of the cipher suites"),
            ({"ssl.crl": "true"}, "revocation lists"),
            ({"ssl.ocsp": "true"}, "OCSP is not supported"),
            ({"ssl.authProvider": "custom"}, "only x509"),
            ({"ssl.context.supplier.class": "a.B"}, "Java classes"),
            ({"clientPort": good["secureClientPort"]}, "client.portUnification")):
        said = site.check_config({**good, **changes}, 2)
        check(reason in said and PASSWORD not in said, f"{changes}: {said}")
    said = site.check_config({**good, "secureClientPort": 0, "clientPort": servers.free_port()}, 0)
    check("has no effect: TLS for clients needs" in said, said)
    conf = site.server.four_letter_word("conf").decode()
    check(f"secureClientPort={site.server.secure_port}\n" in conf, conf)
    check(PASSWORD not in conf + site.server.log_tail(1000), "the password is shown")


def commands_speak_tls(site, server=None):
    target = ["--server", f"localhost:{(server or site.server).secure_port}"]
    stores = ["--tls-ca", site.ca.trust_store("jks"), "--tls-key", site.alice.key_store("p12"),
              "--tls-key-password-file", site.password_file]
    site.run("create", "/command", "one", *target, *stores)
    environment = {"QUORATE_TLS_CA": site.ca.pem, "QUORATE_TLS_KEY": site.bob.key,
                   "QUORATE_TLS_CERT": site.bob.certificate}
    same(site.run("get", "/command", *target, environment=environment).strip(), "one", "the data")
    check("standalone" in site.run("status", *target, *site.flags(site.bob)), "status shows no server")
    said = site.run("bench", "--servers", target[1], *site.flags(site.bob), "--connections", 3, "--depth", 32,
                    "--keys", 10, "--value-bytes", 5000, "--operations", 300, "--warmup", 0)
    check("failed: 0" in said, said)


def commands_verify_the_server(site):
    target = ["--server", f"127.0.0.1:{site.server.secure_port}"]
    alice = site.flags(site.alice)
    for flags, reason in ((["--tls-ca", site.foreign_ca.pem], "the certificate was refused"),
                          ([*alice, "--tls-server-name", "other.example"], "hostname mismatch"),
                          (["--tls-ca", site.ca.pem], "certificate required")):
        said = site.run("status", *target, *flags, code=1)
        check(reason in said, said)
    said = site.run("members", "list", "--servers", target[1], *site.flags(site.ca.issue("late", expired=True)), code=1)
    check("certificate expired" in said, said)
    site.run("ls", "/", *target, *alice, "--tls-server-name", "other.example", "--tls-no-verify-host")
    check("cannot be read" in site.run("ls", "/", *target, "--tls-ca", "/nonexistent", code=2), "no reason")
    shop = Workshop(site.folder, "")
    weak = shop.key_with_chain("weak.pem", shop.issue("weak", subject="/CN=127.0.0.1", key="rsa:1024"))
    with site.running({"ssl.keyStore.location": weak, "ssl.allowWeakAlgorithms": "true"}) as server:
        flags = ["--server", f"127.0.0.1:{server.secure_port}", "--tls-ca", weak, "--tls-key", site.alice.pem]
        said = site.run("status", *flags, code=1)
        check("1024-bit RSA key" in said and "--tls-allow-weak-algorithms" in said, said)
        site.run("ls", "/", *flags, "--tls-allow-weak-algorithms")
    with site.running({"ssl.keyStore.location": site.ca.issue("stale", expired=True).pem}) as server:
        logged(server, "has expired")
        said = site.run("members", "list", "--servers", f"127.0.0.1:{server.secure_port}", *alice, code=1)
        check("certificate has expired" in said, said)


def tls_only_cluster(site):
    """Its certificates have a name and no address, and its server lines no client ports."""
    members = cluster.Cluster(site.options, 3, {"forceSync": "no", "secureClientPortAddress": "127.0.0.1",
                                                **certificates.settings("ssl.", site.ca.issue("n", ["localhost"]),
                                                                        site.ca)})

    def answer(member, word):
        with contextlib.suppress(ConnectionError):
            return site.word(member.port, word, site.admin)

    try:
        for member in members:
            member.settings["secureClientPort"] = member.settings.pop("clientPort")
            member.settings["X509AuthenticationProvider.superUser"] = "CN=admin"
            del member.settings["clientPortAddress"]
            member.launch()
            waiting.until(lambda: answer(member, "ruok") == "imok", 60, "ruok before the others are started")
        for member in members:
            waiting.until(lambda: "Mode: " in (answer(member, "srvr") or ""), 60, "the member serves")
            check("clientPort=-1\n" in answer(member, "conf"), "a plaintext port is open")
        target = ["--servers", ",".join(f"localhost:{member.port}" for member in members), *site.flags(site.admin)]
        listed = site.run("members", "list", "--json", *target)
        same(listed.count('"healthy"'), 3, f"healthy members in {json.loads(listed)}")
        follower = next(member for member in members if "Mode: follower" in answer(member, "srvr"))
        site.run("members", "transfer", follower.number, *target)
        check("leader" in site.run("status", *target), "status shows no leader")
        said = site.run("status", "--server", f"127.0.0.1:{follower.port}", code=1)
        check("cannot check the quorum" in said and "add --tls" in said, said)
    finally:
        members.destroy()


def java_client(site):
    odd = site.ca.issue("odd", subject="/DC=org/O=A, B + C=#1/CN= Zoë /emailAddress=z@example.org")
    target = f"localhost:{site.server.secure_port}"
    source = servers.ROOT / "test/scenarios/TlsClient.java"
    done = subprocess.run(["java", *JAVA_FLAGS, "-Dfile.encoding=UTF-8", "-cp", CLASS_PATH, source,
                           site.ca.trust_store("jks"), PASSWORD, target, site.alice.key_store("jks"), target,
                           odd.key_store("p12")], capture_output=True, encoding="utf-8", errors="replace", timeout=300)
    pairs = [line[9:].split(" is ") for line in done.stdout.splitlines() if line.startswith("acl x509 ")]
    same(len(pairs), 2, f"sessions ({done.stdout}{done.stderr})")
    for ours, javas in pairs:
        same(ours, javas, "the subject")


def zkcli(site):
    properties = {"zookeeper.client.secure": "true",
                  "zookeeper.clientCnxnSocket": "org.apache.zookeeper.ClientCnxnSocketNetty",
                  **certificates.settings("zookeeper.ssl.", site.alice, site.ca, "jks")}
    done = subprocess.run(["java", *JAVA_FLAGS, *(f"-D{key}={value}" for key, value in properties.items()),
                           "-cp", CLASS_PATH, "org.apache.zookeeper.ZooKeeperMain",  # What zkCli.sh starts.
                           "-server", f"localhost:{site.server.secure_port}", "whoami"],
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300)
    check("x509: CN=alice,O=Example,C=NL" in done.stdout, done.stdout + done.stderr)


def commands_against_zookeeper(site):
    with site.running({"serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory"},
                      NettyZooKeeper) as server:
        # On a busy machine, the JVM's first handshake takes longer than a command waits for one.
        waiting.until(lambda: "Mode:" in site.word(server.secure_port, "srvr", site.alice), 120, "ZooKeeper speaks TLS")
        commands_speak_tls(site, server)


def caps_apply_to_certificates(site):
    with site.running({}) as server:
        site.run("limit", "set", "--identity", "x509:CN=alice,O=Example,C=NL", "--requests", 20,
                 "--server", f"127.0.0.1:{server.port}", "--auth", "super:secret")
        waiting.until(lambda: figure(server, "caps") == 1, 60, "the server enforces the cap")
        with site.kazoo(server.secure_port, site.bob) as bob, site.kazoo(server.secure_port, site.alice) as alice:
            for _ in range(50):
                bob.exists("/")
            same(figure(server, "requests_delayed_by_caps"), 0, "the delayed requests of another subject")
            with at_most(20, 50, "requests"):
                for _ in range(50):
                    alice.exists("/")


CASES = (certificates_are_identities, bad_certificates_are_refused, slow_reader_gets_every_reply, protocols_and_suites,
         unified_port_and_optional_certificates, revocation_and_client_addresses, reload_keeps_connections,
         handshakes_have_limits, failing_neighbours_block_nobody, files_as_editors_save_them,
         what_cannot_be_honoured_stops_the_start, commands_speak_tls,
         commands_verify_the_server, tls_only_cluster, java_client, zkcli, commands_against_zookeeper,
         caps_apply_to_certificates)


def main():
    options = servers.arguments(__doc__).parse_args()
    report = Report(options.only)
    with tempfile.TemporaryDirectory(prefix="quorate-test-tls-") as folder:
        site = Site(options, folder)
        for case in CASES:
            report.run(case.__name__.replace("_", " "), case, site, before_failure=site.server.log_tail)
    report.finish()


if __name__ == "__main__":
    main()
