#!/usr/bin/env bash
# The checks that take hours. Each part can be run alone:
#   ./check --long                 all of them, one after the other
#   ./check --long sim             30,000 seeds, from a hash of the product's sources; it goes on where it was stopped (QUORATE_SIM_MINUTES: a time limit)
#   ./check --long explore         every state of the core in small scopes, up to 12,000,000 in each
#   ./check --long kill            50 times kill -9 under load, and an end in the midst of 400 changes of the disk
#   ./check --long cluster         50 times each fault of one server or its links, with clients on the others; many at a time; storms, overload
#   ./check --long soak            an hour of writes, and one of short sessions and leader changes: disk and memory of three servers stay bounded
#   ./check --long differential    500,000 random steps against Debian's ZooKeeper, and the slowest process tests
#   ./check --long systems         Kafka and SolrCloud through leader kills and a migration; random steps against ZooKeeper 3.9; the manual's Go program
#   ./check --long migration       50 live migrations from ZooKeeper 3.8 and 3.9 and 30 round trips, under load and with faults
#   ./check --long containers      live migrations from ZooKeeper containers on Podman, in three layouts; it needs root
#   ./check --long kubernetes      the built image on Podman, and the Helm chart on a real Kubernetes; it needs root
#   ./check --long hosts           the production pages as printed, on hosts with systemd and sshd (QUORATE_BINARY: a binary that is already built); it needs root
#   ./check --long library         the library's RocksDB store with 2 GB through 20 kills, and 2,000 simulated runs with attached files
#   ./check --long package         the Debian packages, with lintian, `cmake --install` from a clone, the schema of the bills of materials, and actionlint
#   ./check --long portable        the tarballs and packages on other systems and under qemu, and a build with the newest libraries; it needs root
#   ./check --long playground      the static site, with the playground built by Emscripten: its links, search, size and traces, in Chromium and Firefox
#   ./check --long hostile         clients that break the rules, ten times as many
#   ./check --long fuzz            20 minutes for each fuzz target (QUORATE_FUZZ_SECONDS: another time)
#   ./check --long sanitize        all unit tests, and the process tests of commands, admin port, TLS, history and migration, with ASan and UBSan
#   ./check --long threads         every module with threads, and the process tests that use them, with ThreadSanitizer
#   ./check --long recovery        an operator obeys the doctor: 3,504 enumerated and 2,000 drawn incidents in the simulator, and 40 on real processes
#   ./check --long crash           the storage's crash tests over many seeds
#   ./check --long undo            the property test of undo over 20,000 seeds
#   ./check --long mutants         every single-rule breakage of the core, against its tests and 1,000 simulated runs; it renews the table
#   ./check --long mutants:3/8     the third of eight equal shares of them, as the weekly jobs run them
#   ./check --long headers         the debug preset, and each header and source file compiled alone
#   ./check --long analyze         clang-tidy over every module, with clang's static analyzer
#   ./check --long upgrade         loaded clusters of 0.7.0 (or of the commit QUORATE_BEFORE) upgrade one server at a time and go back; 0.6.0 is refused
#   ./check --long bench           the whole comparison with Debian's ZooKeeper, of one server and of three
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

all_parts=(sim explore kill cluster soak differential systems migration containers kubernetes hosts library package portable playground hostile fuzz sanitize threads recovery crash undo mutants headers analyze upgrade bench)
usage() { sed -n '2,/^set /s/^# \{0,1\}//p' tools/check_long.sh; }

# Names are judged before anything is installed or built.
parts=("$@")
[ ${#parts[@]} -gt 0 ] || parts=("${all_parts[@]}")
for name in "${parts[@]}"; do
  case " help -h --help ${all_parts[*]} " in
    *" ${name/#mutants:*/mutants} "*) ;;
    *) echo "check --long: no part '$name'" >&2; usage >&2; exit 2 ;;
  esac
  case "$name" in help | -h | --help) usage; exit 0 ;; esac
done

tools/setup.sh check || exit 1
quorate=build/release/quorate

# Each part builds only what it needs.
prepare() {  # part
  case $1 in
    kubernetes | package | portable | threads | analyze) ;;
    hosts) [ -n "${QUORATE_BINARY:-}" ] || tools/build.sh release quorate ;;
    explore) tools/build.sh release explore ;;
    undo) tools/build.sh release history_test ;;
    crash) tools/build.sh release storage_test sim_test ;;
    sim) tools/build.sh release quorate quorate_canary rsm ;;
    library) tools/build.sh release quorate rsm rsm_test ;;
    fuzz | sanitize) tools/build.sh asan-ubsan all ;;
    headers) tools/build.sh debug all ;;
    mutants) tools/configure.sh release ;;
    *) tools/build.sh release quorate ;;
  esac
}

