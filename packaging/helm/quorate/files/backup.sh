#!/bin/bash
# Saves one backup of the release NAME to /backups, and then deletes all but the newest KEEP of them.
set -euo pipefail

QUORATE_AUTH=super:$(</secrets/super/password)
export QUORATE_AUTH
quorate backup --admin "$NAME:8080" "/backups/$NAME-$(date -u +%Y%m%d-%H%M%S).backup"

find /backups -maxdepth 1 -regextype posix-extended -regex "/backups/$NAME-[0-9]{8}-[0-9]{6}\.backup" |
  sort | head -n "-$KEEP" | xargs --no-run-if-empty rm --verbose --
