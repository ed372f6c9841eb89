#!/usr/bin/env bash
# Prints the warnings that cmake/compile.sh has kept for the objects of a build tree, and fails if there are any.
set -uo pipefail
cd "$1" || exit 2
objects=$(ninja -t targets all | sed -n 's/\(\.o\|\.gch\|\.pch\): .*/\1/p') || exit 2
status=0
while read -r object; do
  [ -s "$object.warnings" ] || continue  # An interrupted compiler leaves an empty one.
  cat "$object.warnings"
  status=1
done <<<"$objects"
[ $status -eq 0 ] || echo "the compiler has warned about the files above, and ./check treats warnings as errors"
exit $status
