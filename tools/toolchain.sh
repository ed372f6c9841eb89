#!/usr/bin/env bash
# Installs GCC 16, CMake 4.4 and Node.js 26 from conda-forge, for a Debian that has older ones (docs/install.md). It needs micromamba.
#   tools/toolchain.sh DIR    then put DIR/bin first on PATH; in a GitHub workflow, it does that for the later steps
# The compiler uses Debian's C library and Debian's other libraries. Nothing outside DIR changes but micromamba's cache.
set -euo pipefail

fail() {
  echo "toolchain: $1" >&2
  exit 2
}
[[ $# == 1 && $1 == [!-]* ]] || fail "usage: tools/toolchain.sh DIR"
prefix=$(realpath -m -- "$1")
[[ $prefix =~ ^[[:alnum:]/._+-]+$ ]] || fail "the compiler cannot be installed in a path with spaces or special characters: $prefix"
command -v micromamba >/dev/null || fail "micromamba is not on PATH"
processor=$(uname -m)
case $processor in
  x86_64) platform=linux-64 clang_target=x86_64-pc-linux-gnu ;;
  aarch64) platform=linux-aarch64 clang_target=aarch64-unknown-linux-gnu ;;
  *) fail "the processor must be x86_64 or aarch64" ;;
esac

create() { micromamba create --quiet --yes --override-channels --channel conda-forge --prefix "$prefix/$1" "${@:2}"; }
# The linker searches the compiler's directory first. So that gets no other library, which would hide Debian's.
create gcc --no-deps {gcc_impl,gxx_impl,libgcc-devel,libstdcxx-devel}_$platform=16 {libgcc,libgomp,libsanitizer,libstdcxx}=16 \
  {binutils,ld}_impl_$platform
create programs cmake=4.4 nodejs=26

mkdir -p "$prefix/bin"
gnu=$prefix/gcc/bin/$processor-conda-linux-gnu
ln -sf "$prefix"/programs/bin/{cmake,cpack,ctest,node,npm,npx} "$prefix/bin"
for name in gcov gcc-ar gcc-nm gcc-ranlib; do ln -sf "$gnu-$name" "$prefix/bin/$name"; done

script() {  # name line...
  rm -f "$prefix/bin/$1"
  printf '%s\n' '#!/bin/sh' "${@:2}" >"$prefix/bin/$1"
  chmod 755 "$prefix/bin/$1"
}
# The system's libstdc++ is too old for the programs, so they get the path of this one, unless they contain it.
# conda-forge's own rule would also put that path into the portable binary.
library=$(realpath "$(dirname "$("$gnu-g++" -print-libgcc-file-name)")")
sed -i 's/%{!static:-rpath [^}]*}//' "$library/specs"
printf '*link:\n+ -rpath %s\n' "$prefix/gcc/lib" >"$prefix/rpath.specs"
for name in cc gcc c++ g++; do
  script "$name" "case \" \$* \" in *' -static-libstdc++ '*) ;; *) set -- -specs=$prefix/rpath.specs \"\$@\" ;; esac" \
    "exec $gnu-$name --sysroot=/ \"\$@\""
done

# Debian's Clang gets the same C++ library. clang-tidy finds this file beside the compiler that a command names.
echo "--gcc-install-dir=$library" >"$prefix/bin/$clang_target.cfg"
script clang++-22 "exec /usr/bin/clang++-22 --config=$prefix/bin/$clang_target.cfg \\" \
  "  --start-no-unused-arguments -L$prefix/gcc/lib -Wl,-rpath,$prefix/gcc/lib --end-no-unused-arguments \"\$@\""

[[ -z ${GITHUB_PATH:-} ]] || echo "$prefix/bin" >>"$GITHUB_PATH"
echo "toolchain: installed; use it with  export PATH=$prefix/bin:\$PATH"
