# Read by find_package(Quorate). Defines the target Quorate::client.

include(CMakeFindDependencyMacro)
find_dependency(Threads)
include(${CMAKE_CURRENT_LIST_DIR}/QuorateTargets.cmake)
