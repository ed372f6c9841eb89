#!/bin/sh
# Installs this folder on its host, and starts the server. Run it as root, after Quorate's package is installed.
#   --join    The cluster already exists.
#   --update  This host already has its server, which keeps running. The exit code is 3 if it needs a restart.
# shellcheck disable=SC2154  # read_facts sets the variables that begin with cfg_.
set -eu
mode=$* etc=/etc/quorate moved=
PATH=$PATH:/usr/local/bin  # The tarball goes there, and sudo may leave it out.
case $mode in
  "" | --join | --update) ;;
  *) echo "Usage: install.sh [--join | --update]" >&2 && exit 2 ;;
esac
cd "$(dirname "$0")"
work=$(mktemp -d) copy=$(mktemp -d -p /tmp)
trap 'rm -r "$work" "$copy"' EXIT

refuse() {
  echo "Nothing was changed, because $*" >&2
  exit 1
}

# Asks the server's parser, because the file may have been edited in any way.
read_facts() {  # file
  facts=$(QUORATE_AUTH=$(sed -n s/^QUORATE_AUTH=//p backup.env) \
    quorate check-config --shell "$(cat myid)" --config "$1" 2>&1) ||
    refuse "the server could not start with $1: $facts"
  eval "$facts"
}

check_program_and_line_ends() {
  command -v quorate >/dev/null || refuse "Quorate is not installed on this host, or not in PATH ($PATH)."
  quorate check-config --help | grep -q -e --shell || refuse "this host's Quorate is older than these files. Upgrade it."
  for file in myid cluster-secret backup.env backup.sh revision upload/upload.sh; do
    ! grep -qs "$(printf '\r')" $file || refuse "$file has CR line ends. Save it with LF line ends."
  done
  for file in cluster-secret backup.env; do
    ! grep -q '^[^#].*[[:blank:]]$' $file || refuse "$file has blanks after a secret. Remove them."
  done
}

# The directory is given to the server's user, so it must not be one that something else uses.
check_directory() {  # setting path
  case $2/ in
    [!/]* | *[!-[:alnum:]_./+@]*) refuse "$1 must be an absolute path of letters, digits and -_.+@" ;;
  esac
  case $(realpath -m "$2")/ in
    /home/* | /root/* | /run/* | /tmp/* | /var/tmp/*) refuse "the service cannot keep its $1 in $2." ;;
  esac
  [ ! -e "$2" ] || [ -e "$2/quorate.lock" ] || [ -n "$(find -H "$2" -prune -type d -user quorate)" ] ||
    [ -z "$(find -H "$2" -maxdepth 1 ! \( -type d \( -path "$2" -o -name lost+found -o -name log \) \))" ] ||
    refuse "$1 is $2, which holds other files. Name a directory below it."
}

check_settings() {
  check_directory dataDir "$data"
  check_directory dataLogDir "$log"
  [ -n "$cfg_admin" ] || refuse "every backup would fail. Backups need the superDigest of the password in backup.env" \
    "(change it with quorate init --rotate), the digest scheme, the admin server with its" \
    "snapshot command, the default admin.commandURL, and no admin.needClientAuth."
  hidden=$(grep -E '^[^=]*=(/home|/root|/tmp|/var/tmp)/' "$work/lines" | cut -d= -f1 | head -n 1)
  [ -z "$hidden" ] || refuse "$hidden is in a directory that the service cannot see. Move that file to $etc."
  for port in $cfg_ports; do
    [ "$port" -ge 1024 ] || systemctl show --property AmbientCapabilities quorate | grep -qi net_bind ||
      refuse "the service may not listen on port $port. Choose one from 1024 on."
    [ "$(echo "$cfg_ports" | tr ' ' '\n' | grep -cx "$port")" = 1 ] || refuse "two settings have the port $port."
  done
}

# A server that starts without its files would look as if it had lost them.
check_move() {  # setting old new file
  [ "$(realpath -m "$2")" != "$(realpath -m "$3")" ] || return 0
  if systemctl is-active --quiet quorate || [ -e "$2/$4" ] || [ ! -e "$3/$4" ]; then
    refuse "$1 changes from $2 to $3. Stop this server and move its files first, as the page hosts.md says."
  fi
  moved=yes
}

addresses_of() {
  timeout 20 getent ahosts "$1" | cut -d' ' -f1 | grep -v '^fe80:' | sort -u
}

# The server listens on the address that its name has here, and dials the addresses that the other names have here.
check_names() {
  for name in "$host" $cfg_peers; do
    addresses=$(addresses_of "$name")
    [ -n "$addresses" ] || refuse "$name does not resolve here. Add it to DNS or to /etc/hosts."
    for address in $addresses; do
      case ${address#::ffff:} in
        127.* | ::1 | 0.0.0.0 | ::)
          refuse "$name resolves to $address here, which no other host can reach." \
            "Give it only its real address in /etc/hosts." ;;
      esac
    done
  done
  check_own_address "$host"
}

check_own_address() {  # name
  addresses=$(addresses_of "$1")
  [ -n "$addresses" ] || refuse "$1 does not resolve here. Add it to DNS or to /etc/hosts."
  { ip -o addr || hostname -I; } >"$work/own" 2>/dev/null || refuse "the program ip is missing. Install iproute2."
  for address in $addresses; do
    case $address in 127.* | ::1) continue ;; esac
    tr -s ' /' '\n' <"$work/own" | grep -qxF "$address" ||
      refuse "$1 resolves to $address here, which is not an address of this machine." \
        "Behind NAT, give the name the machine's own address in this host's /etc/hosts."
  done
}

check_new_host() {
  [ -n "$cfg_trial" ] || [ "${data%/}" = /var/lib/quorate ] || set -- "$data/identity"
  for file in "$@" "$data/version-2" $etc/cluster-secret; do
    [ ! -e "$file" ] || refuse "$file shows that this host already has a server." \
      "To replace that server, stop it, and move $data and $etc away."
  done
  # The package's own server may have been used, and would be replaced in silence if dataDir is elsewhere.
  if [ -e /var/lib/quorate/identity ]; then
    printf '%sdataDir=/var/lib/quorate\ndataLogDir=/var/lib/quorate\n' "$cfg_lines" >"$work/package.cfg"
    (read_facts "$work/package.cfg" && [ -n "$cfg_trial" ]) ||
      refuse "/var/lib/quorate shows that this host already has a server. Stop it, and move that directory away."
  fi
  check_names
}

# Prints the settings that a running server does not reload. Its own server line is one of them.
fixed_settings() (
  read_facts "$1"
  printf %s "$cfg_lines" | sed -E -e "/^server\.$(cat myid)=/b" \
    -e '/^((server|group|weight)\.[0-9]|DigestAuthenticationProvider\.superDigest=)/d'
)

check_update() {
  grep -qsxFf cluster-secret $etc/cluster-secret || refuse "this host does not have the secret of these files." \
    "It has no server, or one of another cluster, or these files are an old copy."
  [ ! -e "$data/myid" ] || [ "$(cat myid)" = "$(cat "$data/myid")" ] ||
    refuse "this host has the data of server $(cat "$data/myid"). Stop it, and move $data and $etc away."
  [ ! -e $etc/revision ] || grep -qxF "$(tail -n 1 $etc/revision)" revision ||
    refuse "this host has files from a newer or different copy of the cluster's directory. Use that copy." \
      "If it is lost, remove $etc/revision on every host."
  for file in "$work/zoo.cfg" $etc/zoo.cfg.installed; do [ ! -e "$file" ] || fixed_settings "$file"; done >"$work/known"
  edited=$(fixed_settings $etc/zoo.cfg | grep -vxFf "$work/known" | cut -d= -f1 | tr '\n' ' ')
  [ -z "$edited" ] || refuse "these settings were edited in $etc/zoo.cfg, and would be lost: ${edited% }." \
    "Copy their lines to $host/zoo.cfg in the cluster's directory."
  for file in ca.pem server.pem; do
    [ ! -e $etc/$file ] || cmp -s $file $etc/$file || grep -qsxF "$(sha256sum $etc/$file)" $etc/installed.sha256 ||
      refuse "$etc/$file was replaced on this host, and would be lost." \
        "Copy it to the folder $host in the cluster's directory, or move it away."
  done
  [ ! -d upload ] || [ -e upload/upload.sh ] || [ ! -e $etc/upload/upload.sh ] ||
    refuse "this host uploads its backups, but operator/upload has no upload.sh. To end that, remove $etc/upload."
  read_facts $etc/zoo.cfg
  [ "${cfg_peer:-$peer}" = "$peer" ] || [ ! -e "$cfg_data/identity" ] ||
    refuse "the other servers would lose this one if its address changed from $cfg_peer to $peer. Replace the host instead."
  check_move dataDir "$cfg_data" "$data" identity
  check_move dataLogDir "$cfg_log" "$log" log
}

# The check runs as the server's user, who must be able to read every file that the settings name.
check_files() {
  cp myid ca.pem server.pem cluster-secret "$copy"
  sed -E -e "s,=$etc/(ca.pem|server.pem|cluster-secret)\$,=$copy/\\1," -e "s,^(data(Log)?Dir)=.*,\\1=$copy," \
    "$work/lines" >"$copy/zoo.cfg"
  chown -R quorate "$copy"
  [ "$(id -u quorate)" = "$(id -u)" ] || set -- setpriv --reuid quorate --regid quorate --init-groups
  (cd / && timeout 60 "$@" quorate check-config "$copy/zoo.cfg") >/dev/null 2>"$work/said" ||
    refuse "the server could not start with these files: $(sed -E "/warning: |note: /d; s,^$copy/zoo.cfg[:0-9]* ,," "$work/said")"
}

# A running server must never see a file that is half written, or that it may not read yet.
put() {  # file folder owner mode
  target=$2/${1##*/}
  ! cmp -s "$1" "$target" || return 0
  if [ -e "$target" ] && { [ "$4" = 0644 ] || [ "$mode" != --update ]; }; then
    cp -pf --backup=numbered "$target" "$target"
    echo "The previous $target is kept beside it."
  fi
  install -o "$3" -m "$4" "$1" "$target.new"
  sync "$target.new"
  mv "$target.new" "$target"
}

