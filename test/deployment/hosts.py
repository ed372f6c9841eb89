"""Follows the production pages as printed, on hosts with systemd and sshd (./check --long hosts). It needs root."""

import logging
import os
import pathlib
import re
import shutil
import sys
import tempfile
import threading
import time

from harness import booted_hosts, cases, manual, runner, servers, waiting
from harness.cases import check, same
from kazoo.client import KazooClient
from kazoo.exceptions import KazooException

BASE = servers.ROOT / "build/hosts/base"
OPERATOR = ". quorate-cluster/operator/env\n"
DEPLOY = "sh quorate-cluster/cluster.sh deploy"
# The hosts share a kernel, and the machine's load, disk and memory are not the test's.
DOCTOR = "quorate doctor --ignore shared_host,slow_flush,low_disk,low_memory"
# The cluster's files are edited, and every command of the pages and of this test with them.
EDITS = {":2281": ":3281", ":8080": ":9080", ":7000": ":7100", "/var/lib/quorate ": "/srv/data "}
EDIT = """sed -i 's/=2281/=3281/; s/:2888:/:4888:/; s,=/var/lib/quorate,=/srv/data,' quorate-cluster/*/zoo.cfg
    printf '%s\\n' admin.serverPort=9080 metricsProvider.httpPort=7100 | tee -a quorate-cluster/*/zoo.cfg"""


def edited(text):
    for old, new in EDITS.items():
        text = text.replace(old, new)
    return text


def printed(page, title):
    return manual.blocks(manual.section((servers.ROOT / f"docs/{page}.md").read_text(), title), "sh")


class Application:
    """A session that holds an ephemeral znode and keeps writing. It has only the files that were handed to it."""

    def __init__(self, folder):
        self.client = KazooClient(edited(",".join(f"zk{number}.example.org:2281" for number in (1, 2, 3))), timeout=30,
                                  use_ssl=True, ca=str(folder / "ca.pem"), certfile=str(folder / "billing.pem"),
                                  keyfile=str(folder / "billing.pem"))
        self.client.start(60)
        self.client.create("/billing/alive", ephemeral=True)
        self.session, self.states, self.longest = self.client.client_id[0], [], 0
        self.client.add_listener(self.states.append)
        self.ending = threading.Event()
        threading.Thread(target=self._write, daemon=True).start()

    def _write(self):
        last = time.monotonic()
        while not self.ending.wait(0.1):
            try:
                self.client.set("/billing/alive", b"")
            except KazooException:
                continue
            self.longest, last = max(self.longest, time.monotonic() - last), time.monotonic()

    def verdict(self, may_reconnect=False):
        waiting.until(lambda: self.client.connected, 60, "the application is connected")
        same(self.client.set("/billing/alive", b"").ephemeralOwner, self.session, "the session")
        check(may_reconnect or not self.states, f"the connection went through {self.states}")
        self.states.clear()
        longest, self.longest = self.longest, 0
        return f"at most {longest:.1f} s between two writes"

    def stop(self):
        self.ending.set()
        self.client.stop()


class Site:
    def __init__(self, hosts):
        self.hosts, self.application, self.point = hosts, None, None

    def shell(self, script, code=0):
        return self.hosts.run("laptop", edited(script), code)

    def follow(self, page, title):
        """Each section gets a new shell, so that none depends on another."""
        return self.shell("".join(printed(page, title)).replace("quorate doctor", DOCTOR))

    def hand_over(self, name):
        shutil.copy(self.hosts.path("laptop", f"/home/pat/quorate-cluster/operator/{name}"), self.hosts.folder)
        self.shell(f"mkdir -p billing; cp quorate-cluster/operator/{name} billing")

    def billing_connects(self):
        self.shell(". billing/billing.env\n"
                   "for each in ${QUORATE_SERVER//,/ }; do quorate ls /billing --server $each; done")

    def runs(self, *names):
        return [self.hosts.run(name, "systemctl show --property InvocationID quorate") for name in names]

    def metric(self, host, name):
        text = self.shell(f"curl -fsS http://{host}.example.org:7000/metrics")
        return float(re.search(rf"^{name} (\S+)", text, re.MULTILINE)[1])

    def members(self):
        return re.findall(r"=(zk\d).*participant", self.shell(OPERATOR + "quorate get /zookeeper/config"))

    def logs(self):
        command = "sudo journalctl -u quorate -u quorate-backup -n 12"
        return "".join(self.hosts.run(name, command, None) for name in self.hosts.running)