# Runs the campaign of tools/campaign.py. First, tools/canary.sh checks that the simulator catches a faulty binary.
long_sim() {
  local first program status=0
  first=$(tools/campaign.py --first-seed) || return 1
  for program in registers "replica --seconds 20" founding; do
    # shellcheck disable=SC2086  # An option of its own may follow the name.
    tools/canary.sh --program $program || status=1
  done
  # I-403: a million ticks without a fault, and without another leader.
  "$quorate" sim --profile calm --seeds "$first..$((first + 3))" --seconds 10000 --jobs "$(nproc)" || status=1
  test/run library --quorate "$quorate" --only simulator --seeds 2000 || status=1
  tools/campaign.py --minutes "${QUORATE_SIM_MINUTES:-inf}" || status=1
  return $status
}
# Every scope that it names to whoever asks for one that there is not; the one whose disk lies has to be found out.
long_explore() {
  local scope scopes wanted status=0
  scopes=$(build/release/explore none 2>&1 | awk 'NR > 1 {print $1}')
  [ -n "$scopes" ] || return 1
  for scope in $scopes; do
    wanted=0
    case $scope in lying-disk | doubt-timeout) wanted=1 ;; esac
    build/release/explore "$scope" 12000000
    [ $? -eq $wanted ] || { echo "explore $scope: not as it has to end"; status=1; }
  done
  return $status
}
long_kill() { test/run kill --quorate "$quorate" --long &&
  test/run crash_points --quorate "$quorate" --changes 400 --members-changes 100 --foundings 50 --seed "$RANDOM"; }
long_cluster() {
  test/run cluster --quorate "$quorate" --long && test/run links --quorate "$quorate" --long &&
    test/run far_clients --quorate "$quorate" --silences 100 --seed "$RANDOM" &&
    test/run chaos --quorate "$quorate" --rounds 50 --seed "$RANDOM" &&
    test/run storm --quorate "$quorate" --sessions 15000 &&
    test/run overload --quorate "$quorate" --seconds 40
}
long_soak() { test/run soak --quorate "$quorate" && test/run session_soak --quorate "$quorate"; }
long_differential() { test/run differential --quorate "$quorate" --steps 500000 --length 200 --seed "$RANDOM" &&
  test/run differential --quorate "$quorate" --servers 3 --steps 100000 --seed "$RANDOM" &&
  test/run differential --self --prove &&
  ctest --test-dir build/release --output-on-failure --no-tests=error -L '^long$' -j2; }
