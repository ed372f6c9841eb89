# shellcheck shell=bash
# What the image's scripts and the Helm chart need to know about a server's files.

# Prints the file $1 in UTF-8, with line feeds and without byte order marks. As in the server, UTF-16 is recognized by
# its mark.
print_text() {
  local decode=(cat)
  case $(od -An -N2 -tx1 -- "$1") in
    ' ff fe') decode=(iconv -f UTF-16LE -t UTF-8) ;;
    ' fe ff') decode=(iconv -f UTF-16BE -t UTF-8) ;;
  esac
  "${decode[@]}" <"$1" | LC_ALL=C sed 's/^\xef\xbb\xbf//; s/\r$//; s/\r/\n/g'
}

# Prints the value $1 of a properties file without its escapes.
print_unescaped() {
  local LC_ALL=C rest=$1 escape
  while [[ $rest =~ ^([^\\]*)(\\u[[:xdigit:]]{4}|\\.)(.*)$ ]]; do
    printf %s "${BASH_REMATCH[1]}"
    escape=${BASH_REMATCH[2]} rest=${BASH_REMATCH[3]}
    if [[ $escape == \\[utnrf]* ]]; then LC_ALL=C.UTF-8 printf %b "$escape"; else printf %s "${escape:1}"; fi
  done
  printf '%s\n' "$rest"
}

# Prints the last value of the setting $2 in the zoo.cfg $1. Fails if the file does not set it. The first sed drops
# comments and joins continued lines.
config_value() {
  local found
  found=$(print_text "$1" |
    LC_ALL=C sed -E '/^[[:space:]]*[#!]/d; :a; /(^|[^\\])(\\\\)*\\$/ { $!N; s/\\(\n[[:space:]]*|$)//; ba; }' |
    LC_ALL=C sed -nE "s/^[[:space:]]*${2//[^[:alnum:]]/.}([[:space:]]*[=:]|[[:space:]])[[:space:]]*(.*[^[:space:]])?[[:space:]]*$/=\2/p")
  [[ -n $found ]] || return 1
  found=${found##*$'\n'}
  print_unescaped "${found#=}"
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
