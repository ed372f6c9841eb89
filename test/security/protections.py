"""A line that asks for protection is honoured or prevents startup. ZooKeeper's classes say how it reads each line."""

import os
import pathlib
import re
import socket
import subprocess
import tempfile
import zipfile

from harness import certificates, cluster, servers, waiting
from harness.cases import Report, check, same

INVALID = 2
NAMES = servers.ROOT / "src/support/auth/testdata/auth_to_local.tsv"
JAAS = 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="b\u00f6b"; };\r\n'
# Each switch, and the value with which it protects.
SWITCHES = {"sessionRequireClientSASLAuth": True, "enforce.auth.enabled": True, "ssl.crl": True, "sslQuorum": True,
            "ssl.hostnameVerification": True, "admin.enableServer": False, "allowSaslFailedClients": False,
            "DigestAuthenticationProvider.enabled": False}
FORMS = {True: ["{key}=true", "{key} : TRUE ", "{key}=yes", "{key}=1", '{key}="true"', "{key}=true # all",
                "zookeeper.{key}=true", "{key}s=true", "{key}=false\n{key}=true"],
         False: ["{key}=false", "{key}=False", "{key}=no", "{key}=off", "{key}='false'", "{key}=false # none",
                 "zookeeper.{key}=false", "{key}s=false", "{key}=true\n{key}=false"]}


def ask_zookeeper(questions):
    jars = f"{servers.ZooKeeper.JAR}:/usr/share/java/servlet-api.jar:/usr/share/java/jetty9-util-ajax.jar"
    done = subprocess.run(["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Djava.security.krb5.realm=HOME",
                           "-Djava.security.krb5.kdc=127.0.0.1", "-cp", jars,
                           servers.ROOT / "test/harness/ConfigOracle.java"],
                          input="".join("\t".join(map(str, each)) + "\n" for each in questions), encoding="utf-8",
                          capture_output=True, timeout=300, check=False)
    answers = done.stdout.split("\n")[:-1]
    same(len(answers), len(questions), f"ZooKeeper's answers ({done.stderr[-2000:]})")
    return answers


def run(options, *words):
    done = subprocess.run([options.quorate, *map(str, words)], capture_output=True, text=True, timeout=120, check=False)
    return done.returncode, done.stdout + done.stderr


def site(home, encoding="utf-8"):
    """The lines of a server on which SASL is set up."""
    (home / "jaas.conf").write_bytes(JAAS.encode(encoding))
    return (f"dataDir={home}/data\nclientPort={servers.free_port()}\nclientPortAddress=127.0.0.1\n"
            f"java.security.auth.login.config={home}/jaas.conf\nenforce.auth.schemes=sasl\n"
            "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n")


def switches_are_read_as_zookeeper_reads_them(options, home):
    cases, base = [], site(home)
    for key in SWITCHES:
        for meant, forms in FORMS.items():
            for form in forms:
                path = home / f"{len(cases)}.cfg"
                path.write_text(base + form.format(key=key) + "\n")
                cases.append((key, meant, form, path))
    lost = 0
    for (key, meant, form, path), theirs in zip(cases, ask_zookeeper([("switch", case[0], case[3]) for case in cases])):
        code, said = run(options, "check-config", path)
        ours = re.search(rf"^{re.escape(key)} +(\S+)", said, re.M).group(1) if code == 0 else "refused"
        check(code in (0, INVALID), said)
        what, safe = form.format(key=key), str(SWITCHES[key]).lower()
        if theirs == "refused" or (meant == SWITCHES[key] and theirs != safe):
            lost += 1
            # Only the letter case of false is read more generously than in ZooKeeper.
            same(ours, safe if what == "admin.enableServer=False" else "refused", what)
        elif "\n" in form and meant != SWITCHES[key]:
            check(ours in (theirs, "refused"), f"{what!r}, which contradicts itself, gives {ours}")
        else:
            same(ours, theirs, what)
    check(lost > 30, f"ZooKeeper lost only {lost} protections, so the forms test little")
    return f"{len(cases)} files, of which ZooKeeper refuses or misreads {lost}"


def the_table_of_kerberos_names_is_zookeepers(_options, _home):
    """A unit test holds Quorate to the same table."""
    (_, *principals), *rows = (line.split("\t") for line in NAMES.read_text("utf-8").split("\n")[:-1])
    for row, answer in zip(rows, ask_zookeeper([("names", row[0], *principals) for row in rows])):
        same(row[1:], answer.split("\t"), row[0])
    return f"{len(rows)} rules for {len(principals)} principals"


def ignored_requirement_is_announced(options, home):
    path = home / "zoo.cfg"
    path.write_text(site(home) + "requireClientAuthScheme=sasl\n")
    for command in (["check-config"], ["import", "--dry-run", "--config"]):
        said = run(options, *command, path)[1]
        check("ZooKeeper ignores requireClientAuthScheme" in said and "with sasl will be refused" in said, said)


def empty_flags_drop_no_protection(options, home):
    member = ["--data-dir", home, "--myid", "1", "--set", f"server.1=127.0.0.1:{servers.free_port()}:1",
              "--set", "standaloneEnabled=false", "--client-port", servers.free_port()]
    same(run(options, "check-config", *member, "--tick-time", "")[0], 0, "an empty flag that protects nothing")
    for flag in ("--cluster-secret-file", "--session-require-client-saslauth"):
        code, said = run(options, "check-config", *member, flag, "")
        check(code == INVALID and f"{flag}: error" in said, said)


