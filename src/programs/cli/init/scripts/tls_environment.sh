# shellcheck shell=sh disable=SC3028
# The build leaves out these lines, up to the empty one.
# A sourced script is not told its own path in every shell. Bash and zsh name it, and dash keeps it open.

# Source this file. It finds the certificates from its own place.
quorate_folder=$(for file in "${BASH_SOURCE:-$0}" /proc/$$/fd/12 /proc/$$/fd/11 /proc/$$/fd/10 @QUOTED_PATH@; do
  file=$(readlink -f -- "$file") && [ -f "$file" ] && [ -f "${file%/*}/@KEY@" ] && break
done; printf %s "${file%/*}")
export QUORATE_TLS_KEY="$quorate_folder/@KEY@"
[ ! -f "${quorate_folder%/clients}/ca.pem" ] || quorate_folder=${quorate_folder%/clients}
export QUORATE_TLS_CA="$quorate_folder/ca.pem"
unset quorate_folder
