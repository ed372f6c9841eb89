#!/usr/bin/python3
"""The Helm chart (docs/kubernetes.md): what it renders and refuses, and real servers that run from what it renders."""

import pathlib
import random
import re
import socket
import threading

from harness import cases, containers, protocol, servers, waiting
from harness.cases import check, same
from harness.certificates import Authority
from harness.kubernetes import CHART, Pod, Release, find_helm, objects_of, project, run_helm, selects
from harness.zookeeper_volumes import has_sample, zookeeper_volumes

NAME = "zk-quorate"
SESSION_MS = 3_600_000  # No session expires, however slow the machine is.
CONFIG = {"preAllocSize": 1024, "maxSessionTimeout": SESSION_MS, "maxClientCnxns": 0}
EVERYTHING = {
    "replicaCount": 7, "clusterDomain": "example.test", "podAntiAffinity": "hard", "priorityClassName": "high",
    "image": {"repository": "registry.example.test/quorate", "tag": "7"}, "imagePullSecrets": [{"name": "pull"}],
    "config": {"snapCount": 20_000_000, "forceSync": False, "leaseReads": True, "superUser": "a\\b", "tickTime": None,
               "admin.consoleHosts": "zk.example.test"},
    "secretConfig": {"existingSecret": "lines"}, "clusterSecret": {"existingSecret": "peers", "key": "k"},
    "tls": {"enabled": True, "existingSecret": "tls", "allowPlaintext": True}, "admin": {"expose": True},
    "persistence": {"storageClass": "fast", "subPath": "data", "dataLog": {"enabled": True}},
    "service": {"annotations": {"a": "b"}}, "serviceMonitor": {"enabled": True, "labels": {"release": "metrics"}},
    "podLabels": {"team": "a"}, "podAnnotations": {"note": "a: b"}, "nodeSelector": {"disk": "ssd"},
    "tolerations": [{"operator": "Exists"}], "extraEnv": [{"name": "TZ", "value": "UTC"}],
    "extraVolumes": [{"name": "jaas", "secret": {"secretName": "jaas"}}],
    "extraVolumeMounts": [{"name": "jaas", "mountPath": "/jaas"}],
}


def lints(helm):
    for values in ({}, EVERYTHING):
        done = run_helm(helm, "lint", values, "--strict")
        same(done.returncode, 0, f"exit code of helm lint: {done.stdout}{done.stderr}")
    version = re.search(r"project\(quorate VERSION (\S+)", (servers.ROOT / "CMakeLists.txt").read_text())[1]
    check(f'appVersion: "{version}"' in (CHART / "Chart.yaml").read_text(), f"appVersion is not {version}")


def renders_every_option(helm):
    objects = objects_of(run_helm(helm, "template", EVERYTHING))
    same(sorted(kind for kind, _ in objects),
         ["ConfigMap", "PodDisruptionBudget", "Service", "Service", "ServiceMonitor", "StatefulSet"], "kinds")
    lines = objects["ConfigMap", NAME]["data"]["zoo.cfg"].splitlines()
    for line in ("snapCount=20000000", "forceSync=no", "leaseReads=true", "superUser=a\\\\b", "dataLogDir=/datalog",
                 f"admin.consoleHosts={NAME},{NAME}.shop,{NAME}.shop.svc,{NAME}.shop.svc.example.test,zk.example.test",
                 f"server.7={NAME}-6.{NAME}-headless.shop.svc.example.test:2888:3888;2181"):
        check(line in lines, f"no line {line} in {lines}")
    check(not any(line.startswith("tickTime") for line in lines), "null does not remove a setting")

    spec = objects["StatefulSet", NAME]["spec"]
    pod, labels = spec["template"]["spec"], spec["template"]["metadata"]["labels"]
    (container,) = pod["containers"]
    same(container["image"], "registry.example.test/quorate:7", "image")
    for key in ("priorityClassName", "imagePullSecrets", "nodeSelector", "tolerations"):
        same(pod[key], EVERYTHING[key], key)
    volumes = [each["name"] for each in pod["volumes"] + [each["metadata"] for each in spec["volumeClaimTemplates"]]]
    same(sorted(each["name"] for each in container["volumeMounts"]), sorted(volumes), "mounted volumes")
    for owner in (spec, objects["PodDisruptionBudget", NAME]["spec"]):
        check(selects(owner["selector"]["matchLabels"], labels), f"{owner['selector']} misses the pods")

    services = [value for (kind, _), value in objects.items() if kind == "Service"]
    targets = {port["targetPort"] for each in services for port in each["spec"]["ports"]}
    same(targets, {port["name"] for port in container["ports"]}, "the services' target ports")
    monitor = objects["ServiceMonitor", NAME]["spec"]
    (scraped,) = (each for each in services if selects(monitor["selector"]["matchLabels"], each["metadata"]["labels"]))
    check(monitor["endpoints"][0]["port"] in [port["name"] for port in scraped["spec"]["ports"]], "no port is scraped")


