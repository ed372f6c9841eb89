"""A real ClickHouse gives the same query results with keeperExtensions on and off, and uses the extensions when on.

ClickHouse is the npm package chdb, which this test installs into build/clickhouse (550 MB). It has no interserver
port, so its ReplicatedMergeTree tables can be created and dropped but stay read-only.
"""

import contextlib
import json
import pathlib
import re
import shutil
import subprocess
import tempfile

from harness import cases, keeper, protocol, servers
from harness.api import digest_entry
from harness.cases import check, same
from harness.cluster import Cluster, have_the_same_digests, running, synced
from harness.opcode_proxy import OpcodeProxy
from harness.programs import Program

SOURCE = servers.ROOT / "test/clickhouse"
CONFIG = """<clickhouse>
  <zookeeper>
    <node><host>127.0.0.1</host><port>{port}</port></node>
    <session_timeout_ms>120000</session_timeout_ms>
    <operation_timeout_ms>60000</operation_timeout_ms>
    <connection_timeout_ms>60000</connection_timeout_ms>
    {client}
  </zookeeper>
  <keeper_map_path_prefix>/maps</keeper_map_path_prefix>
  <series_keeper_path>/series</series_keeper_path>
  <user_defined_zookeeper_path>/functions</user_defined_zookeeper_path>
  <named_collections_storage><type>keeper</type><path>/collections</path></named_collections_storage>
  <backups><allowed_path>{folder}</allowed_path></backups>
</clickhouse>
"""
SETTINGS = {"maxSessionTimeout": "120000"}


class Fails(str):
    """The name of the error with which a query is expected to fail."""


def replicated(table, replica, key="UInt32"):
    return f"CREATE TABLE {table} (k {key}) ENGINE = ReplicatedMergeTree('/tables/r', '{replica}') ORDER BY k"


def keeper_map(table, path, limit=2000):
    return f"CREATE TABLE {table} (k UInt32, v String) ENGINE = KeeperMap('{path}', {limit}) PRIMARY KEY k"


# Each query with its result. None stands for any successful result.
QUERIES = (
    (keeper_map("kv", "/kv"), ""),
    (keeper_map("twin", "/kv"), ""),
    ("INSERT INTO kv SELECT number, toString(number * number) FROM numbers(300)", ""),
    ("SELECT count(), sum(toUInt64(v)) FROM twin", "300\t8955050\n"),
    ("SELECT * FROM kv WHERE k IN (3, 5, 5000) ORDER BY k", "3\t9\n5\t25\n"),
    ("INSERT INTO kv VALUES (3, 'old key'), (300, 'new key')", ""),
    ("INSERT INTO kv SETTINGS keeper_map_strict_mode = 1 VALUES (301, 'a'), (1, 'b')", Fails("KEEPER_EXCEPTION")),
    ("INSERT INTO kv SELECT number + 1000, '' FROM numbers(1700)", Fails("LIMIT_EXCEEDED")),
    ("ALTER TABLE kv UPDATE v = 'x' WHERE k < 2 SETTINGS keeper_map_strict_mode = 1", ""),
    ("DELETE FROM kv WHERE k BETWEEN 4 AND 299", ""),
    ("BACKUP TABLE kv TO File('{folder}/backup')", None),
    ("TRUNCATE TABLE twin", ""),
    ("SELECT count() FROM kv", "0\n"),
    ("DROP TABLE twin SYNC", ""),
    ("DROP TABLE kv SYNC", ""),
    ("RESTORE TABLE kv FROM File('{folder}/backup')", None),
    ("SELECT * FROM kv ORDER BY k", "0\tx\n1\tx\n2\t4\n3\told key\n300\tnew key\n"),
    (keeper_map("large", "/large"), ""),
    ("INSERT INTO large SELECT number, '' FROM numbers(300)", ""),
    ("DROP TABLE large SYNC", ""),
    (replicated("r1", "r1"), ""),
    (replicated("r2", "r2"), ""),
    (replicated("r3", "r3"), ""),
    (replicated("other_columns", "r4", "String"), Fails("INCOMPATIBLE_COLUMNS")),
    (replicated("same_name", "r2"), Fails("REPLICA_ALREADY_EXISTS")),
    ("SELECT table, total_replicas FROM system.replicas ORDER BY table", "r1\t3\nr2\t3\nr3\t3\n"),
    ("DETACH TABLE r3 SYNC", ""),
    ("SYSTEM DROP REPLICA 'r3' FROM TABLE r1", ""),
    ("DROP TABLE r2 SYNC", ""),
    ("SELECT table, total_replicas FROM system.replicas", "r1\t1\n"),
    ("DROP TABLE r1 SYNC", ""),
    ("SELECT generateSerialID('ids') FROM numbers(3)", "0\n1\n2\n"),
    ("CREATE FUNCTION twice AS (x) -> 2 * x", ""),
    ("SELECT twice(21)", "42\n"),
    ("CREATE NAMED COLLECTION options AS a = 1", ""),
    ("SELECT name FROM system.named_collections", "options\n"),
)
# One block of rows makes a multiRead of 2 MB. A write stays within jute.maxbuffer, so the rows arrive in parts.
LARGE_MAP = (
    (keeper_map("rows", "/rows", 0), ""),
    *((f"INSERT INTO rows SELECT number, 'v' FROM numbers({first}, 10000)", "") for first in range(0, 70000, 10000)),
    ("SELECT count(), sum(k), min(v) FROM rows", "70000\t2449965000\tv\n"),
)
# The extensions that these queries make ClickHouse use.
USED = {keeper.MULTI_READ, keeper.CREATE_IF_NOT_EXISTS, keeper.REMOVE_RECURSIVE}


