"""The peer port with a cluster secret, certificates and SASL: rolling changes lose no write, and strangers stay out."""

import concurrent.futures
import secrets
import socket
import ssl
import subprocess
import time

from harness import cases, certificates, protocol, servers, waiting
from harness.cases import check, same
from harness.cluster import Cluster, figures, have_the_same_digests, running, synced
from harness.peer_security import (SETTINGS, answer_to, await_followers, await_line, change, is_refused, jaas_file,
                                   log_of, roll, secret_file)

PLAINTEXT_WARNING = "neither encrypted nor authenticated"


def tls_is_refused(port, context):
    with socket.create_connection(("127.0.0.1", port), timeout=60) as plain:
        try:
            with context.wrap_socket(plain, server_hostname="127.0.0.1") as stranger:
                return stranger.recv(1) == b""
        except (ssl.SSLError, ConnectionError):
            return True


def resyncs_from_snapshot(cluster):
    """An empty server joins and receives a snapshot that is larger than the socket buffers."""
    member = cluster.members[3]
    if member.is_running():
        member.stop()
    cluster.wipe(member)
    leader = cluster.leader()
    client = protocol.opened(leader.port)
    for number in range(12):
        same(client.create(f"/large{number}", secrets.token_bytes(900_000)).error, 0, "create")
    for number in range(1000):
        client.send(1, protocol.create_body(f"/small{number}", b""))
    for number in range(1000):
        same(client.receive_reply(1).error, 0, "create")
    start = member.log_path.stat().st_size
    member.start()
    reader = synced(member)
    same(reader.get("/large11").body[0], client.get("/large11").body[0], "data at the server that joined")
    have_the_same_digests(cluster)
    waiting.until(lambda: "resyncing from the leader" in log_of(member, start), 30, "the server joins by a snapshot")


def nothing_shows(options, cluster, *words):
    for member in cluster:
        done = subprocess.run([options.quorate, "check-config", member.config_path], capture_output=True, text=True,
                              timeout=60)
        same(done.returncode, 0, f"check-config: {done.stdout}{done.stderr}")
        shown = log_of(member) + done.stdout + done.stderr
        shown += member.four_letter_word("conf").decode() if member.is_running() else ""
        check(not any(word in shown for word in words), f"server {member.number} shows a secret")


def cluster_secret(options):
    old, new = secrets.token_urlsafe(32), secrets.token_urlsafe(32)
    cluster = Cluster(options, settings=SETTINGS)
    with running(cluster):
        first, port = cluster.members[1], cluster.peer_ports[1]
        roll(cluster, {"clusterSecretFile": secret_file(cluster, old), "portUnification": "true"})
        await_line(first, "did not accept the cluster secret, so the connection is plaintext")
        start = first.log_path.stat().st_size
        roll(cluster, {"portUnification": None})
        roll(cluster, {"clusterSecretFile": secret_file(cluster, new, old)})
        roll(cluster, {"clusterSecretFile": secret_file(cluster, new)})
        check(PLAINTEXT_WARNING not in log_of(first, start), "a protected server warns of plaintext")

        is_refused(cluster, {"clusterSecretFile": secret_file(cluster, old)}, "the same secret", "the same secret")
        is_refused(cluster, {"clusterSecretFile": None}, "it does not use TLS", "it uses TLS")
        same(answer_to(port, b"QUORPEER" + bytes(200)), b"", "the answer to a plaintext greeting")
        check(tls_is_refused(port, ssl._create_unverified_context()), "TLS without the secret is accepted")
        resyncs_from_snapshot(cluster)
        nothing_shows(options, cluster, old, new)


