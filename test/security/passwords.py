"""A password reaches no neighbour's port, foreign page, `ps` or log. No port trusts the system's authorities."""

import contextlib
import http.server
import os
import pathlib
import subprocess
import tempfile
import threading

from harness import certificates, protocol, servers, waiting, web
from harness.admin_servers import alone
from harness.cases import Report, check, same

INVALID = 2
PASSWORD = "hunter2"
ROOT = {"QUORATE_AUTH": "super:secret"}


def run(options, *words):
    done = subprocess.run([options.quorate, *map(str, words)], capture_output=True, text=True, timeout=120, check=False,
                          env={**os.environ, **ROOT})
    return done.returncode, done.stdout + done.stderr


class Application(http.server.BaseHTTPRequestHandler):
    """Answers every request with success, as many applications do."""

    def do_GET(self):
        self.server.logins.append(self.headers.get("Authorization"))
        self.send_response(200)
        self.send_header("Content-Length", "2")
        self.end_headers()
        self.wfile.write(b"ok")

    do_POST = do_GET

    def log_message(self, *_):
        pass


def neighbours_get_no_login(options, home):  # S-701
    """The named server has its admin port on another address, so that number is free beside its client port."""
    named = web.with_admin(servers.tested(options))
    named.settings["admin.serverAddress"] = "127.0.0.2"
    neighbour = servers.tested(options, {"admin.enableServer": "true", "admin.serverPort": named.admin_port})
    commands = (["backup", home / "backup"], ["sessions"])

    def check_refusals(reason):
        for command in commands:
            code, said = run(options, *command, "--server", f"127.0.0.1:{named.port}")
            check(code != 0 and reason in said and "--admin" in said, f"{command}: {said}")

    try:
        named.start()
        with http.server.HTTPServer(("127.0.0.1", named.admin_port), Application) as application:
            application.logins = []
            threading.Thread(target=application.serve_forever, daemon=True).start()
            try:
                check_refusals("does not answer as the admin port")
            finally:
                application.shutdown()
        same(set(application.logins), {None}, "the logins that the application got")
        neighbour.start()
        check_refusals("belongs to cluster")
        check("admin request" not in neighbour.log_path.read_text(), "the neighbour got a login")
        check(not (home / "backup").exists(), "the neighbour's backup was kept")
        for place in (["--admin", f"127.0.0.2:{named.admin_port}"], ["--server", f"127.0.0.1:{neighbour.port}"]):
            code, said = run(options, "backup", home / place[0][2:], *place)
            same(code, 0, f"a backup with {place}: {said}")
    finally:
        named.destroy()
        neighbour.destroy()


def a_moved_command_path_passes_the_check(options, _home):
    with alone(options, {"admin.commandURL": "/moved"}) as server:
        code, said = run(options, "sessions", "--server", f"127.0.0.1:{server.port}")
        same(code, 0, said)


def foreign_pages_cannot_guess(options, _home):  # S-702
    own_agent = {"User-Agent": "Deno/2.8.0", "Accept-Language": "*"}
    pages = ({"User-Agent": "Mozilla/5.0"}, {**own_agent, "Accept-Encoding": "gzip, deflate"},
             {**own_agent, "Range": "bytes=0-"})
    with alone(options) as server:
        def ask(target, headers, password="secret", method="GET"):
            login = {"Host": "other.example", "Authorization": f"digest super:{password}"}
            answer = web.get(server.admin_port, target, {**login, **headers}, method)
            return answer.status, b"UnknownHost" in answer.body

        targets = ("/commands/snapshot", "/commands/srst", "/commands/dump", "/api/v1/login", "/api/v1/znode?path=/")
        for target in targets:
            for page in pages:
                same({ask(target, page, each) for each in ("secret", "wrong")}, {(403, True)}, f"{target} with {page}")
        for target in ("/commands/srst", "/login/sasl"):
            same(ask(target, {"Origin": "http://other.example"}, method="POST"), (403, True), f"a POST of {target}")
        for target in targets[1:]:
            for sender in ({"Accept-Encoding": "gzip, deflate"}, {**own_agent, "Accept-Encoding": "gzip,br"},
                           {**pages[0], "Host": "localhost"}):
                same(ask(target, sender)[0], 200, f"{target} with {sender}")
        same({ask(each, pages[0])[0] for each in ("/commands/ruok", "/metrics", "/livez")}, {200}, "the open routes")


def arguments_of(process):
    return pathlib.Path(f"/proc/{process.pid}/cmdline").read_text()