check_program_and_line_ends
read_facts zoo.cfg
host=$cfg_host data=$cfg_data log=$cfg_log admin=$cfg_admin peer=$cfg_peer listens=$cfg_listens
printf %s "$cfg_lines" >"$work/lines"
check_settings
# A missing volume must never become an empty cluster. Only a cluster's first installation may bootstrap one.
cp zoo.cfg "$work"
tr -d '\0' <zoo.cfg | cmp -s - "$work/zoo.cfg" || refuse "zoo.cfg is in UTF-16. Save it as UTF-8."
grep -q '^db\.autocreate=' "$work/lines" || printf '\ndb.autocreate=false\n' >>"$work/zoo.cfg"
if [ "$mode" = --update ]; then check_update; else check_new_host; fi
for name in $listens; do [ "$name" = "$host" ] || check_own_address "$name"; done
check_files

starts=yes run=
if [ "$mode" = --update ] && [ -e "$data/myid" ] && [ -z "$moved" ] && systemctl is-enabled --quiet quorate; then
  starts=no
fi
if [ "$mode" = --update ] && systemctl is-active --quiet quorate; then
  run=$(systemctl show --property InvocationID quorate)
  [ "$(fixed_settings "$work/zoo.cfg")" = "$(fixed_settings $etc/zoo.cfg)" ] || echo "$run" >$etc/outdated-run
