# shellcheck shell=bash
# `zkServer.sh status`, for the image and for the packages. The caller sources files.sh and java.sh.
# shellcheck disable=SC2154  # `config` is the caller's variable.

# Prints the plaintext and the TLS [host:]port of the server's own line, with a semicolon between them.
own_line_addresses() {
  local lines id line
  lines=$(config_value "$config" dynamicConfigFile) || lines=$config
  id=$(config_value "$config" myid) || id=$(head -n 1 "$(config_value "$config" dataDir)/myid" 2>/dev/null | tr -cd 0-9) || true
  line=$(config_value "$lines" "server.$id") || true
  [[ $line != *\;* ]] || tr -d '[:space:]' <<<"${line#*;}"
}

# Sets `host` and `port` from the settings $1 and $1Address, or else from the [host:]port $2. Fails if there is no port.
find_port() {
  port=$(config_value "$config" "$1") || true
  host=$(config_value "$config" "$1Address") || true
  : "${port:=${2##*:}}"
  [[ -n $host || $2 != *:* || $(config_value "$config" clientPortListenOnAllIPs) == true ]] || host=${2%:*}
  host=${host//[][]/}
  [[ -n $host && $host != 0.0.0.0 && $host != :: ]] || host=localhost
  [[ ${port:-0} != 0 ]]
}

ask_srvr() {
  # shellcheck disable=SC2016  # The inner shell expands its arguments.
  timeout 10 bash -c 'exec 3<>"/dev/tcp/$0/$1" && printf srvr >&3 && cat <&3' "$host" "$port" 2>/dev/null
}

# As in ZooKeeper, the server's Java options count too, and override the client's. Only those that the handshake needs
# are passed on, because no session is opened.
ask_srvr_with_tls() {
  local server=$host:$port flags=()
  [[ $host != *:* ]] || server=[$host]:$port
  [[ $(config_value "$config" ssl.allowWeakAlgorithms) != true ]] || flags=(--tls-allow-weak-algorithms)
  read_java_options "${CLIENT_JVMFLAGS:-} ${SERVER_JVMFLAGS:-}"
  timeout 10 quorate shell --srvr --tls --server "$server" "${flags[@]}" --client-configuration \
    <(print_client_properties | grep -aE '^[^=]*\.ssl\.[^=]*(Store|hostnameVerification|enabledProtocols|ciphersuites)')
}

# Exits with 0 only if the server serves clients, which takes a quorum.
status() {
  local plain secure host port is_tls=false ask=ask_srvr mode
  [[ -r $config ]] || { echo "Error contacting service. $config cannot be read, so it is probably not running."; exit 1; }
  echo "Using config: $config" >&2
  IFS=';' read -r plain secure < <(own_line_addresses) || true
  if ! find_port clientPort "$plain"; then
    find_port secureClientPort "$secure" || { echo "Error contacting service. $config names no client port."; exit 1; }
    is_tls=true ask=ask_srvr_with_tls
  fi
  echo "Client port found: $port. Client address: $host. Client SSL: $is_tls."
  if ! mode=$("$ask" | grep '^Mode: '); then
    ! $is_tls || echo "The port needs TLS. Name the client's stores in CLIENT_JVMFLAGS (docs/existing-units.md#zkserversh)."
    echo "Error contacting service. It is probably not running."
    exit 1
  fi
  echo "$mode"
}
