# quorate_room(name [PURE] [BUSY] [SEPARATE] [BINARY binary] [TEST_PARTS n] [DEPENDS rooms...] [LINK libraries...])
#
# A room is the folder src/name: every .cpp in it is part of the library quorate_name, except
#   x_test.cpp   collected into the GoogleTest binary name_test,
#   x_fuzz.cpp   a libFuzzer binary name_x_fuzz of its own where fuzzing is on,
#   x_bench.cpp  collected into the Google Benchmark binary name_bench,
#   main.cpp     the binary's, where BINARY names one,
#   testing/     what tests and benchmarks share: the library name_testing.
# PURE rooms build without exceptions; their tests do not (GoogleTest needs none, but may use them).
# BUSY: the tests spend their time in it, so the sanitizer trees optimize it, as they do every PURE module.
# SEPARATE: no unity build (cmake/unity.cmake), because the installed client library takes many of its object files.
# TEST_PARTS: CTest runs name_test in so many parts side by side, where its tests mostly wait.

# Exhaustive searches and long randomized runs take minutes with sanitizers, so CTest runs them in the release tree only.
# ./check --long sanitize runs them with sanitizers.
if(QUORATE_SANITIZE)
  set(long_tests Chance.ends_split_votes* Cluster.random_worlds* DecreeSearch.* TreeModelTest.* seeds/WatchModelTest.*/1?
    explore.*every_invariant* Founding.two_wipes* Founding.whoever_crashes* Decree.one_value_is_chosen_whatever* World.* Timing.*
    FoundingProgram.one_cluster* *.small_histories_are_judged* StorageMember.a_crash_at_any* StorageDamage.a_flipped_bit*
    CacheTest.jitter* ClusterByChance.* Order.any_number_of_reads* Linearizability.* Campaign.what_replays* OwnSnapshots.*
    FailedCalls.* SimulateFiles.* SimulateClocks.*)  # The sanitizers bring their own clock_gettime().
  list(JOIN long_tests : long_tests)
  set(QUORATE_TEST_FILTER --gtest_filter=-${long_tests})
endif()

set(QUORATE_NO_COVERAGE -fno-sanitize-coverage=inline-8bit-counters,indirect-calls,trace-cmp,pc-table,stack-depth)

add_custom_target(benchmarks)  # Builds the benchmarks of all modules, which the target `all` leaves out.
add_custom_target(decoder_fuzzers)  # Builds the fuzz targets that need neither the server nor the simulator.