def the_cluster_starts(site):
    for name in ("laptop", "zk1", "zk2", "zk3"):
        site.hosts.boot(name)
    site.follow("production", "Write the files")
    site.shell(EDIT)
    site.hosts.run("zk1", "systemctl start quorate; quorate ls /")  # A trial start.
    site.hosts.run("zk3", "sudo sed -i s/10.89.0.13/10.89.0.99/ /etc/hosts")
    said = site.shell(*printed("production", "Start the servers"), 1)
    check("not an address of this machine" in said, said)
    site.hosts.run("zk3", "sudo sed -i s/10.89.0.99/10.89.0.13/ /etc/hosts")
    site.follow("production", "Start the servers")
    for title in ("Check the cluster", "Test a restore", "Monitor it", "Admit a client", "Test a restore"):
        site.follow("production", title)
    for name in ("ca.pem", "clients/billing.pem", "clients/billing.env"):
        site.hand_over(name)
    site.application = Application(site.hosts.folder)


def a_person_comes_and_goes(site):
    site.follow("production", "Admit an operator")
    site.shell(printed("production", "Use the console")[0].strip() + " -passout pass:typed")
    site.shell("curl -fsS --cacert alice/ca.pem --cert-type P12 --cert alice/alice.p12:typed -H 'Authorization: x509'"
               " https://zk1.example.org:8080/api/v1/doctor")
    site.shell(f". alice/alice.env; {DOCTOR}; quorate backup alice/backup --history alice/history.tar")
    site.shell(". billing/billing.env; quorate create /other ''", 1)
    site.follow("production", "Handle a departure")
    site.shell(". alice/alice.env; quorate get /zookeeper/config --connect-timeout 3000", 1)


def everything_is_rotated(site):
    runs = site.runs("zk1", "zk2", "zk3")
    site.shell("cp -a quorate-cluster before")
    for title in ("Renew a certificate", "Replace the cluster secret", "Replace the super password"):
        site.follow("rotation", title)
    site.shell(". before/operator/env; quorate backup refused", 1)
    for block, file in zip(printed("rotation", "Replace the authority"), ("ca.pem", "clients/billing.pem", "ca.pem")):
        site.shell(block + block)
        site.billing_connects()
        site.hand_over(file)
        site.billing_connects()
    site.shell(OPERATOR + "quorate ls / --tls-key before/operator/clients/operator.pem --connect-timeout 3000", 1)
    site.shell("sh before/cluster.sh deploy", 1)
    # The application has not reconnected, so it still shows its old certificate.
    check("CN=billing" in site.shell(OPERATOR + DOCTOR, 26), "the doctor does not name the old certificate")
    site.shell(OPERATOR + DOCTOR + ",client_certificate")
    site.shell(OPERATOR + "quorate backup accepted; ssh zk2 sudo systemctl start quorate-backup")
    same(site.runs("zk1", "zk2", "zk3"), runs, "the servers' runs")
    return site.application.verdict()


def a_host_is_added_and_removed_while_it_leads(site):
    runs = site.runs("zk1", "zk2", "zk3")
    site.hosts.boot("zk4")
    site.follow("hosts", "Add a host")
    same(site.members(), ["zk1", "zk2", "zk3", "zk4"], "the voters")
    site.shell(OPERATOR + "quorate members transfer 4")
    site.follow("hosts", "Remove a host")
    same(site.members(), ["zk1", "zk2", "zk3"], "the voters")
    site.hosts.run("zk4", "systemctl is-active quorate quorate-backup.timer", 3)
    same(site.runs("zk1", "zk2", "zk3"), runs, "the servers' runs")
    return site.application.verdict()


