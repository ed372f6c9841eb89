"""SASL logins with DIGEST-MD5 and GSSAPI, the sasl scheme and the audit log, with the clients that people use."""

import contextlib
import json
import logging.handlers
import os
import pathlib
import signal
import socket
import subprocess
import tempfile

from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError
from kazoo.security import make_acl

from harness import cluster, kdc, protocol, servers, waiting
from harness.cases import Failure, Report, check, same
from harness.rates import at_most
from harness.sasl import (AUTH_FAILED, AUTH_REQUIRED, DIGEST, INVALID_ACL, JAAS, NO_AUTH, PASSWORDS, SASL, WHO_AM_I,
                          digest_client, send_token)

JAVA_FLAGS = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
PROVIDER = {"authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"}
PRINCIPALS = {"server.keytab": "zookeeper/localhost", "kafka.keytab": "kafka/broker1", "alice.keytab": "alice"}


def digest_section(name, user, password):
    return f"{name} {{ {DIGEST} username={json.dumps(user)} password={json.dumps(password)}; }};\n"


class Site:
    """The JAAS files, and a server for each mechanism that most cases share."""

    def __init__(self, options, folder):
        self.options, self.folder = options, pathlib.Path(folder)
        users = " ".join(f"user_{user}={json.dumps(password)}" for user, password in PASSWORDS.items())
        self.digest = {**PROVIDER, JAAS: self.write("digest.jaas", f"// Users\nServer {{ {DIGEST} {users}; }};")}
        self.kerberos = {**PROVIDER, JAAS: self.write("kerberos.jaas", self.keytab_section("Server", "server.keytab"))}
        self.server = self.make({**self.digest, "superUser.1": "admin", "clientLoops": "2"}).start()
        self.kerberized = self.make({**self.kerberos, "sessionRequireClientSASLAuth": "true"}).start()

    def write(self, name, text):
        (self.folder / name).write_text(text)
        return str(self.folder / name)

    def keytab_section(self, name, keytab):
        return (f"{name} {{ com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true "
                f'useTicketCache=false keyTab="{self.folder / keytab}" '
                f'principal="{PRINCIPALS[keytab]}@{kdc.REALM}"; }};\n')

    def make(self, settings):
        return servers.Quorate(self.options.quorate, settings, keep=self.options.keep)

    def run(self, *words, code=0, **variables):
        done = subprocess.run([self.options.quorate, *map(str, words)], env={**os.environ, **variables}, text=True,
                              capture_output=True, stdin=subprocess.DEVNULL, timeout=120)
        said = done.stdout + done.stderr
        check(done.returncode == code if code is not None else done.returncode != 0,
              f"{words} ended with {done.returncode}: {said}")
        check("hunter2" not in said, f"a password is shown: {said}")
        return said

    def check_config(self, settings, code):
        lines = {"dataDir": self.folder / "unused", "clientPort": servers.free_port(), "admin.enableServer": "false",
                 "clientPortAddress": "127.0.0.1", **settings}
        return self.run("check-config", self.write("zoo.cfg", "".join(f"{k}={v}\n" for k, v in lines.items())),
                        code=code)


@contextlib.contextmanager
def running(server):
    try:
        yield server.start()
    finally:
        server.destroy()


def attempt(server, user, password=None):
    """A connection, and the error with which its login ended."""
    connection = protocol.opened(server.port)
    client = digest_client(user, password)
    error, proof = send_token(connection, client.process(send_token(connection, b"")[1]))
    if proof:
        client.process(proof)
    return connection, error


def logged_in(server, user):
    connection, error = attempt(server, user)
    same(error, 0, f"the login of {user}")
    return connection


def only(user):
    return [(protocol.ALL, "sasl", user)]


