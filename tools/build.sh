#!/usr/bin/env bash
# Builds targets in build/PRESET, and fails on any warning: `build.sh release|debug|asan-ubsan|tsan|fuzz TARGET...`.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# With relative paths in the compiler cache, the clone that test/package.py builds need not compile everything again.
[ "$1" != release ] || [ -z "${CI:-}" ] || export CCACHE_BASEDIR=$PWD CCACHE_NOHASHDIR=1
tools/ninja.sh "$@"
tools/warnings.sh "build/$1"
