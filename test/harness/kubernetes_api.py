"""A stand-in for the Kubernetes API on loopback, on which Helm 4 can install, upgrade and roll back. It runs no pod."""

import base64
import http.server
import json
import re
import threading
import urllib.parse
import uuid

import yaml

KINDS = {"v1": ["ConfigMap", "Secret", "Service", "ServiceAccount", "Pod", "PersistentVolumeClaim"],
         "apps/v1": ["StatefulSet"], "policy/v1": ["PodDisruptionBudget"], "batch/v1": ["Job"]}
NOT_FOUND = {"kind": "Status", "apiVersion": "v1", "reason": "NotFound", "code": 404}
OBJECT_PATH = re.compile(r"/apis?/(.+)/namespaces/[^/]+/(\w+)(?:/([^/]+))?")


def plural(kind):
    return kind.lower() + "s"


def discovery(path):
    version = path.partition("/api")[2].partition("/")[2]
    if version in KINDS:
        return {"kind": "APIResourceList", "groupVersion": version, "resources": [
            {"name": plural(kind), "kind": kind, "namespaced": True} for kind in KINDS[version]]}
    groups = [{"name": each.split("/")[0], "versions": [{"groupVersion": each, "version": "v1"}]}
              for each in KINDS if each != "v1"]
    return {"/version": {"major": "1", "minor": "33", "gitVersion": "v1.33.0"}, "/api": {"versions": ["v1"]},
            "/apis": {"kind": "APIGroupList", "groups": groups}}.get(path)


def fields(message, number):
    """The values of one field of a protocol buffer whose fields are numbers and byte strings."""
    stream, found = iter(message), []

    def varint(byte):
        return byte if byte < 128 else byte - 128 + 128 * varint(next(stream))

    for first in stream:
        tag, value = varint(first), varint(next(stream))
        if tag % 8 == 2:
            value = bytes(next(stream) for _ in range(value))
        found += [value] if tag // 8 == number else []
    return found


def parse(body):
    """Helm sends the Secrets with its release history as protocol buffers, and everything else as JSON."""
    if not body.startswith(b"k8s\0"):
        return yaml.safe_load(body)
    secret = fields(body[4:], 2)[0]
    metadata = fields(secret, 1)[0]
    labels = {fields(each, 1)[0].decode(): fields(each, 2)[0].decode() for each in fields(metadata, 11)}
    data = {fields(each, 1)[0].decode(): base64.b64encode(fields(each, 2)[0]).decode() for each in fields(secret, 2)}
    return {"apiVersion": "v1", "kind": "Secret", "data": data,
            "metadata": {"name": fields(metadata, 1)[0].decode(), "labels": labels}}


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def answer(self):
        url = urllib.parse.urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with self.server.lock:
            match = OBJECT_PATH.fullmatch(url.path)
            selector = dict(urllib.parse.parse_qsl(url.query)).get("labelSelector", "")
            found = self.server.call(self.command, *match.groups(), selector, body) if match else discovery(url.path)
            text = json.dumps(found or NOT_FOUND).encode()
        if url.path == "/openapi/v2":  # An empty protocol buffer has no schemas, so Helm validates nothing.
            found, text = True, b""
        self.send_response(200 if found else 404)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = answer


class KubernetesApi(http.server.ThreadingHTTPServer):
    """`objects` holds the objects by their plural kind and name. A StatefulSet is ready as soon as it is applied."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.objects, self.lock = {}, threading.Lock()
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def call(self, method, version, kinds, name, selector, body):
        if method == "DELETE":
            return self.delete(kinds, name)
        if method != "GET":
            return self.store(kinds, parse(body))
        if name:
            return self.objects.get((kinds, name))
        kind = next(each for each in KINDS[version] if plural(each) == kinds)
        labels = dict(each.split("=") for each in selector.split(",") if each)
        return {"apiVersion": version, "kind": kind + "List", "items": [
            each for key, each in self.objects.items()
            if key[0] == kinds and labels.items() <= each["metadata"].get("labels", {}).items()]}

    def delete(self, kinds, name):
        """Deletes the object's dependents too, as the garbage collector does."""
        deleted = self.objects.pop((kinds, name), None)
        for key, each in list(self.objects.items()):
            owners = [owner["uid"] for owner in each["metadata"].get("ownerReferences", [])]
            if deleted and deleted["metadata"]["uid"] in owners:
                self.delete(*key)
        return deleted

    def store(self, kinds, new):
        key = (kinds, new["metadata"]["name"])
        new["metadata"]["uid"] = self.objects[key]["metadata"]["uid"] if key in self.objects else str(uuid.uuid4())
        if kinds == "statefulsets":
            new["status"] = dict.fromkeys(("replicas", "readyReplicas", "updatedReplicas"), new["spec"]["replicas"])
        elif kinds == "services":
            new["spec"].setdefault("clusterIP", "127.0.0.1")
        self.objects[key] = new
        return new
