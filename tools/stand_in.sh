#!/usr/bin/env bash
# Stands in for build/release/quorate, as a symbolic link, until the whole binary has been linked. It passes each command to the
# part of the binary that has it, and builds that part first if it is missing.
set -euo pipefail
tree=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
root=$tree/../..
if [ ! -x "$root/tools/ninja.sh" ]; then
  echo "quorate: this file was copied before the build had finished. Run ./run --build, and copy build/release/quorate again." >&2
  exit 1
fi

name=${1:-}
[ "$name" != help ] || name=${2:-}
case $name in
  sim | generate) part= ;;
  lab | play) part=lab ;;
  "" | -*) [ -x "$tree/lab/quorate" ] && part=lab || part=service ;; # Both have the help and the version.
  *) part=service ;;
esac

if [ -z "$part" ] || [ ! -x "$tree/$part/quorate" ]; then
  echo "quorate: '$name' is not among the commands that have been compiled so far. Building more; Ctrl-C cancels." >&2
  "$root/tools/ninja.sh" release "quorate${part:+_${part}_alone}" >&2 </dev/null
fi
exec -a "$0" "$tree/$part/quorate" "$@"
