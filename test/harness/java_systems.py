"""The Java programs of `./check --long systems`: SolrCloud, Kafka and ZooKeeper 3.9.

Solr 10's distribution contains all three, because its cross-datacenter manager ships Kafka's broker.
"""

import functools
import re

from . import servers
from .conda import conda_environment

SOLR_10, SOLR_9 = "10.0.0", "9.10.1"
DIRECTORIES = {SOLR_10: "systems", SOLR_9: "solr9"}  # Below build/.
SOLR_JARS = "server/solr-webapp/webapp/WEB-INF/lib"
# These JVMs run for a minute and share few cores, so compiling and verifying would cost more than their work.
CHEAP_JVM = ["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData",
             "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote"]
LOG_TO_STDERR = """appender.out.type=Console
appender.out.name=out
appender.out.target=SYSTEM_ERR
appender.out.layout.type=PatternLayout
appender.out.layout.pattern=%d %p %c{1} %m%n
rootLogger.level=WARN
rootLogger.appenderRef.out.ref=out
logger.metrics.name=io.opentelemetry
logger.metrics.level=ERROR
"""


@functools.cache
def prefix(solr=SOLR_10):
    """Installs the programs on first use. Raises conda.Unavailable if that is not possible."""
    return conda_environment(DIRECTORIES[solr], [f"apache-solr={solr}", "openjdk=21"])


def distribution(solr=SOLR_10):
    return prefix(solr) / "libexec/apache-solr"


def class_path(*patterns):
    """The jars that match these patterns below Solr's directory, and those for logging."""
    patterns += ("server/lib/ext/slf4j-api*", "server/lib/ext/log4j-[acs]*")
    return ":".join(str(jar) for pattern in patterns for jar in sorted(distribution().glob(pattern)))


def version_of(name):
    """The version in the file name of an installed jar."""
    return re.search(r"-(\d+\.\d+\.\d+)", next(distribution().rglob(f"{name}-[0-9]*.jar")).name)[1]


def log_configuration(folder):
    path = folder / "log4j2.properties"
    path.write_text(LOG_TO_STDERR)
    return path


def java(folder, heap_mb, jars):
    """A command up to its main class. The program logs warnings to standard error."""
    return [str(prefix() / "bin/java"), f"-Xmx{heap_mb}m", *CHEAP_JVM, "-Dlog4j2.disable.jmx=true",
            f"-Dlog4j.configurationFile={log_configuration(folder)}", "-cp", jars]


class ZooKeeper39(servers.ZooKeeper):
    """The release line that Quorate's specification follows. As `options.oracle`, it replaces Debian's ZooKeeper."""

    def command(self):
        names = ("zookeeper", "metrics-core", "snappy-java", "commons-io", "netty")
        jars = class_path(*(f"{SOLR_JARS}/{name}-*" for name in names))
        # zoo.cfg cannot set the properties that have no prefix.
        properties = [f"-D{key}={value}" for key, value in self.settings.items() if key.startswith(("znode.", "jute."))]
        return [*java(self.home, 512, jars), *properties, "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                str(self.config_path)]
