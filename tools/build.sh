#!/usr/bin/env bash
# Builds targets in build/PRESET, and fails on any warning: `build.sh release|debug|asan-ubsan|tsan|fuzz TARGET...`.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
tools/ninja.sh "$@"
tools/warnings.sh "build/$1"
