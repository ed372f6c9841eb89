#!/usr/bin/env bash
# Prints how many compilers may run at once, given the machine's memory and the limits of this process's control groups.
#   jobs.sh [ROOT]    ROOT takes the place of / in tests.
root=${1:-}
compiler_mib=1700 # The largest component needs nearly this much.
reserved_mib=300  # For everything else, such as the servers that ./run has started.
jobs=1024

limit_jobs() { jobs=$(($1 < jobs ? $1 : jobs)); }
limit_memory() { [[ ! $1 =~ ^[0-9]{1,18}$ ]] || limit_jobs $((($1 / 1048576 - reserved_mib) / compiler_mib)); } # bytes
limit_cpu() { [[ ! "$1 $2" =~ ^[0-9]+\ [1-9][0-9]*$ ]] || limit_jobs $((($1 + $2 - 1) / $2)); }                 # quota period

read_group() { # folder
  local file bytes quota period
  for file in memory.max memory.high memory.limit_in_bytes; do
    read -r bytes <"$1/$file" && limit_memory "$bytes"
  done
  read -r quota period <"$1/cpu.max" && limit_cpu "$quota" "$period"
  read -r quota <"$1/cpu.cfs_quota_us" && read -r period <"$1/cpu.cfs_period_us" && limit_cpu "$quota" "$period"
}

{
  read -r _ kib _ <"$root/proc/meminfo" && limit_memory $((kib * 1024))
  # The limits of all parent groups apply too. In a container, the process's own group is often mounted as the root.
  while IFS=: read -r _ controllers group; do
    while read_group "$root/sys/fs/cgroup/$controllers$group"; [[ $group == */* ]]; do
      group=${group%/*}
    done
  done <"$root/proc/self/cgroup"
} 2>/dev/null
echo $((jobs > 1 ? jobs : 1))
