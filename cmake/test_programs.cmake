# The programs that only the process tests and the benchmarks use.

# The client library as it is installed, for test/client/client.py.
add_executable(client_live_test test/client/live_test.cpp)
target_link_libraries(client_live_test PRIVATE quorate_client_package GTest::gtest_main)
quorate_use_prelude(client_live_test "" test)

# The workloads of bench/instructions and bench/library.
add_executable(replica_instructions EXCLUDE_FROM_ALL test/instructions/main.cpp)
target_link_libraries(replica_instructions PRIVATE quorate_replica)
add_executable(rsm_rate EXCLUDE_FROM_ALL bench/rsm_rate.cpp)
target_link_libraries(rsm_rate PRIVATE quorate_rsm_package quorate_flags)
add_dependencies(benchmarks rsm_rate)

if(QUORATE_FUZZ)
  add_test(NAME fuzz_seeds COMMAND ${PROJECT_SOURCE_DIR}/tools/fuzz_seeds.py ${PROJECT_BINARY_DIR}/seeds)
  set_tests_properties(fuzz_seeds PROPERTIES LABELS fuzz FIXTURES_SETUP fuzz_seeds)
endif()

# The target `all` links the two partial programs, so that a component missing from their lists fails ./check.
set_property(TARGET quorate_service_alone quorate_lab_alone PROPERTY EXCLUDE_FROM_ALL OFF)
if(QUORATE_SANITIZE)
  return()
endif()

# quorate_variant(TARGET PATH WITHOUT component... SOURCES file...): the whole binary, with other code for some pure components.
function(quorate_variant target path)
  cmake_parse_arguments(arg "" "" "WITHOUT;SOURCES" ${ARGN})
  list(REMOVE_ITEM quorate_components ${arg_WITHOUT})
  quorate_program(${target} ${path} ${quorate_components} main)
  target_sources(${target} PRIVATE ${arg_SOURCES})
  quorate_use_prelude(${target} "" pure)
  set_property(TARGET ${target} PROPERTY EXCLUDE_FROM_ALL OFF)
endfunction()

# quorate_next knows one more feature level, so it stands for the next release in a rolling upgrade (R-121).
quorate_variant(quorate_next test/quorate_next WITHOUT formats_level SOURCES test/next/feature_level.cpp)

# The canary forgets its votes and its bootstrap promises in a restart. A simulator campaign counts only if the canary fails it (I-504).
set(mutants durable_vote_not_stored founding_restart_forgets)
set(originals src/replicated_log/raft/basic/election.cpp src/replicated_log/paxos/founding.cpp)
list(TRANSFORM mutants REPLACE ".+" "test/mutants/\\0.patch" OUTPUT_VARIABLE patches)
list(TRANSFORM originals PREPEND ${PROJECT_BINARY_DIR}/canary/ OUTPUT_VARIABLE broken)
add_custom_command(OUTPUT ${broken}
  COMMAND /usr/bin/python3 ${PROJECT_SOURCE_DIR}/tools/mutants.py --write ${PROJECT_BINARY_DIR}/canary ${mutants}
  COMMAND ${CMAKE_COMMAND} -E touch ${broken}
  DEPENDS ${patches} ${originals} tools/mutants.py)
quorate_variant(quorate_canary quorate_canary WITHOUT raft_election paxos_founding SOURCES ${broken})

# quorate_faulty is a server with two aborts that a client can provoke, for the doctor's way out of them (R-436).
set(faulty ${PROJECT_BINARY_DIR}/faulty/src/replicated_log/node/members/change_driver.cpp)
add_custom_command(OUTPUT ${faulty}
  COMMAND /usr/bin/python3 ${PROJECT_SOURCE_DIR}/tools/mutants.py --write ${PROJECT_BINARY_DIR}/faulty ../faulty/aborts
  COMMAND ${CMAKE_COMMAND} -E touch ${faulty}
  DEPENDS test/faulty/aborts.patch src/replicated_log/node/members/change_driver.cpp tools/mutants.py)
set(sound_components ${service_components})
list(REMOVE_ITEM sound_components node_changes)
quorate_program(quorate_faulty test/quorate_faulty ${sound_components} service_main)
target_sources(quorate_faulty PRIVATE ${faulty})
quorate_use_prelude(quorate_faulty "" pure)
set_property(TARGET quorate_faulty PROPERTY EXCLUDE_FROM_ALL OFF)
