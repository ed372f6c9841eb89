"""Sets up clusters as public roles and Compose files do, twice, and tries zkServer.sh (docs/existing-units.md)."""

import re
import shutil
import subprocess

import yaml
from harness import cases, containers, manual, servers, waiting
from harness.cases import check, same
from harness.certificates import Authority

DATA = servers.ROOT / "test/testdata"
DOWNLOAD = manual.blocks((servers.ROOT / "docs/existing-units.md").read_text(), "sh")[0]
PRELUDE = (DATA / "role_steps.sh").read_text() + "download() {\n%s}\n" % (
    DOWNLOAD.replace("/opt/zookeeper", "$1").replace("/usr/", "/download/"))
SERVER = "/opt/zk/bin/zkServer.sh "
JOIN = ("echo $ID >/etc/zookeeper/conf/myid; cluster_file dataDir=/var/lib/zookeeper {} >/etc/zookeeper/conf/zoo.cfg;"
        "service restart")


def unpacked_release(engine):
    top = engine.volume()
    home = shutil.copytree(servers.ROOT / "packaging/zookeeper", top / "share/quorate/zookeeper")
    shutil.copytree(containers.DOCKER / "lib", home / "libexec", dirs_exist_ok=True)
    authority = Authority(top / "authority")
    shutil.copy(authority.pem, top / "ca.pem")
    for name in ("zk1", "zk2", "zk3"):
        shutil.copy(authority.issue(name, hosts=(name,)).pem, top / f"{name}.pem")
    subprocess.run(["chmod", "-R", "a+rX", top], check=True)
    return top


class Host(containers.Container):
    def __init__(self, engine, number):
        # The shell stays the first process, so that it reaps the servers.
        super().__init__(engine, ["bash", "-c", "echo booted; sleep infinity; true"], {"ID": number},
                         {"/download:ro": engine.release}, name=f"zk{number}")
        waiting.until(lambda: "booted" in self.log(), 60, f"{self.name} boots")

    def log(self):
        return super().log() + "".join(each.read_text() for each in self.root.glob("tmp/journal"))

    def shell(self, script, code=0):
        done = self.execute("bash", "-c", PRELUDE + script)
        check(code in (None, done.returncode), f"{script} ended with {done.returncode}: {done.stdout}{done.stderr}")
        return done.stdout + done.stderr


def are_one_cluster(hosts, run):
    waiting.until(lambda: hosts[0].execute("quorate", "create", "-p", f"/runs/{run}", "", "--server", "zk1").returncode
                  == 0 or hosts[0].session().exists(f"/runs/{run}").error == 0, 60, "the cluster takes a write")
    for host in hosts:
        same([host.session().exists(f"/runs/{each}").error for each in (1, run)], [0, 0], f"the writes on {host.name}")


def apply_role(engine, role):
    hosts = [Host(engine, number) for number in (1, 2, 3)]
    for run in (1, 2):
        for step in ["\n".join(role["steps"])] if role.get("host_by_host") else role["steps"]:
            for host in hosts:
                host.shell(step)
        are_one_cluster(hosts, run)
        for host in hosts:
            host.shell(f"RUN={run}; {role.get('verify', '')}")
            same(list(host.root.glob("var/**/damaged")), [], "data that was set aside")


def compose_up(engine, variables):
    volumes = {number: {"/data": engine.volume(0, 0), "/datalog": engine.volume(0, 0)} for number in (1, 2, 3)}
    for run in (1, 2):
        started = [containers.Container(engine, None, {**variables, "ZOO_MY_ID": number}, mounts, name=f"zk{number}")
                   for number, mounts in volumes.items()]
        started[0].session()
        are_one_cluster(started, run)
        same([each.stop() for each in started], [0, 0, 0], "the exit codes")