def handshake_limits(options):
    """One server of a cluster that has not formed yet: the limits hold during bootstrap too."""
    cluster = Cluster(options, settings=SETTINGS)
    try:
        path = secret_file(cluster, secrets.token_urlsafe(32))
        for member in cluster:
            change(member, {"clusterSecretFile": path})
        first, port = cluster.members[1].launch(), cluster.peer_ports[1]
        await_line(first, "use TLS with the cluster secret")
        with socket.create_connection(("127.0.0.1", port)) as stopping:  # As a server that stops in mid-handshake.
            stopping.sendall(b"\x16\x03\x01\x01\x00")
        await_line(first, "the connection was closed during the handshake")
        check("same secret" not in log_of(first), "a closed connection is reported as a wrong secret")
        answer_to(port, b"\x16\x03\x01\x01\x00")  # A record that never ends.
        await_line(first, "the handshake timed out")
        fragment = b"\x16\x03\x01\x40\x00" + b"\x01\xff\xff\xff" + bytes(0x4000 - 4)  # Of a 16 MiB ClientHello.
        check(len(answer_to(port, fragment)) < 100, "an oversized handshake is answered")
        for _ in range(300):
            answer_to(port, b"\x16\x03\x01\x00\x04\x01\x00\x00\x00")
        for member in cluster.followers(first):
            member.launch()
        await_followers(cluster, 2)
    finally:
        cluster.destroy()


def quorum_tls(options):
    """Each server has an address and a certificate of its own."""
    cluster = Cluster(options, settings=SETTINGS)
    home = cluster.members[1].home
    authority, foreign = certificates.Authority(home, "ours"), certificates.Authority(home, "foreign")
    for member in cluster:
        for other, port in cluster.peer_ports.items():
            member.settings[f"server.{other}"] = f"127.0.0.{10 + other}:{port}:{cluster.election_ports[other]}"

    def stores(issuer, name, host, **how):
        return certificates.settings("ssl.quorum.", issuer.issue(name, hosts=[host], **how), authority)

    with running(cluster):
        roll(cluster, lambda member: {"portUnification": "true",
                                      **stores(authority, f"server{member.number}", f"127.0.0.{10 + member.number}")})
        roll(cluster, {"sslQuorum": "true"})
        roll(cluster, {"portUnification": None})
        is_refused(cluster, stores(foreign, "alien", "127.0.0.13"), "the certificate was refused", "unknown ca")
        is_refused(cluster, stores(authority, "old", "127.0.0.13", expired=True), "expired", "expired")
        is_refused(cluster, stores(authority, "elsewhere", "other.example"), "not valid for the host", "see its log")
        # Another member's certificate, which is also valid for the address that the connection comes from.
        borrowed = authority.issue("borrowed", hosts=["127.0.0.12", "127.0.0.1"])
        is_refused(cluster, certificates.settings("ssl.quorum.", borrowed, authority), "not valid for the host",
                   "see its log")
        is_refused(cluster, {"sslQuorum": None}, "it does not use TLS", "it uses TLS")
        change(cluster.members[3], stores(authority, "unchecked", "other.example"))
        for member in cluster:
            member.stop()
            change(member, {"ssl.quorum.hostnameVerification": "false"})
        cluster.start()


def stores_for_each_role(options):
    """One authority signs the certificates for accepting connections, and another those for opening them."""
    cluster = Cluster(options, settings=SETTINGS)
    home = cluster.members[1].home
    of_servers, of_clients = certificates.Authority(home, "servers"), certificates.Authority(home, "clients")
    accepting, connecting = of_servers.issue("accepting"), of_clients.issue("connecting", days=9)
    for member in cluster:
        change(member, {"sslQuorum": "true", **certificates.settings("ssl.quorum.", accepting, of_servers),
                        "ssl.quorum.client.keyStore.location": str(connecting.key_store("jks")),
                        "ssl.quorum.client.keyStore.password": certificates.PASSWORD,
                        "ssl.quorum.server.trustStore.location": str(of_clients.pem)})
    first, secure_port = cluster.members[1], servers.free_port()
    change(first, {"secureClientPort": secure_port, "secureClientPortAddress": "127.0.0.1",
                   **certificates.settings("ssl.", accepting, of_servers),
                   "ssl.server.trustStore.location": str(of_clients.pem)})
    with running(cluster):
        await_followers(cluster, 2)
        same(figures(first)["tls_quorum_key_store_expiry_seconds"], str(connecting.expiry), "the first expiry")
        for key, code in ((connecting, 0), (accepting, 1)):
            done = subprocess.run([options.quorate, "status", "--server", f"127.0.0.1:{secure_port}", "--tls-ca",
                                   of_servers.pem, "--tls-key", key.pem], capture_output=True, timeout=60, check=False)
            same(done.returncode, code, f"the client port with {key.pem}: {done}")
        shared = {"ssl.quorum.client.keyStore.location": None, "ssl.quorum.server.trustStore.location": None}
        is_refused(cluster, shared, "the certificate was refused", "unknown ca")
        first.stop()
        change(first, {"ssl.quorum.client.keyStore.location": str(of_clients.issue("renewed").pem)})
        first.launch()
        await_followers(cluster, 1)
        of_clients.issue("renewed", days=40)
        await_line(first, "reloaded the outbound quorum certificates")
        nothing_shows(options, cluster, certificates.PASSWORD)


