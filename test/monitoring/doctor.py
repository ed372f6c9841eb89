"""`quorate doctor`: a healthy cluster has one finding, and each of the others is provoked."""

import ctypes
import fcntl
import json
import os
import pathlib
import re
import socket
import struct
import subprocess
import tempfile
import time

from harness import cases, certificates, protocol, servers, waiting, web
from harness.admin_servers import alone, trio
from harness.api import digest_entry
from harness.cases import check, same
from harness.cluster import running, synced
from harness.doctor import PROVOKED, doctor, findings_of, finds
from harness.exit_codes import WARNING
from harness.full_disk import FullDisk, may_mount
from harness.machine import SYNC_HANGS, SYNC_WORKS, Machine, preload
from harness.segments import flip_a_bit, newest_segment
from harness.up import Up

RAISE_COUNTER = 7002


def a_healthy_cluster(options):
    """In memory, where a busy machine cannot make the flushes slow, unless there is little room."""
    with servers.quick_disk() as memory, tempfile.TemporaryDirectory(prefix="quorate-test-doctor-") as disk:
        room = os.statvfs(memory)
        home = memory if room.f_bavail * room.f_frsize > 1 << 30 else pathlib.Path(disk)
        with Up(options.quorate, home, 3, options=("--admin-port", str(servers.free_port(3)))) as local:
            local.await_serving()

            def run(*words):
                return subprocess.run([local.binary, "doctor", *words], cwd=home, env={}, capture_output=True,
                                      text=True, timeout=120)

            verdict = "\n1 warning in a cluster of 3 members\n"
            done = waiting.until(lambda: (each := run()).stdout.endswith(verdict) and each,
                                 60, f"one finding is left of {run().stdout}", every=0.2)
            same(done.returncode, WARNING, "the exit code")
            check("\n\nWARNING shared_host\n    One host runs servers 1, 2 and 3, with one disk" in done.stdout,
                  done)
            check("Next step: " in done.stdout, done)
            waiting.until(lambda: (each := run("--ignore", "shared_host")).returncode == 0 and "OK" in each.stdout,
                          60, "OK")
            PROVOKED.add("shared_host")
            same(run("--ignore", "shared_hots").returncode, 2, "an unknown id")
            same(run("--ignore", ",".join(findings_of_the_manual())).returncode, 0, "all ids of the manual")
        same(run().returncode, 1, "the exit code without a server")


def a_backup_that_grows_old(options):
    with alone(options) as server:
        def backup_age_ms():
            def resources():
                return json.loads(doctor(options, server, "--json").stdout or "{}").get("resources")

            return waiting.until(resources, 60, "the server's resources")[0]["backup_age_ms"]

        same(backup_age_ms(), None, "the age before the first backup")
        for history in ((), ("--history", server.home / "history.tar")):
            record = server.data / "last-backup"
            record.write_text(f"{int(time.time() - 3 * 86400 - 60) * 1000}\n")
            finds(options, server, "old_backup", "note", "taken 3 days ago")
            subprocess.run([options.quorate, "backup", server.home / "backup", "--admin",
                            f"127.0.0.1:{server.admin_port}", "--auth", "super:secret", *history],
                           check=True, capture_output=True, timeout=120)
            server.stop()
            server.start()
            check(backup_age_ms() < 86_400_000, "the restart has forgotten the backup")
            check("old_backup" not in str(findings_of(options, server)), "the finding stays")


def a_client_from_the_future_and_no_lock_file(options):
    with alone(options) as server:
        client = protocol.Connection(server.port)
        client.send_raw(protocol.frame(protocol.connect_request(30000, last_zxid=1 << 40)))
        finds(options, server, "clients_ahead", "warning", "such as 0x10000000000", on=[1])
        client.close()
        (server.data / "quorate.lock").unlink()
        done = subprocess.run([options.quorate, "doctor", "--config", server.config_path, "--json"],
                              capture_output=True, text=True, timeout=120)
        same(json.loads(done.stdout)["rows"][0]["state"], "serving", "the state without the lock file")


