# Each module in src/GROUP/ declares its components, and cmake/products.cmake lists the components of each product.
# docs/internals/build.md explains the build.

cmake_minimum_required(VERSION 4.4)
project(quorate VERSION 0.8.0 LANGUAGES CXX)

if(EMSCRIPTEN)
  include(cmake/playground.cmake)
  return()
endif()

include(cmake/compiler.cmake)
include(cmake/components.cmake)
include(cmake/unit_tests.cmake)
if(PROJECT_IS_TOP_LEVEL)
  include(cmake/options.cmake)
  include(cmake/dependencies.cmake)
  include(cmake/prelude.cmake)
  enable_testing()
else()
  include(cmake/subproject.cmake)
endif()

# The modules of each group, from the bottom up (docs/internals/architecture.md, chapter 2).
set(modules
  support/base support/net support/auth
  replicated_log/raft replicated_log/paxos replicated_log/formats replicated_log/node replicated_log/storage replicated_log/host
  zookeeper/tree zookeeper/wire zookeeper/replica zookeeper/history zookeeper/journal zookeeper/client zookeeper/migrate
  zookeeper/subtree zookeeper/subtree_blocking zookeeper/recovery zookeeper/dump zookeeper/admin zookeeper/http_api
  simulation/sim
  programs/rsm)
if(PROJECT_IS_TOP_LEVEL)  # No library needs these.
  list(APPEND modules support/web simulation/lab programs/server programs/cli)
endif()
foreach(module IN LISTS modules)
  add_subdirectory(src/${module})
endforeach()

include(cmake/products.cmake)
include(cmake/libraries.cmake)
if(PROJECT_IS_TOP_LEVEL)
  include(cmake/programs.cmake)
  include(cmake/install.cmake)
endif()
if(BUILD_TESTING AND EXISTS ${PROJECT_SOURCE_DIR}/test/CMakeLists.txt)
  include(cmake/test_programs.cmake)
  add_subdirectory(test)
endif()