def arguments_are_blanked(options, _home):  # S-703
    server = servers.tested(options, {"DigestAuthenticationProvider.superDigest": "super:overridden"})
    plain_command = server.command
    server.command = lambda: [*plain_command(), "--set", f"zookeeper.ssl.keyStore.password={PASSWORD}",
                              f"--set=ssl.trustStore.password={PASSWORD}", "--ssl-quorum-key-store-password", PASSWORD,
                              f"--digest-authentication-provider-super-digest={servers.SUPER_DIGEST}",
                              "--set", "snapCount=77"]
    try:
        shown = arguments_of(server.start().process)
        check(PASSWORD not in shown and "super:" not in shown and "snapCount=77" in shown, shown)
        place = ["--server", f"127.0.0.1:{server.port}"]
        with contextlib.closing(protocol.opened(server.port)) as client:  # Only the super user can take this lock.
            same(client.create("/job", acl=[(protocol.ALL, "digest", "ann:hash")]).error, 0, "create")
        words = ["lock", "/job", *place, "--auth", "super:secret", f"--auth=bob:{PASSWORD}", "--",
                 "sh", "-c", 'echo "$1"; cat', "sh", f"--password={PASSWORD}"]
        with subprocess.Popen([options.quorate, *words], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              text=True) as job:
            same(job.stdout.readline(), f"--password={PASSWORD}\n", "the argument of the lock's command")
            shown = arguments_of(job)
            job.communicate(timeout=60)
        check(PASSWORD not in shown and "super:secret" not in shown and "/job" in shown, shown)
    finally:
        server.destroy()


def joined_lines_are_not_echoed(options, home):  # S-704
    joined = f"ssl.keyStore.password={PASSWORD}"
    settings = {"4lw.commands.whitelist": f"conf,mntr{joined}", "admin.clusterName": f"shop{joined}"}
    with alone(options, settings) as server:
        shown = server.log_path.read_text() + server.four_letter_word("conf").decode()
        shown += run(options, "check-config", server.config_path)[1]
        for target in ("/commands/conf", "/commands/icfg", "/commands/sysp", "/api/v1/login", "/api/v1/doctor"):
            shown += web.get(server.admin_port, target, web.SUPER).body.decode()
        check(PASSWORD not in shown and "put that on a line of its own" in shown, shown)
    for line in (f"dataDir={home}/data", "tickTime=2000", "server.1=localhost:2888:3888"):
        (home / "zoo.cfg").write_text(f"clientPort={servers.free_port()}\ndataDir={home}/data\n{line}{joined}\n")
        code, said = run(options, "check-config", home / "zoo.cfg")
        check(code == INVALID and PASSWORD not in said, said)


def system_authorities_vouch_for_nobody(options, home):  # S-705
    public = certificates.Authority(home)
    stranger, port = public.issue("stranger"), servers.free_port()
    settings = {"secureClientPort": port, "secureClientPortAddress": "127.0.0.1",
                "ssl.keyStore.location": public.issue("server").pem}
    server = servers.tested(options, settings)
    server.wrapper = ("env", f"SSL_CERT_FILE={public.pem}")
    try:
        server.launch()
        waiting.until(lambda: not server.is_running() or server.answers_handshakes(), 60, "the start or its refusal")
        same(server.process.poll(), INVALID, "the exit code without a trust store")
        code, said = run(options, "check-config", server.config_path)
        check(code == INVALID and "set ssl.trustStore.location, or ssl.clientAuth=none" in said, said)
        for value in ("want", "none"):
            server.settings["ssl.clientAuth"] = value
            server.start()
            said = run(options, "shell", "--server", f"localhost:{port}", "--tls-ca", public.pem,
                       "--tls-key", stranger.pem, "whoami")[1]
            check("ip: " in said and "x509" not in said, f"the identities with {value}: {said}")
            server.stop()
    finally:
        server.destroy()


def main():
    options = servers.arguments(__doc__).parse_args()
    options.quorate = os.path.abspath(options.quorate)
    report = Report(options.only)
    for case in (neighbours_get_no_login, a_moved_command_path_passes_the_check, foreign_pages_cannot_guess,
                 arguments_are_blanked, joined_lines_are_not_echoed, system_authorities_vouch_for_nobody):
        with tempfile.TemporaryDirectory(prefix="quorate-test-passwords-") as home:
            report.run(case.__name__.replace("_", " "), case, options, pathlib.Path(home))
    report.finish()


if __name__ == "__main__":
    main()
