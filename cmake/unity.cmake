# Unity builds. Half of a file's compile time goes into headers and templates that its neighbors need too, so the files of a module
# are compiled in a few large batches. The debug tree compiles every file by itself (./check --long headers).

set(QUORATE_TOGETHER 60 CACHE STRING "The largest number of files in a unity batch; 1 turns unity builds off")
set(QUORATE_TESTS_TOGETHER 16)  # Tests are long, and are edited more often.

# A module is one batch, except for these groups of folders. The largest modules are divided, so that their parts compile in parallel
# and within 1.5 GB of memory each. A file belongs to the first pattern that matches its path below src/.
set(QUORATE_BATCHES
  "migration=((wire|server|lab)/migration/|server/admin/console/migration_|server/config/migration_)"
  "mirror=replica/state/zookeeper_copy"
  "migrate=cli/migrate/"
  "init=cli/init/"
  "live=migrate/live/"
  "io=migrate/io/"
  "peers=host/peers/"
  "front=replica/front/"
  "recipes=client/recipes/"
  "api=client/api/"
  # The installed client library takes this batch from both modules.
  "library=(subtree/(context|removal|transaction|walk)|history/(net_changes|pages))$"
  "checkers=sim/(kernel|plan|checkers)/"
  "cluster=sim/((cluster|nemesis)/|world$)"
  "damage=sim/damage/"
  "simulation=rsm/simulation/"
  "history=sim/history/"
  "programs=sim/(zookeeper|access|recipes)/"
  "journal=sim/journal/"
  "incidents=sim/incidents/"
  "advice=recovery/(next_step|sources|advice|row_text)$"
  "past=cli/(past|history|edits)/"
  "reports=cli/(reports|caps|access)/"
  "protocols=lab/(raft|paxos|multi_paxos|zab|consensus|gossip)/"
  "shrink=lab/shrink/"
  "config=server/(config|startup)/"
  "console=server/admin/(console|cluster)/"
  "admin=server/admin/"
  "clients=cli/(connect|znodes|shell|status|backup|guard|input)/"
  "tools=cli/(lab|play|up|manual)/")

# These batches are on no hot path. They are optimized for size, which takes a third less time.
set(QUORATE_COLD "^(cli|lab|admin|dump|subtree)|^server_(config|console|admin|migration)")

# The fuzzing tree optimizes this batch, although its module is not BUSY. Otherwise its fuzz target gets through ten inputs a second.
set(QUORATE_FUZZED "^client_[0-9]")

# Files that are compiled alone.
set(QUORATE_ALONE
  # The canary and test/next replace them.
  raft/basic/election paxos/founding formats/feature_level
  # The installed client library takes them from their modules.
  tree/common/path wire/zookeeper/errors wire/zookeeper/jute wire/zookeeper/opcodes formats/server_line
  wire/zookeeper/client/changes wire/zookeeper/client/lock_line wire/zookeeper/client/pages wire/zookeeper/client/replies wire/zookeeper/client/requests
  # It has a mutant for each row of its table.
  storage/recovery/decide
  # It changes with every commit.
  server/process/version
  # They have flags of their own.
  raft/testing/cluster raft/tests/reference_test)

# Files with a local name that collides with another in their batch. They go into a second batch, a third, or none. Two
# local functions of one name collide even if they compile as overloads, because one may take the calls of the other.
set(QUORATE_SECOND
  admin/metrics cli/up/probe client/load/preparation paxos/decree_search paxos/founding_test raft/roles_test
  replica/tests/cluster_sessions_test replica/tests/cluster_test
  sim/history/proposed_order sim/plan/scenes sim/storage_tests/storage_member_test sim/testing/random_histories sim/zookeeper/witness
  storage/directory/data_directory storage/snapshot/snapshot_files storage/snapshot/snapshot_writer tree/quota_test tree/tree_test wire/disk/snapshot_items
  wire/entry/command_test formats/peer/peer_hello formats/peer/peer_hello_test formats/peer/peer_payload)
set(QUORATE_THIRD
  paxos/describe node/writes/stream_intake_test sim/history/register_steps sim/storage_tests/storage_snapshots_test
  tree/watches/watch_model_test formats/disk/snapshot_format)