def another_build(options, directory):
    """A copy of the binary that names another commit."""
    commit = re.search(rb"\((\S+),", subprocess.run([options.quorate, "--version"], capture_output=True).stdout)[1]
    copy = directory / "another-build"
    binary = servers.SANITIZED or options.quorate
    copy.write_bytes(pathlib.Path(binary).read_bytes().replace(commit + b"\0", b"z" * len(commit) + b"\0"))
    copy.chmod(0o755)
    return copy


def members_that_differ_and_fail(options):
    cluster = trio(options)
    first, second, third = cluster
    machines = [Machine(member) for member in cluster]
    second.settings.update({"maxClientCnxns": "77", "electionPriority": "50", "skipACL": "yes"})
    third.binary = another_build(options, third.home)
    with running(cluster):
        finds(options, first, "version_difference", "warning", r"\(z+\) on server 3", on=[3])
        finds(options, first, "setting_difference", "warning", "maxClientCnxns .*: 0 on servers 1 and 3; 77 on", on=[2])
        finds(options, first, "unsafe_setting", "warning", "skipACL=yes", on=[2])
        listed = [each["problem"].split()[0] for each in findings_of(options, first)
                  if each["id"] == "setting_difference"]
        same(listed, ["maxClientCnxns", "skipACL"], "a member's own settings may differ")
        for seconds, words in ((-30, "behind"), (90, "ahead of")):
            machines[0].set_clock(seconds)
            finds(options, first, "clock_difference", "warning", rf"server 1 is [\d.]+ s {words}", on=[1])
        for machine in machines:
            machine.set_clock(-30)
        finds(options, first, "time_shift", "warning", r"s ahead of the clocks of most servers")
        for machine in machines:
            machine.set_clock(0)
        follower = cluster.followers(cluster.leader())[0]
        client = protocol.opened(cluster.leader().port)
        machine = machines[follower.number - 1]
        machine.set_sync_delay(0.15)
        finds(options, first, "slow_flush", "warning", "over 100 ms", on=[follower.number],
              before=lambda: client.create("/n-", flags=2))
        machine.set_disk(SYNC_HANGS)
        client.create("/stalled")
        finds(options, first, "slow_flush", "critical", "has been waiting", on=[follower.number])
        machine.set_disk(SYNC_WORKS)
        third.kill()
        finds(options, first, "member_unhealthy", "critical", "Server 3 is down", on=[3])
        second.kill()
        finds(options, first, "no_quorum", "critical", "reaches 1 of 3 voters")


def large_znodes_and_little_memory(options):
    with alone(options, {"treeMemoryLimitInMb": "8", "forceSync": "no"}) as server:
        finds(options, server, "unsafe_setting", "warning", "forceSync=no")
        client = protocol.opened(server.port)
        client.auth("digest", "ann:secret")
        for path in ("/list", "/vault"):
            client.create(path, acl=[digest_entry("ann:secret")] if path == "/vault" else protocol.OPEN_ACL)
        client.create("/vault/large", b"x" * 700_000)
        finds(options, server, "not_examined", "note", "an ACL hides")
        check("/vault" not in doctor(options, server).stdout, "a caller without a login sees a protected path")
        finds(options, server, "large_znode", "warning", "/vault/large holds 683 KiB", "--auth", "ann:secret")
        for severity, count in (("warning", 300), ("critical", 600)):
            for _ in range(300):
                client.create("/list/" + "n" * 2000, flags=2)
            finds(options, server, "large_directory", severity, f"/list has {count} children")
        for severity in ("warning", "critical"):
            finds(options, server, "low_memory", severity, r"The znodes take \d+% of the 8.0 MiB",
                  before=lambda: client.create("/fill-", b"x" * 300_000, 2))