def acls_name_sasl_users(site):
    bob, ann, named_super, admin = (logged_in(site.server, user) for user in PASSWORDS)
    same(ann.create("/bobs", acl=only("bob")).error, 0, "create")
    same([each.get("/bobs").error for each in (bob, ann, named_super, admin)], [0, NO_AUTH, NO_AUTH, 0], "reads")
    same([each.set("/bobs", b"").error for each in (bob, ann, named_super, admin)], [0, NO_AUTH, NO_AUTH, 0], "writes")
    for entry in (("sasl", "a@b@c"), ("x509", "CN=disabled"), ("quorate", "sasl")):
        same(bob.create("/bad", acl=[(protocol.ALL, *entry)]).error, INVALID_ACL, entry)
    same(sorted(admin.call(WHO_AM_I).body[0]), [("ip", "127.0.0.1"), ("sasl", "admin"), ("super", "")], "whoAmI")


def any_sasl_user(site):
    """Protocol 6.3: letAnySaslUserDoX."""
    settings = {**site.digest, "letAnySaslUserDoX": "anyone"}
    with cluster.running(cluster.Cluster(site.options, 3, settings)) as members:
        leader = members.leader()
        follower = members.followers(leader)[0]
        ann, bob, anonymous = logged_in(follower, "ann"), logged_in(follower, "bob"), protocol.opened(follower.port)
        same(anonymous.auth("digest", b"anyone:x").error, 0, "a digest login")
        same(anonymous.create("/staff", acl=only("anyone")).error, 0, "create")
        same([each.get("/staff").error for each in (ann, bob, anonymous)], [0, 0, NO_AUTH], "reads")
        same([each.set("/staff", b"").error for each in (ann, bob, anonymous)], [0, 0, NO_AUTH], "writes")
        said = site.run("access", "check", "sasl:ann", "/staff", "--server", members.hosts(), "--auth", "super:secret")
        check("read: yes, write: yes" in said, said)
        same(ann.create("/staff/own", acl=[(protocol.ALL, "auth", "")]).error, 0, "a create for its creator alone")
        same([each.get("/staff/own").error for each in (ann, bob)], [0, NO_AUTH], "reads of that znode")
        same(sorted(ann.call(WHO_AM_I).body[0]), [("ip", "127.0.0.1"), ("sasl", "ann")], "whoAmI")
        leader.kill()
        leader.start()
        cluster.have_the_same_digests(members)
    check("has no effect without SASL" in site.check_config({"letAnySaslUserDoX": "anyone"}, 0), "no warning")


def super_password_replaces_that_of_the_file(site):
    with running(site.make({**site.digest, "SASLAuthenticationProvider.superPassword": "hunter2-new"})) as server:
        same([attempt(server, "super", each)[1] for each in ("hunter2-new", PASSWORDS["super"])], [0, AUTH_FAILED],
             "logins with the new and the old password")
        check("hunter2" not in server.log_tail(1000), "the log has a password")


def sighup_reloads_the_users(site):
    def name_users(*users):
        options = " ".join(f"user_{user}={json.dumps(PASSWORDS[user])}" for user in users)
        return site.write("reloaded.jaas", f"Server {{ {DIGEST} {options}; }};")

    with running(site.make({JAAS: name_users("ann")})) as server:
        name_users("bob")
        same([attempt(server, user)[1] for user in ("ann", "bob")], [0, AUTH_FAILED], "logins before the signal")
        server.process.send_signal(signal.SIGHUP)
        waiting.until(lambda: attempt(server, "bob")[1] == 0, 60, "the new user logs in", every=0.2)
        same(attempt(server, "ann")[1], AUTH_FAILED, "the login of the removed user")
        site.write("reloaded.jaas", "Server {")
        server.process.send_signal(signal.SIGHUP)
        waiting.until(lambda: logged_in(server, "bob") and "users stay as they were" in server.log_tail(), 60,
                      "the warning", every=0.2)


def wrong_logins_are_refused(site):
    logged_in(site.server, "ann")
    for user, password in (("stranger", PASSWORDS["ann"]), ("ann", "hunter2-wrong")):
        connection, error = attempt(site.server, user, password)
        same(error, AUTH_FAILED, user)
        connection.expect_closed()
    first, second = protocol.opened(site.server.port), protocol.opened(site.server.port)
    response = digest_client("ann").process(send_token(first, b"")[1])
    send_token(second, b"")
    same(send_token(second, response)[0], AUTH_FAILED, "a response to another connection's challenge")
    # A request that is sent behind the last token is served with the new identity.
    first.send(SASL, protocol.buffer(response))
    first.send(1, protocol.create_body("/anns", acl=[(protocol.ALL, "auth", "")]))
    first.receive()
    same(first.receive_reply(1).error, 0, "the pipelined create")
    waiting.until(lambda: "SASL login from 127.0.0.1 failed" in site.server.log_tail(), 30, "a line in the log")
    check("hunter2" not in site.server.log_tail(1000) + site.server.four_letter_word("conf").decode(), "a password")