def a_purge_names_what_remains(site):
    said = site.hosts.run("zk4", "sudo systemctl enable --now quorate-backup.timer; sudo dpkg --purge quorate")
    check(all(f"{name} remains" in said for name in ("cluster-secret", "server.pem", "backup.env")), said)
    site.hosts.run("zk4", "systemctl is-active quorate-backup.timer", 3)
    site.hosts.run("zk4", "systemctl is-enabled quorate-backup.timer", 1)
    site.hosts.destroy("zk4")


def restarts_are_planned(site):
    check("needs a restart" in site.follow("hosts", "Change a setting"), "no restart is asked for")
    runs = site.runs("zk1", "zk2", "zk3")
    site.follow("hosts", "Restart the cluster")
    check(not set(runs) & set(site.runs("zk1", "zk2", "zk3")), "a server was not restarted")
    check("needs a restart" not in site.shell(DEPLOY), "a second restart is asked for")
    for host in ("zk1", "zk2", "zk3"):
        same(site.metric(host, "quorate_unplanned_elections_total"), 0, f"unplanned elections on {host}")
    return site.application.verdict(may_reconnect=True)


def a_leader_dies_during_a_rotation_and_is_replaced(site):
    runs = site.runs("zk1", "zk2")
    site.shell(OPERATOR + "quorate members transfer 3")
    site.hosts.destroy("zk3")
    check("not up to date: zk3" in site.follow("rotation", "Replace the cluster secret"), "the dead host is not named")
    site.shell("quorate init --rotate secret --step 2", 1)
    site.shell(*printed("hosts", "Restart the cluster"), 1)
    check(site.metric("zk1", "quorate_unplanned_elections_total") > 0, "the failure was not counted")
    site.hosts.boot("zk5")
    site.follow("hosts", "Replace a host")
    check("step 3 of 3" in site.follow("rotation", "Replace the cluster secret"), "the rotation does not go on")
    same(site.members(), ["zk1", "zk2", "zk5"], "the voters")
    same(site.runs("zk1", "zk2"), runs, "the servers' runs")
    site.follow("production", "Check the cluster")
    return site.application.verdict(may_reconnect=True)


def hosts_return_with_and_without_their_disks(site):
    for lose in (site.hosts.cut_power, site.hosts.destroy):
        lose("zk2")
        site.hosts.boot("zk2")
        site.shell(DEPLOY)
        same(site.members(), ["zk1", "zk2", "zk5"], "the voters")
    return site.application.verdict(may_reconnect=True)


def backups_are_uploaded(site):
    site.shell("""mkdir storage; sudo systemd-run --unit storage rclone serve webdav --addr :8000 "$PWD/storage"
        printf '[offsite]\\ntype = webdav\\nurl = http://laptop:8000\\n' >rclone.conf""")
    site.point = site.application.client.set("/billing", b"earlier").mzxid
    site.application.client.set("/billing", b"later")
    site.follow("backups", "Upload backups")
    same(site.shell("head -qn 1 storage/quorate/*").split(), ["age-encryption.org/v1"] * 2, "the uploaded files")
    said = site.shell("cp -a quorate-cluster other; rm other/operator/upload/*\n"
                      "ssh zk2 'echo | sudo tee -a /etc/quorate/ca.pem'; sh other/cluster.sh deploy", 1)
    check("has no upload.sh" in said and "ca.pem was replaced" in said, said)
    succeeded = site.metric("zk1", "quorate_backup_time_seconds")
    site.hosts.run("zk1", "sudo rm /etc/quorate/upload/rclone.conf; sudo systemctl start quorate-backup", 1)
    check(site.metric("zk1", "quorate_backup_failure_time_seconds") >= succeeded > 0, "the failure is not shown")
    same(site.metric("zk1", "quorate_backup_time_seconds"), succeeded, "the time of the last backup")
    return site.application.verdict()