def sequence_counters_near_their_limit(options):
    """S-240: the log, the metrics and the doctor warn, also after a restart, and until the znode is created again."""
    with alone(options, {"maxFeatureLevel": "13"}) as server:
        def raise_counter(path, counter):
            same(client.call(RAISE_COUNTER, protocol.path_and_number(path, counter)).error, 0, "raising a counter")

        def logs(text, times=1):
            waiting.until(lambda: server.log_path.read_text().count(text) == times, 30, f"the log says {text!r}")

        def metrics():
            return {name: value for name, value in web.metrics(server.admin_port).items() if "_sequence_" in name}

        client = protocol.opened(server.port)
        client.auth("digest", "ann:secret")
        client.create('/lo"cks')
        raise_counter('/lo"cks', 2**30 - 1)
        same(metrics(), {"quorate_sequence_counters_high": 0, "quorate_sequence_number_max": 0}, "metrics")
        client.delete(client.create('/lo"cks/n-', flags=2).body[0])
        finding = finds(options, server, "sequence_counter", "warning", '/lo"cks is at 1073741824')
        check("delete it and create it again" in finding["next_step"], finding)
        logs('/lo"cks is at 1073741824')
        client.create("/vault", acl=[digest_entry("ann:secret")])
        client.create("/vault/queue")
        raise_counter("/vault/queue", 2**31 - 1)
        client.create("/vault/queue/plain")
        logs("/vault/queue has reached its end")
        server.stop()
        server.start()
        logs("/vault/queue has reached its end", 2)
        logs('/lo"cks is at 1073741824', 2)
        finds(options, server, "sequence_counter", "critical", "an ACL hides has reached its end")
        check("/vault" not in doctor(options, server).stdout, "a caller without a login sees a protected path")
        finds(options, server, "sequence_counter", "critical", "/vault/queue has reached its end",
              "--auth", "ann:secret")
        same(metrics(), {"quorate_sequence_counters_high": 2, "quorate_sequence_number_max": 2**31,
                         'quorate_sequence_number{path="/lo\\"cks"}': 2**30}, "metrics")
        client = protocol.opened(server.port)
        same((client.delete('/lo"cks').error, client.create('/lo"cks').error), (0, 0), "the remedy")
        logs('/lo"cks is no longer')
        check("cks" not in doctor(options, server).stdout.replace("Locks", ""), "the finding outlasts the remedy")
        same(metrics()["quorate_sequence_counters_high"], 1, "high counters")


def sessions_that_keep_expiring(options):
    with alone(options, {"tickTime": "100"}) as server:
        finding = finds(options, server, "expiring_sessions", "warning", "of clients at 127.0.0.1",
                        before=lambda: protocol.opened(server.port, 200).close())
        session = re.search(r"quorate why session (\w+)", finding["next_step"])[1]
        answer = json.loads(web.get(server.admin_port, f"/api/v1/session?id={session}").body)
        same(answer["session"]["cause"], "expired", "the session of the next step")


def a_history_that_was_off(options):
    with alone(options) as server:
        for enabled in ("false", "true"):
            protocol.opened(server.port).create(f"/before-{enabled}")
            server.stop()
            server.settings["history.enabled"] = enabled
            server.start()
        protocol.opened(server.port).create("/after")
        finds(options, server, "history_gap", "warning", "server 1 lacks the changes from zxid 0x")
        check("history_gap" not in doctor(options, server, "--ignore", "history_gap").stdout, "--ignore")


def a_journal_that_is_too_small(options):
    with alone(options, {"history.maxSize": "1MiB"}) as server:
        client = protocol.opened(server.port)
        client.create("/busy")
        finds(options, server, "short_history", "warning", "server 1 reaches back only",
              before=lambda: client.set("/busy", os.urandom(30_000)))


def a_cap_that_is_reached(options):
    with alone(options) as server:
        subprocess.run([options.quorate, "limit", "set", "--subtree", "/busy", "--requests", "2", "--auth",
                        "super:secret", "--server", f"127.0.0.1:{server.port}"], check=True, capture_output=True)
        client = protocol.opened(server.port)
        finds(options, server, "cap_reached", "note", "on the subtree /busy",
              before=lambda: [client.exists("/busy") for _ in range(3)])


