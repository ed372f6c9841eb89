# Read by find_package(QuorateRsm). Defines the targets Quorate::rsm and Quorate::rsm_simulate.

if(NOT EXISTS ${CMAKE_CURRENT_LIST_DIR}/../../libquorate-rsm-simulate.a)
  set(QuorateRsm_FOUND FALSE)
  set(QuorateRsm_NOT_FOUND_MESSAGE "Quorate was installed without quorate::rsm. Build the target rsm, and install again.")
  return()
endif()

include(CMakeFindDependencyMacro)
find_dependency(Threads)
find_dependency(OpenSSL 3.0)
find_dependency(fmt)
find_dependency(PkgConfig)
pkg_check_modules(QUORATE_RSM REQUIRED QUIET IMPORTED_TARGET libzstd libxxhash)
include(${CMAKE_CURRENT_LIST_DIR}/QuorateRsmTargets.cmake)