def sasl_can_be_required(site):
    anonymous = protocol.opened(site.kerberized.port)
    same(anonymous.get("/").error, AUTH_REQUIRED, "a read without a login")
    anonymous.expect_closed()
    same(send_token(protocol.opened(site.kerberized.port), b"no ticket")[0], AUTH_REQUIRED, "a bad token")


def attempts_have_limits(site):
    settings = {**site.digest, "allowSaslFailedClients": "true", "nio.sessionlessCnxnTimeout": "3000"}
    with running(site.make(settings)) as server:
        slow = protocol.opened(server.port)
        send_token(slow, b"")
        large = protocol.opened(server.port)
        large.send(SASL, protocol.buffer(b"x" * 65537))
        large.expect_closed()
        kept, error = attempt(server, "ann", "wrong")
        same((error, kept.call(WHO_AM_I).body[0]), (0, [("ip", "127.0.0.1")]), "a failed client that is kept")
        slow.expect_closed(60)
        check(server.logs("exceeded a size, time or rate limit"), server.log_tail())


def configuration_is_honoured_or_refused(site):
    check("no client can log in with SASL" in site.check_config(PROVIDER, 0), "a provider alone")
    check("superUser=super" in site.check_config({**site.digest, "jaasLoginRenew": "3600000"}, 0), "user_super")
    broken = site.write("broken.jaas", f'Server {{\n {DIGEST} user_bob="hunter2" }};')
    no_key = site.write("no-key.jaas", site.keytab_section("Server", "server.keytab").replace("localhost", "other"))
    for settings, reason in (({**PROVIDER, "requireClientAuthScheme": "sasl"}, "would reject every client"),
                             ({JAAS: broken}, "line 2"), ({JAAS: site.folder / "none"}, "cannot be read"),
                             ({JAAS: no_key}, "zookeeper/other"),
                             ({**site.kerberos, "security.auth_to_local": "RULE:[x]"}, "rule 1"),
                             ({"audit.enable": "true", "audit.file": site.folder / "none/log"}, "audit log")):
        said = site.check_config(settings, 2)
        check(reason in said, said)


@contextlib.contextmanager
def kazoo_client(server, **options):
    client = KazooClient(f"localhost:{server.port}", timeout=30, **options)
    try:
        client.start(60)
        yield client
    finally:
        client.stop()
        client.close()


def kazoo_logs_in(site):
    def options(user, password):
        return {"mechanism": "DIGEST-MD5", "username": user, "password": password}

    with kazoo_client(site.server) as anonymous:
        for login in ({"auth_data": [("sasl", "ann:hunter2-a")]}, {"sasl_options": options("ann", "hunter2-a")}):
            with kazoo_client(site.server, **login) as ann:
                path = ann.create("/kazoo", acl=[make_acl("sasl", "ann", all=True)], sequence=True)
                ann.get(path)
                with contextlib.suppress(NoAuthError):
                    anonymous.get(path)
                    raise Failure("an anonymous client read the znode")
    # The state AUTH_FAILED passes at once, but kazoo's log keeps it.
    logger, records = logging.Logger("kazoo"), logging.handlers.BufferingHandler(1000)
    logger.addHandler(records)
    refused = KazooClient(f"127.0.0.1:{site.server.port}", sasl_options=options("baduser", "bad"), logger=logger)
    refused.start_async()
    waiting.until(lambda: any("AUTH_FAILED" in str(each.msg) for each in records.buffer), 60, "kazoo's login fails")
    refused.stop()
    os.environ["KRB5_CLIENT_KTNAME"] = str(site.folder / "alice.keytab")
    try:
        with kazoo_client(site.kerberized, sasl_options={"mechanism": "GSSAPI"}) as alice:
            path = alice.create("/kazoo", acl=[make_acl("auth", "", all=True)])
            same(alice.get_acls(path)[0][0].id.id, f"alice@{kdc.REALM}", "the identity")
    finally:
        del os.environ["KRB5_CLIENT_KTNAME"]
    # kazoo has left its ticket in the cache, as kinit would.
    site.run("get", path, "--server", f"localhost:{site.kerberized.port}", "--kerberos")


