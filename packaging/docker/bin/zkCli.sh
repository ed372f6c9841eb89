#!/bin/bash
# ZooKeeper's zkCli.sh for the container image: `quorate shell` takes the same arguments and commands.
set -euo pipefail

# As in Bitnami's image, the shell logs in as ZOO_CLIENT_USER.
jaas=${ZOO_CONF_DIR:-/conf}/generated-jaas.conf
if [[ -z ${QUORATE_JAAS:-}${QUORATE_SASL_USER:-} ]] && grep -qs '^Client ' "$jaas"; then
  export QUORATE_JAAS=$jaas
fi
exec quorate shell "$@"