def refuses_invalid_values(helm):
    for values, phrase in (
        ({"replicaCount": 0}, "replicaCount"),
        ({"replicaCount": 8}, "replicaCount"),
        ({"replicas": 5}, "replicas"),
        ({"replicaCount": 3, "keepReplicas": 7}, "the lowest possible in one step is 4"),
        ({"tls": {"enabled": True}}, "needs tls.existingSecret"),
        ({"config": {"reconfigEnabled": True}}, "config must not set reconfigEnabled"),
        ({"config": {"superUser": "a\nskipACL=yes"}}, "superUser"),
    ):
        done = run_helm(helm, "template", values)
        check(done.returncode != 0 and phrase in done.stderr, f"{values} gives {done.returncode}: {done.stderr}")


class Client(threading.Thread):
    """Keeps one session through the client service, and creates znodes in it until it is stopped."""

    def __init__(self, release):
        super().__init__(daemon=True)
        self.release = release
        self.session = None
        self.sent = 0
        self.acknowledged = []
        self.is_stopping = False
        self.failure = None
        self.start()

    def run(self):
        while not self.is_stopping:
            try:
                if endpoints := self.release.endpoints(NAME, "client"):
                    self.write(*random.choice(endpoints))
            except containers.CONNECTION_ERRORS:
                pass
            except Exception as error:
                self.failure = error
                return
            waiting.let_pass(0.05)

    def write(self, address, port):
        connection = protocol.Connection(port, 5, address)
        try:
            connection.connect(SESSION_MS, *((self.session.id, self.session.password) if self.session else ()))
            check(connection.session.id != 0, "the session has expired")
            self.session = connection.session
            while not self.is_stopping:
                self.sent += 1
                if connection.create(f"/w{self.sent}", b"%d" % self.sent).error == 0:
                    self.acknowledged.append(self.sent)
                waiting.let_pass(0.02)
        finally:
            connection.close()

    def await_write(self):
        """Waits until a write that is sent from now on has been acknowledged."""
        before = self.sent
        waiting.until(lambda: self.failure or self.acknowledged[-1:] > [before], 60, "a write is acknowledged")
        check(not self.failure, f"the client failed: {self.failure!r}")


def voters(pod):
    reader = pod.session()
    lines = reader.get("/zookeeper/config").body[0].decode()
    reader.close_session()
    return sorted(int(number) for number in re.findall(r"^server\.(\d+)=.*:participant", lines, re.M))


def settle(release, client, count):
    """Waits until exactly `count` servers vote, and checks that each has every acknowledged write."""
    same(sorted(release.pods), list(range(count)), "pods")
    waiting.until(lambda: voters(release.pods[0]) == list(range(1, count + 1)), 60, f"{count} servers vote", every=0.2)
    client.await_write()
    acknowledged = list(client.acknowledged)
    for pod in release.pods.values():
        reader = pod.session()
        lost = {f"w{number}" for number in acknowledged} - set(reader.children("/").body[0])
        check(not lost, f"{pod.name} lacks the acknowledged writes {sorted(lost)}")
        same(reader.get(f"/w{acknowledged[-1]}").body[0], b"%d" % acknowledged[-1], f"the last write at {pod.name}")
        reader.close_session()


def scales(engine, helm):
    release = Release(engine, helm)

    def scale(count, restarts, keep=0, without_pause=True):
        values = {"replicaCount": count, "keepReplicas": keep, "config": CONFIG}
        restarted = release.upgrade(values, client.await_write if without_pause else lambda: None)
        same(restarted, restarts, "restarted pods")
        settle(release, client, keep or count)

    release.upgrade({"config": CONFIG})
    secret = release.objects["Secret", f"{NAME}-cluster-secret"]["data"]
    client = Client(release)
    try:
        settle(release, client, 3)
        scale(5, [2, 1, 0])
        refused = release.render({"replicaCount": 2})
        check("no majority of the 5 servers" in refused.stderr, f"five to two is not refused: {refused.stderr}")
        # Each restart leaves two of five voters, so writes wait for the pod's return.
        scale(3, [2, 1, 0], without_pause=False)
        # The volumes of pods 3 and 4 have stayed, and hold the data of removed members.
        scale(5, [2, 1, 0])
        for ordinal in (3, 4):
            check((release.claims["data", ordinal] / "damaged").exists(), f"pod {ordinal} has not set its data aside")
        scale(3, [4, 3, 2, 1, 0], keep=5)
        scale(3, [])

        release.delete([1])
        del release.claims["data", 1]  # Its replacement gets an empty volume.
        scale(3, [])

        for pod in release.pods.values():
            pod.kill()
        release.pods.clear()
        scale(3, [])
    finally:
        client.is_stopping = True
        client.join()
    same(release.objects["Secret", f"{NAME}-cluster-secret"]["data"], secret, "the cluster secret after the upgrades")

    stray = Pod(release, 5)  # As after kubectl scale.
    same(stray.wait(), 2, "exit code of a new pod beyond replicaCount")
    check("scale with helm upgrade" in stray.log(), stray.log())
    return f"{len(client.acknowledged)} acknowledged writes in one session"


