"""Volumes that hold one of ZooKeeper's sample directories, for containers that are to import it."""

import json
import os
import subprocess
import tarfile

from . import servers
from .cases import check

SAMPLES = servers.ROOT / "test/testdata/zookeeper"


def zookeeper_volumes(engine, sample):
    """Volumes as the official image leaves them: logs in /datalog, the rest in /data, and all owned by user 1000."""
    volumes = {"/data": engine.volume(), "/datalog": engine.volume()}
    with tarfile.open(SAMPLES / "3.8-samples.tar.xz") as archive:
        for entry in archive:
            if entry.isfile() and entry.name.startswith(f"{sample}/version-2/"):
                name = os.path.basename(entry.name)
                folder = volumes["/datalog" if name.startswith("log.") else "/data"] / "version-2"
                folder.mkdir(exist_ok=True)
                (folder / name).write_bytes(archive.extractfile(entry).read())
    subprocess.run(["chown", "-R", "1000:1000", *volumes.values()], check=True)
    return volumes


def has_sample(container, sample):
    """Checks the import, and returns a session. The last zxid is only in the log, so /datalog must have been read."""
    expected = json.loads((SAMPLES / "3.8-samples.json").read_text())[sample]
    client = container.session()
    for phrase in (f"znodes: {expected['znodes']} ", f"last zxid: {expected['lastZxid']} "):
        check(phrase in container.log(), f"{container.name} does not report {phrase}")
    check(len(client.children("/").body[0]) > 1, "the tree is empty")
    return client
