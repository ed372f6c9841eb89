"""The limit on parallel compilers, for the tools that start compilers outside the build."""

import os
import pathlib
import subprocess


def compilers_max() -> int:
    allowed = int(subprocess.check_output([pathlib.Path(__file__).resolve().parent.parent / "cmake/jobs.sh"]))
    return min(allowed, len(os.sched_getaffinity(0)))
