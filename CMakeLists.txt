cmake_minimum_required(VERSION 3.25)
project(quorate VERSION 0.4.0 LANGUAGES CXX)

if(EMSCRIPTEN)
  include(cmake/playground.cmake)
  return()
endif()

include(cmake/compiler.cmake)
if(NOT PROJECT_IS_TOP_LEVEL)
  include(cmake/rsm_subproject.cmake)
  return()
endif()

include(cmake/options.cmake)
include(cmake/dependencies.cmake)
include(cmake/prelude.cmake)
include(cmake/unity.cmake)
include(cmake/rooms.cmake)
include(cmake/version.cmake)
include(cmake/canary.cmake)
include(cmake/console.cmake)

enable_testing()

if(BUILD_TESTING AND QUORATE_FUZZ)
  add_test(NAME fuzz_seeds COMMAND ${CMAKE_SOURCE_DIR}/tools/fuzz_seeds.py ${CMAKE_BINARY_DIR}/seeds)
  set_tests_properties(fuzz_seeds PROPERTIES LABELS fuzz FIXTURES_SETUP fuzz_seeds)
endif()

# The rooms, bottom up (docs/internals/architecture.md, chapter 2). A room's sources, tests and fuzzers are found by their names;
# which room may include which is checked by tools/tidy.py against tools/layers.txt.
quorate_room(base BUSY SEPARATE LINK xxhash)
quorate_room(raft PURE DEPENDS base)
quorate_room(paxos PURE DEPENDS base)
quorate_room(formats PURE DEPENDS base raft paxos LINK zstd xxhash)
quorate_room(node PURE DEPENDS base raft paxos formats)
quorate_room(tree PURE DEPENDS base LINK boost)
quorate_room(wire PURE DEPENDS base raft formats tree LINK xxhash zlib)
target_include_directories(quorate_wire PUBLIC ${CMAKE_SOURCE_DIR}/include)  # For the values in quorate/changes.hpp.
quorate_room(history PURE DEPENDS base tree wire)
quorate_room(dump DEPENDS base tree history LINK json crypto fmt)
quorate_room(replica PURE DEPENDS base raft node tree wire LINK crypto)
if(BUILD_TESTING)  # The workload of bench/instructions.
  add_executable(replica_instructions EXCLUDE_FROM_ALL test/instructions/main.cpp)
  target_link_libraries(replica_instructions PRIVATE quorate_replica)
endif()
quorate_room(storage BUSY DEPENDS base raft paxos formats LINK fmt)
quorate_room(journal BUSY DEPENDS base tree wire history storage)
quorate_room(migrate DEPENDS base raft paxos tree wire replica storage net auth LINK zlib snappy)
quorate_room(net DEPENDS base LINK ssl)
quorate_room(host BUSY DEPENDS base raft paxos formats node storage net LINK fmt)
quorate_room(web DEPENDS base net assets)
quorate_room(auth SEPARATE DEPENDS base LINK sasl crypto pcre2)
quorate_room(client DEPENDS base net auth wire LINK json threads)
if(BUILD_TESTING)
  target_link_libraries(client_testing PUBLIC quorate_replica quorate_history)  # Its tests run against the server's core.
endif()
quorate_room(subtree PURE DEPENDS base tree wire history client)
if(BUILD_TESTING)
  target_link_libraries(subtree_test PRIVATE client_testing)
endif()
quorate_room(subtree_api DEPENDS base tree history client subtree)
quorate_room(admin DEPENDS base wire LINK fmt)
quorate_room(sim DEPENDS base raft paxos tree wire history replica storage net host journal client subtree LINK boost)
if(BUILD_TESTING)
  set_tests_properties(sim_test PROPERTIES COST 2000)  # The longest test starts first.
endif()
# The exhaustive search of the Raft core, scope by scope (docs/internals/raft.md).
add_executable(explore EXCLUDE_FROM_ALL src/sim/search/main.cpp)
target_link_libraries(explore PRIVATE quorate_sim)
quorate_room(rsm DEPENDS base node storage net host sim LINK fmt threads)
target_include_directories(quorate_rsm PUBLIC ${CMAKE_SOURCE_DIR}/include)
quorate_room(lab DEPENDS base raft paxos sim migrate LINK fmt)
include(cmake/lab.cmake)
quorate_room(server TEST_PARTS 4 DEPENDS base wire dump replica storage host journal migrate net web auth subtree admin LINK spdlog json boost threads)
target_include_directories(quorate_server PRIVATE ${CMAKE_BINARY_DIR}/generated)
quorate_room(cli DEPENDS base wire storage net web client subtree subtree_api admin sim lab server LINK spdlog cli11 json threads BINARY quorate)
target_link_libraries(quorate_cli PRIVATE PkgConfig::LIBEDIT OpenSSL::Crypto)
if(NOT QUORATE_SANITIZE)
  include(cmake/client_package.cmake)
  include(cmake/rsm_package.cmake)
endif()

# The client library as it is installed, for test/client.py. The sanitizer trees have no package, and link the module instead.
if(BUILD_TESTING)
  add_executable(client_live_test test/client/live_test.cpp)
  target_link_libraries(client_live_test PRIVATE $<IF:$<TARGET_EXISTS:quorate_client_package>,quorate_client_package,quorate_subtree_api>
    quorate_flags quorate_test_flags GTest::gtest_main)
  target_precompile_headers(client_live_test REUSE_FROM quorate_prelude_test)
endif()

# Whole processes and real clients.
if(BUILD_TESTING AND EXISTS ${CMAKE_SOURCE_DIR}/test/CMakeLists.txt)
  add_subdirectory(test)
endif()

include(cmake/install.cmake)
