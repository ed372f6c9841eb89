#!/bin/bash
# ZooKeeper's zkCli.sh for the container image: `quorate shell` takes the same arguments and commands.
set -euo pipefail
set -o noglob  # Java options are split at white space, and may contain `*`.
# shellcheck source=packaging/docker/lib/java.sh
. /usr/local/lib/quorate/java.sh

fail() {
  echo "zkCli.sh: $2" >&2
  exit "$1"
}

# As in Bitnami's image, the shell logs in as ZOO_CLIENT_USER.
jaas=${ZOO_CONF_DIR:-/conf}/generated-jaas.conf
if [[ -z ${QUORATE_JAAS:-}${QUORATE_SASL_USER:-} ]] && grep -qs '^Client ' "$jaas"; then
  export QUORATE_JAAS=$jaas
fi
ZOOCFGDIR=${ZOO_CONF_DIR:-/conf}
# shellcheck source=packaging/docker/lib/java_env.sh
. /usr/local/lib/quorate/java_env.sh
[[ -z ${CLIENT_JVMFLAGS:-} ]] || run_shell "$@"
exec quorate shell "$@"
