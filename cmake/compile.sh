#!/usr/bin/env bash
# Runs a compiler once the machine has memory for it: compile.sh BUILD_TREE COMMAND...
# The compiler's warnings are kept in OBJECT.warnings. ./check fails on those files instead of compiling with -Werror, so it can
# use the objects that ./run has built.
slots=${QUORATE_SLOTS:-$1/compiler-slots}
shift

# Each running compiler holds the lock of one slot. This works with any build tool and any value of --parallel.
take_slot() {
  local count slot
  count=$(bash "${BASH_SOURCE[0]%/*}/jobs.sh")
  # Waiting compilers queue on this lock, so that only one polls the slots. If locking fails, the compiler runs anyway.
  flock "$queue" || return
  while true; do
    for ((slot = 0; slot < count; slot++)); do
      exec {held}>>"$slots/$slot" || return
      flock -n "$held" && return
      exec {held}>&-
    done
    sleep 0.2
  done
}
mkdir -p "$slots" && take_slot {queue}>>"$slots/queue" && exec {queue}>&-

object=
previous=
for word; do
  [ "$previous" != -o ] || object=$word
  previous=$word
done
[ -n "$object" ] || exec "$@"
(
  [ -z "${held:-}" ] || exec {held}>&- # A daemon that the command starts, such as sccache's, must not keep the slot.
  exec "$@"
) 2>"$object.warnings"
status=$?
cat "$object.warnings" >&2
grep -q -e '\[-W' -e 'warning:' "$object.warnings" || rm "$object.warnings"
exit $status