function(quorate_room name)
  cmake_parse_arguments(ROOM "PURE;BUSY;SEPARATE" "BINARY;TEST_PARTS" "DEPENDS;LINK" ${ARGN})
  set(folder ${CMAKE_SOURCE_DIR}/src/${name})
  # Relative, so that the filters do not match the path of the checkout.
  file(GLOB_RECURSE sources RELATIVE ${folder} CONFIGURE_DEPENDS ${folder}/*.cpp)
  set(tests ${sources})
  list(FILTER tests INCLUDE REGEX "_test\\.cpp$")
  set(fuzzers ${sources})
  list(FILTER fuzzers INCLUDE REGEX "_fuzz\\.cpp$")
  set(benches ${sources})
  list(FILTER benches INCLUDE REGEX "_bench\\.cpp$")
  list(FILTER sources EXCLUDE REGEX "(_test|_fuzz|_bench|/main|^main)\\.cpp$")
  set(test_helpers ${sources})
  list(FILTER test_helpers INCLUDE REGEX "^testing/|/testing/")
  list(FILTER sources EXCLUDE REGEX "^testing/|/testing/")
  foreach(files sources tests fuzzers benches test_helpers)
    list(TRANSFORM ${files} PREPEND ${folder}/)
    if(NOT BUILD_TESTING AND NOT files STREQUAL "sources")
      set(${files} "")
    endif()
  endforeach()

  set(kind PUBLIC)
  if(sources)
    add_library(quorate_${name} STATIC ${sources})
    if(NOT ROOM_SEPARATE)
      quorate_unite(quorate_${name})
    endif()
    if(QUORATE_FUZZ AND name MATCHES "^(raft|paxos|sim|lab|cli)$")  # No fuzz target is guided by them, and coverage is slow.
      target_compile_options(quorate_${name} PRIVATE ${QUORATE_NO_COVERAGE})
    endif()
    if(ROOM_PURE OR ROOM_BUSY)
      set_target_properties(quorate_${name} PROPERTIES QUORATE_BUSY ON)
    endif()
    if(ROOM_PURE)
      target_compile_options(quorate_${name} PRIVATE -fno-exceptions)
      target_precompile_headers(quorate_${name} REUSE_FROM quorate_prelude_pure)
    elseif(ROOM_BUSY)
      target_precompile_headers(quorate_${name} REUSE_FROM quorate_prelude_busy)
    else()
      target_precompile_headers(quorate_${name} REUSE_FROM quorate_prelude)
    endif()
  else()
    add_library(quorate_${name} INTERFACE)
    set(kind INTERFACE)
  endif()
  target_link_libraries(quorate_${name} ${kind} quorate_flags)
  foreach(dependency ${ROOM_DEPENDS})
    target_link_libraries(quorate_${name} ${kind} quorate_${dependency})
  endforeach()
  foreach(library ${ROOM_LINK})
    target_link_libraries(quorate_${name} ${kind} ${QUORATE_LINK_${library}})
  endforeach()

  if(test_helpers)
    add_library(${name}_testing STATIC ${test_helpers})
    quorate_unite(${name}_testing)
    target_link_libraries(${name}_testing PUBLIC quorate_${name} GTest::gtest PRIVATE quorate_test_flags)
    target_precompile_headers(${name}_testing REUSE_FROM quorate_prelude_test)
    set(test_helpers ${name}_testing)
  endif()
  if(tests)
    add_executable(${name}_test ${tests})
    quorate_unite(${name}_test)
    target_link_libraries(${name}_test
      PRIVATE ${test_helpers} quorate_${name} quorate_test_flags GTest::gtest_main GTest::gmock)
    target_precompile_headers(${name}_test REUSE_FROM quorate_prelude_test)
    if(ROOM_TEST_PARTS)
      math(EXPR last "${ROOM_TEST_PARTS} - 1")
      foreach(part RANGE ${last})
        add_test(NAME ${name}_test_${part} COMMAND ${name}_test)
        set_tests_properties(${name}_test_${part} PROPERTIES LABELS unit TIMEOUT ${QUORATE_TEST_SECONDS} COST 1000  # Waiting begins first.
          ENVIRONMENT "GTEST_TOTAL_SHARDS=${ROOM_TEST_PARTS};GTEST_SHARD_INDEX=${part}")
      endforeach()
    else()
      add_test(NAME ${name}_test COMMAND ${name}_test ${QUORATE_TEST_FILTER})
      set_tests_properties(${name}_test PROPERTIES LABELS unit TIMEOUT ${QUORATE_TEST_SECONDS})
    endif()
  endif()
  if(benches AND NOT QUORATE_SANITIZE)
    add_executable(${name}_bench EXCLUDE_FROM_ALL ${benches})
    add_dependencies(benchmarks ${name}_bench)
    target_link_libraries(${name}_bench PRIVATE ${test_helpers} quorate_${name} benchmark::benchmark_main GTest::gtest)
  endif()
  if(QUORATE_FUZZ)
    foreach(fuzzer ${fuzzers})
      get_filename_component(stem ${fuzzer} NAME_WE)
      add_executable(${name}_${stem} ${fuzzer})
      target_link_libraries(${name}_${stem} PRIVATE quorate_${name} -fsanitize=fuzzer)
      # The first directory takes what is found, the second has the seeds.
      set(corpus ${CMAKE_BINARY_DIR}/corpus/${name}_${stem})
      file(MAKE_DIRECTORY ${corpus})
      add_test(NAME ${name}_${stem}
        COMMAND ${name}_${stem} ${corpus} ${CMAKE_BINARY_DIR}/seeds/${name}_${stem}
                -max_total_time=5 -rss_limit_mb=2048 -timeout=10)
      set_tests_properties(${name}_${stem} PROPERTIES LABELS fuzz TIMEOUT ${QUORATE_TEST_SECONDS} FIXTURES_REQUIRED fuzz_seeds)
      if(NOT name MATCHES "^(server|sim)$")
        add_dependencies(decoder_fuzzers ${name}_${stem})
        set_property(TEST ${name}_${stem} APPEND PROPERTY LABELS decoder)
      endif()
    endforeach()
  endif()
  if(ROOM_BINARY AND EXISTS ${folder}/main.cpp)
    # Compiled once, for the binary and for its variants in the tests.
    add_library(${ROOM_BINARY}_main OBJECT ${folder}/main.cpp)
    target_link_libraries(${ROOM_BINARY}_main PRIVATE quorate_${name})
    # The linker takes this object's copy of the command-line parser. Unoptimized and with sanitizers, it slows every start.
    set_target_properties(${ROOM_BINARY}_main PROPERTIES QUORATE_BUSY ON)
    if(QUORATE_FUZZ)
      target_compile_options(${ROOM_BINARY}_main PRIVATE ${QUORATE_NO_COVERAGE})
    endif()
    add_executable(${ROOM_BINARY} $<TARGET_OBJECTS:${ROOM_BINARY}_main>)
    target_link_libraries(${ROOM_BINARY} PRIVATE quorate_${name})
    set_target_properties(${ROOM_BINARY} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
  endif()
endfunction()
