# Quorate as a part of another project, by FetchContent or add_subdirectory (docs/library.md). It gets the targets
# Quorate::rsm, Quorate::rsm_simulate and Quorate::client, and none of the server's other dependencies, flags, tests or installed files.

include(${CMAKE_CURRENT_LIST_DIR}/unity.cmake)

find_package(Threads REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
if(NOT TARGET fmt::fmt)  # The project may have fetched its own.
  find_package(fmt REQUIRED)
endif()
find_package(PkgConfig REQUIRED)
pkg_check_modules(QUORATE_RSM REQUIRED IMPORTED_TARGET GLOBAL libzstd libxxhash>=0.8)

file(GLOB_RECURSE all_sources RELATIVE ${PROJECT_SOURCE_DIR}/src ${PROJECT_SOURCE_DIR}/src/*.cpp)
list(FILTER all_sources EXCLUDE REGEX "(_test|_fuzz|_bench|/main)\\.cpp$|/testing/")

function(quorate_library name included excluded)
  set(sources ${all_sources})
  list(FILTER sources INCLUDE REGEX "${included}")
  list(FILTER sources EXCLUDE REGEX "${excluded}")
  list(TRANSFORM sources PREPEND ${PROJECT_SOURCE_DIR}/src/)
  set(target quorate_${name}_package)
  add_library(${target} STATIC EXCLUDE_FROM_ALL ${sources})
  quorate_unite(${target})
  target_include_directories(${target} SYSTEM INTERFACE ${PROJECT_SOURCE_DIR}/include)
  target_include_directories(${target} BEFORE PRIVATE ${PROJECT_SOURCE_DIR}/src ${PROJECT_SOURCE_DIR}/include)
  target_compile_features(${target} PUBLIC cxx_std_23)
  target_compile_options(${target} PRIVATE -w)  # The project's warnings are meant for its own code.
  target_link_libraries(${target} PRIVATE Threads::Threads OpenSSL::SSL fmt::fmt PkgConfig::QUORATE_RSM)
  set_target_properties(${target} PROPERTIES
    POSITION_INDEPENDENT_CODE ON CXX_EXTENSIONS OFF CXX_SCAN_FOR_MODULES OFF UNITY_BUILD OFF)
endfunction()

# Both libraries use these files, and one program may link both.
quorate_library(common "^(base/|net/|formats/server_line\\.cpp)" "^net/http/")
quorate_library(rsm "^(raft|paxos|formats|node|storage|host|rsm)/" "^(formats/server_line\\.cpp|rsm/simulation/)")
target_link_libraries(quorate_rsm_package PRIVATE quorate_common_package)
add_library(Quorate::rsm ALIAS quorate_rsm_package)

find_package(Boost 1.81 CONFIG QUIET)
if(Boost_FOUND)
  quorate_library(rsm_simulate "^(rsm/simulation/|sim/(kernel|plan|checkers|damage|cluster|nemesis)/|sim/world\\.cpp)" "^$")
  target_link_libraries(quorate_rsm_simulate_package PUBLIC quorate_rsm_package PRIVATE Boost::headers)
  add_library(Quorate::rsm_simulate ALIAS quorate_rsm_simulate_package)
else()
  message(STATUS "Quorate::rsm_simulate is left out, because it needs the headers of Boost 1.81 or later")
endif()

pkg_check_modules(QUORATE_SASL QUIET IMPORTED_TARGET GLOBAL libsasl2 mit-krb5-gssapi mit-krb5)
if(NOT TARGET nlohmann_json::nlohmann_json)
  find_package(nlohmann_json QUIET)
endif()
if(QUORATE_SASL_FOUND AND TARGET nlohmann_json::nlohmann_json)
  # The installed library has the same files (client_package.cmake).
  string(JOIN "|" client_files "(client|subtree_api|wire/zookeeper/client)/.*" "subtree/(context|removal|transaction|walk)"
    "history/(net_changes|pages)" "auth/(jaas|jks|kerberos|key_store|pkcs12|sasl)" "tree/common/path"
    "wire/zookeeper/(errors|jute|opcodes)")
  quorate_library(client "^(${client_files})\\.cpp" "^client/load/")
  target_link_libraries(quorate_client_package PRIVATE quorate_common_package PkgConfig::QUORATE_SASL nlohmann_json::nlohmann_json)
  add_library(Quorate::client ALIAS quorate_client_package)
else()
  message(STATUS "Quorate::client is left out, because it needs Cyrus SASL, MIT Kerberos and nlohmann-json")
endif()
