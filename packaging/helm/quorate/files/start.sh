#!/bin/bash
# Prepares /conf for the server of one pod, and runs `quorate serve` or the quorate command in "$@" with it.
set -euo pipefail
umask 027

# A pod of the previous chart whose container restarts during the upgrade has only POD_NAME.
first_id=${MIN_SERVER_ID:-1}
ordinal=${POD_NAME##*-}
export ZOO_MY_ID=$((ordinal + first_id))

own_line=$(grep "^server\.$ZOO_MY_ID=" /chart/zoo.cfg) || {
  echo "$POD_NAME is beyond replicaCount; scale with helm upgrade --set replicaCount=N, not with kubectl scale" >&2
  exit 2
}

# The whole volume is mounted below /volumes if persistence.subPath selects a part of it.
refuse_wrong_sub_path() {
  local found own=${CHECKED_DATA_DIR:-/data}
  [[ ${ZOO_ALLOW_EMPTY_START:-false} == false && -f /usr/local/lib/quorate/files.sh ]] || return 0
  # shellcheck source=packaging/docker/lib/files.sh
  . /usr/local/lib/quorate/files.sh
  found=$(find_data_elsewhere "$ZOO_MY_ID" "$own" /datalog /volumes/data /data)
  [[ -n $found ]] || return 0
  [[ $found == /volumes/data* ]] && found=${found#/volumes/data} || found=${found#/data}
  echo "$POD_NAME refuses to start empty: its volume has data, but not where persistence.subPath points." \
    "Set persistence.subPath='${found#/}', or delete the claim to start without that data." >&2
  exit 3
}

# The chart refuses this change too, but only if it can read the cluster.
refuse_other_id() {
  local id
  [[ -s /data/myid ]] || return 0
  id=$(head -n 1 /data/myid | tr -cd 0-9)
  [[ $id != "$ZOO_MY_ID" ]] || return 0
  echo "$POD_NAME refuses to start as server $ZOO_MY_ID: its volume belongs to server $id." \
    "Set minServerId=$((${id:-0} - ordinal))." >&2
  exit 3
}

# The server deletes the file `initialize` once it belongs to a cluster.
allow_first_start() {
  if grep -qsx auto /chart/guard && [[ -s /guard/first-start/installation ]] &&
    ! cmp -s /guard/first-start/installation /guard/served/installation; then
    touch /data/initialize
  fi
}

# The settings stay as they were when the container started. Only the server lines follow the chart.
settings=$(grep -v '^server\.' /chart/zoo.cfg)
if [[ -d /secrets/config ]]; then
  settings+=$'\n'$(</secrets/config/zoo.cfg)
fi
if [[ -d /secrets/super ]]; then
  digest=$(printf 'super:%s' "$(</secrets/super/password)" | sha1sum | cut -c -40 | tr a-f A-F | basenc -d --base16 | base64)
  settings+=$'\n'"DigestAuthenticationProvider.superDigest=super:$digest"
fi

write_config() {
  local each addresses=${own_line#*="$POD_NAME".}
  {
    for ((each = 0; each < $1; each++)); do
      echo "server.$((each + first_id))=${POD_NAME%-*}-$each.${addresses/;"$POD_NAME"./;${POD_NAME%-*}-$each.}"
    done
    printf '%s\n' "$settings"
  } >/conf/zoo.cfg.new
  cmp -s /conf/zoo.cfg.new /conf/zoo.cfg || mv /conf/zoo.cfg.new /conf/zoo.cfg
}

# The server reads its key and certificates from one file, and reloads that when it changes. A TLS Secret has two files.
update_key_store() {
  local version
  [[ -d /secrets/tls ]] || return 0
  version=$(realpath /secrets/tls/tls.key) || return  # Both from one version, even if the kubelet is replacing them.
  version=${version%/*}
  { cat "$version/tls.key" && echo && cat "$version/tls.crt"; } >/conf/key-store.new || return
  cmp -s /conf/key-store.new /conf/key-store.pem || mv /conf/key-store.new /conf/key-store.pem
}

# Before Helm deletes pods, a hook announces the new size in /resize, so that the surplus servers leave while they still
# vote. That size holds a little longer than the announcement, because the chart's own may arrive later.
# An interrupted Helm leaves its announcement behind, so one counts only while the hook's job runs, and for as long
# afterwards as the kubelet may take to bring the new chart.
follow_chart() {
  local size announced='' held_until=0 applied previous='' confirmed='' confirmed_until=0
  local domain=${own_line#*="$POD_NAME".*.}
  while sleep 2; do
    update_key_store || true
    applied=$(grep -c '^server\.' /chart/zoo.cfg) || continue
    size=$(cat /resize/size 2>/dev/null) || size=
    if [[ -n $size && $size != "$applied" ]] && getent hosts "${POD_NAME%-*}-resize-$size.${domain%%:*}." >/dev/null; then
      confirmed=$size confirmed_until=$((SECONDS + 90))
    fi
    if [[ -n $size && $size == "$confirmed" ]] && ((SECONDS < confirmed_until)); then
      announced=$size held_until=$((SECONDS + 45))
    elif [[ $applied != "$previous" ]] || ((SECONDS >= held_until)); then
      announced=
    fi
    previous=$applied
    write_config "${announced:-$applied}" || true
  done
}

refuse_wrong_sub_path
refuse_other_id
update_key_store
write_config "$(grep -c '^server\.' /chart/zoo.cfg)"
(($# == 0)) || exec /docker-entrypoint.sh quorate "$@"
allow_first_start
follow_chart &
exec /docker-entrypoint.sh quorate serve
