"""`quorate migrate` (docs/live-migration.md): Quorate follows real ZooKeeper ensembles, and takes over under load.

Three switches run by default. --long runs 50, on three and five servers of ZooKeeper 3.8 and 3.9.
"""

import itertools
import json
import logging
import re
import shutil
import signal
import socket
import threading

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import KazooException

from harness import cases, certificates, java_systems, kdc, protocol, servers, waiting, web
from harness.application import nothing_is_missing, reader
from harness.cases import check, same
from harness.cluster import figures, have_the_same_digests, role, synced
from harness.command_line import run, says
from harness.conda import Unavailable
from harness.java import JARS
from harness.migration import derived_password, listing
from harness.takeover import SWITCH, TIMEOUT_MS, ZOOKEEPER_JARS, Takeover, ZooKeeper38, compiled

NOT_READ_ONLY = -119


class Load:
    """A kazoo and a Curator client, which each hold a lock and write until the case ends."""

    def __init__(self, move):
        self.curator = move.programs.start(
            "java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp",
            compiled(servers.ROOT / "test/scenarios/LockedWriter.java", JARS), "LockedWriter",
            move.hosts(), "/curator", "/load/c")
        self.kazoo = KazooClient(move.hosts(), timeout=120, connection_retry={"max_tries": -1, "max_delay": 0.2})
        self.states, self.written, self.is_ending = [], [], threading.Event()
        self.kazoo.add_listener(self.states.append)
        self.kazoo.start(120)
        move.callback(self.kazoo.close)
        move.callback(self.kazoo.stop)
        check(self.kazoo.Lock("/kazoo").acquire(timeout=120), "kazoo has no lock")
        self.holders = {"/kazoo": self.kazoo.client_id[0], "/curator": int(self.curator.line("holds ", 120))}
        threading.Thread(target=self._write, daemon=True).start()
        move.callback(self.is_ending.set)

    def _write(self):
        while not self.is_ending.wait(0.01):
            for result in [self.kazoo.create_async("/load/k", b"x" * 100, sequence=True) for _ in range(4)]:
                try:
                    self.written.append(result.get())
                except KazooException:
                    pass  # Its outcome is unknown.

    def acknowledged(self):
        return list(self.written), [line[6:] for line in self.curator.lines() if line.startswith("wrote ")]

    def await_progress(self):
        """Both have written again. kazoo's fifth write was certainly sent after this call."""
        wanted = [len(writes) + 10 for writes in self.acknowledged()]
        waiting.until(lambda: all(len(writes) >= count for writes, count in zip(self.acknowledged(), wanted)), 120,
                      "both clients get writes acknowledged", every=0.1)

    def check_nothing_is_lost(self, cluster):
        """Returns the number of writes that were checked."""
        paths = list(itertools.chain(*self.acknowledged()))
        same(len(set(paths)), len(paths), "distinct names among the acknowledged ones")
        for member in cluster:
            with reader(member) as client:
                nothing_is_missing(paths, [f"/load/{name}" for name in client.children("/load").body[0]], "writes")
                for path, session in self.holders.items():
                    names = client.children(path).body[0]
                    same([client.exists(f"{path}/{name}").body[0].ephemeral_owner for name in names], [session], path)
            same(figures(member)["stale_sessions_expired"], "0", "expired sessions")
        check(KazooState.LOST not in self.states, "kazoo has lost its session")
        same(self.kazoo.client_id[0], self.holders["/kazoo"], "kazoo's session")
        check("state LOST" not in self.curator.lines(), "Curator has lost its session")
        return len(paths)


# ---- Faults. Each begins a switch, and returns when that has ended, one way or the other.


def seals_of(move, number):
    return sum(line.startswith("sealed; waiting") for line in move.sealers[number].lines())


def tell(move, numbers, number):
    for each in numbers:
        move.sealers[each].process.send_signal(number)