set(QUORATE_APART
  formats/entry/batch_test sim/storage_tests/host_rules_test sim/storage_tests/start_table_test
  sim/history/causal_events sim/history/history_core sim/history/linearizability sim/storage_tests/storage_anew_test
  sim/storage_tests/storage_damage_test sim/storage_tests/storage_repair_test sim/storage_tests/storage_space_test
  sim/storage_tests/storage_transfer_test tree/watches/watch_table_test formats/entry/batch wire/entry/command)

# Sets `result` to the name of the batch for a path below src/, without ".cpp"; to nothing for a file that is compiled alone.
function(quorate_batch_of path result)
  set(batch "")
  if(NOT path IN_LIST QUORATE_ALONE AND NOT path IN_LIST QUORATE_APART)
    string(REGEX MATCH "^[a-z]+" batch ${path})
    foreach(group ${QUORATE_BATCHES})
      string(REPLACE "=" ";" group ${group})
      list(POP_FRONT group name pattern)
      if(path MATCHES "^${pattern}")
        string(APPEND batch _${name})
        break()
      endif()
    endforeach()
    if(path IN_LIST QUORATE_SECOND)
      string(APPEND batch _second)
    elseif(path IN_LIST QUORATE_THIRD)
      string(APPEND batch _third)
    endif()
  endif()
  set(${result} "${batch}" PARENT_SCOPE)
endfunction()

# Replaces the sources of a target with generated files that include them. CMake's own unity files cannot have flags of their own,
# and name the checkout's path, which keeps two checkouts from sharing the compiler cache.
function(quorate_unite target)
  if(NOT QUORATE_TOGETHER GREATER 1)
    return()
  endif()
  set(size ${QUORATE_TOGETHER})
  set(prefix "")
  if(NOT target MATCHES "^quorate_")
    set(size ${QUORATE_TESTS_TOGETHER})
    set(prefix ${PROJECT_SOURCE_DIR}/src/)  # Tests find their data through __FILE__.
  endif()
  get_target_property(sources ${target} SOURCES)
  foreach(source ${sources})
    file(RELATIVE_PATH path ${PROJECT_SOURCE_DIR}/src ${source})
    string(REGEX REPLACE "\\.cpp$" "" path ${path})
    quorate_batch_of(${path} batch)
    if(batch)
      list(LENGTH paths_${batch} count)
      list(APPEND paths_${batch} ${path})
      math(EXPR number "${count} / ${size}")
      list(APPEND units ${batch}_${number})
      string(APPEND text_${batch}_${number} "#include \"${prefix}${path}.cpp\"\n")
      list(REMOVE_ITEM sources ${source})
    endif()
  endforeach()
  list(REMOVE_DUPLICATES units)
  foreach(unit ${units})
    set(file ${PROJECT_BINARY_DIR}/unity/${target}/${unit}.cpp)
    file(CONFIGURE OUTPUT ${file} CONTENT "${text_${unit}}" @ONLY)
    list(PREPEND sources ${file})
    if(CMAKE_BUILD_TYPE STREQUAL "Release" AND target MATCHES "^quorate_" AND unit MATCHES "${QUORATE_COLD}")
      set_source_files_properties(${file} PROPERTIES COMPILE_OPTIONS -Os SKIP_PRECOMPILE_HEADERS ON)
    elseif(QUORATE_FUZZ AND target MATCHES "^quorate_" AND unit MATCHES "${QUORATE_FUZZED}")
      set_source_files_properties(${file} PROPERTIES COMPILE_OPTIONS -O1 SKIP_PRECOMPILE_HEADERS ON)
    endif()
  endforeach()
  set_target_properties(${target} PROPERTIES SOURCES "${sources}")
endfunction()

# These tests spend their time in their own code, and take many times as long without optimization.
if(CMAKE_BUILD_TYPE STREQUAL "Release" OR QUORATE_SANITIZE)
  set(busy_tests raft/testing/cluster raft/tests/reference_test)
  list(TRANSFORM busy_tests REPLACE ".+" "${PROJECT_SOURCE_DIR}/src/\\0.cpp")
  set_source_files_properties(${busy_tests} PROPERTIES COMPILE_OPTIONS -O1 SKIP_PRECOMPILE_HEADERS ON)
endif()