def failing_neighbours(options):
    """Wrong SASL messages use up the budget of an address. A certificate from there waits, and is not refused."""
    cluster = Cluster(options, settings=SETTINGS)
    try:
        first, port = cluster.members[1], cluster.peer_ports[1]
        authority = certificates.Authority(first.home, "ours")
        own = authority.issue("all", hosts=["127.0.0.1"])
        change(first, {"portUnification": "true", "quorum.auth.enableSasl": "true", **jaas_file(cluster, "a", "a"),
                       **certificates.settings("ssl.quorum.", own, authority)})
        await_line(first.launch(), "accepts plaintext as well as TLS")
        context = authority.client_context(own)
        context.maximum_version = ssl.TLSVersion.TLSv1_2  # Its handshake ends with the server's verdict.
        began = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(4) as neighbours:
            guesses = [neighbours.submit(answer_to, port, b"QUORSASL\x00\xff\xff") for _ in range(140)]
            for guess in guesses[::10]:
                guess.result()
                with socket.create_connection(("127.0.0.1", port), timeout=60) as plain:
                    context.wrap_socket(plain, server_hostname="127.0.0.1").close()
        check(time.monotonic() - began > 2.5, "more than 80 failures and then 20 a second are answered")
    finally:
        cluster.destroy()


def quorum_sasl(options):
    password, wrong = secrets.token_hex(12), secrets.token_hex(12)
    keys = [f"quorum.auth.{name}" for name in ("enableSasl", "learnerRequireSasl", "serverRequireSasl")]
    with running(Cluster(options, settings=SETTINGS)) as cluster:
        roll(cluster, {keys[0]: "true", **jaas_file(cluster, password, password)})
        roll(cluster, {keys[1]: "true"})
        roll(cluster, {keys[2]: "true"})
        is_refused(cluster, jaas_file(cluster, wrong, wrong), "SASL authentication", "SASL authentication")
        is_refused(cluster, dict.fromkeys(keys), "it does not use SASL", "peer port was refused")
        check(len(answer_to(cluster.peer_ports[1], b"QUORSASL\x00\xff\xff")) < 100, "an oversized token is answered")
        nothing_shows(options, cluster, password, wrong)

        # Inside TLS, from bootstrap on.
        authority = certificates.Authority(cluster.members[1].home, "ours")
        stores = certificates.settings("ssl.quorum.", authority.issue("all", hosts=["127.0.0.1"]), authority)
        for member in cluster:
            if member.is_running():
                member.stop()
            cluster.wipe(member)
            change(member, {"sslQuorum": "true", **stores})
        cluster.start()
        is_refused(cluster, jaas_file(cluster, wrong, wrong), "SASL authentication", "SASL authentication")


def main():
    options = servers.arguments(__doc__.splitlines()[0]).parse_args()
    report = cases.Report(options.only)
    report.run("the cluster secret is turned on and rotated under load", cluster_secret, options)
    report.run("handshakes are limited in time and size", handshake_limits, options)
    report.run("failed handshakes are slowed, and block no valid one", failing_neighbours, options)
    report.run("sslQuorum is turned on under load, and refuses bad certificates", quorum_tls, options)
    report.run("each role of TLS has stores of its own", stores_for_each_role, options)
    report.run("quorum.auth is turned on under load, and refuses wrong passwords", quorum_sasl, options)
    report.finish()


if __name__ == "__main__":
    main()