def certificates_near_expiry(options):
    with tempfile.TemporaryDirectory(prefix="quorate-test-doctor-") as directory:
        authority = certificates.Authority(directory)
        for days, severity in ((3, "critical"), (20, "warning"), (200, None)):
            settings = {"secureClientPort": servers.free_port(), "secureClientPortAddress": "127.0.0.1",
                        **certificates.settings("ssl.", authority.issue(f"days{days}", days=days), authority)}
            with alone(options, settings) as server:
                login = ("--auth", "super:secret")
                if severity:
                    finds(options, server, "certificate_expiry", severity, rf"key store .* in ({days - 1}|{days}) days",
                          *login)
                else:
                    check("certificate_expiry" not in doctor(options, server, *login).stdout, "a fresh certificate")


def revocation_lists_and_members_that_refuse(options):
    with tempfile.TemporaryDirectory(prefix="quorate-test-doctor-") as directory:
        authority = certificates.Authority(directory)
        own, cluster = authority.issue("own", days=200), trio(options)
        # Server 1 has an old list beside its present one, server 2 ignores its list, and that of server 3 has ended.
        for member, ends in zip(cluster, ((-9, 4), (30,), (-1,))):
            trusted = member.home / "trusted.pem"
            trusted.write_text(pathlib.Path(authority.pem).read_text()
                               + "".join(authority.revocation_list([], days) for days in ends))
            member.settings |= {"secureClientPort": servers.free_port(), "secureClientPortAddress": "127.0.0.1",
                                "ssl.keyStore.location": own.pem, "ssl.trustStore.location": str(trusted),
                                "ssl.crl": str(member.number != 2).lower()}
        cluster.members[2].settings["DigestAuthenticationProvider.superDigest"] = "super:another"
        with running(cluster):
            first, login = cluster.members[1], ("--auth", "super:secret")
            finds(options, first, "revocation_list", "warning", "ends in [34] days", *login, on=[1])
            finds(options, first, "revocation_list", "warning", "is ignored", *login, on=[2])
            finds(options, first, "revocation_list", "critical", "has ended", *login, on=[3])
            finds(options, first, "client_refused", "warning", "super user", *login, on=[2])
            finds(options, first, "client_refused", "warning", "no session", *login, "--tls-ca", authority.pem,
                  "--tls-key", own.pem, on=[3])
            pages = [web.get(each.admin_port, "/metrics").body.decode() for each in cluster]
            metrics = [re.findall(r"(?m)^quorate_tls_revocation_(\w+) [1-9]", page) for page in pages]
            same(metrics, [["list_expiry_seconds"], ["lists_ignored"], ["list_expiry_seconds"]], "the metrics")


def little_disk_and_memory(options):
    disk = FullDisk(400)
    try:
        figures = disk.base / "meminfo"
        figures.write_text("MemTotal: 8000000 kB\nMemAvailable: 20480 kB\n")
        with alone(options, directory=disk.mount / "data", wrapper=seeing(figures, "/proc/meminfo")) as server:
            finds(options, server, "low_memory", "warning", "can take only 20.0 MiB more")
            check("low_disk" not in doctor(options, server).stdout, "a disk with room")
            for megabytes, severity in ((200, "warning"), (100, "critical")):
                subprocess.run(["mount", "-o", f"remount,size={megabytes}m", disk.mount], check=True)
                finds(options, server, "low_disk", severity, f"dataDir on server 1 has .* free of {megabytes}.0 MiB")
            space = os.statvfs(disk.mount)
            inodes = space.f_files - space.f_ffree + 1
            subprocess.run(["mount", "-o", f"remount,size=400m,nr_inodes={inodes + 1}", disk.mount], check=True)
            for number in range(2):
                subprocess.run(["touch", disk.mount / f"filler-{number}"], check=False, capture_output=True)
            finds(options, server, "low_disk", "critical", "free inodes")
    finally:
        disk.close()


