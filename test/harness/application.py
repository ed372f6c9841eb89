"""What Kafka and SolrCloud have in common as users of a ZooKeeper ensemble."""

import contextlib
import re

from . import waiting
from .cases import check, same
from .cluster import synced

EXPIRY_IN_A_LOG = re.compile(r"^.*(?:session (?:0x\w+ )?(?:has )?expired|SessionExpiredException:).*$", re.I | re.M)


def serves(member):
    """Asks the port, because the process behind it need not be the member's own."""
    return b"Mode: " in member.four_letter_word("srvr", quiet=True)


@contextlib.contextmanager
def reader(member):
    """A short session. It is closed, because one that is left behind would count as expired."""
    connection = synced(member)
    try:
        yield connection
    finally:
        connection.close_session()


def nothing_is_missing(acknowledged, found, what):
    missing = sorted(set(acknowledged) - set(found))
    check(acknowledged, f"there are no {what}")
    check(not missing, f"{len(missing)} of {len(acknowledged)} {what} are missing, such as {missing[:5]}")


class Application(contextlib.ExitStack):
    """Several nodes of one system under a steady load, which ends with the `with` block.

    The load has two kinds of writes: data, which the nodes store, and metadata, which they store in the ensemble.
    `cluster` gives only the client ports, so ZooKeeper or Quorate may be serving on them.
    """

    registry = "?"  # The znode under which each node has an ephemeral child.
    catalog = "?"  # The znode that gets a child with each metadata write.
    units = ("?", "?")  # What the data and the metadata are called.

    def __init__(self, cluster):
        super().__init__()
        self.cluster = cluster
        self.nodes = {}  # By the name of their ephemeral znode.

    def acknowledged(self):
        """The data and the metadata that have been acknowledged so far, as two lists."""
        raise NotImplementedError

    def check_content(self, data, metadata):
        """Raises Failure unless the system serves all of these writes."""
        raise NotImplementedError

    def coordinator(self):
        """The name of the node that the others have elected through the ensemble, or None during an election."""
        raise NotImplementedError

    def start_nodes(self, nodes):
        self.nodes = nodes
        for node in nodes.values():
            self.callback(node.destroy)
            node.launch()
        for node in nodes.values():
            node.wait_until_serving(120)
        self.sessions()

    def running_nodes(self):
        return {name: node for name, node in self.nodes.items() if node.is_running()}

    def reader(self):
        return reader(waiting.until(lambda: next(filter(serves, self.cluster), None), 60, "a server has a leader"))

    def sessions(self):
        """Each running node's session id. Waits until exactly these nodes are registered."""

        def registered():
            with self.reader() as client:
                listed = client.children(self.registry)
                replies = {name: client.exists(f"{self.registry}/{name}") for name in (listed.body or [[]])[0]}
            owners = {name: reply.body[0].ephemeral_owner for name, reply in replies.items() if not reply.error}
            return owners if set(owners) == set(self.running_nodes()) else None

        return waiting.until(registered, 90, f"{self.registry} lists the running nodes", every=0.5)

    def await_progress(self, data=20, metadata=2):
        """Waits for more writes of both kinds. The second metadata write was certainly sent after this call."""
        wanted = [len(writes) + more for writes, more in zip(self.acknowledged(), (data, metadata))]
        waiting.until(lambda: all(len(writes) >= count for writes, count in zip(self.acknowledged(), wanted)),
                      240, "more writes of both kinds are acknowledged", every=0.1)

    def check_writes(self):
        """Checks every write that has been acknowledged so far, while the load goes on. Returns both counts."""
        data, metadata = self.acknowledged()
        for member in self.cluster:
            with reader(member) as client:
                names = client.children(self.catalog).body[0]
            nothing_is_missing(metadata, names, f"children of {self.catalog} at server {member.number}")
        self.check_content(data, metadata)
        return len(data), len(metadata)

    def check_sessions(self, before):
        """Each running node still has the session that it had `before`, and has logged no expiry of another."""
        same(self.sessions(), {name: before[name] for name in self.running_nodes()}, "the nodes' sessions")
        for name, node in self.nodes.items():
            lines = EXPIRY_IN_A_LOG.findall(node.log_path.read_text(errors="replace"))
            same(lines[:3], [], f"expired sessions in the log of {name}")

    def log_tails(self):
        return "\n".join(f"-- {node.kind} {name}:\n{node.log_tail(25)}" for name, node in self.nodes.items())
