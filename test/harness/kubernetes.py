"""Renders the Helm chart and runs the result as Kubernetes would, with the containers of containers.py.

It stands in for the StatefulSet controller, the kubelet, the cluster's DNS, and the part of the API server that the
chart's `lookup` calls read. Where versions of Kubernetes differ it takes the less forgiving behaviour: a pod is ready
as soon as its probe passes once, and minReadySeconds does not delay a rolling update.
"""

import base64
import http.server
import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import threading

import yaml

from . import servers, waiting
from .cases import check, same
from .containers import Container

CHART = servers.ROOT / "packaging/helm/quorate"
NAMESPACE = "shop"


def find_helm():
    """The helm on PATH, or else one that micromamba installs into the build tree. None if there is neither."""
    prefix = servers.ROOT / "build/helm"
    search = f"{os.environ['PATH']}:{prefix / 'bin'}"
    if not shutil.which("helm", path=search) and shutil.which("micromamba"):
        for _ in range(3):  # A download may fail.
            shutil.rmtree(prefix, ignore_errors=True)
            command = ["micromamba", "create", "-q", "-y", "-p", prefix, "-c", "conda-forge", "kubernetes-helm=4"]
            if subprocess.run(command, check=False).returncode == 0:
                break
    return shutil.which("helm", path=search)


def run_helm(helm, verb, values, *flags, server="http://127.0.0.1:1"):
    """Runs `helm VERB` on the chart, with a kubeconfig of its own so that the user's clusters are out of reach."""
    kubeconfig = {"apiVersion": "v1", "kind": "Config", "current-context": "test",
                  "clusters": [{"name": "test", "cluster": {"server": server}}],
                  "contexts": [{"name": "test", "context": {"cluster": "test"}}]}
    with tempfile.TemporaryDirectory(prefix="quorate-test-helm-") as home:
        config = pathlib.Path(home, "kubeconfig")
        config.touch(0o600)
        config.write_text(json.dumps(kubeconfig))
        release = ["zk"] if verb == "template" else []
        return subprocess.run([helm, verb, *release, CHART, "--namespace", NAMESPACE, "--values", "-", *flags],
                              input=json.dumps(values), capture_output=True, text=True, timeout=300, check=False,
                              env={"PATH": os.environ["PATH"], "HOME": home, "KUBECONFIG": str(config)})


def objects_of(done):
    """The objects that `helm template` printed, by kind and name."""
    same(done.returncode, 0, f"exit code of helm: {done.stderr}")
    return {(each["kind"], each["metadata"]["name"]): each for each in yaml.safe_load_all(done.stdout) if each}


def selects(selector, labels):
    return selector.items() <= labels.items()


class ApiHandler(http.server.BaseHTTPRequestHandler):
    """Answers discovery, and reads of the objects in `server.objects`."""

    GROUPS = {"/api/v1": ("Secret", "ConfigMap", "Service"), "/apis/apps/v1": ("StatefulSet",),
              "/apis/policy/v1": ("PodDisruptionBudget",)}

    def documents(self):
        found = {"/version": {"major": "1", "minor": "30", "gitVersion": "v1.30.0"},
                 "/api": {"kind": "APIVersions", "versions": ["v1"]},
                 "/apis": {"kind": "APIGroupList", "groups": [
                     {"name": name, "versions": [{"groupVersion": f"{name}/v1", "version": "v1"}]}
                     for name in ("apps", "policy")]}}
        for path, kinds in self.GROUPS.items():
            resources = [{"name": f"{kind.lower()}s", "kind": kind, "namespaced": True, "verbs": ["get"]}
                         for kind in kinds]
            found[path] = {"kind": "APIResourceList", "groupVersion": path.split("/", 2)[2], "resources": resources}
            found.update({f"{path}/namespaces/{NAMESPACE}/{kind.lower()}s/{name}": value
                          for (kind, name), value in self.server.objects.items() if kind in kinds})
        return found

    def do_GET(self):
        document = self.documents().get(self.path.partition("?")[0])
        missing = {"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": "NotFound", "code": 404}
        self.send_response(200 if document else 404)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(document or missing).encode())

    def log_message(self, *_):
        pass


def project(directory, files):
    """Writes or replaces the files of a Secret or ConfigMap volume as the kubelet does, by switching one link."""
    version = pathlib.Path(tempfile.mkdtemp(prefix="..version", dir=directory))
    version.chmod(0o755)
    for name, content in files.items():
        (version / name).write_bytes(content)
        if not (directory / name).is_symlink():
            (directory / name).symlink_to(f"..data/{name}")
    (directory / "..next").symlink_to(version.name)
    (directory / "..next").replace(directory / "..data")


