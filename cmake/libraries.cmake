# The libraries Quorate::client (docs/client-library.md), Quorate::rsm and Quorate::rsm_simulate (docs/library.md).

# quorate_library(NAME COMPONENTS component... [LINK library...])
function(quorate_library name)
  cmake_parse_arguments(arg "" "" "COMPONENTS;LINK" ${ARGN})
  set(target quorate_${name}_package)
  quorate_objects(objects ${arg_COMPONENTS})
  add_library(${target} STATIC ${objects})
  string(REPLACE _ - file quorate-${name})
  set_target_properties(${target} PROPERTIES OUTPUT_NAME ${file} EXPORT_NAME ${name})
  target_include_directories(${target} INTERFACE $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>)
  target_compile_features(${target} INTERFACE cxx_std_23)
  target_link_libraries(${target} INTERFACE ${arg_LINK})
  if(NOT PROJECT_IS_TOP_LEVEL)
    set_target_properties(${target} PROPERTIES EXCLUDE_FROM_ALL ON SYSTEM ON)
  endif()
  add_library(Quorate::${name} ALIAS ${target})
endfunction()

# When installed, Quorate::client and Quorate::rsm each contain the common components. When fetched, they share one archive
# of them, so that linking both with WHOLE_ARCHIVE defines no symbol twice.
set(own_copy ${common_components})
set(common_libraries Threads::Threads OpenSSL::SSL)
if(NOT PROJECT_IS_TOP_LEVEL)
  quorate_library(common COMPONENTS ${common_components} LINK ${common_libraries})
  set(own_copy "")
  set(common_libraries quorate_common_package)
endif()

quorate_library(rsm COMPONENTS ${rsm_components} ${own_copy} LINK ${common_libraries} fmt::fmt PkgConfig::QUORATE_RSM)

if(Boost_FOUND)
  quorate_library(rsm_simulate COMPONENTS ${rsm_simulate_components} LINK quorate_rsm_package)
else()
  message(STATUS "Quorate::rsm_simulate is left out, because it needs the headers of Boost 1.81 or later")
endif()

if(QUORATE_SASL_FOUND AND TARGET nlohmann_json::nlohmann_json)
  quorate_library(client COMPONENTS ${client_components} ${own_copy} LINK ${common_libraries} PkgConfig::QUORATE_SASL)
else()
  message(STATUS "Quorate::client is left out, because it needs Cyrus SASL, MIT Kerberos and nlohmann-json")
endif()