def install(folder):
    """Does nothing if the locked versions are already there."""
    stamp, lock = folder / "installed.json", (SOURCE / "package-lock.json").read_text()
    if stamp.exists() and stamp.read_text() == lock:
        return
    folder.mkdir(parents=True, exist_ok=True)
    for name in ("package.json", "package-lock.json", ".npmrc"):
        shutil.copy(SOURCE / name, folder)
    # Not `npm ci`, which may insist on lockfile entries for the libraries of other platforms.
    command = ["npm", "install", "--ignore-scripts", "--prefer-offline", "--loglevel=error"]
    for _ in range(3):  # npm reports success even if the download of the library, an optional dependency, failed.
        done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
        if done.returncode == 0 and any(folder.glob("node_modules/@chdb/*/libchdb.so")):
            stamp.write_text(lock)
            return
    raise cases.Failure(f"npm did not install chdb's library:\n{done.stdout}{done.stderr}")


def run_queries(options, port, client="", queries=QUERIES):
    """Checks the result of each query, and returns the proxy that saw ClickHouse's requests."""
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="quorate-test-clickhouse-")))
        proxy = stack.enter_context(OpcodeProxy(port))
        (folder / "config.xml").write_text(CONFIG.format(port=proxy.port, client=client, folder=folder))
        environment = {"NODE_PATH": str(options.chdb / "node_modules"), "AWS_EC2_METADATA_DISABLED": "true"}
        words = ["node", SOURCE / "run_queries.cjs", folder / "data", folder / "config.xml"]
        clickhouse = Program(words, folder, environment)
        stack.callback(clickhouse.kill)
        for number, (query, wanted) in enumerate(queries, 1):
            clickhouse.tell(json.dumps(query.format(folder=folder)))
            answer = json.loads(clickhouse.line(f"{number}: ", 120))
            if isinstance(wanted, Fails):
                check(f"({wanted})" in answer.get("error", ""), f"{query}: found {answer}, wanted {wanted}")
            else:
                check("rows" in answer and wanted in (None, answer["rows"]), f"{query}: {answer}, not {wanted!r}")
    same(proxy.errors, [], "requests that the proxy could not decode")
    return proxy


def persistent_paths(connection, path="/"):
    """Without the servers' own znodes, and with the UUIDs in names masked."""
    paths = []
    for name in connection.children(path).body[0]:
        child = f"{path.rstrip('/')}/{name}"
        if child not in ("/zookeeper", "/keeper") and not connection.exists(child).body[0].ephemeral_owner:
            paths += [re.sub(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "UUID", child)]
            paths += persistent_paths(connection, child)
    return sorted(paths)


