# shellcheck shell=bash
# Runs the scripts that ZooKeeper reads from the directory ZOOCFGDIR. The first may name another directory for the second.
# Source this file outside any function, where `declare` in those scripts would make a variable local, and so lose it.
# The caller defines fail.

for java_script in zookeeper-env.sh java.env; do
  java_script=$ZOOCFGDIR/$java_script
  [[ -e $java_script ]] || continue
  [[ -f $java_script && -r $java_script ]] || fail 2 "$java_script is not a file that user $EUID can read"
  set +euf
  # shellcheck source=/dev/null
  . "$java_script"
  set -euf
done
