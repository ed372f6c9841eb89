"""Builds packaging/docker/Dockerfile with Buildah, without a registry.

Its base image is made from Debian's packages with mmdebstrap. The images are stored below build/, apart from the
machine's own, and the layers stay for the next run.
"""

import os
import pathlib
import re
import shutil

from harness import servers
from harness.conda import Unavailable

from .programs import HOME, run

VERSION = re.search(r"project\(quorate VERSION (\S+)", (servers.ROOT / "CMakeLists.txt").read_text())[1]
IMAGE = f"docker.io/library/quorate:{VERSION}"
BASE = "docker.io/library/debian:12-slim"
MICROMAMBA = "docker.io/mambaorg/micromamba:2"
PAUSE = "docker.io/library/pause:1"
# The machine may forbid raising these limits to the engine's defaults.
LIMITS = ["nofile=20000:20000", "nproc=4096:4096"]


def use_own_storage():
    """Points Buildah and Podman at this test's store, and keeps them away from cgroups and systemd."""
    HOME.mkdir(parents=True, exist_ok=True)
    files = {
        "CONTAINERS_STORAGE_CONF": f'[storage]\ndriver = "overlay"\ngraphroot = "{HOME}/store"\n'
                                   'runroot = "/run/quorate-test/storage"\n',
        "CONTAINERS_CONF": f'[containers]\ncgroups = "disabled"\ndefault_ulimits = {LIMITS}\nlog_driver = "k8s-file"\n'
                           '[engine]\ncgroup_manager = "cgroupfs"\nevents_logger = "file"\nruntime = "crun"\n'
                           'tmp_dir = "/run/quorate-test/engine"\nlock_type = "file"\n'
                           f'[network]\nnetwork_backend = "netavark"\nnetwork_config_dir = "/run/quorate-test/net"\n'}
    for variable, text in files.items():
        path = HOME / f"{variable.lower()}.toml"
        path.write_text(text)
        os.environ[variable] = str(path)


def _buildah(*words, seconds=900):
    return run("buildah", *words, seconds=seconds, env={**os.environ, "BUILDAH_ISOLATION": "chroot"}).strip()


def _make_base():
    archive = HOME / "base.tar"
    # With the machine's own authorities, npm also works behind a proxy that inspects TLS.
    authorities = "/usr/local/share/ca-certificates"
    hooks = [f"--customize-hook=copy-in {authorities} /usr/local/share"] if pathlib.Path(authorities).is_dir() else []
    slim = [f"--dpkgopt=path-exclude=/usr/share/{folder}/*" for folder in ("man", "locale", "doc")]
    run("mmdebstrap", "--mode=root", "--variant=minbase", "--dpkgopt=force-unsafe-io", *slim, *hooks, "bookworm",
        archive, seconds=1800)
    container = _buildah("from", "scratch")
    _buildah("add", "-q", container, archive, "/")
    _buildah("config", "--env", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", container)
    _buildah("commit", "-q", container, BASE)
    _buildah("config", "--entrypoint", '["sleep", "infinity"]', container)
    _buildah("commit", "-q", "--rm", container, PAUSE)
    archive.unlink()


def _make_micromamba():
    """This machine's program stands in for the image that the Dockerfile takes it from."""
    program = shutil.which("micromamba")
    if not program:
        raise Unavailable("micromamba is not on PATH, so the image's compiler cannot be installed")
    container = _buildah("from", "scratch")
    _buildah("add", "-q", container, os.path.realpath(program), "/bin/micromamba")
    _buildah("commit", "-q", "--rm", container, MICROMAMBA)


def archive_of(name):
    return HOME / f"{name.rpartition('/')[2].partition(':')[0]}.tar"


def build(binary=None):
    """Builds IMAGE and saves it for containerd. With `binary`, that file takes the place of the build stage."""
    images = _buildah("images", "--format", "{{.Name}}:{{.Tag}}")
    if PAUSE not in images:
        _make_base()
    if MICROMAMBA not in images:
        _make_micromamba()
    flags = [f"--ulimit={limit}" for limit in LIMITS]
    if binary:
        stage = HOME / "stage"
        shutil.rmtree(stage, ignore_errors=True)
        (stage / "src/build").mkdir(parents=True)
        run("strip", "-o", stage / "src/build/quorate", binary)
        run("strip", "-o", stage / "src/build/libstdc++.so.6", run("g++", "-print-file-name=libstdc++.so").strip())
        flags.append(f"--build-context=build={stage}")
    _buildah("build", "--layers", "--pull-never", *flags, "-f", servers.ROOT / "packaging/docker/Dockerfile",
             "-t", IMAGE, servers.ROOT, seconds=7200)
    for name in (IMAGE, PAUSE):
        archive_of(name).unlink(missing_ok=True)
        _buildah("push", "-q", name, f"docker-archive:{archive_of(name)}:{name}")
    return f"{archive_of(IMAGE).stat().st_size >> 20} MiB, {'without' if binary else 'with'} its build stage"