class Comparison:
    """The run without extensions is the reference for the znodes that the other runs leave."""

    def __init__(self, options):
        self.options = options
        self.reference = None

    def standalone(self, settings, client=""):
        server = servers.tested(self.options, {**SETTINGS, **settings}).start()
        try:
            return run_queries(self.options, server.port, client), persistent_paths(protocol.opened(server.port))
        finally:
            server.destroy()

    def off(self):
        if self.reference is None:
            proxy, paths = self.standalone({})
            same(set(proxy.opcodes) & keeper.OPCODES, set(), "extensions used")
            same(proxy.dialects, [0], "handshakes")
            same(sum(path.startswith("/maps/kv/data/") for path in paths), 5, "rows in the tree")
            same([path for path in paths if path.startswith(("/tables/", "/maps/large"))], [], "dropped tables")
            self.reference = paths, proxy.requests
        return f"{self.reference[1]} requests"

    def compare(self, proxy, paths, dialects):
        self.off()
        same(paths, self.reference[0], "znodes left")
        same(USED - set(proxy.opcodes), set(), "extensions not used")
        # ClickHouse would connect again after a reply that it cannot read.
        same([dialect for dialect in proxy.dialects if dialect != keeper.COMPRESSED], dialects, "handshakes")
        used = {opcode: proxy.opcodes[opcode] for opcode in sorted(keeper.OPCODES & set(proxy.opcodes))}
        return f"{proxy.requests} requests, by opcode {used}"

    def on(self):
        """ClickHouse also asks for compression, and falls back to its default handshake."""
        proxy, paths = self.standalone(keeper.ON, "<use_compression>true</use_compression>")
        same(proxy.dialects[0], keeper.COMPRESSED, "the first handshake")
        return self.compare(proxy, paths, [0])

    def large_map(self):
        server = servers.tested(self.options, {**SETTINGS, **keeper.ON}).start()
        try:
            same(run_queries(self.options, server.port, queries=LARGE_MAP).dialects, [0], "handshakes")
        finally:
            server.destroy()

    def tracing(self):
        """An embedded ClickHouse starts no trace, so each request says that it has no context."""
        server = servers.tested(self.options, {**SETTINGS, **keeper.ON}).start()
        try:
            client = "".join(f"<{key}>true</{key}>" for key in ("use_xid_64", "pass_opentelemetry_tracing_context"))
            proxy = run_queries(self.options, server.port, client)
            return self.compare(proxy, persistent_paths(protocol.opened(server.port)), [keeper.TRACED])
        finally:
            server.destroy()

    def with_a_grant(self, settings, chroot):
        """A-105: ClickHouse makes its paths below a closed root, and below an ancestor for which it has no grant."""
        server = servers.tested(self.options, {**SETTINGS, **settings}).start()
        try:
            grant = ("access", "grant", "digest:" + digest_entry("house:pw")[2], "write")
            tops = [chroot] if chroot else ["/clickhouse", "/maps/kv", "/functions", "/collections"]
            for words in (("create", "-p", chroot or "/maps", ""), ("access", "close", "/"),
                          *((*grant, top) for top in tops)):
                subprocess.run([self.options.quorate, *words, "--server", f"127.0.0.1:{server.port}",
                                "--auth", "super:secret"], check=True, capture_output=True)
            root = f"<root>{chroot}</root>" if chroot else ""
            run_queries(self.options, server.port, f"<identity>house:pw</identity>{root}", QUERIES[:4])
        finally:
            server.destroy()

    def wide_xids_at_a_follower(self):
        with running(Cluster(self.options, 3, {**SETTINGS, **keeper.ON})) as cluster:
            follower, other = cluster.followers(cluster.leader())
            proxy = run_queries(self.options, follower.port, "<use_xid_64>true</use_xid_64>")
            paths = persistent_paths(synced(other))
            have_the_same_digests(cluster)
        return self.compare(proxy, paths, [keeper.XID_64])


def main():
    parser = servers.arguments(__doc__.splitlines()[0])
    parser.add_argument("--chdb", type=pathlib.Path, default=servers.ROOT / "build/clickhouse", metavar="DIR",
                        help="where to install chdb")
    options = parser.parse_args()
    options.chdb = options.chdb.resolve()
    report = cases.Report(options.only)
    if not shutil.which("npm"):
        report.not_tested("ClickHouse", "npm is not installed")
        report.finish()
    install(options.chdb)
    comparison = Comparison(options)
    report.run("without the extensions", comparison.off)
    if not options.zookeeper:
        report.run("with the extensions", comparison.on)
        report.run("a KeeperMap of 70,000 rows", comparison.large_map)
        report.run("with a grant", comparison.with_a_grant, {}, "")
        report.run("with a grant, a chroot and the extensions", comparison.with_a_grant, keeper.ON, "/teams/house")
        report.run("with tracing", comparison.tracing)
        report.run("with 64-bit xids at a follower", comparison.wide_xids_at_a_follower)
    report.finish()


if __name__ == "__main__":
    main()