def seeing(file, place):
    """A wrapper for a server that finds `file` at `place`."""
    return "unshare", "--mount", "sh", "-c", 'mount --bind "$1" "$2" && shift 2 && exec "$@"', "sh", str(file), place


def three_hosts_and_one_file_server(options):
    """Each server reads another boot id. The share is a tmpfs that has the name of an NFS export."""
    with tempfile.TemporaryDirectory(prefix="quorate-test-doctor-") as directory:
        home = pathlib.Path(directory)
        (home / "share").mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "filer:/export", home / "share"], check=True)
        try:
            for number in (1, 2, 3):
                (home / f"host{number}").write_text(f"host-{number}\n")
            wrappers = {number: seeing(home / f"host{number}", "/proc/sys/kernel/random/boot_id")
                        for number in (1, 2, 3)}
            shared = {number: home / "share" / str(number) for number in (1, 3)}
            with running(trio(options, wrappers=wrappers, directories=shared)) as cluster:
                finds(options, cluster.members[2], "shared_disk", "warning", "filer:/export", on=[1, 3])
                check("shared_host" not in doctor(options, cluster.members[2]).stdout, "three hosts are taken for one")
        finally:
            subprocess.run(["umount", "-l", home / "share"], check=False)


def has_only_loopback():
    """Moves this process into a network of its own, so that a port on all interfaces is on no other."""
    own_network, set_flags, is_up = 0x40000000, 0x8914, 1  # CLONE_NEWNET, SIOCSIFFLAGS, IFF_UP
    if ctypes.CDLL(None).unshare(own_network) != 0:
        return False
    with socket.socket() as control:
        fcntl.ioctl(control, set_flags, struct.pack("16sH14x", b"lo", is_up))
    return True


def unprotected_ports(options):
    everywhere = {"quorumListenOnAllIPs": "true", "clientPortAddress": "0.0.0.0", "admin.serverAddress": "0.0.0.0"}
    with running(trio(options, everywhere)) as cluster:
        for port, severity in (("peer", "critical"), ("client", "warning"), ("admin", "warning")):
            finds(options, cluster.members[1], "unprotected_port", severity, f"The {port} port of", on=[1, 2, 3])
    with tempfile.NamedTemporaryFile("w") as secret:
        print("a secret that is long enough for any cluster", file=secret, flush=True)
        with running(trio(options, {"quorumListenOnAllIPs": "true", "clusterSecretFile": secret.name})) as cluster:
            finds(options, cluster.members[1], "shared_host", "warning", "servers 1, 2 and 3")
            check("unprotected_port" not in doctor(options, cluster.members[1]).stdout, "a port with a secret")


def a_damaged_member(options):
    with running(trio(options)) as cluster:
        damaged = cluster.leader()
        client = protocol.opened(damaged.port)
        for name in ("/damaged-here", "/later"):
            same(client.create(name).error, 0, "a create")
        for member in cluster:
            member.stop()
        segment = newest_segment(damaged)
        flip_a_bit(segment, segment.read_bytes().index(b"/damaged-here"))
        damaged.launch()
        finds(options, damaged, "incomplete_log", "critical", "waiting for servers", on=[damaged.number])
        for member in cluster.followers(damaged):
            member.launch()
        finds(options, damaged, "damaged_data", "warning", "has repaired it", on=[damaged.number])
        same(protocol.opened(cluster.leader().port).create("/lost-everywhere").error, 0, "a create")
        for member in cluster:
            synced(member).close()
        for member in cluster:
            member.stop()
        for member in cluster:
            flip_a_bit(newest_segment(member), newest_segment(member).read_bytes().index(b"/lost-everywhere"))
            member.launch()
        finds(options, damaged, "incomplete_log", "critical", "waiting for the operator", on=[damaged.number])
        subprocess.run([options.quorate, "repair", damaged.data, "--accept-loss", "--yes"], check=True,
                       capture_output=True)
        finds(options, damaged, "accepted_loss", "warning", "later writes are lost", on=[damaged.number])
        check(all(each["id"] != "damaged_data" for each in findings_of(options, damaged)), "a loss counts as a repair")