def held_switch(move, last):
    """Begins a switch that cannot go on, because the sealer `last` is stopped. All other servers are sealed."""
    others = [number for number in move.sealers if number != last]
    while True:
        move.prepare()
        before = [seals_of(move, number) for number in others]
        tell(move, [last], signal.SIGSTOP)
        switch = move.programs.start(*move.words(*SWITCH))

        def are_sealed():
            return all(seals_of(move, number) > count for number, count in zip(others, before))

        waiting.until(lambda: are_sealed() or switch.process.poll() is not None, 60, "the other servers are sealed")
        if switch.process.poll() is None:
            return switch, others
        tell(move, [last], signal.SIGCONT)  # On a busy machine, its silence was noticed before the switch began.


def await_end(switch, *phrases):
    waiting.until(lambda: switch.process.poll() is not None, 180, "the switch ends")
    says(switch.output.read_text() + switch.errors.read_text(), *phrases)


def no_fault(move, _load):
    move.switch()


def killed_zookeeper_leader(move, _load):
    """It dies once before the switch, and once when it has been sealed. Its sealer then starts it again."""
    move.zookeeper.leader(60).kill()
    next(member for member in move.zookeeper if not member.is_running()).launch()
    move.await_zookeeper()
    leader = move.zookeeper.leader(60)
    last = move.zookeeper.followers(leader)[0].number
    switch, _ = held_switch(move, last)
    leader.kill()
    switch.line("aborted: ", 60)
    tell(move, [last], signal.SIGCONT)
    await_end(switch, "the link to ZooKeeper ended", "ZooKeeper is serving")
    move.await_zookeeper()


def killed_quorate_leader(move, _load):
    """It dies when it has ordered the stop, and has one report. The stopped servers come back on their own files."""
    last = max(move.sealers)
    switch, others = held_switch(move, last)
    leader = move.quorate_leader()
    tell(move, others, signal.SIGSTOP)
    tell(move, [last], signal.SIGCONT)
    victim = move.zookeeper.members[last]
    waiting.until(lambda: not victim.is_running() or "aborted" in switch.output.read_text(), 120, "a server is stopped")
    leader.kill()
    tell(move, others, signal.SIGCONT)
    await_end(switch, "aborted: ", "ZooKeeper is serving")
    leader.launch()
    move.await_zookeeper()


def killed_sealer(move, _load):
    """ZooKeeper's leader is sealed but not stopped, so the switch rests on the followers' logs."""
    leader = move.zookeeper.leader(60)
    last = move.zookeeper.followers(leader)[0].number
    switch, _ = held_switch(move, last)
    move.sealers[leader.number].kill()
    tell(move, [last], signal.SIGCONT)
    await_end(switch, "next: ")


def stalled_link(move, load):
    """Writes are acknowledged that the link has not brought. No server is stopped until it has."""
    move.prepare()
    number = move.zookeeper.leader(60).number
    move.links.cut(0, number)
    load.await_progress()
    switch = move.programs.start(*move.words("switch", "--yes", "--timeout", "2000"))
    waiting.until(lambda: switch.process.poll() is not None or "aborted: " in switch.output.read_text(), 120,
                  "the switch is refused or aborted")
    check(all(member.is_running() for member in move.zookeeper), "a server was stopped")
    move.links.heal(0, number)
    switch.ends_with(1, 120)


FAULTS = [stalled_link, killed_quorate_leader, killed_sealer, killed_zookeeper_leader, no_fault]


def switch_under_load(options, fault, voters, oracle, same_ports):
    with Takeover(options, voters, oracle, same_ports, proxied=fault is stalled_link,
                  settings={"snapCount": "1000"}) as move:
        move.start_zookeeper()
        with reader(move.zookeeper.leader(60)) as client:
            client.create("/load")
        load = Load(move)
        move.start_quorate()
        move.prepare()
        load.await_progress()
        fault(move, load)
        if move.await_status(lambda status: status["phase"] != "switching", "the attempt ends")["phase"] != "done":
            load.await_progress()
            move.switch()
        move.finish()
        load.await_progress()
        count = load.check_nothing_is_lost(move.quorate)
        have_the_same_digests(move.quorate)
        options.writes += count
        return f"{count} writes, attempt {move.status()['attempt']}"


# ---- Following.


