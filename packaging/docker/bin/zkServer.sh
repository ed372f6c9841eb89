#!/bin/bash
# The commands of ZooKeeper's zkServer.sh that make sense in a container (docs/containers.md).
set -euo pipefail
set -o noglob  # Java options are split at white space, and may contain `*`.
# shellcheck source=packaging/docker/lib/files.sh
. /usr/local/lib/quorate/files.sh
# shellcheck source=packaging/docker/lib/java.sh
. /usr/local/lib/quorate/java.sh
# shellcheck source=packaging/docker/lib/status.sh
. /usr/local/lib/quorate/status.sh

fail() {
  echo "zkServer.sh: $2" >&2
  exit "$1"
}

usage() {
  echo "Usage: zkServer.sh [--config DIR] start-foreground|status|version [FILE]" >&2
  echo "The container runs the server, so start, stop and restart the container instead." >&2
  exit 2
}

conf_dir=${ZOO_CONF_DIR:-/conf}
if [[ ${1:-} == --config ]]; then
  (($# > 2)) || usage
  export ZOO_CONF_DIR=$2
  conf_dir=$2
  shift 2
fi
config=$conf_dir/zoo.cfg
[[ -e $config || ! -e /opt/bitnami/zookeeper/conf/zoo.cfg ]] || config=/opt/bitnami/zookeeper/conf/zoo.cfg
# As in ZooKeeper, a file name without a directory is looked up beside zoo.cfg.
if [[ ${2:--} != -* ]]; then
  [[ $2 == */* ]] && config=$2 || config=$conf_dir/$2
  set -- "$1" "$config" "${@:3}"
fi

case ${1:-} in
  start-foreground) exec /docker-entrypoint.sh quorate serve "${@:2}" ;;
  status)
    ZOOCFGDIR=${config%/*}
    # shellcheck source=packaging/docker/lib/java_env.sh
    . /usr/local/lib/quorate/java_env.sh
    status
    ;;
  version) exec quorate --version ;;
  *) usage ;;
esac
