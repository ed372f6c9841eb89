"""Kafka in ZooKeeper mode: three brokers, a producer, and a client that creates topics."""

import itertools
import json
import socket
import subprocess

from . import java_systems, servers, waiting
from .application import Application, nothing_is_missing
from .cases import same
from .programs import Programs

CHROOT = "/kafka"
BROKER_JARS = ("cross-dc-manager/lib/*", "modules/cross-dc/lib/*", f"{java_systems.SOLR_JARS}/*")
CLIENT_JARS = ("modules/cross-dc/lib/kafka-clients-*",)
# Only to save memory and threads. Everything that concerns ZooKeeper keeps its default.
SMALL = {"log.cleaner.enable": "false", "log.index.size.max.bytes": "65536", "num.network.threads": "1",
         "num.io.threads": "4", "background.threads": "2"}


class Broker(servers.Server):
    """One Kafka broker, not started."""

    kind = "kafka"

    def __init__(self, number, hosts, keep):
        super().__init__(keep=keep)
        self.config_path = self.home / "server.properties"
        self.settings = {**SMALL, "broker.id": number, "listeners": f"PLAINTEXT://127.0.0.1:{self.port}",
                         "log.dirs": self.data, "zookeeper.connect": hosts + CHROOT,
                         "auto.create.topics.enable": "false", "min.insync.replicas": "2"}

    def command(self):
        java = java_systems.java(self.home, 256, java_systems.class_path(*BROKER_JARS))
        return [*java, "kafka.Kafka", str(self.config_path)]

    def answers_handshakes(self):
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0


class Kafka(Application):
    """The data are records, sent with acks=all, and the metadata are topics. scenarios/KafkaLoad.java writes both."""

    registry = f"{CHROOT}/brokers/ids"
    catalog = f"{CHROOT}/brokers/topics"
    units = ("records", "topics")
    load = None

    def start(self, keep=False):
        self.start_nodes({str(number): Broker(number, self.cluster.hosts(), keep) for number in (1, 2, 3)})
        programs = self.enter_context(Programs(self.cluster.hosts()))
        folder, jars = programs.folder(), java_systems.class_path(*CLIENT_JARS)
        subprocess.run([java_systems.prefix() / "bin/javac", *(f"-J{flag}" for flag in java_systems.CHEAP_JVM),
                        "-proc:none", "-cp", jars, "-d", folder, servers.ROOT / "test/scenarios/KafkaLoad.java"],
                       check=True)
        brokers = ",".join(f"127.0.0.1:{node.port}" for node in self.nodes.values())
        self.load = programs.start(*java_systems.java(folder, 128, f"{folder}:{jars}"), "KafkaLoad", brokers)
        self.load.line("started", 120)
        self.questions = itertools.count()

    def printed(self, word):
        return [line.partition(" ")[2] for line in self.load.lines() if line.startswith(f"{word} ")]

    def ask(self, question):
        """Returns the words of the load's answer."""
        line = f"{question} {next(self.questions)}:"
        self.load.tell(line)
        return self.load.line(line, 120).split()

    def acknowledged(self):
        same(self.load.process.poll(), None, "the exit code of the load")
        return self.printed("record"), self.printed("topic")

    def check_content(self, data, metadata):
        same(self.printed("failed")[:3], [], "records that the producer gave up on")
        records = self.ask("read")
        nothing_is_missing(data, records, "acknowledged records")
        same(len(records) - len(set(records)), 0, "duplicate records")
        # A topic gets a leader only if the controller's watch has fired.
        waiting.until(lambda: set(metadata) <= set(self.ask("list")), 60, "every topic has a leader", every=1)

    def coordinator(self):
        with self.reader() as client:
            reply = client.get(f"{CHROOT}/controller")
        return None if reply.error else str(json.loads(reply.body[0])["brokerid"])

    def log_tails(self):
        return super().log_tails() + (f"\n-- load: {self.load.said()}" if self.load else "")