def fill(client, top):
    """Every kind of transaction."""
    secret = [(31, "digest", "bob:x"), (1, "sasl", "alice")]
    multi = protocol.multi_body([(1, protocol.create_body(f"{top}/multi")), (5, protocol.set_data_body(top, b"m"))])
    replies = [
        client.create(top), client.create(f"{top}/null", None), client.create(f"{top}/größe", b"x" * 70_000),
        client.create(f"{top}/ephemeral", flags=1), client.create(f"{top}/n", flags=2),
        client.create(f"{top}/secret", acl=secret), client.call(19, protocol.create_body(f"{top}/container", flags=4)),
        client.call(21, protocol.create_ttl_body(f"{top}/ttl", b"", protocol.OPEN_ACL, 5, 3_600_000)),
        client.create(f"/zookeeper/quota{top}"),
        client.create(f"/zookeeper/quota{top}/zookeeper_limits", b"count=99,bytes=-1"),
        client.create(f"/zookeeper/quota{top}/zookeeper_stats", b"count=0,bytes=0"),
        client.call(14, multi), client.create(f"{top}/gone"), client.delete(f"{top}/gone"),
        client.set(f"{top}/null", None),
        client.call(7, protocol.set_acl_body(f"{top}/multi", [(31, "ip", "127.0.0.0/8")])),
    ]
    same([reply.error for reply in replies], [0] * len(replies), "the errors of the writes")
    check(client.create(top).error and client.call(14, multi).body, "a repeated write succeeds")


def is_closed(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) != 0


def comparable(client):
    return [row for row in listing(client) if row[0] != "/zookeeper/config"]


def check_trial_port(move, writer, port):
    trial = protocol.opened(port)
    newest = writer.set("/first", b"last").zxid  # A listing needs a tree that stands still.
    waiting.until(lambda: trial.exists("/").zxid >= newest, 60, "the copy catches up", every=0.2)
    same(comparable(trial), comparable(writer), "the tree on the trial port")
    same(trial.create("/refused").error, NOT_READ_ONLY, "a write on the trial port")
    trial.get("/first", watch=True)
    writer.set("/first", b"watched")
    check(protocol.is_event(trial.receive(60)), "the watch on the trial port does not fire")
    check(all(is_closed(member.port) for member in move.quorate), "a client port is open before the switch")


def check_reports(move):
    says(move.run("status"), "phase: following", "ok   digest: equal", "NO   comparison",
         "next: quorate migrate verify", "the scheme sasl, which is not set up", "jute.maxbuffer is 65536 here",
         "TTL znodes", "maxClientCnxns is 0 in")
    says(move.run(*SWITCH, code=1), "nothing was changed")
    move.verify()
    leader = move.quorate_leader()
    metrics = {name.removeprefix("quorate_migration_"): value for name, value in web.metrics(leader.admin_port).items()}
    same([metrics[name] for name in ("phase", "linked", "blocked", "verify_failed")], [2, 1, 0, 0], "the metrics")
    check(metrics["verified_time_seconds"] > 0 and "lag_transactions" in metrics, f"the metrics: {metrics}")
    alerts = (servers.ROOT / "packaging/monitoring/alerts.yml").read_text()
    same(set(re.findall(r"quorate_migration_(\w+)", alerts)) - set(metrics), set(), "metrics that only the alerts have")
    shown = json.loads(web.get(leader.admin_port, "/api/v1/migration").body)
    same((shown["phase"], shown["comparison"]["identical"]), ("following", True), "the console's route")
    same(web.status(leader.admin_port, "/readyz"), 503, "readiness while the client port is closed")
    same(web.get(leader.admin_port, "/commands/migration_switch", method="POST").status, 401, "without a login")
    junk = web.get(leader.admin_port, "/commands/migration_sealer", web.SUPER, "POST", b"\1junk")
    same(junk.status, 400, "a bad report")


def check_restored_backup(move, expected):
    """A backup of the copy is an ordinary cluster's."""
    file, leader = move.folder / "backup", move.quorate_leader()
    run(move.options, "backup", file, "--admin", f"127.0.0.1:{leader.admin_port}", "--auth", "super:secret")
    server = servers.tested(move.options)
    move.callback(server.destroy)
    run(move.options, "restore", file, server.data)
    client = protocol.opened(server.start().port)
    same((client.get("/first").body[0], client.create("/tried").error), (expected, 0), "the restored copy")


