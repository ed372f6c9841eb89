#!/usr/bin/env bash
# Configures build/PRESET if that is needed, and runs Ninja there: ninja.sh PRESET ARGUMENT...
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. tools/build_lock.sh
lock_build "$1"
tools/configure.sh "$1"
export QUORATE_SLOTS=$PWD/build/compiler-slots # The presets share one memory limit, because ./check builds two at once.
wanted=${CMAKE_BUILD_PARALLEL_LEVEL:-$(nproc)}
allowed=$(cmake/jobs.sh)
exec ninja -C "build/$1" -j $((wanted < allowed ? wanted : allowed)) "${@:2}"
