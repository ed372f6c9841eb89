# The installed library for state machines (docs/library.md): find_package(QuorateRsm), with the targets
# Quorate::rsm and Quorate::rsm_simulate.
#
# The archives hold the objects of the server's own modules. Building the binary does not build them, and
# `cmake --install` leaves them out unless the target `rsm` has been built.

set(simulation_objects "/(rsm_simulation_|simulation/)")
add_library(quorate_rsm_package STATIC "$<FILTER:$<TARGET_OBJECTS:quorate_rsm>,EXCLUDE,${simulation_objects}>")
foreach(module host net storage node formats paxos raft base)
  target_sources(quorate_rsm_package PRIVATE $<TARGET_OBJECTS:quorate_${module}>)
endforeach()
target_include_directories(quorate_rsm_package INTERFACE
  $<BUILD_INTERFACE:${CMAKE_SOURCE_DIR}/include> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_compile_features(quorate_rsm_package INTERFACE cxx_std_23)
target_link_libraries(quorate_rsm_package INTERFACE Threads::Threads OpenSSL::SSL fmt::fmt
  $<BUILD_INTERFACE:PkgConfig::ZSTD> $<BUILD_INTERFACE:PkgConfig::XXHASH> $<INSTALL_INTERFACE:PkgConfig::QUORATE_RSM>)
set_target_properties(quorate_rsm_package PROPERTIES OUTPUT_NAME quorate-rsm EXPORT_NAME rsm LINKER_LANGUAGE CXX)

add_library(quorate_rsm_simulate_package STATIC
  "$<FILTER:$<TARGET_OBJECTS:quorate_rsm>,INCLUDE,${simulation_objects}>"
  "$<FILTER:$<TARGET_OBJECTS:quorate_sim>,INCLUDE,/(sim_(checkers|cluster|damage)_|sim/(kernel|plan|checkers|damage|cluster|nemesis|world))>")
target_link_libraries(quorate_rsm_simulate_package INTERFACE quorate_rsm_package)
set_target_properties(quorate_rsm_simulate_package PROPERTIES
  OUTPUT_NAME quorate-rsm-simulate EXPORT_NAME rsm_simulate LINKER_LANGUAGE CXX)

add_custom_target(rsm DEPENDS quorate_rsm_package quorate_rsm_simulate_package)
set(package_folder ${CMAKE_INSTALL_LIBDIR}/cmake/QuorateRsm)
write_basic_package_version_file(QuorateRsmConfigVersion.cmake COMPATIBILITY SameMajorVersion)
install(TARGETS quorate_rsm_package quorate_rsm_simulate_package EXPORT QuorateRsmTargets ARCHIVE COMPONENT rsm OPTIONAL)
install(DIRECTORY include/quorate/rsm DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/quorate COMPONENT rsm)
install(EXPORT QuorateRsmTargets NAMESPACE Quorate:: DESTINATION ${package_folder} COMPONENT rsm)
install(FILES cmake/QuorateRsmConfig.cmake ${CMAKE_BINARY_DIR}/QuorateRsmConfigVersion.cmake
  DESTINATION ${package_folder} COMPONENT rsm)

if(BUILD_TESTING)  # The program of bench/library. The image is built without that folder.
  add_executable(rsm_rate EXCLUDE_FROM_ALL bench/rsm_rate.cpp)
  target_link_libraries(rsm_rate PRIVATE quorate_rsm_package quorate_flags)
  add_dependencies(benchmarks rsm_rate)
endif()