class Pod(Container):
    """One pod of the release, from the present template. Each has a new address."""

    def __init__(self, release, ordinal):
        stateful_set = release.stateful_set
        self.template = stateful_set["spec"]["template"]
        (self.spec,) = self.template["spec"]["containers"]
        self.ports = {port["name"]: port["containerPort"] for port in self.spec["ports"]}
        self.has_started = False
        name = f"{stateful_set['metadata']['name']}-{ordinal}"
        self.volumes = {each["name"]: release.make_volume(each) for each in self.template["spec"]["volumes"]}
        for claim in stateful_set["spec"]["volumeClaimTemplates"]:
            self.volumes[claim["metadata"]["name"]] = release.claim(claim["metadata"]["name"], ordinal)
        mounts = {each["mountPath"] + (":ro" if each.get("readOnly") else ""):
                  self.volumes[each["name"]] / each.get("subPath", "") for each in self.spec["volumeMounts"]}
        fields = {"metadata.name": name}
        environment = {each["name"]: each.get("value") or fields[each["valueFrom"]["fieldRef"]["fieldPath"]]
                       for each in self.spec["env"]}
        headless = release.objects["Service", stateful_set["spec"]["serviceName"]]
        check(headless["spec"]["clusterIP"] == "None" and headless["spec"]["publishNotReadyAddresses"]
              and selects(headless["spec"]["selector"], self.template["metadata"]["labels"]),
              "a pod that is not ready would have no name")
        super().__init__(release.engine, self.spec.get("args", []), environment, mounts,
                         name=f"{name}.{headless['metadata']['name']}.{NAMESPACE}.svc.cluster.local",
                         user="{runAsUser}:{runAsGroup}".format(**self.template["spec"]["securityContext"]),
                         entry_point=self.spec["command"],
                         is_read_only=self.spec["securityContext"]["readOnlyRootFilesystem"])

    def probe(self, kind):
        target = self.spec[kind]["httpGet"]
        return self.get(self.ports[target["port"]], target["path"])[0]

    def is_ready(self):
        self.check_running()
        self.has_started = self.has_started or self.probe("startupProbe") == 200
        if not self.has_started:
            return False
        check(self.probe("livenessProbe") != 503, f"the kubelet would restart {self.name}")
        return self.probe("readinessProbe") == 200


class Release:
    """An installation of the chart, with the Secrets that its user has created: files by name, by Secret."""

    def __init__(self, engine, helm, secrets=None):
        self.engine, self.helm = engine, helm
        self.pods, self.claims, self.stateful_set = {}, {}, None
        self.objects = {
            ("Secret", name): {"data": {key: base64.b64encode(text).decode() for key, text in files.items()}}
            for name, files in (secrets or {}).items()}
        self.api = http.server.ThreadingHTTPServer(("127.0.0.1", 0), ApiHandler)
        self.api.objects = self.objects
        threading.Thread(target=self.api.serve_forever, daemon=True).start()

    def render(self, values):
        return run_helm(self.helm, "template", values, "--dry-run=server", "--is-upgrade",
                        "--disable-openapi-validation",
                        server=f"http://127.0.0.1:{self.api.server_port}")

    def claim(self, name, ordinal):
        """A persistent volume, which outlives its pod: a new file system that the kubelet has given to fsGroup."""
        if (name, ordinal) not in self.claims:
            group = self.stateful_set["spec"]["template"]["spec"]["securityContext"]["fsGroup"]
            self.claims[name, ordinal] = self.engine.volume(0, group, 0o2775)
            (self.claims[name, ordinal] / "lost+found").mkdir(0o700)
        return self.claims[name, ordinal]

    def make_volume(self, volume):
        if "emptyDir" in volume:
            return self.engine.volume(0, 0, 0o777)
        if "configMap" in volume:
            data = self.objects["ConfigMap", volume["configMap"]["name"]]["data"]
            files = {key: text.encode() for key, text in data.items()}
        else:
            data = self.objects["Secret", volume["secret"]["secretName"]]["data"]
            items = volume["secret"].get("items") or [{"key": key, "path": key} for key in data]
            files = {item["path"]: base64.b64decode(data[item["key"]]) for item in items}
        directory = self.engine.volume(0, 0)
        project(directory, files)
        return directory

    def endpoints(self, service, port_name):
        """The addresses and ports to which a service routes now."""
        spec = self.objects["Service", service]["spec"]
        (port,) = (each["targetPort"] for each in spec["ports"] if each["name"] == port_name)
        return [(pod.address, pod.ports[port]) for pod in list(self.pods.values())
                if selects(spec["selector"], pod.template["metadata"]["labels"]) and pod.probe("readinessProbe") == 200]

    def delete(self, ordinals):
        """Deletes these pods at the same time."""
        pods = [self.pods.pop(ordinal) for ordinal in ordinals]
        for pod in pods:
            pod.signal(signal.SIGTERM)
        for pod in pods:
            same(pod.wait(), 0, f"exit code of {pod.name}")

    def upgrade(self, values, while_down=lambda: None):
        """`helm upgrade --install --wait`. Returns the ordinals of the restarted pods, in order.

        With podManagementPolicy Parallel the controller creates the missing pods, deletes the surplus ones and begins
        the rolling update all at once. The update goes from the highest ordinal down, and looks only at higher ones.
        `while_down` is called between the deletion of pods and their replacement.
        """
        self.objects.update(objects_of(self.render(values)))
        (self.stateful_set,) = (value for (kind, _), value in self.objects.items() if kind == "StatefulSet")
        spec = self.stateful_set["spec"]
        same((spec["podManagementPolicy"], spec["updateStrategy"]), ("Parallel", {"type": "RollingUpdate"}), "policies")
        ordinals = range(spec["replicas"])
        for ordinal in ordinals:
            if ordinal not in self.pods:
                self.pods[ordinal] = Pod(self, ordinal)
        restarted = []
        for ordinal in reversed(ordinals):
            outdated = [ordinal] if self.pods[ordinal].template != spec["template"] else []
            if deleted := [each for each in self.pods if each not in ordinals] + outdated:
                self.delete(deleted)
                while_down()
            if outdated:
                self.pods[ordinal] = Pod(self, ordinal)
                restarted.append(ordinal)
            waiting.until(lambda: all(self.pods[each].is_ready() for each in ordinals[ordinal:]), 60,
                          f"pods {ordinal} and above are ready", every=0.1)
        return restarted
