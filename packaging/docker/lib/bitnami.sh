# shellcheck shell=bash
# Translates the variables and directories of Bitnami's ZooKeeper image (docs/containers.md) for the entry point, which
# sources this file and defines say, fail and set_default.
# shellcheck disable=SC2034,SC2154  # The directories, the server's user and `flags` are the entry point's variables.

bitnami_conf_dir=/opt/bitnami/zookeeper/conf
declare -A settings=()  # Further lines of a generated zoo.cfg.

# Bitnami's variable, and the official image's variable of the same meaning.
bitnami_aliases=(
  "ZOO_SERVER_ID ZOO_MY_ID"
  "ZOO_PORT_NUMBER ZOO_PORT"
  "ZOO_AUTOPURGE_INTERVAL ZOO_AUTOPURGE_PURGEINTERVAL"
  "ZOO_AUTOPURGE_RETAIN_COUNT ZOO_AUTOPURGE_SNAPRETAINCOUNT"
)
# Bitnami's variable, and the setting that takes its value.
bitnami_settings=(
  "ZOO_MAX_CNXNS maxCnxns"
  "ZOO_MAX_SESSION_TIMEOUT maxSessionTimeout"
  "ZOO_PRE_ALLOC_SIZE preAllocSize"
  "ZOO_SNAPCOUNT snapCount"
  "ZOO_PEER_TYPE peerType"
  "ZOO_ADMIN_SERVER_ADDRESS admin.serverAddress"
  "ZOO_ADMIN_SERVER_PORT_NUMBER admin.serverPort"
)
bitnami_others=(
  ALLOW_ANONYMOUS_LOGIN ALLOW_EMPTY_PASSWORD ZOO_ENABLE_ADMIN_SERVER ZOO_RECONFIG_ENABLED ZOO_LISTEN_ALLIPS_ENABLED
  ZOO_ENABLE_PROMETHEUS_METRICS ZOO_PROMETHEUS_METRICS_PORT_NUMBER ZOO_LOG_LEVEL ZOO_HEAP_SIZE ZOO_HC_TIMEOUT ZOO_FIPS_MODE
  ZOO_ENABLE_AUTH ZOO_CLIENT_{USER,PASSWORD} ZOO_SERVER_{USERS,PASSWORDS}
  ZOO_ENABLE_QUORUM_AUTH ZOO_QUORUM_LEARNER_{USER,PASSWORD} ZOO_QUORUM_SERVER_{USERS,PASSWORDS}
  ZOO_TLS_PORT_NUMBER ZOO_TLS_{CLIENT,QUORUM}_ENABLE ZOO_TLS_{,QUORUM_}CLIENT_AUTH
  ZOO_TLS_{CLIENT,QUORUM}_{KEYSTORE,TRUSTSTORE}_{FILE,TYPE,PASSWORD}
)
bitnami_names=("${bitnami_aliases[@]%% *}" "${bitnami_settings[@]%% *}" "${bitnami_others[@]}")

# Bitnami reads every other word as no, which would turn a protection off in silence.
is_yes() {
  local value=${!1:-no}
  case ${value,,} in
    yes | true | 1) return 0 ;;
    no | false | 0) return 1 ;;
    *) fail 2 "$1 must be yes or no" ;;
  esac
}

# NAME_FILE names a file that holds the value of NAME, such as a Docker secret.
read_variable_files() {
  local name file
  for name in "$@"; do
    file=${name}_FILE
    [[ -n ${!file:-} ]] || continue
    [[ -f ${!file} && -r ${!file} ]] || fail 2 "$file must name a file that user $EUID can read, not ${!file}"
    export "$name=$(tr -d '\r' <"${!file}")"
    unset "$file"
  done
}

