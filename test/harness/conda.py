"""Programs from conda-forge, which micromamba installs below build/ for the tests that need them."""

import shutil
import subprocess

from . import servers


class Unavailable(Exception):
    """A program that a test needs cannot be installed or run here. The test reports NOT TESTED with this reason."""


def conda_environment(name, packages):
    """Returns the directory build/NAME, which holds `packages`. Installs them unless an earlier call has."""
    prefix = servers.ROOT / "build" / name
    wanted = " ".join(packages)
    marker = prefix / "installed-packages"
    if marker.exists() and marker.read_text() == wanted:
        return prefix
    if not shutil.which("micromamba"):
        raise Unavailable(f"micromamba is not on PATH, so {wanted} cannot be installed")
    for _ in range(3):  # A download may fail.
        shutil.rmtree(prefix, ignore_errors=True)
        done = subprocess.run(["micromamba", "create", "-q", "-y", "-p", prefix, "-c", "conda-forge", *packages],
                              capture_output=True, text=True, check=False)
        if done.returncode == 0:
            marker.write_text(wanted)
            return prefix
    raise Unavailable(f"micromamba could not install {wanted}: {done.stderr.strip()[-300:]}")