def groups_that_every_quorum_needs(options):
    cluster = trio(options)
    for member in cluster:
        member.settings |= {"group.1": "1:2", "group.2": "3", "weight.2": "0"}
    with running(cluster):
        finds(options, cluster.leader(), "indispensable_server", "warning", "Every quorum needs", on=[1, 3])
        finds(options, cluster.leader(), "indispensable_group", "warning", "group 1 .* or group 2")


def teams_in_an_open_tree(options):
    with alone(options, {}) as server:
        for team in ("super", "ann", "bob"):
            check("shared_open_tree" not in doctor(options, server).stdout, f"a warning before {team} has written")
            client = protocol.opened(server.port)
            client.auth("digest", f"{team}:secret")
            client.create(f"/{team}")
        finds(options, server, "shared_open_tree", "warning", "digest:ann and digest:bob", "--auth", "super:secret")
        subprocess.run([options.quorate, "access", "close", "/", "--server", f"127.0.0.1:{server.port}",
                        "--auth", "super:secret"], check=True, capture_output=True)
        check("shared_open_tree" not in doctor(options, server).stdout, "a warning after the root was closed")
        subprocess.run([options.quorate, "access", "grant", "anyone", "write", "/", "--server",
                        f"127.0.0.1:{server.port}", "--auth", "super:secret"], check=True, capture_output=True)
        finds(options, server, "shared_open_tree", "warning", "every client may change /")


def a_file_system_without_creation_times(options):
    without = preload(NO_CREATION_TIMES=1)
    with running(trio(options, wrappers={2: without})) as cluster:
        first, second, _ = cluster
        finds(options, first, "no_creation_times", "warning", "server 2 .* can lose acknowledged writes", on=[2])
        check(second.logs("reports no creation times", 200), "the log says nothing")
        check("creation times" not in first.log_tail(200), "a warning on a file system that has creation times")
        for member in cluster:
            member.kill()
        for member, wrapper in ((first, ()), (second, without)):
            done = subprocess.run([*wrapper, options.quorate, "doctor", "--config", member.config_path],
                                  capture_output=True, text=True, timeout=120)
            same("WARNING no_creation_times" in done.stdout, member is second, f"the finding in {done}")


def findings_of_the_manual():
    """Returns the ids in docs/doctor.md. These are all findings, because the page is generated from their table."""
    return re.findall(r"^### (\w+)$", (servers.ROOT / "docs/doctor.md").read_text(), re.MULTILINE)


def every_finding_is_provoked():
    same(set(findings_of_the_manual()), PROVOKED, "the findings of the manual")


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    has_mounts, has_network = may_mount(), has_only_loopback()
    for case, can_run in ((a_healthy_cluster, True), (members_that_differ_and_fail, True),
                          (large_znodes_and_little_memory, True), (sessions_that_keep_expiring, True),
                          (a_journal_that_is_too_small, True), (groups_that_every_quorum_needs, True),
                          (a_history_that_was_off, True), (sequence_counters_near_their_limit, True),
                          (a_cap_that_is_reached, True), (a_damaged_member, True), (teams_in_an_open_tree, True),
                          (revocation_lists_and_members_that_refuse, True),
                          (a_file_system_without_creation_times, True), (a_backup_that_grows_old, True),
                          (a_client_from_the_future_and_no_lock_file, True),
                          (certificates_near_expiry, True), (little_disk_and_memory, has_mounts),
                          (three_hosts_and_one_file_server, has_mounts), (unprotected_ports, has_network)):
        name = case.__name__.replace("_", " ")
        report.run(name, case, options) if can_run else report.not_tested(name, "it needs namespaces, and so root")
    if has_mounts and has_network and not options.only:
        report.run("every finding is provoked", every_finding_is_provoked)
    report.finish()


if __name__ == "__main__":
    main()