def check_no_standalone_start(move, member):  # M-502
    """Neither system serves the old files once their server lines are gone."""
    alone = servers.ZooKeeper(directory=member.data)
    alone.JAR = ZOOKEEPER_JARS
    move.callback(alone.destroy)
    alone.launch()
    waiting.until(lambda: not alone.is_running() or role(alone), 120, "a standalone ZooKeeper exits or serves")
    check(not alone.is_running(), "a standalone ZooKeeper serves the old data")
    says(alone.log_tail(200), "sealed-by-quorate has invalid magic number")
    says(run(move.options, "import", "--config", alone.config_path, "--dry-run", code=1), "They are sealed")


def check_seals_hold(move):
    first = move.zookeeper.members[1]
    check_no_standalone_start(move, first)
    same(first.launch().process.wait(120), 1, "the exit code of a sealed ZooKeeper server")
    says(first.log_tail(200), "sealed-by-quorate has invalid magic number")
    says(run(move.options, "import", "--config", first.config_path, "--dry-run"), "digest: matches", "does not count")
    says(move.run("abort", code=1), "Quorate has taken over")
    says(run(move.options, "migrate", "unseal", "--config", first.config_path), "Quorate cluster", "add --yes")
    # An operator who forces the seals off gets a second system, and an alarm.
    revived = [move.zookeeper.members[number] for number in (1, 2)]
    for member in revived:
        says(run(move.options, "migrate", "unseal", "--config", member.config_path, "--yes"), "removed the seal")
        member.launch()
    move.await_status(lambda status: status["link"]["old_leader"], "ZooKeeper's new leader is noticed")
    says(move.run("status"), "WARNING: ZooKeeper has a leader")
    findings = json.loads(web.get(move.quorate.members[1].admin_port, "/api/v1/doctor", web.SUPER).body)["findings"]
    same(findings[0]["id"], "zookeeper_revived", "the doctor's first finding")
    for member in revived:
        seal = ("migrate", "seal", "--now", "--config", member.config_path)
        says(run(move.options, *seal), "nothing was changed")
        check(member.is_running(), "it was killed without --yes")
        says(run(move.options, *seal, "--yes"), "stopped and sealed")
        waiting.until(lambda: not member.is_running(), 30, "its process is gone")
    check_no_standalone_start(move, first)


def check_stale_directories(move):  # M-301
    """A copy of a server's files has the same transactions, but a seal on it would stop nothing."""
    member, old = move.zookeeper.members[1], move.folder / "old"
    shutil.copytree(member.data, old, ignore=shutil.ignore_patterns("snapshot.*"))
    for data, logs, phrase in ((old, member.data, "uses the dataDir"), (member.data, old, "uses the log")):
        config = move.folder / "old.cfg"
        config.write_text(f"{member.config_path.read_text()}\ndataDir={data}\ndataLogDir={logs}\n")
        says(run(move.options, "migrate", "seal", "--now", "--yes", "--config", config, code=1), phrase)
        sealer = move.programs.start(*move.words("seal", "--config", config))
        move.await_status(lambda status: phrase in str(status["checks"]), f"status says {phrase!r}")
        sealer.kill()
    check(member.is_running(), "the server was killed")