def java_client_and_zkcli(site):
    sections = (digest_section("Client", "bob", PASSWORDS["bob"]) + digest_section("Wrong", "bob", "wrong") +
                site.keytab_section("Kafka", "kafka.keytab"))
    flags = [*JAVA_FLAGS, f"-D{JAAS}={site.write('java.jaas', sections)}",
             f"-Djava.security.krb5.conf={os.environ['KRB5_CONFIG']}"]
    short = {**site.kerberos, "kerberos.removeHostFromPrincipal": "true", "kerberos.removeRealmFromPrincipal": "true"}
    with running(site.make(short)) as shortening:
        logins = (("Client", site.server), ("Wrong", site.server), ("Kafka", site.kerberized), ("Kafka", shortening))
        words = [word for section, server in logins for word in (section, f"127.0.0.1:{server.port}")]
        done = subprocess.run(["java", *flags, "-cp", servers.ZooKeeper.JAR,
                               servers.ROOT / "test/scenarios/SaslClient.java", *words],
                              capture_output=True, text=True, timeout=300)
    same([line[6:] for line in done.stdout.splitlines() if line.startswith("login ")],
         ["bob", "AuthFailed", f"kafka/broker1@{kdc.REALM}", "kafka"], f"logins ({done.stderr[-2000:]})")
    done = subprocess.run(["/usr/share/zookeeper/bin/zkCli.sh", "-server", f"127.0.0.1:{site.server.port}", "whoami"],
                          env={**os.environ, "CLIENT_JVMFLAGS": " ".join(flags)}, capture_output=True, text=True,
                          timeout=300)
    check("sasl: bob" in done.stdout, done.stdout + done.stderr)


def commands_log_in_with_a_password(site, server=None):
    port = (server or site.server).port
    to = ("--server", f"127.0.0.1:{port}")
    same(logged_in(server or site.server, "ann").create("/secret", b"bobs data", acl=only("bob")).error, 0, "create")
    jaas = site.write("client.jaas", digest_section("Client", "bob", PASSWORDS["bob"]))
    password = site.write("password", PASSWORDS["bob"] + "\n")
    for said in (site.run("get", "/secret", *to, "--sasl-user", "bob", "--sasl-password-file", password),
                 site.run("get", "/secret", *to, QUORATE_SASL_USER="bob", QUORATE_SASL_PASSWORD=PASSWORDS["bob"]),
                 site.run("get", "/secret", *to, "--jaas", jaas)):
        check("bobs data" in said, said)
    site.run("get", "/secret", *to, code=None)
    said = site.run("get", "/", *to, "--sasl-user", "bob", code=None, QUORATE_SASL_PASSWORD="hunter2-wrong")
    check("refused the SASL login" in said, said)


def commands_log_in_with_kerberos(site, server=None):
    to = ("--server", f"localhost:{(server or site.kerberized).port}")
    kafka = ("--keytab", site.folder / "kafka.keytab")
    site.run("create", "/kafkas", "x", "--acl", f"sasl:kafka/broker1@{kdc.REALM}:r", *to, *kafka)
    site.run("get", "/kafkas", *to, QUORATE_JAAS=site.write("k.jaas", site.keytab_section("Client", "kafka.keytab")))
    site.run("get", "/kafkas", *to, "--keytab", site.folder / "alice.keytab", code=None)
    said = site.run("get", "/", *to, *kafka, "--sasl-service", "nobody/localhost", code=None)
    check("not found in Kerberos database" in said, said)


