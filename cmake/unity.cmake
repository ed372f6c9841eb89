# Files of a room are compiled together, so many at a time: what they include is read once for all of them, which is most
# of the work. In the tree that is worked in they are few, so that changing one does not keep anybody waiting; the trees of
# clang are only tested. Files whose local names another one of the room has too go alone. That every file stands alone is
# shown by the debug tree (./check --long headers).

set(QUORATE_TOGETHER 1 CACHE STRING "Compile so many files of a room at a time")

set(QUORATE_ALONE
  sim/search/explore raft/reference_test raft/roles_test raft/testing/cluster paxos/describe paxos/founding_test paxos/decree_search_test
  tree/quota_test tree/tree_test tree/watch_table_test tree/watch_model_test
  wire/snapshot_format wire/command wire/founding_record wire/peer_frame wire/peer_hello wire/snapshot_items
  wire/configuration_test wire/entry_check_test wire/peer_hello_test wire/command_test
  replica/tests/cluster_sessions_test replica/tests/cluster_test replica/expiry_test replica/stream/stream_intake_test
  storage/snapshot_files storage/snapshot_writer storage/data_directory
  client/load/preparation admin/metrics
  client/recipes/ticket client/recipes/holder_deadline  # Mutants replace them.
  sim/founding/decree_judge_test sim/zookeeper/witness sim/search/server sim/plan/faults sim/founding/founding_storm sim/history/history_core sim/cluster/nemesis sim/cluster/nemesis_relapse sim/plan/scenes
  sim/history/linearizability sim/history/sequential sim/history/named_histories_test sim/history/causal_events sim/history/register_steps sim/history/sequential_test sim/storage_tests/storage_recovery_test
  sim/storage_tests/storage_repair_test sim/storage_tests/storage_snapshots_test sim/storage_tests/storage_space_test sim/storage_tests/storage_transfer_test
  sim/history/linearizability_test sim/storage_tests/storage_crash_test sim/storage_tests/storage_damage_test sim/storage_tests/storage_member_test
  server/peers/peer_dialing server/startup/survivor server/clients/client_loop server/peers/peer_list_test cli/up/probe
  server/startup/rejoin_stage server/startup/founding_lane server/peers/peer_arrivals cli/up/terminal)

function(quorate_unite target)
  if(QUORATE_TOGETHER GREATER 1)
    set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE ${QUORATE_TOGETHER})
  endif()
endfunction()

list(TRANSFORM QUORATE_ALONE PREPEND ${CMAKE_SOURCE_DIR}/src/)
list(TRANSFORM QUORATE_ALONE APPEND .cpp)
set_source_files_properties(${QUORATE_ALONE} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# These tests spend their time in their own code, and take many times as long without optimization.
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  set(busy_tests paxos/decree_search_test raft/testing/cluster raft/reference_test)
  list(TRANSFORM busy_tests REPLACE ".+" "${CMAKE_SOURCE_DIR}/src/\\0.cpp")
  set_source_files_properties(${busy_tests} PROPERTIES COMPILE_OPTIONS -O1 SKIP_PRECOMPILE_HEADERS ON)
endif()
