#!/bin/bash
# What the chart's hooks run. A failure prints its cause and the fix.
#   check.sh before    refuses a change that could not start, or that would cost the quorum
#   check.sh shrink    waits until the surplus servers have left the cluster
#   check.sh after     waits until all servers vote and serve
#   check.sh test      the same, and then opens a session through the service
# NAME is the StatefulSet's name, SIZE the number of servers after the change, and TIMEOUT the limit in seconds.
set -euo pipefail

# The cluster's DNS may give a restarted pod's old address for 30 s.
stale_seconds=40
servers_max=7

refuse() {
  echo "$*" | tee /dev/termination-log >&2 || true
  exit 1
}

host_of() { echo "$NAME-$1.$NAME-headless"; }
ask() { curl --silent --noproxy '*' --max-time 3 "http://$(host_of "$1"):7000/$2"; }

# Sets `trouble`, by ordinal, for each of the first SIZE pods that does not serve. Sets `voters` to the highest number of
# voters that a serving pod reports, or any pod if none serves; 0 if none knows. Surplus pods are asked only if need be.
survey() {
  local ordinal answer count known=0
  trouble=() voters=0
  for ((ordinal = 0; ordinal < SIZE || (voters == 0 && ordinal < servers_max); ordinal++)); do
    if ! answer=$(ask "$ordinal" 'readyz?exclude=migration'); then
      trouble[ordinal]="it does not answer; see kubectl logs $NAME-$ordinal"
      getent hosts "$(host_of "$ordinal")" >/dev/null ||
        trouble[ordinal]="it is not running; see kubectl describe pod $NAME-$ordinal"
      continue
    fi
    count=$(ask "$ordinal" 'metrics?name%5B%5D=quorum_size' | sed -n 's/^quorum_size //p') || true
    known=$((${count:-0} > known ? ${count:-0} : known))
    if [[ $answer == ok ]]; then
      voters=$((${count:-0} > voters ? ${count:-0} : voters))
    else
      trouble[ordinal]=$(sed -n 's/^\[-\].* failed: //p' <<<"$answer" | head -n 1)
    fi
  done
  ((voters > 0)) || voters=$known
  for ordinal in "${!trouble[@]}"; do
    ((ordinal < SIZE)) || unset 'trouble[ordinal]'
  done
}

describe_trouble() {
  local ordinal
  for ordinal in "${!trouble[@]}"; do
    printf ' %s does not serve: %s.' "$NAME-$ordinal" "${trouble[ordinal]}"
  done
}

# Runs "${@:2}" until it succeeds or $1 seconds have passed.
await() {
  local end=$((SECONDS + $1))
  until "${@:2}"; do
    ((SECONDS < end)) || return 1
    sleep 1
  done
}

has_domain() { getent hosts "kubernetes.default.svc.$CLUSTER_DOMAIN." >/dev/null; }

check_domain() {
  local actual
  await 5 has_domain && return
  actual=$(grep -oP '^search.* svc\.\K\S+' /etc/resolv.conf) || true
  [[ -n $actual && ${actual%.} != "$CLUSTER_DOMAIN" ]] ||
    refuse "The cluster's DNS does not answer for svc.$CLUSTER_DOMAIN, so the servers could not find each other."
  refuse "clusterDomain is $CLUSTER_DOMAIN, so the servers could not find each other. Set clusterDomain=${actual%.}."
}

# The hook mounts the Secrets as optional, because a missing one would keep it from starting and from saying so.
check_secrets() {
  local entry path secret key
  for entry in ${NEEDED_KEYS:-}; do
    IFS=: read -r path secret key <<<"$entry"
    [[ -s $path ]] && continue
    if [[ $IS_SUBCHART == true && -z $(ls "${path%/*}") ]]; then  # The parent chart may be about to create it.
      HAS_ALL_VOLUMES=false
      continue
    fi
    [[ $key != ca.crt ]] || refuse "The Secret $secret has no ca.crt, which verifies the clients. Add it, or set tls.clientAuth=none."
    refuse "The Secret $secret does not exist, or has no key $key."
  done
}

check_config() {
  local output flags=()
  if [[ -d /secrets/cluster && ! -e /secrets/cluster/cluster-secret ]]; then  # Helm has yet to create it.
    (umask 077 && head -c 32 /dev/urandom | base64 >/conf/cluster-secret)
    flags=(--set clusterSecretFile=/conf/cluster-secret)
  fi
  mkdir -p /data/version-2 /datalog/version-2  # With datadir.autocreate=false, the hook's empty volume would be refused.
  touch /data/initialize  # The same holds for db.autocreate=false.
  output=$(POD_NAME=$NAME-0 bash /chart/start.sh check-config "${flags[@]}" 2>&1 >/dev/null) && return
  output=$(grep -E 'error|refuses|entry point' <<<"$output" || tail -n 5 <<<"$output")
  # The settings may name files on extra volumes that only a server can mount.
  [[ $HAS_ALL_VOLUMES == true || $output == *"refuses to start empty"* ]] || return 0
  refuse "The servers would not start: $output"
}

# Kubernetes restarts the pods from the highest ordinal down, and waits only for those that it has restarted.
keeps_quorum() {
  local staying highest ordinal down=0
  survey
  objection=
  staying=$((voters < SIZE ? voters : SIZE))
  for ((highest = staying - 1; highest >= 0; highest--)); do
    [[ -v trouble[highest] ]] || break
  done
  for ordinal in "${!trouble[@]}"; do
    ((ordinal < staying)) || unset 'trouble[ordinal]'
    ((ordinal > highest)) || down=$((down + 1))
  done
  if ((SIZE < voters && staying - ${#trouble[@]} <= staying / 2)); then
    objection="The $SIZE servers that would remain of $voters have no quorum."
  elif ((down > 0 && staying - down - 1 <= staying / 2)); then
    objection="Restarting $NAME-$highest would leave no quorum."
  fi
  [[ -z $objection ]]
}

has_shrunk() {
  survey
  ((voters <= SIZE))
}

# A survey that no pod answers proves nothing.
has_left() { has_shrunk && ((voters > 0)); }

is_complete() {
  survey
  ((${#trouble[@]} == 0 && voters == SIZE))
}

await_cluster() {
  await "$1" is_complete || refuse "After $1 s the cluster has $voters of $SIZE voters.$(describe_trouble)"
  echo "All $SIZE servers vote and serve."
}

case $1 in
  before)
    check_domain
    check_secrets
    check_config
    if [[ ${IS_INSTALL:-} != true ]] && ! await "$stale_seconds" keeps_quorum; then
      refuse "Nothing was changed. $objection$(describe_trouble) Repair that first, or pass --no-hooks to go ahead."
    fi
    ;;
  shrink)
    has_shrunk || await "$TIMEOUT" has_left ||
      refuse "No pod was deleted, because the cluster still has $voters voters after $TIMEOUT s.$(describe_trouble)"
    ;;
  after) await_cluster "$TIMEOUT" ;;
  test)
    await_cluster "$((TIMEOUT < stale_seconds ? TIMEOUT : stale_seconds))"
    if [[ $(ask 0 readyz) == *"[-]migration"* ]]; then
      echo "They follow ZooKeeper, and take clients after quorate migrate switch."
      exit 0
    fi
    check_config  # It also prepares the key store and the login.
    quorate status || refuse "The servers are healthy, but no session could be opened through the service $NAME."
    ;;
esac
