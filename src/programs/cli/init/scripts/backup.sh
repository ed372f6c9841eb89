#!/bin/sh
# Takes a backup, and uploads it with the history if /etc/quorate/upload/upload.sh exists.
set -eu
cd /var/lib/quorate-backups
name=$(date -u +%Y%m%dT%H%M%S%NZ) code=0
set --
if [ -e /etc/quorate/upload/upload.sh ]; then
  # shellcheck disable=SC2016  # quorate backup supplies $1.
  set -- --history "$name.history.tar" --upload 'cd /etc/quorate/upload && timeout 4h bash -euo pipefail upload.sh "$1"'
fi
# After a downgrade the parser cannot be asked, and the address from the installation is used.
cfg_admin=${QUORATE_BACKUP_URL:-https://@ADMIN_ADDRESS@}
PATH=$PATH:/usr/local/bin
eval "$(quorate check-config --shell "${QUORATE_MYID:-}" --config /etc/quorate/zoo.cfg 2>/dev/null)"
case $cfg_admin in https:*) set -- "$@" --tls-ca /etc/quorate/ca.pem --tls-server-name '@HOST@' ;; esac
quorate backup "$name.snapshot" --admin "$cfg_admin" "$@" || code=$?
# Only verified backups have such names, so failures never push out the newest seven.
# The last backup of each earlier cluster stays too, because after an empty start it is the only good one.
cluster_of() {
  said=$(quorate verify "$1" 2>/dev/null) || [ $? != 21 ] || said=', of cluster damaged'
  printf '%s\n' "$said" | sed -n 's/.*, of cluster //p'
}
set -- [0-9]*Z.snapshot
while [ $# -gt 7 ]; do
  cluster=$(cluster_of "$1")
  if [ "$cluster" = damaged ] || { [ -n "$cluster" ] && [ "$cluster" = "$(cluster_of "$2")" ]; }; then rm -- "$1"; fi
  shift
done
rm -f -- [0-9]*Z.history.tar
exit $code
