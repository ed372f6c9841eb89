"""`quorate backup`, `/commands/snapshot` and `quorate restore`: what is saved, who may, and what a bad file does."""

import http.server
import secrets
import threading
import urllib.error
import urllib.request

from harness import cases, certificates, protocol, servers, waiting
from harness.backups import SETTINGS, admin_of, open_admin
from harness.cases import check, same
from harness.cluster import Cluster, figures, have_the_same_digests, running, synced
from harness.command_line import SUPER, run
from harness.exit_codes import DAMAGED, FAILED, INVALID, UNUSABLE
from harness.writer import Writer


def snapshot(server, query="", authorization="digest super:secret"):
    """Status, headers and body."""
    request = urllib.request.Request(f"http://{admin_of(server)}/commands/snapshot{query}",
                                     headers={"Authorization": authorization} if authorization else {})
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=90) as response:
            return response.status, response.headers, response.read()
    except urllib.error.HTTPError as error:
        return error.code, error.headers, error.read()


def cluster_round_trip(options):
    cluster = Cluster(options, settings=SETTINGS)
    for member in cluster:
        open_admin(member)
    with running(cluster):
        leader = cluster.leader()
        follower, other = cluster.followers(leader)
        file = leader.home / "backup"
        client = protocol.opened(leader.port, 40000)
        large = [secrets.token_bytes(900_000) for _ in range(6)]
        for number, data in enumerate(large):
            same(client.create(f"/large{number}", data).error, 0, "create")
        same(client.create("/ephemeral", flags=1).error, 0, "create")
        same(client.create("/load").error, 0, "create")
        writer = Writer(leader.port, "/load", 1, depth=4)
        same(client.create(writer.register, b"none").error, 0, "create")

        # The follower has not seen these writes when it is asked, and more follow while the snapshot is taken.
        follower.pause()
        writer.start()
        waiting.until(lambda: len(writer.acknowledged) > 200, 60, "writes")
        acknowledged, register = set(writer.acknowledged), writer.register_acknowledged
        follower.resume()
        said = run(options, "backup", file, "--admin", f"127.0.0.1:{servers.free_port()},{admin_of(follower)}", *SUPER)
        check(f"from {admin_of(follower)}" in said, said)
        writer.end()
        same(file.stat().st_mode & 0o077, 0, "permissions of others")
        same(client.create("/later").error, 0, "create")
        stat = client.get("/large0").body[1]

        leader.stop()
        other.stop()
        kept = file.read_bytes()
        check("503" in run(options, "backup", file, "--server", f"127.0.0.1:{follower.port}", *SUPER, code=FAILED),
              "a server without a quorum gives a backup")
        same(file.read_bytes() == kept, True, "the earlier backup is kept")
        same(list(leader.home.glob("*.partial")), [], "files left behind")
        follower.stop()

        for member in (leader, follower):
            cluster.wipe(member)
        file.chmod(0o400)
        check("closed: " in run(options, "restore", file, follower.data), "the report")  # It holds myid.
        follower.launch()
        leader.start()
        other.launch()
        waiting.until(lambda: "different clusters" in other.log_tail(), 30,
                      "an old member is refused")
        other.stop()
        cluster.wipe(other)
        other.start()
        waiting.until(lambda: figures(cluster.leader()).get("synced_followers") == "2", 60, "the others have joined")
        reader = synced(other)
        same([reader.get(f"/large{number}").body[0] for number in range(6)] == large, True, "the data is restored")
        same(reader.get("/large0").body[1], stat, "a stat")
        same([reader.exists(path).error for path in ("/ephemeral", "/later")], [0, -101], "a lock and a later write")
        writer.acknowledged, writer.register_acknowledged = acknowledged, register
        writer.verify(reader, reader.children("/load").body[0])
        same(reader.create("/new").error, 0, "create")
        check(reader.exists("/new").body[0].czxid > 1 << 32, "zxids do not skip those that were lost")
        have_the_same_digests(cluster)