# A volume at /bitnami holds the data, unless an earlier start has put it into /data.
has_bitnami_volume() {
  [[ ${ZOO_DATA_DIR:-} != /bitnami/* ]] || return 0
  [[ -d /bitnami && ${ZOO_DATA_DIR:-/data} == /data && ! -e /data/identity && ! -d /data/version-2 ]]
}

use_bitnami_directories() {
  if has_bitnami_volume; then
    [[ $data_dir != /data ]] || data_dir=/bitnami/zookeeper/data
    # Bitnami keeps the log with the snapshots by default, but this image always sets the variable.
    [[ $log_dir != /datalog || -d /datalog/version-2 || -d /datalog/log ]] || log_dir=$data_dir
    # Its files stay with Bitnami's user, so that the way back stays open.
    server_user=1001 server_group=0
  fi
  if [[ -f $bitnami_conf_dir/zoo.cfg && ! -e $conf_dir/zoo.cfg ]]; then
    config=$bitnami_conf_dir/zoo.cfg
    server_user=1001 server_group=0
  fi
}

is_bitnami() {
  local name
  for name in "${bitnami_names[@]}"; do
    [[ -z ${!name:-} ]] || return 0
  done
  has_bitnami_volume
}

# From "zoo1:2888:3888,zoo2:2888:3888:observer::7" to server lines. A single entry means a standalone server.
translate_servers() {
  local entry id=0 lines=()
  [[ -n ${ZOO_SERVERS:-} && $ZOO_SERVERS != *=* ]] || return 0
  for entry in ${ZOO_SERVERS//[,;]/ }; do
    [[ $entry =~ ^(.+:[0-9]+:[0-9]+(:observer|:participant)?)(::([0-9]+))?$ ]] ||
      fail 2 "ZOO_SERVERS must hold entries such as server.1=host:2888:3888;2181 or host:2888:3888, not $entry"
    id=$((id + 1))
    lines+=("server.${BASH_REMATCH[4]:-$id}=${BASH_REMATCH[1]};${ZOO_PORT:-2181}")
  done
  ((${#lines[@]} > 1)) || lines=()
  ZOO_SERVERS=${lines[*]}
}

# Sets the official image's variables, and adds the other settings for a generated zoo.cfg.
translate_bitnami_variables() {
  local row name other
  for row in "${bitnami_aliases[@]}"; do
    read -r name other <<<"$row"
    [[ -n ${!name:-} ]] || continue
    [[ ${!other:-${!name}} == "${!name}" ]] || fail 2 "$name must not differ from $other"
    printf -v "$other" %s "${!name}"
  done
  translate_servers
  if is_bitnami; then
    : "${ZOO_INIT_LIMIT:=10}" "${ZOO_SYNC_LIMIT:=5}" "${ZOO_4LW_COMMANDS_WHITELIST:=srvr,mntr}"
    # Unlike ZooKeeper's own default, Bitnami's does not follow the tick. It must not fall below the minimum of two ticks.
    [[ ! ${ZOO_TICK_TIME:-2000} =~ ^[0-9]{1,9}$ ]] || ((10#${ZOO_TICK_TIME:-2000} > 20000)) ||
      : "${ZOO_MAX_SESSION_TIMEOUT:=40000}"
    if is_yes ZOO_ENABLE_ADMIN_SERVER; then ZOO_ADMINSERVER_ENABLED=true; else : "${ZOO_ADMINSERVER_ENABLED:=false}"; fi
    [[ -z ${ZOO_ENABLE_ADMIN_SERVER:-} ]] || : "${ZOO_ADMIN_SERVER_ADDRESS:=127.0.0.1}"
  fi
  for row in "${bitnami_settings[@]}"; do
    read -r name other <<<"$row"
    [[ -z ${!name:-} ]] || settings[$other]=${!name}
  done
  if is_yes ZOO_RECONFIG_ENABLED; then settings[reconfigEnabled]=true; fi
  if is_yes ZOO_LISTEN_ALLIPS_ENABLED; then settings[quorumListenOnAllIPs]=true; fi
  if is_yes ZOO_ENABLE_PROMETHEUS_METRICS; then
    settings[metricsProvider.httpPort]=${ZOO_PROMETHEUS_METRICS_PORT_NUMBER:-7000}
  fi
  for name in "${!ZOO_CFG_@}"; do
    other=${name#ZOO_CFG_}
    [[ $other == EXTRA ]] || settings[${other//_/.}]=${!name}
  done
}

log_level_of_bitnami() {
  case ${ZOO_LOG_LEVEL^^} in
    ALL | TRACE | DEBUG) echo debug ;;
    INFO) echo info ;;
    WARN) echo warning ;;
    ERROR | FATAL | OFF) echo error ;;
    *) say "ZOO_LOG_LEVEL is ignored, because it is not DEBUG, INFO, WARN or ERROR" && echo info ;;
  esac
}

jaas_string() {
  local text=${1//\\/\\\\}
  printf '"%s"' "${text//\"/\\\"}"
}

# Prints the JAAS section $1 with the users and passwords of the variables $2_USERS and $2_PASSWORDS, and the section $3
# that logs in as $4_USER with $4_PASSWORD, or else as the first of those users.
print_jaas_sections() {
  local module=org.apache.zookeeper.server.auth.DigestLoginModule users passwords at
  local users_name=$2_USERS passwords_name=$2_PASSWORDS user_name=$4_USER password_name=$4_PASSWORD
  IFS=',; ' read -r -a users <<<"${!users_name:-}"
  IFS=',; ' read -r -a passwords <<<"${!passwords_name:-}"
  if ((${#users[@]} == 0 || ${#users[@]} != ${#passwords[@]})); then
    fail 2 "$users_name must name at least one user, and $passwords_name one password for each"
  fi
  echo "$1 { $module required"
  for at in "${!users[@]}"; do
    [[ -n ${users[at]} && -n ${passwords[at]} ]] || fail 2 "$users_name must not have an empty name or password"
    echo "  $(jaas_string "user_${users[at]}")=$(jaas_string "${passwords[at]}")"
  done
  echo "; };"
  echo "$3 { $module required username=$(jaas_string "${!user_name:-${users[0]}}")"
  echo "  password=$(jaas_string "${!password_name:-${passwords[0]}}"); };"
}

# Passwords go into files, because every process can read a command line.
choose_secret_dir() {
  [[ -z ${secret_dir:-} ]] || return 0
  secret_dir=$conf_dir
  [[ -w $secret_dir ]] || secret_dir=$(mktemp -d 2>/dev/null) ||
    fail 3 "neither $conf_dir nor /tmp is writable by user $EUID, and the passwords need a file there"
}

apply_sasl() {
  local text=
  if is_yes ZOO_ENABLE_AUTH; then
    text+=$(print_jaas_sections Server ZOO_SERVER Client ZOO_CLIENT)$'\n'
    # Bitnami's image protects the tree with an ACL on the root, which a required login replaces.
    set_default sessionRequireClientSASLAuth=true
  elif [[ -n ${ALLOW_ANONYMOUS_LOGIN:-}${ALLOW_EMPTY_PASSWORD:-} ]] &&
    ! is_yes ALLOW_ANONYMOUS_LOGIN && ! is_yes ALLOW_EMPTY_PASSWORD; then
    fail 2 "anonymous clients are not allowed, so ZOO_ENABLE_AUTH must be yes; or set ALLOW_ANONYMOUS_LOGIN=yes"
  elif [[ -n ${ZOO_SERVER_USERS:-} ]]; then
    say "ZOO_SERVER_USERS is ignored and no client has to log in, because ZOO_ENABLE_AUTH is not yes"
  fi
  if is_yes ZOO_ENABLE_QUORUM_AUTH; then
    text+=$(print_jaas_sections QuorumServer ZOO_QUORUM_SERVER QuorumLearner ZOO_QUORUM_LEARNER)$'\n'
    flags+=(--set quorum.auth.enableSasl=true --set quorum.auth.learnerRequireSasl=true)
    flags+=(--set quorum.auth.serverRequireSasl=true)
  fi
  [[ -n $text ]] || return 0
  choose_secret_dir
  (umask 077 && printf %s "$text" >"$secret_dir/generated-jaas.conf")
  flags+=(--set "java.security.auth.login.config=$secret_dir/generated-jaas.conf")
}

# Passes the stores of the variables ZOO_TLS_$1_* as the settings $2.*, and $3 as $2.clientAuth.
apply_stores() {
  local store name
  flags+=(--set "$2.clientAuth=$3")
  for store in key trust; do
    name=ZOO_TLS_$1_${store^^}STORE_FILE
    if [[ -n ${!name:-} ]]; then
      flags+=(--set "$2.${store}Store.location=${!name}")
    elif [[ $store == key || $3 != none ]]; then
      fail 2 "$name must be set, because ZOO_TLS_$1_ENABLE is true"
    fi
    name=${name%FILE}PASSWORD
    [[ -n ${!name:-} ]] || continue
    choose_secret_dir
    (umask 077 && printf '%s\n' "${!name}" >"$secret_dir/generated-$2.$store-password")
    flags+=(--set "$2.${store}Store.passwordPath=$secret_dir/generated-$2.$store-password")
  done
}

# Protections are passed as flags, so that they also hold with an existing zoo.cfg.
apply_bitnami_protections() {
  apply_sasl
  if is_yes ZOO_TLS_CLIENT_ENABLE; then
    flags+=(--set "secureClientPort=${ZOO_TLS_PORT_NUMBER:-3181}")
    apply_stores CLIENT ssl "${ZOO_TLS_CLIENT_AUTH:-need}"
  fi
  if is_yes ZOO_TLS_QUORUM_ENABLE; then
    flags+=(--set sslQuorum=true)
    apply_stores QUORUM ssl.quorum "${ZOO_TLS_QUORUM_CLIENT_AUTH:-need}"
  fi
  if [[ -n ${ZOO_ENABLE_ADMIN_SERVER:-} ]] && ! is_yes ZOO_ENABLE_ADMIN_SERVER; then
    flags+=(--set admin.enableServer=false)
  fi
}
