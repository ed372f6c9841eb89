"""Renders the Helm chart without a cluster."""

import json
import os
import pathlib
import shutil
import subprocess
import tempfile

import yaml

from . import servers
from .cases import same
from .conda import conda_environment

CHART = servers.ROOT / "packaging/helm/quorate"
NAMESPACE = "shop"


def find_helm():
    """The helm on PATH, or else one from conda-forge. Raises Unavailable."""
    return shutil.which("helm") or conda_environment("helm", ["kubernetes-helm=4"]) / "bin/helm"


def find_helm_4():
    """Like find_helm(), for a test that needs server-side apply."""
    helm = find_helm()
    if "v4." in call_helm(helm, "version", "--short").stdout:
        return helm
    return conda_environment("helm", ["kubernetes-helm=4"]) / "bin/helm"


def call_helm(helm, *words, values=None, server="http://127.0.0.1:1"):
    """Runs helm with a kubeconfig of its own, so that the user's clusters are out of reach."""
    kubeconfig = {"apiVersion": "v1", "kind": "Config", "current-context": "test",
                  "clusters": [{"name": "test", "cluster": {"server": server}}],
                  "contexts": [{"name": "test", "context": {"cluster": "test"}}]}
    with tempfile.TemporaryDirectory(prefix="quorate-test-helm-") as home:
        config = pathlib.Path(home, "kubeconfig")
        config.touch(0o600)
        config.write_text(json.dumps(kubeconfig))
        return subprocess.run([helm, *words, "--namespace", NAMESPACE],
                              input=json.dumps(values), capture_output=True, text=True, timeout=300, check=False,
                              env={"PATH": os.environ["PATH"], "HOME": home, "KUBECONFIG": str(config)})


def run_helm(helm, verb, values, *flags):
    """Runs `helm VERB` on the chart."""
    release = ["zk"] if verb == "template" else []
    return call_helm(helm, verb, *release, CHART, "--values", "-", *flags, values=values)


def objects_of(done):
    """The objects that `helm template` printed, by kind and name."""
    same(done.returncode, 0, f"exit code of helm: {done.stderr}")
    return {(each["kind"], each["metadata"]["name"]): each for each in yaml.safe_load_all(done.stdout) if each}


def selects(selector, labels):
    return selector.items() <= labels.items()
