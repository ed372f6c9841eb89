"""The HTTP ports of a server. The harness turns the admin server off; a test that wants it gives it its own port."""

import collections
import http.client
import json

from . import servers, waiting

SUPER = {"Authorization": "digest super:secret"}
Answer = collections.namedtuple("Answer", "status headers body")


def with_admin(server):
    """Before the server is launched. Sets `server.admin_port`, and returns the server."""
    server.admin_port = servers.free_port()
    server.settings.update({"admin.enableServer": "true", "admin.serverPort": str(server.admin_port)})
    if server.kind == "zookeeper":
        server.settings["admin.serverAddress"] = "127.0.0.1"
        # Debian's manifest omits these, and without them ZooKeeper silently runs no AdminServer.
        server.JAR += ":/usr/share/java/servlet-api.jar:/usr/share/java/jetty9-util-ajax.jar"
    return server


def get(port, path, headers=None, method="GET", body=None, seconds=120):
    """One request on a new connection. The body of the answer is bytes."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=seconds)
    try:
        connection.request(method, path, body, headers or {})
        response = connection.getresponse()
        return Answer(response.status, response.headers, response.read())
    finally:
        connection.close()


def status(port, path):
    """The status code; None while nothing listens."""
    try:
        return get(port, path).status
    except ConnectionError:
        return None


def await_status(port, path, wanted, seconds=60):
    waiting.until(lambda: status(port, path) == wanted, seconds, f"{path} on port {port} answers {wanted}", every=0.05)


def command(server, name, headers=None, method="GET"):
    return json.loads(get(server.admin_port, f"/commands/{name}", headers, method).body)


def metrics(port):
    """The samples of /metrics by name, with labels."""
    lines = get(port, "/metrics").body.decode().splitlines()
    return {line.rsplit(" ", 1)[0]: float(line.rsplit(" ", 1)[1]) for line in lines if not line.startswith("#")}
