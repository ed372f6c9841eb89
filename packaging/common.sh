# shellcheck shell=bash disable=SC2034  # The scripts that source this use its variables.
# What the packaging scripts share.

top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)

fail() {
  echo "${0##*/}: $1" >&2
  exit 2
}

need() {  # packages program...
  local program
  for program in "${@:2}"; do
    command -v "$program" >/dev/null || fail "$program is missing; install $1"
  done
}

is_ancestor() { git -C "$top" merge-base --is-ancestor "$1" "$2" 2>/dev/null; }

# Sets `plain_version` and the packages' `version` from what `quorate --version` prints. They are equal for the commit
# with the tag vVERSION, and for sources without git. Other commits get a suffix, so that a later commit is an upgrade:
# dpkg and rpm sort ~ before the release, and + after it. File times come from the commit too, so that a package can be
# reproduced.
read_version() {  # identity
  local pattern='^quorate ([^ ]+) \(([^,]+), (.+)\)$' commit committed tag sign
  [[ $1 =~ $pattern ]] || fail "cannot read the version in: $1"
  version=${BASH_REMATCH[1]} commit=${BASH_REMATCH[2]} committed=${BASH_REMATCH[3]}
  [[ $committed == *UTC ]] || committed=now
  export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(date -d "$committed" +%s)}
  plain_version=$version tag=refs/tags/v$version sign='~'
  [[ $commit != release ]] || return 0
  if is_ancestor "$tag" "$commit"; then
    if is_ancestor "$commit" "$tag"; then return 0; fi
    sign=+
  fi
  version+=${sign}git$(date -u -d "$committed" +%Y%m%d%H%M).$commit
}

# Lays a tarball of build-tarball out below `root` as a package, and sets `identity` and `processor`.
unpack_as_package() {  # tarball root
  [[ $1 =~ -linux-(x86_64|aarch64)\.tar\.gz$ ]] || fail "$1 is not a tarball of packaging/build-tarball"
  processor=${BASH_REMATCH[1]}
  mkdir -p "$2/usr"
  tar -xf "$1" -C "$2/usr" --strip-components=1 || fail "cannot unpack $1"
  identity=$(<"$2/usr/share/doc/quorate/VERSION")
  sed -i s,/usr/local/bin/,/usr/bin/, "$2/usr/lib/systemd/system/quorate.service"
  install -D -m 644 "$2/usr/share/doc/quorate/zoo.cfg" "$2/etc/quorate/zoo.cfg"
}
