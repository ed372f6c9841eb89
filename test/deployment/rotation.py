"""The changes of `quorate init`, secrets that are replaced under running servers, and uploads of backups."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import tarfile
import tempfile

from harness import cases, certificates, protocol, servers, waiting, web
from harness.admin_servers import alone
from harness.cases import check, same
from harness.cluster import Cluster, role, running, synced
from harness.doctor import findings_of, finds
from harness.peer_security import await_followers, await_line, log_of

DIGEST = "DigestAuthenticationProvider.superDigest"


class Desk:
    """A folder with a new directory of `quorate init` for the hosts a, b and c."""

    def __init__(self, options, home):
        self.options, self.home, self.files = options, home, home / "quorate-cluster"
        self.init("a b c")

    def run(self, *words, code=0, **variables):
        done = subprocess.run(words, cwd=self.home, env={"PATH": os.environ["PATH"], **variables}, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=120, check=False)
        check(code in (None, done.returncode), done)
        return done.stdout

    def quorate(self, *words, **how):
        return self.run(os.path.abspath(self.options.quorate), *words, **how)

    def init(self, words, code=0):
        before = self.texts()
        said = self.quorate("init", *words.split(), code=code)
        check(code == 0 or self.texts() == before, f"the refusal of {words} has changed files")
        return said

    def texts(self):
        return {str(path.relative_to(self.files)): path.read_text() for path in self.files.rglob("*") if path.is_file()}

    def deployed(self, hosts="abc"):
        for host in hosts:
            shutil.copy(self.files / host / "revision", self.files / host / "deployed")

    def steps(self, what):
        """Yields the files after each step, and checks that none can be skipped, hurried or written twice."""
        self.init(f"--rotate {what} --step 2", 1)
        for step in (1, 2, 3):
            words = f"--rotate {what} --step {step}"
            self.deployed("ab")
            check("not in use on c yet" in self.init(words, 1), "the host that is behind is not named")
            self.deployed()
            self.init(words)
            texts = self.texts()
            self.init(words)
            same(self.texts(), texts, "the files after a repeated step")
            yield texts


def replace_text(path, text):
    path.with_suffix(".new").write_text(text)
    path.with_suffix(".new").replace(path)


def bad_input_changes_nothing(desk):
    for words in ("--dir other zk_1", "--add zk_1", "--add d.", "--add d-.e", "--add ../d", "--add d d", "--remove d",
                  "--remove a b c", "--add a --remove a", "--add operator", "--rotate secret", "--step 1",
                  "--rotate key --step 1", "--rotate secret --step 4", "--upgrade --add d"):
        desk.init(words, 2)
    desk.init("--add d e f g h", 1)
    shutil.copytree(desk.files / "a", desk.files / "a.copy")
    check("do not match" in desk.init("--add d", 2), "a stray folder is not explained")


def hosts_keep_settings_and_never_share_an_id(desk):
    with open(desk.files / "a/zoo.cfg", "a") as config:
        config.write("tickTime=1234")
    for words in ("--client ann", "--remove c", "--remove c", "--add d", "--add d"):
        desk.init(words)
    texts = desk.texts()
    for host in "abd":
        same(re.findall(r"(?m)^server\.(\d=\w)", texts[f"{host}/zoo.cfg"]), ["1=a", "2=b", "4=d"], "the server lines")
    check("\ntickTime=1234\n" in texts["d/zoo.cfg"] and "=a\n" not in texts["d/zoo.cfg"], texts["d/zoo.cfg"])
    check("'a:2281,b:2281,d:2281'" in texts["operator/clients/ann.env"], "a client has the old servers")
    check(not (desk.files / "c").exists(), "the removed host's folder is left")


def an_interrupted_change_is_finished(desk):
    (desk.files / "b2").touch()  # The folder cannot be made, after the files of a and b have changed.
    desk.quorate("init", "--add", "b2", code=1)
    check("was interrupted" in desk.run("sh", "quorate-cluster/cluster.sh", "deploy", code=1), "half is deployed")
    (desk.files / "b2").unlink()
    desk.init("--add b2")
    same(sum("server.4=b2" in text for text in desk.texts().values()), 4, "files that list the host")


def environments_survive_a_move(desk):
    desk.init("--client ca")
    desk.init("--client ann")
    moved = desk.files.rename(desk.home / "it's $moved").resolve() / "operator"
    for shell in filter(shutil.which, ("dash", "bash", "zsh")):
        for file, name in (("env", "operator"), ("clients/ann.env", "ann")):
            said = desk.run(shell, "-euc", '. "$1"; env', shell, moved / file, QUORATE_AUTH="super:old")
            found = dict(re.findall(r"(?m)^QUORATE_(\w+)=(.*)", said))
            same((found["TLS_CA"], found["TLS_KEY"], "AUTH" in found),
                 (f"{moved}/ca.pem", f"{moved}/clients/{name}.pem", name == "operator"), f"{file} in {shell}")


def an_earlier_directory_is_upgraded(desk):
    (desk.files / "cluster.sh").unlink()
    for path in desk.files.glob("*/zoo.cfg"):
        path.write_text(re.sub(r"(reloadServerLines|standaloneEnabled)=.*\n", "", path.read_text()))
        path.with_name("revision").unlink()
    secret = desk.texts()["a/cluster-secret"]
    check("--upgrade" in desk.init("--add d", 1), "the way on is not named")
    for words in ("--renew a", "--client ann", "--upgrade", "--add d"):
        desk.init(words)
    same(desk.texts()["d/cluster-secret"], secret, "the secret")


def neighbouring_authorities_trust_each_other(desk):
    stages = [desk.texts(), *desk.steps("authority")]
    for trusting, showing, code in ((0, 1, 0), (1, 2, 0), (2, 1, 0), (3, 2, 0), (3, 1, 2)):
        for store, own in (("a/ca.pem", "operator/clients/operator.pem"), ("operator/ca.pem", "b/server.pem")):
            (desk.home / "trusted").write_text(stages[trusting][store])
            (desk.home / "shown").write_text(stages[showing][own])
            desk.run("openssl", "verify", "-CAfile", "trusted", "shown", code=code)


def the_secret_is_reloaded(desk):
    old, file, own = desk.texts()["a/cluster-secret"], desk.home / "secret", desk.home / "own"
    both, _, new = (texts["a/cluster-secret"] for texts in desk.steps("secret"))
    file.write_text(old)
    cluster = Cluster(desk.options, settings={"clusterSecretFile": str(file), "forceSync": "no"})
    web.with_admin(cluster.members[1])
    with running(cluster):
        first, third = cluster.members[1], cluster.members[3]

        def publish(text, line):
            starts = {member: member.log_path.stat().st_size for member in cluster.followers(third)}
            replace_text(file, text)
            for member, start in starts.items():
                await_line(member, line, start)

        def restart_third(text):
            third.stop()
            own.write_text(text)
            third.settings = {**third.settings, "clusterSecretFile": str(own)}
            third.launch()

        publish(both, "reloaded the cluster secret")
        finds(desk.options, first, "unfinished_rotation", "warning", "two cluster secrets")
        publish("short\n", "cannot reload the cluster secret")
        restart_third(new)
        waiting.until(lambda: role(third), 30, "a server with only the new secret joins")
        await_followers(cluster, 2)
        publish(new, "reloaded the cluster secret")
        start = first.log_path.stat().st_size
        restart_third(old)
        await_line(first, "need the same secret", start)
        await_followers(cluster, 1)
        synced(first).close_session()


def the_password_is_reloaded(desk):
    stages = [desk.texts(), *desk.steps("password")]
    digests = [re.search(r"superDigest=(.*)", texts["a/zoo.cfg"])[1] for texts in stages]
    old, new = (stages[at]["a/backup.env"].split("=")[1].strip() for at in (1, 2))
    server = web.with_admin(servers.tested(desk.options))
    server.settings[DIGEST] = digests[0]
    try:
        server.start()

        def publish(value, line):
            start, file = server.log_path.stat().st_size, server.home / "zoo.cfg"
            replace_text(file, re.sub(r"superDigest=.*", "superDigest=" + value, file.read_text()))
            waiting.until(lambda: line in log_of(server, start), 30, line)

        def tries(login, code):
            desk.quorate("get", "/", "--server", f"127.0.0.1:{server.port}", "--auth", login, code=code)
            desk.quorate("backup", "file", "--admin", f"127.0.0.1:{server.admin_port}", "--auth", login, code=code)

        desk.quorate("acl", "/", "ip:192.0.2.1:r", "--server", f"127.0.0.1:{server.port}", "--auth", old)
        answer = web.get(server.admin_port, "/api/v1/login", {"Content-Type": "application/json"}, "POST",
                         json.dumps({"user": "super", "password": old.split(":")[1]}).encode())
        bearer = {"Authorization": "Bearer " + json.loads(answer.body)["token"]}
        publish(digests[1], "reloaded superDigest")
        finds(desk.options, server, "unfinished_rotation", "warning", "two passwords")
        publish("", "cannot reload superDigest")
        tries(old, 0)
        tries(new, 0)
        same(web.get(server.admin_port, "/api/v1/doctor", bearer).status, 200, "the console's login")
        publish(digests[3], "reloaded superDigest")
        tries(new, 0)
        tries(old, 1)
        same(web.get(server.admin_port, "/api/v1/doctor", bearer).status, 401, "the console's login")
    finally:
        server.destroy()


def clients_that_will_be_locked_out(desk):
    old, new = (certificates.Authority(desk.home, f"Quorate authority {name}") for name in ("old", "new"))
    trust, port, login = desk.home / "trust.pem", servers.free_port(), ("--auth", "super:secret")
    texts = [pathlib.Path(each.pem).read_text() for each in (new, old)]
    trust.write_text("".join(texts))
    settings = {**certificates.settings("ssl.", old.issue("server"), old), "ssl.trustStore.location": trust,
                "secureClientPort": port}
    with alone(desk.options, settings) as server:
        client = protocol.Connection(port)
        context = old.client_context(old.issue("app", subject="/CN=app", days=2))
        client.socket = context.wrap_socket(client.socket, server_hostname="127.0.0.1")
        client.connect()
        finds(desk.options, server, "client_certificate", "warning", "expire soon.*CN=app at 127", *login)
        finds(desk.options, server, "unfinished_rotation", "warning", "Step 3 would lock out.*CN=app", *login)
        check("CN=app" not in str(findings_of(desk.options, server)), "a stranger learns the name")
        replace_text(trust, texts[0])
        finds(desk.options, server, "client_certificate", "warning", "no longer trusted: CN=app", *login,
              before=client.ping)
        client.close()
        waiting.until(lambda: not re.search("client_certificate|rotation", str(findings_of(desk.options, server))), 10,
                      "the findings end", every=0.2)


def follow_the_charts_script(desk, server):
    script = (servers.ROOT / "packaging/helm/quorate/files/backup.sh").read_text()
    for folder in ("backups", "tools", "secrets/super"):
        (desk.home / folder).mkdir(parents=True)
        script = script.replace(f"/{folder}", f"{desk.home}/{folder}")
    (desk.home / "secrets/super/password").write_text("secret")
    (desk.home / "quorate").symlink_to(os.path.abspath(desk.options.quorate))
    (desk.home / "backups/zk-20200101-000000.backup").touch()
    for upload, code in (("false | cat", 1), ("false", 1), ('cp "$1" far', 0)):
        desk.run("bash", "-c", script, code=code, NAME="zk", KEEP="1", UPLOAD=upload,
                 ADMIN=f"127.0.0.1:{server.admin_port}", PATH=f"{desk.home}:{os.environ['PATH']}")
        kept = sorted(path.stem for path in desk.home.glob("backups/*"))
        check(kept == ["zk-20200101-000000", "zk-not-uploaded"] if code else len(kept) == 1, f"{kept} are kept")
    same(sorted(path.suffix for path in desk.home.glob("far/zk-*")), [".backup", ".tar"], "the chart's uploads")
    (newest,) = desk.home.glob("backups/*")
    newest.rename(desk.home / "backups/zk-20200102-000000.backup")
    empty = web.with_admin(servers.tested(desk.options)).start()
    try:
        desk.run("bash", "-c", script, NAME="zk", KEEP="1", ADMIN=f"127.0.0.1:{empty.admin_port}",
                 PATH=f"{desk.home}:{os.environ['PATH']}")
        same(len(list(desk.home.glob("backups/*"))), 2, "the backups after an empty start")
    finally:
        empty.destroy()


def only_an_uploaded_backup_counts(desk):
    server = web.with_admin(servers.tested(desk.options))
    try:
        client = protocol.opened(server.start().port)
        point = client.create("/before", os.urandom(600_000)).zxid
        client.create("/after")

        def backup(*words, code):
            desk.quorate("backup", "a; b", "--admin", f"127.0.0.1:{server.admin_port}", *words, code=code,
                         QUORATE_AUTH="super:secret")
            text = web.get(server.admin_port, "/metrics").body.decode()
            return re.findall(r"(?m)^quorate_backup_(\w+)_seconds [1-9]", text)

        same(backup("--upload", "", code=2) + backup("--history", "./a; b", code=2), [], "metrics after bad input")
        same(backup("--upload", "false; true", code=1), ["failure_time"], "metrics after a failure")
        server.stop()
        finds(desk.options, server.start(), "failed_upload", "warning", "failed .* ago")
        same(backup("--upload", "", code=2), ["failure_time"], "metrics after a restart")
        backup("--history", "h.tar", code=0)
        finds(desk.options, server, "failed_upload", "warning", "failed .* ago")
        desk.quorate("verify", "a; b")
        upload = 'test -z "$QUORATE_AUTH"; mkdir -p far; cp "$1" far'
        same(backup("--history", "h.tar", "--upload", upload, code=0), ["time"], "metrics after an upload")
        check("failed_upload" not in str(findings_of(desk.options, server)), "the finding stays")
        with tarfile.open(desk.home / "far/h.tar") as archive:
            archive.extractall(desk.home)
        desk.quorate("restore", "far/a; b", "restored", "--history", "history", "--to", hex(point))
        follow_the_charts_script(desk, server)
    finally:
        server.destroy()


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    for case in (bad_input_changes_nothing, hosts_keep_settings_and_never_share_an_id,
                 an_interrupted_change_is_finished, environments_survive_a_move, an_earlier_directory_is_upgraded,
                 neighbouring_authorities_trust_each_other, the_secret_is_reloaded, the_password_is_reloaded,
                 only_an_uploaded_backup_counts,
                 clients_that_will_be_locked_out):
        with tempfile.TemporaryDirectory(prefix="quorate-test-rotation-") as home:
            report.run(case.__name__.replace("_", " "), case, Desk(options, pathlib.Path(home)))
    report.finish()


if __name__ == "__main__":
    main()