def tls_files(authority, certificate):
    paths = {"tls.key": certificate.key, "tls.crt": certificate.certificate, "ca.crt": authority.pem}
    return {name: pathlib.Path(path).read_bytes() for name, path in paths.items()}


def secured(engine, helm):
    """One server with TLS, the user's own Secrets and a log volume, which then grows to three."""
    authority = Authority(engine.volume())
    first, renewed, user = (authority.issue(name, hosts=(NAME, "127.0.0.1")) for name in ("first", "renewed", "user"))
    line = f"DigestAuthenticationProvider.superDigest={servers.SUPER_DIGEST}"
    release = Release(engine, helm, {"tls": tls_files(authority, first), "lines": {"zoo.cfg": line.encode()},
                                     "peers": {"k": b"a secret that all servers share"}})
    values = {"config": CONFIG, "tls": {"enabled": True, "existingSecret": "tls"},
              "persistence": {"dataLog": {"enabled": True}},
              "secretConfig": EVERYTHING["secretConfig"], "clusterSecret": EVERYTHING["clusterSecret"]}

    def run(pod, *words):
        return pod.execute("quorate", *words, "--server", "127.0.0.1:2281", "--tls-ca", "/secrets/tls/ca.crt",
                           "--tls-key", "/conf/key-store.pem")

    def serial(pod):
        with socket.create_connection((pod.address, pod.ports["client-tls"]), timeout=60) as plain:
            with authority.client_context(user).wrap_socket(plain, server_hostname=NAME) as secure:
                return int(secure.getpeercert()["serialNumber"], 16)

    release.upgrade({**values, "replicaCount": 1})
    pod = release.pods[0]
    waiting.until(lambda: run(pod, "ls", "/").returncode == 0, 60, "a session over TLS", every=0.2)
    same(run(pod, "create", "/kept", "x").returncode, 0, "exit code of a write over TLS")
    same(serial(pod), first.serial, "the server's certificate")
    check(line in (pod.volumes["conf"] / "zoo.cfg").read_text().splitlines(), "secretConfig is not in zoo.cfg")
    check(any((pod.volumes["datalog"] / "log").iterdir()), "the log is not on its volume")
    for port in (2181, 8080):
        with socket.socket() as probe:
            check(probe.connect_ex((pod.address, port)) != 0, f"port {port} is open to other pods")

    release.upgrade({**values, "replicaCount": 3})
    pod = release.pods[2]
    project(pod.volumes["tls"], tls_files(authority, renewed))
    waiting.until(lambda: run(pod, "get", "/kept").stdout.strip() == "x", 60, "a new server has the data", every=0.2)
    waiting.until(lambda: serial(pod) == renewed.serial, 60, "the renewed certificate is in use", every=0.2)


def takes_over_claims(engine, helm):
    release = Release(engine, helm)
    for ordinal in range(3):
        volumes = zookeeper_volumes(engine, "ensemble-member")
        (volumes["/data"] / "myid").write_text(f"{ordinal + 1}\n")
        release.claims["datalog", ordinal] = volumes["/datalog"]
        release.claims["data", ordinal] = engine.volume()
        volumes["/data"].rename(release.claims["data", ordinal] / "zookeeper")
    release.upgrade({"config": CONFIG, "persistence": {"subPath": "zookeeper", "dataLog": {"enabled": True}}})
    for pod in release.pods.values():
        has_sample(pod, "ensemble-member")


def main():
    options = servers.arguments(__doc__.splitlines()[0]).parse_args()
    report = cases.Report(options.only)
    helm = find_helm()
    if not helm:
        report.not_tested("the Helm chart", "helm is not on PATH, and micromamba could not install it")
        return report.finish()
    report.run("helm lint passes", lints, helm)
    report.run("every option renders", renders_every_option, helm)
    report.run("invalid values are refused", refuses_invalid_values, helm)
    engine = containers.Engine(options.quorate) if containers.isolate() else None
    for name, case in (("three to five to three, twice; a lost volume; a full outage", scales),
                       ("ZooKeeper's claims are imported", takes_over_claims),
                       ("TLS, existing Secrets, and one to three", secured)):
        if engine:
            report.run(name, case, engine, helm, before_failure=engine.logs)
            engine.remove_all()
        else:
            report.not_tested(name, containers.UNAVAILABLE)
    return report.finish()


if __name__ == "__main__":
    main()