long_systems() {
  tools/setup.sh go && test/run languages go --quorate "$quorate" &&
    test/run languages go --secured --quorate "$quorate" &&
    test/run fixtures --go --quorate "$quorate" &&
    test/run toolkits --newest --quorate "$quorate" &&
    test/run zookeeper_metrics --quorate "$quorate" &&
    test/run systems --quorate "$quorate"
}
long_migration() {
  test/run live_migration --quorate "$quorate" --long &&
    tools/setup.sh go && test/run round_trips --quorate "$quorate" --long
}
long_containers() { test/run live_containers --quorate "$quorate"; }
long_kubernetes() { test/run kubernetes; }
long_hosts() {
  test/run production --quorate "$quorate" --long && tools/setup.sh hosts &&
    test/run hosts --quorate "${QUORATE_BINARY:-$quorate}"
}
long_library() {
  test/run library_store --quorate "$quorate" --long --megabytes 2000 --kills 20 --seeds 20 &&
    QUORATE_FIRST_SEED=$((RANDOM * 10000)) QUORATE_SEEDS=2000 build/release/rsm_test --gtest_filter='SimulateFiles.*:SimulateTasks.*'
}
long_package() { ./check package && test/run sbom --quorate "$quorate" --schema --trivy && test/run workflows --actionlint; }
long_portable() { tools/setup.sh package && test/run portable; }
long_playground() {
  local folder firefox
  # Debian's Firefox lacks commands that Playwright needs.
  [ -x build/firefox/bin/firefox ] || micromamba create -q -y -p build/firefox --override-channels -c conda-forge 'firefox>=157' || return 1
  folder=$(packaging/build-site) &&
    (cd console && npm ci --ignore-scripts --prefer-offline --loglevel=error) || return 1
  for firefox in "" "$PWD/build/firefox/bin/firefox"; do
    (cd console && export FIREFOX=$firefox && PLAYGROUND=$PWD/../build/playground npm run test:static &&
      SITE=$folder node --test test/site.js) || return 1
  done
}
long_fuzz() {
  tools/fuzz_seeds.py build/seeds || return 1
  local target status=0
  for target in build/asan-ubsan/*_fuzz; do
    mkdir -p "build/corpus/$(basename "$target")"
    echo "== $target"
    "$target" "build/corpus/$(basename "$target")" "build/seeds/$(basename "$target")" -max_total_time="${QUORATE_FUZZ_SECONDS:-1200}" -rss_limit_mb=4096 -timeout=10 -print_final_stats=1 ||
      status=1
  done
  return $status
}
long_hostile() { test/run hostile --quorate "$quorate" --scale 10; }
long_sanitize() {
  local test
  for test in build/asan-ubsan/*_test; do
    [ "$test" = build/asan-ubsan/client_live_test ] || "$test" --gtest_brief=1 || return 1
  done
  ./check sanitize && ctest --test-dir build/asan-ubsan --output-on-failure --no-tests=error -L process -LE sample -j2
}
long_threads() { ./check threads && tools/build.sh tsan quorate &&
  ctest --test-dir build/tsan --output-on-failure --no-tests=error -L process -LE sample -j2; }
long_recovery() {
  local first=$((RANDOM * 10000 + 10000))
  "$quorate" sim --program recovery --seeds 1..3504 --jobs "$(nproc)" &&
    "$quorate" sim --program recovery --seeds "$first..$((first + 1999))" --jobs "$(nproc)" &&
    test/run incidents --quorate "$quorate" --count 40 --seed "$first"
}
long_undo() { QUORATE_UNDO_SEEDS=20000 build/release/history_test --gtest_filter='UndoProperty.*'; }
long_crash() {
  QUORATE_CRASH_SEEDS=3000 build/release/storage_test --gtest_filter='Storage*.many_lives*' &&
    QUORATE_EVERY_CALL=1 build/release/sim_test --gtest_filter='FailedCalls.*'
}
long_mutants() { python3 tools/mutants.py --shard "$shard" --table test/mutants/README.md; }
long_headers() { tools/ninja.sh asan-ubsan build.ninja && python3 tools/lint.py --alone build/asan-ubsan; }
long_analyze() {
  tools/ninja.sh asan-ubsan build.ninja || return 1
  python3 tools/lint.py --only-clang build/asan-ubsan \
    --checks 'clang-analyzer-core.*,clang-analyzer-cplusplus.*,clang-analyzer-deadcode.*'
}
# Each release is built from its commit in a clone of its own, which stays for the next time.
build_release() {  # commit
  local tree=build/release-$1
  [ -d "$tree" ] || git clone --quiet --shared --no-checkout . "$tree" || return 1
  git -C "$tree" checkout --quiet --detach "$1" || { echo "commit $1 is missing; try git fetch --unshallow" >&2; return 1; }
  # The releases up to 0.7.0 were written for Debian's own compiler and CMake, which their ./run installs.
  local path=$PATH
  ! grep -q '^cmake_minimum_required(VERSION 3' "$tree/CMakeLists.txt" || path=/usr/bin:$PATH
  (cd "$tree" && PATH=$path ./run --build)
}
long_upgrade() {
  local commit commits old refused=33b19181 status=0  # That is 0.6.0, the last release that cannot run beside this one.
  commits=${QUORATE_BEFORE:-$(grep . test/landings/releases)} || return 1
  build_release $refused || return 1
  for commit in $commits; do
    build_release "$commit" || return 1
    old=$PWD/build/release-$commit/$quorate
    echo "from $("$old" --version)"
    test/run mixed_releases --quorate "$quorate" --older "$old" --refused "$PWD/build/release-$refused/$quorate" || status=1
    test/run way_back --quorate "$quorate" --older "$old" --only there || status=1
    test/run in_sync --quorate "$quorate" --older "$old" --only earlier || status=1
    test/run damage --quorate "$quorate" --older "$old" || status=1
    test/run retired --quorate "$quorate" --older "$old" --only revives || status=1
    test/run listed_machines --quorate "$quorate" --older "$old" --only upgrade || status=1
  done
  return $status
}
long_bench() { bench/compare && bench/compare --servers 3 && bench/history && bench/takeover && bench/neighbours; }

status=0
for name in "${parts[@]}"; do
  echo "== $name"
  shard=1/1
  [[ $name != *:* ]] || shard=${name#*:} name=${name%%:*}
  prepare "$name" && "long_$name" || status=1
done
exit $status
