"""SolrCloud: two nodes, a client that indexes documents, and one that creates collections."""

import http.client
import io
import itertools
import json
import shlex
import threading
import urllib.parse
import zipfile

from . import java_systems, servers, waiting, web
from .application import Application, nothing_is_missing
from .cases import Failure, same

CHROOT = "/solr"
# Where a node listens, and the address that it publishes.
HOST_VARIABLES = {java_systems.SOLR_9: ("SOLR_JETTY_HOST", "SOLR_HOST"),
                  java_systems.SOLR_10: ("SOLR_HOST_BIND", "SOLR_HOST_ADVERTISE")}
# Solr's default configuration takes seconds to load, so the many collections of the load have this one.
SMALL_CONFIGURATION = {
    "solrconfig.xml": """<config><luceneMatchVersion>LATEST</luceneMatchVersion>
        <schemaFactory class="ClassicIndexSchemaFactory"/><updateHandler><updateLog/></updateHandler>
        <requestHandler name="/select" class="solr.SearchHandler"/></config>""",
    "schema.xml": """<schema name="small" version="1.7"><uniqueKey>id</uniqueKey>
        <fieldType name="string" class="solr.StrField"/><fieldType name="long" class="solr.LongPointField"/>
        <field name="id" type="string"/><field name="_version_" type="long"/></schema>""",
}


class Refused(Failure):
    """Solr did not acknowledge a request. A write may have happened nevertheless."""


class SolrNode(servers.Server):
    """One node, not started. Its settings are the variables of solr.in.sh."""

    kind = "solr"

    def __init__(self, release, hosts, keep):
        super().__init__(keep=keep)
        self.release = release
        self.name = f"127.0.0.1:{self.port}_solr"
        self.config_path = self.home / "solr.in.sh"
        settings = {
            "ZK_HOST": hosts + CHROOT, **dict.fromkeys(HOST_VARIABLES[release], "127.0.0.1"),
            "STOP_PORT": servers.free_port(), "SOLR_HOME": self.data, "SOLR_PID_DIR": self.home,
            "SOLR_LOGS_DIR": self.home / "logs", "LOG4J_PROPS": java_systems.log_configuration(self.home),
            "SOLR_JAVA_HOME": java_systems.prefix(release) / "lib/jvm", "SOLR_HEAP": "512m",
            "GC_TUNE": " ".join(java_systems.CHEAP_JVM), "SOLR_SECURITY_MANAGER_ENABLED": "false",
            "SOLR_ULIMIT_CHECKS": "false",
        }
        self.settings = {key: shlex.quote(str(value)) for key, value in settings.items()}

    def command(self):
        script = java_systems.distribution(self.release) / "bin/solr"
        return ["env", f"SOLR_INCLUDE={self.config_path}", "bash", str(script), "start", "-f", "--force",
                "-p", str(self.port)]

    def answers_handshakes(self):
        return self.accepts("admin/info/health")

    def call(self, path, body=None, content_type="application/json", seconds=300, **parameters):
        """Returns the decoded answer, or raises Refused."""
        url = f"/solr/{path}?{urllib.parse.urlencode(parameters)}"
        try:
            answer = web.get(self.port, url, {"Content-Type": content_type}, "POST" if body else "GET", body, seconds)
        except (OSError, http.client.HTTPException) as error:
            raise Refused(f"{url}: {error!r}") from None
        decoded = json.loads(answer.body) if answer.status == 200 else None
        if not decoded or "failure" in decoded:
            raise Refused(f"{url}: {answer.status} {answer.body[:500]!r}")
        return decoded

    def accepts(self, *request, **parameters):
        """Gives up early, because nodes whose replicas are all down forward a request to each other for minutes."""
        try:
            return bool(self.call(*request, seconds=30 if waiting.is_overloaded() else 10, **parameters))
        except Refused:
            return False


class Solr(Application):
    """The data are documents in a collection of two shards with two replicas each. The metadata are collections."""

    registry = f"{CHROOT}/live_nodes"
    catalog = f"{CHROOT}/collections"
    units = ("documents", "collections")

    def __init__(self, cluster, release):
        super().__init__(cluster)
        self.release = release
        self.documents, self.collections = [], []
        self.has_ended = threading.Event()

    def start_idle(self, count, keep=False):
        with self.reader() as client:
            same(client.create(CHROOT).error, 0, "creating Solr's chroot")
        nodes = [SolrNode(self.release, self.cluster.hosts(), keep) for _ in range(count)]
        self.start_nodes({node.name: node for node in nodes})

    def start(self, keep=False):
        self.start_idle(2, keep)
        packed = io.BytesIO()
        with zipfile.ZipFile(packed, "w") as archive:
            for name, text in SMALL_CONFIGURATION.items():
                archive.writestr(name, text)
        self.node().call("admin/configs", packed.getvalue(), "application/octet-stream", action="UPLOAD", name="small")
        self.node().call("admin/collections", action="CREATE", name="load", numShards=2, replicationFactor=2)
        self.callback(self.has_ended.set)
        for write, pause in ((self.index, 0.05), (self.create_collection, 1.5)):
            threading.Thread(target=self.repeat, args=(write, pause), daemon=True).start()

    def node(self, turn=0):
        nodes = list(self.running_nodes().values() or self.nodes.values())
        return nodes[turn % len(nodes)]

    def repeat(self, write, pause):
        for turn in itertools.count():
            if self.has_ended.wait(pause):
                return
            write(self.node(turn), turn)

    def index(self, node, turn):
        """Sends one document. A node that forwards a batch to a disconnected leader retries only the first of it."""
        if node.accepts("load/update", json.dumps([{"id": str(turn)}])):
            self.documents.append(str(turn))

    def create_collection(self, node, turn):
        name = f"collection{turn}"
        if node.accepts("admin/collections", action="CREATE", name=name, numShards=1,
                        **{"collection.configName": "small"}):
            self.collections.append(name)

    def acknowledged(self):
        return list(self.documents), list(self.collections)

    def running_replicas(self, collection):
        return [replica for shard in collection["shards"].values() for replica in shard["replicas"].values()
                if replica["node_name"] in self.running_nodes()]

    def check_content(self, data, metadata):
        """Tries for a while, because a replica that was disconnected may still be catching up with its leader."""
        limit = waiting.Limit(120)
        while True:
            try:
                return self.check_replicas(data, metadata)
            except Failure:
                if not limit.left():
                    raise
            waiting.let_pass(1)

    def check_replicas(self, data, metadata):
        found = self.node().call("admin/collections", action="CLUSTERSTATUS")["cluster"]["collections"]
        nothing_is_missing(metadata, found, "acknowledged collections")
        for name in ("load", *metadata):
            same({replica["state"] for replica in self.running_replicas(found[name])} - {"active"}, set(),
                 f"other states than active in {name}")
        self.node().call("load/update", seconds=30, commit="true")
        for name, node in self.running_nodes().items():
            cores = [each["core"] for each in self.running_replicas(found["load"]) if each["node_name"] == name]
            answers = [node.call(f"{core}/select", q="*:*", fl="id", rows=1_000_000, distrib="false") for core in cores]
            stored = [document["id"] for answer in answers for document in answer["response"]["docs"]]
            nothing_is_missing(data, stored, f"acknowledged documents at {name}")

    def coordinator(self):
        with self.reader() as client:
            reply = client.get(f"{CHROOT}/overseer_elect/leader")
        return None if reply.error else next(name for name in self.nodes if name.encode() in reply.body[0])

    def status_page(self):
        """What the admin UI shows under Cloud, ZK Status."""
        return self.node().call("admin/zookeeper/status")["zkStatus"]