def life_cycle(options):
    """On new ports, from the first snapshot to a restart after the switch."""
    theirs = {"authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider", "syncLimit": "5"}
    with Takeover(options, same_ports=False, settings=theirs) as move:
        trial_port = servers.free_port()
        for member in move.quorate:
            member.settings.update({"jute.maxbuffer": "65536", "extendedTypesEnabled": "false", "maxClientCnxns": "99",
                                    "snapCount": "10"})
        move.quorate.members[1].settings.update({"migration.trialPort": str(trial_port), "clientLoops": "1"})
        move.start_zookeeper()
        writer = protocol.opened(move.zookeeper.leader(60).port, TIMEOUT_MS)
        fill(writer, "/first")
        move.start_quorate()
        move.await_checks("link", "cluster")
        with reader(move.zookeeper.leader(60)) as passing:
            fill(passing, "/second")
        check_trial_port(move, writer, trial_port)
        check_reports(move)
        check_restored_backup(move, b"watched")
        says(move.run("resync"), "OK")
        move.await_status(lambda status: status["comparison"] is None, "the copy is replaced")
        leader = move.quorate_leader()
        leader.kill()
        fill(writer, "/third")
        leader.launch()
        check_stale_directories(move)
        move.prepare()
        says(move.run("seal", "--config", move.zookeeper.members[1].config_path, code=1), "already running")
        says(move.run("switch"), "ok   sealers: ready on 3 of 3", "add --yes")
        says(move.run("abort"), "no switch is under way")
        expected, session = comparable(writer), writer.exists("/first/ephemeral").body[0].ephemeral_owner
        move.switch()
        move.finish()
        for member in move.quorate:
            member.kill()
        move.source.unlink()
        move.quorate.start()
        check(is_closed(trial_port), "the trial port is open after the switch")
        resumed = protocol.opened(move.quorate.members[2].port, session=session, password=derived_password(session))
        same(comparable(resumed), expected, "the tree after the switch")
        says(resumed.get("/zookeeper/config").body[0].decode(), f":{move.quorate.peer_ports[1]}:")
        same(resumed.create("/after").error, 0, "a write after the switch")
        says(run(options, "history", "/after", "--server", move.quorate.hosts()), "/after")
        move.write_source()
        for member in move.quorate:
            member.stop()
        move.quorate.start()
        check_seals_hold(move)


def changing_ensemble(options):
    """ZooKeeper has an observer, removes a voter while it is followed, and loses another."""
    with Takeover(options, 4, same_ports=False, settings={"reconfigEnabled": "true"}, observers=[5]) as move:
        move.start_zookeeper()
        leader = move.zookeeper.leader(60)
        removed, lost = move.zookeeper.followers(leader)[:2]
        admin = protocol.opened(leader.port, TIMEOUT_MS)
        admin.auth("digest", "super:secret")
        admin.create("/load")
        move.start_quorate()
        move.await_checks("link")
        change = protocol.buffer(None) + protocol.buffer(str(removed.number)) + protocol.buffer(None)
        same(admin.call(16, change + protocol.long(-1), seconds=60).error, 0, "the reconfig")
        move.zookeeper.members.pop(removed.number).destroy()
        load = Load(move)
        move.prepare()
        # The check passes without the observer, whose log may lag.
        move.await_status(lambda status: "ready on 4 of 4 servers" in str(status["checks"]), "all sealers are ready")

        switch, others = held_switch(move, lost.number)
        tell(move, others[:1], signal.SIGTERM)
        await_end(move.sealers[others[0]], "stays sealed, and cannot start")
        says(move.run("abort"), "an operator aborted it", "ZooKeeper is serving")
        move.await_status(lambda status: f"{others[0]}: it may still be sealed" in str(status["checks"]), "a warning")
        tell(move, [lost.number], signal.SIGCONT)
        await_end(switch, "an operator aborted it")
        move.prepare()

        lost.kill()
        move.await_status(lambda status: "ZooKeeper is not running there" in str(status["checks"]), "it is missed")
        says(move.run(*SWITCH, code=1), "--majority switches without them", "nothing was changed")
        load.await_progress()
        says(move.run(*SWITCH, "--majority"), "OK: Quorate has taken over")
        move.finish()
        load.await_progress()
        load.check_nothing_is_lost(move.quorate)
        same(lost.launch().process.wait(120), 1, "the exit code of the server that was down during the switch")


def link_text(status):
    return status["checks"][0]["text"]


def backlog(options):
    """Quorate's leader can commit nothing for a while, and gives up the link (M-106)."""
    with Takeover(options, 2, same_ports=False, quorate_servers=2) as move:
        for member in move.quorate:
            member.settings["electionTimeout"] = "60000"  # So that it stays the leader meanwhile.
        move.start_zookeeper()
        writer = protocol.opened(move.zookeeper.leader(60).port, TIMEOUT_MS)
        writer.create("/large")
        move.start_quorate()
        move.await_checks("link", "cluster", seconds=300)
        leader = move.quorate_leader()
        follower = move.quorate.followers(leader)[0]
        follower.pause()
        for _ in range(1500):
            same(writer.set("/large", b"x" * 200_000).error, 0, "a write while Quorate is stalled")
        waiting.until(lambda: "256 MiB of transactions were waiting" in leader.log_tail(), 60, "the link is closed")
        follower.resume()
        move.verify()


