#!/usr/bin/env bash
# Makes build/release/quorate ready for the commands of one part, with as little compiling as possible: build_part.sh service|lab
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. tools/build_lock.sh
lock_build release
tree=build/release

# Ninja first regenerates the file that it reads, and a dry run stops at that step. No rule regenerates a link with another name.
is_current() { # target
  ln -sf build.ninja $tree/dry_run.ninja
  [[ $(ninja -C $tree -f dry_run.ninja -n "$1") == *"no work to do"* ]]
}

tools/ninja.sh release build.ninja
if [ ! -L $tree/quorate ] && is_current quorate; then
  exit 0
fi
[ -e "$tree/$1/quorate" ] || echo "run: building the $1, which takes some minutes on 2 cores the first time"
tools/ninja.sh release "quorate_$1_alone"
for part in service lab; do
  is_current "quorate_${part}_alone" || rm -f $tree/$part/quorate
done
# The script gets an old date, so that Ninja never takes it for a current binary.
install tools/stand_in.sh $tree/stand_in.sh
touch -d 2000-01-01 $tree/stand_in.sh
ln -sf stand_in.sh $tree/quorate