def the_pid_file(engine):
    host = Host(engine, 1)
    check("--config" in host.shell(f"download /opt/zk; {SERVER}start", 1), "a missing file is not explained")
    host.shell("sed 's/$/\\r/' /opt/zk/conf/zoo_sample.cfg >/opt/zk/conf/zoo.cfg")
    host.shell(f"ZOO_DATADIR_AUTOCREATE_DISABLE=1 {SERVER}start", 1)
    check("FAILED TO START" in host.shell(f"JVMFLAGS=-Dzookeeper.sslQuorum=x {SERVER}start", 1), "a bad setting")
    said = host.shell(f"JVMFLAGS='-Xmx1g -Dcom.sun.management.jmxremote.port=9 -Dapp.key=hidden' {SERVER}start")
    same(re.findall(r"option (\S+)|hidden", said), ["-Dcom.sun.management.jmxremote.port", "-Dapp.key"], "the warnings")
    same(host.session().create("/kept").error, 0, "a write")
    same(host.get(8080, "/metrics")[0], None, "the admin port from another host")
    pid_file = host.root / "var/lib/zookeeper/zookeeper_server.pid"
    first = pid_file.read_text()
    check(f"already running as process {first}" in host.shell(SERVER + "start", 1), "a second start")
    host.shell(SERVER + "restart")
    check(pid_file.read_text() != first and host.session().exists("/kept").error == 0, "the restart")
    check("Mode: standalone" in host.shell(f"sh {SERVER}status"), "the status")
    host.shell(f"{SERVER}stop; {SERVER}stop")
    host.shell(SERVER + "status", 1)
    # After a reboot, another program may have the number.
    host.shell(f"export ZOOPIDFILE=/tmp/pid; for word in stop start; do echo $$ >/tmp/pid; {SERVER}$word; done")
    table = manual.section((servers.ROOT / "docs/monitoring.md").read_text(), "Metrics").split("### From JMX")[1]
    names = set(re.findall(r"`([a-z_]*[a-z])`", table.split("###")[0])) - {"quorum_size"}  # Only members have it.
    host.session()
    check(len(names) > 15, names)
    same(names - set(host.shell("curl -fsS localhost:8080/metrics").split()), set(), "missing replacements of JMX")


def trials_with_writes_are_kept(engine):
    """R-435"""
    hosts = [Host(engine, number) for number in (1, 2, 3)]
    for host in hosts:
        host.shell("install_package; quorate create /by$ID ''; " + JOIN.format(""))
    doctor = "quorate doctor --config /etc/zookeeper/conf/zoo.cfg"
    waiting.until(lambda: "--keep" in hosts[0].shell(doctor, None), 30, "the doctor asks which data to keep", every=1)
    for host in hosts:
        host.shell("grep -r /by$ID /var/lib/zookeeper/log")


def a_trial_is_guarded(engine):
    """R-435, R-431"""
    hosts = [Host(engine, number) for number in (1, 2, 3)]
    for host in hosts:
        host.shell("install_package; " + JOIN.format("db.autocreate=false"))
    waiting.until(lambda: all("initialize" in host.log() for host in hosts), 60, "the servers ask for the file")
    for host in hosts:
        host.shell("touch /var/lib/zookeeper/initialize; service restart")
    are_one_cluster(hosts, 1)


def main():
    options = servers.arguments(__doc__).parse_args()
    report = cases.Report(options.only)
    recipes = yaml.safe_load((DATA / "roles.yaml").read_text())
    if not containers.isolate():
        report.not_tested("the roles", containers.UNAVAILABLE)
        report.finish()
    engine = containers.Engine(options.quorate)
    engine.release = unpacked_release(engine)
    own = (the_pid_file, trials_with_writes_are_kept, a_trial_is_guarded)
    for name, case, *more in (*((case.__name__.replace("_", " "), case) for case in own),
                              *((name, apply_role, role) for name, role in recipes["roles"].items()),
                              *((name, compose_up, each) for name, each in recipes["compose"].items())):
        report.run(name, case, engine, *more, before_failure=engine.logs)
        engine.remove_all()
    report.finish()


if __name__ == "__main__":
    main()