def rules_use_javas_expressions(site):
    rules = rf"RULE:[2:$1.$2@$0](.*@\Q{kdc.REALM}\E)s/[^\w]//g"
    settings = {**site.kerberos, "kerberos.removeHostFromPrincipal": "true",
                "kerberos.removeRealmFromPrincipal": "true"}
    said = site.check_config({**settings, "security.auth_to_local": rules}, 2)
    check(r"write \\Q" in said.replace("\\" * 4, "\\" * 2), f"single backslashes in a file: {said}")
    with running(site.make({**settings, "security.auth_to_local": rules.replace("\\", "\\\\")})) as server:
        to = ("--server", f"localhost:{server.port}", "--keytab", site.folder / "kafka.keytab")
        site.run("create", "/mapped", "x", "--acl", "sasl:kafkabroker1QUORATETEST:r", *to)
        site.run("get", "/mapped", *to)


def unwritable_replay_cache_is_named(site):
    server, cache = site.make(site.kerberos), site.folder / "cache"
    server.wrapper = ("env", f"KRB5RCACHEDIR={cache}")
    login = ("ls", "/", "--server", f"localhost:{server.port}", "--keytab", site.folder / "alice.keytab")
    with running(server):
        said = site.run("check-config", server.config_path, KRB5RCACHEDIR=str(cache))
        check(f"replay cache {cache}/krb5_" in said and "set the environment variable KRB5RCACHEDIR" in said, said)
        site.run(*login, code=None)
        waiting.until(lambda: "failed: the Kerberos replay cache" in server.log_tail(), 60, "the log names the cause")
        cache.mkdir()
        site.run(*login)
        check("replay" not in site.run("check-config", server.config_path, KRB5RCACHEDIR=str(cache)), "a false alarm")


def other_commands_log_in(site):
    to = f"localhost:{site.kerberized.port}"
    login = ("--keytab", site.folder / "alice.keytab")
    site.run("members", "list", "--servers", to, *login)
    site.run("status", "--server", to, *login)
    site.run("lock", "--server", to, *login, "/lock", "--", "true")
    site.run("bench", "--servers", to, *login, "--connections", "2", "--seconds", "0.1", "--warmup", "0")
    with running(site.make({})) as plain:
        said = site.run("ls", "/", "--server", f"127.0.0.1:{plain.port}", "--sasl-user", "bob", code=None,
                        QUORATE_SASL_PASSWORD="x")
    check("does not offer" in said, said)


def silent_kdc_does_not_hold_the_client(site):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        config = site.write("silent.conf", kdc.client_config(silent.getsockname()[1]))
        said = site.run("ls", "/", "--server", f"localhost:{site.kerberized.port}", "--connect-timeout", "500",
                        "--keytab", site.folder / "alice.keytab", code=None, KRB5_CONFIG=config)
    check("Kerberos" not in said and "KDC" not in said, f"it waited for the library to give up: {said}")


class SaslZooKeeper(servers.ZooKeeper):
    def command(self):
        java, *rest = super().command()
        return [java, f"-D{JAAS}={self.settings[JAAS]}", f"-Djava.security.krb5.conf={os.environ['KRB5_CONFIG']}",
                *rest]


def commands_against_zookeeper(site):
    with running(SaslZooKeeper(site.digest)) as server:
        commands_log_in_with_a_password(site, server)
    with running(SaslZooKeeper(site.kerberos)) as server:
        commands_log_in_with_kerberos(site, server)


def audited(path):
    """The lines of an audit log, each without its time and session."""
    lines = [line.split("audit.Slf4jAuditLogger: ", 1)[1] for line in path.read_text().split("\n")[:-1]
             if "audit.Slf4jAuditLogger: " in line]
    return [" ".join(field for field in line.split("\t") if not field.startswith("session=0x")) for line in lines]