def all_hosts_are_lost_and_restored(site):
    site.application.stop()
    fetch, restore = printed("backups", "Restore after the loss of all hosts")
    check("the cluster serves" in site.shell(fetch + restore, 1), "a serving cluster is not named as the reason")
    for name in ("zk1", "zk2", "zk5"):
        site.hosts.destroy(name)
    for name in ("zk1", "zk2", "zk3"):
        site.hosts.boot(name)
    site.shell("rm last.*; quorate init --add zk3.example.org --remove zk5.example.org\n" + fetch + restore + DEPLOY)
    same(site.shell(". billing/billing.env; quorate get /billing").strip(), "later", "the restored value")
    site.follow("production", "Check the cluster")


def all_volumes_are_lost_and_restored_to_a_point(site):
    for command in ("stop quorate; sudo find /var/lib/quorate -mindepth 1 -delete", "start --no-block quorate"):
        for name in ("zk1", "zk2", "zk3"):
            site.hosts.run(name, "sudo systemctl " + edited(command))
    site.shell(f"sh quorate-cluster/cluster.sh restore last.snapshot last.history.tar {site.point:#x}")
    same(site.shell(". billing/billing.env; quorate get /billing").strip(), "earlier", "the restored value")


def the_log_moves_to_its_own_disk(site):
    site.hosts.run("zk1", "mkdir /srv/quorate-log; mount -t tmpfs none /srv/quorate-log")
    (steps,) = printed("hosts", "Move the log to its own disk")
    site.shell(steps.replace("/var/lib/quorate", edited("/var/lib/quorate ").strip()))
    site.hosts.run("zk1", "ls /srv/quorate-log/log/*.log; test ! -e /srv/quorate-log/damaged")
    site.follow("production", "Check the cluster")


def a_file_that_only_root_can_read_is_refused(site):
    site.hosts.run("zk1", "install -m 600 /dev/null /etc/quorate/jaas")
    file = "quorate-cluster/zk1.example.org/zoo.cfg"
    said = site.shell(f"echo java.security.auth.login.config=/etc/quorate/jaas >>{file}; {DEPLOY}", 1)
    check("Permission denied" in said, said)
    site.shell(f"sed -i /jaas/d {file}")


def the_cluster_shrinks_to_one_host(site):
    site.shell("quorate init --remove zk1.example.org zk2.example.org\n" + DEPLOY)
    same(site.members(), ["zk3"], "the voters")


STORY = (the_cluster_starts, a_person_comes_and_goes, everything_is_rotated, a_host_is_added_and_removed_while_it_leads,
         a_purge_names_what_remains, restarts_are_planned, a_leader_dies_during_a_rotation_and_is_replaced,
         hosts_return_with_and_without_their_disks, backups_are_uploaded, all_hosts_are_lost_and_restored,
         all_volumes_are_lost_and_restored_to_a_point, the_log_moves_to_its_own_disk,
         a_file_that_only_root_can_read_is_refused, the_cluster_shrinks_to_one_host)


def main():
    parser = servers.arguments(__doc__)
    parser.add_argument("--inside", action="store_true", help="the hosts' root and the namespaces exist already")
    options = parser.parse_args()
    if os.geteuid() != 0:
        parser.error("booting the hosts needs root")
    if not options.inside:
        BASE.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory() as output:
            built = booted_hosts.call(servers.ROOT / "packaging/build-deb", "--binary", options.quorate, "--output",
                                      output)
            booted_hosts.prepare_base(BASE, built.strip())
        os.execvp("unshare", ["unshare", "--mount", "--net", *runner.this_test(), *sys.argv[1:], "--inside"])
    logging.getLogger("kazoo").setLevel(logging.CRITICAL)
    cases.STUCK_SECONDS = 900
    report = cases.Report(options.only)
    with tempfile.TemporaryDirectory(prefix="quorate-test-hosts-", dir=BASE.parent) as name:
        site = Site(booted_hosts.Hosts(BASE, pathlib.Path(name)))
        try:
            for case in STORY:  # Each builds on the ones before it.
                if report.run(case.__name__.replace("_", " "), case, site, before_failure=site.logs) is False:
                    break
        finally:
            site.hosts.close()
    report.finish()


if __name__ == "__main__":
    main()