def emptied_ensemble(options):
    """The copy is kept when ZooKeeper comes back without its data, until the operator decides (M-103)."""
    with Takeover(options, 2, same_ports=False, quorate_servers=1, settings={"syncLimit": "3"}) as move:
        move.start_zookeeper()
        protocol.opened(move.zookeeper.leader(60).port, TIMEOUT_MS).create("/first")
        move.start_quorate()
        znodes = move.await_checks("link")["znodes"]
        for member in move.zookeeper:
            member.kill()
            move.zookeeper.wipe(member)
        move.start_zookeeper()
        status = move.await_status(lambda status: "ZooKeeper has lost writes" in link_text(status), "it is noticed")
        same(status["znodes"], znodes, "the znodes of the copy")
        says(move.run(*SWITCH, code=1), "nothing was changed")
        move.run("resync")
        same(move.await_checks("link")["znodes"], 4, "the znodes after a resync")
        move.verify()


def would_be_leader(options):
    """A server that wrongly believes that it leads accepts connections, and is silent for all of initLimit (M-101)."""
    move = Takeover(options, 2, same_ports=False, quorate_servers=1)
    with move, socket.create_server(("127.0.0.1", 0)) as silent:
        move.start_zookeeper()
        same(move.zookeeper.leader(60).number, 2, "ZooKeeper's leader")
        line = f"127.0.0.1:{silent.getsockname()[1]}:{move.zookeeper.election_ports[1]}"
        move.write_source(**{"server.1": line, "initLimit": "600"})
        move.start_quorate()
        silent.settimeout(120)
        with silent.accept()[0]:
            move.await_checks("link", seconds=60)


class ProtectedZooKeeper(ZooKeeper38):
    def command(self):
        java, *rest = super().command()
        properties = [f"-D{key}={value}" for key, value in self.settings.items() if key.startswith("java.security.")]
        return [java, *properties, *rest]


def protected_quorum(options, oracle):
    """TLS and DIGEST-MD5 together, with a cluster of one server."""
    with Takeover(options, 2, oracle, same_ports=False, quorate_servers=1) as move:
        authority = certificates.Authority(move.folder)
        module = "org.apache.zookeeper.server.auth.DigestLoginModule required"
        for name, password in (("jaas", "right"), ("wrong", "wrong")):
            (move.folder / name).write_text(f'QuorumServer {{ {module} user_peer="right"; }};\n'
                                            f'QuorumLearner {{ {module} username="peer" password="{password}"; }};\n')
        for member in move.zookeeper:
            member.settings.update({
                "sslQuorum": "true", "quorum.auth.enableSasl": "true", "quorum.auth.learnerRequireSasl": "true",
                "quorum.auth.serverRequireSasl": "true", "java.security.auth.login.config": str(move.folder / "jaas"),
                **certificates.settings("ssl.quorum.", authority.issue(f"zk{member.number}"), authority, "jks")})
        move.start_zookeeper()
        synced(move.zookeeper.leader(60)).create("/protected")
        server = move.quorate.members[1]
        for changes, phrase in (({"java.security.auth.login.config": move.folder / "wrong"}, "refused the user"),
                                ({"sslQuorum": "false"}, "SASL login failed")):
            move.write_source(**changes)
            server.launch()
            move.await_status(lambda status: phrase in link_text(status), f"status says {phrase!r}")
            server.stop()
        move.write_source()
        server.launch()
        move.switch()
        move.finish()
        same(synced(server).exists("/protected").error, 0, "the znode after the switch")