def admin_command(options):
    server = open_admin(servers.tested(options, SETTINGS)).start()
    client = protocol.opened(server.port, 30000)
    same(client.create("/kept", b"x").error, 0, "create")
    for authorization in (None, "digest super:wrong", "digest bob:secret"):
        status, _, body = snapshot(server, authorization=authorization)
        check(status in (401, 403) and b"QUOR" not in body, f"status {status} for {authorization}")
    status, headers, body = snapshot(server)
    same((status, headers["Content-Type"], int(headers["snapshot_size"])), (200, "application/octet-stream", len(body)),
         "the response")
    same(int(headers["last_zxid"], 16), client.exists("/kept").body[0].czxid, "last_zxid")
    status, headers, answer = snapshot(server, "?streaming=false")
    same((status, int(headers["snapshot_size"]), b'"command"' in answer), (200, len(body), True), "without streaming")

    file, target = server.home / "backup", server.home / "restored"
    run(options, "backup", file, "--admin", admin_of(server), code=INVALID)
    said = run(options, "backup", file, "--admin", admin_of(server), "--auth", "super:wrong", code=FAILED)
    check("Not authorized" in said and "{" not in said, said)
    run(options, "backup", server.home, "--admin", admin_of(server), *SUPER, code=INVALID)
    same(file.exists(), False, "a failed backup leaves a file")
    run(options, "backup", file, "--server", f"127.0.0.1:{server.port}", *SUPER)
    check("not empty" in run(options, "restore", file, server.data, code=FAILED), "a directory in use is overwritten")
    run(options, "restore", file, target, "--myid", 7)
    same((target / "myid").read_text(), "7\n", "myid")
    restored = servers.tested(options, SETTINGS, directory=target).start()
    same(protocol.opened(restored.port).get("/kept").body[0], b"x", "the data")
    same(protocol.Connection(restored.port, 30).connect(session=client.session.id, password=client.session.password).id,
         0, "a session of the backup")

    authority = certificates.Authority(server.home)
    https = servers.tested(options, {**SETTINGS, "admin.forceHttps": "true",
                                     **certificates.settings("ssl.quorum.", authority.issue("admin"), authority)})
    open_admin(https).start()
    run(options, "backup", file, "--admin", admin_of(https), "--tls-ca", authority.pem, *SUPER)
    said = run(options, "backup", file, "--server", f"127.0.0.1:{https.port}", *SUPER, code=FAILED)
    check("certificate" in said, f"an unknown authority is trusted: {said}")

    for setting, statuses in (({"admin.rateLimiterIntervalInMS": "300000"}, [200, 429]),
                              ({"admin.snapshot.enabled": "false"}, [503, 503])):
        server.stop()
        server.settings.update(setting)
        server.start()
        same([snapshot(server)[0] for _ in statuses], statuses, f"statuses with {setting}")
    bad_files(options, server.home, body)


def another_cluster(options):
    """A server loses its directory by a slip in dataDir, and then for real. Its nightly job goes on."""
    server = open_admin(servers.tested(options, SETTINGS)).start()
    try:
        same(protocol.opened(server.port).create("/kept", b"x").error, 0, "create")
        file = server.home / "nightly"
        job = ("backup", file, "--history", server.home / "journal", "--admin", admin_of(server), *SUPER)
        for _ in range(2):
            run(options, *job)
        same(list(server.home.glob("nightly.*")), [], "kept backups of the same cluster")
        old_id = run(options, "verify", file).split()[-1]
        server.stop()
        server.settings["dataDir"] = f"{server.data}  # on the SSD"
        same(server.launch().process.wait(60), UNUSABLE, "exit code with a comment in dataDir")
        said = run(options, "check-config", server.config_path, code=UNUSABLE)
        check("dataDir has a comment" in said, said)
        empty = server.home / "empty"
        server.settings["dataDir"] = str(empty)
        server.start()
        run(options, *job)
        good = server.home / f"nightly.{old_id}"
        check(good.exists() and (server.home / f"journal.{old_id}").exists(), "the only good backup is gone")
        new_id = run(options, "verify", file).split()[-1]
        server.stop()
        said = run(options, "restore", good, empty, "--set-aside", code=FAILED)
        check(old_id in said and new_id in said, f"the clusters are not named: {said}")
        for consent in (["--yes"], []):  # The second time, the backup is of the cluster's ancestor.
            run(options, "restore", good, empty, "--set-aside", *consent)
            same(protocol.opened(server.start().port).get("/kept").body[0], b"x", "the data")
            server.stop()
        damaged = file.read_bytes()[:-1]
        file.write_bytes(damaged)
        server.start()
        run(options, *job)
        same((server.home / f"nightly.{new_id}").read_bytes(), damaged, "the damaged backup of another cluster")
        said = run(options, "verify", server.home / "weekly", code=UNUSABLE)
        check("weekly does not exist" in said, said)
    finally:
        server.destroy()


def bad_files(options, home, good):
    """From a stand-in for the admin server, and from the disk."""
    middle = len(good) // 2
    flipped = good[:middle] + bytes([good[middle] ^ 1]) + good[middle + 1:]

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.send_header("Content-Length", str(len(good)))
            self.end_headers()
            self.wfile.write(flipped if self.path.startswith("/flipped") else good[:middle])

        def log_message(self, *_):
            pass

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as stand_in:
        threading.Thread(target=stand_in.serve_forever, daemon=True).start()
        for path, code in (("flipped", DAMAGED), ("short", FAILED)):
            admin = f"127.0.0.1:{stand_in.server_port}/{path}"
            run(options, "backup", home / "bad", "--admin", admin, *SUPER, code=code)
        stand_in.shutdown()
    same(list(home.glob("bad*")), [], "files of failed backups")
    for content in (flipped, good[:-1], b"", b"not a snapshot" * 100):
        (home / "bad").write_bytes(content)
        run(options, "restore", home / "bad", home / "never", code=DAMAGED)
    same(list(home.glob("never*")), [], "directories of failed restores")


def main():
    options = servers.arguments(__doc__.splitlines()[0]).parse_args()
    report = cases.Report(options.only)
    report.run("a loaded cluster is backed up at a follower and restored", cluster_round_trip, options)
    report.run("the admin command, and bad files", admin_command, options)
    report.run("nothing replaces another cluster's backup or data unasked", another_cluster, options)
    report.finish()


if __name__ == "__main__":
    main()