def write_one_of_each(bob):
    bob.create("/a", acl=only("bob"))
    bob.create("/a/e", flags=3)
    bob.call(21, protocol.create_ttl_body("/t", b"", protocol.OPEN_ACL, 5, 600000))
    bob.get("/a")
    bob.set("/a", b"hunter2")
    bob.call(7, protocol.set_acl_body("/a", [*only("bob"), (protocol.READ, "digest", "eve:hash")]))
    bob.delete("/no\nresult=success\t")
    bob.call(14, protocol.multi_body([(1, protocol.create_body("/m")), (2, protocol.path_and_number("/m", -1))]))
    bob.call(14, protocol.multi_body([(1, protocol.create_body("/m")), (1, protocol.create_body("/m"))]))
    bob.close_session()
    return [f"user=bob,127.0.0.1 ip=127.0.0.1 operation={line}" for line in (
        "create znode=/a znode_type=persistent result=success",
        "create znode=/a/e0000000000 znode_type=ephemeral_sequential result=success",
        "create znode=/t znode_type=persistent_with_ttl result=success",
        "setData znode=/a result=success",
        "setAcl znode=/a acl=sasl:bob:cdrwa,digest:eve:r result=success",
        "delete znode=/no\\x0aresult=success\\x09 result=failure",
        "create znode=/m znode_type=persistent result=success",
        "delete znode=/m result=success",
        "multiOperation result=failure",
        "ephemeralZNodeDeletionOnSessionCloseOrExpire znode=/a/e0000000000 result=success")]


def cluster_audits_each_write_once(site):
    members = cluster.Cluster(site.options, settings={**site.digest, "audit.enable": "true"})
    own, other, third = members
    log = own.home / "audit.log"
    own.settings["audit.file"] = str(log)
    del third.settings[JAAS], third.settings["authProvider.1"]  # It must apply the same ACLs all the same.
    with cluster.running(members):
        site.run("members", "transfer", "2", "--servers", members.hosts(), "--auth", "super:secret")
        wanted = write_one_of_each(logged_in(own, "bob"))
        same(cluster.synced(third).get("/a").error, NO_AUTH, "the znode at a server without SASL")
        own.stop()
        same(audited(log)[1:-1], wanted, "the audit log")
        check(audited(log)[-1].endswith("operation=serverStop result=invoked"), audited(log)[-1])
        own.start()
        waiting.until(lambda: len(audited(log)) >= len(wanted) + 3, 30, "the start is audited")
        rotated = log.rename(own.home / "audit.log.1")
        same(logged_in(own, "bob").set("/a", b"").error, 0, "a write after the restart")
        own.stop()
        same(len(audited(rotated)), len(wanted) + 3, "lines after the log was replayed")
        same(audited(log)[0], wanted[3], "the first line after the rotation")
        other.stop()
        same([line.split()[1] for line in audited(other.log_path)], ["operation=serverStart", "operation=serverStop"],
             "another server's standard error")


def caps_apply_to_sasl_users(site):
    with running(site.make(site.digest)) as server:
        site.run("limit", "set", "--identity", "sasl:ann", "--requests", 20, "--server", f"127.0.0.1:{server.port}",
                 "--auth", "super:secret")
        waiting.until(lambda: cluster.figures(server).get("caps") == "1", 60, "the server enforces the cap")
        bob, ann = logged_in(server, "bob"), logged_in(server, "ann")
        for _ in range(50):
            bob.exists("/")
        same(cluster.figures(server)["requests_delayed_by_caps"], "0", "the delayed requests of another user")
        with at_most(20, 50, "requests"):
            for _ in range(50):
                ann.exists("/")


CASES = (acls_name_sasl_users, wrong_logins_are_refused, sasl_can_be_required, attempts_have_limits,
         configuration_is_honoured_or_refused, kazoo_logs_in, java_client_and_zkcli, commands_log_in_with_a_password,
         commands_log_in_with_kerberos, other_commands_log_in, silent_kdc_does_not_hold_the_client,
         rules_use_javas_expressions, unwritable_replay_cache_is_named, commands_against_zookeeper,
         cluster_audits_each_write_once, caps_apply_to_sasl_users, any_sasl_user,
         super_password_replaces_that_of_the_file, sighup_reloads_the_users)


def main():
    options = servers.arguments(__doc__).parse_args()
    report = Report(options.only)
    with tempfile.TemporaryDirectory(prefix="quorate-test-sasl-") as folder, kdc.running(folder, PRINCIPALS):
        site = Site(options, folder)
        for case in CASES:
            report.run(case.__name__.replace("_", " "), case, site,
                       before_failure=lambda: site.server.log_tail(5) + "\n" + site.kerberized.log_tail(5))
    report.finish()


if __name__ == "__main__":
    main()
