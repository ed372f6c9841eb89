# The installed client library (docs/client-library.md): find_package(Quorate) and Quorate::client.
#
# It is one static archive of objects that the binary needs anyway, so nothing is compiled twice. It holds only files
# that use no third-party library but OpenSSL, Cyrus SASL and MIT Kerberos.

include(CMakePackageConfigHelpers)
include(GNUInstallDirs)

add_library(quorate_client_package STATIC
  $<TARGET_OBJECTS:quorate_client>
  $<TARGET_OBJECTS:quorate_net>
  $<TARGET_OBJECTS:quorate_subtree_api>
  "$<FILTER:$<TARGET_OBJECTS:quorate_subtree>,INCLUDE,/(subtree_library_0|context|removal|transaction|walk)\\.cpp>"
  "$<FILTER:$<TARGET_OBJECTS:quorate_history>,INCLUDE,/(history_library_0|net_changes|pages)\\.cpp>"
  "$<FILTER:$<TARGET_OBJECTS:quorate_auth>,INCLUDE,/(jaas|jks|kerberos|key_store|pkcs12|sasl)\\.cpp>"
  "$<FILTER:$<TARGET_OBJECTS:quorate_base>,INCLUDE,/(bytes|ensure|histogram|prng|text|text_encoding|utf8)\\.cpp>"
  "$<FILTER:$<TARGET_OBJECTS:quorate_formats>,INCLUDE,/server_line\\.cpp>"
  "$<FILTER:$<TARGET_OBJECTS:quorate_tree>,INCLUDE,/path\\.cpp>"
  "$<FILTER:$<TARGET_OBJECTS:quorate_wire>,INCLUDE,/(client/[a-z_]+|errors|jute|opcodes)\\.cpp>")
add_library(Quorate::client ALIAS quorate_client_package)
set_target_properties(quorate_client_package PROPERTIES
  OUTPUT_NAME quorate-client EXPORT_NAME client LINKER_LANGUAGE CXX)
target_include_directories(quorate_client_package INTERFACE
  $<BUILD_INTERFACE:${CMAKE_SOURCE_DIR}/include> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_compile_features(quorate_client_package INTERFACE cxx_std_23)
target_link_libraries(quorate_client_package INTERFACE Threads::Threads OpenSSL::SSL PkgConfig::QUORATE_SASL)
add_dependencies(quorate quorate_client_package)  # Building the binary is enough for `cmake --install`.

set(package_folder ${CMAKE_INSTALL_LIBDIR}/cmake/Quorate)
# The interface only grows, so a program that asks for an earlier version, such as 0.1, accepts this one.
write_basic_package_version_file(QuorateConfigVersion.cmake COMPATIBILITY SameMajorVersion)
install(TARGETS quorate_client_package EXPORT QuorateTargets ARCHIVE COMPONENT client)
install(DIRECTORY include/quorate TYPE INCLUDE COMPONENT client PATTERN rsm EXCLUDE)
install(EXPORT QuorateTargets NAMESPACE Quorate:: DESTINATION ${package_folder} COMPONENT client)
install(FILES cmake/QuorateConfig.cmake ${CMAKE_BINARY_DIR}/QuorateConfigVersion.cmake
  DESTINATION ${package_folder} COMPONENT client)
