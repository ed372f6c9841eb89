# shellcheck shell=bash
# What the image's scripts and the Helm chart need to know about a server's files.

# Prints the last value of the setting $2 in the zoo.cfg $1. Without zero bytes and byte order marks, sed can read UTF-16
# too. Fails if the file does not set it.
config_value() {
  local found
  found=$(tr -d '\0\r\357\273\277\376\377' <"$1" |
    sed -nE "s/^[[:space:]]*${2//[^[:alnum:]]/.}([[:space:]]*[=:]|[[:space:]])[[:space:]]*(.*[^[:space:]])?[[:space:]]*$/=\2/p")
  [[ -n $found ]] || return 1
  found=${found##*$'\n'}
  printf '%s\n' "${found#=}"
}

# Prints a directory that holds the data of server $1, if its data directory $2 has none. $3 is its log directory, and
# the remaining arguments are the directories to search, four levels deep.
find_data_elsewhere() {
  local id=$1 data_dir=$2 log_dir=$3 file found
  shift 3
  [[ ! -e $data_dir/identity && ! -d $data_dir/version-2 ]] || return 0
  while IFS= read -r -d '' file; do
    found=${file%/*}
    found=${found%/version-2}
    [[ $file != */identity ]] || [[ $(head -c 8 -- "$file" | tr -d '\0') == QUORATID ]] || continue
    # Servers may share a volume, each with its own directory.
    [[ ! -s $found/myid ]] || [[ $(head -n 1 -- "$found/myid" | tr -cd 0-9) == "$id" ]] || continue
    [[ $found -ef $log_dir || ($file == */log.* && ! -s $found/myid && $found != "$data_dir"/*) ]] && continue
    printf '%s\n' "$found"
    return 0
  done < <(find -H "$@" -maxdepth 5 \( -name damaged -o -name 'quarantine-*' -o -name lost+found \) -prune -o -type f \
    \( -name identity -o -path '*/version-2/snapshot.*' -o -path '*/version-2/log.*' \) -print0 2>/dev/null)
}
