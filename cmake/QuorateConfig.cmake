# Read by find_package(Quorate). Defines the target Quorate::client.

include(CMakeFindDependencyMacro)
find_dependency(Threads)
find_dependency(OpenSSL 3.0)
include(${CMAKE_CURRENT_LIST_DIR}/QuorateTargets.cmake)
