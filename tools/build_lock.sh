# shellcheck shell=bash
# Two builds in one tree would overwrite each other's files, and ./run may be building in the background.

# lock_build PRESET: waits for the lock of build/PRESET. This script and its children then hold it until they end.
# The background build of ./run has idle priority, so it is ended instead of awaited. It keeps its process id in the lock file.
lock_build() {
  local lock=build/$1.lock background
  [ ! /dev/fd/9 -ef "$lock" ] || return 0
  if ! { mkdir -p build && exec 9>>"$lock"; }; then
    echo "this user cannot build in $PWD/build; run ./run --build as the user who owns it" >&2
    exit 1
  fi
  flock -n 9 || echo "waiting for another build in build/$1" >&2
  until flock -w 1 9; do
    [ $? -eq 1 ] || exit 1 # Any other code means that locking has failed.
    background=$(<"$lock")
    [ -z "$background" ] || kill "$background" 2>/dev/null || true
  done
  echo "${QUORATE_IN_BACKGROUND:+$$}" >"$lock"
}
