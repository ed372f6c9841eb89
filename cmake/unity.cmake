# Unity builds: the files of a folder are compiled in batches, because reading their headers is most of the work. All presets
# use the same batches. A file whose local names collide with another file's is compiled alone. The debug tree shows that every
# file compiles by itself (./check --long headers).

set(QUORATE_TOGETHER 1 CACHE STRING "Compile so many files of a room at a time")

set(QUORATE_ALONE
  sim/search/explore raft/reference_test raft/roles_test raft/testing/cluster paxos/describe paxos/founding_test paxos/decree_search_test
  tree/quota_test tree/tree_test tree/watches/watch_table_test tree/watches/watch_model_test
  wire/disk/snapshot_format wire/entry/command wire/disk/founding_record wire/peer/peer_frame wire/peer/peer_hello wire/disk/snapshot_items
  wire/entry/configuration_test wire/entry/entry_check_test wire/peer/peer_hello_test wire/entry/command_test
  replica/tests/cluster_sessions_test replica/tests/cluster_test replica/sessions/expiry_test replica/writes/stream_intake_test
  storage/snapshot_files storage/snapshot_writer storage/data_directory
  client/load/preparation admin/metrics
  client/recipes/locks/ticket client/recipes/locks/holder_deadline  # Mutants replace them.
  sim/bootstrap/decree_judge_test sim/zookeeper/witness sim/search/server sim/plan/faults sim/bootstrap/founding_storm sim/history/history_core sim/cluster/nemesis sim/cluster/nemesis_relapse sim/plan/scenes
  sim/history/linearizability sim/history/sequential sim/history/named_histories_test sim/history/causal_events sim/history/register_steps sim/history/sequential_test sim/storage_tests/storage_recovery_test
  sim/storage_tests/storage_repair_test sim/storage_tests/storage_snapshots_test sim/storage_tests/storage_space_test sim/storage_tests/storage_transfer_test
  sim/history/linearizability_test sim/storage_tests/storage_crash_test sim/storage_tests/storage_damage_test sim/storage_tests/storage_member_test
  server/startup/survivor server/clients/client_loop server/peers/peer_list_test cli/up/probe
  server/startup/rejoin_stage server/startup/founding_lane cli/up/terminal)

# A batch stays within one folder, so that a new file regroups only its neighbors.
function(quorate_unite target)
  if(NOT QUORATE_TOGETHER GREATER 1)
    return()
  endif()
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
  get_target_property(sources ${target} SOURCES)
  list(REMOVE_ITEM sources ${QUORATE_ALONE})
  foreach(source ${sources})
    cmake_path(GET source PARENT_PATH folder)
    cmake_path(GET folder FILENAME folder)
    list(APPEND seen_${folder} ${source})
    list(LENGTH seen_${folder} count)
    math(EXPR batch "(${count} - 1) / ${QUORATE_TOGETHER}")
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${folder}_${batch})
  endforeach()
endfunction()

list(TRANSFORM QUORATE_ALONE PREPEND ${CMAKE_SOURCE_DIR}/src/)
list(TRANSFORM QUORATE_ALONE APPEND .cpp)

# These tests spend their time in their own code, and take many times as long without optimization.
if(CMAKE_BUILD_TYPE STREQUAL "Release" OR QUORATE_SANITIZE)
  set(busy_tests raft/testing/cluster raft/reference_test)
  list(TRANSFORM busy_tests REPLACE ".+" "${CMAKE_SOURCE_DIR}/src/\\0.cpp")
  set_source_files_properties(${busy_tests} PROPERTIES COMPILE_OPTIONS -O1 SKIP_PRECOMPILE_HEADERS ON)
endif()