fi
install -d -m 0755 $etc
if [ "$mode" != --update ] && systemctl is-active --quiet quorate; then
  systemctl stop quorate  # It runs with the package's file.
fi
install -d -o quorate -g quorate -m 0750 "$data" "$log"
put myid "$data" 0 0644
[ -n "$mode" ] || install -o quorate -m 0644 /dev/null "$data/initialize"
printf '[Unit]\nRequiresMountsFor=%s\n[Service]\nReadWritePaths=%s\n' "$data $log" "$data $log" >"$work/directories.conf"
install -D -m 0644 -t /etc/systemd/system/quorate.service.d "$work/directories.conf"
printf '%s\nQUORATE_BACKUP_URL=%s\nQUORATE_MYID=%s\n' "$(cat backup.env)" "$admin" "$(cat myid)" >"$work/backup.env"
for file in ca.pem backup.sh; do put $file $etc 0 0644; done
for file in "$work/backup.env" revision; do put "$file" $etc 0 0600; done
for file in quorate-backup.service quorate-backup.timer; do put $file /etc/systemd/system 0 0644; done
if [ -d upload ]; then
  rm -rf $etc/upload
  install -d -g quorate -m 0750 $etc/upload
  find upload -maxdepth 1 -type f -exec install -g quorate -m 0750 -t $etc/upload {} +
fi
# The secret comes last, because it marks the installation as complete.
for file in "$work/zoo.cfg" server.pem cluster-secret; do put "$file" $etc quorate 0600; done
install -m 0600 "$work/zoo.cfg" $etc/zoo.cfg.installed
sha256sum $etc/ca.pem $etc/server.pem >$etc/installed.sha256
sync $etc "$data"
systemctl daemon-reload
if [ $starts = yes ] && ! timeout 60 systemctl enable --now quorate quorate-backup.timer; then
  echo "The files are installed, but the server has not started. Its log ends with:" >&2
  journalctl --unit quorate --lines 10 --no-pager >&2
  exit 1
fi
if [ -n "$run" ] && grep -qsxF "$run" $etc/outdated-run; then
  echo "The server on $host needs a restart for its new settings."
  exit 3
fi
