#!/bin/bash
# Saves one backup of the release NAME to /backups, and then deletes all but the newest KEEP of them.
# The last backup of each earlier cluster stays, because after an empty start it is the only good one.
# If UPLOAD is set, that script gets the backup and the history.
set -euo pipefail

QUORATE_AUTH=super:$(</secrets/super/password)
export QUORATE_AUTH
stem=/backups/$NAME-$(date -u +%Y%m%d-%H%M%S) more=() code=0
if [[ -n ${UPLOAD:-} ]]; then
  # The limit leaves time to report the failure before the job's deadline.
  # shellcheck disable=SC2016  # quorate backup runs the command.
  more=(--history "/tools/${stem##*/}.history.tar"
    --upload 'PATH=/tools:$PATH HOME=/tools TMPDIR=/tools timeout 25m bash -euo pipefail -c "$UPLOAD" upload "$1"')
fi
quorate backup --admin "${ADMIN:-$NAME:8080}" "$stem.backup" "${more[@]}" || code=$?

# Prints the id of the cluster, `damaged`, or nothing if the file cannot be checked now.
cluster_of() {
  local said result=0
  said=$(quorate verify "$1" 2>/dev/null) || result=$?
  if ((result == 21)); then echo damaged; else sed -n 's/.*, of cluster //p' <<<"$said"; fi
}

# Whether the backup $1 is useless, or of the same cluster as the later backup $2.
is_superseded() {
  local cluster
  cluster=$(cluster_of "$1")
  [[ $cluster == damaged || (-n $cluster && $cluster == "$(cluster_of "$2")") ]]
}

pending=/backups/$NAME-not-uploaded.backup
if [[ -e $pending && -e $stem.backup ]] && ! is_superseded "$pending" "$stem.backup"; then
  mv --verbose --no-clobber -- "$pending" "/backups/$NAME-$(date -u -r "$pending" +%Y%m%d-%H%M%S).backup"
fi
# Kubernetes repeats a failed job, and its attempts must not push out the backups of earlier days.
if ((code != 0)); then
  [[ ! -e $stem.backup ]] || mv --verbose -- "$stem.backup" "$pending"
  exit "$code"
fi
rm --force -- "$pending"
mapfile -t all < <(find /backups -maxdepth 1 -regextype posix-extended -regex "/backups/$NAME-[0-9]{8}-[0-9]{6}\.backup" | sort)
for ((at = 0; at < ${#all[@]} - KEEP; at++)); do
  ! is_superseded "${all[at]}" "${all[at + 1]}" || rm --verbose -- "${all[at]}"
done