def over_tls(port, context, request):
    """The answer; empty if the server refuses the connection."""
    try:
        plain = socket.create_connection(("127.0.0.1", port), 60)
        with context.wrap_socket(plain, server_hostname="localhost") as link:
            link.sendall(request)
            return link.recv(4096)
    except OSError:
        return b""


def secure_ports_demand_their_certificates(options, home):
    clients, scrapers = certificates.Authority(home, "clients"), certificates.Authority(home, "scrapers")
    secure, metrics = servers.free_port(), servers.free_port()
    server = servers.Quorate(options.quorate, {
        **certificates.settings("ssl.", clients.issue("server"), clients),
        **certificates.settings("metricsProvider.ssl.", scrapers.issue("server"), scrapers, "jks"),
        "metricsProvider.httpsPort": metrics, "metricsProvider.httpHost": "127.0.0.1"})
    server.settings["server.1"] = f"127.0.0.1:1:2;127.0.0.1:{server.port};127.0.0.1:{secure}"
    try:
        server.start()
        scrape = b"GET /metrics HTTP/1.0\r\n\r\n"
        for port, own, other, request, answer in ((secure, clients, scrapers, b"srvr", b"Mode: "),
                                                  (metrics, scrapers, clients, scrape, b" 200 ")):
            trusted = own.client_context(own.issue("user"))
            waiting.until(lambda: answer in over_tls(port, trusted, request), 60, "a trusted client is served")
            same(over_tls(port, own.client_context(), request), b"", "a client without a certificate")
            same(over_tls(port, own.client_context(other.issue("user")), request), b"", "a client of the other port")
    finally:
        server.destroy()


def files_in_any_encoding(options, home):
    for encoding, is_read in (("utf-8-sig", True), ("utf-16", True), ("utf-16-be", False), ("utf-32", False)):
        (home / "zoo.cfg").write_text(site(home, encoding) + "sessionRequireClientSASLAuth=true\n")
        code, said = run(options, "check-config", home / "zoo.cfg")
        check(code == 0 if is_read else code == INVALID and "NUL bytes" in said, f"{encoding}: {said}")
    (home / "zoo.cfg").write_bytes(site(home).encode() + "audit.enable=true\r\n".encode("utf-16-le"))
    code, said = run(options, "check-config", home / "zoo.cfg")
    check(code == INVALID and "NUL bytes" in said, f"a line that PowerShell has appended: {said}")


def store_passwords_in_any_encoding(options, home):
    store = certificates.Authority(home).issue("server").key_store("p12")
    (home / "zoo.cfg").write_text(site(home) + f"secureClientPort={servers.free_port()}\n"
                                  f"secureClientPortAddress=127.0.0.1\nssl.keyStore.location={store}\n"
                                  f"ssl.keyStore.passwordPath={home}/password\nssl.clientAuth=none\n")
    for encoding in ("utf-8", "utf-8-sig", "utf-16"):
        (home / "password").write_bytes(f"{certificates.PASSWORD}\r\n".encode(encoding))
        code, said = run(options, "check-config", home / "zoo.cfg")
        check(code == 0, f"{encoding}: {said[-300:]}")


def one_secret_in_three_encodings(options, home):
    members = cluster.Cluster(options)
    for member, encoding in zip(members, ("utf-8", "utf-16", "utf-8-sig")):
        (home / encoding).write_bytes("# The secret\r\nSWYgeW91IGNhbiByZWFkIHRoaXM=\r\n".encode(encoding))
        member.settings["clusterSecretFile"] = str(home / encoding)
    with cluster.running(members):
        cluster.have_the_same(members, "/")


def properties_in_zookeepers_classes_are_known(options, home):
    """Operations 1.10. The names are the string constants of Debian's jar."""
    names = {"leader.nodelay", "follower.nodelay"}
    with zipfile.ZipFile(servers.ZooKeeper.JAR) as jar:
        for data in map(jar.read, jar.namelist()):
            for found in re.finditer(rb"\x01\x00(.)(?=zookeeper\.)", data, re.DOTALL):
                names.add(data[found.end():found.end() + found[1][0]].decode("latin-1"))
    names = {name for name in names if re.fullmatch(r"[\w.-]+\w", name)} - {"zookeeper.version"}
    check(len(names) > 100, f"only {len(names)} properties were found")
    for first in range(0, len(names), 50):  # check-config shows at most 100 warnings.
        lines = "".join(f"{name.removeprefix('zookeeper.')}=1\n" for name in sorted(names)[first:first + 50])
        (home / "zoo.cfg").write_text(site(home) + lines)
        said = run(options, "check-config", home / "zoo.cfg")[1]
        same(re.findall(r'unknown setting "([^"]+)"', said), [], "unknown settings")
    return f"{len(names)} properties"


def main():
    options = servers.arguments(__doc__).parse_args()
    options.quorate = os.path.abspath(options.quorate)
    report = Report(options.only)
    for case in (switches_are_read_as_zookeeper_reads_them, the_table_of_kerberos_names_is_zookeepers,
                 ignored_requirement_is_announced, empty_flags_drop_no_protection,
                 secure_ports_demand_their_certificates, files_in_any_encoding, store_passwords_in_any_encoding,
                 one_secret_in_three_encodings, properties_in_zookeepers_classes_are_known):
        with tempfile.TemporaryDirectory(prefix="quorate-test-protections-") as home:
            report.run(case.__name__.replace("_", " "), case, options, pathlib.Path(home))
    report.finish()


if __name__ == "__main__":
    main()
