# shellcheck shell=bash
# Two builds in one tree would overwrite each other's files, and ./run may be building in the background.

# lock_build PRESET: waits for the lock of build/PRESET. This script and its children then hold it until they end.
lock_build() {
  [ ! /dev/fd/9 -ef "build/$1.lock" ] || return 0
  mkdir -p build
  exec 9>>"build/$1.lock"
  flock -n 9 && return
  echo "waiting for another build in build/$1; if ./run has started it, build/release/background.log shows its progress" >&2
  flock 9
}
