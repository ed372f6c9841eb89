#!/bin/bash
# Starts the server of one pod: derives its id from the pod's name, and assembles its files in /conf.
set -euo pipefail
umask 027

ordinal=${POD_NAME##*-}
export ZOO_MY_ID=$((ordinal + 1))

cat /chart/zoo.cfg >/conf/zoo.cfg
if ! grep -q "^server\.$ZOO_MY_ID=" /conf/zoo.cfg; then
  # A member that keepReplicas keeps running needs its own line. A new server would never be admitted.
  if [[ ! -e /data/identity ]]; then
    echo "$POD_NAME is beyond replicaCount; scale with helm upgrade --set replicaCount=N, not with kubectl scale" >&2
    exit 2
  fi
  sed -n "s/^server\.1=${POD_NAME%-*}-0\./server.$ZOO_MY_ID=$POD_NAME./p" /chart/zoo.cfg >>/conf/zoo.cfg
fi
if [[ -d /secrets/config ]]; then
  cat /secrets/config/zoo.cfg >>/conf/zoo.cfg
fi

# The server reads its key and certificates from one file, and reloads that when it changes. A TLS Secret has two files.
update_key_store() {
  local version
  version=$(realpath /secrets/tls/tls.key) || return  # Both from one version, even if the kubelet is replacing them.
  version=${version%/*}
  { cat "$version/tls.key" && echo && cat "$version/tls.crt"; } >/conf/key-store.new || return
  cmp -s /conf/key-store.new /conf/key-store.pem || mv /conf/key-store.new /conf/key-store.pem
}
if [[ -d /secrets/tls ]]; then
  update_key_store
  while sleep 5; do update_key_store || true; done &
fi

exec /docker-entrypoint.sh quorate serve