def kerberos_quorum(options, oracle):
    """ZooKeeper admits the principal of one of its hosts, and no other."""
    move = Takeover(options, 2, oracle, same_ports=False, quorate_servers=1)
    with move, kdc.running(move.folder, {}) as realm:
        for host in ("localhost", "elsewhere"):
            principal = f"zookeeper/{host}@{kdc.REALM}"
            text = kdc.jaas(["QuorumServer", "QuorumLearner"], principal, realm.keytab(principal))
            (move.folder / host).write_text(text)
        for member in move.zookeeper:
            member.settings.update({
                **{key: line.replace("127.0.0.1", "localhost")
                   for key, line in member.settings.items() if key.startswith("server.")},
                **{f"quorum.auth.{name}": "true" for name in ("enableSasl", "learnerRequireSasl", "serverRequireSasl")},
                "quorum.auth.kerberos.servicePrincipal": "zookeeper/_HOST",
                "java.security.krb5.conf": move.folder / "krb5.conf",
                "java.security.auth.login.config": move.folder / "localhost"})
        move.start_zookeeper()
        synced(move.zookeeper.leader(60)).create("/protected")
        server = move.quorate.members[1]
        for changes, phrase in (
                ({"java.security.auth.login.config": move.folder / "elsewhere"}, "refused the principal"),
                ({"quorum.auth.kerberos.servicePrincipal": "other/_HOST"}, "cannot get a Kerberos ticket")):
            move.write_source(**changes)
            server.launch()
            move.await_status(lambda status: phrase in link_text(status), f"status says {phrase!r}")
            server.stop()
        move.write_source()
        server.launch()
        move.switch()
        move.finish()
        same(synced(server).exists("/protected").error, 0, "the znode after the switch")


def used_cluster(options):
    """A cluster that has data of its own is never emptied, and a bad source is reported."""
    server = web.with_admin(servers.tested(options)).start()
    protocol.opened(server.port).create("/own")
    server.stop()
    source = server.home / "source.cfg"
    server.settings["migration.source"] = str(source)
    for text, phrase in ((None, "cannot be read"), ("dataDir=/x\n", "use quorate import"),
                         ("server.1=x\n", "is not a server address")):
        if text:
            source.write_text(text)
        says(run(options, "check-config", server.config_path, "--set", f"migration.source={source}"), phrase)
    server.launch()
    waiting.until(lambda: "has znodes or sessions of its own" in server.log_tail(), 60, "the refusal is logged")
    check(is_closed(server.port), "the client port is open")
    server.stop()
    del server.settings["migration.source"]
    same(protocol.opened(server.start().port).exists("/own").error, 0, "the cluster's own znode")
    admin = ("--admin", f"127.0.0.1:{server.admin_port}")
    says(run(options, "migrate", "status", *admin, "--auth", "super:secret", code=1), "no migration.source")
    says(run(options, "migrate", "status", *admin, code=2), "super user")
    server.destroy()


def main():
    logging.disable(logging.CRITICAL)
    parser = servers.arguments(__doc__)
    parser.add_argument("--long", action="store_true", help="50 switches; it installs ZooKeeper 3.9 below build/")
    options = parser.parse_args()
    options.writes = 0
    cases.STUCK_SECONDS = 400
    report = cases.Report(options.only)
    report.run("a cluster with data of its own is left alone", used_cluster, options)
    report.run("following, the trial port, the reports and the seals", life_cycle, options)
    report.run("quorum TLS and DIGEST-MD5", protected_quorum, options, ProtectedZooKeeper)
    report.run("Kerberos between ZooKeeper's servers", kerberos_quorum, options, ProtectedZooKeeper)
    if options.long:
        report.run("an observer, a reconfig, an abort and a lost voter", changing_ensemble, options)
        report.run("a server that only believes that it leads", would_be_leader, options)
        report.run("a backlog closes the link", backlog, options)
        report.run("an ensemble that has lost its data", emptied_ensemble, options)
    releases = [("3.8", ZooKeeper38), ("3.9", java_systems.ZooKeeper39)]
    # Five faults, two releases and two sizes make twenty combinations, and each round of them has other ports.
    kinds = itertools.cycle(itertools.product((3, 5), releases, FAULTS))
    for number, (voters, (release, oracle), fault) in zip(range(50 if options.long else 3), kinds):
        same_ports = (number + number // 20) % 2 == 0
        name = (f"switch {number + 1}: {fault.__name__.replace('_', ' ')}, {voters} servers of {release}, "
                f"{'the same' if same_ports else 'new'} ports")
        servers.forget_ports()
        try:
            if release == "3.9":
                java_systems.prefix()
            report.run(name, switch_under_load, options, fault, voters, oracle, same_ports)
        except Unavailable as reason:
            report.not_tested(name, str(reason))
    print(f"{options.writes} acknowledged writes were checked")
    report.finish()


if __name__ == "__main__":
    main()
